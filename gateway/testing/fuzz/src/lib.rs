//! Properties that hold for any input of a client, as functions that panic if they do not.
//!
//! Two drivers call them: libFuzzer (`fuzz_targets`, nightly compiler), and
//! `gateway/tests/components/fuzz`, which includes these files and generates its input from a seed.
//! [`frame`] checks where messages begin and end, [`decode`] one message, [`connection`]
//! (`venue.rs`) a logged-on client and the engine, [`sbe_connection`] (`sbe.rs`) the same for a
//! binary client, and `versions.rs` for FIX 4.2 and 5.0 SP2. `message_log.rs` checks what is
//! logged, and `shapes.rs` compares learned shapes with the general decoder. `link.rs` checks the
//! frames between partitions, and `tls.rs` a TLS session.

pub mod link;
pub mod message_log;
pub mod sbe;
pub mod shapes;
pub mod tls;
pub mod venue;
pub mod versions;

pub use sbe::sbe_connection;
pub use venue::connection;

use codecs::command_slot::Slot;
use codecs::directory::Directory;
use codecs::fix::dictionary::{Kind, field};
use codecs::fix::fields::{Fields, Scanner};
use codecs::fix::frame::{Frame, checksum, next};
use codecs::fix::inbound::{Expected, command, msg_type_of};
use codecs::fix::tables::tag;
use codecs::fix::time::{Precision, Stamp, parse_timestamp};
use codecs::fix::validate::check;
use codecs::fix::write::Writer;
use codecs::fix::{SOH, decimal};
use engine::log::simulated::Dice;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, Verdict};
use std::cell::RefCell;

/// 2026-01-02 09:30 UTC: SendingTime (52) of the messages.
pub const NOW_NS: u64 = 1_767_346_200_000_000_000;
/// CompID of the client.
pub const CLIENT: &str = "CLIENT1";
/// CompID of the venue.
pub const VENUE: &str = "PORTCULLIS";
/// Longest accepted message.
pub const MESSAGE_BYTES_MAX: usize = 4096;
/// Tolerance for SendingTime.
pub const TOLERANCE_NS: u64 = 120_000_000_000;

/// Random numbers from a seed, as [`Dice`] has them, for positions in byte strings.
pub struct Draw(pub u64);

impl Draw {
    /// The next number.
    pub fn roll(&mut self) -> u64 {
        let mut dice = Dice(self.0);
        let number = dice.roll();
        self.0 = dice.0;
        number
    }

    /// A number below `end`; 0 for an `end` of 0.
    pub fn below(&mut self, end: usize) -> usize {
        if end == 0 { 0 } else { (self.roll() % end as u64) as usize }
    }
}

/// Result of framing a stream.
pub struct Cut {
    /// Whole messages from `8=` to the last SOH; empty for one of another version.
    pub messages: Vec<Vec<u8>>,
    /// The limit for a message, or for garbled bytes in a row, was exceeded.
    pub lost: bool,
    /// Bytes of an incomplete message.
    pub held: usize,
}

/// The frames do not depend on how the bytes arrive, and each frame is a valid message.
pub fn frame(data: &[u8]) {
    let whole = cut(data, |_| usize::MAX);
    let mut draw = Draw(u64::from(checksum(data)) + data.len() as u64);
    same(&cut(data, |_| 1), &whole, "byte by byte");
    same(&cut(data, |left| 1 + draw.below(left.min(64))), &whole, "in small pieces");
    same(&cut(data, |left| 1 + draw.below(left)), &whole, "in pieces");
    for message in whole.messages.iter().filter(|message| !message.is_empty()) {
        is_a_message(message);
    }
}

fn same(a: &Cut, b: &Cut, how: &str) {
    for (at, (a, b)) in a.messages.iter().zip(&b.messages).enumerate() {
        assert!(a == b, "message {at}, {how}: {} and {}", a.escape_ascii(), b.escape_ascii());
    }
    let reported = |cut: &Cut| (cut.messages.len(), cut.lost, cut.held);
    assert_eq!(reported(a), reported(b), "messages, lost, held: {how}");
}

/// Reads `data` like a connection, `piece(bytes left)` bytes at a time.
pub fn cut(data: &[u8], mut piece: impl FnMut(usize) -> usize) -> Cut {
    let mut seen = Cut { messages: Vec::new(), lost: false, held: 0 };
    // `from..to` has arrived and is not processed yet.
    let (mut from, mut to, mut garbled) = (0, 0, 0);
    loop {
        let held = &data[from..to];
        let taken = match next(held, MESSAGE_BYTES_MAX) {
            Frame::Message { body, len } => {
                assert!(body.starts_with(b"35=") && body.len() < len);
                seen.messages.push(held[..len].to_vec());
                garbled = 0;
                len
            }
            Frame::OtherVersion { len } => {
                assert!(held.starts_with(b"8=FIX"));
                seen.messages.push(Vec::new());
                len
            }
            Frame::Garbled { skip, .. } => {
                garbled += skip;
                skip
            }
            Frame::Lost { .. } => {
                seen.lost = true;
                return seen;
            }
            Frame::Incomplete { bytes_needed } => {
                assert!(bytes_needed > held.len() && bytes_needed <= MESSAGE_BYTES_MAX);
                if to == data.len() {
                    seen.held = held.len();
                    return seen;
                }
                to += piece(data.len() - to).clamp(1, data.len() - to);
                continue;
            }
        };
        assert!((1..=held.len()).contains(&taken), "{taken} of {} bytes", held.len());
        if garbled > MESSAGE_BYTES_MAX {
            seen.lost = true;
            return seen;
        }
        from += taken;
    }
}

