//! What other threads may know about this host's part in the cluster, and ask of it.
//!
//! The replica updates it a few times a second. So nobody else touches the hot thread's data.

use crate::membership::clocks::Offset;
use crate::membership::disks::{self, DiskSpace};
use crate::membership::members::{Hello, Member, Part};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The cluster as this host sees it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    /// Number of this host's data directory.
    pub id: u64,
    /// The current term.
    pub term: u64,
    /// Number of the leader; 0: there is none.
    pub leader: u64,
    /// Last committed batch, by its number.
    pub committed: u64,
    /// All hosts.
    pub members: Vec<Member>,
    /// As leader: how many batches each host lacks, in the order of `members`.
    pub behind: Vec<Option<u64>>,
    /// Number of the batch that has changed the members last.
    pub members_at: u64,
    /// Numbers of hosts that were removed and must not come back.
    #[serde(default)]
    pub removed: Vec<u64>,
    /// Number and first sequence of a batch, from which all other numbers follow.
    pub mark: (u64, u64),
    /// Number of the host that sends line B of the feed.
    #[serde(default)]
    pub line_b: u64,
    /// This host, with its current time.
    #[serde(default)]
    pub hello: Option<Hello>,
    /// Last committed sequence, and the chain checksum there.
    #[serde(default)]
    pub chain: (u64, u32),
    /// The latest known start of each member.
    #[serde(default)]
    pub starts: BTreeMap<u64, u64>,
    /// Why this host does not want to lead.
    #[serde(default)]
    pub unfit: Option<Unfit>,
    /// The rules under which its log continues. Other hosts are not told.
    #[serde(skip)]
    pub rules: u16,
    /// Set while it has no data: the host that it has agreed may found the cluster, or an empty name.
    #[serde(default)]
    pub founder: Option<String>,
    /// `None`: it cannot measure its disk.
    pub disk: Option<DiskSpace>,
}

/// Why a host gives up leadership and stays out of elections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unfit {
    /// A write of its journal does not complete.
    DiskStalled,
    /// Its engine does not apply what is committed.
    EngineStalled,
    /// Its clock is far from the majority's.
    ClockSkewed,
    /// Clients cannot reach the interface on which it bypasses the kernel.
    OrderInterfaceDown,
}

impl fmt::Display for Unfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::DiskStalled => "disk stalled",
            Self::EngineStalled => "engine stalled",
            Self::ClockSkewed => "clock skewed",
            Self::OrderInterfaceDown => "order interface down",
        })
    }
}

/// Why a host has stopped taking part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// Its directory lacks what it has acknowledged. It can rejoin as a new member.
    RolledBack,
    /// It has committed other batches than the leader.
    Diverged,
    /// It is no longer a member.
    Removed,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::RolledBack => {
                "this data directory is a backup or a clone, or has lost the end of its log. It \
                 rejoins as a new member"
            }
            Self::Diverged => {
                "this log has diverged from the leader's: one of them lacks acknowledged commands\n  \
                 fix: keep this data directory until you know which (docs/cluster.md). To rejoin, \
                 start with an empty one"
            }
            Self::Removed => {
                "this host was removed from its cluster, replaced, or left on an earlier timeline\n  \
                 fix: to rejoin, start it with an empty data directory"
            }
        })
    }
}

impl Status {
    /// The member with this number.
    pub fn member(&self, id: u64) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Why this host accepts no messages of another.
    pub fn objection_to(&self, other: &Hello) -> Option<String> {
        let logs = self
            .hello
            .as_ref()
            .and_then(|own| own.log)
            .zip(other.log)
            .filter(|(own, its)| own != its);
        Some(match (self.member(other.id), logs) {
            _ if other.is_too_old() => {
                format!("it runs a release before 0.8.0; {}", engine::log::FIX_FOR_OLD_PEER)
            }
            _ if other.id == self.id => "it runs on a clone of this data directory".into(),
            _ if self.removed.contains(&other.id) => {
                "it was removed, or has the log from before a truncation".into()
            }
            (Some(member), _) if member.name != other.name => {
                format!("it has the data directory of {}", member.name)
            }
            (None, _) if other.rules < self.rules => {
                format!("its program does not know this cluster's rules {}; upgrade it", self.rules)
            }
            (None, Some((own, its))) => format!("it has {its}, and this cluster {own}"),
            _ if other.has_forgotten(*self.starts.get(&other.id)?) => {
                "its data directory is a backup or a clone".into()
            }
            _ => return None,
        })
    }

