//! Every Text (58) that clients can get. docs/fix/reasons.md lists all of them, and a test below
//! compares both: clients look up on that page what they have received.

use engine::rules::partitions::funds::NOT_AT_HAND;
use sbe_schemas::types::{
    AccountResult, BusinessRejectReason, BusinessRejectReasonCode, CancelCause, CxlRejReason,
    FieldFault, LogoutReason, MassRejReason, OrdRejReason, RestateCause,
};

/// Text (58) of a Logout.
pub fn logout_text(reason: LogoutReason) -> &'static [u8] {
    match reason {
        LogoutReason::Answer => b"",
        // Two numbers follow, separated by ` but received `.
        LogoutReason::MsgSeqNumTooLow => b"MsgSeqNum too low, expecting ",
        LogoutReason::NextExpectedTooHigh => b"Tag 789 too high, expecting at most ",
        LogoutReason::OtherVersion => b"Incorrect BeginString",
        LogoutReason::VersionChanged => b"another FIX version needs ResetSeqNumFlag=Y",
        LogoutReason::ResendRepeated => b"the same range was requested too often",
        LogoutReason::VenueStops => b"the venue stops; log on again later",
        LogoutReason::OutsideHours => b"outside of session hours",
        LogoutReason::HoursOver => b"the session hours are over",
        LogoutReason::DeadManOutOfRange => b"5023 is out of range",
        LogoutReason::BadMessage => b"see the Reject before this",
        LogoutReason::ResetNeedsOne => b"ResetSeqNumFlag=Y needs MsgSeqNum 1",
        LogoutReason::HeartBtIntOutOfRange => b"HeartBtInt is out of range",
        // The text of a Reject follows, and the tag.
        LogoutReason::InvalidLogon => b"the Logon is not valid: ",
        // Two numbers follow, separated by ` to `.
        LogoutReason::Operator => b"disconnected by the operator",
        LogoutReason::MessagesMissing => b"not sent again although requested: messages ",
        // No text. The first connection must not notice another logon attempt, and a slow reader
        // would not read a Logout.
        LogoutReason::AlreadyLoggedOn | LogoutReason::SlowReader => b"",
    }
}

/// Begins the Logout of a connection that has sent garbled messages. The fault follows.
pub(super) const GARBLED: &[u8] = b"garbled, ";

/// The Logout of a routed session at another partition.
pub(super) const LOG_ON_AT_FIRST: &[u8] = b"log on at partition 1";

/// Text (58) of a Reject, by SessionRejectReason (373).
pub fn reject_text(reason: u8) -> &'static [u8] {
    match reason {
        0 => b"Invalid tag number",
        1 => b"Required tag missing",
        2 => b"Tag not defined for this message type",
        4 => b"Tag specified without a value",
        5 => b"Value is incorrect (out of range) for this tag",
        6 => b"Incorrect data format for value",
        9 => b"CompID problem",
        10 => b"SendingTime accuracy problem",
        11 => b"Invalid MsgType",
        13 => b"Tag appears more than once",
        14 => b"Tag specified out of required order",
        15 => b"Repeating group fields out of order",
        16 => b"Incorrect NumInGroup count for repeating group",
        _ => b"Not expected now",
    }
}

/// BusinessRejectReason (380) "other", for a NewOrderList with too many orders.
pub(crate) const LIST_TOO_LONG: u8 = BusinessRejectReason::Other.code();
/// BusinessRejectReason (380): unknown security.
const UNKNOWN_SECURITY: u8 = 2;
/// BusinessRejectReason (380): conditionally required field missing.
pub(crate) const CONDITIONALLY_REQUIRED: u8 = 5;

/// What follows the name of a field that rejects its request.
pub(crate) fn field_fault(fault: FieldFault) -> &'static [u8] {
    match fault {
        FieldFault::None | FieldFault::OtherOrder => b"",
        FieldFault::Unsupported => b"is not supported",
        FieldFault::UnsupportedValue => b"has an unsupported value",
        FieldFault::Missing => b"is missing",
        FieldFault::TooLong => b"is too long",
        FieldFault::Inexact => b"is too large or has over 8 decimals",
        FieldFault::Conflict => b"conflicts with other terms",
        FieldFault::NotChangeable => b"cannot be changed like this",
        FieldFault::Past => b"is in the past",
        FieldFault::Unknown => b"is unknown",
        FieldFault::TooMany => b"names too many entries",
    }
}

