//! One connection with its FIXP session and its buffers.

use crate::network::Endpoint;
use crate::waiting::is_not_ready;
use sbe_client::{Received, Session};
use std::io::{Read, Write};
use std::ops::Range;

/// Room for the longest frame, and as much again for each read.
const INPUT_BYTES: usize = 128 << 10;
const OUTPUT_BYTES: usize = 64 << 10;
/// The first byte of a TLS alert, and the major version of TLS.
const TLS_ALERT: [u8; 2] = [21, 3];

/// Both clocks of the network, in nanoseconds.
#[derive(Clone, Copy)]
pub(super) struct Now {
    pub(super) steady: u64,
    pub(super) utc: u64,
}

/// An error is the cause of the connection's end.
pub(super) struct Connection<S> {
    pub(super) endpoint: Endpoint,
    pub(super) session: Session,
    pub(super) output: Vec<u8>,
    /// Steady times of the last bytes in each direction.
    pub(super) received_at: u64,
    pub(super) sent_at: u64,
    /// When it was last read, or checked for its end.
    pub(super) checked_at: u64,
    /// The stream has taken some bytes, so it is connected.
    pub(super) has_sent: bool,
    /// The last flush has found no room, and the network wakes the caller when there is some.
    pub(super) is_blocked: bool,
    stream: S,
    /// The bytes of `output` that the stream has.
    written: usize,
    input: Vec<u8>,
    unread: Range<usize>,
}

impl<S: Read + Write> Connection<S> {
    pub(super) fn new(endpoint: Endpoint, stream: S, session: Session, now: Now) -> Self {
        Self {
            endpoint,
            session,
            output: Vec::with_capacity(OUTPUT_BYTES),
            received_at: now.steady,
            sent_at: now.steady,
            checked_at: now.steady,
            has_sent: false,
            is_blocked: false,
            stream,
            written: 0,
            input: vec![0; INPUT_BYTES],
            unread: 0..0,
        }
    }

    /// Sends as much as the stream takes.
    pub(super) fn flush(&mut self, steady_ns: u64) -> Result<(), String> {
        if !self.output.is_empty() {
            self.sent_at = steady_ns;
        }
        let result = self.write_output();
        self.is_blocked = result.is_err();
        if 2 * self.written >= self.output.len() {
            self.output.drain(..std::mem::take(&mut self.written));
        }
        match result {
            Err(error) if !is_not_ready(&error) => Err(error.to_string()),
            _ => Ok(()),
        }
    }

    fn write_output(&mut self) -> std::io::Result<()> {
        while self.written < self.output.len() {
            match self.stream.write(&self.output[self.written..])? {
                0 => return Err(std::io::ErrorKind::WriteZero.into()),
                bytes => self.written += bytes,
            }
            self.has_sent = true;
        }
        self.stream.flush()
    }

    /// Reads once. `false`: nothing has arrived.
    pub(super) fn read(&mut self, now: Now) -> Result<bool, String> {
        self.checked_at = now.steady;
        self.input.copy_within(self.unread.clone(), 0);
        self.unread = 0..self.unread.len();
        match self.stream.read(&mut self.input[self.unread.end..]) {
            Ok(0) => Err("the venue has closed the connection".into()),
            Ok(bytes) => {
                self.unread.end += bytes;
                self.received_at = now.steady;
                Ok(true)
            }
            Err(error) if is_not_ready(&error) => Ok(false),
            Err(error) => Err(error.to_string()),
        }
    }

    /// The next message among the bytes that were read.
    pub(super) fn next_message(&mut self, now: Now) -> Result<Option<Received>, String> {
        loop {
            let bytes = &self.input[self.unread.clone()];
            let (used, received) = match self.session.on_bytes(now.utc, bytes, &mut self.output) {
                Err(_) if bytes.starts_with(&TLS_ALERT) => {
                    return Err("this port requires TLS".into());
                }
                handled => handled?,
            };
            self.unread.start += used;
            if received.is_some() || used == 0 {
                return Ok(received);
            }
        }
    }
}
