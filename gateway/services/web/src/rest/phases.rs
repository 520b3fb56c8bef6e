//! An instrument's trading phase, and what comes next. Binance has no such request.

use super::error::ApiError;
use super::market_data::SymbolRequest;
use crate::App;
use crate::json::responses;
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
    }
}

pub(super) async fn phase(app: &App, request: SymbolRequest) -> Result<Phases, ApiError> {
    let exchange = app.exchange();
    let at = request.symbol.find(&exchange)?;
    let engine = exchange.engine().ok_or_else(ApiError::not_ready)?;
    let next = Outlook::of(engine).next_phase(at);
    Ok(Phases {
        phase: Phase::of(engine.instruments()[at].phase),
        next_phase: next.map(|next| Phase::of(next.phase)),
        next_time: next.map(|next| next.time / NS_PER_MS),
    })
}
