//! Keeps a block or halt in a further partition from being lifted by an older command of partition
//! 1, which arrives late because the link was down, or again after a restore.
//!
//! The catalog has the time of the last such restriction of each subject. The clocks of the two
//! hosts decide which is older.

use super::actions::SharedAction;
use admin::command::Command;
use admin::reference::Phase;
use admin::request::Action;
use config::planning::store::document;
use engine::log::admin_request::Change;
use engine::state::admin::catalog::Entry;

/// Begins the catalog key of a restriction. Partitions do not copy these.
const PREFIX: &[u8] = b"restricted-at/";

/// What a command for all instruments does to the restriction with this catalog key.
pub(super) enum Effect {
    Sets(Vec<u8>),
    Lifts(Vec<u8>),
}

/// The step that records a restriction which the operator sets in this partition alone.
pub(super) fn record_restriction(command: &Command, utc_ns: u64) -> Option<Change> {
    let Effect::Sets(key) = effect_of(command)? else { return None };
    let mut step = Change::default();
    step.put(&key, &document(&utc_ns));
    Some(step)
}

/// The step that stores an action of partition 1, and its time under the key of the restriction
/// that it sets, unless that has a later one.
pub(super) fn record_action(action: &SharedAction, key: &[u8], restricted_at: u64) -> Change {
    let mut step = action.step();
    if let Some(time_ns) = action.time_ns.filter(|time_ns| restricted_at < *time_ns) {
        step.put(key, &document(&time_ns));
    }
    step
}

/// The time in the catalog entry of a restriction; 0: there has been none.
pub(super) fn restricted_at(entry: Option<Entry>) -> u64 {
    entry.map_or(0, |entry| serde_json::from_slice(entry.value()).expect("a leader wrote it"))
}

pub(super) fn effect_of(command: &Command) -> Option<Effect> {
    let market = [PREFIX, b"market"].concat();
    match command {
        Command::Phase(set) if set.phase == Phase::Halted => Some(Effect::Sets(market)),
        Command::Phase(_) | Command::Resume(_) => Some(Effect::Lifts(market)),
        Command::MassAction(mass) => {
            let key = [PREFIX, &document(&(&mass.scope, &mass.target))].concat();
            match mass.action {
                Action::Block | Action::Kill => Some(Effect::Sets(key)),
                Action::Unblock => Some(Effect::Lifts(key)),
                Action::Cancel => None,
            }
        }
        _ => None,
    }
}
