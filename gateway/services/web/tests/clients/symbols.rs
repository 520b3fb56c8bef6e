//! Instruments whose symbols differ only in punctuation are never confused.

use crate::socket::{next, subscribe};
use crate::web::{Web, venue};
use serde_json::{Value, json};
use testkit::rig::MIO;
use testkit::{Venue, wait_until};

/// Lists an instrument while the venue runs.
fn list(venue: &Venue, web: &Web, symbol: &str) {
    let before = names(web).len();
    let steps = "tick = \"0.01\"\nlot = \"1\"\nquantity_max = \"1000\"";
    let instrument = format!("[[instrument]]\nsymbol = \"{symbol}\"\n{steps}");
    venue.config().merge(&instrument).write(&venue.config_file());
    venue.operate_ok("add-instruments");
    wait_until("the instrument is published", || names(web).len() > before);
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
    for symbol in ["MET$A", "META", "GLD", "GL$D"] {
        list(&venue, &web, symbol);
    }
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
fn a_renamed_instrument_keeps_its_orders_and_disconnects_its_subscribers() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    list(&venue, &web, "MET$A");
    buy(&web, "META", 25);
    let mut affected = subscribe(&web, "meta@trade");
    let mut unaffected = subscribe(&web, "acme@bookTicker");

    list(&venue, &web, "META");
    assert_eq!(next(&mut affected), None);
    buy(&web, "ACME", 100);
    assert_eq!(next(&mut unaffected).unwrap()["s"], "ACME");
    assert_eq!(web.get("depth?symbol=META")["bids"], json!([]));
    let (_, cancelled) = web.request("DELETE", "CLIENT1", "openOrders", "symbol=MET_24A");
    assert_eq!(cancelled[0]["symbol"], "MET_24A", "{cancelled}");
}
