//! Adapts a message to a client of an earlier schema version, whose codecs may throw on a value
//! that they do not know. docs/wire/sbe.md has the table.

use crate::fee::in_quote_asset;
use engine::Event;
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    AccountResult, AccountResultCode, CancelCause, CancelCauseCode, CxlRejReason, CxlRejReasonCode,
    EventFlags, OrdRejReason, OrdRejReasonCode, RestateCause, RestateCauseCode, TerminateReason,
    TerminateReasonCode,
};
use zerocopy::FromBytes;

/// Null value of an enum of one byte. Source: SBE 1.0, "Enumeration encoding".
pub(super) const NULL: u8 = 255;

/// Whether a client of this version may be unable to read an event as it is. Clients of any version
/// may write 0 or 1, which is that of Establish itself, so these declare nothing.
#[inline]
pub(super) fn needs_adapting(event: &Event, version: u16) -> bool {
    match version {
        2..8 => true,
        8..11 => has_value_of_version_11(event),
        _ => false,
    }
}

fn has_value_of_version_11(event: &Event) -> bool {
    if let Some(report) = event.get::<oe::ExecutionReportCanceled>() {
        report.cause == CancelCause::PriceProtection.into()
    } else {
        event.get::<oe::ExecutionReportRejected>().is_some()
            || event.get::<oe::ExecutionReportRestated>().is_some()
    }
}

/// For each code: the version that has added a value, and what earlier ones get.
macro_rules! substitutes {
    ($($name:ident: $code:ident, $enum:ident { $($since:literal $value:ident => $earlier:tt,)* })*) => { $(
        fn $name(code: &mut $code, version: u16) {
            match code.known() {
                $(Some($enum::$value) if version < $since => code.0 = substitute!($enum $earlier),)*
                _ => {}
            }
        }
    )* };
}

macro_rules! substitute {
    ($enum:ident NULL) => {
        NULL
    };
    ($enum:ident $value:ident) => {
        $enum::$value as u8
    };
}

substitutes! {
    order_reject: OrdRejReasonCode, OrdRejReason {
        3 ListConflict => ConditionsConflict,
        3 OtherOrderRefused => ConditionsConflict,
        3 QuoteProtection => BlockedSession,
        5 TooManySlices => InvalidDisplayQty,
        6 NotionalTooSmall => IncorrectQuantity,
        6 CapacityReserved => CapacityReached,
        8 PriceBelowMin => PriceOutsideBand,
        11 OppositePriceTooFar => NoOppositePrice,
    }
    cancel_reject: CxlRejReasonCode, CxlRejReason {
        5 TooManySlices => InvalidDisplayQty,
        6 NotionalTooSmall => IncorrectQuantity,
        6 CapacityReserved => CapacityReached,
        8 PriceBelowMin => PriceOutsideBand,
    }
    cancel_cause: CancelCauseCode, CancelCause {
        3 OtherOrder => Operator,
        3 NotCovered => Operator,
        4 InstrumentChanged => Operator,
        5 TooManySlices => CapacityReached,
        6 TooManyFills => CapacityReached,
        11 PriceProtection => ImmediateOrCancel,
    }
    restate_cause: RestateCauseCode, RestateCause {
        3 Entered => Triggered,
        3 ListQuantity => NULL,
        11 StopRests => Triggered,
    }
    account_result: AccountResultCode, AccountResult {
        4 Changed => Found,
        4 Unsubscribed => Nothing,
        4 TooManySubscriptions => NULL,
        8 Incomplete => NULL,
    }
    terminate_reason: TerminateReasonCode, TerminateReason {
        7 Operator => VenueStops,
    }
}

