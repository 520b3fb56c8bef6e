//! Plays scripts of orders: executes a line and returns its events in words.
//!
//! This file has the lines of clients. Next: `setup.rs` (`venue`, `client`), `terms.rs` (the words
//! of an order), `operator.rs` (`instrument`, `operator: …`), `common/event_text.rs` (events as
//! words).

mod operator;
mod setup;
mod terms;

pub(crate) use setup::Setup;

use crate::common::commands::{
    cancel, conn, disconnected, head, list_entry, logon, mass_quote, name, on_behalf_of, order,
    order_list, replace, slot_of,
};
use crate::common::event_text::{auction_text, book_text, decimal, lines_of, mantissa, string};
use crate::common::{Rig, instruments};
use crate::comparison::calls::{PricedCall, call_of};
use engine::Event;
use engine::state::book::Kind;
use engine::state::orders::table::Order;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    AccountPart, Boolean, CommandFlags, CommandHead, Decimal8, Decimal8Null, EventKind, ListType,
    OrdRejReasonCode, Side,
};
use std::collections::{BTreeMap, BTreeSet};
use terms::{Terms, ns, side_word};

/// A venue and its clients, all logged on.
pub(crate) struct Play {
    pub(crate) rig: Rig,
    /// Reasons and causes in the events so far: `OrdRejReason Halted`.
    pub(crate) reasons: BTreeSet<String>,
    /// The events of the last line.
    pub(crate) events: Vec<Event>,
    /// Those that timers have priced.
    pub(crate) priced_calls: Vec<PricedCall>,
    instruments: Vec<j::InstrumentDefine>,
    clients: Vec<Client>,
    /// Side, instrument and OrderID of each client's orders by name.
    orders: BTreeMap<(usize, String), (Side, u32, u64)>,
    names: BTreeMap<u64, String>,
    feed: bool,
    /// OnBehalfOfCompID (115) of the current line.
    hub_firm: Option<String>,
    /// When rules 18 may send a TestRequest, or rules 19 move ACME's collar. A wait ticks then
    /// under all rules, so that their logs have the same sequences.
    probe_times: BTreeSet<u64>,
}

#[derive(Clone, Copy)]
struct Client {
    define: j::SessionDefine,
    connection: u32,
    number: u64,
}

impl Play {
    pub(crate) fn new(setup: &Setup) -> Self {
        let new_client =
            |define: &j::SessionDefine| Client { define: *define, connection: 0, number: 1 };
        let mut play = Self {
            priced_calls: Vec::new(),
            rig: Rig::under(&setup.rules, setup.limits, &setup.clients),
            reasons: BTreeSet::new(),
            events: Vec::new(),
            instruments: instruments(),
            clients: setup.clients.iter().map(new_client).collect(),
            orders: BTreeMap::new(),
            names: BTreeMap::new(),
            feed: setup.feed,
            hub_firm: None,
            probe_times: Default::default(),
        };
        for client in 0..setup.clients.len() {
            let events = play.log_on(client, &[]);
            assert_eq!(play.output(&events), ["logon hb=30"]);
        }
        play
    }

    /// Executes a line and returns everything that it caused.
    pub(crate) fn act(&mut self, line: &str) -> Vec<String> {
        let events = match line.split_once(": ") {
            Some(("operator", line)) => self.operate(line),
            Some((client, line)) => {
                let client: usize = client.strip_prefix('s').unwrap().parse().unwrap();
                self.client_acts(client - 1, line)
            }
            None => {
                let arguments: Vec<_> = line.split_whitespace().collect();
                match arguments[0] {
                    "~" => {
                        self.rig.now += ns(arguments[1]);
                        Vec::new()
                    }
                    "days" => {
                        let days = arguments[1].parse().unwrap();
                        (0..days).flat_map(|_| self.next_day()).collect()
                    }
                    "wait" => self.wait(ns(arguments[1])),
                    "restart" => self.restart(),
                    "book" => return self.book(&arguments[1..]),
                    "balance" => return vec![self.balance(arguments[1], arguments[2])],
                    "instrument" => self.instrument(&arguments[1..]),
                    "tick" => self.rig.send(&j::Tick::ZERO),
                    _ => self.client_acts(0, line),
                }
            }
        };
        assert!(self.rig.engine.risk().sums_to_zero(), "money came from nowhere");
        self.note_probe_time(&events);
        let words = self.output(&events);
        self.events = events;
        words
    }

