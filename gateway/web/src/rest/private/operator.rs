//! What the venue's operators see and do.

use super::super::Answer;
use super::super::error::ApiError;
use super::super::parameters::Parameters;
use super::Asked;
use crate::App;
use crate::decimal::text as decimal;
use crate::market::Exchange;
use app::operator;
use engine::Engine;
use engine::state::indices::SessionIndex;
use sbe_schemas::header::text;
use sbe_schemas::types::Protocol;
use serde_json::{Value, json};

fn name(padded: &[u8]) -> String {
    String::from_utf8_lossy(text(padded)).into_owned()
}

fn session(engine: &Engine, at: usize) -> Value {
    let session = &engine.sessions()[at];
    json!({
        "name": name(&session.comp_id),
        "protocol": match session.protocol {
            Protocol::Fix44 => "FIX",
            Protocol::Sbe => "SBE",
        },
        "isConnected": session.bound.is_some(),
        "isBlocked": session.blocked().is_some(),
        "received": session.next_in - 1,
        "sent": session.next_out - 1,
        "openOrders": engine.orders_of(SessionIndex(at as u32)).count(),
    })
}

fn instrument(exchange: &Exchange, engine: &Engine, at: usize) -> Value {
    let instrument = &engine.instruments()[at];
    let last = exchange.markets()[at].trades.last();
    json!({
        "symbol": name(&instrument.symbol),
        "phase": format!("{:?}", instrument.phase),
        "lastPrice": last.map(|trade| decimal(trade.price)),
        "shownOrders": engine.resting(at).count(),
    })
}

/// `GET operator/status`
pub(super) async fn status(app: &App, asked: &Asked<'_>, parameters: &Parameters) -> Answer {
    parameters.finish()?;
    // Only a process on the host of the venue can ask it for these.
    let timings = tell(asked, "timings").await.ok();
    let cluster = tell(asked, "cluster").await.ok();
    let exchange = app.exchange();
    let engine = exchange.engine().ok_or_else(ApiError::not_ready)?;
    let answer = json!({
        "isReady": app.is_ready(),
        "mayChange": !asked.caller.read_only,
        "time": exchange.time(),
        "sequence": engine.seq(),
        "term": engine.term(),
        "feedSequence": engine.feed_seq() - 1,
        "openOrders": engine.open_orders(),
        "ordersMax": engine.limits().orders_max,
        "sessions": (0..engine.sessions().len()).map(|at| session(engine, at)).collect::<Value>(),
        "instruments": (0..engine.instruments().len())
            .map(|at| instrument(&exchange, engine, at))
            .collect::<Value>(),
        "timings": timings.map(|answer| answer["timings"].clone()),
        "cluster": cluster.map(|answer| answer["cluster"].clone()),
    });
    Ok((answer, 1))
}

/// `POST operator/command`
pub(super) async fn command(asked: &Asked<'_>, mut parameters: Parameters) -> Answer {
    let words = parameters.text("words").filter(|words| !words.is_empty());
    let words = words.ok_or_else(|| ApiError::missing("words"))?.to_owned();
    parameters.finish()?;
    Ok((tell(asked, &words).await?, 1))
}

/// Sends a command of `portcullis operate` to the venue on this host.
async fn tell(asked: &Asked<'_>, words: &str) -> Result<Value, ApiError> {
    let data = asked.trading.keys.venue.data.clone().ok_or_else(ApiError::no_operating)?;
    let words = words.to_owned();
    let told = tokio::task::spawn_blocking(move || operator::request(&data, &words)).await;
    let answer = told.map_err(|_| ApiError::unknown_result())?;
    answer.map_err(|error| ApiError::refused(format!("{error:#}").as_bytes()))
}
