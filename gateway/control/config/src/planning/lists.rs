//! Merges a list or table that both a host's file and commands have changed, entry by entry.

use admin::Fields;
use engine::state::admin::calendar::SCHEDULE_LINES_MAX;
use sbe_schemas::Amount;
use serde_json::Value;
use std::collections::BTreeMap;

/// The fields that identify a fee tier or a line of the schedule. Other entries are their own id.
const IDENTITY: [&str; 9] = [
    "plan",
    "fee_group",
    "volume_min",
    "time",
    "time_zone",
    "days",
    "dates",
    "instrument",
    "group",
];

/// The fields that an entry keeps when it moves to another time or volume.
const PURPOSE: [&str; 5] = ["plan", "fee_group", "phase", "instrument", "group"];

/// Fee tiers of one plan and group.
const TIERS_MAX: usize = 8;

/// The merged value of a field.
pub(super) struct Merged {
    pub(super) value: Value,
    /// The entries that commands had set, and that the file overrides.
    pub(super) lost: Vec<String>,
}

type Entries = Vec<(String, Value)>;

/// `earlier` and `edited` are the file's values, and `current` is the venue's. Null: it is absent.
pub(super) fn merge(name: &str, earlier: &Value, edited: &Value, current: &Value) -> Merged {
    let old = entries(earlier);
    let ours = entries(current);
    let by_id = |all: &Entries| all.iter().cloned().collect::<BTreeMap<_, _>>();
    let old_by_id = by_id(&old);
    let ours_by_id = by_id(&ours);
    let mut value = edited.clone();
    // An absent permission is not an empty one, so there is nothing to merge with.
    let is_absent = |value: &Value| value.is_null() && name != "position_limits";
    if current != earlier && !is_absent(edited) && !is_absent(current) {
        let theirs = entries(edited);
        let theirs_by_id = by_id(&theirs);
        let of_file = theirs.into_iter().filter_map(|(id, entry)| match old_by_id.get(&id) {
            Some(old) if *old == entry => ours_by_id.get(&id).map(|entry| (id, entry.clone())),
            _ => Some((id, entry)),
        });
        // Commands have moved such an entry, and the file has edited it too. The file wins.
        let is_contested = |(id, entry): &&(String, Value)| {
            !ours_by_id.contains_key(id) && theirs_by_id.get(id) != Some(entry)
        };
        let contested = Vec::from_iter(old.iter().filter(is_contested));
        let is_added = |(id, entry): &&(String, Value)| {
            !old_by_id.contains_key(id)
                && !theirs_by_id.contains_key(id)
                && !contested.iter().any(|(_, old)| replaces(entry, old))
        };
        let merged = of_file.chain(ours.iter().filter(is_added).cloned());
        if current.is_object() || edited.is_object() {
            value = merged.collect::<Fields>().into();
        } else if current.is_array()
            && let Some(list) = valid_list(name, merged.map(|(_, entry)| entry).collect())
        {
            value = list.into();
        }
    }
    let kept = by_id(&entries(&value));
    let is_lost = |(id, entry): &&(String, Value)| {
        old_by_id.get(id) != Some(entry) && kept.get(id) != Some(entry)
    };
    let text = |(id, entry): &(String, Value)| match current {
        Value::Object(_) => format!("{id} = {entry}"),
        _ => entry.to_string(),
    };
    Merged { lost: ours.iter().filter(is_lost).map(text).collect(), value }
}

/// Whether a line of the schedule or a fee tier takes the place of an earlier one.
fn replaces(new: &Value, old: &Value) -> bool {
    let is_same = |name: &str| new[name] == old[name];
    new.is_object() && PURPOSE.into_iter().all(is_same) && (is_same("dates") || is_same("time"))
}

fn entries(value: &Value) -> Entries {
    let id = |entry: &Value| match entry {
        Value::Object(_) => Value::from_iter(IDENTITY.map(|name| entry[name].clone())).to_string(),
        other => other.to_string(),
    };
    match value {
        Value::Array(list) => list.iter().map(|entry| (id(entry), entry.clone())).collect(),
        Value::Object(table) => table.clone().into_iter().collect(),
        _ => Vec::new(),
    }
}

