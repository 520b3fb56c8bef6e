//! Remembers what each signed request has done, so that a copy of it does nothing more.
//!
//! An instance sends a [`Tag`] in a notice right before the request. Both are in the log, so
//! every instance learns the outcome, and keeps it until the request's `recvWindow` is over. Copies
//! that reach the venue at the same time have the same ClOrdID: the engine rejects the later one,
//! and its client gets the first one's outcome. `notices.rs` also has the other decisions.
//! Next: `rest/private/execution.rs`.

use super::entry::VenueResponse;
use super::notices::Notice;
use super::orders::{Fill, Name, Order};
use crate::now_ms;
use foldhash::HashMap;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CxlRejReason, OrdRejReason};
use std::collections::BTreeSet;
use std::sync::Arc;

/// An outcome outlives its request by this time, for copies that are still waiting.
const GRACE_MS: i64 = 10_000;

/// Identifies one FIX message of a signed request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag {
    pub(crate) id: u128,
    /// End of the `recvWindow`, in milliseconds since 1970.
    pub(crate) expires: i64,
}

impl Tag {
    pub(super) fn is_expired(self) -> bool {
        self.expires < now_ms() - GRACE_MS
    }
}

/// Why a request was not executed.
#[derive(Clone, Copy)]
pub(crate) enum Rejection {
    /// See [`Notice::Rejection`].
    Gateway(u8),
    Business(oe::BusinessReject),
    Session(j::SessionRejectSent),
    Order(OrdRejReason),
    Cancel(CxlRejReason),
}

/// What a request did to an order first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    Entered,
    /// With the ClOrdID of the report.
    Canceled(Name),
    /// With the previous ClOrdID.
    Replaced {
        previous: Name,
        exec_id: u64,
    },
}

/// What a request has done.
#[derive(Default)]
pub(crate) struct Outcome {
    pub(crate) rejection: Option<Rejection>,
    /// Each order once, as the request has left it.
    pub(crate) orders: Vec<(Effect, Order)>,
    pub(crate) fills: Vec<Fill>,
}

impl Outcome {
    pub(crate) fn of(response: &VenueResponse) -> Self {
        let mut outcome = Self::default();
        let latest: HashMap<u64, &Order> = response.orders.iter().map(|it| (it.id.0, it)).collect();
        let mut unlisted = latest.clone();
        for report in &response.reports {
            let (id, effect) = if let Some(new) = report.get::<oe::ExecutionReportNew>() {
                (new.order_id, Effect::Entered)
            } else if let Some(canceled) = report.get::<oe::ExecutionReportCanceled>() {
                (canceled.order_id, Effect::Canceled(canceled.cl_ord_id))
            } else if let Some(to) = report.get::<oe::ExecutionReportReplaced>() {
                (
                    to.order_id,
                    Effect::Replaced { previous: to.orig_cl_ord_id, exec_id: to.exec_id.get() },
                )
            } else {
                let time = latest.values().next().map_or(0, |order| order.changed);
                outcome.fills.extend(Fill::of(report, time));
                outcome.set_rejection(report);
                continue;
            };
            outcome.orders.extend(unlisted.remove(&id.get()).map(|order| (effect, order.clone())));
        }
        outcome.orders.shrink_to_fit();
        outcome.fills.shrink_to_fit();
        outcome
    }

    /// Whether a rate limit of the venue has rejected it, so that it can be sent again.
    pub(crate) fn is_throttled(&self) -> bool {
        matches!(self.rejection, Some(Rejection::Business(reject)) if reject.throttled != 0)
    }

    fn set_rejection(&mut self, report: &engine::Event) {
        let rejection = if let Some(rejected) = report.get::<oe::ExecutionReportRejected>() {
            let unknown = OrdRejReason::UnsupportedOrderCharacteristic;
            Some(Rejection::Order(rejected.reason.known().unwrap_or(unknown)))
        } else if let Some(reject) = report.get::<oe::CancelReject>() {
            Some(Rejection::Cancel(reject.reason.known().unwrap_or(CxlRejReason::UnknownOrder)))
        } else if let Some(reject) = report.get::<oe::BusinessReject>() {
            Some(Rejection::Business(*reject))
        } else {
            report.get::<j::SessionRejectSent>().copied().map(Rejection::Session)
        };
        // The orders of a list are rejected because of one of them.
        if matches!(self.rejection, None | Some(Rejection::Order(OrdRejReason::OtherOrderRefused)))
        {
            self.rejection = rejection.or(self.rejection);
        }
    }
}

/// The outcomes of requests that may still be repeated.
#[derive(Default)]
pub(crate) struct Outcomes {
    by_id: HashMap<u128, Arc<Outcome>>,
    /// See [`Notice::Claim`].
    claims: HashMap<u128, u32>,
    by_expiry: BTreeSet<(i64, u128)>,
}

impl Outcomes {
    pub(crate) fn get(&self, tag: Tag) -> Option<Arc<Outcome>> {
        self.by_id.get(&tag.id).cloned()
    }

    /// The copy that may send this request.
    pub(crate) fn claimant(&self, tag: Tag) -> Option<u32> {
        self.claims.get(&tag.id).copied()
    }

    /// Keeps a notice, unless the log has something earlier about its request.
    pub(super) fn on_notice(&mut self, tag: Tag, notice: Notice) {
        self.expire();
        if self.by_id.contains_key(&tag.id) || self.claims.contains_key(&tag.id) {
            return;
        }
        match notice {
            Notice::Request => return,
            Notice::Rejection(reason) => {
                let rejection = Some(Rejection::Gateway(reason));
                self.by_id.insert(tag.id, Arc::new(Outcome { rejection, ..Outcome::default() }));
            }
            Notice::Claim(copy) => drop(self.claims.insert(tag.id, copy)),
        }
        self.by_expiry.insert((tag.expires, tag.id));
    }

    fn expire(&mut self) {
        let oldest = now_ms() - GRACE_MS;
        while let Some((_, id)) = self.by_expiry.first().filter(|(expires, _)| *expires < oldest) {
            self.by_id.remove(id);
            self.claims.remove(id);
            self.by_expiry.pop_first();
        }
    }

    /// Keeps the first outcome of a request, unless that is a rejection and this one is not.
    pub(super) fn record(&mut self, tag: Tag, response: &VenueResponse) {
        self.expire();
        let outcome = Outcome::of(response);
        let is_throttled = outcome.is_throttled();
        if is_throttled {
            self.claims.remove(&tag.id); // Any copy may try again.
        }
        // Without reports it came from a connection that was over.
        let is_void = response.reports.is_empty() || is_throttled;
        let replaces =
            |first: &Arc<Outcome>| first.rejection.is_some() && outcome.rejection.is_none();
        if !is_void && self.by_id.get(&tag.id).is_none_or(replaces) {
            self.by_id.insert(tag.id, Arc::new(outcome));
            self.by_expiry.insert((tag.expires, tag.id));
        }
    }
}
