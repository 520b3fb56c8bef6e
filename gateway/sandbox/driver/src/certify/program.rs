//! The process of a client under test: its start, its pipes and its end.

use crate::certify::capability::Capability;
use anyhow::Context;
use rustix::process::{Pid, Signal, kill_process_group};
use std::collections::{BTreeSet, VecDeque};
use std::ffi::OsString;
use std::fs::File;
use std::io::{ErrorKind, Read, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};

/// Lines of standard error that a failed case shows.
const ERROR_LINES_MAX: usize = 20;
/// Bytes of output that one call reads, so that a program which prints without end times out.
const READ_BYTES_MAX: u64 = 1 << 20;

pub(super) struct Program {
    command: Command,
    process: Child,
    errors: PathBuf,
    /// Output after the last complete line.
    partial_line: Vec<u8>,
    pub(super) lines: VecDeque<String>,
    pub(super) has_closed_output: bool,
    pub(super) capabilities: BTreeSet<Capability>,
}

impl Program {
    /// Starts a program with an empty directory of its own, inside `directory`.
    pub(super) fn start(
        words: &[OsString],
        environment: &[(&str, String)],
        directory: &Path,
    ) -> anyhow::Result<Self> {
        let store = directory.join("client-store");
        let errors = directory.join("client-errors");
        if store.exists() {
            std::fs::remove_dir_all(&store)?;
        }
        std::fs::create_dir(&store)?;
        let mut command = Command::new(&words[0]);
        command
            .args(&words[1..])
            .envs(environment.iter().cloned())
            .env("PORTCULLIS_STORE", store)
            .process_group(0) // So that the children of a wrapper script can be ended too.
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(File::create(&errors)?);
        Ok(Self {
            process: spawn(&mut command)?,
            command,
            errors,
            partial_line: Vec::new(),
            lines: VecDeque::new(),
            has_closed_output: false,
            capabilities: BTreeSet::new(),
        })
    }

    pub(super) fn kill(&mut self) {
        let _ = kill_process_group(Pid::from_child(&self.process), Signal::KILL);
        let _ = self.process.wait();
    }

    /// Starts it after [`Self::kill`], with the directory that it had.
    pub(super) fn start_again(&mut self) -> anyhow::Result<()> {
        self.process = spawn(&mut self.command)?;
        self.partial_line.clear();
        self.lines.clear();
        self.has_closed_output = false;
        Ok(())
    }

    pub(super) fn write_line(&mut self, line: &str) -> std::io::Result<()> {
        self.process.stdin.as_mut().expect("piped").write_all(format!("{line}\n").as_bytes())
    }

    /// Reads what it has printed so far.
    pub(super) fn read_output(&mut self) -> anyhow::Result<()> {
        let output = self.process.stdout.as_mut().expect("piped");
        match output.take(READ_BYTES_MAX).read_to_end(&mut self.partial_line) {
            Ok(count) => self.has_closed_output = (count as u64) < READ_BYTES_MAX,
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(error) => return Err(error).context("cannot read the client's output"),
        }
        let Some(end) = self.partial_line.iter().rposition(|byte| *byte == b'\n') else {
            return Ok(());
        };
        let complete: Vec<u8> = self.partial_line.drain(..=end).collect();
        for line in String::from_utf8_lossy(&complete).lines() {
            let mut words = line.split([' ', '\t', ',']).filter(|word| !word.is_empty());
            match words.next() {
                // Another line that begins so, or a name of a later version, is not a mistake.
                // A misspelt capability is reported as missing.
                Some("supports") => {
                    self.capabilities.extend(words.filter_map(Capability::named));
                }
                Some("report" | "book" | "position") => self.lines.push_back(line.into()),
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn exit_status(&mut self) -> std::io::Result<Option<ExitStatus>> {
        self.process.try_wait()
    }

    /// The end of its standard error.
    pub(super) fn errors(&self) -> Vec<String> {
        let text = std::fs::read(&self.errors).unwrap_or_else(|error| error.to_string().into());
        let mut lines: Vec<_> = String::from_utf8_lossy(&text).lines().map(str::to_owned).collect();
        lines.split_off(lines.len().saturating_sub(ERROR_LINES_MAX))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Output is read without a thread: whatever the program printed before it sent a message is then
/// known when that message arrives.
fn spawn(command: &mut Command) -> anyhow::Result<Child> {
    let name = command.get_program().display().to_string();
    let process = command.spawn().with_context(|| format!("cannot start the client {name}"))?;
    rustix::io::ioctl_fionbio(process.stdout.as_ref().expect("piped"), true)?;
    Ok(process)
}
