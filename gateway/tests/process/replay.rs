//! `portcullis sandbox --replay`: generated files through the real command and the real venue.

#[path = "../../sandbox/replay/tests/replay/files.rs"]
mod files;

use sbe_client::{Driver, Key, Memory, Received, Session, Wants, Width};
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
    // One of the fills is a hidden trade.
    assert_eq!([&report["fills"], &report["resting_orders"]], [3, 1]);
    assert_eq!(report["reproduced"], json!({"fills": 3, "volume": "145"}));
}

#[test]
fn price_levels_and_databentos_csv_verify() {
    for (name, bytes, format, volume) in [
        ("mbp", files::mbp_1(files::MBP_DAY), "DBN", "5"),
        ("levels", files::LEVELS.into(), "CSV", "0.125"),
        ("csv", files::dbn_csv(files::CME_DAY, true).into(), "Databento CSV", "25"),
    ] {
        let report = json_of(&verify(name, &bytes), 0);
        assert_eq!([&report["format"], &report["reproduced"]["volume"]], [format, volume]);
        assert_eq!(report["reproduced_percent"], json!({"fills": 100.0, "volume": 100.0}));
    }
}

/// Verifies a message file, with an order book file beside it or without one.
fn verify_lobster(name: &str, messages: &str, book: Option<&str>) -> Output {
    let name = |kind: &str| format!("{name}-_XYZ_2012-06-21_{kind}_1.csv");
    book.iter().for_each(|book| drop(file(&name("orderbook"), book.as_bytes())));
    verify(&name("message"), messages.as_bytes())
}

#[test]
fn lobster_at_few_levels_verifies_only_with_its_order_book_file() {
    for levels in [1, 3] {
        let (messages, book) = files::lobster(levels as u64, levels, 3000);
        let report = json_of(&verify_lobster("book", &messages, Some(&book)), 0);
        assert_eq!(report["order_book_rows"], book.lines().count());
        assert_eq!(report["reproduced_percent"], json!({"fills": 100.0, "volume": 100.0}));
        assert!(report["reproduced"]["fills"].as_u64() > Some(500), "{report}");
    }
    let report = json_of(&verify_lobster("alone", &files::lobster(1, 1, 3000).0, None), 1);
    assert!(report["failures"][0].as_str().unwrap().ends_with("less than 90 %"), "{report}");
    assert!(report["notes"][0].as_str().unwrap().contains("order book file"), "{report}");
}

