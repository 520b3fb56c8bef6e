//! Limits what a request adds to the audit trail, and how many rejections of one admin key are
//! logged. Every host keeps the trail in memory for 30 days.

use crate::authors::KEY_PREFIX;
use admin::{Fields, Problem};
use sbe_schemas::units::NS_PER_S;
use serde_json::Value;
use std::collections::BTreeMap;

/// Longest text in the arguments or problems of an audit entry.
const TEXT_BYTES_MAX: usize = 1024;
/// The arguments of an audit entry as JSON.
pub(crate) const ARGUMENTS_BYTES_MAX: usize = 64 << 10;
/// The same for a command that the caller's role does not permit.
pub(crate) const FORBIDDEN_BYTES_MAX: usize = 2048;

/// Validation errors of one request that are logged and returned.
const PROBLEMS_MAX: usize = 1000;

/// A key earns back a forbidden command in this time.
pub(crate) const FORBIDDEN_COST_NS: u64 = 100 * NS_PER_S;
/// The same for each started KiB of validation errors.
const INVALID_COST_NS: u64 = 10 * NS_PER_S;
/// What a key may spend at once: 100 forbidden commands, or 1000 invalid ones.
const BURST_NS: u64 = 100 * FORBIDDEN_COST_NS;

/// Keeps both ends, because an error message ends with its reason.
fn shorten(text: &mut String) {
    if text.len() > TEXT_BYTES_MAX {
        let kept = TEXT_BYTES_MAX / 4;
        let head = text.floor_char_boundary(kept);
        let tail = text.ceil_char_boundary(text.len() - kept);
        *text = format!("{}{}{}", &text[..head], omitted(tail - head), &text[tail..]);
    }
}

fn omitted(bytes: usize) -> String {
    format!("[{bytes} bytes omitted]")
}

fn shorten_all(value: &mut Value) {
    match value {
        Value::String(text) => shorten(text),
        Value::Array(items) => items.iter_mut().for_each(shorten_all),
        Value::Object(fields) => fields.values_mut().for_each(shorten_all),
        _ => {}
    }
}

/// Shortens long texts, and replaces each argument that would exceed `bytes_max` by its size.
pub(crate) fn bound_arguments(arguments: &mut Fields, bytes_max: usize) {
    let mut room = bytes_max;
    for value in arguments.values_mut() {
        shorten_all(value);
        let bytes = value.to_string().len();
        match room.checked_sub(bytes) {
            Some(left) => room = left,
            None => *value = omitted(bytes).into(),
        }
    }
}

pub(crate) fn bound_problems(mut problems: Vec<Problem>) -> Vec<Problem> {
    if problems.len() > PROBLEMS_MAX {
        let more = format!("{} more errors", problems.drain(PROBLEMS_MAX..).count());
        problems.push(Problem::new("request", more, "correct those above first"));
    }
    problems.iter_mut().for_each(shorten_problem);
    problems
}

pub(crate) fn shorten_problem(Problem { key, problem, fix }: &mut Problem) {
    [key, problem, fix].into_iter().for_each(shorten);
}

/// The cost of logging these validation errors.
pub(crate) fn cost_ns(problems: &[Problem]) -> u64 {
    let bytes: usize =
        problems.iter().map(|it| it.key.len() + it.problem.len() + it.fix.len()).sum();
    (bytes as u64 / 1024 + 1) * INVALID_COST_NS
}

/// A token bucket for each admin key. Users of the operator socket own the host, and have none.
#[derive(Default)]
pub(crate) struct RejectionBudgets(BTreeMap<String, Budget>);

#[derive(Default)]
struct Budget {
    /// When everything that was spent is earned back.
    full_at: u64,
    unlogged: u64,
}

impl RejectionBudgets {
    /// Pays for a logged rejection, and returns how many were not logged since the last one.
    /// `None`: this one must not be logged either.
    pub(crate) fn spend(&mut self, author: &str, cost_ns: u64, now: u64) -> Option<u64> {
        if !author.starts_with(KEY_PREFIX) {
            return Some(0);
        }
        let budget = self.0.entry(author.into()).or_default();
        if budget.full_at >= now + BURST_NS {
            if budget.unlogged == 0 {
                tracing::warn!("{author} sends many rejected requests; not all are logged");
            }
            budget.unlogged += 1;
            return None;
        }
        budget.full_at = budget.full_at.max(now) + cost_ns;
        Some(std::mem::take(&mut budget.unlogged))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use admin::entity::fields_of;
    use serde_json::json;

    #[test]
    fn long_arguments_are_cut_visibly_and_short_ones_stay() {
        let many = vec![1; 5000];
        let mut arguments = fields_of(&json!({"a": "ä".repeat(1000), "b": many, "c": "USD"}));
        bound_arguments(&mut arguments, FORBIDDEN_BYTES_MAX);
        let cut = format!("{0}[1488 bytes omitted]{0}", "ä".repeat(128));
        assert_eq!(json!(arguments), json!({"a": cut, "b": "[10001 bytes omitted]", "c": "USD"}));
    }

    #[test]
    fn each_key_has_a_budget_of_its_own_that_refills() {
        let budgets = &mut RejectionBudgets::default();
        let mut logged = |author, now| {
            (0..300)
                .filter_map(|_| budgets.spend(author, FORBIDDEN_COST_NS, now))
                .collect::<Vec<_>>()
        };
        assert_eq!(logged("key:a", 0), [0; 100]);
        assert_eq!(logged("key:b", 0), [0; 100]);
        assert_eq!(logged("user:root@a", 0), [0; 300]);
        assert_eq!(logged("key:a", 2 * FORBIDDEN_COST_NS), [200, 0]);
    }
}
