//! A read covers the venue, or names what it lacks.
//!
//! Rows that exist in one partition follow each other, and gain the column `partition`. Rows that
//! exist in all are added up (`sums.rs`). Balances and exports fail without a partition.

use super::FIRST;
use super::differences::restrictions_of;
use super::messages::Job;
use super::old_transfers::net_received_by_asset;
use super::sums::{RowKey, is_summed, rows_by_key};
use super::survey::Inquiry;
use crate::operator::show::ROWS_MAX;
use crate::queries::{limit, limit_of, state_table};
use crate::reply::{Body, Gaps, Relayed};
use crate::request::{Line, Parsed};
use crate::{Core, Handled};
use admin::inspect::{Search, Subject};
use admin::reference::Role;
use admin::request::{ExportPage, Operation};
use admin::request::{PAGE_MAX, Paging};
use admin::response::Table;
use admin::state_table::{StateTable, TableName};
use admin::{Fields, Outcome, Query, Response};
use config::planning::export::Export;
use sbe_schemas::types::AdminResult;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

const PARTITION: &str = "partition";
/// Takes its place in `show links`, where that column is the peer.
const FROM_PARTITION: &str = "fromPartition";

const ONLY_READS: &str = "partition `all` is for status, show, get, list, searches, audit and export. \
                          Leave it out, or name one partition";

/// What partition 1 reads in each partition.
#[derive(Deserialize, Serialize)]
pub(super) enum Read {
    Query(Query),
    Rows(Vec<RowKey>),
    Funds(Inquiry),
    /// A page of all booked balances of one moment.
    Balances(Paging),
    NetReceived,
    Restrictions,
    Export(ExportPage),
    Problems,
}

/// A page of a table or of a list.
#[derive(Default, Deserialize)]
#[serde(default)]
struct AnyPage {
    columns: Vec<String>,
    #[serde(alias = "items")]
    rows: Vec<Fields>,
    next: Option<String>,
    sequence: u64,
}

impl Gaps {
    /// Notes a further partition that has not responded. Other failures end the read.
    pub(super) fn take<T>(&mut self, partition: u8, result: Handled<T>) -> Handled<Option<T>> {
        match result {
            Err(failure) if partition != FIRST && failure.outcome != Outcome::Rejected => {
                if !self.missing.contains(&partition) {
                    self.missing.push(partition);
                    self.warnings
                        .extend(failure.error.map(|cause| format!("this is incomplete: {cause}")));
                }
                Ok(None)
            }
            result => result.map(Some),
        }
    }
}

pub(super) fn invalid(error: impl ToString) -> Box<Response> {
    Response::rejected(AdminResult::Invalid, error).into()
}

impl Core {
    /// Executes a read with `--partition all`.
    pub(crate) async fn read_venue(&self, read: &Operation, line: Option<&Line>) -> Handled<Body> {
        if self.partitions().is_some_and(|(own, _)| own != FIRST) {
            return Err(invalid("only partition 1 reads all partitions"));
        }
        self.read_all_partitions(read, line).await.map_err(|mut failure| {
            if let (Outcome::Unavailable, Some(error)) = (failure.outcome, &mut failure.error) {
                *error += "; to read one partition, name it with --partition or ?partition";
            }
            failure
        })
    }

    async fn read_all_partitions(&self, read: &Operation, line: Option<&Line>) -> Handled<Body> {
        let mut gaps = Gaps::default();
        let body = match (read, line) {
            (_, Some(Line::Show(of, paging))) => {
                let limit = limit_of(paging, ROWS_MAX, ROWS_MAX)?;
                Body::Rows(self.venue_table(of, None, paging, limit, &mut gaps).await?)
            }
            (_, Some(Line::Invalid(error))) => return Err(invalid(error)),
            (Operation::Show(of, paging), _) => {
                Body::Response(self.venue_page(of, None, paging, &mut gaps).await?)
            }
            (Operation::Export(page), _) => {
                Body::Response(self.export_page(page, self.venue_export(page.has_balances)).await?)
            }
            (Operation::Query(query), _) => {
                Body::Response(self.query_venue(query, &mut gaps).await?)
            }
            _ => return Err(invalid(ONLY_READS)),
        };
        Ok(if gaps.missing.is_empty() { body } else { Body::Partial(body.into(), gaps) })
    }

