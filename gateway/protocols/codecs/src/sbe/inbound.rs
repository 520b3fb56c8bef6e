//! Converts one message of an SBE client into one command of the log.
//!
//! An error becomes a *verdict* in the command; this file never responds. A message outside the
//! schema is fatal. An invalid field leads to a business reject with the field's id. The engine
//! decides whether an order is acceptable.

use crate::command_slot::Slot;
use crate::directory::Directory;
use engine::LIST_ORDERS_MAX;
use engine::state::orders::quotes::QUOTES_MAX;
use sbe_schemas::header::{self, Message};
use sbe_schemas::internal::request_fields as fields;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, CommandHead, Decimal8Null, OrdType, RefTag, RequestHead, Verdict,
};

/// BusinessRejectReason (380): other; the reject names the field.
const FIELD_IS_WRONG: u8 = 0;
/// BusinessRejectReason (380): unsupported message type.
const UNSUPPORTED_MESSAGE: u8 = 3;
/// BusinessRejectReason (380): application not available.
const APPLICATION_NOT_AVAILABLE: u8 = 4;
/// OrderCapacity (528): agency, proprietary, individual, principal, riskless principal, agent for
/// another member.
const CAPACITIES: [u8; 6] = *b"AGIPRW";
/// Offset of the first entry of a MassQuote, after header, block and group dimensions.
const QUOTES_AT: usize = size_of::<header::MessageHeader>() + size_of::<oe::MassQuote>() + 4;
/// Offset of the first entry of a NewOrderList.
const ORDERS_AT: usize = size_of::<header::MessageHeader>() + size_of::<oe::NewOrderList>() + 4;
/// A reject that names no field.
const NO_FIELD: u16 = 0;

/// State of the venue and the connection for the checks.
#[derive(Clone, Copy, Debug)]
pub struct Expected {
    /// The connection is above its soft rate: requests are rejected.
    pub throttled: bool,
    /// The venue accepts no new orders and replaces.
    pub refuses_orders: bool,
    /// A resend for the connection is still in progress.
    pub resending: bool,
}

/// Content of a Negotiate or Establish, and the command that follows if the signature is correct.
pub struct Entrance {
    /// CompID of the session.
    pub comp_id: [u8; 24],
    /// Time of the client.
    pub timestamp: u64,
    /// Number of signed bytes.
    pub signed_bytes: usize,
    /// The signature.
    pub signature: [u8; 64],
    /// The command, still without a session.
    pub command: Entering,
}

/// First message of a connection.
#[derive(Clone, Copy, Debug)]
pub enum Entering {
    /// Starts a new version of the session.
    Negotiate(oe::Negotiate),
    /// Connects to the last negotiated version.
    Establish(oe::Establish),
}

impl Entering {
    /// Encodes the command.
    pub fn slot(&self, head: CommandHead) -> Slot {
        match self {
            Self::Negotiate(request) => Slot::of(&j::Negotiate {
                head,
                version_id: request.version_id,
                timestamp: request.timestamp,
            }),
            Self::Establish(request) => Slot::of(&j::Establish {
                head,
                version_id: request.version_id,
                timestamp: request.timestamp,
                next_seq_no: request.next_seq_no,
                keepalive_ms: request.keepalive_ms,
                cancel_window_ms: request.cancel_window_ms,
                cancel_on_disconnect: request.cancel_on_disconnect,
                dead_man_ms: request.dead_man_ms,
            }),
        }
    }
}

/// Decodes the first message of a connection. `None`: it is neither, or malformed.
pub fn entrance(message: &[u8]) -> Option<Entrance> {
    let signed = |of: usize| size_of::<header::MessageHeader>() + of - size_of::<[u8; 64]>();
    let (comp_id, timestamp, signature, signed_bytes, command) =
        match header::header(message).ok()?.template_id.get() {
            oe::Negotiate::TEMPLATE_ID => {
                let m = *whole::<oe::Negotiate>(message)?;
                let bytes = signed(size_of::<oe::Negotiate>());
                (m.session, m.timestamp, m.signature, bytes, Entering::Negotiate(m))
            }
            oe::Establish::TEMPLATE_ID => {
                let m = *whole::<oe::Establish>(message)?;
                m.cancel_on_disconnect.known()?;
                let bytes = signed(size_of::<oe::Establish>());
                (m.session, m.timestamp, m.signature, bytes, Entering::Establish(m))
            }
            _ => return None,
        };
    is_text(&comp_id, 1).then_some(Entrance {
        comp_id,
        timestamp: timestamp.get(),
        signed_bytes,
        signature,
        command,
    })
}

