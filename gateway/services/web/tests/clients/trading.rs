//! Orders of clients with API keys: each is executed once, whatever is killed.

use crate::request::{Request, now_ms, replaced, signature, signed, signed_at};
use crate::web::{Web, venue};
use serde_json::{Value, json};
use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use testkit::rig::URING;
use testkit::wait_until;

pub(crate) const LIMIT: &str = "symbol=BTCUSD&type=LIMIT&timeInForce=GTC";

#[test]
fn orders_of_the_api_meet_those_of_fix_and_everybody_is_told() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut seller = venue.log_on("CLIENT2");
    seller.send("D", "11=s1|55=BTC-USD|54=2|60=NOW|38=0.3|40=2|44=60000|");
    seller.expect("35=8 150=0");
    let buy = format!("{LIMIT}&side=BUY&quantity=0.5&price=60000&newClientOrderId=b1");
    let (status, bought) = web.request("POST", "CLIENT1", "order", &buy);
    let (fills, state) = (&bought["fills"], &bought["status"]);
    assert_eq!(
        (status, state, &fills[0]["qty"]),
        (200, &json!("PARTIALLY_FILLED"), &json!("0.30000000"))
    );
    seller.expect("35=8 150=F 11=s1 32=0.3");
    let read = |path: &str, of: &str| web.request("GET", "CLIENT1", path, of).1;
    assert_eq!(read("openOrders", "")[0]["executedQty"], "0.30000000");
    assert_eq!(read("myTrades", "symbol=BTCUSD")[0]["quoteQty"], "18000.00000000");
    let coins = |account: Value| account["balances"][0]["free"].clone();
    assert_eq!(coins(read("account", "")), "1000.30000000");
    let other = web.request("GET", "CLIENT3", "openOrders", "").1;
    assert_eq!(other, json!([]), "nobody sees what is not theirs");

    let replace = format!(
        "{LIMIT}&side=BUY&quantity=1&price=59000&cancelReplaceMode=STOP_ON_FAILURE&newClientOrderId=b2"
    );
    let (status, both) = web.request(
        "POST",
        "CLIENT1",
        "order/cancelReplace",
        &format!("{replace}&cancelOrigClientOrderId=b1"),
    );
    assert_eq!((status, &both["newOrderResponse"]["status"]), (200, &json!("NEW")), "{both}");
    let (status, gone) = web.request(
        "POST",
        "CLIENT1",
        "order/cancelReplace",
        &format!("{replace}&cancelOrigClientOrderId=x"),
    );
    assert_eq!(
        (status, &gone["code"], &gone["data"]["newOrderResult"]),
        (400, &json!(-2022), &json!("NOT_ATTEMPTED"))
    );
    let (_, ended) = web.request("DELETE", "CLIENT1", "openOrders", "symbol=BTCUSD");
    assert_eq!((&ended[0]["origClientOrderId"], &ended[1]), (&json!("b2"), &Value::Null));
}

