//! Compares the templates with the general encoder and the translator, on seeded random reports and
//! on those of a real engine.

use crate::command_slot::Slot;
use crate::directory::{Directory, Specification};
use crate::fix::fields::Scanner;
use crate::fix::inbound::{Expected, command, msg_type_of};
use crate::fix::outbound::{Envelope, MESSAGE_BYTES_MAX, general, message_in};
use crate::fix::versions::FixVersion;
use engine::log::event::RELAYED;
use engine::{Engine, Event, Limits, Step};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::market_data::InstrumentDefinition;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, CancelCause, CommandHead, Conditions, Decimal8, Decimal8Null, EventFlags, Notation,
    OrdStatus, OrdType, PartyRoles, Phase, Protocol, SelfTrade, Side, TimeInForce,
};
use std::ops::Range;
use zerocopy::IntoBytes;

/// Each seed makes one report, which is written in every version.
const SEEDS: Range<u64> = 0..20_000;
const ONE: i64 = 100_000_000;
/// 2026-01-05 09:00 UTC.
const NOW: u64 = 1_767_603_600_000_000_000;
const NAMES: [&str; 4] = ["A", "BTC-USDT", "SIXTEEN-LETTERS.", "A-COMP-ID-OF-24-LETTERS."];

#[test]
fn every_usual_report_has_a_template_with_the_bytes_of_the_general_encoder() {
    let directory = directory();
    for seed in SEEDS {
        let case = Case::usual(&mut Rng(seed));
        assert_eq!(case.compare(&directory), Ok(true), "seed {seed}");
    }
}

#[test]
fn a_report_with_any_values_is_declined_or_has_the_bytes_of_the_general_encoder() {
    let directory = directory();
    let mut templates = 0;
    for seed in SEEDS {
        let rng = &mut Rng(seed);
        let mut case = Case::usual(rng);
        for _ in 0..=rng.below(6) {
            case.mutate(rng);
        }
        let used = case.compare(&directory).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        templates += u64::from(used);
    }
    assert!((SEEDS.end / 4..SEEDS.end * 3 / 4).contains(&templates), "{templates} templates");
}

/// Random changes would rarely hit one code with one value.
#[test]
fn every_value_of_every_code_is_declined_or_has_the_bytes_of_the_general_encoder() {
    macro_rules! offsets {
        ($message:ty: $($field:ident)*) => {
            [$(8 + std::mem::offset_of!($message, $field)),*]
        };
    }
    let in_details =
        offsets!(j::OrderDetails: side position_effect notation id_source conditions working);
    let in_trade = offsets!(oe::ExecutionReportTrade:
        side ord_type time_in_force ord_status aggressor auction capacity parties);
    let in_cancel = offsets!(oe::ExecutionReportCanceled: ord_status cause);
    let in_replace = offsets!(oe::ExecutionReportReplaced: ord_status);
    let in_new = offsets!(oe::ExecutionReportNew: conditions);
    let directory = directory();
    for (template, is_details, offsets) in [
        (oe::ExecutionReportNew::TEMPLATE_ID, true, &in_details[..]),
        (oe::ExecutionReportNew::TEMPLATE_ID, false, &in_new),
        (oe::ExecutionReportTrade::TEMPLATE_ID, false, &in_trade),
        (oe::ExecutionReportCanceled::TEMPLATE_ID, false, &in_cancel),
        (oe::ExecutionReportReplaced::TEMPLATE_ID, false, &in_replace),
    ] {
        let cases = SEEDS.map(|seed| (seed, Case::usual(&mut Rng(seed)))).filter(|(_, case)| {
            case.event.template().1 == template && (case.details.is_some() || !is_details)
        });
        for (seed, case) in cases.take(4) {
            for (&at, value) in offsets.iter().flat_map(|at| (0..=255).map(move |v| (at, v))) {
                let mut case = case.clone();
                let changed = case.details.as_mut().filter(|_| is_details);
                changed.unwrap_or(&mut case.event).message[at] = value;
                if let Err(error) = case.compare(&directory) {
                    panic!("seed {seed}, {value} at {at}: {error}");
                }
            }
        }
    }
}

#[test]
fn a_comp_id_of_any_length_with_any_byte_is_written_as_by_the_general_encoder() {
    let directory = directory();
    let mut case = Case::usual(&mut Rng(1));
    for length in 0..70 {
        let name: Vec<u8> = (b'0'..).take(length).collect();
        case.client.clone_from(&name);
        assert_eq!(case.compare(&directory), Ok(length <= 64), "{length} bytes");
        for (at, byte) in (0..length).flat_map(|at| [0, 1, 31, 127, 128, 255].map(|b| (at, b))) {
            case.client.clone_from(&name);
            case.client[at] = byte;
            assert_eq!(case.compare(&directory), Ok(false), "{byte} at {at} of {length}");
        }
    }
}

