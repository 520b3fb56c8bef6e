//! A client's connection and its counterpart to the venue: admits the client, applies its
//! session's faults and records its messages.

use crate::controls::{Access, Direction, Port};
use crate::market::Market;
use crate::members::{Members, WEB_SESSION};
use crate::options::Service;
use crate::proxy::Lane;
use crate::proxy::faults::Fault;
use crate::proxy::keep_alive::KeepAlive;
use crate::proxy::lenient::{Leniency, Mode, party_accounts};
use crate::proxy::pipe::Pipe;
use crate::proxy::transcript::Transcript;
use crate::venue::{COMP_ID, Venue};
use crate::wire::fix::{self, Fields};
use crate::wire::{Kind, Message, Protocol, sbe};
use admin::command::Command;
use admin::request::{Action, MassAction, Scope};
use mio::net::TcpStream;
use sbe_schemas::units::NS_PER_S;
use std::net::Shutdown;
use std::time::{Duration, Instant};
use sys::threads::clock::utc_now_ns;

/// What all links share.
pub(super) struct Shared<'a> {
    pub(super) venue: &'a mut Venue,
    pub(super) members: &'a mut Members,
    pub(super) market: &'a mut Market,
    pub(super) leniency: &'a mut Leniency,
    pub(super) lane: &'a mut Lane,
    /// As in [`super::Proxy`].
    pub(super) checks_times: bool,
    pub(super) is_strict: bool,
    /// SendingTime must show the host's time, which is not the venue's.
    pub(super) corrects_sending_time: bool,
    pub(super) has_manual_clock: bool,
}

pub(super) struct Link {
    pub(super) port: Port,
    pub(super) protocol: Protocol,
    client: TcpStream,
    venue: TcpStream,
    /// Empty until the first message.
    pub(super) session: String,
    /// FIX: the client's name for the venue, if that is not the venue's own.
    target_comp_id: Option<Vec<u8>>,
    /// By [`Direction`].
    pub(super) pipes: [Pipe; 2],
    /// Its logons get the credentials that the sandbox has given its member.
    is_signed: bool,
    has_logged_on: bool,
    /// SBE: the client has only asked who leads, so the end of this connection ends no session.
    is_search: bool,
    /// The venue has sent nothing since the client's logon.
    pub(super) awaits_logon: bool,
    /// The venue knows that the client has closed the connection.
    is_half_closed: bool,
    /// The venue has closed the connection, and the client has everything.
    pub(super) is_finished: bool,
    /// SBE: the highest number of a report so far. Lower ones are retransmissions.
    report_seq: u64,
    keep_alive: KeepAlive,
}

impl Link {
    pub(super) fn new(service: Service, client: TcpStream, venue: TcpStream) -> Self {
        Self {
            port: if service == Service::FixMarketData {
                Port::MarketData
            } else {
                Port::OrderEntry
            },
            protocol: if service == Service::Sbe { Protocol::Sbe } else { Protocol::Fix },
            client,
            venue,
            session: String::new(),
            target_comp_id: None,
            pipes: Default::default(),
            is_signed: false,
            has_logged_on: false,
            is_search: false,
            is_finished: false,
            awaits_logon: false,
            is_half_closed: false,
            report_seq: 0,
            keep_alive: KeepAlive::default(),
        }
    }

    /// Moves what can be moved in both directions. `false`: nothing could.
    pub(super) fn turn(&mut self, shared: &mut Shared<'_>) -> anyhow::Result<bool> {
        let [to_client, to_venue] = &mut self.pipes;
        let mut has_worked = to_venue.read(&mut self.client, self.protocol);
        if to_client.read(&mut self.venue, self.protocol) {
            has_worked = true;
            self.awaits_logon = false;
        }
        while let Some(frame) = self.take(Direction::ToVenue, shared) {
            self.pass_to_venue(frame, shared)?;
        }
        while let Some(frame) = self.take(Direction::ToClient, shared) {
            self.pass_to_client(frame, shared);
        }
        // A keep-alive must not overtake the messages that a fault holds back.
        if shared.has_manual_clock
            && self.delay(Direction::ToClient, shared.lane) == Some(Duration::ZERO)
            && let Some(next_seq) = self.keep_alive.due(Instant::now())
        {
            self.pass_to_client(sbe::sequence(next_seq), shared);
        }
        let faults = shared.lane.faults.get_mut(&self.session);
        let stays_open = faults.as_ref().is_some_and(|faults| faults.stays_open);
        let piece_bytes = faults.and_then(|faults| faults.of(Direction::ToClient).piece_bytes);
        let [to_client, to_venue] = &mut self.pipes;
        has_worked |=
            to_venue.write(&mut self.venue, None) | to_client.write(&mut self.client, piece_bytes);
        self.is_finished = to_client.is_finished() && !stays_open;
        if to_venue.is_finished() && !std::mem::replace(&mut self.is_half_closed, true) {
            let _ = self.venue.shutdown(Shutdown::Write);
            self.record_close(Direction::ToVenue, &mut shared.lane.transcript);
        }
        Ok(has_worked)
    }

