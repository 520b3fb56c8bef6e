//! Answers queries on the leader. Each sees every command that was confirmed before it began.

use super::{Handled, Service};
use crate::operator::show;
use admin::audit::Note;
use admin::entity::{redacted, status_of};
use admin::internal::AttributedEntry;
use admin::request::{PAGE_MAX, Paging};
use admin::response::Page;
use admin::tables::Role;
use admin::{Fields, Kind, Query, Response};
use config::planning::draft::not_found;
use config::planning::export::export;
use config::planning::store::{Store, entity};
use engine::Engine;
use engine::state::admin::requests::Request;
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};
use std::sync::Arc;

/// Changes in one response, which must fit a message of the log stream.
pub(super) const CHANGES_MAX: usize = 20_000;

/// An export is one response, which the leader builds in memory.
const EXPORT_MAX: usize = 250_000;

const PAGE_DEFAULT: usize = 100;

impl Service {
    pub(super) fn query(
        self: &Arc<Self>,
        query: Query,
        author: String,
        role: Role,
    ) -> Handled<Response> {
        let missing = |error: &str| Response::rejected(AdminResult::NotFound, error);
        Ok(match query {
            Query::Show(words, paging) => {
                Response::data(self.show(words, cursor(&paging)?, limit(&paging)?)?)
            }
            Query::Status => Response::data(self.status(author, role)),
            _ if !self.has_requests() => Response::unavailable(super::commands::UPGRADE_FIRST),
            Query::Search(search) => self.search(search)?,
            Query::Drift => Response::data(self.drift()),
            Query::Get(key) => {
                self.read(|_| ())?;
                match self.store().get(&key) {
                    Some(fields) => Response::data(shown(key.kind, fields)),
                    None => {
                        Response::of(AdminResult::NotFound).with_problems(vec![not_found(&key)])
                    }
                }
            }
            Query::List(kind, paging) => {
                self.read(|_| ())?;
                Response::data(list(&self.store(), kind, paging.after.as_deref(), limit(&paging)?))
            }
            Query::Export => {
                if self.read(|engine| engine.admin().catalog.entries().len())? > EXPORT_MAX {
                    let error = format!(
                        "the venue has more than {EXPORT_MAX} entities; page through `list`"
                    );
                    return Ok(Response::rejected(AdminResult::Invalid, error));
                }
                Response::data(self.on_engine(|service, engine| export(&service.store(), engine))?)
            }
            Query::Audit(paging) => {
                let (after, limit) = (position(&paging)?, limit(&paging)?);
                let Page { items, next } =
                    self.read(move |engine| requests(engine, after, limit))?;
                Response::data(Page { items: items.iter().map(audit_entry).collect(), next })
            }
            Query::Request(id) => match self
                .read(move |engine| engine.admin().requests.find(id.as_bytes()).cloned())?
            {
                Some(request) => Response::data(audit_entry(&request)),
                None => missing("no request of the last 30 days has this id"),
            },
            Query::Ledger(reference) => {
                match self.read(move |engine| super::ledger::record(engine, &reference))? {
                    Some(booking) => Response::data(booking),
                    None => missing("this reference is not booked"),
                }
            }
        })
    }

    /// These rows of a table of the trading state.
    pub(super) fn show(
        self: &Arc<Self>,
        words: String,
        first: show::Cursor,
        limit: usize,
    ) -> Handled<Value> {
        let table = self.read(move |engine| show::table(&words, engine, first, limit))?;
        Ok(json!(table.map_err(|error| Response::rejected(AdminResult::Invalid, error))?))
    }

    /// `show` with a line of words, which may end in `after=` and `limit=`.
    pub(super) fn show_words(self: &Arc<Self>, line: &str) -> Handled<Value> {
        let is_option = |word: &&str| word.starts_with("after=") || word.starts_with("limit=");
        let (options, words): (Vec<_>, Vec<_>) = line.split_whitespace().partition(is_option);
        let paging = admin::words::paging(&options);
        let paging = paging.map_err(|error| Response::rejected(AdminResult::Invalid, error))?;
        let limit = limit_of(&paging, show::ROWS_MAX, show::ROWS_MAX)?;
        self.show(words.join(" "), cursor(&paging)?, limit)
    }

    pub(super) fn read<T: Send + 'static>(
        self: &Arc<Self>,
        read: impl FnOnce(&Engine) -> T + Send + 'static,
    ) -> Handled<T> {
        if self.cluster.is_some() && self.has_requests() {
            self.barrier()?;
        }
        self.on_engine(|_, engine| read(engine))
    }
}

pub(super) fn limit(paging: &Paging) -> Handled<usize> {
    limit_of(paging, PAGE_DEFAULT, PAGE_MAX)
}

fn limit_of(paging: &Paging, default: usize, max: usize) -> Handled<usize> {
    let limit = Some(paging.limit.unwrap_or(default)).filter(|limit| (1..=max).contains(limit));
    limit.ok_or_else(|| {
        Response::rejected(AdminResult::Invalid, format!("limit must be 1 to {max}")).into()
    })
}

pub(super) fn cursor(paging: &Paging) -> Handled<show::Cursor> {
    let cursor = show::Cursor::parse(paging.after.as_deref());
    Ok(cursor.map_err(|error| Response::rejected(AdminResult::Invalid, error))?)
}

pub(super) fn position(paging: &Paging) -> Handled<u64> {
    let after = paging
        .after
        .as_deref()
        .map_or(Some(0), |after| after.parse().ok())
        .filter(|after| *after < 1 << 62);
    after.ok_or_else(|| {
        Response::rejected(AdminResult::Invalid, "after must be the `next` of a page").into()
    })
}

pub(super) fn shown(kind: Kind, mut fields: Fields) -> Fields {
    if kind.has_status() {
        fields.insert("status".into(), json!(status_of(&fields)));
    }
    redacted(fields)
}

fn list(store: &Store, kind: Kind, after: Option<&str>, limit: usize) -> Page<Fields> {
    let mut rest = store.range(kind, after.unwrap_or("")).skip_while(|(id, _)| Some(*id) == after);
    let page: Vec<_> = rest.by_ref().take(limit).collect();
    let next = rest.next().and(page.last()).map(|(id, _)| (*id).to_owned());
    Page {
        items: page.iter().map(|(id, stored)| shown(kind, entity(kind, id, stored))).collect(),
        next,
    }
}

/// A page ends early if it has many changes, and before a request that has no result yet.
fn requests(engine: &Engine, after: u64, limit: usize) -> Page<Request> {
    let (mut items, mut notes) = (Vec::<Request>::new(), 0);
    for request in engine.admin().requests.after(after) {
        notes += request.notes.iter().map(|note| Note::changes_max(note)).sum::<usize>();
        if items.len() == limit
            || notes > CHANGES_MAX && !items.is_empty()
            || request.result == AdminResult::InProgress
        {
            return Page {
                next: Some(items.last().map_or(after, |last| last.seq).to_string()),
                items,
            };
        }
        items.push(request.clone());
    }
    Page { items, next: None }
}

pub(super) fn audit_entry(request: &Request) -> AttributedEntry {
    let AttributedEntry { mut entry, values, approvals } =
        AttributedEntry::of(request).expect("a leader wrote the notes");
    entry.changes_omitted = entry.changes.len().saturating_sub(CHANGES_MAX);
    entry.changes.truncate(CHANGES_MAX);
    AttributedEntry { entry, values, approvals }
}
