//! What other threads may know about this host's part in the cluster, and ask of it.
//!
//! The replica updates it a few times a second. So nobody else touches the hot thread's data.

use crate::membership::members::{Hello, Member, Part};
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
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
}

impl Status {
    /// Line B leaves the first voter beside the leader, so that the feed goes on if the leader's
    /// network fails. While that host is not current, the leader sends both lines.
    /// `catches_up`: this host reads old batches.
    pub fn choose_line_b(&mut self, catches_up: bool) {
        let mut others = self.members.iter().zip(&self.behind);
        let other = others.find(|(m, _)| m.id != self.leader && m.part == Part::Voter);
        let is_current = |(member, behind): &(&Member, &Option<u64>)| {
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

/// What an operator asks of the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Asked {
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
    asked: Mutex<Vec<Asked>>,
    /// Hosts that have connected to this one, by number.
    hellos: Mutex<HashMap<u64, Hello>>,
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    /// The newest status.
    pub fn status(&self) -> Status {
        lock(&self.status).clone()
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
    pub fn ask(&self, asked: Asked) {
        lock(&self.asked).push(asked);
    }

    /// Takes the operator's pending requests.
    pub fn take_asked(&self) -> Vec<Asked> {
        std::mem::take(&mut *lock(&self.asked))
    }

    /// As leader: the host that can take over soonest, if one can.
    pub fn successor(&self) -> Option<String> {
        let status = lock(&self.status);
        let hosts = status.members.iter().zip(&status.behind);
        let others = hosts.filter(|(m, _)| m.id != status.id && m.part == Part::Voter);
        let current = others.filter_map(|(m, behind)| Some((behind.filter(|b| *b < 1000)?, m)));
        current.min_by_key(|(behind, _)| *behind).map(|(_, member)| member.name.clone())
    }

    /// A host has connected. If it is new, the leader lets it take part.
    pub fn hello(&self, hello: Hello) {
        lock(&self.hellos).insert(hello.id, hello);
    }

    /// The latest `Hello` of each host that has connected.
    pub fn hellos(&self) -> Vec<Hello> {
        lock(&self.hellos).values().cloned().collect()
    }
}
