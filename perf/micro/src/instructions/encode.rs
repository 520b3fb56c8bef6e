//! Cases of encoding: an acknowledgement, a fill, a cancel and a replace report in each FIX
//! version, from the event to the bytes in the send buffer.

use super::Cases;
use super::traffic::{self, ACCOUNT, BASE, CLIENT, FIRM, Order, USER, VENUE, VERSIONS, padded};
use anyhow::{Context, bail, ensure};
use codecs::directory::Directory;
use codecs::fix::decimal::Printed;
use codecs::fix::frame::{Frame, next_of};
use codecs::fix::outbound::{Envelope, MESSAGE_BYTES_MAX, message_in};
use codecs::fix::versions::FixVersion;
use engine::Event;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal::OrderDetails;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelCause, Conditions, Decimal8, Decimal8Null, EventFlags, EventKind, OrdStatus, OrdType,
    PartyRoles, Side,
};
use std::hint::black_box;

#[derive(Clone, Copy, PartialEq)]
enum Report {
    New,
    Fill,
    Cancel,
    Replace,
}

/// What a report has besides Account (1).
#[derive(Clone, Copy, PartialEq)]
enum Extra {
    None,
    /// Two Parties, OrderCapacity (528) and the venue's tags. A fill has a fee, which a buyer pays
    /// in the base asset.
    Full,
    /// The details of a post-only order.
    PostOnly,
    /// PossDupFlag (43) and OrigSendingTime (122).
    Resend,
}

const CASES: [(&str, Report, Extra); 12] = [
    ("new/plain", Report::New, Extra::None),
    ("new/full", Report::New, Extra::Full),
    ("new/post-only", Report::New, Extra::PostOnly),
    ("new/resend", Report::New, Extra::Resend),
    ("fill/plain", Report::Fill, Extra::None),
    ("fill/full", Report::Fill, Extra::Full),
    ("fill/post-only", Report::Fill, Extra::PostOnly),
    ("fill/resend", Report::Fill, Extra::Resend),
    ("cancel/plain", Report::Cancel, Extra::None),
    ("cancel/full", Report::Cancel, Extra::Full),
    ("replace/plain", Report::Replace, Extra::None),
    ("replace/full", Report::Replace, Extra::Full),
];

pub(super) fn run(cases: &mut Cases) -> anyhow::Result<()> {
    let orders = traffic::orders();
    let directory = traffic::directory();
    let mut buffer = [0; MESSAGE_BYTES_MAX];
    for (case, report, extra) in CASES {
        let events: Vec<_> = orders.iter().map(|order| event(report, extra, order)).collect();
        let post_only =
            OrderDetails { conditions: Conditions::POST_ONLY, working: b'Y', ..Message::ZERO };
        let details = (extra == Extra::PostOnly).then(|| Event::of(&post_only));
        let envelope = Envelope {
            venue: VENUE,
            client: CLIENT,
            resent_at: (extra == Extra::Resend).then(|| orders[0].time_ns + 60_000_000_000),
            log_ahead_ns: 0,
            venue_tags: extra == Extra::Full,
            garbled: None,
        };
        for (version, version_name) in VERSIONS {
            let name = format!("encode/{case}/{version_name}");
            let session = Session { version, envelope, directory: &directory };
            for (order, event) in orders.iter().zip(&events) {
                let bytes = session.encode(event, details.as_ref(), &mut buffer);
                check(bytes, version, report, extra, order)
                    .with_context(|| format!("{name}: {}", bytes.escape_ascii()))?;
            }
            cases.count(name, events.len(), || {
                for event in &events {
                    black_box(black_box(&session).encode(event, details.as_ref(), &mut buffer));
                }
            });
        }
    }
    Ok(())
}

struct Session<'a> {
    version: FixVersion,
    envelope: Envelope<'a>,
    directory: &'a Directory,
}

impl Session<'_> {
    /// The call in `acceptors/src/order_entry/outward.rs`. Empty: it failed.
    fn encode<'b>(&self, event: &Event, details: Option<&Event>, out: &'b mut [u8]) -> &'b [u8] {
        let message =
            message_in(self.version, (event, details), &self.envelope, self.directory, out);
        message.ok().flatten().unwrap_or_default()
    }
}

