//! The real process with an order session and market data clients, some of them hostile.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use testkit::internal::{MIO, MIO_SPLIT, Setup, Transport, URING};
use testkit::{FixClient, PATIENCE, Venue};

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
    let told = data.collect_until("35=W 55=ACME 268=1");
    assert!(told.last().unwrap().contains("|269=0|270=10|271=5|37="), "{told:?}");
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
    let told = healthy.collect_until("270=99 271=7");
    let levels: usize = told.iter().map(|message| message.matches("|279=0|").count()).sum();
    assert_eq!(levels, 401, "each level was told once");
    stop.store(true, Ordering::Relaxed);
    for peer in [&flooder, &noise] {
        peer.hang_up();
    }
    flooding.join().unwrap();
    noising.join().unwrap();
    flooded.join().unwrap();

    // A client that reads nothing fills its buffers and is disconnected; the others go on.
    let deadline = Instant::now() + PATIENCE;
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
