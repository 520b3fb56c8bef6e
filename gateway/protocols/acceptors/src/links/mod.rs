//! Runs the links between partitions on the engine's thread, which never waits for them.
//!
//! The engine's `Carrier` decides; this file gives it connections, frames and the time. Partition 1
//! gets its connections from its log stream, the others from a thread that dials it. Next:
//! `entrance.rs` (new connections), `pipe.rs` and `sockets.rs` (their I/O, on a gateway's thread).

mod entrance;
mod pipe;
mod sockets;

pub use entrance::{LinkEnd, LinkEntrance};
pub use sockets::LinkSockets;

use crate::back_pressure::Health;
use engine::partition::carrier::{Carrier, LINK_TIMEOUT_NS, LinkError};
use engine::state::partitions::incarnation::Incarnation;
use engine::state::partitions::{LinkStatus, PARTITIONS_MAX, links};
use engine::{CommandBuffer, Engine, Inputs};
use entrance::Offer;
use pipe::FramePipe;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, sync_channel};
use sys::timeouts::with_slack_ns;
use sys::{Doorbell, populate};

/// Rivals of one peer whose greeting is awaited. A further one displaces the oldest.
const RIVALS_MAX: usize = 4;

/// How far a further partition has joined partition 1, for all of its threads.
#[derive(Default)]
pub struct Joining {
    /// It has had the whole catalog since this process began.
    pub has_copied: AtomicBool,
    /// The version of partition 1's catalog that it has.
    pub copied_catalog: AtomicU64,
    /// The version of that catalog whose blocks, kills and halts it has.
    pub restrictions_version: AtomicU64,
    /// Partition 1 has accepted this process.
    pub has_linked: AtomicBool,
}

/// The links of this partition.
pub struct Links {
    connections: Receiver<Offer>,
    entrance: LinkEntrance,
    /// Until the gateway takes them.
    sockets: Option<LinkSockets>,
    /// In the order of the engine's links. A venue without partitions has none.
    peers: Vec<Peer>,
    health: Arc<Health>,
    /// The link that gives its commands first in the next batch.
    first: usize,
    own: Incarnation,
    joining: Arc<Joining>,
}

struct Peer {
    number: u8,
    carrier: Carrier,
    pipe: Option<FramePipe>,
    /// Connections that have arrived beside the current one. Their greetings decide which stays.
    rivals: VecDeque<Offer>,
    /// Why the last rival was rejected, so that its retries repeat no line.
    rival_error: Option<LinkError>,
    /// The state that was logged last, so that a retry repeats no line.
    reported: Option<Result<(), Failure>>,
    /// The halves of its limit that the queue has reached since it was last short.
    queue_halves: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Failure {
    Closed,
    Stalled,
    PeerStalled,
    Link(LinkError),
}

impl Links {
    /// Creates no link yet: the engine's state says which there are. The doorbells wake the
    /// threads of the engine and of the first gateway.
    pub fn new(
        engine: Doorbell,
        gateway: Doorbell,
        health: Arc<Health>,
        joining: Arc<Joining>,
    ) -> Self {
        let (offers, connections) = sync_channel(PARTITIONS_MAX.into());
        let (sockets, arrivals) = sync_channel(PARTITIONS_MAX.into());
        Self {
            connections,
            sockets: Some(LinkSockets::new(arrivals)),
            peers: Vec::new(),
            entrance: LinkEntrance { offers, sockets, engine, gateway, is_open: Arc::default() },
            health,
            first: 0,
            own: Incarnation::default(),
            joining,
        }
    }

    /// For the threads that make connections.
    pub fn entrance(&self) -> LinkEntrance {
        self.entrance.clone()
    }

    /// Accepts connections from now on, because this host leads. Returns the first gateway's part.
    pub fn open(&mut self, own: Incarnation) -> LinkSockets {
        self.own = own;
        self.entrance.is_open.store(true, Ordering::Release);
        self.sockets.take().expect("a process leads once")
    }

