//! Notices that a followed host is cut off from its cluster.
//!
//! Such a host keeps serving its log, which then looks like that of a quiet venue. A consumer
//! leaves it only for a host that has a leader, so the loss of the quorum moves nobody.

use crate::log_stream::subscription::{Source, Subscription, status_of};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;
use sys::threads::thread::spawn;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Consecutive checks without a leader, so that an election moves nobody.
const LEADERLESS_CHECKS_MIN: u32 = 3;

/// Checks the followed host on a thread of its own, until it is dropped.
#[derive(Default)]
pub struct IsolationWatch(Arc<OnceLock<Source>>);

impl IsolationWatch {
    /// Does nothing if `source` has no other host.
    pub fn start(source: &Source, followed: &str) -> Self {
        let watch = Self::default();
        if source.hosts.len() > 1 {
            let source = source.clone();
            let followed = followed.to_owned();
            let result = Arc::downgrade(&watch.0);
            spawn("isolation", move || await_isolation(&source, &followed, &result));
        }
        watch
    }

    /// The other hosts, once the followed one is cut off.
    pub fn other_hosts(&self) -> Option<&Source> {
        self.0.get()
    }
}

fn await_isolation(source: &Source, followed: &str, result: &Weak<OnceLock<Source>>) {
    let mut leaderless_checks = 0;
    loop {
        std::thread::sleep(CHECK_INTERVAL);
        let Some(result) = result.upgrade() else { return };
        leaderless_checks = if is_leaderless(source, followed) { leaderless_checks + 1 } else { 0 };
        if leaderless_checks >= LEADERLESS_CHECKS_MIN
            && let Some(others) = others_with_leader(source, followed)
        {
            result.get_or_init(|| others);
            return;
        }
    }
}

/// Whether the host responds, belongs to a cluster, and knows no leader.
pub fn is_leaderless(source: &Source, host: &str) -> bool {
    matches!(status_of(host, &source.key), Ok(Some(status)) if status.leader == 0)
}

/// Calls `open`, and again without the host that has responded if that one is cut off.
///
/// # Errors
/// Those of `open`.
pub fn subscribe_to_current_host<E>(
    source: &Source,
    open: impl Fn(&Source) -> Result<Subscription, E>,
) -> Result<Subscription, E> {
    let subscription = open(source)?;
    if source.hosts.len() > 1
        && is_leaderless(source, subscription.host())
        && let Some(others) = others_with_leader(source, subscription.host())
    {
        drop(subscription);
        return subscribe_to_current_host(&others, open);
    }
    Ok(subscription)
}

/// All hosts but `followed`, if any of them knows a leader and has committed at least as much.
fn others_with_leader(source: &Source, followed: &str) -> Option<Source> {
    let status = |host: &str| status_of(host, &source.key).ok().flatten();
    let committed = status(followed)?.committed;
    let mut others = source.clone();
    others.hosts.retain(|host| host != followed);
    let mut statuses = others.hosts.iter().filter_map(|host| status(host));
    let has_better_host = statuses.any(|other| other.leader != 0 && other.committed >= committed);
    has_better_host.then_some(others)
}
