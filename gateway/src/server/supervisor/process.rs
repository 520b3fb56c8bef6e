//! Starts, restarts and stops the processes of a supervisor or of the demo.

use anyhow::{Context, ensure};
use rustix::process::{Pid, Signal, kill_process};
use std::io::{self, BufRead, BufReader};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;

/// How often signals and processes are checked.
pub(crate) const POLL: Duration = Duration::from_millis(20);
/// The delay of a restart doubles up to this while a process ends before it has started.
const DELAY_MAX: Duration = Duration::from_secs(10);
/// A process that has not stopped by then is killed. A venue's log has everything that it has confirmed.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Supervised {
    pub(crate) name: String,
    process: Option<Child>,
    start_at: Instant,
    delay_min: Duration,
    delay: Duration,
    /// Whether any of its processes has started.
    pub(crate) has_started: bool,
}

impl Supervised {
    /// For [`Self::keep_running`], which restarts it after this delay.
    pub(crate) fn new(name: String, delay: Duration) -> Self {
        Self {
            name,
            process: None,
            start_at: Instant::now(),
            delay_min: delay,
            delay,
            has_started: false,
        }
    }

    /// One that is not restarted.
    pub(crate) fn once(name: &str, process: Child) -> Self {
        Self { process: Some(process), ..Self::new(name.into(), Duration::ZERO) }
    }

    pub(crate) fn on_started(&mut self) {
        self.has_started = true;
        self.delay = self.delay_min;
    }

    /// The status of a process that has ended before `stop`. It is returned once.
    pub(crate) fn take_exit(&mut self, stop: &AtomicBool) -> io::Result<Option<ExitStatus>> {
        let Some(process) = &mut self.process else { return Ok(None) };
        let status = process.try_wait()?;
        // Ctrl-C also reaches the process directly.
        if status.is_none() || stop.load(Ordering::Relaxed) {
            return Ok(None);
        }
        self.process = None;
        Ok(status)
    }

    /// Only the main thread may call this: a process stops when the thread that started it ends.
    pub(crate) fn keep_running(
        &mut self,
        stop: &AtomicBool,
        spawn: impl FnOnce() -> io::Result<Child>,
    ) -> anyhow::Result<()> {
        if self.process.is_none() && Instant::now() >= self.start_at {
            self.process = Some(spawn().with_context(|| format!("cannot run {}", self.name))?);
        }
        let Some(status) = self.take_exit(stop)? else { return Ok(()) };
        ensure!(self.has_started, "{} did not start ({status})", self.name);
        tracing::warn!("{} has ended ({status}); restarting it in {:?}", self.name, self.delay);
        self.start_at = Instant::now() + self.delay;
        self.delay = DELAY_MAX.min(2 * self.delay);
        Ok(())
    }
}

/// A flag that SIGTERM and SIGINT set.
pub(crate) fn catch_stop() -> anyhow::Result<Arc<AtomicBool>> {
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&stop)).context("cannot catch signals")?;
    }
    Ok(stop)
}

pub(crate) fn this_program() -> Command {
    // An upgrade may have replaced the file of the running program.
    let program = std::env::current_exe().ok().filter(|path| path.exists());
    let mut command = Command::new(program.unwrap_or_else(|| "/proc/self/exe".into()));
    command.env_remove("NOTIFY_SOCKET").env_remove("WATCHDOG_USEC").stdin(Stdio::null());
    command
}

/// Reads the piped standard output of a process on a thread.
pub(crate) fn read_output(process: &mut Child, on_line: impl Fn(String) + Send + 'static) {
    let output = process.stdout.take().expect("it is piped");
    let _ = sys::threads::thread::spawn("output", move || {
        for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
            on_line(String::from_utf8_lossy(&line).into_owned());
        }
    });
}

pub(crate) fn stop_all(mut all: Vec<Supervised>) -> anyhow::Result<()> {
    for process in all.iter_mut().filter_map(|supervised| supervised.process.as_mut()) {
        if process.try_wait()?.is_none() {
            kill_process(Pid::from_child(process), Signal::TERM)?;
        }
    }
    let mut failures = Vec::new();
    let since = Instant::now();
    for Supervised { name, process, has_started, .. } in all {
        let Some(mut process) = process else { continue };
        let status = wait_for_end(&name, &mut process, since)?;
        // One that is still starting may not catch signals yet.
        if has_started && !status.success() {
            failures.push(format!("{name} did not shut down cleanly ({status})"));
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("; "));
    Ok(())
}

fn wait_for_end(name: &str, process: &mut Child, since: Instant) -> io::Result<ExitStatus> {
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
                "{name} (process {pid}) is still running; it is killed after {timeout:?}"
            );
        }
        std::thread::sleep(POLL / 4);
    }
}
