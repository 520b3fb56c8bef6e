//! One market data client: its session, its subscriptions, and the sending of what is due while its
//! connection has room.

use crate::admission::{PendingLogon, Shown};
use crate::fix_market_data::books::{Books, Hold};
use crate::fix_market_data::messages::{
    self, ENTRY_BYTES_MAX, Entry, FRAME_BYTES_MAX, ListHead, REPLY_BYTES_MAX,
};
use crate::fix_market_data::requests::{ELSEWHERE, Subscriptions, UpdateKind};
use crate::fix_market_data::session::{Rules, Session};
use crate::fix_market_data::streams::{Due, MESSAGE_ENTRIES_MAX, levels_in};
use crate::message_log::Tap;
use crate::reference::Grant;
use codecs::fix::outbound::description::Entry as InstrumentEntry;
use net::{ConnId, StreamTransport};
use std::collections::{HashMap, HashSet};
use std::net::IpAddr;

/// Messages sent to one client before the thread serves other clients and the feed.
const TURN_MESSAGES_MAX: usize = 4;
/// Instruments in one SecurityList (y).
const LIST_MAX: usize = 50;
/// Room after which a list takes no further instrument.
const LIST_BYTES: usize = FRAME_BYTES_MAX + LIST_MAX * ENTRY_BYTES_MAX;

/// A connected client; see the top of this file.
pub(super) struct Client {
    pub(super) id: ConnId,
    pub(super) address: IpAddr,
    pub(super) session: Session,
    pub(super) subscriptions: Subscriptions,
    /// The secret was correct.
    pub(super) may_enter: bool,
    /// The access against which its secret was checked.
    grant: Option<Grant>,
    /// The connection has unread bytes.
    pub(super) readable: bool,
    /// The client has closed its side of the connection.
    pub(super) has_peer_closed: bool,
    /// Garbled bytes in a row.
    pub(super) garbage_bytes: usize,
    /// Since when messages are due but the connection has no room.
    blocked_since: Option<u64>,
    /// A message is due, or may be.
    pending: bool,
    /// Version of the books up to which the client was served.
    version: u64,
    /// Time at which the next message becomes due.
    next_due_at: u64,
    /// The subscription that is served next.
    turn: usize,
}

/// Everything that sending needs.
pub(super) struct Sending<'a> {
    pub(super) now: u64,
    pub(super) rules: &'a Rules<'a>,
    pub(super) books: &'a Books,
    pub(super) currencies: &'a HashMap<Vec<u8>, String>,
    pub(super) specifications: &'a codecs::directory::Specifications,
    pub(super) elsewhere: &'a [(String, String)],
    pub(super) transport: &'a mut dyn StreamTransport,
    pub(super) entries: &'a mut Vec<Entry>,
    pub(super) message_log: &'a mut Tap,
}

/// Result of trying to send one message.
enum Progress {
    /// The message was sent.
    Sent,
    /// No message was due.
    Nothing,
    /// The connection has no room.
    NoRoom,
}

impl Client {
    pub(super) fn expire_intervals(&mut self) {
        self.next_due_at = 0;
        let streams = self
            .subscriptions
            .subscriptions
            .iter_mut()
            .flat_map(|subscription| &mut subscription.streams);
        streams.for_each(|stream| stream.expire_interval());
    }

    pub(super) fn new(id: ConnId, address: IpAddr, session: Session) -> Self {
        Self {
            id,
            address,
            session,
            subscriptions: Subscriptions::default(),
            may_enter: false,
            grant: None,
            readable: false,
            has_peer_closed: false,
            garbage_bytes: 0,
            blocked_since: None,
            pending: false,
            version: 0,
            next_due_at: u64::MAX,
            turn: 0,
        }
    }

    /// Records that the client's secret is right.
    pub(super) fn on_granted(&mut self, grant: Grant) {
        if grant.access().venue_tags {
            self.session.enable_venue_tags();
        }
        self.may_enter = true;
        self.grant = Some(grant);
    }

