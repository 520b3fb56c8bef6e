//! Keeps a quote that waits for funds from leaving stale sides in the book. Since rules 18.
//!
//! A quote that only reduces does not wait. Any other first withdraws the sides that it changes, or
//! reduces them in their place, and supersedes those that wait before it.
//! Next: `rules/orders/quotes.rs` acts on the marks.

use crate::log::output::Output;
use crate::rules::orders::quote_changes::QuoteChange;
use crate::rules::orders::quotes::RequestedSide;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::CancelFilter;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::quotes::{OutdatedSide, QuoteMarks, SideSet};
use crate::state::partitions::waiting::{Waiter, WaitingRequest};
use crate::state::request_kind::{Numbering, RequestKind};
use crate::state::tasks::{Quoting, Terms};
use sbe_schemas::journal as j;

/// A side of the current request, and the newest waiting one that it replaces.
struct Succession {
    later: RequestedSide,
    /// The position of the earlier request.
    position: usize,
    earlier: RequestedSide,
}

impl WaitingRequest {
    /// Marks the sides of a quote that a cancel covers. The others stay.
    pub(super) fn cancel_sides(&mut self, filter: &CancelFilter) {
        let mut has_other_side = false;
        for RequestedSide { entry, instrument, side, .. } in RequestedSide::all_of(&self.command) {
            if filter.instrument.is_none_or(|selected| selected.number() == instrument)
                && filter.side.is_none_or(|selected| selected == side)
            {
                self.quote.cancelled.add(entry, side);
            }
            has_other_side |= !self.quote.cancelled.has(entry, side);
        }
        self.is_cancelled |= !has_other_side;
    }
}

impl Engine {
    /// Whether a request is a quote that takes effect in part when it arrives. A resend does not,
    /// because it may repeat an old one.
    pub(super) fn is_fresh_quote(&self, command: &Inbound<'_>, numbering: Numbering) -> bool {
        let details = self.extension::<j::RequestDetails>(command);
        command.kind == RequestKind::Quote
            && numbering == Numbering::New
            && !command.poss_resend()
            && details.is_none_or(|details| details.objection.tag.get() == 0)
            && self.rules.reduces_on_arrival()
    }

