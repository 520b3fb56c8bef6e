//! Decides when an SBE client needs a keep-alive that a venue with a stopped clock does not send.
//!
//! A Sequence message has no number of its own, so the proxy can add one. FIX needs none: a client
//! sends a TestRequest before it gives up, and the venue responds to that at any time.

use crate::wire::{Kind, Message};
use std::time::{Duration, Instant};

#[derive(Default)]
pub(super) struct KeepAlive {
    /// As the client has requested it.
    interval: Option<Duration>,
    /// `None`: no SBE session is established.
    session: Option<Established>,
}

struct Established {
    /// Of the venue's next report.
    next_seq: u64,
    last_sent: Instant,
}

impl KeepAlive {
    pub(super) fn on_client_message(&mut self, message: &Message) {
        self.interval = message.heartbeat_interval.or(self.interval);
    }

    pub(super) fn on_venue_message(&mut self, message: &Message, now: Instant) {
        match (message.kind, message.next_seq, &mut self.session) {
            (Kind::Logon, Some(next_seq), _) => {
                self.session = Some(Established { next_seq, last_sent: now });
            }
            (Kind::Logout, ..) => self.session = None,
            (_, stated, Some(session)) => {
                let next_seq = stated.or(message.seq.map(|seq| seq + 1));
                session.next_seq = session.next_seq.max(next_seq.unwrap_or(0));
                session.last_sent = now;
            }
            (.., None) => {}
        }
    }

    /// The number for a Sequence, if the client has received nothing for most of its interval.
    pub(super) fn due(&self, now: Instant) -> Option<u64> {
        let session = self.session.as_ref()?;
        let silence = now.saturating_duration_since(session.last_sent);
        (silence >= self.interval?.mul_f64(0.8)).then_some(session.next_seq)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_keep_alive_has_the_next_number_and_is_sent_only_in_a_session() {
        let start = Instant::now();
        let after = |seconds| start + Duration::from_secs(seconds);
        let message = |kind, seq, next_seq| Message { kind, seq, next_seq, ..Message::default() };
        let mut keep_alive = KeepAlive::default();
        let heartbeat_interval = Some(Duration::from_secs(10));
        keep_alive.on_client_message(&Message { heartbeat_interval, ..Message::default() });
        assert_eq!(keep_alive.due(after(60)), None);

        keep_alive.on_venue_message(&message(Kind::Logon, None, Some(5)), start);
        assert_eq!([7, 8].map(|seconds| keep_alive.due(after(seconds))), [None, Some(5)]);

        keep_alive.on_venue_message(&message(Kind::Trade, Some(5), None), after(8));
        let retransmitted = message(Kind::Trade, Some(2), None);
        keep_alive.on_venue_message(&retransmitted, after(8));
        assert_eq!([15, 16].map(|seconds| keep_alive.due(after(seconds))), [None, Some(6)]);

        keep_alive.on_venue_message(&message(Kind::Logout, None, None), after(16));
        assert_eq!(keep_alive.due(after(60)), None);
    }
}
