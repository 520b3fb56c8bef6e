//! Who may connect to a sandbox, and the faults of connections and of the feed.
//!
//! The built-in certification cases also use gaps, duplicates and disconnects, over FIX and SBE.

use crate::sandbox::MANUAL;
use marketdata::packet::Packet;
use net::multicast::udp::MulticastReceiver;
use sbe_schemas::header::Message;
use sbe_schemas::market_data::OrderAdd;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};
use testkit::fix::{Route, now_ns};
use testkit::sandbox::Sandbox;
use testkit::{FixClient, WAIT_TIMEOUT};

#[test]
fn any_comp_id_logs_on_in_every_version_and_has_funds() {
    let sandbox = Sandbox::start(MANUAL);
    for (name, version) in
        [("a/b:c", "FIX.4.4"), ("OLD", "FIX.4.2"), ("A-NAME-OF-24-CHARACTERS.", "FIXT.1.1")]
    {
        let mut client = FixClient::connect(sandbox.address("/fix"), name).in_version(version);
        client.log_on();
        client.send("D", "11=a|21=1|55=BTC-USDT|54=1|60=NOW|38=0.01|40=1|");
        client.expect_skipping("35=8 39=2");
    }
    let mut client = FixClient::connect(sandbox.address("/fix"), "OTHER");
    client.send_bytes(&Route::new("OTHER", "BROKER").message("A", 1, now_ns(), "98=0|108=30|"));
    client.expect("35=A 49=BROKER");

    let mut data = FixClient::connect(sandbox.address("/fix_market_data"), "WATCHER");
    data.send("A", "98=0|108=30|141=Y|");
    data.expect("35=A");
}

