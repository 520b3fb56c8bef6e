//! Streams against REST: what a client builds from messages is what a request returns.

use crate::request::{RECV_WINDOW_MS, Request, now_ms};
use crate::socket::{Socket, authenticated, connect, logged_on, next, subscribe, user_stream};
use crate::trading::LIMIT;
use crate::web::{Web, order, setup, venue};
use crate::workload::{Workload, catch_up, rows};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use testkit::ShiftedClock;
use testkit::rig::{MIO_SPLIT, Transport, URING};
use testkit::wait_until;
use tungstenite::Message;

/// Bids and asks by price.
type Book = [BTreeMap<String, Value>; 2];

fn update(book: &mut Book, sides: [&Value; 2]) {
    for (side, levels) in book.iter_mut().zip(sides) {
        side.extend(rows(levels).iter().map(|level| (level[0].to_string(), level[1].clone())));
        side.retain(|_, qty| qty != "0.00000000");
    }
}

fn book_of(snapshot: &Value) -> Book {
    let mut book = Book::default();
    update(&mut book, [&snapshot["bids"], &snapshot["asks"]]);
    book
}

/// The messages up to and including the first that passes the test.
fn until(socket: &mut Socket, is_last: impl Fn(&Value) -> bool) -> Vec<Value> {
    let mut all = vec![next(socket).unwrap()];
    while !is_last(&all[all.len() - 1]) {
        all.push(next(socket).unwrap());
    }
    all
}

fn check_depth_stream(transport: Transport, seed: u64) {
    let (venue, mut workload) = (venue(transport), Workload::new(seed));
    let web = Web::start(&venue);
    let streams = ["btcusd@depth", "btcusd@depth@100ms"].map(|name| subscribe(&web, name));
    let mut best = subscribe(&web, "btcusd@bookTicker");
    let snapshot = || web.get("depth?symbol=BTCUSD&limit=5000");
    let snapshots: Vec<Value> =
        (0..120).map(|_| (workload.step(&venue, &web), snapshot()).1).collect();
    web.request("POST", "CLIENT3", "order", &format!("{LIMIT}&side=SELL&quantity=1&price=7777"));
    let book = book_of(&snapshot());
    for mut stream in streams {
        let messages = until(&mut stream, |message| message["a"].to_string().contains("7777."));
        for snapshot in &snapshots {
            let (mut kept, mut last) = (book_of(snapshot), snapshot["lastUpdateId"].as_u64());
            for message in &messages {
                if message["u"].as_u64() > last {
                    assert!(message["U"].as_u64() <= last.map(|last| last + 1), "a gap");
                    update(&mut kept, [&message["b"], &message["a"]]);
                    last = message["u"].as_u64();
                }
            }
            assert_eq!(kept, book, "from {snapshot}");
        }
    }
    web.request("POST", "CLIENT3", "order", &format!("{LIMIT}&side=BUY&quantity=99&price=2000"));
    let tops = until(&mut best, |top| top["b"] == "2000.00000000");
    let differ = |pair: &[Value]| ["b", "B", "a", "A"].iter().any(|it| pair[0][it] != pair[1][it]);
    assert!(tops.len() > 10 && tops.windows(2).all(differ), "{tops:?}");
}

#[test]
fn every_snapshot_plus_the_depth_stream_equals_the_book() {
    check_depth_stream(URING, 0);
}

