//! Cases of decoding: NewOrderSingle (D), OrderCancelRequest (F) and OrderCancelReplaceRequest (G)
//! in each FIX version, from received bytes to a command. Their shapes have been learned.
//!
//! Also a client that changes its shape with every message, and its messages in the general
//! decoder alone.

use super::Cases;
use super::traffic::{self, ACCOUNT, CLIENT, FIRM, Order, USER, VENUE, VERSIONS, padded};
use anyhow::{Context, ensure};
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::decimal::Printed;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{Frame, checksum, next_of};
use codecs::fix::inbound::shapes::{SHAPED_BYTES_MAX, Shapes, can_have_shape};
use codecs::fix::inbound::{Expected, command, msg_type_of};
use codecs::fix::time::{Precision, Stamp};
use codecs::fix::versions::FixVersion;
use engine::log::command::extensions;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, SelfTrade};
use std::hint::black_box;

const MESSAGE_BYTES_MAX: usize = 4096;
/// Enough for a connection to fill its table of shapes, and to clear it, several times.
const CHANGING_MESSAGES: usize = 8192;

#[derive(Clone, Copy, PartialEq)]
enum Request {
    New,
    Cancel,
    Replace,
}

/// Fields besides those that every request has.
#[derive(Clone, Copy, PartialEq)]
enum Extra {
    None,
    /// The executing firm and trader.
    Parties,
    /// SelfTradePrevention (5019).
    VenueTags,
    /// A user-defined tag that has this number in it. It is the last field, so a shape fails late.
    Unique(usize),
    /// The fields of brokers' flows, with values that differ from order to order.
    Currency,
    Isin,
    TraderNames,
    CustomerAccounts,
    ExpireTime,
    SecondaryClOrdId,
    IgnoredCounter,
}

/// None of the venue's own tags applies to a cancel.
const CASES: [(&str, Request, Extra); 8] = [
    ("new/plain", Request::New, Extra::None),
    ("new/parties", Request::New, Extra::Parties),
    ("new/venue-tags", Request::New, Extra::VenueTags),
    ("cancel/plain", Request::Cancel, Extra::None),
    ("cancel/parties", Request::Cancel, Extra::Parties),
    ("replace/plain", Request::Replace, Extra::None),
    ("replace/parties", Request::Replace, Extra::Parties),
    ("replace/venue-tags", Request::Replace, Extra::VenueTags),
];

/// Counted in FIX 4.4 only.
const FLOWS: [(&str, Request, Extra); 8] = [
    ("new/currency", Request::New, Extra::Currency),
    ("new/isin", Request::New, Extra::Isin),
    ("new/trader-names", Request::New, Extra::TraderNames),
    ("new/customer-accounts", Request::New, Extra::CustomerAccounts),
    ("new/label", Request::New, Extra::SecondaryClOrdId),
    ("new/ignored-counter", Request::New, Extra::IgnoredCounter),
    ("replace/expire-time", Request::Replace, Extra::ExpireTime),
    ("replace/label", Request::Replace, Extra::SecondaryClOrdId),
];

pub(super) fn run(cases: &mut Cases) -> anyhow::Result<()> {
    let orders = traffic::orders();
    let versions = CASES.map(|case| (case, &VERSIONS[..])).into_iter();
    for ((case, request, extra), versions) in
        versions.chain(FLOWS.map(|case| (case, &VERSIONS[1..2])))
    {
        for &(version, version_name) in versions {
            let name = format!("decode/{case}/{version_name}");
            let messages: Vec<_> =
                orders.iter().map(|order| message(version, request, extra, order)).collect();
            let mut gateway = Gateway::new(version);
            for (order, bytes) in orders.iter().zip(&messages) {
                let command = gateway.decode(bytes, order.time_ns).context("no frame")?;
                check(command, request, extra, order)
                    .with_context(|| format!("{name}: {}", bytes.escape_ascii()))?;
            }
            cases.count(name, orders.len(), || {
                for (order, bytes) in orders.iter().zip(&messages) {
                    black_box(gateway.decode(black_box(bytes), order.time_ns));
                }
            });
        }
    }
    count_changing_client(cases, &orders)
}

