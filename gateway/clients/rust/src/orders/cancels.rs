//! Follows each cancel until its orders have ended, or it has failed for good.
//!
//! A cancel that the venue rejects for now is sent again under a new number. `history.rs` repeats
//! the ones that a connection has lost. Next: `leaving.rs`, which waits for them.

use super::cancel_request::{CancelRequest, Scope};
use super::echo;
use super::identity::{Amendment, Identities, OrderName};
use sbe_client::{Report, TypedReport};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    BusinessRejectReason, BusinessRejectReasonCode, CancelCause, CxlRejReason, CxlRejResponseTo,
};
use sbe_schemas::units::NS_PER_MS;
use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;

/// The pause before cancels are repeated doubles from the first value to the second.
const PAUSE_NS_MIN: u64 = 100 * NS_PER_MS;
const PAUSE_NS_MAX: u64 = 1000 * NS_PER_MS;
const CANCELS_RESERVED: usize = 1024;
/// Beyond these, the newest failure stands for all further ones.
const FAILURES_MAX: usize = 64;

#[derive(Clone, Copy)]
pub(super) struct Cancel {
    pub(super) request: CancelRequest,
    /// Of its last attempt.
    number: u64,
    named_order: Option<OrderName>,
    is_repeat: bool,
    /// A repeat would undo a later request.
    pub(super) is_overtaken: bool,
    /// Of its last reject.
    reason: Option<&'static str>,
}

/// A cancel that has ended, and whose orders may not have.
struct Failure {
    cancel: Cancel,
    order_id: Option<u64>,
    /// The number of events before its final reject; `None`: no event tells the program.
    event_index: Option<u64>,
}

/// A cancel whose pause is over.
pub(super) enum Postponed {
    Repeat(Cancel),
    /// It has failed, because a repeat would end newer orders too.
    Overtaken(Cancel),
}

/// What a report means for the cancels.
pub(super) enum Outcome {
    /// It confirms one, or concerns none.
    Ordinary,
    /// The first reject of a cancel that will be repeated.
    Postponed(Cancel),
    /// A reject that only the library needs.
    Hidden,
    Failed(Cancel),
}

pub(super) struct Cancels {
    /// Those that await a response, by scope and then by number.
    sent: [VecDeque<Cancel>; 3],
    /// By scope.
    postponed: [VecDeque<Cancel>; 3],
    failures: Vec<Failure>,
    /// When those that are postponed are repeated.
    pub(super) repeat_at: u64,
    pause_ns: u64,
    /// The responses to the requests up to this number may be lost.
    pub(super) uncertain_up_to: Option<u64>,
}

impl Cancel {
    /// `None`: the request is no cancel.
    pub(super) fn of(message: &[u8]) -> Option<Self> {
        let request = CancelRequest::of(message)?;
        Some(Self {
            request,
            number: 0,
            named_order: None,
            is_repeat: false,
            is_overtaken: false,
            reason: None,
        })
    }
}

impl fmt::Display for Cancel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.request.fmt(f)?;
        self.reason.map_or(Ok(()), |reason| write!(f, " ({reason})"))
    }
}

impl Cancels {
    pub(super) fn new() -> Self {
        Self {
            sent: std::array::from_fn(|_| VecDeque::with_capacity(CANCELS_RESERVED)),
            postponed: Default::default(),
            failures: Vec::new(),
            repeat_at: u64::MAX,
            pause_ns: PAUSE_NS_MIN,
            uncertain_up_to: None,
        }
    }

    pub(super) fn open(&self) -> impl Iterator<Item = &Cancel> {
        self.postponed.iter().chain(&self.sent).flatten()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open().next().is_none()
    }

    /// One that has failed without the program's knowledge.
    pub(super) fn failed(&self) -> Option<&Cancel> {
        self.failures.first().map(|failure| &failure.cancel)
    }

    pub(super) fn clear(&mut self) {
        self.sent.iter_mut().chain(&mut self.postponed).for_each(VecDeque::clear);
        self.failures.clear();
    }

    /// `sent` is the cancel as the venue gets it.
    pub(super) fn on_sent(&mut self, mut cancel: Cancel, number: u64, sent: &[u8]) {
        cancel.number = number;
        cancel.named_order = Amendment::of(sent).map(|amendment| amendment.order);
        self.sent[cancel.request.scope as usize].push_back(cancel);
    }

    pub(super) fn on_other_request(&mut self, request: &[u8]) {
        for scope in [Scope::Mass as usize, Scope::Quotes as usize] {
            for cancel in self.sent[scope].iter_mut().chain(&mut self.postponed[scope]) {
                cancel.is_overtaken = cancel.is_overtaken || cancel.request.would_undo(request);
            }
        }
    }

    pub(super) fn on_event_polled(&mut self, event_index: u64) {
        self.failures.retain(|failure| failure.event_index != Some(event_index));
    }

    /// All earlier reports that the venue still has are read.
    pub(super) fn on_caught_up(&mut self) {
        if let Some(last) = self.uncertain_up_to.take() {
            self.repeat_numbers(0..last + 1);
        }
    }

    /// No response to these requests will come.
    pub(super) fn repeat_numbers(&mut self, numbers: Range<u64>) {
        for (sent, postponed) in self.sent.iter_mut().zip(&mut self.postponed) {
            let start = sent.partition_point(|cancel| cancel.number < numbers.start);
            let end = sent.partition_point(|cancel| cancel.number < numbers.end);
            postponed.extend(sent.drain(start..end));
        }
        self.repeat_at = 0;
    }

    /// After a reset, the later requests with the ascending numbers `moved` have those from 1 on.
    pub(super) fn on_reset(&mut self, last_taken: u64, moved: &[u64]) {
        self.uncertain_up_to = None;
        self.repeat_numbers(0..last_taken + 1);
        for cancel in self.sent.iter_mut().flatten() {
            cancel.number = moved.partition_point(|number| *number <= cancel.number) as u64;
        }
    }

