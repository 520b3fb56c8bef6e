//! The kinds of client requests, and what each enters, cancels and concerns.
//!
//! Routing, the backlog and the waiting room all ask here. No match in this file has a wildcard
//! arm, so a new kind does not compile until it is classified. Check the callers by hand: some have
//! wildcard arms, such as `slices/admission.rs` and `partitions/gather.rs`. The prefetch, the fast
//! path and the `slices/waiting_*.rs` files also decode requests by themselves.
//! Next: `rules/session/inbound.rs`.

#![deny(clippy::wildcard_enum_match_arm, clippy::match_wildcard_for_single_variants)]

use crate::log::command::{Commands, extensions, head};
use crate::state::indices::InstrumentIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;
use sbe_schemas::header::{Message, header};
use sbe_schemas::types::{Boolean, MassActionType};
use sbe_schemas::{journal as j, order_entry as oe};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum RequestKind {
    NewOrder,
    /// Contingent orders.
    OrderList,
    /// Independent orders, each of which then runs as a `NewOrder`.
    OrderBatch,
    Quote,
    Replace,
    Cancel,
    /// It cancels on arrival. If orders of its list wait, its response follows them like a query.
    ListCancel,
    QuoteCancel,
    MassCancel,
    /// A mass cancel and a block.
    Kill,
    /// A block, an unblock, or a mass action that is rejected as unknown.
    Block,
    OrderStatus,
    ListStatus,
    MassStatus,
    InstrumentList,
    AccountQuery,
    TestRequest,
    Logout,
    FinishedSending,
    /// Any other command. It never waits, and no other partition gets it.
    NoRequest,
}

/// What a request does to orders.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    /// A replace counts too: the order may trade on its new terms.
    Enters,
    /// Blocks count too, and the unblocks that must follow them.
    Cancels,
    Reads,
    Nothing,
}

/// How a request is ordered among those that wait.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// Enters orders.
    Entry,
    /// Cancels or replaces one order.
    Amendment,
    /// Takes effect at once, and also hits the orders that are queued before it.
    MassCancel,
    /// Follows everything that its session has requested before.
    Query,
    /// A query whose response can be long.
    LongQuery,
    /// Ordered like a query, and void when its connection has ended.
    SessionMessage,
}

/// Whether the sequence number of a request was used before.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Numbering {
    New,
    /// Only in SBE. The request is not executed, but gets the state of its orders.
    Repeated,
}

/// For whom a drop copy session may send a request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delegation {
    Nobody,
    Sessions,
    /// Sessions and customers.
    Anyone,
}

/// What holds for every request of a kind.
#[derive(Clone, Copy)]
pub(crate) struct Traits {
    pub(crate) effect: Effect,
    /// `None`: it never waits.
    pub(crate) class: Option<Class>,
    pub(crate) delegation: Delegation,
    /// MsgType (35) in a reject.
    pub(crate) msg_type: &'static str,
    /// Template of the SBE message in a reject.
    pub(crate) wire_template: u16,
}

/// What one request concerns.
#[derive(Clone, Copy, Default)]
pub(crate) struct Subject<'a> {
    /// The number of its instrument; 0: all, none, or those of its entries.
    pub(crate) instrument: u32,
    /// Account (1) of the orders that it enters.
    pub(crate) account: Option<&'a [u8; 16]>,
    /// Its own ClOrdID (11), if it has exactly one.
    pub(crate) cl_ord_id: Option<&'a ClOrdId>,
    /// Otherwise the field that identifies it in a reject.
    pub(crate) other_id: Option<ClOrdId>,
    /// The order that it amends or asks for.
    pub(crate) order: Option<NamedOrder>,
}

#[derive(Clone, Copy)]
pub(crate) struct NamedOrder {
    /// 0: only the ClOrdID names it.
    pub(crate) order_id: u64,
    pub(crate) cl_ord_id: ClOrdId,
}

impl RequestKind {
    #[inline]
    pub(crate) fn of(command: &[u8]) -> Self {
        Self::of_template(header(command).map_or(0, |header| header.template_id.get()), command)
    }

    #[inline(always)]
    pub(crate) fn of_template(template: u16, command: &[u8]) -> Self {
        match template {
            j::NewOrder::TEMPLATE_ID => Self::NewOrder,
            j::NewOrderList::TEMPLATE_ID => Self::OrderList,
            j::OrderBatch::TEMPLATE_ID => Self::OrderBatch,
            j::MassQuote::TEMPLATE_ID => Self::Quote,
            j::ReplaceOrder::TEMPLATE_ID => Self::Replace,
            j::CancelOrder::TEMPLATE_ID => Self::Cancel,
            j::QuoteCancel::TEMPLATE_ID => Self::QuoteCancel,
            j::MassAction::TEMPLATE_ID => Self::of_mass_action(command),
            j::ListRequest::TEMPLATE_ID => Self::of_list_request(command),
            j::OrderStatusRequest::TEMPLATE_ID => Self::OrderStatus,
            j::OrderMassStatusRequest::TEMPLATE_ID => Self::MassStatus,
            j::InstrumentListRequest::TEMPLATE_ID => Self::InstrumentList,
            j::AccountRequest::TEMPLATE_ID => Self::AccountQuery,
            j::TestRequest::TEMPLATE_ID => Self::TestRequest,
            j::Logout::TEMPLATE_ID => Self::Logout,
            j::FinishedSending::TEMPLATE_ID => Self::FinishedSending,
            _ => Self::NoRequest,
        }
    }

