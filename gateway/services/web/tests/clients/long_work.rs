//! Commands with very many events, and requests that the engine executes in slices.

use crate::load::{crossed_auction, peak_rss_mib, rest_orders, set_phase};
use crate::recorded::Recorded;
use crate::socket::{call, connect, next, sign, subscribe};
use crate::web::{Web, setup, venue};
use crate::workload::rows;
use records::facts::tables::ORDERS;
use records::history::History;
use serde_json::{Value, json};
use std::collections::HashSet;
use testkit::rig::URING;
use testkit::wait_until;

fn wait_for_order(web: &Web, member: &str, name: &str) {
    let query = format!("symbol=BTCUSD&origClientOrderId={name}");
    wait_until(name, || web.request("GET", member, "order", &query).0 == 200);
}

#[test]
fn cancelling_1500_orders_lists_them_all_while_an_order_list_is_entered() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut member = venue.log_on("CLIENT1");
    rest_orders(&mut member, 1, 1500);
    wait_for_order(&web, "CLIENT1", "o1500");
    let oco = "symbol=BTCUSD&side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=70000&belowType=STOP_LOSS&belowStopPrice=50000&listClientOrderId=exit";
    let ((status, canceled), (_, list)) = std::thread::scope(|scope| {
        let list = scope.spawn(|| web.request("POST", "CLIENT1", "orderList/oco", oco));
        (web.request("DELETE", "CLIENT1", "openOrders", "symbol=BTCUSD"), list.join().unwrap())
    });
    assert_eq!(status, 200, "{canceled}");
    let orders_of =
        |entry: &Value| entry["orderReports"].as_array().cloned().unwrap_or(vec![entry.clone()]);
    let canceled: Vec<_> = canceled.as_array().unwrap().iter().flat_map(orders_of).collect();
    assert!(canceled.iter().all(|order| order["status"] == "CANCELED"));
    let names: HashSet<_> =
        canceled.iter().filter_map(|order| order["origClientOrderId"].as_str()).collect();
    assert_eq!(names.len(), canceled.len());
    assert!((1..=1500).all(|n| names.contains(format!("o{n}").as_str())));
    assert_eq!(list["listClientOrderId"], "exit", "{list}");
    assert_eq!(list["orderReports"][1]["orderListId"], list["orderListId"]);
    // If the list came first, it was cancelled too.
    let open = web.request("GET", "CLIENT1", "openOrders", "").1;
    assert_eq!(open.as_array().unwrap().len(), if names.len() == 1500 { 2 } else { 0 });
}

#[test]
fn a_long_list_of_open_orders_is_whole_and_weighs_its_length() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    rest_orders(&mut venue.log_on("CLIENT1"), 1, 8000);
    wait_for_order(&web, "CLIENT1", "o8000");
    let mut socket = connect(&web, "ws-api/v3");
    let query = || sign("CLIENT1", json!({"symbol": "BTCUSD"}));
    let used = |response: &Value| response["rateLimits"][0]["count"].as_u64().unwrap();
    wait_until("both requests are in one minute", || {
        let [first, second] = [(); 2].map(|()| call(&mut socket, "openOrders.status", &query()));
        let names = rows(&second["result"]).iter().map(|order| order["clientOrderId"].clone());
        assert!(names.eq((1..=8000).map(|n| json!(format!("o{n}")))));
        let weight = second["result"].to_string().len() as u64 / (256 << 10);
        weight > 6 && used(&second) == used(&first) + weight
    });
}

#[test]
fn a_sweep_that_is_published_in_parts_is_one_aggregate_trade() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let mut seller = venue.log_on("CLIENT2");
    rest_orders(&mut seller, 2, 1500);
    let mut stream = subscribe(&web, "btcusd@aggTrade");
    let buy = "symbol=BTCUSD&side=BUY&type=MARKET&quantity=1.5";
    let (_, bought) = web.request("POST", "CLIENT1", "order", buy);
    assert_eq!(bought["fills"].as_array().unwrap().len(), 1500);
    assert_eq!(next(&mut stream).unwrap()["q"], "1.50000000");
    assert_eq!(web.get("aggTrades?symbol=BTCUSD")[0]["q"], "1.50000000");
}

#[test]
#[ignore = "full tier: 60 000 orders"]
fn a_large_uncross_is_applied_atomically_in_bounded_memory() {
    let venue = setup(URING).set("limits.orders_max", 100_000).start();
    let web = Web::start(&venue);
    let _members = crossed_auction(&venue, 30_000);
    wait_for_order(&web, "CLIENT2", "o30000");
    let before = peak_rss_mib(web.pid());
    std::thread::scope(|scope| {
        scope.spawn(|| set_phase(&venue, "continuous"));
        wait_until("the book is empty", || {
            let bids = web.get("depth?symbol=BTCUSD")["bids"].take();
            assert!(bids == json!([]) || bids[0][1] == "30.00000000", "half a command: {bids}");
            bids == json!([])
        });
    });
    let after = peak_rss_mib(web.pid());
    println!("peak RSS: {before} MiB before the uncross, {after} MiB after");
    assert!(after < before + 30, "{before} MiB, then {after} MiB");
    assert_eq!(web.get("ticker/24hr?symbol=BTCUSD")["count"], 30_000);
}

#[test]
fn the_records_have_a_list_that_has_waited_for_a_mass_cancel() {
    let recorded = Recorded::beside(venue(URING), None);
    let mut member = recorded.venue.log_on("CLIENT1");
    rest_orders(&mut member, 1, 1500);
    let leg = "55=BTC-USD|54=2|60=NOW|38=1";
    let legs = format!("11=a|67=1|{leg}|40=2|44=70000|11=b|67=2|{leg}|40=3|99=50000|");
    let cancel = member.message("q", "11=all|530=7|60=NOW|");
    let list = member.message("E", &format!("66=exit|394=3|1385=1|68=2|73=2|{legs}"));
    member.send_bytes(&[cancel, list].concat());
    member.expect_skipping("35=8 11=b 150=0");
    let mut database = History::at(recorded.database.clone());
    let which = "WHERE list_id = 'exit' AND list_type = 'OneCancelsOther' \
                 AND list_order_id = (SELECT order_id FROM orders WHERE cl_ord_id = 'a')";
    wait_until("both orders are in the list", || database.rows(&ORDERS, which).unwrap().len() == 2);
}
