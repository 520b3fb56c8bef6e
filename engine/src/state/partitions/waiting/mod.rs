//! The requests that wait for a resource from another partition, and those behind them. Since rules 17.
//!
//! Unlike the backlog, the waiting room holds up nobody else. Next: `rules/slices/waiting.rs`.

mod save;

use super::fetches::{Claims, Outcome};
use super::resources::Resource;
use crate::state::backlog::Origin;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::quotes::QuoteMarks;
use crate::state::request_kind::Numbering;
use sbe_schemas::units::NS_PER_MS;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

/// How long a request waits for resources. Those behind it then still run within their second.
const WAIT_NS: u64 = 900 * NS_PER_MS;

const REQUESTS_MAX: usize = 1 << 17;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Waiter {
    /// The exit of a list, by its OrderID.
    Exit(u64),
    /// The requests of a session, or of one of its customers.
    Client(SessionIndex, Option<u32>),
    /// A market buy in a call whose limit is below its edge, by its OrderID.
    Rise(u64),
}

impl Waiter {
    pub(crate) const fn all_of(session: SessionIndex) -> RangeInclusive<Self> {
        Self::Client(session, None)..=Self::Client(session, Some(u32::MAX))
    }
}

/// A waiter awaits a resource, or is ready to go on.
#[derive(Default)]
pub(crate) struct Wait {
    /// In log order. Only a client has any.
    pub(crate) requests: VecDeque<WaitingRequest>,
    /// Of the first request.
    pub(crate) attempts: Attempts,
    awaited: Option<Resource>,
}

/// What one request has asked for.
#[derive(Default)]
pub(crate) struct Attempts {
    /// Log time at which it arrived.
    pub(crate) since: u64,
    pub(crate) asks: u8,
    /// The number of the first ask that began after it had arrived.
    pub(crate) first_ask: Option<u64>,
    /// The resources of which no more can be had.
    pub(crate) exhausted: BTreeMap<Resource, Shortage>,
    pub(crate) claims: Claims,
    /// Of its last execution. It does not outlive a command.
    pub(crate) outcome: Outcome,
}

/// Why no more of a resource can be had.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shortage {
    Spent,
    PartitionDown,
}

impl Attempts {
    pub(crate) fn since(since: u64) -> Self {
        Self { since, ..Self::default() }
    }

    pub(crate) const fn due(&self) -> u64 {
        self.since.saturating_add(WAIT_NS)
    }
}

pub(crate) struct WaitingRequest {
    pub(crate) origin: Origin,
    pub(crate) since: u64,
    pub(crate) numbering: Numbering,
    /// The account for which it enters orders.
    pub(crate) account: Option<u32>,
    /// A cancel has hit it, and it must not enter.
    pub(crate) is_cancelled: bool,
    /// Its own cancel or reduction follows at once, so it may enter only if it does not trade.
    pub(crate) precedes_cancel: bool,
    pub(crate) quote: QuoteMarks,
    pub(crate) command: Box<[u8]>,
}

/// The requests that have left the waiting room since this engine was created or restored.
#[derive(Clone, Copy, Default)]
pub struct Waited {
    /// Their number.
    pub requests: u64,
    /// The sum of their times in it.
    pub ns: u64,
}

/// For metrics.
pub fn waited(engine: &Engine) -> Waited {
    engine.partitions.waiting.waited
}

/// What a request takes of a resource.
#[derive(Clone, Copy)]
pub(crate) struct Need {
    pub(crate) resource: Resource,
    /// After its orders so far.
    pub(crate) sum: i128,
    /// The largest sum that is checked.
    pub(crate) peak: Option<i128>,
}

#[derive(Default)]
pub(crate) struct WaitingRoom {
    pub(crate) waits: BTreeMap<Waiter, Wait>,
    /// In the order of their turns.
    pub(crate) ready: VecDeque<Waiter>,
    by_resource: BTreeSet<(Resource, u64, Waiter)>,
    by_due: BTreeSet<(u64, Waiter)>,
    requests: usize,
    waited: Waited,

    // The other fields do not outlive a command.
    /// How many of `ready` have a turn left.
    pub(crate) turns: usize,
    /// The next turn is taken whatever the budget.
    pub(crate) is_urgent: bool,
    /// The waiter whose first request is being executed.
    pub(crate) running: Option<Waiter>,
    /// Only its memory is kept.
    pub(crate) needs: Vec<Need>,
}

