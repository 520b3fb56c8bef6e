//! Instruments whose symbols differ only in punctuation are never confused.

use crate::socket::{next, subscribe};
use crate::web::{Web, venue};
use serde_json::{Value, json};
use testkit::rig::MIO;
use testkit::{Venue, wait_until};

/// Lists instruments while the venue runs.
fn list(venue: &Venue, web: &Web, symbols: &[&str]) {
    let count = names(web).len() + symbols.len();
    for symbol in symbols {
        let steps = "tick = \"0.01\"\nlot = \"1\"\nquantity_max = \"1000\"";
        let instrument = format!("[[instrument]]\nsymbol = \"{symbol}\"\n{steps}");
        venue.config().merge(&instrument).write(&venue.config_file());
    }
    venue.operate_ok("add-instruments");
    wait_until("the instruments are published", || names(web).len() == count);
}

fn names(web: &Web) -> Vec<Value> {
    let prices = web.get("ticker/price");
    prices.as_array().unwrap().iter().map(|price| price["symbol"].clone()).collect()
}

fn buy(web: &Web, name: &str, price: u32) {
    let order =
        format!("symbol={name}&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price={price}");
    let (status, response) = web.request("POST", "CLIENT1", "order", &order);
    assert_eq!((status, &response["symbol"]), (200, &json!(name)), "{response}");
}

#[test]
fn orders_streams_and_history_belong_to_the_named_instrument_in_any_listing_order() {
    let venue = venue(MIO);
    let mut web = Web::start(&venue);
    list(&venue, &web, &["MET$A", "META", "GLD"]);
    list(&venue, &web, &["GL$D"]);
    let instruments = [
        ("MET$A", "MET_24A", 25),
        ("META", "META", 580),
        ("GLD", "GLD", 240),
        ("GL$D", "GL_24D", 17),
    ];
    let mut seller = venue.log_on("CLIENT2");
    for (symbol, name, price) in instruments {
        let mut trades = subscribe(&web, &format!("{}@trade", name.to_lowercase()));
        buy(&web, name, price);
        seller.send("D", &format!("11={price}|55={symbol}|54=2|60=NOW|38=1|40=2|44={price}|59=3|"));
        seller.expect("35=8 150=0");
        seller.expect("35=8 150=F");
        assert_eq!(next(&mut trades).unwrap()["s"], name);
    }

    let published = names(&web);
    web.kill_9();
    web.launch();
    for web in [web, Web::start_as(&venue, "WEB2")] {
        wait_until("it has the last trade", || web.get("trades?symbol=GL_24D")[0].is_object());
        assert_eq!(names(&web), published);
        for (_, name, price) in instruments {
            let (_, trades) = web.request("GET", "CLIENT1", "myTrades", &format!("symbol={name}"));
            assert_eq!(trades[0]["price"], format!("{price}.00000000"), "{trades}");
        }
    }
}

#[test]
fn no_edit_takes_the_name_of_a_listed_instrument() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let sizes = "tick=0.01 lot=1 quantity_max=1000";
    list(&venue, &web, &["MET$A"]);
    venue.operate_ok(&format!("create instrument PREF base=GL$D quote=USD {sizes}"));
    for (edit, name) in [
        (format!("create instrument META {sizes}"), "META"),
        (format!("--dry-run create instrument FUND base=GLD quote=USD {sizes}"), "GLDUSD"),
        ("set instrument ACME symbol=META".into(), "META"),
        ("set instrument ETH-USD base=GLD".into(), "GLDUSD"),
        ("set asset ETH name=GLD".into(), "GLDUSD"),
    ] {
        let response = venue.operate(&edit).to_string();
        assert!(response.contains(&format!("would take the name {name} ")), "{edit}: {response}");
    }
    buy(&web, "META", 25);
}

#[test]
fn a_closed_instrument_loses_its_name_and_its_subscribers() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    list(&venue, &web, &["MET$A"]);
    buy(&web, "META", 25);
    let mut affected = subscribe(&web, "meta@trade");
    let mut unaffected = subscribe(&web, "acme@bookTicker");

    venue.operate_ok("close instrument MET$A");
    venue.operate_ok("create instrument META tick=0.01 lot=1 quantity_max=1000");
    assert_eq!(next(&mut affected), None);
    buy(&web, "ACME", 100);
    assert_eq!(next(&mut unaffected).unwrap()["s"], "ACME");
    let (_, orders) = web.request("GET", "CLIENT1", "allOrders", "symbol=MET_24A");
    assert_eq!(orders[0]["symbol"], "MET_24A", "{orders}");
    assert_eq!(web.request("GET", "CLIENT1", "allOrders", "symbol=META").1, json!([]));
}

#[test]
fn a_position_is_not_counted_as_the_asset_with_its_name() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let free = |asset: &str| {
        let (_, account) = web.request("GET", "CLIENT1", "account", "");
        let balances = account["balances"].as_array().unwrap().iter();
        Vec::from_iter(balances.filter(|it| it["asset"] == asset).map(|it| it["free"].clone()))
    };
    let coins = free("BTC");
    list(&venue, &web, &["BTC"]);
    buy(&web, "BTC", 30);
    venue.log_on("CLIENT2").send("D", "11=a|55=BTC|54=2|60=NOW|38=1|40=2|44=30|");
    wait_until("the position is shown", || free("BTC position") == ["1.00000000"]);
    assert_eq!(free("BTC"), coins);
    assert_eq!(web.get("exchangeInfo?symbol=BTC")["symbols"][0]["baseAsset"], "BTC position");
}