/// Text (58) for a request that only the port for market data serves.
pub(super) fn other_port(reason: u8, msg_type: &[u8]) -> Option<&'static [u8]> {
    let is_for_market_data = reason == 3 && matches!(msg_type, b"V" | b"e" | b"g" | b"x");
    is_for_market_data.then_some(b"Unsupported Message Type: send it to the FIX market data port")
}

/// Text (58) of a BusinessMessageReject, by BusinessRejectReason (380).
pub fn business_rejected(reason: u8, throttled: bool) -> &'static [u8] {
    use BusinessRejectReason as Reason;
    if throttled {
        return b"too many messages; slow down";
    }
    if reason == CONDITIONALLY_REQUIRED {
        return b"Conditionally Required Field Missing";
    }
    match BusinessRejectReasonCode(reason).known() {
        Some(Reason::Other) => b"more than 12 orders: split the list with LastFragment (893)",
        Some(Reason::UnsupportedMessage) => b"Unsupported Message Type",
        Some(Reason::NotAvailable) => {
            b"new orders are suspended (low disk space); cancels are accepted"
        }
        Some(Reason::NotAuthorized) => b"Not authorized",
        Some(Reason::OtherPartition) => b"the instrument trades in another partition",
        Some(Reason::LinkCongested) => b"new orders are suspended (partition 1 takes no reports)",
        Some(Reason::PartitionDown) => b"a partition that the request needs is down",
        Some(Reason::NotInPartition) => b"a partition does not have this session or instrument yet",
        Some(Reason::SeveralPartitions) => {
            b"the instruments are in several partitions: send one request for each"
        }
        Some(Reason::Delayed) => {
            b"not executed: the request has waited for a partition that was down"
        }
        Some(Reason::ResendUnchecked) => {
            b"the resend could not be checked, and its original may have been executed"
        }
        Some(Reason::CancelledWhileWaiting) => CANCELLED_IN_WAIT,
        Some(Reason::VenueRestored) => b"the venue was restored: request trades and mass status",
        Some(Reason::ReportsDropped) => {
            b"older reports were dropped: request trades and mass status"
        }
        Some(Reason::PartlyExecuted) => {
            b"executed, but perhaps not in all partitions: send it again"
        }
        Some(Reason::SequenceUsed) | None => b"",
    }
}

/// BusinessRejectReason (380) of a reject. FIX has no values for the venue's own reasons.
pub(super) fn business_reject_reason(reason: u8) -> u8 {
    use BusinessRejectReason as Reason;
    let reason = BusinessRejectReasonCode(reason);
    match reason.known() {
        Some(Reason::OtherPartition) => UNKNOWN_SECURITY,
        Some(
            Reason::LinkCongested
            | Reason::PartitionDown
            | Reason::NotInPartition
            | Reason::Delayed
            | Reason::PartlyExecuted
            | Reason::ResendUnchecked,
        ) => Reason::NotAvailable.code(),
        Some(
            Reason::SeveralPartitions
            | Reason::ReportsDropped
            | Reason::VenueRestored
            | Reason::CancelledWhileWaiting,
        ) => Reason::Other.code(),
        None if reason == NOT_AT_HAND => Reason::Other.code(),
        _ => reason.0,
    }
}

const CANCELLED_IN_WAIT: &[u8] = b"cancelled while it waited for funds; it was not executed";

/// A quote is never for an auction alone, so only a wait can make it too late.
pub(super) fn rejected_quote(reason: OrdRejReason) -> &'static [u8] {
    if reason == OrdRejReason::TooLateToEnter { CANCELLED_IN_WAIT } else { rejected(reason) }
}

