//! Moves the entries of one link over a connection. It has no I/O, and no state that must survive.
//!
//! Each side greets with what it has applied, and the other resumes after that. A side confirms
//! only what it has applied, and greets only once it has applied everything from the previous
//! connection. So an entry stays queued until its effect is committed. A log that was set back fails
//! the greeting. Next: `frame.rs`, `stalls.rs`, `state/partitions/link.rs`, `rules/partitions/`.

use super::frame::{Definitions, ENTRY_BYTES_MAX, Frame, FrameHead, Introduction, VERSION};
use super::stalls::{Signal, Stall};
use super::turn::Inputs;
use crate::log::command::{CommandBuffer, Commands, append_slot, head};
use crate::log::packed_reports::append_packed;
use crate::log::{FIX_FOR_OLD_PEER, Rules};
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::incarnation::Incarnation;
use crate::state::partitions::link::{Link, Position, StalledLog, first_entries};
use crate::state::recovery::Causes;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, BooleanCode};
use std::fmt;
use zerocopy::IntoBytes;

/// A connection ends after this much silence, unless the driver chooses another time.
pub const LINK_TIMEOUT_NS: u64 = 1_000_000_000;
const HEARTBEAT_NS: u64 = 100_000_000;
/// Confirmations are sent and logged at this interval, which bounds their system calls and commits.
const CONFIRM_NS: u64 = 10_000_000;
/// Entries that may be unconfirmed. It bounds the peer's buffer, so the peer can always read.
const WINDOW_ENTRIES: u64 = 1024;
/// This many entries are confirmed and logged at once, so that a busy queue stays in the cache.
const CONFIRM_ENTRIES: u64 = WINDOW_ENTRIES / 4;
/// Longest time for which a returning link stays down for restrictions that its further partition
/// may lack. It then carries everything but new orders.
const RESTRICTIONS_WAIT_NS: u64 = 300_000_000;
/// Commands for one batch, as from a gateway's ring.
const TURN_COMMANDS_MAX: usize = 170;

const ENDED_BY_LINK: Causes = Causes::LINK.with(Causes::ISOLATED);

/// Why a connection must be closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkError {
    /// Nothing has arrived in time.
    Timeout,
    /// The peer has sent something that no partition of this version sends.
    Protocol,
    /// This partition has no link to the peer, or the peer is another one than expected.
    UnknownPartition,
    /// The peer has another `link_epoch`.
    Epoch,
    /// The peer's position is not in this queue.
    SetBack,
    /// The numbers of sessions or instruments mean different things.
    Definitions,
    /// Partition 1 could not relay the peer's reports.
    FirstIsBehind,
    /// The peer does not continue the log of the one that was linked last.
    Outdated,
    /// Another process of that partition is linked.
    Rival,
    /// The peer has rules under which no venue serves any more.
    OldRelease,
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Timeout => "the peer does not respond",
            Self::Protocol => "the peer has sent an invalid frame. Run the same version in both",
            Self::UnknownPartition => "one side does not know the other. See `operate drift`",
            Self::Epoch => "venue.link_epoch differs. See `operate drift`",
            Self::SetBack => {
                "a log has lost entries that the other side has seen. If it was restored or \
                 truncated, raise venue.link_epoch"
            }
            Self::Outdated => {
                "the peer is an old copy or a former leader of its partition. If its log was \
                 restored or truncated, raise venue.link_epoch"
            }
            Self::OldRelease => {
                return write!(f, "the peer runs a release before 0.8.0; {FIX_FOR_OLD_PEER}");
            }
            Self::Rival => "another process of that partition is linked",
            Self::Definitions => "sessions or instruments differ. See `operate drift`",
            Self::FirstIsBehind => {
                "partition 1 lacks sessions or instruments of its peer. See `operate drift`"
            }
        })
    }
}

