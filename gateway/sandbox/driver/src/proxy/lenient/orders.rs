//! The last report of each order of a session, which has what a replace leaves out.

use crate::wire::fix::Fields;
use std::collections::{BTreeMap, VecDeque};

/// Finished orders that are kept, so that a late replace gets an OrderCancelReject.
const FINISHED_KEPT: usize = 1000;
/// Of one order, the newest.
const CL_ORD_IDS_KEPT: usize = 100;
/// Symbol and Side.
const IDENTITY: [u32; 2] = [55, 54];
/// OrderQty, OrdType and MaxFloor.
const COMMON_TERMS: [u32; 3] = [38, 40, 111];

struct Order {
    report: Fields,
    cl_ord_ids: VecDeque<String>,
}

#[derive(Default)]
pub(in crate::proxy) struct Orders {
    by_order_id: BTreeMap<u64, Order>,
    order_ids: BTreeMap<String, u64>,
    finished: VecDeque<u64>,
}

impl Orders {
    /// Takes any message of the venue, also twice.
    pub(in crate::proxy) fn on_message(&mut self, report: Fields) {
        let (Some(b"8"), Some(order_id @ 1..), Some(cl_ord_id)) =
            (report.get(35), report.parsed::<u64>(37), report.parsed::<String>(11))
        else {
            return;
        };
        let exec_id = |report: &Fields| report.parsed::<u64>(17);
        let is_old = self
            .by_order_id
            .get(&order_id)
            .is_some_and(|order| exec_id(&order.report) >= exec_id(&report));
        let is_bust = report.get(19).is_some();
        if is_old || is_bust || report.get(150) == Some(b"8") {
            return;
        }
        if report.get(151) == Some(b"0") {
            self.finished.push_back(order_id);
        }
        let mut cl_ord_ids =
            self.by_order_id.remove(&order_id).map(|order| order.cl_ord_ids).unwrap_or_default();
        if self.order_ids.insert(cl_ord_id.clone(), order_id) != Some(order_id) {
            cl_ord_ids.push_back(cl_ord_id);
        }
        self.forget_names(
            order_id,
            cl_ord_ids.drain(..cl_ord_ids.len().saturating_sub(CL_ORD_IDS_KEPT)),
        );
        self.by_order_id.insert(order_id, Order { report, cl_ord_ids });
        if self.finished.len() > FINISHED_KEPT
            && let Some(oldest) = self.finished.pop_front()
            && let Some(order) = self.by_order_id.remove(&oldest)
        {
            self.forget_names(oldest, order.cl_ord_ids);
        }
    }

    fn forget_names(&mut self, order_id: u64, cl_ord_ids: impl IntoIterator<Item = String>) {
        for cl_ord_id in cl_ord_ids {
            if self.order_ids.get(&cl_ord_id) == Some(&order_id) {
                self.order_ids.remove(&cl_ord_id);
            }
        }
    }

    /// Gives a replace the order's current values for the terms that it does not name. A cancel gets
    /// only those that identify the order.
    pub(in crate::proxy) fn complete(&self, replace: &mut Fields) {
        let named = || self.order_ids.get(&replace.parsed::<String>(41)?).copied();
        let order = replace.parsed(37).or_else(named).and_then(|id| self.by_order_id.get(&id));
        let Some(Order { report, .. }) = order else { return };
        let is_trailing = report.get(211).is_some();
        let prices: &[u32] = match replace.get(40).or(report.get(40)) {
            Some(b"1") => &[],
            Some(b"2") => &[44],
            _ if is_trailing => &[44, 18, 211, 836],
            _ => &[44, 99],
        };
        let terms = if replace.get(35) == Some(b"F") {
            Vec::new()
        } else {
            [&COMMON_TERMS, prices].concat()
        };
        for tag in IDENTITY.iter().chain(&terms) {
            replace.add_if_missing(*tag, report.get(*tag));
        }
        let sending_time = replace.get(52).map(<[u8]>::to_vec);
        replace.add_if_missing(60, sending_time.as_deref());
    }
}
