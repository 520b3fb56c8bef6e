//! `portcullis-perf codec`: measures the FIX and SBE codecs alone, on one core, from memory to
//! memory.
//!
//! Decoding covers framing with the checksum, every check, and the command with its decimals and
//! names. Traffic takes a learned shape; the general decoder and its stages are shown beside it.
//! Encoding covers all between an event and bytes. Orders and reports differ from one to the next
//! in number, name, side, quantity and price, as they do on the wire. A batch is timed as a whole
//! and divided by its length. The result is the median batch and the fastest tenth, because other
//! guests may share the machine.

use anyhow::ensure;
use clap::Args;
use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{Frame, next};
use codecs::fix::inbound::shapes::{SHAPED_BYTES_MAX, Shapes};
use codecs::fix::inbound::{Expected, command, msg_type_of};
use codecs::fix::outbound::{Envelope, MESSAGE_BYTES_MAX, message};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::validate::check;
use codecs::fix::write::Writer;
use codecs::sbe;
use codecs::sbe::frame::Width;
use engine::Event;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::market_data::InstrumentDefinition;
use sbe_schemas::order_entry::{self as oe, ExecutionReportNew};
use sbe_schemas::types::{
    CommandHead, Decimal8, Decimal8Null, EventKind, OrdType, Side, TimeInForce,
};
use sbe_schemas::units::ONE;
use serde_json::{Value, json};
use std::hint::black_box;
use std::time::Instant;
use sys::huge::Counted;

/// 2026-01-02 09:30 UTC.
const NOW_NS: u64 = 1_767_346_200_000_000_000;
const CLIENT: &[u8] = b"CLIENT1";
const VENUE: &[u8] = b"PORTCULLIS";
/// Number of different messages: with only one, the branch predictor would learn it by heart; with
/// too many, it could learn nothing.
const DIFFERENT: usize = 512;
/// Length of an order as QuickFIX sends it.
const ORDER_BYTES: usize = 190;
const EXPECTED: Expected<'_> = Expected {
    client: CLIENT,
    venue: VENUE,
    now: NOW_NS,
    sending_time_tolerance_ns: 120 * 1_000_000_000,
    throttled: false,
    refuses_orders: false,
    acts_for_others: false,
};

