//! Script lines of the operator, and mass actions, which clients can send too.
//!
//! ```text
//! instrument ACME pro-rata top=40 min=2 static=500 dynamic=200 action=auction collar=100
//!     protection=100 base=BTC quote=USD volatility=60s indicative=5s notional=1000 loses-place
//! instrument NEW tick=0.5 lot=1 qty=1000 max=200 reference=100 phase=preopen …      a new one
//! operator: phase ACME closing | reference ACME 100
//! operator: schedule 0 at 17:30 closed [of ACME] | schedule 0 once at … | schedule 0 out
//! operator: auctions wait | auctions end                  venue.auctions_wait_for_operator
//! operator: rules 22                                      the log moves to these rules
//! operator: auction-rebates on | auction-rebates off      venue.auction_rebates
//! operator: upgrade                                       the newest rules begin
//! operator: hours 1 08:00 18:00                           of session 1, with a daily reset
//! operator: firm 7 orders=3 notional=1000 position=10
//! operator: account 7/MAIN orders=3 notional=1000 position=10 funded
//! operator: fees tier=1 volume=1000 maker=-10 taker=20
//! operator: protect 1 500 in 10s                          quotes of session 1
//! operator: slices 5                                      the iceberg slice limit
//! operator: limits fills=2 trailing=4 reserve=50 steps=1  the limits of §11
//! operator: permit session=1 | firm=7 [instruments=ACME,BTC | instruments=] [not=market,ioc,aon,iceberg]
//! operator: deposit 100 USD to 7/MAIN | withdraw 100 USD from 7/MAIN
//! operator: book 100 USD to 7/MAIN as REFERENCE | reverse 100 USD to 7/MAIN as REFERENCE
//! operator: cancel | block | kill | unblock session=1 | user=9 | account=7/MAIN | firm=7 | everyone
//!     [of ACME] [buys | sells]
//! ```

use super::Play;
use super::terms::{ns, phase_of, time_of_day_ns};
use crate::common::event_text::mantissa;
use engine::log::admin_request::{Change, encode};
use engine::state::recovery::Causes;
use engine::{Commands, Event};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Allocation, BandAction, Boolean, CommandHead, Decimal8, LedgerKind, MassActionScope,
    MassActionType, OrderTerms, Phase, Side,
};

impl Play {
    /// The line `instrument …`: changes the rules of an instrument, or defines a new one.
    pub(crate) fn instrument(&mut self, arguments: &[&str]) -> Vec<Event> {
        let at = self.instrument_of(arguments[0]) as usize;
        let mut define = match at.checked_sub(1) {
            Some(at) => self.instruments[at],
            None => j::InstrumentDefine {
                symbol: fill_text(arguments[0].as_bytes()).unwrap(),
                tick_size: decimal("0.01"),
                lot_size: decimal("1"),
                quantity_max: decimal("1000000"),
                phase: Phase::Continuous.into(),
                ..j::InstrumentDefine::ZERO
            },
        };
        for word in &arguments[1..] {
            let (key, value) = word.split_once('=').unwrap_or((word, ""));
            match key {
                "tick" => define.tick_size = decimal(value),
                "lot" => define.lot_size = decimal(value),
                "max" => define.price_max = decimal(value),
                "reference" => define.reference_price = decimal(value),
                "phase" => define.phase = phase_of(value).into(),
                "below" => define.ticks_below = number(value).into(),
                _ => set_rule(&mut define, key, value),
            }
            let fixed = ["reference", "phase"].contains(&key);
            assert!(at == 0 || !fixed, "{key} counts where the instrument is new");
        }
        match at.checked_sub(1) {
            Some(at) => self.instruments[at] = define,
            None => self.instruments.push(define),
        }
        self.rig.send(&define)
    }

