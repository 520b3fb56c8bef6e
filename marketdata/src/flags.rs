//! Reads the flags of a message of the incremental channel, without decoding it.

use sbe_schemas::header::MessageHeader;
use sbe_schemas::market_data as md;
use sbe_schemas::types::FeedFlags;
use std::mem::offset_of;

/// Offset of the flags in every message of the incremental channel, from its SBE header on.
pub(crate) const FLAGS_AT: usize = size_of::<MessageHeader>() + offset_of!(md::OrderAdd, flags);

macro_rules! same_place {
    ($($message:ident)*) => { $(
        const _: () = assert!(offset_of!(md::$message, flags) == offset_of!(md::OrderAdd, flags));
    )* };
}

same_place! {
    InstrumentDefinition TradingStatus PriceBands OrderAdd OrderReduce OrderDelete OrderExecute Trade TradeBust
    AuctionIndicative AuctionResult AuctionTotals TradeSummary BookClear BookChecksum
    InstrumentDescription TickBand
}

/// Whether this message of the incremental channel (SBE header and body) is the last of its event.
/// False if it is too short to have flags.
pub fn ends_event(message: &[u8]) -> bool {
    has(message, FeedFlags::END_OF_EVENT)
}

pub(crate) fn has(message: &[u8], flag: FeedFlags) -> bool {
    message.get(FLAGS_AT).is_some_and(|flags| FeedFlags(*flags).has(flag))
}