/// Checks BeginString, BodyLength and CheckSum in the simplest way.
pub fn is_a_message(bytes: &[u8]) {
    let reported = || bytes.escape_ascii().to_string();
    let rest = bytes.strip_prefix(b"8=FIX.4.4\x019=").unwrap_or_else(|| panic!("{}", reported()));
    let digits =
        rest.iter().position(|byte| *byte == SOH).unwrap_or_else(|| panic!("{}", reported()));
    let length = std::str::from_utf8(&rest[..digits]).ok().and_then(|text| text.parse().ok());
    let body = &rest[digits + 1..rest.len() - b"10=000\x01".len()];
    assert_eq!(length, Some(body.len()), "{}", reported());
    assert!(body.starts_with(b"35=") && body.ends_with(&[SOH]), "{}", reported());
    let summed = &bytes[..bytes.len() - b"10=000\x01".len()];
    let sum: u32 = summed.iter().map(|byte| u32::from(*byte)).sum();
    let trailer = format!("10={:03}\x01", sum % 256);
    assert!(bytes.ends_with(trailer.as_bytes()), "{}", reported());
}

/// Adds the frame to `body`.
pub fn framed(body: &[u8]) -> Vec<u8> {
    versions::framed_in(sbe_schemas::types::FixVersion::Fix44, body)
}

thread_local! {
    /// A scanner that has read many messages.
    static USED: RefCell<Scanner> = RefCell::new(Scanner::new());
}

/// The fields of a message do not depend on earlier messages. An accepted message can be written
/// again unchanged, and the command has its values.
pub fn decode(body: &[u8]) {
    let mut fresh = Scanner::new();
    let fields = fresh.scan(body);
    USED.with_borrow_mut(|used| {
        let again = used.scan(body);
        assert_eq!(listed(&again), listed(&fields));
        assert_eq!(check(&again), check(&fields));
        for tag in (0..960).chain([5001, 5018, 8013, u16::MAX]) {
            assert_eq!(again.get(tag), fields.get(tag), "{tag}");
        }
    });
    walk_groups(&fields);
    let verdict = check(&fields);
    if verdict.is_ok() {
        is_the_same_when_written_again(&fields);
        numbers_and_times_come_back(&fields);
    }
    let command = command_of(&fields, body);
    let head = engine::log::command::head(&command).expect("a command has a head");
    assert_eq!(usize::from(head.length.get()), command.len());
    match (head.verdict.known().expect("a verdict"), verdict) {
        (Verdict::Fine, Ok(())) => says_what_the_message_says(&command, &fields),
        // A Reject never gets a response, so malformed ones are accepted as well.
        (Verdict::Fine, Err(_)) => assert!(matches!(msg_type_of(body), b"3" | b"j")),
        (Verdict::SessionReject, Err(rejection)) => {
            let rejected = j::Refused::decode(&command).expect("a refused message").0;
            let of_the_header = matches!(rejected.ref_tag.get(), Some(49 | 56 | 122));
            let same =
                (head.reason, rejected.ref_tag.get()) == (rejection.reason as u8, rejection.tag);
            assert!(same || of_the_header, "{rejection:?} became {}", head.reason);
        }
        _ => {}
    }
}

fn listed<'a>(fields: &Fields<'a>) -> Vec<(u16, u8, &'a [u8])> {
    fields.iter().map(|field| (field.tag, field.depth, field.value)).collect()
}

fn walk_groups(fields: &Fields<'_>) {
    for field in fields.iter() {
        for entry in fields.group(field.tag) {
            let inner: usize = fields.iter().map(|other| entry.group(other.tag).count()).sum();
            assert!(inner <= fields.iter().count() * fields.iter().count());
            assert!(entry.get(field.tag).is_none_or(|value| value.len() < 1 << 16));
        }
    }
}

