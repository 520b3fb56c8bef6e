//! FIX and binary clients trade in the same book; the client library connects to a real venue.

use crate::sbe::client::{KEY, SbeClient};
use crate::sbe::schema;
use crate::sbe::stage;
use sbe_client::{Driver, Key, Memory, Received, Report, Session, Wants, Width};
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, OrdType, Side, TimeInForce};
use std::io::ErrorKind;
use std::net::TcpStream;
use std::time::Duration;
use testkit::rig::{MIO, Transport, URING};
use testkit::sandbox::Sandbox;
use testkit::{Venue, WAIT_TIMEOUT, wait_until};

fn session(memory: Memory) -> Session {
    Session::new("S0A", Key::Hmac(KEY.to_vec()), Width::Narrow, Wants::default(), memory)
}

fn order(name: &str, side: Side, price: i64, quantity: i64) -> oe::NewOrder {
    oe::NewOrder {
        cl_ord_id: fill_text(name.as_bytes()).unwrap(),
        instrument: 4.into(),
        side: side.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::GoodTillCancel.into(),
        price: Decimal8Null::new(Some(price * 100_000_000)),
        order_qty: Decimal8::new(quantity * 100_000_000),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..oe::NewOrder::ZERO
    }
}

fn report(driver: &mut Driver) -> Report {
    match driver.receive(WAIT_TIMEOUT).unwrap() {
        Some(Received::Report(report)) => report,
        other => panic!("{other:?}"),
    }
}

fn connect(venue: &Venue, session: Session) -> Driver {
    connect_to(venue.sbe_address(), session)
}

fn connect_to(address: &str, session: Session) -> Driver {
    let mut driver = Driver::connect(address.parse().unwrap(), session).unwrap();
    let received = driver.receive(WAIT_TIMEOUT).unwrap();
    assert!(matches!(received, Some(Received::Established { .. })), "{received:?}");
    driver
}

#[test]
fn fix_and_sbe_clients_trade_on_one_book_and_the_feed_says_the_same() {
    let venue = stage(MIO, 1).start();
    let mut listener = venue.listen(&["--print"]);
    listener.wait_until_live("R0");
    let mut binary = connect(&venue, session(Memory::default()));
    let mut fix = venue.log_on("CLIENT1");
    binary.send(order("a", Side::Sell, 10, 5)).unwrap();
    let reported = report(&mut binary);
    let new = reported.get::<oe::ExecutionReportNew>().expect("accepted");
    assert_eq!(text(&new.cl_ord_id), b"a");
    let order_id = new.order_id.get();
    fix.send("D", "11=f|55=R0|54=1|60=NOW|38=2|40=2|44=10|59=3|");
    fix.expect("35=8 150=0");
    let filled = fix.expect("35=8 150=F");
    let reported = report(&mut binary);
    let trade = reported.get::<oe::ExecutionReportTrade>().expect("a trade");
    assert_eq!(trade.trade_id.get().to_string(), filled.get("527").unwrap(), "one trade");
    assert_eq!(reported.head.seq.get().to_string(), filled.get("5022").unwrap(), "one cause");
    assert_eq!((trade.last_qty.get(), trade.last_px.get()), (200_000_000, 1_000_000_000));
    assert!(reported.head.received.get() <= reported.head.time.get() + 1_000_000_000);

    let public = listener.wait_for_order("OrderExecute", &order_id.to_string());
    assert_eq!(public["seq"].to_string().trim_matches('"'), reported.head.seq.get().to_string());
}

