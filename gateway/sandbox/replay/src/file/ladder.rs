//! Invents the orders that give a book its recorded price levels.
//!
//! A level that grows gets a new order at its back, and one that shrinks loses its newest orders.
//! Trades take the oldest. So a client's order moves up only through trades, or when nothing is
//! behind it. Next: `reference.rs`, which does the same for a book whose orders are partly known.

use super::row::{Depth, Snapshot};
use crate::findings::Contradiction;
use crate::record::{Action, Detail, Omission, Price, Print, Shown, Side, opposite, rank, row};
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, VecDeque};

pub(super) const SIDES: [Side; 2] = [Side::Buy, Side::Sell];
/// Invented orders have ids above this.
pub(super) const INVENTED_IDS: u64 = 1 << 63;

/// What a row has become, in order.
#[derive(Default)]
pub(super) struct Steps(pub(super) Vec<Step>);

pub(super) struct Step {
    pub(super) action: Action,
    pub(super) detail: Option<Detail>,
    pub(super) ends_event: bool,
}

impl Steps {
    pub(super) fn push(&mut self, action: Action, detail: Option<Detail>) {
        self.0.push(Step { action, detail, ends_event: false });
    }

    pub(super) fn end_event(&mut self) {
        let last = self.0.iter_mut().rfind(|step| !matches!(step.action, Action::Omit(_)));
        last.into_iter().for_each(|step| step.ends_event = true);
    }

    pub(super) fn contradict(&mut self, contradiction: Contradiction) {
        self.push(Action::Omit(Omission::OtherRecord), Some(Detail::Contradiction(contradiction)));
    }
}

#[derive(Default)]
pub(super) struct Level {
    /// Id and quantity, oldest first.
    pub(super) orders: VecDeque<(u64, u64)>,
    pub(super) qty: u64,
    /// It has been out of the file's view, so some of its orders may have ended unseen.
    pub(super) is_doubtful: bool,
}

/// The book of one instrument.
#[derive(Default)]
pub(super) struct Ladder {
    /// By rank, for the bids and the offers.
    pub(super) sides: [BTreeMap<Price, Level>; 2],
    /// Side and price by id.
    pub(super) places: FxHashMap<u64, (Side, Price)>,
    /// [`Depth::horizon`] of the last row of an order book file.
    pub(super) horizons: [Option<Price>; 2],
    invented: u64,
    /// The matching event of the last trade.
    traded_ns: Option<u64>,
}

impl Ladder {
    pub(super) fn clear(&mut self, steps: &mut Steps) {
        *self = Self { invented: self.invented, ..Self::default() };
        steps.push(Action::Clear, None);
    }

    /// Shows the levels. Those beyond them stay as they were last seen.
    pub(super) fn set_depth(&mut self, depth: &Depth, steps: &mut Steps) {
        for side in SIDES {
            for (price, qty) in self.differences(side, depth) {
                self.set_level(side, price, qty, steps);
            }
        }
        steps.end_event();
    }

    /// Removes the levels that a snapshot lacks. The others keep their orders.
    pub(super) fn keep_only(&mut self, snapshot: &Snapshot, steps: &mut Steps) {
        for side in SIDES {
            let prices = self.sides[row(side)].keys().map(|at| rank(side, *at));
            let ended: Vec<Price> = prices.filter(|price| !snapshot.has(side, *price)).collect();
            ended.into_iter().for_each(|price| self.set_level(side, price, 0, steps));
        }
    }

    /// The best price of a side, and its quantity.
    pub(super) fn best(&self, side: Side) -> Option<(Price, u64)> {
        self.sides[row(side)].first_key_value().map(|(at, level)| (rank(side, *at), level.qty))
    }

    /// Whether the levels in a row of this event still lack a trade that was already subtracted.
    pub(super) fn has_traded_in(&self, event_ns: u64) -> bool {
        self.traded_ns == Some(event_ns)
    }

    /// Sets one level. Opposite levels that it reaches have ended: their rows are still to come.
    pub(super) fn update(&mut self, side: Side, price: Price, qty: u64, steps: &mut Steps) {
        if qty > 0 {
            self.remove_levels(
                opposite(side),
                rank(opposite(side), price).saturating_add(1),
                steps,
            );
        }
        self.set_level(side, price, qty, steps);
        steps.end_event();
    }

