//! `portcullis-web` as a process beside a venue.

use crate::request::{Request, signed};
use crate::workload::UNLIMITED;
use serde_json::Value;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use testkit::rig::{Cluster, Config, LOG_KEY, Setup, Transport, http};
use testkit::{FixClient, Venue, free_address, wait_until};

/// A venue with a log stream, which keeps its ports when it starts again.
pub(crate) fn setup(transport: Transport) -> Setup {
    crate::load::setup(transport).set("fix.listen", free_address())
}

pub(crate) fn venue(transport: Transport) -> Venue {
    setup(transport).start()
}

/// The `--accounts` file of the instance that uses this session.
pub(crate) fn accounts_file(venue: &Venue, session: &str) -> PathBuf {
    venue.directory().join(format!("{session}.toml"))
}

pub(crate) fn accounts(venue: &Venue, session: &str) -> Config {
    Config::of_other_program(&std::fs::read_to_string(accounts_file(venue, session)).unwrap())
}

/// A process that ends with this.
pub(crate) struct Running(pub(crate) Child);

impl Drop for Running {
    fn drop(&mut self) {
        // Not `kill`: nginx would leave its workers behind.
        if self.0.try_wait().is_ok_and(|status| status.is_none()) {
            let _ = Command::new("kill").arg(self.0.id().to_string()).status();
        }
        let _ = self.0.wait();
    }
}

/// `portcullis-web`, ended with this.
pub(crate) struct Web {
    child: Child,
    pub(crate) address: String,
    pub(crate) command: Command,
    log_file: PathBuf,
}

impl Web {
    pub(crate) fn start(venue: &Venue) -> Self {
        Self::start_as(venue, "WEB1")
    }

    /// Sends orders through this session of the demo venue. Polling reaches no rate limit.
    pub(crate) fn start_as(venue: &Venue, session: &str) -> Self {
        Self::start_with(venue, session, &UNLIMITED)
    }

    /// With this session and only these options.
    pub(crate) fn start_with(venue: &Venue, session: &str, options: &[&str]) -> Self {
        Self::with_accounts(std::slice::from_ref(venue), session, options)
    }

    /// Behind a proxy on loopback. It is public, so each sample key states that it is for any
    /// address.
    pub(crate) fn behind_proxy(venue: &Venue, session: &str, options: &[&str]) -> Self {
        let options = [&["--trusted-proxies=127.0.0.0/8"], options].concat();
        Self::with_changed_accounts(std::slice::from_ref(venue), session, &options, |file| {
            let keys = file.get("key").as_array().unwrap().len();
            let text =
                file.to_string().replace("[[key]]\n", "[[key]]\naddresses = ['0.0.0.0/0']\n");
            assert_eq!(text.matches("0.0.0.0/0").count(), keys);
            Config::of_other_program(&text)
        })
    }

    pub(crate) fn beside_cluster(cluster: &Cluster, options: &[&str]) -> Self {
        Self::with_accounts(&cluster.hosts, "WEB1", options)
    }

    /// Clients can transfer funds, once the admin key exists.
    pub(crate) fn beside_partitions(
        [one, two]: [&[Venue]; 2],
        session: &str,
        options: &[&str],
    ) -> Self {
        let streams =
            format!("2={}", two.iter().map(Venue::log_stream).collect::<Vec<_>>().join(","));
        let hosts = Vec::from_iter(two.iter().map(Venue::address));
        let more =
            |file: Config| file.merge(&format!("[[partition]]\nnumber = 2\nhosts = {hosts:?}"));
        Self::with_changed_accounts(
            one,
            session,
            &[&["--partition", &streams], options].concat(),
            more,
        )
    }

    fn with_accounts(hosts: &[Venue], session: &str, options: &[&str]) -> Self {
        Self::with_changed_accounts(hosts, session, options, |file| file)
    }

    fn with_changed_accounts(
        hosts: &[Venue],
        session: &str,
        options: &[&str],
        change: impl FnOnce(Config) -> Config,
    ) -> Self {
        let file = accounts_file(&hosts[0], session);
        let accounts = Config::of_other_program(include_str!(
            "../../../../../docs/examples/web-accounts.toml"
        ))
        .set("venue.hosts", hosts.iter().map(Venue::address).collect::<Vec<_>>())
        .set("venue.session", session)
        .set("venue.password", format!("text:{}", session.to_lowercase()))
        .set("venue.data", hosts[0].data());
        change(accounts).write(&file);
        let streams = hosts.iter().map(Venue::log_stream).collect::<Vec<_>>().join(",");
        let options = [&["--accounts", file.to_str().unwrap()], options].concat();
        Self::run(hosts[0].directory(), &streams, &options)
    }

