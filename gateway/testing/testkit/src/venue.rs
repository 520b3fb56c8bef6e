//! The `portcullis` binary as a child process with ports, multicast groups and a data directory of
//! its own.

use crate::rig::{Config, Deadline, command, output, real_timeouts};
use crate::{FixClient, Listener, wait_until};
use std::ffi::OsStr;
use std::fs::File;
use std::io::{BufRead, BufReader, Lines};
use std::net::SocketAddrV4;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, ExitStatus, Output, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};

/// What stands before the addresses in its start-up lines.
const LABELS: [&str; 8] =
    ["FIX 4.4", "SBE ", "FIX data", "replay ", "log stream", "TLS FIX", "TLS SBE", "TLS data"];

/// The configuration keys of the first of these addresses.
const LISTEN_KEYS: [&str; 5] =
    ["fix.listen", "sbe.listen", "fix_market_data.listen", "feed.replay", "log_stream.listen"];

/// `target/PROFILE`, where cargo puts binaries: a test program is in `deps` below it.
pub(crate) fn profile() -> PathBuf {
    let test = std::env::current_exe().unwrap();
    test.parent().and_then(Path::parent).expect("target/PROFILE/deps").to_owned()
}

/// The `portcullis` binary beside the test program.
pub fn program() -> &'static Path {
    static PROGRAM: OnceLock<PathBuf> = OnceLock::new();
    PROGRAM.get_or_init(|| built("gateway", "portcullis"))
}

/// The path of a current `binary` of `package`. Cargo builds only those of the package under test,
/// and a whole tier of `scripts/test` builds all (`PORTCULLIS_BUILT`). Any other is built here, with
/// the features of the tier if `scripts/test` has given them (`PORTCULLIS_BUILD_OPTIONS`), or else
/// with those of a plain `cargo test`. A file in `PORTCULLIS_BUILD_MARKS` then spares the run's
/// other tests the call of Cargo.
pub fn built(package: &str, binary: &str) -> PathBuf {
    let is_under_test = std::env::var_os("CARGO_PKG_NAME").is_some_and(|name| name == package);
    let profile = profile();
    let marks = std::env::var_os("PORTCULLIS_BUILD_MARKS").map(PathBuf::from);
    let mark = marks.map(|directory| directory.join(format!("{binary}.built")));
    let is_built = is_under_test
        || std::env::var_os("PORTCULLIS_BUILT").is_some()
        || mark.as_deref().is_some_and(Path::exists);
    if !is_built {
        let mut build = Command::new(env!("CARGO"));
        let options = std::env::var("PORTCULLIS_BUILD_OPTIONS").unwrap_or_default();
        build.args(["build", "--quiet", "--bin", binary]).args(options.split_whitespace());
        build.arg("--target-dir").arg(profile.parent().expect("target"));
        if profile.ends_with("release") {
            build.arg("--release");
        }
        // In the workspace's root, Cargo selects the default members.
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let status = build.current_dir(root).status().unwrap();
        assert!(status.success(), "{package} does not build");
        if let Some(mark) = mark {
            File::create(mark).unwrap();
        }
    }
    profile.join(binary)
}

/// An empty directory for one test; `name` is its beginning. It is on the disk of the build, or in
/// `PORTCULLIS_SCRATCH`: in memory a venue starts four times as fast.
pub fn scratch(name: &str) -> PathBuf {
    static DIRECTORIES: AtomicU32 = AtomicU32::new(0);
    let (pid, number) = (std::process::id(), DIRECTORIES.fetch_add(1, Ordering::Relaxed));
    let folder = std::env::var_os("PORTCULLIS_SCRATCH").map(PathBuf::from);
    let folder = folder.unwrap_or_else(|| profile().with_file_name("tmp"));
    let directory = folder.join(format!("{name}-{pid}-{number}"));
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory).unwrap();
    directory
}