    /// Lets time pass as in a running venue, whose timers fire on time.
    fn wait(&mut self, duration_ns: u64) -> Vec<Event> {
        let end = self.rig.now + duration_ns;
        let mut events = Vec::new();
        while self.rig.now < end {
            let probe = self.probe_times.range(self.rig.engine.now() + 1..).next();
            let due = self.rig.engine.next_due().min(*probe.unwrap_or(&end));
            self.rig.now = due.clamp(self.rig.now + 1, end);
            let call = call_of(&self.rig.engine);
            let fired = self.rig.send(&j::Tick::ZERO);
            self.priced_calls.extend(PricedCall::of_tick(call, &fired, &self.rig.engine));
            self.note_probe_time(&fired);
            events.extend(fired);
        }
        events
    }

    fn note_probe_time(&mut self, events: &[Event]) {
        let reports = events.iter().filter(|event| event.kind() == Some(EventKind::Report));
        let causes = reports.filter(|event| event.get::<j::TestRequestSent>().is_none());
        self.probe_times.extend(causes.map(|event| event.head.time.get() + ns("1s")));
        let engine = &self.rig.engine;
        let mut hidden =
            Side::ALL.into_iter().flat_map(|side| engine.books().walk(0, Kind::Hidden, side));
        if engine.rules() >= 18 && hidden.any(|slot| engine.order(slot).is_market()) {
            self.probe_times.insert((engine.now() + 1).next_multiple_of(ns("1s")));
        }
    }

    /// Begins a new term, which has none of the connections.
    fn restart(&mut self) -> Vec<Event> {
        let term = (self.rig.engine.term() + 1).into();
        self.rig.send(&j::TermStarted { term, ..j::TermStarted::ZERO })
    }

    fn next_day(&mut self) -> Vec<Event> {
        self.rig.now += ns("24h");
        self.rig.send(&j::Tick::ZERO)
    }

    fn client_acts(&mut self, client: usize, line: &str) -> Vec<Event> {
        let routed = line.strip_prefix("for ").and_then(|line| line.split_once(' '));
        self.hub_firm = routed.map(|(firm, _)| firm.to_owned());
        let line = routed.map_or(line, |(_, line)| line);
        let (flags, line) = match line.strip_prefix("resend ") {
            Some(line) => (CommandFlags::POSS_RESEND, line),
            None => (CommandFlags::EMPTY, line),
        };
        let arguments: Vec<_> = line.split_whitespace().collect();
        let rest = &arguments[1..];
        match arguments[0] {
            "logon" => self.log_on(client, rest),
            "logout" => {
                let head = self.next_head(client, flags);
                self.rig.send(&j::Logout { head })
            }
            "heartbeat" => {
                let head = self.next_head(client, flags);
                self.rig.send(&j::Heartbeat { head })
            }
            "disconnect" => {
                let head = self.head(client, flags);
                self.rig.send(&disconnected(head))
            }
            "buy" => self.new_order(client, flags, Side::Buy, rest),
            "sell" => self.new_order(client, flags, Side::Sell, rest),
            "oco" | "oto" => self.order_list(client, flags, line),
            "cancel" => self.cancel(client, flags, rest),
            "replace" => self.replace(client, flags, rest),
            "status" => self.status(client, flags, rest),
            "positions" | "balances" | "trades" | "watch-positions" | "watch-balances"
            | "unwatch-positions" | "unwatch-balances" => {
                self.ask_account(client, arguments[0], rest)
            }
            "quote" => self.quote(client, rest),
            "unquote" => {
                let instrument = rest.get(1).map_or(0, |symbol| self.instrument_of(symbol)).into();
                let quote_id = rest[0].parse::<u64>().unwrap().into();
                let head = self.next_head(client, flags);
                self.rig.send(&j::QuoteCancel { head, quote_id, instrument })
            }
            "mass" => {
                let action = self.mass_action(&rest[1..]);
                let head = self.next_head(client, flags);
                self.rig.send(&j::MassAction { head, cl_ord_id: name(rest[0]), ..action })
            }
            other => panic!("{other}"),
        }
    }