    /// Whether the operator has disconnected the session, or changed or removed its access.
    pub(super) fn is_ended_by_operator(&self) -> bool {
        self.grant.as_ref().is_some_and(|grant| grant.is_revoked() || grant.is_disconnected())
    }

    /// A client with a correct secret no longer counts as pending: it waits for the venue.
    pub(super) fn as_pending_logon(&self) -> Option<PendingLogon> {
        let (deadline, is_checked) = self.session.as_pending_logon()?;
        if self.may_enter {
            return None;
        }
        let shown = if is_checked { Shown::Secret } else { Shown::Nothing };
        Some(PendingLogon { conn: self.id, address: self.address, shown, deadline })
    }

    /// Notes that the client has sent a request.
    pub(super) fn mark_pending(&mut self) {
        self.pending = true;
    }

    /// Notes that the connection has room again.
    pub(super) fn mark_unblocked(&mut self) {
        self.blocked_since = None;
    }

    /// Notes that the connection has no room for a message that is due.
    pub(super) fn mark_blocked(&mut self, now: u64) {
        self.blocked_since.get_or_insert(now);
    }

    /// Whether the client has read nothing for `slow_ns`.
    pub(super) fn is_slow(&self, now: u64, slow_ns: u64) -> bool {
        self.blocked_since.is_some_and(|since| now.saturating_sub(since) > slow_ns)
    }

    /// The positions from which the client's subscriptions of trades still need changes.
    pub(super) fn holds(&self) -> impl Iterator<Item = Hold> {
        let is_blocked = self.blocked_since.is_some();
        self.subscriptions.subscriptions.iter().flat_map(move |subscription| {
            subscription
                .streams
                .iter()
                .filter_map(move |stream| stream.hold(&subscription.wants, is_blocked))
        })
    }

    /// Sends what is due while there is room. Returns the number of messages.
    pub(super) fn send_due(&mut self, mut sending: Sending<'_>) -> usize {
        let version = sending.books.version();
        let due = self.pending || self.version != version || sending.now >= self.next_due_at;
        // Books in the middle of an event are not sent; the rest of the event follows.
        if !due || !sending.books.is_between_events() || self.blocked_since.is_some() {
            return 0;
        }
        self.pending = false;
        self.next_due_at = u64::MAX;
        let mut sent_count = 0;
        while sent_count < TURN_MESSAGES_MAX {
            match self.send_next(&mut sending) {
                Progress::Sent => sent_count += 1,
                Progress::Nothing => {
                    self.version = version;
                    return sent_count;
                }
                Progress::NoRoom => {
                    self.mark_blocked(sending.now);
                    break;
                }
            }
        }
        self.pending = true;
        sent_count
    }

    fn send_next(&mut self, sending: &mut Sending<'_>) -> Progress {
        if !self.subscriptions.lists.is_empty() {
            return self.send_list(sending);
        }
        for index in 0..self.subscriptions.watches.len() {
            match self.send_watch(index, sending) {
                Progress::Nothing => {}
                progress => return progress,
            }
        }
        for _ in 0..self.subscriptions.subscriptions.len() {
            // Rotation, so that a subscription with constant changes does not starve the others.
            self.turn = (self.turn + 1) % self.subscriptions.subscriptions.len();
            match self.send_subscription(self.turn, sending) {
                Progress::Nothing => {}
                progress => return progress,
            }
        }
        Progress::Nothing
    }

