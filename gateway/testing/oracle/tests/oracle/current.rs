//! The committed files are what the generator prints today, and the examples in docs/fix, which
//! other tests execute, have no field that the dictionaries for clients lack.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn check(what: &str, committed: &str) {
    let printed = Command::new(env!("CARGO_BIN_EXE_fix-oracle")).arg(what).output().unwrap();
    assert!(printed.status.success(), "{}", String::from_utf8_lossy(&printed.stderr));
    let before = std::fs::read_to_string(root().join(committed)).unwrap();
    let printed = String::from_utf8(printed.stdout).unwrap();
    let differs = printed.lines().zip(before.lines()).position(|(new, old)| new != old);
    assert!(
        printed == before,
        "line {:?} differs: cargo run -p fix-oracle -- {what} > {committed}",
        differs.map(|line| line + 1)
    );
}

#[test]
fn the_committed_tables_are_current() {
    check("tables", "gateway/codecs/src/fix/dictionary/tables.rs");
    check("versions", "gateway/codecs/src/fix/versions/tables.rs");
}

#[test]
fn the_committed_dictionaries_are_current() {
    check("orders", "docs/fix/portcullis-orders.xml");
    check("market-data", "docs/fix/portcullis-market-data.xml");
}

/// Tags of a message, and those that are required.
type Fields = (BTreeSet<u16>, BTreeSet<u16>);

#[test]
fn the_tag_tables_of_the_pages_are_current() {
    let checked =
        Command::new(env!("CARGO_BIN_EXE_fix-oracle")).arg("check-pages").output().unwrap();
    assert!(checked.status.success(), "{}", String::from_utf8_lossy(&checked.stderr));
}

#[test]
fn the_dictionary_of_order_entry_has_what_the_venue_sends() {
    let xml =
        agree(&["messages.md", "sessions.md", "reasons.md"], "docs/fix/portcullis-orders.xml");
    for tag in [5018, 5019, 5020, 5021, 5022, 8013] {
        assert!(xml.contains(&format!("<field number='{tag}'")), "{tag}");
    }
}

#[test]
fn the_dictionary_of_market_data_has_what_the_venue_sends() {
    let xml = agree(&["market-data.md", "messages.md"], "docs/fix/portcullis-market-data.xml");
    for tag in [5022, 5024, 5025] {
        assert!(xml.contains(&format!("<field number='{tag}'")), "{tag}");
    }
}

/// The text of a dictionary, well-formed, after a comparison with the pages: every field of an
/// example is in its message, every required one is in a whole example, and every message has an
/// example.
fn agree(pages: &[&str], dictionary: &str) -> String {
    let xml = std::fs::read_to_string(root().join(dictionary)).unwrap();
    roxmltree::Document::parse(&xml).unwrap_or_else(|error| panic!("{dictionary}: {error}"));
    let dictionary = messages(&xml);
    let mut seen = BTreeSet::new();
    for page in pages {
        let text = std::fs::read_to_string(root().join("docs/fix").join(page)).unwrap();
        for line in text.lines().filter(|line| line.starts_with("> ") || line.starts_with("< ")) {
            let fields: Vec<(&str, &str)> =
                line[2..].split('|').filter_map(|field| field.split_once('=')).collect();
            let kind = fields.iter().find(|(tag, _)| *tag == "35").unwrap().1;
            let Some((known, required)) = dictionary.get(kind) else { continue };
            let tags: BTreeSet<u16> = fields.iter().map(|(tag, _)| tag.parse().unwrap()).collect();
            let body: BTreeSet<u16> =
                tags.iter().copied().filter(|tag| !HEADER.contains(tag)).collect();
            assert!(body.is_subset(known), "{page}: {kind}: {:?}", body.difference(known));
            if tags.contains(&10) {
                assert!(
                    required.is_subset(&tags),
                    "{page}: {kind}: {:?}",
                    required.difference(&tags)
                );
            }
            seen.insert(kind.to_owned());
        }
    }
    let all: BTreeSet<String> = dictionary.into_keys().collect();
    assert_eq!(seen, all, "each message has an example");
    xml
}

/// Header and trailer.
const HEADER: [u16; 10] = [8, 9, 35, 49, 56, 34, 52, 43, 122, 10];

/// The messages of the dictionary, those of header and trailer not among their fields.
fn messages(xml: &str) -> BTreeMap<String, Fields> {
    let attribute = |line: &str, name: &str| {
        let (_, rest) = line.split_once(&format!(" {name}='"))?;
        Some(rest.split_once('\'')?.0.to_owned())
    };
    let mut numbers = BTreeMap::new();
    for line in xml.lines().filter(|line| line.contains("<field number=")) {
        let number: u16 = attribute(line, "number").unwrap().parse().unwrap();
        numbers.insert(attribute(line, "name").unwrap(), number);
    }
    let mut all: BTreeMap<String, Fields> = BTreeMap::new();
    let mut current = None;
    let header: Vec<u16> = vec![115, 116, 128, 129, 144, 145];
    for line in xml.lines() {
        if line.contains("<message ") {
            let kind = attribute(line, "msgtype").unwrap();
            all.insert(kind.clone(), (header.iter().copied().collect(), BTreeSet::new()));
            current = Some(kind);
        } else if line.contains("</message>") {
            current = None;
        } else if let (Some(kind), true) =
            (&current, line.contains("<field name=") || line.contains("<group name="))
        {
            let tag = numbers[&attribute(line, "name").unwrap()];
            let (tags, required) = all.get_mut(kind).unwrap();
            tags.insert(tag);
            if attribute(line, "required").unwrap() == "Y" {
                required.insert(tag);
            }
        }
    }
    all
}
