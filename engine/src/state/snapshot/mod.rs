//! Saves and restores the engine: the order of a snapshot's sections (docs/wire/snapshot.md).

mod additions;
mod extensions;
mod protection_additions;
mod request_additions;

use crate::limits::Limits;
use crate::log::Rules;
use crate::snapshot::{
    Counts, Header, Parts, Reader, SNAPSHOT_MAGIC, SNAPSHOT_VERSION, Section, Sizes, SnapshotError,
    Writer,
};
use crate::state::engine::{Engine, Venue};
use crate::state::indices::SessionIndex;
use crate::state::market::instrument::Instrument;
use crate::state::market::timetable::Line;
use crate::state::partitions::FIRST;
use crate::state::request_context::RequestContext;
use crate::state::work_limits::WorkLimits;
use sbe_schemas::header::Message;
use sbe_schemas::internal::Recap;
use sbe_schemas::journal as j;

impl Engine {
    /// Writes a snapshot in pieces. Its bytes depend only on the state, not on the memory limits of
    /// this process. Must be called between two batches.
    ///
    /// # Panics
    /// If a batch is not finished.
    pub fn save(&self, out: &mut impl FnMut(&[u8])) {
        let Self {
            limits: _,
            rules: _,
            venue: _,
            auctions_wait_for_operator: _,
            pays_auction_rebates: _,
            refused_names: _,
            possible_loss: _,
            sessions,
            reorder_buffer: _,
            permissions: _,
            third_parties: _,
            subscriptions: _,
            trade_subscriptions: _,
            details: _,
            instruments,
            recaps: _,
            former_symbols: _,
            books,
            orders,
            owners,
            expiry,
            risk,
            timetable: _,
            hours: _,
            ids,
            quotes: _,
            trailing,
            trades,
            admin: _,
            partitions: _,
            recovery: _,
            lookups: _,
            backlog: _,
            tasks,
            has_tasks: _,
            now: _,
            seq: _,
            context: _,
            counters,
            trade_id: _,
            term: _,
            day_ends: _,
            days_over: _,
            timers: _,
            hours_due: _,
            next_due: _,
            busy,
            allows_short_ways: _,
            fast_path_enabled: _,
            staging: _,
        } = self;
        assert!(tasks.is_empty() && !busy && !counters.feed_changed, "the batch is not finished");

        let mut w = Writer::new(self.header(), out);
        w.section(Section::Venue, |w| self.save_venue(w));
        w.section(Section::Instruments, |w| {
            w.count(instruments.len());
            instruments.iter().for_each(|instrument| instrument.save(self.rules, w));
            if self.rules.keeps_recaps() {
                self.save_market_history(w);
            }
        });
        risk.save(&mut w);
        w.section(Section::Sessions, |w| {
            self.save_sessions(w);
            if self.rules.has_partitions() {
                self.save_partitions(w);
            }
        });
        w.section(Section::Owners, |w| owners.save(w));
        w.section(Section::Slots, |w| books.save_slots(w));
        w.section(Section::Queues, |w| books.save_queues(self.rules, w));
        w.section(Section::Names, |w| ids.save(sessions.iter().map(|s| &s.finished), w));
        w.section(Section::Orders, |w| {
            orders.save(books, owners, w);
            if self.rules.has_order_lists() {
                orders.save_lists(books, w);
                trailing.save(orders, w);
            }
            self.save_additions(w);
        });
        w.section(Section::Expiries, |w| expiry.save(w));
        w.section(Section::Trades, |w| trades.save(self.rules, w));
        w.finish();
    }

