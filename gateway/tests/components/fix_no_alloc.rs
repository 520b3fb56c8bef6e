//! The FIX codec allocates nothing per message once its scanner exists.
//!
//! This is a program of its own with one test, because it replaces the allocator of the process and
//! nothing else may allocate while it counts.

use std::hint::black_box;

use codecs::fix::fields::Scanner;
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::{Precision, parse_timestamp};
use codecs::fix::validate::check;
use codecs::fix::write::Writer;
use codecs::fix::{SOH, decimal};
use testkit::allocations::{self};

fn write_order(buffer: &mut [u8], number: u64) -> &[u8] {
    let mut order = Writer::begin(buffer, msg_type::NEW_ORDER_SINGLE);
    order.text(tag::SENDER_COMP_ID, b"CLIENT1");
    order.text(tag::TARGET_COMP_ID, b"PORTCULLIS");
    order.uint(tag::MSG_SEQ_NUM, number);
    order.timestamp(tag::SENDING_TIME, 1_767_346_200_000_000_000 + number, Precision::Nanos);
    order.uint(tag::CL_ORD_ID, number);
    order.uint(tag::NO_PARTY_IDS, 1);
    order.text(tag::PARTY_ID, b"JOE");
    order.text(tag::SYMBOL, b"ACME");
    order.char(tag::SIDE, b'1');
    order.timestamp(tag::TRANSACT_TIME, 1_767_346_200_000_000_000, Precision::Millis);
    order.char(tag::ORD_TYPE, b'2');
    order.decimal(tag::ORDER_QTY, 10 * decimal::ONE);
    order.decimal(tag::PRICE, 9_950_000_000);
    order.data(tag::ENCODED_TEXT_LEN, tag::ENCODED_TEXT, b"a\x01b");
    order.finish().unwrap()
}

fn one_message(scanner: &mut Scanner, buffer: &mut [u8], number: u64) {
    let bytes = write_order(buffer, number);
    let Frame::Message { body, .. } = next(bytes, 4096) else { panic!("not a message") };
    let fields = scanner.scan(body);
    check(&fields).unwrap();
    black_box(decimal::parse(fields.get(tag::PRICE).unwrap())).unwrap();
    black_box(parse_timestamp(fields.get(tag::SENDING_TIME).unwrap())).unwrap();
    assert_eq!(fields.group(tag::NO_PARTY_IDS).count(), 1);
}

#[test]
fn a_warm_codec_decodes_checks_and_writes_without_allocating() {
    let (mut scanner, mut buffer) = (Scanner::new(), [0; 1024]);
    one_message(&mut scanner, &mut buffer, 1);
    let before = allocations::count();
    assert!(before > 0, "the counter does not count");
    for number in 2..1_000 {
        one_message(&mut scanner, &mut buffer, number);
        // Malformed messages do not allocate either.
        let bad = [b'9', b'=', number as u8, SOH, b'5', b'5', SOH];
        black_box(check(&scanner.scan(&bad))).unwrap_err();
        black_box(next(&bad, 64));
    }
    assert_eq!(allocations::count(), before);
}
