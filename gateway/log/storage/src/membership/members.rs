//! The hosts that take part, and the command of the log that changes them.
//!
//! A host is known by a random number that belongs to its data directory. A host that has lost its
//! disk begins with a new directory and so with a new number: its old vote is gone, and nobody may
//! count on what it had written.

use crate::identity::Identity;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal::HostChange;
use sbe_schemas::types::HostPart;
use serde::{Deserialize, Serialize};

/// First message on a connection between two hosts: who sends on it. Fields have defaults, so that
/// a host that is too old is refused with the fix.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// Number of its data directory.
    pub id: u64,
    /// Its name in the configuration.
    pub name: String,
    /// Host and port of its log stream.
    pub address: String,
    /// The newest rules that its program knows.
    #[serde(default)]
    pub rules: u16,
    /// Its log.
    #[serde(default)]
    pub log: Option<Identity>,
    /// When its data directory was started the time before, and this time.
    #[serde(default)]
    pub starts: [u64; 2],
    /// Its clock when it sent this, nanoseconds since 1970.
    #[serde(default)]
    pub time: u64,
    /// Version of its program.
    #[serde(default)]
    pub version: String,
}

impl Hello {
    /// Whether its program is older than the last release.
    pub fn is_too_old(&self) -> bool {
        !engine::Rules::new(self.rules).are_served()
    }

    /// Whether another host has `seen` a start of this member that its directory does not know. Then
    /// the directory is a backup or a clone, and may have forgotten votes and acknowledgements.
    pub fn has_forgotten(&self, seen: u64) -> bool {
        let [before, now] = self.starts;
        now != 0 && seen > before && seen != now
    }
}

/// What a host does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Part {
    /// Counts for the majority and can lead.
    Voter,
    /// Gets the log and does not count yet.
    Learner,
}

/// A host of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Number of its data directory.
    pub id: u64,
    /// Its name in the configuration.
    pub name: String,
    /// Host and port of its log stream.
    pub address: String,
    /// What it does.
    pub part: Part,
}

/// The command that gives a host this part; `None`: removes it.
pub fn command(member: &Member, part: Option<Part>) -> HostChange {
    let part = match part {
        Some(Part::Voter) => HostPart::Voter,
        Some(Part::Learner) => HostPart::Learner,
        None => HostPart::Removed,
    };
    HostChange {
        host: member.id.into(),
        name: fill_text(member.name.as_bytes()).unwrap_or_default(),
        address: fill_text(member.address.as_bytes()).unwrap_or([0; 64]),
        part: part.into(),
        ..HostChange::ZERO
    }
}

/// Applies a committed change.
pub fn apply(members: &mut Vec<Member>, command: &HostChange) {
    let id = command.host.get();
    members.retain(|member| member.id != id);
    let part = match command.part.known() {
        Some(HostPart::Voter) => Part::Voter,
        Some(HostPart::Learner) => Part::Learner,
        Some(HostPart::Removed) | None => return,
    };
    let of = |bytes: &[u8]| String::from_utf8_lossy(text(bytes)).into_owned();
    members.push(Member { id, name: of(&command.name), address: of(&command.address), part });
}