    /// Restores the engine that [`Engine::save`] was called on. Memory is allocated for `limits`,
    /// as at every start; rejects depend on the sizes in the snapshot, which come from the log.
    /// Limits below these sizes are an error; [`Header::limits`] and [`Limits::covering`] give
    /// sufficient ones.
    ///
    /// # Errors
    /// See [`SnapshotError`]. Invalid bytes never cause a panic, nor more memory use than `limits`
    /// and the bytes require.
    pub fn restore(limits: Limits, bytes: &[u8]) -> Result<Self, SnapshotError> {
        let mut parts = Parts::of(bytes)?;
        let header = parts.header;
        header.fits(&limits)?;
        let sizes = header.limits(limits.hash_seed);
        let mut engine = Self::new(Limits {
            finished_kept: sizes.finished_kept,
            parked_max: sizes.parked_max,
            ..limits
        });
        engine.limits = sizes;
        engine.resize_tables(&j::VenueDefine::ZERO);
        engine.load(&mut parts)?;
        let saved = header.state_hash.get();
        let restored = engine.state_hash();
        if saved != restored {
            return Err(SnapshotError::StateHash { saved, restored });
        }
        Ok(engine)
    }

    fn header(&self) -> Header {
        let count = |count: usize| (count as u32).into();
        let size = |size: usize| (size as u64).into();
        let limits = &self.limits;
        Header {
            magic: SNAPSHOT_MAGIC.into(),
            version: SNAPSHOT_VERSION.into(),
            rules_version: (self.rules() as u16).into(),
            crc: 0.into(),
            reserved: 0.into(),
            seq: self.seq.into(),
            time: self.now.into(),
            term: self.term.into(),
            event_hash: self.counters.event_hash.into(),
            state_hash: self.state_hash().into(),
            counts: Counts {
                sessions: count(self.sessions.len()),
                instruments: count(self.instruments.len()),
                firms: count(self.risk.accounts().firms().len()),
                accounts: self.risk.accounts().count().into(),
                assets: self.risk.money().assets_len().into(),
                owners: count(self.owners.all().len()),
                slots: self.books.used_slots().into(),
                orders: count(self.books.live()),
                pages: count(self.books.used_pages()),
                names: count(self.ids.live()),
            },
            sizes: Sizes {
                sessions_max: size(limits.sessions_max),
                instruments_max: size(limits.instruments_max),
                orders_max: size(limits.orders_max),
                pages_max: size(limits.pages_max),
                accounts_max: size(limits.accounts_max),
                assets_max: size(limits.assets_max),
                finished_kept: size(limits.finished_kept as usize),
                parked_max: size(limits.parked_max),
            },
        }
    }

    fn save_venue(&self, w: &mut Writer<'_>) {
        let Venue {
            day_end_ns,
            heartbeat_min_s,
            heartbeat_max_s,
            dead_man_min_ms,
            dead_man_max_ms,
            iceberg_slices_max,
            work: _,
        } = self.venue;
        w.u64(day_end_ns);
        let bounds = [heartbeat_min_s, heartbeat_max_s, dead_man_min_ms, dead_man_max_ms];
        bounds.into_iter().for_each(|bound| w.u32(bound));
        if self.rules.limits_iceberg_slices() {
            w.u32(iceberg_slices_max);
        }
        let numbers = [
            self.context.received(),
            self.counters.exec_id,
            self.trade_id,
            self.counters.feed_seq,
            self.day_ends,
        ];
        numbers.into_iter().for_each(|number| w.u64(number));
        if self.rules.schedules_groups() {
            w.count(self.timetable.len());
        }
        for line in &self.timetable {
            w.flag(line.is_some());
            if let Some(line) = line {
                line.save(w);
            }
        }
        self.save_hours(w);
        if self.rules.has_admin_requests() {
            self.admin.save(self.rules, w);
        }
    }