    /// Ends all connections for good, so that a shutdown gets no further commands.
    pub fn close(&mut self) {
        self.entrance.is_open.store(false, Ordering::Release);
        for peer in &mut self.peers {
            peer.pipe = None;
            peer.rivals.clear();
            peer.carrier.close();
        }
    }

    /// Takes the links down, because this partition has been unable to apply their entries.
    #[cold]
    pub fn on_stall(&mut self, engine: &Engine, now: u64) {
        for peer in self.peers.iter_mut().filter(|peer| peer.pipe.is_some()) {
            let told = peer.carrier.on_stall(engine, now);
            peer.report_change(Err(Failure::Stalled));
            peer.on_result(told.map_err(|_| Failure::Stalled));
        }
    }

    pub(crate) fn has_commands(&self) -> bool {
        self.peers.iter().any(|peer| peer.carrier.has_commands())
    }

    /// Takes new connections and frames. Returns the amount of work done.
    pub fn receive(&mut self, engine: &Engine, now: u64) -> usize {
        if links(engine).len() == 0 || !self.entrance.is_open.load(Ordering::Relaxed) {
            return 0;
        } else if links(engine).len() > self.peers.len() {
            self.add_peers(engine);
        }
        while let Ok(offer) = self.connections.try_recv() {
            self.connect(offer, now);
        }
        self.peers.iter_mut().map(|peer| peer.receive(engine, now)).sum()
    }

    /// Passes the frames that are due to the gateway.
    pub fn send(&mut self, engine: &Engine, now: u64) {
        for peer in &mut self.peers {
            peer.carrier.set_suspended(self.health.disk_is_low());
            peer.carrier.set_copied_catalog(self.joining.copied_catalog.load(Ordering::Acquire));
            let restrictions_version = self.joining.restrictions_version.load(Ordering::Acquire);
            peer.carrier.set_restrictions_version(restrictions_version);
            let sent = peer.send(engine, now);
            peer.on_result(sent);
            if peer.carrier.is_up() {
                self.joining.has_linked.store(true, Ordering::Relaxed);
            }
        }
        self.peers.iter_mut().zip(links(engine)).for_each(|(peer, link)| peer.watch_queue(&link));
    }

    #[cold]
    fn add_peers(&mut self, engine: &Engine) {
        populate::allocations_of(|| {
            self.peers.extend(
                links(engine).skip(self.peers.len()).map(|link| Peer::new(self.own, link.peer)),
            );
        });
    }

    #[cold]
    fn connect(&mut self, offer: Offer, now: u64) {
        let Some(peer) = self.peers.iter_mut().find(|peer| peer.number == offer.peer) else {
            return;
        };
        if peer.pipe.is_none() || offer.peer == 1 {
            // The dialer makes a connection to partition 1 only when the last has ended.
            peer.adopt(offer, now);
        } else {
            if peer.rivals.len() == RIVALS_MAX {
                peer.rivals.pop_front();
            }
            peer.rivals.push_back(offer);
        }
    }
}

impl Inputs for Links {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        if self.peers.is_empty() {
            return 0;
        }
        self.first = (self.first + 1) % self.peers.len();
        let (later, earlier) = self.peers.split_at_mut(self.first);
        earlier.iter_mut().chain(later).map(|peer| peer.carrier.take(batch)).sum()
    }
}

impl Peer {
    fn new(own: Incarnation, number: u8) -> Self {
        let carrier = Carrier::new(own, number, with_slack_ns(LINK_TIMEOUT_NS));
        Self {
            number,
            carrier,
            pipe: None,
            rivals: VecDeque::new(),
            rival_error: None,
            reported: None,
            queue_halves: 0,
        }
    }

    /// Makes a connection the current one.
    fn adopt(&mut self, offer: Offer, now: u64) {
        self.pipe = Some(offer.pipe);
        self.carrier.connect(now);
    }