    /// Records that the venue's side has ended the connection, unless the client was first.
    pub(super) fn close(self, transcript: &mut Transcript) {
        if !self.is_half_closed {
            self.record_close(Direction::ToClient, transcript);
        }
    }

    fn record_close(&self, direction: Direction, transcript: &mut Transcript) {
        if self.is_search {
            return;
        }
        let closed = Message::of(Kind::Disconnect, "(closes the connection)".into());
        self.record(direction, closed, None, transcript);
    }

    fn record(&self, to: Direction, message: Message, fault: Option<Fault>, log: &mut Transcript) {
        if self.session != WEB_SESSION {
            log.push(&self.session, to, message, fault);
        }
    }

    /// How long messages wait; `None`: they are held.
    pub(super) fn delay(&self, direction: Direction, lane: &mut Lane) -> Option<Duration> {
        match lane.faults.get_mut(&self.session).map(|faults| faults.of(direction)) {
            Some(faults) => (!faults.is_held).then_some(faults.delay),
            None => Some(Duration::ZERO),
        }
    }

    fn take(&mut self, direction: Direction, shared: &mut Shared<'_>) -> Option<Vec<u8>> {
        let delay = self.delay(direction, shared.lane)?;
        self.pipes[direction as usize].take(delay)
    }

    fn pass_to_venue(&mut self, mut frame: Vec<u8>, shared: &mut Shared<'_>) -> anyhow::Result<()> {
        let mut message = self.protocol.read(&frame);
        if self.leniency(shared) == Mode::On && message.kind.is_application() {
            self.adapt_request(&mut frame, shared)?;
            message = Message { text: message.text, ..self.protocol.read(&frame) };
            message.accounts.extend(Fields::parse(&frame).iter().flat_map(party_accounts));
        }
        let is_logon = matches!(message.kind, Kind::Logon | Kind::Negotiate);
        self.is_search = message.kind == Kind::Negotiate && !message.is_reset;
        if is_logon && self.session.is_empty() {
            self.admit(&message, shared);
        }
        if self.protocol == Protocol::Fix {
            self.adapt_header(&mut frame, is_logon, shared);
        } else if let Some(reject) = sbe::reject_time(&frame)
            && shared.checks_times
        {
            self.record(Direction::ToVenue, message, None, &mut shared.lane.transcript);
            self.pass_to_client(reject, shared);
            self.pipes[Direction::ToClient as usize].has_ended = true;
            return Ok(());
        } else if self.is_signed {
            sbe::sign(&mut frame);
        }
        self.awaits_logon |= is_logon && !self.has_logged_on;
        let owner = message.comp_id.clone().unwrap_or_else(|| self.session.clone());
        for account in message.accounts.iter().filter(|_| self.session != WEB_SESSION) {
            let member = shared.members.get_mut(&self.session);
            if let Some(Err(error)) = member.map(|it| it.use_account(shared.venue, account)) {
                tracing::warn!("sandbox: cannot create the account `{account}`: {error:#}");
            }
        }
        let faults = shared.lane.faults.get_mut(&owner);
        let is_rejected = faults.is_some_and(|faults| faults.rejects.take(&message));
        if is_rejected && message.kind == Kind::NewOrder {
            self.act_on(&owner, Action::Block, shared.venue)?;
            self.forward(Direction::ToVenue, frame, message, shared);
            return self.act_on(&owner, Action::Unblock, shared.venue);
        } else if is_rejected {
            self.protocol.reverse_side(&mut frame);
        }
        if matches!(message.kind, Kind::NewOrder | Kind::Replace)
            && let Some(faults) = shared.lane.faults.get_mut(&owner)
            && let Some(damage) = faults.rejects.damage.take()
        {
            self.protocol.damage(&mut frame, damage);
        }
        if message.kind == Kind::Logout
            && let Some(faults) = shared.lane.faults.get_mut(&self.session)
            && std::mem::take(&mut faults.holds_at_logout)
        {
            faults.of(Direction::ToClient).is_held = true;
        }
        self.keep_alive.on_client_message(&message);
        self.forward(Direction::ToVenue, frame, message, shared);
        Ok(())
    }

