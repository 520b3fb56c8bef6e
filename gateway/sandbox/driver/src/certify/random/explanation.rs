//! Finds the report that explains a client's wrong view. What is right comes from the venue alone.

use crate::certify::random::SYMBOL;
use crate::certify::runner::Order;
use crate::controls::Direction;
use crate::proxy::transcript::Transcript;
use crate::wire::{Kind, Message};
use sbe_schemas::units::ONE;
use std::collections::BTreeMap;

/// What a client can be asked about.
#[derive(Clone, Debug)]
pub(super) enum Subject {
    /// By label.
    Order(String),
    Position,
}

/// What a report adds, in units of 10^-8.
#[derive(Clone, Copy, Debug, Default)]
struct Effect {
    filled: i64,
    position: i64,
    cash: i64,
}

#[derive(Debug)]
struct Report {
    kind: Kind,
    /// `None`: it names no order.
    label: Option<String>,
    seq: Option<u64>,
    effect: Effect,
    text: String,
}

impl Report {
    /// The change of an order's filled quantity, or of position and cash.
    fn effect_on(&self, subject: &Subject) -> [i64; 2] {
        match subject {
            Subject::Position => [self.effect.position, self.effect.cash],
            Subject::Order(label) if self.label.as_ref() == Some(label) => [self.effect.filled, 0],
            Subject::Order(_) => [0, 0],
        }
    }

    fn concerns(&self, subject: &Subject) -> bool {
        match (subject, &self.label) {
            (Subject::Order(asked), Some(named)) => asked == named,
            _ => true,
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Reports {
    /// Each report once, in the venue's order.
    all: Vec<Report>,
    /// Number of reports after which the client's view was right.
    confirmed: usize,
    /// The last entry of the transcript that was read.
    entry_number: u64,
}

impl Reports {
    pub(super) fn read(&mut self, transcript: &Transcript, orders: &BTreeMap<String, Order>) {
        for entry in transcript.after(self.entry_number) {
            self.entry_number = entry.number;
            let message = &entry.message;
            let is_report = message.kind.is_application() || message.kind == Kind::SessionReject;
            if entry.direction == Direction::ToClient && is_report {
                let name = message.cl_ord_id.as_ref();
                let order = (orders.iter())
                    .find(|(_, order)| name.is_some_and(|name| order.cl_ord_ids.contains(name)));
                self.add(message, order.map(|(label, order)| (&label[..], sign_of(order))));
            }
        }
    }

    /// `order`: its label, and the sign of its effect on the position.
    fn add(&mut self, message: &Message, order: Option<(&str, i64)>) {
        let label = order.map(|(label, _)| label.to_owned());
        let filled = match (message.kind, message.last_qty) {
            (Kind::Trade, Some(quantity)) => quantity.0,
            (Kind::Bust, Some(quantity)) => -quantity.0,
            _ => 0,
        };
        let is_same = |report: &Report| report.seq == message.seq && report.label == label;
        if self.all.iter().any(is_same) {
            return;
        }
        let position = order.map_or(0, |(_, sign)| sign * filled);
        let cash = -(position / ONE) * message.last_px.unwrap_or_default().0;
        self.all.push(Report {
            kind: message.kind,
            label,
            seq: message.seq,
            effect: Effect { filled, position, cash },
            text: message.text.clone(),
        });
    }

    pub(super) fn unconfirmed_labels(&self) -> Vec<String> {
        self.all[self.confirmed..].iter().filter_map(|report| report.label.clone()).collect()
    }

    pub(super) fn confirm_reports(&mut self) {
        self.confirmed = self.all.len();
    }

    /// The first unconfirmed report that explains a failure. `wrong_view`: the subject, and the
    /// client's values minus the venue's; `None`: the client has failed in another way.
    pub(super) fn first_wrong_report(
        &self,
        wrong_view: Option<(&Subject, [i64; 2])>,
    ) -> Option<&str> {
        let (confirmed, unconfirmed) = self.all.split_at(self.confirmed);
        let report = match wrong_view {
            Some((subject, difference)) => {
                let reports: Vec<_> =
                    unconfirmed.iter().filter(|it| it.concerns(subject)).collect();
                explain_totals(&reports, subject, difference).or_else(|| explain_open(&reports))
            }
            None => {
                let is_new = |report: &&Report| confirmed.iter().all(|old| old.kind != report.kind);
                let others = || unconfirmed.iter().filter(|it| it.kind != Kind::Accepted);
                let is_unusual = |report: &&Report| report.kind != Kind::Trade;
                (others().find(is_new).or_else(|| others().find(is_unusual)))
                    .or_else(|| others().next())
            }
        };
        report.map(|report| &report.text[..])
    }
}

/// 0 for an order in another instrument.
fn sign_of(order: &Order) -> i64 {
    match order.terms.is_buy {
        _ if order.terms.symbol != SYMBOL => 0,
        true => 1,
        false => -1,
    }
}

/// The trade or bust from which on the client has stopped, or the one that it has skipped or
/// applied twice, or else the first one.
fn explain_totals<'a>(
    reports: &[&'a Report],
    subject: &Subject,
    difference: [i64; 2],
) -> Option<&'a Report> {
    let at = match (subject, difference) {
        (_, [0, 0]) | (Subject::Order(_), [0, _]) => return None,
        (_, [0, _]) => 1,
        _ => 0,
    };
    let effect = |report: &Report| report.effect_on(subject)[at];
    let trades: Vec<&Report> = reports.iter().copied().filter(|it| effect(it) != 0).collect();
    let mut rest: i64 = trades.iter().map(|trade| effect(trade)).sum();
    for trade in &trades {
        if rest.saturating_add(difference[at]) == 0 {
            return Some(trade);
        }
        rest -= effect(trade);
    }
    let is_difference = |trade: &&&Report| effect(trade).abs() == difference[at].saturating_abs();
    trades.iter().find(is_difference).or(trades.first()).copied()
}

/// The report that explains a wrong open quantity.
fn explain_open<'a>(reports: &[&'a Report]) -> Option<&'a Report> {
    let is_unusual = |report: &&&Report| !matches!(report.kind, Kind::Accepted | Kind::Trade);
    reports.iter().find(is_unusual).or(reports.last()).copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::Decimal;

    fn report(kind: Kind, seq: u64, lots: i64) -> Message {
        Message {
            seq: Some(seq),
            last_qty: Some(Decimal(lots * ONE)),
            last_px: Some(Decimal(100 * ONE)),
            ..Message::of(kind, format!("{kind} {seq}"))
        }
    }

    #[test]
    fn the_first_wrong_report_is_the_one_that_explains_the_difference() {
        let mut reports = Reports::default();
        reports.add(&report(Kind::Trade, 1, 7), Some(("A", 1)));
        reports.confirm_reports();
        for (id, lots) in [(2, 2), (3, 7), (4, 20)] {
            reports.add(&report(Kind::Trade, id, lots), Some(("A", 1)));
        }
        reports.add(&report(Kind::Canceled, 0, 0), Some(("A", 1)));
        let order = Subject::Order("A".into());
        for (lots, open, wrong) in [
            (-27, 0, "trade 3"),
            (-7, 0, "trade 3"),
            (20, 0, "trade 4"),
            (-9, 0, "trade 2"),
            (0, 1, "canceled 0"),
        ] {
            assert_eq!(reports.first_wrong_report(Some((&order, [lots * ONE, open]))), Some(wrong));
        }
    }
}
