//! The cases of `portcullis-perf work-count`, without valgrind. `scripts/instructions-growth` counts
//! them.

use crate::common::PERF;
use std::process::Command;

const SCHEMA: &str = include_str!("../../../sbe-schemas/schemas/journal.xml");

#[test]
fn every_command_has_a_case_that_produces_its_events() {
    let output =
        Command::new(PERF).args(["work-count", "--list", "--size", "10"]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let cases = String::from_utf8(output.stdout).unwrap();
    let messages = SCHEMA.split("<sbe:message name=\"").skip(1);
    let commands = messages.filter(|message| message.contains("type=\"CommandHead\""));
    let mut names: Vec<_> = commands.map(|command| command.split_once('"').unwrap().0).collect();
    assert_eq!(names.len(), SCHEMA.matches("type=\"CommandHead\"").count());
    assert!(names.contains(&"NewOrder"));
    names.retain(|name| !cases.lines().any(|case| case.starts_with(&format!("{name} ("))));
    assert!(names.is_empty(), "add cases to perf/micro/src/work_count/cases for {names:?}");
}
