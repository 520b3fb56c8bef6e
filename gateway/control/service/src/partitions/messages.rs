//! What a further partition and partition 1 exchange, as JSON on the log stream port.

use super::actions::SharedAction;
use super::reads::Read;
use super::survey::Inquiry;
use admin::command::Command;
use admin::reference::Role;
use admin::request::Request;
use config::planning::copy::{Copied, Trial};
use config::planning::reopening::Reopening;
use engine::state::partitions::incarnation::Incarnation;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Confirms the last [`Delivery`], and requests the next.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct Poll {
    pub(super) partition: u8,
    /// When the copy begins.
    pub(super) sender: Option<Sender>,
    /// When the copy begins.
    pub(super) standing: Option<Standing>,
    /// A part of the entities that [`Polled::Compare`] has asked for. Such a poll does nothing else.
    pub(super) offer: Option<Vec<Copied>>,
    /// Of that delivery; `None`: the copy begins again, with `digests`.
    pub(super) token: Option<String>,
    /// Of the sender's catalog, by bucket.
    pub(super) digests: Vec<u64>,
    /// It has never had the whole catalog.
    pub(super) is_new: bool,
    /// What it could not apply, and tries again.
    pub(super) held: Vec<Held>,
    /// The orders that the delivery has cancelled, by the version of an entry that has caused it.
    pub(super) affected: Vec<(u64, u32)>,
    /// The responses to the delivery's jobs.
    pub(super) results: Vec<(u64, Value)>,
    /// Always true. Without it, release 0.8.0 refuses to begin a copy.
    #[serde(default)]
    pub(super) has_urgent_poll: bool,
}

/// Confirms the last [`UrgentDelivery`], and requests the next.
#[derive(Clone, Deserialize, Serialize)]
pub(crate) struct UrgentPoll {
    pub(super) partition: u8,
    pub(super) sender: Sender,
    /// The version of the catalog that the sender's copy has.
    pub(super) copied_version: u64,
    /// Of that delivery.
    pub(super) position: Option<UrgentPosition>,
    /// The versions of the actions that the sender has left to the copy.
    pub(super) deferred: Vec<u64>,
    /// The orders that the delivery has cancelled, by the version of an action.
    pub(super) affected: Vec<(u64, u32)>,
    /// The responses to the delivery's jobs; `None`: the job must follow the copy.
    pub(super) results: Vec<(u64, Option<Value>)>,
}

impl UrgentPoll {
    pub(super) const fn new(partition: u8, sender: Sender) -> Self {
        Self {
            partition,
            sender,
            copied_version: 0,
            position: None,
            deferred: Vec::new(),
            affected: Vec::new(),
            results: Vec::new(),
        }
    }
}

/// How far a process of partition 1 has searched its catalog for urgent actions.
#[derive(Clone, Copy, Deserialize, Serialize)]
pub(super) struct UrgentPosition {
    pub(super) process: u64,
    pub(super) version: u64,
}

/// The response to an [`UrgentPoll`].
#[derive(Deserialize, Serialize)]
pub struct UrgentDelivery {
    pub(super) position: UrgentPosition,
    /// Each with the version of its entry.
    pub(super) actions: Vec<(u64, SharedAction)>,
    /// The version of the newest restriction up to `position` that only the copy brings.
    pub(super) in_order: Option<u64>,
    pub(super) jobs: Vec<(u64, Forwarded)>,
    /// The catalog keys of the entities that the jobs revoke, each with the version of its entry.
    pub(super) revoked: Vec<(String, u64)>,
}

/// What shows whether a partition or partition 1 was restored.
#[derive(Clone, Copy, Deserialize, Serialize)]
pub(super) struct Standing {
    pub(super) epoch: u32,
    /// The process of partition 1 that was linked last in this epoch.
    pub(super) first: Option<Sender>,
    /// It was started with `--halted`.
    pub(super) is_halted: bool,
    /// The process of partition 1 that has had all of its offers.
    pub(super) offered_to: Option<u64>,
}

/// Asks partition 1 for a survey (`survey.rs`).
#[derive(Clone, Deserialize, Serialize)]
pub(crate) struct SurveyRequest {
    pub(super) asker: u8,
    pub(super) inquiry: Inquiry,
    /// The asker is about to book the entry.
    pub(super) claims_reference: bool,
}

/// The process that polls.
#[derive(Clone, Copy, Deserialize, Serialize)]
pub(super) struct Sender(#[serde(with = "IncarnationFields")] pub(super) Incarnation);

#[derive(Deserialize, Serialize)]
#[serde(remote = "Incarnation")]
struct IncarnationFields {
    log_id: u64,
    timeline: u32,
    term: u64,
    process: u64,
    is_replicated: bool,
}

/// An entry of partition 1's catalog that a partition lacks.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Held {
    pub(super) version: u64,
    pub(super) problem: String,
}

/// The response to a [`Poll`].
#[derive(Deserialize, Serialize)]
pub enum Polled {
    Delivery(Delivery),
    /// The token is not the last one, so a delivery may be lost.
    BeginAgain,
    /// This host cannot serve the partition, for this reason.
    Rejected(String),
    /// Partition 1 may lack entities. It sends its process and the digests of its catalog.
    Compare(u64, Vec<u64>),
    /// The response to an offer.
    Adopted,
    /// The sender must end, for this reason.
    Refused(String),
}

/// The next part of what a partition lacks.
#[derive(Default, Deserialize, Serialize)]
pub struct Delivery {
    pub(super) token: String,
    pub(super) reopenings: Vec<Reopening>,
    /// Each with the version of its entry.
    pub(super) entities: Vec<(u64, Copied)>,
    pub(super) actions: Vec<(u64, SharedAction)>,
    /// With it, the partition has the whole catalog.
    pub(super) is_last: bool,
    /// The version of the catalog that it completes.
    pub(super) version: Option<u64>,
    /// The receiver does not continue the log that was linked last, and must halt.
    #[serde(default)]
    pub(super) is_set_back: bool,
    /// Only the last has jobs.
    pub(super) jobs: Vec<(u64, Job)>,
}

/// Work whose response a caller of partition 1 waits for.
#[derive(Deserialize, Serialize)]
pub(super) enum Job {
    Execute(Box<Forwarded>),
    Try(Trial),
    Read(Box<Read>),
}

/// A command that partition 1 has authorised.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Forwarded {
    pub(super) id: String,
    pub(super) dry_run: bool,
    pub(super) command: Command,
    pub(super) author: String,
    pub(super) role: Role,
}

impl Forwarded {
    pub(super) fn request(&self) -> Request {
        let operation = admin::request::Operation::Command(self.command.clone());
        let caller = admin::Caller::Local(self.author.clone());
        let request = Request::new(Some(self.id.clone()), caller, operation);
        Request { dry_run: self.dry_run, ..request }
    }
}