/// Encodes the command for a message into `slot`. `head` has session, connection and time of
/// receipt.
pub fn command(
    message: &[u8],
    mut head: CommandHead,
    expected: &Expected,
    directory: &Directory,
    slot: &mut Slot,
) {
    head.msg_seq_num.set(0);
    let template = header::header(message).map_or(0, |header| header.template_id.get());
    if let Err(bad) = read(message, template, head, expected, directory, slot) {
        rejected(template, head, bad, slot);
    }
}

/// A verdict other than `Fine`.
enum Violation {
    /// The message is not part of the schema.
    Malformed,
    /// The request gets a reject.
    Request { number: u64, name: [u8; 36], verdict: Verdict, reason: u8, field: u16 },
}

#[cold]
fn rejected(template: u16, mut head: CommandHead, bad: Violation, slot: &mut Slot) {
    let mut rejected = j::Refused { ref_template: template.into(), ..j::Refused::ZERO };
    rejected.ref_tag = RefTag::NULL;
    match bad {
        Violation::Malformed => head.verdict = Verdict::Fatal.into(),
        Violation::Request { number, name, verdict, reason, field } => {
            head.msg_seq_num.set(number);
            head.verdict = verdict.into();
            head.reason = reason;
            rejected.ref_id = if is_text(&name, 0) { name } else { [0; 36] };
            rejected.ref_tag = RefTag::new((field != NO_FIELD).then(|| field.into()));
        }
    }
    slot.set(&j::Refused { head, ..rejected });
}

/// Whether this is a request, not a message of the session layer.
pub fn is_request(message: &[u8]) -> bool {
    !matches!(
        header::header(message).map_or(0, |header| header.template_id.get()),
        oe::Sequence::TEMPLATE_ID
            | oe::RetransmitRequest::TEMPLATE_ID
            | oe::Terminate::TEMPLATE_ID
            | oe::FinishedSending::TEMPLATE_ID
            | oe::Negotiate::TEMPLATE_ID
            | oe::Establish::TEMPLATE_ID
    )
}

