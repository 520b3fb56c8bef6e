//! Orders and their history, from the reports to their owners.

use crate::facts::money::{Moment, number_of};
use crate::facts::tables::{EXECUTIONS, ORDERS};
use crate::facts::{Changes, Value};
use engine::state::indices::SessionIndex;
use engine::{Engine, Event};
use sbe_schemas::order_entry as oe;
use std::fmt::Debug;

/// What the reports of an open order say in different words.
struct Reported<'a> {
    what: &'static str,
    order_id: u64,
    exec_id: u64,
    cl_ord_id: &'a [u8; 36],
    firm: u32,
    account: &'a [u8; 16],
    instrument: u32,
    price: Option<i64>,
    stop_px: Option<i64>,
    qty: i64,
    filled: i64,
    average: i64,
    side: String,
    ord_type: String,
    time_in_force: String,
    status: String,
    reason: Value,
}

macro_rules! reported {
    ($m:expr, $what:literal, stop_px: $stop:expr, filled: $filled:expr, average: $average:expr,
     status: $status:expr, reason: $reason:expr) => {
        Reported {
            what: $what,
            order_id: $m.order_id.get(),
            exec_id: $m.exec_id.get(),
            cl_ord_id: &$m.cl_ord_id,
            firm: $m.firm.get(),
            account: &$m.account,
            instrument: $m.instrument.get(),
            price: $m.price.get(),
            stop_px: $stop,
            qty: $m.order_qty.get(),
            filled: $filled,
            average: $average,
            side: word($m.side.known()),
            ord_type: word($m.ord_type.known()),
            time_in_force: word($m.time_in_force.known()),
            status: $status,
            reason: $reason,
        }
    };
}

/// The name of a known code.
fn word(code: Option<impl Debug>) -> String {
    code.map_or_else(|| "unknown".into(), |code| format!("{code:?}"))
}

/// Adds what a report to the owner of an order says. Copies for others are left out.
pub fn add(to: &mut Changes, at: Moment, engine: &Engine, event: &Event) {
    let session = event.head.session.get();
    if let Some(m) = event.get::<oe::ExecutionReportRejected>().filter(|m| m.copy_of.get() == 0) {
        let reason = word(m.reason.known());
        return to.add(
            &EXECUTIONS,
            vec![
                m.exec_id.get().into(),
                at.seq.into(),
                at.time.into(),
                session.into(),
                Value::Null,
                (&m.cl_ord_id).into(),
                "rejected".to_owned().into(),
                "Rejected".to_owned().into(),
                m.order_qty.get().into(),
                0_u64.into(),
                reason.into(),
            ],
        );
    }
    // Under earlier rules a bust leaves the order as it was, and its report has an earlier state.
    let is_old = !engine.active_rules().busts_reduce_filled_qty()
        && event.get::<oe::ExecutionReportTradeBust>().is_some();
    let Some(order) = reported(event).filter(|_| !is_old) else { return };
    let is_entered = order.what == "new";
    let account = number_of(engine, order.firm, order.account).map_or(Value::Null, Value::from);
    to.add(
        &EXECUTIONS,
        vec![
            order.exec_id.into(),
            at.seq.into(),
            at.time.into(),
            session.into(),
            order.order_id.into(),
            order.cl_ord_id.into(),
            order.what.to_owned().into(),
            order.status.clone().into(),
            order.qty.into(),
            order.filled.into(),
            order.reason.clone(),
        ],
    );
    to.add(
        &ORDERS,
        vec![
            order.order_id.into(),
            session.into(),
            account,
            order.instrument.into(),
            order.cl_ord_id.into(),
            order.side.into(),
            order.ord_type.into(),
            order.time_in_force.into(),
            order.price.into(),
            order.stop_px.into(),
            order.qty.into(),
            order.filled.into(),
            order.average.into(),
            order.status.into(),
            order.reason,
            if is_entered { at.time.into() } else { Value::Null },
            at.time.into(),
            at.seq.into(),
        ],
    );
}

/// The orders that are open when the records begin.
pub fn open(to: &mut Changes, at: Moment, engine: &Engine) {
    for (session, _) in (0..).map(SessionIndex).zip(engine.sessions()) {
        for (order, cl_ord_id) in engine.orders_of(session) {
            let i = &engine.instruments()[order.instrument.0 as usize];
            let price = |ticks: i64| (ticks != 0).then(|| i.price(ticks));
            let average = match order.filled_lots {
                0 => 0,
                lots => i.paid(order.notional, lots) / i128::from(lots),
            };
            to.add(
                &ORDERS,
                vec![
                    order.id.0.into(),
                    session.number().into(),
                    (i64::from(engine.account_of_order(order)) + 1).into(),
                    order.instrument.number().into(),
                    cl_ord_id.into(),
                    format!("{:?}", order.side).into(),
                    format!("{:?}", order.ord_type).into(),
                    format!("{:?}", order.time_in_force).into(),
                    price(order.ticks).filter(|_| !order.is_market()).into(),
                    price(engine.stop_ticks(order)).into(),
                    i.qty(order.lots).into(),
                    i.qty(order.filled_lots).into(),
                    average.into(),
                    format!("{:?}", order.status()).into(),
                    Value::Null,
                    Value::Null,
                    at.time.into(),
                    at.seq.into(),
                ],
            );
        }
    }
}

fn reported(event: &Event) -> Option<Reported<'_>> {
    let no_reason = || Value::Null;
    let order = if let Some(m) = event.get::<oe::ExecutionReportNew>() {
        let order = reported!(m, "new", stop_px: m.stop_px.get(), filled: 0, average: 0,
            status: "New".into(), reason: no_reason());
        (m.copy_of, order)
    } else if let Some(m) = event.get::<oe::ExecutionReportTrade>() {
        let order = reported!(m, "trade", stop_px: None, filled: m.cum_qty.get(),
            average: m.avg_px.get(), status: word(m.ord_status.known()), reason: no_reason());
        (m.copy_of, order)
    } else if let Some(m) = event.get::<oe::ExecutionReportTradeBust>() {
        let order = reported!(m, "bust", stop_px: None, filled: m.cum_qty.get(),
            average: m.avg_px.get(), status: word(m.ord_status.known()), reason: no_reason());
        (m.copy_of, order)
    } else if let Some(m) = event.get::<oe::ExecutionReportReplaced>() {
        let order = reported!(m, "replaced", stop_px: m.stop_px.get(), filled: m.cum_qty.get(),
            average: m.avg_px.get(), status: word(m.ord_status.known()), reason: no_reason());
        (m.copy_of, order)
    } else if let Some(m) = event.get::<oe::ExecutionReportCanceled>() {
        let order = reported!(m, "cancelled", stop_px: None, filled: m.cum_qty.get(),
            average: m.avg_px.get(), status: word(m.ord_status.known()),
            reason: word(m.cause.known()).into());
        (m.copy_of, order)
    } else if let Some(m) = event.get::<oe::ExecutionReportExpired>() {
        let order = reported!(m, "expired", stop_px: None, filled: m.cum_qty.get(),
            average: m.avg_px.get(), status: word(m.ord_status.known()),
            reason: word(m.cause.known()).into());
        (m.copy_of, order)
    } else if let Some(m) = event.get::<oe::ExecutionReportRestated>() {
        let order = reported!(m, "restated", stop_px: None, filled: m.cum_qty.get(),
            average: m.avg_px.get(), status: word(m.ord_status.known()),
            reason: word(m.cause.known()).into());
        (m.copy_of, order)
    } else {
        return None;
    };
    (order.0.get() == 0).then_some(order.1)
}
