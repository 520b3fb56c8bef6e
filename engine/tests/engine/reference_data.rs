//! Reference data of the configuration against the engine's state: differences become commands, and
//! changes that the engine cannot apply are rejected.

use engine::log::simulated::{FakeLog, Faults};
use engine::partition::ReferenceDataError;
use engine::{CommandBuffer, Event, FixedPartition, Inputs, Limits, ReferenceData};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8, Phase};

const ONE: i64 = 100_000_000;

struct Nobody;

impl Inputs for Nobody {
    fn take(&mut self, _: &mut CommandBuffer) -> usize {
        0
    }
}

fn instrument(symbol: &str, tick: i64, quantity_max: i64) -> j::InstrumentDefine {
    j::InstrumentDefine {
        symbol: fill_text(symbol.as_bytes()).unwrap(),
        tick_size: Decimal8::new(tick),
        lot_size: Decimal8::new(ONE),
        quantity_max: Decimal8::new(quantity_max),
        ..j::InstrumentDefine::ZERO
    }
}

fn session(comp_id: &str, user: u32) -> j::SessionDefine {
    let comp_id = fill_text(comp_id.as_bytes()).unwrap();
    j::SessionDefine { comp_id, user: user.into(), ..j::SessionDefine::ZERO }
}

fn reference_data(
    instruments: &[j::InstrumentDefine],
    sessions: &[j::SessionDefine],
) -> ReferenceData {
    let venue = j::VenueDefine::ZERO;
    ReferenceData {
        venue,
        instruments: instruments.to_vec(),
        sessions: sessions.to_vec(),
        ..ReferenceData::default()
    }
}

/// Starts a partition on `disk`. Returns what the log then holds, or why the data was rejected.
fn start(
    disk: Vec<u8>,
    reference_data: ReferenceData,
) -> Result<(Vec<u8>, usize, Vec<u32>), ReferenceDataError> {
    let limits = Limits { sessions_max: 2, instruments_max: 2, orders_max: 8, ..Limits::default() };
    let mut partition =
        FixedPartition::new(limits, FakeLog::new(disk, Faults::default(), 1), reference_data);
    let mut events: Vec<Event> = Vec::new();
    for _ in 0..10 {
        partition.turn(1, &mut Nobody, &mut events);
        if let Some(rejected) = partition.rejection() {
            return Err(rejected.clone());
        }
    }
    let users = partition.engine().sessions().iter().map(|s| s.user).collect();
    let instruments = partition.engine().instruments().len();
    Ok((partition.into_log().crash(), instruments, users))
}

#[test]
fn new_instruments_and_sessions_are_defined_and_known_ones_stay() {
    let acme = instrument("ACME", ONE, 10 * ONE);
    let first = reference_data(&[acme], &[session("A", 1)]);
    let (disk, instruments, users) = start(Vec::new(), first).unwrap();
    assert_eq!((instruments, users), (1, vec![1]));
    let second =
        reference_data(&[acme, instrument("B", ONE, ONE)], &[session("C", 3), session("A", 2)]);
    let (disk, instruments, users) = start(disk, second).unwrap();
    assert_eq!((instruments, users), (2, vec![2, 3]), "numbers stay, policies change");
    // Definitions that are missing from the configuration are not removed: orders may rest there.
    let (_, instruments, users) = start(disk, reference_data(&[], &[])).unwrap();
    assert_eq!((instruments, users), (2, vec![2, 3]));
}

#[test]
fn an_instrument_that_left_the_file_is_closed_until_it_comes_back() {
    let (acme, other) = (instrument("ACME", ONE, 10 * ONE), instrument("B", ONE, ONE));
    let acme = j::InstrumentDefine { phase: Phase::Continuous.into(), ..acme };
    let mut disk = Vec::new();
    let limits = Limits { sessions_max: 2, instruments_max: 2, orders_max: 8, ..Limits::default() };
    for (listed, phase, quantity_max) in [
        (vec![acme, other], Phase::Continuous, 10 * ONE),
        (vec![other], Phase::Closed, 0),
        (vec![acme, other], Phase::Continuous, 10 * ONE),
    ] {
        let log = FakeLog::new(disk, Faults::default(), 1);
        let mut partition = FixedPartition::new(limits, log, reference_data(&listed, &[]));
        for _ in 0..10 {
            partition.turn(1, &mut Nobody, &mut Vec::<Event>::new());
        }
        let known = &partition.engine().instruments()[0];
        assert_eq!((known.phase, known.quantity_max), (phase, quantity_max));
        disk = partition.into_log().crash();
    }
}

#[test]
fn a_wish_that_a_living_state_cannot_take_is_rejected_with_its_reason() {
    let acme = instrument("ACME", ONE, 10 * ONE);
    let (disk, ..) = start(Vec::new(), reference_data(&[acme], &[session("A", 1)])).unwrap();
    let rejected = |instruments: &[_], sessions: &[_]| {
        start(disk.clone(), reference_data(instruments, sessions)).expect_err("refused")
    };
    let symbol = || "ACME".to_owned();
    let asset = |name: &[u8]| fill_text(name).unwrap();
    let other_assets = j::InstrumentDefine { base: asset(b"GOLD"), quote: asset(b"USD"), ..acme };
    assert_eq!(
        rejected(&[other_assets], &[]),
        ReferenceDataError::InstrumentChanged { symbol: symbol() }
    );
    let endless =
        j::InstrumentDefine { price_max: Decimal8::new(i64::MAX), ..instrument("ACME", 1, ONE) };
    assert_eq!(
        rejected(&[endless], &[]),
        ReferenceDataError::PricesOutOfRange { symbol: symbol() }
    );
    let three = ["B", "C"].map(|symbol| instrument(symbol, ONE, ONE));
    assert_eq!(rejected(&three, &[]), ReferenceDataError::TooManyInstruments { max: 2 });
    let three = ["B", "C"].map(|comp_id| session(comp_id, 1));
    assert_eq!(rejected(&[], &three), ReferenceDataError::TooManySessions { max: 2 });
}
