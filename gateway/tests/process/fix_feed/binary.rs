//! The real process with an order session and market data clients, some of them hostile.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use testkit::rig::{MIO, MIO_SPLIT, Setup, Transport, URING};
use testkit::{FixClient, Venue, WAIT_TIMEOUT};

const ALL: &str = "263=1|264=0|265=1|267=3|269=0|269=1|269=2|146=1|55=ACME|";

fn setup(on: Transport) -> Setup {
    let setup = Setup::on(on).set("feed.snapshot_ms", 50).set("feed.heartbeat_ms", 50);
    setup.set("fix_market_data.elsewhere", serde_json::json!({"GOLD": "10.0.0.6:9001"}))
}

fn market_data(venue: &Venue, comp_id: &str) -> FixClient {
    let mut peer = FixClient::connect(venue.market_data(), comp_id);
    peer.log_on_with("141=Y|");
    peer
}

#[test]
fn market_data_follows_orders_and_the_end_is_told() {
    for on in [Transport { placement: "split", ..URING }, MIO] {
        let mut venue = setup(on).start();
        let mut data = market_data(&venue, "CLIENT1");
        let mut orders = venue.log_on("CLIENT2");
        data.send("x", "320=l|559=4|");
        data.expect(
            "35=y 560=0 393=4 55=BTC-USD 15=USD 55=ACME 55=GOLD 58=orders at 10.0.0.6:9001",
        );
        data.send("x", "320=g|559=0|55=GOLD|");
        data.expect("35=y 560=0 393=1 893=Y 146=1 55=GOLD 58=orders at 10.0.0.6:9001");
        data.send("V", &format!("262=r|{ALL}"));
        data.expect("35=W 262=r 55=ACME 268=0");
        data.send("e", "324=s|263=0|55=ACME|");
        data.expect("35=f 324=s 326=17");
        orders.order("a", "1", "5", "10");
        orders.expect("35=8 150=0");
        data.expect("35=X 262=r 268=1 279=0 269=0 270=10 271=5 346=1");
        orders.order("b", "2", "2", "10");
        orders.expect("35=8 150=0");
        data.expect("35=X 268=2 279=0 269=2 270=10 271=2 279=1 269=0 270=10 271=3");
        drop(orders);
        venue.signal("TERM");
        data.expect("35=B 148=the venue stops");
        data.expect("35=5 58=the venue stops; log on again later");
        data.send("5", "");
        assert_eq!(venue.wait_for_exit(), Some(0));
    }
}

#[test]
fn a_venue_that_was_killed_tells_the_same_book() {
    let mut venue = setup(MIO_SPLIT).start();
    let mut orders = venue.log_on("CLIENT2");
    orders.order("a", "1", "5", "10");
    orders.expect("35=8 150=0");
    venue.kill_9();
    venue.launch();
    let mut data = market_data(&venue, "CLIENT1");
    data.send("V", &format!("262=r|266=N|{ALL}"));
    let reported = data.collect_until("35=W 55=ACME 268=1");
    assert!(reported.last().unwrap().contains("|269=0|270=10|271=5|37="), "{reported:?}");
}

/// Enters so many orders of one share at 20.
fn enter_bids(venue: &Venue, count: usize) {
    let mut client = venue.log_on("CLIENT1");
    let order =
        |n| client.message("D", &format!("11={n}|55=ACME|54=1|60=NOW|38=1|40=2|44=20|59=1|"));
    let mut bytes: Vec<u8> = (0..count).flat_map(order).collect();
    bytes.extend(client.message("1", "112=end|"));
    let reader = client.read_in_background("end");
    client.send_bytes(&bytes);
    reader.join().unwrap();
}

/// Returns the number of trades that a subscriber of an auction gets in updates.
fn trades_of_an_auction(count: usize, pause: bool) -> usize {
    let setup = Setup::on(MIO_SPLIT).set("limits.orders_max", 2 * count);
    let venue = setup.set("fix.rate_soft", 100_000_000).set("fix.rate_hard", 100_000_000).start();
    venue.operate_ok("phase ACME opening-auction");
    enter_bids(&venue, count);
    let mut seller = venue.log_on("CLIENT2");
    seller.send("D", &format!("11=all|55=ACME|54=2|60=NOW|38={count}|40=2|44=20|59=1|"));
    seller.expect("35=8 150=0");
    drop(seller);
    let mut data = market_data(&venue, "CLIENT3");
    data.send("V", "262=r|263=1|264=0|265=1|267=2|269=2|269=4|146=1|55=ACME|");
    while data.expect_skipping("35=W 262=r").has("5024=2") {}
    venue.operate_ok("phase ACME continuous");
    if pause {
        std::thread::sleep(Duration::from_millis(300)); // A slow reader; nothing is awaited.
    }
    let updates = data.collect_until("35=X 286=1");
    updates
        .iter()
        .filter(|update| update.has("35=X"))
        .map(|update| update.to_string().matches("|269=2|").count())
        .sum()
}

#[test]
fn a_subscriber_gets_every_trade_of_an_auction_that_exceeds_the_ring() {
    assert_eq!(trades_of_an_auction(3000, false), 3000);
}

