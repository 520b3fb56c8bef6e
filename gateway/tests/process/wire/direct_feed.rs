//! The client library and `listen` without multicast, on loopback.

use std::time::{Duration, Instant};
use testkit::rig::{MIO, Setup};
use testkit::{FixClient, Venue, WAIT_TIMEOUT, free_address, orders, wait_until};
use venue_client::{ErrorKind, Feed, FeedOptions, MarketEvent};

const ACME: u32 = 3;

fn setup() -> Setup {
    Setup::on(MIO).set("feed.replay", free_address()).set("feed.snapshot_ms", 100)
}

/// Adds bids, each with one message of the feed.
fn rest(client: &mut FixClient, name: &str, count: usize) {
    for batch in 0..count.div_ceil(100) {
        let numbers = 100 * batch..count.min(100 * batch + 100);
        numbers.clone().for_each(|n| client.order(&format!("{name}{n}"), "1", "1", "10"));
        numbers.for_each(|_| drop(client.expect("35=8 150=0")));
    }
}

/// Returns the events until the book has so many orders.
fn await_orders(feed: &mut Feed, count: usize) -> Vec<MarketEvent> {
    let started = Instant::now();
    let mut events = Vec::new();
    loop {
        match feed.poll(Duration::from_millis(10)).unwrap() {
            Some(event) => events.push(event),
            None if feed.book(ACME).is_some_and(|book| book.orders() == count) => return events,
            None => assert!(started.elapsed() < WAIT_TIMEOUT, "{:?}", feed.take_notice()),
        }
    }
}

fn await_no_snapshots(feed: &mut Feed) {
    wait_until("it has left the snapshots", || {
        let before = feed.subscriber().statistics().packets_snapshot;
        while feed.poll(Duration::from_millis(300)).unwrap().is_some() {}
        let subscriber = feed.subscriber();
        subscriber.statistics().packets_snapshot == before && !subscriber.needs_snapshots()
    });
}

fn await_notice(feed: &mut Feed, part: &str) {
    wait_until(part, || {
        feed.work(Duration::ZERO).unwrap();
        std::iter::from_fn(|| feed.take_notice()).any(|notice| notice.text.contains(part))
    });
}

/// A venue with 1200 bids, whose history lacks most of them.
fn venue_after_retention(setup: Setup) -> (Venue, FixClient) {
    let mut venue = setup.set("host.snapshot_commands", 1000).start();
    let mut client = venue.log_on("CLIENT1");
    rest(&mut client, "old", 1200);
    wait_until("it has a snapshot", || venue.has_snapshot());
    venue.kill_9();
    venue.delete_feed_history();
    venue.launch();
    let client = venue.reconnect(&client);
    (venue, client)
}

#[test]
fn a_late_subscriber_gets_its_books_and_misses_no_trade_across_a_restart() {
    let (mut venue, mut client) = venue_after_retention(setup().set("feed.unicast_leases_max", 1));
    let hosts = format!("{},{}", free_address(), venue.replay());
    let mut feeds = [FeedOptions::over_tcp(&hosts), FeedOptions::with_lease(&hosts)]
        .map(|options| Feed::open(&options).unwrap());
    for feed in &mut feeds {
        await_orders(feed, 1200);
    }
    let mut listeners = [&[][..], &["--verify"]].map(|more| {
        venue.listen(&[&["--tcp", "--replay", &hosts, "--orders", "--book"], more].concat())
    });
    listeners.iter_mut().for_each(|listener| listener.wait_until_live("ACME"));

    venue.kill_9();
    wait_until("no book is live without a connection", || {
        feeds[0].work(Duration::ZERO).unwrap();
        feeds[0].book(ACME).is_none()
    });
    venue.launch();
    client = venue.reconnect(&client);
    client.order("sell", "2", "3", "10");
    client.expect_skipping("35=8 150=F 11=sell 39=2");
    // A query waits for the shadow engine, which writes the feed's history.
    venue.operate_ok("show firms");
    for feed in &mut feeds {
        let events = await_orders(feed, 1197);
        let trades = events.iter().filter(|event| matches!(event, MarketEvent::Trade(_)));
        assert_eq!(trades.count(), 3, "{events:?}");
    }
    let [mut listener, _] = listeners;
    listener.wait_for("the book after the trades", |line| line["bids"][0][2] == 1197);
    assert_eq!(orders(&listener.finish(), "ACME").len(), 1197);
}