/// Text (58) of a rejected order (150=8), by OrdRejReason (103).
pub fn rejected(reason: OrdRejReason) -> &'static [u8] {
    use OrdRejReason as R;
    match reason {
        R::UnknownSymbol => b"unknown symbol",
        R::ExchangeClosed => b"the instrument is closed",
        R::OrderExceedsLimit => b"OrderQty is above the largest allowed",
        R::TooLateToEnter => b"too late for the opening auction",
        R::DuplicateOrder => b"ClOrdID has been used",
        R::UnsupportedOrderCharacteristic => b"not supported",
        R::IncorrectQuantity => b"OrderQty is not a positive multiple of the lot",
        R::UnknownAccount => b"unknown account",
        R::InvalidPriceIncrement => b"a price is not a positive multiple of the tick",
        R::PriceMissing => b"a limit order needs a Price",
        R::PriceNotAllowed => b"Price is not allowed for this OrdType",
        R::CapacityReached => b"the venue's order capacity is reached",
        R::Halted => b"trading is halted",
        R::NotInAuction => b"allowed only in continuous trading",
        R::BlockedSession => b"the session is blocked",
        R::BlockedUser => b"the user is blocked",
        R::BlockedAccount => b"the account is blocked",
        R::BlockedFirm => b"the firm is blocked",
        R::StopPxMissing => b"a stop order needs a StopPx",
        R::StopPxNotAllowed => b"StopPx is not allowed for this OrdType",
        R::PriceAboveMax => b"a price is above the highest allowed",
        R::PriceBelowMin => b"a price is below the lowest allowed",
        R::InvalidDisplayQty => b"MaxFloor is not a multiple of the lot from one lot to OrderQty",
        R::NotionalTooSmall => b"price x quantity is below the smallest allowed",
        R::CapacityReserved => b"the venue is nearly full: cancel other orders of this account",
        R::TooManySlices => b"too many iceberg slices: raise MaxFloor or lower OrderQty",
        R::InvalidMinQty => b"MinQty is not a multiple of the lot from one lot to OrderQty",
        R::ConditionsConflict => b"the order's terms contradict each other",
        R::ExpireTimeMissing => b"a good-till-date order needs an ExpireTime or ExpireDate",
        R::ExpireTimeNotAllowed => b"only good-till-date orders have an ExpireTime or ExpireDate",
        R::ExpireTimePast => b"ExpireTime is in the past",
        R::PriceOutsideBand => b"Price is outside the price band",
        R::PriceThroughCollar => b"Price is too far beyond the best opposite price",
        R::NoOppositePrice => b"no price on the opposite side",
        R::OppositePriceTooFar => b"the best opposite price is too far from the market",
        R::PostOnlyWouldTrade => b"post-only, and it would trade at once",
        R::NotionalTooLarge => b"price x quantity is above the largest allowed",
        R::AccountOpenOrders => b"limit of the account: open orders",
        R::FirmOpenOrders => b"limit of the firm: open orders",
        R::AccountOpenNotional => b"limit of the account: open notional",
        R::FirmOpenNotional => b"limit of the firm: open notional",
        R::AccountPosition => b"limit of the account: position",
        R::FirmPosition => b"limit of the firm: position",
        R::InsufficientBalance => b"insufficient balance of the account",
        R::StopPxReached => b"the last trade has reached StopPx: it would trigger at once",
        R::ListConflict => b"these orders cannot form a list",
        R::OtherOrderRefused => b"another order of the list was refused",
        R::QuoteProtection => b"quote protection: cancel the quotes to quote again",
        R::PartyNotOwn => b"a party is not the session's firm or user",
        R::NotPermittedInstrument => b"not permitted: instrument",
        R::NotPermittedOrderType => b"not permitted: order type, TimeInForce or condition",
    }
}

/// Text (58) of an OrderCancelReject if the cancel names another Symbol or Side than the order has.
pub(crate) const CANCEL_OF_ANOTHER: &[u8] = b"Symbol or Side is not that of the order";