    /// A line that begins with `operator: `, without these words.
    pub(crate) fn operate(&mut self, line: &str) -> Vec<Event> {
        let arguments: Vec<_> = line.split_whitespace().collect();
        match arguments[0] {
            "slices" => self.rig.send(&j::VenueDefine {
                iceberg_slices_max: number(arguments[1]).into(),
                ..crate::common::venue()
            }),
            "limits" => self.rig.send(&work_limits(&arguments[1..])),
            "phase" => self.rig.send(&j::PhaseSet {
                head: CommandHead::ZERO,
                instrument: self.filter(arguments[1]).into(),
                phase: phase_of(arguments[2]).into(),
            }),
            "reference" => self.rig.send(&j::ReferencePriceSet {
                head: CommandHead::ZERO,
                instrument: self.filter(arguments[1]).into(),
                price: decimal(arguments[2]),
            }),
            "uncross" => self.rig.send(&j::AuctionRelease {
                head: CommandHead::ZERO,
                instrument: self.filter(arguments[1]).into(),
                price: decimal(arguments[2]),
            }),
            "auctions" => self.rig.send(&j::AuctionRulesDefine {
                head: CommandHead::ZERO,
                waits_for_operator: crate::oracle::setup::boolean(arguments[1] == "wait"),
            }),
            "auction-rebates" => self.rig.send(&j::AuctionFeesDefine {
                head: CommandHead::ZERO,
                pays_rebates: crate::oracle::setup::boolean(arguments[1] == "on"),
            }),
            "upgrade" => self.rig.send(&crate::common::newest_rules()),
            "recover" => self.rig.send(&Causes::OUTAGE.begin()),
            "reopen" => self.rig.send(&Causes::OUTAGE.end()),
            "schedule" => self.schedule(&arguments[1..]),
            "hours" => self.set_hours(&arguments[1..]),
            "firm" => self.limit_firm(&arguments[1..]),
            "account" => self.limit_account(&arguments[1..]),
            "protect" => {
                let session = self.rig.engine.sessions()[number(arguments[1]) as usize - 1].comp_id;
                self.rig.send(&j::QuoteProtectionDefine {
                    comp_id: session,
                    notional_max: decimal(arguments[2]),
                    window_ms: ((ns(arguments[4]) / 1_000_000) as u32).into(),
                    ..j::QuoteProtectionDefine::ZERO
                })
            }
            "fees" => self.rig.send(&fees(&arguments[1..])),
            "permit" => self.permit(&arguments[1..]),
            "deposit" | "withdraw" => self.transfer(&arguments),
            "book" | "reverse" => self.book_deposit(&arguments),
            "rules" => {
                let rules = arguments[1].parse::<u32>().unwrap().into();
                self.rig.send(&j::RulesBegin { rules, ..j::RulesBegin::ZERO })
            }
            "bust" => self.rig.send(&j::TradeBust {
                head: CommandHead::ZERO,
                trade_id: arguments[1].parse::<u64>().unwrap().into(),
            }),
            "cancel" | "block" | "kill" | "unblock" => {
                let mut action = self.mass_action(&arguments);
                if action.scope == MassActionScope::Account.into() && action.firm.get() == 0 {
                    action.firm = self.firm_of(&action.account).into();
                }
                self.rig.send(&action)
            }
            other => panic!("{other}"),
        }
    }

    /// Number of an instrument; `*` means all, `?` an instrument that does not exist.
    fn filter(&self, symbol: &str) -> u32 {
        match symbol {
            "*" => 0,
            "?" => 99,
            known => self.instrument_of(known),
        }
    }

    fn schedule(&mut self, arguments: &[&str]) -> Vec<Event> {
        let mut line =
            j::ScheduleDefine { line: number(arguments[0]).into(), ..j::ScheduleDefine::ZERO };
        let mut arguments = arguments.to_vec();
        let today = if arguments[1] == "once" {
            arguments.remove(1);
            self.rig.now / ns("24h") * ns("24h")
        } else {
            0
        };
        if arguments[1] == "at" {
            line.time_ns = (today + time_of_day_ns(arguments[2])).into();
            line.phase = phase_of(arguments[3]).into();
            line.active = Boolean::True.into();
            line.instrument = arguments.get(5).map_or(0, |symbol| self.filter(symbol)).into();
        } else {
            assert_eq!(arguments[1], "out");
        }
        self.rig.send(&line)
    }