#[test]
fn a_tcp_subscriber_needs_one_connection_once_it_has_its_books() {
    // An address gets half of the connections.
    let venue = setup().set("feed.replay_connections_max", 6).start();
    rest(&mut venue.log_on("CLIENT1"), "bid", 5);
    let mut feeds = Vec::new();
    for _ in 0..2 {
        let mut feed = Feed::open(&FeedOptions::over_tcp(venue.replay())).unwrap();
        await_orders(&mut feed, 5);
        await_no_snapshots(&mut feed);
        feeds.push(feed);
    }
}

#[test]
fn a_tcp_subscriber_that_has_paused_takes_no_old_packet_for_a_current_one() {
    let venue = setup().set("feed.heartbeat_ms", 20).start();
    let mut client = venue.log_on("CLIENT1");
    let mut feed = Feed::open(&FeedOptions::over_tcp(venue.replay())).unwrap();
    feed.set_stale_after(Duration::from_millis(300));
    await_orders(&mut feed, 0);
    rest(&mut client, "bid", 2);
    std::thread::sleep(Duration::from_millis(300));
    venue.signal("STOP");
    std::thread::sleep(Duration::from_millis(300));
    feed.work(Duration::ZERO).unwrap();
    assert!(feed.book(ACME).is_none());
    venue.signal("CONT");
    await_orders(&mut feed, 2);
}

#[test]
fn tcp_subscribers_without_a_spare_connection_miss_no_trade_at_a_restart() {
    // The last of the three needs a second connection only for its first books.
    let mut venue = setup().set("feed.replay_connections_max", 8).start();
    let mut client = venue.log_on("CLIENT1");
    rest(&mut client, "bid", 5);
    let mut feeds = [(); 3].map(|()| {
        let mut feed = Feed::open(&FeedOptions::over_tcp(venue.replay())).unwrap();
        await_orders(&mut feed, 5);
        await_no_snapshots(&mut feed);
        feed
    });
    venue.kill_9();
    venue.configure(|config| config.set("feed.replay_connections_max", 6));
    venue.launch();
    client = venue.reconnect(&client);
    client.order("sell", "2", "3", "10");
    client.expect_skipping("35=8 150=F 11=sell 39=2");
    for feed in &mut feeds {
        let events = await_orders(feed, 2);
        let trades = events.iter().filter(|event| matches!(event, MarketEvent::Trade(_)));
        assert_eq!(trades.count(), 3, "{events:?}");
        assert!(!events.contains(&MarketEvent::Gap));
    }

    let _refused = std::net::TcpStream::connect(venue.replay()).unwrap();
    wait_until("status has the refusal as advice", || {
        venue.problems().as_array().unwrap().iter().any(|problem| {
            problem["subject"] == "feed.replay_connections_max" && problem["severity"] == "advice"
        })
    });
}

#[test]
fn one_call_after_a_pause_gets_the_first_books_and_a_later_one_the_current() {
    let venue = setup().set("feed.unicast_leases_max", 1).start();
    let mut client = venue.log_on("CLIENT1");
    rest(&mut client, "first", 5);
    let mut feeds = [FeedOptions::over_tcp, FeedOptions::with_lease]
        .map(|source| Feed::open(&source(venue.replay())).unwrap());
    for orders in [5, 10] {
        // The pause is the subject: it exceeds the wait for the first packet and the age limit.
        std::thread::sleep(Duration::from_millis(3200));
        for feed in &mut feeds {
            assert!(feed.work(WAIT_TIMEOUT).unwrap());
            assert_eq!(feed.book(ACME).map(|book| book.orders()), Some(orders));
            let notices = Vec::from_iter(std::iter::from_fn(|| feed.take_notice()));
            assert!(!notices.iter().any(|it| it.text.contains("silent")), "{notices:?}");
        }
        rest(&mut client, &format!("after{orders}"), 5);
    }
}

