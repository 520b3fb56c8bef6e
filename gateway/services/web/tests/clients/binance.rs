//! Details of Binance's specification, and the stream that it lacks.

use crate::socket::{connect, next, subscribe, user_stream};
use crate::web::{Web, venue};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use testkit::rig::MIO;

/// The parameters of an order of a list. Source: Binance Spot API, "Order lists".
fn leg(prefix: &str, more: &str) -> String {
    let names =
        "Type ClientOrderId Price IcebergQty TimeInForce StrategyId StrategyType".split(' ');
    names.chain(more.split_whitespace()).map(|name| format!("{prefix}{name} ")).collect()
}

#[test]
fn orders_take_every_parameter_of_the_specification_except_pegs() {
    let web = Web::start(&venue(MIO));
    let document: Value = serde_json::from_str(&web.text("/openapi.json")).unwrap();
    let order = "side type timeInForce quantity quoteOrderQty price newClientOrderId strategyId strategyType \
        stopPrice trailingDelta icebergQty";
    let cancel = "cancelReplaceMode cancelNewClientOrderId cancelOrigClientOrderId cancelOrderId \
        cancelRestrictions orderRateLimitExceededMode";
    let target_and_stop = "side quantity price trailingDelta stopPrice stopLimitPrice stopLimitTimeInForce \
        limitClientOrderId limitStrategyId limitStrategyType limitIcebergQty \
        stopClientOrderId stopStrategyId stopStrategyType stopIcebergQty";
    let (list, stop) = ("listClientOrderId", "StopPrice TrailingDelta");
    let entry = leg("working", "Side Quantity") + "pendingSide pendingQuantity";
    for (path, names) in [
        ("order", order.to_owned()),
        ("order/cancelReplace", format!("{order} {cancel}")),
        ("order/oco", format!("{list} {target_and_stop}")),
        (
            "orderList/oco",
            format!("{list} side quantity {}{}", leg("above", stop), leg("below", stop)),
        ),
        ("orderList/oto", format!("{list} {entry} {}", leg("pending", stop))),
        (
            "orderList/otoco",
            format!("{list} {entry} {}{}", leg("pendingAbove", stop), leg("pendingBelow", stop)),
        ),
    ] {
        let offered =
            document["paths"][format!("/api/v3/{path}")]["post"]["parameters"].as_array().unwrap();
        let offered = BTreeSet::from_iter(offered.iter().flat_map(|it| it["name"].as_str()));
        let common =
            ["symbol", "newOrderRespType", "selfTradePreventionMode", "recvWindow", "timestamp"];
        let missing = Vec::from_iter(
            names.split_whitespace().chain(common).filter(|name| !offered.contains(name)),
        );
        assert_eq!(missing, [""; 0], "{path}");
    }
}

#[test]
fn an_expired_order_has_its_reason() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let mut stream = user_stream(&web, "CLIENT1");
    for (time_in_force, reason) in
        [("IOC", "UNFILLED_IOC_QUANTITY_EXPIRED"), ("FOK", "UNFILLED_FOK_ORDER_EXPIRED")]
    {
        let terms = format!(
            "symbol=BTCUSD&side=BUY&type=LIMIT&quantity=1&price=9&timeInForce={time_in_force}"
        );
        assert_eq!(web.request("POST", "CLIENT1", "order", &terms).1["expiryReason"], reason);
        let expired =
            std::iter::from_fn(|| next(&mut stream)).find(|it| it["event"]["X"] == "EXPIRED");
        assert_eq!(expired.unwrap()["event"]["eR"], reason);
    }
    let resting = web
        .request(
            "POST",
            "CLIENT1",
            "order",
            "symbol=BTCUSD&side=BUY&type=LIMIT_MAKER&quantity=1&price=9",
        )
        .1;
    assert_eq!((&resting["status"], resting.get("expiryReason")), (&json!("NEW"), None));
}

#[test]
fn changes_of_instruments_and_a_shutdown_are_announced() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let mut sockets = [
        subscribe(&web, "!instruments"),
        connect(&web, "stream?streams=!instruments"),
        connect(&web, "ws-api/v3"),
    ];
    venue.operate_ok("deposit 1 USD 1/CLIENT1");
    venue.operate_ok("phase BTC-USD halted");
    let status = next(&mut sockets[0]).unwrap();
    assert_eq!(
        ["e", "s", "status"].map(|name| &status[name]),
        ["instrumentStatus", "BTCUSD", "HALT"]
    );
    assert_eq!(next(&mut sockets[1]).unwrap(), json!({"stream": "!instruments", "data": status}));
    venue.operate_ok("set instrument ACME quantity_max=7");
    assert_eq!(next(&mut sockets[0]).unwrap()["e"], "instrumentsChanged");
    web.signal("TERM");
    for (socket, pointer) in sockets.iter_mut().zip(["/e", "/data/e", "/event/e"]) {
        let last = std::iter::from_fn(|| next(socket)).last().unwrap();
        assert_eq!(last.pointer(pointer).unwrap(), "serverShutdown", "{last}");
    }
}
