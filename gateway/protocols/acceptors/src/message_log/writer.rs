//! The cold end of the message log: two files of bounded size, and log lines for clients' Rejects.

use super::lines::{Printer, split, value_of};
use super::{Head, MessageLog, Port, lock};
use codecs::fix::time::{Precision, Stamp};
use problems::ProblemKind;
use rtrb::Consumer;
use sbe_schemas::header::text;
use std::collections::HashMap;
use std::fmt::Write as _;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use sys::fs::rotating::RotatingFile;
use sys::threads::clock::utc_now_ns;
use zerocopy::{FromZeros, IntoBytes};

/// The message log of a data directory.
pub fn file_in(data: &Path) -> RotatingFile {
    RotatingFile { current: data.join("messages.log"), older: data.join("messages.1.log") }
}
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// So many Rejects of a session are logged in each interval; further ones are counted.
const REJECTS_MAX: u64 = 10;
const REJECT_INTERVAL: Duration = Duration::from_secs(10);
/// The longest value in the log line of a Reject.
const VALUE_BYTES_MAX: usize = 256;

struct Ring {
    port: Port,
    bytes: Consumer<u8>,
    /// By slot of the connection.
    printers: HashMap<u16, Printer>,
}

/// See the top of this file.
pub struct Writer {
    log: Arc<MessageLog>,
    file: RotatingFile,
    file_bytes_max: u64,
    rings: Vec<Ring>,
    rejects: HashMap<String, u64>,
}

impl Writer {
    /// Both files together take at most `bytes_max`.
    pub fn new(log: Arc<MessageLog>, data: &Path, bytes_max: u64) -> Self {
        Self {
            log,
            file: file_in(data),
            file_bytes_max: bytes_max / 2,
            rings: Vec::new(),
            rejects: HashMap::new(),
        }
    }

    /// Writes until `stop` is set.
    pub fn run(mut self, stop: &AtomicBool) {
        let mut since = Instant::now();
        loop {
            let is_last = stop.load(Ordering::Acquire);
            let had_work = self.turn();
            if is_last || since.elapsed() >= REJECT_INTERVAL {
                since = Instant::now();
                for (session, count) in
                    self.rejects.drain().filter(|(_, count)| *count > REJECTS_MAX)
                {
                    tracing::warn!(
                        "fix: {session} has rejected {} more messages",
                        count - REJECTS_MAX
                    );
                }
            }
            if is_last {
                return;
            }
            std::thread::sleep(if had_work { POLL_INTERVAL / 10 } else { POLL_INTERVAL });
        }
    }

    fn turn(&mut self) -> bool {
        self.rings.extend(lock(&self.log.new_rings).drain(..).map(|(port, bytes)| Ring {
            port,
            bytes,
            printers: HashMap::new(),
        }));
        let mut lines = String::new();
        for ring in &mut self.rings {
            let mut left = ring.bytes.slots();
            while left > 0 {
                left -= ring.print_next(&mut lines, &mut self.rejects).expect("records are whole");
            }
        }
        if let lost @ 1.. = self.log.lost_bytes.swap(0, Ordering::Relaxed) {
            _ = writeln!(
                lines,
                "{} * * lost {lost} bytes: messages came faster than they were written",
                stamp(utc_now_ns())
            );
        }
        if lines.is_empty() {
            return false;
        }
        let written = self.file.append(&lines, self.file_bytes_max);
        let describe = |error| {
            format!("message log: messages are lost until it can be written again: {error}")
        };
        ProblemKind::FileAccessFails.set("message log", written.err().map(describe));
        true
    }
}

impl Ring {
    /// Prints the next record, and counts its Rejects. Returns the record's length.
    fn print_next(
        &mut self,
        lines: &mut String,
        rejects: &mut HashMap<String, u64>,
    ) -> io::Result<usize> {
        let mut head = Head::new_zeroed();
        self.bytes.read_exact(head.as_mut_bytes())?;
        let mut bytes = vec![0; head.length as usize];
        self.bytes.read_exact(&mut bytes)?;
        let session = String::from_utf8_lossy(text(&head.comp_id));
        let port = match self.port {
            Port::Orders => "orders",
            Port::MarketData => "market-data",
        };
        for (piece, is_intact) in split(&bytes) {
            if is_intact
                && head.is_sent == 0
                && matches!(value_of(piece, b"35="), Some(b"3" | b"j"))
            {
                let count = rejects.entry(session.to_string()).or_default();
                *count += 1;
                if *count <= REJECTS_MAX {
                    log_reject(&session, piece);
                }
            }
            if head.is_logged != 0 {
                let direction = if head.is_sent != 0 {
                    "out"
                } else if is_intact {
                    "in"
                } else {
                    "garbled"
                };
                _ = write!(lines, "{} {session} {port} {direction} ", stamp(head.time));
                if is_intact {
                    Printer::default().print(piece, lines);
                } else {
                    self.printers.entry(head.slot).or_default().print(piece, lines);
                }
                lines.push('\n');
            }
        }
        Ok(size_of::<Head>() + bytes.len())
    }
}

fn log_reject(session: &str, message: &[u8]) {
    let mut fields = String::new();
    for tag in ["35=", "45=", "372=", "371=", "373=", "380=", "58="] {
        if let Some(value) = value_of(message, tag.as_bytes()) {
            fields.extend([" ", tag]);
            Printer::default().print(&value[..value.len().min(VALUE_BYTES_MAX)], &mut fields);
        }
    }
    tracing::warn!("fix: {session} has rejected a message:{fields}");
}

fn stamp(time: u64) -> String {
    String::from_utf8_lossy(Stamp::new(time, Precision::Micros).as_bytes()).into_owned()
}
