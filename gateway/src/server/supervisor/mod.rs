//! `portcullis serve` for a venue of several partitions: runs one process for each.
//!
//! The supervisor has no state. It restarts a partition that ends, and prefixes their output. A
//! partition cannot be a thread: a deposed leader restarts its whole process.

mod link_key;
mod links;

use crate::server::config::Config;
use crate::server::monitoring::systemd::has_started;
use crate::server::startup::{Assignment, Launch};
use anyhow::{Context, bail, ensure};
use config::ConfigFile;
pub use link_key::generate_link_key;
use links::LinkWait;
use rustix::process::{Pid, Signal, getppid, kill_process, set_parent_process_death_signal};
use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};
use sys::fs::file::DataDir;
use sys::threads::cpu;
use sys::timeouts::with_slack;

/// How often signals and the partitions' processes are checked.
const POLL: Duration = Duration::from_millis(20);
/// The delay of a restart doubles between these while a partition ends before it has started.
const DELAY_MIN: Duration = Duration::from_millis(100);
const DELAY_MAX: Duration = Duration::from_secs(10);

/// A partition that has not stopped by then is killed. Its log has everything that it has confirmed.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
/// The partitions of a supervisor that was killed usually stop within this time.
const LOCK_TIMEOUT: Duration = Duration::from_secs(3);

/// The log keeps their effect, so a restart omits them.
const FIRST_START_OPTIONS: [&str; 2] = ["--halted", "--restored"];

/// A line of the standard output of the partition at this position.
type Line = (usize, String);

struct Partition {
    at: usize,
    launch: Launch,
    process: Option<Child>,
    start_at: Instant,
    delay: Duration,
    /// Whether any of its processes has started.
    has_started: bool,
}

/// Runs the partitions until SIGTERM or SIGINT. Each is this program with its current arguments and
/// `--only`.
///
/// # Errors
/// A partition cannot start at first, or does not shut down cleanly. All others are stopped.
pub fn supervise(files: &[ConfigFile], launch: Launch, out: &mut impl Write) -> anyhow::Result<()> {
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&stop)).context("cannot catch signals")?;
    }
    leave_hot_cores(files, launch)?;
    let configs = Vec::from_iter(files.iter().map(|file| &file.config));
    wait_for_earlier_partitions(&configs);
    let mut partitions = Vec::from_iter((0..files.len()).map(|at| Partition::new(at, launch)));
    let (sender, lines) = channel();
    let mut is_ready = false;
    let mut next_ping = Instant::now();
    let mut result = Ok(());
    let mut links = LinkWait::default();
    while result.is_ok() && !stop.load(Ordering::Relaxed) {
        // Only partition 1 can tell whether the file fits the venue, so a new log waits for it.
        let is_first_up = partitions[0].has_started;
        let may_run = |it: &&mut Partition| {
            is_first_up || it.at == 0 || configs[it.at].host.data.join("journal").exists()
        };
        result = (partitions.iter_mut().filter(may_run))
            .try_for_each(|partition| partition.keep_running(&sender, &stop));
        if let Ok((at, line)) = lines.recv_timeout(POLL) {
            writeln!(out, "partition {}: {line}", at + 1)?;
            if has_started(&line) {
                partitions[at].has_started = true;
                partitions[at].delay = DELAY_MIN;
            }
        }
        if Instant::now() >= next_ping {
            next_ping = Instant::now() + Duration::from_secs(1);
            // Does nothing without systemd.
            let _ = sd_notify::notify(&[sd_notify::NotifyState::Watchdog]);
        }
        if !is_ready
            && partitions.iter().all(|partition| partition.has_started)
            && links.is_over(&configs[0].host.data)
        {
            is_ready = true;
            writeln!(out, "ready")?;
        }
    }
    let stopped = stop_all(partitions);
    drop(sender);
    for (at, line) in lines {
        writeln!(out, "partition {}: {line}", at + 1)?;
    }
    result.and(stopped)
}

/// Checks that the partitions fit on this host, and keeps the supervisor off their pinned cores.
fn leave_hot_cores(files: &[ConfigFile], launch: Launch) -> anyhow::Result<()> {
    let pinned = Assignment::of(files, 0, launch)?.pinned_on_host;
    if launch == Launch::Demo && pinned.is_empty() {
        let cores = cpu::allowed_cores()?.len();
        tracing::warn!("{} partitions share {cores} cores, so no thread is pinned", files.len());
    }
    cpu::reserve(&pinned).context("cannot leave the cores of the hot threads")?;
    Ok(())
}

