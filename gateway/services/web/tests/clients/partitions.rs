//! One instance serves two partitions. The second has ETH-USD and ACME.

use crate::admin_rig::{Admin, SECRETS_KEY, TOKEN, create_admin_key};
use crate::recorded::Recorded;
use crate::request::{Request, signed};
use crate::socket::{Socket, call, connect, next, sign, user_stream};
use crate::web::Web;
use crate::workload::{UNLIMITED, rows};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use testkit::rig::partitions::{await_link, clusters, start_both};
use testkit::rig::{OwnedChild, Setup, URING};
use testkit::{Venue, python, wait_until};

fn setup() -> Setup {
    crate::load::setup(URING)
        .set("instrument[ETH-USD].partition", 2)
        .set("host.secrets_key", SECRETS_KEY)
}

fn web(venues: &[Venue; 2], session: &str, options: &[&str]) -> Web {
    let options = [&UNLIMITED[..], &["--secrets-key", SECRETS_KEY], options].concat();
    Web::beside_partitions(venues.each_ref().map(std::slice::from_ref), session, &options)
}

pub(crate) fn start() -> ([Venue; 2], Web) {
    let venues = start_both(&setup());
    create_admin_key(&venues[0]);
    let web = web(&venues, "WEB1", &[]);
    (venues, web)
}

fn order(key: &str, symbol: &str, side: &str, price: u32) -> Request {
    let terms =
        format!("symbol={symbol}&side={side}&type=LIMIT&timeInForce=GTC&quantity=1&price={price}");
    signed("POST", key, "order", &terms)
}

fn transfer(key: &str, funds: &str, [from, to]: [u8; 2]) -> Request {
    let (amount, asset) = funds.split_once(' ').unwrap();
    let terms = format!("asset={asset}&amount={amount}&fromPartition={from}&toPartition={to}");
    signed("POST", key, "asset/partitionTransfer", &terms)
}

#[track_caller]
fn done(web: &Web, request: &Request) -> Value {
    let (status, body) = request.send(&web.address);
    assert_eq!(status, 200, "{body}");
    body
}

fn balance(web: &Web, key: &str, asset: &str) -> Value {
    let account = done(web, &signed("GET", key, "account", ""));
    rows(&account["balances"]).iter().find(|it| it["asset"] == asset).unwrap().clone()
}

fn fund(web: &Web, key: &str, funds: &str) {
    let asset = funds.split_once(' ').unwrap().1;
    let before = balance(web, key, asset)["free"].take();
    assert_eq!(done(web, &transfer(key, funds, [1, 2]))["status"], "CREDITED");
    wait_until("the instance has it", || {
        let after = balance(web, key, asset);
        assert_eq!(after["free"], before, "a move changes no balance");
        after["partitions"][1]["free"] != "0.00000000"
    });
}

fn column(list: &Value, name: &str) -> Vec<Value> {
    rows(list).iter().map(|row| row[name].clone()).collect()
}

fn next_where(socket: &mut Socket, is_it: impl Fn(&Value) -> bool) -> Value {
    std::iter::repeat_with(|| next(socket).unwrap()).find(is_it).unwrap()
}

