//! Searches entities, the trading state, the audit trail and message logs for a text.
//!
//! A request examines a bounded number of items and returns the position at which to continue, so
//! the size of the venue does not decide how long it holds the store or the shadow engine.

use super::queries::{Audited, PageSize, cursor, limit, position, shown, state_table};
use super::{Core, Handled, Host};
use crate::operator::show;
use admin::audit::AuditEntry;
use admin::inspect::{LoggedMessage, Messages, Search, Subject};
use admin::response::{Page, Table};
use admin::result_code::ResultCode;
use admin::stored_names::result_name;
use admin::{Fields, Key, Kind, Response};
use codecs::fix::versions::tag_name;
use config::planning::draft::not_found;
use config::planning::store::{Store, entity, fields, firm_of};
use engine::Engine;
use engine::state::admin::requests::Request;
use engine::state::admin::subject::approval_in;
use sbe_schemas::types::AdminResult;
use serde_json::Value;
use std::collections::VecDeque;

/// Entities that one request examines.
const ENTITIES_MAX: usize = 50_000;
/// Rows or audit entries that one request examines while the shadow engine waits.
pub(crate) const ROWS_MAX: usize = 5_000;
/// Changes in one audit entry. An import has thousands, and `Query::Request` returns them.
const ENTRY_CHANGES_MAX: usize = 100;

/// The text of a search, in lower case.
pub(crate) struct Needle(Vec<u8>);

impl Needle {
    pub(crate) fn new(text: &str) -> Self {
        Self(text.to_ascii_lowercase().into())
    }

    pub(crate) fn is_in_row(&self, row: &Fields) -> bool {
        row.values().any(|cell| match cell {
            Value::String(text) => self.is_in(text),
            Value::Number(number) => self.is_in(number.to_string()),
            _ => false,
        })
    }

    /// The number of rows up to the last match of a full page. The next page begins there.
    pub(crate) fn end_of_page(&self, table: &Table, limit: usize) -> Option<usize> {
        let mut matches = (1..).zip(&table.rows).filter(|(_, row)| self.is_in_row(row));
        matches.nth(limit - 1).map(|(rows, _)| rows)
    }

    fn is_in(&self, text: impl AsRef<[u8]>) -> bool {
        self.0.is_empty()
            || text.as_ref().windows(self.0.len()).any(|part| part.eq_ignore_ascii_case(&self.0))
    }

    /// The same for the display name of a stored entity, in any case of any script.
    fn is_in_display_name(&self, stored: &[u8]) -> bool {
        const FIELD: &[u8] = b"\"display_name\"";
        // Accounts can be millions, so only those with a name are parsed.
        stored.windows(FIELD.len()).any(|part| part == FIELD)
            && fields(stored).get("display_name").and_then(Value::as_str).is_some_and(|name| {
                name.to_lowercase().contains(&String::from_utf8_lossy(&self.0).to_lowercase())
            })
    }
}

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
                self.io.work(|| Response::data(table)).await
            }
            Subject::Audit => {
                let before = if paging.after.is_some() { position(&paging)? } else { u64::MAX };
                let Page { items, next } = self
                    .read(move |engine| {
                        Audited::page(engine, requests(engine, before, &needle, limit))
                    })
                    .await?;
                let page = move || Page { items: items.iter().map(short_entry).collect(), next };
                self.io.work(|| Response::data(page())).await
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

fn short_entry(audited: &Audited) -> AuditEntry {
    let mut entry = audited.entry();
    entry.changes_omitted += entry.changes.len().saturating_sub(ENTRY_CHANGES_MAX);
    entry.changes.truncate(ENTRY_CHANGES_MAX);
    entry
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
        if needle.is_in(id) || has_owner(kind, stored, needle) {
            items.push(shown(kind, entity(kind, id, stored)));
        }
        last = id;
    }
    Page { items, next: None }
}

/// No other field may decide a match: that would reveal credentials.
fn has_owner(kind: Kind, stored: &[u8], needle: &Needle) -> bool {
    let text = |fields: &Fields, name: &str| {
        fields.get(name).and_then(Value::as_str).unwrap_or_default().to_owned()
    };
    match kind {
        Kind::Firm | Kind::Account => needle.is_in_display_name(stored),
        Kind::Session => {
            let fields = fields(stored);
            needle.is_in(format!("{}/{}", firm_of(&fields), text(&fields, "account")))
        }
        // Keys can be millions, so only candidates are parsed.
        Kind::ApiKey if needle.is_in(stored) || stored.contains(&b'\\') => {
            let fields = fields(stored);
            ["account", "session"].iter().any(|name| needle.is_in(text(&fields, name)))
        }
        _ => false,
    }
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

/// The requests before a sequence, newest first. A page ends early if it is large.
fn requests(engine: &Engine, before: u64, needle: &Needle, limit: usize) -> Page<Request> {
    let older = engine.admin().requests.after(0).rev().skip_while(|it| it.seq >= before);
    let mut items = Vec::new();
    let mut size = PageSize::default();
    let mut last = before;
    for (examined, request) in older.enumerate() {
        // The first note has the command and its arguments.
        let is_match = [&request.author[..], &request.id].into_iter().any(|it| needle.is_in(it))
            || request.notes.first().is_some_and(|note| needle.is_in(note))
            || needle.is_in(result_name(request.result))
            || request.result == AdminResult::Forbidden
                && needle.is_in(ResultCode::ApprovalPending.name())
                && request.notes.iter().any(|note| approval_in(note).is_some());
        if is_match {
            size.add(request);
        }
        if items.len() == limit || examined == ROWS_MAX || size.is_too_large() && !items.is_empty()
        {
            return Page { items, next: Some(last.to_string()) };
        }
        items.extend(is_match.then(|| request.clone()));
        last = request.seq;
    }
    Page { items, next: None }
}
