//! The guarantees of docs/rulebook.md §12, checked as a member or a regulator could.
//!
//! The auditor sees requests, settings, reports, the feed, and what the operator's `show` lists. It
//! shares no rule with the engine or the oracle, so it finds faults that both have. `agree.rs` calls it
//! after every command. `market.rs` has its view of an instrument, and `credit.rs` that of the limits.

pub(crate) mod calls;
mod credit;
mod earlier_rules;
mod market;

use crate::oracle::output::Report;
use crate::oracle::setup::SESSIONS;
use crate::oracle::{Command, Output};
use credit::Credit;
use engine::Engine;
use market::{Market, Print, beyond, factor_two};
use sbe_schemas::header::fill_text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult, Conditions, CxlRejReason, OrdRejReason, OrdType, PhaseReason, RestateCause, Side,
};
use std::collections::{BTreeMap, BTreeSet};

const ONE: i128 = 100_000_000;
/// No fee of the random venue is higher.
const FEE_PPM_MAX: i128 = 700;
/// No call has more extensions.
const EXTENSIONS_MAX: u32 = 60;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Guarantee {
    TradeInRange,
    ExecutionWithinLimit,
    ReductionAccepted,
    CoveredOrderAccepted,
    BustedPriceHasNoEffect,
    StopSeesOnlyLaterTrades,
    CallEnds,
    ProtectionKept,
    ReservationWithinCollar,
    UseWithinLimit,
    BetterLimitFilled,
    MarketOrdersByAge,
    MarketOrderWithinFactorTwo,
}

struct OpenOrder {
    report: Report,
    /// Only a StopPx that is fixed, and that waits for a trade.
    stop_px: Option<i64>,
    entered_after_trade: u64,
    /// The price beyond which it must not trade.
    protected_limit: Option<i64>,
    /// The same by the market when it entered continuous trading, or by its StopPx.
    factor_two: Option<i64>,
}

#[derive(Default)]
pub(crate) struct Auditor {
    markets: BTreeMap<u32, Market>,
    orders: BTreeMap<u64, OpenOrder>,
    newest_trade: u64,
    /// What each order has traded since it was entered or replaced in this step.
    traded_on_entry: BTreeMap<u64, i128>,
    /// As it was after the previous command.
    credit: Credit,
    waits_for_operator: bool,
    day_ends: u64,
    broken: BTreeSet<Guarantee>,
}

impl Auditor {
    /// Returns the guarantees that a command's outputs break.
    pub(crate) fn audit(
        &mut self,
        command: &Command,
        outputs: &[Output],
        engine: &Engine,
    ) -> BTreeSet<Guarantee> {
        self.traded_on_entry.clear();
        let day_ends = std::mem::replace(&mut self.day_ends, engine.day_ends());
        if (1..=engine.now()).contains(&day_ends) && engine.active_rules().moves_price_limits() {
            self.markets.values_mut().for_each(Market::on_day_end);
        }
        let mut busted_in = None;
        for (position, output) in outputs.iter().enumerate() {
            match (command, output.clone()) {
                // No timer has changed the book before this order.
                (Command::NewOrder(new), Output::New { report, .. }) if position == 0 => {
                    self.on_output(output);
                    self.on_accepted_order(new, report.order_id);
                }
                (_, Output::AdminAnswer { result: AdminResult::Done, .. }) => {
                    self.on_operator(command)
                }
                (Command::NewOrder(new), Output::Rejected { reason, .. }) => {
                    self.on_rejected_order(new, reason, engine)
                }
                (Command::ReplaceOrder(replace), Output::CancelReject { order_id, reason, .. }) => {
                    self.on_rejected_replace(replace, order_id, reason)
                }
                (_, Output::PublicBust { instrument, trade_id, .. }) => {
                    let market = self.market(instrument);
                    busted_in = market.has_current_band().then_some(instrument);
                    market.prints.retain(|print| print.trade_id != trade_id);
                    market.anchor.take_if(|print| print.trade_id == trade_id);
                    market.anchor_band();
                }
                _ => self.on_output(output),
            }
        }
        if let Some(instrument) = busted_in {
            self.require(
                self.markets[&instrument].has_current_band(),
                Guarantee::BustedPriceHasNoEffect,
            );
        }
        if let Command::Instrument(settings) = command {
            self.on_definition(settings);
        }
        self.audit_credit(command, outputs, engine);
        self.audit_calls(engine);
        std::mem::take(&mut self.broken)
    }

    fn require(&mut self, holds: bool, guarantee: Guarantee) {
        if !holds {
            self.broken.insert(guarantee);
        }
    }

    fn market(&mut self, instrument: u32) -> &mut Market {
        self.markets.get_mut(&instrument).expect("the instrument is defined")
    }

    fn on_definition(&mut self, settings: &j::InstrumentDefine) {
        assert!(self.markets.values().all(|market| market.settings.symbol != settings.symbol));
        self.markets.insert(self.markets.len() as u32 + 1, Market::new(settings));
    }

