//! Servers that others have written, with data of their own, on loopback. Where they are missing, a test prints
//! that and does nothing else.

use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use testkit::{free_port, scratch, wait_until};

/// The optimising JIT and a concurrent collector cost more than they save in a short test.
const SHORT_RUN: [&str; 2] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

/// A process that listens on `port`.
pub struct Server {
    child: Child,
    pub port: u16,
    pub directory: PathBuf,
    command: Box<dyn Fn() -> Command>,
}

impl Server {
    fn start(port: u16, directory: PathBuf, command: Box<dyn Fn() -> Command>) -> Self {
        let child = spawn(&*command);
        let server = Self { child, port, directory, command };
        server.await_ready();
        server
    }

    fn await_ready(&self) {
        wait_until("the server listens", || TcpStream::connect(("127.0.0.1", self.port)).is_ok());
    }

    /// `kill -9`, and a start with the same data.
    pub fn kill_and_start(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        // Processes that it has started end a little later, and some of them have its port.
        wait_until("the port is free", || TcpStream::connect(("127.0.0.1", self.port)).is_err());
        wait_until("it has started again", || {
            self.child = spawn(&*self.command);
            while matches!(self.child.try_wait(), Ok(None)) {
                if TcpStream::connect(("127.0.0.1", self.port)).is_ok() {
                    return true;
                }
            }
            false
        });
    }
}

fn spawn(command: &dyn Fn() -> Command) -> Child {
    command().stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

fn skipped<T>(subject: &str) -> Option<T> {
    testkit::tier::skip(format!("{subject} is missing"));
    None
}

fn ran(command: &mut Command) -> bool {
    command.output().as_ref().is_ok_and(|output| output.status.success())
}

/// PostgreSQL does not run as root: then it runs as its own user.
fn as_its_user(program: &Path) -> Command {
    if ran(Command::new("id").arg("-u").stdout(Stdio::piped())) && is_root() {
        let mut command = Command::new("setpriv");
        command.args(["--reuid=postgres", "--regid=postgres", "--clear-groups"]).arg(program);
        return command;
    }
    Command::new(program)
}

fn is_root() -> bool {
    Command::new("id").arg("-u").output().is_ok_and(|output| output.stdout == b"0\n")
}

/// A program of the newest PostgreSQL on this host.
pub fn postgres_program(name: &str) -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").ok()?;
    Some(versions.flatten().map(|entry| entry.path()).max()?.join("bin").join(name))
}

pub fn postgres() -> Option<Server> {
    let Some(programs) = postgres_program("") else { return skipped("PostgreSQL") };
    let (directory, port) = (scratch("postgres"), free_port());
    let data = directory.join("data");
    std::fs::create_dir(&data).unwrap();
    if is_root() {
        let mut own = Command::new("chown");
        assert!(ran(own.args(["-R", "postgres:postgres"]).arg(&directory)));
    }
    let mut make = as_its_user(&programs.join("initdb"));
    make.args(["--auth=trust", "--username=postgres", "--no-sync", "-D"]).arg(&data);
    let made = make.output().unwrap();
    assert!(made.status.success(), "initdb: {}", String::from_utf8_lossy(&made.stderr));
    let run = move || {
        let mut command = as_its_user(&programs.join("postgres"));
        command.arg("-D").arg(&data).args([
            "-p",
            &port.to_string(),
            "-c",
            "listen_addresses=127.0.0.1",
        ]);
        command.arg("-k").arg(&data);
        command
    };
    let server = Server::start(port, directory, Box::new(run));
    let address = format!("host=127.0.0.1 port={port} user=postgres");
    wait_until("it accepts clients", || {
        postgres::Client::connect(&address, postgres::NoTls).is_ok()
    });
    Some(server)
}

pub fn redis() -> Option<Server> {
    redis_with(Vec::new())
}

pub fn redis_with(options: Vec<String>) -> Option<Server> {
    if !ran(Command::new("redis-server").arg("--version")) {
        return skipped("Redis");
    }
    // The ticker's sums begin again at midnight UTC.
    let second_of_day = || testkit::fix::now_ns() / 1_000_000_000 % 86_400;
    wait_until("the day has a minute left", || second_of_day() < 86_340);
    let (directory, port) = (scratch("redis"), free_port());
    let data = directory.clone();
    let run = move || {
        let mut command = Command::new("redis-server");
        command.args(["--port", &port.to_string(), "--bind", "127.0.0.1", "--appendonly", "yes"]);
        command.args(["--appendfsync", "always", "--dir"]).arg(&data).args(&options);
        command
    };
    Some(Server::start(port, directory, Box::new(run)))
}