/// Text (58) of an OrderCancelReject, by CxlRejReason (102).
pub fn cancel_rejected(reason: CxlRejReason) -> &'static [u8] {
    use CxlRejReason as R;
    match reason {
        R::TooLateToCancel => b"too late: the order has ended",
        R::UnknownOrder => b"unknown order",
        R::DuplicateClOrdId => b"ClOrdID has been used",
        R::IncorrectQuantity => b"OrderQty is not a positive multiple of the lot",
        R::InvalidPriceIncrement => b"a price is not a positive multiple of the tick",
        R::NotChangeable => b"a replace cannot change these terms of the order",
        R::CapacityReached => b"the venue's order capacity is reached",
        R::QuantityTooLarge => b"OrderQty is above the largest allowed",
        R::ExchangeClosed => b"the instrument is closed",
        R::Halted => b"trading is halted",
        R::BlockedSession => b"the session is blocked",
        R::BlockedUser => b"the user is blocked",
        R::BlockedAccount => b"the account is blocked",
        R::BlockedFirm => b"the firm is blocked",
        R::PriceAboveMax => b"a price is above the highest allowed",
        R::PriceBelowMin => b"a price is below the lowest allowed",
        R::InvalidDisplayQty => b"MaxFloor is not a multiple of the lot from one lot to OrderQty",
        R::NotionalTooSmall => b"price x quantity is below the smallest allowed",
        R::CapacityReserved => b"the venue is nearly full: cancel other orders of this account",
        R::TooManySlices => b"too many iceberg slices: raise MaxFloor or lower OrderQty",
        R::PriceOutsideBand => b"Price is outside the price band",
        R::PriceThroughCollar => b"Price is too far beyond the best opposite price",
        R::PostOnlyWouldTrade => b"post-only, and it would trade at once",
        R::NotionalTooLarge => b"price x quantity is above the largest allowed",
        R::AccountOpenNotional => b"limit of the account: open notional",
        R::FirmOpenNotional => b"limit of the firm: open notional",
        R::AccountPosition => b"limit of the account: position",
        R::FirmPosition => b"limit of the firm: position",
        R::InsufficientBalance => b"insufficient balance of the account",
        R::NotPermittedInstrument => b"not permitted: instrument",
        R::NotPermittedOrderType => b"not permitted: order type, TimeInForce or condition",
        R::StopPxReached => b"the last trade has reached StopPx: it would trigger at once",
    }
}

/// Text (58) of any response about an account that has nothing to report.
fn empty_response_text(result: AccountResult) -> &'static [u8] {
    match result {
        AccountResult::Found | AccountResult::Changed | AccountResult::Nothing => b"",
        AccountResult::UnknownAccount => b"unknown account",
        AccountResult::Incomplete => b"incomplete: earlier trades of this time are no longer kept",
        AccountResult::Unsubscribed => b"changes are not reported any more",
        AccountResult::TooManySubscriptions => b"too many subscriptions to this account",
    }
}

/// Text (58) of a response without positions (AO).
pub(crate) fn no_positions(result: AccountResult) -> &'static [u8] {
    match result {
        AccountResult::Nothing => b"no positions and no open orders",
        other => empty_response_text(other),
    }
}

/// Text (58) of a response without trades (AQ).
pub(crate) fn no_trades(result: AccountResult) -> &'static [u8] {
    match result {
        AccountResult::Nothing => b"no trades on this trading day",
        other => empty_response_text(other),
    }
}

/// Text (58) of a response without balances (BG).
pub(crate) fn no_balances(result: AccountResult) -> &'static [u8] {
    match result {
        AccountResult::Nothing => b"no balances",
        other => empty_response_text(other),
    }
}

/// Text (58) of an order that ended without a trade (150=4 or C).
pub fn canceled(cause: CancelCause) -> &'static [u8] {
    match cause {
        CancelCause::Client => b"", // The response to a cancel request needs no text.
        CancelCause::ImmediateOrCancel => b"nothing more to trade with",
        CancelCause::FillOrKill => b"not enough quantity for a complete fill",
        CancelCause::Disconnect => b"cancel on disconnect",
        CancelCause::DayEnd => b"end of the day",
        CancelCause::ExpireTime => b"ExpireTime",
        CancelCause::MinQty => b"less than MinQty would trade at once",
        CancelCause::SelfTrade => b"self-trade prevention",
        CancelCause::PriceBand => b"the next trade would be outside the price band",
        CancelCause::PriceProtection => b"the next price is beyond the market order protection",
        CancelCause::AuctionOver => b"the auction is over",
        CancelCause::MassCancel => b"mass cancel",
        CancelCause::DeadMan => b"dead-man timer (5023) expired",
        CancelCause::Operator => b"cancelled by the venue",
        CancelCause::OtherOrder => b"another order of the list has traded or ended",
        CancelCause::NotCovered => b"limits or balance do not permit this order now",
        CancelCause::CapacityReached => b"the venue's price level capacity is reached",
        CancelCause::TooManyFills => b"too many fills for one order: send smaller orders",
        CancelCause::TooManySlices => b"the iceberg has more slices than the venue now allows",
        CancelCause::InstrumentChanged => {
            b"tick or lot have changed: Price or quantity no longer exists"
        }
    }
}

/// Why an order is restated after a rename.
pub(super) const RENAMED: &[u8] = b"the instrument has a new symbol";

