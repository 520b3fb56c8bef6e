//! The WebSocket API: the requests of the REST API over one connection, and what happens to the
//! orders and balances of a client as it happens.

use super::hub::Client;
use super::names::Stream;
use super::serve;
use crate::App;
use crate::rest::endpoints;
use crate::rest::error::ApiError;
use crate::rest::parameters::Parameters;
use crate::rest::private::{self, Caller, Credentials};
use crate::rest::{Call, WEIGHT_MAX, answer_weighed};
use axum::Extension;
use axum::extract::ws::WebSocketUpgrade;
use axum::extract::{ConnectInfo, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use engine::state::indices::SessionIndex;
use serde_json::{Value, json};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use tokio::sync::{Semaphore, watch};

/// Requests that a client may send in a second, on average.
const REQUESTS_PER_S: f64 = 10_000.0;
/// Requests of a connection that may wait for their answers.
const UNANSWERED_MAX: usize = 512;

/// `/ws-api/v3`
pub async fn connect(
    State(app): State<Arc<App>>,
    Extension(ConnectInfo(peer)): Extension<ConnectInfo<SocketAddr>>,
    upgrade: WebSocketUpgrade,
) -> Response {
    let Some(place) = app.hub.place().filter(|_| app.is_current()) else {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    };
    upgrade.max_message_size(super::MESSAGE_BYTES_MAX).on_upgrade(move |socket| async move {
        let (client, messages) = Client::new(true);
        let (callers, watched) = watch::channel(Vec::new());
        let mut connection = Connection {
            app: Arc::clone(&app),
            callers,
            peer: peer.ip(),
            client: Arc::clone(&client),
            caller: None,
            subscriptions: Vec::new(),
            unanswered: Arc::new(Semaphore::new(UNANSWERED_MAX)),
        };
        tokio::select! {
            () = serve(socket, messages, REQUESTS_PER_S, |text| connection.on_request(text)) => {}
            () = client.is_slow.notified() => {}
            () = revocation(&app, watched) => {}
        }
        drop(place);
    })
}

/// Returns when the key of one of these callers is no longer valid.
async fn revocation(app: &App, mut callers: watch::Receiver<Vec<Caller>>) {
    let Some(trading) = &app.trading else { return std::future::pending().await };
    let mut keys = trading.keys.changes();
    while callers.borrow_and_update().iter().all(|caller| caller.is_valid(app)) {
        tokio::select! {
            Ok(()) = keys.changed() => {}
            Ok(()) = callers.changed() => {}
            else => return,
        }
    }
}

struct Connection {
    app: Arc<App>,
    peer: IpAddr,
    client: Arc<Client>,
    /// Who has logged on.
    caller: Option<Caller>,
    /// Subscriptions to user data, by their ids.
    subscriptions: Vec<Option<(SessionIndex, Caller)>>,
    /// Those of the logon and the subscriptions, for [`revocation`].
    callers: watch::Sender<Vec<Caller>>,
    unanswered: Arc<Semaphore>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.unsubscribe(None);
    }
}

impl Connection {
    /// Answers at once what concerns the connection; the rest beside each other.
    fn on_request(&mut self, request: &str) -> Option<Value> {
        let request: Value = match serde_json::from_str(request) {
            Ok(request) => request,
            Err(_) => return Some(written(&Value::Null, Err(ApiError::json()), None)),
        };
        let id = request["id"].clone();
        let method = request["method"].as_str().unwrap_or_default();
        let none = serde_json::Map::new();
        let mut parameters = Parameters::of_json(request["params"].as_object().unwrap_or(&none));
        let says_limits = parameters.text("returnRateLimits").is_none_or(|text| text != "false");
        let Some(endpoint) = endpoints::named(method) else {
            let result = self.on_own(method, parameters);
            let subscribers = self.subscriptions.iter().flatten().map(|(_, caller)| caller);
            self.callers.send_replace(subscribers.chain(&self.caller).cloned().collect());
            let used = self.app.limits.add(self.peer, 2);
            return Some(written(&id, result, says_limits.then_some(used)));
        };
        let Ok(place) = Arc::clone(&self.unanswered).try_acquire_owned() else {
            self.client.is_slow.notify_one();
            return None;
        };
        let (credentials, parameters) = self.credentials(parameters);
        let (app, client, peer) = (Arc::clone(&self.app), Arc::clone(&self.client), self.peer);
        tokio::spawn(async move {
            let (method, path) = (&endpoint.method, endpoint.path);
            let call = Call { method, path, credentials, parameters: Ok(parameters) };
            let (answer, used) = answer_weighed(&app, peer, call).await;
            let answer = written(&id, answer, says_limits.then_some(used));
            client.send(answer.to_string().into());
            drop(place);
        });
        None
    }