    /// The events in words, in their order. `session.rs` tests those about connections.
    fn output(&mut self, events: &[Event]) -> Vec<String> {
        let mut reports = lines_of(events).into_iter().peekable();
        let mut reported = Vec::new();
        for event in events {
            self.remember(event);
            let feed = self.feed && event.get::<oe::ExecutionReportNew>().is_none();
            let name = |id: u64| self.names[&id].clone();
            let book = if feed { book_text(event, name) } else { None };
            let public = auction_text(event).or(book);
            reported
                .extend(public.map(|printed| printed + &self.of_symbol(event.head.session.get())));
            reported.extend(
                reports.next_if(|(_, at)| std::ptr::eq(*at, event)).map(|(printed, _)| printed),
            );
        }
        reported.retain(|printed| !printed.starts_with("close "));
        reported
    }

    fn head(&self, client: usize, flags: CommandFlags) -> CommandHead {
        let Client { connection, number, .. } = self.clients[client];
        let flags =
            if self.hub_firm.is_some() { flags.with(CommandFlags::ON_BEHALF_OF) } else { flags };
        CommandHead { flags, ..head(client as u32 + 1, conn(client as u16, connection), number) }
    }

    /// The header of a message that takes the next sequence number.
    pub(crate) fn next_head(&mut self, client: usize, flags: CommandFlags) -> CommandHead {
        let head = self.head(client, flags);
        self.clients[client].number += 1;
        head
    }

    /// Sends an order, cancel or replace, for the firm behind a hub if the line names one.
    fn send_routed(&mut self, message: &impl Message) -> Vec<Event> {
        let slot = slot_of(message);
        match &self.hub_firm {
            Some(firm) => self.rig.send_slot(&on_behalf_of(slot, firm)),
            None => self.rig.send_slot(&slot),
        }
    }

    /// `cod keep dead=5s`; `anew`: after a scheduled reset of the sequence numbers.
    fn log_on(&mut self, client: usize, arguments: &[&str]) -> Vec<Event> {
        self.clients[client].connection += 1;
        if arguments.contains(&"anew") {
            self.clients[client].number = 1;
        }
        let mut logon = logon(self.next_head(client, CommandFlags::EMPTY), 30);
        let flag = |word| if arguments.contains(&word) { Boolean::True } else { Boolean::False };
        logon.cancel_on_disconnect = flag("cod").into();
        logon.keep_on_logout = flag("keep").into();
        let silence = arguments.iter().find_map(|word| word.strip_prefix("dead="));
        logon.dead_man_ms = silence.map_or(0, |time| (ns(time) / 1_000_000) as u32).into();
        self.rig.send(&logon)
    }

    /// `A 10 @ 100 ioc of BTC`, `A 10 market fok`
    fn new_order(
        &mut self,
        client: usize,
        flags: CommandFlags,
        side: Side,
        rest: &[&str],
    ) -> Vec<Event> {
        let head = self.next_head(client, flags);
        let new = self.order(head, side, rest);
        self.send_routed(&new)
    }

    /// `oco sell A 10 @ 110 | sell B 10 stop=90`, `oto` with the entry first.
    fn order_list(&mut self, client: usize, flags: CommandFlags, line: &str) -> Vec<Event> {
        let (list_type, orders) = line.split_once(' ').unwrap();
        let list_type = match list_type {
            "oco" => ListType::OneCancelsOther,
            _ => ListType::OneTriggersOther,
        };
        let head = self.next_head(client, flags);
        let orders: Vec<_> = orders
            .split(" | ")
            .map(|order| {
                let arguments: Vec<_> = order.split_whitespace().collect();
                let side = if arguments[0] == "buy" { Side::Buy } else { Side::Sell };
                self.order(head, side, &arguments[1..])
            })
            .collect();
        let first = &orders[0];
        let block = j::NewOrderList {
            head,
            instrument: first.instrument,
            account: first.account,
            symbol: first.symbol,
            list_type: list_type.into(),
            unsupported: first.unsupported,
            self_trade: first.self_trade,
            capacity: first.capacity,
            ..j::NewOrderList::ZERO
        };
        let entries: Vec<_> = orders.iter().map(list_entry).collect();
        self.rig.send_slot(&order_list(&block, &entries))
    }