/// An accepted message stays the same when our own writer writes it.
fn is_the_same_when_written_again(fields: &Fields<'_>) {
    let mut buffer = vec![0; 1 << 16];
    let all = listed(fields);
    let mut w = Writer::begin(&mut buffer, fields.get(tag::MSG_TYPE).expect("it was accepted"));
    let mut length = None;
    for (tag, _, value) in all.iter().skip(1) {
        match field(*tag) {
            Some(known) if known.kind == Kind::Length && known.pair != 0 => length = Some(*tag),
            Some(known) if known.kind == Kind::Data => {
                w.data(length.take().expect("its length is in front"), *tag, value);
            }
            _ => w.text(*tag, value),
        }
    }
    let bytes = w.finish().expect("room enough");
    is_a_message(bytes);
    let Frame::Message { body, .. } = next(bytes, bytes.len()) else { panic!("not a frame") };
    let mut scanner = Scanner::new();
    let again = scanner.scan(body);
    assert_eq!(check(&again), Ok(()), "{}", body.escape_ascii());
    let canonical = |(tag, depth, value): (u16, u8, &[u8])| match field(tag) {
        // Without leading zeros.
        Some(known) if known.kind == Kind::Length => {
            (tag, depth, decimal::parse_uint(value).expect("accepted").to_string().into_bytes())
        }
        _ => (tag, depth, value.to_vec()),
    };
    let [before, after] =
        [all, listed(&again)].map(|fields| fields.into_iter().map(canonical).collect::<Vec<_>>());
    assert_eq!(before, after);
}

fn numbers_and_times_come_back(fields: &Fields<'_>) {
    for placed in fields.iter() {
        match field(placed.tag).map(|field| field.kind) {
            Some(Kind::Float) => {
                // A number that is not exact rejects the order, not the message.
                let Ok(units) = decimal::parse(placed.value) else { continue };
                let printed = decimal::Printed::decimal(units);
                assert_eq!(decimal::parse(printed.as_bytes()), Ok(units));
            }
            Some(Kind::UtcTimestamp) => {
                let Ok(time) = parse_timestamp(placed.value) else { continue };
                let stamp = Stamp::new(time, Precision::Nanos);
                assert_eq!(parse_timestamp(stamp.as_bytes()), Ok(time));
            }
            _ => {}
        }
    }
}

fn command_of(fields: &Fields<'_>, body: &[u8]) -> Vec<u8> {
    let expected = Expected {
        client: CLIENT.as_bytes(),
        venue: VENUE.as_bytes(),
        now: NOW_NS,
        sending_time_tolerance_ns: TOLERANCE_NS,
        throttled: false,
        refuses_orders: false,
        acts_for_others: false,
    };
    let directory = Directory::default();
    let mut slot = Slot::EMPTY;
    command(fields, msg_type_of(body), CommandHead::ZERO, &expected, &directory, &mut slot);
    slot.bytes().to_vec()
}

/// Fields of orders, found by a search over the bytes instead of the table.
fn says_what_the_message_says(command: &[u8], fields: &Fields<'_>) {
    let plain = |tag: u16| fields.iter().find(|f| f.tag == tag && f.depth == 0).map(|f| f.value);
    let units = |tag| plain(tag).and_then(|value| decimal::parse(value).ok());
    let number = plain(34).and_then(|value| decimal::parse_uint(value).ok());
    let head = engine::log::command::head(command).expect("a command has a head");
    assert_eq!(head.msg_seq_num.get(), number.unwrap_or(0));
    if objection(command).is_some() {
        return;
    }
    // 0 can stand for an unused field.
    let nonzero = |units: Option<i64>| units.filter(|units| *units != 0);
    if let Ok((order, ..)) = j::NewOrder::decode(command) {
        assert_eq!(Some(text(&order.cl_ord_id)), plain(11));
        assert_eq!(
            nonzero(Some(order.order_qty.get())),
            nonzero(units(38)).or(nonzero(units(152)))
        );
        assert_eq!(nonzero(order.price.get()), nonzero(units(44)));
        assert_eq!(
            nonzero(order.stop_px.get()),
            nonzero(units(99)).or(nonzero(units(211)).map(i64::abs))
        );
        assert_eq!(order.min_qty.get(), nonzero(units(110)));
        assert!(plain(1).map_or(order.account[0] == 0 || plain(453).is_some(), |account| account
            == text(&order.account)));
    } else if let Ok((replace, ..)) = j::ReplaceOrder::decode(command) {
        assert_eq!(Some(text(&replace.cl_ord_id)), plain(11));
        assert_eq!(text(&replace.orig_cl_ord_id), plain(41).unwrap_or(b""));
        assert_eq!(Some(replace.order_qty.get()), units(38));
        assert_eq!(nonzero(replace.price.get()), nonzero(units(44)));
    } else if let Ok((cancel, ..)) = j::CancelOrder::decode(command) {
        assert_eq!(Some(text(&cancel.cl_ord_id)), plain(11));
        assert_eq!(text(&cancel.orig_cl_ord_id), plain(41).unwrap_or(b""));
    } else if let Ok((request, ..)) = j::ResendRequest::decode(command) {
        let range = [7, 16].map(|tag| decimal::parse_uint(plain(tag).expect("required")));
        assert_eq!([Ok(request.begin_seq_no.get()), Ok(request.end_seq_no.get())], range);
    }
}

/// The tag for which the engine will reject this order, cancel or replace.
pub fn objection(command: &[u8]) -> Option<u16> {
    let details = engine::log::command::extensions::<j::OrderDetails>(command).next()?;
    Some(details.objection.tag.get()).filter(|tag| *tag != 0)
}