fn count_changing_client(cases: &mut Cases, orders: &[Order]) -> anyhow::Result<()> {
    let version = FixVersion::Fix44;
    let request = Request::New;
    // A user-defined tag takes the slow path of validation.
    for (case, has_shapes, has_user_tag) in [
        ("general-decoder", false, false),
        ("general-decoder/user-tag", false, true),
        ("changing-shape/user-tag", true, true),
    ] {
        let extra = |n| if has_user_tag { Extra::Unique(n) } else { Extra::IgnoredCounter };
        let messages: Vec<_> = (0..CHANGING_MESSAGES)
            .zip(orders.iter().cycle())
            .map(|(number, order)| (order, message(version, request, extra(number), order)))
            .collect();
        let connect =
            || Gateway { shapes: has_shapes.then(Shapes::default), ..Gateway::new(version) };
        let mut gateway = connect();
        for (order, bytes) in &messages {
            let command = gateway.decode(bytes, order.time_ns).context("no frame")?;
            check(command, request, Extra::None, order).context(case)?;
        }
        let mut gateway = connect();
        cases.count(format!("decode/{case}/4.4"), messages.len(), || {
            for (order, bytes) in &messages {
                black_box(gateway.decode(black_box(bytes), order.time_ns));
            }
        });
    }
    Ok(())
}

/// What a gateway and one of its connections keep for decoding.
struct Gateway {
    version: FixVersion,
    directory: Directory,
    scanner: Scanner,
    slot: Slot,
    shapes: Option<Shapes>,
    /// In the place of the command ring.
    ring: [u8; SHAPED_BYTES_MAX],
}

impl Gateway {
    fn new(version: FixVersion) -> Self {
        let directory = traffic::directory();
        let shapes = Some(Shapes::default());
        let ring = [0; _];
        Self { version, directory, scanner: Scanner::new(), slot: Slot::EMPTY, shapes, ring }
    }

    /// The command for a message, by the steps of `acceptors/src/order_entry/connection/`.
    #[inline(never)]
    fn decode(&mut self, bytes: &[u8], now: u64) -> Option<&[u8]> {
        let Frame::Message { body, .. } = next_of(self.version, bytes, MESSAGE_BYTES_MAX) else {
            return None;
        };
        let expected = black_box(Expected {
            client: CLIENT,
            venue: VENUE,
            now,
            sending_time_tolerance_ns: 120 * 1_000_000_000,
            throttled: false,
            refuses_orders: false,
            acts_for_others: false,
        });
        let Self { version, directory, scanner, slot, shapes, ring } = self;
        let mut shapes = shapes.as_mut().filter(|_| can_have_shape(body));
        if let Some(shapes) = &mut shapes
            && let Some(known) = shapes.recognize(scanner, body, &expected, directory)
            && let out = &mut ring[..known.command_bytes()]
            && known.write(now, directory, out).is_some()
        {
            shapes.on_hit();
            return Some(out);
        }
        let fields = scanner.scan_in(*version, body);
        command(&fields, msg_type_of(body), CommandHead::ZERO, &expected, directory, slot);
        if let Some(shapes) = shapes {
            shapes.on_miss(scanner, body, &expected, directory, slot);
        }
        Some(slot.bytes())
    }
}