    /// Line B leaves the first voter beside the leader, so that the feed goes on if the leader's
    /// network fails. While that host is not current, or its order interface is down, which the feed may
    /// share, the leader sends both lines. `catches_up`: this host reads old batches.
    pub fn choose_line_b(&mut self, catches_up: bool, unfit: impl Fn(u64) -> Option<Unfit>) {
        let mut others = self.members.iter().zip(&self.behind);
        let other = others.find(|(m, _)| m.id != self.leader && m.part == Part::Voter);
        let is_current = |(member, behind): &(&Member, &Option<u64>)| {
            if unfit(member.id) == Some(Unfit::OrderInterfaceDown) {
                return false;
            }
            if self.leader == self.id {
                return behind.is_some_and(|behind| behind <= LINE_B_BEHIND_MAX);
            }
            self.leader != 0 && !(catches_up && member.id == self.id)
        };
        self.line_b = other.filter(is_current).map_or(self.leader, |(member, _)| member.id);
    }
}

/// Batches that the host may lack which sends line B.
const LINE_B_BEHIND_MAX: u64 = 64;

/// What an operator requests from the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipRequest {
    /// Remove the host with this name.
    Remove(String),
    /// Let the host with this name lead.
    HandOver(String),
}

/// Shared between the replica and other threads.
#[derive(Debug, Default)]
pub struct Shared {
    status: Mutex<Status>,
    /// Another host sends line B of the feed.
    line_b_elsewhere: Arc<AtomicBool>,
    requests: Mutex<Vec<MembershipRequest>>,
    /// Hosts that have connected to this one, by number.
    hellos: Mutex<HashMap<u64, Hello>>,
    /// Lets the replica check for requests without a lock.
    has_requests: AtomicBool,
    /// The last request that the replica has rejected, and why.
    rejection: Mutex<Option<(MembershipRequest, String)>>,
    own: Mutex<Option<Hello>>,
    /// The last status of each reachable host, by address.
    peers: Mutex<HashMap<String, Status>>,
    clocks: Mutex<HashMap<u64, Offset>>,
    pub(super) disk: Mutex<Option<DiskSpace>>,
    fault: Mutex<Option<Fault>>,
    /// This process has led, and no longer does.
    pub has_lost_lead: AtomicBool,
    /// The replica's thread does not run.
    pub is_stuck: AtomicBool,
    /// See [`Unfit::OrderInterfaceDown`].
    pub is_order_interface_down: AtomicBool,
    /// Raft messages that could not be sent, or were not accepted.
    pub dropped_messages: AtomicU64,
    /// Operator responses that must be sent before the process restarts.
    pub pending_responses: AtomicU64,
}