#[test]
fn a_buffer_of_any_size_gets_the_result_of_the_general_encoder() {
    let directory = directory();
    let case = Case::usual(&mut Rng(2));
    let report = (&case.event, case.details.as_ref());
    let envelope = case.envelope();
    for (size, version) in (0..=MESSAGE_BYTES_MAX).flat_map(|n| FixVersion::ALL.map(|v| (n, v))) {
        assert_eq!(
            message_in(version, report, &envelope, &directory, &mut vec![0; size]),
            general(version, report.0, report.1, &envelope, &directory, &mut vec![0; size]),
            "{size} bytes, {version:?}"
        );
    }
}

#[test]
fn the_reports_that_the_engine_sends_for_usual_requests_have_templates() {
    const PARTIES: &str = "453=2|448=1|447=D|452=1|448=1|447=D|452=12";
    let mut venue = Venue::new();
    for (kind, fields, reports) in [
        ("D", "11=a|54=1|40=2|44=10.5|38=9".into(), 1),
        ("D", format!("11=b|54=1|40=2|44=10|38=9|1=DESK|528=A|{PARTIES}|5019=1"), 1),
        ("D", "11=c|54=2|40=2|44=12|38=9|18=6|59=1".into(), 1),
        ("D", "11=d|54=5|40=2|44=13|38=9|5018=Y|526=mine|77=O".into(), 1),
        ("D", "11=e|54=2|40=2|44=14|38=90|111=10|59=6|126=20260105-12:00:00".into(), 1),
        ("D", "11=f|54=1|40=4|44=21|99=20|38=1".into(), 1),
        ("G", "11=a2|41=a|54=1|40=2|44=10.5|38=8".into(), 1),
        ("G", "11=c2|41=c|54=2|40=2|44=11.5|38=9|18=6|59=1".into(), 1),
        ("D", "11=g|54=2|40=2|44=10|38=20|59=3".into(), 6),
        ("D", "11=h|54=1|40=1|38=2|59=3".into(), 3),
        ("F", "11=c3|41=c2|54=2|38=9".into(), 1),
    ] {
        let mut details = None;
        let mut seen = 0;
        for event in venue.request(kind, &fields) {
            if event.is_details() {
                details = Some(event);
            } else if event.template().0 == oe::SCHEMA_ID {
                let case = Case { event, details: details.take(), ..Case::usual(&mut Rng(seen)) };
                assert_eq!(case.compare(&venue.directory), Ok(true), "report {seen} of {fields}");
                seen += 1;
            }
        }
        assert_eq!(seen, reports, "{fields}");
    }
}

/// A report and the settings of its session.
#[derive(Clone)]
struct Case {
    event: Event,
    details: Option<Event>,
    venue: Vec<u8>,
    client: Vec<u8>,
    resent_at: Option<u64>,
    log_ahead_ns: i64,
    venue_tags: bool,
}

impl Case {
    /// Whether templates wrote the report. An error: one has other bytes than the general encoder.
    fn compare(&self, directory: &Directory) -> Result<bool, String> {
        let report = (&self.event, self.details.as_ref());
        let envelope = self.envelope();
        let mut used = true;
        for version in FixVersion::ALL {
            // A send buffer has the bytes of earlier messages.
            let [mut first, mut second] = [[0xA5; MESSAGE_BYTES_MAX]; 2];
            let Some(length) =
                super::write(version, report.0, report.1, &envelope, directory, &mut first)
            else {
                used = false;
                continue;
            };
            let wanted = general(version, report.0, report.1, &envelope, directory, &mut second);
            let wanted = wanted.ok().flatten().unwrap_or_default();
            if first[..length] != *wanted {
                let show = |bytes| String::from_utf8_lossy(bytes).replace('\x01', "|");
                return Err(format!(
                    "template {}, general {}",
                    show(&first[..length]),
                    show(wanted)
                ));
            }
        }
        Ok(used)
    }