/// One end of a link. It lives as long as its partition leads.
pub struct Carrier {
    peer: u8,
    own: Incarnation,
    /// The version of partition 1's catalog that this partition has copied.
    copied_catalog: u64,
    /// The version of that catalog whose restrictions it has.
    restrictions_version: u64,
    timeout_ns: u64,
    connection: Option<Connection>,
    /// Commands for the log, from `taken_bytes` on.
    inbound: Vec<u8>,
    taken_bytes: usize,
    /// The last `LinkState` for the log; `None`: there was none.
    logged: Option<j::LinkState>,
    logged_ns: u64,
    is_suspended: bool,
    /// It has halted its partition for a log that was set back. The operator may have reopened it.
    has_halted: bool,
}

struct Connection {
    /// The sender of the last frame.
    sender: j::LinkPeer,
    is_sender_logged: bool,
    /// The version of the peer's catalog when it greeted.
    catalog: u64,
    /// No new order may pass until this partition has the restrictions of this version.
    required_restrictions: u64,
    /// When the peer's greeting arrived.
    greeted_ns: u64,
    /// This side has accepted that greeting.
    has_accepted: bool,
    /// The version of this side's catalog in its last frame.
    sent_catalog: u64,
    /// The ends of these causes are on their way into the log.
    ended: Causes,
    /// By the peer's last frame.
    is_peer_recovering: bool,
    /// By this side's last frame.
    is_recovering: bool,
    received_ns: u64,
    sent_ns: u64,
    /// `None` until this side has greeted.
    own: Option<FrameHead>,
    /// The head of the last frame; `None` until the peer has greeted.
    peer_head: Option<FrameHead>,
    /// The peer has accepted the greeting.
    is_up: bool,
    /// Number of the last entry that was sent.
    sent_entries: u64,
    /// Offset of the next entry in the queue.
    sent_offset: u64,
    /// Number of the last entry that has arrived.
    arrived: u64,
    /// The entries that the peer had queued when it greeted.
    delayed: u64,
    /// The peer's definitions that were compared last.
    compared: Option<Definitions>,
    stall: Option<Stall>,
}

impl Carrier {
    /// Creates a carrier that has no connection yet.
    pub fn new(own: Incarnation, peer: u8, timeout_ns: u64) -> Self {
        let inbound = Vec::with_capacity(4 * ENTRY_BYTES_MAX);
        Self {
            peer,
            timeout_ns,
            own,
            copied_catalog: 0,
            restrictions_version: 0,
            connection: None,
            inbound,
            taken_bytes: 0,
            logged: None,
            logged_ns: 0,
            has_halted: false,
            is_suspended: false,
        }
    }

    /// Ends the previous connection, and begins a new one.
    pub fn connect(&mut self, now: u64) {
        self.close();
        self.connection = Some(Connection::new(now));
    }

    /// Checks whether the sender of a greeting on a second connection may replace the current peer.
    ///
    /// # Errors
    /// The caller must close the second connection.
    pub fn check_rival(&self, engine: &Engine, greeting: &[u8]) -> Result<(), LinkError> {
        let greeting = Frame::parse(greeting).ok_or(LinkError::Protocol)?;
        let link = check_peer(engine, self.peer, greeting.head)?;
        compare_definitions(engine, greeting.head.definitions)?;
        check_greeting(engine, link, &greeting)?;
        let linked =
            self.connection.as_ref().and_then(|connection| Incarnation::of(&connection.sender));
        let Some(linked) = linked else { return Ok(()) };
        match Incarnation::of(&greeting.sender()) {
            Some(rival) if rival.supersedes(linked) => Ok(()),
            _ => Err(LinkError::Rival),
        }
    }

    /// Notes the version of partition 1's catalog that this partition has copied.
    pub fn set_copied_catalog(&mut self, version: u64) {
        self.copied_catalog = version;
    }

    /// Notes the version of that catalog whose restrictions this partition has.
    pub fn set_restrictions_version(&mut self, version: u64) {
        self.restrictions_version = version;
    }

