//! The venue's end of the log stream.
//!
//! One thread accepts followers and checks their keys. Each of them then has a thread that reads the
//! journal's files. So a slow follower costs its own connection and nothing else. Only committed
//! batches are sent.

use crate::derived::message_store::directories::session_directories;
use crate::derived::snapshots::{Snapshots, Unusable};
use crate::identity::Identity;
use crate::journal::{JournalReader, JournalReaders};
use crate::log_stream::consumers::{ConsumerRequest, Consumers, Receipt};
use crate::log_stream::entrance::{Connection, Entrance};
use crate::log_stream::messages::{
    Begin, Committed, Delivery, FEED, File, Kind, LINK, Rejection, Request, SentRequest, Sizes,
    StartAt, VERSION,
};
use crate::log_stream::read_keys::{PeerRole, ReadKeys};
use crate::log_stream::reports::{ReportRequest, Reports};
use crate::membership::members::Hello;
use engine::Limits;
use engine::log::Tail;
use serde::Serialize;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use sys::tcp::encrypted::{EncryptedListener, Sender, SharedKey, Unproven};
use sys::tcp::handshakes::Handshakes;
use sys::threads::pulse::Pulse;
use sys::threads::{clock, thread};
use sys::timeouts::with_slack;
use sys::{Access, Blocks, Disk, DiskFile, RealDisk};
use zerocopy::IntoBytes;

/// Interval at which an idle thread looks for new batches. A follower has a batch half as long after
/// its commit, on average.
const POLL: Duration = Duration::from_millis(1);
/// Interval at which the listening thread looks whether it must stop.
const LOOK_FOR_STOP: Duration = Duration::from_millis(50);
/// Interval at which a follower learns how far the venue is.
const COMMITTED_EVERY: Duration = Duration::from_millis(250);
/// Shortest time between two wake-ups of a follower's thread. Each costs the hot thread a system
/// call, so under load the batches of this time are sent together.
const WAKE_INTERVAL: Duration = Duration::from_micros(250);
/// The same for [`Delivery::Gathered`].
const GATHERING_INTERVAL: Duration = Duration::from_millis(20);
/// Longest wait for a batch, after which the thread checks for a stop.
const WAIT_MAX: Duration = Duration::from_millis(50);
/// Time in which a follower must send its request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Time that followers have to receive the end of the log in a planned stop.
const STOP_GRACE: Duration = Duration::from_secs(2);
/// Bytes sent in one call.
const FLUSH_BYTES: usize = 256 << 10;
const PIECE_BYTES: usize = 64 << 10;

/// What the venue has on disk, for all followers.
#[derive(Clone)]
pub struct Stored {
    /// The data directory.
    pub data: PathBuf,
    /// Opens the journal.
    pub journal: JournalReaders,
    /// Partition of the log.
    pub partition: u32,
    /// Epoch of the feed.
    pub feed_epoch: u32,
    /// Sizes of the engine's tables.
    pub limits: Limits,
    /// Where the other hosts of a cluster arrive.
    pub cluster: Option<Entrance>,
}

/// Programs that follow the log, and the last command that each one was sent.
#[derive(Debug, Default)]
pub struct Followers(Mutex<Vec<(SocketAddr, Arc<AtomicU64>)>>);

impl Followers {
    /// All of them.
    pub fn list(&self) -> Vec<(SocketAddr, u64)> {
        let sent = |(address, sent): &(SocketAddr, Arc<AtomicU64>)| {
            (*address, sent.load(Ordering::Relaxed))
        };
        self.lock().iter().map(sent).collect()
    }

    /// `None`: there are `most` already.
    fn enter(&self, address: SocketAddr, most: usize) -> Option<Arc<AtomicU64>> {
        let mut followers = self.lock();
        let sent = Arc::<AtomicU64>::default();
        (followers.len() < most).then(|| followers.push((address, Arc::clone(&sent))))?;
        Some(sent)
    }

    fn leave(&self, address: SocketAddr) {
        self.lock().retain(|(other, _)| *other != address);
    }