#[expect(clippy::too_many_lines, reason = "one short arm for each template")]
fn read(
    message: &[u8],
    template: u16,
    mut head: CommandHead,
    expected: &Expected,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    match template {
        oe::Sequence::TEMPLATE_ID => {
            let m = block::<oe::Sequence>(message)?;
            slot.set(&j::SequenceHeard { head, next_seq_no: m.next_seq_no });
        }
        oe::RetransmitRequest::TEMPLATE_ID => {
            let m = block::<oe::RetransmitRequest>(message)?;
            let in_progress = if expected.resending { Boolean::True } else { Boolean::False };
            slot.set(&j::RetransmitRequest {
                head,
                timestamp: m.timestamp,
                from_seq_no: m.from_seq_no,
                count: m.count,
                in_progress: in_progress.into(),
            });
        }
        oe::Terminate::TEMPLATE_ID => {
            block::<oe::Terminate>(message)?;
            slot.set(&j::Logout { head });
        }
        oe::FinishedSending::TEMPLATE_ID => {
            let m = block::<oe::FinishedSending>(message)?;
            slot.set(&j::FinishedSending { head, last_seq_no: m.last_seq_no });
        }
        // Not allowed here: the engine ends the session.
        oe::Negotiate::TEMPLATE_ID => {
            block::<oe::Negotiate>(message)?;
            slot.set(&j::Negotiate { head, ..j::Negotiate::ZERO });
        }
        oe::Establish::TEMPLATE_ID => {
            block::<oe::Establish>(message)?;
            slot.set(&j::Establish { head, ..j::Establish::ZERO });
        }
        oe::NewOrder::TEMPLATE_ID => {
            let m = block::<oe::NewOrder>(message)?;
            let mut check =
                Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsRisk)?;
            new_order(m, head, &mut check, directory, slot)?;
        }
        oe::NewOrderShort::TEMPLATE_ID => {
            let m = block::<oe::NewOrderShort>(message)?;
            let name = decimal_name(m.cl_ord_id.get());
            let mut check = Check::begin(&mut head, m.head, &name, expected, Effect::AddsRisk)?;
            new_order_short(m, head, &mut check, directory, slot)?;
        }
        oe::CancelReplace::TEMPLATE_ID => {
            let m = block::<oe::CancelReplace>(message)?;
            match Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsRisk) {
                Ok(mut check) => cancel_replace(m, head, &mut check, slot)?,
                Err(refusal) => refused_replace(m, head, refusal, directory, slot)?,
            }
        }
        oe::Cancel::TEMPLATE_ID => {
            use fields::cancel as field;
            let m = block::<oe::Cancel>(message)?;
            let mut check =
                Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsNoRisk)?;
            check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
            check.target(&m.orig_cl_ord_id, field::ORIG_CL_ORD_ID, m.order_id.get())?;
            check.require(m.side.known().is_some(), field::SIDE)?;
            slot.set(&j::CancelOrder {
                head,
                cl_ord_id: m.cl_ord_id,
                orig_cl_ord_id: m.orig_cl_ord_id,
                order_id: m.order_id,
                instrument: m.instrument,
                side: m.side,
            });
        }
        oe::MassAction::TEMPLATE_ID => {
            use fields::mass_action as field;
            let m = block::<oe::MassAction>(message)?;
            let mut check =
                Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsNoRisk)?;
            check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
            check.require(is_text(&m.account, 0), field::ACCOUNT)?;
            check.require(m.side <= 2, field::SIDE)?;
            check.require(m.action.known().is_some(), field::ACTION)?;
            check.require(m.scope.known().is_some(), field::SCOPE)?;
            slot.set(&j::MassAction {
                head,
                cl_ord_id: m.cl_ord_id,
                account: m.account,
                instrument: m.instrument,
                side: m.side,
                action: m.action,
                scope: m.scope,
                ..j::MassAction::ZERO
            });
        }
        oe::OrderStatusRequest::TEMPLATE_ID => {
            use fields::order_status_request as field;
            let m = block::<oe::OrderStatusRequest>(message)?;
            let mut check =
                Check::begin(&mut head, m.head, &m.cl_ord_id, expected, Effect::AddsNoRisk)?;
            check.target(&m.cl_ord_id, field::CL_ORD_ID, m.order_id.get())?;
            check.require(m.side.known().is_some(), field::SIDE)?;
            slot.set(&j::OrderStatusRequest {
                head,
                cl_ord_id: m.cl_ord_id,
                order_id: m.order_id,
                instrument: m.instrument,
                side: m.side,
                symbol: symbol(directory, m.instrument.get()).1,
                ord_status_req_id: [0; 36],
            });
        }
        oe::MassStatusRequest::TEMPLATE_ID => {
            use fields::mass_status_request as field;
            let m = block::<oe::MassStatusRequest>(message)?;
            let name = m.mass_status_req_id;
            let mut check = Check::begin(&mut head, m.head, &name, expected, Effect::AddsNoRisk)?;
            check.name(&name, field::MASS_STATUS_REQ_ID)?;
            slot.set(&j::OrderMassStatusRequest {
                head,
                mass_status_req_id: name,
                instrument: m.instrument,
            });
        }
        oe::InstrumentListRequest::TEMPLATE_ID => {
            let m = block::<oe::InstrumentListRequest>(message)?;
            Check::begin(&mut head, m.head, &[0; 36], expected, Effect::AddsNoRisk)?;
            slot.set(&j::InstrumentListRequest {
                head,
                request_id: m.request_id,
                instrument: m.instrument,
            });
        }
        oe::AccountRequest::TEMPLATE_ID => {
            use fields::account_request as field;
            let m = block::<oe::AccountRequest>(message)?;
            let mut check =
                Check::begin(&mut head, m.head, &m.request_id, expected, Effect::AddsNoRisk)?;
            check.require(is_text(&m.request_id, 0), field::REQUEST_ID)?;
            check.require(is_text(&m.account, 0), field::ACCOUNT)?;
            check.require(m.part.known().is_some(), field::PART)?;
            slot.set(&j::AccountRequest {
                head,
                request_id: m.request_id,
                account: m.account,
                part: m.part,
            });
        }
        oe::NewOrderList::TEMPLATE_ID => {
            new_order_list(message, head, expected, directory, slot)?;
        }
        oe::MassQuote::TEMPLATE_ID => mass_quote(message, head, expected, slot)?,
        oe::QuoteCancel::TEMPLATE_ID => {
            let m = block::<oe::QuoteCancel>(message)?;
            Check::begin(&mut head, m.head, &[0; 36], expected, Effect::AddsNoRisk)?;
            slot.set(&j::QuoteCancel { head, quote_id: m.quote_id, instrument: m.instrument });
        }
        _ => return Err(unknown(message, head, expected)),
    }
    Ok(())
}

