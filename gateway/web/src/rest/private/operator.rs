//! What the venue's operators see and do.

use super::super::Answer;
use super::super::error::ApiError;
use super::super::parameters::Parameters;
use super::{Asked, Credentials};
use crate::App;
use crate::decimal::text as decimal;
use crate::market::Exchange;
use admin::secrets::{hex, sha256};
use admin::words::market_command;
use admin::{Caller, Command, Operation, Request};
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
    let timings = read(asked, "timings").await;
    let cluster = read(asked, "cluster").await;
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
pub(super) async fn command(
    asked: &Asked<'_>,
    credentials: &Credentials,
    mut parameters: Parameters,
) -> Answer {
    let words = parameters.text("words").filter(|words| !words.is_empty());
    let words = words.ok_or_else(|| ApiError::missing("words"))?.to_owned();
    parameters.finish()?;
    let data = asked.trading.venue.data.clone().ok_or_else(ApiError::no_operating)?;
    let key = &asked.caller.key;
    let moves_money =
        matches!(market_command(&words), Ok(Command::Deposit(_) | Command::Withdraw(_)));
    let caller = Caller::Local(format!("web-key:{key}"));
    let mut request = Request::new(request_id(key, credentials), caller, Operation::Words(words));
    // A venue that is not upgraded yet has no request ids, and must still take a halt.
    request.is_id_given &= moves_money;
    let call = tokio::task::spawn_blocking(move || admin::client::local(&data, &request));
    let response = call.await.map_err(|_| ApiError::unknown_result())?;
    let error = match response["outcome"].as_str() {
        Some("unknown") => ApiError::unknown_result(),
        Some("unavailable") => {
            ApiError::refused(response["error"].as_str().unwrap_or_default().as_bytes())
        }
        _ => return Ok((response, 1)),
    };
    Err(ApiError { data: Some(response), ..error })
}

/// The same for every copy of a signed request. It omits the signature, which has many spellings.
fn request_id(key: &str, credentials: &Credentials) -> Option<String> {
    let Credentials::Signed { message, .. } = credentials else { return None };
    let digest = sha256(&[sha256(key.as_bytes()), sha256(message)].concat());
    Some(format!("web-{}", hex(&digest[..20])))
}

/// Queries the venue on this host, if there is one.
async fn read(asked: &Asked<'_>, words: &'static str) -> Option<Value> {
    let data = asked.trading.venue.data.clone()?;
    tokio::task::spawn_blocking(move || operator::request(&data, words)).await.ok()?.ok()
}
