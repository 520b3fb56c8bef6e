//! Plans changes of venue-wide settings, instruments and assets.

use super::super::draft::{Edit, Origin};
use super::super::phases::phase_after;
use super::super::store::{name_of, typed};
use super::{Checked, Planner};
use crate::reference_data::boolean;
use crate::{ConfigError, default_price_max};
use admin::entity::status_of;
use admin::properties::Property;
use admin::reference::{Asset, Fees, Instrument, LimitsTable, Status};
use admin::stored_names::phase_name;
use admin::{Key, Kind};
use engine::state::admin::approvals::APPROVAL_HOURS_DEFAULT;
use engine::state::partitions::foreign_home;
use engine::state::recovery::IsolationRule;
use sbe_schemas::Amount;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, Decimal8, EntityKind, MassActionScope, Phase};
use std::collections::BTreeSet;

const ORDER_LOTS_MAX: i64 = 1 << 47;

impl Planner<'_> {
    /// `[venue]`, `[limits]` and `[[hours]]`.
    pub(super) fn plan_settings(&mut self, edits: &[Edit]) -> Checked {
        let settings = self.settings;
        let edit = |kind| edits.iter().find(|edit| edit.key.kind == kind);
        settings.check_limits()?;
        self.plan_partitions(edits)?;
        self.report(settings.check_venue());
        self.report(settings.calendar().map(drop));
        self.plan.changes_calendar |= edit(Kind::Venue).or(edit(Kind::Hours)).is_some();
        if edit(Kind::Venue).or(edit(Kind::Limits)).is_some() {
            self.plan_venue()?;
        }
        if edit(Kind::Venue).is_some_and(|venue| venue.sets_field("approval_hours")) {
            let hours = settings.venue.approval_hours.unwrap_or(APPROVAL_HOURS_DEFAULT).into();
            self.push(&j::ApprovalExpirySet { hours, ..Message::ZERO })?;
        }
        if let Some(venue) = edit(Kind::Venue) {
            self.plan_new_defaults(venue)?;
        }
        if edit(Kind::Venue).is_some_and(|venue| venue.sets_field("auctions_wait_for_operator")) {
            let waits_for_operator =
                boolean(settings.venue.auctions_wait_for_operator == Some(true)).into();
            self.push(&j::AuctionRulesDefine { waits_for_operator, ..Message::ZERO })?;
        }
        if edit(Kind::Venue).is_some_and(|venue| venue.sets_field("bust_approval")) {
            let needs_approval = boolean(settings.venue.bust_approval == Some(true)).into();
            self.push(&j::BustControls { needs_approval, ..Message::ZERO })?;
        }
        if let Some(limits @ Edit { before: Some(before), .. }) = edit(Kind::Limits) {
            if limits.changes(&["sessions_max", "orders_max", "pages_max", "trades_kept"]) {
                self.effects.push("pauses trading while the tables are resized".into());
            }
            let before = typed::<LimitsTable>(Kind::Limits, before).trades_kept;
            self.plan.growth.set_trades_kept(before, settings.limits.trades_kept);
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
            self.plan_holidays()?;
        }
        Ok(())
    }

    /// The defaults of these keys are not those of an engine, so a new venue logs them too.
    fn plan_new_defaults(&mut self, edit: &Edit) -> Checked {
        let is_new = edit.before.is_none();
        if edit.sets_field("outage_ms") || edit.sets_field("reopen_ms") || is_new {
            self.push(&self.settings.define_recovery())?;
        }
        if edit.sets_field("auction_rebates") || is_new {
            self.push(&self.settings.define_auction_fees())?;
        }
        let is_new_partition = is_new && self.settings.is_further_partition();
        if edit.sets_field("halt_without_first_partition") || is_new_partition {
            let halts = self.settings.venue.halt_without_first_partition;
            self.push(&IsolationRule::of_key(halts).define())?;
        }
        Ok(())
    }

    pub(super) fn plan_venue(&mut self) -> Checked {
        let archived = self.instruments.all().filter(|it| it.archived == Some(true)).count();
        self.push(&self.settings.define_venue_with(archived as u32)?)
    }

    pub(super) fn plan_fees(&mut self, edit: &Edit) -> Checked {
        if self.engine.open_orders() != 0 {
            self.effects.push("open orders keep their rates until they are replaced".into());
        }
        let tiers = &self.settings.fee_tier;
        if tiers.iter().any(|a| tiers.iter().any(|b| a.maker_ppm.saturating_add(b.taker_ppm) < 0)) {
            self.plan
                .warnings
                .push("a rebate exceeds a fee, so the venue can lose money on a trade".into());
        }
        let defines = self.settings.define_fees()?;
        let schedule = |define: &j::FeesDefine| (define.plan, define.fee_group);
        let mut known: BTreeSet<_> = defines.iter().map(schedule).collect();
        let before = edit.before.iter().flat_map(|before| typed::<Fees>(Kind::Fees, before).tiers);
        for (n, tier) in before.enumerate() {
            let old = self.settings.fee_schedule(n, &tier)?;
            if known.insert(schedule(&old)) {
                self.push(&j::FeesDefine { removes: Boolean::True.into(), ..old })?;
            }
        }
        self.push_all(&defines)
    }

    pub(super) fn plan_instrument(&mut self, edit: &Edit) -> Checked {
        let symbol = edit.key.id.as_str();
        let status = status_of(&edit.after);
        let table = self.instruments.known(symbol);
        let is_archived = table.archived == Some(true);
        // Only an export lists one that is archived already.
        let is_rebuilt =
            self.origin == Origin::Apply && edit.before.is_none() || self.origin == Origin::Copy;
        if is_archived && !(is_rebuilt && status == Status::Closed) {
            let fix = "close it, and send `archive`, or set `archived` and no other field";
            return self.error(&edit.key, "archiving is a command of its own", fix);
        }
        let mut define = self.settings.define_instrument(symbol, table)?;
        for asset in table.base.iter().chain(&table.quote).map(|name| Key::new(Kind::Asset, name)) {
            if status != Status::Closed && self.status(&asset) == Some(Status::Closed) {
                return self.error(&edit.key, format!("{asset} is closed"), "activate it first");
            }
        }
        if let Some((base, quote)) = table.base.as_ref().zip(table.quote.as_ref()) {
            define.base = self.declare_asset(base)?;
            define.quote = self.declare_asset(quote)?;
        }
        self.check_order_lots(edit, &define)?;
        if edit.changes(&["tick", "tick_table", "price_min", "price_max"])
            && !self.is_trial
            && let Some(highest) = default_price_max(table)
        {
            self.effects.push(format!("takes prices up to {highest}, the default of price_max"));
        }
        let has_tiers = self.settings.fee_tier.iter().any(|tier| tier.fee_group == table.fee_group);
        if let Some(group) = table.fee_group.as_ref()
            && !has_tiers
            && edit.changes(&["fee_group"])
        {
            self.effects.push(format!("no fee tier has the group {group} yet"));
        }
        match status {
            Status::Active => define.phase = self.first_phase(table).into(),
            Status::Suspended => define.phase = Phase::Halted.into(),
            // This is how subscribers of the feed learn of a delisting.
            Status::Closed => {
                define.phase = Phase::Closed.into();
                define.quantity_max = Decimal8::new(0);
            }
        }
        let at = self.index.position_of(symbol);
        let known = self.engine.instruments().get(at);
        let instrument = (at as u32 + 1).into();
        let was_delisted = known.is_some_and(|known| known.quantity_max == 0);
        let changes_listing = was_delisted != (status == Status::Closed);
        let terms = self.settings.define_terms(symbol, table)?;
        let bands = self.settings.define_tick_table(symbol, table)?;
        let had_bands =
            edit.before.as_ref().is_some_and(|before| before.contains_key("tick_table"));
        let changes_bands = edit.changes(&["tick", "tick_table"]);
        let is_closed_for_move = self.plan_move(edit, at)?;
        if had_bands && changes_bands {
            self.push(&j::TickBandDefine { symbol: define.symbol, ..Message::ZERO })?;
        }
        if changes_listing || edit.changes_definition() {
            self.push(&define)?;
        }
        self.plan_expiry(edit, table, at)?;
        self.plan_groups(table, at)?;
        if table.tick_table.is_some() && changes_bands {
            self.push_all(&bands)?;
        }
        let has_terms = terms != j::InstrumentTerms { symbol: define.symbol, ..Message::ZERO };
        // Without terms, the command only removes earlier ones.
        if edit.changes_any(Property::Term) && (has_terms || known.is_some()) {
            self.push(&terms)?;
        }
        let is_command = known.is_some() && self.origin != Origin::File;
        if is_command && table.reference_price.is_some() && edit.changes(&["reference_price"]) {
            self.push(&j::ReferencePriceSet {
                instrument,
                price: define.reference_price,
                ..Message::ZERO
            })?;
        }
        let changes_status = self.engine.admin().instruments.get(at as u32) != status.known();
        if changes_listing || changes_status || is_closed_for_move {
            self.push_status(EntityKind::Instrument, 0, symbol, status.known())?;
            self.plan_phase(edit, at, &define)?;
            if known.is_some() {
                self.push_cancel(
                    edit,
                    MassActionScope::Everyone,
                    j::MassAction { instrument, ..Message::ZERO },
                )?;
            }
        } else if known.is_none() {
            self.plan_listing(table, at)?;
        } else if is_command && edit.changes(&["phase"]) {
            self.effects
                .push(format!("keeps the current phase; `phase {symbol} PHASE` changes that"));
        }
        if is_archived {
            self.push(&j::InstrumentArchive { instrument, ..Message::ZERO })?;
        }
        self.plan_own_lines(edit, table)
    }

    /// A few orders of the largest size must not use up the 2^61 lots of a book.
    fn check_order_lots(&mut self, edit: &Edit, define: &j::InstrumentDefine) -> Checked {
        let lots = define.quantity_max.get() / define.lot_size.get();
        let known = self.engine.find_instrument(&define.symbol);
        let known = known.map(|at| &self.engine.instruments()[at.place()]);
        let rises = known.is_none_or(|known| lots > known.quantity_max / known.lot_size);
        let fits = lots <= ORDER_LOTS_MAX
            || lots.checked_mul(self.settings.limits.orders_max.into()).is_some();
        if fits || !rises || !edit.changes(&["quantity_max", "lot"]) {
            return Ok(());
        }
        let problem = "quantity_max is more than 2^47 lots";
        if !matches!(self.origin, Origin::Apply | Origin::Copy) {
            return self.error(&edit.key, problem, "lower quantity_max or raise the lot");
        }
        // The venue of an export may have raised `orders_max` since it listed the instrument.
        self.plan.warnings.push(format!("{}: {problem}", edit.key));
        Ok(())
    }

    /// The phase that the schedule has for an instrument which enters the market.
    fn scheduled_phase(&self, table: &Instrument) -> Option<Phase> {
        if self.store.file_digest.is_some() {
            return self.scheduled.phase(Some(table));
        }
        // The first file of an earlier version's log describes a market that exists.
        let is_new_venue = self.engine.instruments().is_empty();
        let states_phase = self.stated.has(&Key::new(Kind::Instrument, &table.symbol), "phase");
        let begun = self.scheduled.begun(Some(table)).filter(|_| is_new_venue && !states_phase);
        begun.map(|it| it.phase)
    }

    /// The phase in the definition of an active instrument.
    fn first_phase(&self, table: &Instrument) -> Phase {
        let own = table.phase.known();
        // The engine's own choice also holds if the schedule acts before the step is applied.
        let is_needed = |phase: &Phase| !self.scheduled.is_of_market(*phase);
        let scheduled = self.scheduled_phase(table).filter(is_needed);
        scheduled.filter(|_| own == Phase::Continuous).unwrap_or(own)
    }

    /// A new instrument follows its own lines of the schedule before those of the market.
    fn plan_listing(&mut self, table: &Instrument, at: usize) -> Checked {
        let scheduled = self.scheduled_phase(table);
        let Some(phase) = scheduled.filter(|_| table.phase.known() == Phase::Continuous) else {
            return Ok(());
        };
        if phase != Phase::Continuous {
            self.effects.push(format!("joins the market in the phase {}", phase_name(phase)));
        }
        if !self.scheduled.has_own_lines(table) {
            return Ok(());
        }
        self.push(&phase_update(at, phase, true))
    }

    /// The phase that follows a new status.
    fn plan_phase(&mut self, edit: &Edit, at: usize, define: &j::InstrumentDefine) -> Checked {
        let mut phase = define.phase.known().expect("the planner has set it");
        let symbol = edit.key.id.as_str();
        let is_active = status_of(&edit.after) == Status::Active;
        if is_active {
            let table = self.instruments.known(symbol);
            let own = table.phase.known();
            let scheduled = self.scheduled_phase(table);
            let is_named =
                own != Phase::Continuous && (edit.changes(&["phase"]) || scheduled.is_none());
            let wanted = scheduled.filter(|_| !is_named).unwrap_or(own);
            // The phase of an instrument that an earlier file lacked says nothing.
            let update = phase_update(at, wanted, is_named || edit.before.is_none());
            phase = phase_after(self.engine, at, &update);
            self.push(&update)?;
        } else {
            self.push(&phase_update(at, Phase::Halted, false))?;
        }
        // An instrument of another partition is always closed here.
        match foreign_home(self.engine, at).filter(|_| status_of(&edit.after) != Status::Closed) {
            None => self.effects.push(format!("sets the phase to {}", phase_name(phase))),
            Some(_) if self.is_trial => {}
            Some(home) => self.effects.push(format!("changes its phase in partition {home}")),
        }
        Ok(())
    }

    /// An asset from before the edits that has this name, in any case.
    fn asset_spelled_like(&self, name: &str) -> Option<&str> {
        let spellings = self.asset_spellings.get_or_init(|| {
            let stored = self.store.range(Kind::Asset, "");
            stored.map(|(name, _)| (name.to_ascii_uppercase(), name)).collect()
        });
        spellings.get(&name.to_ascii_uppercase()).copied()
    }

    pub(super) fn plan_asset(&mut self, edit: &Edit) -> Checked {
        let name = &edit.key.id;
        let status = status_of(&edit.after);
        let asset: Asset = typed(Kind::Asset, &edit.after);
        let define = self.settings.define_asset(&asset)?;
        self.check_not_former(name)?;
        if edit.before.is_none()
            && self.origin.is_request()
            && let Some(known) = self.asset_spelled_like(name)
        {
            return self.error(
                &edit.key,
                format!("differs from asset {known} only in case"),
                "use that spelling",
            );
        }
        if status == Status::Closed {
            let mut listed = self.instruments.all().filter(|i| i.status != Some(Status::Closed));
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
        let code = self.asset_code(name)?;
        self.push(&define)?;
        self.push_status(EntityKind::Asset, 0, &name_of(&code), status.known())?;
        if edit.sets(Property::AssetControl) {
            self.push(&j::AssetControls { asset: code, ..self.settings.define_controls(&asset)? })?;
        }
        if edit.sets_field("approval_daily") {
            self.push(&j::DailyLimitSet {
                asset: code,
                ..self.settings.define_daily_limit(&asset)?
            })?;
        }
        if edit.sets_field("approval_above")
            && asset.approval_daily.is_none()
            && asset.approval_above.is_some_and(|limit| limit.parse() != Ok(Amount::ZERO))
        {
            self.effects
                .push("a key can split an amount, unless you set approval_daily too".into());
        }
        Ok(())
    }

    fn check_not_former(&self, asset: &str) -> Checked {
        self.store.former_assets.get(asset).map_or(Ok(()), |current| {
            let key = Key::new(Kind::Asset, asset);
            self.error(&key, format!("was renamed to {current}"), "use that name, or a new one")
        })
    }

    /// The code of an instrument's asset. Defines a new long name, since the instrument's own
    /// definition has only the code.
    fn declare_asset(&mut self, name: &str) -> Result<[u8; 8], ConfigError> {
        self.check_not_former(name)?;
        let code = self.asset_code(name)?;
        if name.len() > code.len()
            && self.engine.risk().money().find_named(name.as_bytes()).is_none()
        {
            let name = self.settings.name(format!("asset[{name}].name"), name)?;
            self.push(&j::AssetDefine { name, ..Message::ZERO })?;
        }
        Ok(code)
    }

    /// The code that an asset has after the commands so far, or would get from the next one.
    pub(super) fn asset_code(&self, name: &str) -> Result<[u8; 8], ConfigError> {
        let code = self.validator.asset_code(name.as_bytes(), self.rules);
        code.map_err(|error| self.settings.rejection_error(&error))
    }
}

pub(super) fn phase_update(at: usize, phase: Phase, replaces: bool) -> j::PhaseUpdate {
    j::PhaseUpdate {
        instrument: (at as u32 + 1).into(),
        phase: phase.into(),
        replaces_phase: boolean(replaces).into(),
        ..Message::ZERO
    }
}
