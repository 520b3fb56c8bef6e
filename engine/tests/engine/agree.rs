//! Plays random commands on the engine and on the oracle (`oracle/`, a slow second implementation
//! of the rulebook) and compares their events and their states after every command. A ledger that
//! knows nothing but the reports of trades (`common/ledger.rs`) agrees as well.
//!
//! `AGREE_COMMANDS` sets the total number of commands, `AGREE_SEED` the first seed. A failure
//! prints its seed, the last commands and the first difference.
#![allow(clippy::disallowed_methods, reason = "how many commands is the caller's choice")]

use crate::common::ledger::Ledger;
use crate::guarantees::Auditor;
use crate::oracle::commands::Generator;
use crate::oracle::output::Text;
use crate::oracle::setup::MORNING;
use crate::oracle::shifted::{higher, lower, plain};
use crate::oracle::state::{Book, Money, Resting, State, with_market_orders_first};
use crate::oracle::{Command, Oracle, Output};
use engine::state::book::Kind;
use engine::state::orders::table::Slot;
use engine::{Commands, Engine, Event, Limits, NoSink, SINK_FREE_MIN, Sink, Step};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult, CancelCause, CxlRejReason, Decimal8, MassRejReason, OrdRejReason, OrdType,
    PartyRoles, Phase, PhaseReason, RestateCause, Side,
};
use std::collections::{BTreeMap, VecDeque};
use testkit::allocations;
use testkit::tier::cases;
use zerocopy::{FromBytes, IntoBytes};

/// Commands played with one seed: few, so that the oracle's books stay small.
const COMMANDS_PER_SEED: u64 = 2000;
/// Finished ClOrdIDs that a session keeps: few, so that ClOrdIDs are forgotten and used again.
const KEPT: u32 = 64;
/// A run of at least this many commands must have produced every event in [`wanted`].
const COVERAGE_FROM: u64 = 200_000;
/// After so many commands the ledger is compared, and the engine starts again from a snapshot.
const RESTART: u64 = 250;
/// Number of last commands that a failure prints.
const SHOWN: usize = 10;

pub(crate) fn limits() -> Limits {
    Limits { finished_kept: KEPT, orders_max: 10_000, ..Limits::default() }
}

#[test]
fn random_commands_agree_with_the_oracle() {
    let commands = number("AGREE_COMMANDS", cases(1_000_000));
    play(commands, number("AGREE_SEED", 1), true);
}

#[test]
fn the_oracle_keeps_its_own_promises() {
    play(number("AGREE_COMMANDS", cases(200_000)).min(200_000), number("AGREE_SEED", 1), false);
}

/// Neither the size of the event sink nor the seed of the hash tables may change events or state.
#[test]
fn a_narrow_sink_and_a_replay_say_and_know_the_same() {
    for seed in 1..=cases(40) {
        let other = Limits { hash_seed: !seed, ..limits() };
        let (mut wide, mut narrow) = (Engine::new(limits()), Engine::new(other));
        let (mut generator, definitions) = Generator::new(seed);
        let mut oracle = Oracle::new(KEPT as usize);
        let mut play = |time: u64, command: &Command| {
            oracle.apply(time, command);
            apply(&mut wide, time, command);
            apply_narrow(&mut narrow, time, command);
            let hashes = (wide.event_hash(), wide.state_hash());
            assert_eq!((narrow.event_hash(), narrow.state_hash()), hashes, "seed {seed}");
            assert!(wide.risk().sums_to_zero(), "seed {seed}");
            oracle.clone()
        };
        let mut now = Oracle::new(KEPT as usize);
        for command in definitions {
            now = play(MORNING, &command);
        }
        for _ in 0..300 {
            let (time, command) = generator.next(&now);
            now = play(time, &command);
        }
    }
}

