//! During a rolling upgrade, a host under earlier rules must apply and read each change.

use super::super::draft::Edit;
use admin::properties::field_newer_than;
use admin::{Key, Kind, Problem};
use engine::Rules;
use engine::log::admin_request::Change;
use engine::state::market::timetable::LINES_MAX;
use sbe_schemas::header::{Message, header};
use sbe_schemas::journal as j;

/// The fix of each such problem.
pub const FINISH_UPGRADE: &str = "finish the upgrade first";

/// The limits that a host under rules 11 accepts.
const LIMITS_MAX: [(&str, u64); 2] = [("accounts_max", 100_000), ("assets_max", 1000)];

/// Makes a new account shared, as such a host does. Returns a warning if it was private.
pub(super) fn share_new_account(edit: &mut Edit) -> Option<String> {
    let is_new = edit.key.kind == Kind::Account && edit.before.is_none();
    let was_private = is_new && edit.after.remove("shared")? == false;
    was_private.then(|| format!("{} is shared; set shared=false after the upgrade", edit.key))
}

/// Why an edit must wait for the end of the upgrade.
pub(super) fn problem_of_edit(Edit { key, after, .. }: &Edit, rules: Rules) -> Option<Problem> {
    let is_above =
        |(name, max): &(&str, u64)| after.get(*name).and_then(|n| n.as_u64()) > Some(*max);
    let limit = LIMITS_MAX.into_iter().find(is_above).filter(|_| !rules.has_customers());
    let lines = after.get("lines").and_then(|lines| lines.as_array()).map_or(0, Vec::len);
    match field_newer_than(rules.version(), key.kind, after).or(limit.map(|(name, _)| name)) {
        Some(field) => Some(problem(key, &format!("this {field}"))),
        None => (lines > LINES_MAX && !rules.schedules_groups())
            .then(|| problem(key, "a schedule of more than 16 lines")),
    }
}

/// The same for what only the commands of a plan show.
pub(super) fn problem_of_steps(steps: &[Change]) -> Option<Problem> {
    let is_new = |slot: &[u8]| {
        header(slot).is_ok_and(|it| it.template_id.get() >= j::AssetDefine::TEMPLATE_ID)
            || has_wide_amount(slot)
    };
    let subject = "a long asset name, a positive price_min or an amount above 92 billion";
    let request = Key::new(Kind::Venue, "");
    steps.iter().flat_map(Change::commands).any(is_new).then(|| problem(&request, subject))
}

pub fn has_wide_amount(slot: &[u8]) -> bool {
    let transfer = j::Transfer::read(slot).map(|it| it.exact_amount());
    let amount = transfer.or_else(|_| j::LedgerPost::read(slot).map(|it| it.exact_amount()));
    amount.is_ok_and(|amount| amount.narrow().is_none())
}

pub(in crate::planning) fn problem(key: &Key, subject: &str) -> Problem {
    Problem::new(key, format!("{subject} needs the new version on all hosts"), FINISH_UPGRADE)
}

#[cfg(test)]
mod tests {
    use super::super::super::draft::Draft;
    use super::super::super::file::host_part;
    use super::super::super::store::Store;
    use super::super::Plan;
    use crate::Config;
    use engine::{Engine, Limits, Rules};
    use serde_json::{Value, json};

    fn plan(instrument: &Value, account: &Value) -> Plan {
        let mut tables = json!({
            "instrument": {"symbol": "X", "tick": "1", "lot": "1", "quantity_max": "9", "base": "X", "quote": "USD"},
            "firm": {"number": 1},
            "account": {"firm": 1, "name": "A"},
        });
        for (table, more) in [("instrument", instrument), ("account", account)] {
            tables[table].as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        }
        let store = Store::default();
        let mut draft = Draft::default();
        draft.apply(&store, tables.as_object().unwrap(), |_, _, _| false);
        draft.rules = Some(Rules::new(11_u32));
        Plan::new(draft, &store, &Engine::new(Limits::default()), &host_part(&Config::demo()))
    }

    #[test]
    fn display_names_expiries_and_larger_schedules_wait_for_rules_15() {
        let line = json!({"time": "09:00", "phase": "closed"});
        for tables in [
            json!({"firm": {"number": 1, "display_name": "A"}}),
            json!({"schedule": [{"time": "09:00", "phase": "closed", "group": "G"}]}),
            json!({"schedule": vec![line; 17]}),
            json!({"instrument": {"symbol": "X", "tick": "1", "lot": "1", "quantity_max": "9", "expires_at": "2100-01-01T00:00:00Z"}}),
        ] {
            let problems = [14_u32, 15].map(|rules| {
                let store = Store::default();
                let mut draft = Draft::default();
                draft.apply(&store, tables.as_object().unwrap(), |_, _, _| false);
                draft.rules = Some(Rules::new(rules));
                let engine = Engine::new(Limits::default());
                Plan::new(draft, &store, &engine, &host_part(&Config::demo())).problems.len()
            });
            assert_eq!(problems, [1, 0], "{tables}");
        }
    }

    #[test]
    fn names_with_the_same_hash_wait_for_rules_14() {
        let tables = json!({"asset": [{"name": "GB00BK1PKQ95"}, {"name": "GB00BMTS0Z37"}]});
        let [before, after] = [13_u32, 14].map(|rules| {
            let store = Store::default();
            let mut draft = Draft::default();
            draft.apply(&store, tables.as_object().unwrap(), |_, _, _| false);
            draft.rules = Some(Rules::new(rules));
            let engine = Engine::new(Limits::default());
            Plan::new(draft, &store, &engine, &host_part(&Config::demo())).problems
        });
        assert_eq!((before.len(), after.len()), (1, 0));
        assert!(before[0].key.ends_with("Z37") && before[0].problem.contains("on all hosts"));
    }

    #[test]
    fn controls_over_money_wait_for_rules_15() {
        let tables = json!({"asset": {"name": "USD", "withdrawals_stopped": true}});
        let problems = [14_u32, 15].map(|rules| {
            let store = Store::default();
            let mut draft = Draft::default();
            draft.apply(&store, tables.as_object().unwrap(), |_, _, _| false);
            draft.rules = Some(Rules::new(rules));
            let engine = Engine::new(Limits::default());
            Plan::new(draft, &store, &engine, &host_part(&Config::demo())).problems.len()
        });
        assert_eq!(problems, [1, 0]);
    }

    #[test]
    fn earlier_changes_work_during_an_upgrade_and_new_ones_wait() {
        let earlier = plan(&json!({}), &json!({"deposit": {"USD": "5"}}));
        assert!(earlier.problems.is_empty() && earlier.warnings[0].contains("1/A is shared"));
        assert!(earlier.changes.iter().all(|change| !change.after.contains_key("shared")));
        for (instrument, account) in [
            (json!({"tick_table": "10:5"}), json!({})),
            (json!({"iceberg_counts_fills": true}), json!({})),
            (json!({"price_min": "2"}), json!({})),
            (json!({"base": "A-LONG-NAME"}), json!({})),
            (json!({}), json!({"position_limits": {"X": "1"}})),
            (json!({}), json!({"deposit": {"USD": "100000000000"}})),
        ] {
            let problems = plan(&instrument, &account).problems;
            assert!(problems[0].problem.contains("on all hosts"), "{instrument} {account}");
        }
    }
}