    fn order(&self, head: CommandHead, side: Side, rest: &[&str]) -> j::NewOrder {
        let terms = Terms::of(&rest[2..]);
        let instrument = self.instrument_of(terms.symbol);
        let mut new = order(head, rest[0], side, rest[1], "1");
        new.instrument = instrument.into();
        new.symbol = fill_text(terms.symbol.as_bytes()).unwrap();
        new.ord_type = terms.ord_type.into();
        new.time_in_force = terms.time_in_force.into();
        new.unsupported = terms.unsupported.into();
        (new.price, new.stop_px) = (terms.price, terms.stop_px);
        (new.display_qty, new.min_qty) = (terms.display_qty, terms.min_qty);
        new.expire_time = match terms.expires_ns {
            None => 0,
            Some(ns) => self.rig.now.checked_add_signed(ns).unwrap(),
        }
        .into();
        new.conditions = terms.conditions;
        new.self_trade = terms.self_trade.into();
        new.account = terms.account;
        (new.party_firm, new.party_user) = (terms.parties.0.into(), terms.parties.1.into());
        new
    }

    /// The order that a client's name for it, or `#name` of any client, refers to.
    fn target(&self, client: usize, text: &str) -> (Side, u32, u64, String) {
        let known = match text.strip_prefix('#') {
            None => self.orders.get(&(client, text.to_string())).map(|o| (o.0, o.1, 0)),
            Some(text) => {
                let anybody = self.orders.iter().find(|((_, name), _)| name == text);
                anybody.map(|(_, order)| *order)
            }
        };
        let (side, instrument, id) = known.unwrap_or((Side::Buy, 1, 0));
        (side, instrument, id, if id == 0 { text.into() } else { "?".into() })
    }

    /// `A as C`, `#A as C`, `A as C of BTC`, `A as C side sell`
    fn cancel(&mut self, client: usize, flags: CommandFlags, rest: &[&str]) -> Vec<Event> {
        let (mut side, mut instrument, order_id, orig) = self.target(client, rest[0]);
        assert_eq!(rest[1], "as");
        match rest.get(3..) {
            Some(["of", symbol]) => instrument = self.instrument_of(symbol),
            Some(["side", "sell"]) => side = Side::Sell,
            other => assert!(other.is_some_and(<[_]>::is_empty), "{rest:?}"),
        }
        let mut message = cancel(self.next_head(client, flags), rest[2], &orig, side);
        (message.instrument, message.order_id) = (instrument.into(), order_id.into());
        self.send_routed(&message)
    }

    /// `A as A2 5 @ 100`
    fn replace(&mut self, client: usize, flags: CommandFlags, rest: &[&str]) -> Vec<Event> {
        let (side, instrument, order_id, orig) = self.target(client, rest[0]);
        assert_eq!(rest[1], "as");
        let terms = Terms::of(&rest[4..]);
        let head = self.next_head(client, flags);
        let mut message = replace(head, rest[2], &orig, side, rest[3], "1");
        (message.instrument, message.order_id) = (instrument.into(), order_id.into());
        message.ord_type = terms.ord_type.into();
        message.time_in_force = terms.time_in_force.into();
        message.unsupported = terms.unsupported.into();
        (message.price, message.stop_px) = (terms.price, terms.stop_px);
        message.display_qty = terms.display_qty;
        self.send_routed(&message)
    }

    /// `7 10@99/8@101 1@9/-:BTC post`
    fn quote(&mut self, client: usize, rest: &[&str]) -> Vec<Event> {
        let (entries, terms) = rest[1..].split_at(
            rest[1..].iter().position(|word| !word.contains('/')).unwrap_or(rest.len() - 1),
        );
        let terms = Terms::of(&[&["@", "1"], terms].concat());
        let entries: Vec<_> = entries.iter().map(|entry| self.quote_entry(entry)).collect();
        let block = j::MassQuote {
            head: self.next_head(client, CommandFlags::EMPTY),
            quote_id: rest[0].parse::<u64>().unwrap().into(),
            account: terms.account,
            self_trade: terms.self_trade.into(),
            conditions: terms.conditions,
        };
        self.rig.send_slot(&mass_quote(&block, &entries))
    }

