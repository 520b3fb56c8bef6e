//! One key uses up the venue's rate limit for the session that carries the requests of all keys.

use crate::socket::{Socket, connect, next, send, sign};
use crate::web::{Web, setup};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use testkit::rig::MIO;
use testkit::{Venue, wait_until};

const RATE: u32 = 30;
const ORDER: &str = "symbol=BTCUSD&side=BUY&type=LIMIT_MAKER&quantity=2&price=9";
/// Keeps the quiet key far below its share.
const PAUSE: Duration = Duration::from_millis(600);

/// The two rates have the ratio that the manual advises.
fn start() -> (Venue, Web) {
    let venue = setup(MIO).set("fix.rate_soft", RATE).set("fix.rate_hard", 2 * RATE).start();
    let web = Web::start(&venue);
    (venue, web)
}

fn replace(web: &Web, key: &str, order_id: &Value) -> (u16, Value) {
    let terms = format!("{ORDER}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrderId={order_id}");
    web.request("POST", key, "order/cancelReplace", &terms)
}

/// Sends three orders without waiting, and checks that they are accepted.
fn place_together(socket: &mut Socket, round: u32) {
    for id in 0..3 {
        let name = format!("together-{round}-{id}");
        let terms = json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1,
                           "price": 8, "newClientOrderId": name});
        send(socket, &json!({"id": id, "method": "order.place", "params": sign("CLIENT1", terms)}));
    }
    let responses = Vec::from_iter((0..3).map(|_| next(socket).unwrap()));
    assert!(responses.iter().all(|it| it["status"] == 200), "{responses:?}");
}

#[test]
fn the_key_that_sends_the_most_gives_way() {
    let (venue, web) = start();
    let mut member = venue.log_on("CLIENT1");
    let is_limited = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let quiet = scope.spawn(|| {
            wait_until("the bot is at the limit", || is_limited.load(Ordering::Relaxed));
            let mut socket = connect(&web, "ws-api/v3");
            for round in 0..3 {
                let (status, order) = web.request("POST", "CLIENT1", "order", ORDER);
                assert_eq!(status, 200, "{order}");
                let smaller = format!("symbol=BTCUSD&newQty=1&orderId={}", order["orderId"]);
                let (status, body) =
                    web.request("PUT", "CLIENT1", "order/amend/keepPriority", &smaller);
                assert_eq!(status, 200, "{body}");
                std::thread::sleep(PAUSE);
                let (status, body) = replace(&web, "CLIENT1", &order["orderId"]);
                assert_eq!(status, 200, "{body}");
                std::thread::sleep(PAUSE);
                place_together(&mut socket, round);
                std::thread::sleep(PAUSE);
            }
        });
        for number in (0..).take_while(|_| !quiet.is_finished()) {
            let terms = format!("{ORDER}&newClientOrderId=bot{number}");
            let (status, body) = web.request("POST", "CLIENT2", "order", &terms);
            if status != 200 {
                assert_eq!((status, &body["code"]), (429, &json!(-1015)), "{body}");
                is_limited.store(true, Ordering::Relaxed);
            }
        }
    });

    assert!(!web.log().contains("slow down"));
    // The orders of one connection have reached the venue in their order.
    for name in (0..3).flat_map(|round| (0..3).map(move |id| format!("together-{round}-{id}"))) {
        member.expect_skipping(&format!("35=8 150=0 11={name}"));
    }
}

#[test]
fn a_cancel_replace_at_the_limit_is_executed_or_rejected_whole() {
    let (_venue, web) = start();
    let orders = (0..4).map(|at| format!("{ORDER}&newClientOrderId=first{at}"));
    let orders = Vec::from_iter(orders.map(|it| web.request("POST", "CLIENT1", "order", &it).1));
    let rejected = AtomicU32::new(0);
    let keep_replacing = |order: &Value| {
        let mut order_id = order["orderId"].clone();
        wait_until("many requests are rejected", || {
            let (status, body) = replace(&web, "CLIENT1", &order_id);
            if status == 200 {
                order_id = body["newOrderResponse"]["orderId"].clone();
            } else {
                assert_eq!((status, &body["code"]), (429, &json!(-1015)), "{body}");
                rejected.fetch_add(1, Ordering::Relaxed);
            }
            rejected.load(Ordering::Relaxed) >= 100
        });
        order_id.as_u64().unwrap()
    };
    let last = std::thread::scope(|scope| {
        let bots = Vec::from_iter(orders.iter().map(|it| scope.spawn(|| keep_replacing(it))));
        BTreeSet::from_iter(bots.into_iter().map(|bot| bot.join().unwrap()))
    });
    let open = web.request("GET", "CLIENT1", "openOrders", "symbol=BTCUSD").1;
    let open = open.as_array().unwrap().iter().map(|it| it["orderId"].as_u64().unwrap());
    assert_eq!(BTreeSet::from_iter(open), last);
}