    fn lock(&self) -> MutexGuard<'_, Vec<(SocketAddr, Arc<AtomicU64>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Accepts followers; see the top of this file.
pub struct LogStreamServer {
    listener: EncryptedListener,
    shared: Shared,
}

/// What the thread of a connection shares with the server.
struct Shared {
    key: SharedKey,
    read_keys: ReadKeys,
    stored: Stored,
    followers: Arc<Followers>,
    followers_max: usize,
    services: Services,
}

/// What the server offers beside the log.
#[derive(Default)]
struct Services {
    admin: Option<Box<AdminHandler>>,
    consumers: Option<Arc<Consumers>>,
    reports: Option<Arc<Reports>>,
    links: Option<Box<LinkHandler>>,
}

/// Takes a connection of another partition. Its first message has the kind ([`LINK`] or [`FEED`]),
/// the number of that partition, and maybe more.
type LinkHandler = dyn Fn(&[u8], Connection) + Send + Sync;

/// Returns the response to an admin message.
type AdminHandler = dyn Fn(PeerRole, &[u8]) -> Vec<u8> + Send + Sync;

impl LogStreamServer {
    /// Listens on `address`. Also returns the address to which it is bound.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(
        address: SocketAddr,
        key: SharedKey,
        followers_max: usize,
        stored: Stored,
    ) -> io::Result<(Self, SocketAddr)> {
        let (listener, bound) = EncryptedListener::open(address)?;
        let (followers, read_keys, services) = Default::default();
        let shared = Shared { key, read_keys, stored, followers, followers_max, services };
        Ok((Self { listener, shared }, bound))
    }

    /// Accepts the acknowledgements of named consumers.
    pub fn serve_consumers(&mut self, consumers: Arc<Consumers>) {
        self.shared.services.consumers = Some(consumers);
    }

    /// Accepts the reports of consumers about their health.
    pub fn serve_reports(&mut self, reports: Arc<Reports>) {
        self.shared.services.reports = Some(reports);
    }

    /// Passes the connections of other partitions to `take`.
    pub fn serve_links(&mut self, take: impl Fn(&[u8], Connection) + Send + Sync + 'static) {
        self.shared.services.links = Some(Box::new(take));
    }

    /// The same for all peers: `respond` decides what a reader may do.
    pub fn serve_admin(
        &mut self,
        respond: impl Fn(PeerRole, &[u8]) -> Vec<u8> + Send + Sync + 'static,
    ) {
        self.shared.services.admin = Some(Box::new(respond));
    }

    /// The read-only keys; none at first.
    pub fn read_keys(&self) -> ReadKeys {
        self.shared.read_keys.clone()
    }

    /// Those who follow, as they come and go.
    pub fn followers(&self) -> Arc<Followers> {
        Arc::clone(&self.shared.followers)
    }

    /// Serves until `stop` is set and every follower has the end of the log.
    pub fn run(self, stop: &Arc<AtomicBool>) {
        let shared = Arc::new(self.shared);
        let mut handshakes = Handshakes::of(self.listener);
        let pulse = Pulse::start();
        while !stop.load(Ordering::Acquire) {
            pulse.beat();
            for (peer, address) in handshakes.poll(LOOK_FOR_STOP) {
                let proved = prove(peer, &shared).inspect_err(|error| log_end(address, error));
                let Ok(peer) = proved else { continue };
                let shared = Arc::clone(&shared);
                let stop = Arc::clone(stop);
                thread::spawn("follower", move || {
                    if let Err(error) = serve(peer, address, &shared, &stop) {
                        log_end(address, &error);
                    }
                });
            }
        }
        drop(pulse);
        let since = Instant::now();
        while !shared.followers.lock().is_empty() && since.elapsed() < with_slack(STOP_GRACE) {
            std::thread::sleep(POLL);
        }
    }
}

/// A peer that has proved a key.
struct Proved {
    key: SharedKey,
    connection: Connection,
}