    fn envelope(&self) -> Envelope<'_> {
        let Self { resent_at, log_ahead_ns, venue_tags, .. } = *self;
        Envelope {
            venue: &self.venue,
            client: &self.client,
            resent_at,
            log_ahead_ns,
            venue_tags,
            garbled: None,
        }
    }

    /// A report that must have a template.
    fn usual(rng: &mut Rng) -> Self {
        let details = rng.one_in(2).then(|| usual_details(rng));
        let mut event = usual_report(rng, details.as_ref());
        event.head.number.set(rng.number());
        event.head.seq.set(rng.number());
        event.head.received.set(rng.number());
        event.head.flags = event.head.flags.with(rng.sometimes(RELAYED, EventFlags::EMPTY));
        event.head.time.set(if rng.one_in(4) { rng.number() } else { NOW + (rng.next() >> 10) });
        for flag in [EventFlags::POSS_RESEND, EventFlags::FEE_IN_BASE] {
            event.head.flags = event.head.flags.with(rng.sometimes(flag, EventFlags::EMPTY));
        }
        let third_party = rng.pick(&[0_u32, 0, 0, 0, 1, 4]);
        *event.message.last_chunk_mut().expect("a longer array") = third_party.to_le_bytes();
        Self {
            event,
            details: details.as_ref().map(Event::of),
            venue: rng.name(24),
            client: rng.name(24),
            resent_at: rng.one_in(4).then(|| NOW + (rng.next() >> 10)),
            log_ahead_ns: if rng.one_in(4) { rng.decimal().get() } else { 0 },
            venue_tags: rng.one_in(2),
        }
    }

    /// Changes one byte of the event or its details, or the kind of details.
    fn mutate(&mut self, rng: &mut Rng) {
        if rng.one_in(20) {
            let others =
                [Event::of(&j::DuplicateDetails::ZERO), Event::of(&j::RequestDetails::ZERO)];
            self.details = rng.one_in(2).then(|| rng.pick(&others));
        }
        let changed = self.details.as_mut().filter(|_| rng.one_in(2)).unwrap_or(&mut self.event);
        let bytes = changed.as_mut_bytes();
        let any = rng.next() as u8;
        let small = rng.below(10) as u8;
        bytes[rng.below(bytes.len())] = rng.pick(&[any, small, 0]);
    }
}

#[expect(clippy::needless_update, reason = "the macro serves reports with more fields too")]
fn usual_report(rng: &mut Rng, details: Option<&j::OrderDetails>) -> Event {
    let order_qty = rng.decimal();
    let price = rng.decimal();
    let has_account = !rng.one_in(4);
    let mut parties = PartyRoles::EMPTY;
    for (role, _) in crate::fix::inbound::PARTY_ROLES {
        if rng.one_in(4) && (has_account || role != PartyRoles::CUSTOMER_ACCOUNT) {
            parties = parties.with(role);
        }
    }
    let times_in_force = TimeInForce::ALL.map(|one| match one {
        TimeInForce::AtTheClose => TimeInForce::Day,
        one => one,
    });
    let types = [OrdType::Market, OrdType::Limit, OrdType::Stop, OrdType::StopLimit];
    let open = [OrdStatus::New, OrdStatus::PartiallyFilled, OrdStatus::Filled];
    let term = |units: Option<Decimal8>| Decimal8Null::new(units.map(Decimal8::get));
    macro_rules! report {
        ($message:ident { $($field:ident: $value:expr,)* }) => {
            Event::of(&oe::$message {
                order_id: rng.number().into(),
                exec_id: rng.number().into(),
                cl_ord_id: rng.padded(),
                account: if has_account { rng.padded() } else { [0; 16] },
                instrument: (1 + rng.below(3) as u32).into(),
                price: term((!rng.one_in(4)).then_some(price)),
                order_qty,
                side: rng.pick(&Side::ALL).into(),
                ord_type: rng.pick(&types).into(),
                time_in_force: rng.pick(&times_in_force).into(),
                copy_of: rng.pick(&[0_u32, 0, 0, 0, 2, 4]).into(),
                capacity: rng.pick(b"\0\0\0AGIPRW"),
                parties,
                firm: (rng.number() as u32).into(),
                user: (rng.number() as u32).into(),
                $($field: $value,)*
                ..Message::ZERO
            })
        };
    }
    macro_rules! ended {
        ($message:ident, $status:ident) => {
            report!($message {
                orig_cl_ord_id: if rng.one_in(2) { rng.padded() } else { [0; 36] },
                cum_qty: rng.decimal(),
                avg_px: rng.decimal_or(price),
                ord_status: OrdStatus::$status.into(),
                cause: rng.pick(&CancelCause::ALL).into(),
            })
        };
    }
    match rng.below(5) {
        0 => report!(ExecutionReportNew {
            stop_px: term(details.map(|x| x.stop_px)),
            display_qty: term(details.map(|x| x.display_qty)),
            min_qty: term(details.map(|x| x.min_qty)),
            expire_time: details.map_or(0, |x| x.expire_time.get()).into(),
            conditions: details.map_or(Conditions::EMPTY, |x| x.conditions),
        }),
        1 => report!(ExecutionReportTrade {
            trade_id: rng.number().into(),
            last_px: rng.decimal_or(price),
            last_qty: rng.decimal_or(order_qty),
            cum_qty: rng.decimal_or(order_qty),
            leaves_qty: rng.decimal_or(order_qty),
            avg_px: rng.decimal_or(price),
            ord_status: rng.pick(&open[1..]).into(),
            aggressor: rng.one_in(2).into(),
            auction: rng.one_in(4).into(),
            fee: rng.decimal_or(Decimal8::new(0)),
        }),
        2 => report!(ExecutionReportReplaced {
            orig_cl_ord_id: rng.padded(),
            cum_qty: rng.decimal(),
            leaves_qty: rng.decimal_or(order_qty),
            avg_px: rng.decimal_or(price),
            ord_status: rng.pick(&open).into(),
            stop_px: term(details.map(|x| x.stop_px)),
            display_qty: term(details.map(|x| x.display_qty)),
        }),
        3 => ended!(ExecutionReportCanceled, Canceled),
        _ => ended!(ExecutionReportExpired, Expired),
    }
}

