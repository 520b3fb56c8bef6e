//! Applies a batch to an engine, and turns its commands and events into rows.

use crate::facts::collected::{Collected, TypedRows};
use crate::facts::lists::NewLists;
use crate::facts::money::{Ledger, Moment, change_position, number_of};
use crate::facts::orders::Terms;
use crate::facts::reference::{definition, exact_auction, finished_action, instrument, published};
use crate::facts::tables::FormerSymbol;
use crate::facts::{Changes, annotations, audit, days, orders, state, text_of};
use engine::log::{BatchRef, annotation};
use engine::state::partitions::debits::{ExecutedDebit, executed_debit, has_postponed_debit};
use engine::state::partitions::handovers::{PositionMove, moved_positions};
use engine::{Engine, Event};
use sbe_schemas::Amount;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::market_data as md;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AdminResult, Boolean};
use std::collections::HashSet;
use storage::log_stream::follower::{BatchCursor, Progress};

/// `on_chunk` may remove rows after each chunk of events, to bound memory.
pub(crate) fn apply(
    engine: &mut Engine,
    batch: &BatchRef<'_>,
    to: &mut Collected,
    mut on_chunk: impl FnMut(&mut Collected, &Engine),
) {
    let closing = days::before_batch(&mut to.changes, engine, batch.header.time.get());
    let mut rows = BatchRows::default();
    let mut cursor = BatchCursor::begin(engine, batch);
    while let Some(progress) = cursor.advance(engine) {
        match progress {
            Progress::Begin(seq, command) => {
                rows.lists.begin_command(seq, command);
                rows.begin_command(engine, command);
            }
            Progress::Events(events) => {
                events.iter().for_each(|event| rows.on_event(to, engine, event));
                on_chunk(to, engine);
            }
            Progress::End(seq, command) => {
                let at = Moment { seq, time: engine.now() };
                rows.end_command(&mut to.changes, engine, at, command);
            }
        }
    }
    if let Some(day) = closing {
        day.after_batch(&mut to.changes, engine);
    }
}

/// What must be remembered within a batch.
#[derive(Default)]
struct BatchRows {
    ledger: Ledger,
    lists: NewLists,
    /// The transfer being applied, and the deposits of its asset before it.
    transfer: Option<(j::Transfer, i128)>,
    /// The asset being renamed, and its name before.
    renamed: Option<(u32, [u8; 24])>,
    /// The instrument being renamed or archived, and its symbol before.
    symbol: Option<(u32, String)>,
    /// Account and instrument of the position being adjusted, and its lots before.
    adjusted: Option<((u32, u32), i64)>,
    /// Of the command being applied.
    result: Option<AdminResult>,
    /// Sequence and instrument of the batch's auctions: the key of their table.
    auctions: HashSet<(u64, u32)>,
    /// The quantity of the auction whose result comes next.
    auction_total: Option<i128>,
    /// That of the report that comes next.
    annotation: Option<j::Annotation>,
}

impl BatchRows {
    fn begin_command(&mut self, engine: &Engine, command: &[u8]) {
        self.result = None;
        let set =
            j::BalanceSet::read(command).map(|j::BalanceSet { account, firm, asset, .. }| {
                j::Transfer { account, firm, asset, ..Message::ZERO }
            });
        let transfer = j::Transfer::read(command).or(set).ok();
        let money = engine.risk().money();
        let renamed = j::AssetRename::read(command).ok().and_then(|it| money.find_asset(&it.asset));
        self.renamed = renamed.map(|asset| (asset, money.full_name(asset)));
        self.transfer = transfer.map(|m| (m, deposited(engine, &m.asset)));
        let number = j::InstrumentRename::read(command).map(|it| it.instrument.get());
        let number =
            number.or_else(|_| j::InstrumentArchive::read(command).map(|it| it.instrument.get()));
        self.symbol = number.ok().and_then(|number| Some((number, symbol_of(engine, number)?)));
        let adjust = j::PositionAdjust::read(command).ok();
        let adjusted = adjust.and_then(|m| engine.check_position_adjust(&m).ok());
        self.adjusted = adjusted
            .map(|(account, at, _)| ((account, at.0), engine.risk().position(account, at.0)));
    }