    /// Drops the connection, and logs that the link is down.
    pub fn close(&mut self) {
        if self.is_stalled() {
            self.log_stall(None);
        }
        self.connection = None;
        self.log_down();
    }

    /// Takes the link down, because this partition's log has not committed for the link's timeout.
    /// Called in each turn while that lasts.
    ///
    /// # Errors
    /// The caller must close the connection: the stall is an outage, or the peer cannot be told.
    #[doc(hidden)]
    pub fn on_stall(&mut self, engine: &Engine, now: u64) -> Result<(), LinkError> {
        self.check_timeout(now)?;
        let Some(connection) = &self.connection else { return Ok(()) };
        let rules = engine.rules.min(Rules::new(connection.sender.rules.get()));
        if connection.is_up && rules.announces_stalls() {
            self.begin_stall(StalledLog::Own, now + engine.recovery.outage_ns());
        }
        // The stall began one timeout before it was noticed. The same time remains for the
        // greetings.
        match self.connection.as_ref().and_then(|connection| connection.stall) {
            Some(stall) if now + LINK_TIMEOUT_NS < stall.deadline => Ok(()),
            _ => Err(LinkError::Timeout),
        }
    }

    /// Whether the link is down because the log of either side has stalled.
    #[doc(hidden)]
    pub fn is_stalled(&self) -> bool {
        self.connection.as_ref().is_some_and(|connection| connection.stall.is_some())
    }

    /// Returns the connection to its state before the greetings.
    fn begin_stall(&mut self, log: StalledLog, deadline: u64) {
        let Some(before) = self.connection.take() else { return };
        self.connection = Some(Connection {
            sender: before.sender,
            stall: Some(Stall::new(log, deadline)),
            ..Connection::new(before.received_ns)
        });
        if before.is_up {
            self.log_stall(Some(log));
        }
        self.log_down();
    }

    /// Takes a signal, or drops a frame from before a stall. `false`: the frame is neither.
    fn take_frame_of_stall(&mut self, engine: &Engine, now: u64, frame: &[u8]) -> bool {
        let Some(connection) = &mut self.connection else { return false };
        let signal = if engine.rules.announces_stalls() { Signal::parse(frame) } else { None };
        match (&mut connection.stall, signal) {
            (Some(stall), _) if stall.awaits_restart => {
                stall.awaits_restart = signal != Some(Signal::Restart);
            }
            (_, Some(Signal::Restart)) => {
                self.begin_stall(StalledLog::OfPeer, now + engine.recovery.outage_ns());
            }
            (_, Some(Signal::KeepAlive)) => {}
            (_, None) => return false,
        }
        true
    }

    /// Only a further partition cancels orders when its link is lost.
    fn log_stall(&mut self, log: Option<StalledLog>) {
        if self.peer == FIRST {
            let stall = j::LinkStall {
                is_stalled: BooleanCode(log.is_some().into()),
                is_own: BooleanCode((log == Some(StalledLog::Own)).into()),
                ..Message::ZERO
            };
            append_slot(&stall, &mut self.inbound);
        }
    }

    fn log_down(&mut self) {
        if let Some(last) = self.logged.filter(|last| last.is_up == Boolean::True.into()) {
            let number = (last.number.get() + 1).into();
            self.log_state(j::LinkState { number, is_up: Boolean::False.into(), ..last });
        }
    }

    /// Whether both sides have accepted the connection.
    pub fn is_up(&self) -> bool {
        self.connection.as_ref().is_some_and(|connection| connection.is_up)
    }

    /// Notifies the peer whether this partition takes no new orders.
    pub fn set_suspended(&mut self, is_suspended: bool) {
        self.is_suspended = is_suspended;
    }

    /// Whether commands wait for the log.
    pub fn has_commands(&self) -> bool {
        self.taken_bytes < self.inbound.len()
    }