    fn leniency(&self, shared: &Shared<'_>) -> Mode {
        let is_member = !self.session.is_empty() && self.session != WEB_SESSION;
        if self.protocol == Protocol::Fix && is_member { shared.leniency.mode } else { Mode::Off }
    }

    fn adapt_request(
        &mut self,
        frame: &mut Vec<u8>,
        shared: &mut Shared<'_>,
    ) -> anyhow::Result<()> {
        let Some(mut request) = Fields::parse(frame) else { return Ok(()) };
        shared.leniency.list_symbols(&request, shared.venue, shared.members, shared.market);
        if matches!(request.get(35), Some(b"F" | b"G")) {
            // The requests before it may have changed the order.
            self.flush_to_venue(shared.venue)?;
            let to_client = &mut self.pipes[Direction::ToClient as usize];
            while to_client.read(&mut self.venue, self.protocol) {
                self.awaits_logon = false;
            }
            let orders = shared.leniency.orders.entry(self.session.clone()).or_default();
            to_client
                .waiting()
                .filter_map(Fields::parse)
                .for_each(|report| orders.on_message(report));
            orders.complete(&mut request);
        }
        shared.leniency.drop_unsupported(&mut request);
        *frame = request.encode();
        Ok(())
    }

    fn note_response(&self, frame: &[u8], kind: Kind, shared: &mut Shared<'_>) {
        let may_reject =
            matches!(kind, Kind::Rejected | Kind::CancelReject | Kind::SessionReject | Kind::Other);
        match self.leniency(shared) {
            Mode::On => {
                let orders = shared.leniency.orders.entry(self.session.clone()).or_default();
                Fields::parse(frame).into_iter().for_each(|report| orders.on_message(report));
            }
            Mode::Suggested if may_reject => {
                Fields::parse(frame).iter().for_each(|it| shared.leniency.suggest(it))
            }
            Mode::Suggested | Mode::Off => {}
        }
    }

    /// Gives a FIX message the venue's CompID and time, and a Logon the member's credentials.
    fn adapt_header(&mut self, frame: &mut Vec<u8>, is_logon: bool, shared: &Shared<'_>) {
        let is_needed = is_logon || self.target_comp_id.is_some() || shared.checks_times;
        let Some(mut fields) = is_needed.then(|| Fields::parse(frame)).flatten() else { return };
        if is_logon && !shared.is_strict {
            let target = fields.get(56).filter(|target| *target != COMP_ID.as_bytes());
            self.target_comp_id = target.map(<[u8]>::to_vec);
            // The venue accepts only the CompID as Username.
            fields.remove(553);
        }
        if is_logon && self.is_signed {
            fields.sign();
        }
        if fields.get(56) == self.target_comp_id.as_deref() {
            fields.replace(56, COMP_ID.as_bytes());
        }
        // The venue then finds the error that the client's clock has against the host's.
        if shared.checks_times {
            let ahead_ns = shared.venue.now_ns().wrapping_sub(utc_now_ns()) as i64;
            fields.shift_times(ahead_ns / NS_PER_S as i64);
        }
        *frame = fields.encode();
    }

    /// The venue rejects a client that could not be made a member.
    fn admit(&mut self, logon: &Message, shared: &mut Shared<'_>) {
        let comp_id = logon.comp_id.clone().unwrap_or_default();
        let access = if self.protocol == Protocol::Sbe { Access::Sbe } else { Access::Fix };
        if comp_id != WEB_SESSION {
            match shared.members.admit(shared.venue, &comp_id, access) {
                Ok(member) => {
                    self.is_signed = !member.has_credentials;
                    let is_first = member.ports.insert(self.port);
                    if let (true, Access::Fix, Some(number @ 2..)) = (is_first, access, logon.seq) {
                        tracing::warn!(
                            "sandbox: {comp_id} logs on with MsgSeqNum {number}, but this sandbox \
                             begins at 1. Its engine may reject the logon, or resend the orders \
                             of an earlier run\n  fix: set ResetOnLogon=Y (141=Y), or delete the \
                             engine's message store"
                        );
                    }
                }
                Err(error) => tracing::warn!("sandbox: {error:#}"),
            }
        }
        self.session = comp_id;
    }

