//! `portcullis sandbox` as a child process, controlled through its command line.

use crate::rig::{Deadline, command, output};
use crate::{FixClient, Listener, program};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::process::{Child, Stdio};

/// A running sandbox. Dropping it kills the driver, and its venue then deletes the data.
#[derive(Debug)]
pub struct Sandbox {
    /// The driver.
    pub process: Child,
    /// Its line of JSON.
    pub ready: Value,
}

impl Sandbox {
    /// Starts one with these options, which are separated by spaces.
    pub fn start(options: &str) -> Self {
        Self::with_stderr(options, Stdio::inherit())
    }

    /// The same, with another standard error.
    pub fn with_stderr(options: &str, stderr: Stdio) -> Self {
        let mut command = command(program());
        command.arg("sandbox").args(options.split_whitespace());
        command.stdout(Stdio::piped()).stderr(stderr);
        let (mut process, mut line) = (command.spawn().unwrap(), String::new());
        let _deadline = Deadline::of(&process);
        BufReader::new(process.stdout.take().unwrap()).read_line(&mut line).unwrap();
        Self { process, ready: serde_json::from_str(&line).expect("the sandbox starts") }
    }

    /// A text of its JSON, such as `/fix` or `/feed/a`.
    pub fn address(&self, pointer: &str) -> &str {
        self.ready.pointer(pointer).and_then(Value::as_str).expect(pointer)
    }

    /// Sends a control, and returns its result or its error.
    pub fn try_control(&self, command_line: &str) -> Result<Value, String> {
        let mut command = command(program());
        command.env("PORTCULLIS_SANDBOX", self.address("/control")).arg("sandbox");
        let output = output(command.args(command_line.split_whitespace()));
        match output.status.success() {
            true => Ok(serde_json::from_slice(&output.stdout).unwrap()),
            false => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
        }
    }

    /// The same, and it must succeed.
    #[track_caller]
    pub fn control(&self, command_line: &str) -> Value {
        self.try_control(command_line).expect(command_line)
    }

    /// Runs `portcullis operate` on its venue, which must succeed.
    #[track_caller]
    pub fn operate(&self, arguments: &str) {
        let mut command = command(program());
        command.args(["operate", "--data", self.address("/data")]);
        let output = output(command.args(arguments.split_whitespace()));
        assert!(output.status.success(), "{arguments}: {output:?}");
    }

    /// A FIX client that has logged on.
    pub fn log_on(&self, comp_id: &str) -> FixClient {
        let mut client = FixClient::connect(self.address("/fix"), comp_id);
        client.log_on();
        client
    }

    /// A subscriber of its feed, with further arguments of `portcullis listen`.
    pub fn listen(&self, arguments: &[&str]) -> Listener {
        let mut command = command(program());
        command.args(["listen", "--json"]).args(arguments);
        for line in ["a", "b", "snapshot"] {
            command.args([&format!("--{line}"), self.address(&format!("/feed/{line}"))]);
        }
        Listener::start(&mut command)
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
