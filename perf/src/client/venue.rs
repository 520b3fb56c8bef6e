//! The venue that `--start` starts: the `portcullis` beside this binary, as a child process.
//!
//! Its configuration is the demo venue's with free ports, its own multicast groups, rate limits too
//! high to matter, a preallocated log, and the needed number of sessions: SESSION1, SESSION2 …,
//! whose password or key is the name in lower case. Dropping `Venue` ends the process and removes
//! its data.

use crate::baseline::floor::Under;
use crate::baseline::skeleton::Shape;
use crate::client::Protocol;
use crate::client::followers::{Followers, configurations};
use crate::client::tls::Certificate;
use anyhow::{Context, bail, ensure};
use argon2::password_hash::PasswordHasher;
use argon2::{Algorithm, Argon2, Params, Version};
use clap::Args;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::net::{SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Prefix of its session names.
pub(crate) const SESSION: &str = "SESSION";
/// Number of accounts and firms of the demo venue. Sessions share them.
const ACCOUNTS: usize = 8;
/// Sessions and connections that the demo configuration adds.
const DEMO_SESSIONS: usize = 64;
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

/// Options for starting a temporary venue.
#[derive(Args, Clone, Debug)]
pub(crate) struct StartArgs {
    /// Start a temporary venue with free ports and empty data, using the `portcullis` binary in
    /// this program's directory.
    #[arg(long)]
    pub(crate) start: bool,
    /// With --start: durability level (disk, process or none).
    #[arg(long, value_name = "MODE", default_value = "disk", requires = "start")]
    pub(crate) durability: String,
    /// With --start: thread placement (fused, split or auto).
    #[arg(long, value_name = "MODE", default_value = "auto", requires = "start")]
    pub(crate) placement: String,
    /// With --start: number of gateway threads.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "start")]
    pub(crate) gateways: u16,
    /// With --start: I/O back end (uring, mio or auto).
    #[arg(long, value_name = "MODE", default_value = "auto", requires = "start")]
    pub(crate) transport: String,
    /// With --start: where to store data. With `disk`, this device determines the latency. Default:
    /// the system's temporary directory.
    #[arg(long, value_name = "DIR", requires = "start")]
    pub(crate) data: Option<PathBuf>,
    /// With --start: number of cluster nodes, all on this machine. Orders are acknowledged once a
    /// quorum has written them.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "start", value_parser = clap::value_parser!(u8).range(1..=9))]
    pub(crate) hosts: u8,
}

/// A running venue.
pub(crate) struct Venue {
    child: Child,
    followers: Followers,
    /// Address of its FIX port.
    pub(crate) fix: SocketAddr,
    /// Address of its SBE port.
    pub(crate) sbe: SocketAddr,
    /// Ports for FIX and SBE over TLS, if it has them.
    pub(crate) tls: Option<[SocketAddr; 2]>,
    /// Multicast address of line A of its feed.
    pub(crate) feed_a: SocketAddrV4,
    /// Address of the replay service of its feed.
    pub(crate) replay: Option<SocketAddr>,
    /// Lines of its output: durability, placement, transport.
    pub(crate) described: Vec<String>,
    /// Directory of its data, removed at its end.
    pub(crate) directory: PathBuf,
}

impl Venue {
    /// Starts a venue with this number of sessions for `protocol`, and waits until it is ready.
    ///
    /// # Errors
    /// `portcullis` is not beside this binary, or does not start; stderr has the reason.
    pub(crate) fn start(
        args: &StartArgs,
        protocol: Protocol,
        sessions: usize,
    ) -> anyhow::Result<Self> {
        Self::start_from(args, |demo, _| config(demo, protocol, sessions))
    }

    /// The same with one session, and with ports for TLS.
    ///
    /// # Errors
    /// The errors of [`Self::start`].
    pub(crate) fn start_with_tls(
        args: &StartArgs,
        protocol: Protocol,
        certificate: &Certificate,
    ) -> anyhow::Result<Self> {
        Self::start_from(args, |demo, directory| {
            Ok(config(demo, protocol, 1)? + &certificate.write(directory)?)
        })
    }

    /// The same, with the replay service of the feed.
    ///
    /// # Errors
    /// The errors of [`Self::start`].
    pub(crate) fn start_with_replay(
        args: &StartArgs,
        protocol: Protocol,
        sessions: usize,
    ) -> anyhow::Result<Self> {
        let replay = |demo: &str| {
            let of_demo = "# replay = \"127.0.0.1:9104\"";
            ensure!(demo.contains(of_demo), "the demo's configuration has no `{of_demo}`");
            Ok(demo.replace(of_demo, "replay = \"127.0.0.1:0\""))
        };
        Self::start_from(args, |demo, _| config(&replay(demo)?, protocol, sessions))
    }

    /// The same for FIX, with a configuration that `edit` has changed.
    ///
    /// # Errors
    /// The errors of [`Self::start`] and of `edit`.
    pub(crate) fn start_edited(
        args: &StartArgs,
        sessions: usize,
        edit: impl FnOnce(String) -> anyhow::Result<String>,
    ) -> anyhow::Result<Self> {
        Self::start_from(args, |demo, _| edit(config(demo, Protocol::Fix, sessions)?))
    }

    fn start_from(
        args: &StartArgs,
        config: impl FnOnce(&str, &Path) -> anyhow::Result<String>,
    ) -> anyhow::Result<Self> {
        let (binary, directory) = (binary()?, create_directory(args.data.as_deref())?);
        let config = config(&demo(&binary)?, &directory)?;
        let mut hosts = Vec::new();
        for (number, config) in configurations(&config, args.hosts)?.into_iter().enumerate() {
            let named = |name: &str| match number {
                0 => directory.join(name),
                _ => directory.join(format!("{name}{}", number + 1)),
            };
            std::fs::write(named("venue.toml"), config)?;
            let mut serve = Command::new(&binary);
            serve.arg("serve").arg(named("venue.toml")).arg("--data").arg(named("data"));
            serve
                .args(["--durability", &args.durability])
                .args(["--placement", &args.placement])
                .args(["--transport", &args.transport])
                .stdin(Stdio::null());
            if args.gateways > 1 {
                serve.args(["--gateways", &args.gateways.to_string()]);
            }
            hosts.push(serve);
        }
        let (first, others) = hosts.split_first_mut().context("at least one host")?;
        if args.hosts > 1 {
            first.arg("--first-host");
        }
        // The first host is ready only once a majority runs.
        let mut followers = Followers::default();
        others.iter_mut().try_for_each(|other| followers.start(other))?;
        let mut child = first
            .stdout(Stdio::piped())
            .spawn()
            .with_context(|| format!("cannot run {}", binary.display()))?;
        let stdout = child.stdout.take().context("its output is a pipe")?;
        let mut lines = BufReader::new(stdout).lines();
        let mut said = Vec::new();
        let ready = loop {
            match lines.next() {
                Some(Ok(line)) if line == "ready" => break true,
                Some(Ok(line)) => said.push(line),
                _ => break false,
            }
        };
        // Reads and drops further output, so that the venue never blocks on a full pipe.
        std::thread::spawn(move || lines.count());
        let mut venue = Self {
            child,
            followers,
            directory,
            fix: SocketAddr::from(([127, 0, 0, 1], 0)),
            sbe: SocketAddr::from(([127, 0, 0, 1], 0)),
            feed_a: SocketAddrV4::new([0, 0, 0, 0].into(), 0),
            tls: None,
            replay: None,
            described: Vec::new(),
        };
        if !ready {
            bail!("the venue did not start; what it said is above");
        }
        venue.fix = told(&said, "FIX 4.4", 0)?;
        venue.sbe = told(&said, "SBE", 0)?;
        venue.feed_a = told(&said, "feed", 1)?;
        venue.tls =
            told(&said, "TLS FIX", 0).ok().zip(told(&said, "TLS SBE", 0).ok()).map(Into::into);
        venue.replay = told(&said, "replay", 0).ok();
        let words = ["durability", "transport", "placement"];
        let of_interest =
            |line: &&String| words.iter().any(|word| line.trim_start().starts_with(word));
        venue.described = said.iter().filter(of_interest).map(|l| l.trim().to_owned()).collect();
        if !others.is_empty() {
            venue.followers.wait(&binary, &venue.directory.join("data"))?;
            venue.described.push(format!("hosts       {}, on this machine", args.hosts));
        }
        Ok(venue)
    }

    /// Its process id.
    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The matching floor: a skeleton with its placement and transport, and a durable write if the
    /// venue waits for the disk. For a cluster, an echo with followers.
    ///
    /// # Errors
    /// Its output does not name them.
    pub(crate) fn floor(&self) -> anyhow::Result<Under> {
        if !self.followers.is_empty() {
            return Ok(Under::followers());
        }
        let word = |label| told::<String>(&self.described, label, 0);
        let shape = if word("placement")? == "split" { Shape::Split } else { Shape::Fused };
        let waits = word("durability")?.trim_end_matches(':') == "disk";
        let writes_in = waits.then(|| self.directory.clone());
        let transport = word("transport")?;
        Ok(Under { shape: Some(shape), transport, writes_in, has_followers: false })
    }

    /// Its address for `protocol`, over TLS if it has one.
    pub(crate) fn address(&self, protocol: Protocol) -> SocketAddr {
        let [fix, sbe] = self.tls.unwrap_or([self.fix, self.sbe]);
        if protocol == Protocol::Fix { fix } else { sbe }
    }
}

impl Venue {
    /// How long requests have taken in each of its parts, as `portcullis operate timings` tells it.
    ///
    /// # Errors
    /// The venue does not answer.
    pub(crate) fn timings(&self) -> anyhow::Result<serde_json::Value> {
        let binary = std::env::current_exe()?.with_file_name("portcullis");
        let data = self.directory.join("data");
        let asked = Command::new(binary)
            .args(["operate", "--json", "timings", "--data"])
            .arg(data)
            .output()?;
        let answer: serde_json::Value = serde_json::from_slice(&asked.stdout)
            .context("the venue does not tell how long requests take")?;
        Ok(answer["timings"].clone())
    }
}

impl Drop for Venue {
    fn drop(&mut self) {
        end(&mut self.child);
        // Before their data.
        drop(std::mem::take(&mut self.followers));
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// Kills a server. In a training run of `scripts/build-pgo` it first gets time to exit, since only
/// then it writes its profile.
pub(super) fn end(server: &mut Child) {
    let is_running = |server: &mut Child| matches!(server.try_wait(), Ok(None));
    if std::env::var_os("LLVM_PROFILE_FILE").is_some() && is_running(server) {
        let _ = kill_process(Pid::from_child(server), Signal::TERM);
        let since = Instant::now();
        while is_running(server) && since.elapsed() < EXIT_TIMEOUT {
            std::thread::sleep(Duration::from_millis(10));
        }
    }
    let _ = server.kill();
    let _ = server.wait();
}

/// The word after `label` in the venue's output, or the one `skip` words later.
fn told<T: std::str::FromStr>(said: &[String], label: &str, skip: usize) -> anyhow::Result<T> {
    let line = said.iter().find_map(|line| line.trim_start().strip_prefix(label));
    let word = line.and_then(|rest| rest.split_whitespace().nth(skip));
    word.and_then(|word| word.trim_end_matches(',').parse().ok())
        .with_context(|| format!("the venue does not say where its {label} is"))
}

/// The `portcullis` beside this program.
pub(crate) fn binary() -> anyhow::Result<PathBuf> {
    let binary = std::env::current_exe()?.with_file_name("portcullis");
    ensure!(
        binary.exists(),
        "no venue to start: {} is missing\n  fix: cargo build --release -p gateway, or start one \
         elsewhere and use --connect",
        binary.display()
    );
    Ok(binary)
}

/// Creates the directory of this run, by default in the temporary directory.
pub(crate) fn create_directory(parent: Option<&Path>) -> anyhow::Result<PathBuf> {
    let parent = parent.map_or_else(std::env::temp_dir, Path::to_owned);
    let directory = parent.join(format!("portcullis-perf-{}", std::process::id()));
    std::fs::create_dir_all(&directory)
        .with_context(|| format!("cannot make {}", directory.display()))?;
    Ok(directory)
}

/// The demo configuration.
pub(crate) fn demo(binary: &Path) -> anyhow::Result<String> {
    let printed = Command::new(binary).args(["serve", "--print-config"]).output()?;
    ensure!(printed.status.success(), "{} has no --print-config", binary.display());
    Ok(String::from_utf8(printed.stdout)?)
}

/// The demo configuration with the changes for `--start`.
pub(crate) fn config(demo: &str, protocol: Protocol, sessions: usize) -> anyhow::Result<String> {
    let most = sessions + DEMO_SESSIONS;
    let pid = std::process::id();
    let groups = format!("239.{}.{}.", 192 + pid / 256 % 60, pid % 256);
    let mut text = demo.to_owned();
    for (from, to) in [
        ("127.0.0.1:9001", "127.0.0.1:0".to_owned()),
        ("127.0.0.1:9002", "127.0.0.1:0".to_owned()),
        ("127.0.0.1:9003", "127.0.0.1:0".to_owned()),
        ("239.255.42.", groups),
        // The first of these settings is the one for orders; the one for market data stays.
        ("connections_max = 64", format!("connections_max = {most}")),
        ("sessions_max = 64", format!("sessions_max = {most}")),
        ("rate_soft = 50000", "rate_soft = 100000000".to_owned()),
        ("rate_hard = 100000", "rate_hard = 100000000".to_owned()),
        ("# preallocate_log", "preallocate_log".to_owned()),
        ("history_mib = 4096", "history_mib = 256".to_owned()),
    ] {
        ensure!(text.contains(from), "the demo's configuration has no `{from}`");
        let times = if from.starts_with("239") { usize::MAX } else { 1 };
        text = text.replacen(from, &to, times);
    }
    for n in 1..=sessions {
        let (name, account) = (format!("{SESSION}{n}"), (n - 1) % ACCOUNTS + 1);
        let secret = secret_of(&name.to_lowercase(), protocol)?;
        text += &format!(
            "\n[[session]]\ncomp_id = \"{name}\"\naccount = \"CLIENT{account}\"\nfirm = {account}\n{secret}\n"
        );
    }
    Ok(text)
}

/// The secret of a session. Passwords are hashed as cheaply as Argon2 allows: a thousand sessions
/// log on, and nothing here is secret.
fn secret_of(secret: &str, protocol: Protocol) -> anyhow::Result<String> {
    if protocol == Protocol::Sbe {
        return Ok(format!("protocol = \"sbe\"\nhmac_key = \"text:{secret}\""));
    }
    let cheap = Params::new(8, 1, 1, None).context("parameters")?;
    let hasher = Argon2::new(Algorithm::Argon2id, Version::V0x13, cheap);
    let hash = hasher.hash_password(secret.as_bytes()).context("a password's hash")?;
    Ok(format!("password_hash = \"{hash}\""))
}

/// Resident memory of a process, KiB.
///
/// # Errors
/// The process does not exist on this machine.
pub(crate) fn resident_kib(pid: u32) -> anyhow::Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status"))
        .with_context(|| format!("no process {pid}"))?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|rest| rest.split_whitespace().next()?.parse().ok());
    kib.context("a process without VmRSS")
}

/// Processor time of a process by the names of its threads, nanoseconds.
///
/// # Errors
/// The process does not exist on this machine.
pub(crate) fn cpu_ns(pid: u32) -> anyhow::Result<BTreeMap<String, u64>> {
    let tasks = std::fs::read_dir(format!("/proc/{pid}/task"))
        .with_context(|| format!("no process {pid}"))?;
    let of_task = |task: std::fs::DirEntry| -> Option<(String, u64)> {
        let read = |name| std::fs::read_to_string(task.path().join(name)).ok();
        let ns = read("schedstat")?.split_whitespace().next()?.parse().ok()?;
        Some((read("comm")?.trim().to_owned(), ns))
    };
    let mut threads = BTreeMap::new();
    for (name, ns) in tasks.filter_map(Result::ok).filter_map(of_task) {
        *threads.entry(name).or_default() += ns;
    }
    Ok(threads)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_venue_says_is_found() {
        let said = [
            "  FIX 4.4     127.0.0.1:39001 · TargetCompID PORTCULLIS".to_owned(),
            "  feed        A 239.255.42.1:9101 · B 239.255.42.2:9102 · snapshot".to_owned(),
        ];
        assert_eq!(told::<SocketAddr>(&said, "FIX 4.4", 0).unwrap().port(), 39_001);
        assert_eq!(told::<SocketAddrV4>(&said, "feed", 1).unwrap().port(), 9101);
        assert!(told::<SocketAddr>(&said, "SBE", 0).is_err());
    }

    #[test]
    fn a_process_has_memory_and_has_used_time() {
        let pid = std::process::id();
        assert!(resident_kib(pid).unwrap() > 100);
        let mut n = 0_u64;
        let began = cpu_ns(pid).unwrap();
        while cpu_ns(pid).unwrap() == began {
            n += 1;
        }
        assert!(n < u64::MAX);
        assert!(resident_kib(u32::MAX).is_err());
    }
}