    fn quote_entry(&self, text: &str) -> j::MassQuoteQuotes {
        let (sides, symbol) = text.split_once(':').unwrap_or((text, "ACME"));
        let (bid, offer) = sides.split_once('/').unwrap();
        let side = |text: &str| match text.split_once('@') {
            None => (Decimal8Null::NULL, Decimal8::new(0)),
            Some((qty, price)) => {
                (Decimal8Null::new(Some(mantissa(price))), Decimal8::new(mantissa(qty)))
            }
        };
        let ((bid_price, bid_qty), (offer_price, offer_qty)) = (side(bid), side(offer));
        let instrument = self.instrument_of(symbol).into();
        j::MassQuoteQuotes { instrument, bid_price, bid_qty, offer_price, offer_qty }
    }

    /// `positions MAIN as Q`, `balances as Q`
    fn ask_account(&mut self, client: usize, part: &str, rest: &[&str]) -> Vec<Event> {
        let (account, request) = match rest {
            ["as", request] => ("", request),
            [account, "as", request] => (*account, request),
            other => panic!("{other:?}"),
        };
        let part = match part {
            "positions" => AccountPart::Positions,
            "trades" => AccountPart::Trades,
            "watch-positions" => AccountPart::PositionsSubscribe,
            "watch-balances" => AccountPart::BalancesSubscribe,
            "unwatch-positions" => AccountPart::PositionsUnsubscribe,
            "unwatch-balances" => AccountPart::BalancesUnsubscribe,
            _ => AccountPart::Balances,
        };
        let head = self.next_head(client, CommandFlags::EMPTY);
        let account = fill_text(account.as_bytes()).unwrap();
        let part = part.into();
        self.rig.send(&j::AccountRequest { head, request_id: name(request), account, part })
    }

    fn status(&mut self, client: usize, flags: CommandFlags, rest: &[&str]) -> Vec<Event> {
        if let ["all", more @ .., "as", request] = rest {
            let instrument = more.first().map_or(0, |number| number.parse::<u32>().unwrap());
            let head = self.next_head(client, flags);
            let mass_status_req_id = name(request);
            let instrument = instrument.into();
            return self.rig.send(&j::OrderMassStatusRequest {
                head,
                mass_status_req_id,
                instrument,
            });
        }
        let (side, instrument, order_id, cl_ord_id) = self.target(client, rest[0]);
        let request = j::OrderStatusRequest {
            head: self.next_head(client, flags),
            cl_ord_id: name(&cl_ord_id),
            order_id: order_id.into(),
            instrument: instrument.into(),
            side: side.into(),
            ..j::OrderStatusRequest::ZERO
        };
        self.rig.send(&request)
    }

    fn remember(&mut self, event: &Event) {
        self.remember_reason(event);
        if let Some(r) = event.get::<oe::QuoteAck>() {
            let client = event.head.session.get() as usize - 1;
            let sides = [(r.bid_order_id, Side::Buy, 'B'), (r.offer_order_id, Side::Sell, 'S')];
            for (id, side, letter) in sides.into_iter().filter(|(id, ..)| id.get() != 0) {
                let name = format!("{}/{}{letter}", r.quote_id, r.instrument);
                self.names.insert(id.get(), name.clone());
                self.orders.insert((client, name), (side, r.instrument.get(), id.get()));
            }
        }
        let (name, side, instrument, id) = if let Some(r) = event.get::<oe::ExecutionReportNew>() {
            (r.cl_ord_id, r.side, r.instrument, r.order_id.get())
        } else if let Some(r) = event.get::<oe::ExecutionReportReplaced>() {
            (r.cl_ord_id, r.side, r.instrument, r.order_id.get())
        } else {
            return;
        };
        let (client, name) = (event.head.session.get() as usize - 1, string(&name));
        self.names.insert(id, name.clone());
        self.orders.insert((client, name), (side.known().unwrap(), instrument.get(), id));
    }