/// Waits for the data directories' locks. After the timeout, a partition reports its own.
fn wait_for_earlier_partitions(configs: &[&Config]) {
    let deadline = Instant::now() + with_slack(LOCK_TIMEOUT);
    for data in configs.iter().map(|config| &config.host.data).filter(|data| data.exists()) {
        while DataDir::lock(data).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
            && Instant::now() < deadline
        {
            std::thread::sleep(POLL);
        }
    }
}

/// Makes this partition stop when its supervisor ends, however that happens.
///
/// # Errors
/// It has ended already.
pub fn stop_with(supervisor: i32) -> anyhow::Result<()> {
    set_parent_process_death_signal(Some(Signal::TERM)).context("cannot follow the supervisor")?;
    ensure!(getppid() == Pid::from_raw(supervisor), "the supervisor has ended");
    Ok(())
}

impl Partition {
    fn new(at: usize, launch: Launch) -> Self {
        Self {
            at,
            launch,
            process: None,
            start_at: Instant::now(),
            delay: DELAY_MIN,
            has_started: false,
        }
    }

    fn keep_running(&mut self, lines: &Sender<Line>, stop: &AtomicBool) -> anyhow::Result<()> {
        let number = self.at + 1;
        let Some(process) = &mut self.process else {
            if Instant::now() >= self.start_at {
                self.process = Some(
                    self.spawn(lines).with_context(|| format!("cannot run partition {number}"))?,
                );
            }
            return Ok(());
        };
        // Ctrl-C also reaches the partitions directly.
        let Some(status) = process.try_wait()?.filter(|_| !stop.load(Ordering::Relaxed)) else {
            return Ok(());
        };
        self.process = None;
        if !self.has_started {
            bail!("partition {number} did not start ({status})");
        }
        tracing::warn!(
            "partition {number} has ended ({status}); restarting it in {:?}",
            self.delay
        );
        self.start_at = Instant::now() + self.delay;
        self.delay = DELAY_MAX.min(2 * self.delay);
        Ok(())
    }

    /// Only the main thread may call this: a partition stops when the thread that started it ends.
    fn spawn(&self, lines: &Sender<Line>) -> anyhow::Result<Child> {
        // An upgrade may have replaced the file of the running program.
        let program = std::env::current_exe().ok().filter(|path| path.exists());
        let mut command = Command::new(program.unwrap_or_else(|| "/proc/self/exe".into()));
        let arguments = std::env::args_os().skip(1).filter(|argument| {
            !self.has_started || !FIRST_START_OPTIONS.iter().any(|it| argument == it)
        });
        command.args(arguments).arg(format!("--only={}", self.at + 1));
        command
            .arg(format!("--supervisor={}", std::process::id()))
            .args((self.launch == Launch::Demo).then_some("--pin"));
        command
            .env_remove("NOTIFY_SOCKET")
            .env_remove("WATCHDOG_USEC")
            .stdin(Stdio::null())
            .stdout(Stdio::piped());
        let mut process = cpu::with_unreserved(|| command.spawn())?;
        let at = self.at;
        let lines = lines.clone();
        let output = process.stdout.take().context("no pipe")?;
        let _ = sys::threads::thread::spawn("output", move || {
            for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
                let _ = lines.send((at, String::from_utf8_lossy(&line).into_owned()));
            }
        });
        Ok(process)
    }
}

fn stop_all(partitions: Vec<Partition>) -> anyhow::Result<()> {
    let mut running = Vec::new();
    for Partition { at, process, has_started, .. } in partitions {
        let Some(mut process) = process else { continue };
        if process.try_wait()?.is_none() {
            kill_process(Pid::from_child(&process), Signal::TERM)?;
        }
        running.push((at + 1, has_started, process));
    }
    let mut failures = Vec::new();
    let since = Instant::now();
    for (number, has_started, mut process) in running {
        let status = wait_for_end(number, &mut process, since)?;
        // One that is still starting may not catch signals yet.
        if has_started && !status.success() {
            failures.push(format!("partition {number} did not shut down cleanly ({status})"));
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("; "));
    Ok(())
}

fn wait_for_end(number: usize, process: &mut Child, since: Instant) -> std::io::Result<ExitStatus> {
    let timeout = with_slack(STOP_TIMEOUT);
    let mut has_warned = false;
    loop {
        if let Some(status) = process.try_wait()? {
            return Ok(status);
        }
        if since.elapsed() > timeout {
            process.kill()?;
        } else if since.elapsed() > timeout / 12 && !std::mem::replace(&mut has_warned, true) {
            let pid = process.id();
            tracing::warn!(
                "partition {number} (process {pid}) is still running; it is killed after {timeout:?}"
            );
        }
        std::thread::sleep(POLL / 4);
    }
}