    fn of_mass_action(command: &[u8]) -> Self {
        match block::<j::MassAction>(command).and_then(|request| request.action.known()) {
            Some(MassActionType::Cancel) => Self::MassCancel,
            Some(MassActionType::Kill) => Self::Kill,
            Some(MassActionType::Block | MassActionType::Unblock) | None => Self::Block,
        }
    }

    fn of_list_request(command: &[u8]) -> Self {
        let cancels = block::<j::ListRequest>(command).and_then(|request| request.cancels.known());
        if cancels == Some(Boolean::True) { Self::ListCancel } else { Self::ListStatus }
    }

    #[inline(always)]
    #[rustfmt::skip]
    pub(crate) fn traits(self) -> Traits {
        use Class::{Amendment, Entry, LongQuery, MassCancel, Query, SessionMessage};
        use Delegation::{Anyone, Nobody, Sessions};
        use Effect::{Cancels, Enters, Nothing, Reads};
        let row = |effect, class, delegation, msg_type, wire_template| {
            Traits { effect, class, delegation, msg_type, wire_template }
        };
        match self {
            Self::NewOrder        => row(Enters,  Some(Entry),          Anyone,   "D",  oe::NewOrder::TEMPLATE_ID),
            Self::OrderList       => row(Enters,  Some(Entry),          Anyone,   "E",  oe::NewOrderList::TEMPLATE_ID),
            Self::OrderBatch      => row(Enters,  None,                 Sessions, "E",  oe::NewOrderList::TEMPLATE_ID),
            Self::Quote           => row(Enters,  Some(Entry),          Nobody,   "i",  oe::MassQuote::TEMPLATE_ID),
            Self::Replace         => row(Enters,  Some(Amendment),      Anyone,   "G",  oe::CancelReplace::TEMPLATE_ID),
            Self::Cancel          => row(Cancels, Some(Amendment),      Anyone,   "F",  oe::Cancel::TEMPLATE_ID),
            Self::ListCancel      => row(Cancels, Some(Query),          Sessions, "K",  oe::MassStatusRequest::TEMPLATE_ID),
            Self::QuoteCancel     => row(Cancels, Some(MassCancel),     Nobody,   "Z",  oe::QuoteCancel::TEMPLATE_ID),
            Self::MassCancel      => row(Cancels, Some(MassCancel),     Anyone,   "q",  oe::MassAction::TEMPLATE_ID),
            Self::Kill            => row(Cancels, Some(MassCancel),     Anyone,   "q",  oe::MassAction::TEMPLATE_ID),
            Self::Block           => row(Cancels, None,                 Anyone,   "q",  oe::MassAction::TEMPLATE_ID),
            Self::OrderStatus     => row(Reads,   Some(Query),          Nobody,   "H",  oe::OrderStatusRequest::TEMPLATE_ID),
            Self::ListStatus      => row(Reads,   Some(Query),          Nobody,   "M",  oe::MassStatusRequest::TEMPLATE_ID),
            Self::MassStatus      => row(Reads,   Some(LongQuery),      Nobody,   "AF", oe::MassStatusRequest::TEMPLATE_ID),
            Self::InstrumentList  => row(Nothing, Some(LongQuery),      Nobody,   "",   oe::InstrumentListRequest::TEMPLATE_ID),
            Self::AccountQuery    => row(Nothing, Some(LongQuery),      Nobody,   "AN", oe::AccountRequest::TEMPLATE_ID),
            Self::TestRequest     => row(Nothing, Some(SessionMessage), Nobody,   "",   0),
            Self::Logout          => row(Nothing, Some(SessionMessage), Nobody,   "",   0),
            Self::FinishedSending => row(Nothing, Some(SessionMessage), Nobody,   "",   0),
            Self::NoRequest       => row(Nothing, None,                 Nobody,   "",   0),
        }
    }

    pub(crate) fn enters_orders(self) -> bool {
        self.traits().effect == Effect::Enters
    }

    pub(crate) fn cancels(self) -> bool {
        self.traits().effect == Effect::Cancels
    }

    pub(crate) fn is(self, class: Class) -> bool {
        self.traits().class == Some(class)
    }

