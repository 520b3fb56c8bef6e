//! All instruments of a subscriber: finds the one of a message, and limits their memory.
//!
//! Called by `subscriber.rs` with each message once and in order. Next: `instrument.rs`.

use super::description::Part;
use super::digest::Digest;
use super::discovery::Discovery;
use super::listener::Listener;
use super::recap::{Stamp, auction_recap};
use crate::arbiter::Arrival;
use crate::book::BookMessage;
use crate::feed_event::{FeedEvent, State};
use crate::flags::ends_event;
use crate::instrument::{Instrument, Memory};
use crate::instrument_map::InstrumentMap;
use crate::recovery::{Collected, SnapshotSink};
use crate::{AuctionReader, SubscriberLimits};
use sbe_schemas::header::Message;
use sbe_schemas::internal::{INDICATIVE, RESULT};
use sbe_schemas::market_data as md;
use sbe_schemas::types::AuctionRecap;

/// All instruments, and the memory they use together.
pub(super) struct Books {
    limits: SubscriberLimits,
    pub(super) instruments: InstrumentMap<Instrument>,
    /// For new instruments: the sequence from which their messages are complete.
    complete_from: u64,
    /// The next messages are late.
    is_doubted: bool,
    /// More messages of the event follow.
    pub(super) is_amid_event: bool,
    pub(super) discovery: Discovery,
    used: Memory,
    auctions: AuctionReader,
}

impl Books {
    pub(super) fn new(limits: SubscriberLimits) -> Self {
        // Until the incremental channel is joined, snapshots are too old to be of use.
        Self {
            limits,
            instruments: InstrumentMap::default(),
            complete_from: u64::MAX,
            is_doubted: false,
            is_amid_event: false,
            discovery: Discovery::default(),
            used: Memory::default(),
            auctions: AuctionReader::default(),
        }
    }

    #[inline]
    pub(super) fn on_arrival(&mut self, arrival: Arrival<'_>, report: &mut impl Listener) {
        match arrival {
            Arrival::Joined { sequence } => self.on_loss(sequence, report),
            Arrival::Doubt => self.on_doubt(report),
            Arrival::Whole => self.on_whole(report),
            Arrival::Lost { from, to } => {
                report.on_event(FeedEvent::Gap { from, to });
                self.on_loss(to, report);
            }
            Arrival::Message { sequence, time, bytes } => {
                let event = FeedEvent::Message { sequence, time, bytes };
                self.auctions.on_event(&event);
                report.on_event(event);
                self.on_message(Stamp { sequence, time }, bytes, report);
                self.is_amid_event = !ends_event(bytes);
                if !self.is_amid_event {
                    report.on_event(FeedEvent::EndOfEvent { sequence });
                }
            }
        }
    }

    /// A late joiner of an idle venue does not even know the instruments.
    pub(super) fn need_snapshot(&self) -> bool {
        self.instruments.is_empty() && self.complete_from > 1
            || self.instruments.values().any(Instrument::needs_snapshot)
    }

    #[cold]
    fn on_doubt(&mut self, report: &mut impl Listener) {
        self.is_doubted = true;
        self.instruments.values_mut().for_each(|instrument| instrument.on_doubt(report));
    }

    #[cold]
    fn on_whole(&mut self, report: &mut impl Listener) {
        self.is_doubted = false;
        self.instruments.values_mut().for_each(|instrument| instrument.on_whole(report));
    }

    #[cold]
    fn on_loss(&mut self, to: u64, report: &mut impl Listener) {
        // Books affected by the lost part of an event are recovered from a snapshot, which is
        // always taken between two events.
        self.complete_from = to;
        self.discovery = if to > 1 { Discovery::BEGUN } else { Discovery::default() };
        self.is_doubted = false;
        self.is_amid_event = false;
        for instrument in self.instruments.values_mut() {
            instrument.on_loss(to, report);
        }
        self.used.waiting = 0;
    }

