//! Plans the schedule, the members of its groups, and the expiry of instruments.
//!
//! The engine knows only the groups that the schedule names, by their position in it.

use super::super::draft::{Edit, Origin};
use super::{Checked, Planner};
use crate::reference_data::boolean;
use admin::reference::{Instrument, Status};
use admin::{Key, Kind};
use engine::state::inspection::{group_members, has_expired, schedule_lines};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Defines the lines anew, because their calendar has changed.
    pub(super) fn plan_holidays(&mut self) -> Checked {
        self.push_all(&self.settings.define_schedule(&self.index)?)?;
        self.plan_scheduled_phases(self.engine.instruments().len())
    }

    pub(super) fn plan_schedule(&mut self) -> Checked {
        self.plan.changes_calendar = true;
        let lines = self.settings.define_schedule(&self.index)?;
        let mut wanted = BTreeSet::new();
        for (group, name) in (0..).zip(self.settings.scheduled_groups()) {
            let members = self.index.members_of(name);
            if members.is_empty() {
                self.plan.warnings.push(format!("no instrument is in the group {name} yet"));
            }
            wanted.extend(members.iter().map(|at| (group, *at as u32)));
        }
        let known = group_members(self.engine);
        let regroups = wanted != *known;
        for (line, has_group) in schedule_lines(self.engine) {
            // No line may act on a group whose members are changing.
            if line as usize >= lines.len() || has_group && regroups {
                let active = Boolean::False.into();
                self.push(&j::ScheduleDefine { line: line.into(), active, ..Message::ZERO })?;
            }
        }
        for &(group, at) in wanted.symmetric_difference(known) {
            self.push_member(group, at, wanted.contains(&(group, at)))?;
        }
        self.push_all(&lines)?;
        self.plan_scheduled_phases(usize::MAX)
    }

    /// The groups of an instrument that is defined already.
    pub(super) fn plan_groups(&mut self, table: &Instrument, at: usize) -> Checked {
        if self.edits.contains_key(&Key::new(Kind::Schedule, "")) {
            return Ok(()); // It may renumber the groups, and plans all members.
        }
        for (group, name) in (0..).zip(self.settings.scheduled_groups()) {
            let is_member = table.groups.iter().any(|own| own == name);
            if is_member != group_members(self.engine).contains(&(group, at as u32)) {
                self.push_member(group, at as u32, is_member)?;
            }
        }
        Ok(())
    }

    fn push_member(&mut self, group: u32, at: u32, is_member: bool) -> Checked {
        self.push(&j::GroupMemberSet {
            group: group.into(),
            instrument: (at + 1).into(),
            is_member: boolean(is_member).into(),
            ..Message::ZERO
        })
    }

    /// The expiry of an instrument that is defined already.
    pub(super) fn plan_expiry(&mut self, edit: &Edit, table: &Instrument, at: usize) -> Checked {
        if !edit.changes(&["expires_at"]) || edit.before.is_none() && table.expires_at.is_none() {
            return Ok(());
        }
        if has_expired(self.engine, at) {
            let problem = "has expired, so expires_at cannot change";
            return self.error(
                &edit.key,
                problem,
                "leave expires_at as it is, and list a new instrument; `archive` frees the symbol",
            );
        }
        let time = self.settings.expiry_of(edit.key.id.as_str(), table)?;
        if (1..=self.now).contains(&time) && self.origin != Origin::Copy {
            // An export lists expired instruments as closed. Otherwise it is a typing error.
            let is_history =
                self.store.file_digest.is_none() || table.status == Some(Status::Closed);
            if !is_history || at < self.engine.instruments().len() {
                let fix = "use a later time, or close the instrument with status = \"closed\"";
                return self.error(&edit.key, "expires_at has passed", fix);
            }
            self.effects.push("expires at once".into());
            self.plan.warnings.push(format!("{} expires at once: expires_at has passed", edit.key));
        }
        let instrument = (at as u32 + 1).into();
        self.push(&j::ExpirySet { time: time.into(), instrument, ..Message::ZERO })
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::draft::Draft;
    use super::super::super::file::host_part;
    use super::super::super::store::Store;
    use super::super::Plan;
    use crate::Config;
    use engine::log::admin_request::encode;
    use engine::{Commands, Engine, Limits, Rules, Step};
    use sbe_schemas::header::Message;
    use sbe_schemas::journal as j;
    use sbe_schemas::types::CommandHead;
    use sbe_schemas::types::Phase::{Closed, Continuous, PreOpen};
    use sbe_schemas::units::NS_PER_HOUR;
    use serde_json::{Value, json};

    fn run(engine: &mut Engine, hour: u64, slot: &[u8]) {
        let seq = engine.seq() + 1;
        let events = &mut Vec::new();
        engine.begin_batch(seq, hour * NS_PER_HOUR);
        assert_eq!(engine.step(events), Step::Done);
        assert_eq!(engine.apply(seq, slot, events), Step::Done);
        engine.end_batch(1, events);
    }

    fn apply(engine: &mut Engine, hour: u64, tables: &Value) {
        let mut store = Store::default();
        let mut draft = Draft::default();
        store.update(engine);
        draft.apply(&store, tables.as_object().unwrap(), |_, _, _| false);
        let plan = Plan::new(draft, &store, engine, &host_part(&Config::demo()));
        assert_eq!(plan.problems, []);
        let request = j::AdminRequest { request_id: [b'0' + hour as u8; 64], ..Message::ZERO };
        let head = CommandHead::for_admin_ticket(1);
        for slots in encode(head, Some(&request), &plan.steps) {
            Commands::new(&slots).for_each(|slot| run(engine, hour, slot));
        }
    }

    #[test]
    fn members_follow_changes_of_instruments_and_of_the_order_of_lines() {
        let instrument = |symbol: &str, group: &str| json!({"symbol": symbol, "tick": "1", "lot": "1", "quantity_max": "9", "groups": [group]});
        let line = |hour: u32, phase: &str, group: &str| json!({"time": format!("{hour:02}:00"), "phase": phase, "group": group});
        let phases =
            |engine: &Engine| engine.instruments().iter().map(|i| i.phase).collect::<Vec<_>>();
        let engine = &mut Engine::new(Limits::default());
        let mut rules = engine::log::admin_request::Change::default();
        let rules =
            rules.push(&j::RulesBegin { rules: Rules::NEWEST.version().into(), ..Message::ZERO });
        run(engine, 0, rules);

        let mut lines = vec![line(1, "pre-open", "a"); 20];
        lines.extend([line(2, "closed", "b"), line(4, "closed", "a")]);
        apply(
            engine,
            0,
            &json!({"instrument": [instrument("A", "a"), instrument("B", "b")], "schedule": lines}),
        );
        apply(engine, 1, &json!({"instrument": instrument("C", "b")}));
        assert_eq!(phases(engine), [PreOpen, Continuous, Continuous]);
        let lines = [line(3, "pre-open", "b"), line(5, "continuous", "a")];
        apply(engine, 2, &json!({"instrument": instrument("B", "a"), "schedule": lines}));
        assert_eq!(phases(engine), [PreOpen, Closed, Closed]);
        apply(engine, 4, &json!({"instrument": instrument("A", "none")}));
        assert_eq!(phases(engine), [PreOpen, Closed, PreOpen]);
        apply(engine, 5, &json!({"instrument": instrument("A", "b")}));
        assert_eq!(phases(engine), [PreOpen, Continuous, PreOpen]);
    }
}
