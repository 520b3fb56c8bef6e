//! Waits until a program lists a problem, or no longer does.

use crate::{Venue, wait_until};
use serde_json::Value;

/// Waits for a problem of this kind in `list`, and returns it.
pub fn await_raised(kind: &str, mut list: impl FnMut() -> Value) -> Value {
    let mut found = None;
    wait_until(&format!("{kind} is raised"), || {
        found = list()
            .as_array()
            .and_then(|all| all.iter().find(|problem| problem["kind"] == kind).cloned());
        found.is_some()
    });
    found.unwrap()
}

/// Waits for a list without this kind.
pub fn await_cleared(kind: &str, mut list: impl FnMut() -> Value) {
    wait_until(&format!("{kind} has cleared"), || {
        list().as_array().is_some_and(|all| all.iter().all(|problem| problem["kind"] != kind))
    });
}

impl Venue {
    /// Waits for an empty list, apart from advice and from what depends on the machine's disk.
    #[track_caller]
    pub fn await_healthy(&self) {
        let is_harmless = |it: &Value| it["severity"] == "advice" || it["kind"] == "DiskNearlyFull";
        let mut printed = Value::Null;
        wait_until("no problem is left", || {
            let problems = self.problems();
            if problems != printed {
                eprintln!("problems: {problems}");
                printed = problems;
            }
            printed.as_array().is_some_and(|all| all.iter().all(is_harmless))
        });
        // The list follows a start by a moment.
        let status = self.operate("status");
        assert_eq!(status["rows"][0]["recovery"], Value::Null, "{status}");
    }

    /// As `operate status` has them.
    pub fn problems(&self) -> Value {
        self.operate("status")["current_problems"].clone()
    }
}
