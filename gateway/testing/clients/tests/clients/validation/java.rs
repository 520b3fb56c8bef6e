//! Validation by QuickFIX/J and by Philadelphia, in one run of `Validator.java`.

use super::{SAMPLES, Sample, assert_only_planted_faults};
use crate::dictionaries::published;
use crate::java::{arguments, libraries};
use std::fmt::Write;
use std::process::Command;
use std::sync::OnceLock;

#[test]
fn quickfix_j_accepts_every_message() {
    check_column(0);
}

#[test]
fn philadelphia_parses_every_message() {
    check_column(1);
}

fn check_column(column: usize) {
    static OUTPUT: OnceLock<String> = OnceLock::new();
    let Some(libraries) = libraries() else { return };
    let lines = OUTPUT.get_or_init(|| validate(libraries)).lines();
    assert_only_planted_faults(lines.map(|line| line.split('\t').nth(column).unwrap().into()));
}

fn validate(libraries: &str) -> String {
    let mut input = String::new();
    for sample in SAMPLES.iter().flatten() {
        let [transport, application] = dictionaries(sample);
        for message in sample.with_planted_fault() {
            writeln!(input, "{transport}\t{application}\t{message}").unwrap();
        }
    }
    let folder = testkit::scratch("validator");
    let file = folder.join("messages.tsv");
    std::fs::write(&file, input).unwrap();
    let ran =
        Command::new("java").args(arguments(libraries, "Validator")).arg(file).output().unwrap();
    assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
    std::fs::remove_dir_all(folder).unwrap();
    String::from_utf8(ran.stdout).unwrap()
}

/// QuickFIX/J finds its stock dictionaries on the class path.
fn dictionaries(sample: &Sample) -> [String; 2] {
    match sample.version {
        version if sample.venue_tags => published(version, sample.is_market_data),
        "FIX.4.2" => ["FIX42.xml"; 2].map(String::from),
        "FIX.4.4" => ["FIX44.xml"; 2].map(String::from),
        _ => ["FIXT11.xml", "FIX50SP2.xml"].map(String::from),
    }
}