/// A template of a later version, or one that clients may not send. All requests have their number
/// at the same offset.
fn unknown(message: &[u8], mut head: CommandHead, expected: &Expected) -> Violation {
    let Ok(header) = header::header(message) else { return Violation::Malformed };
    let is_request = (oe::NewOrder::TEMPLATE_ID..oe::ExecutionReportNew::TEMPLATE_ID)
        .contains(&header.template_id.get());
    let block = message.get(size_of::<header::MessageHeader>()..).unwrap_or_default();
    let numbers = zerocopy::FromBytes::read_from_prefix(block);
    let (true, oe::SCHEMA_ID, Ok((request, _))) = (is_request, header.schema_id.get(), numbers)
    else {
        return Violation::Malformed;
    };
    match Check::begin(&mut head, request, &[0; 36], expected, Effect::AddsNoRisk) {
        Ok(mut check) => check.bad(Verdict::BusinessReject, UNSUPPORTED_MESSAGE, NO_FIELD),
        Err(bad) => bad,
    }
}

/// A number as a ClOrdID.
fn decimal_name(number: u64) -> [u8; 36] {
    let digits = number.checked_ilog10().unwrap_or(0) as usize + 1;
    let mut name = [0; 36];
    let mut rest = number;
    // Two digits at a time: half as many divisions, which depend on each other.
    let mut end = digits;
    while let Some([tens, ones]) = end.checked_sub(2).and_then(|at| name.get_mut(at..end)) {
        let pair = (rest % 100) as u8;
        rest /= 100;
        *tens = b'0' + pair / 10;
        *ones = b'0' + pair % 10;
        end -= 2;
    }
    if let (1, Some(first)) = (end, name.first_mut()) {
        *first = b'0' + (rest % 10) as u8;
    }
    name
}

fn new_order(
    m: &oe::NewOrder,
    head: CommandHead,
    check: &mut Check<'_>,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    use fields::new_order as field;
    check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
    check.require(is_text(&m.account, 0), field::ACCOUNT)?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    check.require(m.ord_type.known().is_some(), field::ORD_TYPE)?;
    check.require(m.time_in_force.known().is_some(), field::TIME_IN_FORCE)?;
    check.require(m.self_trade.known().is_some(), field::SELF_TRADE)?;
    check.require(m.capacity == 0 || CAPACITIES.contains(&m.capacity), field::CAPACITY)?;
    let (instrument, symbol) = symbol(directory, m.instrument.get());
    slot.set(&j::NewOrder {
        head,
        cl_ord_id: m.cl_ord_id,
        instrument: instrument.into(),
        side: m.side,
        ord_type: m.ord_type,
        time_in_force: m.time_in_force,
        price: m.price,
        order_qty: m.order_qty,
        account: m.account,
        symbol,
        stop_px: m.stop_px,
        display_qty: m.display_qty,
        min_qty: m.min_qty,
        expire_time: m.expire_time,
        conditions: m.conditions,
        self_trade: m.self_trade,
        capacity: m.capacity,
        ..j::NewOrder::ZERO
    });
    Ok(())
}

