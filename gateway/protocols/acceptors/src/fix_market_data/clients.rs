//! One market data client: its session, its subscriptions, and the sending of what is due while its
//! connection has room.

use crate::admission::{PendingLogon, Shown};
use crate::fix_market_data::books::{Books, CHANGES_MAX, Hold};
use crate::fix_market_data::due_streams::{DueStream, DueStreams, StreamPlace};
use crate::fix_market_data::increments::{Increment, Increments};
use crate::fix_market_data::messages::{
    self, ENTRY_BYTES_MAX, Entry, FRAME_BYTES_MAX, ListHead, REPLY_BYTES_MAX,
};
use crate::fix_market_data::requests::{ELSEWHERE, Subscriptions, UpdateKind};
use crate::fix_market_data::session::{Rules, Session};
use crate::fix_market_data::streams::{Due, ENTRIES_MAX, MESSAGE_ENTRIES_MAX, levels_in};
use crate::message_log::Tap;
use crate::reference::Grant;
use codecs::fix::outbound::description::Entry as InstrumentEntry;
use net::{ConnId, StreamTransport};
use std::collections::HashSet;
use std::net::IpAddr;

/// After so many bytes for one client, the thread serves the other clients and the feed.
const TURN_BYTES: usize = 64 << 10;
/// Messages of one stream before the client's next stream: enough for a full ring of changes.
const VISIT_MESSAGES_MAX: usize = CHANGES_MAX / ENTRIES_MAX;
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
    /// The index in `audience.rs` lacks a change of its subscriptions.
    pub(super) has_new_subscriptions: bool,
    /// A stream has sent the one snapshot that was requested.
    has_finished_streams: bool,
    /// The count of the books up to which its watches were served.
    status_changes: Option<u64>,
    due: DueStreams,
    /// Time of its last turn.
    served_at: u64,
    /// When its connection last had room again. Earlier waits were its own fault.
    unblocked_at: u64,
    /// Bytes sent in this turn.
    turn_bytes: usize,
}

/// Everything that sending needs.
pub(super) struct Sending<'a> {
    pub(super) now: u64,
    pub(super) rules: &'a Rules<'a>,
    pub(super) books: &'a Books,
    pub(super) currencies: &'a codecs::directory::BySymbol<String>,
    pub(super) specifications: &'a codecs::directory::Specifications,
    pub(super) elsewhere: &'a [(String, String)],
    pub(super) transport: &'a mut dyn StreamTransport,
    pub(super) entries: &'a mut Vec<Entry>,
    pub(super) increments: &'a mut Increments,
    pub(super) message_log: &'a mut Tap,
}

/// Result of trying to send one message.
enum Progress {
    /// The message was sent.
    Sent,
    /// The stream has passed changes that it does not include.
    Skipped,
    /// No message was due.
    Nothing,
    /// The connection has no room.
    NoRoom,
}

