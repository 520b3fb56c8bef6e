//! Replaces the generated tables in docs/fix. Text and examples around them stay as they are.
//!
//! A table stands between a line such as `<!-- tags of D -->` and `<!-- end -->`. Every message has
//! exactly one. `<!-- tags of other versions -->` lists what the translations add and omit.

use super::messages::{MESSAGES, Member, Message, Sender, flatten};
use super::notes::NOTES;
use super::version::{Field, Version, Versions};
use anyhow::{Context as _, ensure};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;

const PAGES: [&str; 8] = [
    "messages.md",
    "orders.md",
    "lists.md",
    "quotes.md",
    "accounts.md",
    "instruments.md",
    "market-data.md",
    "versions.md",
];
const BEGIN: &str = "<!-- tags of ";
const END: &str = "<!-- end -->\n";
/// Their tables describe only what differs from a NewOrderSingle.
const LIKE_NEW_ORDER: &str = "E G";

/// Each page with its new text.
pub(super) fn pages(
    versions: &Versions,
    docs: &Path,
) -> anyhow::Result<Vec<(&'static str, String)>> {
    let mut pages = Vec::new();
    for page in PAGES {
        let before = std::fs::read_to_string(docs.join(page)).context(page)?;
        pages.push((page, refresh(versions, &before).context(page)?));
    }
    for Message { msg_type, .. } in MESSAGES {
        let marker = format!("{BEGIN}{msg_type} -->");
        let found = pages.iter().flat_map(|(_, text)| text.matches(&marker)).count();
        ensure!(found == 1, "{found} tables of 35={msg_type}");
    }
    Ok(pages)
}

fn refresh(versions: &Versions, mut rest: &str) -> anyhow::Result<String> {
    let mut out = String::new();
    while let Some((before, part)) = rest.split_once(BEGIN) {
        let (subject, part) = part.split_once(" -->\n").context("an open marker")?;
        (_, rest) = part.split_once(END).with_context(|| format!("{subject}: no end"))?;
        writeln!(out, "{before}{BEGIN}{subject} -->")?;
        if subject == "other versions" {
            differences(&mut out, versions)?;
        } else {
            let message = MESSAGES.iter().find(|message| message.msg_type == subject);
            let message = message.with_context(|| format!("no 35={subject}"))?;
            out += "| tag | name | type | required | values and meaning |\n";
            out += "| --- | --- | --- | --- | --- |\n";
            rows(&mut out, &versions.fix44, message, &message.members()?, "")?;
        }
        out += END;
    }
    Ok(out + rest)
}

fn rows(
    out: &mut String,
    fix44: &Version,
    message: &Message,
    members: &[Member],
    arrows: &str,
) -> anyhow::Result<()> {
    let mut as_in_new_order = Vec::new();
    for Member { tag, required, entry } in members {
        let notes = || NOTES.iter().filter(|note| note.1 == *tag);
        let specific = notes().find(|note| message.is_among(note.0));
        if specific.is_none() && !required && message.is_among(LIKE_NEW_ORDER) {
            as_in_new_order.push(*tag);
            continue;
        }
        let note = specific.or_else(|| notes().find(|note| note.0.is_empty()));
        let note = note.with_context(|| format!("{}: no note on {tag}", message.msg_type))?.2;
        let Field { name, datatype, .. } = fix44.field(*tag)?;
        let required = if *required { "yes" } else { "" };
        writeln!(out, "| {arrows}{tag} | {name} | {datatype} | {required} | {note} |")?;
        rows(out, fix44, message, entry, &format!("{arrows}→ "))?;
    }
    if !as_in_new_order.is_empty() {
        let tags = list(as_in_new_order.iter());
        writeln!(out, "| {arrows}… | | | | as in [D](orders.md#newordersingle-d): {tags} |")?;
    }
    Ok(())
}

fn differences(out: &mut String, versions: &Versions) -> anyhow::Result<()> {
    *out += "| message | 4.2 adds | 4.2 omits | 5.0 SP2 adds | 5.0 SP2 omits |\n";
    *out += "| --- | --- | --- | --- | --- |\n";
    for message in MESSAGES.iter().filter(|message| message.sender != Sender::Client) {
        let tags = |version: &Version| -> anyhow::Result<BTreeSet<u16>> {
            Ok(flatten(&version.message(message)?.1).iter().map(|member| member.tag).collect())
        };
        let (fix44, mut cells) = (tags(&versions.fix44)?, Vec::new());
        for other in [tags(&versions.fix42)?, tags(&versions.fix50)?] {
            cells.extend([list(other.difference(&fix44)), list(fix44.difference(&other))]);
        }
        if cells.iter().any(|cell| !cell.is_empty()) {
            let (name, _) = versions.fix44.message(message)?;
            writeln!(out, "| {name} ({}) | {} |", message.msg_type, cells.join(" | "))?;
        }
    }
    Ok(())
}

fn list<'a>(tags: impl Iterator<Item = &'a u16>) -> String {
    tags.map(u16::to_string).collect::<Vec<_>>().join(", ")
}