#[test]
fn order_lists_are_entered_shown_and_cancelled() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut other = venue.log_on("CLIENT2");
    let request = |method: &str, path: &str, of: &str| {
        let (status, response) = web.request(method, "CLIENT1", path, of);
        assert_eq!(status, 200, "{path}: {response}");
        response
    };
    let oco = "symbol=BTCUSD&side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=70000&belowType=STOP_LOSS&belowStopPrice=50000&listClientOrderId=exit";
    let list = request("POST", "orderList/oco", oco);
    assert_eq!(list["contingencyType"], "OCO");
    assert_eq!(list["orderReports"][0]["type"], "LIMIT_MAKER");
    assert_eq!(list["orderReports"][0]["orderListId"], list["orderListId"]);
    assert_eq!(request("GET", "openOrderList", "")[0]["listClientOrderId"], "exit");
    other.send("D", "11=b1|55=BTC-USD|54=1|60=NOW|38=0.4|40=2|44=70000|");
    other.expect("35=8 150=0");
    other.expect("35=8 150=F 11=b1 32=0.4");
    wait_until("the trade has cancelled the stop", || {
        let open = request("GET", "openOrders", "");
        open.as_array().unwrap().len() == 1 && open[0]["type"] == "LIMIT_MAKER"
    });
    let of_list = format!("symbol=BTCUSD&orderListId={}", list["orderListId"]);
    assert_eq!(request("DELETE", "orderList", &of_list)["listOrderStatus"], "ALL_DONE");
    assert_eq!(request("GET", "openOrders", ""), json!([]));

    // An entry with target and stop; nothing of it is left after a cancel.
    let otoco = "symbol=BTCUSD&workingType=LIMIT&workingSide=BUY&workingQuantity=1&workingPrice=60000&workingTimeInForce=GTC&pendingSide=SELL&pendingQuantity=1&pendingAboveType=LIMIT_MAKER&pendingAbovePrice=71000&pendingBelowType=STOP_LOSS&pendingBelowTrailingDelta=500";
    let list = request("POST", "orderList/otoco", otoco);
    other.send("D", "11=s1|55=BTC-USD|54=2|60=NOW|38=0.4|40=2|44=60000|");
    other.expect("35=8 150=0");
    other.expect("35=8 150=F 11=s1 32=0.4");
    assert_eq!(request("GET", "openOrders", "").as_array().unwrap().len(), 3);
    let of_list = format!("symbol=BTCUSD&orderListId={}", list["orderListId"]);
    request("DELETE", "orderList", &of_list);
    assert_eq!(request("GET", "openOrders", ""), json!([]));
    assert_eq!(request("GET", "allOrderList", "").as_array().unwrap().len(), 2);

    // A wrong one names the reason of the order that is wrong.
    let wrong = replaced(oco, "50000", "65000");
    let (status, error) = web.request("POST", "CLIENT1", "orderList/oco", &wrong);
    assert_eq!((status, &error["msg"]), (400, &json!("Stop price would trigger immediately.")));

    // A market order for an amount of money.
    other.send("D", "11=s2|55=BTC-USD|54=2|60=NOW|38=1|40=2|44=60000|");
    other.expect("35=8 150=0");
    let bought = request("POST", "order", "symbol=BTCUSD&side=BUY&type=MARKET&quoteOrderQty=30000");
    assert_eq!(bought["executedQty"], "0.50000000");
}

#[test]
fn an_amended_order_keeps_its_priority_and_its_terms() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let request = |method: &str, path: &str, of: &str| {
        web.request(method, "CLIENT1", path, &format!("symbol=BTCUSD&{of}")).1
    };
    let amend = |order: &Value, qty: &str| {
        let terms = format!("orderId={}&newQty={qty}", order["orderId"]);
        request("PUT", "order/amend/keepPriority", &terms)
    };
    let maker = "side=BUY&type=LIMIT_MAKER&quantity=2&price=100";
    let [first, _second] = ["a", "b"]
        .map(|name| request("POST", "order", &format!("{maker}&newClientOrderId={name}")));
    let amended = amend(&first, "1")["amendedOrder"].take();
    assert_eq!(amended["origClientOrderId"], "a", "{amended}");
    assert_eq!((&amended["qty"], &amended["type"]), (&json!("1.00000000"), &json!("LIMIT_MAKER")));
    assert_eq!(amend(&first, "1.5")["code"], -2038);
    web.request("POST", "CLIENT2", "order", "symbol=BTCUSD&side=SELL&type=MARKET&quantity=1");
    assert_eq!(
        request("GET", "order", &format!("orderId={}", first["orderId"]))["status"],
        "FILLED"
    );
    for terms in [
        "type=LIMIT&timeInForce=GTC&price=200&icebergQty=0.5",
        "type=STOP_LOSS&stopPrice=90",
        "type=STOP_LOSS&trailingDelta=100",
        "type=STOP_LOSS_LIMIT&timeInForce=GTC&stopPrice=90&price=89",
        "type=TAKE_PROFIT&stopPrice=110",
        "type=TAKE_PROFIT_LIMIT&timeInForce=GTC&stopPrice=110&price=109",
    ] {
        let amended =
            amend(&request("POST", "order", &format!("side=SELL&quantity=2&{terms}")), "1");
        assert_eq!(amended["amendedOrder"]["qty"], "1.00000000", "{terms}: {amended}");
    }
}

