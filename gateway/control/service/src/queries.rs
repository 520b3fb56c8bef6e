//! Responds to queries on the leader. Each sees every command that was confirmed before it began.

use super::{Catalog, Core, Handled, bounds};
use crate::approvals::{State, named_in, state_of};
use crate::operator::show;
use admin::audit::AuditEntry;
use admin::audit::Note;
use admin::entity::{redacted, status_of};
use admin::reference::Role;
use admin::request::{PAGE_MAX, Paging};
use admin::response::{Page, Table};
use admin::state_table::StateTable;
use admin::{Fields, Kind, Query, Response};
use config::planning::draft::not_found;
use config::planning::store::{Store, entity};
use engine::Engine;
use engine::state::admin::requests::Request;
use sbe_schemas::types::AdminResult;
use serde_json::json;

/// Changes in one response, which must fit a message of the log stream.
pub(super) const CHANGES_MAX: usize = 20_000;

/// JSON in a page of the audit trail, unless its first entry alone has more.
const AUDIT_PAGE_BYTES_MAX: usize = 4 << 20;

const PAGE_DEFAULT: usize = 100;

impl Core {
    pub(crate) async fn query(
        &self,
        query: Query,
        author: String,
        role: Role,
    ) -> Handled<Response> {
        let missing = |error: &str| Response::rejected(AdminResult::NotFound, error);
        Ok(match query {
            Query::Show(arguments, paging) => {
                self.show_page(state_table(&arguments)?, &paging).await?
            }
            Query::Status => Response::data(self.status(author, role).await),
            Query::Search(search) => self.search(search).await?,
            Query::Drift => {
                let drift = self.drift().await;
                self.io.work(|| Response::data(drift)).await
            }
            Query::Get(key) => {
                self.read_store(move |store| match store.get(&key) {
                    Some(mut fields) => {
                        let instrument = store.instruments.get(&key.id);
                        let instrument = instrument.filter(|_| key.kind == Kind::Instrument);
                        if let Some(highest) = instrument.and_then(config::default_price_max) {
                            fields.insert("price_max".into(), highest.to_string().into());
                        }
                        Response::data(shown(key.kind, fields))
                    }
                    None => {
                        Response::of(AdminResult::NotFound).with_problems(vec![not_found(&key)])
                    }
                })
                .await?
            }
            Query::List(kind, paging) => {
                let limit = limit(&paging)?;
                let after = paging.after;
                self.read_store(move |it| Response::data(list(it, kind, after.as_deref(), limit)))
                    .await?
            }
            Query::Export => self.whole_export(self.begin_export(true)).await?,
            Query::Audit(paging) => {
                let after = position(&paging)?;
                let limit = limit(&paging)?;
                let Page { items, next } = self
                    .read(move |engine| Audited::page(engine, requests(engine, after, limit)))
                    .await?;
                let page = move || Page { items: items.iter().map(Audited::entry).collect(), next };
                self.io.work(|| Response::data(page())).await
            }
            Query::Request(id) => {
                let find = move |engine: &Engine| {
                    Some(Audited::of(engine, engine.admin().requests.find(id.as_bytes())?.clone()))
                };
                match self.read(find).await? {
                    Some(found) => {
                        self.io.work(move || Response::data(found.into_current_entry())).await
                    }
                    None => missing("no request of the last 30 days has this id"),
                }
            }
            Query::Ledger(reference) => {
                match self.read(move |engine| super::ledger::record(engine, &reference)).await? {
                    Some(booking) => Response::data(booking),
                    None if self.partitions().is_some() => missing(
                        "this reference is not booked in this partition; add --partition all",
                    ),
                    None => missing("this reference is not booked"),
                }
            }
        })
    }

    /// These rows of a table of the trading state.
    async fn show(&self, of: StateTable, first: show::Cursor, limit: usize) -> Handled<Table> {
        let table = self.read(move |engine| show::table(&of, engine, first, limit)).await?;
        Ok(table.map_err(|error| Response::rejected(AdminResult::Invalid, error))?)
    }

    pub(crate) async fn show_page(&self, of: StateTable, paging: &Paging) -> Handled<Response> {
        let table = self.show(of, cursor(paging)?, limit(paging)?).await?;
        Ok(self.io.work(|| Response::json(table.into_json())).await)
    }