fn usual_details(rng: &mut Rng) -> j::OrderDetails {
    let conditions = [
        Conditions::POST_ONLY,
        Conditions::POST_ONLY_SLIDE,
        Conditions::ALL_OR_NONE,
        Conditions::HIDDEN,
        Conditions::BY_AMOUNT,
    ];
    let [list_id, secondary_cl_ord_id, link_id] =
        [(); 3].map(|()| if rng.one_in(4) { rng.padded() } else { [0; 36] });
    let [amount, min_qty, display_qty, stop_px] =
        [(); 4].map(|()| rng.decimal_or(Decimal8::new(0)));
    j::OrderDetails {
        side: rng.pick(&[0, 0, 5, 6]),
        position_effect: rng.pick(b"\0OC"),
        notation: rng.pick(&[Notation::EMPTY, Notation::SYMBOL_AS_ID, Notation::NUMBER_AS_ID]),
        id_source: rng.pick(b"\x0048"),
        list_id,
        secondary_cl_ord_id,
        link_id,
        amount,
        min_qty,
        display_qty,
        expire_time: if rng.one_in(4) { rng.number() } else { 0 }.into(),
        stop_px,
        has_stop_px: rng.sometimes(Boolean::True, Boolean::False).into(),
        conditions: conditions
            .into_iter()
            .fold(Conditions::EMPTY, |all, one| all.with(rng.sometimes(one, Conditions::EMPTY))),
        working: rng.pick(b"\0YN"),
        ..Message::ZERO
    }
}

/// Three instruments, of which two have a base asset; four sessions and third parties.
fn directory() -> Directory {
    let mut directory = Directory::default();
    for (number, name) in (1_u32..).zip(NAMES) {
        let number = number.into();
        let comp_id = padded(name);
        directory.learn(&Event::of(&j::SessionDefined {
            session: number,
            comp_id,
            ..Message::ZERO
        }));
        directory.learn(&Event::of(&j::ThirdPartyDefined { number, comp_id }));
        if let Some(symbol) = fill_text(name.as_bytes()) {
            let definition = InstrumentDefinition { instrument: number, symbol, ..Message::ZERO };
            directory.learn(&Event::of(&definition));
        }
    }
    let bases = [(NAMES[1], "BTC"), (NAMES[2], NAMES[3])].map(|(symbol, base)| {
        (
            symbol.into(),
            Specification { base: Some(base.into()), has_zero_price: false, expires_at: 0 },
        )
    });
    directory.set_specifications(bases.into_iter().collect(), None);
    directory
}

fn padded<const N: usize>(text: &str) -> [u8; N] {
    fill_text(text.as_bytes()).expect("it fits")
}

/// An engine with one instrument, and one FIX session that is logged on.
struct Venue {
    engine: Engine,
    directory: Directory,
    seq: u64,
    msg_seq_num: u64,
}

