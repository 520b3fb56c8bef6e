//! The orders in the codec cases. Like a real client's, they differ from one to the next in symbol,
//! side, quantity, price and time in force, and in the number of digits.

use crate::random::Rng;
use codecs::directory::{Directory, Specification};
use codecs::fix::versions::FixVersion;
use engine::Event;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::market_data::InstrumentDefinition;
use sbe_schemas::types::{Side, TimeInForce};
use sbe_schemas::units::ONE;

/// Each version with its name in the names of cases.
pub(super) const VERSIONS: [(FixVersion, &str); 3] =
    [(FixVersion::Fix42, "4.2"), (FixVersion::Fix44, "4.4"), (FixVersion::Fix50Sp2, "5.0")];
pub(super) const CLIENT: &[u8] = b"CLIENT1";
pub(super) const VENUE: &[u8] = b"PORTCULLIS";
pub(super) const ACCOUNT: &[u8] = b"DESK-17";
pub(super) const FIRM: u32 = 42;
pub(super) const USER: u32 = 1017;
/// The base asset of every instrument.
pub(super) const BASE: &str = "BTC";

/// Messages in a case.
const ORDERS: u64 = 256;
/// 2026-01-02 09:30 UTC.
const START_NS: u64 = 1_767_346_200_000_000_000;
/// Symbol, price in ticks, tick and lot.
const INSTRUMENTS: [(&str, i64, i64, i64); 4] = [
    ("ACME", 10_000, ONE / 100, ONE),
    ("XY", 950, ONE / 100, 100 * ONE),
    ("BTC-USDT", 670_000, ONE / 10, ONE / 10_000),
    ("EUR/USD", 108_500, ONE / 100_000, 1000 * ONE),
];

/// A limit order, with the header of the message that is about it.
pub(super) struct Order {
    pub(super) msg_seq_num: u64,
    pub(super) time_ns: u64,
    pub(super) cl_ord_id: [u8; 36],
    pub(super) orig_cl_ord_id: [u8; 36],
    pub(super) order_id: u64,
    pub(super) instrument: u32,
    pub(super) symbol: &'static str,
    pub(super) side: Side,
    pub(super) time_in_force: TimeInForce,
    pub(super) price: i64,
    pub(super) qty: i64,
    /// A part of `qty`, or all of it.
    pub(super) filled: i64,
}

/// The same orders in every run.
pub(super) fn orders() -> Vec<Order> {
    let mut rng = Rng(1);
    let order = |number: u64| {
        let at = rng.below(INSTRUMENTS.len() as u32);
        let (symbol, ticks, tick, lot) = INSTRUMENTS[at as usize];
        let lots = 1 + rng.below(500);
        let name = |kind| padded(format!("5f0e3a-{:09}{kind}", number * 104_729).as_bytes());
        Order {
            msg_seq_num: 100_000 + number,
            time_ns: START_NS + number * 10_000_019,
            cl_ord_id: name('n'),
            orig_cl_ord_id: name('o'),
            order_id: u64::from(1 + rng.below(50)) << 32 | u64::from(rng.below(100_000)),
            instrument: at + 1,
            symbol,
            side: if rng.one_in(2) { Side::Buy } else { Side::Sell },
            time_in_force: if rng.one_in(4) {
                TimeInForce::GoodTillCancel
            } else {
                TimeInForce::Day
            },
            price: (ticks + i64::from(rng.below(200)) - 100) * tick,
            qty: i64::from(lots) * lot,
            filled: i64::from(if rng.one_in(2) { lots } else { 1 + rng.below(lots) }) * lot,
        }
    };
    (0..ORDERS).map(order).collect()
}

/// A gateway's directory with the instruments of the orders.
pub(super) fn directory() -> Directory {
    let mut directory = Directory::default();
    for (instrument, (symbol, ..)) in (1..).zip(INSTRUMENTS) {
        directory.learn(&Event::of(&InstrumentDefinition {
            instrument: u32::into(instrument),
            symbol: padded(symbol.as_bytes()),
            ..InstrumentDefinition::ZERO
        }));
    }
    let specification =
        Specification { base: Some(BASE.into()), has_zero_price: false, expires_at: 0 };
    let specifications = INSTRUMENTS.map(|(symbol, ..)| (symbol.into(), specification.clone()));
    directory.set_specifications(specifications.into_iter().collect(), None);
    directory
}

pub(super) fn padded<const N: usize>(text: &[u8]) -> [u8; N] {
    fill_text(text).expect("the names of the cases fit their fields")
}