/// The short way of plain orders changes no byte of any event, and nothing that is kept.
#[test]
fn the_short_way_says_and_knows_the_same_as_the_long_one() {
    for seed in 1..=cases(100) {
        let (mut short, mut long) =
            (Engine::new(limits()), Engine::new(limits()).without_short_ways());
        let (mut generator, definitions) = Generator::new(seed);
        let mut oracle = Oracle::new(KEPT as usize);
        let mut play = |oracle: &mut Oracle, time: u64, command: &Command| {
            oracle.apply(time, command);
            let command = match *command {
                // What the oracle does not know comes back in every report.
                Command::NewOrder(new) => {
                    let (capacity, parties) = (b'P', PartyRoles::ENTERING_TRADER);
                    &Command::NewOrder(j::NewOrder { capacity, parties, ..new })
                }
                _ => command,
            };
            let [outputs, same] =
                [&mut short, &mut long].map(|engine| events_of(engine, time, command));
            assert_eq!(outputs.as_bytes(), same.as_bytes(), "seed {seed}: {command:?}");
            assert_eq!(short.event_hash(), long.event_hash(), "seed {seed}: {command:?}");
            if short.seq().is_multiple_of(50) {
                assert_eq!(short.state_hash(), long.state_hash(), "seed {seed}: {command:?}");
            }
        };
        for command in definitions {
            play(&mut oracle, MORNING, &command);
        }
        for _ in 0..COMMANDS_PER_SEED {
            let (time, command) = generator.next(&oracle);
            play(&mut oracle, time, &command);
        }
    }
}

/// A ring that lends its slots. It is so small that it is often full, and often near its end.
struct Ring {
    slots: Vec<Event>,
    published: Vec<Event>,
    read: usize,
}

impl Sink for Ring {
    fn free(&mut self) -> usize {
        self.slots.len() - (self.published.len() - self.read)
    }

    fn slot(&mut self) -> &mut Event {
        &mut self.free_slots()[0]
    }

    fn publish(&mut self) {
        let event = *self.slot();
        self.published.push(event);
    }

    fn free_slots(&mut self) -> &mut [Event] {
        let (first, free) = (self.published.len() % self.slots.len(), self.free());
        let end = self.slots.len().min(first + free);
        &mut self.slots[first..end]
    }
}

/// Looking ahead, pauses in the middle of a group, and old bytes in the slots change no event.
#[test]
fn whole_batches_in_a_small_ring_equal_single_commands_on_the_general_path() {
    let mut pauses = 0;
    for seed in 1..=cases(40) {
        let (mut fast, mut general) =
            (Engine::new(limits()), Engine::new(limits()).without_short_ways());
        let used = Event::read_from_bytes(&[0xAA; engine::EVENT_BYTES]).unwrap();
        let mut ring = Ring { slots: vec![used; 100], published: Vec::new(), read: 0 };
        let (mut generator, mut batch) = Generator::new(seed);
        let (mut oracle, mut wanted) = (Oracle::new(KEPT as usize), Vec::<Event>::new());
        let (mut time, mut seq) = (MORNING, 1);
        batch.iter().for_each(|command| _ = oracle.apply(time, command));
        for round in 0..60 {
            let slots: Vec<_> = batch.iter().map(Command::slot).collect();
            general.begin_batch(seq, time);
            assert_eq!(general.step(&mut wanted), Step::Done);
            for (seq, slot) in (seq..).zip(&slots) {
                assert_eq!(general.apply(seq, slot, &mut wanted), Step::Done);
            }
            general.end_batch(slots.len() as u32, &mut wanted);

            let bytes = slots.concat();
            let mut commands = Commands::new(&bytes);
            fast.begin_batch(seq, time);
            while fast.apply_commands(&mut seq, &mut commands, &mut ring) == Step::More {
                (ring.read, pauses) = (ring.published.len(), pauses + 1);
            }
            fast.end_batch(slots.len() as u32, &mut ring);
            assert!(ring.published.as_bytes() == wanted.as_bytes(), "seed {seed}, batch {round}");
            assert_eq!(fast.state_hash(), general.state_hash(), "seed {seed}, batch {round}");

            batch.clear();
            for _ in 0..1 + round % 40 {
                let (now, command) = generator.next(&oracle);
                oracle.apply(now, &command);
                batch.push(command);
                time = now;
            }
        }
    }
    assert!(pauses > 20, "{pauses} pauses");
}

