//! Prices inside the engine. Amounts are [`sbe_schemas::Amount`]; `risk/units.rs` has notionals.

/// A price as the number of ticks from below an instrument's lowest price, which is 1; 0: none.
/// At most [`TICKS_MAX`](crate::state::market::instrument::TICKS_MAX).
pub type Ticks = i64;

/// Two prices as one word of a state hash. Those of 32 bits keep their own halves.
pub(crate) const fn pack(first: Ticks, second: Ticks) -> u64 {
    (first as u64).rotate_left(32) ^ second as u64
}
