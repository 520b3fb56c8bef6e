//! Requests about orders and accounts. This file checks their signatures and permissions.
//!
//! | | |
//! | --- | --- |
//! | `orders.rs`, `lists.rs`, `cancels.rs`, `amend.rs` | requests that change orders |
//! | `terms.rs` | checks an order and translates it to FIX |
//! | `validity.rs` | `timestamp` and `recvWindow` |
//! | `execution.rs` | sends a request to the venue, at most once |
//! | `rate_limit.rs` | shares the venue's rate limit among the keys |
//! | `turn.rs` | keeps the order of the requests of one WebSocket |
//! | `queries.rs`, `account.rs`, `wallet.rs` | requests that only read |
//! | `balances.rs` | what an account holds |
//! | `transfer.rs` | funds between partitions |
//! | `payloads.rs` | orders, lists and trades in responses |
//! | `operator.rs` | requests of operators |

pub mod account;
pub(crate) mod amend;
pub(crate) mod balances;
pub(crate) mod cancels;
mod execution;
pub mod lists;
pub(crate) mod open;
pub(crate) mod operator;
pub mod orders;
pub mod payloads;
pub(crate) mod queries;
mod rate_limit;
pub(crate) mod terms;
pub(crate) mod transfer;
pub(crate) mod turn;
mod validity;
pub(crate) mod wallet;

use super::arrival::Arrival;
use super::body::Body;
use super::endpoints::{Endpoint, Work};
use super::error::ApiError;
use super::fields::requests;
use super::parameters::Parameters;
use super::{ORDERS_MAX, Reply};
use crate::accounts::keyring::KeyError;
use crate::accounts::keys::{CompId, Key};
use crate::json::TimeUnit;
use crate::market::Exchange;
use crate::{App, Trading, now_ms, sandbox};
use axum::http::Method;
use engine::state::indices::SessionIndex;
use execution::{Effects, Identity};
use std::net::IpAddr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use tokio::time::Instant;
use turn::Turn;
use validity::{RecvWindow, Validity};

pub(crate) use validity::AHEAD_MS;

requests! {
    #[expect(dead_code, reason = "only described: after a logon, `verify` needs none of them")]
    struct Signature {
        /// When the request was signed, in milliseconds or microseconds since 1970
        timestamp: u64 = "timestamp",
        /// Milliseconds for which the request is valid
        recv_window: Option<RecvWindow> = "recvWindow",
        /// HMAC-SHA-256 in hexadecimal, or Ed25519 in Base64, of all other parameters
        signature: String = "signature",
    }
}

/// How a client shows who it is.
#[derive(Clone)]
pub enum Credentials {
    /// With each request: its API key, and the bytes that it has signed.
    Signed {
        /// The key, if it has sent one.
        key: Option<String>,
        /// What the signature covers.
        message: Vec<u8>,
    },
    /// Once for its connection.
    LoggedOn(Caller),
}

/// A client with a valid key.
#[derive(Clone)]
pub struct Caller {
    /// Its API key.
    pub key: String,
    /// The session for which it acts.
    pub session: CompId,
    read_only: bool,
    is_operator: bool,
    /// The key as it was when the signature was verified.
    verified: Arc<Key>,
}

impl Caller {
    /// Fails unless it is valid, and may be used from this address.
    pub(crate) fn check(&self, app: &App, address: IpAddr) -> Result<(), ApiError> {
        let broken = self.verified.restrictions.check(address, now_ms());
        broken.map_err(|why| ApiError::restricted_key(&why))?;
        self.is_valid(app).then_some(()).ok_or_else(ApiError::wrong_key)
    }

    pub(crate) fn expires_ms(&self) -> Option<i64> {
        self.verified.restrictions.expires_ms()
    }

