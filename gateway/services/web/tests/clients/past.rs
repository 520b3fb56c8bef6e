//! Memory joined with the records: a new instance responds as one that has seen everything.

use crate::recorded::Recorded;
use crate::request::{Request, now_ms};
use crate::web::{Web, order};
use crate::workload::{MEMBERS, UNLIMITED, Workload, catch_up, rows};
use serde_json::{Value, json};
use std::process::Command;
use testkit::rig::URING;
use testkit::wait_until;

/// The clock gives these.
const NOT_COMPARED: [&str; 2] = ["openTime", "closeTime"];

fn get(web: &Web, member: &str, path: &str, query: &str) -> Value {
    let mut body = match member {
        "" => web.get(&format!("{path}?{query}")),
        _ => web.request("GET", member, path, query).1,
    };
    assert!(body["code"].is_null() && !body.is_null(), "{path}?{query}: {body}");
    let all = if let Value::Array(all) = &mut body {
        &mut all[..]
    } else {
        std::slice::from_mut(&mut body)
    };
    for row in all.iter_mut().filter_map(Value::as_object_mut) {
        row.retain(|name, _| !NOT_COMPARED.contains(&name.as_str()));
    }
    body
}

fn await_sequence(web: &Web, of: &Web) {
    let seq = |web: &Web| web.get("depth?symbol=BTCUSD")["lastUpdateId"].as_u64().unwrap();
    let wanted = seq(of);
    wait_until("the instance has caught up", || seq(web) >= wanted);
}

/// Compares the pages around `samples` trades, and about as many lists and orders.
fn assert_same(old: &Web, new: &Web, workload: &mut Workload, samples: usize) {
    await_sequence(new, old);
    let same = |member: &str, path: &str, more: &str| {
        let query = format!("symbol=BTCUSD&{more}");
        let [old, new] = [old, new].map(|web| get(web, member, path, &query));
        assert_eq!(new, old, "{member} {path}?{query}");
        old
    };
    let end = now_ms();
    for path in
        ["ticker/price", "ticker/24hr", "ticker", "ticker/bookTicker", "trades", "aggTrades"]
    {
        same("", path, "");
    }
    for interval in ["1s", "1m", "3m", "1h", "3d", "1w", "1M"] {
        for more in ["limit=1000", "limit=2", "startTime=0", "startTime=0&limit=2"] {
            same("", "klines", &format!("interval={interval}&endTime={end}&{more}"));
        }
    }
    // The latest time that a request can have.
    for bound in ["startTime", "endTime"].map(|name| format!("{name}=253402300799999")) {
        same("", "klines", &format!("interval=1M&{bound}"));
        same("", "aggTrades", &bound);
        same("CLIENT1", "allOrders", &bound);
        same("CLIENT1", "myTrades", &bound);
    }
    let trades = same("", "historicalTrades", "fromId=0&limit=1000");
    for _ in 0..samples {
        let (trade, limit) =
            (&rows(&trades)[workload.below(rows(&trades).len())], 1 + workload.below(20));
        let (id, time, member) = (&trade["id"], &trade["time"], MEMBERS[workload.below(2)]);
        same("", "historicalTrades", &format!("fromId={id}&limit={limit}"));
        for from in [format!("fromId={id}"), format!("startTime={time}"), format!("endTime={time}")]
        {
            same("", "aggTrades", &format!("{from}&limit={limit}"));
            same(member, "myTrades", &format!("{from}&limit={limit}"));
            same(
                member,
                "allOrders",
                &format!("{}&limit={limit}", from.replace("fromId", "orderId")),
            );
        }
    }
    for member in MEMBERS {
        same(member, "openOrders", "");
        same(member, "myTrades", "");
        let same_lists = |path: &str, query: &str| {
            let [old, new] = [old, new].map(|web| get(web, member, path, query));
            assert_eq!(new, old, "{member} {path}?{query}");
            old
        };
        same_lists("openOrderList", "");
        let lists = same_lists("allOrderList", "");
        assert!(rows(&lists).iter().any(|list| list["listOrderStatus"] == "ALL_DONE"));
        for list in rows(&lists).iter().step_by(20 / samples) {
            let (id, time) = (&list["orderListId"], &list["transactionTime"]);
            let name = list["listClientOrderId"].as_str().unwrap();
            assert_eq!(&same_lists("orderList", &format!("orderListId={id}")), list);
            assert_eq!(&same_lists("orderList", &format!("origClientOrderId={name}")), list);
            for from in
                [format!("fromId={id}"), format!("startTime={time}"), format!("endTime={time}")]
            {
                same_lists("allOrderList", &format!("{from}&limit=2"));
            }
        }
        for order in rows(&same(member, "allOrders", "")).iter().step_by(30 / samples) {
            let (id, name) = (&order["orderId"], order["clientOrderId"].as_str().unwrap());
            assert_eq!(&same(member, "order", &format!("origClientOrderId={name}")), order);
            assert_eq!(&same(member, "order", &format!("orderId={id}")), order);
            same(member, "myTrades", &format!("orderId={id}"));
        }
    }
}

