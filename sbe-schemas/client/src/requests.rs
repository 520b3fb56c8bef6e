//! Every request of the schema, as a frame.

use crate::wire::{Width, append, append_with};
use sbe_schemas::header::MessageHeader;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::RequestHead;

/// A message with a request number.
pub trait Request {
    /// Appends its frame with this head.
    fn append(&self, head: RequestHead, width: Width, out: &mut Vec<u8>);
}

macro_rules! requests {
    ($($name:ident)*) => { $(
        impl Request for oe::$name {
            fn append(&self, head: RequestHead, width: Width, out: &mut Vec<u8>) {
                append(&Self { head, ..*self }, width, out);
            }
        }
    )* };
}

/// Bids and offers for 1 to 16 instruments.
#[derive(Clone, Copy, Debug)]
pub struct MassQuote<'a> {
    /// The fields that apply to all of them.
    pub block: oe::MassQuote,
    /// One for each instrument.
    pub quotes: &'a [oe::MassQuoteQuotes],
}

impl Request for MassQuote<'_> {
    fn append(&self, head: RequestHead, width: Width, out: &mut Vec<u8>) {
        let block = oe::MassQuote { head, ..self.block };
        let dimensions = 2 * size_of::<u16>();
        let bytes = size_of::<MessageHeader>()
            + size_of_val(&block)
            + dimensions
            + size_of_val(self.quotes);
        append_with(bytes, width, out, |out| {
            let out = oe::MassQuoteEncoder::new(out).block(&block);
            out.quotes(self.quotes, |out, quote| out.block(quote)).finish()
        });
    }
}

requests! {
    NewOrder NewOrderShort CancelReplace Cancel MassAction OrderStatusRequest MassStatusRequest
    InstrumentListRequest QuoteCancel AccountRequest
}

/// Orders that depend on each other.
#[derive(Clone, Copy, Debug)]
pub struct OrderList<'a> {
    /// The fields that apply to all of them.
    pub block: oe::NewOrderList,
    /// In the order that the list's type requires.
    pub orders: &'a [oe::NewOrderListOrders],
}

impl Request for OrderList<'_> {
    fn append(&self, head: RequestHead, width: Width, out: &mut Vec<u8>) {
        let block = oe::NewOrderList { head, ..self.block };
        let dimensions = 2 * size_of::<u16>();
        let bytes = size_of::<MessageHeader>()
            + size_of_val(&block)
            + dimensions
            + size_of_val(self.orders);
        append_with(bytes, width, out, |out| {
            let out = oe::NewOrderListEncoder::new(out).block(&block);
            out.orders(self.orders, |out, order| out.block(order)).finish()
        });
    }
}
