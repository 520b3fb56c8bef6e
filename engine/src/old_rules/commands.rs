//! The operator's commands that early rules do not know. Their engines ignore them.

use crate::log::Rules;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

pub(crate) fn exists_under(template: u16, rules: Rules) -> bool {
    match template {
        j::PhaseUpdate::TEMPLATE_ID => rules.derives_trading_state(),
        j::AuctionRelease::TEMPLATE_ID => rules.has_auction_ranges(),
        j::AuctionRulesDefine::TEMPLATE_ID => rules.ends_extensions(),
        j::AuctionFeesDefine::TEMPLATE_ID => rules.lets_auctions_withhold_rebates(),
        j::RecoverySet::TEMPLATE_ID
        | j::TimersHold::TEMPLATE_ID
        | j::RecoveryDefine::TEMPLATE_ID => rules.has_recovery(),
        j::IsolationDefine::TEMPLATE_ID => rules.shares_recovery(),
        j::IdsSkip::TEMPLATE_ID => rules.skips_lost_ids(),
        j::FundsRecall::TEMPLATE_ID | j::ReferenceClaim::TEMPLATE_ID => rules.shares_funds(),
        j::GroupMemberSet::TEMPLATE_ID | j::ExpirySet::TEMPLATE_ID => rules.schedules_groups(),
        j::OperatorCancel::TEMPLATE_ID => rules.has_operator_cancel(),
        j::QuoteProtectionDefine::TEMPLATE_ID => rules.has_quote_protection(),
        j::DayEndSet::TEMPLATE_ID => rules.has_local_day_end(),
        j::PartitionDefine::TEMPLATE_ID => rules.has_partitions(),
        j::InstrumentMove::TEMPLATE_ID => rules.rebalances_partitions(),
        j::AssetDefine::TEMPLATE_ID
        | j::InstrumentTerms::TEMPLATE_ID
        | j::TickBandDefine::TEMPLATE_ID
        | j::PositionLimitDefine::TEMPLATE_ID
        | j::PositionAdjust::TEMPLATE_ID => rules.values_assets(),
        j::InstrumentRename::TEMPLATE_ID => rules.renames_instruments(),
        j::AssetControls::TEMPLATE_ID
        | j::BustControls::TEMPLATE_ID
        | j::LedgerReverse::TEMPLATE_ID
        | j::ApprovalSet::TEMPLATE_ID => rules.controls_money(),
        j::DailyLimitSet::TEMPLATE_ID
        | j::ApprovalExpirySet::TEMPLATE_ID
        | j::ApprovalsExpire::TEMPLATE_ID
        | j::ControlLoosen::TEMPLATE_ID
        | j::BalanceSet::TEMPLATE_ID
        | j::InstrumentArchive::TEMPLATE_ID
        | j::AssetRename::TEMPLATE_ID
        | j::PartitionTransfer::TEMPLATE_ID => rules.tracks_approvals(),
        _ => true,
    }
}
