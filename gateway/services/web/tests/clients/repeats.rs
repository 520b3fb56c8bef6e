//! One signed request has one effect, however often it is sent and to whichever instance.

use crate::recorded::Recorded;
use crate::request::{RECV_WINDOW_MS, Request, now_ms, signature, signed, signed_at};
use crate::trading::LIMIT;
use crate::web::{Web, venue};
use crate::workload::{UNLIMITED, catch_up, rows};
use serde_json::Value;
use sha2::{Digest, Sha256};
use testkit::rig::URING;

fn orders(web: &Web) -> Vec<Value> {
    catch_up(web);
    rows(&web.request("GET", "CLIENT1", "allOrders", "symbol=BTCUSD").1).to_vec()
}

#[test]
fn copies_of_a_request_get_one_response_and_have_one_effect() {
    let venue = venue(URING);
    let webs = ["WEB1", "WEB2"].map(|session| Web::start_with(&venue, session, &UNLIMITED));
    let (mut fix, mut sent) = (venue.log_on("CLIENT1"), Vec::new());
    // At the same time to both instances, by a client whose clock is ahead.
    let mut send = |method: &str, path: &str, terms: &str, orders_after: usize| {
        let request = signed_at(now_ms() + 900, method, "CLIENT1", path, terms);
        let responses = std::thread::scope(|scope| {
            let copies = [0, 1, 0, 1].map(|at| (&webs[at].address, &request));
            let copies = copies.map(|(to, request)| scope.spawn(|| request.send(to)));
            copies.map(|copy| copy.join().unwrap())
        });
        assert!(
            responses.iter().all(|it| it.0 == 200 && *it == responses[0]),
            "{path}: {responses:?}"
        );
        assert!(webs.iter().all(|web| orders(web).len() == orders_after), "{path}");
        sent.push((request, responses[0].clone()));
        responses[0].1.clone()
    };
    let buy = format!("{LIMIT}&side=BUY&quantity=2&price=100");
    let first = send("POST", "order", &buy, 1)["orderId"].take();
    send("POST", "order", &format!("{buy}&newClientOrderId=named"), 2);
    let oco = "symbol=BTCUSD&side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=200&belowType=STOP_LOSS&belowStopPrice=50";
    let list = send("POST", "orderList/oco", oco, 4)["orderListId"].take();
    send(
        "POST",
        "orderList/oco",
        &format!("{oco}&listClientOrderId=list&aboveClientOrderId=above"),
        6,
    );
    send("PUT", "order/amend/keepPriority", &format!("symbol=BTCUSD&orderId={first}&newQty=1"), 6);
    send(
        "POST",
        "order/cancelReplace",
        &format!("{buy}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrderId={first}"),
        7,
    );
    send("DELETE", "order", "symbol=BTCUSD&origClientOrderId=named", 7);
    send("DELETE", "orderList", &format!("symbol=BTCUSD&orderListId={list}"), 7);
    let all = send("DELETE", "openOrders", "symbol=BTCUSD", 7);
    let legs = rows(&all).iter().find_map(|entry| entry["orderReports"].as_array()).unwrap();
    assert!(legs.len() == 2 && legs.iter().all(|leg| leg["status"] == "CANCELED"), "{all}");
    send("POST", "order", &buy, 8);

    // Later, when the engine has forgotten their ClOrdIDs, and after a restart.
    for n in 0..4200 {
        fix.send("D", &format!("11=f{n}|55=ETH-USD|54=1|60=NOW|38=1|40=2|44=1|59=3|"));
        if n % 100 == 99 {
            fix.expect_skipping(&format!("35=8 11=f{n}"));
        }
    }
    let [mut web, _] = webs;
    web.kill_9();
    web.launch();
    let before = orders(&web);
    for (request, response) in sent {
        assert_eq!(request.send(&web.address), response, "{request:?}");
    }
    assert_eq!(orders(&web), before);
}

