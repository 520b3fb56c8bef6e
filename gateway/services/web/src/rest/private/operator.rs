//! What the venue's operators see and do.

use super::{Credentials, PrivateRequest};
use crate::json::{Decimal, responses, unpadded};
use crate::market::Exchange;
use crate::rest::error::ApiError;
use crate::rest::parameters::Parameters;
use admin::Caller;
use admin::current_problems::CurrentProblem;
use admin::request::{Operation, Request};
use admin::secrets::sha256;
use app::operator;
use engine::Engine;
use engine::state::indices::SessionIndex;
use sbe_schemas::types::Protocol;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

responses! {
    struct VenueStatus {
        is_ready: bool,
        /// The key may send commands
        may_change: bool,
        /// Of the last command, in milliseconds since 1970
        time: i64,
        sequence: u64,
        term: u64,
        feed_sequence: u64,
        open_orders: usize,
        orders_max: usize,
        sessions: Vec<SessionStatus>,
        instruments: Vec<InstrumentStatus>,
        /// Latency by stage; null unless the venue is on this host
        timings: Option<BTreeMap<String, StageLatency>>,
        /// What they depend on: the durability, and whether the build is unoptimised
        timing_conditions: Option<String>,
        /// As `portcullis operate cluster` has it; null unless a node of a cluster is on this host
        cluster: Option<Map<String, Value>>,
        /// As in the status of the admin API
        current_problems: Vec<CurrentProblem>,
    }

    struct SessionStatus {
        name: String,
        /// FIX or SBE
        protocol: &'static str,
        is_connected: bool,
        is_blocked: bool,
        /// Messages
        received: u64,
        sent: u64,
        open_orders: usize,
    }

    struct InstrumentStatus {
        symbol: String,
        phase: String,
        last_price: Option<Decimal>,
        shown_orders: usize,
    }
}

#[derive(Clone, Deserialize, Serialize, schemars::JsonSchema)]
pub(crate) struct StageLatency {
    count: u64,
    p50_ns: Option<u64>,
    p99_ns: Option<u64>,
    max_ns: Option<u64>,
    /// Also `histogram_ns`
    #[serde(flatten)]
    more: Map<String, Value>,
}

/// The response of `portcullis operate --json`
#[derive(Deserialize, Serialize, schemars::JsonSchema)]
pub(crate) struct CommandResult {
    ok: bool,
    /// done or rejected; absent for `show` and the commands for the host itself
    #[serde(skip_serializing_if = "Option::is_none")]
    outcome: Option<String>,
    /// Done, or the reason
    #[serde(skip_serializing_if = "Option::is_none")]
    result: Option<String>,
    /// Why the command failed, and how to correct it
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    /// What depends on the command
    #[serde(flatten)]
    more: Map<String, Value>,
}

fn session(engine: &Engine, at: usize) -> SessionStatus {
    let session = &engine.sessions()[at];
    SessionStatus {
        name: unpadded(&session.comp_id),
        protocol: match session.protocol {
            Protocol::Fix44 => "FIX",
            Protocol::Sbe => "SBE",
        },
        is_connected: session.bound.is_some(),
        is_blocked: session.blocked().is_some(),
        received: session.next_in - 1,
        sent: session.next_out - 1,
        open_orders: engine.orders_of(SessionIndex(at as u32)).count(),
    }
}

fn instrument(exchange: &Exchange, engine: &Engine, at: usize) -> InstrumentStatus {
    let instrument = &engine.instruments()[at];
    InstrumentStatus {
        symbol: unpadded(&instrument.symbol),
        phase: format!("{:?}", instrument.phase),
        last_price: exchange.last_trade(at).map(|trade| trade.price.into()),
        shown_orders: engine.resting(at).count(),
    }
}

/// `GET operator/status`
pub(super) async fn status(
    request: &PrivateRequest<'_>,
    parameters: &Parameters,
) -> Result<VenueStatus, ApiError> {
    parameters.finish()?;
    let timings = read(request, "timings", "timings").await;
    let timing_conditions = read(request, "timings", "timing_conditions").await;
    let cluster = read(request, "cluster", "cluster").await;
    let of_venue = read(request, "status", "current_problems").await;
    let current_problems = crate::monitoring::diagnosis::with_own(request.app, of_venue);
    // It takes the exchange's lock itself.
    let is_ready = request.app.is_ready();
    let exchange = request.app.exchange();
    let engine = exchange.engine().ok_or_else(ApiError::not_ready)?;
    let instruments = 0..engine.instruments().len();
    Ok(VenueStatus {
        is_ready,
        timing_conditions,
        may_change: !request.caller.read_only,
        time: exchange.time(),
        sequence: engine.seq(),
        term: engine.term(),
        feed_sequence: engine.feed_seq() - 1,
        open_orders: engine.open_orders(),
        orders_max: engine.limits().orders_max,
        sessions: (0..engine.sessions().len()).map(|at| session(engine, at)).collect(),
        instruments: instruments.map(|at| instrument(&exchange, engine, at)).collect(),
        timings,
        cluster,
        current_problems,
    })
}

/// `POST operator/command`
pub(super) async fn command(
    requested: &PrivateRequest<'_>,
    credentials: &Credentials,
    mut parameters: Parameters,
) -> Result<CommandResult, ApiError> {
    let command_line = parameters.text("words").filter(|command_line| !command_line.is_empty());
    let command_line = command_line.ok_or_else(|| ApiError::missing("words"))?.to_owned();
    parameters.finish()?;
    let data = requested.trading.venue.data.clone().ok_or_else(ApiError::no_operating)?;
    let key = &requested.caller.key;
    let caller = Caller::Local(format!("web-key:{key}"));
    let request =
        Request::new(request_id(key, credentials), caller, Operation::Words(command_line));
    let call = tokio::task::spawn_blocking(move || admin::client::send_local(&data, &request));
    let response = call.await.map_err(|_| ApiError::unknown_result())?;
    let error = match response["outcome"].as_str() {
        Some("unknown") => ApiError::unknown_result(),
        Some("unavailable") => {
            ApiError::rejected_with_text(response["error"].as_str().unwrap_or_default().as_bytes())
        }
        _ => match CommandResult::deserialize(&response) {
            Ok(result) => return Ok(result),
            Err(_) => ApiError::unknown_result(),
        },
    };
    Err(ApiError { data: Some(response), ..error })
}

/// The same for every copy of a signed request. It omits the signature, which has many spellings.
fn request_id(key: &str, credentials: &Credentials) -> Option<String> {
    let Credentials::Signed { message, .. } = credentials else { return None };
    let digest = sha256(&[sha256(key.as_bytes()), sha256(message)].concat());
    Some(format!("web-{}", hex::encode(&digest[..20])))
}

/// Queries the venue on this host, if there is one. Its response has a field named as the query.
async fn read<T: DeserializeOwned>(
    request: &PrivateRequest<'_>,
    command_line: &'static str,
    key: &str,
) -> Option<T> {
    let data = request.trading.venue.data.clone()?;
    let call = tokio::task::spawn_blocking(move || operator::request(&data, command_line));
    T::deserialize(call.await.ok()?.ok()?.get(key)?).ok()
}
