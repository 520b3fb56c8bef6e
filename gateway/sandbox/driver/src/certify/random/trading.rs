//! The events of the random case in which orders trade, change and end.
//!
//! Each one leaves the prices near the middle empty again. None assumes an outcome: a client may
//! add its own conditions to an order, such as post-only.

use crate::certify::capability::Capability;
use crate::certify::random::{GAP_CENTS, RandomCase, SYMBOL, Sent, price};
use crate::market::Order;
use crate::values::Decimal;
use crate::wire::OrderKind;
use admin::command::Command;
use admin::entity::Fields;
use admin::reference::Phase;
use admin::request::SetPhase;
use anyhow::Context;
use sbe_schemas::types::Side;
use sbe_schemas::units::{NS_PER_S, ONE};
use serde_json::Value;

/// The limit of a marketable order, in cents beyond the middle.
pub(super) const LIMIT_CENTS: i64 = 40;
/// Distance of a trigger price from the middle. The maker's orders begin beyond it.
const TRIGGER_CENTS: i64 = 10;

impl RandomCase<'_, '_, '_> {
    pub(super) fn fill_in_parts(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.fill_part(&order)?;
        self.fill_part(&order)?;
        self.confirm()?;
        self.fill_rest(&order)
    }

    /// The position in the case's own instrument must not change.
    pub(super) fn fill_fractions(&mut self) -> anyhow::Result<()> {
        let label = self.next_label();
        self.step(&format!("buy {label} 1.5 BTC-USD 59999.99"))?;
        for _ in 0..2 {
            let quantity = Decimal(self.random.within(1..=70_000) * (ONE / 100_000));
            self.step(&format!("fill {quantity} --order {label}"))?;
        }
        self.confirm()?;
        self.step(&format!("cancel {label}"))
    }

    pub(super) fn take(
        &mut self,
        kind: Option<OrderKind>,
        exceeds_book: bool,
    ) -> anyhow::Result<()> {
        let sign = self.sign();
        let offered = self.offer(sign)?;
        let lots = if exceeds_book { offered + self.random.within(5..=20) } else { offered - 1 };
        // A post-only order is rejected, and some clients send no others.
        self.runner.progress.conduct.tolerates_rejects =
            matches!(kind, None | Some(OrderKind::PostOnly));
        let terms = self.terms(sign, price(sign, LIMIT_CENTS), kind);
        let order = self.send_order(sign, lots, &terms)?;
        self.clear_middle(&order)
    }

    /// The order stays in the book, and may last beyond the end of the day.
    pub(super) fn rest(&mut self, kind: OrderKind) -> anyhow::Result<()> {
        let sign = self.sign();
        let limit = self.resting_price(sign);
        let terms = self.terms(sign, limit, Some(kind));
        let lots = self.random.within(20..=40);
        let order = self.send_order(sign, lots, &terms)?;
        self.fill_part(&order)
    }

    pub(super) fn trigger(&mut self, kind: OrderKind) -> anyhow::Result<()> {
        let sign = self.sign();
        self.print_trade(price(sign, 0))?;
        let terms = self.terms(sign, price(sign, LIMIT_CENTS), Some(kind));
        let lots = self.random.within(20..=60);
        let order = self.send_order(sign, lots, &terms)?;
        self.confirm()?;
        self.offer(sign)?;
        self.print_trade(trigger_price(sign, kind))?;
        self.clear_middle(&order)
    }

    pub(super) fn trade_in_auction(&mut self, kind: Option<OrderKind>) -> anyhow::Result<()> {
        let auction = SetPhase { instrument: SYMBOL.into(), phase: Phase::OpeningAuction };
        self.runner.sandbox.venue.command(Command::Phase(auction))?;
        let sign = self.sign();
        let lots = self.offer(sign)? + self.random.within(5..=20);
        self.runner.progress.conduct.tolerates_rejects = kind.is_none();
        let terms = self.terms(sign, price(sign, LIMIT_CENTS), kind);
        let order = self.send_order(sign, lots, &terms)?;
        self.step(&format!("resume {SYMBOL}"))?;
        self.clear_middle(&order)
    }

    pub(super) fn replace_between_fills(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.fill_part(&order)?;
        for change in [self.random.within(1..=30), -1] {
            let limit = self.resting_price(order.sign);
            self.replace(&order, change, limit)?;
            self.confirm()?;
            self.fill_part(&order)?;
            self.confirm()?;
        }
        self.cancel(&order)
    }

    pub(super) fn replace_to_trade(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.offer(order.sign)?;
        self.runner.progress.conduct.tolerates_rejects = true;
        let change = self.random.within(1..=30);
        self.replace(&order, change, price(order.sign, LIMIT_CENTS))?;
        self.clear_middle(&order)
    }

    /// `step`: the words before the order's label.
    pub(super) fn cancel_after_fill(&mut self, step: &str) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.fill_part(&order)?;
        self.step(&format!("{step} {}", order.label))
    }

    /// Busts a trade of an open order, of a filled one, and of a cancelled one. The first has
    /// another price than the order and its last trade.
    pub(super) fn bust_trades(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.fill_part(&order)?;
        self.replace(&order, 0, price(order.sign, -GAP_CENTS))?;
        self.confirm()?;
        self.fill_part(&order)?;
        self.bust(&order)?;
        self.fill_rest(&order)?;
        self.confirm()?;
        self.bust(&order)?;

        let order = self.open_order()?;
        self.fill_part(&order)?;
        self.cancel(&order)?;
        self.confirm()?;
        self.bust(&order)
    }

    /// Self-trade prevention reduces a resting order, which the venue reports as restated.
    pub(super) fn cross_own_order(&mut self) -> anyhow::Result<()> {
        let comp_id = self.runner.progress.comp_id.clone().unwrap_or_default();
        let session = self.runner.sandbox.venue.get(admin::Kind::Session, &comp_id)?;
        let session = session.context("the venue does not have the client's session")?;
        let mode = &session["self_trade"];
        self.set_self_trade_mode(&comp_id, &"decrement".into())?;
        let sign = self.sign();
        let middle = price(sign, 0).to_string();
        let lots = self.random.within(20..=40);
        let resting = self.send_order(sign, lots, &middle)?;
        self.runner.progress.conduct.tolerates_rejects = true;
        let lots = self.random.within(1..=19);
        let crossing = self.send_order(-sign, lots, &middle)?;
        if self.capabilities.contains(&Capability::Restated) {
            self.confirm()?;
        }
        for order in [resting, crossing] {
            if self.open_lots(&order)? > 0 {
                self.step(&format!("venue-cancel --order {}", order.label))?;
            }
        }
        self.set_self_trade_mode(&comp_id, mode)
    }

    fn set_self_trade_mode(&self, comp_id: &str, mode: &Value) -> anyhow::Result<()> {
        let key = admin::Key::new(admin::Kind::Session, comp_id);
        let fields = Fields::from_iter([("self_trade".into(), mode.clone())]);
        self.runner.sandbox.venue.command(Command::Set(key, fields)).map(drop)
    }

    /// Fills part of an order, after the client's orders that are ahead of it.
    pub(super) fn fill_part(&mut self, order: &Sent) -> anyhow::Result<()> {
        let open = self.open_lots(order)?;
        if open < 4 {
            return Ok(());
        }
        let lots = self.random.within(1..=open / 3);
        self.step(&format!("fill {lots} --order {}", order.label))
    }

    pub(super) fn fill_rest(&mut self, order: &Sent) -> anyhow::Result<()> {
        if self.open_lots(order)? == 0 {
            return Ok(());
        }
        self.step(&format!("fill --order {}", order.label))
    }

    pub(super) fn cancel(&mut self, order: &Sent) -> anyhow::Result<()> {
        if self.open_lots(order)? == 0 {
            return Ok(());
        }
        self.step(&format!("cancel {}", order.label))
    }

    /// Requests `change` more open lots.
    pub(super) fn replace(
        &mut self,
        order: &Sent,
        change: i64,
        limit: Decimal,
    ) -> anyhow::Result<()> {
        let open = self.open_lots(order)?;
        if open == 0 || open + change <= 0 {
            return Ok(());
        }
        let filled = self.runner.traded_by_order(&order.label)?.quantity;
        let total = filled / ONE + open + change;
        self.step(&format!("replace {} {total} {limit}", order.label))
    }

    fn bust(&mut self, order: &Sent) -> anyhow::Result<()> {
        let Some(oldest) = self.runner.traded_by_order(&order.label)?.oldest_trade_id else {
            return Ok(());
        };
        self.step(&format!("bust {oldest}"))?;
        self.confirm()
    }

    /// Has the maker offer three prices to the side `sign`: two better than the limit of a
    /// marketable order, and that limit. Returns the lots.
    fn offer(&mut self, sign: i64) -> anyhow::Result<i64> {
        let levels = [
            (self.random.within(TRIGGER_CENTS + 1..=24), self.random.within(2..=6)),
            (self.random.within(25..=LIMIT_CENTS - 1), self.random.within(7..=12)),
            (LIMIT_CENTS, self.random.within(20..=30)),
        ];
        self.place_quotes(sign, &levels)?;
        Ok(levels.iter().map(|(_, lots)| lots).sum())
    }

    /// Has the maker offer these cents and lots to the side `sign`.
    pub(super) fn place_quotes(&mut self, sign: i64, levels: &[(i64, i64)]) -> anyhow::Result<()> {
        let market = &mut self.runner.sandbox.market;
        let instrument = market.instrument(SYMBOL)?.number;
        let side = if sign > 0 { Side::Sell } else { Side::Buy };
        let quote = |(cents, lots): &(i64, i64)| {
            debug_assert!(cents.abs() <= GAP_CENTS);
            Order { instrument, side, price: price(sign, *cents).0, quantity: lots * ONE }
        };
        market.place_quotes(&levels.iter().map(quote).collect::<Vec<_>>())
    }

    /// Has the maker and the taker trade with each other.
    fn print_trade(&mut self, price: Decimal) -> anyhow::Result<()> {
        let market = &mut self.runner.sandbox.market;
        let instrument = market.instrument(SYMBOL)?.number;
        let bid = Order { instrument, side: Side::Buy, price: price.0, quantity: ONE };
        market.place_quotes(&[bid])?;
        market.take(Order { side: Side::Sell, ..bid })?;
        self.runner.sandbox.settle()
    }

    /// Removes the maker's orders, and what is left of a marketable order of the client.
    pub(super) fn clear_middle(&mut self, order: &Sent) -> anyhow::Result<()> {
        self.runner.sandbox.market.withdraw_quotes()?;
        if self.open_lots(order)? == 0 {
            return Ok(());
        }
        self.confirm()?;
        // A waiting stop or all-or-none order cannot be filled in part.
        let kind = self.runner.progress.orders[&order.label].terms.kind;
        if matches!(kind, None | Some(OrderKind::MarketToLimit | OrderKind::MinQty)) {
            self.fill_part(order)?;
        }
        self.cancel(order)
    }

    /// The end of a `buy` or `sell` instruction.
    fn terms(&mut self, sign: i64, limit: Decimal, kind: Option<OrderKind>) -> String {
        let Some(kind) = kind else { return limit.to_string() };
        let value = match kind {
            _ if kind.replaces_price() => return kind.to_string(),
            OrderKind::Stop | OrderKind::IfTouched => trigger_price(sign, kind).to_string(),
            OrderKind::Trailing => Decimal(price(1, TRIGGER_CENTS).0 - price(1, 0).0).to_string(),
            OrderKind::Gtd => (self.runner.sandbox.venue.now_ns() / NS_PER_S + 7200).to_string(),
            OrderKind::MinQty | OrderKind::Iceberg => self.random.within(2..=5).to_string(),
            _ => return format!("{limit} {kind}"),
        };
        format!("{limit} {kind}={value}")
    }
}

/// The trade price that triggers an order which was entered with the last trade in the middle.
fn trigger_price(sign: i64, kind: OrderKind) -> Decimal {
    price(sign, if kind == OrderKind::IfTouched { -TRIGGER_CENTS } else { TRIGGER_CENTS })
}
