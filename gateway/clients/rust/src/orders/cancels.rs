//! Follows each cancel until its orders have ended, or it has failed for good.
//!
//! A cancel that the venue rejects for now is sent again under a new number. `history.rs` repeats
//! the ones that a connection has lost. Next: `leaving.rs`, which waits for them.

use super::echo::{self, Echo};
use super::identity::{Amendment, Identities, OrderName};
use sbe_client::{Report, TypedReport};
use sbe_schemas::header::{Message, MessageHeader, header, text};
use sbe_schemas::internal::NS_PER_MS;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    BusinessRejectReason, BusinessRejectReasonCode, CancelCause, CxlRejReason, CxlRejResponseTo,
    MassActionType,
};
use std::collections::VecDeque;
use std::fmt;

/// The pause before cancels are repeated doubles from the first value to the second.
const PAUSE_NS_MIN: u64 = 100 * NS_PER_MS;
const PAUSE_NS_MAX: u64 = 1000 * NS_PER_MS;
const CANCELS_RESERVED: usize = 1024;
const MESSAGE_BYTES_MAX: usize = size_of::<MessageHeader>() + size_of::<oe::Cancel>();

#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Order,
    Mass,
    Quotes,
}

/// A request that only takes orders out of the market.
#[derive(Clone, Copy)]
pub(super) struct Cancel {
    scope: Scope,
    id: Echo,
    /// As the program has written it.
    message: [u8; MESSAGE_BYTES_MAX],
    length: usize,
    /// Of its last attempt.
    number: u64,
    named_order: Option<OrderName>,
    is_repeat: bool,
    /// [`Cancels::entries`] at its last attempt.
    entries_before: u64,
    /// Its first reject, if the program gets that.
    pub(super) reject: Option<Reject>,
}

#[derive(Clone, Copy)]
pub(super) struct Reject {
    pub(super) reason: &'static str,
    /// The number of events before its report.
    pub(super) event_index: u64,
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
    postponed: VecDeque<Cancel>,
    repeat_at: u64,
    pause_ns: u64,
    /// Counts the requests that enter orders or quotes, or lift a block.
    entries: u64,
}

impl Cancel {
    /// `None`: the request is no cancel.
    pub(super) fn of(request: &[u8]) -> Option<Self> {
        match header(request).ok()?.template_id.get() {
            oe::Cancel::TEMPLATE_ID => Self::copy::<oe::Cancel>(Scope::Order, request),
            oe::QuoteCancel::TEMPLATE_ID => Self::copy::<oe::QuoteCancel>(Scope::Quotes, request),
            _ => match mass_action_type(request)? {
                MassActionType::Cancel | MassActionType::Kill => {
                    Self::copy::<oe::MassAction>(Scope::Mass, request)
                }
                MassActionType::Block | MassActionType::Unblock => None,
            },
        }
    }

    fn copy<M: Message>(scope: Scope, request: &[u8]) -> Option<Self> {
        const { assert!(size_of::<MessageHeader>() + size_of::<M>() <= MESSAGE_BYTES_MAX) };
        let mut message = [0; _];
        let length = echo::block::<M>(request)?.encode(&mut message)?;
        Some(Self {
            scope,
            id: echo::of_request(request)?,
            message,
            length,
            number: 0,
            named_order: None,
            is_repeat: false,
            entries_before: 0,
            reject: None,
        })
    }

    pub(super) fn message(&self) -> &[u8] {
        &self.message[..self.length]
    }
}

impl fmt::Display for Cancel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.scope {
            Scope::Order => "cancel",
            Scope::Mass => "mass cancel",
            Scope::Quotes => "quote cancel",
        };
        write!(f, "{kind} {}", text(&self.id).escape_ascii())?;
        self.reject.map_or(Ok(()), |reject| write!(f, " ({})", reject.reason))
    }
}

impl Cancels {
    pub(super) fn new() -> Self {
        Self {
            sent: std::array::from_fn(|_| VecDeque::with_capacity(CANCELS_RESERVED)),
            postponed: VecDeque::new(),
            repeat_at: 0,
            pause_ns: PAUSE_NS_MIN,
            entries: 0,
        }
    }

    pub(super) fn open(&self) -> impl Iterator<Item = &Cancel> {
        self.postponed.iter().chain(self.sent.iter().flatten())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open().next().is_none()
    }

