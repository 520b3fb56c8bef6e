//! Open orders, positions, balances and trades. Their rows are not among the polled reports.

use super::api::pc_session;
use super::reports::pc_report;
use crate::boundary::{guarded, invalid, millis, pc_status, required, text_of};
use std::collections::btree_map::Entry;
use std::ffi::c_char;
use std::mem::MaybeUninit;
use venue_client::{Query, QueryId};

/// What a query lists, and the message of its rows.
#[repr(C)]
#[allow(dead_code, reason = "for the header")]
pub enum pc_query_kind {
    /// ExecutionReportStatus.
    PC_QUERY_OPEN_ORDERS = 1,
    /// PositionReport.
    PC_QUERY_POSITIONS = 2,
    /// BalanceReport.
    PC_QUERY_BALANCES = 3,
    /// TradeReport, for the trading day.
    PC_QUERY_TRADES = 4,
    /// InstrumentInfo. It also updates the session's instruments.
    PC_QUERY_INSTRUMENTS = 5,
}

/// Queues a query of a `pc_query_kind`, also without a connection. Only open orders take an
/// `instrument` (0: all), and only positions, balances and trades an `account` (NULL: the
/// session's own).
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_session_query(
    session: Option<&mut pc_session>,
    kind: u8,
    instrument: u32,
    account: *const c_char,
    query: Option<&mut MaybeUninit<u64>>,
) -> pc_status {
    guarded(|| {
        let id = required(query, "query")?;
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let account = unsafe { text_of(account, "account") }?.unwrap_or_default();
        let query = match (kind, instrument, account) {
            (1, _, "") => Query::OpenOrders(instrument),
            (2, 0, _) => Query::Positions(account),
            (3, 0, _) => Query::Balances(account),
            (4, 0, _) => Query::Trades(account),
            (5, 0, "") => Query::Instruments,
            (1..=5, ..) => {
                return Err(invalid("this kind of query takes no such instrument or account"));
            }
            _ => return Err(invalid("kind is not a pc_query_kind")),
        };
        id.write(required(session, "session")?.client.begin_query(query)?.0);
        Ok(true)
    })
}

/// Works until all rows of a query are there. `PC_NOTHING`: not yet.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_wait_query(
    session: Option<&mut pc_session>,
    query: u64,
    timeout_ms: u32,
) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?;
        let Entry::Vacant(place) = session.rows.entry(query) else { return Ok(true) };
        let mut rows = None;
        session.client.work_until(millis(timeout_ms), |client| {
            rows = client.take_rows(QueryId(query))?;
            Ok(rows.is_some())
        })?;
        Ok(rows.map(|rows| place.insert(rows)).is_some())
    })
}

/// The row with this index, from 0; `PC_NOTHING` after the last. It includes the effects of all
/// reports with a lower `number`.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_query_row(
    session: Option<&pc_session>,
    query: u64,
    index: usize,
    row: Option<&mut MaybeUninit<pc_report>>,
) -> pc_status {
    guarded(|| {
        let row = required(row, "row")?;
        let rows = required(session, "session")?
            .rows
            .get(&query)
            .ok_or_else(|| invalid("pc_session_wait_query has not completed this query"))?;
        Ok(rows.get(index).map(|report| row.write(pc_report::of_report(report))).is_some())
    })
}

/// Frees a query, complete or not.
#[unsafe(no_mangle)]
pub extern "C" fn pc_session_end_query(session: Option<&mut pc_session>, query: u64) -> pc_status {
    guarded(|| {
        let session = required(session, "session")?;
        session.client.abandon_query(QueryId(query));
        session.rows.remove(&query);
        Ok(true)
    })
}