#[test]
#[ignore = "full tier: 200 000 orders"]
fn a_subscriber_gets_every_trade_of_an_auction_that_exceeds_the_tap_and_its_socket() {
    assert_eq!(trades_of_an_auction(100_000, true), 100_000);
}

#[test]
fn the_first_client_after_a_restart_gets_the_last_trade_and_both_auction_prices() {
    let mut venue = setup(MIO).start();
    let mut orders = venue.log_on("CLIENT2");
    for (auction, price, next) in [("opening", "10", "continuous"), ("closing", "10.5", "closed")] {
        venue.operate_ok(&format!("phase ACME {auction}-auction"));
        for side in ["1", "2"] {
            orders.order(&format!("{auction}{side}"), side, "5", price);
            orders.expect_skipping("35=8 150=0");
        }
        venue.operate_ok(&format!("phase ACME {next}"));
    }
    drop(orders);
    venue.stop();
    venue.launch();
    let mut data = market_data(&venue, "CLIENT1");
    data.send("V", "262=r|263=0|264=1|267=3|269=2|269=4|269=5|146=1|55=ACME|");
    data.expect("35=W 268=3 269=2 270=10.5 271=5 269=4 270=10 286=1 269=5 270=10.5 286=1");
    data.send("e", "324=s|263=0|55=ACME|");
    assert!(data.expect("35=f 324=s").contains("operator"));

    let mut listener = venue.listen(&["--book"]);
    listener.wait_until_live("ACME");
    let lines = listener.finish();
    let book =
        lines.iter().rfind(|line| line["type"] == "book" && line["symbol"] == "ACME").unwrap();
    let prices = ["lastTrade", "opening", "closing"].map(|key| book[key]["price"].clone());
    assert_eq!(prices, ["10.5", "10", "10.5"]);
}

/// One client floods, one sends garbage and one never reads. An order session and another market
/// data client are not affected, and the client that never reads is disconnected.
#[test]
#[ignore = "full tier: a timed load"]
fn clients_that_mean_harm_change_nothing_for_others() {
    let venue = setup(MIO_SPLIT).set("fix_market_data.slow_ms", 2000).start();
    let stop = Arc::new(AtomicBool::new(false));
    let mut healthy = market_data(&venue, "CLIENT1");
    healthy.send("V", &format!("262=r|{ALL}"));
    healthy.expect("35=W 262=r");

    let mut deaf = market_data(&venue, "CLIENT3");
    for n in 0..50 {
        deaf.send("V", &format!("262=d{n}|{ALL}"));
    }
    let flooder = market_data(&venue, "CLIENT4");
    let flood: Vec<u8> =
        (2..20_000).flat_map(|n| flooder.numbered("V", n, &format!("262=f{n}|{ALL}"))).collect();
    let flooding = flooder.write_until(flood, Arc::clone(&stop));
    let flooded = drain(&flooder, Arc::clone(&stop));
    let noise = market_data(&venue, "CLIENT5");
    let garbage = (0..1_000_000_u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 24) as u8).collect();
    let noising = noise.write_until(garbage, Arc::clone(&stop));

    let mut orders = venue.log_on("CLIENT2");
    for n in 0..400 {
        // Prices far apart, so that each is a level and every X to the client that does not read is
        // as long as possible.
        orders.order(&format!("o{n}"), "1", "3", &format!("{}", 100 + n));
        orders.expect("35=8 150=0");
    }
    orders.order("last", "1", "7", "99");
    orders.expect("35=8 150=0");
    let reported = healthy.collect_until("270=99 271=7");
    let levels: usize = reported.iter().map(|message| message.matches("|279=0|").count()).sum();
    assert_eq!(levels, 401, "each level was told once");
    stop.store(true, Ordering::Relaxed);
    for peer in [&flooder, &noise] {
        peer.hang_up();
    }
    flooding.join().unwrap();
    noising.join().unwrap();
    flooded.join().unwrap();

    // A client that reads nothing fills its buffers and is disconnected; the others go on.
    let deadline = Instant::now() + WAIT_TIMEOUT;
    let mut n = 0;
    let cut_off = loop {
        for _ in 0..200 {
            n += 1;
            orders.order(&format!("p{n}"), "1", "1", "50");
            orders.expect("35=8 150=0");
        }
        let sign_of_life = deaf.message("0", "");
        if deaf.write_in_background(sign_of_life).join().unwrap().is_err() {
            break true;
        }
        if Instant::now() > deadline {
            break false;
        }
    };
    assert!(cut_off, "who never reads is cut off");
    orders.order("end", "1", "1", "49");
    orders.expect("35=8 150=0");
    healthy.collect_until("270=49 271=1");
}

/// Reads and drops everything until `stop` is set.
fn drain(peer: &FixClient, stop: Arc<AtomicBool>) -> std::thread::JoinHandle<()> {
    let mut socket = peer.socket();
    std::thread::spawn(move || {
        let mut buffer = [0; 65_536];
        while !stop.load(Ordering::Relaxed) {
            match std::io::Read::read(&mut socket, &mut buffer) {
                Ok(0) => return,
                Ok(_) => {}
                Err(_) => std::thread::sleep(Duration::from_millis(1)),
            }
        }
    })
}
