//! The simulated market, the clock, and the controls of orders and trades.

use crate::sandbox::MANUAL;
use std::process::Stdio;
use testkit::rig::{Setup, URING};
use testkit::sandbox::Sandbox;
use testkit::{FixClient, program};

fn order(client: &mut FixClient, name: &str, symbol: &str, terms: &str) {
    client.send("D", &format!("11={name}|55={symbol}|60=NOW|{terms}|"));
}

/// Everything up to the response to a TestRequest.
fn drain(client: &mut FixClient) -> Vec<String> {
    client.send("1", "112=drain|");
    let messages = client.collect_until("35=0 112=drain");
    client.next_in = messages.last().unwrap().seq() + 1;
    messages.into_iter().map(|message| message.0).collect()
}

#[test]
fn the_same_seed_and_requests_give_the_same_messages() {
    let messages = |seed: u32| {
        let sandbox = Sandbox::start(&format!("{MANUAL} --seed {seed}"));
        let (mut client, mut messages) = (sandbox.log_on("FIRM"), Vec::new());
        for (round, time) in ["3s", "10m", "1d"].into_iter().enumerate() {
            order(&mut client, &format!("m{round}"), "BTC-USD", "54=1|38=2|40=1");
            order(&mut client, &format!("b{round}"), "ACME", "54=1|38=500|40=2|44=99.99");
            order(&mut client, &format!("s{round}"), "ACME", "54=2|38=500|40=2|44=100.02");
            sandbox.control(&format!("advance {time}"));
            messages.extend(drain(&mut client));
        }
        messages
    };
    let first = messages(7);
    assert!(first.iter().filter(|message| message.contains("|150=F|")).count() > 10);
    assert_eq!(messages(7), first);
    assert_ne!(messages(8), first);
}

#[test]
fn the_clock_leads_through_auctions_and_the_end_of_the_day() {
    let sandbox = Sandbox::start(&format!("{MANUAL} --volatility 0"));
    let mut client = sandbox.log_on("FIRM");
    order(&mut client, "day", "ACME", "54=1|38=1|40=2|44=50");
    client.expect("150=0 60=20260105-10:00:00.000");
    // The schedule must also hold beyond the first days.
    for (day, next) in [("20260105", "2026-03-02T10:00:00Z"), ("20260302", "2026-03-03T10:00:00Z")]
    {
        sandbox.control("advance 15:55");
        order(&mut client, day, "DAILY", "54=1|38=10|40=2|44=60");
        assert!(!drain(&mut client).concat().contains("|150=F|"), "it is an auction");
        assert!(
            sandbox
                .try_control(&format!("fill --order {day}"))
                .unwrap_err()
                .contains("closing-auction")
        );
        assert_eq!(sandbox.control("advance 17:01")["time"].as_str().unwrap()[11..], *"17:01:00Z");
        let fill = client.expect_skipping("150=F 39=2");
        assert!(fill.get("60").unwrap().starts_with(&format!("{day}-16:00:00")), "{fill}");
        sandbox.control("halt");
        sandbox.control("resume");
        order(&mut client, &format!("late{day}"), "DAILY", "54=1|38=10|40=2|44=60");
        client.expect_skipping("150=8");
        sandbox.control(&format!("advance {next}"));
        let expiry = drain(&mut client).into_iter().find(|message| message.contains("|150=C|"));
        let is_at_midnight = expiry.map(|expiry| expiry.contains("|60=20260106-00:00:00.000|"));
        assert_eq!(is_at_midnight, (day == "20260105").then_some(true));
    }
}

#[test]
fn after_a_start_at_night_the_scheduled_instrument_trades_without_a_warning() {
    let options = format!("{MANUAL} --start 2026-01-05T03:00:00Z");
    let mut sandbox = Sandbox::with_stderr(&options, Stdio::piped());
    let stderr = sandbox.process.stderr.take().unwrap();
    let mut client = sandbox.log_on("FIRM");
    order(&mut client, "night", "DAILY", "54=1|38=1|40=1");
    client.expect_skipping("150=F");
    drop(sandbox);
    assert_eq!(std::io::read_to_string(stderr).unwrap(), "");
}

#[test]
fn a_running_clock_that_was_advanced_keeps_the_hosts_sending_time() {
    let sandbox = Sandbox::start("--no-market");
    let mut client = sandbox.log_on("FIRM");
    sandbox.control("advance 3d");
    order(&mut client, "a", "ACME", "54=1|38=1|40=2|44=50");
    let report = client.expect_skipping("150=0");
    let tomorrow = testkit::fix::timestamp(testkit::fix::now_ns() + 86_400_000_000_000);
    assert!(report.get("52") < Some(&tomorrow) && report.get("60") > Some(&tomorrow), "{report}");
}

