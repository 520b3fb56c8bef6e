//! A request that only takes orders out of the market, and which later requests it would hit.

use super::echo::{self, Echo};
use sbe_schemas::header::{Message, MessageHeader, header, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{MassActionScope, MassActionType};
use std::fmt;

const MESSAGE_BYTES_MAX: usize = size_of::<MessageHeader>() + size_of::<oe::Cancel>();

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Order,
    Mass,
    Quotes,
}

/// As the program has written it.
#[derive(Clone, Copy)]
pub(super) struct CancelRequest {
    pub(super) scope: Scope,
    pub(super) id: Echo,
    /// 0: all.
    instrument: u32,
    message: [u8; MESSAGE_BYTES_MAX],
    length: usize,
}

impl CancelRequest {
    /// `None`: the request is no cancel.
    pub(super) fn of(request: &[u8]) -> Option<Self> {
        match header(request).ok()?.template_id.get() {
            oe::Cancel::TEMPLATE_ID => {
                Self::copy(Scope::Order, request, |block: &oe::Cancel| block.instrument.get())
            }
            oe::QuoteCancel::TEMPLATE_ID => {
                Self::copy(Scope::Quotes, request, |block: &oe::QuoteCancel| block.instrument.get())
            }
            _ => match mass_action_type(request)? {
                MassActionType::Cancel | MassActionType::Kill => {
                    Self::copy(Scope::Mass, request, |block: &oe::MassAction| {
                        block.instrument.get()
                    })
                }
                MassActionType::Block | MassActionType::Unblock => None,
            },
        }
    }

    fn copy<M: Message>(
        scope: Scope,
        request: &[u8],
        instrument_of: impl Fn(&M) -> u32,
    ) -> Option<Self> {
        const { assert!(size_of::<MessageHeader>() + size_of::<M>() <= MESSAGE_BYTES_MAX) };
        let block = echo::block::<M>(request)?;
        let mut message = [0; _];
        let length = block.encode(&mut message)?;
        Some(Self {
            scope,
            id: echo::of_request(request)?,
            instrument: instrument_of(block),
            message,
            length,
        })
    }

    pub(super) fn message(&self) -> &[u8] {
        &self.message[..self.length]
    }

    /// Whether a repeat of this mass or quote cancel would undo a later request.
    pub(super) fn would_undo(&self, later: &[u8]) -> bool {
        if mass_action_type(self.message()) == Some(MassActionType::Kill) {
            return mass_action_type(later) == Some(MassActionType::Unblock);
        }
        if let Ok(quote) = oe::MassQuote::view(later) {
            return quote.quotes.iter().any(|entry| self.covers(entry.block.instrument.get()));
        }
        let instrument = (echo::block::<oe::NewOrder>(later).map(|order| order.instrument))
            .or_else(|| echo::block::<oe::NewOrderShort>(later).map(|order| order.instrument))
            .or_else(|| oe::NewOrderList::view(later).ok().map(|list| list.block.instrument));
        self.scope == Scope::Mass
            && instrument.is_some_and(|instrument| self.covers(instrument.get()))
    }

    /// Whether its success also ends all orders of an earlier cancel.
    pub(super) fn includes(&self, earlier: &Self) -> bool {
        let action = echo::block::<oe::MassAction>(self.message());
        let earlier_action = echo::block::<oe::MassAction>(earlier.message());
        let has_the_orders = match (action, earlier_action) {
            (Some(action), Some(earlier)) => {
                *action
                    == oe::MassAction {
                        head: action.head,
                        cl_ord_id: action.cl_ord_id,
                        instrument: action.instrument,
                        ..*earlier
                    }
            }
            (Some(action), None) => {
                action.scope == MassActionScope::Session.into() && action.side == 0
            }
            (None, _) => self.scope == Scope::Quotes && earlier.scope == Scope::Quotes,
        };
        has_the_orders && self.covers(earlier.instrument)
    }

    fn covers(&self, instrument: u32) -> bool {
        self.instrument == 0 || self.instrument == instrument
    }
}

impl fmt::Display for CancelRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.scope {
            Scope::Order => "cancel",
            Scope::Mass => "mass cancel",
            Scope::Quotes => "quote cancel",
        };
        write!(f, "{kind} {}", text(&self.id).escape_ascii())
    }
}

fn mass_action_type(request: &[u8]) -> Option<MassActionType> {
    echo::block::<oe::MassAction>(request)?.action.known()
}