    /// Whether its key is unchanged and has not expired, and its session is enabled.
    pub(crate) fn is_valid(&self, app: &App) -> bool {
        let key = app.trading.as_ref().and_then(|trading| trading.keys.get(&self.key).ok());
        key.is_some_and(|key| key == self.verified)
            && self.expires_ms().is_none_or(|expiry| now_ms() < expiry)
            && self.verified.session.is_none_or(|session| !app.exchange().is_disabled(&session))
    }

    /// Whether its logon permits unsigned orders and cancels.
    ///
    /// A logon has the same signed bytes as a subscription or a query without parameters. At Binance
    /// only an Ed25519 key can log on, so owners of HMAC keys pass such signatures on as harmless.
    fn may_trade_after_logon(&self, app: &App) -> bool {
        !self.verified.is_hmac()
            || app.hmac_logon_trades
            || sandbox::accepts_any_signature(&self.verified)
    }
}

/// A private request: the caller, and until when it may be executed.
pub(crate) struct PrivateRequest<'a> {
    app: &'a App,
    trading: &'a Trading,
    caller: Caller,
    /// The caller's session or customer. Has no meaning for an operator.
    client: SessionIndex,
    validity: Validity,
    arrival: Arrival,
    admitted_at: Instant,
    identity: Identity,
    /// It has reached its first step (`execution.rs`).
    has_begun: AtomicBool,
    effects: Mutex<Effects>,
    turn: Turn,
}

impl PrivateRequest<'_> {
    pub(super) fn key(&self) -> &str {
        &self.caller.key
    }

    /// The caller's session or customer in each partition that has been reached and knows it.
    fn clients(&self) -> impl Iterator<Item = (&App, SessionIndex)> {
        self.app.reached().filter_map(|it| match it.number == self.app.number {
            true => Some((it, self.client)),
            false => Some((it, client_of(it, &it.exchange(), self.key())?)),
        })
    }

    /// The same for a response that would be wrong without a partition.
    fn all_clients(&self) -> Result<Vec<(&App, SessionIndex)>, ApiError> {
        match self.app.partitions().iter().find(|it| !it.is_current()) {
            Some(missing) => Err(ApiError::partition_down(missing.number)),
            None => Ok(self.clients().collect()),
        }
    }
}

/// The session or customer of a key. A customer can have another number in each partition.
pub(crate) fn client_of(app: &App, exchange: &Exchange, key: &str) -> Option<SessionIndex> {
    Some(exchange.history(&app.trading.as_ref()?.keys.get(key).ok()?.session?)?.0)
}

/// Checks key, signature and time of a request.
pub(crate) fn check(
    trading: &Trading,
    credentials: &Credentials,
    parameters: &mut Parameters,
) -> Result<Caller, ApiError> {
    let caller = verify(trading, credentials, parameters)?;
    if Validity::read(credentials, parameters)?.is_expired {
        return Err(ApiError::wrong_time(false));
    }
    Ok(caller)
}

/// Checks key and signature.
fn verify(
    trading: &Trading,
    credentials: &Credentials,
    parameters: &mut Parameters,
) -> Result<Caller, ApiError> {
    let signature = parameters.text("signature").map(str::to_owned);
    match credentials {
        Credentials::LoggedOn(caller) => Ok(caller.clone()),
        Credentials::Signed { key, message } => {
            let name = key.clone().ok_or_else(ApiError::no_key)?;
            let key = sandbox::key(&trading.keys, &name).map_err(|error| match error {
                KeyError::Invalid => ApiError::wrong_key(),
                KeyError::Unreadable(reason) => ApiError::unreadable_key(reason),
            })?;
            let signature = signature.ok_or_else(|| ApiError::missing("signature"))?;
            if !key.has_signed(message, &signature) && !sandbox::accepts_any_signature(&key) {
                return Err(ApiError::wrong_signature());
            }
            let read_only = key.read_only;
            let is_operator = key.session.is_none();
            let session = key.session.unwrap_or_default();
            Ok(Caller { key: name, session, read_only, is_operator, verified: key })
        }
    }
}

