//! Names all missing keys of a file at once. The parser stops at the first.

use crate::{Config, ConfigError};
use admin::required_keys::RequiredKeys;
use std::sync::LazyLock;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

const FIX: &str =
    "add it; `portcullis serve --print-config` shows common keys, and docs/configuration.md all";

pub(crate) static REQUIRED: LazyLock<RequiredKeys> = LazyLock::new(RequiredKeys::of::<Config>);

/// One error for each missing key. `None`: only a nested table lacks one.
pub(crate) fn missing_in(text: &str, file: &str) -> Option<Vec<ConfigError>> {
    let tables = DeTable::parse(text).ok()?;
    let line_ends = Vec::from_iter(text.match_indices('\n').map(|(at, _)| at));
    let mut errors = Vec::new();
    let mut lacks_required_key = false;
    for name in REQUIRED.tables() {
        for (label, table) in tables_named(tables.get_ref(), name) {
            let value = table.map(Spanned::get_ref);
            let mut missing = REQUIRED.in_table(name).to_vec();
            missing.retain(|key| value.is_none_or(|value| value.get(*key).is_none()));
            lacks_required_key |= !missing.is_empty();
            if name == "session" {
                missing.extend(value.and_then(missing_secret));
            }
            let line = table.map(|it| 1 + line_ends.partition_point(|end| *end < it.span().start));
            errors.extend(missing.into_iter().map(|key| ConfigError {
                file: file.into(),
                line,
                key: format!("{label}.{key}"),
                problem: format!("missing field `{key}`"),
                fix: FIX.into(),
            }));
        }
    }
    // A missing secret is not what has stopped the parser.
    lacks_required_key.then_some(errors)
}

/// Each with its name in messages. `None`: the file lacks a table that it must have.
fn tables_named<'file>(
    file: &'file DeTable<'file>,
    name: &str,
) -> Vec<(String, Option<&'file Spanned<DeValue<'file>>>)> {
    let table = file.get(name);
    match table.map(Spanned::get_ref) {
        Some(DeValue::Array(rows)) => {
            rows.iter().enumerate().map(|(at, row)| (format!("{name}[{at}]"), Some(row))).collect()
        }
        None if !REQUIRED.outermost().contains(&name) => Vec::new(),
        _ => vec![(name.into(), table)],
    }
}

/// The usual key for the secret of a session that has none.
fn missing_secret(session: &DeValue<'_>) -> Option<&'static str> {
    let alternatives = ["password_hash", "hmac_key", "ed25519_key", "customers"];
    if alternatives.into_iter().any(|key| session.get(key).is_some()) {
        return None;
    }
    match session.get("protocol").and_then(|protocol| protocol.get_ref().as_str()) {
        Some("sbe") => Some("hmac_key"),
        _ => Some("password_hash"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_keys_are_those_that_the_generated_reference_requires() {
        let page = include_str!("../../../../docs/configuration.md");
        let (_, reference) = page.split_once("\n## Tables\n").unwrap();
        let mut required_count = 0;
        for section in reference.split("\n### ").skip(1) {
            let table = section.lines().next().unwrap();
            let rows = section.lines().filter(|line| line.contains("| **required** |"));
            let documented = Vec::from_iter(rows.filter_map(|row| row.split('`').nth(1)));
            assert_eq!(REQUIRED.in_table(table), documented, "{table}");
            required_count += documented.len();
        }
        assert!(required_count > 30);
        assert_eq!(REQUIRED.outermost(), ["venue", "host", "fix"]);
    }

    #[test]
    fn missing_secrets_are_named_with_the_other_keys() {
        let text =
            "session = [{comp_id = 'A'}, {comp_id = 'B', protocol = 'sbe'}, {customers = true}]";
        let errors = Config::parse_unchecked(text, "test").unwrap_err();
        let keys = errors.iter().filter_map(|error| error.key.strip_prefix("session"));
        assert_eq!(Vec::from_iter(keys), ["[0].password_hash", "[1].hmac_key", "[2].comp_id"]);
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
            format!("{:?}", (demo.fix, crate::Feed { is_implied: true, ..demo.feed }))
        );
    }
}
