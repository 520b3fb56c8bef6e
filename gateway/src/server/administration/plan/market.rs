//! Plans changes of venue-wide settings, instruments and assets.

use super::super::draft::Edit;
use super::super::store::name_of;
use super::{Checked, Planner};
use admin::entity::status_of;
use admin::tables::Status;
use admin::{Key, Kind};
use engine::instrument::Instrument;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8, EntityKind, EntityStatus, MassActionScope, Phase};

impl Planner<'_> {
    /// `[venue]`, `[limits]` and `[[hours]]`.
    pub(super) fn plan_settings(&mut self, edits: &[Edit]) -> Checked {
        let (settings, edit) =
            (self.settings, |kind| edits.iter().find(|edit| edit.key.kind == kind));
        settings.check_limits()?;
        self.report(settings.check_venue());
        self.report(settings.calendar().map(drop));
        self.plan.changes_calendar |= edit(Kind::Venue).or(edit(Kind::Hours)).is_some();
        if edit(Kind::Venue).or(edit(Kind::Limits)).is_some() {
            self.push(&settings.define_venue()?)?;
            let sizes = [
                "sessions_max",
                "instruments_max",
                "orders_max",
                "pages_max",
                "accounts_max",
                "assets_max",
            ];
            if edit(Kind::Limits).is_some_and(|edit| edit.before.is_some() && edit.changes(&sizes))
            {
                self.effects.push("pauses trading while the tables are resized".into());
            }
        }
        if edits.iter().any(|edit| edit.key.kind == Kind::Hours && edit.before.is_some()) {
            self.effects.push("logs out the sessions that are outside their new hours".into());
        }
        let Some(venue) = edit(Kind::Venue).filter(|venue| venue.before.is_some()) else {
            return Ok(());
        };
        if venue.changes(&["hours"]) {
            self.refresh_default_hours()?;
        }
        if venue.changes(&["holidays"]) && !self.edits.contains_key(&Key::new(Kind::Schedule, "")) {
            self.plan_schedule()?;
        }
        Ok(())
    }

    pub(super) fn plan_fees(&mut self) -> Checked {
        if self.engine.open_orders() != 0 {
            self.effects.push("open orders keep their rates until they are replaced".into());
        }
        let tiers = &self.settings.fee_tier;
        if tiers.iter().any(|a| tiers.iter().any(|b| a.maker_ppm.saturating_add(b.taker_ppm) < 0)) {
            self.effects
                .push("a rebate exceeds a fee, so the venue can lose money on a trade".into());
        }
        self.push_all(&self.settings.define_fees()?)
    }

    pub(super) fn plan_schedule(&mut self) -> Checked {
        self.plan.changes_calendar = true;
        self.push_all(&self.settings.define_schedule(&self.index)?)
    }

    pub(super) fn plan_instrument(&mut self, edit: &Edit) -> Checked {
        let (symbol, status) = (edit.key.id.as_str(), status_of(&edit.after));
        let table = self.instruments[symbol];
        let mut define = self.settings.define_instrument(symbol, table)?;
        for asset in table.base.iter().chain(&table.quote).map(|name| Key::new(Kind::Asset, name)) {
            if status != Status::Closed && self.status(&asset) == Some(Status::Closed) {
                return self.error(&edit.key, format!("{asset} is closed"), "activate it first");
            }
        }
        match status {
            Status::Active => {}
            Status::Suspended => define.phase = Phase::Halted.into(),
            // This is how subscribers of the feed learn of a delisting.
            Status::Closed => {
                (define.phase, define.quantity_max) = (Phase::Closed.into(), Decimal8::new(0))
            }
        }
        let at = self.index.instruments[symbol];
        let (known, instrument) = (self.engine.instruments().get(at), (at as u32 + 1).into());
        let was_delisted = known.is_some_and(|known| known.quantity_max == 0);
        let changes_listing = was_delisted != (status == Status::Closed);
        if changes_listing
            || edit.changes_besides(&["status", "phase", "groups", "reference_price"])
        {
            self.push(&define)?;
            self.plan.growth.add_prices(
                known.map_or(0, |known| known.ticks_max),
                Instrument::new(&define).ticks_max,
            );
        }
        let is_command = known.is_some() && !self.is_of_file;
        if is_command && table.reference_price.is_some() && edit.changes(&["reference_price"]) {
            self.push(&j::ReferencePriceSet {
                instrument,
                price: define.reference_price,
                ..Message::ZERO
            })?;
        }
        if changes_listing || self.engine.admin().instruments.get(at as u32) != status.known() {
            self.push_status(EntityKind::Instrument, 0, symbol, status.known())?;
            self.push(&j::PhaseSet { instrument, phase: define.phase, ..Message::ZERO })?;
            self.effects
                .extend(define.phase.known().map(|phase| format!("sets the phase to {phase:?}")));
            if known.is_some() {
                self.push_cancel(
                    edit,
                    MassActionScope::Everyone,
                    j::MassAction { instrument, ..Message::ZERO },
                )?;
            }
        } else if is_command && edit.changes(&["phase"]) {
            self.effects
                .push(format!("keeps the current phase; `phase {symbol} PHASE` changes that"));
        }
        Ok(())
    }

    pub(super) fn plan_asset(&mut self, edit: &Edit) -> Checked {
        let (name, status) = (&edit.key.id, status_of(&edit.after));
        self.settings.name::<8>(edit.key.to_string(), name)?;
        let similar = |known: &&Key| known.id.eq_ignore_ascii_case(name);
        if edit.before.is_none()
            && !self.is_of_file
            && let Some(known) = self.store.range(Kind::Asset, "").map(|(key, _)| key).find(similar)
        {
            return self.error(
                &edit.key,
                format!("differs from {known} only in case"),
                "use that spelling",
            );
        }
        if status == Status::Closed {
            let mut listed = self.instruments.values().filter(|i| i.status != Some(Status::Closed));
            if let Some(user) =
                listed.find(|i| i.base.iter().chain(&i.quote).any(|asset| asset == name))
            {
                return self.error(
                    &edit.key,
                    format!("instrument {} uses it", user.symbol),
                    "close its instruments first",
                );
            }
        }
        self.push_status(EntityKind::Asset, 0, name, status.known())
    }

    /// A log of an earlier version can have instruments and sessions that its first file lacks.
    pub(super) fn close_unlisted(&mut self) {
        let closed = j::StatusSet { status: EntityStatus::Closed.into(), ..Message::ZERO };
        for (number, known) in (1u32..).zip(self.engine.instruments()) {
            if !self.instruments.is_empty()
                && !self.instruments.contains_key(name_of(&known.symbol).as_str())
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