    fn audit_credit(&mut self, command: &Command, outputs: &[Output], engine: &Engine) {
        let before = std::mem::replace(&mut self.credit, Credit::of(engine));
        if command.session().is_some() {
            self.require(!self.credit.has_risen_above_a_limit(&before), Guarantee::UseWithinLimit);
        }
        if let (Command::NewOrder(new), [Output::New { .. }]) = (command, outputs)
            && new.ord_type == OrdType::Market.into()
            && new.side == Side::Buy.into()
            && let Some(top) = self.markets[&new.instrument.get()].highest_collar()
        {
            let value = i128::from(top) * i128::from(new.order_qty.get());
            self.require(
                self.credit.largest_rise(&before) <= value,
                Guarantee::ReservationWithinCollar,
            );
        }
    }

    fn audit_calls(&mut self, engine: &Engine) {
        for (number, market) in &mut self.markets {
            market.observe(engine, number - 1);
            if self.waits_for_operator {
                market.extensions_elapsed = 0;
            }
            if market.extensions_elapsed > EXTENSIONS_MAX {
                self.broken.insert(Guarantee::CallEnds);
            }
        }
    }

    fn on_accepted_order(&mut self, new: &j::NewOrder, order_id: u64) {
        let market = &self.markets[&new.instrument.get()];
        let order = self.orders.get_mut(&order_id).unwrap();
        if new.ord_type == OrdType::Market.into() && !market.is_for_auction(new) {
            let side = order.report.side;
            let best_opposite = if side == Side::Buy { market.best_offer } else { market.best_bid };
            order.protected_limit = best_opposite.map(|price| market.protected(side, price));
            order.factor_two = market.bound(side);
        }
    }

    fn on_operator(&mut self, command: &Command) {
        match command {
            Command::ReferencePriceSet(set) => {
                let print = Print { trade_id: 0, price: set.price.get(), is_reference: true };
                self.market(set.instrument.get()).prints.push(print);
            }
            Command::AuctionRelease(release) => {
                self.market(release.instrument.get()).released = Some(release.price.get())
            }
            Command::AuctionRules(define) => {
                self.waits_for_operator = define.waits_for_operator.0 == 1
            }
            _ => {}
        }
    }

    fn on_output(&mut self, output: &Output) {
        match *output {
            Output::New { report, stop_px, conditions, .. } => {
                let is_fixed = conditions & (Conditions::TRAILING.0 | Conditions::BY_QUOTE.0) == 0;
                let stop_px = if is_fixed { stop_px } else { None };
                self.orders.insert(
                    report.order_id,
                    OpenOrder {
                        report,
                        stop_px,
                        entered_after_trade: self.newest_trade,
                        protected_limit: None,
                        factor_two: None,
                    },
                );
                self.traded_on_entry.insert(report.order_id, 0);
            }
            Output::Replaced { report, stop_px, .. } => {
                if let Some(order) = self.orders.get_mut(&report.order_id) {
                    // A stop that rests has a Price, which its owner can change.
                    order.factor_two.take_if(|_| report.price.is_some());
                    order.report = report;
                    order.stop_px = order.stop_px.and(stop_px);
                }
                self.traded_on_entry.insert(report.order_id, 0);
            }
            Output::QuoteAck { order_ids, .. } => {
                self.traded_on_entry.extend(order_ids.map(|id| (id, 0)))
            }
            Output::Restated { report, cause, .. } => self.on_restated(report, cause),
            Output::Bust { report, .. } => {
                self.orders.entry(report.order_id).and_modify(|order| order.report = report);
            }
            Output::Trade { report, trade_id, last_px, last_qty, auction, .. } => {
                self.on_trade(
                    report.instrument,
                    Print { trade_id, price: last_px, is_reference: auction },
                );
                self.market(report.instrument).book.on_fill(report.order_id, last_qty);
                let limit = self.orders.get(&report.order_id).and_then(|it| it.protected_limit);
                let is_beyond = limit.is_some_and(|limit| beyond(report.side, last_px, limit));
                self.require(!is_beyond, Guarantee::ProtectionKept);
                let limit = self.orders.get(&report.order_id).and_then(|it| it.factor_two);
                let is_beyond = limit.is_some_and(|limit| beyond(report.side, last_px, limit));
                self.require(!is_beyond, Guarantee::MarketOrderWithinFactorTwo);
                self.on_fill(&report, i128::from(last_px) * i128::from(last_qty));
            }
            Output::Canceled { report, .. } => {
                self.market(report.instrument).book.forget(report.order_id)
            }
            Output::OrderDelete { instrument, order_id, .. } => {
                self.market(instrument).book.forget(order_id)
            }
            Output::AuctionResult { instrument, price, .. } => {
                let broken = price.map(|price| self.market(instrument).book.judge(price));
                self.broken.extend(broken.into_iter().flatten());
                let market = self.market(instrument);
                market.prints.append(&mut market.uncross);
                market.released = None;
            }
            Output::TradingStatus { instrument, phase, reason } => {
                let widens = !self.waits_for_operator;
                let market = self.market(instrument);
                market.phase = phase;
                if reason != PhaseReason::PriceBand {
                    market.steps = 0;
                } else if widens || market.auction_range().is_none() {
                    market.steps += 1;
                }
            }
            Output::PriceBands { instrument, trades, fixed } => {
                self.market(instrument).on_bands(trades, fixed)
            }
            _ => {}
        }
    }