/// Text (58) of an order that the venue changed (150=D).
pub fn restated(cause: RestateCause) -> &'static [u8] {
    match cause {
        RestateCause::Triggered => b"StopPx is reached",
        RestateCause::StopRests => b"the rest of the stop is in the book at this Price",
        RestateCause::Entered => b"the entry of the list has traded",
        RestateCause::ListQuantity => b"the other order of the list has this quantity now",
        RestateCause::SelfTradeDecrement => b"reduced by self-trade prevention",
    }
}

/// Text (58) of an OrderMassCancelReport, by MassCancelRejectReason (532).
pub(crate) fn mass_cancel_rejected(reason: MassRejReason) -> &'static [u8] {
    match reason {
        MassRejReason::None => b"",
        MassRejReason::InvalidScope => b"this session may not use this scope",
        MassRejReason::UnknownInstrument => b"unknown symbol",
        MassRejReason::UnknownTarget => b"unknown account",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::types::{
        CancelCauseCode, CxlRejReasonCode, LogoutReasonCode, MassRejReasonCode, OrdRejReasonCode,
        RestateCauseCode,
    };

    const DOCUMENT: &str = include_str!("../../../../../../docs/fix/reasons.md");

    /// Compares one list with its table in the document. `silent`: reasons without a text.
    /// `number`: first column of the table.
    fn check<R: Copy + std::fmt::Debug>(
        heading: &str,
        known: impl Fn(u8) -> Option<R>,
        text: impl Fn(R) -> &'static [u8],
        silent: &[u8],
        number: impl Fn(u8) -> String,
    ) {
        let (_, table) = DOCUMENT.split_once(heading).unwrap_or_else(|| panic!("no {heading}"));
        let rows: Vec<&str> =
            table.lines().skip(1).take_while(|line| line.starts_with('|')).collect();
        let mut listed = 0;
        for (code, reason) in (0..=u8::MAX).filter_map(|code| Some((code, known(code)?))) {
            let text = std::str::from_utf8(text(reason)).unwrap();
            assert_eq!(text.is_empty(), silent.contains(&code), "{reason:?} has no words");
            if text.is_empty() {
                continue;
            }
            listed += 1;
            let row = format!("| {} | `{text}` |", number(code));
            let found = rows.iter().filter(|line| line.starts_with(&row)).count();
            assert_eq!(found, 1, "docs/fix/reasons.md, {heading}: {row} for {reason:?}");
        }
        // The rows include the line below the table's header, and there must be no others.
        assert_eq!(rows.len(), listed + 1, "{heading} lists what is never said");
    }

    fn listed(code: u8) -> String {
        if code < 99 { code.to_string() } else { "99".into() }
    }

    #[test]
    fn every_reason_and_cause_has_words_and_the_document_has_them_all() {
        let known = |code| OrdRejReasonCode(code).known();
        check("## Order rejected\n\n", known, rejected, &[], listed);
        let known = |code| CxlRejReasonCode(code).known();
        check("## Cancel or replace rejected\n\n", known, cancel_rejected, &[], listed);
        assert!(DOCUMENT.contains(std::str::from_utf8(CANCEL_OF_ANOTHER).unwrap()));
        let known = |code| MassRejReasonCode(code).known();
        check("## Mass cancel rejected\n\n", known, mass_cancel_rejected, &[0], |code| {
            u8::from(code == 1).to_string()
        });
        let known = |code| CancelCauseCode(code).known();
        let exec_type = |code| match CancelCauseCode(code).known() {
            Some(CancelCause::DayEnd | CancelCause::ExpireTime) => "C".into(),
            _ => "4".into(),
        };
        check("## Order ended by the venue\n\n", known, canceled, &[0], exec_type);
        let known = |code| RestateCauseCode(code).known();
        let exec_type = |_| "D".into();
        check("## Order changed by the venue\n\n", known, restated, &[], exec_type);
    }

    #[test]
    fn every_word_of_a_logout_is_in_the_document() {
        let silent =
            [LogoutReason::Answer, LogoutReason::AlreadyLoggedOn, LogoutReason::SlowReader];
        for reason in (0..=u8::MAX).filter_map(|code| LogoutReasonCode(code).known()) {
            let text = std::str::from_utf8(logout_text(reason)).unwrap();
            assert_eq!(text.is_empty(), silent.contains(&reason), "{reason:?}");
            assert!(DOCUMENT.contains(text), "{text}");
        }
    }
}
