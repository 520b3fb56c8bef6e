//! Only added risk waits. The account has 120 USD, and partition 2 is silent.

use super::funded;
use crate::common::commands::{mantissa, mass_quote, order, replace};
use crate::partitions::refused_replaces;
use crate::partitions::rig::Rig;
use crate::partitions::venue::{instrument, routed_venue};
use engine::log::simulated::Faults;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side, Verdict};

/// A second instrument of partition 1.
const OTHER: u32 = 4;

/// Half of the funds are in partition 2.
fn with_silent_second() -> Rig {
    let mut rig = Rig::of(funded(routed_venue(2, 7, Faults::default())));
    super::define_everywhere(&mut rig.venue, &super::with_assets(instrument(OTHER as u8, 1)));
    super::place(&mut rig, 2, 60);
    rig.venue.is_cut[1] = true;
    rig
}

fn buy(rig: &mut Rig, id: &str, qty: &str, price: &str) {
    rig.send(1, |head| order(head, id, Side::Buy, qty, price));
}

fn amend(rig: &mut Rig, [id, orig, qty, price]: [&str; 4]) {
    rig.send(1, |head| replace(head, id, orig, Side::Buy, qty, price));
}

/// Each bid is an instrument, a quantity and a price.
fn quote(rig: &mut Rig, id: u64, bids: &[(u32, &str, &str)]) {
    let entries = bids.iter().map(|&(instrument, qty, price)| j::MassQuoteQuotes {
        instrument: instrument.into(),
        bid_price: Decimal8Null::new(Some(mantissa(price))),
        bid_qty: Decimal8::new(mantissa(qty)),
        offer_price: Decimal8Null::NULL,
        offer_qty: Decimal8::new(0),
    });
    let block = |head| j::MassQuote { head, quote_id: id.into(), ..j::MassQuote::ZERO };
    rig.send_slot(1, |head| mass_quote(&block(head), &Vec::from_iter(entries)));
}

fn offer_at_10(rig: &mut Rig, instrument: u32) {
    let id = instrument.to_string();
    rig.send(3, |head| j::NewOrder {
        instrument: instrument.into(),
        ..order(head, &id, Side::Sell, "1", "10")
    });
}

#[test]
fn a_reduction_overtakes_and_supersedes_the_changes_of_its_order() {
    let mut rig = with_silent_second();
    buy(&mut rig, "a", "2", "10");
    amend(&mut rig, ["more", "a", "9", "10"]);
    amend(&mut rig, ["higher", "more", "2", "11"]);
    rig.expect(1, &["clOrdId=a"]);
    amend(&mut rig, ["lower", "higher", "2", "8"]);
    rig.expect(
        1,
        &[
            "CancelReject clOrdId=more origClOrdId=a ordStatus=New",
            "CancelReject clOrdId=higher ordStatus=New",
            "ExecutionReportReplaced clOrdId=lower origClOrdId=a",
        ],
    );
    amend(&mut rig, ["more", "lower", "9", "10"]);
    offer_at_10(&mut rig, 1);
    rig.venue.settle();
    rig.expect(1, &["reason=DuplicateClOrdId"]);
}

#[test]
fn any_number_of_superseded_replaces_overtake_another_order_which_still_enters() {
    let mut rig = with_silent_second();
    buy(&mut rig, "0", "2", "10");
    buy(&mut rig, "w", "9", "9");
    rig.expect(1, &["clOrdId=0"]);
    for number in 1..=200 {
        let head = rig.venue.next(0, 1).unwrap();
        let [id, orig] = [number, number - 1].map(|it| it.to_string());
        rig.venue.send(0, &replace(head, &id, &orig, Side::Buy, "3", "10"));
    }
    amend(&mut rig, ["lower", "200", "1", "10"]);
    rig.venue.run(200);
    rig.expect(1, &[&["CancelReject"; 200][..], &["ExecutionReportReplaced"]].concat());
    rig.venue.settle();
    rig.expect(1, &["ExecutionReportNew clOrdId=w"]);
}

#[test]
fn the_responses_for_a_waiting_order_keep_their_order() {
    let mut rig = with_silent_second();
    buy(&mut rig, "w", "9", "10");
    amend(&mut rig, ["higher", "w", "9", "11"]);
    amend(&mut rig, ["lower", "higher", "9", "9"]);
    amend(&mut rig, ["lowest", "lower", "9", "8"]);
    offer_at_10(&mut rig, 1);
    rig.venue.settle();
    rig.expect(
        1,
        &[
            "ExecutionReportNew clOrdId=w",
            "CancelReject clOrdId=higher",
            "CancelReject clOrdId=lower",
            "ExecutionReportReplaced clOrdId=lowest",
        ],
    );
}

#[test]
fn a_throttled_replace_names_an_order_that_still_waits() {
    let mut rig = with_silent_second();
    buy(&mut rig, "w", "9", "10");
    refused_replaces::amend(&mut rig, 1, ["b", "w"], Verdict::Throttled);
    rig.expect(1, &["refId=b throttled=1"]);
    rig.venue.settle();
    refused_replaces::cancel_as_z(&mut rig, 1, "b");
    rig.expect(1, &["ExecutionReportNew", "ExecutionReportCanceled origClOrdId=w orderQty=9"]);
}

