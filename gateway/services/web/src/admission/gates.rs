//! Bounds the requests that each client has in flight, so that it cannot fill a queue that all
//! share. Further ones wait in their order, and their bytes count for their connection.

use super::Payer;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

/// A kind of request. Those of one lane never wait for those of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Lane {
    Query,
    /// See `rest/long.rs`.
    Long,
    /// Pages of orders, trades or candles, which may wait for the database.
    History,
    /// The query of one order or list, which waits for the database if that is not in memory.
    Lookup,
    Order,
    /// It can only reduce what a client has in the market.
    Cancel,
    AdminQuery,
    AdminCommand,
    /// A halt, a cancel, or a command that may revoke a key.
    AdminUrgent,
}

impl Lane {
    const fn requests_max(self) -> usize {
        match self {
            Self::Query | Self::History | Self::Lookup => 16,
            Self::Long => 1,
            Self::Order | Self::Cancel => 1024,
            Self::AdminQuery | Self::AdminCommand | Self::AdminUrgent => 2,
        }
    }
}

/// A gate exists while a request is in it or waits for it.
pub(super) struct Gates {
    gates: Mutex<HashMap<(Payer, Lane), Gate>>,
    /// Each long request takes a thread, so all clients together have this many places.
    long_places: Semaphore,
}

impl Default for Gates {
    fn default() -> Self {
        Self { gates: Mutex::default(), long_places: Semaphore::new(16) }
    }
}

struct Gate {
    places: Arc<Semaphore>,
    passes: usize,
}

/// The place of a request, free again when this is dropped.
pub(crate) struct Pass<'a> {
    gates: &'a Gates,
    gate: (Payer, Lane),
    place: Option<OwnedSemaphorePermit>,
    long_place: Option<SemaphorePermit<'a>>,
}

impl Gates {
    pub(super) async fn enter(&self, payer: &Payer, lane: Lane) -> Pass<'_> {
        let mut pass =
            Pass { gates: self, gate: (payer.clone(), lane), place: None, long_place: None };
        let places = {
            let new = || Gate { places: Arc::new(Semaphore::new(lane.requests_max())), passes: 0 };
            let mut gates = self.all();
            let gate = gates.entry(pass.gate.clone()).or_insert_with(new);
            gate.passes += 1;
            Arc::clone(&gate.places)
        };
        pass.place = places.acquire_owned().await.ok();
        if lane == Lane::Long {
            pass.long_place = self.long_places.acquire().await.ok();
        }
        pass
    }

    fn all(&self) -> MutexGuard<'_, HashMap<(Payer, Lane), Gate>> {
        self.gates.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Pass<'_> {
    fn drop(&mut self) {
        let mut gates = self.gates.all();
        let gate = gates.get_mut(&self.gate).expect("it has this pass");
        gate.passes -= 1;
        if gate.passes == 0 {
            gates.remove(&self.gate);
        }
    }
}

#[test]
fn a_full_lane_delays_no_other_lane_or_client_and_leaves_nothing_behind() {
    use futures_util::FutureExt;
    let gates = Gates::default();
    let [ann, bob] = ["ann", "bob"].map(|it| Payer::Key(it.into()));
    let enter = |payer, lane| gates.enter(payer, lane).now_or_never();
    let mut passes = Vec::from_iter(std::iter::from_fn(|| enter(&ann, Lane::Query)));
    assert_eq!(passes.len(), 16);
    assert!(enter(&ann, Lane::Cancel).is_some() && enter(&bob, Lane::Query).is_some());
    passes.pop();
    assert!(enter(&ann, Lane::Query).is_some());
    passes.extend(std::iter::from_fn(|| enter(&ann, Lane::Long)));
    assert_eq!(passes.len(), 16);
    assert!(enter(&bob, Lane::Long).is_some());
    passes.clear();
    assert!(gates.all().is_empty());
}