fn prove(peer: Unproven, shared: &Shared) -> io::Result<Proved> {
    let readers = shared.read_keys.lock().clone();
    let (key, connection) = peer.prove_any([&shared.key].into_iter().chain(&readers))?;
    Ok(Proved { key: key.clone(), connection })
}

fn log_end(address: SocketAddr, error: &io::Error) {
    if error.kind() == io::ErrorKind::PermissionDenied {
        tracing::warn!("log stream: {address}: {error}");
    } else {
        tracing::debug!("log stream: {address} has left: {error}");
    }
}

/// Serves one connection, until it ends.
fn serve(peer: Proved, address: SocketAddr, shared: &Shared, stop: &AtomicBool) -> io::Result<()> {
    let Shared { key, read_keys, stored, followers, followers_max, services } = shared;
    let (sender, mut receiver) = peer.connection;
    let role = if key.accepts(&peer.key) { PeerRole::Member } else { PeerRole::Reader };
    let read_key = (role == PeerRole::Reader).then(|| (peer.key, read_keys.clone()));
    let mut to_peer =
        ToFollower { sender, read_key, takes_holes: false, delivery: Delivery::Prompt };
    let first = receiver.receive(with_slack(REQUEST_TIMEOUT))?.and_then(First::parse);
    match first {
        Some(First::Request(SentRequest { request, holes, delivery })) => {
            to_peer.delivery = delivery;
            to_peer.takes_holes = holes;
            let Some(sent) = followers.enter(address, *followers_max) else {
                problems::on_reader_limit("log_stream.followers_max");
                return to_peer.reject(&Rejection::Busy { most: *followers_max });
            };
            tracing::debug!("log stream: {address} follows");
            let served = serve_follower(&mut to_peer, &request, stored, &sent, stop);
            followers.leave(address);
            served
        }
        Some(First::Hello(_)) if role == PeerRole::Reader => {
            Err(denied("a read-only key cannot join the cluster. Give that host log_stream.key"))
        }
        Some(First::Hello(hello)) => match &stored.cluster {
            Some(entrance) => {
                entrance.enter(hello, (to_peer.sender, receiver));
                Ok(())
            }
            None => Ok(()),
        },
        Some(First::Link(..)) if role == PeerRole::Reader => {
            Err(denied("a read-only key cannot link a partition. Give that one log_stream.key"))
        }
        Some(First::Link(message)) => {
            let take = services.links.as_ref().ok_or(io::ErrorKind::Unsupported)?;
            take(&message, (to_peer.sender, receiver));
            Ok(())
        }
        Some(First::Admin(message)) => {
            let respond = services.admin.as_ref().ok_or(io::ErrorKind::Unsupported)?;
            to_peer.sender.put(&[&respond(role, &message)])?;
            to_peer.sender.flush()
        }
        Some(First::Consumers(ConsumerRequest::Merge(_))) if role == PeerRole::Reader => {
            Err(denied("a read-only key can only acknowledge its own position"))
        }
        Some(First::Consumers(request)) => {
            let consumers = services.consumers.as_ref().ok_or(io::ErrorKind::Unsupported)?;
            let (oldest_seq, rejection) = consumers.on_request(request)?;
            let committed_seq = stored.journal.committed_seq() - 1;
            let has_leader = stored.cluster.as_ref().is_none_or(|host| host.status().leader != 0);
            let receipt = Receipt { oldest_seq, committed_seq, has_leader, rejection };
            to_peer.put_json(Kind::Consumers, &receipt)?;
            to_peer.sender.flush()
        }
        Some(First::Report(ReportRequest::Merge(_))) if role == PeerRole::Reader => {
            Err(denied("a read-only key can only report its own health"))
        }
        Some(First::Report(request)) => {
            let reports = services.reports.as_ref().ok_or(io::ErrorKind::Unsupported)?;
            to_peer.put_json(Kind::Report, &reports.on_request(request))?;
            to_peer.sender.flush()
        }
        Some(First::Status) => loop {
            let status = stored.cluster.as_ref().map(Entrance::status);
            to_peer.put_json(Kind::Status, &status)?;
            to_peer.sender.flush()?;
            // Only the other hosts ask often.
            if role == PeerRole::Reader
                || receiver.receive(with_slack(REQUEST_TIMEOUT))? != Some(&[Kind::Status as u8])
                || stop.load(Ordering::Acquire)
            {
                return Ok(());
            }
        },
        None => Err(io::Error::new(io::ErrorKind::InvalidData, "it has sent no request")),
    }
}