    fn end_command(&mut self, to: &mut Changes, engine: &Engine, at: Moment, command: &[u8]) {
        if let Some((transfer, before)) = self.transfer
            && let Some(account) = number_of(engine, transfer.firm.get(), &transfer.account)
        {
            let amount = deposited(engine, &transfer.asset) - before;
            let asset = engine.risk().money().name_for(&transfer.asset);
            self.ledger.transfer(to, at, (account, asset), amount);
        }
        if let Some((asset, former)) = self.renamed {
            self.ledger.rename(to, at, engine, asset, &former);
        }
        if let Some((instrument, symbol)) = self.symbol.take()
            && symbol_of(engine, instrument).as_ref() != Some(&symbol)
        {
            to.push(FormerSymbol { instrument, seq: at.seq, until_ns: at.time, symbol });
        }
        if let Some(((account, instrument), before)) = self.adjusted {
            let lots = engine.risk().position(account, instrument) - before;
            change_position(
                to,
                at,
                i64::from(account) + 1,
                instrument + 1,
                state::quantity(engine, instrument, lots),
                "adjustment",
            );
        }
        for PositionMove { account, instrument, lots } in moved_positions(engine).iter().copied() {
            let quantity = state::quantity(engine, instrument, lots);
            change_position(to, at, i64::from(account) + 1, instrument + 1, quantity, "move");
        }
        self.ledger.transit(to, at, engine, command);
        let is_repeated =
            matches!(self.result, Some(AdminResult::Skipped | AdminResult::AlreadyBooked));
        if let Some(debit) = executed_debit(engine) {
            self.add_debit(to, engine, at, debit);
        } else if is_of_operator(command) && !is_repeated && !has_postponed_debit(engine) {
            finished_action(to, at, command, self.result);
            definition(to, engine, command);
            if let Ok(post) = j::LedgerPost::read(command) {
                self.ledger.post(to, at, engine, &post);
            } else if let Ok(reverse) = j::LedgerReverse::read(command) {
                self.ledger.reverse(to, at, engine, &reverse);
            }
        }
    }

    /// Adds the rows of a debit that has waited for its funds, under the sequence at which it ran.
    fn add_debit(&mut self, to: &mut Changes, engine: &Engine, at: Moment, debit: &ExecutedDebit) {
        let ExecutedDebit { command, result, changes, .. } = debit;
        if *result != AdminResult::AlreadyBooked {
            finished_action(to, at, command, Some(*result));
        }
        if let Ok(post) = j::LedgerPost::read(command) {
            self.ledger.post(to, at, engine, &post);
        } else if let Ok(transfer) = j::Transfer::read(command) {
            let asset = engine.risk().money().name_for(&transfer.asset);
            for (key, amount) in changes {
                self.ledger.transfer(to, at, (i64::from(key.account) + 1, asset), *amount);
            }
        } else {
            self.ledger.transit(to, at, engine, command);
        }
    }

    /// Adds a report to the owner of an order, with its fill.
    fn on_report(&mut self, to: &mut Collected, at: Moment, engine: &Engine, event: &Event) {
        let Some(report) = orders::report(at, engine, event) else { return };
        if let Some(annotation) = &self.annotation {
            to.changes.push(annotations::row(&report, annotation));
        }
        let terms = Terms::of_report(engine, event, &mut self.lists);
        let trade = event.get::<oe::ExecutionReportTrade>().map(|m| (m, event.head.flags));
        let Collected { changes, typed } = to;
        match typed {
            Some(TypedRows::Compact(compact)) => {
                let fill = trade.and_then(|(m, flags)| {
                    self.ledger.compact_fill(changes, compact, at, engine, m, flags)
                });
                return compact.add_report(&report, &terms, fill);
            }
            Some(TypedRows::Plain(plain)) => plain.add_report(&report, &terms),
            None => orders::add_rows(changes, &report, &terms),
        }
        trade.into_iter().for_each(|it| self.ledger.fill(changes, at, engine, it));
    }