    /// Adds a warning to a read that covers one of several partitions, although its caller may
    /// not have named it: an audit trail, or what a further partition has.
    pub(crate) fn with_scope(&self, parsed: &Parsed, body: Body) -> Body {
        self.with_scope_of(self.partitions().map_or(FIRST, |(own, _)| own), parsed, body)
    }

    pub(super) fn with_scope_of(&self, partition: u8, parsed: &Parsed, body: Body) -> Body {
        let Some((_, count)) = self.partitions() else { return body };
        let is_partial = match &parsed.request.operation {
            Operation::Query(
                Query::Audit(_) | Query::Search(Search { subject: Subject::Audit, .. }),
            ) => true,
            operation => partition != FIRST && operation.covers_venue_by_default(),
        };
        if !is_partial || !body.is_ok() {
            return body;
        }
        let fix = "for the venue, use --partition all or ?partition=all";
        let warnings = vec![format!("this covers only partition {partition} of {count}; {fix}")];
        Body::Partial(body.into(), Gaps { missing: Vec::new(), warnings })
    }

    async fn query_venue(&self, query: &Query, gaps: &mut Gaps) -> Handled<Response> {
        let list = |page: AnyPage| Response::data(json!({"items": page.rows, "next": page.next}));
        match query {
            Query::Show(name, paging) => {
                self.venue_page(&state_table(name)?, None, paging, gaps).await
            }
            Query::Search(Search { subject: Subject::State(name), text, paging }) => {
                self.venue_page(&state_table(name)?, Some(text), paging, gaps).await
            }
            Query::Search(search @ Search { subject: Subject::Audit, paging, .. }) => {
                let query = |paging| Query::Search(Search { paging, ..search.clone() });
                self.concatenate(query, PARTITION, paging, limit(paging)?, gaps).await.map(list)
            }
            Query::Audit(paging) => self
                .concatenate(Query::Audit, PARTITION, paging, limit(paging)?, gaps)
                .await
                .map(list),
            Query::Request(_) => {
                self.find_anywhere(query, "no request of the last 30 days has this id").await
            }
            Query::Ledger(_) => self.find_anywhere(query, "this reference is not booked").await,
            Query::Export => self.whole_export(self.venue_export(true)).await,
            Query::Status | Query::Search(Search { subject: Subject::Messages(_), .. }) => {
                Err(invalid(ONLY_READS))
            }
            // Partition 1 owns the reference data.
            Query::Get(_) | Query::List(..) | Query::Search(_) | Query::Drift => {
                self.read_here(Read::Query(query.clone())).await
            }
        }
    }

    /// An item is absent only if every partition says so.
    async fn find_anywhere(&self, query: &Query, absence: &str) -> Handled<Response> {
        let mut response = Response::rejected(AdminResult::NotFound, absence);
        for partition in self.all_partitions() {
            match self.read_in::<Fields>(partition, Read::Query(query.clone())).await {
                Ok(mut item) => {
                    item.insert(PARTITION.into(), partition.into());
                    return Ok(Response::data(item));
                }
                Err(failure) if failure.logged_result() == Some(AdminResult::NotFound) => {}
                Err(failure) => response = *failure,
            }
        }
        Ok(response)
    }

    async fn venue_page(
        &self,
        of: &StateTable,
        text: Option<&str>,
        paging: &Paging,
        gaps: &mut Gaps,
    ) -> Handled<Response> {
        let table = self.venue_table(of, text, paging, limit(paging)?, gaps).await?;
        Ok(self.io.work(|| Response::json(table.into_json())).await)
    }

    /// With `text`, only the rows that contain it.
    async fn venue_table(
        &self,
        of: &StateTable,
        text: Option<&str>,
        paging: &Paging,
        limit: usize,
        gaps: &mut Gaps,
    ) -> Handled<Table> {
        if is_summed(of.name) {
            return self.summed_table(of, text, paging, limit, gaps).await;
        }
        let query = |paging| match text {
            Some(text) => Query::Search(Search {
                subject: Subject::State(of.command_line()),
                text: text.into(),
                paging,
            }),
            None => Query::Show(of.command_line(), paging),
        };
        let column = if of.name == TableName::Links { FROM_PARTITION } else { PARTITION };
        let AnyPage { mut columns, rows, next, sequence } =
            self.concatenate(query, column, paging, limit, gaps).await?;
        columns.push(column.into());
        Ok(Table { columns, rows, more: next.is_some(), next, sequence })
    }

