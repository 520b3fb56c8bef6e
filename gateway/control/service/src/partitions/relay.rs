//! Executes `operate --partition K` through partition 1, for a caller without K's socket.

use super::FIRST;
use super::messages::{Forwarded, Job};
use super::reads::{Read, invalid};
use crate::operator::show::ROWS_MAX;
use crate::queries::limit_of;
use crate::reply::{Body, Relayed};
use crate::request::{Line, Parsed};
use crate::{Core, Handled};
use admin::reference::Role;
use admin::request::{Operation, Request};
use admin::request::{PAGE_MAX, Paging};
use admin::response::Table;
use admin::state_table::StateTable;
use admin::{Caller, Query};
use config::planning::revocation::revoked_by;
use std::sync::Arc;

impl Core {
    /// A caller that names this partition gets its plain operation. One that names none reads the
    /// whole venue at partition 1. A web gateway has decided that already.
    pub(crate) fn with_partitions_resolved(&self, parsed: &Arc<Parsed>) -> Arc<Parsed> {
        let request = &parsed.request;
        let own = self.partitions().map_or(FIRST, |(own, _)| own);
        let can_read_venue =
            !self.further_partitions().is_empty() && matches!(request.caller, Caller::Local(_));
        let operation = match &parsed.line {
            Some(Line::Relay(relay)) if relay.partition == own => relay.operation.clone(),
            _ if can_read_venue && request.operation.covers_venue_by_default() => {
                Operation::Venue(request.operation.clone().into())
            }
            _ => return Arc::clone(parsed),
        };
        Parsed::new(Request { operation, ..request.clone() }, 0)
    }

    /// `request` has the operation for that partition. Only the socket takes such a line.
    pub(crate) async fn relay(
        &self,
        partition: u8,
        request: Request,
        author: String,
    ) -> Handled<Body> {
        if !self.further_partitions().contains(&partition) {
            return Err(invalid(format!(
                "no partition {partition} is linked to this one; check --partition and --data"
            )));
        }

        let parsed = Parsed::new(request, 0);
        let request = &parsed.request;
        let job = match (parsed.command(), &request.operation, &parsed.line) {
            // As a job, it would count as one that partition 1 has logged.
            (Some(command), ..) if revoked_by(command).is_some() => {
                return Err(self.owned_by_first());
            }
            (Some(command), ..) => Job::Execute(Box::new(Forwarded {
                id: request.id.clone(),
                dry_run: request.dry_run,
                command: command.clone(),
                author,
                role: Role::Administrator,
            })),
            (_, Operation::Query(query), _) => Job::Read(Read::Query(query.clone()).into()),
            (_, Operation::Export(page), _) => Job::Read(Read::Export(page.clone()).into()),
            (.., Some(Line::Show(table, paging))) => {
                let rows = Body::Rows(self.rows_in(partition, table, paging).await?);
                return Ok(self.with_scope_of(partition, &parsed, rows));
            }
            (.., Some(Line::Invalid(error))) => return Err(invalid(error)),
            _ => {
                return Err(invalid(format!(
                    "this command needs the socket of partition {partition}, which is down or has \
                     another directory. Name that with --data"
                )));
            }
        };
        let body = Body::Relayed(Relayed(self.run_job(partition, job).await?));
        Ok(self.with_scope_of(partition, &parsed, body))
    }

    async fn rows_in(&self, partition: u8, of: &StateTable, paging: &Paging) -> Handled<Table> {
        let limit = limit_of(paging, ROWS_MAX, ROWS_MAX)?;
        let read_page = |after, wanted: usize| {
            let paging = Paging { after, limit: Some(wanted.min(PAGE_MAX)) };
            self.read_in::<Table>(partition, Read::Query(Query::Show(of.command_line(), paging)))
        };
        let mut table = read_page(paging.after.clone(), limit).await?;
        while table.next.is_some() && table.rows.len() < limit {
            let page = read_page(table.next.take(), limit - table.rows.len()).await?;
            table.rows.extend(page.rows);
            table.more = page.more;
            table.next = page.next;
        }
        Ok(table)
    }
}
