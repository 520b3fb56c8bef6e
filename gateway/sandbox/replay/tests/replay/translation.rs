//! Which requests reproduce an event.

use crate::files::{LEVELS, MBP_DAY, dbn, itch_day, mbp_1};
use crate::open;
use market_replay::history::{History, Lifetime, Request};
use sbe_schemas::amount::Amount;

/// The requests of a file, and what was left out. Orders are numbered as they are entered.
fn translate(file: impl AsRef<[u8]>, symbols: &[&str]) -> String {
    let mut history = History::new(open(file, symbols).expect("a known format")).expect("events");
    let (mut requests, mut words) = (Vec::new(), Vec::new());
    while history.advance(&mut requests).expect("a whole file").is_some() {
        words.extend(requests.iter().map(word));
    }
    format!("{}; {:?}", words.join(", "), history.omissions())
}

fn word(request: &Request) -> String {
    let decimal = |price: i64| Amount::from_mantissa(price.into()).to_string();
    match *request {
        Request::New { side, price, qty, lifetime, .. } => {
            let price = price.map_or("market".into(), decimal);
            match lifetime {
                Lifetime::Resting => format!("{side:?} {qty}@{price}"),
                _ => format!("{side:?} {qty}@{price} {lifetime:?}"),
            }
        }
        Request::Replace { order, price, filled, open, .. } => {
            format!("replace {} {filled}+{open}@{}", order.handle.0, decimal(price))
        }
        Request::Cancel { order, is_filled: false, .. } => format!("cancel {}", order.handle.0),
        Request::Cancel { order, .. } => format!("end {}", order.handle.0),
        Request::Phase(phase) => format!("{phase:?}"),
        Request::Uncross(price) => format!("uncross {}", decimal(price)),
        Request::Expect(fill) => format!("fill {} of #{}", fill.qty, fill.id),
    }
}

#[track_caller]
fn check(script: &str, requests: &str) {
    assert_eq!(translate(dbn(3, 0, script), &[]), requests);
}

#[test]
fn an_aggressor_trades_at_once_and_then_rests() {
    check(
        "A A 1 2 10\n A A 2 5 11\n T B 3 2 10, F A 1 2 10, C A 1 2 10, A B 3 4 10\n\
         T B 4 1 11, F A 2 1 11, M A 2 4 11\n C A 2 3 11",
        "Sell 2@10, Sell 5@11, Buy 2@10 Immediate, fill 2 of #1, end 1, Buy 4@10, \
         Buy 1@11 Immediate, fill 1 of #2, replace 2 1+1@11; {}",
    );
}

#[test]
fn the_reserve_of_an_iceberg_is_a_hidden_order_and_its_next_part_a_new_one() {
    check(
        "A A 1 2 10\n T B 3 5 10, F A 1 5 10, M A 1 1 10",
        "Sell 2@10, Sell 3@10 Hidden, Buy 5@10 Immediate, fill 5 of #1, end 2, end 1, Sell 1@10; \
         {IcebergReserve: 1}",
    );
}

#[test]
fn an_order_that_self_trade_prevention_removes_is_cancelled_before_the_aggressor() {
    check(
        "A A 1 1 10\n A A 2 1 10\n T B 3 1 10, F A 2 1 10, C A 2 1 10, C A 1 1 10",
        "Sell 1@10, Sell 1@10, cancel 1, Buy 1@10 Immediate, fill 1 of #2, end 2; {}",
    );
}

#[test]
fn a_fill_out_of_priority_only_reduces_its_order() {
    check(
        "A A 1 1 10\n A A 2 5 10\n T B 3 2 10, F A 2 2 10, M A 2 3 10\n T N 0 1 9\n C B 8 1 9",
        "Sell 1@10, Sell 5@10, replace 2 0+3@10; \
         {HiddenTrade: 1, UnknownOrder: 1, OutOfPriority: 1}",
    );
}

