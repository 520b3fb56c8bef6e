//! `portcullis-perf load` against a running venue: it tells the truth, and leaves no trace.

use serde_json::Value;
use std::process::{Child, Command, Output, Stdio};
use testkit::rig::{MIO, Setup};
use testkit::{Venue, wait_until};

use crate::common::PERF;

fn start_venue() -> Venue {
    Setup::on(MIO).set("host.durability", "process").start()
}

fn spawn(venue: &Venue, protocol: &str, options: &str) -> Child {
    let address = if protocol == "fix" { venue.address() } else { venue.sbe_address() };
    let mut command = Command::new(PERF);
    command.args(["load", "--json", "--warmup", "0.05", "--protocol", protocol, "--connect"]);
    command.arg(address.replace("127.0.0.1", "localhost")).args(options.split_whitespace());
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

fn open_orders(venue: &Venue) -> usize {
    venue.operate_ok("show orders")["rows"].as_array().unwrap().len()
}

fn await_requests(venue: &Venue, count: u64) {
    let requests = || venue.operate_ok("timings")["timings"]["write"]["count"].as_u64().unwrap();
    let wanted = requests() + count;
    wait_until("the load has begun", || requests() > wanted);
}

#[track_caller]
fn failed(output: &Output, problem: &str) -> Value {
    let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    assert!(result["problems"].to_string().contains(problem), "{output:?}");
    assert_eq!(output.status.code(), Some(1));
    result
}

#[test]
fn a_hang_fails_the_run_and_is_in_its_percentiles() {
    let venue = start_venue();
    let load = spawn(&venue, "fix", "--rate 400 --seconds 3");
    await_requests(&venue, 50);
    venue.pause();
    let result = failed(&load.wait_with_output().unwrap(), "the rate was missed");
    assert_eq!(result["latency"]["count"], result["due"]);
    assert!(result["wire"]["p99_ns"].as_u64() > Some(5_000_000_000), "{result}");
    venue.signal("CONT");
    wait_until("no order is left", || open_orders(&venue) == 0);
}

#[test]
fn no_mix_trades_with_a_members_order() {
    let venue = start_venue();
    let mut member = venue.log_on("CLIENT8");
    for (side, price) in [(1, 300), (2, 90)] {
        member.send("D", &format!("11=m{side}|55=ACME|54={side}|38=5|40=2|44={price}|60=NOW|"));
        member.expect("35=8 150=0");
        for mix in ["order-cancel", "trade", "market --book 1000"] {
            for protocol in ["fix", "sbe"] {
                let load = spawn(&venue, protocol, &format!("--rate 200 --mix {mix}"));
                let complaint = String::from_utf8(load.wait_with_output().unwrap().stderr).unwrap();
                assert!(complaint.contains("an order was rejected"), "{mix}: {complaint}");
                assert_eq!(open_orders(&venue), 1);
            }
        }
        let beside = spawn(&venue, "fix", &format!("--requests 40 --price {price}"));
        assert!(beside.wait_with_output().unwrap().status.success());
        member.send("F", &format!("11=c{side}|41=m{side}|55=ACME|54={side}|38=5|60=NOW|"));
        member.expect("35=8 150=4 14=0");
    }
}

#[test]
fn an_interrupted_load_prints_its_result_and_not_even_a_killed_one_leaves_an_order() {
    let venue = start_venue();
    for protocol in ["fix", "sbe"] {
        let start = || spawn(&venue, protocol, "--mix market --book 1000 --rate 300 --seconds 600");
        let load = start();
        await_requests(&venue, 1200);
        let pid = rustix::process::Pid::from_child(&load);
        rustix::process::kill_process(pid, rustix::process::Signal::INT).unwrap();
        let result = failed(&load.wait_with_output().unwrap(), "interrupted");
        assert!(result["answered"].as_u64() > Some(50) && result["seconds"].as_f64() < Some(300.0));
        assert_eq!(open_orders(&venue), 0);

        let mut load = start();
        await_requests(&venue, 1200);
        load.kill().unwrap();
        load.wait().unwrap();
        wait_until("no order is left", || open_orders(&venue) == 0);
    }
}

#[test]
fn a_search_that_meets_the_rate_limit_keeps_its_runs_and_cancels_its_orders() {
    let setup = Setup::on(MIO).set("host.durability", "process").set("fix.rate_soft", 300);
    let venue = setup.start();
    let load = spawn(&venue, "fix", "--find-max --rate 100 --seconds 2 --p99-us 10000000");
    let result = failed(&load.wait_with_output().unwrap(), "too many messages");
    assert!(result["search"]["tried"].as_array().unwrap().len() > 1, "{result}");
    assert_eq!(open_orders(&venue), 0);
}
