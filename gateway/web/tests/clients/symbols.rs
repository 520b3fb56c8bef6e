//! Instruments whose symbols differ only in punctuation are never confused.

use crate::web::{Web, venue};
use serde_json::{Value, json};
use std::net::TcpStream;
use std::process::Command;
use std::time::Instant;
use testkit::{PATIENCE, Venue, wait_until};
use tungstenite::{Message, WebSocket};

/// Lists an instrument while the venue runs.
fn list(venue: &Venue, web: &Web, symbol: &str) {
    let before = names(web).len();
    let steps = "tick = \"0.01\"\nlot = \"1\"\nquantity_max = \"1000\"";
    venue.reconfigure(|file| format!("{file}\n[[instrument]]\nsymbol = \"{symbol}\"\n{steps}\n"));
    let mut operate = Command::new(testkit::program());
    operate.args(["operate", "--data"]).arg(venue.data()).arg("add-instruments");
    let output = operate.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    wait_until("the instrument is published", || names(web).len() > before);
}

fn names(web: &Web) -> Vec<Value> {
    let prices = web.get("ticker/price");
    prices.as_array().unwrap().iter().map(|price| price["symbol"].clone()).collect()
}

fn buy(web: &Web, name: &str, price: u32) {
    let order =
        format!("symbol={name}&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price={price}");
    let (status, response) = web.ask("POST", "CLIENT1", "order", &order);
    assert_eq!((status, &response["symbol"]), (200, &json!(name)), "{response}");
}

/// Returns when the subscription is in effect.
pub(crate) fn subscribe(web: &Web, stream: &str) -> WebSocket<TcpStream> {
    let connection = TcpStream::connect(&web.address).unwrap();
    let url = format!("ws://{}/ws/{stream}", web.address);
    let (mut socket, _) = tungstenite::client(url, connection).unwrap();
    socket.send(r#"{"method":"LIST_SUBSCRIPTIONS","id":1}"#.into()).unwrap();
    assert_eq!(next(&mut socket).unwrap()["result"], json!([stream]));
    socket
}

/// The next message; `None`: the connection was closed.
pub(crate) fn next(socket: &mut WebSocket<TcpStream>) -> Option<Value> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        assert!(Instant::now() < deadline, "nothing but pings");
        if let Message::Text(text) = socket.read().ok()? {
            return Some(serde_json::from_str(&text).unwrap());
        }
    }
}

#[test]
fn orders_streams_and_history_belong_to_the_named_instrument_in_any_listing_order() {
    let venue = venue();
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
            let (_, trades) = web.ask("GET", "CLIENT1", "myTrades", &format!("symbol={name}"));
            assert_eq!(trades[0]["price"], format!("{price}.00000000"), "{trades}");
        }
    }
}

#[test]
fn a_renamed_instrument_keeps_its_orders_and_disconnects_its_subscribers() {
    let venue = venue();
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
    let (_, cancelled) = web.ask("DELETE", "CLIENT1", "openOrders", "symbol=MET_24A");
    assert_eq!(cancelled[0]["symbol"], "MET_24A", "{cancelled}");
}