    /// Sends the next fragment of the oldest SecurityList (y).
    fn send_list(&mut self, sending: &mut Sending<'_>) -> Progress {
        let Some(list) = self.subscriptions.lists.front_mut() else { return Progress::Nothing };
        let before = list.sent_up_to;
        let wanted = |number: u32| list.only.is_none_or(|only| only == number) && number > before;
        let mut rest = sending.books.iter().filter(|(number, _)| wanted(*number)).peekable();
        let symbols = sending.books.iter().map(|(_, listed)| listed.symbol());
        let here =
            HashSet::<&[u8]>::from_iter(symbols.take_while(|_| !sending.elsewhere.is_empty()));
        let others =
            (ELSEWHERE..).zip(sending.elsewhere).filter(|(_, it)| !here.contains(it.0.as_bytes()));
        let count = sending.books.len() + others.clone().count();
        let mut others = others.filter(|(number, _)| wanted(*number)).peekable();

        // The instruments of this gateway's books come first, and then those that trade elsewhere.
        let mut part = Vec::with_capacity(LIST_MAX);
        let mut sent_up_to = list.sent_up_to;
        let mut room = FRAME_BYTES_MAX;
        let has_details = self.session.detailed_lists.contains(&list.response);
        while part.len() < LIST_MAX
            && room < LIST_BYTES
            && let Some((number, listed)) = rest.next()
        {
            let currency = sending.currencies.get(listed.symbol());
            let specification = sending.specifications.get(listed.symbol());
            let entry = InstrumentEntry {
                expires_at: specification.map_or(0, |specification| specification.expires_at),
                description: sending.books.description(listed),
                has_details,
                version: self.session.version,
                ..messages::entry_of(listed, currency.map_or(b"", |currency| currency.as_bytes()))
            };
            let is_plain = !has_details
                && entry.description.is_none_or(|description| description.bands().is_empty());
            room += if is_plain { ENTRY_BYTES_MAX } else { entry.bytes_max() };
            part.push(entry);
            sent_up_to = number;
        }
        let mut elsewhere = Vec::new();
        for (number, other) in
            others.by_ref().take(if rest.peek().is_none() { LIST_MAX - part.len() } else { 0 })
        {
            elsewhere.push(other);
            sent_up_to = number;
        }
        let is_last = rest.peek().is_none() && others.peek().is_none();
        let total = match list.only {
            Some(_) => (part.len() + elsewhere.len()) as u64,
            None => count as u64,
        };
        let result = if total == 0 { 2 } else { 0 };
        let head = ListHead { req_id: &list.id, response: list.response, result, total, is_last };
        room += elsewhere.len() * ENTRY_BYTES_MAX;
        let Some(buffer) = sending.transport.reserve(self.id, room) else {
            return Progress::NoRoom;
        };
        let envelope = self.session.envelope(sending.now, self.session.next_out(), sending.rules);
        let written = messages::described_list(&envelope, &head, &part, &elsewhere, buffer);
        let written = translate_and_log(&self.session, written, buffer, sending.message_log);
        list.sent_up_to = sent_up_to;
        if is_last {
            self.session.detailed_lists.retain(|response| *response != list.response);
            self.subscriptions.lists.pop_front();
        }
        self.commit(written, sending)
    }

    /// Sends the status of a watched instrument, if it has changed.
    fn send_watch(&mut self, index: usize, sending: &mut Sending<'_>) -> Progress {
        let Some(watch) = self.subscriptions.watches.get_mut(index) else {
            return Progress::Nothing;
        };
        let Some(listed) = sending.books.get(watch.instrument) else { return Progress::Nothing };
        let count = listed.status().count;
        if watch.sent_count == Some(count) {
            return Progress::Nothing;
        }
        let unsolicited = watch.sent_count.is_some();
        let Some(buffer) = sending.transport.reserve(self.id, REPLY_BYTES_MAX) else {
            return Progress::NoRoom;
        };
        let envelope = self.session.envelope(sending.now, self.session.next_out(), sending.rules);
        let id = &watch.id;
        let symbol = listed.symbol();
        let written = match watch.answers {
            UpdateKind::Security => messages::security_status(
                &envelope,
                id,
                symbol,
                Some(listed),
                unsolicited,
                b"",
                buffer,
            ),
            UpdateKind::Session => {
                let about = messages::Session::Of(listed);
                messages::session_status(&envelope, id, symbol, about, unsolicited, buffer)
            }
        };
        let written = translate_and_log(&self.session, written, buffer, sending.message_log);
        watch.sent_count = Some(count);
        if watch.once {
            self.subscriptions.watches.remove(index);
        }
        self.commit(written, sending)
    }