fn check_user_stream(transport: Transport, seed: u64, rounds: usize) {
    let (venue, mut workload) = (venue(transport), Workload::new(seed));
    let web = Web::start(&venue);
    let mut stream = user_stream(&web, "CLIENT1");
    let request = |path: &str, query: &str| web.request("GET", "CLIENT1", path, query).1;
    let (mut orders, mut lists, mut balances) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for round in 1..=rounds {
        (0..240 / rounds).for_each(|_| workload.step(&venue, &web));
        // A deposit marks the end of the round.
        venue.operate_ok(&format!("deposit {round} ETH 1/CLIENT1"));
        let mut events = until(&mut stream, |message| message["event"]["e"] == "balanceUpdate");
        events.push(next(&mut stream).unwrap());
        for event in events.iter().map(|message| &message["event"]) {
            match event["e"].as_str().unwrap() {
                "executionReport" => {
                    let state = ["X", "q", "z", "Z", "g", "w"].map(|name| event[name].clone());
                    orders.insert(event["i"].to_string(), state);
                }
                "listStatus" => drop(lists.insert(event["g"].to_string(), event["L"].clone())),
                "outboundAccountPosition" => balances.extend(
                    rows(&event["B"])
                        .iter()
                        .map(|it| (it["a"].to_string(), json!([it["f"], it["l"]]))),
                ),
                _ => {}
            }
        }
        let state = |order: &Value| {
            let is_open = matches!(order["status"].as_str().unwrap(), "NEW" | "PARTIALLY_FILLED");
            let names = [
                "status",
                "origQty",
                "executedQty",
                "cummulativeQuoteQty",
                "orderListId",
                "isWorking",
            ];
            let mut state = names.map(|name| order[name].clone());
            state[5] = json!(is_open && state[5] == true);
            (order["orderId"].to_string(), state)
        };
        assert_eq!(
            orders,
            rows(&request("allOrders", "symbol=BTCUSD")).iter().map(state).collect()
        );
        let state =
            |list: &Value| (list["orderListId"].to_string(), list["listOrderStatus"].clone());
        assert_eq!(lists, rows(&request("allOrderList", "")).iter().map(state).collect());
        for balance in rows(&request("account", "")["balances"]) {
            let reported = balances.get(&balance["asset"].to_string());
            assert!(
                reported.is_none_or(|reported| *reported == json!([balance["free"], balance["locked"]])),
                "{balance}"
            );
        }
    }
    assert!(orders.len() > 40 && lists.len() > 2 && balances.len() == 3, "{lists:?} {balances:?}");
}

#[test]
fn the_user_stream_reports_every_change() {
    check_user_stream(URING, 0, 4);
}

#[test]
#[ignore = "full tier: another seed and transport"]
fn depth_and_user_streams_hold_for_another_workload() {
    check_depth_stream(MIO_SPLIT, 1);
    check_user_stream(MIO_SPLIT, 1, 20);
}

/// The values of a streamed candle, in the order that REST has.
fn candle_values(candle: &Value) -> [Value; 12] {
    ["t", "o", "h", "l", "c", "v", "T", "q", "n", "V", "Q", "B"].map(|it| candle[it].clone())
}

#[test]
fn each_candle_is_closed_with_its_final_values() {
    // A bust at a random time can change a candle that has closed, so it comes last.
    let (venue, mut workload) = (venue(URING), Workload::new(0).without_busts());
    let web = Web::start(&venue);
    let mut stream = subscribe(&web, "btcusd@kline_1s");
    (0..40).for_each(|_| workload.step(&venue, &web));
    // The first candle without trades closes by the clock alone.
    let quiet = (now_ms() / 1000 + 1) * 1000;
    let messages =
        until(&mut stream, |message| message["k"]["x"] == true && message["k"]["t"] == quiet);
    let closed = messages.iter().map(|message| &message["k"]).filter(|candle| candle["x"] == true);
    let closed: BTreeMap<_, _> =
        closed.map(|candle| (candle["t"].as_u64(), json!(candle_values(candle)))).collect();
    let candles = || web.get(&format!("klines?symbol=BTCUSD&interval=1s&endTime={quiet}"));
    assert_eq!(closed.into_values().collect::<Value>(), candles());

    let count_trades = || rows(&candles()).iter().map(|it| it[8].as_u64().unwrap()).sum::<u64>();
    let trades_before = count_trades();
    let mut monthly = subscribe(&web, "btcusd@kline_1M");
    venue.operate_ok(&format!("bust {}", web.get("trades?symbol=BTCUSD&limit=1")[0]["id"]));
    catch_up(&web);
    assert_eq!(count_trades(), trades_before - 1);
    wait_until("the stream's open candle is without the trade", || {
        let streamed = json!([candle_values(&next(&mut monthly).unwrap()["k"])]);
        streamed == web.get("klines?symbol=BTCUSD&interval=1M&limit=1")
    });
    let later = (now_ms() / 1000 + 1) * 1000;
    for message in until(&mut stream, |message| message["k"]["t"] == later) {
        assert!(message["k"]["t"].as_u64() > Some(quiet), "closed twice: {message}");
    }
}

