//! Keeps an order's identity through replaces that are open, lost or rejected.
//!
//! A program names an order by the ClOrdID of its last replace. The venue knows that ClOrdID only if
//! it has executed the replace, but it also finds an order by its recent earlier ones. So a cancel or
//! replace is sent with the ClOrdID from before. An order without such a replace has no entry here.

use super::echo::{self, Echo};
use sbe_client::{Report, TypedReport};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CxlRejReason, CxlRejResponseTo};
use std::collections::{HashMap, VecDeque};

/// An open replace is bypassed for so many requests. The venue forgets an earlier ClOrdID after
/// 4096 others. A later cancel is corrected when the venue has rejected it.
const BYPASS_REQUESTS_MAX: u64 = 64;
/// The failed replaces of one order whose ClOrdIDs still name it.
const ALIASES_MAX: usize = 1024;
const REDIRECTED_RESERVED: usize = 1024;

/// How a cancel or replace names its order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum OrderName {
    OrderId(u64),
    ClOrdId(Echo),
}

/// The ids of a cancel or replace.
#[derive(Clone, Copy)]
pub(super) struct Amendment {
    cl_ord_id: Echo,
    pub(super) order: OrderName,
}

struct OpenReplace {
    number: u64,
    /// As the program has written it.
    amendment: Amendment,
}

pub(super) struct Identities {
    /// The most recent ones, oldest first.
    open_replaces: VecDeque<OpenReplace>,
    /// The order of each failed replace, by the replace's ClOrdID.
    orders_by_alias: HashMap<Echo, OrderName>,
    aliases_by_order: HashMap<OrderName, VecDeque<Echo>>,
    /// The program's OrigClOrdID, by the ClOrdID of each open request that was sent with another.
    redirected: HashMap<Echo, Echo>,
}

impl Identities {
    pub(super) fn new() -> Self {
        Self {
            open_replaces: VecDeque::with_capacity(BYPASS_REQUESTS_MAX as usize + 1),
            orders_by_alias: HashMap::new(),
            aliases_by_order: HashMap::new(),
            redirected: HashMap::with_capacity(REDIRECTED_RESERVED),
        }
    }

    /// Makes a request name its order as the venue knows it.
    pub(super) fn on_request(&mut self, number: u64, message: &mut [u8]) {
        while self
            .open_replaces
            .front()
            .is_some_and(|oldest| oldest.number.abs_diff(number) > BYPASS_REQUESTS_MAX)
        {
            self.open_replaces.pop_front();
        }
        if let Some(amendment) = Amendment::of(message) {
            let order = self.resolve(amendment.order);
            if let OrderName::ClOrdId(given) = amendment.order
                && order != amendment.order
            {
                self.redirected.insert(amendment.cl_ord_id, given);
                rename_order(message, order);
            }
            if echo::block::<oe::CancelReplace>(message).is_some() {
                // A program may try a failed replace again under the same ClOrdID.
                let amendment =
                    Amendment { order: self.resolve_alias(amendment.order), ..amendment };
                self.free_alias(&amendment.cl_ord_id);
                self.open_replaces.push_back(OpenReplace { number, amendment });
            }
        } else if !self.orders_by_alias.is_empty() || !self.open_replaces.is_empty() {
            echo::for_each_new_order(message, |cl_ord_id| {
                self.open_replaces.retain(|open| open.amendment.cl_ord_id != *cl_ord_id);
                self.free_alias(cl_ord_id);
            });
        }
    }

    /// The name under which the venue finds an order, whatever becomes of its open replaces.
    pub(super) fn resolve(&self, mut order: OrderName) -> OrderName {
        order = self.resolve_alias(order);
        for OpenReplace { amendment, .. } in self.open_replaces.iter().rev() {
            if order == OrderName::ClOrdId(amendment.cl_ord_id) {
                order = self.resolve_alias(amendment.order);
            }
        }
        order
    }

    /// The venue has not executed this request, and sends no report with its ClOrdID.
    pub(super) fn on_not_executed(&mut self, message: &[u8]) {
        let Some(sent) = Amendment::of(message) else { return };
        let given = self.end_request(&sent.cl_ord_id);
        if echo::block::<oe::CancelReplace>(message).is_some() {
            self.add_alias(sent.cl_ord_id, given.map_or(sent.order, OrderName::ClOrdId));
        }
    }

    /// Follows a report. A reject gets back the OrigClOrdID that the program has written.
    pub(super) fn on_report(&mut self, report: &mut Report) {
        if let Some(reject) = report.get_mut() {
            return self.on_reject(reject);
        }
        match report.typed() {
            // The ClOrdID of a failed replace is free for another order.
            TypedReport::ExecutionReportNew(order) => self.free_alias(&order.cl_ord_id),
            TypedReport::ExecutionReportReplaced(order) => {
                self.free_alias(&order.cl_ord_id);
                self.end_request(&order.cl_ord_id);
                for alias in self.remove_aliases(OrderName::ClOrdId(order.orig_cl_ord_id)) {
                    self.add_alias(alias, OrderName::OrderId(order.order_id.get()));
                }
                if order.leaves_qty.get() == 0 {
                    self.on_order_ended(order.order_id.get(), order.cl_ord_id);
                }
            }
            TypedReport::ExecutionReportCanceled(order) => {
                self.end_request(&order.cl_ord_id);
                self.remove_aliases(OrderName::ClOrdId(order.orig_cl_ord_id));
                self.on_order_ended(order.order_id.get(), order.cl_ord_id);
            }
            TypedReport::ExecutionReportExpired(order) => {
                self.on_order_ended(order.order_id.get(), order.cl_ord_id)
            }
            TypedReport::ExecutionReportTrade(order) if order.leaves_qty.get() == 0 => {
                self.on_order_ended(order.order_id.get(), order.cl_ord_id)
            }
            _ => {}
        }
    }

