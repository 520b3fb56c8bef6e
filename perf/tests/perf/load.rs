//! `portcullis-perf load` with a venue that it starts itself: what it says, never how fast.

use hdrhistogram::serialization::interval_log::{IntervalLogIterator, LogEntry};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use crate::common::PERF;

fn load(command_line: &str) -> Output {
    testkit::program();
    let mut command = Command::new(PERF);
    command.args(["load", "--start", "--durability", "process", "--transport", "mio", "--json"]);
    command.args(["--warmup", "0.05"]);
    command.args(command_line.split_whitespace()).output().unwrap()
}

fn result(command_line: &str) -> Value {
    let output = load(command_line);
    let result: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    // A busy machine can miss any rate.
    let mut problems = result["problems"].as_array().into_iter().flatten();
    let is_late = |problem: &Value| {
        let text = problem.as_str().unwrap();
        text.starts_with("the rate was missed") || text.starts_with("no rate holds")
    };
    let is_whole = result.is_object() && problems.all(is_late);
    assert!(is_whole, "{command_line}: {}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(output.status.success(), result["problems"][0].is_null());
    result
}

fn number(result: &Value, name: &str) -> u64 {
    result[name].as_u64().unwrap_or_else(|| panic!("{name}: {result}"))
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
    let result: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(number(&result, "answered") > 0 && number(&result, "lost") == 0, "{result}");
}

/// Everything that was due gets its response once, and service is a part of latency.
fn check_open(result: &Value, rate: u64) {
    let (due, responded) = (number(result, "due"), number(result, "answered"));
    assert!(due.abs_diff(rate / 2) <= 1, "{due} of {rate}/s in half a second");
    assert!(responded.abs_diff(due) <= 1 && number(result, "lost") == 0, "{responded} of {due}");
    for name in ["latency", "service", "client_late"] {
        assert_eq!(number(&result[name], "count"), responded, "{name}");
    }
    let p50 = |name: &str| number(&result[name], "p50_ns");
    assert!(p50("service") <= p50("latency") + p50("latency") / 500, "{result}");
    assert!(number(&result["memory"], "all_sessions_kib") > 1000);
    assert!(number(result, "venue_cpu_ns_per_request") > 100);
}

#[test]
#[ignore = "full tier: a timed load"]
fn in_the_open_loop_all_that_is_due_is_asked_and_answered_once() {
    for (arguments, second) in [
        ("--rate 400 --sessions 3 --mix order-cancel", "cancel"),
        ("--rate 400 --sessions 7 --mix trade", "trade"),
        ("--rate 400 --sessions 7 --mix trade --funded", "trade"),
        ("--rate 400 --sessions 2 --mix limit-cancel", "cancel"),
        ("--rate 400 --sessions 5 --mix trade --protocol sbe", "trade"),
        ("--rate 400 --sessions 2 --mix limit-cancel --protocol sbe", "cancel"),
    ] {
        let result = result(&format!("--seconds 0.5 {arguments}"));
        check_open(&result, 400);
        let (first, second) = (number(&result["order"], "count"), number(&result[second], "count"));
        assert!(first.abs_diff(second) <= 7, "{arguments}: {first} and {second}");
    }
}

/// The seed fixes the number of requests, however long the machine takes for them.
#[test]
fn the_default_open_loop_trades_between_sessions_on_a_full_book() {
    let mut due = Vec::new();
    for arguments in ["--protocol fix --funded", "--protocol sbe"] {
        let result = result(&format!("--rate 2000 --seconds 0.1 --book 2000 {arguments}"));
        assert_eq!((&result["mix"], &result["arrivals"]), (&"market".into(), &"poisson".into()));
        let counts = ["order", "cancel", "trade"].map(|kind| number(&result[kind], "count"));
        assert!(!counts.contains(&0), "{result}");
        assert_eq!(counts.iter().sum::<u64>(), number(&result, "due"));
        let verified = &result["verified"];
        assert!(number(verified, "trades") >= counts[2], "{verified}");
        assert!(number(verified, "open_orders_min") > 1900, "{verified}");
        assert!(number(verified, "open_orders_max") < 2100, "{verified}");
        let background = &result["background"];
        assert_eq!(
            (number(background, "snapshots"), number(background, "segments_reused")),
            (0, 0)
        );
        due.push(number(&result, "due"));
    }
    assert_eq!(due[0], due[1]);
}

#[test]
fn the_floor_gets_the_same_arrivals_in_every_mix() {
    let allowed = sys::threads::cpu::allowed_cores().unwrap();
    let cores = format!("--cores {},{}", allowed[0], allowed[allowed.len() - 1]);
    for mix in ["market --book 1000", "trade", "limit-cancel"] {
        let load = "--rate 2000 --seconds 0.1 --sessions 3 --arrivals poisson --with-floor";
        let result = result(&format!("{load} {cores} --mix {mix}"));
        let floor = &result["floor"];
        assert_eq!(number(floor, "due"), number(&result, "due"));
        for run in [&result, floor] {
            assert_eq!(number(run, "answered"), number(run, "due"));
            assert!(run["steal_ms"].is_u64(), "{run}");
        }
        let p99 = |run: &Value| number(&run["latency"], "p99_ns") as f64;
        let ratio = result["ratio"]["latency"]["p99"].as_f64().unwrap();
        assert!((ratio * p99(floor) / p99(&result) - 1.0).abs() < 1e-6, "{result}");
    }
}

#[test]
#[ignore = "full tier: a timed load"]
fn a_long_run_has_timestamps_snapshots_and_reused_segments() {
    let small = "--set host.segment_kib=128 --set host.snapshot_commands=1000";
    // Only a snapshot frees segments, and the shadow engine yields to other work on a busy host.
    let (seconds, result) = [4, 16, 64]
        .into_iter()
        .map(|seconds| {
            (seconds, result(&format!("--rate 2000 --seconds {seconds} --book 1000 {small}")))
        })
        .find(|(_, result)| number(&result["background"], "segments_reused") > 0)
        .expect("a run with a reused segment");
    let background = &result["background"];
    assert!(number(background, "snapshots") > 0, "{background}");
    assert_eq!(
        number(&result["wire"], "count") + number(&result, "unstamped"),
        number(&result, "due")
    );
    assert!(number(&result, "unstamped") * 2 < number(&result, "due"), "{result}");
    assert!(number(&result["wire"], "p50_ns") <= number(&result["service"], "p50_ns"), "{result}");
    assert_eq!(result["spread"]["wire_p99"]["each_ns"].as_array().unwrap().len(), seconds);
}

/// The floor fills an order without a counterparty.
#[test]
#[ignore = "full tier: waits for the timeout of the missing reports"]
fn a_server_that_only_pretends_to_trade_fails_the_audit() {
    let mut command = Command::new(PERF);
    command.args(["answers", "0", "--attached"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut floor = command.spawn().unwrap();
    let address = BufReader::new(floor.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let load = "load --mix market --sessions 2 --book 1000 --rate 1000 --seconds 0.2 --connect";
    let output = Command::new(PERF).args(load.split(' ')).arg(address).output().unwrap();
    // Waiting closes its standard input.
    assert!(floor.wait().unwrap().success());
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && error.contains("only one side of trade"), "{error}");
}

#[test]
fn in_the_closed_loop_every_session_has_its_requests_and_idle_ones_none() {
    for protocol in ["fix", "sbe"] {
        let load = "--sessions 4 --depth 3 --idle 20 --mix trade --requests 400";
        let result = result(&format!("--protocol {protocol} {load}"));
        assert_eq!((&result["idle"], &result["depth"]), (&20.into(), &3.into()));
        assert!(result["rate"].is_null() && number(&result, "lost") == 0, "{result}");
        assert_eq!(number(&result, "answered"), 400);
        assert!(result["wire"].is_null() && result["background"].is_null(), "{result}");
        let (orders, trades) =
            (number(&result["order"], "count"), number(&result["trade"], "count"));
        assert!(orders.abs_diff(trades) <= 12, "{orders} and {trades}");
        assert!(result["memory"]["logon_bytes"].is_u64(), "{result}");
        // Room for a session is taken at start, whether it is logged on or not.
        assert!(number(&result["memory"], "session_bytes") > 1000, "{result}");
    }
}

/// Which rates hold depends on the machine. The unit tests of the search check their order.
#[test]
#[ignore = "full tier: timed loads"]
fn a_search_reports_the_highest_rate_that_held_or_that_none_did() {
    let found = result("--seconds 0.1 --find-max --p99-us 10000000 --rate 400");
    let tried = found["search"]["tried"].as_array().unwrap();
    assert!(tried.len() > 1, "{found}");
    let held = tried.iter().filter(|step| {
        number(step, "answered_per_s") * 100 >= number(step, "due_per_s") * 98
            && number(step, "lost") == 0
            && number(step, "p99_ns") <= 10_000_000_000
    });
    let highest = held.map(|step| number(step, "rate")).max();
    assert_eq!(found["search"]["highest_rate"].as_u64(), highest, "{found}");
    assert!(highest.is_none_or(|rate| found["rate"] == rate), "{found}");
    let output = load("--seconds 0.1 --find-max --p99-us 1 --rate 1000");
    assert_eq!(output.status.code(), Some(1));
    let none: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(none["search"]["highest_rate"].is_null(), "{none}");
}

#[test]
fn a_run_over_tls_has_its_own_steps_and_a_log_of_histograms() {
    let file =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.hlog", std::process::id()));
    let result =
        result(&format!("--tls --rate 300 --seconds 2 --book 1000 --hlog {}", file.display()));
    assert_eq!(result["target"]["transport"], "TLS");
    // Without the orders that have filled the book.
    assert!((600..1000).contains(&number(&result["venue_stages"]["write"], "count")), "{result}");
    for step in ["socket", "decode", "log", "engine", "encode", "send"] {
        let p50 = number(&result["venue_stages"][step], "p50_ns");
        assert!((1..number(&result["latency"], "max_ns")).contains(&p50), "{step}: {p50}");
    }
    let log = std::fs::read(&file).unwrap();
    std::fs::remove_file(&file).unwrap();
    let tags = IntervalLogIterator::new(&log).filter_map(|entry| match entry.unwrap() {
        LogEntry::Interval(interval) => Some(interval.tag().map(|tag| tag.as_str())),
        _ => None,
    });
    assert!(tags.eq([None, Some("wire"), None, Some("wire")]));
}

#[test]
fn percentiles_go_to_a_file_that_histogram_tools_read() {
    let file =
        PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.hgrm", std::process::id()));
    let result = result(&format!("--depth 1 --requests 200 --hgrm {}", file.display()));
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::remove_file(&file).unwrap();
    assert!(text.starts_with("       Value     Percentile TotalCount 1/(1-Percentile)\n"));
    let count = format!("Total count    = {:12}]", number(&result, "answered"));
    assert!(text.trim_end().ends_with(&count), "{text}");
}

#[test]
fn what_cannot_be_loaded_is_an_error_with_its_fix() {
    for (arguments, reason) in [
        ("--symbols NONE", "an order was rejected"),
        ("--symbols NONE --protocol sbe", "the venue has no NONE"),
        ("--placement sideways", "the venue did not start"),
        ("--rate 5 --depth 1", "cannot be used with"),
        ("--rate 5 --requests 1", "cannot be used with"),
        ("--rate 400 --book 1000 --set limits.orders_max=500", "an order was rejected"),
        ("--rate 400 --book 1000 --set limits.orders_max=500 --protocol sbe", "Rejected"),
        ("--cores 1000,0", "core 1000 does not exist"),
        ("--set host.no_such_key=1", "the venue did not start"),
    ] {
        let output = load(arguments);
        assert!(!output.status.success() && output.stdout.is_empty(), "{arguments}");
        let result = String::from_utf8(output.stderr).unwrap();
        assert!(result.contains(reason), "{arguments}: {result}");
    }
}

#[test]
fn the_load_is_divided_among_partitions() {
    testkit::program();
    let command_line = "load --start --durability process --partitions 2 --funded --sessions 4 --rate 200 --seconds 1 --warmup 0.05 --json";
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_portcullis-perf"))
        .args(command_line.split(' '))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let result: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let requests = |share: &serde_json::Value| share["requests"].as_u64().unwrap();
    let shares = result["partitions"].as_array().unwrap();
    assert!(shares.len() == 2 && shares.iter().all(|share| requests(share) > 0), "{result}");
    assert!(
        result["single"]["funds_waits"] == 0 && shares[1]["funds_waits"].as_u64().unwrap() > 0,
        "{result}"
    );
    assert!(result["busiest_ratio"].as_f64().unwrap() > 0.0);
}

#[test]
#[ignore = "full tier: a timed load"]
fn the_realistic_flow_is_the_same_work_on_one_thread_and_on_three() {
    let flow = "--mix realistic --sessions 12 --instruments 30 --book 3000 --rate 2000 --seconds 1 --tick-us 2000";
    let due =
        ["--threads 1", "--threads 3 --with-floor", "--threads 2 --protocol sbe"].map(|options| {
            let result = result(&format!("{flow} {options}"));
            assert_eq!(result["answered"], result["due"]);
            for count in [
                &result["replace"]["count"],
                &result["verified"]["trades"],
                &result["market_data_messages"],
            ] {
                assert!(count.as_u64() > Some(20), "{result}");
            }
            number(&result, "due")
        });
    assert_eq!(due, [due[0]; 3]);
    assert_eq!(
        result(&format!("{flow} --partitions 2"))["partitions"].as_array().unwrap().len(),
        2
    );
}

#[test]
#[ignore = "full tier: a timed load"]
fn a_floor_that_writes_answers_every_request_or_says_that_it_cannot_write() {
    let options = "--rate 200 --seconds 0.1 --with-floor --floor-writes-in";
    let result = result(&format!("{options} {}", env!("CARGO_TARGET_TMPDIR")));
    assert_eq!(number(&result["floor"], "answered"), number(&result, "due"));
    let output = load(&format!("{options} /nowhere"));
    assert!(!output.status.success());
    assert!(String::from_utf8_lossy(&output.stderr).contains("/nowhere"));
}