#[test]
#[ignore = "full tier: libfaketime"]
fn candles_close_once_by_the_time_of_a_log_that_is_behind_the_gateways_clock() {
    let mut venue = setup(URING).prepare();
    let Some(clock) = ShiftedClock::install(&mut venue) else { return };
    clock.set_offset(-20);
    venue.launch();
    let web = Web::start(&venue);
    let [mut buyer, mut seller] = ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name));
    let mut trade = |n: u32| {
        order(&mut buyer, &format!("b{n}"), 1, "1", "100");
        order(&mut seller, &format!("s{n}"), 2, "1", "100");
    };
    let mut stream = subscribe(&web, "btcusd@kline_1s");
    let mut last_begin = None;
    let mut closed_trades = 0;
    for n in 1..=3 {
        trade(n);
        while closed_trades < n.into() {
            let closed = until(&mut stream, |message| message["k"]["x"] == true).pop().unwrap();
            let begin = closed["k"]["t"].as_u64().unwrap();
            assert!(last_begin.replace(begin).is_none_or(|last| begin == last + 1000), "{closed}");
            closed_trades += closed["k"]["n"].as_u64().unwrap();
        }
    }
    assert_eq!(closed_trades, 3);
}

#[test]
fn a_candle_is_closed_without_the_trade_that_was_busted_in_it() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut stream = subscribe(&web, "btcusd@kline_1s");
    let trade_at = |price: u32| {
        for (client, side) in [("CLIENT1", "BUY"), ("CLIENT2", "SELL")] {
            let order = format!("{LIMIT}&side={side}&quantity=1&price={price}");
            assert_eq!(web.request("POST", client, "order", &order).0, 200);
        }
        web.get("trades?symbol=BTCUSD&limit=1")[0].clone()
    };
    trade_at(100);
    let mut begin = 0;
    wait_until("a trade and its bust fall in one second", || {
        let busted = trade_at(101);
        begin = busted["time"].as_u64().unwrap() / 1000 * 1000;
        venue.operate_ok(&format!("bust {}", busted["id"]));
        catch_up(&web);
        now_ms() < begin + 1000
    });
    let messages =
        until(&mut stream, |message| message["k"]["x"] == true && message["k"]["t"] == begin);
    let closed = &messages[messages.len() - 1]["k"];
    assert_eq!(closed["h"], "100.00000000", "{closed}");
    let candles = web.get(&format!("klines?symbol=BTCUSD&interval=1s&startTime={begin}&limit=1"));
    assert_eq!(json!([candle_values(closed)]), candles);
}

#[test]
fn requests_on_one_websocket_reach_the_venue_in_order() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut socket = logged_on(&venue, &web);
    let mut send = |method: &str, mut params: Value| {
        params["symbol"] = "BTCUSD".into();
        params["recvWindow"] = RECV_WINDOW_MS.into();
        socket
            .write(json!({"id": 1, "method": method, "params": params}).to_string().into())
            .unwrap();
    };
    for n in 0..700 {
        let name = format!("o{n}");
        send(
            "order.place",
            json!({"side": "BUY", "type": "LIMIT_MAKER", "quantity": 1, "price": 9, "newClientOrderId": name}),
        );
        if n % 100 == 0 {
            send("order.cancel", json!({"origClientOrderId": name}));
        }
    }
    socket.flush().unwrap();
    for response in (0..707).map(|_| next(&mut socket).unwrap()) {
        assert_eq!(response["status"], 200, "{response}");
    }
    let open = web.request("GET", "CLIENT1", "openOrders", "").1;
    let names: Vec<_> =
        rows(&open).iter().map(|order| order["clientOrderId"].as_str().unwrap()).collect();
    assert_eq!(
        names,
        (0..700).filter(|n| n % 100 != 0).map(|n| format!("o{n}")).collect::<Vec<_>>()
    );
}

