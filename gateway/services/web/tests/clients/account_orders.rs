//! An API key sees and cancels the orders of its account, whichever session has entered them.

use crate::admin_rig::SECRETS_KEY;
use crate::recorded::Recorded;
use crate::socket::{next, user_stream};
use crate::web::{Web, order, setup};
use crate::workload::rows;
use serde_json::Value;
use testkit::rig::MIO;
use testkit::wait_until;

/// A customer's key and a session's key on the account of the session DESK.
const KEYS: [&str; 2] = ["A-KEY-OF-THE-ACCOUNT", "A-KEY-OF-A-SESSION"];

fn names(web: &Web, key: &str, path: &str) -> Vec<String> {
    let (status, body) = web.request("GET", key, path, "symbol=BTCUSD");
    assert_eq!(status, 200, "{key} {path}: {body}");
    let name = |order: &Value| {
        format!(
            "{} {}",
            order["clientOrderId"].as_str().unwrap(),
            order["status"].as_str().unwrap()
        )
    };
    rows(&body).iter().map(name).collect()
}

#[test]
fn keys_see_and_cancel_the_fix_orders_of_their_account_also_after_a_restart() {
    let setup = setup(MIO).set("host.snapshot_commands", 500).set("host.segment_kib", 256);
    let recorded = Recorded::beside(setup.set("host.secrets_key", SECRETS_KEY).start(), None);
    let venue = &recorded.venue;
    let operate = |command_line: &str| drop(venue.operate_ok(command_line));
    operate("create firm 40");
    operate("create account 40/MAIN");
    operate("ledger deposit 90000 USD to=40/MAIN reference=a");
    operate("create session DESK firm=40 account=MAIN password=text:desk");
    operate("create session OTHER firm=40 account=MAIN password=text:other");
    let mut subscriptions = venue.log_on("DESK");
    order(&mut subscriptions, "early", 1, "1", "100");
    operate("create api-key A-KEY-OF-THE-ACCOUNT account=40/MAIN secret=text:a-key-of-the-account");
    operate("create api-key A-KEY-OF-A-SESSION session=OTHER secret=text:a-key-of-a-session");
    let mut web = Web::start_with(
        venue,
        "WEB1",
        &["--records", &recorded.database, "--secrets-key", SECRETS_KEY],
    );
    let mut streams = KEYS.map(|key| user_stream(&web, key));

    order(&mut subscriptions, "traded", 1, "1", "200");
    order(&mut venue.log_on("CLIENT2"), "sell", 2, "0.4", "200");
    for stream in &mut streams {
        let events =
            std::iter::from_fn(|| next(stream)).filter(|it| it["event"]["e"] == "executionReport");
        assert_eq!(
            Vec::from_iter(events.take(2).map(|it| it["event"]["x"].clone())),
            ["NEW", "TRADE"]
        );
    }
    // The session's own order keeps its name.
    let own = "symbol=BTCUSD&side=BUY&type=LIMIT_MAKER&quantity=1&price=9&newClientOrderId=twin";
    let own = web.request("POST", KEYS[1], "order", own).1["orderId"].take();
    order(&mut subscriptions, "twin", 1, "1", "8");
    wait_until("both are known", || names(&web, KEYS[1], "openOrders").len() == 4);
    let by_name =
        |web: &Web| web.request("GET", KEYS[1], "order", "symbol=BTCUSD&origClientOrderId=twin").1;
    assert_eq!(by_name(&web)["orderId"], own);

    for (key, name) in KEYS.iter().zip(["early", "traded"]) {
        let (_, canceled) =
            web.request("DELETE", key, "order", &format!("symbol=BTCUSD&origClientOrderId={name}"));
        assert_eq!(canceled["status"], "CANCELED", "{canceled}");
        subscriptions.expect_skipping(&format!("35=8 150=4 41={name}"));
    }
    let all = ["early CANCELED", "traded CANCELED", "twin NEW", "twin NEW"];
    for is_restarted in [false, true] {
        if is_restarted {
            web.kill_9();
            recorded.age(|| {});
            web.launch();
        }
        recorded.catch_up_with(&web);
        for key in KEYS {
            assert_eq!(names(&web, key, "allOrders"), all, "{key}");
            assert_eq!(
                rows(&web.request("GET", key, "myTrades", "symbol=BTCUSD").1).len(),
                1,
                "{key}"
            );
        }
        assert_eq!(names(&web, "CLIENT1", "allOrders"), [""; 0]);
        assert_eq!(by_name(&web)["orderId"], own);
    }
    let (_, canceled) = web.request("DELETE", KEYS[0], "openOrders", "symbol=BTCUSD");
    assert_eq!(rows(&canceled).len(), 2, "{canceled}");
    assert_eq!(names(&web, KEYS[1], "openOrders"), [""; 0]);
}
