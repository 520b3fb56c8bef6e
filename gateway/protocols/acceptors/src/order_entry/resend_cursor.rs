//! Cursor over a session's message store: what the client still has to get.
//!
//! While a client is live, the cursor is at the tail and messages come from the event ring. A
//! resend, or a client that reads too slowly, leaves the cursor behind the tail. Then messages come
//! from the message store in small pieces, read by the resender, until the cursor reaches the
//! tail again. The last few live messages are kept beside it, because the shadow engine lags behind
//! the ring. All buffers have a fixed size.
//!
//! Over FIX, new messages wait until a resend is complete. A binary client is informed where each
//! piece begins and ends, so new messages are sent between the pieces.

use super::resend_budget::ResendBudget;
use engine::Event;
use std::collections::VecDeque;
use storage::derived::message_store::MessageStoreId;

/// Live messages kept while the cursor is behind.
const BRIDGE_MESSAGES: usize = 128;

/// First and last number of a range to resend.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResendRange {
    /// Next number to send.
    pub from: u64,
    /// Last number.
    pub to: u64,
    /// First of the administrative messages skipped so far, with its time for the gap fill.
    pub gap: Option<(u64, u64)>,
}

/// The next step for a client.
#[derive(Debug, PartialEq, Eq)]
pub enum Next {
    /// None: the client has received everything.
    Live,
    /// Send this message, which is kept here.
    Bridged,
    /// Fetch these messages from the message store.
    Fetch {
        /// First number.
        from: u64,
        /// Last number.
        to: u64,
    },
}

/// The cursor; see the top of this file.
pub struct ResendCursor {
    /// The message store; session 0 before the logon.
    pub id: MessageStoreId,
    /// First number that was never sent on this connection.
    pub next: u64,
    /// Number after the newest message of the event ring.
    pub tail: u64,
    /// The range that the client has requested. Over FIX it is sent first.
    pub again: Option<ResendRange>,
    /// New messages may be sent between the pieces of a resend.
    pub interleaves: bool,
    /// Ticket of the piece that is being fetched.
    pub ticket: Option<u64>,
    /// Since when the cursor is behind and has not moved.
    pub behind_since: Option<u64>,
    /// The number at which the resend in progress began.
    resend_from: u64,
    budget: ResendBudget,
    bridge: VecDeque<Event>,
    /// The details of the messages in `bridge`, and of earlier ones.
    details: VecDeque<Event>,
}

impl Default for ResendCursor {
    fn default() -> Self {
        Self {
            id: MessageStoreId { session: 0, generation: 0 },
            next: 0,
            tail: 0,
            again: None,
            interleaves: false,
            ticket: None,
            behind_since: None,
            resend_from: 0,
            budget: ResendBudget::default(),
            bridge: VecDeque::with_capacity(BRIDGE_MESSAGES),
            details: VecDeque::with_capacity(BRIDGE_MESSAGES),
        }
    }
}

impl ResendCursor {
    /// A Logon was accepted with this number. Earlier messages are sent only on request.
    pub fn begin(&mut self, id: MessageStoreId, number: u64) {
        self.reset();
        self.id = id;
        self.next = number;
        self.tail = number;
    }

    /// Resets the cursor for the next client in this slot.
    pub fn reset(&mut self) {
        self.bridge.clear();
        self.details.clear();
        self.budget = ResendBudget::default();
        self.again = None;
        self.ticket = None;
        self.behind_since = None;
        self.next = 0;
        self.tail = 0;
        self.interleaves = false;
        self.id = MessageStoreId { session: 0, generation: 0 };
    }

    /// Records a message of the event ring. `true`: it can be sent at once, if there is room.
    pub fn on_report(&mut self, event: &Event) -> bool {
        assert_eq!(event.head.number.get(), self.tail, "numbers of a session have no gaps");
        let live = self.next == self.tail && (self.again.is_none() || self.interleaves);
        self.tail += 1;
        live
    }

    /// Keeps the message just recorded, because it could not be sent or waits behind others.
    pub fn keep(&mut self, event: &Event, now: u64) {
        self.behind_since.get_or_insert(now);
        if self.bridge.len() == BRIDGE_MESSAGES {
            self.bridge.pop_front();
        }
        self.bridge.push_back(*event);
    }

    /// Keeps the details of the message just kept.
    pub(super) fn keep_details(&mut self, details: &Event) {
        if self.details.len() == BRIDGE_MESSAGES {
            self.details.pop_front();
        }
        self.details.push_back(*details);
    }

    pub(super) fn details_of(&self, report: &Event) -> Option<&Event> {
        self.details.get(
            self.details
                .binary_search_by_key(&report.head.number.get(), |details| {
                    details.head.number.get()
                })
                .ok()?,
        )
    }

    /// Requests a resend of these numbers. A range in progress is extended, not replaced. Messages
    /// that this connection never got are excluded: they follow anyway, without PossDupFlag.
    /// `false`: nothing is left to resend.
    pub fn request_resend(&mut self, from: u64, to: u64) -> bool {
        let mut from = from;
        let mut to = to.min(self.next.saturating_sub(1));
        if let Some(in_progress) = &mut self.again {
            // Some clients repeat their request for each message that arrives above the gap.
            if from == self.resend_from {
                in_progress.to = in_progress.to.max(to);
                return true;
            }
            let begun = in_progress.gap.map_or(in_progress.from, |(first, _)| first);
            from = from.min(begun);
            to = to.max(in_progress.to);
        }
        if from > to {
            return false;
        }
        self.again = Some(ResendRange { from, to, gap: None });
        self.resend_from = from;
        self.ticket = None;
        true
    }

