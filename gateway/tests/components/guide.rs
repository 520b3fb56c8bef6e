//! Bounds what a newcomer must read: the README, and the Guide of `docs/SUMMARY.md`.

use std::path::Path;

const GUIDE_PAGES_MAX: usize = 12;
const GUIDE_BYTES_MAX: usize = 90_000;
const README_BYTES_LIMIT: usize = 7500;

fn read(page: &str) -> String {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    std::fs::read_to_string(docs.join(page)).unwrap()
}

/// The pages that the table of contents lists before the Reference.
fn guide_pages() -> Vec<String> {
    let contents = read("SUMMARY.md");
    let (guide, _) = contents.split_once("\n# Reference\n").unwrap();
    let links = guide.split("](").skip(1);
    links.map(|link| link.split(')').next().unwrap().to_owned()).collect()
}

#[test]
fn the_manual_has_three_parts() {
    let contents = read("SUMMARY.md");
    let headings: Vec<_> = contents.lines().filter_map(|line| line.strip_prefix("# ")).collect();
    assert_eq!(headings, ["Contents", "Guide", "Reference", "Internals"]);
}

#[test]
fn the_guide_can_be_read_in_an_hour() {
    let pages = guide_pages();
    assert!(pages.iter().any(|page| page == "tutorial.md"), "{pages:?}");
    assert!(pages.len() <= GUIDE_PAGES_MAX, "{pages:?}");
    let bytes: usize = pages.iter().map(|page| read(page).len()).sum();
    assert!(bytes <= GUIDE_BYTES_MAX, "the Guide has {bytes} bytes: move details to the Reference");
}

#[test]
fn the_readme_is_short() {
    let bytes = read("../README.md").len();
    assert!(bytes < README_BYTES_LIMIT, "the README has {bytes} bytes");
}
