//! Checks that the pages under `docs/` agree with the program and with each other.
//!
//! `configuration.md` lists exactly the keys that the parser knows, and each of its examples can be
//! appended to the demo configuration. The source has the messages that the manual explains.
//! Examples in bytes are right, and all links have a target.

use config::{Config, DEMO};
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, RequestHead, Side, TimeInForce};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const PAGE: &str = include_str!("../../../docs/configuration.md");

/// The required keys of the tables that the demo configuration lacks.
const FURTHER_TABLES: &str = r#"
tls = { certificate = "a", key = "b" }
log_stream = { listen = "127.0.0.1:1", key = "a" }
cluster = { name = "a", hosts = { a = "127.0.0.1:1" } }
asset = [{ name = "A" }]
hours = [{ name = "a", days = ["monday"], start = "08:00", end = "09:00", time_zone = "UTC" }]
schedule = [{ time = "08:00", phase = "closed" }]
"#;

/// Names in the parser's "expected one of" after an unknown key.
fn known(text: &str) -> BTreeSet<String> {
    let error = Config::parse(text, "test").unwrap_err().problem;
    let (_, names) = error.split_once("expected").unwrap_or_else(|| panic!("{error}"));
    names.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Each key of a table of the reference, with its default.
fn defaults(table: &str) -> BTreeMap<String, &'static str> {
    let heading = format!("\n### {table}\n");
    let (_, section) = PAGE.split_once(&heading).unwrap_or_else(|| panic!("no {heading}"));
    let rows = section.lines().skip_while(|line| !line.starts_with("| key |")).skip(2);
    let key_and_default = |row: &'static str| {
        let cells: Vec<_> = row.split('|').map(str::trim).collect();
        (cells[1].trim_matches('`').to_owned(), cells[3])
    };
    rows.take_while(|line| line.starts_with('|')).map(key_and_default).collect()
}

/// The demo configuration with an unknown key in this table.
fn with_unknown_key(table: &str) -> String {
    for header in [format!("\n[{table}]"), format!("\n[[{table}]]")] {
        if let Some(at) = DEMO.find(&header) {
            let end = at + 1 + DEMO[at + 1..].find('\n').unwrap();
            return format!("{}\nno_such_key = 1{}", &DEMO[..end], &DEMO[end..]);
        }
    }
    // A table that the demo shows as a comment, or a list that it does not have.
    let header = match DEMO.contains(&format!("\n# [{table}]")) {
        true => format!("[{table}]"),
        false => format!("[[{table}]]"),
    };
    format!("{DEMO}\n{header}\nno_such_key = 1\n")
}

#[test]
fn the_page_lists_every_key_and_no_other() {
    let tables = known(&format!("{DEMO}\n[no_such_table]\n"));
    assert!(tables.len() >= 14, "{tables:?}");
    for table in &tables {
        let listed = BTreeSet::from_iter(defaults(table).into_keys());
        assert_eq!(listed, known(&with_unknown_key(table)), "[{table}]");
    }
    let (_, reference) = PAGE.split_once("\n## Tables\n").unwrap();
    let headings = reference.lines().filter_map(|line| line.strip_prefix("### "));
    assert_eq!(headings.map(str::to_owned).collect::<BTreeSet<_>>(), tables);
}

#[test]
fn the_reference_is_generated_from_the_source() {
    let mut generator =
        std::process::Command::new(root().join("scripts/tools/configuration-reference"));
    let done = testkit::rig::output(generator.arg("--check"));
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
}

/// The value with which a cell begins, if it is no description.
fn stated_value(cell: &str) -> Option<toml::Value> {
    let word = cell.split([' ', ';', ',']).next()?;
    match word.strip_prefix('`').and_then(|word| word.strip_suffix('`')) {
        Some(text) => Some(text.parse().unwrap_or_else(|_| text.into())),
        None => word.parse().ok(),
    }
}

#[test]
fn the_stated_defaults_are_those_of_the_parser() {
    let mut file: toml::Table = FURTHER_TABLES.parse().unwrap();
    file.extend(DEMO.parse::<toml::Table>().unwrap());
    let parsed = |table: &str, key: &str, value: Option<toml::Value>| {
        let mut file = file.clone();
        let entry = &mut file[table];
        let entry = if entry.is_array() { &mut entry[0] } else { entry };
        let keys = entry.as_table_mut().unwrap();
        keys.remove(key);
        keys.extend(value.map(|value| (key.to_owned(), value)));
        format!("{:?}", file.try_into::<Config>().unwrap())
    };
    let mut compared = 0;
    for table in known(&format!("{DEMO}\n[no_such_table]\n")) {
        for (key, cell) in defaults(&table) {
            let Some(value) = stated_value(cell) else { continue };
            let absent = parsed(&table, &key, None);
            let stated = parsed(&table, &key, Some(value));
            // The parser leaves the default of an `Option` to the code that uses it.
            if absent.matches("None").count() == stated.matches("None").count() {
                assert!(absent == stated, "the default of {table}.{key} is not {cell}");
                compared += 1;
            }
        }
    }
    assert!(compared > 80, "only {compared} defaults were found");
}