pub(super) fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    /// The newest status.
    pub fn status(&self) -> Status {
        let mut status = lock(&self.status).clone();
        status.hello = self.own();
        status.disk = *lock(&self.disk);
        if self.is_stuck.load(Ordering::Relaxed) {
            status.unfit = status.unfit.or(Some(Unfit::EngineStalled));
        }
        status
    }

    /// This host, with the current time.
    pub fn own(&self) -> Option<Hello> {
        lock(&self.own).clone().map(|own| Hello { time: sys::threads::clock::utc_now_ns(), ..own })
    }

    /// Sets what this host reports to others about itself.
    pub fn set_own(&self, own: Hello) {
        *lock(&self.own) = Some(own);
    }

    /// The last status of the host with this number, if it is reachable.
    pub fn peer(&self, id: u64) -> Option<Status> {
        lock(&self.peers).values().find(|status| status.id == id).cloned()
    }

    /// Records what the host at an address reports; `None`: it is unreachable.
    pub fn set_peer(&self, address: &str, status: Option<Status>) {
        match status {
            Some(status) => lock(&self.peers).insert(address.into(), status),
            None => lock(&self.peers).remove(address),
        };
    }

    /// The clocks of other hosts, by number.
    pub fn clocks(&self) -> MutexGuard<'_, HashMap<u64, Offset>> {
        lock(&self.clocks)
    }

    /// What another thread has found wrong with this host.
    pub fn fault(&self) -> Option<Fault> {
        *lock(&self.fault)
    }

    /// Has the replica stop taking part.
    pub fn set_fault(&self, fault: Fault) {
        lock(&self.fault).get_or_insert(fault);
    }

    /// Whether [`Self::take_requests`] has anything.
    #[inline]
    pub fn has_requests(&self) -> bool {
        self.has_requests.load(Ordering::Acquire)
    }

    /// The replica rejects a request.
    pub fn reject(&self, request: MembershipRequest, reason: String) {
        *lock(&self.rejection) = Some((request, reason));
    }

    /// Why this request was rejected, once.
    pub fn take_rejection(&self, request: &MembershipRequest) -> Option<String> {
        lock(&self.rejection).take_if(|(rejected, _)| rejected == request).map(|(_, reason)| reason)
    }

    /// Publishes the replica's status.
    pub fn set_status(&self, status: Status) {
        self.line_b_elsewhere.store(status.line_b != status.id, Ordering::Relaxed);
        *lock(&self.status) = status;
    }

    /// Whether another host sends line B of the feed, as it changes.
    pub fn line_b_elsewhere(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.line_b_elsewhere)
    }

    /// Has the leader do this. Without effect on other hosts.
    pub fn request(&self, request: MembershipRequest) {
        let mut all = lock(&self.requests);
        if !all.contains(&request) {
            all.push(request);
        }
        self.has_requests.store(true, Ordering::Release);
    }

    /// Takes the operator's pending requests.
    pub fn take_requests(&self) -> Vec<MembershipRequest> {
        let mut all = lock(&self.requests);
        self.has_requests.store(false, Ordering::Release);
        std::mem::take(&mut *all)
    }

    /// As leader: the host that can take over soonest, if one can. One with disk space comes first.
    pub fn successor(&self) -> Option<String> {
        disks::successor(self).map(|(name, _)| name)
    }

    /// A host has connected. If it is new, the leader lets it take part.
    pub fn hello(&self, hello: Hello) {
        lock(&self.hellos).insert(hello.id, hello);
    }

    /// The latest `Hello` of each host that has connected.
    pub fn hellos(&self) -> Vec<Hello> {
        let mut all: Vec<Hello> = lock(&self.hellos).values().cloned().collect();
        all.sort_by_key(|hello| hello.id);
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_host_must_know_the_rules_of_the_log() {
        let objection = |rules| {
            let hello = Hello { id: 2, rules: 22, ..Hello::default() };
            Status { rules, ..Status::default() }.objection_to(&hello)
        };
        assert_eq!(objection(22), None);
        assert!(objection(23).unwrap().contains("rules 23; upgrade it"));
    }

    #[test]
    fn a_host_before_the_last_release_is_refused_with_the_fix() {
        let objection = |rules: &str| {
            let hello = format!(r#"{{"id": 2, "name": "b", "address": "b:1"{rules}}}"#);
            Status::default().objection_to(&serde_json::from_str(&hello).unwrap())
        };
        assert_eq!(objection(r#", "rules": 22"#), None);
        for rules in ["", r#", "rules": 21"#] {
            assert!(objection(rules).unwrap().contains("upgrade to 0.8.0 first"), "{rules}");
        }
    }
}