fn denied(why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, why)
}

/// The first message of a connection.
enum First {
    Request(SentRequest),
    Hello(Hello),
    Link(Vec<u8>),
    Status,
    Admin(Vec<u8>),
    Consumers(ConsumerRequest),
    Report(ReportRequest),
}

impl First {
    fn parse(message: &[u8]) -> Option<Self> {
        let (kind, json) = message.split_first()?;
        match *kind {
            k if k == Kind::Request as u8 => serde_json::from_slice(json).ok().map(Self::Request),
            k if k == Kind::Hello as u8 => serde_json::from_slice(json).ok().map(Self::Hello),
            LINK | FEED => (!json.is_empty()).then(|| Self::Link([&[*kind], json].concat())),
            k if k == Kind::Status as u8 => Some(Self::Status),
            k if k == Kind::Admin as u8 => Some(Self::Admin(json.to_vec())),
            k if k == Kind::Report as u8 => serde_json::from_slice(json).ok().map(Self::Report),
            k if k == Kind::Consumers as u8 => {
                serde_json::from_slice(json).ok().map(Self::Consumers)
            }
            _ => None,
        }
    }
}

fn serve_follower(
    to_follower: &mut ToFollower,
    request: &Request,
    stored: &Stored,
    sent: &AtomicU64,
    stop: &AtomicBool,
) -> io::Result<()> {
    let log = Identity::read(&RealDisk, &stored.data)
        .inspect_err(|error| tracing::warn!("log stream: {error}"))?;
    let begun = match (log.zip(request.log), stored.begin(request)?) {
        (_, Err(rejection @ (Rejection::Version { .. } | Rejection::Partition { .. }))) => {
            Err(rejection)
        }
        (Some((venue, copy)), _) if venue.id != copy.id || venue.timeline < copy.timeline => {
            Err(Rejection::Identity { venue, copy, seq: stored.journal.committed_seq() - 1 })
        }
        (Some((venue, copy)), Err(Rejection::OtherLog { seq })) if venue != copy => {
            Err(Rejection::Identity { venue, copy, seq })
        }
        (_, begun) => begun,
    };
    let (tail, snapshot) = match begun {
        Ok(begun) => begun,
        Err(rejection) => return to_follower.reject(&rejection),
    };
    let mut reader = stored.journal.at(tail);
    let begin = Begin {
        tail: tail.into(),
        feed_epoch: stored.feed_epoch,
        segment_bytes: stored.journal.segment_bytes(),
        sizes: Sizes::from(stored.limits),
        log,
    };
    to_follower.put_json(Kind::Begin, &begin)?;
    if let Some(snapshot) = snapshot {
        stored.send_files(to_follower, tail, &snapshot, request.files)?;
    }
    to_follower.sender.flush()?;
    match follow(&mut reader, &stored.journal, to_follower, sent, stop) {
        // What follows on the follower's last batch cannot be read: it is gone, or never existed.
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            let rejection = stored.missing(reader.tail())?;
            to_follower.reject(&rejection)
        }
        ended => ended,
    }
}