    /// Parameters that are signed need no logon.
    fn credentials(&self, mut parameters: Parameters) -> (Credentials, Parameters) {
        let message = parameters.signed_message();
        let key = parameters.text("apiKey").map(str::to_owned);
        let credentials = match (&self.caller, key) {
            (Some(caller), None) => Credentials::LoggedOn(caller.clone()),
            (_, key) => Credentials::Signed { key, message },
        };
        (credentials, parameters)
    }

    /// Requests about the connection itself.
    fn on_own(&mut self, method: &str, parameters: Parameters) -> Result<Value, ApiError> {
        match method {
            "session.logon" => {
                let caller = self.who(parameters)?;
                self.caller = Some(caller);
                Ok(self.status())
            }
            "session.status" => Ok(self.status()),
            "session.logout" => {
                self.caller = None;
                Ok(self.status())
            }
            "userDataStream.subscribe" | "userDataStream.subscribe.signature" => {
                let caller = self.who(parameters)?;
                let exchange = self.app.exchange();
                let (session, _) =
                    exchange.history(&caller.session).ok_or_else(ApiError::not_ready)?;
                drop(exchange);
                if self.subscriptions.iter().flatten().any(|(known, _)| *known == session) {
                    return Err(ApiError::subscribed());
                }
                let id = self.subscriptions.len();
                self.subscriptions.push(Some((session, caller)));
                self.app.hub.subscribe(&self.client, Stream::User(session), &id.to_string());
                Ok(json!({"subscriptionId": id}))
            }
            "userDataStream.unsubscribe" => {
                let mut parameters = parameters;
                let id = parameters.number("subscriptionId")?;
                self.unsubscribe(id.map(|id| id as usize));
                Ok(json!({}))
            }
            "session.subscriptions" => {
                let all = self.subscriptions.iter().enumerate().filter(|(_, one)| one.is_some());
                Ok(all.map(|(id, _)| json!({"subscriptionId": id})).collect())
            }
            _ => Err(ApiError::unsupported(method)),
        }
    }

    fn who(&self, parameters: Parameters) -> Result<Caller, ApiError> {
        let trading = self.app.trading.as_ref().ok_or_else(ApiError::no_trading)?;
        let (credentials, mut parameters) = self.credentials(parameters);
        let (caller, ..) = private::check(trading, &credentials, &mut parameters)?;
        caller.is_valid(&self.app).then_some(caller).ok_or_else(ApiError::wrong_key)
    }

    fn status(&self) -> Value {
        let key = self.caller.as_ref().map(|caller| caller.key.as_str());
        let now = crate::now_ms();
        json!({"apiKey": key, "authorizedSince": key.map(|_| now), "serverTime": now})
    }

    /// Ends a subscription; `None`: all.
    fn unsubscribe(&mut self, id: Option<usize>) {
        for (at, place) in self.subscriptions.iter_mut().enumerate() {
            if id.is_none_or(|id| id == at)
                && let Some((session, _)) = place.take()
            {
                self.app.hub.unsubscribe(&self.client, Stream::User(session));
            }
        }
    }
}

/// An answer as this API writes it. `used` is the weight that the address has used, if the client
/// wants to know it.
fn written(id: &Value, result: Result<Value, ApiError>, used: Option<u32>) -> Value {
    let mut answer = match result {
        Ok(result) => json!({"id": id, "status": 200, "result": result}),
        Err(error) => json!({"id": id, "status": error.status.as_u16(), "error": error.body()}),
    };
    if let Some(used) = used {
        answer["rateLimits"] = json!([{
            "rateLimitType": "REQUEST_WEIGHT",
            "interval": "MINUTE",
            "intervalNum": 1,
            "limit": WEIGHT_MAX,
            "count": used,
        }]);
    }
    answer
}
