//! Connections for market data: what a client has subscribed to, and the requests that change it.
//!
//! `/ws/NAME/NAME` sends messages as they are, `/stream?streams=NAME/NAME` with their stream's name.

use super::client::Client;
use super::names::Stream;
use super::socket::{self, ID_BYTES_MAX, Protocol};
use crate::admission::Charge;
use crate::{App, dispatch};
use axum::extract::ws::WebSocketUpgrade;
use axum::extract::{Path, RawQuery, State};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::time::Instant;

/// Most streams of a connection.
const STREAMS_MAX: usize = 1024;
/// What a subscription takes here and in the hub, beside its name.
const SUBSCRIPTION_BYTES: usize = 160;

/// `/ws`, without streams.
pub async fn raw_empty(
    State(app): State<Arc<App>>,
    RawQuery(query): RawQuery,
    upgrade: WebSocketUpgrade,
) -> Response {
    connect(app, upgrade, &query.unwrap_or_default(), Some(String::new()))
}

/// `/ws/NAME/NAME`.
pub async fn raw(
    State(app): State<Arc<App>>,
    Path(names): Path<String>,
    RawQuery(query): RawQuery,
    upgrade: WebSocketUpgrade,
) -> Response {
    connect(app, upgrade, &query.unwrap_or_default(), Some(names))
}

/// `/stream?streams=NAME/NAME`.
pub async fn combined(
    State(app): State<Arc<App>>,
    RawQuery(query): RawQuery,
    upgrade: WebSocketUpgrade,
) -> Response {
    connect(app, upgrade, &query.unwrap_or_default(), None)
}

/// Subscribes before the response, so a snapshot that the client requests afterwards is covered.
fn connect(app: Arc<App>, upgrade: WebSocketUpgrade, query: &str, raw: Option<String>) -> Response {
    let (upgrade, admitted) = match socket::admit(&app, upgrade, query) {
        Ok(admitted) => admitted,
        Err(rejection) => return rejection.into_response(),
    };
    let client = Client::new(dispatch::origin().connection, raw.is_none(), admitted.unit);
    let mut subscriptions =
        Subscriptions { app: Arc::clone(&app), client: Arc::clone(&client), streams: Vec::new() };
    let names = raw.or_else(|| socket::parameter(query, "streams")).unwrap_or_default();
    // Some clients put a number or a listen key in the path, and subscribe later.
    let mut names = names.split('/').filter(|name| name.contains('@') || name.starts_with('!'));
    if let Err((_, why)) = names.try_for_each(|name| subscriptions.add(name)) {
        return (axum::http::StatusCode::BAD_REQUEST, why).into_response();
    }
    upgrade.on_upgrade(async move |socket| {
        socket::serve(&app, socket, admitted, &client, subscriptions).await
    })
}

/// The streams of one client. Dropping this ends them.
pub struct Subscriptions {
    app: Arc<App>,
    client: Arc<Client>,
    streams: Vec<Subscription>,
}

struct Subscription {
    /// For each partition. `None`: it did not have the instrument at the time.
    streams: Vec<Option<Stream>>,
    name: String,
    _charge: Charge,
}

impl Drop for Subscriptions {
    fn drop(&mut self) {
        self.remove_if(|_| true);
    }
}

impl Protocol for Subscriptions {
    const MESSAGES_PER_S: f64 = 5.0;

    async fn on_request(&mut self, request: &str) {
        let response = self.respond(request).to_string();
        self.client.send(response.into(), Instant::now());
        self.app.admission.pace(&self.client.connection.owner()).await;
    }

    fn envelope(&self, event: String) -> String {
        match self.client.is_combined.load(Ordering::Relaxed) {
            true => format!(r#"{{"stream":"!serverShutdown","data":{event}}}"#),
            false => event,
        }
    }
}

type Rejection = (i32, String);

impl Subscriptions {
    /// Adds a stream.
    ///
    /// # Errors
    /// There are too many, or there is no such kind of stream.
    pub fn add(&mut self, name: &str) -> Result<(), Rejection> {
        check_name(name)?;
        if self.streams.iter().any(is_same(&self.streams_named(name), name)) {
            return Ok(());
        }
        if self.streams.len() >= STREAMS_MAX {
            return Err((2, format!("Invalid request: at most {STREAMS_MAX} streams")));
        }
        let subscribe = |partition: &Arc<App>| {
            let exchange = partition.exchange();
            let stream = Stream::named(name, &exchange).filter(|_| partition.is_current());
            match stream {
                Some(stream) => partition.hub.subscribe(&exchange, &self.client, stream, name),
                None => partition.hub.await_listing(&self.client, name),
            }
            stream
        };
        let streams: Vec<_> = self.app.partitions().iter().map(subscribe).collect();
        let _charge =
            self.client.connection.charge(streams.len() * (2 * name.len() + SUBSCRIPTION_BYTES));
        self.streams.push(Subscription { streams, name: name.to_owned(), _charge });
        Ok(())
    }