#[test]
fn a_client_moves_its_funds_and_trades_in_both_partitions() {
    let (_venues, web) = start();
    let symbols = web.get("exchangeInfo")["symbols"].take();
    assert_eq!(column(&symbols, "partition"), [1, 2, 2]);
    assert_eq!(column(&symbols, "status"), ["TRADING"; 3]);
    let (mut user, mut market) =
        (user_stream(&web, "CLIENT1"), connect(&web, "ws/ethusd@trade/btcusd@trade"));

    for (funds, way, code) in [
        ("1 USD", [2, 1], -5013),
        ("1 XYZ", [1, 2], -1130),
        ("1 USD", [2, 2], -5015),
        ("1 USD", [1, 3], -1130),
    ] {
        assert_eq!(
            transfer("CLIENT1", funds, way).send(&web.address).1["code"],
            code,
            "{funds} {way:?}"
        );
    }
    fund(&web, "CLIENT1", "5000 USD");
    let ids = [("BTCUSD", 100), ("ETHUSD", 3000)].map(|(symbol, price)| {
        done(&web, &order("CLIENT1", symbol, "BUY", price))["orderId"].take()
    });
    assert_ne!(ids[0], ids[1]);
    assert_eq!(column(&done(&web, &signed("GET", "CLIENT1", "openOrders", "")), "orderId"), ids);
    assert_eq!(
        column(&web.get("ticker/bookTicker"), "bidPrice"),
        ["100.00000000", "3000.00000000", "0.00000000"]
    );
    let dollars = balance(&web, "CLIENT1", "USD");
    assert_eq!([&dollars["free"], &dollars["locked"]], ["99996900.00000000", "3100.00000000"]);
    assert_eq!(
        dollars["partitions"][1],
        json!({"partition": 2, "free": "2000.00000000", "locked": "3000.00000000"})
    );
    // The stream has the totals too.
    let total = json!({"a": "USD", "f": dollars["free"], "l": dollars["locked"]});
    next_where(&mut user, |it| it["event"]["B"].as_array().is_some_and(|all| all.contains(&total)));

    for (symbol, price) in [("ETHUSD", 3000), ("BTCUSD", 100)] {
        done(&web, &order("CLIENT2", symbol, "SELL", price));
        assert_eq!(next(&mut market).unwrap()["s"], symbol);
        assert_eq!(next_where(&mut user, |it| it["event"]["X"] == "FILLED")["event"]["s"], symbol);
    }
    assert_eq!(
        column(&web.get("ticker/price?symbols=%5B%22ETHUSD%22,%22BTCUSD%22%5D"), "price"),
        ["3000.00000000", "100.00000000"]
    );

    let oco = "symbol=ETHUSD&side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=3100&belowType=STOP_LOSS&belowStopPrice=2900";
    let list = done(&web, &signed("POST", "CLIENT1", "orderList/oco", oco))["orderListId"].take();
    let found = done(&web, &signed("GET", "CLIENT1", "orderList", &format!("orderListId={list}")));
    assert_eq!(found["symbol"], "ETHUSD");
    for path in ["openOrderList", "allOrderList"] {
        assert_eq!(
            column(&done(&web, &signed("GET", "CLIENT1", path, "")), "orderListId"),
            std::slice::from_ref(&list)
        );
    }
    let admin = Admin::of(&web);
    assert_eq!(
        [1, 2].map(|it| rows(&admin.data(&format!("state/orders?partition={it}"))["rows"]).len()),
        [0, 2]
    );
    assert_eq!(column(&admin.data("state/orders?partition=all")["rows"], "partition"), [2, 2]);
    assert_eq!(column(&admin.data("trades?partition=all")["items"], "partition"), [1, 2]);
    assert_eq!(column(&admin.data("trades?partition=all&limit=1")["items"], "partition"), [1]);
    admin.check("GET state/orders?partition=3 -> 400 Malformed");
}

#[test]
fn copies_of_a_transfer_and_of_an_order_have_one_effect_on_any_instance() {
    let (venues, one) = start();
    let two = web(&venues, "WEB2", &[]);
    for request in
        [transfer("CLIENT1", "5000 USD", [1, 2]), order("CLIENT1", "ETHUSD", "BUY", 3000)]
    {
        let responses = [&one, &two, &one].map(|web| done(web, &request));
        assert!(responses.iter().all(|it| *it == responses[0]), "{responses:?}");
    }
    let part = json!({"partition": 2, "free": "2000.00000000", "locked": "3000.00000000"});
    assert_eq!(balance(&one, "CLIENT1", "USD")["partitions"][1], part);
}

