//! `portcullis serve` for a venue of several partitions: runs one process for each.
//!
//! The supervisor has no state. It restarts a partition that ends, and prefixes their output. A
//! partition cannot be a thread: a deposed leader restarts its whole process.

mod link_key;
mod links;
pub(crate) mod process;

use crate::server::monitoring::systemd::has_started;
use crate::server::startup::{Assignment, Launch};
use anyhow::{Context, ensure};
use config::Config;
pub use link_key::generate_link_key;
use links::LinkWait;
use process::{POLL, Supervised, catch_stop, read_output, stop_all, this_program};
use rustix::process::{Pid, Signal, getppid, set_parent_process_death_signal};
use std::io::{ErrorKind, Write};
use std::process::{Child, Stdio};
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};
use sys::fs::file::DataDir;
use sys::threads::cpu;
use sys::timeouts::with_slack;

const RESTART_DELAY: Duration = Duration::from_millis(100);
/// The partitions of a supervisor that was killed usually stop within this time.
const LOCK_TIMEOUT: Duration = Duration::from_secs(3);

/// The log keeps their effect, so a restart omits them.
pub(crate) const FIRST_START_OPTIONS: [&str; 2] = ["--halted", "--restored"];

/// A line of the standard output of the partition at this position.
type Line = (usize, String);

/// Runs the partitions until SIGTERM or SIGINT. Each is this program with its current arguments and
/// `--only`.
///
/// # Errors
/// A partition cannot start at first, or does not shut down cleanly. All others are stopped.
pub fn supervise(configs: &[Config], launch: Launch, out: &mut impl Write) -> anyhow::Result<()> {
    let stop = catch_stop()?;
    leave_hot_cores(configs, launch)?;
    wait_for_earlier_partitions(configs);
    let partition = |number| Supervised::new(format!("partition {number}"), RESTART_DELAY);
    let mut partitions = Vec::from_iter((1..=configs.len()).map(partition));
    let (sender, lines) = channel();
    let mut is_ready = false;
    let mut next_ping = Instant::now();
    let mut result = Ok(());
    let mut links = LinkWait::default();
    while result.is_ok() && !stop.load(Ordering::Relaxed) {
        // Only partition 1 can tell whether the file fits the venue, so a new log waits for it.
        let is_first_up = partitions[0].has_started;
        result = partitions.iter_mut().enumerate().try_for_each(|(at, partition)| {
            if !is_first_up && at > 0 && !configs[at].host.data.join("journal").exists() {
                return Ok(());
            }
            let omitted: &[_] = if partition.has_started { &FIRST_START_OPTIONS } else { &[] };
            partition.keep_running(&stop, || spawn(at, launch, omitted, &sender))
        });
        if let Ok((at, line)) = lines.recv_timeout(POLL) {
            writeln!(out, "partition {}: {line}", at + 1)?;
            if has_started(&line) {
                partitions[at].on_started();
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
fn leave_hot_cores(configs: &[Config], launch: Launch) -> anyhow::Result<()> {
    let pinned = Assignment::of(configs, 0, launch)?.pinned_on_host;
    if launch == Launch::Demo && pinned.is_empty() {
        let cores = cpu::allowed_cores()?.len();
        tracing::warn!("{} partitions share {cores} cores, so no thread is pinned", configs.len());
    }
    cpu::reserve(&pinned).context("cannot leave the cores of the hot threads")?;
    Ok(())
}

/// Waits for the data directories' locks. After the timeout, a partition reports its own.
fn wait_for_earlier_partitions(configs: &[Config]) {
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

fn spawn(
    at: usize,
    launch: Launch,
    omitted: &[&str],
    lines: &Sender<Line>,
) -> std::io::Result<Child> {
    let mut command = this_program();
    let arguments = std::env::args_os().skip(1);
    command.args(arguments.filter(|argument| !omitted.iter().any(|it| argument == it)));
    command.arg(format!("--only={}", at + 1)).arg(format!("--supervisor={}", std::process::id()));
    command.args((launch == Launch::Demo).then_some("--pin")).stdout(Stdio::piped());
    let mut process = cpu::with_unreserved(|| command.spawn())?;
    let lines = lines.clone();
    read_output(&mut process, move |line| drop(lines.send((at, line))));
    Ok(process)
}