    fn streams_named(&self, name: &str) -> Vec<Option<Stream>> {
        self.app.partitions().iter().map(|it| Stream::named(name, &it.exchange())).collect()
    }

    fn remove(&mut self, name: &str) {
        self.remove_if(is_same(&self.streams_named(name), name));
    }

    fn remove_if(&mut self, is_it: impl Fn(&Subscription) -> bool) {
        for Subscription { streams, name, .. } in self.streams.extract_if(.., |known| is_it(known))
        {
            for (partition, stream) in self.app.partitions().iter().zip(streams) {
                let exchange = partition.exchange();
                if stream.is_none() {
                    partition.hub.stop_awaiting(&self.client, &name);
                }
                if let Some(stream) = stream.or_else(|| Stream::named(&name, &exchange)) {
                    partition.hub.unsubscribe(&self.client, stream);
                }
            }
        }
    }

    /// Responds to a request.
    pub fn respond(&mut self, request: &str) -> Value {
        let request: Value = match serde_json::from_str(request) {
            Ok(request) => request,
            Err(error) => {
                return json!({"error": {"code": 3, "msg": format!("Invalid JSON: {error}")}});
            }
        };
        if socket::id_of(&request).is_none() {
            let message = format!("Invalid request: id is longer than {ID_BYTES_MAX} bytes");
            return json!({"error": {"code": 2, "msg": message}, "id": null});
        }
        let id = &request["id"];
        match self.execute(&request) {
            Ok(result) => json!({"result": result, "id": id}),
            Err((code, message)) => json!({"error": {"code": code, "msg": message}, "id": id}),
        }
    }

    fn execute(&mut self, request: &Value) -> Result<Value, Rejection> {
        let invalid = |subject: &str| (2, format!("Invalid request: {subject}"));
        let method = request["method"].as_str().ok_or_else(|| invalid("missing field `method`"))?;
        let parameters = request["params"].as_array().map(Vec::as_slice).unwrap_or_default();
        let names = || {
            let texts: Option<Vec<&str>> = parameters.iter().map(Value::as_str).collect();
            let texts = texts.ok_or_else(|| invalid("a stream is named by a string"))?;
            // All are checked first, so that a request with a wrong one changes nothing.
            texts.iter().try_for_each(|name| check_name(name)).map(|()| texts)
        };
        let is_combined = &self.client.is_combined;
        let property = parameters.first().and_then(Value::as_str);
        match method {
            "SUBSCRIBE" => names()?.into_iter().try_for_each(|name| self.add(name))?,
            "UNSUBSCRIBE" => names()?.into_iter().for_each(|name| self.remove(name)),
            "LIST_SUBSCRIPTIONS" => {
                return Ok(self.streams.iter().map(|it| it.name.as_str()).collect());
            }
            "GET_PROPERTY" | "SET_PROPERTY" if property != Some("combined") => {
                return Err((0, "Unknown property".to_owned()));
            }
            "GET_PROPERTY" => return Ok(is_combined.load(Ordering::Relaxed).into()),
            "SET_PROPERTY" => match parameters.get(1).and_then(Value::as_bool) {
                Some(value) => is_combined.store(value, Ordering::Relaxed),
                None => return Err((1, "Invalid value type: expected Boolean".to_owned())),
            },
            other => {
                let known = "`SUBSCRIBE`, `UNSUBSCRIBE`, `LIST_SUBSCRIPTIONS`, `SET_PROPERTY`, \
                             `GET_PROPERTY`";
                return Err(invalid(&format!("unknown variant {other}, expected one of {known}")));
            }
        }
        Ok(Value::Null)
    }
}

fn check_name(name: &str) -> Result<(), Rejection> {
    let unknown = || (2, format!("Invalid request: unknown stream {name}"));
    Stream::is_well_formed(name).then_some(()).ok_or_else(unknown)
}

fn is_same(streams: &[Option<Stream>], name: &str) -> impl Fn(&Subscription) -> bool {
    move |known| {
        known.name == name || (streams.iter().any(Option::is_some) && known.streams == streams)
    }
}