    /// Takes a frame of the peer.
    ///
    /// # Errors
    /// The caller must close the connection.
    pub fn on_frame(&mut self, engine: &Engine, now: u64, frame: &[u8]) -> Result<(), LinkError> {
        // After a pause of this process, the frame may be as old as the pause.
        self.check_timeout(now)?;
        if let Some(connection) = &mut self.connection {
            connection.received_ns = now;
        }
        if self.take_frame_of_stall(engine, now, frame) {
            return Ok(());
        }
        let Some(connection) = &mut self.connection else { return Ok(()) };

        // 1. Check the peer and its definitions.
        let frame = Frame::parse(frame).ok_or(LinkError::Protocol)?;
        let Frame { head: peer_head, entries, .. } = frame;
        let link = check_peer(engine, self.peer, peer_head)?;
        let counts = [peer_head.definitions.sessions, peer_head.definitions.instruments];
        if connection.compared != Some(peer_head.definitions) {
            compare_definitions(engine, peer_head.definitions)?;
            let own = [engine.sessions.len(), engine.instruments.len()];
            let has_all =
                counts.iter().zip(own).all(|(peer_count, own)| peer_count.get() as usize <= own);
            connection.compared = has_all.then_some(peer_head.definitions);
        }
        connection.is_peer_recovering = frame.introduction.is_recovering != 0;
        if connection.sender != frame.sender() {
            connection.sender = frame.sender();
            connection.is_sender_logged = false;
        }

        // Once the link is up, partition 1 acknowledges a restriction only when it is here.
        if self.peer == FIRST && !connection.has_accepted {
            connection.required_restrictions = frame.introduction.catalog.get();
        }

        // 2. The first frame is the greeting, which says where to resume.
        let Some(before) = connection.peer_head.replace(*peer_head) else {
            // This log lacks its own reports, so orders that have ended may be open again.
            let is_set_back = peer_head.received.get() > link.queued;
            if is_set_back
                && engine.rules.has_recovery()
                && !std::mem::replace(&mut self.has_halted, true)
            {
                append_slot(&Causes::OPERATOR.begin(), &mut self.inbound);
            }
            connection.sent_entries = peer_head.received.get();
            connection.sent_offset = check_greeting(engine, link, &frame)?;
            connection.catalog = frame.introduction.catalog.get();
            connection.delayed = peer_head.queued.get();
            connection.greeted_ns = now;
            return Ok(());
        };

        // 3. A later frame confirms only what was sent, and continues the peer's entries.
        let is_possible =
            (before.received.get()..=connection.sent_entries).contains(&peer_head.received.get());
        if connection.own.is_none() || !is_possible {
            return Err(LinkError::Protocol);
        }
        let mut delayed_bytes = 0;
        for head in Commands::new(entries).filter_map(head) {
            connection.arrived += 1;
            if connection.arrived <= connection.delayed {
                delayed_bytes += usize::from(head.length.get());
            }
            if head.link_entry_number() != connection.arrived as u32
                || head.session.get() > counts[0].get()
                || connection.arrived > link.received.count + WINDOW_ENTRIES
            {
                return Err(LinkError::Protocol);
            }
        }
        if engine.rules.fences_links() && !std::mem::replace(&mut connection.is_sender_logged, true)
        {
            append_slot(&connection.sender, &mut self.inbound);
        }
        if !std::mem::replace(&mut connection.is_up, true) {
            connection.stall = None;
            self.log_confirmation(link, now, peer_head);
        }

        // 4. A recovery ends between the entries that have waited and the new ones.
        let (delayed, new) = entries.split_at(delayed_bytes);
        self.log_entries(engine, delayed);
        self.end_recovery_if_caught_up(engine);
        self.log_entries(engine, new);
        Ok(())
    }

    fn log_entries(&mut self, engine: &Engine, entries: &[u8]) {
        if self.peer != FIRST && engine.rules.packs_link_reports() {
            append_packed(entries, &mut self.inbound);
        } else {
            self.inbound.extend_from_slice(entries);
        }
    }

