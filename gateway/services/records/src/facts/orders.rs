//! Orders and their history, from the reports to their owners.

use crate::facts::codes::UNKNOWN_CODE;
use crate::facts::encoding::Encode;
use crate::facts::lists::{List, NewLists, OpenLists};
use crate::facts::money::{Moment, number_of};
use crate::facts::plain::PlainOrder;
use crate::facts::stored::Report;
use crate::facts::tables::{EXECUTIONS, ORDERS, Order};
use crate::facts::{Changes, text_of};
use engine::rules::admin::rename::RENAMED;
use engine::state::book::slot::slot_of;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::{Order as EngineOrder, OrderId};
use engine::{Engine, Event};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::OrdStatus;

/// The schema's name of a code.
macro_rules! word {
    ($code:expr) => {
        $code.known().map_or(UNKNOWN_CODE, |known| known.schema_name())
    };
}

/// What the order of a report has beside the fields of an execution. `None`: no change.
#[derive(Default)]
pub(crate) struct Terms {
    pub(super) conditions: Option<u32>,
    pub(super) display_e8: Option<i64>,
    pub(super) trailing_bps: Option<i64>,
    pub(super) self_trade: Option<&'static str>,
    pub(super) list: Option<List>,
}

impl Terms {
    pub(super) fn of_report(engine: &Engine, event: &Event, lists: &mut NewLists) -> Self {
        let Some(new) = event.get::<oe::ExecutionReportNew>() else {
            let replaced = event.get::<oe::ExecutionReportReplaced>();
            let display_e8 = replaced.map(|it| it.display_qty.get().unwrap_or(0));
            return Self { display_e8, ..Self::default() };
        };
        // The engine keeps an order that has ended until its slot is reused.
        let id = OrderId(new.order_id.get());
        let kept = Some(engine.order(slot_of(id))).filter(|kept| kept.id == id);
        Self {
            conditions: Some(new.conditions.0.into()),
            display_e8: new.display_qty.get(),
            list: lists.of(engine, id.0, kept),
            ..kept.map(Self::unreported).unwrap_or_default()
        }
    }

    /// What reports do not say.
    fn unreported(order: &EngineOrder) -> Self {
        let (distance, is_bps) = order.distance.value();
        let self_trade = Some(order.self_trade.schema_name());
        Self { trailing_bps: is_bps.then_some(distance), self_trade, ..Self::default() }
    }

    fn added_to(&self, mut order: Order) -> Order {
        self.list.inspect(|list| list.add_to(&mut order));
        let Self { conditions, display_e8, trailing_bps, self_trade, .. } = *self;
        Order {
            conditions,
            display_e8,
            trailing_bps,
            self_trade: self_trade.map(Into::into),
            ..order
        }
    }
}

/// Adds what a report to the owner of an order says. Copies for others are left out.
pub fn add(to: &mut Changes, at: Moment, engine: &Engine, event: &Event) {
    if let Some(report) = report(at, engine, event) {
        add_rows(to, &report, &Terms::of_report(engine, event, &mut NewLists::default()));
    }
}

pub(super) fn add_rows(to: &mut Changes, report: &Report, terms: &Terms) {
    if let Some(order) = PlainOrder::after(report, terms)
        && to.takes(&ORDERS)
    {
        let mut row = order.row();
        row.truncate(ORDERS.columns.len()); // Only databases have the web id.
        to.add(&ORDERS, row);
    }
    if to.takes(&EXECUTIONS) {
        to.add(&EXECUTIONS, report.row());
    }
}

