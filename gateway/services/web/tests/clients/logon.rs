//! What a signature on the WebSocket API permits, and what it does not.

use crate::socket::{
    ED25519_KEY, authenticated, call, connect, create_ed25519_key, logged_on, next, sign,
};
use crate::web::{Web, venue};
use serde_json::{Value, json};
use testkit::rig::MIO;

fn order() -> Value {
    json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1, "price": 9,
           "recvWindow": 60_000})
}

#[test]
fn the_hmac_signature_of_a_subscription_never_permits_a_change() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let (mut socket, subscription) = (connect(&web, "ws-api/v3"), sign("CLIENT1", json!({})));
    assert_eq!(call(&mut socket, "session.logon", &subscription)["status"], 200);
    // A signed order is still accepted, and gives the other requests something to change.
    let placed = call(&mut socket, "order.place", &sign("CLIENT1", order()));
    assert_eq!(placed["status"], 200, "{placed}");
    // A second logon relies on the first one, and permits no more.
    assert_eq!(call(&mut socket, "session.logon", &json!({}))["status"], 200);
    let changes = web::rest::endpoints::ENDPOINTS.iter().filter(|it| it.method != "GET");
    for method in changes.map(|it| it.request).filter(|name| !name.is_empty()) {
        let error = call(&mut socket, method, &order())["error"].take();
        assert!(error["code"] == -2015 && error.to_string().contains("HMAC"), "{method}: {error}");
    }
    let open = call(&mut socket, "openOrders.status", &json!({}))["result"].take();
    assert_eq!((&open[0]["orderId"], &open[1]), (&placed["result"]["orderId"], &Value::Null));

    // As nautilus_trader uses it.
    assert_eq!(call(&mut socket, "userDataStream.subscribe", &json!({}))["status"], 200);
    assert_eq!(web.request("DELETE", "CLIENT1", "openOrders", "symbol=BTCUSD").0, 200);
    assert_eq!(next(&mut socket).unwrap()["event"]["X"], "CANCELED");
}

#[test]
fn a_logon_permits_trading_with_an_ed25519_key_or_by_the_operators_choice() {
    let venue = venue(MIO);
    let web = Web::start_with(&venue, "WEB1", &["--hmac-logon-trades"]);
    for mut socket in [logged_on(&venue, &web), authenticated(&web, "CLIENT2", "session.logon")] {
        assert_eq!(call(&mut socket, "order.place", &order())["status"], 200);
    }
}

#[test]
fn the_signature_of_a_request_with_other_parameters_is_no_logon_and_no_subscription() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    create_ed25519_key(&venue, &web, "session=CLIENT1");
    let mut socket = connect(&web, "ws-api/v3");
    for key in ["CLIENT1", ED25519_KEY] {
        let query = sign(key, json!({"returnRateLimits": "false", "symbol": "BTCUSD"}));
        assert_eq!(call(&mut socket, "myTrades", &query)["status"], 200);
        // The same signed bytes, with the symbol inside a parameter that every method takes.
        let mut folded = query.clone();
        folded.as_object_mut().unwrap().remove("symbol");
        folded["returnRateLimits"] = "false&symbol=BTCUSD".into();
        for method in
            ["session.logon", "userDataStream.subscribe.signature", "userDataStream.subscribe"]
        {
            assert_eq!(call(&mut socket, method, &query)["error"]["code"], -1104, "{method}");
            assert_eq!(call(&mut socket, method, &folded)["error"]["code"], -1100, "{method}");
        }
        assert_eq!(call(&mut socket, "account.status", &folded)["error"]["code"], -1100);
    }
    let status = call(&mut socket, "session.status", &json!({}))["result"].take();
    assert_eq!((&status["apiKey"], &status["userDataStream"]), (&Value::Null, &json!(false)));
}
