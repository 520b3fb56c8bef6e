//! Finds out why a subscriber that receives packets has no book.

use marketdata::{State, Statistics, Subscriber};
use sbe_schemas::units::NS_PER_S;
use std::fmt;

/// The counts are compared at this interval.
const INTERVAL_NS: u64 = 5 * NS_PER_S;

/// What keeps books from becoming live.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// Datagrams arrive, but no packets of the feed.
    Unreadable,
    /// Only the snapshot channel arrives.
    NoLine,
    /// Only packets of an earlier log arrive.
    EarlierEpoch,
    /// Only the lines arrive.
    NoSnapshot,
    /// Both arrive, but no snapshot can be used.
    UnusableSnapshots,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unreadable => "no book: the packets are not those of the lines; check the addresses",
            Self::NoLine => "no book: only snapshots arrive; check the groups of lines A and B",
            Self::EarlierEpoch => {
                "no book: the packets are of an earlier log than those before; subscribe anew, and \
                 check that only one venue sends"
            }
            Self::NoSnapshot => {
                "books wait for a snapshot, and none has arrived for 5 s; check the snapshot group, \
                 that the path passes full packets, and the venue's feed.snapshot_ms"
            }
            Self::UnusableSnapshots => {
                "books wait for a snapshot, and none was whole and recent for 5 s; the path loses \
                 packets or their fragments, which TCP avoids, or a cycle takes longer"
            }
        })
    }
}

/// Watches one subscriber.
#[derive(Default)]
pub struct Diagnosis {
    next_check_ns: u64,
    counts: Statistics,
    were_books_waiting: bool,
    reported: Option<Obstacle>,
}

impl Diagnosis {
    /// Returns each obstacle once while it lasts. `now_ns` is any steady clock.
    pub fn check(&mut self, subscriber: &Subscriber, now_ns: u64) -> Option<Obstacle> {
        let found = if subscriber.lacks_snapshots() {
            Some(Obstacle::NoSnapshot)
        } else if now_ns >= self.next_check_ns {
            let is_first = self.next_check_ns == 0;
            self.next_check_ns = now_ns + INTERVAL_NS;
            let obstacle = self.compare_counts(subscriber);
            if is_first { None } else { obstacle }
        } else {
            return None;
        };
        let before = std::mem::replace(&mut self.reported, found);
        if found == before { None } else { found }
    }

    fn compare_counts(&mut self, subscriber: &Subscriber) -> Option<Obstacle> {
        let now = *subscriber.statistics();
        let before = std::mem::replace(&mut self.counts, now);
        let has_line = now.messages + now.heartbeats > before.messages + before.heartbeats;
        let has_snapshots = now.packets_snapshot > before.packets_snapshot;
        let mut books = subscriber.instruments().peekable();
        let lacks_book = books.peek().is_none() || books.any(|(_, it)| it.state() != State::Live);
        let are_books_waiting = lacks_book && subscriber.needs_snapshots();
        let were_books_waiting = std::mem::replace(&mut self.were_books_waiting, are_books_waiting);
        let has_started = subscriber.channel().is_some();
        if !has_line && now.outdated > before.outdated {
            Some(Obstacle::EarlierEpoch)
        } else if !has_started && now.unreadable > before.unreadable {
            Some(Obstacle::Unreadable)
        } else if !has_started && has_snapshots {
            Some(Obstacle::NoLine)
        } else if were_books_waiting && are_books_waiting && has_line && has_snapshots {
            (now.snapshots_adopted == before.snapshots_adopted)
                .then_some(Obstacle::UnusableSnapshots)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use marketdata::packet::PacketBuffer;
    use marketdata::{Line, SubscriberLimits};
    use sbe_schemas::types::PacketFlags;

    fn heartbeat(epoch: u32) -> Vec<u8> {
        PacketBuffer::new(1, epoch, PacketFlags::EMPTY).heartbeat(1, 0).to_vec()
    }

    /// What is reported while `first` arrives once, and `packets` every second.
    fn reports(first: &[u8], packets: &[&[u8]]) -> Vec<Obstacle> {
        let mut subscriber = Subscriber::new(SubscriberLimits::default());
        subscriber.on_packet(Line::A, first, 0, &mut |_| {});
        let mut diagnosis = Diagnosis::default();
        let second = |second| {
            for packet in packets {
                subscriber.on_packet(Line::A, packet, second * NS_PER_S, &mut |_| {});
            }
            diagnosis.check(&subscriber, second * NS_PER_S)
        };
        (0..30).filter_map(second).collect()
    }

    #[test]
    fn each_obstacle_is_named_once() {
        let late = &PacketBuffer::new(1, 2, PacketFlags::EMPTY).heartbeat(9, 0).to_vec();
        let snapshot = &PacketBuffer::new(2, 2, PacketFlags::SNAPSHOT).heartbeat(1, 0).to_vec();
        assert_eq!(reports(&heartbeat(2), &[&heartbeat(2)]), []);
        assert_eq!(reports(b"noise", &[b"noise"]), [Obstacle::Unreadable]);
        assert_eq!(reports(snapshot, &[snapshot]), [Obstacle::NoLine]);
        assert_eq!(reports(&heartbeat(2), &[&heartbeat(1)]), [Obstacle::EarlierEpoch]);
        assert_eq!(reports(late, &[late]), [Obstacle::NoSnapshot]);
        assert_eq!(reports(late, &[late, snapshot]), [Obstacle::UnusableSnapshots]);
    }
}