    /// Loads all sections into an engine before its first command.
    fn load(&mut self, parts: &mut Parts<'_>) -> Result<(), SnapshotError> {
        let header = parts.header;
        let counts = &header.counts;
        self.rules = Rules::new(header.rules_version.get());
        self.risk.set_rules(self.rules);
        self.counters.set_rules(self.rules);
        self.seq = header.seq.get();
        self.now = header.time.get();
        self.term = header.term.get();
        self.counters.event_hash = header.event_hash.get();
        parts.section(Section::Venue, |r| self.load_venue(r, counts))?;
        self.begin_trading_day();
        parts.section(Section::Instruments, |r| {
            for _ in 0..r.same_count(counts.instruments)? {
                self.instruments.push(Instrument::load(self.rules, r)?);
                self.recaps.push(Recap::EMPTY);
                self.partitions.homes.push(FIRST);
            }
            if self.rules.keeps_recaps() { self.load_market_history(r) } else { Ok(()) }
        })?;
        self.risk.load(parts, counts)?;
        for (at, i) in (0..).zip(&self.instruments) {
            self.risk.set_ticks_below(at, i.ticks_below);
        }
        parts.section(Section::Sessions, |r| {
            self.load_sessions(r, counts)?;
            if self.rules.has_partitions() { self.load_partitions(r) } else { Ok(()) }
        })?;
        parts.section(Section::Owners, |r| self.owners.load(r, counts))?;
        for owner in self.owners.all() {
            self.books.add_owner(self.identity_of(owner.session, owner.account));
        }
        parts.section(Section::Slots, |r| self.books.load_slots(r, counts))?;
        // The limit may have been higher before.
        self.grow_indexes(Limits { orders_max: self.books.used_slots() as usize, ..self.limits });
        let books = &mut self.books;
        let rules = self.rules;
        let instruments = &self.instruments;
        parts.section(Section::Queues, |r| books.load_queues(r, rules, instruments, counts))?;
        let rows = self.sessions.iter_mut().map(|session| &mut session.finished);
        parts.section(Section::Names, |r| self.ids.load(r, counts, rows))?;
        parts.section(Section::Orders, |r| {
            let books = &self.books;
            self.orders.load(r, counts, books, &mut self.owners, &self.ids)?;
            if !self.rules.has_order_lists() {
                return Ok(());
            }
            self.orders.load_lists(r, books)?;
            self.trailing.load(r, &mut self.orders, &self.owners, books)?;
            self.load_additions(r, counts)
        })?;
        let lives = |slot| self.books.lives(slot);
        parts.section(Section::Expiries, |r| self.expiry.load(r, &mut self.orders, lives))?;
        self.rebuild_quote_index();
        let trades = &mut self.trades;
        let instruments = &self.instruments;
        let last = self.trade_id;
        parts.section(Section::Trades, |r| {
            trades.load(r, self.rules, counts, last)?;
            let fits = trades.agree(|at, price, qty| {
                let i = &instruments[at as usize];
                // It may be from before its tick or lot changed.
                self.rules.allows_tick_and_lot_changes()
                    || i.ticks(price).is_some() && i.lots(qty).is_some()
            });
            let third_parties = self.third_parties.names().len();
            r.check(
                trades.third_parties().all(|number| number as usize <= third_parties),
                "an unknown third party",
            )?;
            r.check(fits, "a trade at an invalid price")
        })?;
        self.rebuild_lookups();
        self.rebuild_symbol_holders();
        (0..self.sessions.len() as u32).for_each(|at| self.find_remote(SessionIndex(at)));
        if self.risk.money().has_rates() {
            self.update_valuations();
        }
        Ok(())
    }

    fn load_venue(&mut self, r: &mut Reader<'_>, counts: &Counts) -> Result<(), SnapshotError> {
        self.venue = Venue {
            day_end_ns: r.u64()?,
            heartbeat_min_s: r.u32()?,
            heartbeat_max_s: r.u32()?,
            dead_man_min_ms: r.u32()?,
            dead_man_max_ms: r.u32()?,
            iceberg_slices_max: if self.rules.limits_iceberg_slices() { r.u32()? } else { 0 },
            work: WorkLimits::NONE,
        };
        self.context = RequestContext::idle(r.u64()?);
        self.counters.exec_id = r.u64()?;
        self.trade_id = r.u64()?;
        self.counters.feed_seq = r.u64()?;
        self.day_ends = r.u64()?;
        if self.rules.schedules_groups() {
            let lines = r.u32()? as usize;
            r.check(lines <= self.schedule_lines_max(), "too many lines in the schedule")?;
            self.timetable.resize(lines, None);
        }
        for line in &mut self.timetable {
            let instruments = counts.instruments.get() as usize;
            *line = if r.flag()? { Some(Line::load(r, instruments)?) } else { None };
        }
        self.load_hours(r)?;
        if self.rules.has_admin_requests() {
            self.admin.load(r, self.rules, counts)
        } else {
            Ok(())
        }
    }
}