    /// With these log streams and options.
    pub(crate) fn without_accounts(venue: &Venue, streams: &str, options: &[&str]) -> Self {
        Self::run(venue.directory(), streams, options)
    }

    fn run(directory: &Path, streams: &str, options: &[&str]) -> Self {
        // A port of its own, which it keeps when it starts again.
        let address = free_address();
        let log_file = directory.join(format!("web-{address}.log"));
        let mut command = testkit::rig::command(env!("CARGO_BIN_EXE_portcullis-web"));
        command.args(["--listen", &address, "--key", LOG_KEY, "--from", streams]).args(options);
        command.stdout(Stdio::null()).stderr(File::create(&log_file).unwrap());
        let web = Self { child: command.spawn().unwrap(), address, command, log_file };
        web.await_ready();
        web
    }

    /// Starts again with other log streams, without waiting until it is ready.
    pub(crate) fn respawn_from(&mut self, streams: &str) {
        self.kill_9();
        let mut arguments = Vec::from_iter(self.command.get_args());
        let from = arguments.iter().position(|it| *it == "--from").unwrap();
        arguments[from + 1] = streams.as_ref();
        let mut command = testkit::rig::command(self.command.get_program());
        command.args(arguments).stdout(Stdio::null()).stderr(File::create(&self.log_file).unwrap());
        self.command = command;
        self.spawn();
    }

    /// Starts again with further options, and with an empty [`Self::log`].
    pub(crate) fn restart_with(&mut self, options: &[&str]) {
        self.kill_9();
        self.command.args(options).stderr(File::create(&self.log_file).unwrap());
        self.launch();
    }

    pub(crate) fn log(&self) -> String {
        std::fs::read_to_string(&self.log_file).unwrap()
    }

    /// Sends SIGHUP.
    pub(crate) fn hang_up(&self) {
        self.signal("HUP");
    }

    pub(crate) fn signal(&self, name: &str) {
        let kill = format!("kill -{name} {}", self.pid());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }

    pub(crate) fn await_ready(&self) {
        let mut reason = String::new();
        wait_until("it is ready", || match http::try_get(&self.address, "/ready") {
            Ok(response) if response.status == 200 => true,
            Ok(response) => {
                // Shown if the test fails.
                if response.body != reason {
                    println!("{} is not ready: {}", self.address, response.body);
                    reason = response.body;
                }
                false
            }
            Err(_) => false,
        });
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn kill_9(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    pub(crate) fn launch(&mut self) {
        self.spawn();
        self.await_ready();
    }

    /// Starts again without waiting until it is ready.
    pub(crate) fn spawn(&mut self) {
        self.child = self.command.spawn().unwrap();
    }

    pub(crate) fn wait_for_exit(&mut self) -> std::process::ExitStatus {
        let _deadline = testkit::rig::Deadline::of(&self.child);
        self.child.wait().unwrap()
    }

    /// The body of a response; empty while the process starts.
    pub(crate) fn text(&self, path: &str) -> String {
        http::try_get(&self.address, path).map(|response| response.body).unwrap_or_default()
    }

    /// The value of a series, written without the prefix of its name.
    pub(crate) fn metric(&self, series: &str) -> f64 {
        let (all, series) = (self.text("/metrics"), format!("portcullis_web_{series} "));
        all.lines()
            .find_map(|line| line.strip_prefix(&series))
            .map_or(0.0, |it| it.parse().unwrap())
    }

    /// A public request; null while the process starts.
    pub(crate) fn get(&self, path: &str) -> Value {
        let response = Request::get(&format!("/api/v3/{path}")).try_send(&self.address, "");
        response.map(|(_, body)| body).unwrap_or_default()
    }

    /// A signed request: status and body.
    pub(crate) fn request(
        &self,
        method: &str,
        member: &str,
        path: &str,
        parameters: &str,
    ) -> (u16, Value) {
        signed(method, member, path, parameters).send(&self.address)
    }
}

impl Drop for Web {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = std::fs::read_to_string(&self.log_file).unwrap_or_default();
            let lines = Vec::from_iter(log.lines());
            let last = lines[lines.len().saturating_sub(10)..].join("\n");
            println!("{}, exit status {:?}:\n{last}", self.address, self.child.try_wait());
        }
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Enters an order over FIX.
pub(crate) fn order(client: &mut FixClient, name: &str, side: u8, qty: &str, price: &str) {
    client.send("D", &format!("11={name}|55=BTC-USD|54={side}|60=NOW|38={qty}|40=2|44={price}|"));
    client.expect_skipping(&format!("35=8 11={name}"));
}
