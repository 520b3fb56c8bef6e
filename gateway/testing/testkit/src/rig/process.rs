//! Child processes with long timeouts, and waits for them that end.

use crate::WAIT_TIMEOUT;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::process::{Child, Command, Output, Stdio};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};

/// Seconds that the programs add to their constant failure timeouts (`sys/src/timeouts.rs`).
const SLACK: &str = "PORTCULLIS_TEST_SLACK_S";

/// Longer than several pauses of `scripts/soak --pauses`.
const SLACK_S: &str = "10";

/// The environment variable for a test that waits until such a timeout expires.
pub fn real_timeouts() -> (&'static str, String) {
    (SLACK, "0".into())
}

/// A command for one of our programs, with long timeouts.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env(SLACK, SLACK_S);
    command
}

/// [`Command::output`], but the program is killed after [`WAIT_TIMEOUT`].
#[track_caller]
pub fn output(command: &mut Command) -> Output {
    let piped = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = piped.spawn().unwrap();
    let _deadline = Deadline::of(&child);
    child.wait_with_output().unwrap()
}

/// Kills a child after [`WAIT_TIMEOUT`], which ends every blocking wait for it, and fails the test.
/// Dropping it in time cancels that.
#[derive(Debug)]
pub struct Deadline {
    cancel: Option<Sender<()>>,
    watcher: Option<std::thread::JoinHandle<bool>>,
}

impl Deadline {
    /// Begins now.
    pub fn of(child: &Child) -> Self {
        Self::after(WAIT_TIMEOUT, child)
    }

    fn after(timeout: std::time::Duration, child: &Child) -> Self {
        let (pid, (cancel, cancelled)) = (Pid::from_child(child), channel());
        let watcher = std::thread::spawn(move || {
            let is_late = cancelled.recv_timeout(timeout) == Err(RecvTimeoutError::Timeout);
            is_late && kill_process(pid, Signal::KILL).is_ok()
        });
        Self { cancel: Some(cancel), watcher: Some(watcher) }
    }
}

impl Drop for Deadline {
    fn drop(&mut self) {
        self.cancel = None;
        let has_killed = self.watcher.take().unwrap().join().unwrap();
        assert!(!has_killed || std::thread::panicking(), "a child was killed at its deadline");
    }
}

/// A process that is killed when this is dropped.
pub struct OwnedChild(pub std::process::Child);

impl Drop for OwnedChild {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic = "killed at its deadline"]
    fn a_wait_for_a_child_that_hangs_fails() {
        let mut child = Command::new("sleep").arg("3600").spawn().unwrap();
        let _deadline = Deadline::after(std::time::Duration::ZERO, &child);
        child.wait().unwrap();
    }
}
