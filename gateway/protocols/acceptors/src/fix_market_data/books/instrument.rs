//! Maintains the status and the ring of changes of one instrument.

use super::{
    AuctionOutcome, BookChange, CHANGES_MAX, Change, ChangeKind, Level, Listed, PublishedTrade,
    Status,
};
use marketdata::internal::prefetch;
use marketdata::{AuctionQuantities, BookMessage, State};
use sbe_schemas::Amount;
use sbe_schemas::header::text;
use sbe_schemas::internal::{RESULT, Recap};
use sbe_schemas::market_data as md;
use sbe_schemas::types::{AuctionRecap, Phase, PhaseCode, PhaseReason};
use std::collections::VecDeque;

impl Listed {
    pub(super) fn new(source: u8, definition: &md::InstrumentDefinition) -> Self {
        Self {
            source,
            definition: *definition,
            status: Status { phase: definition.phase.known(), reason: None, count: 0 },
            is_live: false,
            generation: 0,
            changes: VecDeque::new(),
            first: 0,
            held_from: u64::MAX,
            has_unread: false,
            event_seq: 0,
            event_from: 0,
            largest_event: 0,
            last_trade: None,
            newest_trade_id: 0,
            auctions: [None; 2],
            figures: None,
            seq: 0,
            rpt_seq: 0,
            rebuild: true,
            has_changed: false,
            counted_status: 0,
        }
    }

    /// Symbol (55).
    pub fn symbol(&self) -> &[u8] {
        text(&self.definition.symbol)
    }

    /// Definition of the instrument.
    pub fn definition(&self) -> &md::InstrumentDefinition {
        &self.definition
    }

    /// Phase of the instrument.
    pub fn status(&self) -> Status {
        self.status
    }

    /// Whether the book is complete.
    pub fn is_live(&self) -> bool {
        self.is_live
    }

    /// Rises whenever the book is lost or recovered.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// The entry of the ring with this number, from [`Self::first`] up to but not including
    /// [`Self::end`].
    pub fn change(&self, number: u64) -> Option<&Change> {
        self.changes.get(usize::try_from(number.checked_sub(self.first)?).ok()?)
    }

    /// Number of the oldest entry of the ring.
    pub fn first(&self) -> u64 {
        self.first
    }

    /// Number of the next entry.
    pub fn end(&self) -> u64 {
        self.first + self.changes.len() as u64
    }

    /// The last trade, unless it was busted.
    pub fn last_trade(&self) -> Option<PublishedTrade> {
        self.last_trade
    }

    /// Indicative price of the current auction, or the result of the last one.
    pub fn auction(&self) -> Option<AuctionOutcome> {
        self.auctions().last()
    }

    /// [`Self::auction`] for both the opening and the closing auction, the older one first.
    pub(crate) fn auctions(&self) -> impl Iterator<Item = AuctionOutcome> {
        let mut auctions = self.auctions;
        auctions.sort_by_key(|auction| auction.map(|auction| (!auction.is_result, auction.time)));
        auctions.into_iter().flatten()
    }

    /// Log sequence of the last event of this instrument; 0: none since its book was taken from a
    /// snapshot.
    pub fn seq(&self) -> u64 {
        self.seq
    }

    /// `rptSeq` up to which the book includes changes.
    pub fn rpt_seq(&self) -> u64 {
        self.rpt_seq
    }

    /// Prefetches what a change of the book uses.
    pub(super) fn prefetch(&self) {
        prefetch(&self.has_changed);
        prefetch(&self.definition.instrument);
        prefetch(&self.changes);
        prefetch(&self.first);
        prefetch(&self.rpt_seq);
    }

    pub(super) fn push_change(&mut self, seq: u64, subject: ChangeKind) {
        if self.changes.is_empty() || self.event_seq != seq {
            self.event_seq = seq;
            self.event_from = self.end();
        }
        self.largest_event = self.largest_event.max(self.end() + 1 - self.event_from);
        if self.changes.len() >= CHANGES_MAX && self.first < self.held_from {
            self.changes.pop_front();
            self.first += 1;
        }
        self.seq = seq;
        self.changes.push_back(Change { seq, rpt_seq: self.rpt_seq, what: subject });
    }

    /// Returns the memory of changes that are no longer held.
    pub(super) fn trim_changes(&mut self) {
        if !std::mem::take(&mut self.has_unread) {
            self.first = self.end();
            self.changes.clear();
        }
        let excess = self.changes.len().saturating_sub(CHANGES_MAX) as u64;
        let dropped = excess.min(self.held_from.saturating_sub(self.first));
        self.changes.drain(..dropped as usize);
        self.first += dropped;
        if self.changes.capacity() > 4 * self.changes.len().max(CHANGES_MAX) {
            self.changes.shrink_to(CHANGES_MAX);
        }
    }

    /// Discards the ring, so that every subscription starts again with a snapshot.
    pub(super) fn discard_changes(&mut self) {
        self.first = self.end() + 1;
        self.changes.clear();
        self.last_trade = None;
        self.newest_trade_id = 0;
        self.auctions = [None; 2];
        self.rebuild = true;
    }