    /// The rows of one partition after those of the other. The cursor is `PARTITION.CURSOR`.
    async fn concatenate(
        &self,
        query: impl Fn(Paging) -> Query,
        column: &str,
        paging: &Paging,
        limit: usize,
        gaps: &mut Gaps,
    ) -> Handled<AnyPage> {
        let (mut partition, mut after) = self.parse_cursor(paging)?;
        let mut all = AnyPage::default();
        while self.all_partitions().contains(&partition) {
            // With a full page, one more row shows whether another page follows.
            let wanted = (limit - all.rows.len()).clamp(1, PAGE_MAX);
            let read = Read::Query(query(Paging { after: after.clone(), limit: Some(wanted) }));
            let page: AnyPage =
                gaps.take(partition, self.read_in(partition, read).await)?.unwrap_or_default();
            if all.rows.len() == limit && !page.rows.is_empty() {
                break;
            }
            if all.columns.is_empty() {
                all.columns = page.columns;
                all.sequence = page.sequence;
            }
            let has_ended_early = page.rows.len() < wanted;
            for mut row in page.rows {
                row.insert(column.into(), partition.into());
                all.rows.push(row);
            }
            after = page.next;
            match after {
                None => partition += 1,
                Some(_) if has_ended_early || all.rows.len() == limit => break,
                Some(_) => {}
            }
        }
        let has_more = self.all_partitions().contains(&partition);
        all.next = has_more.then(|| format!("{partition}.{}", after.unwrap_or_default()));
        Ok(all)
    }

    fn parse_cursor(&self, paging: &Paging) -> Handled<(u8, Option<String>)> {
        let Some(after) = &paging.after else { return Ok((FIRST, None)) };
        let parsed = after.split_once('.').and_then(|(number, rest)| {
            let partition =
                number.parse().ok().filter(|number| self.all_partitions().contains(number))?;
            Some((partition, (!rest.is_empty()).then(|| rest.into())))
        });
        parsed.ok_or_else(|| invalid("after must be the `next` of a page of all partitions"))
    }

    pub(super) fn all_partitions(&self) -> std::ops::RangeInclusive<u8> {
        FIRST..=*self.further_partitions().end()
    }

    /// In partition 1: the data of a read in any partition.
    pub(super) async fn read_in<T: DeserializeOwned + Send + 'static>(
        &self,
        partition: u8,
        read: Read,
    ) -> Handled<T> {
        let unreadable =
            move |error| Response::unavailable(format!("partition {partition} has sent {error}"));
        let body = match partition {
            FIRST => Body::Response(self.read_here(read).await?),
            _ => Body::Relayed(Relayed(self.run_job(partition, Job::Read(read.into())).await?)),
        };
        let decode = move || -> Handled<T> {
            let response = Response::deserialize(body.into_json()).map_err(unreadable)?;
            if !response.ok {
                return Err(response.into());
            }
            Ok(T::deserialize(response.data.unwrap_or_default()).map_err(unreadable)?)
        };
        self.io.work(decode).await
    }

    pub(super) async fn read_here(&self, read: Read) -> Handled<Response> {
        match read {
            // Only the status depends on the caller.
            Read::Query(query) => self.query(query, String::new(), Role::Administrator).await,
            Read::Rows(keys) => {
                self.read(move |engine| Response::data(rows_by_key(engine, &keys))).await
            }
            Read::Funds(inquiry) => self.inquire_here(inquiry).await.map(Response::data),
            Read::NetReceived => {
                self.read(|engine| Response::data(net_received_by_asset(engine))).await
            }
            Read::Problems => Ok(Response::data(self.problems_of_partition().await)),
            Read::Restrictions => self.read(|engine| Response::data(restrictions_of(engine))).await,
            Read::Export(page) => {
                self.export_page(&page, self.begin_export(page.has_balances)).await
            }
            Read::Balances(paging) => {
                let begin = async {
                    self.read(|_| ()).await?;
                    self.on_engine(|catalog, engine| {
                        Export::of_booked_balances(&catalog.store, engine)
                    })
                    .await
                };
                self.export_page(&ExportPage { paging, has_balances: true }, begin).await
            }
        }
    }
}