fn event(report: Report, extra: Extra, order: &Order) -> Event {
    let is_full = extra == Extra::Full;
    let parties = PartyRoles::EXECUTING_FIRM.with(PartyRoles::EXECUTING_TRADER);
    macro_rules! report {
        ($message:ident { $($field:ident: $value:expr,)* }) => {
            Event::of(&oe::$message {
                order_id: order.order_id.into(),
                exec_id: (order.msg_seq_num * 71).into(),
                cl_ord_id: order.cl_ord_id,
                account: padded(ACCOUNT),
                instrument: order.instrument.into(),
                price: Decimal8Null::new(Some(order.price)),
                order_qty: Decimal8::new(order.qty),
                side: order.side.into(),
                ord_type: OrdType::Limit.into(),
                time_in_force: order.time_in_force.into(),
                capacity: if is_full { b'A' } else { 0 },
                parties: if is_full { parties } else { PartyRoles::EMPTY },
                firm: FIRM.into(),
                user: USER.into(),
                $($field: $value,)*
                ..Message::ZERO
            })
        };
    }
    let is_filled = order.filled == order.qty;
    let mut event = match report {
        Report::New => report!(ExecutionReportNew {
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            min_qty: Decimal8Null::NULL,
        }),
        Report::Fill => report!(ExecutionReportTrade {
            trade_id: (order.msg_seq_num * 7).into(),
            last_px: Decimal8::new(order.price),
            last_qty: Decimal8::new(order.filled),
            cum_qty: Decimal8::new(order.filled),
            leaves_qty: Decimal8::new(order.qty - order.filled),
            avg_px: Decimal8::new(order.price),
            ord_status: if is_filled { OrdStatus::Filled } else { OrdStatus::PartiallyFilled }
                .into(),
            aggressor: u8::from(is_filled),
            fee: Decimal8::new(if is_full { fee(order) } else { 0 }),
        }),
        Report::Cancel => report!(ExecutionReportCanceled {
            orig_cl_ord_id: order.orig_cl_ord_id,
            ord_status: OrdStatus::Canceled.into(),
            cause: CancelCause::Client.into(),
        }),
        Report::Replace => report!(ExecutionReportReplaced {
            orig_cl_ord_id: order.orig_cl_ord_id,
            leaves_qty: Decimal8::new(order.qty),
            ord_status: OrdStatus::New.into(),
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
        }),
    };
    event.head.kind = EventKind::Report.into();
    event.head.number.set(order.msg_seq_num);
    event.head.seq.set(order.msg_seq_num * 90);
    event.head.time.set(order.time_ns);
    if report == Report::Fill && is_full && order.side == Side::Buy {
        event.head.flags = EventFlags::FEE_IN_BASE;
    }
    event
}

/// Five basis points.
fn fee(order: &Order) -> i64 {
    order.filled / 2000
}

/// Fails unless the bytes are one message of this version with the values of the case.
fn check(
    bytes: &[u8],
    version: FixVersion,
    report: Report,
    extra: Extra,
    order: &Order,
) -> anyhow::Result<()> {
    let Frame::Message { body, len } = next_of(version, bytes, MESSAGE_BYTES_MAX) else {
        bail!("wrong BeginString, BodyLength or CheckSum");
    };
    ensure!(len == bytes.len() && body.starts_with(b"35=8\x01"));
    let has = |tag: u16, value: &[u8]| {
        let field = [format!("\x01{tag}=").as_bytes(), value, b"\x01"].concat();
        memchr::memmem::find(body, &field).is_some()
    };
    let has_uint = |tag, value| has(tag, Printed::uint(value).as_bytes());
    let has_decimal = |tag, units| has(tag, Printed::decimal(units).as_bytes());
    let is_fix42 = version == FixVersion::Fix42;
    let is_full = extra == Extra::Full;
    ensure!(has_uint(34, order.msg_seq_num) && has(49, VENUE) && has(56, CLIENT));
    ensure!(has_uint(37, order.order_id) && has(11, text(&order.cl_ord_id)) && has(1, ACCOUNT));
    ensure!(has(55, order.symbol.as_bytes()) && has_uint(54, order.side.code().into()));
    ensure!(has_decimal(38, order.qty) && has_decimal(44, order.price));
    ensure!(has(20, b"0") == is_fix42);
    ensure!(has(43, b"Y") == (extra == Extra::Resend));
    ensure!(has(18, b"6") == (extra == Extra::PostOnly));
    ensure!(has_uint(5022, order.msg_seq_num * 90) == is_full);
    ensure!(has_uint(448, USER.into()) == (is_full && !is_fix42));
    match report {
        Report::New => ensure!(has(150, b"0") && has_decimal(151, order.qty)),
        Report::Fill => {
            ensure!(has(150, b"F") != is_fix42 && has_decimal(32, order.filled));
            // FIX 4.2 has no CommCurrency, so a buyer's fee is converted, and named in Text.
            let charged =
                [b"fee ", Printed::decimal(fee(order)).as_bytes(), b" ", BASE.as_bytes()].concat();
            let is_converted = is_fix42 && order.side == Side::Buy;
            ensure!(has(58, &charged) == (is_full && is_converted));
            ensure!(has_decimal(12, fee(order)) == (is_full && !is_converted));
            ensure!(has(479, BASE.as_bytes()) == (is_full && !is_fix42 && order.side == Side::Buy));
        }
        Report::Cancel => ensure!(has(150, b"4") && has(41, text(&order.orig_cl_ord_id))),
        Report::Replace => ensure!(has(150, b"5") && has(41, text(&order.orig_cl_ord_id))),
    }
    Ok(())
}