impl Venue {
    fn new() -> Self {
        let engine = Engine::new(Limits {
            sessions_max: 1,
            instruments_max: 1,
            orders_max: 64,
            pages_max: 64,
            accounts_max: 1,
            assets_max: 2,
            finished_kept: 16,
            parked_max: 64,
            hash_seed: 1,
        });
        let mut venue = Self { engine, directory: Directory::default(), seq: 0, msg_seq_num: 0 };
        let one = 1.into();
        let account = padded("DESK");
        for slot in [
            Slot::of(&j::TermStarted { term: 1.into(), ..Message::ZERO }),
            Slot::of(&j::RulesBegin {
                rules: u32::from(engine::log::RULES_VERSION).into(),
                ..Message::ZERO
            }),
            Slot::of(&j::VenueDefine {
                heartbeat_min_s: 1.into(),
                heartbeat_max_s: 60.into(),
                ..Message::ZERO
            }),
            Slot::of(&j::FirmDefine { firm: one, ..Message::ZERO }),
            Slot::of(&j::AccountDefine { account, firm: one, ..Message::ZERO }),
            Slot::of(&j::SessionDefine {
                comp_id: padded("CLIENT"),
                account,
                user: one,
                firm: one,
                protocol: Protocol::Fix44.into(),
                self_trade: SelfTrade::Allow.into(),
                ..Message::ZERO
            }),
            Slot::of(&j::InstrumentDefine {
                symbol: padded("ACME"),
                tick_size: Decimal8::new(ONE / 100),
                lot_size: Decimal8::new(ONE),
                quantity_max: Decimal8::new(1000 * ONE),
                price_max: Decimal8::new(1000 * ONE),
                phase: Phase::Continuous.into(),
                ..Message::ZERO
            }),
            Slot::of(&j::TermReady::ZERO),
        ] {
            venue.apply(&slot);
        }
        venue.send("A", "98=0|108=30");
        venue
    }

    fn request(&mut self, kind: &str, fields: &str) -> Vec<Event> {
        self.send(kind, &format!("55=ACME|60=20260105-09:00:00|{fields}"))
    }

    fn send(&mut self, kind: &str, fields: &str) -> Vec<Event> {
        self.msg_seq_num += 1;
        let header = format!("34={}|49=CLIENT|52=20260105-09:00:00|56=VENUE", self.msg_seq_num);
        let body = format!("35={kind}|{header}|{fields}|").replace('|', "\x01").into_bytes();
        let head = CommandHead {
            session: 1.into(),
            gateway: 1.into(),
            conn_generation: 1.into(),
            received: NOW.into(),
            ..CommandHead::ZERO
        };
        let expected = Expected {
            client: b"CLIENT",
            venue: b"VENUE",
            now: NOW,
            sending_time_tolerance_ns: 0,
            throttled: false,
            refuses_orders: false,
            acts_for_others: false,
        };
        let mut scanner = Scanner::new();
        let mut slot = Slot::EMPTY;
        let fields = scanner.scan(&body);
        command(&fields, msg_type_of(&body), head, &expected, &self.directory, &mut slot);
        self.apply(&slot)
    }

    fn apply(&mut self, command: &Slot) -> Vec<Event> {
        let mut events = Vec::default();
        self.seq += 1;
        self.engine.begin_batch(self.seq, NOW);
        while self.engine.step(&mut events) == Step::More {}
        let mut step = self.engine.apply(self.seq, command.bytes(), &mut events);
        while step == Step::More {
            step = self.engine.step(&mut events);
        }
        self.engine.end_batch(1, &mut events);
        for event in &events {
            self.directory.learn(event);
        }
        events
    }
}

struct Rng(u64);

impl Rng {
    fn next(&mut self) -> u64 {
        let mut dice = engine::log::simulated::Dice(self.0);
        let number = dice.roll();
        self.0 = dice.0;
        number
    }

    fn below(&mut self, n: usize) -> usize {
        self.next() as usize % n
    }

    fn one_in(&mut self, n: usize) -> bool {
        self.below(n) == 0
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())]
    }

    fn sometimes<T>(&mut self, value: T, otherwise: T) -> T {
        if self.one_in(4) { value } else { otherwise }
    }

    /// Of any number of digits, and often at the edge between two.
    fn number(&mut self) -> u64 {
        match self.below(8) {
            0 => 10_u64.pow(self.below(20) as u32) - self.below(2) as u64,
            1 => self.pick(&[0, u64::MAX]),
            _ => self.next() >> self.below(64),
        }
    }

    /// Of either sign, with any number of decimals.
    fn decimal(&mut self) -> Decimal8 {
        let units = (self.number() >> 1) as i64;
        let step = 10_i64.pow(self.below(10) as u32);
        Decimal8::new(units / step * step * self.pick(&[1, 1, 1, -1]))
    }

    fn decimal_or(&mut self, value: Decimal8) -> Decimal8 {
        if self.one_in(2) { value } else { self.decimal() }
    }

    fn name(&mut self, length_max: usize) -> Vec<u8> {
        (0..=self.below(length_max)).map(|_| b' ' + self.below(95) as u8).collect()
    }

    fn padded<const N: usize>(&mut self) -> [u8; N] {
        fill_text(&self.name(N)).expect("it fits")
    }
}
