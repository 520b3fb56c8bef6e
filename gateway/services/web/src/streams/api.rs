//! The WebSocket API: the requests of the REST API over one connection, and what happens to the
//! orders and balances of a client as it happens.

use super::client::Client;
use super::responses::{Peer, Responder};
use super::socket::{self, Protocol};
use super::user_subscription::UserSubscription;
use crate::admission::Payer;
use crate::json::Time;
use crate::monitoring::Handled;
use crate::rest::arrival::Arrival;
use crate::rest::error::ApiError;
use crate::rest::parameters::Parameters;
use crate::rest::private::turn::Sequence;
use crate::rest::private::{self, Caller, Credentials};
use crate::rest::{Call, Origin, Reply, endpoints, reply};
use crate::{App, dispatch, now_ms};
use axum::extract::ws::{WebSocketUpgrade, close_code};
use axum::extract::{ConnectInfo, RawQuery, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;

/// Bytes of a connection's requests that may wait for their responses. Further ones are not read.
const PENDING_BYTES_MAX: u32 = 1 << 20;
/// A request counts as at least this much, for its task. So at most 512 are pending.
const REQUEST_BYTES_MIN: u32 = 2 << 10;
const _: () = assert!(socket::MESSAGE_BYTES_MAX <= PENDING_BYTES_MAX as usize);
/// Of a request about the connection itself.
const SESSION_WEIGHT: u32 = 2;

/// `/ws-api/v3`
pub async fn connect(
    State(app): State<Arc<App>>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Response {
    let query = query.unwrap_or_default();
    let (upgrade, admitted) = match socket::admit(&app, upgrade, &query) {
        Ok(admitted) => admitted,
        Err(rejection) => return rejection.into_response(),
    };
    let dispatch::Origin { connection, request_id } = dispatch::origin();
    let client = Client::new(connection, true, admitted.unit);
    let address = app.proxies.client(peer.ip(), &headers);
    let (callers, watched) = watch::channel(Vec::new());
    let connection = Connection {
        app: Arc::clone(&app),
        peer: Peer { app: Arc::clone(&app), client: Arc::clone(&client), address, request_id }
            .into(),
        client: Arc::clone(&client),
        shows_limits: socket::parameter(&query, "returnRateLimits")
            .is_none_or(|text| text != "false"),
        connected: Time::now(),
        logon: None,
        subscriptions: BTreeMap::new(),
        next_subscription: 0,
        callers,
        sequence: Sequence::default(),
        pending_bytes: Arc::new(Semaphore::new(PENDING_BYTES_MAX as usize)),
    };
    upgrade.on_upgrade(async move |socket| {
        let revoked = async {
            revocation(&app, watched).await;
            client.close(close_code::POLICY, "the API key is no longer valid");
            std::future::pending().await
        };
        tokio::select! {
            () = socket::serve(&app, socket, admitted, &client, connection) => {}
            () = revoked => {}
        }
    })
}

/// Returns when the key of one of these callers is no longer valid.
async fn revocation(app: &App, mut callers: watch::Receiver<Vec<Caller>>) {
    // Changes of keys reach partition 1 first, also if that is not the lead yet.
    let Some(trading) = &app.trading else { return std::future::pending().await };
    let Some(of_lead) = &app.lead().trading else { return std::future::pending().await };
    let mut keys = trading.keys.changes();
    let mut lead_keys = of_lead.keys.changes();
    while callers.borrow_and_update().iter().all(|caller| caller.is_valid(app.lead())) {
        let expiry = callers.borrow().iter().filter_map(Caller::expires_ms).min();
        // The timer does not follow steps of the clock.
        let wait_ms = expiry.map(|ms| (ms - now_ms()).clamp(1, 60_000) as u64);
        tokio::select! {
            () = tokio::time::sleep(Duration::from_millis(wait_ms.unwrap_or(0))), if wait_ms.is_some() => {}
            Ok(()) = keys.changed() => {}
            Ok(()) = lead_keys.changed() => {}
            Ok(()) = callers.changed() => {}
            else => return,
        }
    }
}

struct Connection {
    app: Arc<App>,
    peer: Arc<Peer>,
    client: Arc<Client>,
    /// The default of `returnRateLimits`.
    shows_limits: bool,
    connected: Time,
    /// Who has logged on, and when.
    logon: Option<(Caller, Time)>,
    /// Subscriptions to user data, by their ids.
    subscriptions: BTreeMap<i64, Subscription>,
    next_subscription: i64,
    /// Those of the logon and the subscriptions, for [`revocation`].
    callers: watch::Sender<Vec<Caller>>,
    sequence: Sequence,
    pending_bytes: Arc<Semaphore>,
}

struct Authenticated {
    caller: Caller,
    /// The request has no signature of its own.
    needs_logon: bool,
}

struct Subscription {
    _stream: Arc<UserSubscription>,
    caller: Caller,
    /// It has no signature of its own, so it ends with the logon.
    needs_logon: bool,
}

/// A request without its JSON tree, which can take a hundred times the memory of its text.
struct Request {
    /// JSON.
    id: String,
    method: String,
    parameters: Result<Parameters, ApiError>,
}

impl Request {
    fn parse(text: &str) -> Result<Self, ApiError> {
        let Ok(request @ Value::Object(_)) = serde_json::from_str(text) else {
            return Err(ApiError::json());
        };
        let id = socket::id_of(&request).ok_or_else(|| ApiError::long_id(socket::ID_BYTES_MAX))?;
        let method = request["method"].as_str().unwrap_or_default();
        let method = method.strip_prefix("v3/").unwrap_or(method).to_owned();
        let none = serde_json::Map::new();
        let parameters = Parameters::parse_json(request["params"].as_object().unwrap_or(&none));
        Ok(Self { id, method, parameters })
    }
}

impl Protocol for Connection {
    const MESSAGES_PER_S: f64 = 10_000.0;

    /// Responds at once to what concerns the connection. Other requests run in tasks of their own.
    async fn on_request(&mut self, text: &str) {
        let begun = Instant::now();
        let Request { id, method, parameters } = Request::parse(text).unwrap_or_else(|error| {
            Request { id: "null".into(), method: String::new(), parameters: Err(error) }
        });
        let mut responder = Responder { peer: Arc::clone(&self.peer), id, begun, weight_max: None };
        let mut parameters = match parameters {
            Ok(parameters) => parameters,
            Err(error) => return self.respond_unweighed(&responder, &method, Err(error), 0).await,
        };
        let shows_limits =
            parameters.text("returnRateLimits").map_or(self.shows_limits, |it| it != "false");
        responder.weight_max = shows_limits.then_some(self.app.weight_max);
        let Some(endpoint) = endpoints::named(&method) else {
            let result = self.on_session_request(&method, parameters).map(|body| body.to_string());
            let subscribers = self.subscriptions.values().map(|subscription| &subscription.caller);
            let caller = self.logon.as_ref().map(|(caller, _)| caller);
            self.callers.send_replace(subscribers.chain(caller).cloned().collect());
            let payer =
                caller.map_or(Payer::at(self.peer.address), |it| Payer::Key(it.key.clone()));
            let weight = self.app.limits.add(payer, SESSION_WEIGHT);
            return self.respond_unweighed(&responder, &method, result, weight).await;
        };
        let bytes = (text.len() as u32).max(REQUEST_BYTES_MIN);
        let place = Arc::clone(&self.pending_bytes).acquire_many_owned(bytes).await;
        // As parameters, and as the signed message.
        let charge = self.client.connection.charge(2 * bytes as usize);
        let (credentials, parameters) = self.credentials(parameters);
        let turn = self.sequence.enqueue();
        tokio::spawn(async move {
            let Peer { app, client, address, .. } = &*responder.peer;
            let respond = async {
                let connection = Some(&*client.connection);
                let origin = Origin {
                    address: *address,
                    connection,
                    unit: client.unit,
                    turn: turn.await,
                    arrival: Arrival::default(),
                };
                let method = &endpoint.method;
                let path = endpoint.path;
                let call = Call { method, path, credentials, parameters: Ok(parameters) };
                responder.respond(endpoint.request, reply(app, origin, call).await);
            };
            client.connection.run(Box::pin(respond)).await;
            drop((place, charge));
        });
    }

    fn envelope(&self, event: String) -> String {
        format!(r#"{{"event":{event}}}"#)
    }

    async fn finish(&mut self) {
        drop(self.pending_bytes.acquire_many(PENDING_BYTES_MAX).await);
    }
}

impl Connection {
    /// Responds to a request that no weight limit rejects.
    async fn respond_unweighed(
        &self,
        responder: &Responder,
        method: &str,
        result: Result<String, ApiError>,
        weight: u32,
    ) {
        let owner = self.client.connection.owner();
        let handled = Handled { key: owner.key().map(Into::into), ..Handled::default() };
        let result = result.map(Into::into);
        responder.respond(method, Reply { result, weight, orders: None, handled, age: None });
        self.app.admission.pace(&owner).await;
    }

    /// Parameters that are signed need no logon.
    fn credentials(&self, mut parameters: Parameters) -> (Credentials, Parameters) {
        let message = parameters.signed_message();
        let key = parameters.text("apiKey").map(str::to_owned);
        let credentials = match (&self.logon, key) {
            (Some((caller, _)), None) => Credentials::LoggedOn(caller.clone()),
            (_, key) => Credentials::Signed { key, message },
        };
        (credentials, parameters)
    }

    /// Requests about the connection itself.
    fn on_session_request(
        &mut self,
        method: &str,
        mut parameters: Parameters,
    ) -> Result<Value, ApiError> {
        match method {
            "session.logon" => {
                self.logon = Some((self.authenticate(parameters)?.caller, Time::now()))
            }
            "session.status" => {}
            "session.logout" => {
                self.logon = None;
                self.unsubscribe(|_, subscription| subscription.needs_logon);
            }
            "userDataStream.subscribe" | "userDataStream.subscribe.signature" => {
                return self.subscribe(parameters).map(|id| json!({"subscriptionId": id}));
            }
            "userDataStream.unsubscribe" => {
                let wanted = parameters.number("subscriptionId")?;
                self.unsubscribe(|id, _| wanted.is_none_or(|wanted| wanted == id));
                return Ok(json!({}));
            }
            "session.subscriptions" => {
                return Ok(self
                    .subscriptions
                    .keys()
                    .map(|id| json!({"subscriptionId": id}))
                    .collect());
            }
            _ => return Err(ApiError::unsupported(method)),
        }
        Ok(json!({
            "apiKey": self.logon.as_ref().map(|(caller, _)| &caller.key),
            "authorizedSince": self.logon.as_ref().map(|(_, since)| self.time(*since)),
            "connectedSince": self.time(self.connected),
            "returnRateLimits": self.shows_limits,
            "serverTime": self.time(Time::now()),
            "userDataStream": !self.subscriptions.is_empty(),
        }))
    }

    fn time(&self, time: Time) -> i64 {
        time.in_unit(self.client.unit)
    }

    fn authenticate(&self, parameters: Parameters) -> Result<Authenticated, ApiError> {
        let trading = self.app.lead().trading.as_ref().ok_or_else(ApiError::no_trading)?;
        let (credentials, mut parameters) = self.credentials(parameters);
        let caller = private::check(trading, &credentials, &mut parameters)?;
        let needs_logon = matches!(credentials, Credentials::LoggedOn(_));
        if !needs_logon {
            // With further parameters, the signature was made for another request.
            parameters.finish()?;
        }
        caller.check(self.app.lead(), self.peer.address)?;
        self.client.connection.assign(&Payer::Key(caller.key.clone()));
        Ok(Authenticated { caller, needs_logon })
    }

    fn subscribe(&mut self, parameters: Parameters) -> Result<i64, ApiError> {
        let Authenticated { caller, needs_logon } = self.authenticate(parameters)?;
        self.app.lead().exchange().history(&caller.session).ok_or_else(ApiError::no_session)?;
        if self.subscriptions.values().any(|known| known.caller.session == caller.session) {
            return Err(ApiError::subscribed());
        }
        let id = self.next_subscription;
        self.next_subscription += 1;
        let _stream = UserSubscription::new(&self.app, &self.client, &caller.key, id);
        self.subscriptions.insert(id, Subscription { _stream, caller, needs_logon });
        Ok(id)
    }

    /// Ends subscriptions, each with a last event.
    fn unsubscribe(&mut self, is_it: impl Fn(i64, &Subscription) -> bool) {
        let event = json!({"e": "eventStreamTerminated", "E": self.time(Time::now())});
        for (id, subscription) in self.subscriptions.extract_if(.., |id, it| is_it(*id, it)) {
            drop(subscription);
            let message = json!({"subscriptionId": id, "event": event});
            self.client.send(message.to_string().into(), Instant::now());
        }
    }
}