#[test]
fn wrong_orders_get_the_errors_that_clients_know() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let order = |rest: &str| format!("symbol=BTCUSD&side=BUY&{rest}");
    let cases = [
        ("type=LIMIT&quantity=1&price=1", -1102),
        ("type=LIMIT&timeInForce=GTC&quantity=1&price=1.001", -1013),
        ("type=LIMIT&timeInForce=GTC&quantity=0.000001&price=1", -1013),
        ("type=LIMIT&timeInForce=GTC&quantity=1&price=1&icebergQty=0.00001", -1013),
        ("type=LIMIT&timeInForce=GTC&quantity=1&price=1.000000001", -1111),
        ("type=LIMIT&timeInForce=GTC&quantity=1&price=1e3", -1100),
        ("type=LIMIT&timeInForce=GTX&quantity=1&price=1", -1115),
        ("type=MARKET&quantity=1&price=1", -1106),
        ("type=MARKET&quoteOrderQty=1&quantity=1", -1128),
        ("type=MARKET&quantity=1&trailingDelta=5", -1106),
        ("type=TRAILING&quantity=1&stopPrice=1", -1116),
        ("type=MARKET&quantity=1&newClientOrderId=%3Cb%3E", -1100),
        ("type=MARKET&quantity=1&more=1", -1104),
    ];
    for (rest, code) in cases {
        for path in ["order", "order/test"] {
            let (status, error) = web.request("POST", "CLIENT1", path, &order(rest));
            assert_eq!((status, &error["code"]), (400, &json!(code)), "{rest}: {error}");
        }
    }
    let right = order("type=LIMIT&timeInForce=GTC&quantity=1&price=1");
    assert_eq!(web.request("POST", "CLIENT1", "order/test", &right), (200, json!({})));
    let sent = |request: Request| request.send(&web.address).1["code"].clone();
    let good = signed("POST", "CLIENT1", "order", &right);
    assert_eq!(sent(good.altered("quantity=1", "quantity=2")), -1022);
    assert_eq!(sent(good.clone().key("NOBODY")), -2015);
    let long = format!("recvWindow=70000&timestamp={}", now_ms());
    let long = format!("{long}&signature={}", signature("CLIENT1", &long));
    assert_eq!(sent(Request::get(&format!("/api/v3/account?{long}")).key("CLIENT1")), -1131);
    assert_eq!(sent(Request::new("POST", &good.target)), -2014);
    for time in [0, now_ms() - 61_000, now_ms() + 3_600_000] {
        assert_eq!(sent(signed_at(time, "POST", "CLIENT1", "order", &right)), -1021);
    }
    assert_eq!(web.request("GET", "CLIENT1", "allOrders", "symbol=BTCUSD").1, json!([]));
}

#[test]
fn an_operator_sees_the_venue_and_changes_it() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let status = || web.request("GET", "OPERATOR", "operator/status", "").1;
    let sessions = status()["sessions"].clone();
    let web1 = sessions.as_array().unwrap().iter().find(|session| session["name"] == "WEB1");
    assert_eq!(web1.unwrap()["isConnected"], true);
    wait_until("requests are timed", || status()["timings"]["write"]["count"].is_u64());
    let halt = "words=phase%20BTC-USD%20halted";
    let (_, done) = web.request("POST", "OPERATOR", "operator/command", halt);
    assert_eq!(done["result"], "Done");
    wait_until("trading is halted", || status()["instruments"][0]["phase"] == "Halted");
    let order = format!("{LIMIT}&side=BUY&quantity=1&price=1");
    assert_eq!(
        web.request("POST", "CLIENT1", "order", &order).1["msg"],
        "Trading is halted for this symbol."
    );
    let (_, rejected) = web.request("POST", "OPERATOR", "operator/command", "words=nonsense");
    assert_eq!(rejected["ok"], false);
    for (member, method, path) in [
        ("CLIENT1", "GET", "operator/status"),
        ("CLIENT1", "POST", "operator/command"),
        ("OPERATOR", "GET", "account"),
        ("OPERATOR", "POST", "order"),
    ] {
        assert_eq!(web.request(method, member, path, halt).1["code"], -2015, "{member} {path}");
    }
}