/// A venue, and what it left on the disk when it was stopped. Dropped, it is killed and its
/// directory removed, except when the test has failed.
#[derive(Debug)]
pub struct Venue {
    child: Option<Child>,
    /// Has `venue.toml`, `data` and `stderr.txt`.
    directory: PathBuf,
    /// After `serve venue.toml --data data`.
    arguments: Vec<String>,
    /// Environment variables of the next start.
    pub environment: Vec<(&'static str, String)>,
    /// The first three bytes of its multicast groups.
    groups: String,
    /// Keeps other venues out of these groups.
    _groups_lock: UnixDatagram,
    /// Behind the `LABELS` in what it printed at its start.
    addresses: [String; LABELS.len()],
    /// Where the output of the latest start begins in `stderr.txt`.
    log_start: usize,
    /// What the latest launch has printed until it was ready.
    pub banner: String,
    keep: bool,
}

impl Venue {
    /// A venue without a configuration yet.
    pub(crate) fn in_new_directory(name: &str, arguments: Vec<String>) -> Self {
        let (number, _groups_lock) = crate::ports::reserve();
        Self {
            child: None,
            directory: scratch(name),
            arguments,
            environment: Vec::new(),
            groups: format!("239.{}.{}.", number / 256, number % 256),
            _groups_lock,
            addresses: Default::default(),
            log_start: 0,
            banner: String::new(),
            keep: false,
        }
    }

    /// The path of `venue.toml`.
    pub fn config_file(&self) -> PathBuf {
        self.directory.join("venue.toml")
    }

    /// The configuration that the next start reads.
    pub fn config(&self) -> Config {
        Config::read(&self.config_file())
    }

    /// Changes that configuration.
    pub fn configure(&mut self, change: impl FnOnce(Config) -> Config) {
        self.set_config(&change(self.config()));
    }

    pub(crate) fn set_config(&mut self, config: &Config) {
        config.write(&self.config_file());
        // A follower prints no addresses.
        for (key, address) in LISTEN_KEYS.iter().zip(&mut self.addresses) {
            let configured = config.find(key).and_then(toml::Value::as_str);
            if let Some(fixed) = configured.filter(|address| !address.ends_with(":0")) {
                fixed.clone_into(address);
            }
        }
    }

    fn command(&self) -> Command {
        self.serve_with(program())
    }

