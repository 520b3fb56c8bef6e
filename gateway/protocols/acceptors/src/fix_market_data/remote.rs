//! In partition 1: receives the feeds of the other partitions, for the books of FIX market data.
//!
//! Each connection has a thread that blocks while the queue is full, so no packet is dropped here.
//! Next: `forward.rs`, the other end.

use super::books::Books;
use super::day_parts::DayParts;
use marketdata::Line;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;
use sys::tcp::encrypted;
use sys::timeouts::with_slack;

pub(super) type Connection = (encrypted::Sender, encrypted::Receiver);

/// The first byte of a message from a further partition.
pub(super) const NOTHING: u8 = 0;
pub(super) const INCREMENTAL: u8 = 1;
pub(super) const SNAPSHOT: u8 = 2;
pub(super) const DAY_PARTS: u8 = 4;

/// A connection ends after this much silence.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(1);
/// Interval at which a connection's thread checks which data is wanted.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const QUEUE_MESSAGES: usize = 4096;
/// Messages taken in one turn.
const TURN_MESSAGES_MAX: usize = 1024;

/// The data that partition 1 requests.
#[derive(Clone, Copy, Default)]
pub(super) struct Wanted {
    pub(super) packets: bool,
    pub(super) snapshots: bool,
    pub(super) figures: bool,
}

impl Wanted {
    fn bits(self) -> u8 {
        u8::from(self.packets) | u8::from(self.snapshots) << 1 | u8::from(self.figures) << 2
    }

    pub(super) fn from_bits(bits: u8) -> Self {
        Self { packets: bits & 1 != 0, snapshots: bits & 2 != 0, figures: bits & 4 != 0 }
    }
}

/// The state that a connection's thread shares with the gateway. Its address identifies the
/// connection.
struct Shared {
    partition: u8,
    wanted: AtomicU8,
    is_replaced: AtomicBool,
}

enum RemoteEvent {
    Connected,
    Packet(Line, Vec<u8>),
    Figures(DayParts),
    Ended,
}

/// Takes the connections of the other partitions.
#[derive(Clone)]
pub struct FeedEntrance(SyncSender<(Arc<Shared>, RemoteEvent)>);

impl FeedEntrance {
    /// Reads a connection on the calling thread, until it ends.
    pub fn serve(&self, partition: u8, connection: Connection) {
        let shared = Arc::new(Shared { partition, wanted: 0.into(), is_replaced: false.into() });
        let report = |news| {
            self.0.send((Arc::clone(&shared), news)).map_err(|_| io::Error::other("it has stopped"))
        };
        if partition > 1 && report(RemoteEvent::Connected).is_ok() {
            if let Err(error) = read(connection, &shared, report) {
                tracing::debug!("feed of partition {partition}: {error}");
            }
            let _ = report(RemoteEvent::Ended);
        }
    }
}

fn read(
    (mut sender, mut receiver): Connection,
    shared: &Shared,
    report: impl Fn(RemoteEvent) -> io::Result<()>,
) -> io::Result<()> {
    let mut request = 0;
    let mut silence = Duration::ZERO;
    while !shared.is_replaced.load(Ordering::Relaxed) {
        let wanted = shared.wanted.load(Ordering::Relaxed);
        if std::mem::replace(&mut request, wanted) != wanted {
            sender.put(&[&[wanted]]).and_then(|()| sender.flush())?;
        }
        match receiver.receive(POLL_INTERVAL)?.and_then(<[u8]>::split_first) {
            Some((&INCREMENTAL, packet)) => report(RemoteEvent::Packet(Line::A, packet.into()))?,
            Some((&SNAPSHOT, packet)) => {
                report(RemoteEvent::Packet(Line::Snapshot, packet.into()))?
            }
            Some((&DAY_PARTS, json)) => {
                report(RemoteEvent::Figures(serde_json::from_slice(json)?))?
            }
            Some(_) => {}
            None if silence > with_slack(SILENCE_MAX) => {
                return Err(io::ErrorKind::TimedOut.into());
            }
            None => {
                silence += POLL_INTERVAL;
                continue;
            }
        }
        silence = Duration::ZERO;
    }
    Ok(())
}

/// The gateway's end.
pub(super) struct Remotes {
    entrance: FeedEntrance,
    news: Receiver<(Arc<Shared>, RemoteEvent)>,
    connected: BTreeMap<u8, Arc<Shared>>,
}

impl Remotes {
    pub(super) fn new() -> Self {
        let (sender, news) = sync_channel(QUEUE_MESSAGES);
        Self { entrance: FeedEntrance(sender), news, connected: BTreeMap::new() }
    }

    pub(super) fn entrance(&self) -> FeedEntrance {
        self.entrance.clone()
    }

    /// Applies what has arrived, and requests what the books need. Returns the number of messages.
    pub(super) fn turn(&mut self, now: u64, wanted: Wanted, books: &mut Books) -> usize {
        let mut done = 0;
        while done < TURN_MESSAGES_MAX
            && let Ok((shared, news)) = self.news.try_recv()
        {
            self.on_event(shared, news, books, now);
            done += 1;
        }
        for (partition, shared) in &self.connected {
            if wanted.packets {
                books.join_partition(*partition);
            }
            let snapshots = wanted.packets && books.needs_snapshots_of(*partition);
            // A connection sends all figures once, and then only changes. So they stay wanted.
            let before = Wanted::from_bits(shared.wanted.load(Ordering::Relaxed));
            let figures = wanted.figures || before.figures;
            shared.wanted.store(Wanted { snapshots, figures, ..wanted }.bits(), Ordering::Relaxed);
        }
        done
    }

    fn on_event(&mut self, shared: Arc<Shared>, news: RemoteEvent, books: &mut Books, now: u64) {
        let partition = shared.partition;
        let is_current = self.connected.get(&partition).is_some_and(|it| Arc::ptr_eq(it, &shared));
        match news {
            RemoteEvent::Connected => {
                if let Some(old) = self.connected.insert(partition, shared) {
                    old.is_replaced.store(true, Ordering::Relaxed);
                }
                books.lose_partition(partition);
                books.await_figures(partition);
            }
            _ if !is_current => {}
            RemoteEvent::Packet(line, packet) => books.on_packet_of(partition, line, &packet, now),
            RemoteEvent::Figures(changed) => books.add_day_parts(partition, changed),
            RemoteEvent::Ended => {
                self.connected.remove(&partition);
                books.lose_partition(partition);
            }
        }
    }
}
