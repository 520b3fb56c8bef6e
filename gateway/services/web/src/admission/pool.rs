//! Counts connections and the bytes that they hold, and evicts connections when either runs out.
//!
//! A connection belongs to its address until it has shown a key. Evictions begin with the client
//! that uses the most, and take its largest or its longest idle connections. They free a little more
//! than is needed, so that the search through all connections is rare.

use super::Payer;
use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::net::IpAddr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicI64, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Instant;
use tokio::sync::watch;

/// Every connection has buffers of this size, which the limit of connections covers.
const INPUT_BYTES_FREE: usize = 8 << 10;
const OUTPUT_BYTES_FREE: usize = 32 << 10;
/// The libraries keep an input buffer that has grown, up to this size.
const INPUT_BYTES_KEPT: usize = 512 << 10;
/// The bytes of an evicted connection. No further charge brings them to 0.
const EVICTED: i64 = i64::MIN / 2;

/// What can run out.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Resource {
    Connections,
    Bytes,
}

impl Resource {
    /// What a key uses without being counted, so that many addresses together cannot displace it.
    const fn allowance_of_key(self) -> i64 {
        match self {
            Self::Connections => 32,
            Self::Bytes => 2 << 20,
        }
    }

    /// The use down to which connections are evicted.
    const fn target(self, limit: i64) -> i64 {
        match self {
            Self::Connections => limit - limit / 100,
            Self::Bytes => limit - limit / 10,
        }
    }
}

/// The figures of one resource.
#[derive(Default)]
pub(crate) struct Meter {
    pub(crate) used: AtomicI64,
    pub(crate) limit: i64,
    pub(crate) evictions: AtomicU64,
}

pub(crate) struct Pool {
    meters: [Meter; 2],
    connections: Mutex<HashMap<u64, Weak<Connection>>>,
    next_id: AtomicU64,
    evicting: Mutex<()>,
}

/// A client's connection. It counts until it is dropped or evicted.
pub(crate) struct Connection {
    id: u64,
    pool: Arc<Pool>,
    bytes: AtomicI64,
    state: Mutex<State>,
    is_evicted: watch::Sender<bool>,
}

struct State {
    address: IpAddr,
    owner: Payer,
    last_request: Instant,
    /// Bytes since the last complete request.
    unparsed: usize,
    unparsed_max: usize,
    input_buffer: usize,
    output_buffer: usize,
}

/// Bytes that a connection holds until this is dropped.
pub(crate) struct Charge {
    connection: Arc<Connection>,
    bytes: i64,
}

impl Pool {
    pub(super) fn new(connections_max: usize, bytes_max: usize) -> Arc<Self> {
        let meter = |limit: usize| Meter { limit: limit as i64, ..Meter::default() };
        let (connections, next_id, evicting) = Default::default();
        let meters = [connections_max, bytes_max].map(meter);
        Arc::new(Self { meters, connections, next_id, evicting })
    }

    pub(crate) fn meter(&self, resource: Resource) -> &Meter {
        &self.meters[resource as usize]
    }

    /// Adds a connection, and makes room for it.
    pub(crate) fn connect(self: &Arc<Self>, address: IpAddr) -> Arc<Connection> {
        let id = self.next_id.fetch_add(1, Relaxed);
        let owner = Payer::at(address);
        let (unparsed, input_buffer, output_buffer) = Default::default();
        let last_request = Instant::now();
        let state = State {
            address,
            owner,
            last_request,
            unparsed,
            unparsed_max: usize::MAX,
            input_buffer,
            output_buffer,
        };
        let connection = Arc::new(Connection {
            id,
            pool: Arc::clone(self),
            bytes: AtomicI64::new(0),
            state: Mutex::new(state),
            is_evicted: watch::Sender::new(false),
        });
        lock(&self.connections).insert(id, Arc::downgrade(&connection));
        self.add(Resource::Connections, 1);
        connection
    }

    /// Whether connections are evicted, or soon will be.
    pub(crate) fn is_nearly_full(&self) -> bool {
        let Meter { used, limit, .. } = self.meter(Resource::Connections);
        used.load(Relaxed) >= Resource::Connections.target(*limit)
    }

