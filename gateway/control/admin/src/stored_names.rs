//! The names of results and phases in responses, the audit trail and the records.
//!
//! Clients and databases compare them, so they must survive the renaming of a variant.

use sbe_schemas::types::{AdminResult, Phase};

/// The `result` of a response or an audit entry.
pub fn result_name(result: AdminResult) -> &'static str {
    match result {
        AdminResult::Done => "Done",
        AdminResult::UnknownInstrument => "UnknownInstrument",
        AdminResult::UnknownAccount => "UnknownAccount",
        AdminResult::UnknownFirm => "UnknownFirm",
        AdminResult::UnknownAsset => "UnknownAsset",
        AdminResult::InsufficientBalance => "InsufficientBalance",
        AdminResult::OutOfRange => "OutOfRange",
        AdminResult::CapacityReached => "CapacityReached",
        AdminResult::InUse => "InUse",
        AdminResult::UnknownTrade => "UnknownTrade",
        AdminResult::UnknownSession => "UnknownSession",
        AdminResult::NotActive => "NotActive",
        AdminResult::Invalid => "Invalid",
        AdminResult::NotFound => "NotFound",
        AdminResult::AlreadyExists => "AlreadyExists",
        AdminResult::Skipped => "Skipped",
        AdminResult::RequestIdReused => "RequestIdReused",
        AdminResult::InProgress => "InProgress",
        AdminResult::Interrupted => "Interrupted",
        AdminResult::AlreadyBooked => "AlreadyBooked",
        AdminResult::ReferenceReused => "ReferenceReused",
        AdminResult::UnknownHold => "UnknownHold",
        AdminResult::Forbidden => "Forbidden",
        AdminResult::InDebt => "InDebt",
    }
}

/// A trading phase in an audit entry.
pub fn phase_name(phase: Phase) -> &'static str {
    match phase {
        Phase::Closed => "Closed",
        Phase::PreOpen => "PreOpen",
        Phase::OpeningAuction => "OpeningAuction",
        Phase::Continuous => "Continuous",
        Phase::VolatilityAuction => "VolatilityAuction",
        Phase::ClosingAuction => "ClosingAuction",
        Phase::Halted => "Halted",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::types::{AdminResultCode, PhaseCode};

    #[test]
    fn the_released_codes_keep_their_names() {
        let results = (0..=u8::MAX).filter_map(|code| AdminResultCode(code).known());
        let results = results.map(result_name).collect::<Vec<_>>().join(" ");
        let released = "Done UnknownInstrument UnknownAccount UnknownFirm UnknownAsset \
            InsufficientBalance OutOfRange CapacityReached InUse UnknownTrade \
            UnknownSession NotActive Invalid NotFound AlreadyExists \
            Skipped RequestIdReused InProgress Interrupted AlreadyBooked \
            ReferenceReused UnknownHold Forbidden InDebt";
        assert!(results.starts_with(released), "{results}");
        let phases = (0..=u8::MAX).filter_map(|code| PhaseCode(code).known()).map(phase_name);
        assert_eq!(
            phases.collect::<Vec<_>>().join(" "),
            "Closed PreOpen OpeningAuction Continuous VolatilityAuction ClosingAuction Halted"
        );
    }
}