fn new_order_short(
    m: &oe::NewOrderShort,
    head: CommandHead,
    check: &mut Check<'_>,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    use fields::new_order_short as field;
    check.require(m.side.known().is_some(), field::SIDE)?;
    check.require(m.time_in_force.known().is_some(), field::TIME_IN_FORCE)?;
    let (instrument, symbol) = symbol(directory, m.instrument.get());
    let is_market = m.price.get().is_none();
    slot.set(&j::NewOrder {
        head,
        cl_ord_id: *check.name,
        instrument: instrument.into(),
        side: m.side,
        ord_type: if is_market { OrdType::Market.into() } else { OrdType::Limit.into() },
        time_in_force: m.time_in_force,
        price: m.price,
        order_qty: m.order_qty,
        symbol,
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        conditions: m.conditions,
        ..j::NewOrder::ZERO
    });
    Ok(())
}

/// Keeps a valid replace whole, with the verdict of its refusal: a later cancel may name its
/// ClOrdID.
#[cold]
fn refused_replace(
    m: &oe::CancelReplace,
    mut head: CommandHead,
    refusal: Violation,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    let Violation::Request { number, verdict, reason, .. } = refusal else { return Err(refusal) };
    if !directory.rules().names_refused_replaces() {
        return Err(refusal);
    }
    head.verdict = verdict.into();
    head.reason = reason;
    cancel_replace(m, head, &mut Check { number, name: &m.cl_ord_id }, slot).map_err(|_| refusal)
}

fn cancel_replace(
    m: &oe::CancelReplace,
    head: CommandHead,
    check: &mut Check<'_>,
    slot: &mut Slot,
) -> Result<(), Violation> {
    use fields::cancel_replace as field;
    check.name(&m.cl_ord_id, field::CL_ORD_ID)?;
    check.target(&m.orig_cl_ord_id, field::ORIG_CL_ORD_ID, m.order_id.get())?;
    check.require(m.side.known().is_some(), field::SIDE)?;
    check.require(m.ord_type.known().is_some(), field::ORD_TYPE)?;
    check.require(m.time_in_force.known().is_some(), field::TIME_IN_FORCE)?;
    slot.set(&j::ReplaceOrder {
        head,
        cl_ord_id: m.cl_ord_id,
        orig_cl_ord_id: m.orig_cl_ord_id,
        order_id: m.order_id,
        instrument: m.instrument,
        side: m.side,
        ord_type: m.ord_type,
        time_in_force: m.time_in_force,
        price: m.price,
        order_qty: m.order_qty,
        stop_px: m.stop_px,
        display_qty: m.display_qty,
        ..j::ReplaceOrder::ZERO
    });
    Ok(())
}

fn mass_quote(
    message: &[u8],
    mut head: CommandHead,
    expected: &Expected,
    slot: &mut Slot,
) -> Result<(), Violation> {
    use fields::mass_quote as field;
    let m = oe::MassQuote::view(message).map_err(|_| Violation::Malformed)?;
    let entries = m.quotes.len();
    let length = QUOTES_AT + entries * size_of::<oe::MassQuoteQuotes>();
    let later = header::header(message).is_ok_and(|h| h.version.get() > oe::NewOrder::VERSION);
    if message.len() != length && !later {
        return Err(Violation::Malformed);
    }
    let mut check = Check::begin(&mut head, m.block.head, &[0; 36], expected, Effect::AddsRisk)?;
    check.require(is_text(&m.block.account, 0), field::ACCOUNT)?;
    check.require(m.block.self_trade.known().is_some(), field::SELF_TRADE)?;
    check.require((1..=QUOTES_MAX).contains(&entries), field::QUOTES)?;
    let block = j::MassQuote {
        head,
        quote_id: m.block.quote_id,
        account: m.block.account,
        self_trade: m.block.self_trade,
        conditions: m.block.conditions,
    };
    let quotes = m.quotes.iter().map(|entry| j::MassQuoteQuotes {
        instrument: entry.block.instrument,
        bid_price: entry.block.bid_price,
        bid_qty: entry.block.bid_qty,
        offer_price: entry.block.offer_price,
        offer_qty: entry.block.offer_qty,
    });
    let write = |out: &mut [u8]| {
        let out = j::MassQuoteEncoder::new(out).block(&block);
        out.quotes(quotes, |out, entry| out.block(&entry)).finish()
    };
    slot.set_with(write).ok_or(Violation::Malformed)
}

