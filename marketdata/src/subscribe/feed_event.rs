//! Events that a subscriber reports to its caller, and their counters.

use crate::book::{BookError, BookMessage, RestingOrder};
use sbe_schemas::market_data as md;

/// State of an instrument's book.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// Correct up to its `rptSeq`, but messages were lost since then and may have concerned it. The
    /// next message decides: if it follows, nothing was missed; otherwise the book must be
    /// recovered.
    Stale,
    /// Not valid: it waits for a snapshot. Messages are kept and applied afterwards.
    Recovering,
    /// Complete.
    Live,
}

impl State {
    /// Name in the output of tools.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stale => "stale",
            Self::Recovering => "recovering",
            Self::Live => "live",
        }
    }
}

/// Use of a complete snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotUse {
    /// It replaced the book.
    Adopted,
    /// The live book had the same checksum and number of orders.
    Verified,
    /// The live book had the same `rptSeq` but other orders. The snapshot replaced it.
    Differs,
    /// The book has another `rptSeq`, or messages after the snapshot are missing.
    Unused,
}

/// An event of the feed. Instruments are identified by the venue's numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FeedEvent<'a> {
    /// A message of the incremental channel: each once, in order. Reported before it is applied.
    Message {
        /// Its sequence.
        sequence: u64,
        /// Time of the batch, nanoseconds UTC.
        time: u64,
        /// SBE header and body.
        bytes: &'a [u8],
    },
    /// The last message was the end of its event, which is everything that one command or timer has
    /// caused. The books are consistent.
    EndOfEvent {
        /// Sequence of the message.
        sequence: u64,
    },
    /// A message was applied to its book, at once or, during a recovery, later.
    Changed {
        /// The instrument.
        instrument: u32,
        /// The message; never a checksum.
        message: &'a BookMessage,
        /// The order before the change; `None` for a new order.
        before: Option<RestingOrder>,
    },
    /// The definition of an instrument is new or has changed, on either channel.
    Defined {
        /// Number, symbol, tick, lot, phase.
        definition: &'a md::InstrumentDefinition,
    },
    /// The trading phase has changed.
    Phase {
        /// The phase and its reason; [`Instrument::phase`](crate::Instrument::phase) has it from
        /// now on.
        status: &'a md::TradingStatus,
    },
    /// The price bands have changed; [`Instrument::bands`](crate::Instrument::bands) has them from
    /// now on.
    Bands {
        /// The new bands.
        told: &'a md::PriceBands,
    },
    /// Summary of the trades of an arriving order at one price. The trades follow.
    Summary {
        /// Price, quantity, number of trades, and the first one.
        summary: &'a md::TradeSummary,
    },
    /// A trade between hidden orders. No book changes.
    Trade {
        /// Price, quantity, aggressor.
        trade: &'a md::Trade,
    },
    /// An earlier trade was busted. No book changes.
    Bust {
        /// The trade.
        bust: &'a md::TradeBust,
    },
    /// Indicative result of an auction.
    Indicative {
        /// Price, quantity, imbalance. [`AuctionReader`](crate::AuctionReader) has quantities
        /// beyond 64 bits.
        indicative: &'a md::AuctionIndicative,
    },
    /// Result of an auction. Its trades came before.
    AuctionResult {
        /// Price and quantity; see [`AuctionReader`](crate::AuctionReader).
        result: &'a md::AuctionResult,
    },
    /// The venue has started a new log, at sequence 1. All previous state is dropped.
    Reset {
        /// The new epoch.
        epoch: u32,
    },
    /// Messages are missing on both lines. The driver must request them.
    Asked {
        /// First missing message.
        from: u64,
        /// Last missing message.
        to: u64,
    },
    /// Messages were lost: they arrived neither on a line nor by retransmission.
    Gap {
        /// First lost message.
        from: u64,
        /// First message after the gap.
        to: u64,
    },
    /// The state of a book has changed.
    State {
        /// The instrument.
        instrument: u32,
        /// The new state.
        state: State,
    },
    /// A published checksum was compared with a book.
    Checksum {
        /// The instrument.
        instrument: u32,
        /// `rptSeq` of the last change included.
        rpt_seq: u64,
        /// Whether they are equal. If not, the book is recovered.
        verified: bool,
    },
    /// A message contradicts its book, which is recovered.
    Refused {
        /// The instrument.
        instrument: u32,
        /// Sequence of the message.
        sequence: u64,
        /// Why.
        error: BookError,
    },
    /// A complete and consistent snapshot was received.
    Snapshot {
        /// The instrument.
        instrument: u32,
        /// `rptSeq` of the last change included.
        rpt_seq: u64,
        /// Use of the snapshot.
        used: SnapshotUse,
    },
    /// A snapshot was dropped because a packet is missing or it is too large.
    SnapshotCut {
        /// The instrument.
        instrument: u32,
    },
    /// A message or snapshot of an instrument beyond the limit was ignored.
    Ignored {
        /// The instrument.
        instrument: u32,
    },
    /// A complete snapshot does not match its own checksum.
    SnapshotWrong {
        /// The instrument.
        instrument: u32,
        /// `rptSeq` of the last change included.
        rpt_seq: u64,
    },
}

