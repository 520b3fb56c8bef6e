//! Placeholders in definitions, which are resolved before a definition is logged.

pub use crate::rules::admin::validation::ReferenceDataError;
use sbe_schemas::types::BooleanCode;

/// `funded` of an account that stays as the log has it; a new one is funded.
pub const AS_KNOWN: BooleanCode = BooleanCode(u8::MAX);

/// `funded` of an account that stays as the log has it; a new one is not funded.
pub const AS_KNOWN_OR_UNFUNDED: BooleanCode = BooleanCode(u8::MAX - 1);

/// `time_ns` of a line of the timetable whose times the calendar knows.
pub const BY_CALENDAR: u64 = u64::MAX;