#[test]
fn each_report_has_its_own_execution_id_and_an_unsubscribe_ends_the_stream() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut socket = authenticated(&web, "CLIENT1", "userDataStream.subscribe.signature");
    let mut seller = venue.log_on("CLIENT2");
    ["100", "101"].iter().for_each(|price| crate::web::order(&mut seller, price, 2, "1", price));
    let order = "symbol=BTCUSD&side=BUY&type=LIMIT&timeInForce=GTC&quantity=2&price=101";
    assert_eq!(web.request("POST", "CLIENT1", "order", order).0, 200);
    let messages = until(&mut socket, |message| message["event"]["X"] == "FILLED");
    let ids = Vec::from_iter(messages.iter().filter_map(|message| message["event"]["I"].as_u64()));
    assert!(matches!(ids[..], [new, first, second] if new < first && first < second), "{ids:?}");

    crate::socket::send(&mut socket, &json!({"id": "end", "method": "userDataStream.unsubscribe"}));
    let messages = until(&mut socket, |message| message["id"] == "end");
    assert_eq!(messages[messages.len() - 2]["event"]["e"], "eventStreamTerminated");
}

#[test]
fn a_rate_limit_of_the_websocket_api_says_when_to_retry() {
    let venue = venue(URING);
    let web = Web::start_with(&venue, "WEB1", &["--weight-limit", "100"]);
    let mut socket = connect(&web, "ws-api/v3");
    let depth = json!({"symbol": "BTCUSD", "limit": 5000});
    let mut responses = (0..10).map(|_| crate::socket::call(&mut socket, "depth", &depth));
    let rejected = responses.find(|response| response["status"] == 429).unwrap();
    let [now, retry_after] =
        ["serverTime", "retryAfter"].map(|it| rejected["error"]["data"][it].as_i64().unwrap());
    assert!((1..=60_000).contains(&(retry_after - now)), "{rejected}");
}

#[test]
fn a_logout_ends_the_user_stream_and_a_close_frame_gets_its_response() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut socket = authenticated(&web, "CLIENT1", "session.logon");
    for method in ["userDataStream.subscribe", "session.logout"] {
        socket.send(json!({"id": method, "method": method}).to_string().into()).unwrap();
    }
    let messages = until(&mut socket, |message| message["id"] == "session.logout");
    assert_eq!(messages[1]["event"]["e"], "eventStreamTerminated");
    assert_eq!(messages[2]["result"]["userDataStream"], false);
    socket.close(None).unwrap();
    while !matches!(socket.read().unwrap(), Message::Close(_)) {}
}

#[test]
fn a_stream_starts_when_its_instrument_is_listed_and_can_have_microseconds() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut socket = connect(&web, "stream?streams=new@trade&timeUnit=MICROSECOND");
    venue.operate_ok("create instrument NEW tick=1 lot=1 quantity_max=100");
    catch_up(&web);
    for side in ["BUY", "SELL"] {
        let order = format!("symbol=NEW&type=LIMIT&timeInForce=GTC&side={side}&quantity=1&price=5");
        assert_eq!(web.request("POST", "CLIENT1", "order", &order).0, 200);
    }
    let time = web.get("trades?symbol=NEW")[0]["time"].as_u64().unwrap();
    assert_eq!(next(&mut socket).unwrap()["data"]["T"], time * 1000);
    let request = Request::get(&format!("/api/v3/aggTrades?symbol=NEW&endTime={time}000"));
    let (_, trades) = request.header("X-MBX-TIME-UNIT", "MICROSECOND").send(&web.address);
    assert_eq!(trades[0]["T"], time * 1000);
}
