//! Names the blocks and halts that hold in only some partitions.
//!
//! An operator can set one in a single partition, and a restore can lose one. A move or a `reopen`
//! would then let someone trade who could not before.

use super::actions::in_force;
use super::reads::Read;
use crate::Core;
use crate::losses::bounded;
use admin::command::Command;
use admin::reference::Phase;
use admin::{Kind, Response};
use engine::Engine;
use serde_json::json;
use std::collections::BTreeMap;

/// The restrictions of this partition that are not those of one instrument, as phrases.
pub(super) fn restrictions_of(engine: &Engine) -> Vec<String> {
    let describe = |command| match command {
        Command::MassAction(block) => {
            let scope = json!(block.scope);
            let subject = scope.as_str().into_iter().chain(block.target.as_deref());
            Some(format!("{} is blocked", Vec::from_iter(subject).join(" ")))
        }
        Command::Phase(set) if set.phase == Phase::Halted => Some("the market is halted".into()),
        _ => None,
    };
    in_force(engine, true).into_iter().filter_map(describe).collect()
}

pub(super) fn moves_instrument(response: &Response) -> bool {
    let mut changes = response.changes.iter().filter(|change| change.key.kind == Kind::Instrument);
    changes.any(|change| change.before.is_some() && change.after.contains_key("partition"))
}

impl Core {
    /// In partition 1: one warning for each restriction that some partition lacks.
    pub(super) async fn describe_differences(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let mut compared = Vec::new();
        let mut holders: BTreeMap<String, Vec<u8>> = BTreeMap::new();
        for partition in self.all_partitions() {
            match self.read_in::<Vec<String>>(partition, Read::Restrictions).await {
                Ok(restrictions) => {
                    compared.push(partition);
                    for restriction in restrictions {
                        holders.entry(restriction).or_default().push(partition);
                    }
                }
                Err(failure) => {
                    let cause = failure.error.unwrap_or_default();
                    warnings.push(format!("blocks and halts may differ, because {cause}"));
                }
            }
        }

        let differences = holders.into_iter().filter_map(|(restriction, holders)| {
            let holder = holders[0];
            let lacking = compared.iter().filter(|partition| !holders.contains(partition));
            let lacking = Vec::from_iter(lacking.map(u8::to_string)).join(", ");
            (!lacking.is_empty()).then(|| {
                format!(
                    "{restriction} in partition {holder}, but not in {lacking}; \
                     set or lift that for the venue"
                )
            })
        });
        warnings.extend(bounded(differences, "blocks that differ"));
        warnings
    }
}
