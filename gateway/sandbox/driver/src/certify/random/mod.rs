//! The random case: plays every event once, in an order and with values that a seed decides.
//!
//! It has no expected values of its own. After each event the client's view must equal the
//! venue's. `events.rs` has the list, `trading.rs`, `faults.rs` and `interruptions.rs` play it, and
//! `explanation.rs` names the report at which a client went wrong.

mod events;
mod explanation;
mod faults;
mod interruptions;
mod trading;

use crate::certify::capability::{Capability, NotRun};
use crate::certify::runner::Runner;
use crate::certify::scenario::{Step, action};
use crate::certify::views::{Question, WrongView};
use crate::market::Random;
use crate::values::Decimal;
use anyhow::{Context, ensure};
use explanation::{Reports, Subject};
use sbe_schemas::units::ONE;
use std::collections::BTreeSet;

const SYMBOL: &str = "ACME";
/// Prices are in cents. Between events, no order is within [`GAP_CENTS`] of this one.
const MIDDLE_CENTS: i64 = 10_000;
const GAP_CENTS: i64 = 50;
/// Distance of the marker's price from the middle.
const MARKER_CENTS: i64 = 200;
const CENT: i64 = ONE / 100;

/// An order of the client.
#[derive(Clone)]
struct Sent {
    label: String,
    /// 1 for a buy, -1 for a sale.
    sign: i64,
}

struct RandomCase<'r, 'a, 'b> {
    runner: &'r mut Runner<'a, 'b>,
    random: Random,
    reports: Reports,
    capabilities: BTreeSet<Capability>,
    /// Labels of the orders that were sent since the last confirmation.
    unconfirmed_orders: Vec<String>,
    /// The order that each confirmation changes. It is far from the others.
    marker: Option<Sent>,
    /// What the client was last asked about; `None`: its last view was right.
    subject: Option<Subject>,
}

pub(super) fn run(runner: &mut Runner<'_, '_>) -> anyhow::Result<()> {
    ensure!(!runner.client.is_person(), NotRun("it needs a program to instruct".into()));
    ensure!(runner.progress.comp_id.is_some(), "no `logon` comes before");
    let mut capabilities = BTreeSet::new();
    let used = Capability::all()
        .filter(|it| ![Capability::Restart, Capability::Silence, Capability::Sizes].contains(it));
    for capability in used {
        if runner.client.has(capability)? {
            capabilities.insert(capability);
        } else {
            runner.progress.missing_capabilities.push(capability);
        }
    }
    let seed = runner.seed;
    let mut case = RandomCase {
        runner,
        random: Random::new([seed]),
        reports: Reports::default(),
        capabilities,
        unconfirmed_orders: Vec::new(),
        marker: None,
        subject: None,
    };
    let Err(error) = case.play_events() else { return Ok(()) };
    case.read_reports();
    let difference = error.downcast_ref::<WrongView>().map(WrongView::differences);
    let report = case.reports.first_wrong_report(case.subject.as_ref().zip(difference));
    let report = report.map(|text| format!(", first wrong report [{text}]")).unwrap_or_default();
    Err(error.context(format!("seed {seed}{report}")))
}

