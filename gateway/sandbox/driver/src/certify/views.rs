//! The steps that ask a client what it knows of an order, its position or a book, and compare that
//! with the venue.

use crate::certify::capability::Capability;
use crate::certify::runner::Runner;
use crate::certify::scenario::{Quantities, values};
use crate::values::Decimal;
use crate::venue::protocol::Traded;
use anyhow::{Context, bail};
use std::collections::BTreeSet;
use std::fmt;
use std::time::{Duration, Instant};

/// Interval at which a query with a wrong response is repeated.
const QUERY_INTERVAL: Duration = Duration::from_millis(20);

/// An instruction to print two values.
#[derive(Clone, Copy)]
pub(super) struct Question<'a> {
    verb: &'static str,
    subject: &'a str,
    names: [&'static str; 2],
    /// Largest difference that counts as equal.
    tolerance: Decimal,
}

impl<'a> Question<'a> {
    pub(super) const fn order(label: &'a str) -> Self {
        Self { verb: "report", subject: label, names: ["filled", "open"], tolerance: Decimal(0) }
    }

    /// Cash may come from a rounded average price, or from floating point.
    pub(super) const fn position(symbol: &'a str) -> Self {
        let tolerance = Decimal(400_000);
        Self { verb: "position", subject: symbol, names: ["quantity", "cash"], tolerance }
    }

    pub(super) const fn book(symbol: &'a str, names: [&'static str; 2]) -> Self {
        Self { verb: "book", subject: symbol, names, tolerance: Decimal(0) }
    }
}

/// The error for a client whose values differ from the venue's.
#[derive(Debug)]
pub(super) struct WrongView {
    names: [&'static str; 2],
    shown: [Decimal; 2],
    right: [Decimal; 2],
    hint: &'static str,
}

impl WrongView {
    /// The client's values minus the venue's.
    pub(super) fn differences(&self) -> [i64; 2] {
        [0, 1].map(|at| self.shown[at].0.saturating_sub(self.right[at].0))
    }
}

impl fmt::Display for WrongView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [first, second] = self.names;
        let [shown, right] =
            [self.shown, self.right].map(|[a, b]| format!("{first}={a} {second}={b}"));
        write!(f, "the client reports {shown}, and the venue has {right}{}", self.hint)
    }
}

impl std::error::Error for WrongView {}

impl Runner<'_, '_> {
    pub(super) fn report(&mut self, label: &str, expected: Quantities) -> anyhow::Result<()> {
        self.query(Question::order(label), |runner| {
            let open = expected.open.map_or_else(|| runner.open_at_venue(label), Ok)?;
            Ok([expected.filled, Some(open)])
        })
    }

    pub(super) fn position(&mut self, symbol: &str, expected: [Decimal; 2]) -> anyhow::Result<()> {
        if self.can_check(Capability::Position)? {
            self.query(Question::position(symbol), |_| Ok(expected.map(Some)))?;
        }
        Ok(())
    }

    /// Whether the client has this capability. Otherwise the verdict names it.
    pub(super) fn can_check(&mut self, capability: Capability) -> anyhow::Result<bool> {
        let has_it = self.client.has(capability)?;
        if !has_it && !self.progress.missing_capabilities.contains(&capability) {
            self.progress.missing_capabilities.push(capability);
        }
        Ok(has_it)
    }

    pub(super) fn traded_by_order(&mut self, label: &str) -> anyhow::Result<Traded> {
        self.traded(self.progress.orders[label].cl_ord_ids.iter().cloned().collect())
    }

    pub(super) fn traded_in(&mut self, symbol: &str) -> anyhow::Result<Traded> {
        let orders = self.progress.orders.values().filter(|order| order.terms.symbol == symbol);
        self.traded(orders.flat_map(|order| order.cl_ord_ids.clone()).collect())
    }

    fn traded(&mut self, cl_ord_ids: BTreeSet<String>) -> anyhow::Result<Traded> {
        let comp_id = self.progress.comp_id.clone().context("no `logon` comes before")?;
        self.sandbox.venue.traded(comp_id, cl_ord_ids)
    }

    /// Polls until the client's values are the expected ones.
    pub(super) fn query(
        &mut self,
        question: Question<'_>,
        mut expected: impl FnMut(&mut Self) -> anyhow::Result<[Option<Decimal>; 2]>,
    ) -> anyhow::Result<()> {
        self.poll_until_right(|runner| runner.ask(question, &mut expected))
    }

    /// Repeats `find_wrong` until it finds nothing. The client may still be reading its messages.
    pub(super) fn poll_until_right(
        &mut self,
        mut find_wrong: impl FnMut(&mut Self) -> anyhow::Result<Option<WrongView>>,
    ) -> anyhow::Result<()> {
        let begun = Instant::now();
        while let Some(view) = find_wrong(self)? {
            if self.client.is_person() || begun.elapsed() >= self.timeout {
                bail!(view);
            }
            self.pause(QUERY_INTERVAL)?;
        }
        Ok(())
    }

    /// Asks once, and returns the client's values unless they are the expected ones.
    pub(super) fn ask(
        &mut self,
        question: Question<'_>,
        expected: impl FnOnce(&mut Self) -> anyhow::Result<[Option<Decimal>; 2]>,
    ) -> anyhow::Result<Option<WrongView>> {
        let shown = self.shown_values(question)?;
        let expected = expected(self)?;
        let right = [0, 1].map(|at| expected[at].unwrap_or(shown[at]));
        let hint = self.progress.conduct.hint();
        let view = WrongView { names: question.names, shown, right, hint };
        let is_too_large = |difference: i64| difference.saturating_abs() > question.tolerance.0;
        Ok(view.differences().into_iter().any(is_too_large).then_some(view))
    }

    /// The client's response to a question. A person who mistypes it is asked again.
    fn shown_values(&mut self, question: Question<'_>) -> anyhow::Result<[Decimal; 2]> {
        let Question { verb, subject, names: [first, second], .. } = question;
        let description = match verb {
            "book" => "the best prices of",
            "position" => "its position in",
            _ => "order",
        };
        let sentence =
            format!("Type what the client shows for {description} {subject}: {first}=N {second}=N");
        let missing = format!("the client has printed no `{verb} {subject} {first}=N {second}=N`");
        loop {
            self.client.instruct(&format!("{verb} {subject}"), &sentence)?;
            let line = self.wait(&missing, |runner| runner.client.response([verb, subject]))?;
            let read = values(&line.split_whitespace().collect::<Vec<_>>(), question.names);
            if read.is_ok() || !self.client.is_person() {
                return read.with_context(|| format!("the client has printed `{}`", line.trim()));
            }
        }
    }

    pub(super) fn open_at_venue(&mut self, label: &str) -> anyhow::Result<Decimal> {
        self.sandbox.settle()?;
        let comp_id = self.progress.comp_id.as_ref().context("no `logon` comes before")?;
        let order_id = self.order_id(label);
        let orders = self.sandbox.open_orders(comp_id)?;
        let name = self.progress.orders[label].cl_ord_ids.first();
        let order =
            orders.iter().find(|it| Some(it.order_id) == order_id || Some(&it.cl_ord_id) == name);
        Ok(order.map_or(Decimal(0), |order| Decimal(order.quantity.0 - order.filled.0)))
    }
}
