//! `portcullis-perf feed`: what is measured is what was said, over real sockets and beside a real
//! venue.

use serde_json::Value;
use std::process::{Command, Output};

fn perf(arguments: &[&str]) -> Output {
    Command::new(crate::common::PERF).arg("feed").args(arguments).output().unwrap()
}

fn result(arguments: &[&str]) -> Value {
    let output = perf(arguments);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
#[ignore = "full tier: a timed load"]
fn what_an_engine_tells_comes_to_a_subscriber_and_every_step_takes_time() {
    // After a lost packet no checksum is verified, and the default buffer lasts 10 ms.
    let command_line = "rate --ops 5000 --rounds 2 --rates 20000 --buffer 16777216 --json";
    let result = result(&command_line.split(' ').collect::<Vec<_>>());
    assert!(result["events"].as_u64().unwrap() > 5000, "{result}");
    assert!(result["callsInBursts"].as_u64() <= result["packets"].as_u64(), "{result}");
    let steps: Vec<f64> = result["steps"]
        .as_array()
        .unwrap()
        .iter()
        .map(|s| s["medianNs"].as_f64().unwrap())
        .collect();
    assert!(steps.len() == 4 && steps.iter().all(|ns| *ns > 1.0), "{result}");
    let subscriber = &result["subscriber"][0];
    assert!(subscriber["checksumsVerified"].as_u64().unwrap() > 20, "{result}");
    assert!(subscriber["toldPerS"].as_u64().unwrap() <= 20_100, "{result}");
}

#[test]
fn af_xdp_on_loopback_is_rejected_with_the_reason() {
    let output = perf(&["rate", "--ops", "1000", "--transport", "xdp"]);
    let result = String::from_utf8(output.stderr).unwrap();
    assert!(
        !output.status.success() && result.contains("lo is not an Ethernet interface"),
        "{result}"
    );
}

#[test]
#[ignore = "full tier: timed floods"]
fn orders_are_answered_beside_every_abuse() {
    testkit::program();
    let command_line = "abuse --orders 200 --rounds 1 --flood 5000 --json";
    let result = result(&command_line.split(' ').collect::<Vec<_>>());
    let rows = result["abuse"].as_array().unwrap();
    assert_eq!(rows.len(), 6, "{result}");
    for row in rows {
        let (p50, p99) = (row["p50Ns"].as_u64().unwrap(), row["p99Ns"].as_u64().unwrap());
        assert!(1000 < p50 && p50 <= p99, "{result}");
    }
}
