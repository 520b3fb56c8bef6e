//! The publisher's turn: encodes market events into packets and sends them on both lines.
//!
//! It reads the event ring with its own cursor. A line that cannot accept a packet loses it, and
//! its transport counts the loss. Receivers have the other line, retransmission (`feed/`) and the
//! snapshot channel.

use engine::Event;
use marketdata::packer::Packer;
use std::collections::VecDeque;
use sys::threads::event_ring::EventReader;

/// Events taken in one turn.
const TURN_EVENTS_MAX: usize = 1024;

/// A heartbeat that is overdue by this much shows that the process has hung. Another host may lead
/// by now, and a heartbeat behind its sequence would announce a new log.
const HANG_NS: u64 = 500_000_000;

/// Destination of packets. Both lines of a channel get the same bytes.
pub trait Lines {
    /// Accepts a packet and never blocks. The packet is sent with the next [`Self::flush`] at the
    /// latest.
    fn send(&mut self, packet: &[u8]);

    /// Sends what was accepted. Not needed by lines that send at once.
    fn flush(&mut self) {}

    /// Whether the card had no room for all packets, so that another flush is due soon.
    fn has_waiting(&self) -> bool {
        false
    }
}

/// The publisher; see the top of this file.
pub struct Publisher<L> {
    events: EventReader<Event>,
    packer: Packer,
    lines: L,
    heartbeat_ns: u64,
    next_heartbeat: u64,
}

impl<L: Lines> Publisher<L> {
    /// A publisher of one channel.
    pub fn new(events: EventReader<Event>, packer: Packer, lines: L, heartbeat_ns: u64) -> Self {
        Self { events, packer, lines, heartbeat_ns, next_heartbeat: 0 }
    }

    /// Sends the last `packets` published before this process led again, and continues from there.
    /// Called before the first turn.
    pub fn send_again<'a>(&mut self, events: impl Iterator<Item = &'a Event>, packets: usize) {
        let mut last = VecDeque::with_capacity(packets + 1);
        for event in events {
            self.packer.on_event(event, |packet| last.push_back(packet.to_vec()));
            if last.len() > packets {
                last.pop_front();
            }
        }
        last.iter().for_each(|packet| self.lines.send(packet));
        self.lines.flush();
    }

    /// Makes a heartbeat due in the next turn, for a caller whose clock stands still.
    pub fn expire_heartbeat(&mut self) {
        self.next_heartbeat = 0;
    }

    /// Runs one turn at time `now`. Returns the amount of work done.
    pub fn turn(&mut self, now: u64) -> usize {
        let done = self.pack(now);
        self.flush();
        done
    }

    /// Sends the packets that the lines hold.
    pub fn flush(&mut self) {
        self.lines.flush();
    }

    /// [`Self::turn`], but the lines may hold its packets until the next flush.
    pub fn pack(&mut self, now: u64) -> usize {
        let packer = &mut self.packer;
        let lines = &mut self.lines;
        let mut done = 0;
        while done < TURN_EVENTS_MAX
            && let Some(event) = self.events.peek()
        {
            packer.on_event(event, |packet| {
                lines.send(packet);
                self.next_heartbeat = now + self.heartbeat_ns;
            });
            self.events.release();
            done += 1;
        }
        if now >= self.next_heartbeat {
            self.send_heartbeat(now);
        }
        done
    }

    #[cold]
    fn send_heartbeat(&mut self, now: u64) {
        let has_hung = self.next_heartbeat != 0 && now - self.next_heartbeat >= HANG_NS;
        if has_hung {
            self.next_heartbeat = now + self.heartbeat_ns.min(HANG_NS);
        } else if let Some(heartbeat) = self.packer.heartbeat(now) {
            self.lines.send(heartbeat);
            self.next_heartbeat = now + self.heartbeat_ns;
        }
    }

    /// Publishes the planned stop of the venue, after everything else.
    pub fn end(&mut self, now: u64) {
        if let Some(last) = self.packer.end_of_session(now) {
            self.lines.send(last);
            self.lines.flush();
        }
    }

    /// The destinations.
    pub fn lines(&mut self) -> &mut L {
        &mut self.lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::Message;
    use sbe_schemas::types::{EventHead, EventKind};
    use sbe_schemas::units::NS_PER_S;
    use sys::threads::event_ring::event_ring;

    impl Lines for usize {
        fn send(&mut self, _: &[u8]) {
            *self += 1;
        }
    }

    fn event_of(kind: EventKind, message: &impl Message) -> Event {
        let mut event = Event { head: EventHead::ZERO, message: [0; _] };
        event.write(EventHead { kind: kind.into(), ..EventHead::ZERO }, message);
        event
    }

    #[test]
    fn a_process_that_has_hung_sends_its_next_heartbeat_later() {
        let events = [
            event_of(EventKind::Market, &sbe_schemas::market_data::BookClear::ZERO),
            event_of(EventKind::Control, &sbe_schemas::journal::BatchEnd::ZERO),
        ];
        let (_writer, mut readers) = event_ring(2, 1, events[0]);
        let mut publisher = Publisher::new(readers.remove(0), Packer::new(1, 1), 0, NS_PER_S);
        publisher.send_again(events.iter(), 0);
        let hang_end = 9 * NS_PER_S;
        let turns = [(NS_PER_S, 1), (2 * NS_PER_S, 2), (hang_end, 2), (hang_end + HANG_NS, 3)];
        for (now, heartbeats) in turns {
            publisher.turn(now);
            assert_eq!(*publisher.lines(), heartbeats);
        }
    }
}