/// Negotiate and Establish are logged one after the other. Between them the connection still counts
/// as not logged on.
#[test]
fn connections_without_a_logon_keep_no_binary_client_out() {
    for on in [URING, MIO] {
        let venue = stage(on, 1).set("fix.connections_max", 1).start();
        let doors = [venue.address(), venue.sbe_address()];
        let pending = (0..60).map(|n| TcpStream::connect(doors[n % 2]).unwrap());
        let pending: Vec<TcpStream> = pending.collect();
        pending.iter().for_each(|one| one.set_nonblocking(true).unwrap());
        let is_closed = |one: &&TcpStream| match one.peek(&mut [0]) {
            Err(error) => error.kind() != ErrorKind::WouldBlock,
            Ok(bytes) => bytes == 0,
        };
        // Those that the venue accepts later than the client would be newer than it.
        wait_until("the venue has accepted all", || pending.iter().filter(is_closed).count() > 40);
        let mut binary = connect(&venue, session(Memory::default()));
        binary.send(order("a", Side::Buy, 1, 1)).unwrap();
        assert!(report(&mut binary).get::<oe::ExecutionReportNew>().is_some());
        drop(pending);
    }
}

/// The client has shown the right secret, so the newcomers are closed before it.
#[test]
fn newcomers_do_not_end_a_session_that_has_negotiated() {
    for on in [URING, MIO] {
        let venue = stage(on, 1).set("fix.connections_max", 1).start();
        let address = venue.sbe_address().parse().unwrap();
        let mut binary = Driver::connect(address, session(Memory::default())).unwrap();
        wait_until("the Negotiate is in the journal", || {
            let (_, stats) = venue.journal_json("stats", &[]);
            stats[0]["messages"]["Negotiate"]["commands"] == 1
        });
        let newcomers: Vec<TcpStream> =
            (0..60).map(|_| TcpStream::connect(address).unwrap()).collect();
        // The oldest newcomers are closed to admit the later ones.
        assert!(!newcomers[30].peek(&mut [0]).is_ok_and(|bytes| bytes > 0));
        let received = binary.receive(WAIT_TIMEOUT).unwrap();
        assert!(matches!(received, Some(Received::Established { .. })), "{received:?}");
        drop(newcomers);
    }
}

#[test]
fn the_library_goes_on_after_kills_without_missing_or_repeating_a_report() {
    let mut venue = stage(URING, 1).start();
    let (mut memory, mut seen) = (Memory::default(), Vec::new());
    for life in 0..4_u64 {
        let mut driver = connect(&venue, session(memory));
        for n in 0..5 {
            let request = order(&format!("o{life}-{n}"), Side::Buy, 1, 1);
            let number = driver.send(request).unwrap();
            // Sent again, as by a client that has not received a response.
            driver.repeat(number, request).unwrap();
        }
        // The client reads a few responses; the next connection requests the others.
        for _ in 0..3 {
            seen.push(report(&mut driver).head.msg_seq_num.get());
        }
        wait_until("all requests are in the journal", || {
            let (_, stats) = venue.journal_json("stats", &[]);
            stats[0]["messages"]["NewOrder"]["commands"] == 10 * (life + 1)
        });
        memory = driver.session().memory();
        drop(driver);
        venue.kill_9();
        venue.launch();
    }
    let mut driver = connect(&venue, session(memory));
    while seen.len() < 40 {
        seen.push(report(&mut driver).head.msg_seq_num.get());
    }
    assert!(driver.receive(Duration::from_millis(500)).unwrap().is_none(), "a report too many");
    // 20 orders: each was accepted once, and answered once from its state.
    assert_eq!(seen, (1..=40).collect::<Vec<_>>());
}