/// Sends batches until the follower leaves, or `stop` is set and it has all of them.
fn follow(
    reader: &mut JournalReader,
    journal: &JournalReaders,
    to_follower: &mut ToFollower,
    sent: &AtomicU64,
    stop: &AtomicBool,
) -> io::Result<()> {
    let mut reported = Instant::now();
    let mut woken = Instant::now();
    let mut is_current = false;
    let wake_interval = match to_follower.delivery {
        Delivery::Prompt => WAKE_INTERVAL,
        Delivery::Gathered => GATHERING_INTERVAL,
    };
    loop {
        // Read first: a batch that is committed before `stop` is set is still sent.
        let stopping = stop.load(Ordering::Acquire);
        let batch = reader.next_batch()?;
        let has_all = batch.is_none();
        if let Some(batch) = batch {
            let kind = [Kind::Batch as u8];
            to_follower.sender.put(&[&kind, batch.header.as_bytes(), batch.bytes])?;
            let first = batch.header.first_seq.get();
            let count = batch.header.count.get();
            sent.store(first + u64::from(count) - 1, Ordering::Relaxed);
        }
        if has_all && !is_current || reported.elapsed() >= COMMITTED_EVERY {
            to_follower.check_key()?;
            let log_time = journal.log_time();
            let seq = journal.committed_seq() - 1;
            let committed = Committed { seq, time: clock::utc_now_ns(), log_time };
            to_follower.put_json(Kind::Committed, &committed)?;
            reported = Instant::now();
        }
        let has_caught_up = has_all && !is_current;
        is_current = has_all;
        if has_all || to_follower.sender.waiting_bytes() >= FLUSH_BYTES {
            to_follower.sender.flush()?;
        }
        if has_all && stopping {
            return Ok(());
        }
        if has_caught_up {
            std::thread::sleep(wake_interval.saturating_sub(woken.elapsed()));
        }
        if has_all {
            reader.wait(WAIT_MAX);
            woken = Instant::now();
        }
    }
}

impl Stored {
    /// The position at which the batches begin, and the snapshot to send first.
    fn begin(&self, request: &Request) -> io::Result<Result<(Tail, Option<PathBuf>), Rejection>> {
        if request.version != VERSION {
            return Ok(Err(Rejection::Version { venue: VERSION }));
        }
        let before = match request.start {
            StartAt::Position(position) => return self.go_on(position.into()),
            StartAt::Newest => u64::MAX,
            StartAt::Before { seq } => seq,
        };
        let snapshots = Snapshots::on(RealDisk, &self.data);
        for path in snapshots.list()? {
            let is_unwanted =
                |tail: Tail| tail.partition != self.partition || tail.next_seq > before;
            if snapshots.position(&path).is_ok_and(is_unwanted) {
                continue;
            }
            // A check reads the whole snapshot into memory, so followers take turns.
            static CHECKING: Mutex<()> = Mutex::new(());
            let _turn = CHECKING.lock();
            match snapshots.read(&path) {
                Ok((tail, _)) => return Ok(Ok((tail, Some(path)))),
                // It was replaced since it was listed.
                Err(Unusable::Io(error)) if error.kind() == io::ErrorKind::NotFound => {}
                Err(why) => {
                    let text = format!("log stream: snapshot skipped: {}: {why}", path.display());
                    problems::ProblemKind::FileAccessFails
                        .raise_briefly("snapshot for a follower", text);
                }
            }
        }
        Ok(match self.journal.has_beginning()? {
            true => Ok((Tail::genesis(self.partition), None)),
            false => Err(Rejection::Behind),
        })
    }

    /// Checks that the log continues at `tail`, the end of the follower's log.
    fn go_on(&self, tail: Tail) -> io::Result<Result<(Tail, Option<PathBuf>), Rejection>> {
        if tail.partition != self.partition {
            return Ok(Err(Rejection::Partition { venue: self.partition }));
        }
        let is_ahead = tail.next_seq > self.journal.committed_seq();
        let continues = !is_ahead
            && match self.journal.at(tail).next_batch() {
                Ok(Some(_)) => true,
                Ok(None) => self.journal.leads_to(tail)?,
                Err(_) => false,
            };
        if continues { Ok(Ok((tail, None))) } else { Ok(Err(self.missing(tail)?)) }
    }

    /// Why the log has no batch at `tail`.
    fn missing(&self, tail: Tail) -> io::Result<Rejection> {
        let seq = self.journal.committed_seq() - 1;
        let was_there = !self.journal.has(tail)? && tail.next_seq <= seq;
        Ok(if was_there { Rejection::Behind } else { Rejection::OtherLog { seq } })
    }