#[test]
fn a_customers_key_works_in_both_until_it_is_revoked() {
    let (venues, web) = start();
    let key = "A-NEW-CUSTOMERS-KEY";
    for arguments in [
        "create account 1/NEW",
        "ledger deposit 9000 USD to=1/NEW reference=first",
        &format!("create api-key {key} account=1/NEW secret=text:{}", key.to_lowercase()),
    ] {
        venues[0].operate_ok(arguments);
    }
    wait_until("the key is known", || {
        signed("GET", key, "openOrders", "symbol=ETHUSD").send(&web.address).0 == 200
    });
    let mut user = user_stream(&web, key);
    for (symbol, price) in [("ETHUSD", 3000), ("BTCUSD", 5000), ("ETHUSD", 1000)] {
        done(&web, &order(key, symbol, "BUY", price));
    }
    assert_eq!(balance(&web, key, "USD")["free"], "0.00000000");
    assert_eq!(order(key, "ETHUSD", "BUY", 1).send(&web.address).1["code"], -2010);
    next_where(&mut user, |it| it["event"]["s"] == "ETHUSD");
    venues[0].operate_ok(&format!("set api-key {key} status=closed"));
    while next(&mut user).is_some() {}
    assert_eq!(order(key, "ETHUSD", "BUY", 1).send(&web.address).0, 401);
}