    /// Checks that the peer is not silent.
    ///
    /// # Errors
    /// The caller must close the connection.
    pub fn check_timeout(&self, now: u64) -> Result<(), LinkError> {
        match &self.connection {
            Some(connection) if now > connection.received_ns + self.timeout_ns => {
                Err(LinkError::Timeout)
            }
            Some(Connection { stall: Some(stall), .. }) if now > stall.deadline => {
                Err(LinkError::Timeout)
            }
            _ => Ok(()),
        }
    }

    /// Ends the cause `LINK`, once this partition has all cancels, kills and halts that have
    /// waited. `ISOLATED` also needs partition 1 to have reopened.
    fn end_recovery_if_caught_up(&mut self, engine: &Engine) {
        if engine.recovery.causes.has(ENDED_BY_LINK)
            && let Some(connection) = &mut self.connection
            && connection.is_up
            && connection.arrived >= connection.delayed
            && self.copied_catalog >= connection.catalog
        {
            let over = if connection.is_peer_recovering { Causes::LINK } else { ENDED_BY_LINK };
            let ending = engine.recovery.causes.among(over).without(connection.ended);
            if ending != Causes::NONE {
                connection.ended = connection.ended.with(ending);
                append_slot(&ending.end(), &mut self.inbound);
            }
        }
    }

    /// Replaces `frame` by the next one for the peer. `false`: none is due.
    ///
    /// # Errors
    /// The caller must close the connection.
    pub fn next_frame(
        &mut self,
        engine: &Engine,
        now: u64,
        frame: &mut Vec<u8>,
    ) -> Result<bool, LinkError> {
        self.check_timeout(now)?;
        self.end_recovery_if_caught_up(engine);
        let Some(connection) = &mut self.connection else { return Ok(false) };
        if let Some(stall) = &mut connection.stall
            && let Some(signal) = stall.take_signal(now, HEARTBEAT_NS)
        {
            frame.clear();
            frame.push(signal as u8);
            return Ok(true);
        }
        let link = engine.partitions.link(self.peer).ok_or(LinkError::UnknownPartition)?;
        let awaits_catalog =
            engine.recovery.causes.has(ENDED_BY_LINK) && self.copied_catalog < connection.catalog;
        if self.restrictions_version.max(self.copied_catalog) >= connection.required_restrictions {
            connection.required_restrictions = 0;
        }
        let lacks_restrictions = connection.required_restrictions != 0;
        let is_suspended = self.is_suspended || lacks_restrictions;
        let mut entries: &[u8] = &[];
        match (connection.own, connection.peer_head) {
            // The greeting waits until everything from the previous connection is applied.
            (None, _) if self.logged.is_some_and(|state| state.number.get() != link.last_state) => {
                return Ok(false);
            }
            (None, _) if engine.recovery.holds_timers => return Ok(false),
            // Partition 1 greets last, so that all cancels of the stall count as delayed.
            (None, None) if connection.stall.is_some() && self.peer != FIRST => return Ok(false),
            (None, _) => connection.arrived = link.received.count,
            (Some(_), None) => return Ok(false),
            // Partition 1 passes on no new order until its greeting is accepted.
            (Some(_), Some(_)) if awaits_catalog => return Ok(false),
            (Some(_), Some(_))
                if lacks_restrictions && now < connection.greeted_ns + RESTRICTIONS_WAIT_NS =>
            {
                return Ok(false);
            }
            (Some(own), Some(peer_head)) => {
                if own.epoch.get() != engine.partitions.epoch {
                    return Err(LinkError::Epoch);
                }
                entries = connection.take_entries(link, peer_head.received.get());
                let unconfirmed = link.received.count - own.received.get();
                let has_news = own.is_suspended != u8::from(is_suspended)
                    || !connection.is_up
                        && connection.sent_catalog != engine.admin.catalog.version()
                    || connection.is_recovering != engine.recovery.is_active()
                    || own.definitions.sessions.get() as usize != engine.sessions.len()
                    || own.definitions.instruments.get() as usize != engine.instruments.len();
                let interval_ns = match unconfirmed {
                    _ if connection.sent_ns == 0 || has_news => 0,
                    0 => HEARTBEAT_NS,
                    1..CONFIRM_ENTRIES => CONFIRM_NS,
                    _ => 0,
                };
                if entries.is_empty() && now < connection.sent_ns + interval_ns {
                    self.log_confirmation_if_due(link, now);
                    return Ok(false);
                }
            }
        }
        let ends_own_stall = connection.own.is_none() && connection.stall.is_some();
        // The frame after the greeting accepts that of the peer, and is due at once.
        connection.sent_ns = if connection.own.is_some() { now } else { 0 };
        connection.has_accepted = connection.own.is_some();
        connection.sent_catalog = engine.admin.catalog.version();
        connection.is_recovering = engine.recovery.is_active();
        let own = head_for(engine, link, connection.own.map(|own| own.definitions));
        let own = connection.own.insert(FrameHead { is_suspended: is_suspended.into(), ..own });
        frame.clear();
        frame.extend_from_slice(own.as_bytes());
        frame.extend_from_slice(Introduction::new(self.own, engine).as_bytes());
        frame.extend_from_slice(entries);
        if ends_own_stall && link.stall == Some(StalledLog::Own) {
            // If the link stays down now, partition 1 has stalled too.
            self.log_stall(Some(StalledLog::OfPeer));
        }
        Ok(true)
    }

