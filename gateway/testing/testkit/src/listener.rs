//! `portcullis listen --json` as a child process: a test waits for the line that it needs, not for
//! time to pass.

use crate::WAIT_TIMEOUT;
use crate::rig::Deadline;
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Instant;

/// A subscriber of a venue's feed.
#[derive(Debug)]
pub struct Listener {
    child: Child,
    incoming: Receiver<Value>,
    lines: Vec<Value>,
}

impl Listener {
    /// Starts this `portcullis listen --json`.
    pub fn start(command: &mut Command) -> Self {
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let stdout = BufReader::new(child.stdout.take().unwrap());
        let (sender, incoming) = channel();
        std::thread::spawn(move || {
            for line in stdout.lines().map_while(Result::ok) {
                let value = serde_json::from_str(&line).unwrap_or(Value::String(line));
                let _ = sender.send(value);
            }
        });
        Self { child, incoming, lines: Vec::new() }
    }

    /// Waits until all that it has printed so far is as wanted.
    pub fn wait_until(&mut self, subject: &str, is_so: impl Fn(&[Value]) -> bool) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while !is_so(&self.lines) {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.incoming.recv_timeout(left) {
                Ok(line) => self.lines.push(line),
                Err(_) => panic!("the listener has not printed {subject}: {:?}", self.lines),
            }
        }
    }

    /// Waits for a line that `is_it`; it may have been printed already.
    pub fn wait_for(&mut self, subject: &str, is_it: impl Fn(&Value) -> bool) -> Value {
        self.wait_until(subject, |lines| lines.iter().any(&is_it));
        self.lines.iter().find(|line| is_it(line)).expect("it was there").clone()
    }

    /// Whether it has printed a line that `is_it` by now.
    pub fn has(&mut self, is_it: impl Fn(&Value) -> bool) -> bool {
        self.lines.extend(self.incoming.try_iter());
        self.lines.iter().any(is_it)
    }

    /// Waits until it has the whole book of `symbol`: from here on it misses nothing.
    pub fn wait_until_live(&mut self, symbol: &str) {
        self.wait_for(&format!("that {symbol} is live"), |line| is_live(line, symbol));
    }

    /// With `--print`: waits for the message of this type about an order, its OrderID (37) as FIX
    /// has it.
    pub fn wait_for_order(&mut self, kind: &str, order_id: &str) -> Value {
        self.wait_for(&format!("{kind} of {order_id}"), |line| {
            line["type"] == kind && line["orderId"].to_string().trim_matches('"') == order_id
        })
    }

    /// Interrupts it, as Ctrl-C does; returns all that it has printed. Its exit code must be 0.
    pub fn finish(self) -> Vec<Value> {
        self.signal("INT");
        self.lines()
    }

    /// Sends the signal with this name.
    pub fn signal(&self, name: &str) {
        let pid = self.child.id().to_string();
        assert!(Command::new("kill").args([&format!("-{name}"), &pid]).status().unwrap().success());
    }

    /// Waits until it ends by itself; returns all that it has printed. Its exit code must be 0.
    pub fn lines(mut self) -> Vec<Value> {
        let _deadline = Deadline::of(&self.child);
        self.lines.extend(self.incoming.iter());
        let status = self.child.wait().unwrap();
        assert!(status.success(), "{status}: {:?}", self.lines);
        std::mem::take(&mut self.lines)
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The line that says that the listener has the whole book of `symbol`.
pub fn is_live(line: &Value, symbol: &str) -> bool {
    line["type"] == "state" && line["symbol"] == symbol && line["state"] == "live"
}

/// The OrderIDs of a book as `listen --orders` prints them at its end.
pub fn orders(lines: &[Value], symbol: &str) -> Vec<String> {
    let orders = lines.iter().filter(|line| line["type"] == "order" && line["symbol"] == symbol);
    orders.map(|line| line["orderId"].to_string()).collect()
}
