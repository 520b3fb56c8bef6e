//! `portcullis sandbox --replay`: generated files through the real command and the real venue.

#[path = "../../sandbox/replay/tests/replay/files.rs"]
mod files;

use sbe_client::{Driver, Heard, Key, Memory, Session, Wants, Width};
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side, TimeInForce};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

const ONE: i64 = 100_000_000;

fn file(name: &str, bytes: &[u8]) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("replay-{name}"));
    std::fs::write(&path, bytes).unwrap();
    path
}

fn sandbox() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_portcullis"));
    command.arg("sandbox");
    command
}

fn verify(name: &str, bytes: &[u8]) -> Output {
    sandbox().args(["--verify", "--json", "--replay"]).arg(file(name, bytes)).output().unwrap()
}

#[track_caller]
fn json_of(output: &Output, code: i32) -> Value {
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn a_day_with_an_auction_icebergs_and_negative_prices_verifies() {
    // After the events that are read ahead come a finer tick and prices out of the first range.
    let filler = "A B 30 1 90\n C B 30 1 90\n".repeat(2100);
    let late = "A B 31 1 90.03125\n A A 32 1 9000\n #2 A B 33 1 -70\n #3 A B 34 1 5";
    let day = files::dbn(3, 0, &[files::CME_DAY, &filler, late].concat());
    let report = json_of(&verify("cme", &day), 0);
    assert_eq!(report["symbols"], json!(["ESH4", "ES_H4-M4", "3"]));
    assert_eq!([&report["fills"], &report["resting_orders"], &report["places"]], [9, 7, 7]);
    assert_eq!(report["omissions"], json!({"iceberg_reserve": 1, "unshown_auction_order": 1}));

    let report = json_of(&verify("itch", &files::itch_day()), 0);
    assert_eq!([&report["fills"], &report["resting_orders"]], [2, 1]);
}

#[test]
fn a_difference_and_a_truncated_file_fail_the_verification() {
    // Buyers are left over, so the venue's auction takes the highest price.
    let auction =
        "A B 1 5 11\n A A 2 3 10\n T N 0 3 10, F N 1 3 10, F N 2 3 10, M B 1 2 11, C A 2 3 10";
    let day = files::dbn(2, 0, auction);
    let report = json_of(&verify("different", &day), 1);
    assert_eq!([&report["fills_different"], &report["fills_extra"]], [2, 2]);

    let output = verify("truncated", &day[..day.len() - 1]);
    let error = String::from_utf8_lossy(&output.stderr);
    let cause = format!("offset {}, record 7: the file is truncated", day.len() - 56);
    assert!(!output.status.success() && error.contains(&cause), "{error}");
}

struct Running {
    process: Child,
    addresses: Value,
}

impl Running {
    fn control(&self, words: &str) -> Value {
        let address = self.addresses["control"].as_str().unwrap();
        json_of(&sandbox().args(words.split(' ')).args(["--control", address]).output().unwrap(), 0)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The next report of this type.
fn next<M: Message + Copy>(client: &mut Driver) -> M {
    loop {
        let heard = client.hear(Duration::from_secs(60)).unwrap().expect("a report");
        if let Heard::Report(report) = heard
            && let Some(message) = report.get::<M>()
        {
            return *message;
        }
    }
}

#[test]
fn a_clients_order_joins_the_queue_and_takes_the_fill_of_a_later_order() {
    let lines = "34200,1,1,10,1000000,1\n34201,1,2,10,1000000,1\n\
                 34202,4,1,10,1000000,1\n34202,4,2,10,1000000,1\n34203,1,3,1,1000000,-1\n";
    let mut command = sandbox();
    command
        .args(["--speed", "step", "--replay"])
        .arg(file("_XYZ_2012-06-21.csv", lines.as_bytes()));
    let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
    let ready = BufReader::new(process.stdout.take().unwrap()).lines().next();
    let mut running = Running { process, addresses: Value::Null };
    running.addresses = serde_json::from_str(&ready.unwrap().unwrap()).unwrap();
    assert_eq!(running.control("step")["next_time"], "2012-06-21T13:30:01Z");

    let key = Key::Hmac(b"any".to_vec());
    let session = Session::new("CLIENT", key, Width::Narrow, Wants::default(), Memory::default());
    let address = running.addresses["sbe"].as_str().unwrap().parse().unwrap();
    let mut client = Driver::connect(address, session).unwrap();
    let logon = client.hear(Duration::from_secs(60)).unwrap();
    assert!(matches!(logon, Some(Heard::Established { .. })), "{logon:?}");
    client.send(oe::InstrumentListRequest::ZERO).unwrap();
    let mut listed = std::iter::repeat_with(|| next::<oe::InstrumentInfo>(&mut client));
    let instrument = listed.find(|info| info.symbol.starts_with(b"XYZ\0")).unwrap().instrument;
    let order = oe::NewOrderShort {
        cl_ord_id: 1.into(),
        price: Decimal8Null::new(Some(100 * ONE)),
        order_qty: Decimal8::new(4 * ONE),
        instrument,
        side: Side::Buy.into(),
        time_in_force: TimeInForce::Day.into(),
        ..Message::ZERO
    };
    client.send(order).unwrap();
    next::<oe::ExecutionReportNew>(&mut client);

    // The seller of 20 gets 10 from order 1, 4 from the client, and 6 from order 2.
    let status = running.control("step 2");
    assert_eq!(next::<oe::ExecutionReportTrade>(&mut client).last_qty.get(), 4 * ONE);
    assert_eq!([&status["fills"], &status["fills_different"], &status["client_trades"]], [2, 1, 1]);
    // What was left of order 2 has gone, so the next seller finds no buyer.
    let status = running.control("step");
    assert_eq!(
        (&status["fills_extra"], &status["progress"]["finished"]),
        (&json!(0), &json!(true))
    );

    running.control("reset");
    assert_eq!(running.control("status")["replay"]["records"], 0);
    running.control("advance 1s");
    assert_eq!(running.control("speed max")["records"], 2);
    running.control("stop");
}