    /// What a command of this kind concerns. `None`: it is malformed, or no request.
    #[inline(always)]
    pub(crate) fn subject(self, command: &[u8]) -> Option<Subject<'_>> {
        let mut subject = Subject::default();
        match self {
            Self::NewOrder => {
                let new = block::<j::NewOrder>(command)?;
                subject.instrument = new.instrument.get();
                subject.account = Some(&new.account);
                subject.cl_ord_id = Some(&new.cl_ord_id);
            }
            Self::OrderList => {
                let list = j::NewOrderList::view(command).ok()?.block;
                subject.instrument = list.instrument.get();
                subject.account = Some(&list.account);
                subject.other_id = Some(list.list_id);
            }
            Self::OrderBatch => {
                let mut details = self.batched(command).flat_map(extensions::<j::OrderDetails>);
                subject.other_id = details.next().map(|details| details.list_id);
            }
            Self::Quote => subject.account = Some(&j::MassQuote::view(command).ok()?.block.account),
            Self::Replace => {
                let replace = block::<j::ReplaceOrder>(command)?;
                let order_id = replace.order_id.get();
                subject.instrument = replace.instrument.get();
                subject.cl_ord_id = Some(&replace.cl_ord_id);
                subject.order = Some(NamedOrder { order_id, cl_ord_id: replace.orig_cl_ord_id });
            }
            Self::Cancel => {
                let cancel = block::<j::CancelOrder>(command)?;
                let order_id = cancel.order_id.get();
                subject.instrument = cancel.instrument.get();
                subject.cl_ord_id = Some(&cancel.cl_ord_id);
                subject.order = Some(NamedOrder { order_id, cl_ord_id: cancel.orig_cl_ord_id });
            }
            Self::ListCancel | Self::ListStatus => {
                subject.other_id = Some(block::<j::ListRequest>(command)?.list_id);
            }
            Self::QuoteCancel => {
                subject.instrument = block::<j::QuoteCancel>(command)?.instrument.get();
            }
            Self::MassCancel | Self::Kill | Self::Block => {
                let action = block::<j::MassAction>(command)?;
                subject.instrument = action.instrument.get();
                subject.cl_ord_id = Some(&action.cl_ord_id);
            }
            Self::OrderStatus => {
                // In a log of rules 1 the command is shorter.
                let query = j::OrderStatusRequest::read(command).ok()?;
                let order_id = query.order_id.get();
                subject.instrument = query.instrument.get();
                subject.other_id = Some(query.cl_ord_id);
                subject.order = Some(NamedOrder { order_id, cl_ord_id: query.cl_ord_id });
            }
            Self::MassStatus => {
                let query = block::<j::OrderMassStatusRequest>(command)?;
                subject.instrument = query.instrument.get();
                subject.other_id = Some(query.mass_status_req_id);
            }
            Self::InstrumentList => {
                subject.instrument = block::<j::InstrumentListRequest>(command)?.instrument.get();
            }
            Self::AccountQuery => {
                let filter = extensions::<j::RequestDetails>(command).next();
                subject.instrument = filter.map_or(0, |filter| filter.instrument.get());
                subject.other_id = Some(block::<j::AccountRequest>(command)?.request_id);
            }
            Self::TestRequest => _ = block::<j::TestRequest>(command)?,
            Self::Logout | Self::FinishedSending => {}
            Self::NoRequest => return None,
        }
        Some(subject)
    }

    /// The ListID (66) of the orders that a command enters.
    pub(crate) fn entered_list(self, command: &[u8]) -> Option<ClOrdId> {
        if !self.is(Class::Entry) {
            return None;
        }
        match j::NewOrderList::view(command) {
            Ok(list) => Some(list.block.list_id),
            Err(_) => extensions::<j::OrderDetails>(command).next().map(|details| details.list_id),
        }
    }

    /// The orders of a batch. Other kinds have none.
    pub(crate) fn batched(self, command: &[u8]) -> Commands<'_> {
        if self != Self::OrderBatch {
            return Commands::new(&[]);
        }
        let slots = head(command).and_then(|head| command.get(head.extension_offset()..));
        Commands::new(slots.unwrap_or_default())
    }

    /// The instruments that a command names, among the first `known`. Those of a batch are in its
    /// orders.
    pub(crate) fn instruments(
        self,
        command: &[u8],
        known: usize,
    ) -> impl Iterator<Item = InstrumentIndex> {
        let single = self.subject(command).map(|subject| subject.instrument);
        let quotes = j::MassQuote::view(command).into_iter().flat_map(|view| view.quotes.iter());
        let numbers = single.into_iter().chain(quotes.map(|entry| entry.block.instrument.get()));
        numbers.filter_map(InstrumentIndex::from_number).filter(move |at| at.place() < known)
    }

    /// Those of [`Self::instruments`] whose books the command changes.
    pub(crate) fn changed_books(
        self,
        command: &[u8],
        known: usize,
    ) -> impl Iterator<Item = InstrumentIndex> {
        self.instruments(command, if self.enters_orders() || self.cancels() { known } else { 0 })
    }
}

/// Whether a command can only take orders or quotes out of the market.
pub fn only_removes(command: &[u8]) -> bool {
    if let Ok(request) = j::MassQuote::view(command) {
        let mut prices = request
            .quotes
            .iter()
            .flat_map(|entry| [entry.block.bid_price, entry.block.offer_price]);
        return prices.all(|price| price.get().is_none());
    }
    let kind = RequestKind::of(command);
    kind.cancels() && kind != RequestKind::Block
}

fn block<M: Message>(command: &[u8]) -> Option<&M> {
    M::decode(command).ok().map(|(message, ..)| message)
}