/// Authenticates a private request.
pub(super) fn admit<'a>(
    app: &'a App,
    credentials: &Credentials,
    address: IpAddr,
    parameters: &mut Parameters,
    turn: Turn,
    arrival: Arrival,
) -> Result<PrivateRequest<'a>, ApiError> {
    let lead = app.lead();
    let [trading, of_lead] =
        [app, lead].map(|it| it.trading.as_ref().ok_or_else(ApiError::no_trading));
    let trading = trading?;
    let mut caller = verify(of_lead?, credentials, parameters)?;
    let validity = Validity::read(credentials, parameters)?;
    caller.check(lead, address)?;
    if lead.number != app.number && !caller.is_operator {
        // The partition may not have copied a new key yet.
        let own = trading.keys.get(&caller.key).ok().and_then(|key| key.session);
        caller.session = own.ok_or_else(ApiError::not_ready)?;
    }
    let client = match caller.is_operator {
        true => SessionIndex(0),
        false => app.exchange().history(&caller.session).ok_or_else(ApiError::no_session)?.0,
    };
    let (identity, has_begun, effects) = Default::default();
    Ok(PrivateRequest {
        app,
        trading,
        caller,
        client,
        validity,
        arrival,
        admitted_at: Instant::now(),
        identity,
        has_begun,
        effects,
        turn,
    })
}

/// Responds to a private request: JSON and weight. Completes the other fields of `reply`.
pub(super) async fn respond(
    mut request: PrivateRequest<'_>,
    endpoint: &Endpoint,
    credentials: &Credentials,
    parameters: Parameters,
    unit: TimeUnit,
    reply: &mut Reply,
) -> Result<(Body, u32), ApiError> {
    let is_read = endpoint.method == Method::GET;
    let is_for_operators = matches!(endpoint.work, Work::Status | Work::Command);
    if (!is_read && request.caller.read_only) || request.caller.is_operator != is_for_operators {
        return Err(ApiError::wrong_key());
    }
    let is_unsigned = matches!(credentials, Credentials::LoggedOn(_));
    if !is_read && is_unsigned && !request.caller.may_trade_after_logon(request.app) {
        return Err(ApiError::hmac_logon());
    }
    if !is_read {
        request.identity = Identity::of(&request.caller.key, endpoint, credentials);
    }
    if request.validity.is_expired && !request.is_remembered() {
        return Err(match request.arrival.was_by(request.validity.expires_ms) {
            true if is_read => ApiError::not_ready(),
            true => ApiError::unknown_result(),
            false => ApiError::wrong_time(false),
        });
    }
    if is_read {
        request.turn.await_earlier().await;
        request.turn.pass();
    }
    let result = match endpoint.work {
        Work::Public(handler) => handler(request.app, parameters, unit).await,
        Work::Member(handler) => handler(&request, parameters, unit).await,
        Work::Change(handler) => request.once(handler(&request, parameters, unit)).await,
        Work::Order(handler) => {
            let count = request.trading.orders.add(request.caller.key.clone(), 1);
            if *reply.orders.insert(count) > ORDERS_MAX && !request.is_remembered() {
                return Err(ApiError::too_many_orders(ORDERS_MAX));
            }
            request.once(handler(&request, parameters, unit)).await
        }
        Work::Status => {
            Ok((unit.encode(&operator::status(&request, &parameters).await?).into(), 1))
        }
        Work::Command => Ok((
            unit.encode(&operator::command(&request, credentials, parameters).await?).into(),
            1,
        )),
    };
    let Effects { is_repeated, orders } = std::mem::take(&mut *request.effects());
    if !orders.is_empty() {
        let numbers = request.app.exchange().numbers();
        reply.handled.order_ids = orders.into_iter().map(|id| numbers.number(id)).collect();
    }
    reply.handled.repeated = is_repeated;
    result
}