#[test]
fn each_partition_trades_while_the_other_is_down_also_after_a_start() {
    let (mut venues, mut web) = start();
    let symbols = ["BTCUSD", "ETHUSD"];
    fund(&web, "CLIENT1", "5000 USD");
    web.command.envs([testkit::rig::real_timeouts()]);
    for (down, up) in [(1, 0), (0, 1)] {
        let is_up =
            |web: &Web| web.metric(&format!("partition_up{{partition=\"{}\"}}", down + 1)) == 1.0;
        web.restart_with(&[]);
        wait_until("it is up", || is_up(&web));
        venues[down].kill_9();
        wait_until("it is noticed", || !is_up(&web));
        let cause = format!("Partition {} cannot be reached", down + 1);
        let (_, error) = order("CLIENT1", symbols[down], "BUY", 1).send(&web.address);
        assert!(error["msg"].as_str().unwrap().starts_with(&cause), "{error}");
        assert_eq!(
            done(&web, &signed("GET", "CLIENT1", "account", ""))["unavailablePartitions"],
            json!([down + 1])
        );
        web.restart_with(&[]);
        for request in [
            order("CLIENT1", symbols[down], "BUY", 1),
            signed("GET", "CLIENT1", "openOrders", ""),
            signed("GET", "CLIENT1", "account", ""),
        ] {
            let (status, error) = request.send(&web.address);
            assert!(status == 503 && error["msg"].as_str().unwrap().starts_with(&cause), "{error}");
        }

        assert_eq!(
            web.get(&format!("exchangeInfo?symbol={}", symbols[down]))["symbols"][0]["status"],
            "BREAK"
        );
        let stream = format!("ws/{}@bookTicker", symbols[down].to_lowercase());
        let (mut user, mut market) = (user_stream(&web, "CLIENT1"), connect(&web, &stream));
        let terms = json!({"symbol": symbols[up], "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "2"});
        let mut api = connect(&web, "ws-api/v3");
        wait_until("it is accepted", || {
            call(&mut api, "order.place", &sign("CLIENT1", terms.clone()))["status"] == 200
        });

        // The subscriptions include the partition once it is back, without its past.
        venues[down].launch();
        wait_until("it is back", || is_up(&web));
        wait_until("it is accepted", || {
            order("CLIENT1", symbols[down], "BUY", 10).send(&web.address).0 == 200
        });
        assert_eq!(next(&mut market).unwrap()["b"], "10.00000000");
        assert_eq!(
            next_where(&mut user, |it| it["event"]["s"] == symbols[down])["event"]["p"],
            "10.00000000"
        );
    }
}

#[test]
fn history_comes_from_each_partitions_records() {
    let [one, two] = start_both(&setup());
    let recorded = Recorded::with_second_partition(one, &two);
    let partitions = [&recorded.venue, &two].map(std::slice::from_ref);
    let options =
        [&UNLIMITED[..], &["--records", &recorded.database, "--history-orders", "100"]].concat();
    let web = Web::beside_partitions(partitions, "WEB1", &options);
    let mut ids = Vec::new();
    for _ in 0..150 {
        let terms = format!(
            "symbol=ACME&side=BUY&type=LIMIT&timeInForce=IOC&quantity=1&price={}",
            1 + ids.len()
        );
        ids.push(done(&web, &signed("POST", "CLIENT1", "order", &terms))["orderId"].take());
    }
    wait_until("the records have the oldest", || {
        let (status, all) = web.request("GET", "CLIENT1", "allOrders", "symbol=ACME");
        status == 200 && column(&all, "orderId") == ids
    });
    let from = done(&web, &signed("GET", "CLIENT1", "allOrders", "symbol=ACME&orderId=1"));
    assert_eq!(rows(&from).len(), ids.len());
}

#[test]
#[ignore = "full tier: ccxt"]
fn ccxt_trades_in_both_partitions_through_a_failover_of_each() {
    let Some(python) = python(&["ccxt", "python-binance"]) else { return };
    let mut both = clusters(&setup());
    both[1].start_all();
    let leaders = both.each_mut().map(|cluster| cluster.settle());
    await_link(&both[0].hosts[leaders[0]], true);
    both[0].hosts[leaders[0]]
        .operate_ok(&format!("create admin-key ops role=treasury token=text:{TOKEN}"));
    let web = Web::beside_partitions([&both[0].hosts, &both[1].hosts], "WEB1", &UNLIMITED);
    let mut command = Command::new(python);
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/scripts/partitions.py"));
    command.arg(&web.address).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut bot = OwnedChild(command.spawn().unwrap());
    let mut lines = BufReader::new(bot.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    // It trades all the time, and responds to a line after further trades in both.
    let mut await_trades = || {
        writeln!(bot.0.stdin.as_mut().unwrap()).unwrap();
        assert_eq!(lines.next().as_deref(), Some("traded"));
    };
    for cluster in &mut both {
        await_trades();
        let leader = cluster.await_redundancy();
        cluster.hosts[leader].kill_9();
    }
    await_trades();
    bot.0.stdin = None;
    assert!(bot.0.wait().unwrap().success());
}

/// The day, and every public response and stream about ETHUSD, without the times that run on.
fn public_figures(web: &Web) -> Vec<Value> {
    let day = || web.get("time")["serverTime"].as_i64().unwrap() / 86_400_000;
    let first_day = day();
    let paths = "ticker/price? ticker/24hr? ticker/tradingDay? ticker?windowSize=7d& avgPrice? \
                 trades? historicalTrades? aggTrades? klines?interval=1d& uiKlines?interval=1w&";
    let streams = ["ticker", "miniTicker", "ticker_1h", "avgPrice", "kline_1d"]
        .map(|name| connect(web, &format!("ws/ethusd@{name}")));
    let mut all =
        Vec::from_iter(paths.split(' ').map(|path| web.get(&format!("{path}symbol=ETHUSD"))));
    all.extend(streams.map(|mut stream| next(&mut stream).unwrap()));
    for fields in all.iter_mut().filter_map(Value::as_object_mut) {
        fields.retain(|name, _| !["openTime", "closeTime", "E", "O", "C"].contains(&name.as_str()));
    }
    all.insert(0, json!([first_day, day()]));
    all
}

#[test]
fn the_history_of_a_moved_instrument_is_in_one_piece() {
    let (venues, web) = start();
    let mut market = connect(&web, "ws/ethusd@trade");
    let mut order_ids = Vec::new();
    for (home, price) in [(2, 3000), (1, 3002), (2, 3001)] {
        if !order_ids.is_empty() {
            let before = public_figures(&web);
            venues[0].operate_ok("close instrument ETH-USD");
            venues[0].operate_ok(&format!("set instrument ETH-USD partition={home}"));
            venues[0].operate_ok("activate instrument ETH-USD");
            wait_until("the instance trades it there", || {
                let symbol = web.get("exchangeInfo?symbol=ETHUSD")["symbols"][0].take();
                symbol["partition"] == home && symbol["status"] == "TRADING"
            });
            let after = public_figures(&web);
            // A new day begins new candles and a new ticker.
            if before[0] == after[0] {
                assert_eq!(before, after);
            }
            // A subscriber is disconnected, so that it reconnects to a stream that has data.
            assert!(next(&mut market).is_none());
            market = connect(&web, "ws/ethusd@trade");
        }
        order_ids.push(done(&web, &order("CLIENT1", "ETHUSD", "BUY", price))["orderId"].take());
        done(&web, &order("CLIENT2", "ETHUSD", "SELL", price));
        assert_eq!(next(&mut market).unwrap()["p"], format!("{price}.00000000"));
    }

    let prices = ["3000.00000000", "3002.00000000", "3001.00000000"];
    let ticker = web.get("ticker/24hr?symbol=ETHUSD");
    assert_eq!(["openPrice", "highPrice", "lastPrice"].map(|name| &ticker[name]), prices);
    assert_eq!(ticker["count"], 3);
    let own = |path, terms: &str| {
        done(&web, &signed("GET", "CLIENT1", path, &format!("symbol=ETHUSD{terms}")))
    };
    assert_eq!(column(&web.get("trades?symbol=ETHUSD"), "price"), prices);
    assert_eq!(column(&web.get("aggTrades?symbol=ETHUSD&limit=2"), "p"), prices[1..]);
    assert_eq!(column(&own("allOrders", ""), "orderId"), order_ids);
    assert_eq!(own("order", &format!("&orderId={}", order_ids[1]))["status"], "FILLED");
    let mut from_id = 0;
    for expected in [&prices[..1], &prices[1..2], &prices[2..], &[]] {
        let page = own("myTrades", &format!("&fromId={from_id}&limit=1"));
        assert_eq!(column(&page, "price"), expected);
        from_id = page[0]["id"].as_u64().unwrap_or(0) + 1;
    }
    let candles = web.get("klines?symbol=ETHUSD&interval=1M");
    let trades: u64 = rows(&candles).iter().map(|candle| candle[8].as_u64().unwrap()).sum();
    let last = rows(&candles).last().unwrap();
    assert_eq!((&candles[0][1], &last[4], trades), (&json!(prices[0]), &json!(prices[2]), 3));
}

#[test]
#[ignore = "full tier: waits 30 s"]
fn a_lost_partition_shows_nothing_old_and_only_its_own_streams_are_closed() {
    let (mut venues, mut web) = start();
    web.command.envs([testkit::rig::real_timeouts()]);
    web.restart_with(&[]);
    let [mut kept, mut lost] =
        ["btcusd", "ethusd"].map(|it| connect(&web, &format!("ws/{it}@depth5")));
    let mut user = user_stream(&web, "CLIENT1");
    let query =
        |symbol| web.request("GET", "CLIENT1", "order", &format!("symbol={symbol}&orderId=7"));
    wait_until("both are followed", || query("ETHUSD").1["code"] == -2013);
    venues[1].kill_9();
    wait_until("it is noticed", || query("ETHUSD").0 == 503);
    assert_eq!(query("BTCUSD").1["code"], -2013);

    // A book is sent once a second while it is current.
    let books = std::iter::from_fn(|| next(&mut lost)).count();
    assert!(books < 25, "{books}");
    done(&web, &order("CLIENT1", "BTCUSD", "BUY", 3));
    next_where(&mut kept, |book| book["bids"][0][0] == "3.00000000");
    next_where(&mut user, |it| it["event"]["s"] == "BTCUSD");
}