    fn log_confirmation_if_due(&mut self, link: &Link, now: u64) {
        let peer_head = self
            .connection
            .as_ref()
            .filter(|connection| connection.is_up)
            .and_then(|connection| connection.peer_head);
        if let Some((peer_head, logged)) = peer_head.zip(self.logged)
            && (j::LinkState { number: logged.number, ..self.state_after(&peer_head) }) != logged
            && (now >= self.logged_ns + CONFIRM_NS
                || peer_head.received.get() >= logged.acked.get() + CONFIRM_ENTRIES)
        {
            self.log_confirmation(link, now, &peer_head);
        }
    }

    fn log_confirmation(&mut self, link: &Link, now: u64, peer_head: &FrameHead) {
        self.logged_ns = now;
        let number = (self.logged.map_or(link.last_state, |state| state.number.get()) + 1).into();
        self.log_state(j::LinkState { number, ..self.state_after(peer_head) });
    }

    fn state_after(&self, peer_head: &FrameHead) -> j::LinkState {
        j::LinkState {
            acked: peer_head.received,
            acked_chain: peer_head.chain,
            epoch: peer_head.epoch,
            peer: self.peer,
            is_up: Boolean::True.into(),
            is_suspended: BooleanCode(peer_head.is_suspended),
            sessions: peer_head.definitions.sessions,
            instruments: peer_head.definitions.instruments,
            delayed: self.connection.as_ref().map_or(0, |connection| connection.delayed).into(),
            ..j::LinkState::ZERO
        }
    }

    fn log_state(&mut self, state: j::LinkState) {
        append_slot(&state, &mut self.inbound);
        self.logged = Some(state);
    }
}

impl Inputs for Carrier {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let commands = Commands::new(&self.inbound[self.taken_bytes..]).take(TURN_COMMANDS_MAX);
        let taken = commands.take_while(|command| batch.push_slot(command));
        let (count, bytes) = taken.fold((0, 0), |(count, bytes), it| (count + 1, bytes + it.len()));
        self.taken_bytes += bytes;
        if bytes != 0 && 2 * self.taken_bytes >= self.inbound.len() {
            self.inbound.drain(..std::mem::take(&mut self.taken_bytes));
        }
        count
    }
}

impl Connection {
    fn new(now: u64) -> Self {
        Self {
            sender: j::LinkPeer::ZERO,
            is_sender_logged: false,
            catalog: 0,
            required_restrictions: 0,
            greeted_ns: now,
            has_accepted: false,
            sent_catalog: 0,
            ended: Causes::NONE,
            is_peer_recovering: false,
            is_recovering: false,
            received_ns: now,
            sent_ns: now,
            own: None,
            peer_head: None,
            is_up: false,
            sent_entries: 0,
            sent_offset: 0,
            arrived: 0,
            delayed: 0,
            compared: None,
            stall: None,
        }
    }

