//! Constructors of the commands that several cases use. `rig.rs` fills in their heads.
//!
//! Prices are in ticks and quantities in lots; a tick and a lot are both 1.

use engine::GRANULE_BYTES;
use engine::log::command::{seal_slot, slot_bytes, write_slot};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Conditions, Decimal8, Decimal8Null, MassActionScope, MassActionType, OrdType, Phase, Protocol,
    SelfTrade, Side, TimeInForce,
};
use sbe_schemas::units::ONE;

/// The last trade price at the start of each scenario.
pub(super) const MID: u32 = 10_000;
/// The highest price of every instrument.
pub(super) const PRICE_MAX: u32 = 2 * MID;
/// The assets of every instrument.
pub(super) const ASSETS: [[u8; 8]; 2] = [*b"BTC\0\0\0\0\0", *b"USD\0\0\0\0\0"];
pub(super) const HEARTBEAT_S: u32 = 30;
/// A timer of this length never fires during a run.
pub(super) const WEEK_MS: u32 = 7 * 24 * 3600 * 1000;

/// A command with the given fields, converted by `into`. The others are zero or come from a
/// base: `command!(NewOrder { side: Side::Buy; ..base })`.
macro_rules! command {
    ($message:ident { $($field:ident: $value:expr),* $(,)? }) => {
        command!($message { $($field: $value),*; ..zerocopy::FromZeros::new_zeroed() })
    };
    ($message:ident { $($field:ident: $value:expr),*; ..$base:expr }) => {{
        #[allow(clippy::needless_update, reason = "a case may set all fields")]
        let command = sbe_schemas::journal::$message { $($field: Into::into($value),)* ..$base };
        command
    }};
}
pub(super) use command;

pub(super) fn slot_of<M: Message>(command: &M) -> Vec<u8> {
    let mut slot = vec![0; slot_bytes::<M>()];
    write_slot(command, &mut slot);
    slot
}

/// The slot of a command with a repeating group. `encode` returns the bytes written.
pub(super) fn slot_with_group(encode: impl FnOnce(&mut [u8]) -> usize) -> Vec<u8> {
    let mut slot = vec![0; 1024];
    let written = encode(&mut slot);
    slot.truncate(written.next_multiple_of(GRANULE_BYTES));
    seal_slot(&mut slot, written);
    slot
}

/// A symbol, CompID, account or ClOrdID. All have the same length, and so the same cost.
pub(super) fn text<const N: usize>(mut number: u32) -> [u8; N] {
    let mut text = [0; N];
    for digit in text[..8].iter_mut().rev() {
        *digit = b'0' + (number % 10) as u8;
        number /= 10;
    }
    text
}

pub(super) fn decimal(units: u32) -> Decimal8 {
    Decimal8::new(i64::from(units) * ONE)
}

pub(super) fn optional(units: u32) -> Decimal8Null {
    Decimal8Null::new(Some(decimal(units).get()))
}

pub(super) fn venue() -> j::VenueDefine {
    command!(VenueDefine {
        heartbeat_min_s: 1,
        heartbeat_max_s: HEARTBEAT_S,
        dead_man_min_ms: 100,
        dead_man_max_ms: WEEK_MS,
    })
}

pub(super) fn instrument(number: u32) -> j::InstrumentDefine {
    command!(InstrumentDefine {
        symbol: text::<16>(number),
        tick_size: decimal(1),
        lot_size: decimal(1),
        quantity_max: decimal(1_000_000),
        price_max: decimal(PRICE_MAX),
        base: ASSETS[0],
        quote: ASSETS[1],
        indicative_ms: 1000,
        phase: Phase::Continuous,
    })
}

/// A FIX session. Its default account has the number of its firm.
pub(super) fn session(number: u32, firm: u32) -> j::SessionDefine {
    command!(SessionDefine {
        comp_id: text::<24>(number),
        account: text::<16>(firm),
        user: number,
        firm: firm,
        protocol: Protocol::Fix44,
        self_trade: SelfTrade::Allow,
    })
}

pub(super) fn account(number: u32, firm: u32) -> j::AccountDefine {
    command!(AccountDefine { account: text::<16>(number), firm: firm })
}

/// A deposit to a firm's default account, enough for all cases.
pub(super) fn deposit(firm: u32, asset: [u8; 8]) -> j::Transfer {
    let amount = decimal(u32::MAX);
    command!(Transfer { account: text::<16>(firm), firm: firm, asset: asset, amount: amount })
}

pub(super) fn logon() -> j::Logon {
    command!(Logon { heartbeat_s: HEARTBEAT_S })
}

/// Instrument 0 means all.
pub(super) fn phase(instrument: u32, phase: Phase) -> j::PhaseSet {
    command!(PhaseSet { instrument: instrument, phase: phase })
}

/// Instrument 0 means all.
pub(super) fn mass_cancel(scope: MassActionScope, instrument: u32) -> j::MassAction {
    command!(MassAction {
        cl_ord_id: text::<36>(0),
        action: MassActionType::Cancel,
        scope: scope,
        instrument: instrument,
    })
}

/// A GTC limit order.
pub(super) fn buy(instrument: u32, lots: u32, price: u32) -> j::NewOrder {
    j::NewOrder {
        instrument: instrument.into(),
        side: Side::Buy.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::GoodTillCancel.into(),
        price: optional(price),
        order_qty: decimal(lots),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..j::NewOrder::ZERO
    }
}

/// A GTC limit order.
pub(super) fn sell(instrument: u32, lots: u32, price: u32) -> j::NewOrder {
    command!(NewOrder { side: Side::Sell; ..buy(instrument, lots, price) })
}

/// Variations of a limit order.
pub(super) trait OrderTerms {
    fn valid(self, time_in_force: TimeInForce) -> Self;
    fn expiring(self, time: u64) -> Self;
    fn with(self, condition: Conditions) -> Self;
    fn unpriced(self, ord_type: OrdType) -> Self;
    fn stop(self, stop_px: u32) -> Self;
}

impl OrderTerms for j::NewOrder {
    fn valid(self, time_in_force: TimeInForce) -> Self {
        Self { time_in_force: time_in_force.into(), ..self }
    }

    fn expiring(self, time: u64) -> Self {
        Self { expire_time: time.into(), ..self.valid(TimeInForce::GoodTillDate) }
    }

    fn with(self, condition: Conditions) -> Self {
        Self { conditions: self.conditions.with(condition), ..self }
    }

    fn unpriced(self, ord_type: OrdType) -> Self {
        Self { ord_type: ord_type.into(), price: Decimal8Null::NULL, ..self }
    }

    fn stop(self, stop_px: u32) -> Self {
        Self { ord_type: OrdType::StopLimit.into(), stop_px: optional(stop_px), ..self }
    }
}
