//! The audit trail: who sent which command when, what it changed, and its result.
//!
//! The leader logs [`Note`]s with a request, and the engine keeps them with its result. Neither
//! contains a credential. Next: `entry.rs`, which reads them.

mod entry;

pub use entry::*;

use crate::entity::Fields;
use crate::response::{Change, Problem};
use sbe_schemas::Amount;
use serde::{Deserialize, Serialize};

/// An audit note as the log stores it.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Note {
    /// Name and arguments of the command.
    Command(String, Fields),
    /// A change that took effect.
    Change(Change),
    /// A reason for the rejection.
    Problem(Problem),
}

/// First byte of a compressed list of changes. No JSON begins with it.
pub(crate) const PACKED: u8 = 0;

impl Note {
    /// Changes in one note.
    pub const PACKED_MAX: usize = 32;

    /// An upper bound of the changes in a stored note.
    pub fn changes_max(note: &[u8]) -> usize {
        if note.first() == Some(&PACKED) { Self::PACKED_MAX } else { 1 }
    }

    /// The length of a stored note as JSON.
    pub fn json_bytes(note: &[u8]) -> usize {
        match note {
            [PACKED, packed @ ..] => snap::raw::decompress_len(packed).unwrap_or(packed.len()),
            _ => note.len(),
        }
    }

    /// Several changes as one note: JSON, compressed with Snappy.
    ///
    /// # Panics
    /// If they exceed 4 GiB.
    pub fn pack(changes: &[Change]) -> Vec<u8> {
        let json = serde_json::to_vec(changes).expect("keys are strings");
        [vec![PACKED], snap::raw::Encoder::new().compress_vec(&json).expect("it is small")].concat()
    }
}

/// An amount in units of 10^-8, as text.
pub fn decimal(mantissa: i128) -> String {
    Amount::from_mantissa(mantissa).to_string()
}

/// A time of the log in RFC 3339.
pub fn timestamp(time_ns: u64) -> String {
    jiff::Timestamp::from_nanosecond(time_ns.into()).expect("64 bits end in 2554").to_string()
}
