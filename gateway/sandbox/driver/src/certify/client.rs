//! The client under test, as certification instructs it: a program on pipes, or a person.

use crate::certify::capability::Capability;
use crate::certify::conduct::Misconduct;
use crate::certify::program::Program;
use anyhow::{Context, bail, ensure};
use std::io::{BufRead, BufReader, Read, Write};
use std::sync::mpsc::{Receiver, TryRecvError, channel};

pub(super) enum Client<'a> {
    Program(Box<Program>),
    /// With the lines of standard input.
    Person(&'a Receiver<String>),
}

impl Client<'_> {
    pub(super) fn is_person(&self) -> bool {
        matches!(self, Self::Person(_))
    }

    /// A program lists its capabilities before it logs on. A person can follow any instruction.
    pub(super) fn has(&mut self, capability: Capability) -> anyhow::Result<bool> {
        let Self::Program(program) = self else { return Ok(true) };
        program.read_output()?;
        Ok(program.capabilities.contains(&capability))
    }

    /// Gives a program the line, or a person the sentence.
    pub(super) fn instruct(&mut self, line: &str, sentence: &str) -> anyhow::Result<()> {
        match self {
            Self::Person(_) => Ok(writeln!(std::io::stdout(), "  > {sentence}")?),
            Self::Program(program) => program.write_line(line).with_context(exited),
        }
    }

    /// The next line that begins with these words, if any. A program's other output is ignored.
    pub(super) fn response(&mut self, arguments: [&str; 2]) -> anyhow::Result<Option<String>> {
        match self {
            Self::Person(lines) => match lines.try_recv() {
                Ok(line) => Ok(Some(line)),
                Err(TryRecvError::Empty) => Ok(None),
                Err(TryRecvError::Disconnected) => bail!("standard input has ended"),
            },
            Self::Program(program) => {
                program.read_output()?;
                while let Some(line) = program.lines.pop_front() {
                    if line.split_whitespace().take(2).eq(arguments) {
                        return Ok(Some(line));
                    }
                }
                ensure!(!program.has_closed_output, exited());
                Ok(None)
            }
        }
    }

    /// Fails if a program has exited with an error, or too early.
    pub(super) fn check(&mut self, may_exit: bool) -> anyhow::Result<()> {
        let Self::Program(program) = self else { return Ok(()) };
        program.read_output()?;
        match program.exit_status()? {
            Some(status) if !(may_exit && status.success()) => {
                bail!(Misconduct(format!("the client has exited with {status}")))
            }
            _ => Ok(()),
        }
    }

    /// The end of a program's standard error.
    pub(super) fn errors(&self) -> Vec<String> {
        match self {
            Self::Program(program) => program.errors(),
            Self::Person(_) => Vec::new(),
        }
    }
}

fn exited() -> Misconduct {
    Misconduct("the client has exited".into())
}

/// Reads lines on a thread.
pub(super) fn lines_of(source: impl Read + Send + 'static) -> Receiver<String> {
    let (lines, received) = channel();
    sys::threads::thread::spawn("typed lines", move || {
        let mut read = BufReader::new(source).split(b'\n').map_while(Result::ok);
        let _ = read.try_for_each(|line| lines.send(String::from_utf8_lossy(&line).into_owned()));
    });
    received
}