/// A request with its fields in the order in which QuickFIX sends them.
fn message(version: FixVersion, request: Request, extra: Extra, order: &Order) -> Vec<u8> {
    let mut body = Vec::new();
    let mut field = |tag: u16, value: &[u8]| {
        body.extend([format!("{tag}=").as_bytes(), value, b"\x01"].concat());
    };
    let time = Stamp::new(order.time_ns, Precision::Micros);
    let has_terms = request != Request::Cancel;
    let kind = match request {
        Request::New => b"D",
        Request::Cancel => b"F",
        Request::Replace => b"G",
    };
    field(35, kind);
    field(34, Printed::uint(order.msg_seq_num).as_bytes());
    field(49, CLIENT);
    field(52, time.as_bytes());
    field(56, VENUE);
    if extra != Extra::CustomerAccounts {
        field(1, ACCOUNT);
    }
    field(11, text(&order.cl_ord_id));
    if has_terms && version == FixVersion::Fix42 {
        field(21, b"1"); // HandlInst, which FIX 4.2 requires.
    }
    field(38, Printed::decimal(order.qty).as_bytes());
    if has_terms {
        field(40, b"2");
    }
    if request != Request::New {
        field(41, text(&order.orig_cl_ord_id));
    }
    if has_terms {
        field(44, Printed::decimal(order.price).as_bytes());
    }
    field(54, &[b'0' + order.side.code()]);
    field(55, order.symbol.as_bytes());
    if has_terms {
        field(59, &[b'0' + order.time_in_force.code()]);
    }
    field(60, time.as_bytes());
    match extra {
        Extra::None => {}
        Extra::Parties => {
            field(453, b"2");
            for (id, role) in [(FIRM, "1"), (USER, "12")] {
                field(448, Printed::uint(id.into()).as_bytes());
                field(447, b"D");
                field(452, role.as_bytes());
            }
        }
        Extra::VenueTags => field(5019, &[b'0' + SelfTrade::CancelOldest.code()]),
        Extra::Unique(number) => field(10_000 + number as u16, b"1"),
        Extra::Currency => field(15, b"USD"),
        Extra::Isin => {
            field(48, format!("US{:09}5", order.instrument).as_bytes());
            field(22, b"4");
        }
        Extra::TraderNames | Extra::CustomerAccounts => {
            let (id, role) = match extra {
                Extra::TraderNames => (format!("TRADER{}", order.order_id % 40), b"11"),
                _ => (customer_of(order), b"24"),
            };
            field(453, b"1");
            field(448, id.as_bytes());
            field(447, b"D");
            field(452, role);
        }
        Extra::ExpireTime => {
            field(126, Stamp::new(order.time_ns * 2, Precision::Millis).as_bytes())
        }
        Extra::SecondaryClOrdId => field(526, text(&order.orig_cl_ord_id)),
        Extra::IgnoredCounter => field(376, Printed::uint(order.order_id).as_bytes()),
    }
    let begin_string = match version {
        FixVersion::Fix42 => "FIX.4.2",
        FixVersion::Fix44 => "FIX.4.4",
        FixVersion::Fix50Sp2 => "FIXT.1.1",
    };
    let mut bytes = format!("8={begin_string}\x019={}\x01", body.len()).into_bytes();
    bytes.extend(body);
    bytes.extend(format!("10={:03}\x01", checksum(&bytes)).bytes());
    bytes
}

fn customer_of(order: &Order) -> String {
    format!("CUSTOMER{}", order.order_id % 40)
}

/// Fails unless the command has the values of the request, and no objection.
fn check(command: &[u8], request: Request, extra: Extra, order: &Order) -> anyhow::Result<()> {
    macro_rules! read {
        ($message:ident) => {{
            let m = j::$message::read(command).ok().context("rejected")?;
            ensure!(m.head.msg_seq_num.get() == order.msg_seq_num);
            ensure!(m.cl_ord_id == order.cl_ord_id);
            ensure!(m.instrument.get() == order.instrument && m.side == order.side.into());
            m
        }};
    }
    let label = (extra == Extra::SecondaryClOrdId).then_some(order.orig_cl_ord_id);
    let details =
        label.map(|secondary_cl_ord_id| j::OrderDetails { secondary_cl_ord_id, ..Message::ZERO });
    ensure!(extensions(command).next() == details, "an objection");
    let (terms, account, parties, self_trade) = match request {
        Request::Cancel => {
            ensure!(read!(CancelOrder).orig_cl_ord_id == order.orig_cl_ord_id);
            return Ok(());
        }
        Request::New => {
            let m = read!(NewOrder);
            let terms = (m.price.get(), m.order_qty.get(), m.time_in_force);
            (terms, m.account, (m.party_firm.get(), m.party_user.get()), m.self_trade)
        }
        Request::Replace => {
            let m = read!(ReplaceOrder);
            ensure!(m.orig_cl_ord_id == order.orig_cl_ord_id);
            let x = extensions::<j::ReplaceTerms>(command).next().context("no account")?;
            let terms = (m.price.get(), m.order_qty.get(), m.time_in_force);
            (terms, x.account, (x.firm.get(), x.user.get()), x.self_trade)
        }
    };
    ensure!(terms == (Some(order.price), order.qty, order.time_in_force.into()));
    let customer = (extra == Extra::CustomerAccounts).then(|| customer_of(order));
    ensure!(account == padded(customer.as_ref().map_or(ACCOUNT, String::as_bytes)));
    ensure!(parties == if extra == Extra::Parties { (FIRM, USER) } else { (0, 0) });
    ensure!((self_trade == SelfTrade::CancelOldest.into()) == (extra == Extra::VenueTags));
    Ok(())
}