/// `None`: the event is no report to the owner of an order.
pub(super) fn report(at: Moment, engine: &Engine, event: &Event) -> Option<Report> {
    // The fields of every report. A copy returns from this function.
    macro_rules! of_report {
        ($m:ident, $what:literal) => {{
            if $m.copy_of.get() != 0 {
                return None;
            }
            Report {
                exec_id: $m.exec_id.get(),
                seq: at.seq,
                time_ns: at.time,
                session: event.head.session.get(),
                cl_ord_id: $m.cl_ord_id.into(),
                what: $what,
                quantity_e8: $m.order_qty.get(),
                account: number_of(engine, $m.firm.get(), &$m.account),
                side: word!($m.side),
                r#type: word!($m.ord_type),
                time_in_force: word!($m.time_in_force),
                price_e8: $m.price.get(),
                ..Report::default()
            }
        }};
    }
    // Those of every report after the first.
    macro_rules! of_change {
        ($m:ident, $what:literal) => {
            Report {
                order_id: Some($m.order_id.get()),
                instrument: Some($m.instrument.get()),
                status: word!($m.ord_status),
                filled_e8: $m.cum_qty.get(),
                average_price_e8: Some($m.avg_px.get()),
                ..of_report!($m, $what)
            }
        };
    }
    Some(if let Some(m) = event.get::<oe::ExecutionReportNew>() {
        Report {
            order_id: Some(m.order_id.get()),
            instrument: Some(m.instrument.get()),
            status: OrdStatus::New.schema_name(),
            stop_price_e8: m.stop_px.get(),
            ..of_report!(m, "new")
        }
    } else if let Some(m) = event.get::<oe::ExecutionReportTrade>() {
        Report { trade_id: Some(m.trade_id.get()), ..of_change!(m, "trade") }
    } else if let Some(m) = event.get::<oe::ExecutionReportCanceled>() {
        Report { reason: Some(word!(m.cause)), ..of_change!(m, "cancelled") }
    } else if let Some(m) = event.get::<oe::ExecutionReportReplaced>() {
        Report { stop_price_e8: m.stop_px.get(), ..of_change!(m, "replaced") }
    } else if let Some(m) = event.get::<oe::ExecutionReportExpired>() {
        Report { reason: Some(word!(m.cause)), ..of_change!(m, "expired") }
    } else if let Some(m) = event.get::<oe::ExecutionReportRestated>() {
        let reason = if m.cause == RENAMED { "Renamed" } else { word!(m.cause) };
        Report { reason: Some(reason), ..of_change!(m, "restated") }
    } else if let Some(m) = event.get::<oe::ExecutionReportRejected>() {
        Report {
            instrument: engine.find_instrument(&m.symbol).map(|at| at.number()),
            status: OrdStatus::Rejected.schema_name(),
            reason: Some(word!(m.reason)),
            account: requested_account(engine, event, m),
            ..of_report!(m, "rejected")
        }
    } else {
        // Under earlier rules a bust leaves the order as it was, and its report has an earlier
        // state.
        let m = event.get::<oe::ExecutionReportTradeBust>();
        let m = m?;
        if !engine.active_rules().busts_reduce_filled_qty() {
            return None;
        }
        Report { trade_id: Some(m.trade_id.get()), ..of_change!(m, "bust") }
    })
}

/// A rejection has only the firm and the account that its order named. The others are the session's.
fn requested_account(
    engine: &Engine,
    event: &Event,
    rejection: &oe::ExecutionReportRejected,
) -> Option<i64> {
    let session = engine.sessions().get((event.head.session.get() as usize).checked_sub(1)?)?;
    let firm = if rejection.firm.get() == 0 { session.firm } else { rejection.firm.get() };
    let name = if rejection.account[0] == 0 { &session.account } else { &rejection.account };
    number_of(engine, firm, name)
}

/// The orders that are open when the records begin.
pub fn open(to: &mut Changes, at: Moment, engine: &Engine) {
    open_orders(at, engine).for_each(|order| to.push(order));
}

/// The engine's open orders, as changed at `at`. It does not know when they were entered.
pub(crate) fn open_orders(at: Moment, engine: &Engine) -> impl Iterator<Item = Order> {
    let sessions = (0..).map(SessionIndex).take(engine.sessions().len());
    let orders = sessions.flat_map(|session| engine.orders_of(session).map(move |o| (session, o)));
    let mut lists = OpenLists::default();
    orders.map(move |(session, (order, cl_ord_id))| {
        let i = &engine.instruments()[order.instrument.0 as usize];
        let price = |ticks: i64| (ticks != 0).then(|| i.price(ticks));
        let average = match order.filled_lots {
            0 => 0,
            lots => i.paid(order.notional, lots) / i128::from(lots),
        };
        let terms = Terms {
            conditions: Some(order.conditions.0.into()),
            display_e8: (order.display_lots != 0).then(|| i.qty(order.display_lots)),
            list: lists.of(engine, order),
            ..Terms::unreported(order)
        };
        terms.added_to(Order {
            order_id: order.id.0,
            session: session.number(),
            account: Some(i64::from(engine.account_of_order(order)) + 1),
            instrument: order.instrument.number(),
            cl_ord_id: text_of(cl_ord_id),
            side: order.side.schema_name().into(),
            r#type: order.ord_type.schema_name().into(),
            time_in_force: order.time_in_force.schema_name().into(),
            price_e8: price(order.ticks).filter(|_| !order.is_market()),
            stop_price_e8: price(engine.stop_ticks(order)),
            quantity_e8: i.qty(order.lots),
            filled_e8: i.qty(order.filled_lots),
            average_price_e8: average.try_into().expect("an average of prices is a price"),
            status: order.status().schema_name().into(),
            reason: None,
            entered_ns: None,
            changed_ns: at.time,
            changed_seq: at.seq,
            ..Order::default()
        })
    })
}