    /// Sends the snapshot, after the files that a start from it needs if `all` is set.
    fn send_files(
        &self,
        to: &mut ToFollower,
        tail: Tail,
        snapshot: &Path,
        all: bool,
    ) -> io::Result<()> {
        if all {
            // The beginning of the segment in which the log continues: whole batches, so that the
            // copy's tools can read all of its files.
            let (segment, bytes) = self.journal.place(tail);
            self.send_file(to, &segment, Access::ReadDirect, Some(bytes))?;
            for directory in session_directories(&RealDisk, &self.data)? {
                for message_store in RealDisk.list(&directory, ".out")? {
                    // A generation that is deleted meanwhile is one that no client can request.
                    match self.send_file(to, &message_store, Access::Read, None) {
                        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                        sent => sent?,
                    }
                }
            }
            // Retention deletes the oldest, so the newest come first and the rest may be missing.
            let mut histories = RealDisk.list(&self.data.join("feed"), "")?;
            histories.retain(|path| !path.is_dir());
            for history in histories.iter().rev() {
                match self.send_file(to, history, Access::Read, None) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                    sent => sent?,
                }
            }
        }
        // Last: a copy with its snapshot is complete.
        self.send_file(to, snapshot, Access::Read, None)
    }

    /// Sends the first `bytes` of a file, or all that it has now.
    fn send_file(
        &self,
        to: &mut ToFollower,
        path: &Path,
        access: Access,
        bytes: Option<u64>,
    ) -> io::Result<()> {
        let file = RealDisk.open(path, access)?;
        let size = file.bytes()?;
        let bytes = bytes.unwrap_or(size);
        let inside = path.strip_prefix(&self.data).map_err(io::Error::other)?;
        let head = File { path: inside.display().to_string(), bytes, size };
        to.put_json(Kind::File, &head)?;
        let mut buffer = Blocks::zeroed(PIECE_BYTES);
        let mut at = 0;
        // Message stores have a hole where retention has deleted reports.
        let mut data_end = if to.takes_holes && !file.is_direct() { 0 } else { bytes };
        while at < bytes {
            if at == data_end {
                let data = file.next_data(at)?.filter(|data| data.start < bytes);
                let data = data.unwrap_or(bytes..bytes);
                if data.start > at {
                    to.sender.put(&[&[Kind::Hole as u8], &(data.start - at).to_le_bytes()])?;
                }
                at = data.start;
                data_end = data.end.min(bytes);
                continue;
            }
            let wanted = (data_end - at).min(PIECE_BYTES as u64) as usize;
            let length = wanted.next_multiple_of(if file.is_direct() { 4096 } else { 1 });
            if file.read_at(&mut buffer[..length], at)? < wanted {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            to.sender.put(&[&[Kind::Piece as u8], &buffer[..wanted]])?;
            at += wanted as u64;
            if to.sender.waiting_bytes() >= FLUSH_BYTES {
                to.sender.flush()?;
            }
        }
        Ok(())
    }
}

/// The connection to a follower.
struct ToFollower {
    sender: Sender,
    /// The read-only key that it has proved, and those that are accepted now.
    read_key: Option<(SharedKey, ReadKeys)>,
    takes_holes: bool,
    delivery: Delivery,
}

impl ToFollower {
    fn check_key(&self) -> io::Result<()> {
        match &self.read_key {
            Some((key, accepted)) if !accepted.lock().contains(key) => {
                Err(denied("its key was revoked"))
            }
            _ => Ok(()),
        }
    }

    fn put_json(&mut self, kind: Kind, message: &impl Serialize) -> io::Result<()> {
        let json = serde_json::to_vec(message)?;
        self.sender.put(&[&[kind as u8], &json])
    }

    fn reject(&mut self, rejection: &Rejection) -> io::Result<()> {
        self.put_json(Kind::Rejected, rejection)?;
        self.sender.flush()
    }
}