#[test]
fn a_lease_has_snapshots_only_while_a_book_needs_them() {
    let venue = setup().set("feed.unicast_leases_max", 1).start();
    rest(&mut venue.log_on("CLIENT1"), "bid", 5);
    let mut feed = Feed::open(&FeedOptions::with_lease(venue.replay())).unwrap();
    await_orders(&mut feed, 5);
    await_no_snapshots(&mut feed);
    // An instrument without an order becomes live only by a snapshot.
    venue.operate_ok("create instrument NEW tick=1 lot=1 quantity_max=100 price_max=100");
    wait_until("the new book is live", || {
        feed.work(Duration::ZERO).unwrap();
        feed.book(ACME + 1).is_some()
    });
    await_no_snapshots(&mut feed);
}

#[test]
fn a_tcp_feed_of_a_sandbox_stays_live_while_its_clock_stands_still() {
    let sandbox = testkit::sandbox::Sandbox::start("--clock manual");
    let mut client = sandbox.log_on("ANYONE");
    let mut feed = Feed::open(&FeedOptions::over_tcp(sandbox.address("/feed/replay"))).unwrap();
    let find_orders = |feed: &mut Feed| {
        while feed.poll(Duration::from_millis(50)).unwrap().is_some() {}
        let numbers = Vec::from_iter(feed.subscriber().instruments().map(|(number, _)| number));
        let books = numbers.into_iter().map(|number| Some(feed.book(number)?.orders()));
        books.sum::<Option<usize>>().filter(|orders| *orders > 0)
    };
    wait_until("the books are live", || find_orders(&mut feed).is_some());
    let mut orders = find_orders(&mut feed).unwrap();
    let started = Instant::now();
    while started.elapsed() < Duration::from_secs(4) {
        client.order(&format!("o{orders}"), "1", "1", "99");
        client.expect("150=0");
        orders += 1;
        wait_until("the live books have the order", || find_orders(&mut feed) == Some(orders));
    }
}

#[test]
fn a_dbn_recording_has_the_trades_that_precede_its_first_snapshot() {
    use dbn::decode::{DecodeRecordRef, dbn::Decoder};
    let (venue, mut client) = venue_after_retention(setup());
    client.order("sell", "2", "20", "10");
    client.expect_skipping("35=8 150=F 11=sell 39=2");
    let file = venue.directory().join("day.dbn");
    let arguments = ["--tcp", "--replay", venue.replay(), "--trades", "--dbn"];
    let mut listener = venue.listen(&[&arguments[..], &[file.to_str().unwrap()]].concat());
    listener.wait_until("20 trades", |lines| {
        lines.iter().filter(|line| line["type"] == "trade").count() == 20
    });
    listener.wait_until_live("ACME");
    listener.finish();
    let mut decoder = Decoder::from_file(file).unwrap();
    let mut trades = Vec::new();
    while let Some(record) = decoder.decode_record_ref().unwrap() {
        let trade = record.get::<dbn::MboMsg>().filter(|it| it.action as u8 == b'T');
        trades.extend(trade.map(|it| (it.side as u8, it.size, it.price)));
    }
    assert_eq!(trades, [(b'A', 1, 10_000_000_000); 20]);
}

