//! Tags that FIX 4.4 lacks, and that the venue accepts in every version.

/// Rule80A, which OrderCapacity (528) has replaced.
pub const TAG_RULE_80A: u16 = 47;

/// PegPriceType of FIX 5.0: 8, a trailing stop, has replaced ExecInst (18) a.
pub const TAG_PEG_PRICE_TYPE: u16 = 1094;

/// What triggers a stop: 2 the last trade (also when absent), 1 the best offer, for a buyer, 3 the best
/// bid, for a seller. Later versions of FIX have this tag; FIX 4.4 has none for it.
pub const TAG_TRIGGER_PRICE_TYPE: u16 = 1107;

/// ContingencyType: 1 one cancels the other, 2 one triggers the other. Later versions of FIX have
/// this tag; FIX 4.4 has none for it.
pub const TAG_CONTINGENCY_TYPE: u16 = 1385;

/// Tags of other versions that clients of FIX 4.4 send. 1028 is ManualOrderIndicator.
pub(crate) const OF_OTHER_VERSIONS: [u16; 5] =
    [TAG_PEG_PRICE_TYPE, TAG_CONTINGENCY_TYPE, TAG_TRIGGER_PRICE_TYPE, TAG_RULE_80A, 1028];