    fn on_trade(&mut self, instrument: u32, print: Print) {
        self.newest_trade = print.trade_id;
        let market = self.market(instrument);
        let range = if print.is_reference { market.auction_range() } else { market.static_band() };
        if print.is_reference {
            market.uncross.push(print);
        } else {
            market.prints.push(print);
            market.anchor_band();
        }
        self.require(
            range.is_none_or(|(low, high)| (low..=high).contains(&print.price)),
            Guarantee::TradeInRange,
        );
    }

    fn on_fill(&mut self, report: &Report, value: i128) {
        let Some(traded) = self.traded_on_entry.get_mut(&report.order_id) else { return };
        *traded += value;
        let is_allowed = self.markets[&report.instrument].allows(*traded);
        self.require(is_allowed, Guarantee::ExecutionWithinLimit);
    }

    fn on_restated(&mut self, report: Report, cause: RestateCause) {
        let Some(order) = self.orders.get_mut(&report.order_id) else { return };
        order.report = report;
        if cause != RestateCause::Triggered {
            return;
        }
        let Some(stop_px) = order.stop_px else { return };
        if matches!(report.ord_type, OrdType::Stop | OrdType::MarketIfTouched) {
            order.factor_two = Some(factor_two(report.side, stop_px));
        }
        let is_stop = matches!(report.ord_type, OrdType::Stop | OrdType::StopLimit);
        let reaches = |price| {
            if is_stop == (report.side == Side::Buy) { price >= stop_px } else { price <= stop_px }
        };
        let prints = &self.markets[&report.instrument].prints;
        let is_reached = prints
            .iter()
            .any(|print| print.trade_id > order.entered_after_trade && reaches(print.price));
        self.require(is_reached, Guarantee::StopSeesOnlyLaterTrades);
    }

    fn on_rejected_order(&mut self, new: &j::NewOrder, reason: OrdRejReason, engine: &Engine) {
        let Some(market) = self.markets.get(&new.instrument.get()) else { return };
        let protected = if new.ord_type == OrdType::Market.into() && market.is_for_auction(new) {
            market.auction_range().map(|(_, high)| high).or(market.highest_collar())
        } else if new.ord_type == OrdType::Stop.into() && !new.conditions.has(Conditions::TRAILING)
        {
            new.stop_px.get().map(|stop_px| market.protected(Side::Buy, stop_px))
        } else {
            new.price.get()
        };
        let (Some(price), Some(Side::Buy)) = (protected, new.side.known()) else { return };
        let value = i128::from(price) * i128::from(new.order_qty.get());
        let is_covered = match reason {
            OrdRejReason::InsufficientBalance => {
                value + value * FEE_PPM_MAX / 1_000_000
                    <= available_quote(engine, new, &market.settings) * ONE
            }
            OrdRejReason::NotionalTooLarge => market.allows(value),
            _ => false,
        };
        self.require(!is_covered, Guarantee::CoveredOrderAccepted);
    }

    fn on_rejected_replace(
        &mut self,
        replace: &j::ReplaceOrder,
        order_id: u64,
        reason: CxlRejReason,
    ) {
        use CxlRejReason::{
            AccountOpenNotional, AccountPosition, FirmOpenNotional, FirmPosition, NotionalTooLarge,
        };
        let Some(OpenOrder { report, .. }) = self.orders.get(&order_id) else { return };
        let is_reduction = matches!(report.ord_type, OrdType::Limit | OrdType::Market)
            && replace.price.get() == report.price
            && replace.order_qty.get() < report.order_qty;
        let is_by_limit = matches!(
            reason,
            NotionalTooLarge
                | AccountOpenNotional
                | FirmOpenNotional
                | AccountPosition
                | FirmPosition
        );
        self.require(!(is_reduction && is_by_limit), Guarantee::ReductionAccepted);
    }
}

/// The figure of a balance report. A request for one would disturb the session's sequence numbers.
fn available_quote(engine: &Engine, new: &j::NewOrder, settings: &j::InstrumentDefine) -> i128 {
    let (default, _, firm) = SESSIONS[new.head.session.get() as usize - 1];
    let name =
        if new.account[0] == 0 { fill_text(default.as_bytes()).unwrap() } else { new.account };
    let account = engine.risk().find_account(firm, &name).unwrap();
    let money = engine.risk().money();
    money.balance(account, money.find_asset(&settings.quote).unwrap()).available()
}