impl RandomCase<'_, '_, '_> {
    fn play_events(&mut self) -> anyhow::Result<()> {
        for event in events::sequence(&mut self.random, &self.capabilities) {
            self.play(event).and_then(|()| self.confirm()).with_context(|| event.to_string())?;
            self.runner.progress.conduct.tolerates_rejects = false;
        }
        let labels: Vec<String> = self.runner.progress.orders.keys().cloned().collect();
        labels.iter().try_for_each(|label| self.check_order(label))?;
        self.check_position()
    }

    /// Runs a line as a scenario would have it.
    fn step(&mut self, line: &str) -> anyhow::Result<()> {
        let action = action(&line.split(' ').collect::<Vec<_>>())?;
        let step = Step { line: 0, text: line.into(), action };
        self.runner.run_step(&step, false).with_context(|| format!("`{line}`"))
    }

    /// Compares the client's view with the venue's, wherever a report or a request has changed it.
    fn confirm(&mut self) -> anyhow::Result<()> {
        let marker = self.change_marker()?;
        self.read_reports();
        let mut labels = self.reports.unconfirmed_labels();
        labels.append(&mut self.unconfirmed_orders);
        let mut seen = BTreeSet::from([marker.label.clone()]);
        labels.retain(|label| seen.insert(label.clone()));
        // The first round names the order at which a client has stopped. The second one finds a
        // report that the client has applied although it changes nothing.
        for label in labels.iter().chain([&marker.label]).chain(&labels) {
            self.check_order(label)?;
        }
        self.check_position()?;
        self.reports.confirm_reports();
        Ok(())
    }

    /// Causes one more report. It reveals a gap, and a client that knows it has read all others.
    /// It is usually a replace, because an adapter may have room for only 64 orders.
    fn change_marker(&mut self) -> anyhow::Result<Sent> {
        let limit = price(1, -MARKER_CENTS);
        if let Some(marker) = self.marker.clone()
            && self.open_lots(&marker)? > 0
        {
            self.replace(&marker, 1, limit)?;
            return Ok(marker);
        }
        let marker = self.send_order(1, 1, &limit.to_string())?;
        self.marker = Some(marker.clone());
        Ok(marker)
    }

    fn check_order(&mut self, label: &str) -> anyhow::Result<()> {
        self.subject = Some(Subject::Order(label.into()));
        let checked = self.runner.query(Question::order(label), |runner| {
            let open = runner.open_at_venue(label)?;
            Ok([Some(Decimal(runner.traded_by_order(label)?.quantity)), Some(open)])
        });
        checked.with_context(|| format!("order {label}"))?;
        self.subject = None;
        Ok(())
    }

    fn check_position(&mut self) -> anyhow::Result<()> {
        if self.capabilities.contains(&Capability::Position) {
            self.subject = Some(Subject::Position);
            let traded = self.runner.traded_in(SYMBOL)?;
            let totals = [traded.position, traded.cash].map(|sum| Some(Decimal(sum)));
            self.runner.query(Question::position(SYMBOL), |_| Ok(totals)).context("position")?;
            self.subject = None;
        }
        Ok(())
    }

    fn read_reports(&mut self) {
        self.reports.read(self.runner.transcript(), &self.runner.progress.orders);
    }

    fn next_label(&mut self) -> String {
        let label = format!("R{}", self.runner.progress.orders.len() + 1);
        self.unconfirmed_orders.push(label.clone());
        label
    }

    /// `terms`: the price, with an order kind if any.
    fn send_order(&mut self, sign: i64, lots: i64, terms: &str) -> anyhow::Result<Sent> {
        let label = self.next_label();
        let side = if sign > 0 { "buy" } else { "sell" };
        self.step(&format!("{side} {label} {lots} {SYMBOL} {terms}"))?;
        Ok(Sent { label, sign })
    }

    fn send_resting_order(&mut self) -> anyhow::Result<Sent> {
        let sign = self.sign();
        let lots = self.random.within(20..=90);
        let price = self.resting_price(sign);
        self.send_order(sign, lots, &price.to_string())
    }

    /// An open order whose report the client has read.
    fn open_order(&mut self) -> anyhow::Result<Sent> {
        let order = self.send_resting_order()?;
        self.check_order(&order.label)?;
        Ok(order)
    }

    fn open_lots(&mut self, order: &Sent) -> anyhow::Result<i64> {
        Ok(self.runner.open_at_venue(&order.label)?.0 / ONE)
    }

    fn sign(&mut self) -> i64 {
        2 * self.random.within(0..=1) - 1
    }

    fn resting_price(&mut self, sign: i64) -> Decimal {
        price(sign, -GAP_CENTS - self.random.within(1..=50))
    }
}

/// The price that is this many cents more aggressive than the middle, for the side `sign`.
const fn price(sign: i64, cents: i64) -> Decimal {
    Decimal((MIDDLE_CENTS + sign * cents) * CENT)
}
