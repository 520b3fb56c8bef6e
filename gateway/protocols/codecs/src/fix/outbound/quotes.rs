//! MassQuoteAcknowledgement (b), one for each entry of a mass quote and one for a cancel, and
//! QuoteStatusReport (AI) for a single quote.

use crate::fix::dictionary::borrowed::TAG_QUOTE_MSG_ID;
use crate::fix::inbound::NO_SYMBOL;
use crate::fix::outbound::{Context, attributes, texts};
use crate::fix::tables::{msg_type, tag};
use crate::fix::write::Writer;
use sbe_schemas::journal::RequestDetails;
use sbe_schemas::order_entry::QuoteAck;
use sbe_schemas::types::{OrdRejReason as R, OrdRejReasonCode, RequestKind};

/// QuoteStatus (297).
const ACCEPTED: u64 = 0;
const CANCELED_FOR_SYMBOL: u64 = 1;
const CANCELED_ALL: u64 = 4;
const REJECTED: u64 = 5;
/// QuoteRejectReason (300).
const OTHER: u64 = 99;

pub(super) fn msg_type_of(request: &RequestDetails) -> &'static [u8] {
    match request.kind.known() {
        Some(RequestKind::SingleQuote) => msg_type::QUOTE_STATUS_REPORT,
        _ => msg_type::MASS_QUOTE_ACKNOWLEDGEMENT,
    }
}

pub(super) fn acknowledgement(w: &mut Writer<'_>, m: &QuoteAck, c: &Context<'_>) {
    let request = c.request();
    let kind = c.request().kind.known();
    let reason = [m.bid_reason, m.offer_reason]
        .into_iter()
        .filter(|code| *code != 0)
        .find_map(|code| OrdRejReasonCode(code).known());
    let symbol =
        Some(c.symbol(m.instrument.get())).filter(|symbol| !symbol.is_empty()).unwrap_or(NO_SYMBOL);
    let status = match kind {
        _ if c.details.is_none() => CANCELED_ALL, // By the quote protection.
        _ if reason.is_some() => REJECTED,
        Some(RequestKind::QuoteCancel) if m.instrument.get() == 0 => CANCELED_ALL,
        Some(RequestKind::QuoteCancel) => CANCELED_FOR_SYMBOL,
        _ => ACCEPTED,
    };
    w.padded(tag::QUOTE_ID, &request.request_id);
    if matches!(kind, Some(RequestKind::SingleQuote | RequestKind::QuoteCancel)) {
        w.padded(TAG_QUOTE_MSG_ID, &request.name);
    }
    w.uint(tag::QUOTE_STATUS, status);
    attributes::reason(
        w,
        tag::TEXT,
        Some(request.objection),
        reason.map_or(b"", texts::rejected_quote),
    );
    if kind != Some(RequestKind::SingleQuote) {
        if let Some(reason) = reason
            && status == REJECTED
        {
            w.uint(tag::QUOTE_REJECT_REASON, code_of(reason));
        }
        if request.total.get() == 0 || request.objection.tag.get() != 0 {
            return;
        }
        w.uint(tag::NO_QUOTE_SETS, 1);
        w.padded(tag::QUOTE_SET_ID, &request.set_id);
        w.uint(tag::TOT_NO_QUOTE_ENTRIES, request.total.get().into());
        w.bool(tag::LAST_FRAGMENT, request.sent == request.total);
        w.uint(tag::NO_QUOTE_ENTRIES, 1);
        w.padded(tag::QUOTE_ENTRY_ID, &request.name);
    }
    w.text(tag::SYMBOL, symbol);
    // A size of 0 marks a side that is not in the book. The other one may be, also after a rejection.
    for (tag, order_id) in [(tag::BID_SIZE, m.bid_order_id), (tag::OFFER_SIZE, m.offer_order_id)] {
        if order_id.get() == 0 && request.objection.tag.get() == 0 {
            w.uint(tag, 0);
        }
    }
}

fn code_of(reason: R) -> u64 {
    match reason {
        R::UnknownSymbol => 1,
        R::ExchangeClosed | R::Halted => 2,
        R::OrderExceedsLimit | R::QuoteProtection => 3,
        R::DuplicateOrder => 6,
        R::ConditionsConflict => 7,
        R::InvalidPriceIncrement
        | R::PriceAboveMax
        | R::PriceOutsideBand
        | R::PriceThroughCollar => 8,
        R::NotPermittedInstrument | R::NotPermittedOrderType => 9,
        _ => OTHER,
    }
}