/// Pages with "last id + 1" or "last time", as clients do, and compares with one large page.
fn assert_paging(web: &Web, limit: usize) {
    for (member, path, from, key) in [
        ("", "historicalTrades", "fromId", "id"),
        ("", "aggTrades", "fromId", "a"),
        ("CLIENT1", "myTrades", "fromId", "id"),
        ("CLIENT1", "allOrders", "orderId", "orderId"),
        ("CLIENT1", "allOrders", "startTime", "time"),
        ("CLIENT1", "myTrades", "startTime", "time"),
    ] {
        let mut whole = rows(&get(web, member, path, "symbol=BTCUSD&limit=1000")).to_vec();
        assert!((10..1000).contains(&whole.len()), "{path}: {}", whole.len());
        whole.sort_by_key(|row| row[key].as_u64());
        let (mut paged, mut next) = (Vec::new(), 0);
        while paged.len() < whole.len() {
            // Rows of one millisecond come again, so a page by time must be larger than that.
            let again = paged.iter().filter(|row: &&Value| row[key] == next).count();
            let page = get(
                web,
                member,
                path,
                &format!("symbol=BTCUSD&{from}={next}&limit={}", limit + again),
            );
            assert!(rows(&page).len() > again, "{path} by {from} ends at {next}");
            paged.extend_from_slice(&rows(&page)[again..]);
            next = paged[paged.len() - 1][key].as_u64().unwrap() + u64::from(key != "time");
        }
        assert_eq!(paged, whole, "{path} by {from}");
    }
}

fn compare_instances(seed: u64, samples: usize, postgres: Option<&str>) {
    let recorded = Recorded::start(URING, postgres);
    let (venue, mut workload) = (&recorded.venue, Workload::new(seed));
    let old = Web::start_with(venue, "WEB1", &UNLIMITED);
    (0..70 + 8 * samples).for_each(|_| workload.step(venue, &old));
    // The entry of this list has ended, so the engine knows only its exits.
    let entry = "workingType=LIMIT&workingSide=BUY&workingQuantity=1&workingPrice=10&workingTimeInForce=GTC";
    let exits = "pendingSide=SELL&pendingQuantity=1&pendingAboveType=LIMIT_MAKER&pendingAbovePrice=20\
                 &pendingBelowType=STOP_LOSS&pendingBelowStopPrice=5";
    let list = old
        .request("POST", "CLIENT3", "orderList/otoco", &format!("symbol=ETHUSD&{entry}&{exits}"))
        .1;
    old.request("POST", "CLIENT5", "order", "symbol=ETHUSD&side=SELL&type=MARKET&quantity=1");
    recorded.age(|| drop(catch_up(&old)));

    let new = Web::start_with(
        venue,
        "WEB2",
        &[&UNLIMITED[..], &["--records", &recorded.database]].concat(),
    );
    if samples > 1 {
        // With all history in the records. Below, a part of it is in memory.
        assert_same(&old, &new, &mut workload, samples);
    }
    await_sequence(&new, &old);
    let open = get(&old, "CLIENT3", "openOrderList", "");
    assert_eq!((&get(&new, "CLIENT3", "openOrderList", ""), rows(&open).len()), (&open, 1));
    let id = format!("symbol=ETHUSD&orderListId={}", list["orderListId"]);
    assert_eq!(new.request("DELETE", "CLIENT3", "orderList", &id).1["listOrderStatus"], "ALL_DONE");

    (0..10 + 7 * samples).for_each(|_| workload.step(venue, &old));
    recorded.catch_up_with(&old);
    assert_same(&old, &new, &mut workload, samples);
    for web in [&old, &new] {
        assert_paging(web, 10 / samples + workload.below(7));
    }
    let first = get(&old, "", "historicalTrades", "symbol=BTCUSD&fromId=0&limit=1");
    venue.operate_ok(&format!("bust {}", first[0]["id"]));
    catch_up(&old);
    catch_up(&new);
    recorded.catch_up_with(&new);
    assert_ne!(get(&new, "", "historicalTrades", "symbol=BTCUSD&fromId=0&limit=1"), first);
    for path in ["ticker/24hr", "ticker/price"] {
        let [old, new] = [&old, &new].map(|web| get(web, "", path, "symbol=BTCUSD"));
        assert_eq!(new, old, "{path}");
    }
}

