//! Keeps each published auction price with its book, so that the model can judge it.

use crate::oracle::call::{Call, CallOrder};
use engine::rules::market::extension::waits_for_operator;
use engine::state::book::Kind;
use engine::{Engine, Event};
use sbe_schemas::types::{BandAction, Decimal8, Decimal8Null, Phase, Side};
use sbe_schemas::{market_data as md, order_entry as oe};

pub(crate) struct PricedCall {
    call: Call,
    price: Option<i64>,
    lots: i64,
}

impl PricedCall {
    /// The result or indicative price of one tick. `None` also if the tick has changed the book
    /// before a result.
    pub(crate) fn of_tick(before: Call, events: &[Event], after: &Engine) -> Option<Self> {
        let instrument = &after.instruments()[0];
        let priced = |call, price: Decimal8Null, qty: Decimal8| Self {
            call,
            price: price.get().and_then(|price| instrument.ticks(price)),
            lots: qty.get() / instrument.lot_size,
        };
        let is_no_cancel = |event: &&Event| {
            event.get::<oe::ExecutionReportCanceled>().is_none()
                && event.get::<oe::ExecutionReportExpired>().is_none()
        };
        if let Some(result) =
            events.iter().take_while(is_no_cancel).find_map(Event::get::<md::AuctionResult>)
        {
            return Some(priced(before, result.price, result.qty));
        }
        let indicative = events.last()?.get::<md::AuctionIndicative>()?;
        Some(priced(call_of(after), indicative.price, indicative.qty))
    }

    pub(super) fn agrees_with_model(&self) -> bool {
        let result = self.call.result();
        result.price == self.price && result.lots == self.lots
    }
}

/// The book and the terms of the first instrument.
pub(crate) fn call_of(engine: &Engine) -> Call {
    let instrument = &engine.instruments()[0];
    let bands = instrument.bands;
    let mut orders = Vec::new();
    for kind in [Kind::Shown, Kind::Hidden] {
        let slots = Side::ALL.into_iter().flat_map(|side| engine.books().walk(0, kind, side));
        orders.extend(slots.map(|slot| engine.order(slot)).map(|order| CallOrder {
            side: order.side,
            lots: order.open_lots(),
            limit: order.ticks,
            is_market: order.is_market(),
        }));
    }
    let (middle, bps) = match bands.static_bps {
        0 => (instrument.market_price(), bands.protection_bps),
        bps => (instrument.reference, bps),
    };
    let last_distance = 3 * (middle * i64::from(bps) / 10_000);
    let is_bounded = instrument.phase == Phase::ClosingAuction && !waits_for_operator(engine);
    Call {
        orders,
        market: Some(instrument.market_price()),
        protection_bps: Some(bands.protection_bps.into()),
        price_max: instrument.ticks_max,
        is_on_tick_table: |_| true,
        range: instrument.auction_range().map(|(low, high)| low..=high),
        is_range_static: bands.static_bps != 0,
        is_range_firm: waits_for_operator(engine)
            || bands.static_bps != 0 && bands.action == BandAction::Reject,
        last_range: (is_bounded && bps != 0)
            .then(|| middle - last_distance..=middle + last_distance),
        was_extended: instrument.is_extended(),
    }
}