#[test]
fn the_retry_of_a_throttled_reduction_restrains_a_waiting_order() {
    let mut rig = with_silent_second();
    buy(&mut rig, "w", "9", "10");
    refused_replaces::amend(&mut rig, 1, ["b", "w"], Verdict::Throttled);
    refused_replaces::amend(&mut rig, 1, ["b", "w"], Verdict::Fine);
    offer_at_10(&mut rig, 1);
    rig.venue.settle();
    rig.expect(1, &["throttled=1", "ExecutionReportNew", "ExecutionReportReplaced clOrdId=b"]);
}

#[test]
fn a_side_that_waiting_quotes_reduce_at_its_price_keeps_its_place() {
    let mut rig = with_silent_second();
    quote(&mut rig, 1, &[(1, "4", "10")]);
    rig.buy(3, "behind", 1);
    let queue = |rig: &Rig| Vec::from_iter(rig.venue.engine(0).resting(0).map(|(_, lots)| lots));
    quote(&mut rig, 2, &[(1, "3", "10"), (OTHER, "8", "10")]);
    assert_eq!(queue(&rig), [3, 5]);
    quote(&mut rig, 3, &[(1, "2", "10"), (OTHER, "8", "10")]);
    rig.expect(1, &["quoteId=1"]);
    assert_eq!(queue(&rig), [2, 5]);
    rig.venue.settle();
    assert_eq!(queue(&rig), [2, 5]);
    let kept = "instrument=1 withdrawn=0 bidReason=0";
    rig.expect(1, &[kept, "quoteId=2 bidReason=0", kept, "quoteId=3 bidReason=0"]);
}

#[test]
fn a_replace_that_adds_risk_or_repeats_a_name_supersedes_nothing() {
    let mut rig = with_silent_second();
    buy(&mut rig, "a", "2", "10");
    amend(&mut rig, ["more", "a", "10", "8"]);
    amend(&mut rig, ["a", "more", "1", "10"]);
    rig.expect(1, &["clOrdId=a", "reason=DuplicateClOrdId"]);
    rig.venue.settle();
    rig.expect(1, &["ExecutionReportReplaced clOrdId=more"]);
}

#[test]
fn a_waiting_order_does_not_trade_on_terms_that_were_reduced() {
    for has_offer in [false, true] {
        let mut rig = with_silent_second();
        buy(&mut rig, "w", "9", "10");
        amend(&mut rig, ["lower", "w", "9", "8"]);
        if has_offer {
            offer_at_10(&mut rig, 1);
        }
        rig.venue.settle();
        rig.expect(1, &["ExecutionReportNew clOrdId=w", "ExecutionReportReplaced"]);
    }
}

#[test]
fn a_lowered_quote_overtakes_a_waiting_order() {
    let mut rig = with_silent_second();
    quote(&mut rig, 1, &[(1, "2", "10")]);
    buy(&mut rig, "w", "9", "9");
    quote(&mut rig, 2, &[(1, "2", "8")]);
    offer_at_10(&mut rig, 1);
    rig.expect(1, &["quoteId=1", "quoteId=2 withdrawn=0 bidReason=0"]);
}

#[test]
fn a_waiting_quote_withdraws_the_sides_that_it_changes_and_supersedes_waiting_ones() {
    let mut rig = with_silent_second();
    quote(&mut rig, 1, &[(1, "2", "10"), (OTHER, "1", "5")]);
    quote(&mut rig, 2, &[(1, "9", "10"), (OTHER, "1", "5")]);
    assert_eq!(rig.venue.engine(0).open_orders(), 1);
    quote(&mut rig, 3, &[(1, "9", "8")]);
    offer_at_10(&mut rig, 1);
    rig.expect(1, &["quoteId=1"; 2]);
    rig.venue.settle();
    rig.expect(
        1,
        &[
            "quoteId=2 withdrawn=1 bidReason=0",
            "quoteId=2 withdrawn=0 bidReason=0",
            "quoteId=3 withdrawn=1 bidReason=0",
        ],
    );
    assert_eq!(rig.venue.open_orders(0, 1), 2);
}

#[test]
fn a_cancel_for_one_instrument_leaves_the_rest_of_a_waiting_quote() {
    for (cancelled, reason_of_other) in [(1_u32, "bidReason=0"), (0, "bidReason=4")] {
        let mut rig = with_silent_second();
        quote(&mut rig, 1, &[(1, "2", "10"), (OTHER, "2", "10")]);
        quote(&mut rig, 2, &[(1, "9", "10"), (OTHER, "2", "8")]);
        rig.expect(1, &["quoteId=1"; 2]);
        rig.send(1, |head| j::QuoteCancel {
            head,
            quote_id: 3.into(),
            instrument: cancelled.into(),
        });
        offer_at_10(&mut rig, OTHER);
        let acks = ["quoteId=3", "quoteId=2 withdrawn=1 bidReason=4", reason_of_other];
        // The response to a cancel of all waits for partition 2.
        rig.expect(1, &acks[usize::from(cancelled == 0)..]);
        assert_eq!(rig.venue.open_orders(0, 1), cancelled as usize);
    }
}

#[test]
fn an_invalid_replace_does_not_undo_the_reduction_of_a_waiting_order() {
    let mut rig = with_silent_second();
    buy(&mut rig, "w", "9", "10");
    amend(&mut rig, ["lower", "w", "9", "8"]);
    amend(&mut rig, ["off-tick", "lower", "9", "7.00000001"]);
    rig.venue.settle();
    rig.expect(1, &["clOrdId=w", "ExecutionReportReplaced clOrdId=lower", "clOrdId=off-tick"]);
}