    /// Sends the next message of one of a subscription's streams.
    fn send_subscription(&mut self, index: usize, sending: &mut Sending<'_>) -> Progress {
        let Some(subscription) = self.subscriptions.subscriptions.get_mut(index) else {
            return Progress::Nothing;
        };
        let wants = subscription.wants;
        let now = sending.now;
        let mut sent = None;
        let streams = subscription.streams.len();
        for offset in 1..=streams {
            // Rotation, as for subscriptions: starts after the stream that was served last.
            let number = (subscription.turn + offset) % streams;
            let Some(stream) = subscription.streams.get_mut(number) else { continue };
            let Some(listed) = sending.books.get(stream.instrument) else { continue };
            if !sending.books.is_between_events_of(listed) {
                continue;
            }
            let Some(book) = sending.books.orders(stream.instrument) else { continue };
            let (due, progress) = stream.next(now, listed, book, &wants, sending.entries);
            if matches!(due, Due::Snapshot | Due::Increment(..)) {
                let entries = sending.entries.len().min(MESSAGE_ENTRIES_MAX);
                let room = FRAME_BYTES_MAX + entries * ENTRY_BYTES_MAX;
                let Some(buffer) = sending.transport.reserve(self.id, room) else {
                    return Progress::NoRoom;
                };
                let envelope = self.session.envelope(now, self.session.next_out(), sending.rules);
                let id = &subscription.id;
                let entries = &sending.entries[..];
                let written = match due {
                    Due::Increment(seq, rpt_seq) => messages::increment(
                        &envelope,
                        id,
                        listed.symbol(),
                        (seq, rpt_seq),
                        entries,
                        buffer,
                    ),
                    _ => messages::snapshot(&envelope, id, listed, entries, buffer),
                };
                sent = Some((
                    number,
                    translate_and_log(&self.session, written, buffer, sending.message_log),
                ));
            }
            if let Due::Later(due_at) = due {
                self.next_due_at = self.next_due_at.min(due_at);
            }
            stream.record_sent(now, due, progress, listed, |side| levels_in(book, side), &wants);
            if sent.is_some() {
                subscription.turn = number;
                break;
            }
        }
        let Some((number, written)) = sent else { return Progress::Nothing };
        if wants.once {
            subscription.streams.remove(number);
            if subscription.streams.is_empty() {
                self.subscriptions.subscriptions.remove(index);
            }
        }
        self.commit(written, sending)
    }

    fn commit(&mut self, written: messages::Written, sending: &mut Sending<'_>) -> Progress {
        // Room for the longest message was checked before. A message that still does not fit is
        // dropped.
        if let Ok(bytes) = written {
            sending.transport.commit(self.id, bytes);
            self.session.on_sent(sending.now);
        }
        Progress::Sent
    }
}

/// Translates and logs a message that was written to `buffer`.
fn translate_and_log(
    session: &Session,
    written: messages::Written,
    buffer: &mut [u8],
    log: &mut Tap,
) -> messages::Written {
    let length = session.translate(written?, buffer)?;
    log.record_sent(session.comp_id(), buffer.get(..length).unwrap_or_default());
    Ok(length)
}

/// Sends bytes. `false`: there was no room.
pub(super) fn send(
    transport: &mut dyn StreamTransport,
    log: &mut Tap,
    client: &Client,
    bytes: &[u8],
) -> bool {
    let conn = client.id;
    if bytes.is_empty() {
        return true;
    }
    let Some(room) = transport.reserve(conn, bytes.len()) else { return false };
    let Some(target) = room.get_mut(..bytes.len()) else { return false };
    target.copy_from_slice(bytes);
    log.record_sent(client.session.comp_id(), bytes);
    transport.commit(conn, bytes.len());
    true
}
