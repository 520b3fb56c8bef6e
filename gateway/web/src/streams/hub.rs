//! Who gets what. A message is written once for all clients of a stream.

use super::names::Stream;
use axum::extract::ws::Utf8Bytes;
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{Notify, mpsc};

/// Messages that may wait for a client. One that is further behind is disconnected.
pub const WAITING_MAX: usize = 1024;
/// WebSocket connections at the same time.
const CONNECTIONS_MAX: usize = 10_000;

/// A connection.
pub struct Client {
    to: mpsc::Sender<Utf8Bytes>,
    /// Messages name their stream.
    pub is_combined: AtomicBool,
    /// Closes the connection: it reads too slowly, or one of its instruments was renamed.
    pub is_slow: Notify,
}

impl Client {
    /// Also returns the end from which its messages are sent.
    pub fn new(is_combined: bool) -> (Arc<Self>, mpsc::Receiver<Utf8Bytes>) {
        let (to, messages) = mpsc::channel(WAITING_MAX);
        let is_combined = AtomicBool::new(is_combined);
        (Arc::new(Self { to, is_combined, is_slow: Notify::new() }), messages)
    }

    /// Queues a message.
    pub fn send(&self, message: Utf8Bytes) {
        if self.to.try_send(message).is_err() {
            self.is_slow.notify_one();
        }
    }
}

/// A place for a connection, free again when this is dropped.
pub struct Place(Arc<AtomicUsize>);

impl Drop for Place {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Clients with the name by which each has asked for a stream.
type Clients = Vec<(Arc<Client>, String)>;

/// All subscriptions.
#[derive(Default)]
pub struct Hub {
    clients: Mutex<HashMap<Stream, Clients>>,
    connections: Arc<AtomicUsize>,
}

impl Hub {
    /// A place for another connection; `None`: there are too many.
    pub fn place(&self) -> Option<Place> {
        let before = self.connections.fetch_add(1, Ordering::Relaxed);
        let place = Place(Arc::clone(&self.connections));
        (before < CONNECTIONS_MAX).then_some(place)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Stream, Clients>> {
        self.clients.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The client gets this stream from now on.
    pub fn subscribe(&self, client: &Arc<Client>, stream: Stream, name: &str) {
        let mut all = self.lock();
        let clients = all.entry(stream).or_default();
        if !clients.iter().any(|(known, _)| Arc::ptr_eq(known, client)) {
            clients.push((Arc::clone(client), name.to_owned()));
        }
    }

    /// The client no longer gets this stream.
    pub fn unsubscribe(&self, client: &Arc<Client>, stream: Stream) {
        let mut all = self.lock();
        if let Some(clients) = all.get_mut(&stream) {
            clients.retain(|(known, _)| !Arc::ptr_eq(known, client));
            if clients.is_empty() {
                all.remove(&stream);
            }
        }
    }

    /// Closes every connection that gets market data of this instrument.
    pub(super) fn disconnect_subscribers(&self, instrument: usize) {
        for (_, clients) in self.lock().extract_if(|stream, _| stream.covers(instrument)) {
            clients.iter().for_each(|(client, _)| client.is_slow.notify_one());
        }
    }

    /// Whether somebody gets it.
    pub fn has(&self, stream: Stream) -> bool {
        self.lock().contains_key(&stream)
    }

    /// All streams that somebody gets.
    pub fn streams(&self) -> Vec<Stream> {
        self.lock().keys().copied().collect()
    }

    /// Sends a message to all who get this stream.
    pub fn publish(&self, stream: Stream, message: &str) {
        let all = self.lock();
        let Some(clients) = all.get(&stream) else { return };
        let plain = Utf8Bytes::from(message);
        let mut combined: Option<(&str, Utf8Bytes)> = None;
        for (client, name) in clients {
            if !client.is_combined.load(Ordering::Relaxed) {
                client.send(plain.clone());
                continue;
            }
            // Nearly all have asked by the same name.
            let known = combined.take().filter(|(of, _)| of == name);
            let (name, text) = known.unwrap_or_else(|| {
                let text = match stream {
                    // Known to the client by a number.
                    Stream::User(_) => {
                        format!(r#"{{"subscriptionId":{name},"event":{message}}}"#)
                    }
                    _ => {
                        let name = serde_json::Value::from(name.as_str());
                        format!(r#"{{"stream":{name},"data":{message}}}"#)
                    }
                };
                (name, Utf8Bytes::from(text))
            });
            client.send(text.clone());
            combined = Some((name, text));
        }
    }
}
