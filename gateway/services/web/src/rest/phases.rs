//! An instrument's trading phase, what comes next, and the limits of its prices. Binance has no such
//! request.

use super::error::ApiError;
use super::market_data::SymbolRequest;
use crate::App;
use crate::json::{Decimal, responses};
use admin::reference::Phase;
use engine::state::market::outlook::Outlook;
use sbe_schemas::units::NS_PER_MS;

responses! {
    struct Phases {
        phase: Phase,
        /// What the schedule or an expiry begins next; null: nothing is known
        next_phase: Option<Phase>,
        /// When that is due, milliseconds since 1970
        next_time: Option<u64>,
        /// The lowest and the highest price of the static band; null: there is none
        static_band: Option<[Decimal; 2]>,
        /// How far a limit may lie beyond the best opposite price; 0: any distance
        collar_bps: u32,
    }
}

pub(super) async fn phase(app: &App, request: SymbolRequest) -> Result<Phases, ApiError> {
    let exchange = app.exchange();
    let at = request.symbol.find(&exchange)?;
    let engine = exchange.engine().ok_or_else(ApiError::not_ready)?;
    let next = Outlook::of(engine).next_phase(at);
    let instrument = &engine.instruments()[at];
    let prices = |(low, high)| [low, high].map(|ticks| instrument.price(ticks).into());
    Ok(Phases {
        phase: Phase::of(instrument.phase),
        static_band: instrument.static_band().map(prices),
        collar_bps: instrument.bands.collar_bps,
        next_phase: next.map(|next| Phase::of(next.phase)),
        next_time: next.map(|next| next.time / NS_PER_MS),
    })
}
