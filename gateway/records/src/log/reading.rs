//! An engine that reads the copy of the log for one store, and turns it into rows.
//!
//! It begins at a snapshot before the store's position and passes over what the store has already.

use crate::facts::money::{FEES, Ledger, Moment, OUTSIDE, number_of};
use crate::facts::reference::{Known, auction, definition, instrument, operator_action, published};
use crate::facts::tables::POSITIONS;
use crate::facts::{Changes, audit, orders};
use anyhow::{Context, bail};
use engine::log::Tail;
use engine::{Engine, Event, Limits};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::market_data as md;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AdminResult, Boolean, CommandHead};
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use storage::derived::snapshots::{Snapshots, restore};
use storage::journal::{JournalReader, JournalReaders};
use storage::log_stream::follower::{BatchCursor, Progress};
use storage::recovery::limits_of_log;
use sys::RealDisk;
use zerocopy::IntoBytes;

/// A snapshot of a store's engine is due after this many commands or events, but not before this
/// much time has passed: the snapshots that are kept must cover a day.
const SNAPSHOT_COMMANDS: u64 = 1_000_000;
const SNAPSHOT_EVENTS: u64 = 4_000_000;
const SNAPSHOT_NS: u64 = 2 * 3_600_000_000_000;
/// Snapshots that are kept: a store may come back from a backup that is a day old.
const SNAPSHOTS: usize = 13;

/// See the top of this file.
pub struct Reading {
    /// `None` until the first batch of a log that begins at its first command.
    engine: Option<Engine>,
    reader: JournalReader,
    snapshots: Snapshots,
    kept_seq: u64,
    known: Known,
    ledger: Ledger,
    events_since_snapshot: u64,
    /// The store is empty and the log begins later: the state so far comes first.
    opens: bool,
    /// The snapshot that it has begun with, and its place in the log.
    pub begun_from: Option<(PathBuf, Tail)>,
    kept_time: u64,
}

impl Reading {
    /// Begins behind command `position`, which the store has; 0: it is empty. Snapshots are kept in
    /// `own`; `data` is the copy of the log.
    ///
    /// # Errors
    /// The log no longer has what the store lacks, or a file cannot be read.
    pub fn begin(
        (partition, readers): &(u32, JournalReaders),
        (data, own): (&Path, &Path),
        position: u64,
    ) -> anyhow::Result<Self> {
        let snapshots = Snapshots::on(RealDisk, own).keeping(SNAPSHOTS);
        let places = [&snapshots, &Snapshots::on(RealDisk, data)];
        let mut all: Vec<(u64, PathBuf)> = Vec::new();
        for place in places {
            for path in place.list()? {
                if let Ok(tail) = place.position(&path) {
                    all.push((tail.next_seq - 1, path));
                }
            }
        }
        all.sort();
        let has_beginning = readers.has_beginning()?;
        let before = all.iter().rev().find(|(seq, _)| *seq <= position);
        let chosen = match (before, has_beginning) {
            (Some(before), _) => Some(before),
            (None, true) => None,
            (None, false) if position == 0 => Some(all.first().context("the log has no snapshot")?),
            (None, false) => {
                let begins = all.first().map_or(0, |(seq, _)| *seq);
                bail!(
                    "it has everything up to sequence {position}, and the log on this host begins at \
                     {begins}: what is between them is missing. Restore a newer backup, or begin with \
                     an empty one"
                );
            }
        };
        let (engine, tail) = match chosen {
            Some((_, path)) => {
                let (tail, bytes) = snapshots.read(path)?;
                (Some(restore(Limits::default(), &bytes)?), tail)
            }
            None => (None, Tail::genesis(*partition)),
        };
        let opens = position == 0 && engine.is_some();
        Ok(Self {
            engine,
            reader: readers.at(tail),
            snapshots,
            kept_seq: tail.next_seq - 1,
            known: Known::default(),
            ledger: Ledger::default(),
            events_since_snapshot: 0,
            opens,
            begun_from: chosen.map(|(_, path)| (path.clone(), tail)),
            kept_time: tail.time,
        })
    }

    /// The state after the last batch; `None`: there was none.
    pub fn engine(&self) -> Option<&Engine> {
        self.engine.as_ref()
    }

    /// Time of the last batch, nanoseconds since 1970.
    pub fn time(&self) -> u64 {
        self.reader.tail().time
    }

    /// The log before this sequence is needed neither for another start, nor if the store comes back
    /// from a backup of the last day.
    pub fn needed_from(&self) -> u64 {
        let oldest = self.snapshots.list().ok().and_then(|all| all.last().cloned());
        let tail = oldest.and_then(|path| self.snapshots.position(&path).ok());
        tail.map_or(0, |tail| tail.next_seq - 1)
    }