    /// Trades with the oldest orders at the price. The rest is a trade with a hidden order.
    /// Returns whether it has passed better levels.
    pub(super) fn trade(&mut self, print: Print, event_ns: u64, steps: &mut Steps) -> bool {
        let Print { price, mut qty, .. } = print;
        self.traded_ns = Some(event_ns);
        let reaches = |side: &Side| {
            self.sides[row(*side)]
                .first_key_value()
                .is_some_and(|(best, _)| *best <= rank(*side, price))
        };
        let side =
            print.aggressor.map(opposite).filter(reaches).or(SIDES.into_iter().find(reaches));
        let mut has_passed = false;
        if let Some(side) = side {
            has_passed = self.remove_levels(side, rank(side, price), steps);
            while qty > 0
                && let Some((id, open)) =
                    self.level(side, price).and_then(|it| it.orders.front().copied())
            {
                let traded = qty.min(open);
                self.reduce(id, traded);
                steps.push(
                    Action::Execute { id, price: Some(price), qty: traded, is_cross: false },
                    None,
                );
                qty -= traded;
            }
        }
        steps.end_event();
        if qty > 0 {
            let hidden = Detail::Print(Print { qty, ..print });
            steps.push(Action::Omit(Omission::HiddenTrade), Some(hidden));
        }
        has_passed
    }

    /// The levels within the depth whose quantity is another one there.
    pub(super) fn differences(&self, side: Side, depth: &Depth) -> Vec<(Price, u64)> {
        let listed = depth.levels(side);
        let is_listed = |at: &Price| listed.binary_search_by_key(at, |it| rank(side, it.0)).is_ok();
        let known = self.sides[row(side)].range(..=depth.horizon(side)).map(|(at, _)| *at);
        let ended = known.filter(|at| !is_listed(at)).map(|at| (rank(side, at), 0));
        let changed = listed.iter().filter(|(price, qty)| self.qty(side, *price) != *qty);
        ended.chain(changed.copied()).collect()
    }

    pub(super) fn set_level(&mut self, side: Side, price: Price, qty: u64, steps: &mut Steps) {
        while let Some(level) = self.level(side, price).filter(|level| level.qty > qty)
            && let Some((id, open)) = level.orders.back().copied()
        {
            let excess = open.min(level.qty - qty);
            self.reduce(id, excess);
            steps.push(Action::Reduce { id, qty: excess }, None);
        }
        let missing = qty.saturating_sub(self.qty(side, price));
        if missing > 0 {
            self.invented += 1;
            self.add(INVENTED_IDS + self.invented, Shown { side, price, qty: missing }, steps);
        }
    }

    pub(super) fn level(&self, side: Side, price: Price) -> Option<&Level> {
        self.sides[row(side)].get(&rank(side, price))
    }

    pub(super) fn qty(&self, side: Side, price: Price) -> u64 {
        self.level(side, price).map_or(0, |level| level.qty)
    }

    pub(super) fn add(&mut self, id: u64, shown: Shown, steps: &mut Steps) {
        self.reduce(id, u64::MAX);
        if shown.qty > 0 {
            let level =
                self.sides[row(shown.side)].entry(rank(shown.side, shown.price)).or_default();
            level.orders.push_back((id, shown.qty));
            level.qty += shown.qty;
            self.places.insert(id, (shown.side, shown.price));
        }
        steps.push(Action::Add { id, shown }, None);
    }

    /// Subtracts up to this quantity from an order, if it is in the book.
    pub(super) fn reduce(&mut self, id: u64, qty: u64) {
        let Some((side, price)) = self.places.get(&id).copied() else { return };
        let levels = &mut self.sides[row(side)];
        let level = levels.get_mut(&rank(side, price)).expect("an order has a level");
        // Trades take the first order, and most cancels one of the last.
        let at = match level.orders[0].0 == id {
            true => 0,
            false => level.orders.iter().rposition(|it| it.0 == id).expect("it is in its level"),
        };
        let open = &mut level.orders[at].1;
        level.qty -= qty.min(*open);
        *open = open.saturating_sub(qty);
        if *open == 0 {
            level.orders.remove(at);
            self.places.remove(&id);
        }
        if level.orders.is_empty() {
            levels.remove(&rank(side, price));
        }
    }

    /// Removes the levels with a lower rank. Returns whether there were any.
    fn remove_levels(&mut self, side: Side, below: Price, steps: &mut Steps) -> bool {
        let ranks: Vec<Price> = self.sides[row(side)].range(..below).map(|(at, _)| *at).collect();
        ranks.iter().for_each(|at| self.set_level(side, rank(side, *at), 0, steps));
        !ranks.is_empty()
    }
}