    /// Defines the session's windows of today and tomorrow.
    fn set_hours(&mut self, arguments: &[&str]) -> Vec<Event> {
        let today = self.rig.now / ns("24h") * ns("24h");
        let mut events = Vec::new();
        for day in [today, today + ns("24h")] {
            let opens = (day + time_of_day_ns(arguments[1])).into();
            events.extend(self.rig.send(&j::SessionWindow {
                hours: 1.into(),
                opens,
                closes: (day + time_of_day_ns(arguments[2])).into(),
                numbers_from: opens,
                ..Message::ZERO
            }));
        }
        let define = self.clients[number(arguments[0]) as usize - 1].define;
        events.extend(self.rig.send(&j::SessionDefine { hours: 1.into(), ..define }));
        events
    }

    fn limit_firm(&mut self, arguments: &[&str]) -> Vec<Event> {
        let mut define = j::FirmDefine { firm: number(arguments[0]).into(), ..j::FirmDefine::ZERO };
        for word in &arguments[1..] {
            match word.split_once('=').unwrap_or((word, "")) {
                ("orders", max) => define.open_orders_max = number(max).into(),
                ("notional", max) => define.open_notional_max = decimal(max),
                ("position", max) => define.position_max = decimal(max),
                _ => panic!("{word}"),
            }
        }
        self.rig.send(&define)
    }

    /// Everything that the line does not forbid is permitted.
    fn permit(&mut self, arguments: &[&str]) -> Vec<Event> {
        let mut define =
            j::PermissionsDefine { all_instruments: Boolean::True.into(), ..Message::ZERO };
        for word in arguments {
            match word.split_once('=').unwrap() {
                ("session", at) => {
                    let session = self.rig.engine.sessions().get(number(at) as usize - 1);
                    define.comp_id = session.map_or([b'?'; 24], |session| session.comp_id);
                }
                ("firm", firm) => define.firm = number(firm).into(),
                ("instruments", list) => {
                    define.all_instruments = Boolean::False.into();
                    let listed = list.split(',').filter(|symbol| !symbol.is_empty());
                    let bits = listed.map(|symbol| 1u64 << (self.instrument_of(symbol) - 1));
                    define.instruments.word0 = bits.fold(0, |all, bit| all | bit).into();
                }
                ("not", list) => {
                    let bits = list.split(',').map(|term| term_of(term).0.get());
                    define.forbidden = OrderTerms(bits.fold(0, |all, bit| all | bit).into());
                }
                _ => panic!("{word}"),
            }
        }
        self.rig.send(&define)
    }

    fn limit_account(&mut self, arguments: &[&str]) -> Vec<Event> {
        let (firm, account) = self.account(arguments[0]);
        let mut define = j::AccountDefine { account, firm: firm.into(), ..j::AccountDefine::ZERO };
        for word in &arguments[1..] {
            match word.split_once('=').unwrap_or((word, "")) {
                ("orders", max) => define.open_orders_max = number(max).into(),
                ("notional", max) => define.open_notional_max = decimal(max),
                ("position", max) => define.position_max = decimal(max),
                ("funded", _) => define.funded = Boolean::True.into(),
                _ => panic!("{word}"),
            }
        }
        self.rig.send(&define)
    }