    /// Applies the next batch and adds what it has done, but nothing up to command `position`.
    /// Returns its last command; `None`: there is no batch yet.
    ///
    /// # Errors
    /// The log cannot be read.
    pub fn next(&mut self, to: &mut Changes, position: u64) -> anyhow::Result<Option<u64>> {
        self.next_in_chunks(to, position, |_, _| {})
    }

    /// The same, but `on_chunk` may remove rows after each chunk of events, to bound memory.
    pub(crate) fn next_in_chunks(
        &mut self,
        to: &mut Changes,
        position: u64,
        mut on_chunk: impl FnMut(&mut Changes, &Engine),
    ) -> anyhow::Result<Option<u64>> {
        if std::mem::take(&mut self.opens) {
            self.open(to, &mut on_chunk);
        }
        let Some(batch) = self.reader.next_batch()? else { return Ok(None) };
        let limits = || limits_of_log(&batch, 0);
        let engine = self.engine.get_or_insert_with(|| Engine::new(limits()));
        let mut rows = Rows {
            to,
            ledger: &mut self.ledger,
            position,
            transfer: None,
            adjusted: None,
            is_repeated: false,
            auctions: HashSet::new(),
        };

        let mut cursor = BatchCursor::begin(engine, &batch);
        while let Some(progress) = cursor.advance(engine) {
            match progress {
                Progress::Begin(_, command) => rows.begin_command(engine, command),
                Progress::Events(events) => {
                    self.events_since_snapshot += events.len() as u64;
                    rows.take(engine, events);
                    on_chunk(rows.to, engine);
                }
                Progress::End(seq, _) if seq <= position => {}
                Progress::End(seq, command) => {
                    rows.end_command(engine, Moment { seq, time: engine.now() }, command);
                }
            }
        }
        let last = batch.end_seq() - 1;
        if to.wants.batches && last > position {
            to.batches.extend(batch.header.as_bytes());
            to.batches.extend(batch.bytes);
        }
        if last > position {
            self.known.add_new(to, engine, on_chunk);
        }
        Ok(Some(last))
    }

    /// Keeps the state if that is due. The store must have everything up to here.
    ///
    /// # Errors
    /// The snapshot cannot be written.
    pub fn keep(&mut self) -> anyhow::Result<()> {
        let Some(engine) = &self.engine else { return Ok(()) };
        let is_due = engine.seq() >= self.kept_seq + SNAPSHOT_COMMANDS
            || self.events_since_snapshot >= SNAPSHOT_EVENTS;
        if !is_due || self.reader.tail().time < self.kept_time + SNAPSHOT_NS {
            return Ok(());
        }
        self.snapshots.write(self.reader.tail(), None, engine)?;
        (self.kept_seq, self.kept_time) = (engine.seq(), self.reader.tail().time);
        self.events_since_snapshot = 0;
        Ok(())
    }

    /// The state that a log begins with which has no beginning.
    fn open(&mut self, to: &mut Changes, mut on_chunk: impl FnMut(&mut Changes, &Engine)) {
        let Some(engine) = &self.engine else { return };
        let at = Moment { seq: engine.seq(), time: engine.now() };
        let (risk, money) = (engine.risk(), engine.risk().money());
        for asset in 0..money.assets_len() {
            let name = money.full_name(asset);
            self.ledger.opening(to, at, (FEES, &name), money.fees(asset));
            self.ledger.opening(to, at, (OUTSIDE, &name), -money.deposited(asset));
        }
        for account in 0..risk.accounts().count() {
            let number = i64::from(account) + 1;
            for (asset, balance) in money.balances_of(account) {
                self.ledger.opening(to, at, (number, &money.full_name(asset)), balance.total);
            }
            for (instrument, position) in risk.positions_from(account, 0) {
                add_position(to, engine, (account, instrument), position.net);
            }
            on_chunk(to, engine);
        }
        orders::open(to, at, engine);
        for request in
            engine.admin().requests.after(0).filter(|r| r.result != AdminResult::InProgress)
        {
            audit::request(to, request);
            on_chunk(to, engine);
        }
    }
}

fn add_position(to: &mut Changes, engine: &Engine, (account, instrument): (u32, u32), lots: i64) {
    if lots != 0 {
        let quantity = engine.instruments()[instrument as usize].amount(lots).mantissa();
        to.add(&POSITIONS, vec![(account + 1).into(), (instrument + 1).into(), quantity.into()]);
    }
}

fn deposited(engine: &Engine, asset: &[u8; 8]) -> i128 {
    let money = engine.risk().money();
    money.find_asset(asset).map_or(0, |asset| money.deposited(asset))
}

fn head_of(command: &[u8]) -> Option<&CommandHead> {
    engine::command::head(command)
}

