//! Tests of market data over FIX, as described in docs/fix/market-data.md.
//!
//! `rules/` has a script for each rule. `script.rs` plays them in the world of `world.rs`: a real
//! engine and the real sessions on one thread. `books.rs` compares books of clients with the feed
//! after random orders. `document.rs` runs the examples of the page. `binary.rs` runs the real
//! process with hostile and ordinary clients.

mod binary;
mod books;
mod client;
mod document;
#[allow(dead_code, reason = "the feed's tests use the rest")]
#[path = "../../../../marketdata/tests/feed/venue.rs"]
mod exchange;
mod fairness;
mod script;
mod world;

use std::path::Path;

#[test]
fn every_rule_holds() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/process/fix_feed/rules");
    let mut wrong = Vec::new();
    let mut cases = 0;
    for file in std::fs::read_dir(root).unwrap() {
        let path = file.unwrap().path();
        let text = std::fs::read_to_string(&path).unwrap();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        // Each case runs alone, so that a failure does not hide others.
        let mut first_line = 1;
        for case in text.split("\n\n") {
            match script::play(&name, case) {
                Ok(played) => cases += played,
                Err(error) => wrong.push(format!("(case from line {first_line}) {error}")),
            }
            first_line += case.lines().count() + 1;
        }
    }
    assert!(wrong.is_empty(), "{} of {cases} went wrong\n{}", wrong.len(), wrong.join("\n"));
    assert!(cases > 50, "{cases}");
}

#[test]
fn a_script_that_is_not_true_is_found() {
    let begin = "A logs on\nA > V 262=r 263=1 264=0 265=1 267=1 269=0 146=1 55=SYM1\n";
    for wrong in ["A < W 268=1", "A < X 268=0", "A < W 262!", "A < nothing", "A < closed", ""] {
        assert!(script::play("wrong", &format!("{begin}{wrong}")).is_err(), "{wrong}");
    }
}
