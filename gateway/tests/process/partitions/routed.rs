//! One session at partition 1 trades and queries both partitions, in FIX and with the SBE library.

use super::{bid, log_on, start};
use sbe_client::{Driver, Key, Memory, Received, Report, Session, Wants, Width};
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AccountPart, Decimal8, Decimal8Null, OrdType, Side, TimeInForce};
use std::collections::BTreeMap;
use testkit::rig::partitions::{await_link, clusters};
use testkit::rig::{MIO_SPLIT, Setup, Transport, URING};
use testkit::{FixClient, Venue, WAIT_TIMEOUT, transport_tests};

const SYMBOLS: [&str; 2] = ["BTC-USD", "ACME"];

#[test]
fn one_fix_session_trades_and_queries_both_partitions() {
    let (one, two, cable) = start(&Setup::on(MIO_SPLIT));
    two.operate_ok("ledger deposit 7 USD to=1/CLIENT1 reference=second");
    let mut client = log_on(one.address(), "CLIENT1");
    for (name, symbol) in ["a", "b"].into_iter().zip(SYMBOLS) {
        client.send("D", &bid(name, symbol));
        client.expect(&format!("35=8 150=0 11={name} 55={symbol}"));
    }
    client.send("AF", "584=s|585=7|");
    assert!(!client.expect("35=8 150=I 11=b 584=s").has("912=Y"));
    client.expect("35=8 150=I 11=a 584=s 912=Y");
    client.send("AN", "710=p|724=0|1=CLIENT1|581=1|715=20260101|60=NOW|");
    SYMBOLS.iter().rev().for_each(|symbol| _ = client.expect(&format!("35=AP 727=2 55={symbol}")));
    client.send("BB", "909=b|");
    for row in ["15=BTC 912=N", "15=USD 922=100000007 912=N", "15=ETH 912=Y"] {
        client.expect(&format!("35=BA 58=partition=1 {row}"));
    }
    client.send("x", "320=l|559=4|");
    client.expect("35=y 55=ACME 393=3 893=N");
    client.expect("35=y 55=BTC-USD 393=3 893=N");
    client.expect("35=y 55=ETH-USD 393=3 893=Y");

    cable.cut();
    await_link(&one, false);
    client.send("D", &bid("c", "ACME"));
    let rejected = client.expect("35=j 379=c 380=4");
    assert_eq!(rejected.get("58"), Some("a partition that the request needs is down"));
    client.send("q", "11=m|530=7|60=NOW|");
    client.expect("35=8 150=4 11=a");
    client.expect_silence();
    cable.mend();
    client.expect("35=8 150=4 11=b");
    client.expect("35=r 11=m 533=2");
}

transport_tests!(each_order_has_one_response_whichever_side_is_killed_or_cut_off, URING);
fn each_order_has_one_response_whichever_side_is_killed_or_cut_off(on: Transport) {
    let setup = Setup::on(on).set("fix.rate_soft", 100_000).set("fix.rate_hard", 100_000);
    let (mut one, mut two, cable) = start(&setup);
    let mut client = one.log_on("CLIENT1");
    for round in 0..3 {
        await_link(&one, true);
        let order =
            |n: usize| bid(&format!("{round}-{n}"), SYMBOLS[usize::from(!n.is_multiple_of(8))]);
        let burst = Vec::from_iter((0..400).map(|n| client.message("D", &order(n))));
        client.send_bytes(&burst.concat());
        // Partition 1 has them all, and partition 2 is at work.
        client.collect_until(&format!("11={round}-392"));
        match round {
            0 => {
                two.kill_9();
                two.launch();
            }
            1 => {
                cable.cut();
                await_link(&two, false);
                cable.mend();
            }
            _ => {
                client.send("2", "7=1|16=1|");
                client.collect_until("35=4");
                one.kill_9();
                one.launch();
                client = one.reconnect(&client);
            }
        }
    }
    await_link(&one, true);
    assert_one_response_each(&mut client, 1200);
}

/// Reads the session's whole history, and compares it with the open orders.
fn assert_one_response_each(client: &mut FixClient, orders: usize) {
    client.send("AF", "584=s|585=7|");
    client.collect_until("912=Y");
    client.send("2", "7=1|16=0|");
    let (mut responses, mut open) = (BTreeMap::new(), Vec::new());
    for report in client.collect_until("912=Y") {
        let name = report.get("11").or(report.get("379")).map(str::to_owned);
        match name {
            Some(name) if report.has("150=I") => open.push(name),
            Some(name) => assert_eq!(responses.insert(name, report.has("150=0")), None),
            None => {}
        }
    }
    assert_eq!(responses.len(), orders);
    open.sort();
    assert!(open.iter().eq(responses.iter().filter(|it| *it.1).map(|it| it.0)));
}

#[test]
fn the_sbe_library_trades_and_queries_through_a_failover_of_each_partition() {
    let [mut one, mut two] = clusters(&Setup::on(URING));
    two.start_all();
    one.settle();
    two.settle();
    let key = Key::Hmac(b"binary1".to_vec());
    let session = Session::new("BINARY1", key, Width::Narrow, Wants::default(), Memory::default());
    let mut driver = connect(one.leading_host(), session);
    for round in 1..=3 {
        await_link(one.leading_host(), true);
        for instrument in [1, 3] {
            driver.send(order(&format!("{round}-{instrument}"), instrument)).unwrap();
            let new = *report(&mut driver).get::<oe::ExecutionReportNew>().unwrap();
            assert_eq!(new.order_id.get() >> 28 & 15, u64::from(instrument / 2));
        }
        let request_id = fill_text(b"q").unwrap();
        driver
            .send(oe::MassStatusRequest { mass_status_req_id: request_id, ..Message::ZERO })
            .unwrap();
        for row in 1..=2 * round {
            let status = *report(&mut driver).get::<oe::ExecutionReportStatus>().unwrap();
            assert_eq!(status.is_last == 1, row == 2 * round);
        }
        let part = AccountPart::Positions.into();
        driver.send(oe::AccountRequest { request_id, part, ..Message::ZERO }).unwrap();
        for instrument in [3, 1] {
            let position = *report(&mut driver).get::<oe::PositionReport>().unwrap();
            assert_eq!(
                (position.instrument.get(), text(&position.request_id)),
                (instrument, &b"q"[..])
            );
            assert_eq!(position.open_buy_qty.get(), round * 100_000_000);
        }
        if round == 1 {
            two.fail_over();
            await_link(two.leading_host(), true);
        } else if round == 2 {
            one.fail_over();
            driver = connect(one.leading_host(), driver.into_session());
        }
    }
}

fn connect(venue: &Venue, session: Session) -> Driver {
    let mut driver = Driver::connect(venue.sbe_address().parse().unwrap(), session).unwrap();
    assert!(matches!(driver.receive(WAIT_TIMEOUT).unwrap(), Some(Received::Established { .. })));
    driver
}

fn report(driver: &mut Driver) -> Report {
    match driver.receive(WAIT_TIMEOUT).unwrap() {
        Some(Received::Report(report)) => report,
        other => panic!("{other:?}"),
    }
}

fn order(name: &str, instrument: u32) -> oe::NewOrder {
    oe::NewOrder {
        cl_ord_id: fill_text(name.as_bytes()).unwrap(),
        instrument: instrument.into(),
        side: Side::Buy.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::GoodTillCancel.into(),
        price: Decimal8Null::new(Some(1_000_000_000)),
        order_qty: Decimal8::new(100_000_000),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..Message::ZERO
    }
}