#[test]
fn an_event_that_moves_both_sides_does_not_cross_the_book() {
    check(
        "A B 1 1 9\n A A 2 1 10\n M B 1 1 10, M A 2 1 11\n R",
        "Buy 1@9, Sell 1@10, replace 2 0+1@11, replace 1 0+1@10, cancel 1, cancel 2; {}",
    );
}

#[test]
fn a_crossed_book_is_a_call_phase_that_ends_with_an_uncross() {
    let crossed = "A B 1 5 11\n A A 2 3 10\n T N 0 5 11, F N 1 5 11, F N 2 3 11";
    check(
        &format!("{crossed}, F N 9 2 11, C B 1 5 11, C A 2 3 10"),
        "Buy 5@11, PreOpen, Sell 3@10, Sell 2@market, uncross 11, fill 5 of #1, fill 3 of #2, \
         fill 2 of #9, end 1, end 2; {UnshownAuctionOrder: 1}",
    );
    check(
        &format!("{crossed}, C B 1 5 11, C A 2 3 10"),
        "Buy 5@11, PreOpen, Sell 3@10, cancel 1, cancel 2, Continuous; {AuctionFill: 2}",
    );
}

#[test]
fn an_itch_day_has_sweeps_replaces_and_a_halt_with_a_cross() {
    assert_eq!(
        translate(itch_day(), &["AAA"]),
        "Sell 100@10.01, Sell 100@10.02, Buy 140@10.02 Immediate, fill 100 of #1, fill 40 of #2, \
         end 1, replace 2 40+50@10.02, cancel 2, Sell 80@9.99, Halted, PreOpen, Buy 30@10, \
         cancel 5, replace 4 0+50@9.99, Continuous; \
         {OtherSymbol: 3, OtherRecord: 2, HiddenTrade: 1, AuctionFill: 2}"
    );
}

#[test]
fn lobster_orders_that_the_market_has_passed_are_removed() {
    let lines = "1,1,1,5,100000,-1\n2,1,2,5,110000,-1\n3,4,2,1,110000,-1\n4,1,3,9,110000,1\n";
    assert_eq!(
        translate(lines, &[]),
        "Sell 5@10, Sell 5@11, cancel 1, Buy 1@11 Immediate, fill 1 of #2, cancel 2, Buy 9@11; \
         {StaleOrder: 2}"
    );
}

#[test]
fn a_level_grows_and_shrinks_at_its_back_and_trades_at_its_front() {
    assert_eq!(
        translate(mbp_1(MBP_DAY), &[]),
        "Buy 5@99, Sell 4@101, Sell 3@101, replace 3 0+2@101, Buy 5@101 Immediate, \
         fill 4 of #9223372036854775810, fill 1 of #9223372036854775811, end 2, cancel 3, \
         Sell 6@102; {OtherRecord: 1}"
    );
}

#[test]
fn a_snapshot_of_levels_replaces_the_book() {
    let requests = translate(LEVELS, &[]);
    assert!(requests.ends_with("Buy 200000000@98; {}"), "{requests}");
    assert_eq!(requests.matches("cancel").count(), 2, "{requests}");
}

#[test]
fn a_snapshot_changes_only_the_levels_that_differ_and_ends_with_its_time() {
    let rows = "timestamp,side,update_type,price,qty\n\
                1700000000,b,snap,100,0.00000009\n1700000000,b,snap,99,0.00000005\n\
                1700000001,b,snap,99,0.00000005\n1700000001,a,snap,100,0.00000001\n";
    assert_eq!(translate(rows, &[]), "Buy 9@100, Buy 5@99, cancel 1, Sell 1@100; {}");
}

#[test]
fn a_trade_comes_before_the_level_of_its_time() {
    let rows = "time,side,price,size\n1700000000,bid,100,0.00000009\n\
                1700000001,bid,100,0\n1700000001,sell,100,0.00000009\n";
    let requests = translate(rows, &[]);
    assert!(requests.starts_with("Buy 9@100, Sell 9@100 Immediate, fill 9"), "{requests}");
}