    fn on_event(&mut self, to: &mut Collected, engine: &Engine, event: &Event) {
        let at = Moment { seq: event.head.seq.get(), time: event.head.time.get() };
        self.lists.on_event(event);
        self.on_report(to, at, engine, event);
        self.annotation = event.get().map(|details| annotation::unpack(details).1);
        let to = &mut to.changes;
        to.instruments.extend(published(event));
        if to.wants.events && !is_span_marker(event) {
            to.events.push(*event);
        }
        if let Some(m) = event.get::<oe::ExecutionReportTradeBust>() {
            if m.copy_of.get() == 0 {
                self.ledger.bust(to, at, engine, (m, event.head.flags));
            }
        } else if let Some(m) = event.get::<md::AuctionTotals>() {
            self.auction_total = Some(Amount::from(m.qty).mantissa());
        } else if let Some(m) = event.get::<md::AuctionResult>() {
            // Overdue phase changes can uncross a book twice in a row; the second finds nothing.
            if self.auctions.insert((at.seq, m.instrument.get())) || m.qty.get() != 0 {
                exact_auction(to, at, m, self.auction_total.take());
            }
        } else if let Some(m) = event.get::<md::TradingStatus>() {
            instrument(to, engine, m.instrument.get());
        } else if let Some(m) = event.get::<j::AdminAnswer>() {
            self.result = m.result.known();
        } else if let Some(m) = event.get::<j::AdminFinished>()
            && m.repeated.known() == Some(Boolean::False)
            && let Some(request) = engine.admin().requests.at(m.seq.get())
        {
            audit::request(to, request);
        }
    }
}

fn symbol_of(engine: &Engine, number: u32) -> Option<String> {
    Some(text_of(&engine.instruments().get(number.checked_sub(1)? as usize)?.symbol))
}

fn deposited(engine: &Engine, asset: &[u8; 8]) -> i128 {
    let money = engine.risk().money();
    money.find_asset(asset).map_or(0, |asset| money.deposited(asset))
}

fn is_of_operator(command: &[u8]) -> bool {
    let by_log = [
        j::Tick::TEMPLATE_ID,
        j::TermStarted::TEMPLATE_ID,
        j::TermReady::TEMPLATE_ID,
        j::RulesBegin::TEMPLATE_ID,
        j::HostChange::TEMPLATE_ID,
        j::LinkState::TEMPLATE_ID,
        j::LinkPeer::TEMPLATE_ID,
        j::TimersHold::TEMPLATE_ID,
        j::IdsSkip::TEMPLATE_ID,
        j::RecoverySet::TEMPLATE_ID,
        j::LinkCredit::TEMPLATE_ID,
        j::LinkFunds::TEMPLATE_ID,
        j::FundsRecall::TEMPLATE_ID,
        j::LinkAsk::TEMPLATE_ID,
        j::LinkCensus::TEMPLATE_ID,
        j::LinkFetch::TEMPLATE_ID,
        j::LinkRefund::TEMPLATE_ID,
        j::LinkHalt::TEMPLATE_ID,
        j::LinkRecap::TEMPLATE_ID,
        j::LinkStall::TEMPLATE_ID,
        j::LinkDebt::TEMPLATE_ID,
        j::LinkVolume::TEMPLATE_ID,
        j::LinkEpoch::TEMPLATE_ID,
        j::LinkPosition::TEMPLATE_ID,
        j::LinkHandover::TEMPLATE_ID,
        j::LinkReports::TEMPLATE_ID,
        j::ReferenceClaim::TEMPLATE_ID,
        j::SessionWindow::TEMPLATE_ID,
        j::DayEndSet::TEMPLATE_ID,
        j::AdminRequest::TEMPLATE_ID,
        j::AdminData::TEMPLATE_ID,
        j::AdminCommit::TEMPLATE_ID,
    ];
    let template = sbe_schemas::header::header(command).map_or(0, |it| it.template_id.get());
    engine::log::command::head(command).is_some_and(|head| head.session.get() == 0)
        && !by_log.contains(&template)
}

/// These events have a meaning only in the order of the log, which a partitioned topic loses.
fn is_span_marker(event: &Event) -> bool {
    event.get::<j::Postponed>().is_some()
        || event.get::<j::Resumed>().is_some()
        || event.get::<j::Completed>().is_some()
}