#[test]
fn a_fill_is_exact_whatever_is_ahead_and_can_be_busted() {
    let sandbox = Sandbox::start(MANUAL);
    let (mut ahead, mut client) = (sandbox.log_on("AHEAD"), sandbox.log_on("FIRM"));
    ahead.order("first", "1", "7", "95");
    ahead.expect("150=0");
    client.order("deep", "1", "10", "95");
    let result = sandbox.control("fill 3 --session FIRM");
    assert_eq!([&result["open"], &result["traded_ahead"]], ["7", "7"]);
    ahead.expect("150=F 32=7");
    let first = client.expect_skipping("150=F 31=95 32=3 151=7");
    sandbox.control("fill 1 --session FIRM");
    for trade in [client.expect("150=F 32=1"), first] {
        assert_eq!(sandbox.control("bust --session FIRM")["trade_id"], trade.number("527"));
        client.expect("150=H");
    }
    // What is left of this one is below the minimum notional.
    order(&mut ahead, "small", "BTC-USDT", "54=1|38=0.001|40=2|44=59000");
    for (quantity, open) in [("0.00095", "0.00005"), ("0.00001", "0.00004"), ("", "0")] {
        assert_eq!(sandbox.control(&format!("fill {quantity} --session AHEAD"))["open"], open);
    }
    assert_eq!(sandbox.control("status")["markets"]["ACME"]["bid"], "99.99", "the makers are back");
}

#[test]
fn a_moved_price_fills_limit_orders_and_triggers_stops() {
    let sandbox = Sandbox::start(&format!("{MANUAL} --price ETH-USD=2000 --spread 10"));
    let market = sandbox.control("status")["markets"]["ETH-USD"].take();
    assert_eq!([&market["bid"], &market["ask"]], ["1999", "2001"]);
    let mut client = sandbox.log_on("FIRM");
    order(&mut client, "limit", "ETH-USD", "54=1|38=1|40=2|44=1900");
    order(&mut client, "stop", "ETH-USD", "54=2|38=1|40=3|99=1850");
    sandbox.control("price ETH-USD 1880");
    let reports = drain(&mut client).concat();
    assert!(reports.contains("|31=1900|") && reports.matches("|39=2|").count() == 1, "{reports}");
    sandbox.control("price ETH-USD 1800");
    client.expect_skipping("11=stop 150=F 39=2");
}

#[test]
fn only_the_next_orders_are_rejected_and_a_halt_ends() {
    let sandbox = Sandbox::start(MANUAL);
    sandbox.control("member FIRM");
    sandbox.control("reject 2");
    let mut client = sandbox.log_on("FIRM");
    for name in ["a", "b", "c"] {
        client.order(name, "1", "1", "90");
    }
    for expected in ["11=a 150=8", "11=b 150=8", "11=c 150=0"] {
        client.expect(expected);
    }
    sandbox.control("halt ACME");
    sandbox.control("price ACME 110");
    client.order("d", "1", "1", "111");
    client.expect("11=d 150=8");
    sandbox.control("resume ACME");
    client.order("e", "1", "1", "111");
    client.expect_skipping("11=e 150=F 31=110.02");
}

#[test]
fn the_market_of_the_demo_trades_on_a_real_venue_and_returns_after_a_restart() {
    let setup = Setup::on(URING).set("sbe.listen", testkit::free_address());
    let mut venue = setup.set("session[BINARY4].hmac_key", "text:binary3").start();
    let mut command = std::process::Command::new(program());
    command.args(["simulate", "--maker", "BINARY3", "--taker", "BINARY4", "--key", "text:binary3"]);
    // Only for its `Drop`, which ends the process.
    let process = command.args(["--sbe", venue.sbe_address()]).spawn().unwrap();
    let _market = Sandbox { process, ready: serde_json::Value::Null };
    let mut client = venue.log_on("CLIENT1");
    order(&mut client, "a", "BTC-USD", "54=1|38=0.001|40=2|44=400000");
    client.expect_skipping("11=a 150=F");
    venue.kill_9();
    venue.launch();
    let mut client = venue.log_on("CLIENT2");
    // The quotes of the first connection are cancelled, so these are new ones.
    order(&mut client, "b", "BTC-USD", "54=1|38=1|40=2|44=400000");
    client.expect_skipping("11=b 150=F 39=2");
}
