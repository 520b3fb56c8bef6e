//! Clients that were written for another counterparty.

use std::io::{BufRead, BufReader, Read};
use std::process::Stdio;
use testkit::rig::command;
use testkit::sandbox::Sandbox;
use testkit::{FixClient, program};

const LENIENT: &str = "--clock manual --lenient";

/// Runs a test, and returns the sandbox's log.
fn log_of(options: &str, test: impl FnOnce(&Sandbox)) -> String {
    let mut command = command(program());
    command.arg("sandbox").args(options.split(' ')).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut sandbox = Sandbox { process: command.spawn().unwrap(), ready: Default::default() };
    let line = BufReader::new(sandbox.process.stdout.take().unwrap()).lines().next();
    sandbox.ready = serde_json::from_str(&line.unwrap().unwrap()).unwrap();
    test(&sandbox);
    sandbox.control("stop");
    let mut log = String::new();
    sandbox.process.stderr.take().unwrap().read_to_string(&mut log).unwrap();
    log
}

#[test]
fn a_symbol_is_listed_on_first_use_and_again_after_a_reset() {
    let sandbox = Sandbox::start(LENIENT);
    for _ in 0..2 {
        let mut client = sandbox.log_on("MINE");
        for (at, (terms, report)) in [
            ("44=150.25|55=IBM|54=1|38=100|40=2", "150=0"),
            ("55=IBM|54=1|38=1|40=1", "150=F"),
            ("55=EUR/USD|54=2|38=1000000|40=2|44=1.085", "150=0"),
            ("55=EUR/USD|54=2|38=1000000|40=2|44=1.09005", "150=0"),
            ("55=GBP/CHF|54=2|38=1|40=1", "150=F"),
            ("55=GBP/CHF|54=2|38=1000|40=2|44=1.12345", "150=0"),
            ("55=EURUSD|54=2|38=1000|40=2|44=1.08", "150=0"),
            ("55=EURUSD|54=2|38=1000|40=2|44=1.08125", "150=0"),
            ("55=A SYMBOL THAT IS TOO LONG|54=1|38=1|40=1", "150=8"),
        ]
        .into_iter()
        .enumerate()
        {
            client.send("D", &format!("11={at}|{terms}|60=NOW|"));
            if report == "150=F" {
                client.expect("150=0");
            }
            client.expect(&format!("11={at} {report}"));
        }
        sandbox.control("reset");
    }
}

#[test]
fn a_replace_may_name_only_the_change() {
    let sandbox = Sandbox::start(LENIENT);
    let mut client = sandbox.log_on("MINE");
    let requests = [
        client.message("D", "11=a|55=ACME|54=1|60=NOW|38=100|40=2|44=90|111=10|"),
        client.message("G", "11=b|41=a|55=ACME|54=1|60=NOW|40=2|38=80|"),
        client.message("G", "11=c|41=b|38=0.5|"),
        client.message("G", "11=d|41=a|44=91|"),
        client.message("F", "11=e|41=d|"),
        client.message("G", "11=f|41=d|44=92|"),
        client.message("D", "11=g|55=ACME|54=1|60=NOW|38=5|40=4|44=121|99=120|"),
        client.message("G", "11=h|41=g|38=6|"),
    ];
    client.send_bytes(&requests.concat());
    for response in [
        "150=0",
        "150=5 38=80 44=90 111=10",
        "35=9 11=c",
        "150=5 38=80 44=91",
        "150=4",
        "35=9 11=f",
        "150=0",
        "150=5 38=6 44=121 99=120",
    ] {
        client.expect(response);
    }
}

