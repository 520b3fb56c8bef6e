//! Names all missing keys of a file at once. The parser stops at the first.

use crate::ConfigError;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

const REQUIRED_TABLES: [&str; 3] = ["venue", "host", "fix"];
const FIX: &str =
    "add it; `portcullis serve --print-config` shows common keys, and docs/configuration.md all";

/// By table, if the file has that.
const REQUIRED_KEYS: [(&str, &[&str]); 17] = [
    ("venue", &["comp_id", "day_end"]),
    ("host", &["data", "durability"]),
    ("fix", &["listen"]),
    ("sbe", &["listen"]),
    ("tls", &["certificate", "key"]),
    ("fix_market_data", &["listen"]),
    ("feed", &["a", "b", "snapshot", "interface", "ttl"]),
    ("log_stream", &["listen", "key"]),
    ("cluster", &["name", "hosts"]),
    ("instrument", &["symbol", "tick", "lot", "quantity_max"]),
    ("asset", &["name"]),
    ("firm", &["number"]),
    ("account", &["name", "firm"]),
    ("session", &["comp_id"]),
    ("hours", &["name", "days", "start", "end", "time_zone"]),
    ("schedule", &["time", "phase"]),
    ("fee_tier", &["maker_ppm", "taker_ppm"]),
];

/// One error for each missing key. `None`: only a nested table lacks one.
pub(crate) fn missing_in(text: &str, file: &str) -> Option<Vec<ConfigError>> {
    let tables = DeTable::parse(text).ok()?;
    let line_ends = Vec::from_iter(text.match_indices('\n').map(|(at, _)| at));
    let mut errors = Vec::new();
    for (name, keys) in REQUIRED_KEYS {
        let mut check = |label: &str, table: Option<&Spanned<DeValue<'_>>>| {
            let line = table.map(|it| 1 + line_ends.partition_point(|end| *end < it.span().start));
            let is_missing = |key: &&&str| table.is_none_or(|it| it.get_ref().get(**key).is_none());
            errors.extend(keys.iter().filter(is_missing).map(|key| ConfigError {
                file: file.into(),
                line,
                key: format!("{label}.{key}"),
                problem: format!("missing field `{key}`"),
                fix: FIX.into(),
            }));
        };
        let table = tables.get_ref().get(name);
        match table.map(Spanned::get_ref) {
            Some(DeValue::Array(rows)) => {
                for (at, row) in rows.iter().enumerate() {
                    check(&format!("{name}[{at}]"), Some(row));
                }
            }
            None if !REQUIRED_TABLES.contains(&name) => {}
            _ => check(name, table),
        }
    }
    (!errors.is_empty()).then_some(errors)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Config;

    #[test]
    fn the_keys_are_those_that_the_generated_reference_requires() {
        let page = include_str!("../../../../docs/configuration.md");
        let rows = page.lines().filter(|line| line.contains("| **required** |"));
        let documented = Vec::from_iter(rows.filter_map(|row| row.split('`').nth(1)));
        assert_eq!(REQUIRED_KEYS.map(|(_, keys)| keys).concat(), documented);
    }

    #[test]
    fn all_missing_keys_are_named_at_once_and_no_others_are_needed() {
        let text =
            "venue.comp_id = 'X'\n[host]\ndata = 'data'\n[[instrument]]\nsymbol = 'A'\nlot = '1'";
        let errors = Config::parse_unchecked(text, "test").unwrap_err();
        assert_eq!(
            Vec::from_iter(errors.iter().map(|error| &error.key[..])).join(" "),
            "venue.day_end host.durability fix.listen instrument[0].tick instrument[0].quantity_max"
        );
        assert_eq!(errors[3].line, Some(4));
        let added =
            "venue.day_end = '22:00'\nfix.listen = '127.0.0.1:9001'\n[host]\ndurability = 'disk'";
        let whole = text.replace("[host]", added) + "\ntick = '1'\nquantity_max = '9'";
        let (short, demo) = (Config::parse(&whole, "test").unwrap(), Config::demo());
        assert_eq!(
            format!("{:?}", (short.fix, short.feed)),
            format!("{:?}", (demo.fix, demo.feed))
        );
    }
}