    /// Takes what happened before the book was joined, or while messages were lost.
    pub(super) fn take_recap(&mut self, recap: &Recap) {
        let message = &recap.0;
        self.last_trade = (message.trade_id.get() != 0).then(|| PublishedTrade {
            trade_id: message.trade_id.get(),
            price: message.trade_price.get(),
            qty: message.trade_qty.get(),
            time: message.trade_time.get(),
        });
        self.status.reason = if message.has_reason != 0 { message.reason.known() } else { None };
        let outcome = |auction: AuctionRecap, is_closing| {
            let [qty, imbalance_qty] = [auction.qty, auction.imbalance_qty].map(Amount::from);
            let narrow = |qty: Amount| i64::try_from(qty.mantissa()).unwrap_or(i64::MAX);
            AuctionOutcome {
                is_result: auction.state == RESULT,
                is_closing,
                price: auction.price.get(),
                qty: narrow(qty),
                imbalance_side: auction.imbalance_side,
                imbalance_qty: narrow(imbalance_qty),
                exact: AuctionQuantities { qty: Some(qty), imbalance_qty: Some(imbalance_qty) },
                time: auction.time.get(),
            }
        };
        let [opening, closing] = recap.auctions();
        self.auctions = [
            opening.map(|auction| outcome(auction, false)),
            closing.map(|auction| outcome(auction, true)),
        ];
    }

    /// Takes the state of the book. Every subscription starts again with a snapshot.
    pub(super) fn begin_generation(&mut self, known: Option<&marketdata::Instrument>) {
        self.is_live = known.is_some_and(|known| known.state() == State::Live);
        self.generation += 1;
        if let Some((recap, true)) = known.map(marketdata::Instrument::recap) {
            self.take_recap(recap);
        }
        let Some(book) = known.map(marketdata::Instrument::book) else { return };
        self.rpt_seq = book.rpt_seq();
    }

    pub(super) fn on_change(
        &mut self,
        message: &BookMessage,
        before: Option<marketdata::RestingOrder>,
        level: Level,
    ) {
        let (qty, seq) = match message {
            BookMessage::Add(body) => (body.qty.get(), body.seq.get()),
            BookMessage::Reduce(body) => (body.qty.get(), body.seq.get()),
            BookMessage::Delete(body) => (0, body.seq.get()),
            BookMessage::Execute(body) => (body.leaves_qty.get(), body.seq.get()),
            BookMessage::Clear(_) | BookMessage::Checksum(_) => return,
        };
        let (side, price, priority, order_id) = match (&before, message) {
            (Some(order), _) => (order.side, order.price, order.priority, order.order_id),
            (None, BookMessage::Add(body)) => {
                let Some(side) = body.side.known() else { return };
                (side, body.price, body.rpt_seq.get(), body.order_id.get())
            }
            (None, _) => return,
        };
        let was_in_book = before.is_some();
        let open_before = before.map_or(0, |order| order.qty.get());
        let orders = i32::from(qty > 0) - i32::from(was_in_book);
        let qty_change = i128::from(qty) - i128::from(open_before);
        let level_before = Level {
            qty: level.qty - qty_change,
            orders: level.orders.wrapping_add_signed(-orders),
        };
        self.rpt_seq = message.rpt_seq();
        let change = BookChange {
            side,
            price,
            priority,
            order_id,
            was: was_in_book,
            qty,
            level_before,
            level,
        };
        self.push_change(seq, ChangeKind::Book(change));
    }

    pub(super) fn on_trade(&mut self, seq: u64, trade: PublishedTrade) {
        // An uncross reports each trade twice, once per order.
        if self.newest_trade_id < trade.trade_id {
            self.last_trade = Some(trade);
            self.newest_trade_id = trade.trade_id;
            self.push_change(seq, ChangeKind::Trade(trade));
        }
    }

    pub(super) fn on_bust(&mut self, seq: u64, trade: PublishedTrade) {
        if self.last_trade.is_some_and(|last| last.trade_id == trade.trade_id) {
            self.last_trade = None;
        }
        self.push_change(seq, ChangeKind::Bust(trade));
    }

    pub(super) fn on_auction(&mut self, seq: u64, auction: AuctionOutcome) {
        let is_closing = self.status.phase == Some(Phase::ClosingAuction);
        let auction = AuctionOutcome { is_closing, ..auction };
        let [opening, closing] = &mut self.auctions;
        *(if is_closing { closing } else { opening }) = Some(auction);
        self.push_change(seq, ChangeKind::Auction(auction));
    }

    pub(super) fn on_phase(&mut self, phase: PhaseCode, reason: Option<PhaseReason>) {
        let phase = phase.known();
        let ends = |auction: &mut AuctionOutcome| {
            Recap::ends(auction.is_result, auction.is_closing, phase)
        };
        let ended = self.auctions.each_mut().map(|auction| auction.take_if(ends));
        for auction in ended.into_iter().flatten().filter(|auction| !auction.is_result) {
            // The auction ended without a result, so its indicative price is void.
            let exact = AuctionQuantities { qty: Some(Amount::ZERO), ..auction.exact };
            let nothing = AuctionOutcome { is_result: true, price: None, qty: 0, exact, ..auction };
            self.push_change(self.seq, ChangeKind::Auction(nothing));
        }
        self.status = Status { phase, reason, count: self.status.count + 1 };
    }
}