#[test]
#[ignore = "full tier: libfaketime"]
fn the_views_have_the_whole_last_day_with_trades_after_restarts_on_later_days() {
    let Some(library) = super::clock::faketime_library() else {
        return testkit::tier::skip("no libfaketime (Debian package faketime)");
    };
    let hour = testkit::fix::now_ns() / 3_600_000_000_000;
    let mut venue = setup().set("venue.day_end", format!("{:02}:00", (hour + 12) % 24)).start();
    let mut client = venue.log_on("CLIENT1");
    // More packets than a start sends again.
    for n in 0..80 {
        let price = if n == 0 { "11" } else { "10" };
        client.order(&format!("b{n}"), "1", "2", price);
        client.order(&format!("s{n}"), "2", "2", price);
        client.expect_skipping(&format!("150=F 11=s{n}"));
    }
    for days in [1, 2] {
        venue.stop();
        venue.environment = vec![
            ("LD_PRELOAD", library.display().to_string()),
            ("FAKETIME", format!("+{days}d")),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
        ];
        venue.launch();
        let mut top = venue.listen(&["--replay", venue.replay(), "--view", "top"]);
        top.wait_for("the last trade", |line| line["lastPrice"] == "10");
        let mut view = venue.listen(&["--replay", venue.replay(), "--view", "stats"]);
        let first = view.wait_for("the statistics", |line| !line["volume"].is_null());
        assert_eq!((&first["open"], &first["volume"]), (&"11".into(), &"160".into()), "{first}");
    }
}

#[test]
fn a_lease_that_is_not_free_is_named_and_taken_when_its_holder_leaves() {
    let venue = setup().set("feed.unicast_leases_max", 1).start();
    let open = || Feed::open(&FeedOptions::with_lease(venue.replay())).unwrap();
    let mut first = open();
    await_orders(&mut first, 0);
    let mut second = open();
    await_notice(&mut second, "feed.unicast_leases_max");
    drop(first);
    await_orders(&mut second, 0);
}

#[test]
fn wrong_sources_are_rejected_or_named() {
    let nobody = free_address();
    let mut mixed = FeedOptions::over_tcp(&nobody);
    mixed.lease = Some(nobody.clone());
    for options in [mixed, FeedOptions::over_tcp("no port"), FeedOptions::by_unicast("")] {
        assert_eq!(Feed::open(&options).err().map(|it| it.kind()), Some(ErrorKind::Invalid));
    }
    await_notice(&mut Feed::open(&FeedOptions::over_tcp(&nobody)).unwrap(), &nobody);
    let arguments = ["listen", "--tcp", "--replay", &nobody];
    let output = testkit::rig::output(testkit::rig::command(testkit::program()).args(arguments));
    assert!(String::from_utf8_lossy(&output.stderr).contains("refused"), "{output:?}");
    assert_eq!(output.status.code(), Some(1));
}

#[test]
fn the_views_have_no_statistics_of_a_day_that_the_history_has_only_in_part() {
    let (venue, mut client) = venue_after_retention(setup());
    client.order("sell", "2", "1", "10");
    client.expect_skipping("35=8 150=F 11=sell");
    let view =
        |name| venue.listen(&["--replay", venue.replay(), "--view", name, "--interval-ms", "0"]);
    let mut statistics = view("stats");
    let mut top = view("top");
    top.wait_for("the last trade", |line| line["lastPrice"] == "10");
    venue.await_log("the views have no statistics");
    client.order("later", "1", "1", "10.5");
    top.wait_for("a later view", |line| line.to_string().contains("10.5"));
    assert!(!statistics.has(|line| !line["volume"].is_null()));
}

#[test]
fn a_fix_subscriber_gets_a_whole_book_under_a_new_symbol() {
    let venue = setup().start();
    rest(&mut venue.log_on("CLIENT1"), "bid", 3);
    let mut subscriber = FixClient::connect(venue.market_data(), "CLIENT2");
    subscriber.log_on();
    subscriber.send("V", "262=r|263=1|264=5|265=1|267=2|269=0|269=1|146=1|55=ACME|");
    subscriber.expect_skipping("35=W 55=ACME");
    venue.operate_ok("set instrument ACME symbol=APEX");
    subscriber.expect_skipping("35=W 55=APEX 271=3");
}
