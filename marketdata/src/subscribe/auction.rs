//! Exact quantities of auctions, which can exceed the 64 bits of their fields.
//!
//! Such a field has 2^63 − 1, and an AuctionTotals directly before its message has the value.

use crate::feed_event::FeedEvent;
use sbe_schemas::Amount;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::Decimal8;

/// Quantities of an AuctionIndicative or AuctionResult. `None`: at least 2^63 − 1, and the
/// AuctionTotals was lost or the venue's rules are older than that message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuctionQuantities {
    /// Has traded, or would trade.
    pub qty: Option<Amount>,
    /// Would be left over; 0 in a result.
    pub imbalance_qty: Option<Amount>,
}

/// Joins AuctionTotals to the messages that they precede. Pass it every event of a subscriber.
#[derive(Clone, Copy, Debug, Default)]
pub struct AuctionReader {
    /// With the sequence of the message that they belong to.
    totals: Option<(u64, md::AuctionTotals)>,
}

impl AuctionReader {
    /// Follows the feed. Call it before [`Self::indicative`] or [`Self::result`] for this event.
    #[inline]
    pub fn on_event(&mut self, event: &FeedEvent<'_>) {
        match *event {
            FeedEvent::Message { sequence, bytes, .. } => {
                if let Ok((totals, ..)) = md::AuctionTotals::decode(bytes) {
                    self.totals = sequence.checked_add(1).map(|next| (next, *totals));
                } else if matches!(&self.totals, Some((next, _)) if *next != sequence) {
                    self.totals = None;
                }
            }
            FeedEvent::Reset { .. } => self.totals = None,
            _ => {}
        }
    }

    /// The quantities of the current [`FeedEvent::Indicative`].
    pub fn indicative(&self, message: &md::AuctionIndicative) -> AuctionQuantities {
        self.quantities(message.qty, message.imbalance_qty)
    }

    /// The quantities of the current [`FeedEvent::AuctionResult`].
    pub fn result(&self, message: &md::AuctionResult) -> AuctionQuantities {
        self.quantities(message.qty, Decimal8::new(0))
    }

    fn quantities(&self, qty: Decimal8, imbalance_qty: Decimal8) -> AuctionQuantities {
        let exact = |field: Decimal8| (field.get() != i64::MAX).then(|| field.into());
        match self.totals {
            Some((_, totals)) => AuctionQuantities {
                qty: Some(totals.qty.into()),
                imbalance_qty: Some(totals.imbalance_qty.into()),
            },
            None => AuctionQuantities { qty: exact(qty), imbalance_qty: exact(imbalance_qty) },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LARGE: Amount = Amount::from_mantissa(1 << 70);

    fn pass<M: Message>(reader: &mut AuctionReader, sequence: u64, message: &M) {
        let mut bytes = [0; 128];
        let length = message.encode(&mut bytes).unwrap();
        reader.on_event(&FeedEvent::Message { sequence, time: 0, bytes: &bytes[..length] });
    }

    #[test]
    fn totals_belong_only_to_the_message_with_the_next_sequence() {
        let totals = md::AuctionTotals { qty: LARGE.wide(), ..Message::ZERO };
        let result = md::AuctionResult { qty: Decimal8::new(i64::MAX), ..Message::ZERO };
        let mut reader = AuctionReader::default();
        pass(&mut reader, 1, &totals);
        pass(&mut reader, 2, &result);
        assert_eq!(reader.result(&result).qty, Some(LARGE));
        pass(&mut reader, 3, &result);
        assert_eq!(reader.result(&result).qty, None);
        pass(&mut reader, 4, &totals);
        pass(&mut reader, 7, &result);
        let unknown = AuctionQuantities { qty: None, imbalance_qty: Some(Amount::ZERO) };
        assert_eq!(reader.result(&result), unknown, "messages 5 and 6 were lost");
    }
}