/// The event as a client of this version gets it.
#[cold]
pub(super) fn adapted(event: &Event, version: u16) -> Event {
    let mut event = *event;
    let v = version;
    let is_fee_in_base = event.head.flags.has(EventFlags::FEE_IN_BASE);
    event.head.flags.0 &= !EventFlags::FEE_IN_BASE.0;
    let (schema, template) = event.template();
    let block = event.message.get_mut(size_of::<MessageHeader>()..).unwrap_or_default();
    macro_rules! adapt {
        ($($message:ident { $($field:ident: $adapt:expr),* } $(+ $fee:ident)?)*) => {
            match template {
                _ if schema != oe::SCHEMA_ID => {}
                $(oe::$message::TEMPLATE_ID => if let Ok((m, _)) = oe::$message::mut_from_prefix(block) {
                    $($adapt(&mut m.$field, v);)*
                    $(if is_fee_in_base {
                        m.$fee = in_quote_asset(m.$fee, m.last_px);
                    })?
                })*
                _ => {}
            }
        };
    }
    let quote_reject = |reason: &mut u8, version| {
        let mut code = OrdRejReasonCode(*reason);
        order_reject(&mut code, version);
        *reason = code.0;
    };
    adapt! {
        Terminate { reason: terminate_reason }
        ExecutionReportTrade {} + fee
        ExecutionReportTradeBust {} + fee
        ExecutionReportCanceled { cause: cancel_cause }
        ExecutionReportExpired { cause: cancel_cause }
        ExecutionReportRejected { reason: order_reject }
        ExecutionReportRestated { cause: restate_cause }
        CancelReject { reason: cancel_reject }
        QuoteAck { bid_reason: quote_reject, offer_reason: quote_reject }
        PositionReport { result: account_result }
        BalanceReport { result: account_result }
        TradeReport { result: account_result } + fee
    }
    event
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::types::Decimal8;

    const NEWEST: u16 = oe::SCHEMA_VERSION;

    /// The values of an enum in a published schema; none if it lacks the enum.
    fn values(version: u16, name: &str) -> Vec<u8> {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../sbe-schemas/schemas");
        let file = match version {
            NEWEST => format!("{folder}/order-entry.xml"),
            _ => format!("{folder}/published/order-entry-{version}.xml"),
        };
        let schema = std::fs::read_to_string(file).unwrap();
        let of_enum = schema.split(&format!("<enum name=\"{name}\"")).nth(1).unwrap_or_default();
        let parts = of_enum.split("</enum>").next().unwrap().split("</validValue>");
        parts.filter_map(|part| part.rsplit('>').next()?.parse().ok()).collect()
    }

    #[test]
    fn every_published_version_gets_only_its_own_values_and_keeps_them() {
        macro_rules! check {
            ($($name:literal $code:ident $adapt:ident)*) => { $(
                for version in 2..=NEWEST {
                    let (known, all) = (values(version, $name), values(NEWEST, $name));
                    assert!(!all.is_empty());
                    for value in all.into_iter().filter(|_| !known.is_empty()) {
                        let mut code = $code(value);
                        $adapt(&mut code, version);
                        assert!(code.0 == NULL || known.contains(&code.0), "{} {value}", $name);
                        assert_eq!(code.0 == value, known.contains(&value), "{} {value}", $name);
                    }
                }
            )* };
        }
        check! {
            "OrdRejReason" OrdRejReasonCode order_reject
            "CxlRejReason" CxlRejReasonCode cancel_reject
            "CancelCause" CancelCauseCode cancel_cause
            "RestateCause" RestateCauseCode restate_cause
            "AccountResult" AccountResultCode account_result
            "TerminateReason" TerminateReasonCode terminate_reason
        }
    }

    #[test]
    fn the_values_of_version_11_reach_no_earlier_client() {
        let events = [
            Event::of(&oe::ExecutionReportCanceled {
                cause: CancelCause::PriceProtection.into(),
                ..Message::ZERO
            }),
            Event::of(&oe::ExecutionReportRejected {
                reason: OrdRejReason::OppositePriceTooFar.into(),
                ..Message::ZERO
            }),
            Event::of(&oe::ExecutionReportRestated {
                cause: RestateCause::StopRests.into(),
                ..Message::ZERO
            }),
        ];
        for event in &events {
            for version in 2..11 {
                assert!(needs_adapting(event, version));
                assert_ne!(adapted(event, version).message, event.message);
            }
            assert!(!needs_adapting(event, 11));
        }
    }

    #[test]
    fn a_fee_in_the_base_asset_becomes_its_value_in_the_quote_asset() {
        let fee = Decimal8::new(100_000);
        let last_px = Decimal8::new(200_000_000_000);
        let mut event = Event::of(&oe::ExecutionReportTrade { fee, last_px, ..Message::ZERO });
        let fee_of = |event: Event| event.get::<oe::ExecutionReportTrade>().unwrap().fee.get();
        assert_eq!(fee_of(adapted(&event, 7)), 100_000);
        event.head.flags = EventFlags::FEE_IN_BASE;
        assert_eq!(fee_of(adapted(&event, 7)), 200_000_000);
        assert_eq!(adapted(&event, 7).head.flags, EventFlags::EMPTY);
    }
}