fn is_of_operator(command: &[u8]) -> bool {
    let by_log = [
        j::Tick::TEMPLATE_ID,
        j::TermStarted::TEMPLATE_ID,
        j::TermReady::TEMPLATE_ID,
        j::RulesBegin::TEMPLATE_ID,
        j::HostChange::TEMPLATE_ID,
        j::SessionWindow::TEMPLATE_ID,
        j::DayEndSet::TEMPLATE_ID,
        j::AdminRequest::TEMPLATE_ID,
        j::AdminData::TEMPLATE_ID,
        j::AdminCommit::TEMPLATE_ID,
    ];
    head_of(command).is_some_and(|head| head.session.get() == 0)
        && !by_log.contains(&template_of(command))
}

fn template_of(command: &[u8]) -> u16 {
    sbe_schemas::header::header(command).map_or(0, |header| header.template_id.get())
}

/// Turns events into rows.
struct Rows<'a> {
    to: &'a mut Changes,
    ledger: &'a mut Ledger,
    position: u64,
    /// The transfer being applied, and the deposits of its asset before it.
    transfer: Option<(j::Transfer, i128)>,
    /// Account and instrument of the position being adjusted, and its lots before.
    adjusted: Option<((u32, u32), i64)>,
    /// The command being applied is a retry, or was skipped.
    is_repeated: bool,
    /// Sequence and instrument of the batch's auctions: the key of their table.
    auctions: HashSet<(u64, u32)>,
}

impl Rows<'_> {
    fn begin_command(&mut self, engine: &Engine, command: &[u8]) {
        self.is_repeated = false;
        let transfer = j::Transfer::read(command).ok();
        self.transfer = transfer.map(|m| (m, deposited(engine, &m.asset)));
        let adjust = j::PositionAdjust::read(command).ok();
        let adjusted = adjust.and_then(|m| engine.check_position_adjust(&m).ok());
        self.adjusted = adjusted
            .map(|(account, at, _)| ((account, at.0), engine.risk().position(account, at.0)));
    }

    fn end_command(&mut self, engine: &Engine, at: Moment, command: &[u8]) {
        if let Some((transfer, before)) = self.transfer
            && let Some(account) = number_of(engine, transfer.firm.get(), &transfer.account)
        {
            let amount = deposited(engine, &transfer.asset) - before;
            let asset = engine.risk().money().name_for(&transfer.asset);
            self.ledger.transfer(self.to, at, (account, asset), amount);
        }
        if let Some((of, before)) = self.adjusted {
            add_position(self.to, engine, of, engine.risk().position(of.0, of.1) - before);
        }
        if is_of_operator(command) && !self.is_repeated {
            operator_action(self.to, at, command);
            definition(self.to, engine, command);
            if let Ok(post) = j::LedgerPost::read(command) {
                self.ledger.post(self.to, at, engine, &post);
            }
        }
    }

    fn take(&mut self, engine: &Engine, events: &[Event]) {
        for event in events {
            let at = Moment { seq: event.head.seq.get(), time: event.head.time.get() };
            if at.seq <= self.position {
                continue;
            }
            orders::add(self.to, at, engine, event);
            self.to.instruments.extend(published(event));
            if self.to.wants.events && !is_span_marker(event) {
                self.to.events.push(*event);
            }
            if let Some(m) = event.get::<oe::ExecutionReportTrade>() {
                if m.copy_of.get() == 0 {
                    self.ledger.fill(self.to, at, engine, (m, event.head.flags));
                }
            } else if let Some(m) = event.get::<oe::ExecutionReportTradeBust>() {
                if m.copy_of.get() == 0 {
                    self.ledger.bust(self.to, at, engine, (m, event.head.flags));
                }
            } else if let Some(m) = event.get::<md::AuctionResult>() {
                // Overdue phase changes can uncross a book twice in a row; the second finds nothing.
                if self.auctions.insert((at.seq, m.instrument.get())) || m.qty.get() != 0 {
                    auction(self.to, at, m);
                }
            } else if let Some(m) = event.get::<md::TradingStatus>() {
                instrument(self.to, engine, m.instrument.get());
            } else if let Some(m) = event.get::<j::AdminAnswer>() {
                self.is_repeated = matches!(
                    m.result.known(),
                    Some(AdminResult::Skipped | AdminResult::AlreadyBooked)
                );
            } else if let Some(m) = event.get::<j::AdminFinished>()
                && m.repeated.known() == Some(Boolean::False)
                && let Some(request) = engine.admin().requests.at(m.seq.get())
            {
                audit::request(self.to, request);
            }
        }
    }
}

/// These events have a meaning only in the order of the log, which a partitioned topic loses.
fn is_span_marker(event: &Event) -> bool {
    event.get::<j::Postponed>().is_some()
        || event.get::<j::Resumed>().is_some()
        || event.get::<j::Completed>().is_some()
}
