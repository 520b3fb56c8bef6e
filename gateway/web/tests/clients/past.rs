//! What is older than the memory of `portcullis-web` comes from the tables of `portcullis-records`.

use crate::web::{LOG_KEY, Web, order};
use serde_json::Value;
use std::process::Command;
use testkit::{Venue, built, wait_until};

#[test]
fn old_trades_orders_and_candles_are_still_there() {
    let recorder = built("records", "portcullis-records");
    let venue = Venue::start("auto", "auto", |demo| {
        demo.replace("snapshot_commands = 1000000", "snapshot_commands = 500\nsegment_kib = 256")
            .replace("durability = \"disk\"", "durability = \"process\"")
            + &format!("\n[log_stream]\nlisten = \"127.0.0.1:0\"\nkey = \"{LOG_KEY}\"\n")
    });
    let folder = venue.directory().join("records");
    let (log, here) = (venue.log_stream(), folder.display());
    let config = format!(
        "data = \"{here}/data\"\n[venue]\nhosts = [\"{log}\"]\nkey = \"{LOG_KEY}\"\n\
         [[store]]\nname = \"a\"\nsqlite = \"{here}/records.db\"\n"
    );
    std::fs::create_dir(&folder).unwrap();
    std::fs::write(folder.join("records.toml"), config).unwrap();
    let mut recorder =
        Command::new(recorder).arg("run").arg(folder.join("records.toml")).spawn().unwrap();

    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    for n in 0..3 {
        order(&mut buyer, &format!("b{n}"), 1, "0.1", "60000");
        order(&mut seller, &format!("s{n}"), 2, "0.1", "60000");
    }
    order(&mut buyer, "gone", 1, "0.1", "50000");
    buyer.send("F", "11=end|41=gone|55=BTC-USD|54=1|60=NOW|38=0.1|");
    buyer.expect_skipping("35=8 150=4 11=end");
    // The venue uses its first file again, and forgets.
    let first = venue.data().join("journal/000000000000.log");
    while first.exists() {
        seller.send("1", "112=a|");
        seller.expect_skipping("35=0 112=a");
    }
    let mut web = Web::start(&venue);
    let trades = |web: &Web| web.get("historicalTrades?symbol=BTCUSD&fromId=1");
    assert_eq!(trades(&web), Value::Array(Vec::new()));
    web.start_with_records(&folder.join("records.db"));
    wait_until("the old trades are there", || {
        trades(&web).as_array().is_some_and(|t| t.len() == 3)
    });

    order(&mut buyer, "b3", 1, "0.1", "61000");
    order(&mut seller, "s3", 2, "0.1", "61000");
    wait_until("the new one follows", || trades(&web).as_array().is_some_and(|t| t.len() == 4));
    assert_eq!(trades(&web)[3]["price"], "61000.00000000");
    let newest = web.get("klines?symbol=BTCUSD&interval=1M&limit=5");
    assert!(newest[0][2] == "60000.00000000" || newest[0][2] == "61000.00000000", "{newest}");
    let all = |path: &str| web.ask("GET", "CLIENT1", path, "symbol=BTCUSD").1;
    let own = all("myTrades");
    assert_eq!(own.as_array().map(Vec::len), Some(4), "{own}");
    assert_eq!((&own[0]["price"], &own[0]["isBuyer"]), (&"60000.00000000".into(), &true.into()));
    let orders = all("allOrders");
    let status = |name: &str| {
        let all = orders.as_array().unwrap().iter();
        all.filter(|order| order["clientOrderId"] == name).map(|o| o["status"].clone()).next()
    };
    assert_eq!(status("b0"), Some("FILLED".into()), "{orders}");
    assert_eq!(status("end"), Some("CANCELED".into()), "{orders}");

    // By time, by order, and one order alone.
    let ask = |path: &str, more: &str| {
        web.ask("GET", "CLIENT1", path, &format!("symbol=BTCUSD&{more}")).1
    };
    let prices = |trades: &Value| -> Vec<Value> {
        trades.as_array().unwrap().iter().map(|trade| trade["price"].clone()).collect()
    };
    let (first, last) = (&own[0], &own[3]);
    let since = ask("myTrades", &format!("startTime={}", first["time"]));
    assert_eq!(since, own);
    let until = ask("myTrades", &format!("startTime={0}&endTime={0}", last["time"]));
    assert_eq!(prices(&until), ["61000.00000000"]);
    let of_one = ask("myTrades", &format!("orderId={}", first["orderId"]));
    assert_eq!(of_one.as_array().map(Vec::len), Some(1), "{of_one}");
    let from_second = ask("allOrders", &format!("orderId={}", own[1]["orderId"]));
    assert_eq!(from_second.as_array().unwrap()[..], orders.as_array().unwrap()[1..]);
    let alone = ask("order", &format!("orderId={}", first["orderId"]));
    assert_eq!((&alone["clientOrderId"], &alone["status"]), (&"b0".into(), &"FILLED".into()));
    assert_eq!(ask("order", "origClientOrderId=b0"), alone);
    assert_eq!(ask("order", "origClientOrderId=nobody")["code"], -2013);
    // Aggregate trades go on from what is recorded to what is remembered.
    for more in ["fromId=1", "limit=1000", &format!("startTime={}", first["time"])] {
        let sums = web.get(&format!("aggTrades?symbol=BTCUSD&{more}"));
        let prices: Vec<&Value> = sums.as_array().unwrap().iter().map(|sum| &sum["p"]).collect();
        assert_eq!(prices.len(), 4, "{more}: {sums}");
        assert_eq!(prices[3], "61000.00000000");
    }
    recorder.kill().unwrap();
    recorder.wait().unwrap();
}
