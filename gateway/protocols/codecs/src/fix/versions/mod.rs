//! FIX 4.2, and FIX 5.0 SP2 over FIXT.1.1, as translations from and to FIX 4.4.
//!
//! ```text
//! bytes ─ frame.rs ─► inbound.rs ─► the codec of FIX 4.4 ─► outbound.rs ─► bytes
//! ```
//! `tables.rs` is generated and says which fields and values a version has. `fix42.rs` and
//! `fix50.rs` have what a version expresses in another way. docs/fix/versions.md lists both.

mod fix42;
mod fix50;
pub(super) mod inbound;
mod outbound;
#[rustfmt::skip]
mod tables;

pub(super) use fix42::TAG_EXEC_TRANS_TYPE;
pub(super) use fix50::TAG_AGGRESSOR_INDICATOR;
pub use outbound::from_fix44;
pub use sbe_schemas::types::FixVersion;

use crate::fix::SOH;
use crate::fix::dictionary::{self, Values};

/// DefaultApplVerID, and its value for FIX 5.0 SP2.
const TAG_DEFAULT_APPL_VER_ID: u16 = 1137;
const SP2: &[u8] = b"9";
/// DisplayQty, which has replaced MaxFloor (111).
pub(super) const TAG_DISPLAY_QTY: u16 = 1138;
/// TriggerPrice, which means the same as StopPx (99).
pub(super) const TAG_TRIGGER_PRICE: u16 = 1102;

/// How a version differs from FIX 4.4. The lists are sorted.
struct Table {
    /// The fields that FIX 4.4 lacks.
    names: &'static [(u16, &'static str)],
    /// All values of the fields whose values differ.
    values: &'static [(u16, &'static [&'static str])],
    /// The messages that the venue sends.
    messages: &'static [(&'static [u8], Layout)],
}

/// One level of a message.
struct Layout {
    /// In the order of the specification.
    tags: &'static [u16],
    groups: &'static [(u16, Self)],
}

impl Table {
    fn of(version: FixVersion) -> Option<&'static Self> {
        match version {
            FixVersion::Fix44 => None,
            FixVersion::Fix42 => Some(&tables::FIX_42),
            FixVersion::Fix50Sp2 => Some(&tables::FIX_50_SP2),
        }
    }

    /// Whether it has this value; `None`: it has those of FIX 4.4.
    fn lists(&self, tag: u16, value: &[u8]) -> Option<bool> {
        let values = Values::Words(find(self.values, tag)?);
        Some(value.split(|byte| *byte == b' ').all(|one| values.contain(one)))
    }
}

fn find<K: Ord + Copy, V>(sorted: &[(K, V)], key: K) -> Option<&V> {
    sorted.get(sorted.binary_search_by_key(&key, |(key, _)| *key).ok()?).map(|(_, value)| value)
}

/// A message up to the value of BodyLength (9).
pub(super) const fn start_of(version: FixVersion) -> &'static [u8] {
    match version {
        FixVersion::Fix44 => b"8=FIX.4.4\x019=",
        FixVersion::Fix42 => b"8=FIX.4.2\x019=",
        FixVersion::Fix50Sp2 => b"8=FIXT.1.1\x019=",
    }
}

/// The version of the message at the start of `bytes`; `None`: the venue does not support it.
pub fn version_of(bytes: &[u8]) -> Option<FixVersion> {
    FixVersion::ALL.into_iter().find(|version| bytes.starts_with(start_of(*version)))
}

/// The body of a whole message: from `35=` to the SOH before `10=`.
pub(super) fn body_of(message: &[u8]) -> &[u8] {
    let rest = message.splitn(3, |byte| *byte == SOH).nth(2).unwrap_or_default();
    rest.split_last_chunk::<7>().map_or(&[], |(body, _)| body)
}

/// Whether a version has a value, or a MsgType (35), that FIX 4.4 lacks.
pub(super) fn has_value(version: FixVersion, tag: u16, value: &[u8]) -> bool {
    Table::of(version).and_then(|table| table.lists(tag, value)) == Some(true)
}

/// The name of a tag in any version, or of one of the venue's own.
pub fn tag_name(tag: u16) -> Option<&'static str> {
    const OWN: &[(u16, &str)] = &[
        (5018, "PostOnlySlide"),
        (5019, "SelfTradePrevention"),
        (5020, "MassCancelScope"),
        (5021, "MassCancelAccount"),
        (5022, "LogSeq"),
        (5023, "DeadManTimer"),
        (5024, "BookState"),
        (5025, "BookRptSeq"),
        (5026, "VenueTags"),
        (5027, "OpenBuyQty"),
        (5028, "OpenSellQty"),
        (5029, "MakerFee"),
        (5030, "TakerFee"),
        (5031, "InstrumentDetails"),
        (8013, "CancelOnDisconnect"),
        (9406, "DropCopyFlag"),
        (25001, "SelfTradePreventionMode"),
        (25002, "CancelRestrictions"),
        (25009, "TriggerTrailingDeltaBips"),
    ];
    dictionary::name(tag).or_else(|| {
        [tables::FIX_50_SP2.names, tables::FIX_42.names, OWN]
            .into_iter()
            .find_map(|names| find(names, tag).copied())
    })
}