/// The defaults take about two seconds.
#[derive(Args, Debug)]
pub(crate) struct CodecArgs {
    /// Measured batches of 512 messages each.
    #[arg(long, value_name = "N", default_value_t = 4_000, value_parser = clap::value_parser!(u32).range(10..=10_000_000))]
    batches: u32,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

/// Runs the command and returns its output.
///
/// # Errors
/// The codec rejects a message of this program, which is a bug.
pub(crate) fn run(args: &CodecArgs) -> anyhow::Result<String> {
    let report = measure(args.batches)?;
    Ok(if args.json { report.json().to_string() } else { report.text() })
}

/// Time for one message, nanoseconds.
#[derive(Clone, Copy, Debug)]
struct Cost {
    median_ns: f64,
    /// Nine of ten batches are slower than this.
    fast_ns: f64,
    /// Allocations of all batches together.
    allocations: u64,
}

struct Report {
    batches: u32,
    order_bytes: usize,
    report_bytes: usize,
    report_fields: usize,
    /// Each of these times includes the steps before it.
    frame: Cost,
    scan: Cost,
    check: Cost,
    general_decode: Cost,
    /// By a learned shape.
    decode: Cost,
    encode: Cost,
    /// The same order and report in binary, and the order in its short form.
    sbe_decode: Cost,
    sbe_short: Cost,
    sbe_encode: Cost,
}

fn measure(batches: u32) -> anyhow::Result<Report> {
    let orders: Vec<Vec<u8>> = (0..DIFFERENT as u64).map(order).collect::<anyhow::Result<_>>()?;
    let events: Vec<Event> = (0..DIFFERENT as u64).map(event).collect();
    let directory = directory();
    let mut scanner = Scanner::new();
    let order_bytes = orders.iter().map(Vec::len).sum::<usize>() / DIFFERENT;
    let mut slot = Slot::EMPTY;
    for order in &orders {
        ensure!(order.len().abs_diff(ORDER_BYTES) <= 3, "an order of {} bytes", order.len());
        ensure!(read(&mut scanner, order, &directory, &mut slot), "an order is rejected");
    }
    let mut buffer = [0; MESSAGE_BYTES_MAX];
    let sample = write(&events[7], &directory, &mut buffer);
    let report_bytes = sample.len();
    let report_fields = sample.iter().filter(|byte| **byte == codecs::fix::SOH).count();

    let frame = time(batches, |at| {
        black_box(next(black_box(&orders[at]), MESSAGE_BYTES_MAX));
    });
    let scan = time(batches, |at| {
        let Frame::Message { body, .. } = next(black_box(&orders[at]), MESSAGE_BYTES_MAX) else {
            return;
        };
        black_box(scanner.scan(body).message());
    });
    let check = time(batches, |at| {
        let Frame::Message { body, .. } = next(black_box(&orders[at]), MESSAGE_BYTES_MAX) else {
            return;
        };
        let _ = black_box(check(&scanner.scan(body)));
    });
    let decode = time_learned_shapes(batches, &orders, &directory)?;
    let general_decode = time(batches, |at| {
        black_box(read(&mut scanner, black_box(&orders[at]), &directory, &mut slot));
    });
    let encode = time(batches, |at| {
        black_box(write(black_box(&events[at]), &directory, &mut buffer));
    });
    let binary: Vec<Vec<u8>> = (0..DIFFERENT as u64).map(|n| framed(&binary_order(n))).collect();
    let short: Vec<Vec<u8>> = (0..DIFFERENT as u64).map(|n| framed(&short_order(n))).collect();
    for order in binary.iter().chain(&short) {
        ensure!(read_binary(order, &directory, &mut slot), "a binary order is rejected");
    }
    let sbe_decode = time(batches, |at| {
        black_box(read_binary(black_box(&binary[at]), &directory, &mut slot));
    });
    let sbe_short = time(batches, |at| {
        black_box(read_binary(black_box(&short[at]), &directory, &mut slot));
    });
    let sbe_encode = time(batches, |at| {
        let written = sbe::outbound::report(black_box(&events[at]), Width::Narrow, &mut buffer);
        black_box((written, &buffer));
    });
    Ok(Report {
        sbe_decode,
        sbe_short,
        sbe_encode,
        batches,
        order_bytes,
        report_bytes,
        report_fields,
        frame,
        scan,
        check,
        general_decode,
        decode,
        encode,
    })
}

/// Decodes as a connection does. After the warm-up, every order must have a learned shape.
fn time_learned_shapes(
    batches: u32,
    orders: &[Vec<u8>],
    directory: &Directory,
) -> anyhow::Result<Cost> {
    let mut scanner = Scanner::new();
    let mut shapes = Shapes::default();
    let mut slot = Slot::EMPTY;
    let mut ring = [0; SHAPED_BYTES_MAX];
    let mut decode_by_shape = |order: &[u8]| {
        let Frame::Message { body, .. } = next(order, MESSAGE_BYTES_MAX) else { return false };
        let expected = black_box(&EXPECTED);
        if let Some(known) = shapes.recognize(&mut scanner, body, expected, directory)
            && known.write(NOW_NS, directory, &mut ring[..known.command_bytes()]).is_some()
        {
            shapes.on_hit();
            black_box(&ring);
            return true;
        }
        read(&mut scanner, order, directory, &mut slot);
        shapes.on_miss(&mut scanner, body, expected, directory, &slot);
        false
    };
    orders.iter().for_each(|order| _ = decode_by_shape(order));
    let mut misses = 0_u64;
    let cost = time(batches, |at| misses += u64::from(!decode_by_shape(black_box(&orders[at]))));
    ensure!(misses == 0, "{misses} orders have taken the general decoder");
    Ok(cost)
}

fn time(batches: u32, mut one: impl FnMut(usize)) -> Cost {
    (0..DIFFERENT * 20).for_each(|at| one(at % DIFFERENT)); // Warms caches and predictors.
    let mut times = Vec::with_capacity(batches as usize);
    let before = Counted::allocations();
    for _ in 0..batches {
        let begun = Instant::now();
        (0..DIFFERENT).for_each(&mut one);
        times.push(begun.elapsed().as_nanos());
    }
    let allocations = Counted::allocations() - before;
    times.sort_unstable();
    let at = |place: usize| times[place] as f64 / DIFFERENT as f64;
    Cost { median_ns: at(times.len() / 2), fast_ns: at(times.len() / 10), allocations }
}

/// Decodes bytes to a command with the general decoder. False: the message was rejected.
fn read(scanner: &mut Scanner, bytes: &[u8], directory: &Directory, slot: &mut Slot) -> bool {
    let Frame::Message { body, .. } = next(bytes, MESSAGE_BYTES_MAX) else { return false };

    let fields = scanner.scan(body);
    command(&fields, msg_type_of(body), CommandHead::ZERO, &EXPECTED, directory, slot);
    black_box(slot.bytes());
    slot.is_fine()
}

/// Decodes an SBE frame to a command as a gateway does. False: the message was rejected.
fn read_binary(bytes: &[u8], directory: &Directory, slot: &mut Slot) -> bool {
    let frame = sbe::frame::next(bytes, Width::Narrow, MESSAGE_BYTES_MAX);
    let sbe::frame::Frame::Message { message, .. } = frame else { return false };
    let expected =
        sbe::inbound::Expected { throttled: false, refuses_orders: false, resending: false };
    sbe::inbound::command(message, CommandHead::ZERO, &expected, directory, slot);
    black_box(slot.bytes());
    slot.is_fine()
}

/// The order of [`order`] in SBE.
fn binary_order(number: u64) -> oe::NewOrder {
    let name = format!("5f0e3a-{:09}n", number * 104_729);
    let mut order = oe::NewOrder {
        cl_ord_id: fill_text(name.as_bytes()).unwrap_or([0; 36]),
        account: fill_text(b"CLIENT1").unwrap_or([0; 16]),
        instrument: 1.into(),
        side: if number * 31 % 64 < 32 { Side::Buy.into() } else { Side::Sell.into() },
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::GoodTillCancel.into(),
        price: Decimal8Null::new(Some(100 * ONE + (number as i64 * 13 % 97 + 1) * ONE / 100)),
        order_qty: Decimal8::new((100 + number as i64 * 37 % 900) * ONE),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..oe::NewOrder::ZERO
    };
    order.head.msg_seq_num.set(100_000 + number);
    order
}

fn short_order(number: u64) -> oe::NewOrderShort {
    let full = binary_order(number);
    oe::NewOrderShort {
        head: full.head,
        cl_ord_id: (number * 104_729).into(),
        price: full.price,
        order_qty: full.order_qty,
        instrument: full.instrument,
        side: full.side,
        time_in_force: full.time_in_force,
        conditions: full.conditions,
    }
}

fn framed<M: Message>(message: &M) -> Vec<u8> {
    let mut bytes = vec![0; MESSAGE_BYTES_MAX];
    let written = sbe::outbound::session(message, Width::Narrow, &mut bytes);
    bytes.truncate(written.unwrap_or(0));
    bytes
}

/// Encodes an event to bytes as a gateway does.
fn write<'b>(event: &Event, directory: &Directory, buffer: &'b mut [u8]) -> &'b [u8] {
    let envelope = Envelope {
        venue: VENUE,
        client: CLIENT,
        resent_at: None,
        log_ahead_ns: 0,
        venue_tags: true,
        garbled: None,
    };
    message(event, &envelope, directory, buffer).ok().flatten().unwrap_or_default()
}