#[test]
fn a_copy_from_a_load_balancer_gets_no_4xx_that_an_earlier_copy_could_belie() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let send = |request: &Request, received_ms: u64| {
        let stamped = request.clone().header("X-Received-Ms", &received_ms.to_string());
        let (status, body) = stamped.send(&web.address);
        (status, body["code"].as_i64())
    };
    let buy = format!("{LIMIT}&side=BUY&quantity=1&price=100");
    // Its window has ended 5 s ago. A stamp in the future is never old.
    let signed_ms = now_ms() - RECV_WINDOW_MS - 5000;
    let expired = signed_at(signed_ms, "POST", "CLIENT1", "order", &buy);
    assert_eq!(send(&expired, signed_ms), (504, Some(-1007)));
    assert_eq!(send(&expired, now_ms() + 60_000), (400, Some(-1021)));
    let query = signed_at(signed_ms, "GET", "CLIENT1", "openOrders", "");
    assert_eq!(send(&query, signed_ms), (503, Some(-1001)));

    let cancel = signed("DELETE", "CLIENT1", "order", "symbol=BTCUSD&origClientOrderId=none");
    assert_eq!(send(&cancel, now_ms() + 60_000), (400, Some(-2011)));
    assert_eq!(send(&cancel, now_ms() - 3000), (504, Some(-1007)));
    assert_eq!(orders(&web).len(), 0);
    assert_eq!(send(&signed("POST", "CLIENT1", "order", &buy), now_ms() - 3000), (200, None));
}

#[test]
fn an_expired_copy_gets_the_first_response() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    // A busy machine may need a longer window.
    for window_ms in [500, 2000, 8000] {
        let signed_ms = now_ms();
        let query = format!(
            "{LIMIT}&side=BUY&quantity=1&price=100&recvWindow={window_ms}&timestamp={signed_ms}"
        );
        let target = format!("/api/v3/order?{query}&signature={}", signature("CLIENT1", &query));
        let request = Request::new("POST", &target).key("CLIENT1");
        let first = request.send(&web.address);
        if first.0 == 200 {
            testkit::wait_until("the end of the window", || now_ms() > signed_ms + window_ms);
            assert_eq!(request.send(&web.address), first);
            return;
        }
    }
    panic!("no order was in time");
}

#[test]
fn different_requests_are_not_taken_for_copies() {
    let venue = venue(URING);
    let web = Web::start(&venue);
    let (time, buy) = (now_ms(), format!("{LIMIT}&side=BUY&quantity=1&price=100"));
    let send = |time, path, terms: &str| {
        signed_at(time, "POST", "CLIENT1", path, terms).send(&web.address).1
    };
    let named = format!("{buy}&newClientOrderId=a");
    assert_eq!(send(time, "order", &named)["status"], "NEW");
    assert_eq!(send(time - 1, "order", &named)["msg"], "Duplicate order sent.");
    let replace = format!(
        "{buy}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrigClientOrderId=a&newClientOrderId"
    );
    assert_eq!(
        send(time, "order/cancelReplace", &format!("{replace}=b"))["newOrderResult"],
        "SUCCESS"
    );
    assert_eq!(send(time, "order/cancelReplace", &format!("{replace}=c"))["code"], -2022);
    assert_eq!(orders(&web).len(), 2);
}

#[test]
fn a_request_from_before_an_instances_snapshot_is_not_executed_again() {
    let recorded = Recorded::start(URING, None);
    let request =
        signed("POST", "CLIENT1", "order", &format!("{LIMIT}&side=BUY&quantity=1&price=100"));
    assert_eq!(request.send(&Web::start(&recorded.venue).address).0, 200);
    recorded.age(|| {});
    let web = Web::start(&recorded.venue);
    assert_eq!(request.send(&web.address).1["code"], -1007);
    catch_up(&web);
    assert_eq!(rows(&web.request("GET", "CLIENT1", "openOrders", "").1).len(), 1);
}