/// A name, and what becomes of the cells of each record, given its index. No cells: it is removed.
type Alteration = (&'static str, fn(usize, &mut Vec<String>));

fn altered(
    records: impl Iterator<Item = Vec<String>>,
    alter: fn(usize, &mut Vec<String>),
) -> Vec<Vec<String>> {
    let mut records: Vec<Vec<String>> = records.collect();
    records.iter_mut().enumerate().for_each(|(at, cells)| alter(at, cells));
    records.into_iter().filter(|cells| !cells.is_empty()).collect()
}

fn remove(condition: bool, cells: &mut Vec<String>) {
    cells.retain(|_| !condition);
}

/// Adds to a whole number, if the condition holds.
fn add(condition: bool, cell: &mut String, amount: i64) {
    *cell = (cell.parse::<i64>().unwrap() + amount * i64::from(condition)).to_string();
}

#[test]
fn every_alteration_of_a_lobster_file_fails() {
    let (messages, book) = files::lobster(7, 20, 1000);
    let alterations: [Alteration; 9] = [
        ("fills-moved", |_, it| add(it[1] == "4", &mut it[4], 100)),
        ("fills-larger", |_, it| add(it[1] == "4", &mut it[3], 1)),
        ("fills-of-others", |_, it| add(it[1] == "4", &mut it[2], 100_000)),
        ("fills-hidden", |_, it| add(it[1] == "4", &mut it[1], 1)),
        ("sides-reversed", |_, it| it[5] = (-it[5].parse::<i64>().unwrap()).to_string()),
        ("some-orders-moved", |at, it| add(it[1] == "1" && at % 50 == 0, &mut it[4], 100)),
        ("times-reversed", |at, it| it[0] = (40_000 - at).to_string()),
        ("ids-repeated", |at, it| it[2] = (at % 7).to_string()),
        ("deletions-removed", |_, it| remove(it[1] == "3", it)),
    ];
    assert!(verify_lobster("whole", &messages, Some(&book)).status.success());
    for (name, alter) in alterations {
        let records = messages.lines().map(|line| line.split(',').map(str::to_owned).collect());
        let text: String = altered(records, alter).iter().map(|it| it.join(",") + "\n").collect();
        for book in [Some(&book[..]), None] {
            let output = verify_lobster(&format!("{name}-{}", book.is_some()), &text, book);
            assert_eq!(output.status.code(), Some(1), "{name}: {output:?}");
        }
    }
}

#[test]
fn every_alteration_of_a_dbn_file_fails() {
    // Three orders rest. A buyer takes the first and a part of the second, and the rest is cancelled.
    let round = |n: usize| {
        let (a, b, c, taker) = (4 * n + 1, 4 * n + 2, 4 * n + 3, 4 * n + 4);
        format!(
            "A A {a} 2 100\nA A {b} 9 100\nA B {c} 1 {}\n\
             T B {taker} 6 100,F A {a} 2 100,F A {b} 4 100,C A {a} 2 100,M A {b} 5 100\n\
             C A {b} 5 100\n",
            99 - n % 9
        )
    };
    let day = format!("R N 0 0 0\n{}", (0..100).map(round).collect::<String>());
    let alterations: [Alteration; 11] = [
        ("whole", |_, _| {}),
        ("fills-moved", |_, it| add(it[0] == "F", &mut it[4], 1)),
        ("trades-moved", |_, it| add(it[0] == "F" || it[0] == "T", &mut it[4], 1)),
        ("fills-larger", |_, it| add(it[0] == "F", &mut it[3], 1)),
        ("fills-smaller", |_, it| add(it[0] == "F", &mut it[3], -1)),
        ("fills-of-others", |_, it| add(it[0] == "F", &mut it[2], 100_000)),
        ("fills-removed", |_, it| remove(it[0] == "F", it)),
        ("orders-removed", |_, it| remove(it[0] == "A" && it[2] == "41", it)),
        ("cancels-removed", |_, it| remove(it[0] == "C" && it[3] == "5", it)),
        ("cancels-moved", |_, it| add(it[0] == "C" && it[2] == "42", &mut it[4], 1)),
        ("sides-reversed", |_, it| it[1] = if it[1] == "A" { "B" } else { "A" }.into()),
    ];
    for (name, alter) in alterations {
        let event = |line: &str| {
            let records = line.split(',').map(|it| it.split(' ').map(str::to_owned).collect());
            altered(records, alter).iter().map(|it| it.join(" ")).collect::<Vec<_>>().join(",")
                + "\n"
        };
        let output = verify(name, &files::dbn(3, 0, &day.lines().map(event).collect::<String>()));
        let report = json_of(&output, i32::from(name != "whole"));
        assert_eq!(report["failures"] == json!([]), name == "whole", "{name}: {report}");
    }
}

#[test]
fn levels_that_are_odd_throughout_fail() {
    let table = |row: fn(u32) -> String| {
        let rows: String = (0..30).map(row).collect();
        verify("odd", format!("time,bid,bid_size,ask,ask_size,price,size\n{rows}").as_bytes())
    };
    json_of(&table(|n| format!("{},99,5,100,5,100,1\n", 1_700_000_000 + n)), 0);
    for (output, cause) in [
        (table(|n| format!("{},100,5,99,5,,\n", 1_700_000_000 + n)), "swapped"),
        (table(|n| format!("{},99,5,100,5,105,1\n", 1_700_000_000 + n)), "beyond the best"),
        (table(|n| format!("{},99,5,100,5,100,1\n", 1_700_000_099 - n)), "sort the rows"),
    ] {
        let report = json_of(&output, 1);
        assert!(report["failures"].to_string().contains(cause), "{report}");
    }
}

/// A book whose bid moves, and a trade at the time of each quote that it causes.
fn book_and_trades() -> [Vec<Vec<String>>; 2] {
    let cells = |line: String| line.split(',').map(str::to_owned).collect();
    let time = |n: i64| 1_700_000_000 + n;
    let book = (0..60).map(|n| format!("{},XYZ,{},{},120,500", time(n), 100 + n % 7, 500 - n));
    let trades =
        (1..60).map(|n| format!("{},XYZ,sell,{},{}", time(n), 100 + (n - 1) % 7, 1 + n % 3));
    [book.map(cells).collect(), trades.map(cells).collect()]
}

fn verify_tables(name: &str, tables: &[(&str, &[Vec<String>])]) -> Output {
    verification(name, tables).arg("--json").output().unwrap()
}

fn verification(name: &str, tables: &[(&str, &[Vec<String>])]) -> std::process::Command {
    let paths = tables.iter().enumerate().map(|(at, (header, rows))| {
        let rows: String = rows.iter().map(|cells| cells.join(",") + "\n").collect();
        file(&format!("{name}-{at}.csv"), format!("{header}\n{rows}").as_bytes())
    });
    let mut command = sandbox();
    command.args(["--verify", "--replay"]).args(paths);
    command
}

#[test]
fn trades_verify_only_if_they_meet_the_recorded_book_once() {
    const BOOK: &str = "time,symbol,bid,bid_size,ask,ask_size";
    const TRADES: &str = "time,symbol,side,price,size";
    let [book, trades] = book_and_trades();
    let report = json_of(&verify_tables("met", &[(BOOK, &book), (TRADES, &trades)]), 0);
    assert_eq!(report["trades_against_book"]["met"], 59);
    assert!(report["notes"][0].as_str().unwrap().ends_with("is read as the best price levels"));
    let mut few_wrong = trades.clone();
    few_wrong[50..].iter_mut().for_each(|cells| cells[3] += "0");
    let printed = verification("few", &[(BOOK, &book), (TRADES, &few_wrong)]).output().unwrap();
    assert!(printed.stdout.ends_with(b"\n9 of 59 trades miss the recorded book.\n"), "{printed:?}");

    let fails = |name: &str, tables: &[(&str, &[Vec<String>])], cause: &str| {
        let report = json_of(&verify_tables(name, tables), 1);
        assert!(report["failures"].to_string().contains(cause), "{name}: {report}");
    };
    let alterations: [Alteration; 7] = [
        ("early", |_, it| add(true, &mut it[0], -18_000)),
        ("late", |_, it| add(true, &mut it[0], 18_000)),
        ("cents", |_, it| it[3] += "00"),
        ("lots", |_, it| it[4] += "000"),
        ("other-symbol", |_, it| it[1] = "ABC".into()),
        ("reversed", |_, it| it[2] = "buy".into()),
        ("swapped", |_, it| it.swap(3, 4)),
    ];
    for (name, alter) in alterations {
        let trades = altered(trades.iter().cloned(), alter);
        fails(name, &[(BOOK, &book), (TRADES, &trades)], "meet the recorded book");
    }
    fails("named-twice", &[(BOOK, &book), (TRADES, &trades), (TRADES, &trades)], "repeat");
    let doubled: Vec<_> = trades.iter().flat_map(|row| [row.clone(), row.clone()]).collect();
    fails("doubled", &[(BOOK, &book), (TRADES, &doubled)], "repeat");
    fails("appended", &[(BOOK, &book), (TRADES, &[&trades[..], &trades].concat())], "meet the");
    let with_ids = (1..).zip(&trades).map(|(id, row)| [&row[..], &[format!("{id}")]].concat());
    let with_ids = Vec::from_iter(with_ids);
    let pages = [&with_ids[..30], &with_ids[20..]].concat();
    let header = format!("{TRADES},trade_id");
    let report = json_of(&verify_tables("pages", &[(BOOK, &book), (&header, &pages)]), 1);
    assert!(report["failures"].to_string().contains("10 trades repeat the id"), "{report}");
    assert_eq!(report["in_file"]["fills"], 59);
    fails("book-alone", &[(BOOK, &book)], "nothing to verify");
    fails("trades-alone", &[(TRADES, &trades)], "nothing to verify");
}

#[test]
fn a_file_of_unclear_kind_needs_an_option() {
    let rows = "time,side,price,size\n1700000000,buy,99,5\n1700000000,sell,101,5\n";
    let path = file("unclear.csv", rows.as_bytes());
    let run = |options: &[&str]| {
        sandbox()
            .args(["--verify", "--json", "--replay"])
            .arg(&path)
            .args(options)
            .output()
            .unwrap()
    };
    assert!(String::from_utf8_lossy(&run(&[]).stderr).contains("--levels FILE or --trades FILE"));
    assert_eq!(json_of(&run(&["--levels", "replay-unclear.csv"]), 1)["resting_orders"], 2);
    assert_eq!(json_of(&run(&["--trades", "replay-unclear.csv"]), 1)["resting_orders"], 0);
    assert!(
        String::from_utf8_lossy(&run(&["--levels", "other.csv"]).stderr).contains("not one of")
    );
}

#[test]
fn a_replay_begins_at_its_start_time_and_warns_of_a_market_that_is_not_the_recorded_one() {
    let path = file("warned-_XYZ_2012-06-21.csv", files::lobster(1, 1, 3000).0.as_bytes());
    let options =
        format!("--speed step --start 2012-06-21T13:31:00.5Z --replay {}", path.display());
    let sandbox = testkit::sandbox::Sandbox::start(&options);
    let status = sandbox.control("status")["replay"].take();
    assert_eq!(
        [&status["time"], &status["warnings"]],
        [&json!("2012-06-21T13:31:00.5Z"), &json!([])]
    );
    assert!(status["records"].as_u64() > Some(0), "{status}");
    let warning = sandbox.control("step 5000")["warnings"][0].take();
    assert!(warning.as_str().unwrap().ends_with("less than 90 %"), "{warning}");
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
    fn control(&self, command_line: &str) -> Value {
        let address = self.addresses["control"].as_str().unwrap();
        json_of(
            &sandbox().args(command_line.split(' ')).args(["--control", address]).output().unwrap(),
            0,
        )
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
        let received = client.receive(Duration::from_secs(60)).unwrap().expect("a report");
        if let Received::Report(report) = received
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
    let logon = client.receive(Duration::from_secs(60)).unwrap();
    assert!(matches!(logon, Some(Received::Established { .. })), "{logon:?}");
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