/// A broker of Apache Kafka that compresses with zstd, from Maven. It also listens with TLS if it
/// gets a port for that: see [`certificate`].
pub fn kafka(tls: Option<u16>) -> Option<Server> {
    let here = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/records");
    let has_kcat = ran(Command::new("kcat").arg("-V"));
    let (Ok(libraries), true) = (testkit::install(&["maven", here]), has_kcat) else {
        return skipped("Kafka or kcat");
    };
    let (directory, port, controller) = (scratch("kafka"), free_port(), free_port());
    let settings = directory.join("server.properties");
    let tls = tls.map(|port| {
        let keys = certificate(&directory);
        let keys = format!("ssl.keystore.type=PEM\nssl.keystore.location={}\n", keys.display());
        (format!(",SSL://127.0.0.1:{port}"), keys)
    });
    let (listener, keys) = tls.unwrap_or_default();
    let text = format!(
        "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:{controller}\n\
         listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}{listener}\n{keys}\
         controller.listener.names=CONTROLLER\n\
         listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL\n\
         log.dirs={}/log\noffsets.topic.replication.factor=1\n\
         transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n\
         group.initial.rebalance.delay.ms=0\noffsets.topic.num.partitions=1\n\
         log.cleaner.dedupe.buffer.size=2097152\n\
         transaction.state.log.num.partitions=1\nauto.create.topics.enable=false\ncompression.type=zstd\n\
         authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n\
         allow.everyone.if.no.acl.found=true\n",
        directory.display()
    );
    std::fs::write(&settings, text).unwrap();
    let java = move |class: &str| {
        let mut command = Command::new("java");
        command.args(SHORT_RUN);
        command.args(["-Xmx512m", "-cp", &format!("{}/*", libraries.display()), class]);
        command
    };
    let mut format = java("kafka.tools.StorageTool");
    format.args(["format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c"]).arg(&settings);
    assert!(ran(&mut format), "the storage of Kafka");
    let run = move || {
        let mut command = java("kafka.Kafka");
        command.arg(&settings);
        command
    };
    Some(Server::start(port, directory, Box::new(run)))
}

/// Creates the topics as an administrator would, and leaves only the rights that the manual lists.
pub fn restrict_kafka(server: &Server) {
    let here = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/records");
    let libraries = format!("{}/*", testkit::install(&["maven", here]).unwrap().display());
    let mut java = Command::new("java");
    java.args(SHORT_RUN).args([
        "-cp",
        &libraries,
        &format!("{here}/Restrict.java"),
        &server.port.to_string(),
    ]);
    let output = java.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// A file with a key and its certificate for 127.0.0.1. `certificate.pem` beside it is the latter
/// alone.
pub fn certificate(directory: &Path) -> PathBuf {
    let mut make = Command::new("openssl");
    make.current_dir(directory)
        .args(["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"]);
    make.args(["-subj", "/CN=broker", "-addext", "subjectAltName=IP:127.0.0.1"]);
    make.args(["-addext", "basicConstraints=CA:FALSE"]);
    assert!(ran(make.args(["-keyout", "key.pem", "-out", "certificate.pem"])), "openssl");
    let read = |name| std::fs::read_to_string(directory.join(name)).unwrap();
    let both = directory.join("both.pem");
    std::fs::write(&both, read("key.pem") + &read("certificate.pem")).unwrap();
    both
}

/// An S3 server.
pub struct Minio {
    pub server: Server,
    pub endpoint: String,
    programs: PathBuf,
}

/// `scheme`: `http`, or `https` with a [`certificate`].
pub fn minio(scheme: &str) -> Option<Minio> {
    let Ok(programs) = testkit::install(&["minio"]) else { return skipped("MinIO") };
    let (directory, port) = (scratch("s3"), free_port());
    if scheme == "https" {
        certificate(&directory);
        for (from, to) in [("key.pem", "private.key"), ("certificate.pem", "public.crt")] {
            std::fs::copy(directory.join(from), directory.join(to)).unwrap();
        }
    }
    let (program, within) = (programs.join("bin/minio"), directory.clone());
    let run = move || {
        let mut command = Command::new(&program);
        command.envs([("MINIO_UPDATE", "off"), ("MINIO_BROWSER", "off"), ("MINIO_CI_CD", "on")]);
        command.current_dir(&within).args(["server", "data", "--certs-dir", "."]);
        command.args(["--address", &format!("127.0.0.1:{port}")]);
        command
    };
    let server = Server::start(port, directory, Box::new(run));
    let minio = Minio { server, endpoint: format!("{scheme}://127.0.0.1:{port}"), programs };
    wait_until("it is ready", || ran(&mut minio.command("ls own")));
    Some(minio)
}

impl Minio {
    /// Runs its client as the administrator, who knows the server as `own`. Returns the output.
    pub fn client(&self, command_line: &str) -> String {
        let output = self.command(command_line).output().unwrap();
        assert!(output.status.success(), "{command_line}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn command(&self, command_line: &str) -> Command {
        let mut command = Command::new(self.programs.join("bin/mc"));
        command.env("MC_HOST_own", self.endpoint.replace("//", "//minioadmin:minioadmin@"));
        command.current_dir(&self.server.directory).args(["--config-dir", "mc", "--insecure"]);
        command.args(command_line.split(' '));
        command
    }
}