    /// Whether the next piece may be fetched now. Only resends are paced.
    pub(super) fn may_fetch(&mut self, now: u64) -> bool {
        self.again.is_none() || self.budget.try_spend(now, self.tail)
    }

    /// Whether the client has received everything.
    pub fn is_live(&self) -> bool {
        self.again.is_none() && self.next == self.tail
    }

    /// The next step that brings the client up to date.
    pub fn next_step(&self) -> Next {
        let first = self.bridge.front().map(|event| event.head.number.get());
        let bridged = self.next < self.tail && first.is_some_and(|first| first <= self.next);
        match self.again {
            Some(_) if self.interleaves && bridged => Next::Bridged,
            Some(again) => Next::Fetch { from: again.from, to: again.to },
            None if self.next == self.tail => Next::Live,
            None if bridged => Next::Bridged,
            None => Next::Fetch { from: self.next, to: self.tail - 1 },
        }
    }

    /// The kept message at the cursor.
    pub fn bridged(&mut self) -> Option<&Event> {
        while self.bridge.front().is_some_and(|event| event.head.number.get() < self.next) {
            self.bridge.pop_front();
        }
        self.bridge.front()
    }

    /// Records that a message was sent for the first time.
    pub fn sent(&mut self) {
        self.next += 1;
        if self.is_live() {
            self.caught_up();
        }
    }

    /// Records that a message was sent. Only a client that accepts nothing counts as slow.
    pub(crate) fn progressed(&mut self, now: u64) {
        if let Some(since) = &mut self.behind_since {
            *since = now;
        }
    }

    /// The cursor has reached the tail.
    pub fn caught_up(&mut self) {
        self.behind_since = None;
        self.bridge.clear();
        self.details.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use zerocopy::FromZeros;

    fn report(number: u64) -> Event {
        let mut event = Event::new_zeroed();
        event.head.number.set(number);
        event
    }

    #[test]
    fn a_second_request_widens_the_first_and_never_reaches_what_was_not_sent() {
        let mut flow = ResendCursor::default();
        flow.begin(MessageStoreId { session: 1, generation: 1 }, 1);
        for number in 1..=50 {
            assert!(flow.on_report(&report(number)));
            flow.sent();
        }
        assert!(flow.request_resend(10, 14) && flow.request_resend(40, 44));
        assert_eq!(flow.next_step(), Next::Fetch { from: 10, to: 44 });
        for number in 51..=60 {
            assert!(!flow.on_report(&report(number)), "it waits behind the resend");
            flow.keep(&report(number), 0);
        }
        assert!(flow.request_resend(1, 60));
        assert_eq!(flow.next_step(), Next::Fetch { from: 1, to: 50 });
        flow.again = None;
        assert!(!flow.request_resend(55, 60), "those come by themselves");
        assert_eq!(flow.next_step(), Next::Bridged);
    }

    #[test]
    fn a_repeated_request_does_not_restart_the_resend_in_progress() {
        let mut flow = ResendCursor::default();
        flow.begin(MessageStoreId { session: 1, generation: 1 }, 500);
        assert!(flow.request_resend(10, 300));
        flow.again = Some(ResendRange { from: 74, to: 300, gap: None });
        flow.ticket = Some(7);
        assert!(flow.request_resend(10, 310));
        assert_eq!((flow.next_step(), flow.ticket), (Next::Fetch { from: 74, to: 310 }, Some(7)));
    }

    #[test]
    fn what_is_new_comes_between_the_pieces_of_a_binary_retransmission() {
        let mut flow = ResendCursor::default();
        flow.begin(MessageStoreId { session: 1, generation: 1 }, 1);
        flow.interleaves = true;
        for number in 1..=50 {
            assert!(flow.on_report(&report(number)));
            flow.sent();
        }
        assert!(flow.request_resend(1, 50));
        assert!(flow.on_report(&report(51)), "at once");
        flow.sent();
        assert!(flow.on_report(&report(52)));
        flow.keep(&report(52), 0); // There was no room.
        assert!(!flow.on_report(&report(53)), "behind the one before");
        flow.keep(&report(53), 0);
        assert_eq!(flow.next_step(), Next::Bridged);
        flow.sent();
        flow.sent();
        assert_eq!(flow.next_step(), Next::Fetch { from: 1, to: 50 });
        flow.again = None;
        assert_eq!(flow.next_step(), Next::Live);
    }

    #[test]
    fn a_cursor_that_fell_behind_takes_the_bridge_when_the_message_store_has_brought_it_there() {
        let mut flow = ResendCursor::default();
        flow.begin(MessageStoreId { session: 1, generation: 1 }, 1);
        for number in 1..=300 {
            flow.on_report(&report(number));
            flow.keep(&report(number), 0);
        }
        assert_eq!(flow.next_step(), Next::Fetch { from: 1, to: 300 });
        for _ in 1..=172 {
            flow.sent();
        }
        assert_eq!(flow.next_step(), Next::Bridged);
        for number in 173..=300 {
            assert_eq!(flow.bridged().map(|event| event.head.number.get()), Some(number));
            flow.sent();
        }
        assert_eq!(flow.next_step(), Next::Live);
    }
}
