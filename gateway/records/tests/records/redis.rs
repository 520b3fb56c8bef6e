//! A server of Redis.

use crate::recorder::{Members, Recorder, venue};
use crate::servers::redis;
use ::redis::{Client, Connection, cmd};
use serde_json::{Value, json};
use testkit::wait_until;

fn get(connection: &mut Connection, key: &str) -> Value {
    let text: Option<String> = cmd("GET").arg(key).query(connection).unwrap();
    text.map_or(Value::Null, |text| serde_json::from_str(&text).unwrap())
}

#[test]
#[ignore = "full tier: Redis"]
fn the_market_is_there_as_it_is() {
    let Some(mut server) = redis() else { return };
    let url = format!("redis://127.0.0.1:{}", server.port);
    let client = Client::open(url.as_str()).unwrap();
    let venue = venue();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("redis = \"{url}\""));
    recorder.start();
    members.trade("a");
    members.bid("b1", "59000");
    members.bid("b2", "59000");
    members.bid("b3", "58000.5");
    let mut connection = client.get_connection().unwrap();
    let ticker = "portcullis:ticker:BTC-USD";
    wait_until("the best bid is there", || {
        get(&mut connection, ticker)["bid"] == json!(["59000", "0.2"])
    });
    let book = get(&mut connection, "portcullis:book:BTC-USD");
    assert_eq!(book["bids"], json!([["59000", "0.2"], ["58000.5", "0.1"]]));
    assert_eq!(get(&mut connection, ticker)["last"], "60000.33");

    // The sums of the day go on, and subscribers hear of it.
    recorder.kill();
    server.kill_and_start();
    let mut subscriber = client.get_connection().unwrap();
    let mut messages = subscriber.as_pubsub();
    messages.subscribe(ticker).unwrap();
    recorder.start();
    members.trade("c");
    let message = wait_for_trades(&mut messages, 2);
    assert_eq!(message["day"]["volume"], "0.2");
    let mut connection = client.get_connection().unwrap();
    assert_eq!(get(&mut connection, ticker), message);
}

fn wait_for_trades(messages: &mut ::redis::PubSub<'_>, wanted: i64) -> Value {
    loop {
        let text: String = messages.get_message().unwrap().get_payload().unwrap();
        let message: Value = serde_json::from_str(&text).unwrap();
        if message["day"]["trades"] == wanted {
            return message;
        }
    }
}
