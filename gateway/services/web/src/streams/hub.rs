//! Who gets which stream. A message is encoded once for all clients that want it in the same form.

use super::client::Client;
use super::names::Stream;
use super::topics::Progress;
use super::user_subscription::Totals;
use crate::json::TimeUnit;
use crate::market::Exchange;
use axum::extract::ws::{Utf8Bytes, close_code};
use serde::Serialize;
use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::time::Instant;

/// A client, and the name by which it has requested a stream.
type Subscriber = (Arc<Client>, Arc<str>);

/// The subscribers of a stream at one moment. Messages are sent without the hub's lock.
#[derive(Clone)]
pub(super) struct Audience {
    /// They know the stream by a number.
    is_private: bool,
    subscribers: Arc<Vec<Subscriber>>,
}

/// A stream that somebody gets.
pub(super) struct Topic {
    pub(super) audience: Audience,
    pub(super) progress: Progress,
}

/// All subscriptions. Whoever also needs the exchange's lock takes that one first.
#[derive(Default)]
pub struct Hub {
    topics: Mutex<foldhash::HashMap<Stream, Topic>>,
    /// Subscriptions that are no [`Stream`]: to instruments that are not listed yet, and to
    /// `!instruments`. Locked before `topics`.
    waiting: Mutex<HashMap<String, Vec<Arc<Client>>>>,
}

impl Hub {
    pub(super) fn topics(&self) -> MutexGuard<'_, foldhash::HashMap<Stream, Topic>> {
        self.topics.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn waiting(&self) -> MutexGuard<'_, HashMap<String, Vec<Arc<Client>>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The client gets this stream from this state on.
    pub(super) fn subscribe(
        &self,
        exchange: &Exchange,
        client: &Arc<Client>,
        stream: Stream,
        name: &str,
    ) {
        let mut topics = self.topics();
        let topic = topics.entry(stream).or_insert_with(|| Topic {
            audience: Audience {
                is_private: matches!(stream, Stream::User(_)),
                subscribers: Arc::default(),
            },
            progress: Progress::begin(exchange, stream),
        });
        let subscribers = Arc::make_mut(&mut topic.audience.subscribers);
        if !subscribers.iter().any(|(known, _)| Arc::ptr_eq(known, client)) {
            let same =
                subscribers.last().map(|(_, last)| Arc::clone(last)).filter(|last| **last == *name);
            subscribers.push((Arc::clone(client), same.unwrap_or_else(|| name.into())));
        }
    }

    pub(super) fn unsubscribe(&self, client: &Arc<Client>, stream: Stream) {
        let mut topics = self.topics();
        if let Some(topic) = topics.get_mut(&stream) {
            let subscribers = Arc::make_mut(&mut topic.audience.subscribers);
            subscribers.retain(|(known, _)| !Arc::ptr_eq(known, client));
            if subscribers.is_empty() {
                topics.remove(&stream);
            }
        }
    }

    /// The client gets this stream once its instrument is listed.
    pub(super) fn await_listing(&self, client: &Arc<Client>, name: &str) {
        self.waiting().entry(name.to_owned()).or_default().push(Arc::clone(client));
    }

    pub(super) fn stop_awaiting(&self, client: &Arc<Client>, name: &str) {
        let mut waiting = self.waiting();
        if let Some(clients) = waiting.get_mut(name) {
            clients.retain(|known| !Arc::ptr_eq(known, client));
            if clients.is_empty() {
                waiting.remove(name);
            }
        }
    }

    /// Starts the subscriptions whose instruments exist now.
    pub(super) fn on_listings(&self, exchange: &Exchange) {
        self.waiting().retain(|name, clients| {
            let Some(stream) = Stream::named(name, exchange) else { return true };
            clients.iter().for_each(|client| self.subscribe(exchange, client, stream, name));
            false
        });
    }

    /// Closes every connection that gets market data of this instrument.
    pub(super) fn disconnect_subscribers(&self, instrument: usize, reason: &'static str) {
        self.disconnect(|stream| stream.covers(instrument), reason);
    }

    /// Closes every connection with a stream that only this hub's partition feeds.
    pub(super) fn disconnect_all_instruments(&self, reason: &'static str) {
        self.disconnect(|stream| stream.instrument().is_some(), reason);
    }

    fn disconnect(&self, is_ended: impl Fn(Stream) -> bool, reason: &'static str) {
        for (_, topic) in self.topics().extract_if(|stream, _| is_ended(*stream)) {
            for (client, _) in topic.audience.subscribers.iter() {
                client.close(close_code::AGAIN, reason);
            }
        }
    }

    /// `None`: nobody gets it.
    pub(super) fn audience(&self, stream: Stream) -> Option<Audience> {
        self.topics().get(&stream).map(|topic| topic.audience.clone())
    }

    /// The subscribers of a name that is no [`Stream`].
    pub(super) fn audience_named(&self, name: &str) -> Audience {
        let clients = self.waiting().get(name).cloned().unwrap_or_default();
        let name: Arc<str> = name.into();
        let subscribers = clients.into_iter().map(|client| (client, Arc::clone(&name)));
        Audience { is_private: false, subscribers: Arc::new(subscribers.collect()) }
    }

    /// Whether somebody gets it.
    pub fn has(&self, stream: Stream) -> bool {
        self.topics().contains_key(&stream)
    }

    /// All streams that somebody gets.
    pub fn streams(&self) -> Vec<Stream> {
        self.topics().keys().copied().collect()
    }
}

impl Audience {
    pub(super) fn send(&self, message: &impl Serialize) {
        let now = Instant::now();
        // Nearly all subscribers have subscribed by the same name.
        let mut forms: Vec<((TimeUnit, Option<&str>), Utf8Bytes)> = Vec::new();
        for (client, name) in self.subscribers.iter() {
            let form = (client.unit, client.is_combined.load(Ordering::Relaxed).then_some(&**name));
            let known = forms.iter().rev().take(8).find(|(known, _)| *known == form);
            let text = known.map(|(_, text)| text.clone()).unwrap_or_else(|| {
                let text = Utf8Bytes::from(self.encode(message, form.0, form.1));
                forms.push((form, text.clone()));
                text
            });
            client.send_shared(text, self.subscribers.len(), now);
        }
    }

    /// Sends each subscriber a message of its own, in the order in which its totals change.
    pub(super) fn send_with_totals<M: Serialize>(
        &self,
        message: impl Fn(&mut Totals) -> Option<M>,
    ) {
        for (client, id) in self.subscribers.iter() {
            if let Some(totals) = client.totals().get_mut(&**id)
                && let Some(message) = message(totals)
            {
                let text = self.encode(&message, client.unit, Some(id));
                client.send(text.into(), Instant::now());
            }
        }
    }

    fn encode(&self, message: &impl Serialize, unit: TimeUnit, name: Option<&str>) -> String {
        let message = unit.encode(message);
        match (name, self.is_private) {
            (None, _) => message,
            (Some(id), true) => {
                format!(r#"{{"subscriptionId":{id},"event":{message}}}"#)
            }
            (Some(name), _) => format!(r#"{{"stream":{},"data":{message}}}"#, unit.encode(&name)),
        }
    }
}