impl Client {
    pub(super) fn expire_intervals(&mut self) {
        self.due.resume(self.served_at, u64::MAX, &mut self.subscriptions.subscriptions);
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
            has_new_subscriptions: false,
            has_finished_streams: false,
            status_changes: None,
            due: DueStreams::default(),
            served_at: 0,
            unblocked_at: 0,
            turn_bytes: 0,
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

    /// Whether only the venue delays its logon, which then has no deadline.
    pub(super) fn waits_for_books(&self) -> bool {
        self.may_enter && self.session.is_checking() && !self.has_peer_closed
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

    /// Notes that a subscription may have begun, ended or restarted.
    pub(super) fn on_subscriptions_changed(&mut self, now: u64) {
        self.has_new_subscriptions = true;
        self.status_changes = None;
        self.due.rebuild(now, &mut self.subscriptions.subscriptions);
    }

    /// Notes that the instrument of a stream has changed.
    pub(super) fn on_change(&mut self, now: u64, place: StreamPlace) {
        self.due.push(DueStream { since: now, place }, &mut self.subscriptions.subscriptions);
    }

    /// Notes that the connection has room again.
    pub(super) fn mark_unblocked(&mut self) {
        self.blocked_since = None;
        self.unblocked_at = self.served_at;
    }

    /// Notes that the connection has no room for a message that is due.
    pub(super) fn mark_blocked(&mut self, now: u64) {
        self.blocked_since.get_or_insert(now);
    }

    /// How long a due message has waited for this thread, although the connection has room.
    pub(super) fn queued_ns(&self) -> u64 {
        if self.blocked_since.is_some() {
            return 0;
        }
        let waited = |since: u64| self.served_at.saturating_sub(since.max(self.unblocked_at));
        self.due.oldest().map_or(0, waited)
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

    pub(super) fn cursors(&self) -> impl Iterator<Item = super::books::Cursor> {
        let streams = self.subscriptions.subscriptions.iter().flat_map(|it| &it.streams);
        streams.filter_map(|stream| stream.cursor())
    }

    /// Sends what is due while there is room. Returns the number of messages.
    pub(super) fn send_due(&mut self, mut sending: Sending<'_>) -> usize {
        let now = sending.now;
        self.served_at = now;
        // Books in the middle of an event are not sent; the rest of the event follows.
        if !sending.books.is_between_events() || self.blocked_since.is_some() {
            return 0;
        }
        let first_number = self.session.next_out();
        self.turn_bytes = 0;
        self.due.resume(now, now, &mut self.subscriptions.subscriptions);
        while self.turn_bytes < TURN_BYTES {
            match self.send_next(&mut sending) {
                Progress::Sent | Progress::Skipped => {}
                Progress::Nothing => break,
                Progress::NoRoom => {
                    self.mark_blocked(now);
                    break;
                }
            }
        }
        if std::mem::take(&mut self.has_finished_streams) {
            self.remove_finished_streams(now);
        }
        (self.session.next_out() - first_number) as usize
    }

    fn send_next(&mut self, sending: &mut Sending<'_>) -> Progress {
        if !self.subscriptions.lists.is_empty() {
            return self.send_list(sending);
        }
        if self.status_changes != Some(sending.books.status_changes()) {
            return self.send_watches(sending);
        }
        match self.due.first() {
            Some(first) => self.visit_first_stream(first.place, sending),
            None => Progress::Nothing,
        }
    }

    fn send_watches(&mut self, sending: &mut Sending<'_>) -> Progress {
        let mut indices = 0..self.subscriptions.watches.len();
        let is_full =
            indices.any(|index| matches!(self.send_watch(index, sending), Progress::NoRoom));
        self.subscriptions.watches.retain(|watch| !watch.once || watch.sent_count.is_none());
        if is_full {
            return Progress::NoRoom;
        }
        self.status_changes = Some(sending.books.status_changes());
        Progress::Sent
    }

    /// Sends the messages of the first due stream. If some are left, the other streams come first.
    fn visit_first_stream(&mut self, place: StreamPlace, sending: &mut Sending<'_>) -> Progress {
        for sent in 0..VISIT_MESSAGES_MAX {
            match self.send_stream(place, sending) {
                Progress::Sent | Progress::Skipped => {}
                Progress::Nothing => {
                    self.due.remove_first(&mut self.subscriptions.subscriptions);
                    return Progress::Sent;
                }
                Progress::NoRoom if sent == 0 => return Progress::NoRoom,
                Progress::NoRoom => break,
            }
        }
        self.due.move_first_to_back();
        Progress::Sent
    }

    fn remove_finished_streams(&mut self, now: u64) {
        let subscriptions = &mut self.subscriptions.subscriptions;
        for subscription in subscriptions.iter_mut().filter(|it| it.wants.once) {
            subscription.streams.retain(|stream| !stream.has_sent_snapshot());
        }
        subscriptions.retain(|subscription| !subscription.streams.is_empty());
        self.on_subscriptions_changed(now);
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
        self.commit(written, sending)
    }

    /// Sends the next message of a stream.
    fn send_stream(&mut self, place: StreamPlace, sending: &mut Sending<'_>) -> Progress {
        let Some(subscription) = self.subscriptions.subscriptions.get_mut(place.subscription)
        else {
            return Progress::Nothing;
        };
        let Some(stream) = subscription.streams.get_mut(place.stream) else {
            return Progress::Nothing;
        };
        let wants = subscription.wants;
        let now = sending.now;
        if wants.once && stream.has_sent_snapshot() {
            self.has_finished_streams = true;
            return Progress::Nothing;
        }
        let Some(listed) = sending.books.get(stream.instrument) else { return Progress::Nothing };
        if stream.has_everything(listed, &wants) {
            return Progress::Nothing;
        }
        if !sending.books.is_between_events_of(listed) {
            self.due.postpone(DueStream { since: now, place });
            return Progress::Nothing;
        }
        let envelope = self.session.envelope(now, self.session.next_out(), sending.rules);
        let id = &subscription.id;

        // 1. Compose the next step, unless another client has taken it.
        if sending.increments.find(stream, &wants).is_none() {
            let Some(book) = sending.books.orders(stream.instrument) else {
                return Progress::Nothing;
            };
            let (due, progress) = stream.next(now, listed, book, &wants, sending.entries);
            let mut after = stream.clone();
            after.record_sent(now, due, progress, listed, |side| levels_in(book, side), &wants);
            match due {
                Due::Nothing => return Progress::Nothing,
                Due::Later(since) => {
                    self.due.postpone(DueStream { since, place });
                    return Progress::Nothing;
                }
                Due::Snapshot => {
                    let entries = &sending.entries[..];
                    let room =
                        FRAME_BYTES_MAX + entries.len().min(MESSAGE_ENTRIES_MAX) * ENTRY_BYTES_MAX;
                    let Some(buffer) = sending.transport.reserve(self.id, room) else {
                        return Progress::NoRoom;
                    };
                    let written = messages::snapshot(&envelope, id, listed, entries, buffer);
                    let written =
                        translate_and_log(&self.session, written, buffer, sending.message_log);
                    *stream = after;
                    return self.commit(written, sending);
                }
                Due::Increment(..) | Due::Unconcerned => {
                    let entries = sending.increments.encode(listed.symbol(), sending.entries);
                    let before = stream.position.clone();
                    let increment =
                        Increment { wants, before, after: after.position, due, entries };
                    sending.increments.add(stream.instrument, increment);
                }
            }
        }

        // 2. Take the step. Another FIX version may need more room for the same entries.
        let increment = sending.increments.find(stream, &wants).expect("it was found or added");
        let Due::Increment(seq, rpt_seq) = increment.due else {
            stream.position = increment.after.clone();
            return Progress::Skipped;
        };
        let room = FRAME_BYTES_MAX + 2 * increment.entries.len();
        let Some(buffer) = sending.transport.reserve(self.id, room) else {
            return Progress::NoRoom;
        };
        let written = messages::increment_with(&envelope, id, (seq, rpt_seq), buffer, |w| {
            w.append_fields(&increment.entries);
        });
        let written = translate_and_log(&self.session, written, buffer, sending.message_log);
        stream.position = increment.after.clone();
        self.commit(written, sending)
    }

    fn commit(&mut self, written: messages::Written, sending: &mut Sending<'_>) -> Progress {
        // Room for the longest message was checked before. A message that still does not fit is
        // dropped.
        if let Ok(bytes) = written {
            sending.transport.commit(self.id, bytes);
            self.session.on_sent(sending.now);
            self.turn_bytes += bytes;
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
