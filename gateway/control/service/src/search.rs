//! Searches entities, the trading state, the audit trail and message logs for a text.
//!
//! A request examines a bounded number of items and returns the position at which to continue, so
//! the size of the venue does not decide how long it holds the store or the shadow engine.

use super::queries::{Audited, PageSize, cursor, limit, position, shown, state_table};
use super::{Core, Handled, Host};
use crate::needle::Needle;
use crate::operator::show;
use admin::audit::AuditEntry;
use admin::inspect::{LoggedMessage, Messages, Search, Subject};
use admin::response::{Page, Table};
use admin::{Fields, Key, Kind, Response};
use codecs::fix::versions::tag_name;
use config::planning::draft::not_found;
use config::planning::store::{Store, entity};
use engine::Engine;
use engine::state::admin::requests::Request;
use sbe_schemas::types::AdminResult;
use std::collections::VecDeque;

/// Entities that one request examines.
const ENTITIES_MAX: usize = 50_000;
/// Rows or audit entries that one request examines while the shadow engine waits.
pub(crate) const ROWS_MAX: usize = 5_000;
/// Changes in one audit entry. An import has thousands, and `Query::Request` returns them.
const ENTRY_CHANGES_MAX: usize = 100;

impl Core {
    pub(crate) async fn search(&self, search: Search) -> Handled<Response> {
        let Search { subject, text, paging } = search;
        let needle = Needle::new(&text);
        let limit = limit(&paging)?;
        Ok(match subject {
            Subject::Entities(kind) => {
                let page = move |store: &Store| {
                    Response::data(entities(store, kind, &needle, paging.after.as_deref(), limit))
                };
                self.read_store(page).await?
            }
            Subject::State(name) => {
                let of = state_table(&name)?;
                let first = cursor(&paging)?;
                let table = self.read(move |engine| {
                    matching_rows(|rows| show::table(&of, engine, first, rows), &needle, limit)
                });
                let table =
                    table.await?.map_err(|it| Response::rejected(AdminResult::Invalid, it))?;
                self.io.work(|| Response::json(table.into_json())).await
            }
            Subject::Audit => {
                let before = if paging.after.is_some() { position(&paging)? } else { u64::MAX };
                let examined = if needle.is_empty() { limit } else { ROWS_MAX };
                let read = move |engine: &Engine| {
                    Audited::page(engine, requests(engine, before, examined))
                };
                let page = self.read(read).await?;
                self.io.work(move || Response::data(matching_entries(page, &needle, limit))).await
            }
            Subject::Messages(session) => self.messages(session, needle, limit).await?,
        })
    }

    async fn messages(&self, session: String, needle: Needle, limit: usize) -> Handled<Response> {
        let key = Key::new(Kind::Session, &session);
        let settings = self.read_store(move |store| store.get(&key).ok_or_else(|| not_found(&key)));
        let missing = |problem| Response::of(AdminResult::NotFound).with_problems(vec![problem]);
        let settings = settings.await?.map_err(missing)?;
        let is_recording = settings.get("message_log").is_some_and(|is_on| is_on == true);
        let name = self.fixed.name().into();
        self.on_host(move |host| {
            let (items, more) = logged_messages(host, &session, &needle, limit)?;
            let named = |field: &str| {
                let (tag, _) = field.split_once('=')?;
                Some((tag.to_owned(), tag_name(tag.parse().ok()?)?.to_owned()))
            };
            let tags =
                items.iter().flat_map(|it| it.message.split('|')).filter_map(named).collect();
            Ok(Response::data(Messages { host: name, is_recording, tags, items, more }))
        })
        .await
    }
}

/// The newest matches, and whether there are more. Reads both files, whose size
/// `host.message_log_mib` bounds.
fn logged_messages(
    host: &dyn Host,
    session: &str,
    needle: &Needle,
    limit: usize,
) -> Handled<(Vec<LoggedMessage>, bool)> {
    let mut lines = VecDeque::<String>::new();
    let mut more = false;
    let mut take = |line: &str| {
        let owner = line.split(' ').nth(1);
        if owner == Some("*") || owner == Some(session) && needle.is_in(line) {
            lines.push_front(line.into());
            more |= lines.len() > limit;
            lines.truncate(limit);
        }
    };
    host.read_message_log(&mut take).map_err(|error| {
        Response::unavailable(format!("the message log cannot be read: {error}"))
    })?;
    Ok((lines.iter().map(|line| logged_message(line)).collect(), more))
}

fn logged_message(line: &str) -> LoggedMessage {
    let mut parts = line.trim_end().splitn(5, ' ');
    let [time, _, port, direction, message] =
        [(); 5].map(|()| parts.next().unwrap_or_default().to_owned());
    LoggedMessage { time, port, direction, message }
}

fn entities(
    store: &Store,
    kind: Kind,
    needle: &Needle,
    after: Option<&str>,
    limit: usize,
) -> Page<Fields> {
    let rest = store.range(kind, after.unwrap_or("")).skip_while(|(id, _)| Some(*id) == after);
    let mut items = Vec::new();
    let mut last = "";
    for (examined, (id, stored)) in rest.enumerate() {
        if items.len() == limit || examined == ENTITIES_MAX {
            return Page { items, next: Some(last.into()) };
        }
        if needle.is_in_entity(kind, id, stored) {
            items.push(shown(kind, entity(kind, id, stored)));
        }
        last = id;
    }
    Page { items, next: None }
}

/// `page` reads so many rows.
fn matching_rows(
    page: impl Fn(usize) -> Result<Table, String>,
    needle: &Needle,
    limit: usize,
) -> Result<Table, String> {
    let mut table = page(ROWS_MAX)?;
    if let Some(rows) = needle.end_of_page(&table, limit) {
        table = page(rows)?;
    }
    table.rows.retain(|row| needle.is_in_row(row));
    Ok(table)
}

/// At most `limit` requests before a sequence, newest first. A page ends early if it is large.
fn requests(engine: &Engine, before: u64, limit: usize) -> Page<Request> {
    let older = engine.admin().requests.after(0).rev().skip_while(|it| it.seq >= before);
    let mut items = Vec::<Request>::new();
    let mut size = PageSize::default();
    for request in older {
        size.add(request);
        if let Some(last) = items.last().filter(|_| items.len() == limit || size.is_too_large()) {
            return Page { next: Some(last.seq.to_string()), items };
        }
        items.push(request.clone());
    }
    Page { items, next: None }
}

fn matching_entries(examined: Page<Audited>, needle: &Needle, limit: usize) -> Page<AuditEntry> {
    let is_match = |it: &&Audited| needle.is_empty() || needle.is_in_entry(&it.whole_entry());
    let mut matches = examined.items.iter().filter(is_match);
    let entries = matches.by_ref().take(limit).map(|it| it.short_entry(ENTRY_CHANGES_MAX));
    let items = Vec::from_iter(entries);
    let end = matches.next().and(items.last()).map(|last| last.sequence.to_string());
    Page { items, next: end.or(examined.next) }
}