#[test]
fn more_members_than_the_first_limits_allow_are_created() {
    let sandbox = Sandbox::start(&format!("{MANUAL} --no-market"));
    let mut operate = std::process::Command::new(testkit::program());
    operate.args(["operate", "--data", sandbox.address("/data")]);
    let output = operate.args(["set", "limits", "sessions_max=4"]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    for name in ["ONE", "TWO", "THREE"] {
        sandbox.log_on(name);
    }
}

#[test]
fn a_delay_keeps_the_order_of_messages_and_the_transcript_has_no_password() {
    let sandbox = Sandbox::start(MANUAL);
    let mut client = sandbox.log_on("FIRM");
    sandbox.control("delay 1h --direction to-venue");
    client.order("first", "1", "1", "90");
    assert!(sandbox.try_control("fill").unwrap_err().contains("no open order"));
    sandbox.control("delay 0 --direction to-venue");
    client.expect("11=first 150=0");

    sandbox.control("delay 150ms");
    let sent = Instant::now();
    client.order("second", "1", "1", "90");
    client.order("third", "1", "1", "90");
    client.expect("11=second 150=0");
    assert!(sent.elapsed() >= Duration::from_millis(150));
    client.expect("11=third 150=0");

    let messages = sandbox.control("messages")["messages"].take();
    assert_eq!(messages.as_array().unwrap().len(), 8, "{messages:#}");
    assert!(messages[0]["text"].as_str().unwrap().contains("|554=***|"), "{messages:#}");
}

#[test]
fn the_venue_ignores_a_duplicate_order_and_requests_a_garbled_one_again() {
    let sandbox = Sandbox::start(MANUAL);
    let mut client = sandbox.log_on("FIRM");
    sandbox.control("duplicate --direction to-venue");
    sandbox.control("garble --direction to-venue");
    for name in ["twice", "garbled", "after"] {
        client.order(name, "1", "1", "90");
    }
    client.expect("11=twice 150=0");
    client.expect("35=2 7=3");
}

#[test]
fn each_feed_line_drops_and_reorders_its_own_packets() {
    let sandbox = Sandbox::start(&format!("{MANUAL} --no-market"));
    let [a, b] = ["/feed/a", "/feed/b"].map(|line| {
        let group = sandbox.address(line).parse().unwrap();
        let receiver = MulticastReceiver::join(group, Ipv4Addr::LOCALHOST).unwrap();
        receiver.set_read_timeout(WAIT_TIMEOUT).unwrap();
        receiver
    });
    let mut client = sandbox.log_on("FIRM");
    sandbox.listen(&[]).wait_until_live("ACME");
    // Each order is a packet, and is known by its price.
    let mut enter = |price: i64| {
        client.order(&price.to_string(), "1", "1", &price.to_string());
        client.expect("150=0");
    };
    let prices = |line: &MulticastReceiver, count: usize| -> Vec<i64> {
        let next = || {
            let mut buffer = [0; 2048];
            let length = line.receive(&mut buffer).unwrap().expect("a packet");
            let mut messages = Packet::parse(&buffer[..length]).unwrap().messages();
            messages.find_map(|it| Some(OrderAdd::decode(it).ok()?.0.price.get() / 100_000_000))
        };
        std::iter::repeat_with(next).flatten().take(count).collect()
    };
    enter(1);
    assert_eq!([prices(&a, 1), prices(&b, 1)], [[1], [1]]);
    sandbox.control("feed-drop 2 --line a");
    sandbox.control("feed-reorder --line b");
    (2..=5).for_each(&mut enter);
    assert_eq!((prices(&a, 2), prices(&b, 4)), (vec![4, 5], vec![3, 2, 4, 5]));
    sandbox.control("feed-drop");
    (6..=7).for_each(&mut enter);
    assert_eq!([prices(&a, 1), prices(&b, 1)], [[7], [7]]);
}

/// Logons pass the delay, so each new connection looks better than the last, and loses its requests.
#[test]
fn the_library_stops_replacing_a_connection_that_is_only_slow() {
    use sbe_schemas::header::Message;
    use venue_client::{Client, Options, Secret};
    let sandbox = Sandbox::start("--no-market");
    let mut options = Options::new(sandbox.address("/sbe"), "SLOW", Secret::Hmac(b"any".into()));
    options.response_timeout = std::time::Duration::from_millis(20);
    let mut client = Client::open(options, testkit::WAIT_TIMEOUT).unwrap();
    sandbox.control("delay 500ms --direction to-venue");
    client
        .send(sbe_schemas::order_entry::QuoteCancel { quote_id: 1.into(), ..Message::ZERO })
        .unwrap();
    client.wait_for_cancels(testkit::WAIT_TIMEOUT).unwrap();
}

#[test]
fn a_request_of_the_library_reaches_the_venue_after_a_pause_without_a_poll() {
    use sbe_schemas::header::{Message, fill_text};
    use sbe_schemas::order_entry::NewOrder;
    use sbe_schemas::types::{Decimal8Null, OrdType, Side, TimeInForce};
    use venue_client::{Client, Options, Secret};
    let sandbox = Sandbox::start("--no-market");
    let options = Options::new(sandbox.address("/sbe"), "IDLE", Secret::Hmac(b"any".into()));
    let mut client = Client::open(options, testkit::WAIT_TIMEOUT).unwrap();
    let acme = client.instrument("ACME").unwrap().info;
    let mut seller = sandbox.log_on("SELLER");
    seller.order("offer", "2", "1", "0.01");
    seller.expect("150=0");
    sandbox.control("disconnect --session IDLE");
    std::thread::sleep(std::time::Duration::from_millis(200)); // The pause.
    let order = NewOrder {
        cl_ord_id: fill_text(b"bid").unwrap(),
        instrument: acme.instrument,
        side: Side::Buy.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::Day.into(),
        price: Decimal8Null::new(Some(acme.tick_size.get())),
        order_qty: acme.lot_size,
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..Message::ZERO
    };
    client.send(order).unwrap();
    seller.expect("150=F");

    // A cancel after the program has polled the disconnect.
    let name = fill_text(b"resting").unwrap();
    client.send(NewOrder { cl_ord_id: name, ..order }).unwrap();
    assert_eq!(client.open_orders(testkit::WAIT_TIMEOUT).unwrap().len(), 1);
    while client.try_poll().unwrap().is_some() {}
    sandbox.control("disconnect --session IDLE");
    let event = client.poll(testkit::WAIT_TIMEOUT).unwrap();
    assert!(matches!(event, Some(venue_client::Event::Disconnected(_))), "{event:?}");
    std::thread::sleep(std::time::Duration::from_millis(200));
    let cancel = sbe_schemas::order_entry::QuoteCancel { quote_id: 1.into(), ..Message::ZERO };
    client.send(cancel).unwrap();
    assert!(client.is_connected());
}