#[test]
fn a_request_that_the_gateway_has_rejected_stays_rejected() {
    let venue = venue(URING);
    let webs = ["WEB1", "WEB2"].map(|session| Web::start_as(&venue, session));
    let buy = format!("{LIMIT}&side=BUY&quantity=2&price=100");
    let replace = format!("{buy}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrigClientOrderId=a");
    let requests = [
        ("DELETE", "order", "symbol=BTCUSD&origClientOrderId=a"),
        ("DELETE", "openOrders", "symbol=BTCUSD"),
        ("DELETE", "orderList", "symbol=BTCUSD&listClientOrderId=list"),
        ("PUT", "order/amend/keepPriority", "symbol=BTCUSD&origClientOrderId=a&newQty=1"),
        ("POST", "order/cancelReplace", &replace),
    ]
    .map(|(method, path, terms)| signed(method, "CLIENT1", path, terms));
    let first = requests.each_ref().map(|request| request.send(&webs[0].address));
    assert!(first.iter().all(|(status, _)| *status == 400), "{first:?}");
    let oco = "symbol=BTCUSD&side=SELL&quantity=1&price=200&stopPrice=50&listClientOrderId=list";
    assert_eq!(webs[0].request("POST", "CLIENT1", "order/oco", oco).0, 200);
    assert_eq!(
        webs[0].request("POST", "CLIENT1", "order", &format!("{buy}&newClientOrderId=a")).0,
        200
    );
    for web in &webs {
        let before = orders(web);
        assert_eq!(requests.each_ref().map(|it| it.send(&web.address)), first);
        assert_eq!(orders(web), before);
    }
}

#[test]
fn only_one_of_two_concurrent_copies_of_a_cancel_all_is_sent() {
    let venue = venue(URING);
    let webs = ["WEB1", "WEB2"].map(|session| Web::start_as(&venue, session));
    let mut fix = venue.log_on("CLIENT1");
    webs[0].request("POST", "CLIENT1", "order", &format!("{LIMIT}&side=BUY&quantity=1&price=100"));
    catch_up(&webs[1]);
    let request = signed("DELETE", "CLIENT1", "openOrders", "symbol=BTCUSD");
    // While the venue is stopped, neither instance can learn of the other's copy.
    venue.pause();
    let copies = webs.each_ref().map(|web| {
        let copy = request.begin(&web.address);
        web.get("ping");
        copy
    });
    venue.signal("CONT");
    for copy in copies {
        let response = std::io::read_to_string(copy).unwrap();
        assert!(response.contains(r#""status":"CANCELED""#), "{response}");
    }
    webs.iter().for_each(|web| drop(catch_up(web)));
    // The session gets the cancel and one OrderMassCancelReport, and then this Heartbeat.
    fix.send("1", "112=end|");
    let messages = fix.collect_until("35=0 112=end");
    assert_eq!(messages.iter().filter(|message| message.kind() == "r").count(), 1);
}

#[test]
fn an_ordinary_session_cannot_mark_a_request_as_rejected() {
    let venue = venue(URING);
    let (web, time) = (Web::start(&venue), now_ms());
    let terms = format!("{LIMIT}&side=BUY&quantity=1&price=100");
    let mut hash = Sha256::new();
    for part in ["CLIENT1", "POST", "order", &format!("{terms}&recvWindow=60000&timestamp={time}")]
    {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let id = hex::encode(&hash.finalize()[16..]);
    let mut other = venue.log_on("CLIENT2");
    other.send("1", &format!("112=reject:0:{id}:{}|", time + 60_000));
    other.expect_skipping("35=0");
    catch_up(&web);
    let request = signed_at(time, "POST", "CLIENT1", "order", &terms);
    assert_eq!(request.send(&web.address).1["clientOrderId"], format!("web-{id}"));
}
