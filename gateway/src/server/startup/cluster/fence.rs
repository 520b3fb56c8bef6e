//! Disconnects the clients and the log consumers of a leader that was replaced, even if its hot
//! thread is stuck.
//!
//! A deposed leader restarts its process, but that needs its disk. Until then its clients would wait
//! on open connections, and not look for the new leader. This thread uses no disk. It also tells
//! the replica what makes this host unfit from the outside.

use crate::server::threads::{Flags, close_log_stream};
use acceptors::back_pressure::Health;
use net::stream::xdp::status::xdp_outage;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use storage::membership::Shared;
use sys::threads::thread::spawn;

const INTERVAL: Duration = Duration::from_millis(20);
/// A leader keeps its clients through a shorter outage of its order interface.
const LEADER_OUTAGE_MAX: Duration = Duration::from_secs(3);

/// What has been closed. Each step is final.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Closed {
    Nothing,
    ClientPorts,
    LogStreamToo,
}

/// Watches for the life of the process.
pub(in crate::server) fn start(
    shared: Arc<Shared>,
    health: Arc<Health>,
    flags: Arc<Flags>,
    stall: Duration,
) {
    judge_order_interface(&shared, &flags);
    spawn("fence", move || {
        let mut turned = 0;
        let mut since = Instant::now();
        let mut closed = Closed::Nothing;
        loop {
            std::thread::sleep(INTERVAL);
            let now = health.turns().next().unwrap_or(0);
            if std::mem::replace(&mut turned, now) != now || now == 0 {
                since = Instant::now();
            }
            shared.is_stuck.store(since.elapsed() > stall, Ordering::Relaxed);
            judge_order_interface(&shared, &flags);
            // The response to a hand-over may still have to leave through the log stream's port.
            let is_responding = shared.pending_responses.load(Ordering::Acquire) != 0;
            if closed == Closed::ClientPorts && !is_responding {
                close_log_stream();
                closed = Closed::LogStreamToo;
            }
            if flags.client_ports.get().is_none() || closed != Closed::Nothing {
                continue;
            }
            if shared.has_lost_lead.load(Ordering::Acquire)
                || since.elapsed() > 2 * INTERVAL && is_replaced(&shared)
            {
                shared.has_lost_lead.store(true, Ordering::Release);
                flags.close_client_ports();
                closed = Closed::ClientPorts;
            }
        }
    });
}

fn judge_order_interface(shared: &Shared, flags: &Flags) {
    let has_clients = flags.client_ports.get().is_some();
    let is_down = xdp_outage().is_some_and(|outage| !has_clients || outage > LEADER_OUTAGE_MAX);
    shared.is_order_interface_down.store(is_down, Ordering::Relaxed);
}

/// A later term ends this host's own, whenever its replica learns of it.
fn is_replaced(shared: &Shared) -> bool {
    let status = shared.status();
    let mut peers = status.members.iter().filter_map(|member| shared.peer(member.id));
    peers.any(|peer| peer.term > status.term && peer.leader == peer.id)
}
