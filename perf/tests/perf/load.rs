//! `portcullis-perf load` with a venue that it starts itself: what it says, never how fast.

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use crate::common::PERF;

fn load(words: &str) -> Output {
    testkit::program();
    let mut command = Command::new(PERF);
    command.args(["load", "--start", "--durability", "process", "--transport", "mio", "--json"]);
    command.args(["--warmup", "0.05"]);
    command.args(words.split_whitespace()).output().unwrap()
}

fn told(words: &str) -> Value {
    let output = load(words);
    assert!(output.status.success(), "{words}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn number(told: &Value, name: &str) -> u64 {
    told[name].as_u64().unwrap_or_else(|| panic!("{name}: {told}"))
}

#[test]
#[ignore = "full tier: a timed load"]
fn the_floor_of_a_fix_server_answers_every_request_after_a_stall_in_the_warm_up() {
    let address = SocketAddr::from(([127, 0, 0, 1], testkit::free_port()));
    let mut command = Command::new(PERF);
    let floor = command.args(["answers", &address.port().to_string()]).stdout(Stdio::piped());
    let mut floor = floor.spawn().unwrap();
    BufReader::new(floor.stdout.take().unwrap()).read_line(&mut String::new()).unwrap();
    let mut command = Command::new(PERF);
    command.args(["load", "--connect", &address.to_string(), "--depth", "8", "--json"]);
    command.args(["--seconds", "0.2", "--warmup", "0.6"]);
    let client = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    for (after_ms, signal) in [(300, Signal::STOP), (1000, Signal::CONT)] {
        std::thread::sleep(Duration::from_millis(after_ms));
        kill_process(Pid::from_child(&floor), signal).unwrap();
    }
    let output = client.wait_with_output().unwrap();
    floor.kill().unwrap();
    floor.wait().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let told: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(number(&told, "answered") > 0 && number(&told, "lost") == 0, "{told}");
}

/// Everything that was due is answered once, and service is a part of latency.
fn check_open(told: &Value, rate: u64) {
    let (due, answered) = (number(told, "due"), number(told, "answered"));
    assert!(due.abs_diff(rate / 2) <= 1, "{due} of {rate}/s in half a second");
    assert!(answered.abs_diff(due) <= 1 && number(told, "lost") == 0, "{answered} of {due}");
    for name in ["latency", "service", "client_late"] {
        assert_eq!(number(&told[name], "count"), answered, "{name}");
    }
    let p50 = |name: &str| number(&told[name], "p50_ns");
    assert!(p50("service") <= p50("latency") + p50("latency") / 500, "{told}");
    assert!(number(&told["memory"], "all_sessions_kib") > 1000);
    assert!(number(told, "venue_cpu_ns_per_request") > 100);
}

#[test]
#[ignore = "full tier: a timed load"]
fn in_the_open_loop_all_that_is_due_is_asked_and_answered_once() {
    for (words, second) in [
        ("--rate 400 --sessions 3", "cancel"),
        ("--rate 400 --sessions 7 --mix trade", "trade"),
        ("--rate 400 --sessions 7 --mix trade --funded", "trade"),
        ("--rate 400 --sessions 2 --mix limit-cancel", "cancel"),
        ("--rate 400 --sessions 5 --mix trade --protocol sbe", "trade"),
        ("--rate 400 --sessions 2 --mix limit-cancel --protocol sbe", "cancel"),
    ] {
        let told = told(&format!("--seconds 0.5 {words}"));
        check_open(&told, 400);
        let (first, second) = (number(&told["order"], "count"), number(&told[second], "count"));
        assert!(first.abs_diff(second) <= 7, "{words}: {first} and {second}");
    }
}

#[test]
fn in_the_closed_loop_every_session_has_its_requests_and_idle_ones_none() {
    for protocol in ["fix", "sbe"] {
        let load = "--sessions 4 --depth 3 --idle 20 --mix trade --requests 400";
        let told = told(&format!("--protocol {protocol} {load}"));
        assert_eq!((&told["idle"], &told["depth"]), (&20.into(), &3.into()));
        assert!(told["rate"].is_null() && number(&told, "lost") == 0, "{told}");
        assert_eq!(number(&told, "answered"), 400);
        let (orders, trades) = (number(&told["order"], "count"), number(&told["trade"], "count"));
        assert!(orders.abs_diff(trades) <= 12, "{orders} and {trades}");
        assert!(told["memory"]["logon_bytes"].is_u64(), "{told}");
        // Room for a session is taken at start, whether it is logged on or not.
        assert!(number(&told["memory"], "session_bytes") > 1000, "{told}");
    }
}

/// Which rates hold depends on the machine. The unit tests of the search check their order.
#[test]
#[ignore = "full tier: timed loads"]
fn a_search_reports_the_highest_rate_that_held_or_that_none_did() {
    let found = told("--seconds 0.1 --find-max --p99-us 10000000 --rate 400");
    let tried = found["search"]["tried"].as_array().unwrap();
    assert!(tried.len() > 1, "{found}");
    let held = tried.iter().filter(|step| {
        number(step, "answered_per_s") * 100 >= number(step, "rate") * 98
            && number(step, "lost") == 0
            && number(step, "p99_ns") <= 10_000_000_000
    });
    let highest = held.map(|step| number(step, "rate")).max();
    assert_eq!(found["search"]["highest_rate"].as_u64(), highest, "{found}");
    assert!(highest.is_none_or(|rate| found["rate"] == rate), "{found}");
    let none = told("--seconds 0.1 --find-max --p99-us 1 --rate 1000");
    assert!(none["search"]["highest_rate"].is_null(), "{none}");
}

#[test]
fn percentiles_go_to_a_file_that_histogram_tools_read() {
    let file =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.hgrm", std::process::id()));
    let told = told(&format!("--depth 1 --requests 200 --hgrm {}", file.display()));
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::remove_file(&file).unwrap();
    assert!(text.starts_with("       Value     Percentile TotalCount 1/(1-Percentile)\n"));
    let count = format!("Total count    = {:12}]", number(&told, "answered"));
    assert!(text.trim_end().ends_with(&count), "{text}");
}

#[test]
fn what_cannot_be_loaded_is_an_error_with_its_fix() {
    for (words, reason) in [
        ("--symbols NONE", "an order was rejected"),
        ("--symbols NONE --protocol sbe", "the venue has no NONE"),
        ("--placement sideways", "the venue did not start"),
        ("--rate 5 --depth 1", "cannot be used with"),
        ("--rate 5 --requests 1", "cannot be used with"),
    ] {
        let output = load(words);
        assert!(!output.status.success() && output.stdout.is_empty(), "{words}");
        let told = String::from_utf8(output.stderr).unwrap();
        assert!(told.contains(reason), "{words}: {told}");
    }
}
