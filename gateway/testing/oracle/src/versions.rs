//! Prints how FIX 4.2 and 5.0 SP2 differ from FIX 4.4, for `gateway/protocols/codecs/src/fix/versions`.

use crate::clients::messages::{MESSAGES, Sender, flatten};
use crate::model::{Components, Item, Model, components, own};
use crate::write_wrapped;
use anyhow::Context as _;
use fefix::Dictionary;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

const HEAD: &str = "\
//! FIX 4.2 and FIXT.1.1 with FIX 5.0 SP2, as far as they differ from FIX 4.4.
//!
//! GENERATED from the dictionaries of fefix 0.7, do not edit:
//! `cargo run -p fix-oracle -- versions > gateway/protocols/codecs/src/fix/versions/tables.rs`.

use super::{Layout, Table};
";

pub(crate) fn tables(fix44: &Model) -> anyhow::Result<String> {
    let mut out = String::from(HEAD);
    table(&mut out, "FIX_42", &[Dictionary::fix42()], fix44)?;
    table(&mut out, "FIX_50_SP2", &[Dictionary::fix50sp2(), Dictionary::fixt11()], fix44)?;
    Ok(out)
}

fn table(
    out: &mut String,
    name: &str,
    dictionaries: &[Dictionary],
    fix44: &Model,
) -> anyhow::Result<()> {
    let (mut names, mut values, mut messages) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    let sent = || MESSAGES.iter().filter(|message| message.sender != Sender::Client);
    let mut sent_tags = BTreeSet::new();
    for message in sent() {
        sent_tags.extend(flatten(&message.members()?).iter().map(|member| member.tag));
    }
    for dictionary in dictionaries {
        for field in dictionary.iter_fields() {
            let listed: BTreeSet<_> =
                field.enums().into_iter().flatten().map(|value| value.value().to_owned()).collect();
            match fix44.fields.get(&field.tag().get()) {
                None => {
                    names.insert(field.tag().get(), field.name().to_owned());
                }
                Some(known)
                    if listed.is_empty()
                        || known.words.keys().eq(&listed)
                        || known.kind == "Bool" => {}
                Some(_) => {
                    values.entry(field.tag().get()).or_insert_with(BTreeSet::new).extend(listed);
                }
            }
        }
        let components = components(dictionary)?;
        for message in dictionary
            .iter_messages()
            .filter(|message| sent().any(|sent| sent.msg_type == message.msg_type()))
        {
            let items: Vec<_> = message.layout().map(|item| own(&item)).collect();
            messages
                .insert(message.msg_type().to_owned(), layout(&items, &components, &sent_tags)?);
        }
    }
    writeln!(out, "\npub(super) static {name}: Table = Table {{")?;
    write_wrapped(out, &format!("names: &{:?},", Vec::from_iter(names)), 4)?;
    writeln!(out, "    values: &[")?;
    for (tag, values) in values {
        write_wrapped(out, &format!("({tag}, &{:?}),", Vec::from_iter(values)), 8)?;
    }
    writeln!(out, "    ],\n    messages: &[")?;
    for (msg_type, layout) in messages {
        write_wrapped(out, &format!("(b\"{msg_type}\", {layout}),"), 8)?;
    }
    Ok(writeln!(out, "    ],\n}};")?)
}

/// Leaves out the groups that the venue never sends.
fn layout(
    items: &[Item],
    components: &Components,
    sent_tags: &BTreeSet<u16>,
) -> anyhow::Result<String> {
    let (mut tags, mut groups) = (Vec::new(), Vec::new());
    let mut rest: Vec<_> = items.iter().rev().collect();
    while let Some(item) = rest.pop() {
        match item {
            Item::Field { tag, .. } => tags.push(tag),
            Item::Component { name, .. } => rest
                .extend(components.get(name).with_context(|| format!("no {name}"))?.iter().rev()),
            Item::Group { count, items, .. } if sent_tags.contains(count) => {
                tags.push(count);
                groups.push(format!("({count}, {})", layout(items, components, sent_tags)?));
            }
            Item::Group { .. } => {}
        }
    }
    Ok(format!("Layout {{ tags: &{tags:?}, groups: &[{}] }}", groups.join(", ")))
}