fn new_order_list(
    message: &[u8],
    mut head: CommandHead,
    expected: &Expected,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    use fields::new_order_list as field;
    let m = oe::NewOrderList::view(message).map_err(|_| Violation::Malformed)?;
    let count = m.orders.len();
    let length = ORDERS_AT + count * size_of::<oe::NewOrderListOrders>();
    let later = header::header(message).is_ok_and(|h| h.version.get() > oe::NewOrder::VERSION);
    if message.len() != length && !later {
        return Err(Violation::Malformed);
    }
    let first = m.orders.iter().next().map_or([0; 36], |entry| entry.block.cl_ord_id);
    let mut check = Check::begin(&mut head, m.block.head, &first, expected, Effect::AddsRisk)?;
    check.require(is_text(&m.block.account, 0), field::ACCOUNT)?;
    check.require(m.block.list_type.known().is_some(), field::LIST_TYPE)?;
    check.require(m.block.self_trade.known().is_some(), field::SELF_TRADE)?;
    check.require(
        m.block.capacity == 0 || CAPACITIES.contains(&m.block.capacity),
        field::CAPACITY,
    )?;
    check.require((1..=LIST_ORDERS_MAX).contains(&count), field::ORDERS)?;
    for entry in m.orders.iter() {
        check.name(&entry.block.cl_ord_id, field::orders::CL_ORD_ID)?;
        check.require(entry.block.side.known().is_some(), field::orders::SIDE)?;
        check.require(entry.block.ord_type.known().is_some(), field::orders::ORD_TYPE)?;
        check.require(entry.block.time_in_force.known().is_some(), field::orders::TIME_IN_FORCE)?;
    }
    let (instrument, symbol) = symbol(directory, m.block.instrument.get());
    let block = j::NewOrderList {
        head,
        instrument: instrument.into(),
        account: m.block.account,
        symbol,
        list_type: m.block.list_type,
        self_trade: m.block.self_trade,
        capacity: m.block.capacity,
        ..j::NewOrderList::ZERO
    };
    let orders = m.orders.iter().map(|entry| j::NewOrderListOrders {
        cl_ord_id: entry.block.cl_ord_id,
        side: entry.block.side,
        ord_type: entry.block.ord_type,
        time_in_force: entry.block.time_in_force,
        conditions: entry.block.conditions,
        price: entry.block.price,
        order_qty: entry.block.order_qty,
        stop_px: entry.block.stop_px,
        display_qty: entry.block.display_qty,
        expire_time: entry.block.expire_time,
    });
    let write = |out: &mut [u8]| {
        let out = j::NewOrderListEncoder::new(out).block(&block);
        out.orders(orders, |out, order| out.block(&order)).finish()
    };
    slot.set_with(write).ok_or(Violation::Malformed)
}

/// A venue that refuses orders still takes the requests that add no risk.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    AddsRisk,
    AddsNoRisk,
}

/// Checks one request and can reject it.
struct Check<'m> {
    number: u64,
    name: &'m [u8; 36],
}