impl WaitingRoom {
    /// A waiter can take a 32nd of the room that the others leave. A cancel searches its requests.
    pub(crate) fn has_room(&self, waiter: Waiter) -> bool {
        let own = self.waits.get(&waiter).map_or(0, |wait| wait.requests.len());
        self.requests + 31 * own < REQUESTS_MAX
    }

    pub(crate) fn wait_mut(&mut self, waiter: Waiter, since: u64) -> &mut Wait {
        self.waits
            .entry(waiter)
            .or_insert_with(|| Wait { attempts: Attempts::since(since), ..Wait::default() })
    }

    /// The requests behind a waiter's first one that enter orders for the same account.
    pub(crate) fn orders_behind(&self, waiter: Waiter) -> usize {
        let mut requests = self.waits.get(&waiter).into_iter().flat_map(|wait| &wait.requests);
        let Some(account) = requests.next().and_then(|first| first.account) else { return 0 };
        requests.filter(|request| request.account == Some(account) && !request.is_cancelled).count()
    }

    /// The requests of a waiter that has some.
    pub(crate) fn queue_mut(&mut self, waiter: Waiter) -> &mut VecDeque<WaitingRequest> {
        &mut self.waits.get_mut(&waiter).expect("it waits").requests
    }

    pub(crate) fn push(&mut self, waiter: Waiter, request: WaitingRequest) {
        self.requests += 1;
        self.wait_mut(waiter, request.since).requests.push_back(request);
    }

    /// Removes a client's first request. Returns whether another follows.
    pub(crate) fn pop(&mut self, waiter: Waiter, now: u64) -> bool {
        let wait = self.waits.get_mut(&waiter).expect("it waits");
        wait.requests.pop_front();
        self.requests -= 1;
        self.waited.requests += 1;
        self.waited.ns = self.waited.ns.saturating_add(now - wait.attempts.since);
        let Some(next) = wait.requests.front() else {
            self.waits.remove(&waiter);
            return false;
        };
        wait.attempts = Attempts::since(next.since);
        true
    }

    /// Follows each attempt of an exit or a rise, and returns its wait if that is over. If its funds
    /// arrived at once, it is already first in `ready`, and stays.
    pub(crate) fn remove_unless_waiting(&mut self, waiter: Waiter) -> Option<Wait> {
        let is_over =
            self.waits.get(&waiter)?.awaited.is_none() && self.ready.front() != Some(&waiter);
        if is_over { self.waits.remove(&waiter) } else { None }
    }

    pub(crate) fn requests_of(
        &self,
        session: SessionIndex,
    ) -> impl Iterator<Item = &WaitingRequest> {
        self.waits.range(Waiter::all_of(session)).flat_map(|(_, wait)| &wait.requests)
    }

    pub(crate) fn await_resource(&mut self, waiter: Waiter, resource: Resource) {
        let wait = self.waits.get_mut(&waiter).expect("it waits");
        wait.awaited = Some(resource);
        self.by_resource.insert((resource, wait.attempts.due(), waiter));
        self.by_due.insert((wait.attempts.due(), waiter));
    }

    /// Gives a waiter that is ready the next turn, whatever the budget.
    pub(crate) fn put_first(&mut self, waiter: Waiter) {
        let position = self.ready.iter().position(|it| *it == waiter).expect("it is ready");
        self.ready.remove(position);
        self.ready.push_front(waiter);
        self.turns += usize::from(position >= self.turns);
        self.is_urgent = true;
    }

    /// Gives a waiter the next turn, unless it is ready already.
    pub(crate) fn wake(&mut self, waiter: Waiter) {
        let wait = self.waits.get_mut(&waiter).expect("it waits");
        if let Some(resource) = wait.awaited.take() {
            self.by_resource.remove(&(resource, wait.attempts.due(), waiter));
            self.by_due.remove(&(wait.attempts.due(), waiter));
            self.ready.push_front(waiter);
            self.turns += 1;
            self.is_urgent = true;
        }
    }

    pub(crate) fn newest_awaiting(&self, resource: Resource) -> Option<Waiter> {
        let [first, last] = [0, u64::MAX].map(|due| (resource, due, Waiter::Exit(0)));
        self.by_resource.range(first..last).next_back().map(|(.., waiter)| *waiter)
    }

    pub(crate) fn any_awaited(&self) -> Option<Resource> {
        self.by_resource.first().map(|(resource, ..)| *resource)
    }

    pub(crate) fn first_due(&self) -> Option<(u64, Waiter)> {
        self.by_due.first().copied()
    }
}