    pub(super) fn on_report(
        &mut self,
        report: &Report,
        identities: &Identities,
        event_index: u64,
        now_ns: u64,
    ) -> Outcome {
        if !self.failures.is_empty()
            && let Some(order_id) = ended_order(report)
        {
            self.failures.retain(|failure| failure.order_id != Some(order_id));
        }
        let Some(mut cancel) = self.remove_cancel_of(report) else { return Outcome::Ordinary };
        let Some(reason) = report.reject_reason() else {
            self.pause_ns = PAUSE_NS_MIN;
            self.failures.retain(|failure| !cancel.request.includes(&failure.cancel.request));
            if cancel.request.scope != Scope::Order {
                let is_done = |earlier: &Cancel| {
                    earlier.number < cancel.number && cancel.request.includes(&earlier.request)
                };
                self.postponed[cancel.request.scope as usize].retain(|earlier| !is_done(earlier));
            }
            return Outcome::Ordinary;
        };
        match report.typed() {
            TypedReport::CancelReject(response) if !echo::is_order_open(response) => {
                let order = Amendment::of(cancel.request.message())
                    .map(|given| identities.resolve(given.order));
                let has_better_name = order != cancel.named_order && !cancel.is_repeat;
                if response.reason != CxlRejReason::UnknownOrder.into() || !has_better_name {
                    return Outcome::Ordinary;
                }
                self.postpone(cancel, now_ns);
                Outcome::Hidden
            }
            TypedReport::BusinessReject(response) if is_temporary(response) => {
                let is_first = cancel.reason.replace(reason).is_none();
                self.postpone(cancel, now_ns + self.pause_ns);
                if is_first { Outcome::Postponed(cancel) } else { Outcome::Hidden }
            }
            _ => {
                cancel.reason = Some(reason);
                let order_id = report.get::<oe::CancelReject>().map(|reject| reject.order_id.get());
                self.note_failure(Failure { cancel, order_id, event_index: Some(event_index) });
                Outcome::Failed(cancel)
            }
        }
    }

    /// Call it from `repeat_at` on.
    pub(super) fn take_postponed(&mut self) -> Option<Postponed> {
        let Some(cancel) = self.postponed.iter_mut().rev().find_map(VecDeque::pop_front) else {
            self.repeat_at = u64::MAX;
            self.pause_ns = PAUSE_NS_MAX.min(2 * self.pause_ns);
            return None;
        };
        if cancel.is_overtaken {
            self.note_failure(Failure { cancel, order_id: None, event_index: None });
            return Some(Postponed::Overtaken(cancel));
        }
        Some(Postponed::Repeat(Cancel { is_repeat: true, ..cancel }))
    }

    fn note_failure(&mut self, mut failure: Failure) {
        if self.failures.len() == FAILURES_MAX
            && let Some(replaced) = self.failures.pop()
        {
            failure.order_id = None;
            failure.event_index = replaced.event_index.and(failure.event_index);
        }
        self.failures.push(failure);
    }

    fn postpone(&mut self, cancel: Cancel, until: u64) {
        self.repeat_at = self.repeat_at.min(until);
        self.postponed[cancel.request.scope as usize].push_back(cancel);
    }

    /// The cancel to which a report responds.
    fn remove_cancel_of(&mut self, report: &Report) -> Option<Cancel> {
        let scope = match report.typed() {
            TypedReport::ExecutionReportCanceled(order)
                if order.cause == CancelCause::Client.into() =>
            {
                Scope::Order
            }
            TypedReport::CancelReject(reject)
                if reject.response_to == CxlRejResponseTo::Cancel.into() =>
            {
                Scope::Order
            }
            TypedReport::MassActionReport(_) => Scope::Mass,
            TypedReport::QuoteAck(ack) if !is_of_mass_quote(ack) => Scope::Quotes,
            TypedReport::BusinessReject(reject) => {
                return self.sent.iter_mut().find_map(|sent| {
                    let index = sent
                        .binary_search_by_key(&reject.ref_seq_num.get(), |cancel| cancel.number);
                    sent.remove(index.ok()?)
                });
            }
            _ => return None,
        };
        let sent = &mut self.sent[scope as usize];
        if sent.is_empty() {
            return None;
        }
        let (id, _) = echo::of_report(report)?;
        sent.remove(sent.iter().position(|cancel| cancel.request.id == id)?)
    }
}

/// A program may give a quote and its cancel the same id.
fn is_of_mass_quote(ack: &oe::QuoteAck) -> bool {
    let has_order = ack.bid_order_id.get() != 0 || ack.offer_order_id.get() != 0;
    has_order || ack.instrument.get() != 0 && (ack.bid_reason != 0 || ack.offer_reason != 0)
}

fn ended_order(report: &Report) -> Option<u64> {
    match report.typed() {
        TypedReport::ExecutionReportCanceled(order) => Some(order.order_id.get()),
        TypedReport::ExecutionReportExpired(order) => Some(order.order_id.get()),
        TypedReport::ExecutionReportTrade(order) if order.leaves_qty.get() == 0 => {
            Some(order.order_id.get())
        }
        _ => None,
    }
}

fn is_temporary(reject: &oe::BusinessReject) -> bool {
    use BusinessRejectReason::{
        Delayed, LinkCongested, NotAvailable, PartitionDown, PartlyExecuted,
    };
    let reason = BusinessRejectReasonCode(reject.reason).known();
    reject.throttled != 0
        || matches!(
            reason,
            Some(NotAvailable | LinkCongested | PartitionDown | Delayed | PartlyExecuted)
        )
}
