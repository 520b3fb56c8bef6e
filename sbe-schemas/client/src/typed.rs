//! A report as the schema's type, for a `match`.

use crate::Report;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    AccountResult, AccountResultCode, BusinessRejectReason, BusinessRejectReasonCode, CxlRejReason,
    MassRejReason, OrdRejReason, OrdRejReasonCode,
};

macro_rules! typed_reports {
    ($($name:ident)*) => {
        /// The fields of a [`Report`] after its head.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum TypedReport<'a> {
            $(
                #[doc = concat!("See [`oe::", stringify!($name), "`].")]
                $name(&'a oe::$name),
            )*
            /// A report of a later version of the schema.
            Unknown,
        }

        impl Report {
            /// Its fields.
            pub fn typed(&self) -> TypedReport<'_> {
                let typed = match self.template_id() {
                    $(oe::$name::TEMPLATE_ID => self.get().map(TypedReport::$name),)*
                    _ => None,
                };
                typed.unwrap_or(TypedReport::Unknown)
            }
        }
    };
}

typed_reports! {
    ExecutionReportNew ExecutionReportTrade ExecutionReportReplaced ExecutionReportCanceled
    ExecutionReportRejected ExecutionReportStatus StatusUnknownOrder CancelReject BusinessReject
    ExecutionReportRestated MassActionReport NotApplied InstrumentInfo QuoteAck
    ExecutionReportTradeBust ExecutionReportExpired PositionReport BalanceReport TradeReport
}

impl Report {
    /// The schema's name of the reason, if the report rejects a request or a part of one. If both
    /// sides of a quote are rejected, it is the bid's.
    pub fn reject_reason(&self) -> Option<&'static str> {
        let name = match self.typed() {
            TypedReport::ExecutionReportRejected(order) => {
                order.reason.known().map(OrdRejReason::schema_name)
            }
            TypedReport::CancelReject(cancel) => {
                cancel.reason.known().map(CxlRejReason::schema_name)
            }
            TypedReport::BusinessReject(reject) => Some(reject_reason(reject)),
            TypedReport::MassActionReport(action)
                if action.reason != MassRejReason::None.into() =>
            {
                action.reason.known().map(MassRejReason::schema_name)
            }
            TypedReport::QuoteAck(ack) => {
                let code =
                    [ack.bid_reason, ack.offer_reason].into_iter().find(|code| *code != 0)?;
                OrdRejReasonCode(code).known().map(OrdRejReason::schema_name)
            }
            TypedReport::StatusUnknownOrder(status) if status.mass_status_req_id[0] == 0 => {
                Some(CxlRejReason::UnknownOrder.schema_name())
            }
            TypedReport::PositionReport(row) => return account_reject_reason(row.result),
            TypedReport::BalanceReport(row) => return account_reject_reason(row.result),
            TypedReport::TradeReport(row) => return account_reject_reason(row.result),
            _ => return None,
        };
        Some(name.unwrap_or("Unknown"))
    }
}

fn account_reject_reason(result: AccountResultCode) -> Option<&'static str> {
    use AccountResult::{Changed, Found, Nothing, Unsubscribed};
    match result.known() {
        Some(Found | Nothing | Changed | Unsubscribed) => None,
        other => Some(other.map_or("Unknown", AccountResult::schema_name)),
    }
}

/// `Throttled`, or the schema's name of the reason.
pub fn reject_reason(reject: &oe::BusinessReject) -> &'static str {
    if reject.throttled != 0 {
        return "Throttled";
    }
    if reject.ref_field.get() != 0 {
        return "InvalidField";
    }
    BusinessRejectReasonCode(reject.reason)
        .known()
        .map_or("Other", BusinessRejectReason::schema_name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::MessageHeader;
    use zerocopy::IntoBytes;

    #[test]
    fn every_report_of_the_schema_has_a_variant() {
        for template in oe::ExecutionReportNew::TEMPLATE_ID..256 {
            let header = MessageHeader::new(200, template, oe::SCHEMA_ID, oe::VERSION);
            let report = Report::read(&[header.as_bytes(), &[0; 200]].concat()).expect("a report");
            assert_eq!(
                report.typed() != TypedReport::Unknown,
                oe::name(template).is_some(),
                "{template}"
            );
        }
    }
}
