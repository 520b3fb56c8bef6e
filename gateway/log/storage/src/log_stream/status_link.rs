//! Asks a host how it sees its cluster, once or repeatedly.

use crate::log_stream::messages::{Kind, Message};
use crate::membership::status::Status;
use std::io;
use std::time::{Duration, Instant};
use sys::tcp::encrypted::{Receiver, Sender, SharedKey, Timeouts, connect_within};
use sys::timeouts::with_slack;

/// Time for a whole probe, which takes three round trips: connection, handshake and status.
const STATUS_TIMEOUT: Duration = Duration::from_millis(1500);

/// The status of a host; `None`: it belongs to no cluster.
///
/// # Errors
/// The host cannot be reached.
pub fn status_of(host: &str, key: &SharedKey) -> io::Result<Option<Status>> {
    StatusLink::new(host, key).ask()
}

/// Keeps its connection between two questions.
pub struct StatusLink<'a> {
    host: &'a str,
    key: &'a SharedKey,
    connection: Option<(Sender, Receiver)>,
}

impl<'a> StatusLink<'a> {
    /// Nothing is connected before the first question.
    pub fn new(host: &'a str, key: &'a SharedKey) -> Self {
        Self { host, key, connection: None }
    }

    /// As [`status_of`]. A connection that the host has closed is replaced at once.
    ///
    /// # Errors
    /// The host cannot be reached.
    pub fn ask(&mut self) -> io::Result<Option<Status>> {
        let began = Instant::now();
        let timeouts = probe_timeouts();
        if let Some(kept) = self.connection.take() {
            match self.ask_on(kept, timeouts.total) {
                Err(error) if error.kind() != io::ErrorKind::TimedOut => {}
                outcome => return outcome,
            }
        }
        let connection = connect_within(self.host, self.key, timeouts)?;
        // A slow name lookup must not make the host look dead.
        self.ask_on(connection, timeouts.total.saturating_sub(began.elapsed()).max(timeouts.tcp))
    }

    fn ask_on(
        &mut self,
        (mut sender, mut receiver): (Sender, Receiver),
        timeout: Duration,
    ) -> io::Result<Option<Status>> {
        sender.put(&[&[Kind::Status as u8]])?;
        sender.flush()?;
        let Some(Message::Status(status)) = receiver.receive(timeout)?.and_then(Message::parse)
        else {
            return Err(io::ErrorKind::TimedOut.into());
        };
        self.connection = Some((sender, receiver));
        Ok(*status)
    }
}

pub(super) fn probe_timeouts() -> Timeouts {
    Timeouts { tcp: with_slack(STATUS_TIMEOUT / 3), total: with_slack(STATUS_TIMEOUT) }
}
