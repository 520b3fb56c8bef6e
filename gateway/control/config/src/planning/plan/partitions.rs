//! What planning must ensure in a venue of several partitions. Next: `../copy.rs`.

use super::super::draft::{Edit, Origin};
use super::{Checked, Planner};
use admin::properties::Property;
use admin::{Key, Kind};
use engine::state::partitions::{PARTITIONS_MAX, links, partition_of};
use engine::state::recovery::{Causes, causes_of};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

const QUEUE_MIB_DEFAULT: u32 = 256;

impl Planner<'_> {
    /// Rejects a change that the partitions cannot make at one moment.
    pub(super) fn check_partitions(&self, edit: &Edit) -> Checked {
        let key = &edit.key;
        let is_partitioned = partition_of(self.engine).is_some();
        match key.kind {
            Kind::Instrument | Kind::Session if edit.before.is_none() => {
                self.check_next_number(key)
            }
            Kind::Instrument if edit.new_home().is_some() => self.check_move(edit),
            Kind::Session if is_partitioned && edit.changes_any(Property::Routing) => {
                let problem = "with partitions, drop_copy and acts_for_others cannot change";
                self.error(key, problem, "use a new session")
            }
            Kind::Session if is_partitioned && edit.changes_routing() => self.check_rerouting(edit),
            _ => Ok(()),
        }
    }

    /// A restored partition 1 must adopt what it has lost before it gives these numbers away.
    fn check_next_number(&self, key: &Key) -> Checked {
        let may_be_restored = causes_of(self.engine).has(Causes::OPERATOR.with(Causes::RESTORE));
        match links(self.engine).find(|link| !link.is_up) {
            Some(link) if may_be_restored && self.origin.is_request() => self.error(
                key,
                format!(
                    "could get a number that partition {} has from before a restore",
                    link.peer
                ),
                "create it when that partition has linked",
            ),
            _ => Ok(()),
        }
    }

    /// Precedes all other commands, because a partition gets its number before its first instrument.
    pub(super) fn plan_partitions(&mut self, edits: &[Edit]) -> Checked {
        let venue = &self.settings.venue;
        let key = Key::new(Kind::Venue, "");
        let count = venue.partitions.unwrap_or(1);
        let known_count = partition_of(self.engine).map_or(1, |(_, count)| count);
        if count < known_count {
            let problem = format!("the log belongs to a venue of {known_count} partitions");
            let fix = "none can be removed; keep them all in the file";
            return self.error(&key, problem, fix);
        } else if count > known_count {
            self.check_growth(&key, known_count, count)?;
        }
        if count == 1 || !edits.iter().any(|edit| edit.sets(Property::Links)) {
            return Ok(());
        }
        if let Some(edit) =
            edits.iter().find(|edit| edit.before.is_some() && edit.changes(&["link_epoch"]))
        {
            let before = edit.before.as_ref().and_then(|it| it.get("link_epoch")?.as_u64());
            if let Some(before) = before.filter(|it| *it > venue.link_epoch.unwrap_or(1).into()) {
                let fix = format!("set venue.link_epoch to {before} or more");
                return self.error(&key, "link_epoch cannot go down", &fix);
            }
            self.effects.push("resets the links, and halts the venue until `reopen`".into());
        }
        self.push(&j::PartitionDefine {
            epoch: venue.link_epoch.unwrap_or(1).into(),
            queue_mib: self.settings.limits.link_queue_mib.unwrap_or(QUEUE_MIB_DEFAULT).into(),
            number: venue.partition as u8,
            count,
            ..Message::ZERO
        })
    }

    fn check_growth(&mut self, key: &Key, known_count: u8, count: u8) -> Checked {
        let number = self.settings.venue.partition;
        let names = &self.store.names;
        let has_history = !names.instruments.is_empty() || !names.sessions.is_empty();
        let numbered = [(Kind::Instrument, &names.instruments), (Kind::Session, &names.sessions)];
        let all = numbered
            .into_iter()
            .flat_map(|(kind, ids)| ids.keys().map(move |id| Key::new(kind, id)));
        let is_unlisted = |key: &Key| !self.store.has(key) && !self.edits.contains_key(key);
        let unlisted = all.filter(|it| number == 1 && is_unlisted(it)).min();
        if count > PARTITIONS_MAX {
            self.error(key, format!("a venue has at most {PARTITIONS_MAX} partitions"), "use fewer")
        } else if matches!(self.origin, Origin::Apply | Origin::Import) {
            let fix = format!("run `set venue partitions={count}` first, or remove the key");
            self.error(key, format!("has {count} partitions, and none can be removed later"), &fix)
        } else if known_count == 1 && number != 1 && has_history {
            let problem = format!("a separate venue cannot become partition {number}");
            self.error(key, problem, "give the partition an empty data directory")
        } else if self.settings.log_stream.is_none() {
            let fix = "add [log_stream] to the file, and restart this host first";
            self.error(key, "partitions link to the log stream, and this host has none", fix)
        } else if let Some(unlisted) = unlisted {
            let fix =
                "add its table with status = \"closed\", so that all partitions know its number";
            self.error(&unlisted, "is in the log of an earlier version, but has no table", fix)
        } else {
            if has_history {
                let effect =
                    "sessions without `direct` are routed, and no partition can be removed";
                self.effects.push(format!("adds {} partitions: {effect}", count - known_count));
            }
            Ok(())
        }
    }
}
