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
        wait_until("it has left the snapshots", || {
            let before = feed.subscriber().statistics().packets_snapshot;
            while feed.poll(Duration::from_millis(300)).unwrap().is_some() {}
            feed.subscriber().statistics().packets_snapshot == before
        });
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
