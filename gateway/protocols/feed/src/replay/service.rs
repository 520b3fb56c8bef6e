//! The turn of the replay thread: packets from the tap to the window and the live subscribers,
//! then snapshots, the views and retransmissions.

use crate::replay::source::Supply;
use crate::replay::tcp::TcpReplay;
use crate::replay::udp::{Datagrams, UdpReplay};
use crate::tap::TapOut;
use crate::unicast::Fanout;
use codecs::trading_day::TradingDay;
use marketdata::Line;
use marketdata::views::Views;
use storage::derived::feed_history::{HistoryError, HistoryReader, Limit};
use sys::Disk;

/// Packets read from the tap in one turn.
const TURN_PACKETS_MAX: usize = 1024;
/// Packets of the snapshot channel in one turn. Live packets and requests wait for no more.
const TURN_SNAPSHOT_PACKETS_MAX: usize = 64;
/// For so many live packets, a turn sends one more snapshot packet. New subscribers thus get their
/// books under any load.
const LIVE_PER_SNAPSHOT_PACKET: usize = 64;
/// Bytes of packets by which the views catch up in one turn.
const TURN_VIEW_BYTES: usize = 64 << 10;

/// The replay service; see the top of this file.
pub struct FeedService<D: Disk, U> {
    /// Packets of the lines.
    pub tap: TapOut,
    /// Packets of the snapshot channel. They restore books that are older than the history.
    pub snapshots: TapOut,
    /// Source of old messages.
    pub supply: Supply,
    /// Conflated views of the instruments.
    pub viewer: Viewer<D>,
    /// Replay and the live feed over TCP.
    pub tcp: TcpReplay<D>,
    /// Retransmission over UDP.
    pub udp: UdpReplay<D, U>,
    /// Unicast of the lines.
    pub fanout: Fanout,
}

impl<D: Disk, U: Datagrams> FeedService<D, U> {
    /// Runs one turn at `now` (a monotonic clock) and `utc`. Returns the amount of work done. UDP
    /// requests do not count, so a flood of them cannot keep the thread from sleeping.
    pub fn turn(&mut self, now: u64, utc: u64) -> usize {
        let mut done = 0;
        let mut live_bytes = 0;
        while done < TURN_PACKETS_MAX
            && let Some(packet) = self.tap.next_packet()
        {
            self.fanout.send_joined(packet, self.udp.datagrams());
            self.supply.window.push(packet);
            live_bytes += packet.len();
            done += 1;
        }
        self.fanout.flush(self.udp.datagrams());
        // Live messages do not wait for the views' books. The next turn sends the changed views.
        let tcp_done = self.tcp.turn(&mut self.supply, &mut self.viewer.views, now, utc);
        // Each packet is sent to every unicast subscriber.
        let snapshot_packets = TURN_SNAPSHOT_PACKETS_MAX.div_ceil(1 + self.fanout.subscribers());
        for _ in 0..snapshot_packets + done / LIVE_PER_SNAPSHOT_PACKET {
            let Some(packet) = self.snapshots.next_packet() else { break };
            self.fanout.send(packet, self.udp.datagrams());
            self.viewer.views.on_packet(Line::Snapshot, packet, now);
            done += 1;
        }
        self.udp.datagrams().flush();
        done += self.viewer.turn(&mut self.supply, live_bytes + TURN_VIEW_BYTES, now, utc);
        self.supply.is_whole = self.viewer.next.is_some();
        self.supply.are_views_past = !self.viewer.has_caught_up;
        self.tap.report_progress(self.viewer.next.or(self.supply.window.next()), 0);
        self.fanout.expire(now);
        self.udp.turn(&mut self.supply, &mut self.fanout, now, utc);
        done + tcp_done
    }
}

/// Follows the channel from the start of the day, by sequence. It reads from the window and the
/// history, so no message is lost.
pub struct Viewer<D: Disk> {
    /// Views built from the messages.
    pub views: Views,
    reader: HistoryReader<D>,
    trading_day: TradingDay,
    /// Sequence of the next message; `None` before the first one.
    next: Option<u64>,
    /// It has reached the live feed since the start.
    has_caught_up: bool,
}

impl<D: Disk> Viewer<D> {
    /// For a channel whose old messages are in the history of `reader`.
    pub fn new(views: Views, reader: HistoryReader<D>, trading_day: TradingDay) -> Self {
        Self { views, reader, trading_day, next: None, has_caught_up: false }
    }

    fn turn(&mut self, supply: &mut Supply, bytes_max: usize, now: u64, utc: u64) -> usize {
        let Some(newest) = supply.window.first() else { return 0 };
        let from = match self.next {
            Some(next) => next,
            None => match self.first_of_day(newest, utc) {
                Some(first) => first,
                None => return 0,
            },
        };
        let views = &mut self.views;
        let take = |packet: &[u8]| views.on_packet(Line::Tcp, packet, now);
        // Messages that are no longer kept are a gap. The next snapshots restore the books.
        let to = supply
            .give(&mut self.reader, (from, u64::MAX), bytes_max, take)
            .unwrap_or_else(|_| supply.window.first().unwrap_or(from).max(from));
        self.next = Some(to);
        self.has_caught_up |= self.next >= supply.window.next();
        (to - from) as usize
    }

    /// First message of today that is still kept; at most `newest`, which exists. `None`: the
    /// history has not caught up yet. A start writes it again from the last snapshot on.
    fn first_of_day(&mut self, newest: u64, utc: u64) -> Option<u64> {
        let begun = self.trading_day.begun(utc);
        if newest > 1 {
            match self.time_of(newest - 1) {
                Ok(None) => return None,
                Ok(Some(_)) => {}
                Err(_) => return Some(newest),
            }
        }
        let mut low = self.reader.first_seq().ok().flatten().unwrap_or(newest);
        let mut high = newest;
        while low < high {
            let middle = low + (high - low) / 2;
            let is_before = matches!(self.time_of(middle), Ok(Some(time)) if time < begun);
            if is_before { low = middle + 1 } else { high = middle }
        }
        Some(low.min(newest))
    }

    fn time_of(&mut self, seq: u64) -> Result<Option<u64>, HistoryError> {
        let mut time = None;
        let limit = Limit { messages: 1, bytes: Limit::BYTES_MIN };
        self.reader.read(seq, limit, |stored| time = Some(stored.time))?;
        Ok(time)
    }
}