    /// `deposit 100 USD to 7/MAIN`
    fn transfer(&mut self, arguments: &[&str]) -> Vec<Event> {
        let sign = if arguments[0] == "deposit" { 1 } else { -1 };
        let (firm, account) = self.account(arguments[4]);
        self.rig.send(&j::Transfer {
            head: CommandHead::ZERO,
            account,
            firm: firm.into(),
            asset: fill_text(arguments[2].as_bytes()).unwrap(),
            amount: Decimal8::new(sign * mantissa(arguments[1])),
            ..j::Transfer::ZERO
        })
    }

    /// Books or reverses a deposit with a reference, which needs an admin request.
    fn book_deposit(&mut self, arguments: &[&str]) -> Vec<Event> {
        let (firm, to_account) = self.account(arguments[4]);
        let deposit = j::LedgerPost {
            reference: fill_text(arguments[6].as_bytes()).unwrap(),
            asset: fill_text(arguments[2].as_bytes()).unwrap(),
            amount: decimal(arguments[1]),
            kind: LedgerKind::Deposit.into(),
            to_firm: firm.into(),
            to_account,
            ..Message::ZERO
        };
        let mut step = Change::default();
        if arguments[0] == "book" {
            step.push(&deposit);
        } else {
            step.push(&crate::partitions::funds::reversal(&deposit));
        }
        let request_id = fill_text(arguments.concat().as_bytes()).unwrap();
        let request = j::AdminRequest { request_id, ..Message::ZERO };
        let run = encode(CommandHead::for_admin_ticket(1), Some(&request), &[step]).concat();
        let events = Commands::new(&run).flat_map(|slot| self.rig.send_slot(slot));
        events.filter(|event| event.get::<j::AdminFinished>().is_none()).collect()
    }

    /// `7/MAIN` is an account of firm 7; `MAIN` one of the firm whose client uses it.
    pub(crate) fn account(&self, text: &str) -> (u32, [u8; 16]) {
        let (firm, name) = text.split_once('/').unwrap_or(("", text));
        let name = fill_text(name.as_bytes()).unwrap();
        let firm = if firm.is_empty() { self.firm_of(&name) } else { number(firm) };
        (firm, name)
    }

    fn firm_of(&self, account: &[u8; 16]) -> u32 {
        let mut sessions = self.rig.engine.sessions().iter();
        sessions.find(|session| session.account == *account).expect("some client's account").firm
    }

    /// `cancel firm=7 of BTC buys`, without a sender.
    pub(crate) fn mass_action(&self, arguments: &[&str]) -> j::MassAction {
        let mut action = j::MassAction {
            action: match arguments[0] {
                "cancel" => MassActionType::Cancel,
                "block" => MassActionType::Block,
                "kill" => MassActionType::Kill,
                "unblock" => MassActionType::Unblock,
                other => panic!("{other}"),
            }
            .into(),
            ..j::MassAction::ZERO
        };
        let mut arguments = arguments[1..].iter();
        while let Some(word) = arguments.next() {
            let (key, value) = word.split_once('=').unwrap_or((word, "0"));
            let mut scope = |scope: MassActionScope, target: u32| {
                (action.scope, action.target) = (scope.into(), target.into());
            };
            match key {
                "session" => scope(MassActionScope::Session, number(value)),
                "user" => scope(MassActionScope::User, number(value)),
                "firm" => scope(MassActionScope::Firm, number(value)),
                "everyone" => scope(MassActionScope::Everyone, 0),
                "account" => {
                    scope(MassActionScope::Account, 0);
                    let (firm, name) = value.split_once('/').unwrap_or(("0", value));
                    action.firm = number(firm).into();
                    action.account = fill_text(name.as_bytes()).unwrap();
                }
                "of" => action.instrument = self.filter(arguments.next().unwrap()).into(),
                "buys" => action.side = Side::Buy.code(),
                "sells" => action.side = Side::Sell.code(),
                _ => panic!("{word}"),
            }
        }
        action
    }
}