/// A NewOrderSingle as `portcullis-perf latency` and QuickFIX send it.
fn order(number: u64) -> anyhow::Result<Vec<u8>> {
    let mut buffer = [0; MESSAGE_BYTES_MAX];
    let mut w = Writer::begin(&mut buffer, msg_type::NEW_ORDER_SINGLE);
    w.text(tag::SENDER_COMP_ID, CLIENT);
    w.text(tag::TARGET_COMP_ID, VENUE);
    w.uint(tag::MSG_SEQ_NUM, 100_000 + number * 7919 % 800_000);
    w.timestamp(tag::SENDING_TIME, NOW_NS + number * 1_000_003, Precision::Micros);
    let name = format!("5f0e3a-{:09}n", number * 104_729);
    w.text(tag::CL_ORD_ID, name.as_bytes());
    w.text(tag::ACCOUNT, b"CLIENT1");
    w.text(tag::SYMBOL, b"ACME");
    w.char(tag::SIDE, b'1' + (number * 31 % 64 / 32) as u8);
    w.timestamp(tag::TRANSACT_TIME, NOW_NS + number * 1_000_003, Precision::Micros);
    w.decimal(tag::ORDER_QTY, (100 + number as i64 * 37 % 900) * ONE);
    w.char(tag::ORD_TYPE, b'2');
    w.decimal(tag::PRICE, 100 * ONE + (number as i64 * 13 % 97 + 1) * ONE / 100);
    w.char(tag::TIME_IN_FORCE, b'1');
    let bytes = w.finish().map_err(|_| anyhow::anyhow!("an order of more than a kilobyte"))?;
    Ok(bytes.to_vec())
}