#[test]
fn unsupported_fields_are_dropped_with_one_warning_each() {
    let log = log_of(LENIENT, |sandbox| {
        for version in ["FIX.4.2", "FIX.4.4", "FIXT.1.1"] {
            let mut client =
                FixClient::connect(sandbox.address("/fix"), version).in_version(version);
            client.log_on();
            for (at, (fields, report)) in [
                ("64=20260107|12=5|13=3|210=10", "150=0"),
                ("1=0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f", "150=0"),
                ("78=2|79=A|80=1|79=B|80=9|63=3", "150=0"),
                ("386=1|336=PRE|167=OPT|4321=x|32=1", "150=0"),
                ("453=1|448=BRKR|447=B|452=1", "150=0"),
                ("453=1|448=AC9|447=D|452=24", "150=0 1=AC9"),
                ("1=MY ACC", "150=0"),
                ("18=5 6", "150=0 18=6"),
                ("59=5", "150=8"),
            ]
            .into_iter()
            .enumerate()
            {
                client.send(
                    "D",
                    &format!("11={at}|21=1|55=ACME|54=1|60=NOW|38=10|40=2|44=90|{fields}|"),
                );
                client.expect(&format!("11={at} {report}"));
            }
        }
    });
    assert_eq!(log.matches("drops SettlDate (64)").count(), 1, "{log}");
}

#[test]
fn by_default_the_log_names_the_option_and_price_lists_a_symbol() {
    let log = log_of("--clock manual", |sandbox| {
        let mut client = sandbox.log_on("MINE");
        let order = "55=EUR/USD|54=2|60=NOW|38=1000|40=2|44=1.09005|";
        client.send("D", &format!("11=a|{order}"));
        client.expect("150=8");
        sandbox.control("price EUR/USD 1.085");
        for (kind, fields, response) in [
            ("D", format!("11=b|{order}"), "150=0"),
            ("D", format!("11=c|{order}210=1|"), "150=8"),
            ("G", format!("11=d|41=b|{}", order.replace("38=1000|", "")), "35=j"),
            ("G", format!("11=e|41=b|{}", order.replace("44=1.09005|", "")), "35=9"),
        ] {
            client.send(kind, &fields);
            client.expect(response);
        }
    });
    assert_eq!(log.matches("--lenient").count(), 4, "{log}");
}

#[test]
fn only_a_first_logon_with_an_old_store_gets_advice() {
    let log = log_of("--no-market", |sandbox| {
        let _new = sandbox.log_on("NEW");
        let mut old = FixClient::connect(sandbox.address("/fix"), "OLD");
        old.next_out = 9;
        old.log_on();
    });
    assert_eq!(log.matches("ResetOnLogon=Y").count(), 1, "{log}");
    assert!(log.contains("OLD logs on with MsgSeqNum 9"), "{log}");
}

#[test]
fn the_first_order_of_a_symbol_limits_no_later_one() {
    let sandbox = Sandbox::start(LENIENT);
    let mut client = sandbox.log_on("MINE");
    for (symbol, first_price, quantity, price) in [
        ("DBK", "15.5", "0.5", "15.502"),
        ("ZNH7", "110.5", "1", "110.5078125"),
        ("ETHUSD", "1", "0.00012345", "3000"),
        ("USD/JPY", "150", "5000000", "150.123"),
        ("SHIB-USDT", "0.00001", "5000000000", "0.00000987"),
        ("BTC-KRW", "90000000", "2", "90000000.5"),
    ] {
        for (id, quantity, price) in [("a", "1", first_price), ("b", quantity, price)] {
            let terms = format!("55={symbol}|54=1|38={quantity}|40=2|44={price}");
            client.send("D", &format!("11={id}{symbol}|{terms}|60=NOW|"));
            let report = client.expect_skipping(&format!("11={id}{symbol}"));
            assert!(report.has("150=0"), "{report:?}");
        }
    }
    // The makers keep to cents and whole shares.
    client.send("D", "11=taker|55=DBK|54=1|38=5000|40=1|60=NOW|");
    assert!(client.expect_skipping("11=taker 150=F 31=15.66").number("32") > 0);
}

#[test]
fn a_market_buy_of_a_million_of_a_pair_is_covered_in_an_existing_asset() {
    let sandbox = Sandbox::start(LENIENT);
    let mut client = sandbox.log_on("MINE");
    client.send("D", "11=a|55=GBP/USD|54=1|60=NOW|38=1000000|40=1|");
    client.expect("35=8 150=0");
}
