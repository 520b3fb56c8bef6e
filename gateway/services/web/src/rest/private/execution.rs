//! Sends the FIX messages of a request to the venue, each at most once on all instances.
//!
//! A signed request is identified by a hash of its key, endpoint and signed bytes. Each of its
//! messages, a *step*, derives its tag (`accounts/outcomes.rs`) and any missing ClOrdID from that.
//! A rejection by this gateway reaches the other instances as a notice (`accounts/notices.rs`).

use super::terms::Fields;
use super::{AHEAD_MS, Credentials, PrivateRequest};
use crate::accounts::entry::{NoResponse, Permit, Request, is_cancel};
use crate::accounts::notices::Notice;
use crate::accounts::outcomes::{Outcome, Tag};
use crate::history::orders::OrderKey;
use crate::json::unpadded;
use crate::market::Exchange;
use crate::now_ms;
use crate::rest::endpoints::Endpoint;
use crate::rest::error::ApiError;
use crate::rest::fields::{ClientId, Symbol};
use crate::rest::{ORDERS_MAX, rejections};
use codecs::fix::tables::msg_type;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use sha2::{Digest, Sha256};
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long an order may take to come from another instance.
const PROPAGATION_TIMEOUT: Duration = Duration::from_millis(100);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// How long a copy waits for the one that has claimed a step, whose instance may have failed.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(5);
/// Stands for the checks before the first step. No request has this many steps.
const BEFORE_STEPS: usize = 8;

/// Between the attempts of a cancel that the venue has throttled, and the pause of other requests.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
const PAUSE_MS: i64 = 200;
/// Orders of one step that the request log names.
const ORDERS_NOTED_MAX: usize = 10;

/// What the steps of a request have done.
#[derive(Default)]
pub(super) struct Effects {
    /// One of them has the outcome of an earlier copy.
    pub(super) is_repeated: bool,
    pub(super) orders: Vec<OrderId>,
}

/// Tells a request from all others.
#[derive(Clone, Copy, Default)]
pub(super) struct Identity {
    hash: u128,
    /// After a logon, requests are not signed, so a copy cannot be recognised.
    is_signed: bool,
}

impl Identity {
    pub(super) fn of(key: &str, endpoint: &Endpoint, credentials: &Credentials) -> Self {
        let Credentials::Signed { message, .. } = credentials else {
            let [high, low] = [0, 1].map(|half| u128::from(RandomState::new().hash_one(half)));
            return Self { hash: high << 64 | low, is_signed: false };
        };
        // Not the signature, which has many spellings.
        let mut hasher = Sha256::new();
        for part in
            [key.as_bytes(), endpoint.method.as_str().as_bytes(), endpoint.path.as_bytes(), message]
        {
            hasher.update((part.len() as u64).to_le_bytes());
            hasher.update(part);
        }
        let hash = hasher.finalize().iter().fold(0, |hash, byte| hash << 8 | u128::from(*byte));
        Self { hash, is_signed: true }
    }

    const fn of_step(self, step: usize) -> u128 {
        self.hash.wrapping_add(step as u128)
    }
}

/// One FIX message of a request.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) number: usize,
    pub(super) msg_type: &'static [u8],
    /// Once it is queued, the connection's next request may start.
    pub(super) is_last: bool,
}

impl Step {
    pub(super) const fn only(msg_type: &'static [u8]) -> Self {
        Self { number: 0, msg_type, is_last: true }
    }
}

