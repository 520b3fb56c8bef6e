//! Plans `resume` and `cancel order`. The service plans the other controls.

use super::phases::{Scheduled, phase_after};
use super::store::{Store, name_of};
use crate::Config;
use admin::Response;
use engine::Engine;
use engine::log::admin_request::Change;
use engine::rules::admin::internal::order_to_cancel;
use engine::state::book::slot::OrderId;
use engine::state::internal::has_expired;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, EntityStatus, Phase};

/// Symbols in one warning.
const SYMBOLS_MAX: usize = 10;

/// The commands of a control.
#[derive(Default)]
pub struct Planned {
    /// To be logged.
    pub step: Change,
    /// What it leaves as it is.
    pub warnings: Vec<String>,
    /// The response to a dry run, if it is more than `Done`.
    pub preview: Option<Response>,
}

/// The result of a control that is not logged as it is, and the reason.
pub type Rejection = (AdminResult, String);

/// # Errors
/// There is no such instrument.
pub fn plan_resume(
    symbol: &str,
    store: &Store,
    engine: &Engine,
    host: &Config,
) -> Result<Planned, Rejection> {
    let only = Some(symbol).filter(|symbol| *symbol != "*");
    let number = only.map_or(Some(0), |symbol| store.names.instruments.get(symbol).copied());
    let unknown = || (AdminResult::UnknownInstrument, format!("there is no instrument {symbol}"));
    let number = number.ok_or_else(unknown)?;
    if number != 0 && has_expired(engine, number as usize - 1) {
        return Err((AdminResult::NotActive, format!("{symbol} has expired")));
    }
    let settings = store.settings(host);
    let only = only.and_then(|symbol| store.instruments.get(symbol));
    let phase = Scheduled::new(&settings, engine).phase(only).unwrap_or(Phase::Continuous);
    let update = j::PhaseUpdate {
        instrument: number.into(),
        phase: phase.into(),
        lifts_halt: Boolean::True.into(),
        ..Message::ZERO
    };
    let stays_halted = |at: &usize| match engine.admin().instruments.get(*at as u32) {
        _ if has_expired(engine, *at) => false,
        EntityStatus::Active => phase_after(engine, *at, &update) == Phase::Halted,
        status => status == EntityStatus::Suspended,
    };
    let all = engine.instruments();
    let chosen = if number == 0 { 0..all.len() } else { number as usize - 1..number as usize };
    let halted: Vec<usize> = chosen.filter(stays_halted).collect();
    let mut planned = Planned::default();
    planned.step.push(&update);
    if !halted.is_empty() {
        let symbols: Vec<_> =
            halted.iter().take(SYMBOLS_MAX).map(|at| name_of(&all[*at].symbol)).collect();
        let more = if halted.len() > SYMBOLS_MAX { " and more" } else { "" };
        planned.warnings.push(format!(
            "another halt, a suspension or the schedule keeps {}{more} halted",
            symbols.join(", ")
        ));
    }
    Ok(planned)
}

/// It is always logged: this engine may lag behind the one that has just accepted the order.
pub fn plan_cancel(order_id: u64, engine: &Engine) -> Planned {
    let preview = match order_to_cancel(engine, OrderId(order_id)) {
        Ok(_) => Response { affected: 1, ..Response::of(AdminResult::Done) },
        Err(result) => Response::of(result),
    };
    let mut planned = Planned { preview: Some(preview), ..Planned::default() };
    planned.step.push(&j::OperatorCancel { order_id: order_id.into(), ..Message::ZERO });
    planned
}