/// A Retransmission is followed by the announced number of reports, and by a Sequence with the
/// number of the next new report. The simulator's `binary_session.rs` tests that new reports do not wait
/// for the end of a long retransmission.
#[test]
fn a_retransmission_comes_in_announced_pieces_while_new_orders_are_entered() {
    const AGAIN: u64 = 900;
    const ORDERS: u64 = 1000;
    let venue = stage(Transport { placement: "split", ..URING }, 1).start();
    let xml = schema::Schema::read(schema::XML);
    let mut client = SbeClient::new("S0A".into(), true);
    client.log_on(&xml, venue.sbe_address()).unwrap();
    for n in 1..=ORDERS {
        let terms = "side=Buy ordType=Limit timeInForce=Day price=1 orderQty=1 instrument=4";
        let command_line = format!("clOrdId=n{n} {terms}");
        let pairs = command_line.split(' ').map(|pair| pair.split_once('=').expect("a pair"));
        client
            .send_message(&xml, "NewOrder", pairs.map(|(n, v)| (n.into(), v.into())).collect())
            .unwrap();
        if n == AGAIN {
            let request = [("fromSeqNo", 1), ("count", AGAIN)];
            let request = request.map(|(n, v): (&str, u64)| (n.to_owned(), v.to_string()));
            client.send_message(&xml, "RetransmitRequest", request.to_vec()).unwrap();
        }
    }
    let number = |d: &schema::Decoded, name: &str| d.fields[name].parse::<u64>().expect("one");
    // Numbers of the next resent report and of the next new one.
    let (mut again, mut next, mut pieces) = (1, 1, 0);
    while again <= AGAIN || next <= ORDERS {
        let received = client.receive(&xml).unwrap();
        if received.name != "Retransmission" {
            assert_eq!(number(&received, "msgSeqNum"), next);
            next += 1;
            continue;
        }
        assert_eq!(number(&received, "nextSeqNo"), again);
        for _ in 0..number(&received, "count") {
            assert_eq!(number(&client.receive(&xml).unwrap(), "msgSeqNum"), again);
            again += 1;
        }
        let sequence = client.receive(&xml).unwrap();
        assert_eq!((sequence.name.as_str(), number(&sequence, "nextSeqNo")), ("Sequence", next));
        pieces += 1;
    }
    assert!(pieces >= AGAIN / 64, "{pieces} pieces");
}

#[test]
fn an_order_whose_time_is_over_is_told_to_have_expired() {
    let sandbox = Sandbox::start("--clock manual --no-market");
    let mut driver = connect_to(sandbox.address("/sbe"), session(Memory::default()));
    let request = oe::NewOrder {
        time_in_force: TimeInForce::GoodTillDate.into(),
        instrument: 3.into(),
        expire_time: 1_767_607_202_000_000_000.into(), // Two seconds after the sandbox's start.
        ..order("gtd", Side::Buy, 1, 1)
    };
    driver.send(request).unwrap();
    assert!(report(&mut driver).get::<oe::ExecutionReportNew>().is_some());
    sandbox.control("advance 2s");
    let reported = report(&mut driver);
    let expired = reported.get::<oe::ExecutionReportExpired>().expect("it has expired");
    assert_eq!(text(&expired.cl_ord_id), b"gtd");
    assert_eq!(reported.head.received.get(), 0, "time has done it");
}

/// A FIX client sends a value that the venue does not support; the drop copy reports it in a field
/// that fits any value.
#[test]
fn a_binary_drop_copy_of_a_fix_order_is_as_the_schema_says_whatever_was_asked_for() {
    let venue = stage(MIO, 1)
        .set("session[CLIENT1].firm", 100)
        .set("session[CLIENT1].account", "MAIN")
        .start();
    let xml = schema::Schema::read(schema::XML);
    let mut copy = SbeClient::new("S0D".into(), true);
    copy.log_on(&xml, venue.sbe_address()).unwrap();
    let mut fix = venue.log_on("CLIENT1");
    for (n, terms) in ["54=1|40=D", "54=8|40=2", "54=1|40=2|59=5"].into_iter().enumerate() {
        fix.send("D", &format!("11=f{n}|55=R0|60=NOW|38=2|44=10|{terms}|"));
        fix.expect(&format!("35=8 150=8 11=f{n} {}", terms.replace('|', " ")));
        let received = copy.receive(&xml).unwrap();
        assert_eq!(received.name, "ExecutionReportRejected");
        assert_eq!(received.fields["clOrdId"], format!("f{n}"));
    }
}