    pub(super) fn clear(&mut self) {
        self.sent.iter_mut().for_each(VecDeque::clear);
        self.postponed.clear();
    }

    /// `sent` is the cancel as the venue gets it.
    pub(super) fn on_sent(&mut self, mut cancel: Cancel, number: u64, sent: &[u8]) {
        cancel.number = number;
        cancel.named_order = Amendment::of(sent).map(|amendment| amendment.order);
        cancel.entries_before = self.entries;
        self.sent[cancel.scope as usize].push_back(cancel);
    }

    pub(super) fn on_other_request(&mut self, request: &[u8]) {
        let entering = [
            oe::NewOrder::TEMPLATE_ID,
            oe::NewOrderShort::TEMPLATE_ID,
            oe::NewOrderList::TEMPLATE_ID,
            oe::MassQuote::TEMPLATE_ID,
        ];
        if header(request).is_ok_and(|header| entering.contains(&header.template_id.get()))
            || mass_action_type(request) == Some(MassActionType::Unblock)
        {
            self.entries += 1;
        }
    }

    /// Forgets the cancels up to this number, whose responses will never come.
    pub(super) fn forget_up_to(&mut self, number: u64) {
        for sent in &mut self.sent {
            let count = sent.partition_point(|cancel| cancel.number <= number);
            sent.drain(..count);
        }
    }

    /// After a reset, the requests with these ascending numbers have the numbers from 1 on.
    pub(super) fn renumber(&mut self, moved: &[u64]) {
        for sent in &mut self.sent {
            sent.retain_mut(|cancel| {
                let Ok(index) = moved.binary_search(&cancel.number) else { return false };
                cancel.number = index as u64 + 1;
                true
            });
        }
    }

    pub(super) fn on_report(
        &mut self,
        report: &Report,
        identities: &Identities,
        event_index: u64,
        now_ns: u64,
    ) -> Outcome {
        let Some(mut cancel) = self.remove_cancel_of(report) else { return Outcome::Ordinary };
        let Some(reason) = report.reject_reason() else {
            self.pause_ns = PAUSE_NS_MIN;
            return Outcome::Ordinary;
        };
        let reject = Some(Reject { reason, event_index });
        match report.typed() {
            TypedReport::CancelReject(response) if !echo::is_order_open(response) => {
                let order =
                    Amendment::of(cancel.message()).map(|given| identities.resolve(given.order));
                let has_better_name = order != cancel.named_order && !cancel.is_repeat;
                if response.reason != CxlRejReason::UnknownOrder.into() || !has_better_name {
                    return Outcome::Ordinary;
                }
                self.postpone(cancel, now_ns);
                Outcome::Hidden
            }
            TypedReport::BusinessReject(response) if is_temporary(response) => {
                let is_first = cancel.reject.is_none();
                cancel.reject = cancel.reject.or(reject);
                self.postpone(cancel, now_ns + self.pause_ns);
                if is_first { Outcome::Postponed(cancel) } else { Outcome::Hidden }
            }
            _ => Outcome::Failed(Cancel { reject, ..cancel }),
        }
    }

    /// When [`Self::take_due`] has a cancel.
    pub(super) fn repeat_at(&self) -> u64 {
        if self.postponed.is_empty() { u64::MAX } else { self.repeat_at }
    }

    pub(super) fn take_due(&mut self, now_ns: u64) -> Option<Cancel> {
        if now_ns < self.repeat_at {
            return None;
        }
        let cancel = self.postponed.pop_front()?;
        if self.postponed.is_empty() {
            self.pause_ns = PAUSE_NS_MAX.min(2 * self.pause_ns);
        }
        Some(Cancel { is_repeat: true, ..cancel })
    }

    /// Whether a repeat would also end orders that the program has sent after the cancel.
    pub(super) fn is_overtaken(&self, cancel: &Cancel) -> bool {
        cancel.scope != Scope::Order && cancel.entries_before != self.entries
    }

    fn postpone(&mut self, cancel: Cancel, until: u64) {
        self.repeat_at = self.repeat_at().min(until);
        self.postponed.push_back(cancel);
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
            TypedReport::QuoteAck(_) => Scope::Quotes,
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
        sent.remove(sent.iter().position(|cancel| cancel.id == id)?)
    }
}

fn mass_action_type(request: &[u8]) -> Option<MassActionType> {
    echo::block::<oe::MassAction>(request)?.action.known()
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
