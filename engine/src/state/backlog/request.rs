//! Reads the instruments and the account from any kind of client request.

use crate::state::indices::InstrumentIndex;
use sbe_schemas::header::{Message, header};
use sbe_schemas::journal as j;

/// The instruments whose books a request changes, as far as they are among the first `known`. None
/// for a request about all instruments.
pub(crate) fn instruments_of(
    command: &[u8],
    known: usize,
) -> impl Iterator<Item = InstrumentIndex> {
    let template = template_of(command);
    let single = match template {
        j::NewOrder::TEMPLATE_ID => block::<j::NewOrder>(command).map(|m| m.instrument),
        j::CancelOrder::TEMPLATE_ID => block::<j::CancelOrder>(command).map(|m| m.instrument),
        j::ReplaceOrder::TEMPLATE_ID => block::<j::ReplaceOrder>(command).map(|m| m.instrument),
        j::NewOrderList::TEMPLATE_ID => {
            j::NewOrderList::view(command).ok().map(|m| m.block.instrument)
        }
        j::MassAction::TEMPLATE_ID => block::<j::MassAction>(command).map(|m| m.instrument),
        j::QuoteCancel::TEMPLATE_ID => block::<j::QuoteCancel>(command).map(|m| m.instrument),
        _ => None,
    };
    let quotes = j::MassQuote::view(command).ok().into_iter().flat_map(|m| m.quotes.iter());
    let numbers = single.into_iter().chain(quotes.map(|entry| entry.block.instrument));
    numbers
        .filter_map(|number| InstrumentIndex::from_number(number.get()))
        .filter(move |at| at.place() < known)
}

/// Account (1) of a request that enters orders; `None` for other requests.
pub(crate) fn entering_account(command: &[u8]) -> Option<&[u8; 16]> {
    match template_of(command) {
        j::NewOrder::TEMPLATE_ID => block::<j::NewOrder>(command).map(|m| &m.account),
        j::NewOrderList::TEMPLATE_ID => {
            j::NewOrderList::view(command).ok().map(|m| &m.block.account)
        }
        j::MassQuote::TEMPLATE_ID => j::MassQuote::view(command).ok().map(|m| &m.block.account),
        _ => None,
    }
}

pub(crate) fn template_of(command: &[u8]) -> u16 {
    header(command).map_or(0, |header| header.template_id.get())
}

fn block<M: Message>(command: &[u8]) -> Option<&M> {
    M::decode(command).ok().map(|(message, ..)| message)
}