    fn on_message(&mut self, at: Stamp, bytes: &[u8], report: &mut impl Listener) {
        let Stamp { sequence, time } = at;
        if let Some(message) = &BookMessage::decode(bytes) {
            self.with(message.instrument(), report, |instrument, room, report| {
                if let BookMessage::Execute(m) = message {
                    instrument.recap.on_trade(at, m.trade_id.get(), m.price, m.qty);
                }
                instrument.on_message(sequence, message, room, report);
            });
        } else if let Ok((definition, ..)) = md::InstrumentDefinition::decode(bytes) {
            self.define(sequence, definition, report);
        } else if let Ok((status, ..)) = md::TradingStatus::decode(bytes) {
            self.with(status.instrument.get(), report, |instrument, _, report| {
                instrument.on_status(sequence, status, report);
            });
        } else if let Ok((bands, ..)) = md::PriceBands::decode(bytes) {
            self.with(bands.instrument.get(), report, |instrument, _, report| {
                instrument.on_bands(sequence, bands, report);
            });
        } else if let Ok((summary, ..)) = md::TradeSummary::decode(bytes) {
            report.on_event(FeedEvent::Summary { summary });
        } else if let Ok((trade, ..)) = md::Trade::decode(bytes) {
            if let Some(instrument) = self.instruments.get_mut(trade.instrument.get()) {
                instrument.recap.on_trade(at, trade.trade_id.get(), trade.price, trade.qty);
            }
            report.on_event(FeedEvent::Trade { trade });
        } else if let Ok((bust, ..)) = md::TradeBust::decode(bytes) {
            if let Some(instrument) = self.instruments.get_mut(bust.instrument.get()) {
                instrument.recap.on_bust(bust.trade_id.get());
            }
            report.on_event(FeedEvent::Bust { bust });
        } else if let Ok((indicative, ..)) = md::AuctionIndicative::decode(bytes) {
            let price = indicative.price;
            let exact = self.auctions.indicative(indicative);
            let auction = auction_recap(INDICATIVE, price, indicative.imbalance_side, exact, time);
            self.on_auction(indicative.instrument.get(), sequence, auction);
            report.on_event(FeedEvent::Indicative { indicative });
        } else if let Ok((result, ..)) = md::AuctionResult::decode(bytes) {
            let auction =
                auction_recap(RESULT, result.price, 0, self.auctions.result(result), time);
            self.on_auction(result.instrument.get(), sequence, auction);
            report.on_event(FeedEvent::AuctionResult { result });
        } else if let Some(part) = Part::decode(bytes) {
            self.describe(sequence, &part, report);
        }
    }

    pub(super) fn describe(&mut self, sequence: u64, part: &Part<'_>, report: &mut impl Listener) {
        self.with(part.origin().0, report, |it, _, _| it.description.apply(sequence, part));
    }

    fn on_auction(&mut self, number: u32, sequence: u64, auction: AuctionRecap) {
        if let Some(instrument) = self.instruments.get_mut(number) {
            instrument.recap.on_auction(sequence, auction);
        }
    }

    /// `next`: sequence of the next message of the incremental channel.
    fn on_collected(&mut self, collected: Collected, next: u64, report: &mut impl Listener) {
        match collected {
            Collected::Begun(begin) => {
                self.with(begin.instrument.get(), report, |instrument, _, report| {
                    instrument.define_by_snapshot(&begin, next, report);
                });
            }
            Collected::Complete(begin, snapshot) => {
                self.with(begin.instrument.get(), report, |instrument, room, report| {
                    instrument.on_snapshot(&begin, snapshot, room, report);
                });
            }
            Collected::Cut(begin) => {
                report.on_event(FeedEvent::SnapshotCut { instrument: begin.instrument.get() });
            }
            Collected::Wrong(begin) => report.on_event(FeedEvent::SnapshotWrong {
                instrument: begin.instrument.get(),
                rpt_seq: begin.rpt_seq.get(),
            }),
        }
    }

    fn define(
        &mut self,
        sequence: u64,
        definition: &md::InstrumentDefinition,
        report: &mut impl Listener,
    ) {
        self.with(definition.instrument.get(), report, |instrument, _, report| {
            instrument.recap.on_definition(sequence, definition.phase.known());
            instrument.define(sequence, definition, report);
        });
    }

    /// Changes a known or new instrument, and updates the memory in use.
    pub(super) fn with<T: Listener>(
        &mut self,
        number: u32,
        report: &mut T,
        act: impl FnOnce(&mut Instrument, Memory, &mut T),
    ) {
        let is_full = self.instruments.len() >= self.limits.instruments_max;
        if is_full && self.instruments.get(number).is_none() {
            return report.on_event(FeedEvent::Ignored { instrument: number });
        }
        let new = || Instrument::new(number, self.complete_from, self.is_doubted);
        let instrument = self.instruments.get_or_insert_with(number, new);
        let room = Memory {
            orders: self.limits.orders_max.saturating_sub(self.used.orders),
            waiting: self.limits.waiting_max.saturating_sub(self.used.waiting),
        };
        let before = instrument.memory();
        act(instrument, room, report);
        let after = instrument.memory();
        self.used.orders = self.used.orders - before.orders + after.orders;
        self.used.waiting = self.used.waiting - before.waiting + after.waiting;
    }
}

/// Passes the snapshots of one packet to the books.
pub(super) struct SnapshotUser<'a, L> {
    pub(super) books: &'a mut Books,
    pub(super) report: &'a mut L,
    /// Sequence of the next message of the incremental channel.
    pub(super) next: u64,
    pub(super) compares_orders: bool,
}

impl<L: Listener> SnapshotSink for SnapshotUser<'_, L> {
    fn needs_book(&self, instrument: u32) -> bool {
        let known = self.books.instruments.get(instrument);
        self.compares_orders || known.is_some_and(|known| known.state() != State::Live)
    }

    fn on_collected(&mut self, collected: Collected) {
        self.books.on_collected(collected, self.next, self.report);
    }

    fn on_digest(&mut self, digest: &Digest) {
        self.books.with(digest.begin.instrument.get(), self.report, |instrument, room, report| {
            instrument.on_digest(digest, room, report);
        });
    }
}