    /// Whether each side of a quote withdraws or reduces an open one, and nothing must be fetched.
    pub(crate) fn only_reduces_quotes(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> bool {
        let Ok(quote) = j::MassQuote::view(command.bytes) else { return false };
        let terms = Terms::of(quote.block);
        let reduces = |wanted: RequestedSide| {
            let Some(slot) = self.quote_before(session, &wanted) else { return false };
            let replacement = self.check_requote(session, slot, &terms, &wanted);
            replacement.is_some_and(|replacement| self.is_reduction(slot, &replacement))
        };
        self.rules.reduces_on_arrival()
            && RequestedSide::all_of(command.bytes)
                .filter(|it| it.price.get().is_some())
                .all(reduces)
            && self.has_all_that_it_adds(session, command)
    }

    /// Whether a quote may run before its client's waiting requests. The responses for one
    /// instrument keep their order.
    pub(super) fn may_quote_overtake(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> bool {
        let waiting = self.partitions.waiting.waits[&self.current_waiter(session)].requests.len();
        self.only_reduces_quotes(session, command)
            && self.successions(session, command, waiting).is_empty()
    }

    /// Follows the arrival of a quote at the end of its client's waiting requests.
    pub(super) fn supersede_quotes(&mut self, session: SessionIndex, command: &Inbound<'_>) {
        let waiter = self.current_waiter(session);
        let own = self.partitions.waiting.queue_mut(waiter).len() - 1;
        for Succession { later, position, earlier } in self.successions(session, command, own) {
            let requests = self.partitions.waiting.queue_mut(waiter);
            let marks = &mut requests[position].quote;
            marks.superseded.add(earlier.entry, earlier.side);
            if earlier.price.get().is_some() && !marks.cancelled.has(earlier.entry, earlier.side) {
                requests[own].quote.withdrawn.add(later.entry, later.side);
            }
        }
        self.withdraw_changed_sides(session, command, own);
    }

    /// Searches the first `count` waiting requests, newest first. Older sides are superseded already.
    fn successions(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
        count: usize,
    ) -> Vec<Succession> {
        let requests = &self.partitions.waiting.waits[&self.current_waiter(session)].requests;
        let mut open = Vec::from_iter(RequestedSide::all_of(command.bytes));
        let mut found = Vec::new();
        for (position, request) in requests.range(..count).enumerate().rev() {
            if open.is_empty() {
                break;
            }
            if !self.is_of_current_firm(session, request) {
                continue;
            }
            let known = found.len();
            for earlier in RequestedSide::all_of(&request.command) {
                let later = open
                    .iter()
                    .find(|it| it.instrument == earlier.instrument && it.side == earlier.side);
                found.extend(later.map(|&later| Succession { later, position, earlier }));
            }
            if !Inbound::stored(&request.command).poss_resend() {
                open.retain(|side| {
                    found[known..].iter().all(|it| it.later.instrument != side.instrument)
                });
            }
        }
        found
    }

    /// Begins to withdraw the open sides that the waiting quote at this position changes. Returns
    /// whether there are any.
    pub(crate) fn withdraw_changed_sides(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        position: usize,
    ) -> bool {
        let waiter = self.current_waiter(session);
        for wanted in RequestedSide::all_of(command.bytes) {
            let Some(slot) = self.quote_before(session, &wanted) else { continue };
            let order = self.orders.get(slot);
            let definition = &self.instruments[order.instrument];
            let is_unchanged = wanted.price.get() == Some(definition.price(order.ticks))
                && wanted.qty == definition.qty(order.open_lots());
            if !is_unchanged {
                self.quotes.outdated.push(self.outdated_side(session, slot, command, &wanted));
                let marks = &mut self.partitions.waiting.queue_mut(waiter)[position].quote;
                marks.withdrawn.add(wanted.entry, wanted.side);
            }
        }
        let has_outdated = !self.quotes.outdated.is_empty();
        if has_outdated {
            self.tasks_mut().quoting = Some(Quoting::Withdrawing);
        }
        has_outdated
    }

    fn outdated_side(
        &self,
        session: SessionIndex,
        slot: Slot,
        command: &Inbound<'_>,
        wanted: &RequestedSide,
    ) -> OutdatedSide {
        let order = self.books.id(slot);
        if self.rules.reduces_quotes_in_place()
            && let Ok(quote) = j::MassQuote::view(command.bytes)
            && let Some(new) = self.check_requote(session, slot, &Terms::of(quote.block), wanted)
            && new.keeps_priority
        {
            return OutdatedSide::Reduced { order, lots: new.lots };
        }
        OutdatedSide::Withdrawn(order)
    }

    /// A request may name a side twice, so it can have ended, or be smaller already.
    fn reduce_quote(&mut self, slot: Option<Slot>, lots: i64, sink: &mut Output<'_>) {
        let Some(slot) = slot else { return };
        let before = *self.orders.get(slot);
        if lots < before.lots {
            self.orders.get_mut(slot).lots = lots;
            self.risk.change(&self.exposure_of(&before), &self.exposure_of(self.orders.get(slot)));
            self.reduce_in_book(slot, before.lots - lots, sink);
            self.note_quote(slot, QuoteChange::Replaced(*self.ids.of_open(slot)), sink);
        }
    }

    /// A superseded side, without what the later quote has already taken from it in the book.
    #[cold]
    pub(crate) fn as_reduced(&self, slot: Slot, wanted: RequestedSide) -> RequestedSide {
        let order = self.orders.get(slot);
        let open_qty = self.instruments[order.instrument].qty(order.open_lots());
        if self.rules.reduces_quotes_in_place() && open_qty < wanted.qty {
            return RequestedSide { qty: open_qty, ..wanted };
        }
        wanted
    }

    pub(crate) fn withdraw_next_outdated(&mut self, sink: &mut Output<'_>) {
        match self.quotes.outdated.pop() {
            Some(OutdatedSide::Withdrawn(order)) => {
                self.withdraw_quote(self.books.find(order), sink)
            }
            Some(OutdatedSide::Reduced { order, lots }) => {
                self.reduce_quote(self.books.find(order), lots, sink)
            }
            None => self.tasks_mut().quoting = None,
        }
    }

    /// Lets a client's first request run with all sides cancelled, if it is a quote that has withdrawn
    /// others: a business reject would not report them. `false`: it is no such quote.
    pub(super) fn cancel_all_sides(&mut self, waiter: Waiter) -> bool {
        let marks = &mut self.partitions.waiting.queue_mut(waiter)[0].quote;
        let has_withdrawn = marks.withdrawn != SideSet::EMPTY;
        if has_withdrawn {
            marks.cancelled = SideSet::ALL;
        }
        has_withdrawn
    }

    pub(crate) fn marks_of_running_quote(&self) -> QuoteMarks {
        let room = &self.partitions.waiting;
        room.running.map_or(QuoteMarks::default(), |waiter| room.waits[&waiter].requests[0].quote)
    }
}
