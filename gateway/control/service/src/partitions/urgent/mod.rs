//! Takes restrictions to the other partitions without waiting for a shadow engine.
//!
//! The copy of the catalog passes through the shadow engines of both sides, and so is late in an
//! overload, when a kill is needed. A further partition therefore keeps a second poll open, which
//! uses only the hot engines. It carries:
//!
//! - the blocks, kills, cancels and halts for the whole venue. Partition 1 reads them from its
//!   catalog, so a partition that was cut off gets them too;
//! - the same commands for one partition, and revocations, as jobs.
//!
//! The copy follows, and finds them done. `source.rs` is partition 1's end, and `fetcher.rs` the
//! other. `../action_copy.rs` executes an action once, whichever poll brings it first.

pub(crate) mod fetcher;
pub(crate) mod source;

use crate::queries::CHANGES_MAX;
use admin::Fields;
use admin::command::Command;
use admin::reference::Phase;
use admin::request::Action;
use admin::response::Change;
use config::planning::revocation::revoked_by;
use serde_json::Value;
use std::time::Duration;

/// An urgent poll waits this long for news.
const POLL_TIME: Duration = Duration::from_secs(1);

/// A command that stops orders. It is `done` only when every linked partition has applied it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restriction {
    /// It waits for no shadow engine, and overtakes other changes.
    Urgent,
    /// It is copied in the order of partition 1.
    InOrder,
}

/// `changes` are those of the command's response, if it has one yet.
pub fn restriction_of(command: &Command, changes: &[Change]) -> Option<Restriction> {
    match command {
        Command::MassAction(mass) => match mass.action {
            Action::Block | Action::Kill | Action::Cancel => Some(Restriction::Urgent),
            Action::Unblock => None,
        },
        Command::Phase(set) if set.phase == Phase::Halted => Some(Restriction::Urgent),
        Command::Phase(set) => (set.phase == Phase::Closed).then_some(Restriction::InOrder),
        _ if revoked_by(command).is_some() => Some(Restriction::Urgent),
        Command::Set(_, fields) => deactivates(fields).then_some(Restriction::InOrder),
        Command::Apply(tables) | Command::Import(tables) => {
            // The response to an import lists no changes, and a long list is cut.
            let is_listed = (1..CHANGES_MAX).contains(&changes.len());
            let rows = tables.values().filter_map(Value::as_array).flatten();
            if is_listed {
                restriction_of_changes(changes)
            } else {
                rows.filter_map(Value::as_object).any(deactivates).then_some(Restriction::InOrder)
            }
        }
        Command::Create(..)
        | Command::Position(_)
        | Command::Ledger(_)
        | Command::Deposit(_)
        | Command::Withdraw(_)
        | Command::Reference(_)
        | Command::Bust(_)
        | Command::Disconnect(_)
        | Command::Sequence(_)
        | Command::CancelOrder(_)
        | Command::Resume(_)
        | Command::Reverse(_)
        | Command::Approve(_)
        | Command::Reject(_)
        | Command::Transfer(_)
        | Command::Uncross(_)
        | Command::Reopen(_) => None,
    }
}

pub(super) fn restriction_of_changes(changes: &[Change]) -> Option<Restriction> {
    changes.iter().any(|change| deactivates(&change.after)).then_some(Restriction::InOrder)
}

fn deactivates(fields: &Fields) -> bool {
    fields.get("status").is_some_and(|status| status == "suspended" || status == "closed")
}

pub(super) fn is_urgent(command: &Command) -> bool {
    restriction_of(command, &[]) == Some(Restriction::Urgent)
}
