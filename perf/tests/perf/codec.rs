//! `portcullis-perf codec` measures what it says it does, and the codec allocates nothing.
//!
//! A process of its own, so that nothing else allocates while it counts.

use std::process::Command;

fn codec(more: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_portcullis-perf"));
    let output = command.args(["codec", "--batches", "20"]).args(more).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn every_order_is_taken_and_nothing_is_allocated() {
    let reported: serde_json::Value = serde_json::from_str(&codec(&["--json"])).unwrap();
    let number = |path: &str| reported.pointer(path).and_then(serde_json::Value::as_f64).unwrap();
    for part in ["frame", "scan", "check", "general_decode", "decode", "encode"] {
        assert_eq!(number(&format!("/{part}/allocations")), 0.0, "{part}");
        let (median, fast) =
            (number(&format!("/{part}/median_ns")), number(&format!("/{part}/fast_ns")));
        assert!(fast > 0.0 && fast <= median, "{part}: {fast}, {median}");
    }
    assert!((187.0..=193.0).contains(&number("/order_bytes")));
    assert!(number("/report_fields") >= 20.0);
    assert!(codec(&[]).contains("ExecutionReport of "));
}

#[test]
#[ignore = "full tier: compares times"]
fn decoding_takes_longer_than_framing() {
    let reported: serde_json::Value = serde_json::from_str(&codec(&["--json"])).unwrap();
    // The fastest batches, which no other process has interrupted.
    let [decode, frame] =
        ["decode", "frame"].map(|part| reported[part]["fast_ns"].as_f64().unwrap());
    assert!(decode > frame, "{reported}");
}