fn work_limits(arguments: &[&str]) -> j::VenueDefine {
    let mut define = crate::common::venue();
    for (key, value) in arguments.iter().map(|word| word.split_once('=').unwrap()) {
        let limit = match key {
            "fills" => &mut define.fills_max,
            "trailing" => &mut define.trailing_stops_max,
            "reserve" => &mut define.reserve_percent,
            "steps" => &mut define.slice_steps,
            "orders" => &mut define.orders_max,
            "pages" => &mut define.pages_max,
            _ => panic!("{key}"),
        };
        limit.set(number(value));
    }
    define
}

fn set_rule(define: &mut j::InstrumentDefine, key: &str, value: &str) {
    let ms = || ((ns(value) / 1_000_000) as u32).into();
    let asset = || fill_text(value.as_bytes()).unwrap();
    match key {
        "qty" => define.quantity_max = decimal(value),
        "notional" => define.notional_max = decimal(value),
        "notional-min" => define.notional_min = decimal(value),
        "base" => define.base = asset(),
        "quote" => define.quote = asset(),
        "static" => define.static_band_bps = number(value).into(),
        "dynamic" => define.dynamic_band_bps = number(value).into(),
        "collar" => define.collar_bps = number(value).into(),
        "protection" => define.protection_bps = number(value).into(),
        "volatility" => define.volatility_auction_ms = ms(),
        "indicative" => define.indicative_ms = ms(),
        "top" => define.top_order_percent = (number(value) as u16).into(),
        "min" => define.minimum_lots = number(value).into(),
        "pro-rata" => define.allocation = Allocation::ProRata.into(),
        "loses-place" => define.replace_loses_place = Boolean::True.into(),
        "iceberg-counts-fills" => define.iceberg_counts_fills = Boolean::True.into(),
        "action" => {
            let auction = value == "auction";
            assert!(auction || value == "reject", "{value}");
            let action = if auction { BandAction::Auction } else { BandAction::Reject };
            define.band_action = action.into();
        }
        _ => panic!("{key}"),
    }
}

fn term_of(word: &str) -> OrderTerms {
    match word {
        "market" => OrderTerms::MARKET,
        "limit" => OrderTerms::LIMIT,
        "stop" => OrderTerms::STOP,
        "stop-limit" => OrderTerms::STOP_LIMIT,
        "mtl" => OrderTerms::MARKET_TO_LIMIT,
        "day" => OrderTerms::DAY,
        "gtc" => OrderTerms::GOOD_TILL_CANCEL,
        "open" => OrderTerms::AT_THE_OPENING,
        "ioc" => OrderTerms::IMMEDIATE_OR_CANCEL,
        "fok" => OrderTerms::FILL_OR_KILL,
        "gtd" => OrderTerms::GOOD_TILL_DATE,
        "close" => OrderTerms::AT_THE_CLOSE,
        "post" => OrderTerms::POST_ONLY,
        "slide" => OrderTerms::POST_ONLY_SLIDE,
        "aon" => OrderTerms::ALL_OR_NONE,
        "hidden" => OrderTerms::HIDDEN,
        "iceberg" => OrderTerms::ICEBERG,
        "min" => OrderTerms::MIN_QTY,
        other => panic!("{other}"),
    }
}

fn fees(arguments: &[&str]) -> j::FeesDefine {
    let mut define = j::FeesDefine::ZERO;
    for word in arguments {
        match word.split_once('=').unwrap() {
            ("tier", tier) => define.tier = number(tier).into(),
            ("volume", volume) => define.volume_min = decimal(volume),
            ("maker", ppm) => define.maker_ppm = ppm.parse::<i32>().unwrap().into(),
            ("taker", ppm) => define.taker_ppm = ppm.parse::<i32>().unwrap().into(),
            _ => panic!("{word}"),
        }
    }
    define
}

fn number(text: &str) -> u32 {
    text.parse().unwrap_or_else(|_| panic!("{text}"))
}

fn decimal(text: &str) -> Decimal8 {
    Decimal8::new(mantissa(text))
}
