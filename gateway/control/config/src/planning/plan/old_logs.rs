//! Plans what a log needs if an earlier release has begun it, with a smaller catalog or none.

use super::Planner;
use crate::planning::inherited::OWN_DEFAULTS;
use crate::planning::store::name_of;
use admin::entity::FIRST_ORDERS_MAX;
use admin::{Key, Kind};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{EntityKind, EntityStatus, Phase};

impl Planner<'_> {
    pub(super) fn note_first_orders_max(&mut self) {
        if self.engine.admin().catalog.get(FIRST_ORDERS_MAX.as_bytes()).is_none() {
            // The orders of an earlier version's log keep their ids.
            let first = match self.engine.sessions() {
                [] => self.settings.limits.orders_max as usize,
                _ => self.engine.limits().orders_max,
            };
            self.step.put(FIRST_ORDERS_MAX.as_bytes(), first.to_string().as_bytes());
        }
    }

    /// A new log inherits nothing.
    pub(super) fn note_new_log(&mut self) {
        let is_empty = self.engine.sessions().is_empty() && self.engine.instruments().is_empty();
        if is_empty && self.store.file_digest.is_none() {
            self.note_own_defaults();
        }
    }

    pub(super) fn note_own_defaults(&mut self) {
        self.step.put(OWN_DEFAULTS.as_bytes(), b"true");
    }

    /// A log of an earlier version can have instruments and sessions that its first file lacks.
    pub(super) fn close_unlisted(&mut self) {
        let closed = j::StatusSet { status: EntityStatus::Closed.into(), ..Message::ZERO };
        for (number, known) in (1u32..).zip(self.engine.instruments()) {
            if self.instruments.all().next().is_some()
                && self.instruments.get(&name_of(&known.symbol)).is_none()
            {
                let mut set = j::StatusSet { kind: EntityKind::Instrument.into(), ..closed };
                set.name[..known.symbol.len()].copy_from_slice(&known.symbol);
                self.step.push(&set);
                self.step.push(&j::PhaseSet {
                    instrument: number.into(),
                    phase: Phase::Closed.into(),
                    ..Message::ZERO
                });
            }
        }
        for known in self.engine.sessions() {
            if self.status(&Key::new(Kind::Session, name_of(&known.comp_id))).is_none() {
                self.step.push(&j::StatusSet {
                    kind: EntityKind::Session.into(),
                    name: known.comp_id,
                    ..closed
                });
            }
        }
        self.end_step();
    }
}