/// Prices of 0 and below are like others, where nothing depends on how high a price is.
#[test]
fn low_prices_are_like_high_ones() {
    for seed in 1..=cases(60) {
        let (mut high, mut low) = (Engine::new(limits()), Engine::new(limits()));
        let (mut generator, definitions) = Generator::new(seed);
        let mut oracle = Oracle::new(KEPT as usize);
        let mut play = |oracle: &mut Oracle, time: u64, command: &Command| {
            let command = plain(command);
            oracle.apply(time, &command);
            let outputs = apply(&mut high, time, &command);
            let same = apply(&mut low, time, &lower(&command));
            let known = outputs.into_iter().map(|outputs| match outputs {
                Output::Rejected { .. } | Output::Status { .. } => higher(outputs),
                outputs => outputs,
            });
            let same: Vec<Output> = same.into_iter().map(higher).collect();
            assert_eq!(known.collect::<Vec<_>>(), same, "seed {seed}: {command:?}");
        };
        for command in definitions {
            play(&mut oracle, MORNING, &command);
        }
        for _ in 0..COMMANDS_PER_SEED {
            let (time, command) = generator.next(&oracle);
            play(&mut oracle, time, &command);
        }
    }
}

/// Once the venue is defined, no command makes the engine allocate memory.
#[test]
fn no_command_of_any_kind_takes_memory() {
    for seed in 1..=cases(40) {
        let mut engine = Engine::new(limits());
        let (mut generator, definitions) = Generator::new(seed);
        let mut oracle = Oracle::new(KEPT as usize);
        for command in definitions {
            oracle.apply(MORNING, &command);
            apply(&mut engine, MORNING, &command);
        }
        for _ in 0..COMMANDS_PER_SEED {
            let (time, command) = generator.next(&oracle);
            oracle.apply(time, &command);
            let slot = command.slot();
            let before = allocations::count();
            let seq = engine.seq() + 1;
            engine.begin_batch(seq, time);
            assert_eq!(engine.step(&mut NoSink::default()), Step::Done);
            assert_eq!(engine.apply(seq, &slot, &mut NoSink::default()), Step::Done);
            engine.end_batch(1, &mut NoSink::default());
            assert_eq!(allocations::count(), before, "seed {seed}: {command:?} took memory");
        }
    }
}

fn number(variable: &str, otherwise: u64) -> u64 {
    std::env::var(variable).map_or(otherwise, |text| text.parse().unwrap())
}

/// Plays one seed after another, on the engine and the oracle or on the oracle alone.
fn play(commands: u64, first_seed: u64, with_engine: bool) {
    let mut met = BTreeMap::new();
    for seed in first_seed..first_seed + commands.div_ceil(COMMANDS_PER_SEED) {
        let mut play = Play::new(seed, with_engine);
        for _ in 0..COMMANDS_PER_SEED {
            play.go_on(&mut met);
        }
    }
    if commands >= COVERAGE_FROM {
        // Only an admin request sets a lowest price, and the oracle has none.
        let is_missing = |w: &String| !met.contains_key(w) && !w.ends_with("PriceBelowMin");
        let missing: Vec<String> = wanted().into_iter().filter(is_missing).collect();
        assert!(missing.is_empty(), "never met: {missing:?}\nmet: {met:#?}");
    }
}

/// The play of one seed.
struct Play {
    seed: u64,
    count: u64,
    oracle: Oracle,
    engine: Option<Engine>,
    auditor: Auditor,
    ledger: Ledger,
    generator: Generator,
    instruments: Vec<j::InstrumentDefine>,
    last: VecDeque<(u64, Command)>,
}

