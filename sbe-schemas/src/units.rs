//! The units of the messages' numbers.

/// The mantissa of 1: prices, quantities and amounts count 10⁻⁸.
pub const ONE: i64 = 100_000_000;

/// A millisecond. All messages count nanoseconds.
pub const NS_PER_MS: u64 = 1_000_000;
/// A second.
pub const NS_PER_S: u64 = 1000 * NS_PER_MS;
/// A minute.
pub const NS_PER_MINUTE: u64 = 60 * NS_PER_S;
/// An hour.
pub const NS_PER_HOUR: u64 = 60 * NS_PER_MINUTE;
/// A day.
pub const NS_PER_DAY: u64 = 24 * NS_PER_HOUR;