#[test]
fn every_example_can_be_appended_to_the_demo_configuration() {
    let examples = PAGE.split("```toml\n").skip(1).map(|part| part.split("```").next().unwrap());
    let mut count = 0;
    for example in examples {
        Config::parse(&format!("{DEMO}\n{example}"), "test")
            .unwrap_or_else(|e| panic!("{e}\n{example}"));
        count += 1;
    }
    assert!(count >= 7, "the examples of the page were not found");
}

/// All files below a folder with this extension.
fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let found = entries.flat_map(|path| match path.is_dir() {
        true => files(&path, extension),
        false => vec![path],
    });
    found.filter(|path| path.extension().is_some_and(|e| e == extension)).collect()
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_owned()
}

/// Text of the source, with strings that continue on the next line joined.
fn source() -> String {
    let mut text = String::new();
    let crates = crate::layers::GATEWAY_SOURCES.iter();
    for file in crates.flat_map(|folder| files(&root().join(folder), "rs")) {
        let mut parts = std::fs::read_to_string(file).unwrap();
        parts = parts.replace("\\\n", "\u{0}");
        let mut parts = parts.split('\u{0}');
        text += parts.next().unwrap();
        parts.for_each(|part| text += part.trim_start());
    }
    text
}

#[test]
fn the_messages_that_the_operator_looks_up_are_those_of_the_program() {
    let read = |page| std::fs::read_to_string(root().join(page)).unwrap();
    let page = read("docs/troubleshooting.md") + &read("docs/backup.md");
    let source = source();
    let mut count = 0;
    for heading in [
        "## Startup errors",
        "### Skipped snapshots",
        "## Crash recovery",
        "## Server log warnings",
        "## Standby replication",
    ] {
        let (_, section) = page.split_once(&format!("\n{heading}\n")).unwrap();
        let rows = section.lines().skip_while(|line| !line.starts_with('|')).skip(2);
        for row in rows.take_while(|line| line.starts_with('|')) {
            let quotes = row.split('|').nth(1).unwrap().split('`').skip(1).step_by(2);
            for words in quotes
                .flat_map(|quote| quote.split('…'))
                .map(|words| words.trim_matches([' ', ':']))
            {
                // Short texts are names, and messages of the system are not in the source.
                if words.len() < 12 || words == "No space left on device" {
                    continue;
                }
                assert!(source.contains(words), "{heading}: the program has no message {words:?}");
                count += 1;
            }
        }
    }
    assert!(count > 25, "the messages were not found");
}

/// Anchor of a heading, as common viewers generate it.
fn anchor(heading: &str) -> String {
    let kept = heading.trim_start_matches('#').trim().chars().filter_map(|letter| match letter {
        ' ' => Some('-'),
        letter if letter.is_alphanumeric() || "-_".contains(letter) => letter.to_lowercase().next(),
        _ => None,
    });
    kept.collect()
}

#[test]
fn every_link_leads_to_a_page_and_a_heading() {
    let mut pages = files(&root().join("docs"), "md");
    pages.push(root().join("README.md"));
    for page in pages {
        let text = std::fs::read_to_string(&page).unwrap();
        let links = text.split("](").skip(1).map(|part| part.split(')').next().unwrap());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target =
                if file.is_empty() { page.clone() } else { page.parent().unwrap().join(file) };
            assert!(target.exists(), "{}: {link}", page.display());
            if !heading.is_empty() {
                let text = std::fs::read_to_string(&target).unwrap();
                let mut headings = text.lines().filter(|line| line.starts_with('#')).map(anchor);
                assert!(headings.any(|a| a == heading), "{}: {link}", page.display());
            }
        }
    }
}

/// The first block of the page that contains only hexadecimal bytes.
fn hex_block(page: &str) -> Vec<u8> {
    let text = std::fs::read_to_string(root().join(page)).unwrap();
    let blocks = text.split("```text\n").skip(1).map(|part| part.split("```").next().unwrap());
    let bytes = |block: &str| -> Option<Vec<u8>> {
        block.split_whitespace().map(|byte| u8::from_str_radix(byte, 16).ok()).collect()
    };
    blocks.filter_map(bytes).next().unwrap_or_else(|| panic!("{page} has no example in bytes"))
}

#[test]
fn the_bytes_of_the_binary_examples_are_right() {
    let order = oe::NewOrderShort {
        head: RequestHead { msg_seq_num: 1.into(), sending_time: 0.into() },
        cl_ord_id: 7.into(),
        price: Decimal8Null::new(Some(1_050_000_000)),
        order_qty: Decimal8::new(10_000_000_000),
        instrument: 3.into(),
        side: Side::Buy.into(),
        time_in_force: TimeInForce::Day.into(),
        ..oe::NewOrderShort::ZERO
    };
    let mut message = [0; 64];
    let length = order.encode(&mut message).unwrap();
    let frame = [&[length as u8 + 4, 0, 0x50, 0xEB], &message[..length]].concat();
    assert_eq!(hex_block("docs/wire/sbe.md"), frame);

    let day = std::fs::read(root().join("docs/wire/golden/day.pcap")).unwrap();
    let packet = hex_block("docs/wire/feed.md");
    assert!(
        day.windows(packet.len()).any(|bytes| bytes == packet),
        "not a packet of the golden day"
    );
}