    fn on_reject(&mut self, reject: &mut oe::CancelReject) {
        let sent = OrderName::ClOrdId(reject.orig_cl_ord_id);
        if let Some(given) = self.end_request(&reject.cl_ord_id) {
            reject.orig_cl_ord_id = given;
        }
        let given = OrderName::ClOrdId(reject.orig_cl_ord_id);
        let order = if echo::is_order_open(reject) {
            OrderName::OrderId(reject.order_id.get())
        } else if reject.reason == CxlRejReason::UnknownOrder.into()
            && self.resolve_alias(given) != sent
        {
            given
        } else {
            self.remove_aliases(sent);
            return;
        };
        // A duplicate ClOrdID belongs to another order.
        if reject.response_to == CxlRejResponseTo::Replace.into()
            && reject.reason != CxlRejReason::DuplicateClOrdId.into()
        {
            self.add_alias(reject.cl_ord_id, order);
        }
    }

    /// Returns the program's OrigClOrdID, if the request was sent with another.
    fn end_request(&mut self, cl_ord_id: &Echo) -> Option<Echo> {
        if let Some(index) =
            self.open_replaces.iter().position(|open| open.amendment.cl_ord_id == *cl_ord_id)
        {
            self.open_replaces.remove(index);
        }
        if self.redirected.is_empty() { None } else { self.redirected.remove(cl_ord_id) }
    }

    fn free_alias(&mut self, cl_ord_id: &Echo) {
        if !self.orders_by_alias.is_empty() {
            self.orders_by_alias.remove(cl_ord_id);
        }
    }

    fn resolve_alias(&self, order: OrderName) -> OrderName {
        match order {
            OrderName::ClOrdId(cl_ord_id) => {
                *self.orders_by_alias.get(&cl_ord_id).unwrap_or(&order)
            }
            OrderName::OrderId(_) => order,
        }
    }

    fn add_alias(&mut self, alias: Echo, order: OrderName) {
        let order = self.resolve_alias(order);
        // A later replace that builds on this one may have failed first.
        let later = self.remove_aliases(OrderName::ClOrdId(alias));
        let aliases = self.aliases_by_order.entry(order).or_default();
        for alias in std::iter::once(alias).chain(later) {
            if aliases.len() == ALIASES_MAX
                && let Some(oldest) = aliases.pop_front()
            {
                self.orders_by_alias.remove(&oldest);
            }
            aliases.push_back(alias);
            self.orders_by_alias.insert(alias, order);
        }
    }

    fn on_order_ended(&mut self, order_id: u64, cl_ord_id: Echo) {
        self.remove_aliases(OrderName::OrderId(order_id));
        self.remove_aliases(OrderName::ClOrdId(cl_ord_id));
    }

    fn remove_aliases(&mut self, order: OrderName) -> VecDeque<Echo> {
        if self.aliases_by_order.is_empty() {
            return VecDeque::new();
        }
        let mut aliases = self.aliases_by_order.remove(&order).unwrap_or_default();
        // The program may have used some of them again.
        aliases.retain(|alias| self.orders_by_alias.get(alias) == Some(&order));
        for alias in &aliases {
            self.orders_by_alias.remove(alias);
        }
        aliases
    }
}

impl Amendment {
    /// `None`: the request is neither a cancel nor a replace.
    pub(super) fn of(message: &[u8]) -> Option<Self> {
        let new = |cl_ord_id, order_id, orig_cl_ord_id| {
            let order = if order_id == 0 {
                OrderName::ClOrdId(orig_cl_ord_id)
            } else {
                OrderName::OrderId(order_id)
            };
            Self { cl_ord_id, order }
        };
        if let Some(cancel) = echo::block::<oe::Cancel>(message) {
            return Some(new(cancel.cl_ord_id, cancel.order_id.get(), cancel.orig_cl_ord_id));
        }
        let replace = echo::block::<oe::CancelReplace>(message)?;
        Some(new(replace.cl_ord_id, replace.order_id.get(), replace.orig_cl_ord_id))
    }
}

fn rename_order(message: &mut [u8], order: OrderName) {
    let (order_id, orig_cl_ord_id) = match order {
        OrderName::OrderId(order_id) => (order_id, [0; _]),
        OrderName::ClOrdId(cl_ord_id) => (0, cl_ord_id),
    };
    if let Some(cancel) = block_mut::<oe::Cancel>(message) {
        cancel.order_id = order_id.into();
        cancel.orig_cl_ord_id = orig_cl_ord_id;
    } else if let Some(replace) = block_mut::<oe::CancelReplace>(message) {
        replace.order_id = order_id.into();
        replace.orig_cl_ord_id = orig_cl_ord_id;
    }
}

fn block_mut<M: Message>(message: &mut [u8]) -> Option<&mut M> {
    echo::block::<M>(message)?;
    M::mut_from_prefix(&mut message[size_of::<MessageHeader>()..]).ok().map(|(block, _)| block)
}
