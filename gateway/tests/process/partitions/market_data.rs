//! One FIX market data session at partition 1 follows the books of both partitions.

use super::{log_on, start};
use std::collections::BTreeMap;
use testkit::fix::Message;
use testkit::rig::partitions::{await_link, clusters};
use testkit::rig::{Setup, URING};
use testkit::{FixClient, Venue, free_address};

const SYMBOLS: [&str; 2] = ["BTC-USD", "ACME"];

/// Symbol and price of each bid.
type Bids = BTreeMap<String, Vec<String>>;

fn setup() -> Setup {
    Setup::on(URING).set("fix_market_data.listen", free_address()).set("feed.snapshot_ms", 50)
}

fn values<'a>(message: &'a Message, tag: &str) -> Vec<&'a str> {
    message.fields().filter(|field| field.0 == tag).map(|field| field.1).collect()
}

fn subscribe(venue: &Venue, types: &str) -> FixClient {
    let mut client = log_on(venue.market_data(), "CLIENT2");
    client.send("V", &format!("262=r|263=1|264=0|265=0|{types}|146=2|55=BTC-USD|55=ACME|"));
    client
}

fn enter(trader: &mut FixClient, symbol: &str, side: u8, price: u32) {
    let name = format!("{symbol}{side}{price}");
    trader.send("D", &format!("11={name}|55={symbol}|54={side}|60=NOW|38=1|40=2|44={price}|59=1|"));
    trader.collect_until(&format!("150=0 11={name}"));
}

/// Reads full refreshes until its books are those of the engines.
fn await_books(client: &mut FixClient, known: &mut Bids, engines: [&Venue; 2]) {
    let mut wanted = Bids::new();
    for order in engines
        .iter()
        .flat_map(|it| it.read_partition("show orders")["rows"].as_array().unwrap().clone())
    {
        let [symbol, price] =
            ["symbol", "price"].map(|name| order[name].as_str().unwrap().to_owned());
        wanted.entry(symbol).or_default().push(price);
    }
    wanted.values_mut().for_each(|prices| prices.sort());
    while *known != wanted {
        let refresh = client.expect_skipping("35=W");
        let mut prices = Vec::from_iter(values(&refresh, "270").into_iter().map(str::to_owned));
        prices.sort();
        known.insert(refresh.get("55").unwrap().into(), prices);
    }
}

#[test]
fn the_books_equal_both_engines_after_a_failover_of_the_second_partition() {
    let [mut one, mut two] = clusters(&setup());
    two.start_all();
    one.settle();
    two.settle();
    await_link(one.leading_host(), true);
    let mut trader = one.log_on("CLIENT1");
    let (mut client, mut known) = (subscribe(one.leading_host(), "267=1|269=0"), Bids::new());
    for round in 0..2 {
        for (symbol, price) in
            SYMBOLS.into_iter().flat_map(|it| (10..15).map(move |price| (it, price)))
        {
            enter(&mut trader, symbol, 1, price + 10 * round);
        }
        await_books(&mut client, &mut known, [one.leading_host(), two.leading_host()]);
        if round == 0 {
            two.fail_over();
            await_link(two.leading_host(), true);
            await_link(one.leading_host(), true);
        }
    }
}

#[test]
fn trades_statistics_lists_and_an_outage_of_the_second_partition_reach_the_client() {
    let (one, _two, cable) = start(&setup());
    let (mut buyer, mut seller) = (one.log_on("CLIENT1"), one.log_on("CLIENT3"));
    let mut client = subscribe(&one, "267=3|269=0|269=2|269=B");
    client.expect_skipping("35=W 55=ACME");
    [10, 11].into_iter().for_each(|price| enter(&mut buyer, "ACME", 1, price));
    enter(&mut seller, "ACME", 2, 11);
    while !values(&client.expect_skipping("35=W 55=ACME"), "269").ends_with(&["2", "B"]) {}
    client.send("x", "320=l|559=4|");
    assert_eq!(values(&client.expect_skipping("35=y 393=3"), "55"), ["BTC-USD", "ETH-USD", "ACME"]);
    client.send("e", "324=s|55=ACME|263=1|");
    client.expect_skipping("35=f 326=17");

    cable.cut();
    let mut unknown = [false; 2];
    while unknown != [true; 2] {
        let message = client.expect_skipping("49=PORTCULLIS");
        unknown[0] |= message.has("35=f 55=ACME 326=20");
        unknown[1] |= message.has("35=W 55=ACME 268=0");
    }
    cable.mend();
    client.expect_skipping("35=W 55=ACME 270=10");
}

#[test]
fn each_of_many_snapshot_requests_gets_the_statistics_of_the_second_partition() {
    let (one, _two, _cable) = start(&setup());
    let mut trader = one.log_on("CLIENT1");
    [1, 2].into_iter().for_each(|side| enter(&mut trader, "ACME", side, 10));
    let mut client = log_on(one.market_data(), "CLIENT2");
    let mut has_volume = |name: &str| {
        client.send("V", &format!("262={name}|263=0|264=1|267=1|269=B|146=1|55=ACME|"));
        client.expect_skipping(&format!("35=W 262={name}")).has("269=B|271=1")
    };
    let mut early = 0..;
    testkit::wait_until("the history has the trade", || {
        has_volume(&format!("early{}", early.next().unwrap()))
    });
    assert!((0..30).all(|n| has_volume(&format!("r{n}"))));
}

#[test]
fn the_logon_waits_for_slow_snapshots_of_both_partitions() {
    let (one, _two, _cable) =
        start(&setup().set("feed.snapshot_ms", 4000).set("fix.logon_ms", 2000));
    let mut client = subscribe(&one, "267=1|269=0");
    for _ in SYMBOLS {
        client.expect("35=W 262=r");
    }
}

#[test]
fn a_symbol_of_a_partition_that_is_down_is_not_called_unknown() {
    let (one, mut two, _cable) = start(&setup());
    two.kill_9();
    await_link(&one, false);
    let mut client = subscribe(&one, "267=1|269=0");
    let reject = client.expect("35=Y 58=its partition is not available yet; request it again");
    assert_eq!(reject.get("281"), None);
    client.send("e", "324=s|55=ACME|263=0|");
    client.expect("35=f 58=its partition is not available yet; request it again");
    client.send("V", "262=n|263=1|264=0|265=0|267=1|269=0|146=1|55=NONE|");
    client.expect("35=Y 281=0 58=unknown symbol");
}
