//! `portcullis follow` as a child process, and what is on the disk afterwards.

use gateway::cli::journal::JournalFiles;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use testkit::rig::{LOG_KEY, Setup, URING};
use testkit::{Venue, program, wait_until};

/// The value of [`LOG_KEY`].
pub const KEY: &str = "the key of the tests";

/// The demo venue with a log stream on a free port, not started yet.
pub fn venue(durability: &str, snapshot_commands: u64) -> Venue {
    venue_at("127.0.0.1:0", durability, snapshot_commands)
}

/// The same with a log stream at `address`.
pub fn venue_at(address: &str, durability: &str, snapshot_commands: u64) -> Venue {
    Setup::on(URING)
        .set("host.durability", durability)
        .set("host.snapshot_commands", snapshot_commands)
        .set("limits.orders_max", 20_000)
        .set("log_stream.listen", address)
        .set("log_stream.key", LOG_KEY)
        .prepare()
}

/// The program. Dropped, it is killed.
pub struct Copy {
    child: Child,
    output: std::path::PathBuf,
}

impl Copy {
    /// Follows `venue` into `data`.
    pub fn start(venue: &Venue, data: &Path, arguments: &[&str]) -> Self {
        Self::with_key(venue, data, LOG_KEY, arguments)
    }

    pub fn with_key(venue: &Venue, data: &Path, key: &str, arguments: &[&str]) -> Self {
        Self::from_hosts(venue.log_stream(), data, key, arguments)
    }

    pub fn from_hosts(hosts: &str, data: &Path, key: &str, arguments: &[&str]) -> Self {
        Self::with_program(Command::new(program()), hosts, data, key, arguments)
    }

    pub fn with_program(
        mut command: Command,
        hosts: &str,
        data: &Path,
        key: &str,
        arguments: &[&str],
    ) -> Self {
        let output = data.with_file_name("follow.txt");
        let file = File::create(&output).unwrap();
        command.args(["follow", "--from", hosts, "--key", key, "--data"]).arg(data);
        let both = (Stdio::from(file.try_clone().unwrap()), Stdio::from(file));
        let child = command.args(arguments).stdout(both.0).stderr(both.1).spawn().unwrap();
        Self { child, output }
    }

    pub fn said(&self) -> String {
        let mut text = String::new();
        File::open(&self.output).unwrap().read_to_string(&mut text).unwrap();
        text
    }

    /// Waits until it has printed `command_line`.
    pub fn wait_for(&self, command_line: &str) {
        wait_until(command_line, || self.said().contains(command_line));
    }

    /// Ends it by Ctrl-C; returns what it has printed.
    pub fn stop(self) -> String {
        let pid = self.child.id().to_string();
        assert!(Command::new("kill").args(["-INT", &pid]).status().unwrap().success());
        self.wait()
    }

    /// Waits until it ends by itself, without an error.
    pub fn wait(mut self) -> String {
        let status = self.child.wait().unwrap();
        assert!(status.success(), "{}", self.said());
        self.said()
    }

    /// Waits until it fails; returns what it has printed.
    pub fn failure(mut self) -> String {
        let status = self.child.wait().unwrap();
        assert!(!status.success(), "{}", self.said());
        self.said()
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// `kill -9`
    pub fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Copy {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Last sequence of the log in `data`; 0: there is none.
pub fn end_of_log(data: &Path) -> u64 {
    let Ok(mut files) = JournalFiles::open(data) else { return 0 };
    while files.next_batch().unwrap().is_some() {}
    files.tail().map_or(0, |tail| tail.next_seq - 1)
}

/// Both logs have the same batches, byte for byte, as far as both have them.
pub fn same_batches(one: &Path, other: &Path) {
    let (mut one, mut other) =
        (JournalFiles::open(one).unwrap(), JournalFiles::open(other).unwrap());
    let mut count = 0;
    loop {
        let (a, b) = (one.next_batch().unwrap(), other.next_batch().unwrap());
        let (Some((place, a)), Some((at, b))) = (a, b) else { break };
        assert_eq!((place.segment, place.at), (at.segment, at.at));
        assert_eq!((a.header.crc, a.bytes), (b.header.crc, b.bytes));
        count += 1;
    }
    assert!(count > 50, "only {count} batches");
}

/// State hash and last sequence to which a stopped venue's log leads. Its message stores must be
/// right.
pub fn hashes(venue: &Venue) -> (String, u64) {
    let (code, lines) = venue.journal_json("replay", &["--check-message-stores"]);
    assert_eq!(code, 0, "{lines:?}");
    (lines[0]["stateHash"].as_str().unwrap().to_owned(), lines[0]["seq"].as_u64().unwrap())
}
