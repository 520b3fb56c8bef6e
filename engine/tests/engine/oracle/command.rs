//! One command, in the messages of `journal.xml`.

use engine::log::command::{seal_slot, slot_bytes, write_slot};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Decimal8Null;
use std::fmt;

/// All commands that the random play uses.
#[derive(Clone, Copy)]
pub(crate) enum Command {
    TermStarted(j::TermStarted),
    RulesBegin(j::RulesBegin),
    Venue(j::VenueDefine),
    Instrument(j::InstrumentDefine),
    Firm(j::FirmDefine),
    Account(j::AccountDefine),
    Session(j::SessionDefine),
    Schedule(j::ScheduleDefine),
    Permissions(j::PermissionsDefine),
    Protection(j::QuoteProtectionDefine),
    DayEnd(j::DayEndSet),
    Fees(j::FeesDefine),
    TermReady(j::TermReady),
    Tick(j::Tick),
    PhaseSet(j::PhaseSet),
    ReferencePriceSet(j::ReferencePriceSet),
    AuctionRelease(j::AuctionRelease),
    AuctionRules(j::AuctionRulesDefine),
    AuctionFees(j::AuctionFeesDefine),
    Transfer(j::Transfer),
    TradeBust(j::TradeBust),
    NewOrder(j::NewOrder),
    NewOrderList(OrderList),
    CancelOrder(j::CancelOrder),
    ReplaceOrder(j::ReplaceOrder),
    OrderStatus(j::OrderStatusRequest),
    MassAction(j::MassAction),
    MassQuote(MassQuote),
    QuoteCancel(j::QuoteCancel),
    Logon(j::Logon),
    Disconnected(j::Disconnected),
}

/// A MassQuote of a few entries.
#[derive(Clone, Copy)]
pub(crate) struct MassQuote {
    pub(crate) block: j::MassQuote,
    pub(crate) entries: [j::MassQuoteQuotes; 3],
    pub(crate) count: usize,
}

impl MassQuote {
    pub(crate) fn entries(&self) -> &[j::MassQuoteQuotes] {
        &self.entries[..self.count]
    }

    fn slot(&self) -> Vec<u8> {
        let mut slot = vec![0; 256];
        let written = j::MassQuoteEncoder::new(&mut slot)
            .block(&self.block)
            .quotes(self.entries(), |out, entry| out.block(entry))
            .finish();
        seal_slot(&mut slot, written.expect("room for three"));
        slot
    }
}

/// A NewOrderList.
#[derive(Clone, Copy)]
pub(crate) struct OrderList {
    pub(crate) block: j::NewOrderList,
    pub(crate) entries: [j::NewOrderListOrders; 3],
    pub(crate) count: usize,
}

impl OrderList {
    /// Each order as if it came alone.
    pub(crate) fn orders(&self) -> Vec<j::NewOrder> {
        let list = &self.block;
        let order = |entry: &j::NewOrderListOrders| j::NewOrder {
            head: list.head,
            cl_ord_id: entry.cl_ord_id,
            instrument: list.instrument,
            side: entry.side,
            ord_type: entry.ord_type,
            time_in_force: entry.time_in_force,
            unsupported: list.unsupported,
            price: entry.price,
            order_qty: entry.order_qty,
            account: list.account,
            symbol: list.symbol,
            stop_px: entry.stop_px,
            display_qty: entry.display_qty,
            min_qty: Decimal8Null::NULL,
            expire_time: entry.expire_time,
            conditions: entry.conditions,
            self_trade: list.self_trade,
            capacity: list.capacity,
            ..j::NewOrder::ZERO
        };
        self.entries[..self.count].iter().map(order).collect()
    }

    fn slot(&self) -> Vec<u8> {
        let mut slot = vec![0; 512];
        let written = j::NewOrderListEncoder::new(&mut slot)
            .block(&self.block)
            .orders(&self.entries[..self.count], |out, entry| out.block(entry))
            .finish();
        seal_slot(&mut slot, written.expect("room for three"));
        slot
    }
}

/// Evaluates `$f` for the message of any command.
macro_rules! each {
    ($command:expr, $m:ident => $f:expr) => {
        match $command {
            Command::TermStarted($m) => $f,
            Command::RulesBegin($m) => $f,
            Command::Venue($m) => $f,
            Command::Instrument($m) => $f,
            Command::Firm($m) => $f,
            Command::Account($m) => $f,
            Command::Session($m) => $f,
            Command::Schedule($m) => $f,
            Command::Permissions($m) => $f,
            Command::Protection($m) => $f,
            Command::DayEnd($m) => $f,
            Command::Fees($m) => $f,
            Command::TermReady($m) => $f,
            Command::Tick($m) => $f,
            Command::PhaseSet($m) => $f,
            Command::ReferencePriceSet($m) => $f,
            Command::AuctionRelease($m) => $f,
            Command::AuctionRules($m) => $f,
            Command::AuctionFees($m) => $f,
            Command::Transfer($m) => $f,
            Command::TradeBust($m) => $f,
            Command::NewOrder($m) => $f,
            Command::CancelOrder($m) => $f,
            Command::ReplaceOrder($m) => $f,
            Command::OrderStatus($m) => $f,
            Command::MassAction($m) => $f,
            Command::QuoteCancel($m) => $f,
            Command::MassQuote(_) | Command::NewOrderList(_) => unreachable!("it has a group"),
            Command::Logon($m) => $f,
            Command::Disconnected($m) => $f,
        }
    };
}

impl Command {
    /// Index of the session that sent the command.
    pub(crate) fn session(&self) -> Option<usize> {
        let head = match self {
            Self::NewOrder(c) => c.head,
            Self::CancelOrder(c) => c.head,
            Self::ReplaceOrder(c) => c.head,
            Self::OrderStatus(c) => c.head,
            Self::MassAction(c) => c.head,
            Self::NewOrderList(c) => c.block.head,
            Self::MassQuote(c) => c.block.head,
            Self::QuoteCancel(c) => c.head,
            Self::Logon(c) => c.head,
            _ => return None,
        };
        (head.session.get() as usize).checked_sub(1)
    }

    /// The bytes of the command as they are in a command ring.
    pub(crate) fn slot(&self) -> Vec<u8> {
        fn slot_of<M: Message>(message: &M) -> Vec<u8> {
            let mut slot = vec![0; slot_bytes::<M>()];
            write_slot(message, &mut slot);
            slot
        }
        match self {
            Self::NewOrderList(c) => c.slot(),
            Self::MassQuote(c) => c.slot(),
            _ => each!(self, m => slot_of(m)),
        }
    }
}

impl fmt::Debug for Command {
    /// Shows the fields of the message; of its header only the session.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fn show<M: Message + fmt::Display>(m: &M, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            let text = m.to_string();
            let session = text.split_whitespace().find(|word| word.starts_with("session="));
            let body = text.split_once(") ").map_or("", |(_, body)| body);
            write!(f, "{} {} {body}", session.unwrap_or("session=0"), M::NAME)
        }
        if let Self::NewOrderList(c) = self {
            let view = c.slot();
            let view = j::NewOrderList::view(&view).expect("just written");
            return write!(f, "session={} NewOrderList {view}", c.block.head.session);
        }
        if let Self::MassQuote(c) = self {
            let view = c.slot();
            let view = j::MassQuote::view(&view).expect("just written");
            return write!(f, "session={} MassQuote {view}", c.block.head.session);
        }
        each!(self, m => show(m, f))
    }
}