    /// Gives the carrier the frames that have arrived. Returns the amount of work done.
    fn receive(&mut self, engine: &Engine, now: u64) -> usize {
        let mut done = 0;
        while let Some(pipe) = &mut self.pipe {
            let is_closed = pipe.is_closed();
            let result = match pipe.peek_frame() {
                Some(frame) => {
                    let taken = self.carrier.on_frame(engine, now, frame);
                    pipe.release_frame();
                    taken.map_err(Failure::Link)
                }
                None if is_closed => Err(Failure::Closed),
                None => break,
            };
            self.on_result(result);
            done += 1;
        }
        let is_decided =
            |rival: &Offer| rival.pipe.peek_frame().is_some() || rival.pipe.is_closed();
        if let Some(position) = self.rivals.iter().position(is_decided)
            && let Some(rival) = self.rivals.remove(position)
        {
            self.judge_rival(engine, now, rival);
            // The greeting of an adopted rival is taken before the next one is judged.
            done += 1 + self.receive(engine, now);
        }
        done
    }

    /// Adopts or closes the connection of a rival that has greeted or ended.
    #[cold]
    fn judge_rival(&mut self, engine: &Engine, now: u64, rival: Offer) {
        let Some(greeting) = rival.pipe.peek_frame() else { return };
        let Err(error) = self.carrier.check_rival(engine, greeting) else {
            return self.adopt(rival, now);
        };
        if self.rival_error.replace(error) != Some(error) {
            tracing::warn!(
                "link to partition {}: a second connection is rejected: {error}",
                self.number
            );
        }
    }

    fn send(&mut self, engine: &Engine, now: u64) -> Result<(), Failure> {
        let Some(pipe) = &mut self.pipe else { return Ok(()) };
        while let Some(frame) = pipe.begin_frame() {
            if !self.carrier.next_frame(engine, now, frame).map_err(Failure::Link)? {
                return Ok(());
            }
            pipe.send_frame();
        }
        self.carrier.check_timeout(now).map_err(Failure::Link)
    }

    /// Closes the connection after a failure, and logs each change once.
    fn on_result(&mut self, result: Result<(), Failure>) {
        if result.is_err() {
            self.pipe = None;
            self.carrier.close();
        } else if self.carrier.is_stalled() && self.reported == Some(Ok(())) {
            return self.report_change(Err(Failure::PeerStalled));
        } else if !self.carrier.is_up() {
            return;
        }
        self.report_change(result);
    }

    fn report_change(&mut self, result: Result<(), Failure>) {
        // The peer that rejects a greeting closes, sometimes before its own has arrived.
        let adds_nothing = result == Err(Failure::Closed)
            && matches!(self.reported, Some(Err(failure)) if failure != Failure::PeerStalled);
        if !adds_nothing && self.reported.replace(result) != Some(result) {
            self.report(result);
        }
    }

    /// Logs when the link's queue reaches half of its limit, reaches the limit, or has drained.
    fn watch_queue(&mut self, link: &LinkStatus) {
        let half = link.queue_bytes_max / 2;
        let is_longer = self.queue_halves < 2 && link.queue_bytes > half * (self.queue_halves + 1);
        if is_longer || self.queue_halves != 0 && link.queue_bytes < half / 2 {
            self.queue_halves = if is_longer { self.queue_halves + 1 } else { 0 };
            self.report_queue();
        }
    }

    #[cold]
    fn report_queue(&self) {
        let queue = format!("link to partition {}: the queue", self.number);
        match self.queue_halves {
            0 => tracing::info!("{queue} has drained"),
            1 => tracing::warn!("{queue} is half full; new orders that need it are rejected"),
            _ => tracing::warn!("{queue} has reached its limit, limits.link_queue_mib"),
        }
    }

    #[cold]
    fn report(&self, result: Result<(), Failure>) {
        let peer = self.number;
        match result {
            Ok(()) => tracing::info!("link to partition {peer}: up"),
            Err(Failure::Closed) => {
                tracing::warn!("link to partition {peer}: down: the peer has closed the connection")
            }
            Err(Failure::Stalled) => {
                tracing::warn!("link to partition {peer}: down: this partition has stalled")
            }
            Err(Failure::PeerStalled) => {
                tracing::warn!("link to partition {peer}: down: the peer has stalled")
            }
            Err(Failure::Link(error)) => tracing::warn!("link to partition {peer}: down: {error}"),
        }
    }
}