    /// The next entries that fit the window and a frame.
    fn take_entries<'a>(&mut self, link: &'a Link, confirmed: u64) -> &'a [u8] {
        let waiting = link.entries_from(self.sent_offset);
        let room = (confirmed + WINDOW_ENTRIES).saturating_sub(self.sent_entries);
        let (count, bytes) = first_entries(waiting, room, ENTRY_BYTES_MAX);
        self.sent_entries += count;
        self.sent_offset += bytes as u64;
        &waiting[..bytes]
    }
}

/// Checks that the peer continues the link. Returns the offset in the queue at which it resumes.
fn check_greeting(engine: &Engine, link: &Link, greeting: &Frame<'_>) -> Result<u64, LinkError> {
    if !greeting.entries.is_empty() {
        return Err(LinkError::Protocol);
    }
    if engine.rules.are_served() && !Rules::new(greeting.sender().rules.get()).are_served() {
        return Err(LinkError::OldRelease);
    }
    let position =
        Position { count: greeting.head.received.get(), chain: greeting.head.chain.get() };
    let offset = link.offset_after(position).ok_or(LinkError::SetBack)?;
    if greeting.head.queued.get() < link.received.count {
        return Err(LinkError::SetBack);
    }
    let is_current = match (Incarnation::of(&greeting.sender()), Incarnation::of(&link.last_peer)) {
        (_, None) => true,
        (Some(sender), Some(last)) => sender.continues(last),
        (None, Some(_)) => false,
    };
    if is_current { Ok(offset) } else { Err(LinkError::Outdated) }
}

fn check_peer<'a>(
    engine: &'a Engine,
    peer: u8,
    peer_head: &FrameHead,
) -> Result<&'a Link, LinkError> {
    let partitions = &engine.partitions;
    match partitions.link(peer) {
        Some(link) if (peer_head.sender, peer_head.receiver) == (peer, partitions.number) => {
            (peer_head.epoch.get() == partitions.epoch).then_some(link).ok_or(LinkError::Epoch)
        }
        _ => Err(LinkError::UnknownPartition),
    }
}

/// Compares the peer's definitions with this side's first ones, if this side has at least as many.
fn compare_definitions(engine: &Engine, of_peer: Definitions) -> Result<(), LinkError> {
    let [sessions, instruments] =
        [of_peer.sessions, of_peer.instruments].map(|count| count.get() as usize);
    if sessions > engine.sessions.len() || instruments > engine.instruments.len() {
        let is_first = engine.partitions.number == FIRST;
        return if is_first { Err(LinkError::FirstIsBehind) } else { Ok(()) };
    }
    let is_same =
        engine.hash_definitions(sessions, instruments) == of_peer.hashes.map(|hash| hash.get());
    is_same.then_some(()).ok_or(LinkError::Definitions)
}

/// The head of the next frame. `known` saves hashing the definitions again.
fn head_for(engine: &Engine, link: &Link, known: Option<Definitions>) -> FrameHead {
    let sessions = engine.sessions.len();
    let instruments = engine.instruments.len();
    let counts = ((sessions as u32).into(), (instruments as u32).into());
    let definitions = known
        .filter(|cached| (cached.sessions, cached.instruments) == counts)
        .unwrap_or_else(|| {
            let hashes = engine.hash_definitions(sessions, instruments).map(Into::into);
            Definitions { sessions: counts.0, instruments: counts.1, hashes }
        });
    FrameHead {
        version: VERSION,
        sender: engine.partitions.number,
        receiver: link.peer,
        is_suspended: 0,
        epoch: engine.partitions.epoch.into(),
        received: link.received.count.into(),
        chain: link.received.chain.into(),
        queued: link.queued.into(),
        definitions,
    }
}