/// Counts since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Statistics {
    /// Packets of line A.
    pub packets_a: u64,
    /// Packets of line B.
    pub packets_b: u64,
    /// Packets of the snapshot channel.
    pub packets_snapshot: u64,
    /// Packets of retransmissions, or of the live feed over TCP.
    pub packets_replay: u64,
    /// Packets without a message.
    pub heartbeats: u64,
    /// Packets received before.
    pub duplicates: u64,
    /// Packets held until earlier ones arrived.
    pub held: u64,
    /// Datagrams that are not packets, belong to another channel, or arrived on the wrong group.
    pub unreadable: u64,
    /// Packets of an earlier epoch.
    pub outdated: u64,
    /// Messages of the incremental channel.
    pub messages: u64,
    /// Of these, messages received first by retransmission or TCP.
    pub messages_replayed: u64,
    /// Requests for missing messages.
    pub asked: u64,
    /// Gaps that were not filled.
    pub gaps: u64,
    /// Messages in them.
    pub messages_lost: u64,
    /// Number of times the venue has started a new log.
    pub resets: u64,
    /// Number of times a book became live, including the first.
    pub recoveries: u64,
    /// Messages that contradicted their book.
    pub refused: u64,
    /// Checksums equal to the book.
    pub checksums_verified: u64,
    /// Checksums, of books and of snapshots, that differ.
    pub checksums_failed: u64,
    /// Snapshots that became the book.
    pub snapshots_adopted: u64,
    /// Snapshots equal to a live book.
    pub snapshots_verified: u64,
    /// Snapshots that were not needed or not usable.
    pub snapshots_unused: u64,
    /// Snapshots dropped because a packet was missing or they were too large.
    pub snapshots_cut: u64,
    /// Messages and snapshots of instruments beyond the limit.
    pub instruments_ignored: u64,
}

impl Statistics {
    pub(crate) fn plus(&self, other: &Self) -> Self {
        macro_rules! sums {
            ($($field:ident)*) => { Self { $($field: self.$field + other.$field),* } };
        }
        sums!(
            packets_a packets_b packets_snapshot packets_replay heartbeats duplicates held unreadable
            outdated messages messages_replayed asked gaps messages_lost resets recoveries
            refused checksums_verified checksums_failed snapshots_adopted snapshots_verified
            snapshots_unused snapshots_cut instruments_ignored
        )
    }

    #[inline(always)]
    pub(crate) fn count(&mut self, event: &FeedEvent<'_>) {
        match event {
            FeedEvent::Message { .. } => self.messages += 1,
            FeedEvent::Reset { .. } => self.resets += 1,
            FeedEvent::Asked { .. } => self.asked += 1,
            FeedEvent::Gap { from, to } => {
                self.gaps += 1;
                self.messages_lost = self.messages_lost.saturating_add(to.saturating_sub(*from));
            }
            FeedEvent::State { state: State::Live, .. } => self.recoveries += 1,
            FeedEvent::State { .. }
            | FeedEvent::EndOfEvent { .. }
            | FeedEvent::Changed { .. }
            | FeedEvent::Defined { .. }
            | FeedEvent::Phase { .. }
            | FeedEvent::Bands { .. }
            | FeedEvent::Summary { .. }
            | FeedEvent::Trade { .. }
            | FeedEvent::Bust { .. }
            | FeedEvent::Indicative { .. }
            | FeedEvent::AuctionResult { .. } => {}
            FeedEvent::Checksum { verified: true, .. } => self.checksums_verified += 1,
            FeedEvent::Checksum { .. } | FeedEvent::SnapshotWrong { .. } => {
                self.checksums_failed += 1;
            }
            FeedEvent::Refused { .. } => self.refused += 1,
            FeedEvent::SnapshotCut { .. } => self.snapshots_cut += 1,
            FeedEvent::Ignored { .. } => self.instruments_ignored += 1,
            FeedEvent::Snapshot { used, .. } => match used {
                SnapshotUse::Adopted => self.snapshots_adopted += 1,
                SnapshotUse::Verified => self.snapshots_verified += 1,
                SnapshotUse::Differs => self.checksums_failed += 1,
                SnapshotUse::Unused => self.snapshots_unused += 1,
            },
        }
    }
}