impl Play {
    fn new(seed: u64, with_engine: bool) -> Self {
        let (generator, definitions) = Generator::new(seed);
        let mut oracle = Oracle::new(KEPT as usize);
        let mut engine = with_engine.then(|| Engine::new(limits()));
        let mut ledger = Ledger::default();
        let mut auditor = Auditor::default();
        let instruments = definitions.iter().filter_map(|command| match command {
            Command::Instrument(define) => Some(*define),
            _ => None,
        });
        let instruments = instruments.collect();
        for command in definitions {
            oracle.apply(MORNING, &command);
            if let Some(engine) = &mut engine {
                apply_and_book(engine, &mut ledger, MORNING, &command);
                auditor.audit(&command, &[], engine);
            }
        }
        let last = VecDeque::new();
        Self { seed, count: 0, oracle, engine, auditor, ledger, generator, instruments, last }
    }

    /// Generates one command and applies it to both.
    fn go_on(&mut self, met: &mut BTreeMap<String, u64>) {
        let (time, command) = self.generator.next(&self.oracle);
        self.count += 1;
        self.last.push_back((time, command));
        if self.last.len() > SHOWN {
            self.last.pop_front();
        }
        let expected = self.oracle.apply(time, &command);
        expected.iter().for_each(|outputs| *met.entry(outputs.mark()).or_default() += 1);
        let state = self.oracle.state();
        self.oracle.check(&state);
        let Some(engine) = &mut self.engine else { return };
        let outputs = apply_and_book(engine, &mut self.ledger, time, &command);
        let broken = self.auditor.audit(&command, &outputs, engine);
        if !broken.is_empty() {
            self.fail(&format!("these guarantees are broken: {broken:?}\n{outputs:?}"));
        }
        if self.count.is_multiple_of(RESTART) {
            if let Some(difference) = self.ledger.difference(engine) {
                self.fail(&format!("by the reports {difference}"));
            }
            change_steps(engine, time, &self.instruments);
            // A change of the tick returns the collar to the market price until its next calculation.
            self.oracle
                .instruments
                .iter_mut()
                .for_each(|instrument| instrument.moved_centre = None);
            let mut snapshot = Vec::new();
            engine.save(&mut |bytes| snapshot.extend_from_slice(bytes));
            *engine = Engine::restore(limits(), &snapshot).unwrap();
        }
        let now = engine_state(engine);
        self.compare_told(answers_last(expected), answers_last(outputs));
        self.compare_states(&state, &now);
    }

    fn compare_told(&self, expected: Vec<Output>, outputs: Vec<Output>) {
        if expected == outputs {
            return;
        }
        let at = expected.iter().zip(&outputs).position(|(e, t)| e != t);
        let at = at.unwrap_or(expected.len().min(outputs.len()));
        let context = &outputs[at.saturating_sub(3)..at];
        let (expected, outputs) = (expected.get(at), outputs.get(at));
        self.fail(&format!(
            "message {at}, after {context:#?}\noracle: {expected:#?}\nengine: {outputs:#?}"
        ));
    }

    fn compare_states(&self, expected: &State, state: &State) {
        if expected == state {
            return;
        }
        for (at, (e, s)) in expected.books.iter().zip(&state.books).enumerate() {
            if e != s {
                self.fail(&format!("instrument {}\noracle: {e:#?}\nengine: {s:#?}", at + 1));
            }
        }
        for (e, s) in expected.accounts.iter().zip(&state.accounts) {
            if e != s {
                self.fail(&format!("oracle: {e:#?}\nengine: {s:#?}"));
            }
        }
        self.fail(&format!("oracle: {:?}\nengine: {:?}", expected.orders, state.orders));
    }

    fn fail(&self, subject: &str) -> ! {
        let (seed, count) = (self.seed, self.count);
        let last: Vec<String> = self.last.iter().map(|(time, c)| format!("{time} {c:?}")).collect();
        panic!("AGREE_SEED={seed}, command {count}; the last are\n{}\n{subject}", last.join("\n"))
    }
}

/// Gives all instruments a finer tick and lot, and then those that they had. No order is lost or moved.
fn change_steps(engine: &mut Engine, time: u64, instruments: &[j::InstrumentDefine]) {
    let finer = |define: &j::InstrumentDefine| j::InstrumentDefine {
        tick_size: Decimal8::new(define.tick_size.get() / 5),
        lot_size: Decimal8::new(define.lot_size.get() / 10),
        ..*define
    };
    for define in instruments.iter().map(finer).chain(instruments.iter().copied()) {
        let outputs = apply(engine, time, &Command::Instrument(define));
        let is_quiet = outputs.iter().all(|outputs| matches!(outputs, Output::PriceBands { .. }));
        assert!(is_quiet, "{outputs:#?}");
        let known = engine.instruments().iter().find(|i| i.symbol == define.symbol).unwrap();
        assert_eq!(known.lot_size, define.lot_size.get(), "it has changed");
    }
}