    fn remember_reason(&mut self, event: &Event) {
        let reason = if let Some(r) = event.get::<oe::ExecutionReportRejected>() {
            format!("OrdRejReason {:?}", r.reason.known().unwrap())
        } else if let Some(r) = event.get::<oe::CancelReject>() {
            format!("CxlRejReason {:?}", r.reason.known().unwrap())
        } else if let Some(r) = event.get::<oe::ExecutionReportExpired>() {
            format!("CancelCause {:?}", r.cause.known().unwrap())
        } else if let Some(r) = event.get::<oe::ExecutionReportCanceled>() {
            format!("CancelCause {:?}", r.cause.known().unwrap())
        } else if let Some(r) = event.get::<oe::QuoteAck>()
            && let Some(reason) = OrdRejReasonCode(r.bid_reason).known()
        {
            format!("OrdRejReason {reason:?}")
        } else if let Some(r) = event.get::<oe::MassActionReport>() {
            format!("MassRejReason {:?}", r.reason.known().unwrap())
        } else if let Some(r) = event.get::<j::AdminAnswer>() {
            format!("AdminResult {:?}", r.result.known().unwrap())
        } else {
            return;
        };
        self.reasons.insert(reason);
    }

    /// `book`, `book of BTC`: the shown orders, best price first, oldest first. `book all`: every
    /// open order, with its shown quantity and the reason why it waits.
    fn book(&self, rest: &[&str]) -> Vec<String> {
        let (all, rest) = match rest {
            ["all", rest @ ..] => (true, rest),
            rest => (false, rest),
        };
        let at = match rest {
            ["of", symbol] => self.instrument_of(symbol) as usize - 1,
            _ => 0,
        };
        let stops = [Kind::Stop, Kind::QuotedStop, Kind::Waiting];
        let kinds = [Kind::Shown, Kind::Hidden, Kind::Whole].into_iter().chain(stops);
        let kinds = kinds.filter(|kind| all || *kind == Kind::Shown);
        let engine = &self.rig.engine;
        let places = kinds.flat_map(|kind| [(kind, Side::Buy), (kind, Side::Sell)]);
        let line = |(kind, side)| {
            let trailing = engine
                .trailing_stops(at as u32)
                .filter(move |slot| kind == Kind::Stop && engine.order(*slot).side == side);
            engine.books().walk(at as u32, kind, side).chain(trailing).map(move |slot| {
                let shown = if kind == Kind::Stop {
                    engine.order(slot).open_lots()
                } else {
                    engine.books().shown_lots(slot)
                };
                self.order_line(at, engine.order(slot), kind, shown, all)
            })
        };
        places.flat_map(line).collect()
    }

    fn order_line(&self, at: usize, order: &Order, kind: Kind, shown: i64, all: bool) -> String {
        let i = &self.rig.engine.instruments()[at];
        let (qty, open) = (|lots| decimal(Decimal8::new(i.qty(lots))), order.open_lots());
        let price = |ticks| decimal(Decimal8::new(i.price(ticks)));
        let of = if all && shown != open { format!(" of {}", qty(open)) } else { String::new() };
        let why = match kind {
            Kind::Shown => String::new(),
            Kind::Hidden => " hidden".into(),
            Kind::Whole => " aon".into(),
            Kind::Stop => format!(" stop {}", price(self.rig.engine.stop_ticks(order))),
            Kind::QuotedStop => format!(" stop {} by quote", price(order.stop_ticks)),
            Kind::Waiting => " waiting".into(),
        };
        let (side, name) = (side_word(order.side), &self.names[&order.id.0]);
        format!("{side} {}{of} @ {} {name}{why}", qty(shown), price(order.ticks))
    }

    /// `balance 7/MAIN USD -> 90 of 100`: available and total.
    fn balance(&self, account: &str, asset: &str) -> String {
        let (firm, name) = self.account(account);
        let risk = self.rig.engine.risk();
        let account = risk.find_account(firm, &name).expect("an account");
        let balance =
            risk.balance(account, &fill_text(asset.as_bytes()).unwrap()).expect("an asset");
        let text = |value: i128| decimal(Decimal8::new(value.try_into().unwrap()));
        format!("{} of {}", text(balance.available()), text(balance.total))
    }

    fn of_symbol(&self, number: u32) -> String {
        match number {
            1 => String::new(),
            _ => format!(" of {}", string(&self.instruments[number as usize - 1].symbol)),
        }
    }

    /// Number of an instrument; 0: unknown.
    fn instrument_of(&self, symbol: &str) -> u32 {
        let known = self.instruments.iter().position(|i| text(&i.symbol) == symbol.as_bytes());
        known.map_or(0, |at| at as u32 + 1)
    }
}
