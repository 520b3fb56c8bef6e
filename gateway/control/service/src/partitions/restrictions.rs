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
use engine::Engine;
use engine::log::admin_request::Change;

/// Begins the catalog key of a restriction. Partitions do not copy these.
const PREFIX: &[u8] = b"restricted-at/";

/// What a command for all instruments does to the restriction with this catalog key.
enum Effect {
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

/// The step that stores an action of partition 1, and the time of the restriction that it sets.
pub(super) fn record_action(action: &SharedAction, engine: &Engine) -> Change {
    let mut step = action.step();
    if let (Some(Effect::Sets(key)), Some(time_ns)) = (effect_of(&action.command), action.time_ns)
        && restricted_at(&key, engine) < time_ns
    {
        step.put(&key, &document(&time_ns));
    }
    step
}

pub(super) fn lifts_newer_restriction(action: &SharedAction, engine: &Engine) -> bool {
    let Some(Effect::Lifts(key)) = effect_of(&action.command) else { return false };
    action.time_ns.is_some_and(|time_ns| time_ns < restricted_at(&key, engine))
}

/// 0: never.
fn restricted_at(key: &[u8], engine: &Engine) -> u64 {
    let entry = engine.admin().catalog.get(key);
    entry.map_or(0, |entry| serde_json::from_slice(entry.value()).expect("a leader wrote it"))
}

fn effect_of(command: &Command) -> Option<Effect> {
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
