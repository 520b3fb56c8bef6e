//! Plans the move of an instrument, and checks the change of a session between routed and direct.
//!
//! A request must find both idle in every partition. A copy never refuses: after a restore, it may
//! have to follow a change that its state would prevent.

use super::super::draft::{Edit, Origin};
use super::market::phase_update;
use super::{Checked, Planner};
use admin::Key;
use admin::entity::status_of;
use admin::reference::Status;
use engine::rules::partitions::handovers::unfit_positions;
use engine::rules::partitions::rerouting::is_session_busy;
use engine::state::indices::SessionIndex;
use engine::state::partitions::handovers::holds;
use engine::state::partitions::{foreign_home, links, partition_of};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{EntityKind, EntityStatus, MassActionScope, MassActionType, Phase};

impl Planner<'_> {
    pub(super) fn check_move(&self, edit: &Edit) -> Checked {
        let Edit { key, before, after, .. } = edit;
        if self.is_forced() {
            return Ok(());
        }
        let symbol = &key.id;
        let home = edit.new_home().unwrap_or(1);
        if !self.is_trial && !matches!(self.origin, Origin::Command | Origin::Apply) {
            let fix = format!("close it, and run `set instrument {symbol} partition={home}`");
            return self.error(key, "cannot move to another partition in this way", &fix);
        }
        self.check_all_partitions_can_follow(key)?;
        let at = self.index.position_of(symbol);
        let is_closed = |fields| status_of(fields) == Status::Closed;
        let mut names = after.keys().chain(before.iter().flat_map(|fields| fields.keys()));
        if !before.iter().chain([after]).all(is_closed) {
            let fix = format!("run `close instrument {symbol}` first, and activate it afterwards");
            self.error(key, "moves only while it is closed", &fix)
        } else if names.any(|name| name != "partition" && edit.changes(&[name])) {
            self.error(key, "cannot move and change at once", "set partition and no other field")
        } else if self.engine.risk().has_open_orders(at as u32) {
            self.error(key, "has open orders", &format!("run `cancel {symbol}` first"))
        } else if !unfit_positions(self.engine, at).is_empty() {
            let fix = "set a smaller lot first; `reopen --dry-run` lists them";
            self.error(key, "has positions that do not fit its lot", fix)
        } else if foreign_home(self.engine, at).is_none() && !holds(self.engine, at) {
            self.error(key, "has not arrived from its last move yet", "try again; see `show links`")
        } else {
            Ok(())
        }
    }

    pub(super) fn check_rerouting(&self, edit: &Edit) -> Checked {
        let key = &edit.key;
        let number = self.store.names.sessions.get(&key.id);
        let Some(session) = number.map(|number| SessionIndex(number - 1)) else { return Ok(()) };
        if self.is_forced() {
            return Ok(());
        }
        if !self.is_trial && !matches!(self.origin, Origin::Command | Origin::Apply) {
            let fix = format!("run `set session {} direct=…`", key.id);
            return self.error(key, "with partitions, direct cannot change in this way", &fix);
        }
        self.check_all_partitions_can_follow(key)?;
        let cancel = j::MassAction {
            target: session.number().into(),
            scope: MassActionScope::Session.into(),
            action: MassActionType::Cancel.into(),
            ..Message::ZERO
        };
        let mut probe = engine::log::admin_request::Change::default();
        if is_session_busy(self.engine, session) {
            let problem = "is logged on, or has requests in progress";
            self.error(key, problem, "let it log out, or suspend it, before direct changes")
        } else if self.engine.orders_cancelled_by(probe.push(&cancel)) != 0 {
            self.error(key, "has open orders", "cancel them before direct changes")
        } else {
            Ok(())
        }
    }

    fn is_forced(&self) -> bool {
        self.origin == Origin::Copy && !self.is_trial
    }

    fn check_all_partitions_can_follow(&self, key: &Key) -> Checked {
        if partition_of(self.engine).is_none() {
            let fix = "add a partition first";
            self.error(key, "cannot move, because the venue has one partition", fix)
        } else if let Some(link) = links(self.engine).find(|link| !link.is_up) {
            let problem = format!("this change needs every partition, and {} is down", link.peer);
            self.error(key, problem, "try again when `show links` has it up")
        } else {
            Ok(())
        }
    }

    /// Precedes the other commands of an instrument. Returns whether it has closed the instrument.
    pub(super) fn plan_move(&mut self, edit: &Edit, at: usize) -> Result<bool, crate::ConfigError> {
        let Some(partition) = edit.new_home() else { return Ok(false) };
        let instrument = (at as u32 + 1).into();
        let is_open = self.engine.instruments()[at].phase != Phase::Closed
            || self.engine.risk().has_open_orders(at as u32);
        let must_close = self.is_forced() && is_open;
        if must_close {
            self.push_status(EntityKind::Instrument, 0, &edit.key.id, EntityStatus::Closed)?;
            self.push(&phase_update(at, Phase::Halted, false))?;
            self.push(&j::MassAction {
                instrument,
                scope: MassActionScope::Everyone.into(),
                action: MassActionType::Cancel.into(),
                ..Message::ZERO
            })?;
        }
        self.push(&j::InstrumentMove { instrument, partition, ..Message::ZERO })?;
        // The new home has known it only as closed. It opens once it is active and has arrived.
        if partition_of(self.engine).is_some_and(|(own, _)| own == partition) {
            let table = self.instruments.known(&edit.key.id);
            let phase = self.scheduled.phase(Some(table)).unwrap_or(table.phase.known());
            self.push(&phase_update(at, phase, true))?;
        }
        if !self.is_trial {
            self.effects.push(format!("moves it to partition {partition}, with its positions"));
            if self.engine.admin().phase_facts(Some(at)).is_halted {
                self.effects.push("keeps it halted".into());
            }
        }
        Ok(must_close)
    }
}