    /// Waits until the venue has processed what this link has for it.
    fn flush_to_venue(&mut self, venue: &mut Venue) -> anyhow::Result<()> {
        loop {
            let has_written = self.pipes[Direction::ToVenue as usize].write(&mut self.venue, None);
            venue.settle()?;
            if !has_written {
                return Ok(());
            }
        }
    }

    /// Blocks or unblocks a session, after its earlier requests.
    fn act_on(&mut self, session: &str, action: Action, venue: &mut Venue) -> anyhow::Result<()> {
        self.flush_to_venue(venue)?;
        let scope = Scope::Session;
        let target = Some(session.into());
        let action = MassAction { action, scope, target, instrument: None, side: None };
        venue.command(Command::MassAction(action)).map(drop)
    }

    fn pass_to_client(&mut self, mut frame: Vec<u8>, shared: &mut Shared<'_>) {
        let corrects_time = shared.corrects_sending_time && self.protocol == Protocol::Fix;
        if (corrects_time || self.target_comp_id.is_some())
            && let Some(mut fields) = Fields::parse(&frame)
        {
            if corrects_time {
                fields.set_sending_time(utc_now_ns());
            }
            self.target_comp_id.iter().for_each(|name| fields.replace(49, name));
            frame = fields.encode();
        }
        let mut message = self.protocol.read(&frame);
        self.note_response(&frame, message.kind, shared);
        let faults = shared.lane.faults.get_mut(&self.session);
        if message.kind.is_application()
            && faults.as_ref().is_some_and(|faults| faults.marks_poss_resend)
        {
            fix::edit(&mut frame, Fields::mark_poss_resend);
            message = self.protocol.read(&frame);
        }
        if let Some(reason) = faults.and_then(|faults| faults.rejects.reason_of(&message)) {
            self.protocol.set_reason(&mut frame, reason);
            message = self.protocol.read(&frame);
        }
        self.has_logged_on |= message.kind == Kind::Logon;
        self.keep_alive.on_venue_message(&message, Instant::now());
        if let (Protocol::Sbe, Some(seq)) = (self.protocol, message.seq) {
            message.is_resent = seq <= self.report_seq;
            self.report_seq = self.report_seq.max(seq);
        }
        if let (Kind::Trade, false) = (message.kind, message.is_resent)
            && let Some(member) = shared.members.get_mut(&self.session)
        {
            member.note_trade(message.trade_id);
        }
        self.forward(Direction::ToClient, frame, message, shared);
    }

    /// Queues a frame for its receiver, with the session's next fault.
    fn forward(
        &mut self,
        direction: Direction,
        mut frame: Vec<u8>,
        message: Message,
        shared: &mut Shared<'_>,
    ) {
        let faults = shared.lane.faults.get_mut(&self.session);
        let fault = faults.and_then(|faults| faults.of(direction).take(&message));
        match (fault, self.protocol) {
            (None, _) => {}
            (Some(Fault::Dropped), Protocol::Fix) => frame.clear(),
            // A venue that had sent nothing else would soon send this keep-alive.
            (Some(Fault::Dropped), Protocol::Sbe) => {
                let next_seq = message.seq.filter(|_| direction == Direction::ToClient);
                frame = next_seq.map(|seq| sbe::sequence(seq + 1)).unwrap_or_default();
            }
            (Some(Fault::Duplicated), Protocol::Fix) => {
                if let Some(mut copy) = Fields::parse(&frame) {
                    copy.mark_resent();
                    frame.extend(copy.encode());
                }
            }
            (Some(Fault::Duplicated), Protocol::Sbe) => frame.extend_from_within(..),
            (Some(Fault::Garbled), Protocol::Fix) => fix::garble(&mut frame),
            (Some(Fault::Garbled), Protocol::Sbe) => sbe::garble(&mut frame),
        }
        self.pipes[direction as usize].unsent.extend(frame);
        self.record(direction, message, fault, &mut shared.lane.transcript);
    }
}
