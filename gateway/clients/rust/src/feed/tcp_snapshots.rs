//! The second connection of a feed over TCP: the snapshot channel, while it is wanted.

use super::arrivals::{Arrival, Arrivals};
use super::connection::{Progress, ReplayConnection, control_message, is_control};
use crate::waiting::Poller;
use marketdata::replay::OPEN;
use marketdata::{GapRequest, Line, Way};
use sbe_schemas::market_data as md;
use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// The channel has no heartbeats, so a connection without packets is replaced after this time.
const SILENCE_MAX: Duration = Duration::from_secs(10);
const RETRY_AFTER: Duration = Duration::from_millis(500);
const RETRY_AFTER_REJECTION: Duration = Duration::from_secs(10);

pub(super) struct TcpSnapshots {
    connection: Option<ReplayConnection>,
    pub(super) has_begun: bool,
    /// When to connect, or to give up the connection.
    pub(super) due: Instant,
}

/// What has become of a request.
pub(super) enum SnapshotOutcome {
    Begun,
    Rejected,
    Failed(io::Error),
}

impl TcpSnapshots {
    pub(super) fn new(now: Instant) -> Self {
        Self { connection: None, has_begun: false, due: now }
    }

    pub(super) fn close(&mut self, now: Instant) {
        *self = Self::new(now);
    }

    /// Connects if that is due, and moves what has arrived to `arrivals`.
    pub(super) fn turn(
        &mut self,
        host: SocketAddr,
        channel: u16,
        poller: &Poller,
        arrivals: &mut Arrivals,
        now: Instant,
    ) -> Option<SnapshotOutcome> {
        let Some(connection) = &mut self.connection else {
            if now < self.due {
                return None;
            }
            let request = GapRequest { way: Way::Tcp, from: OPEN, to: OPEN };
            return match ReplayConnection::open(host, poller, &request.to_packet(1, channel, 0)) {
                Ok(connection) => {
                    self.connection = Some(connection);
                    self.due = now + SILENCE_MAX;
                    None
                }
                Err(error) => self.end(SnapshotOutcome::Failed(error), now + RETRY_AFTER),
            };
        };
        let mut outcome = None;
        let progress = connection.step(|packet| {
            if !is_control(packet) {
                arrivals.push(Arrival::Packet(Line::Snapshot), packet);
            } else if control_message::<md::ReplayBegin>(packet).is_some() {
                self.has_begun = true;
                outcome = Some(SnapshotOutcome::Begun);
            }
        });
        match progress {
            Ok(Progress::Sent | Progress::Moved) => self.due = now + SILENCE_MAX,
            Ok(Progress::None) if now >= self.due => self.close(now),
            Ok(Progress::None) => {}
            Ok(Progress::Ended) => {
                return self.end(SnapshotOutcome::Rejected, now + RETRY_AFTER_REJECTION);
            }
            // The host has gone, which the connection of the lines reports.
            Err(_) if self.has_begun => *self = Self::new(now + RETRY_AFTER),
            Err(error) => return self.end(SnapshotOutcome::Failed(error), now + RETRY_AFTER),
        }
        outcome
    }

    fn end(&mut self, outcome: SnapshotOutcome, retry_at: Instant) -> Option<SnapshotOutcome> {
        *self = Self::new(retry_at);
        Some(outcome)
    }
}