    /// Closes every connection.
    pub(crate) fn close_all(&self) {
        let all: Vec<_> = lock(&self.connections).values().filter_map(Weak::upgrade).collect();
        all.iter().for_each(|connection| connection.leave());
    }

    fn add(&self, resource: Resource, amount: i64) {
        let Meter { used, limit, .. } = self.meter(resource);
        if used.fetch_add(amount, Relaxed) + amount > *limit && amount > 0 {
            self.make_room(resource);
        }
    }

    #[cold]
    fn make_room(&self, resource: Resource) {
        let Ok(_only_one) = self.evicting.try_lock() else { return };
        let all: Vec<_> = lock(&self.connections).values().filter_map(Weak::upgrade).collect();
        let mut by_owner = HashMap::<Payer, Vec<_>>::new();
        for connection in &all {
            let amount = match (resource, connection.bytes.load(Relaxed)) {
                (Resource::Connections, 0..) => 1,
                (Resource::Bytes, bytes @ 1..) => bytes,
                _ => continue,
            };
            let state = lock(&connection.state);
            let entry = ((amount, Reverse(state.last_request)), connection);
            by_owner.entry(state.owner.clone()).or_default().push(entry);
        }
        // Each owner's share, and the rank of its next victim, which is last in its list.
        let mut lists = Vec::new();
        let mut shares = BinaryHeap::new();
        for (owner, mut list) in by_owner {
            list.sort_unstable_by_key(|(rank, _)| *rank);
            let allowance = owner.key().map_or(0, |_| resource.allowance_of_key());
            let share = list.iter().map(|((amount, _), _)| amount).sum::<i64>() - allowance;
            shares.extend(list.last().map(|(rank, _)| (share, *rank, lists.len())));
            lists.push(list);
        }
        let Meter { used, limit, evictions } = self.meter(resource);
        while used.load(Relaxed) > resource.target(*limit)
            && let Some((share, _, at)) = shares.pop()
            && let Some(((amount, _), victim)) = lists[at].pop()
        {
            victim.leave();
            evictions.fetch_add(1, Relaxed);
            shares.extend(lists[at].last().map(|(rank, _)| (share - amount, *rank, at)));
        }
    }
}

impl Connection {
    /// A request has begun. Behind a proxy, each can come from another address.
    pub(crate) fn on_request(&self, address: IpAddr) {
        let mut state = lock(&self.state);
        if state.address != address {
            state.address = address;
            state.owner = Payer::at(address);
        }
        state.last_request = Instant::now();
    }

    /// The client has shown a key.
    pub(crate) fn assign(&self, owner: &Payer) {
        let mut state = lock(&self.state);
        if state.owner != *owner {
            state.owner = owner.clone();
        }
    }

    pub(crate) fn owner(&self) -> Payer {
        lock(&self.state).owner.clone()
    }

    /// From now on, the connection fails if it receives more between two complete requests.
    pub(crate) fn limit_unparsed(&self, bytes_max: usize) {
        lock(&self.state).unparsed_max = bytes_max;
    }

    pub(super) fn on_received(&self, bytes: usize) -> std::io::Result<()> {
        let mut is_within_limit = true;
        self.change_buffers(|state| {
            state.unparsed += bytes;
            state.input_buffer = state.input_buffer.max(state.unparsed);
            is_within_limit = state.unparsed <= state.unparsed_max;
        });
        if is_within_limit { Ok(()) } else { Err(std::io::ErrorKind::QuotaExceeded.into()) }
    }

    /// What has been received is no longer needed.
    pub(crate) fn on_parsed(&self) {
        self.change_buffers(|state| {
            state.unparsed = 0;
            state.last_request = Instant::now();
            state.input_buffer = state.input_buffer.min(INPUT_BYTES_KEPT);
        });
    }

    /// So many bytes were copied into an output buffer that never shrinks.
    pub(crate) fn on_buffered(&self, bytes: usize) {
        if bytes > OUTPUT_BYTES_FREE {
            self.change_buffers(|state| state.output_buffer = state.output_buffer.max(bytes));
        }
    }