impl<'m> Check<'m> {
    /// Reads the request number, and checks whether requests are accepted now.
    fn begin(
        head: &mut CommandHead,
        request: RequestHead,
        name: &'m [u8; 36],
        expected: &Expected,
        effect: Effect,
    ) -> Result<Self, Violation> {
        head.msg_seq_num = request.msg_seq_num;
        let mut check = Self { number: request.msg_seq_num.get(), name };
        if check.number == 0 {
            return Err(Violation::Malformed);
        }
        if expected.throttled {
            return Err(check.bad(Verdict::Throttled, 0, NO_FIELD));
        }
        if effect == Effect::AddsRisk && expected.refuses_orders {
            return Err(check.bad(Verdict::BusinessReject, APPLICATION_NOT_AVAILABLE, NO_FIELD));
        }
        Ok(check)
    }

    fn bad(&mut self, verdict: Verdict, reason: u8, field: u16) -> Violation {
        Violation::Request { number: self.number, name: *self.name, verdict, reason, field }
    }

    fn require(&mut self, is_valid: bool, field: u16) -> Result<(), Violation> {
        if is_valid {
            return Ok(());
        }
        Err(self.bad(Verdict::BusinessReject, FIELD_IS_WRONG, field))
    }

    fn name(&mut self, name: &[u8; 36], field: u16) -> Result<(), Violation> {
        self.require(is_text(name, 1), field)
    }

    /// The order of the request, by OrderID or by ClOrdID.
    fn target(&mut self, name: &[u8; 36], field: u16, order_id: u64) -> Result<(), Violation> {
        self.require(is_text(name, usize::from(order_id == 0)), field)
    }
}

/// Number and symbol of an instrument; 0: it does not exist.
fn symbol(directory: &Directory, instrument: u32) -> (u32, [u8; 16]) {
    let symbol = directory.padded_symbol(instrument);
    (if symbol == [0; 16] { 0 } else { instrument }, symbol)
}

/// Checks for at least `least` printable characters without spaces, followed only by NUL.
///
/// Always checks every byte, which takes only a few vector instructions.
#[inline]
fn is_text<const N: usize>(field: &[u8; N], least: usize) -> bool {
    let bad = field.iter().fold(false, |bad, byte| bad | !matches!(byte, 0 | b'!'..=b'~'));
    let behind = field.get(1..).unwrap_or_default();
    let gap = field.iter().zip(behind).fold(false, |gap, (a, b)| gap | (*a == 0 && *b != 0));
    let long_enough = least.checked_sub(1).is_none_or(|last| field.get(last) != Some(&0));
    !bad && !gap && long_enough
}

#[inline]
fn block<M: Message>(message: &[u8]) -> Result<&M, Violation> {
    whole(message).ok_or(Violation::Malformed)
}

/// Decodes the message if it is of the schema. Ignores fields that a later version has appended.
#[inline]
fn whole<M: Message>(message: &[u8]) -> Option<&M> {
    let (m, header, rest) = M::decode(message).ok()?;
    (rest.is_empty() || header.version.get() > M::VERSION).then_some(m)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::text;

    #[test]
    fn a_number_as_name_is_the_number_in_decimal() {
        let odd_and_even = [0, 7, 10, 99, 100, 12_345, 999_999, u64::MAX - 1, u64::MAX];
        for number in odd_and_even.into_iter().chain((0..64).map(|bit| 1 << bit)) {
            assert_eq!(text(&decimal_name(number)), number.to_string().as_bytes());
        }
    }

    #[test]
    fn text_is_printable_to_its_end_and_nothing_behind() {
        let field = |text: &[u8]| {
            let mut field = [0; 8];
            field[..text.len()].copy_from_slice(text);
            field
        };
        for good in [&b"a"[..], b"abc-!~", b"12345678"] {
            assert!(is_text(&field(good), 1), "{good:?}");
        }
        for bad in [&b"a b"[..], b" ", b"a\0b", b"\0a", b"a\x7f", b"\x80", b"a\n"] {
            assert!(!is_text(&field(bad), 0), "{bad:?}");
        }
        assert!(is_text(&field(b""), 0) && !is_text(&field(b""), 1));
    }
}