/// The report of an accepted order.
fn event(number: u64) -> Event {
    let name = format!("5f0e3a-{:09}n", number * 104_729);
    let mut event = Event::of(&ExecutionReportNew {
        order_id: (4_294_967_296 + number * 131).into(),
        exec_id: (7_000_000 + number * 3).into(),
        cl_ord_id: fill_text(name.as_bytes()).unwrap_or([0; 36]),
        account: [0; 16],
        instrument: 1.into(),
        price: Decimal8Null::new(Some(100 * ONE + (number as i64 * 13 % 97 + 1) * ONE / 100)),
        order_qty: Decimal8::new((100 + number as i64 * 37 % 900) * ONE),
        side: if number * 31 % 64 < 32 { Side::Buy.into() } else { Side::Sell.into() },
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::GoodTillCancel.into(),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..ExecutionReportNew::ZERO
    });
    event.head.kind = EventKind::Report.into();
    event.head.number.set(100_000 + number);
    event.head.seq.set(9_000_000 + number);
    event.head.time.set(NOW_NS + number * 1_000_003);
    event
}

fn directory() -> Directory {
    let mut directory = Directory::default();
    directory.learn(&Event::of(&InstrumentDefinition {
        instrument: 1.into(),
        symbol: fill_text(b"ACME").unwrap_or([0; 16]),
        ..InstrumentDefinition::ZERO
    }));
    directory
}

impl Report {
    fn text(&self) -> String {
        let row = |name: String, cost: &Cost| {
            let Cost { median_ns, fast_ns, allocations } = cost;
            format!("{name:<54}{median_ns:>10.1}{fast_ns:>10.1}{allocations:>13}")
        };
        let Self { order_bytes, report_bytes, report_fields, batches, .. } = self;
        [
            format!(
                "{:<54}{:>10}{:>10}{:>13}",
                "ns a message", "median", "fast 10 %", "allocations"
            ),
            row(
                format!("NewOrderSingle of {order_bytes} B read, checked, as command"),
                &self.decode,
            ),
            row("  without a learned shape".into(), &self.general_decode),
            row("    frame and checksum".into(), &self.frame),
            row("    and scan".into(), &self.scan),
            row("    and dictionary".into(), &self.check),
            row(
                format!("ExecutionReport of {report_fields} fields, {report_bytes} B written"),
                &self.encode,
            ),
            row("SBE: NewOrder read, checked, as command".into(), &self.sbe_decode),
            row("SBE: NewOrderShort likewise".into(), &self.sbe_short),
            row("SBE: ExecutionReportNew written".into(), &self.sbe_encode),
            format!("{batches} batches of {DIFFERENT} messages"),
        ]
        .join("\n")
    }

    fn json(&self) -> Value {
        let cost = |cost: &Cost| json!({ "median_ns": cost.median_ns, "fast_ns": cost.fast_ns, "allocations": cost.allocations });
        json!({
            "command": "codec",
            "batches": self.batches,
            "order_bytes": self.order_bytes,
            "report_bytes": self.report_bytes,
            "report_fields": self.report_fields,
            "frame": cost(&self.frame),
            "scan": cost(&self.scan),
            "check": cost(&self.check),
            "general_decode": cost(&self.general_decode),
            "decode": cost(&self.decode),
            "encode": cost(&self.encode),
            "sbe_decode": cost(&self.sbe_decode),
            "sbe_short": cost(&self.sbe_short),
            "sbe_encode": cost(&self.sbe_encode),
        })
    }
}
