//! The same commands and events at other prices: each is [`DOWN`] ticks lower, so most are negative.

use super::command::{Command, MassQuote, OrderList};
use super::output::{Output, Report};
use super::setup::STEPS;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Conditions, Decimal8, Decimal8Null};

/// More than the price around which everything happens, and even, so that averages round alike.
pub(crate) const DOWN: i64 = 1200;

fn down(instrument: u32) -> i64 {
    let known = (instrument as usize).checked_sub(1).and_then(|at| STEPS.get(at));
    known.map_or(0, |(tick, _)| DOWN * tick)
}

/// Without terms that depend on how high a price is: limits of notional, balances, bands.
pub(crate) fn plain(command: &Command) -> Command {
    const RATIOS: u8 = Conditions::BY_AMOUNT.0 | Conditions::TRAILING_BPS.0;
    let plain = |c: Conditions| Conditions(c.0 & !RATIOS);
    let none = Decimal8::new(0);
    match *command {
        Command::Instrument(d) => Command::Instrument(j::InstrumentDefine {
            notional_max: none,
            notional_min: none,
            base: [0; 8],
            quote: [0; 8],
            static_band_bps: 0.into(),
            dynamic_band_bps: 0.into(),
            collar_bps: 0.into(),
            protection_bps: NO_BOUNDS_BPS.into(),
            ..d
        }),
        Command::Firm(d) => Command::Firm(j::FirmDefine { open_notional_max: none, ..d }),
        Command::Account(d) => Command::Account(j::AccountDefine { open_notional_max: none, ..d }),
        Command::Protection(d) => {
            Command::Protection(j::QuoteProtectionDefine { notional_max: none, ..d })
        }
        Command::NewOrder(c) => {
            Command::NewOrder(j::NewOrder { conditions: plain(c.conditions), ..c })
        }
        Command::NewOrderList(mut c) => {
            c.entries.iter_mut().for_each(|entry| entry.conditions = plain(entry.conditions));
            Command::NewOrderList(c)
        }
        other => other,
    }
}

/// The command for an instrument whose prices are lower.
pub(crate) fn lower(command: &Command) -> Command {
    let at = |instrument: u32, price: Decimal8Null| {
        Decimal8Null::new(price.get().map(|price| price - down(instrument)))
    };
    // A distance is no price.
    let stop = |instrument: u32, price: Decimal8Null, conditions: Conditions| {
        if conditions.has(Conditions::TRAILING) { price } else { at(instrument, price) }
    };
    match *command {
        Command::Instrument(d) => {
            let by = DOWN * d.tick_size.get();
            let lower = |price: Decimal8| Decimal8::new(price.get() - by);
            let reference = d.reference_price;
            Command::Instrument(j::InstrumentDefine {
                ticks_below: (DOWN as u32).into(),
                protection_bps: 0.into(),
                price_max: lower(d.price_max),
                reference_price: if reference.get() == 0 { reference } else { lower(reference) },
                ..d
            })
        }
        Command::ReferencePriceSet(c) => {
            let price = Decimal8::new(c.price.get() - down(c.instrument.get()));
            Command::ReferencePriceSet(j::ReferencePriceSet { price, ..c })
        }
        Command::NewOrder(c) => {
            let instrument = c.instrument.get();
            let stop_px = stop(instrument, c.stop_px, c.conditions);
            Command::NewOrder(j::NewOrder { price: at(instrument, c.price), stop_px, ..c })
        }
        Command::ReplaceOrder(c) => {
            let (price, stop_px) =
                (at(c.instrument.get(), c.price), at(c.instrument.get(), c.stop_px));
            Command::ReplaceOrder(j::ReplaceOrder { price, stop_px, ..c })
        }
        Command::NewOrderList(OrderList { block, mut entries, count }) => {
            for entry in &mut entries {
                entry.stop_px = stop(block.instrument.get(), entry.stop_px, entry.conditions);
                entry.price = at(block.instrument.get(), entry.price);
            }
            Command::NewOrderList(OrderList { block, entries, count })
        }
        Command::MassQuote(MassQuote { block, mut entries, count }) => {
            for entry in &mut entries {
                let instrument = entry.instrument.get();
                entry.bid_price = at(instrument, entry.bid_price);
                entry.offer_price = at(instrument, entry.offer_price);
            }
            Command::MassQuote(MassQuote { block, entries, count })
        }
        other => other,
    }
}

/// The event as if the prices were not lower.
pub(crate) fn higher(mut outputs: Output) -> Output {
    let some = |price: &mut Option<i64>, by: i64| {
        if let Some(price) = price {
            *price += by;
        }
    };
    let of_report = |r: &mut Report| {
        let by = down(r.instrument);
        some(&mut r.price, by);
        r.avg_px += if r.cum_qty == 0 { 0 } else { by };
        by
    };
    match &mut outputs {
        Output::New { report, stop_px, .. } | Output::Replaced { report, stop_px, .. } => {
            let by = of_report(report);
            some(stop_px, by);
        }
        Output::Trade { report, last_px, .. } => *last_px += of_report(report),
        Output::Canceled { report, .. }
        | Output::Restated { report, .. }
        | Output::Bust { report, .. } => {
            of_report(report);
        }
        Output::OrderAdd { instrument, price, .. }
        | Output::OrderExecute { instrument, price, .. }
        | Output::PublicTrade { instrument, price, .. }
        | Output::PublicBust { instrument, price, .. } => *price += down(*instrument),
        Output::AuctionIndicative { instrument, price, .. }
        | Output::AuctionResult { instrument, price, .. } => some(price, down(*instrument)),
        // These do not name their instrument.
        Output::Rejected { price, .. } => *price = None,
        Output::Status { terms, .. } => terms.0 = None,
        _ => {}
    }
    outputs
}

/// A protection beyond all prices. With it the oracle has no collar, like a shifted instrument.
pub(super) const NO_BOUNDS_BPS: u32 = 1_000_000;