    /// `serve` for this venue with another program.
    pub fn serve_with(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = command(program);
        command.arg("serve").arg(self.config_file());
        command.arg("--data").arg(self.data()).args(&self.arguments);
        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    /// Begins to start on the data that is there; [`Self::await_ready`] waits for it.
    pub fn spawn(&mut self) {
        let log = self.open_log();
        self.child = Some(self.command().stdout(Stdio::piped()).stderr(log).spawn().unwrap());
    }

    /// Begins to start in its directory, with further options. All output goes to [`Self::log`].
    pub fn spawn_with(&mut self, options: &str) {
        let mut command = self.command();
        self.spawn_command(command.args(options.split_whitespace()).current_dir(&self.directory));
    }

    /// The same with any command that becomes the venue.
    pub fn spawn_command(&mut self, command: &mut Command) {
        let log = self.open_log();
        self.child = Some(command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap());
    }

    fn open_log(&mut self) -> File {
        assert!(self.child.is_none(), "the venue runs already");
        self.log_start = self.stderr().len();
        File::options().create(true).append(true).open(self.directory.join("stderr.txt")).unwrap()
    }

    /// The log of the latest start.
    pub fn log(&self) -> String {
        self.stderr().split_off(self.log_start)
    }

    /// Waits until the log of the latest start has this text.
    pub fn await_log(&self, text: &str) {
        wait_until(text, || self.log().contains(text));
    }

    /// `portcullis` with these arguments, separated by spaces, in the venue's directory.
    pub fn run(&self, arguments: &str) -> Output {
        let mut command = command(program());
        command.args(arguments.split_whitespace()).current_dir(&self.directory);
        // Nobody has to wait for a venue that is known to be down.
        command.envs((!self.is_running()).then(real_timeouts));
        output(command.envs(self.environment.iter().cloned()))
    }

    /// The result of a read of this venue's own partition.
    #[track_caller]
    pub fn read_partition(&self, arguments: &str) -> serde_json::Value {
        let option = if self.further_partition().is_some() { "" } else { "--partition 1" };
        self.operate_ok(&format!("{option} {arguments}"))
    }

    /// Starts a venue whose log was set back or has stood still, and lets it trade.
    pub fn launch_and_reopen(&mut self) {
        self.launch();
        self.operate_ok("reopen");
    }

    /// The response to `portcullis operate --json` with these arguments; null if there is none.
    pub fn operate(&self, arguments: &str) -> serde_json::Value {
        let partition =
            self.further_partition().map_or(String::new(), |it| format!("--partition {it}"));
        let output = self.run(&format!("operate --json --data data {partition} {arguments}"));
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }

    pub(crate) fn further_partition(&self) -> Option<u8> {
        let only = self.arguments.windows(2).find(|pair| pair[0] == "--only")?;
        only[1].parse().ok().filter(|number| *number > 1)
    }

    /// The same, and it must succeed.
    #[track_caller]
    pub fn operate_ok(&self, arguments: &str) -> serde_json::Value {
        let response = self.operate(arguments);
        assert_eq!(response["ok"], true, "{arguments}: {response}");
        response
    }

    /// Sends `TERM`, and waits for a clean exit.
    #[track_caller]
    pub fn stop(&mut self) {
        self.signal("TERM");
        assert_eq!(self.wait_for_exit(), Some(0), "{}", self.log());
    }

    /// Leaves a stopped venue as retention does: its feed history begins at its last snapshot.
    pub fn delete_feed_history(&self) {
        for file in std::fs::read_dir(self.data().join("feed")).unwrap() {
            let path = file.unwrap().path();
            if path.extension().is_some_and(|it| it == "hist" || it == "idx") {
                std::fs::remove_file(path).unwrap();
            }
        }
    }

    /// Whether it has written a snapshot of its state.
    pub fn has_snapshot(&self) -> bool {
        let mut files = std::fs::read_dir(self.data().join("snapshots")).into_iter().flatten();
        files.any(|file| file.unwrap().path().extension().is_some_and(|it| it == "snap"))
    }

    /// Starts it with pipes for its output, which are closed once it is ready.
    pub fn launch_unheard(&mut self) {
        let mut command = self.command();
        let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let stderr = self.child.insert(child.unwrap()).stderr.take();
        assert!(self.read_until_ready().is_some(), "the venue did not start");
        drop(stderr);
    }

    /// `false`: it ended instead; [`Self::stderr`] says why.
    pub fn await_ready(&mut self) -> bool {
        let Some(lines) = self.read_until_ready() else { return false };
        std::thread::spawn(move || lines.count()); // Keeps the pipe open and empty.
        true
    }

    fn read_until_ready(&mut self) -> Option<Lines<BufReader<ChildStdout>>> {
        let child = self.child.as_mut().expect("spawned");
        let (stdout, _deadline) = (child.stdout.take().unwrap(), Deadline::of(child));
        let mut lines = BufReader::new(stdout).lines();
        self.banner.clear();
        for line in &mut lines {
            let line = line.unwrap();
            self.banner += &format!("{line}\n");
            for (label, address) in LABELS.iter().zip(&mut self.addresses) {
                if let Some(rest) = line.trim().strip_prefix(label) {
                    let first = rest.split_whitespace().next().unwrap_or_default();
                    *address = first.trim_end_matches(',').to_owned();
                }
            }
            if line == "ready" {
                return Some(lines);
            }
        }
        None
    }

    /// Starts on the data that is there, perhaps on other ports than before.
    pub fn launch(&mut self) {
        self.spawn();
        assert!(self.await_ready(), "the venue did not start: {}", self.stderr());
    }

    /// The same with a further option, for this start only.
    pub fn launch_with(&mut self, option: &str) {
        self.arguments.push(option.into());
        self.launch();
        self.arguments.pop();
    }

    /// Of FIX order entry.
    pub fn address(&self) -> &str {
        &self.addresses[0]
    }

    /// Of binary order entry.
    pub fn sbe_address(&self) -> &str {
        &self.addresses[1]
    }

    /// Of market data over FIX.
    pub fn market_data(&self) -> &str {
        &self.addresses[2]
    }

    /// Of the replay service; empty without one.
    pub fn replay(&self) -> &str {
        &self.addresses[3]
    }

    /// Of the log stream; empty without one.
    pub fn log_stream(&self) -> &str {
        &self.addresses[4]
    }

    /// Of FIX order entry, binary order entry and market data over TLS; empty without `[tls]`.
    pub fn tls_addresses(&self) -> [&str; 3] {
        [5, 6, 7].map(|at| self.addresses[at].as_str())
    }

    /// Group and port of line A (0), line B (1) or the snapshots (2).
    pub fn group(&self, line: usize) -> SocketAddrV4 {
        format!("{}{}:{}", self.groups, line + 1, 9101 + line).parse().unwrap()
    }

    /// Has `venue.toml`, `data` and `stderr.txt`.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// The data directory.
    pub fn data(&self) -> PathBuf {
        self.directory.join("data")
    }

    /// What all its processes have written to standard error.
    pub fn stderr(&self) -> String {
        std::fs::read_to_string(self.directory.join("stderr.txt")).unwrap_or_default()
    }

    /// A connection to FIX order entry.
    pub fn connect(&self, comp_id: &str) -> FixClient {
        FixClient::connect(self.address(), comp_id)
    }

    /// A new FIX session that is logged on.
    pub fn log_on(&self, comp_id: &str) -> FixClient {
        let mut client = self.connect(comp_id);
        client.log_on();
        client
    }

    /// Logs on again to the session of `before`, whose connection has ended: as soon as the venue
    /// has seen that.
    pub fn reconnect(&self, before: &FixClient) -> FixClient {
        let mut client = self.connect(before.comp_id());
        wait_until("the session is free", || {
            client = self.connect(before.comp_id());
            client.next_out = before.next_out;
            client.try_log_on()
        });
        client
    }

    /// A subscriber of its feed: `portcullis listen --json` with these arguments.
    pub fn listen(&self, arguments: &[&str]) -> Listener {
        let [a, b, snapshot] = [0, 1, 2].map(|line| self.group(line).to_string());
        let lines = ["listen", "--json", "--a", &a, "--b", &b, "--snapshot", &snapshot];
        Listener::start(command(program()).args(lines).args(arguments))
    }

    /// `portcullis journal WHAT DATA …`
    pub fn journal(&self, subject: &str, arguments: &[&str]) -> Output {
        let mut command = command(program());
        output(command.args(["journal", subject]).arg(self.data()).args(arguments))
    }

    /// The same with `--json`: exit code and lines.
    pub fn journal_json(&self, subject: &str, arguments: &[&str]) -> (i32, Vec<serde_json::Value>) {
        let output = self.journal(subject, &[arguments, &["--json"]].concat());
        let text = String::from_utf8(output.stdout).unwrap();
        let lines = text.lines().map(|line| serde_json::from_str(line).expect(line)).collect();
        (output.status.code().unwrap(), lines)
    }

    /// Starts a second process on the same data, which must fail; returns what it wrote to standard
    /// error.
    pub fn start_another(&self) -> String {
        let output = output(&mut self.command());
        assert!(!output.status.success());
        String::from_utf8(output.stderr).unwrap()
    }

    /// Process ID.
    pub fn pid(&self) -> u32 {
        self.child.as_ref().expect("it runs").id()
    }

    /// Sends `TERM`, `STOP` or `CONT`.
    pub fn signal(&self, name: &str) {
        let pid = self.pid().to_string();
        assert!(Command::new("kill").args([&format!("-{name}"), &pid]).status().unwrap().success());
    }

    /// Sends `STOP`, and waits until no thread runs any more.
    pub fn pause(&self) {
        self.signal("STOP");
        wait_until("every thread has stopped", || {
            let mut tasks = std::fs::read_dir(format!("/proc/{}/task", self.pid())).unwrap();
            tasks.all(|task| {
                let status = std::fs::read_to_string(task.unwrap().path().join("status"));
                status.map_or(true, |status| status.contains("State:\tT"))
            })
        });
    }

    /// `kill -9`
    pub fn kill_9(&mut self) {
        let mut child = self.child.take().expect("it runs");
        child.kill().unwrap();
        child.wait().unwrap();
    }

    /// Whether it was started and not killed.
    pub fn is_running(&self) -> bool {
        self.child.is_some()
    }

    /// How the process ended, if it has.
    pub fn has_ended(&mut self) -> Option<ExitStatus> {
        self.child.as_mut().expect("spawned").try_wait().unwrap()
    }

    /// Waits for the process to end; returns its exit code.
    pub fn wait_for_exit(&mut self) -> Option<i32> {
        wait_until("the venue exits", || self.has_ended().is_some());
        self.child.take().unwrap().wait().unwrap().code()
    }

    /// The directory stays when this is dropped.
    pub fn keep(&mut self) {
        self.keep = true;
    }
}

impl Drop for Venue {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
        if std::thread::panicking() {
            eprintln!("the venue's directory is kept: {}", self.directory.display());
            let log =
                std::fs::read_to_string(self.directory.join("stderr.txt")).unwrap_or_default();
            let lines: Vec<_> = log.lines().filter(|line| !line.contains(" raft: ")).collect();
            lines.iter().rev().take(8).rev().for_each(|line| eprintln!("    {line}"));
        } else if !self.keep {
            let _ = std::fs::remove_dir_all(&self.directory);
        }
    }
}
