//! Mistakes in options, files and subscriptions are reported with their cause.

use crate::recorded::Recorded;
use crate::socket::{call, subscribe, try_connect};
use crate::web::{Web, accounts, accounts_file, venue};
use serde_json::json;
use std::process::Command;
use testkit::rig::{LOG_KEY, MIO};
use testkit::wait_until;

#[test]
fn an_address_that_can_never_work_stops_the_start() {
    for (option, problem) in [
        ("--from=127.0.0.1", "with its port"),
        ("--records=mysql://ann:hidden@127.0.0.1/a", "--records: write postgres://"),
        ("--records=postgres://ann:hidden@127.0.0.1:x/a", "--records: "),
        ("--records=env:NO_SUCH_VARIABLE", "--records: nothing is at env:NO_SUCH_VARIABLE"),
    ] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_portcullis-web"));
        let output = command.args(["--listen=127.0.0.1:0", "--key", LOG_KEY, option]).output();
        let output = output.unwrap();
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && text.contains(problem), "{option}: {text}");
        assert!(!text.contains("hidden"), "{text}");
    }
}

#[test]
fn the_log_explains_wrong_settings() {
    let venue = venue(MIO);
    let (_other, mut web) = (Web::start_as(&venue, "WEB2"), Web::start(&venue));
    let (file, missing) = (accounts_file(&venue, "WEB1"), venue.directory().join("no.db"));
    let right = accounts(&venue, "WEB1");
    let typo = "\n[[key]]\nkey = \"K1\"\nsession = \"NOBODY\"\nsecret = \"text:k1\"\n";
    right.clone().merge(typo).write(&file);
    web.restart_with(&["--records", missing.to_str().unwrap()]);
    for text in ["API key K1 cannot be used", "--records: the records cannot be read"] {
        wait_until(text, || web.log().contains(text));
    }
    for (wrong, hint) in [
        (right.set("venue.password", "text:wrong"), "check venue.password"),
        (accounts(&venue, "WEB2"), "the session is in use"),
    ] {
        web.kill_9();
        wrong.write(&file);
        web.spawn();
        wait_until(hint, || web.log().contains(hint));
        wait_until("/ready says why", || web.text("/ready").contains("is not logged on"));
    }
}

#[test]
fn an_unknown_stream_is_rejected() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let paths = ["ws/btcusd@trades", "stream?streams=btcusd@trade/btcusd@kline_2m", "ws/0"];
    assert_eq!(paths.map(|path| try_connect(&web, path).err()), [Some(400), Some(400), None]);
    let mut socket = subscribe(&web, "btcusd@trade");
    let mut request = |method: &str, params: &[&str]| call(&mut socket, method, &json!(params));
    let error = request("SUBSCRIBE", &["ethusd@trade", "btcusd@kline_2m"])["error"].take();
    assert_eq!(error["msg"], "Invalid request: unknown stream btcusd@kline_2m");
    assert_eq!(request("LIST_SUBSCRIPTIONS", &[])["result"], json!(["btcusd@trade"]));
}

#[test]
fn the_records_of_another_venue_are_not_used() {
    let (venue, other) = (venue(MIO), Recorded::start(MIO, None));
    let web = Web::without_accounts(&venue, venue.log_stream(), &["--records", &other.database]);
    wait_until("it is logged", || web.log().contains("the records of another venue"));
}
