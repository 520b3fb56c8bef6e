//! The cases of `portcullis-perf instructions`, without valgrind. `scripts/instructions` counts
//! them.

use crate::common::PERF;
use std::process::Command;

const RECORDED: &str = include_str!("../../../scripts/instructions.txt");

#[test]
fn every_case_has_the_right_output_and_a_recorded_count() {
    let output = Command::new(PERF).args(["instructions", "--list"]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let cases = String::from_utf8(output.stdout).unwrap();
    let names = RECORDED.lines().map(|line| line.split_once(' ').unwrap().0);
    let recorded: Vec<_> = names.filter(|name| !name.starts_with("host/")).collect();
    assert_eq!(cases.lines().collect::<Vec<_>>(), recorded);
}