    fn change_buffers(&self, change: impl FnOnce(&mut State)) {
        // A buffer grows by doubling.
        let bytes = |state: &State| {
            let input = state.input_buffer.saturating_sub(INPUT_BYTES_FREE);
            (input + input.min(INPUT_BYTES_KEPT) + state.output_buffer) as i64
        };
        let mut state = lock(&self.state);
        let before = bytes(&state);
        change(&mut state);
        let growth = bytes(&state) - before;
        drop(state);
        self.add_bytes(growth);
    }

    pub(crate) fn charge(self: &Arc<Self>, bytes: usize) -> Charge {
        self.add_bytes(bytes as i64);
        Charge { connection: Arc::clone(self), bytes: bytes as i64 }
    }

    /// For bytes that have no [`Charge`]. What is left is freed with the connection.
    pub(crate) fn add_bytes(&self, bytes: i64) {
        if bytes != 0 && self.bytes.fetch_add(bytes, Relaxed) > EVICTED / 2 {
            self.pool.add(Resource::Bytes, bytes);
        }
    }

    /// Runs until the connection is evicted. Dropping the future must free what it holds.
    pub(crate) async fn run(&self, work: impl Future<Output = ()>) {
        let mut is_evicted = self.is_evicted.subscribe();
        tokio::select! {
            biased;
            _ = is_evicted.wait_for(|is_so| *is_so) => {}
            () = work => {}
        }
    }

    fn leave(&self) {
        let bytes = self.bytes.swap(EVICTED, Relaxed);
        if bytes > EVICTED / 2 {
            self.pool.add(Resource::Connections, -1);
            self.pool.meter(Resource::Bytes).used.fetch_sub(bytes, Relaxed);
            self.is_evicted.send_replace(true);
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.leave();
        lock(&self.pool.connections).remove(&self.id);
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.connection.add_bytes(-self.bytes);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn connect(pool: &Arc<Pool>, host: u32) -> Arc<Connection> {
        pool.connect(std::net::Ipv4Addr::from_bits(host).into())
    }

    fn evicted(connections: &[Arc<Connection>]) -> Vec<bool> {
        connections.iter().map(|it| *it.is_evicted.borrow()).collect()
    }

    #[test]
    fn the_address_with_the_most_connections_loses_its_longest_idle_one() {
        let pool = Pool::new(4, 1 << 20);
        let mut all = Vec::from([1, 2, 2, 2].map(|host| connect(&pool, host)));
        all[1].on_parsed();
        all.push(connect(&pool, 3));
        assert_eq!(evicted(&all), [false, false, true, false, false]);
    }

    #[test]
    fn many_addresses_or_its_own_do_not_displace_a_key() {
        let pool = Pool::new(10, 1 << 20);
        let member = [1, 1, 1].map(|host| connect(&pool, host));
        member.iter().for_each(|it| it.assign(&Payer::Key("ann".into())));
        let _held = member[0].charge(500_000);
        let others = Vec::from_iter((0..100).map(|host| connect(&pool, host % 50)));
        others.iter().for_each(|it| it.on_received(100_000).unwrap());
        assert_eq!(evicted(&member), [false; 3]);
        assert!(pool.meter(Resource::Bytes).used.load(Relaxed) <= 1 << 20);
    }

    #[test]
    fn the_bytes_of_small_connections_add_up_and_all_are_freed_at_the_end() {
        let pool = Pool::new(10, 1000);
        let all = [1, 2, 2, 2].map(|host| connect(&pool, host));
        let charges =
            Vec::from_iter(all.iter().zip([400, 200, 250, 200]).map(|(c, n)| c.charge(n)));
        assert_eq!(evicted(&all), [false, false, true, false]);
        all[2].add_bytes(5000);
        assert_eq!(pool.meter(Resource::Bytes).used.load(Relaxed), 800);
        drop((all, charges));
        assert_eq!(pool.meters.each_ref().map(|it| it.used.load(Relaxed)), [0, 0]);
        assert!(lock(&pool.connections).is_empty());
    }
}