    /// `show` from a command line, which has larger pages.
    pub(crate) async fn show_line(&self, of: StateTable, paging: &Paging) -> Handled<Table> {
        let limit = limit_of(paging, show::ROWS_MAX, show::ROWS_MAX)?;
        self.show(of, cursor(paging)?, limit).await
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Engine) -> T + Send + 'static,
    ) -> Handled<T> {
        if self.fixed.host.cluster().is_some() {
            self.barrier().await?;
        }
        self.on_engine(|_, engine| read(engine)).await
    }

    /// The same for the store, without holding up the shadow engine.
    pub(crate) async fn read_store<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Store) -> T + Send + 'static,
    ) -> Handled<T> {
        self.read(|_| ()).await?;
        Ok(self.io.on_catalog(|catalog: &mut Catalog| read(&catalog.store)).await)
    }
}

/// A request, and what has become of its approval.
pub(crate) struct Audited {
    request: Request,
    approval: Option<State>,
}

impl Audited {
    fn of(engine: &Engine, request: Request) -> Self {
        Self { approval: state_of(engine, &request), request }
    }

    pub(crate) fn page(engine: &Engine, Page { items, next }: Page<Request>) -> Page<Self> {
        Page { items: items.into_iter().map(|request| Self::of(engine, request)).collect(), next }
    }

    /// With the result of its time. The entry of the approval has the effects.
    pub(crate) fn entry(&self) -> AuditEntry {
        self.short_entry(CHANGES_MAX)
    }

    /// The same with only the first changes.
    pub(crate) fn short_entry(&self, changes_max: usize) -> AuditEntry {
        let entry = audit_entry(&self.request, changes_max);
        AuditEntry { approval_state: self.approval_state(), ..entry }
    }

    /// With all of its changes, for a search.
    pub(crate) fn whole_entry(&self) -> AuditEntry {
        let entry = AuditEntry::of(&self.request).expect("a leader wrote the notes");
        AuditEntry { approval_state: self.approval_state(), ..entry }
    }

    fn approval_state(&self) -> Option<String> {
        self.approval.as_ref().and_then(State::name).map(Into::into)
    }

    /// With the result that a retry would get now.
    fn into_current_entry(self) -> AuditEntry {
        let entry = self.entry();
        let current = named_in(Response::of(self.request.result), &entry.approvals, self.approval);
        AuditEntry { result: current.result, ..entry }
    }
}

/// The size of a page of the audit trail.
#[derive(Default)]
pub(crate) struct PageSize {
    changes: usize,
    bytes: usize,
}

impl PageSize {
    pub(crate) fn add(&mut self, request: &Request) {
        for note in &request.notes {
            self.changes += Note::changes_max(note);
            self.bytes += Note::json_bytes(note);
        }
    }

    pub(crate) fn is_too_large(&self) -> bool {
        self.changes > CHANGES_MAX || self.bytes > AUDIT_PAGE_BYTES_MAX
    }
}

pub(super) fn limit(paging: &Paging) -> Handled<usize> {
    limit_of(paging, PAGE_DEFAULT, PAGE_MAX)
}

pub(super) fn limit_of(paging: &Paging, default: usize, max: usize) -> Handled<usize> {
    let limit = Some(paging.limit.unwrap_or(default)).filter(|limit| (1..=max).contains(limit));
    limit.ok_or_else(|| {
        Response::rejected(AdminResult::Invalid, format!("limit must be 1 to {max}")).into()
    })
}

pub(super) fn state_table(name: &str) -> Handled<StateTable> {
    Ok(StateTable::parse(name).map_err(|error| Response::rejected(AdminResult::Invalid, error))?)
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

/// A page ends early if it is large, and before a request that has no result yet.
fn requests(engine: &Engine, after: u64, limit: usize) -> Page<Request> {
    let mut items = Vec::<Request>::new();
    let mut size = PageSize::default();
    for request in engine.admin().requests.after(after) {
        size.add(request);
        if items.len() == limit
            || size.is_too_large() && !items.is_empty()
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

pub(super) fn audit_entry(request: &Request, changes_max: usize) -> AuditEntry {
    let mut entry = AuditEntry::short(request, changes_max).expect("a leader wrote the notes");
    // Earlier versions have logged them whole.
    bounds::bound_arguments(&mut entry.arguments, bounds::ARGUMENTS_BYTES_MAX);
    entry.problems.iter_mut().for_each(bounds::shorten_problem);
    entry
}