#[test]
fn a_new_instance_responds_as_an_old_one_and_paging_gives_each_row_once() {
    compare_instances(0, 1, None);
}

#[test]
#[ignore = "full tier: thousands of queries"]
fn the_same_holds_for_more_orders_and_pages() {
    compare_instances(1, 10, None);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn the_same_holds_with_postgresql() {
    if let Some(server) = crate::servers::postgres() {
        compare_instances(
            7,
            10,
            Some(&format!("postgres://postgres@127.0.0.1:{}/postgres", server.port)),
        );
    }
}

#[test]
fn evicted_orders_and_fills_come_from_the_records() {
    check_eviction(&["--history-orders=100"], 200, 199);
}

#[test]
#[ignore = "full tier: 10 000 orders"]
fn the_same_holds_at_the_default_limits() {
    check_eviction(&[], web::accounts::orders::FILLS_KEPT, 999);
}

fn check_eviction(limits: &[&str], fills_kept: usize, page_rows: usize) {
    let recorded = Recorded::beside(crate::web::venue(URING), None);
    let options = [&UNLIMITED[..], &["--records", &recorded.database], limits].concat();
    let web = Web::start_with(&recorded.venue, "WEB1", &options);
    let mut client = recorded.venue.log_on("CLIENT1");
    order(&mut client, "oldest", 1, "1", "1");
    // Self-trades: two orders and two fills each.
    let count = fills_kept + 400;
    for n in 0..count {
        client.send(
            "D",
            &format!("11=o{n}|55=BTC-USD|54={}|60=NOW|38=0.001|40=2|44=100|", 1 + n % 2),
        );
        if n % 200 == 199 {
            client.expect_skipping(&format!("35=8 150=F 11=o{n}"));
            catch_up(&web);
        }
    }
    recorded.catch_up_with(&web);
    for (path, from, key, expected) in
        [("allOrders", "orderId", "orderId", count + 1), ("myTrades", "fromId", "id", count)]
    {
        let (mut seen, mut next) = (0, 0);
        loop {
            let query = format!("symbol=BTCUSD&{from}={next}&limit={page_rows}");
            let (_, page) = web.request("GET", "CLIENT1", path, &query);
            let Some(last) = rows(&page).last() else { break };
            (seen, next) = (seen + rows(&page).len(), last[key].as_u64().unwrap() + 1);
        }
        assert_eq!(seen, expected, "{path}");
    }
    let first = get(&web, "CLIENT1", "allOrders", "symbol=BTCUSD&startTime=0&limit=3");
    let names: Vec<_> = rows(&first).iter().map(|order| &order["clientOrderId"]).collect();
    assert_eq!(names, ["oldest", "o0", "o1"]);
}

#[test]
fn unavailable_history_is_an_error() {
    let mut recorded = Recorded::start(URING, None);
    let mut client = recorded.venue.log_on("CLIENT1");
    order(&mut client, "buy", 1, "1", "60000");
    order(&mut client, "sell", 2, "1", "60000");
    recorded.age(|| {});
    let codes = |web: &Web| {
        let own = ["myTrades", "allOrders"]
            .map(|path| web.request("GET", "CLIENT1", path, "symbol=BTCUSD").1);
        let public = ["trades?", "aggTrades?fromId=0&", "klines?interval=1m&startTime=0&"];
        let public = public.map(|path| web.get(&format!("{path}symbol=BTCUSD")));
        own.iter().chain(&public).map(|body| body["code"].clone()).collect::<Vec<_>>()
    };
    let mut web = Web::start_with(&recorded.venue, "WEB1", &UNLIMITED);
    assert_eq!(codes(&web), [-2026; 5]);
    assert_eq!(web.get("ticker/price?symbol=BTCUSD")["price"], "60000.00000000");
    assert_eq!(web.get("trades?symbol=ETHUSD"), json!([]), "it has never traded");
    let since = format!("symbol=BTCUSD&startTime={}", now_ms());
    assert_eq!(web.request("GET", "CLIENT1", "myTrades", &since).1, json!([]));

    web.restart_with(&["--records", &recorded.database]);
    assert_eq!(codes(&web), [const { Value::Null }; 5]);
    recorded.stop_recorder();
    for suffix in ["", "-wal", "-shm"] {
        // In place, because the instance has the files open.
        let file = format!("{}{suffix}", recorded.database);
        if let Ok(metadata) = std::fs::metadata(&file) {
            let mut file = std::fs::OpenOptions::new().write(true).open(file).unwrap();
            std::io::Write::write_all(&mut file, &vec![0; metadata.len() as usize]).unwrap();
        }
    }
    assert_eq!(codes(&web), [-1001; 5]);
    assert_eq!(
        web.request("GET", "CLIENT1", "order", "symbol=BTCUSD&origClientOrderId=buy").0,
        503
    );

    web.kill_9();
    web.spawn();
    wait_until("it has tried the records", || web.log().matches("orders go to").count() == 2);
    wait_until("it says why it is not ready", || {
        web.text("/ready").ends_with("not ready: the records database cannot be read\n")
    });
    assert_eq!(Request::get("/ready").send(&web.address).0, 503);
    let message = web.get("ticker/24hr?symbol=BTCUSD")["msg"].to_string();
    assert!(message.contains("its database does not respond"), "{message}");
    assert_eq!(web.get("depth?symbol=BTCUSD")["bids"], json!([]));
}

#[test]
fn a_ticker_never_has_a_busted_trade_that_the_recorder_has_missed() {
    let mut recorded = Recorded::start(URING, None);
    let mut client = recorded.venue.log_on("CLIENT1");
    for price in ["60000", "61000"] {
        order(&mut client, &format!("buy{price}"), 1, "1", price);
        order(&mut client, &format!("sell{price}"), 2, "1", price);
    }
    recorded.age(|| {});
    let web = Web::start_with(&recorded.venue, "WEB1", &["--records", &recorded.database]);
    assert_eq!(web.get("ticker/24hr?symbol=BTCUSD")["volume"], "2.00000000");
    recorded.stop_recorder();
    recorded.venue.operate_ok("bust 2");
    catch_up(&web);
    for path in ["ticker/24hr?", "ticker/price?", "ticker?", "avgPrice?", "klines?interval=1m&"] {
        assert_eq!(web.get(&format!("{path}symbol=BTCUSD"))["code"], -1001, "{path}");
    }
    assert_eq!(web.get("ticker/24hr?symbol=ETHUSD")["volume"], "0.00000000");
    recorded.start_recorder();
    wait_until("the bust is recorded", || web.get("ticker/price?symbol=BTCUSD")["code"].is_null());
    let ticker = web.get("ticker/24hr?symbol=BTCUSD");
    assert_eq!([&ticker["volume"], &ticker["highPrice"]], ["1.00000000", "60000.00000000"]);
}

#[test]
fn lists_that_an_earlier_recorder_has_omitted_are_an_error_but_open_ones_are_whole() {
    let recorded = Recorded::start(URING, None);
    let old = Web::start(&recorded.venue);
    let exits = "pendingSide=SELL&pendingQuantity=1&pendingAboveType=LIMIT_MAKER&pendingAbovePrice=20\
                 &pendingBelowType=STOP_LOSS&pendingBelowStopPrice=5";
    let entry = "workingType=LIMIT&workingSide=BUY&workingQuantity=1&workingPrice=10";
    let terms = format!("symbol=BTCUSD&{entry}&workingTimeInForce=GTC&{exits}");
    old.request("POST", "CLIENT1", "orderList/otoco", &terms);
    old.request("POST", "CLIENT2", "order", "symbol=BTCUSD&side=SELL&type=MARKET&quantity=1");
    recorded.age(|| drop(catch_up(&old)));
    // As the migration leaves them.
    let sql = "UPDATE progress SET lists_from_ns = (SELECT MAX(entered_ns) + 1 FROM orders);
               UPDATE orders SET list_order_id = NULL, list_type = NULL, list_id = NULL";
    let script = "import sqlite3, sys; sqlite3.connect(sys.argv[1], 60).executescript(sys.argv[2])";
    let python = Command::new("python3").args(["-c", script, &recorded.database, sql]).status();
    assert!(python.unwrap().success());
    let new = Web::start_with(&recorded.venue, "WEB2", &["--records", &recorded.database]);
    let open = get(&new, "CLIENT1", "openOrderList", "");
    assert_eq!(
        (&open, rows(&open[0]["orders"]).len()),
        (&get(&old, "CLIENT1", "openOrderList", ""), 3)
    );
    assert_eq!(new.request("GET", "CLIENT1", "allOrderList", "").1["code"], -2026);
}
