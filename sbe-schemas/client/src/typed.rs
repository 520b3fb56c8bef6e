//! A report as the schema's type, for a `match`.

use crate::Report;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{BusinessRejectReason, BusinessRejectReasonCode};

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
