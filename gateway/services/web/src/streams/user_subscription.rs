//! One subscription to the user data stream, in all partitions.

use super::client::Client;
use super::names::Stream;
use super::user::position;
use crate::App;
use crate::json::Time;
use crate::market::Exchange;
use crate::rest::private::balances::{Balance, used_balances};
use crate::rest::private::client_of;
use engine::state::indices::SessionIndex;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// Dropping it ends the subscription.
pub(super) struct UserSubscription {
    app: Arc<App>,
    client: Arc<Client>,
    key: String,
    id: String,
    /// The key's session or customer in each partition that it has joined.
    joined: Mutex<Vec<(u8, SessionIndex)>>,
}

/// Subscriptions that a partition has not joined: it has not been reached, or lacks their key yet.
#[derive(Default)]
pub(crate) struct WaitingUsers(Mutex<Vec<Weak<UserSubscription>>>);

/// What a subscriber has in each partition, by asset: free and locked. Zeros are left out.
#[derive(Default)]
pub(super) struct Totals {
    by_asset: HashMap<String, BTreeMap<u8, [i128; 2]>>,
    /// The partitions that have not added their part.
    awaited: usize,
    /// The assets that have changed since the last message.
    unsent: Vec<String>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl UserSubscription {
    pub(super) fn new(app: &Arc<App>, client: &Arc<Client>, key: &str, id: i64) -> Arc<Self> {
        let key = key.into();
        let id = id.to_string();
        let joined = Mutex::default();
        let new =
            Arc::new(Self { app: Arc::clone(app), client: Arc::clone(client), key, id, joined });
        // No partition may publish a total before all have added their part.
        let mut held = Vec::new();
        for partition in app.partitions() {
            let exchange = partition.is_current().then(|| partition.exchange());
            if !exchange.as_ref().is_some_and(|exchange| new.join(partition, exchange)) {
                let mut waiting = locked(&partition.waiting_users.0);
                if waiting.len().is_power_of_two() {
                    waiting.retain(|it| it.strong_count() > 0);
                }
                waiting.push(Arc::downgrade(&new));
            }
            held.push(exchange);
        }
        new
    }

    fn join(&self, partition: &App, exchange: &Exchange) -> bool {
        let Some(session) = client_of(partition, exchange, &self.key) else { return false };
        if partition.has_siblings() {
            let mut all = self.client.totals();
            let new = || Totals { awaited: self.app.partitions().len(), ..Totals::default() };
            let totals = all.entry(self.id.clone()).or_insert_with(new);
            totals.awaited -= 1;
            totals.store(partition.number, &used_balances(exchange, session));
        }
        exchange.watch(session);
        partition.hub.subscribe(exchange, &self.client, Stream::User(session), &self.id);
        locked(&self.joined).push((partition.number, session));
        if let Some(audience) = partition.hub.audience(Stream::User(session)) {
            audience.send_with_totals(|totals| {
                Some(position(Time(exchange.time()), totals.take_unsent()?))
            });
        }
        true
    }
}

impl Drop for UserSubscription {
    fn drop(&mut self) {
        for (number, session) in locked(&self.joined).drain(..) {
            let partition = self.app.partition(number).expect("it was joined");
            partition.hub.unsubscribe(&self.client, Stream::User(session));
        }
        self.client.totals().remove(&self.id);
    }
}

impl WaitingUsers {
    pub(super) fn is_empty(&self) -> bool {
        locked(&self.0).is_empty()
    }

    /// Lets those join this partition that can.
    pub(super) fn admit(&self, partition: &App, exchange: &Exchange) {
        locked(&self.0).retain(|it| it.upgrade().is_some_and(|it| !it.join(partition, exchange)));
    }
}

impl Totals {
    /// Sets a partition's part of these balances, and returns the venue's once all have joined.
    pub(super) fn set(&mut self, partition: u8, own: &[Balance]) -> Option<Vec<Balance>> {
        self.store(partition, own);
        for Balance { asset, .. } in own {
            if !self.unsent.contains(asset) {
                self.unsent.push(asset.clone());
            }
        }
        self.take_unsent()
    }

    fn store(&mut self, partition: u8, own: &[Balance]) {
        for Balance { asset, free, locked } in own {
            let mut parts = self.by_asset.remove(asset).unwrap_or_default();
            parts.insert(partition, [*free, *locked]);
            parts.retain(|_, part| *part != [0, 0]);
            if !parts.is_empty() {
                self.by_asset.insert(asset.clone(), parts);
            }
        }
    }

    fn take_unsent(&mut self) -> Option<Vec<Balance>> {
        if self.awaited != 0 || self.unsent.is_empty() {
            return None;
        }
        let total = |asset: String| {
            let parts = self.by_asset.get(&asset).into_iter().flat_map(BTreeMap::values);
            let [free, locked] = [0, 1].map(|index| parts.clone().map(|part| part[index]).sum());
            Balance { asset, free, locked }
        };
        Some(self.unsent.drain(..).map(total).collect())
    }
}
