//! Activates, suspends and closes instruments, assets, firms, accounts and sessions, and archives
//! instruments.
//!
//! Cancelling orders, changing the phase and disconnecting are further steps of the same request.

use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::risk::Blocked;
use sbe_schemas::header::{fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, EntityKind, EntityStatus, Phase};

impl Engine {
    pub(super) fn on_status_set(&mut self, set: &j::StatusSet) -> Result<(), AdminResult> {
        let (kind, status) =
            set.kind.known().zip(set.status.known()).ok_or(AdminResult::OutOfRange)?;
        let name = text(&set.name);
        let firm = set.firm.get();
        match kind {
            EntityKind::Instrument => {
                let index = fill_text(name).and_then(|symbol| self.find_instrument(&symbol));
                self.admin.instruments.set(index.ok_or(AdminResult::UnknownInstrument)?.0, status);
            }
            EntityKind::Asset => {
                if name.is_empty() {
                    return Err(AdminResult::OutOfRange);
                }
                let name = fill_text(name).ok_or(AdminResult::OutOfRange)?;
                self.admin.assets.set(self.risk.ensure_asset(name), status);
            }
            EntityKind::Firm => {
                let index = self.risk.accounts().find_firm(firm).ok_or(AdminResult::UnknownFirm)?;
                self.risk.set_status(Blocked::Firm(index), status);
            }
            EntityKind::Account => {
                let index = fill_text(name).and_then(|name| self.risk.find_account(firm, &name));
                self.risk.set_status(
                    Blocked::Account(index.ok_or(AdminResult::UnknownAccount)?),
                    status,
                );
            }
            EntityKind::Session => {
                let index = self.find_session(&set.name).ok_or(AdminResult::UnknownSession)?;
                self.sessions[index].blocks.set_status(status);
            }
        }
        Ok(())
    }

    pub(super) fn on_instrument_archive(
        &mut self,
        command: &j::InstrumentArchive,
    ) -> Result<(), AdminResult> {
        let instrument = self.known_instrument(command.instrument.get())?;
        if self.admin.instruments.get(instrument.0) != EntityStatus::Closed
            || self.risk.has_open_orders(instrument.0)
        {
            return Err(AdminResult::InUse);
        }
        self.admin.archived.insert(instrument.0);
        Ok(())
    }

    /// The only phase that a suspended, closed, expired or foreign instrument can enter.
    pub(crate) fn forced_phase(&self, instrument: InstrumentIndex) -> Option<Phase> {
        match self.admin.instruments.get(instrument.0) {
            _ if self.admin.calendar.has_expired(instrument)
                || self.is_in_other_partition(instrument)
                || self.is_handed_over(instrument) =>
            {
                Some(Phase::Closed)
            }
            EntityStatus::Active => None,
            EntityStatus::Suspended => Some(Phase::Halted),
            EntityStatus::Closed => Some(Phase::Closed),
        }
    }
}