/// Applies a batch of one command, and books what it has done.
fn apply_and_book(
    engine: &mut Engine,
    ledger: &mut Ledger,
    time: u64,
    command: &Command,
) -> Vec<Output> {
    let paid_in = |engine: &Engine, transfer: &j::Transfer| {
        let money = engine.risk().money();
        money.find_asset(&transfer.asset).map_or(0, |asset| money.deposited(asset))
    };
    let transfer = match command {
        Command::Transfer(transfer) => Some((transfer, paid_in(engine, transfer))),
        _ => None,
    };
    let events = events_of(engine, time, command);
    events.iter().for_each(|event| ledger.observe(engine, event));
    if let Some((transfer, before)) = transfer
        && let Some(account) = engine.risk().find_account(transfer.firm.get(), &transfer.account)
    {
        ledger.pay(account, transfer.asset, paid_in(engine, transfer) - before);
    }
    events.iter().filter_map(Output::of).collect()
}

/// Applies a batch of one command.
pub(crate) fn apply(engine: &mut Engine, time: u64, command: &Command) -> Vec<Output> {
    events_of(engine, time, command).iter().filter_map(Output::of).collect()
}

fn events_of(engine: &mut Engine, time: u64, command: &Command) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    let seq = engine.seq() + 1;
    engine.begin_batch(seq, time);
    assert_eq!(engine.step(&mut events), Step::Done);
    assert_eq!(engine.apply(seq, &command.slot(), &mut events), Step::Done);
    engine.end_batch(1, &mut events);
    events
}

/// The smallest possible sink. The test empties it whenever the engine stops for lack of room.
struct Narrow(usize, Box<NoSink>);

impl Narrow {
    fn new() -> Self {
        Self(0, Box::default())
    }
}

impl Sink for Narrow {
    fn free(&mut self) -> usize {
        SINK_FREE_MIN - self.0
    }

    fn slot(&mut self) -> &mut Event {
        assert!(self.free() > 0, "written without room");
        self.1.slot()
    }

    fn publish(&mut self) {
        self.0 += 1;
    }
}

fn apply_narrow(engine: &mut Engine, time: u64, command: &Command) {
    let seq = engine.seq() + 1;
    engine.begin_batch(seq, time);
    while engine.step(&mut Narrow::new()) == Step::More {}
    let mut step = engine.apply(seq, &command.slot(), &mut Narrow::new());
    while step == Step::More {
        step = engine.step(&mut Narrow::new());
    }
    engine.end_batch(1, &mut Narrow::new());
}

/// Moves the operator's response to the end: the rulebook does not fix its place among the reports.
pub(crate) fn answers_last(mut outputs: Vec<Output>) -> Vec<Output> {
    outputs.sort_by_key(|outputs| matches!(outputs, Output::AdminAnswer { .. }));
    outputs
}

/// The engine's state in the form of [`Oracle::state`], for the comparison.
pub(crate) fn engine_state(engine: &Engine) -> State {
    let live = (0..engine.books().used_slots()).map(Slot);
    let orders = live.filter(|slot| engine.books().lives(*slot)).map(|slot| engine.order(slot));
    State {
        books: (0..engine.instruments().len()).map(|at| book_state(engine, at)).collect(),
        orders: orders.map(|o| (o.id.0, o.open_lots())).collect(),
        accounts: (0..engine.risk().accounts().count()).map(|at| money(engine, at)).collect(),
    }
}

