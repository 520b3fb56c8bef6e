//! Queries the other hosts for their status, each with a cold thread and a connection of its own.
//!
//! Raft connects followers only with the leader. Probes give every host the state, clock and address
//! of every other, and tell it if the others have removed it or know that it was rolled back.

use parking_lot::Mutex;
use problems::ProblemKind;
use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::sleep;
use std::time::{Duration, Instant};
use storage::log_stream::status_link::StatusLink;
use storage::membership::clocks::Offset;
use storage::membership::members::Hello;
use storage::membership::status::Fault;
use storage::membership::{Shared, Status};
use sys::RealDisk;
use sys::tcp::encrypted::SharedKey;
use sys::threads::clock::{monotonic_ns, utc_now_ns};
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;

const INTERVAL: Duration = Duration::from_millis(250);

/// A host whose probe takes longer counts as unreachable.
const TIMEOUT: Duration = Duration::from_secs(1);

/// For how long the last known clock of an unreachable host counts.
const CLOCK_MEMORY: Duration = Duration::from_secs(3600);

/// When the last probe of an address has ended.
type LastProbe = Mutex<Instant>;

struct Prober {
    shared: Arc<Shared>,
    key: SharedKey,
    data: PathBuf,
}

/// Probes the members and the `configured` addresses for the life of the process.
pub(super) fn start(shared: Arc<Shared>, key: SharedKey, configured: Vec<String>, data: PathBuf) {
    let prober = Arc::new(Prober { shared, key, data });
    spawn("probes", move || {
        let shared = &prober.shared;
        let mut clocks = LostClocks::new();
        let mut running = HashMap::<String, Arc<LastProbe>>::new();
        loop {
            let status = shared.status();
            let members = status
                .members
                .iter()
                .filter(|member| member.id != status.id)
                .map(|member| &member.address);
            let addresses: Vec<&String> = members.chain(&configured).collect();
            running.retain(|address, last| {
                let is_wanted = addresses.contains(&address);
                if !is_wanted || last.lock().elapsed() > INTERVAL + with_slack(TIMEOUT) {
                    shared.set_peer(address, None);
                }
                is_wanted
            });
            for address in addresses {
                running.entry(address.clone()).or_insert_with(|| prober.spawn(address.clone()));
            }
            sleep(INTERVAL);
            clocks.update(shared);
        }
    });
}

impl Prober {
    /// Probes this address until the result is dropped.
    fn spawn(self: &Arc<Self>, address: String) -> Arc<LastProbe> {
        let last = Arc::new(Mutex::new(Instant::now()));
        let wanted = Arc::downgrade(&last);
        let prober = Arc::clone(self);
        spawn("probe", move || {
            let mut link = StatusLink::new(&address, &prober.key);
            while let Some(last) = wanted.upgrade() {
                prober.probe(&address, &mut link);
                *last.lock() = Instant::now();
                sleep(INTERVAL);
            }
            prober.shared.set_peer(&address, None);
        });
        last
    }

    fn probe(&self, address: &str, link: &mut StatusLink<'_>) {
        let shared = &self.shared;
        let sent = monotonic_ns();
        let peer = link.ask().unwrap_or_default();
        let error_ns = (monotonic_ns() - sent) / 2;
        let now = utc_now_ns();
        let status = shared.status();
        let peer = peer.filter(|peer| peer.founder.is_none() && peer.id != status.id);
        if let Some(peer) = &peer {
            self.check_own_standing(&status, peer);
            if let Some(hello) = peer.hello.as_ref().filter(|hello| {
                status.member(hello.id).is_some() && status.objection_to(hello).is_none()
            }) {
                let ns = hello.time.wrapping_sub(now - error_ns).cast_signed();
                shared.clocks().insert(peer.id, Offset { ns, error_ns });
                shared.hello(hello.clone());
            }
        }
        shared.set_peer(address, peer);
    }

    fn check_own_standing(&self, status: &Status, peer: &Status) {
        let Some(own) = &status.hello else { return };
        let its_log = super::checks::log_of(peer);
        if peer.removed.contains(&own.id) {
            self.shared.set_fault(Fault::Removed);
        } else if status.leader == 0
            && peer.starts.get(&own.id).is_some_and(|seen| own.has_forgotten(*seen))
        {
            self.shared.set_fault(Fault::RolledBack);
        } else if status.leader == 0
            && peer.leader == peer.id
            && peer
                .hello
                .as_ref()
                .zip(status.starts.get(&peer.id))
                .is_some_and(|(its, seen)| its.has_forgotten(*seen))
        {
            // A quorum has gone back to a backup and continued from there.
            self.shared.set_fault(Fault::Diverged);
        } else if let Some(log) = its_log.filter(|_| {
            its_log != own.log && peer.id == status.leader && peer.chain == status.chain
        }) {
            // Members that were upgraded across a change of the members have derived different ids.
            match log.write(&RealDisk, &self.data) {
                Ok(()) => self.shared.set_own(Hello { log: its_log, ..own.clone() }),
                Err(error) => ProblemKind::FileAccessFails.raise_briefly(
                    "log id",
                    format!("cluster: cannot store the leader's log id: {error}"),
                ),
            }
        }
    }
}

/// Keeps the clocks of unreachable hosts usable, so that two survivors still know which is wrong.
struct LostClocks {
    /// UTC minus the monotonic clock. It changes when this host's clock is stepped.
    epoch_ns: u64,
    since: HashMap<u64, Instant>,
}

impl LostClocks {
    fn new() -> Self {
        Self { epoch_ns: utc_now_ns().wrapping_sub(monotonic_ns()), since: HashMap::new() }
    }

    fn update(&mut self, shared: &Shared) {
        let before = std::mem::replace(self, Self::new());
        let step_ns = self.epoch_ns.wrapping_sub(before.epoch_ns).cast_signed();
        shared.clocks().retain(|id, offset| {
            if shared.peer(*id).is_some() {
                return true;
            }
            offset.ns = offset.ns.saturating_sub(step_ns);
            let since = before.since.get(id).copied().unwrap_or_else(Instant::now);
            self.since.insert(*id, since);
            since.elapsed() < CLOCK_MEMORY
        });
    }
}