/// `None`: the entries do not fit together. That must not keep a host from starting.
fn valid_list(name: &str, mut list: Vec<Value>) -> Option<Vec<Value>> {
    let is_valid = match name {
        "lines" => list.len() <= SCHEDULE_LINES_MAX,
        "tiers" => {
            let volume = |tier: &Value| tier["volume_min"].as_str()?.parse::<Amount>().ok();
            list.sort_by_key(volume);
            let mut plans = BTreeMap::<_, Vec<_>>::new();
            for tier in &list {
                let plan = (tier["plan"].as_str(), tier["fee_group"].as_str());
                plans.entry(plan).or_default().push(volume(tier));
            }
            plans.values().all(|volumes| {
                volumes[0].is_none()
                    && volumes.len() <= TIERS_MAX
                    && volumes.is_sorted_by(|a, b| a < b)
            })
        }
        _ => true,
    };
    is_valid.then_some(list)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn merged(name: &str, [earlier, edited, current]: [Value; 3]) -> (Value, usize) {
        let Merged { value, lost } = merge(name, &earlier, &edited, &current);
        (value, lost.len())
    }

    #[test]
    fn what_commands_added_or_removed_stays_so() {
        let lists =
            [json!(["a", "b", "c"]), json!(["a", "b", "file"]), json!(["b", "c", "command"])];
        assert_eq!(merged("holidays", lists), (json!(["b", "file", "command"]), 0));
        let tables = [json!({"A": "1"}), Value::Null, json!({"A": "1", "B": "2"})];
        assert_eq!(merged("position_limits", tables), (json!({"B": "2"}), 0));
        let tier = |volume: Value, ppm: u32| json!({"volume_min": volume, "taker_ppm": ppm});
        let [first, new, low, high] = [
            tier(Value::Null, 9),
            tier(Value::Null, 8),
            tier(json!("20"), 5),
            tier(json!("100"), 1),
        ];
        let tiers = [json!([first]), json!([new, high]), json!([first, low])];
        assert_eq!(merged("tiers", tiers), (json!([new, low, high]), 0));
    }

    #[test]
    fn an_entry_that_both_have_moved_is_where_the_file_says() {
        let line = |time: &str, phase: &str| json!({"time": time, "phase": phase});
        let open = line("09:00", "continuous");
        let close = |time| line(time, "closed");
        let half_day = json!({"time": "13:00", "phase": "closed", "dates": ["2037-12-24"]});
        let earlier = json!([open, close("17:30")]);
        let current = json!([open, close("18:00"), half_day]);
        let lines = [earlier.clone(), json!([open, close("20:00")]), current.clone()];
        assert_eq!(merged("lines", lines), (json!([open, close("20:00"), half_day]), 1));

        // An edit of another line leaves the command's close.
        let early_open = line("08:00", "continuous");
        let lines = [earlier, json!([early_open, close("17:30")]), current];
        assert_eq!(merged("lines", lines), (json!([early_open, close("18:00"), half_day]), 0));

        let tiers = ["100", "300", "200"].map(|volume| json!([{}, {"volume_min": volume}]));
        assert_eq!(merged("tiers", tiers), (json!([{}, {"volume_min": "300"}]), 1));
    }

    #[test]
    fn the_file_wins_a_conflict_and_what_it_overrides_is_reported() {
        let tables = [json!({"A": "1"}), json!({"A": "2"}), json!({"A": "3"})];
        assert_eq!(merged("position_limits", tables), (json!({"A": "2"}), 1));
        let lists = [json!(["a"]), Value::Null, json!(["a", "b"])];
        assert_eq!(merged("instruments", lists), (Value::Null, 1));
        let first = json!({"plan": "p"});
        let second = json!({"plan": "p", "volume_min": "5"});
        let tiers = [json!([first]), json!([]), json!([first, second])];
        assert_eq!(merged("tiers", tiers), (json!([]), 1));
        assert_eq!(merged("tick", [json!("1"), json!("2"), json!("3")]), (json!("2"), 0));
    }
}