impl PrivateRequest<'_> {
    /// The client's id, or one that every copy of this request derives for this step.
    pub(super) fn name(&self, given: Option<ClientId>, step: usize) -> String {
        let derived = || format!("web-{:032x}", self.identity.of_step(step));
        given.map_or_else(derived, |ClientId(name)| unpadded(&name))
    }

    fn tag(&self, step: usize) -> Option<Tag> {
        self.identity
            .is_signed
            .then(|| Tag { id: self.identity.of_step(step), expires: self.validity.expires_ms })
    }

    /// What a copy of this request has done in this step.
    pub(super) fn remembered(&self, exchange: &Exchange, step: usize) -> Option<Arc<Outcome>> {
        exchange.outcome(self.tag(step)?)
    }

    /// Whether a copy of this request has the outcome of any step.
    pub(super) fn is_remembered(&self) -> bool {
        let exchange = self.app.exchange();
        (0..=BEFORE_STEPS).any(|step| self.remembered(&exchange, step).is_some())
    }

    /// Runs the handler of a request that changes orders, unless a copy was rejected before its
    /// first step.
    pub(super) async fn once<T>(
        &self,
        handler: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let earlier = self.remembered(&self.app.exchange(), BEFORE_STEPS);
        // The lead has rejected a copy if the instrument was not listed yet.
        let lead = Some(self.app.lead()).filter(|lead| lead.number != self.app.number);
        let in_lead = |step| self.remembered(&lead?.exchange(), step);
        let earlier = earlier.or_else(|| in_lead(BEFORE_STEPS)).or_else(|| in_lead(0));
        earlier.map(|outcome| checked(self.repeated(outcome))).transpose()?;
        match handler.await {
            Err(error) if !self.has_begun.load(Ordering::Relaxed) => {
                // A copy has passed these checks, in an earlier state.
                if self.validity.is_expired {
                    return Err(ApiError::unknown_result());
                }
                let step = Step { number: BEFORE_STEPS, ..Step::only(b"") };
                Err(self.reject(step, error).await.err().unwrap_or_else(ApiError::unknown_result))
            }
            result => result,
        }
    }

    /// Executes a step, unless a copy of this request has. `fields` checks it against the state.
    pub(super) async fn execute(
        &self,
        step: Step,
        fields: impl FnOnce(&Exchange) -> Result<Fields, ApiError>,
    ) -> Result<Arc<Outcome>, ApiError> {
        self.execute_for(step, |exchange| Ok((None, fields(exchange)?))).await
    }

    /// The same for an existing order. `fields` also returns its owner, if that is another client.
    pub(super) async fn execute_for(
        &self,
        step: Step,
        fields: impl FnOnce(&Exchange) -> Result<(Option<SessionIndex>, Fields), ApiError>,
    ) -> Result<Arc<Outcome>, ApiError> {
        self.has_begun.store(true, Ordering::Relaxed);
        // A stale state may lack the outcome of a copy.
        let is_stale = || self.app.health.staleness().is_some();
        // With partitions, a request waits only for a failover: it holds up those to the others.
        while is_stale() || self.app.has_siblings() && !self.trading.entry.is_ready() {
            if Instant::now() >= self.validity.until || self.app.has_siblings() && is_stale() {
                return Err(ApiError::not_ready());
            }
            sleep(POLL_INTERVAL).await;
        }
        let fields = {
            let exchange = self.app.exchange();
            let earlier = self.remembered(&exchange, step.number);
            if let Some(outcome) = earlier.or_else(|| self.remembered(&exchange, BEFORE_STEPS)) {
                return checked(self.noted(self.repeated(outcome)));
            }
            if self.validity.is_expired {
                return Err(ApiError::unknown_result());
            }
            let earliest_ms = self.validity.signed_ms - AHEAD_MS;
            if self.identity.is_signed && earliest_ms <= exchange.outcomes_from() {
                return Err(ApiError::possibly_repeated());
            }
            fields(&exchange)
                .map(|(owner, fields)| (owner.and_then(|it| exchange.comp_id(it)), fields))
        };
        let (owner, fields) = match fields {
            Ok(fields) => fields,
            Err(error) => return self.reject(step, error).await,
        };
        let session = unpadded(&owner.unwrap_or(self.caller.session));
        let request = Request { kind: step.msg_type, session, fields, until: self.validity.until };
        checked(self.noted(self.send_cancels_first(step, request).await?))
    }

    /// Notes the orders of an outcome for the request log.
    fn noted(&self, outcome: Arc<Outcome>) -> Arc<Outcome> {
        let orders = outcome.orders.iter().map(|(_, order)| order.id);
        self.effects().orders.extend(orders.take(ORDERS_NOTED_MAX));
        outcome
    }

    /// A cancel that the venue has throttled is sent again, and other requests wait meanwhile.
    async fn send_cancels_first(
        &self,
        step: Step,
        request: Request,
    ) -> Result<Arc<Outcome>, ApiError> {
        let pause = &self.trading.cancels_first_until;
        if !is_cancel(step.msg_type) {
            while now_ms() < pause.load(Ordering::Relaxed) && Instant::now() < self.validity.until {
                sleep(POLL_INTERVAL).await;
            }
            // The rate limit does not count the Heartbeat that moves funds.
            if step.msg_type == msg_type::HEARTBEAT {
                return self.send(step, request).await;
            }
            return self.send_within_rate(step, request).await;
        }
        loop {
            let outcome = self.send(step, request.clone()).await?;
            if !outcome.is_throttled() || Instant::now() + 2 * RETRY_INTERVAL >= self.validity.until
            {
                return Ok(outcome);
            }
            pause.fetch_max(now_ms() + PAUSE_MS, Ordering::Relaxed);
            sleep(RETRY_INTERVAL).await;
        }
    }

    pub(super) async fn send(
        &self,
        step: Step,
        request: Request,
    ) -> Result<Arc<Outcome>, ApiError> {
        // The engine would execute each copy of a mass cancel, and of the Heartbeat that moves funds.
        if matches!(step.msg_type, msg_type::ORDER_MASS_CANCEL_REQUEST | msg_type::HEARTBEAT)
            && let Some(outcome) = self.claim(step).await?
        {
            return Ok(self.repeated(outcome));
        }
        let queued = self.trading.entry.submit(request, self.tag(step.number), self.permit());
        if step.is_last {
            self.turn.pass();
        }
        let own = async { queued?.await }.await.map(|response| Outcome::of(&response));
        if own.as_ref().is_ok_and(|own| !own.is_throttled()) {
            self.trading.rate_shares().on_accepted(self.key(), Instant::now().into_std());
        }
        // A copy may have come first.
        let remembered = self.remembered(&self.app.exchange(), step.number);
        match (remembered, own) {
            (Some(first), Ok(own)) if first.rejection.is_some() == own.rejection.is_some() => {
                Ok(first)
            }
            (Some(first), _) => Ok(self.repeated(first)),
            (None, Ok(own)) => Ok(Arc::new(own)),
            (None, Err(NoResponse::NotSent)) if !self.caller.is_valid(self.app.lead()) => {
                Err(ApiError::wrong_key())
            }
            (None, Err(NoResponse::NotSent)) => Err(ApiError::not_ready()),
            (None, Err(NoResponse::Unknown)) => Err(ApiError::unknown_result()),
        }
    }

    /// Checks the key again if the request has waited since its admission: for a current state, the
    /// rate limit or a connection.
    fn permit(&self) -> Permit {
        let app = Arc::clone(&self.app.partitions()[0]);
        let caller = self.caller.clone();
        let admitted_at = self.admitted_at;
        Box::new(move || admitted_at.elapsed() < POLL_INTERVAL || caller.is_valid(app.lead()))
    }

    /// Notes that this is the outcome of an earlier copy.
    fn repeated(&self, outcome: Arc<Outcome>) -> Arc<Outcome> {
        self.effects().is_repeated = true;
        outcome
    }

    pub(super) fn effects(&self) -> MutexGuard<'_, Effects> {
        self.effects.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes a rejection hold for all copies of the request. Returns the step's outcome, which is
    /// that of a copy if one was faster.
    async fn reject(&self, step: Step, error: ApiError) -> Result<Arc<Outcome>, ApiError> {
        let Some((tag, reason)) = self.tag(step.number).zip(rejections::number_of(&error)) else {
            return Err(error);
        };
        // Each takes room in the log, like an order.
        if self.trading.rejections.add(self.caller.key.clone(), 1) > ORDERS_MAX {
            return Err(ApiError::too_many_orders(ORDERS_MAX));
        }
        let logged =
            self.trading.entry.announce(Notice::Rejection(reason), tag, self.validity.until);
        if step.is_last {
            self.turn.pass();
        }
        async { logged?.await }.await.map_err(|_| ApiError::not_ready())?;
        self.outcome_of_other(tag, None).await?.map_or(Err(error), checked)
    }

    /// Lets only one copy send a step. `None`: it is this one.
    async fn claim(&self, step: Step) -> Result<Option<Arc<Outcome>>, ApiError> {
        let Some(tag) = self.tag(step.number) else { return Ok(None) };
        let copy = RandomState::new().hash_one(tag.id) as u32;
        let logged = self.trading.entry.announce(Notice::Claim(copy), tag, self.validity.until);
        async { logged?.await }.await.map_err(|_| ApiError::not_ready())?;
        self.outcome_of_other(tag, Some(copy)).await
    }

    /// The outcome of a step, waiting for it if a copy other than `own` has claimed the step.
    async fn outcome_of_other(
        &self,
        tag: Tag,
        own: Option<u32>,
    ) -> Result<Option<Arc<Outcome>>, ApiError> {
        let deadline = Instant::now() + CLAIM_TIMEOUT;
        let mut has_waited = false;
        loop {
            let (outcome, claimant) = {
                let exchange = self.app.exchange();
                (exchange.outcome(tag), exchange.claimant(tag))
            };
            match claimant {
                _ if outcome.is_some() => return Ok(outcome),
                // The claimant was throttled.
                None if has_waited => return Err(ApiError::not_ready()),
                None => return Ok(None),
                Some(_) if claimant == own => return Ok(None),
                Some(_) if Instant::now() >= deadline => return Err(ApiError::unknown_result()),
                Some(_) => sleep(POLL_INTERVAL).await,
            }
            has_waited = true;
        }
    }

    /// The order that a request names. `parameter` is that of its id.
    pub(super) fn order_key(
        &self,
        symbol: &Symbol,
        id: Option<u64>,
        name: Option<ClientId>,
        parameter: &str,
    ) -> Result<OrderKey, ApiError> {
        let exchange = self.app.exchange();
        let market = symbol.find_for_orders(&exchange)?;
        let id = id.map(|number| exchange.numbers().id(number));
        if id.is_none() && name.is_none() {
            return Err(ApiError::missing(parameter));
        }
        Ok(OrderKey { market, id, name: name.map(|ClientId(name)| name) })
    }

    /// Waits a moment for an order that is not in memory: an earlier request of the connection, or
    /// another instance, may be entering it.
    pub(super) async fn await_order(&self, key: OrderKey) {
        let is_known = || key.find(&self.app.exchange(), self.client).is_some();
        if !is_known() {
            self.turn.await_earlier().await;
            let deadline = Instant::now() + PROPAGATION_TIMEOUT;
            while !is_known() && Instant::now() < deadline {
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}

fn checked(outcome: Arc<Outcome>) -> Result<Arc<Outcome>, ApiError> {
    outcome.rejection.map_or(Ok(outcome), |rejection| Err(rejection.into()))
}
