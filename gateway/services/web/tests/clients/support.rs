//! Support follows an order or an account through the admin API, from the records.

use crate::admin_rig::{Admin, create_admin_key};
use crate::recorded::Recorded;
use crate::web::Web;
use crate::workload::rows;
use serde_json::{Value, json};
use testkit::rig::MIO;

/// These fields of each item, with a space between them.
fn columns(page: &Value, names: &[&str]) -> Vec<String> {
    let cells = |item: &Value| {
        Vec::from_iter(names.iter().map(|name| item[name].as_str().unwrap_or("-"))).join(" ")
    };
    rows(&page["items"]).iter().map(cells).collect()
}

/// Follows `next` through pages of one item.
fn paged(admin: &Admin, path: &str) -> Value {
    let (mut page, mut items) = (admin.data(&format!("{path}?limit=1")), Vec::new());
    loop {
        items.extend_from_slice(rows(&page["items"]));
        let Some(after) = page["next"].as_str() else { return json!({"items": items}) };
        page = admin.data(&format!("{path}?limit=1&after={after}"));
    }
}

pub(crate) fn follow_an_order(postgres: Option<&str>) {
    let recorded = Recorded::start(MIO, postgres);
    let venue = &recorded.venue;
    create_admin_key(venue);
    let mut web = Web::start_with(venue, "WEB1", &["--records", &recorded.database]);
    let limit = |key, terms: &str| {
        web.request(
            "POST",
            key,
            "order",
            &format!("symbol=BTCUSD&type=LIMIT&timeInForce=GTC&price=100&{terms}"),
        )
        .1
    };
    let web_id =
        limit("CLIENT1", "side=BUY&quantity=3&newClientOrderId=mine")["orderId"].to_string();
    let trades = ["1", "0.5"].map(|qty| {
        limit("CLIENT2", &format!("side=SELL&quantity={qty}"))["fills"][0]["tradeId"].to_string()
    });
    let open = Admin::of(&web).data(&format!("state/orders?search={web_id}"));
    assert_eq!(open["rows"][0]["webOrderId"].to_string(), web_id);
    web.request(
        "DELETE",
        "CLIENT1",
        "order",
        "symbol=BTCUSD&origClientOrderId=mine&newClientOrderId=its-cancel",
    );
    let uncovered = "symbol=BTCUSD&type=LIMIT_MAKER&side=BUY&price=400000&quantity=1000";
    web.request("POST", "CLIENT1", "order", &format!("{uncovered}&newClientOrderId=no-funds"));
    for arguments in [
        "ledger transfer 2 USD from=1/CLIENT1 to=2/CLIENT2 reference=t",
        "ledger hold 7 USD from=1/CLIENT1 reference=h",
        "ledger withdrawal 5 USD from=1/CLIENT1 hold=h reference=w",
        &format!("bust {}", trades[1]),
    ] {
        venue.operate_ok(arguments);
    }
    web.kill_9();
    recorded.age(|| {});
    web.launch();
    recorded.catch_up_with(&web);

    let admin = Admin::of(&web);
    let id = open["rows"][0]["orderId"].to_string();
    let timeline = admin.data(&format!("orders/{id}"));
    let events = [
        "new mine - 0",
        "trade mine 1 1",
        "trade mine 0.5 1.5",
        "cancelled its-cancel - 1.5",
        "bust mine 0.5 1",
    ];
    let fields = ["what", "cl_ord_id", "last_quantity", "filled"];
    assert_eq!(columns(&timeline, &fields), events);
    assert_eq!(columns(&paged(&admin, &format!("orders/{id}")), &fields), events);
    let exec_id = timeline["items"][3]["exec_id"].as_str().unwrap();
    for (text, kind) in [
        (&*id, "order_id"),
        (&web_id, "web_order_id"),
        ("mine", "cl_ord_id"),
        ("its-cancel", "cl_ord_id"),
        (&trades[0], "trade_id"),
        (exec_id, "exec_id"),
    ] {
        let found = admin.data(&format!("orders?search={text}&filter=1/CLIENT1"));
        assert_eq!(
            columns(&found, &["order_id", "web_order_id", "matched", "account"]),
            [format!("{id} {web_id} {kind} 1/CLIENT1")]
        );
    }
    assert_eq!(admin.data(&format!("orders?search={}&limit=1", trades[0]))["more"], true);
    assert_eq!(admin.data("orders?search=%27%20OR%201=1--%5C%00")["items"], json!([]));

    check_account(&admin, &web_id, &trades);
    check_rejections_and_older_trades(&admin, &web, &recorded);
}

fn check_account(admin: &Admin, web_id: &str, trades: &[String; 2]) {
    let own = paged(admin, "account-trades/1/CLIENT1");
    assert_eq!(
        columns(&own, &["quantity", "cl_ord_id", "web_order_id"]),
        ["0.5", "1"].map(|it| format!("{it} mine {web_id}"))
    );
    assert_eq!([0, 1].map(|at| own["items"][at]["is_busted"].clone()), [true, false]);
    let movements = columns(
        &paged(admin, "account-movements/1/CLIENT1"),
        &["kind", "amount", "reference", "hold", "counterparty"],
    );
    assert_eq!(
        movements[..3],
        ["withdrawal -5 w h -", "hold 7 h - -", "transfer -2 t - 2/CLIENT2"]
    );
    assert!(
        movements.len() == 6 && movements[3..].iter().all(|it| it.starts_with("deposit")),
        "{movements:?}"
    );
    assert_eq!(admin.data(&format!("trades/{}", trades[0]))["seller"], "2/CLIENT2");
    admin.check(&format!(
        "GET trades/{} -> 404 NotFound
         GET orders/77 -> 404 NotFound
         GET orders -> 400 Malformed
         GET account-trades/1/NOBODY -> 404 NotFound
         GET account-movements/1/CLIENT1?after=x -> 400 Malformed",
        trades[1]
    ));
}

fn check_rejections_and_older_trades(admin: &Admin, web: &Web, recorded: &Recorded) {
    let rejected = admin.data("rejected-orders?search=no-funds");
    let fields = ["account", "symbol", "quantity", "reason"];
    assert_eq!(columns(&rejected, &fields), ["1/CLIENT1 BTC-USD 1000 InsufficientBalance"]);
    assert_eq!(admin.data("rejected-orders?search=no-funds&filter=2/CLIENT2")["items"], json!([]));

    for (key, side) in [("CLIENT3", "BUY"), ("CLIENT4", "SELL")] {
        let terms = format!("symbol=BTCUSD&type=LIMIT&timeInForce=GTC&price=101&side={side}");
        web.request("POST", key, "order", &format!("{terms}&quantity=2"));
    }
    recorded.catch_up_with(web);
    let trades = columns(&paged(admin, "trades"), &["price", "quantity", "buyer"]);
    assert_eq!(trades, ["101.00000000 2.00000000 3/CLIENT3", "100.00000000 1.00000000 1/CLIENT1"]);
    for name in ["BTCUSD", "btc-usd"] {
        assert_eq!(admin.data(&format!("trades?filter={name}"))["items"][0]["buyer"], "3/CLIENT3");
    }
}

#[test]
fn every_id_finds_an_order_and_its_timeline_after_a_restart() {
    follow_an_order(None);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn the_same_works_with_postgresql() {
    let Some(server) = crate::servers::postgres() else { return };
    follow_an_order(Some(&format!("postgres://postgres@127.0.0.1:{}/postgres", server.port)));
}