fn book_state(engine: &Engine, at: usize) -> Book {
    let i = &engine.instruments()[at];
    let books = engine.books();
    let resting = |slot: Slot| {
        let order = engine.order(slot);
        assert_eq!(books.open_lots(slot), order.open_lots());
        Resting {
            order_id: order.id.0,
            limit: order.ticks,
            part: books.shown_lots(slot),
            open: order.open_lots(),
            is_market: order.is_market(),
        }
    };
    let side = |side: Side| {
        let kinds = [Kind::Shown, Kind::Hidden, Kind::Whole];
        kinds.map(|kind| with_market_orders_first(books.walk(at as u32, kind, side).map(resting)))
    };
    let some = |ticks: i64| (ticks != 0).then_some(ticks);
    Book {
        phase: Some(i.phase),
        reference: some(i.reference),
        last_trade: some(i.last),
        resting: [side(Side::Buy), side(Side::Sell)],
    }
}

fn money(engine: &Engine, at: u32) -> Money {
    let risk = engine.risk();
    let account = risk.accounts().get(at);
    let balance = |asset: u32| {
        let balance = risk.money().balance(at, asset);
        (balance.total, balance.reserved)
    };
    let positions = 0..engine.instruments().len() as u32;
    Money {
        firm: risk.accounts().firms()[account.firm as usize].number,
        account: Some(Text(account.name)),
        balances: (0..risk.money().assets_len()).map(balance).collect(),
        positions: positions.map(|instrument| risk.position(at, instrument)).collect(),
    }
}

/// The kinds of events and reasons that a long run must have produced.
fn wanted() -> Vec<String> {
    use OrdRejReason as R;
    let plain = "Status|Status again|Status unknown|Trade|Trade auction|Replaced|OrderAdd|OrderReduce|OrderDelete|OrderExecute|\
        PublicTrade|PublicTrade auction|Bust|PublicBust|BookClear|PriceBands|PriceBands dynamic|AuctionIndicative|AuctionIndicative none|AuctionResult|\
        AuctionResult none";
    let ack = |subject: &str| format!("QuoteAck {subject}");
    let mut all: Vec<String> = plain.split('|').map(String::from).collect();
    all.extend(OrdType::ALL.map(|t| format!("New {t:?}")));
    all.extend(CancelCause::ALL.map(|cause| format!("Canceled {cause:?}")));
    all.extend(RestateCause::ALL.map(|cause| format!("Restated {cause:?}")));
    all.extend(OrdRejReason::ALL.map(|reason| format!("Rejected {reason:?}")));
    all.extend(CxlRejReason::ALL.map(|reason| format!("CancelReject {reason:?}")));
    all.extend(MassRejReason::ALL.map(|reason| format!("MassActionReport {reason:?}")));
    all.extend(["[true, true]", "[true, false]", "[false, true]", "[false, false]"].map(ack));
    let rejected = [R::DuplicateOrder, R::UnknownSymbol, R::UnknownAccount, R::ConditionsConflict];
    all.extend(rejected.map(|reason| ack(&format!("{reason:?}"))));
    let rejected = [
        R::Halted,
        R::NotInAuction,
        R::PostOnlyWouldTrade,
        R::InsufficientBalance,
        R::QuoteProtection,
    ];
    all.extend(rejected.map(|reason| ack(&format!("{reason:?}"))));
    all.extend(Phase::ALL.map(|phase| format!("{phase:?} {:?}", PhaseReason::Operator)));
    all.extend(Phase::ALL.map(|phase| format!("{phase:?} {:?}", PhaseReason::Schedule)));
    // `admin.rs` tests the results of requests and of the ledger.
    let results =
        AdminResult::ALL.into_iter().take_while(|result| *result != AdminResult::UnknownSession);
    all.extend(results.map(|result| format!("AdminAnswer {result:?}")));
    all.push("VolatilityAuction PriceBand".into());
    all.push("Continuous AuctionEnd".into());
    // `bounded.rs` tests the size limits, and no definition here conflicts with open orders.
    let not_here = [
        "CapacityReached",
        "CancelReject CapacityReserved",
        "InUse",
        "Rejected QuoteProtection",
        "Canceled InstrumentChanged",
    ];
    all.retain(|mark| !not_here.iter().any(|word| mark.ends_with(word)));
    all
}