/// Enters the `n`th order of a member, and repeats it until it has a response.
pub(crate) fn place_until_answered(address: &str, member: &str, n: usize) {
    let price = 100 + n % 7;
    let order = format!("{LIMIT}&side=BUY&quantity=1&price={price}&newClientOrderId={member}-{n}");
    // Byte by byte the same, as HTTP clients do by themselves.
    let request = signed("POST", member, "order", &order);
    wait_until("the order has a response", || match request.try_send(address, "") {
        Ok((200, response)) => {
            assert_eq!(response["clientOrderId"], format!("{member}-{n}"));
            true
        }
        Ok((status, response)) => {
            assert!(status >= 500, "{status}: {response}");
            false
        }
        Err(_) => false,
    });
}

/// Lets `N` members call `place(member, n)` without a pause while `faults` runs. That gets a
/// function which waits for some further orders of each. Returns their numbers of orders.
pub(crate) fn trade_during<const N: usize>(
    members: [&str; N],
    place: impl Fn(&str, usize) + Sync,
    faults: impl FnOnce(&dyn Fn()),
) -> [usize; N] {
    /// Also ends the trading if `faults` fails.
    struct Stop<'a>(&'a AtomicBool);
    impl Drop for Stop<'_> {
        fn drop(&mut self) {
            self.0.store(true, Relaxed);
        }
    }
    let (stop, counts) = (AtomicBool::new(false), members.map(|_| AtomicUsize::new(0)));
    std::thread::scope(|scope| {
        let (stop, place, _guard) = (&stop, &place, Stop(&stop));
        for (member, count) in members.into_iter().zip(&counts) {
            scope.spawn(move || {
                while !stop.load(Relaxed) {
                    place(member, count.load(Relaxed));
                    count.fetch_add(1, Relaxed);
                }
            });
        }
        faults(&|| {
            for count in &counts {
                let wanted = count.load(Relaxed) + 5;
                wait_until("orders are executed", || count.load(Relaxed) >= wanted);
            }
        });
    });
    counts.map(AtomicUsize::into_inner)
}

/// Each of `count` orders is there exactly once.
pub(crate) fn assert_all(web: &Web, member: &str, count: usize) {
    let mut names = HashSet::new();
    let orders = web.request("GET", member, "openOrders", "symbol=BTCUSD").1;
    for order in orders.as_array().unwrap() {
        assert!(names.insert(order["clientOrderId"].to_string()), "twice: {order}");
    }
    assert_eq!(names.len(), count);
    assert!(count > 10, "{count} orders are too few to prove anything");
}

#[test]
fn an_order_is_executed_once_while_web_process_and_venue_are_killed() {
    let mut venue = venue(URING);
    let mut web = Web::start(&venue);
    let (address, members) = (web.address.clone(), ["CLIENT1", "CLIENT2", "CLIENT3"]);
    let place = |member: &str, n| place_until_answered(&address, member, n);
    let counts = trade_during(members, place, |await_orders| {
        for _ in 0..3 {
            await_orders();
            web.kill_9();
            web.launch();
            await_orders();
            venue.kill_9();
            venue.launch();
        }
        await_orders();
    });
    members.iter().zip(counts).for_each(|(member, count)| assert_all(&web, member, count));
}
