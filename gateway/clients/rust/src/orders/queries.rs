//! Collects the rows that respond to a query. They are kept apart from the client's events.

use super::echo::{self, Echo};
use super::symbols::Symbols;
use crate::Error;
use sbe_client::{Report, Session, TypedReport};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AccountPart, AccountResult};
use std::collections::BTreeMap;

/// Marks the ids of this library's queries. A session that continues from an older memory gets
/// their rows again, and drops them.
const OWN_ID: u64 = 0x9C << 56;
const OWN_TEXT_ID: &str = "~query-";

/// A request whose response is a list. An empty account is the session's own.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Query<'a> {
    /// `ExecutionReportStatus` for each open order in this instrument; 0: in all.
    OpenOrders(u32),
    /// `PositionReport` for each instrument of this account.
    Positions(&'a str),
    /// `BalanceReport` for each asset of this account.
    Balances(&'a str),
    /// `TradeReport` for each trade of this account in the trading day.
    Trades(&'a str),
    /// `InstrumentInfo` for each instrument. It also updates the client's own list.
    Instruments,
}

/// Names a query until its rows are taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueryId(pub u64);

/// An instrument as the venue has listed it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ListedInstrument {
    /// Its number, symbol and limits.
    pub info: oe::InstrumentInfo,
    /// By ascending price.
    pub tick_table: Vec<oe::TickTableBands>,
}

struct Open {
    request: u64,
    echo: Echo,
    rows: Vec<Report>,
    instruments: BTreeMap<u32, ListedInstrument>,
    result: Option<Result<(), Error>>,
}

#[derive(Default)]
pub(super) struct Queries {
    open: BTreeMap<QueryId, Open>,
    last_id: u64,
    pub(super) instruments: BTreeMap<u32, ListedInstrument>,
    pub(super) symbols: Symbols,
}

impl Queries {
    /// Returns the request, which must get this number.
    pub(super) fn begin(
        &mut self,
        query: Query<'_>,
        request: u64,
    ) -> Result<(QueryId, Vec<u8>), Error> {
        self.last_id += 1;
        // Numbers differ between processes, and ids between versions.
        let id = OWN_ID | (self.last_id % (1 << 16)) << 40 | request;
        let text_id = fill_text(format!("{OWN_TEXT_ID}{id:x}").as_bytes()).expect("it is short");
        let of_account = |account: &str, part: AccountPart| {
            let account = fill_text(account.as_bytes())
                .ok_or_else(|| Error::invalid("account has more than 16 characters"))?;
            Ok(encoded(&oe::AccountRequest {
                request_id: text_id,
                account,
                part: part.into(),
                ..Message::ZERO
            }))
        };
        let message = match query {
            Query::OpenOrders(instrument) => encoded(&oe::MassStatusRequest {
                mass_status_req_id: text_id,
                instrument: instrument.into(),
                ..Message::ZERO
            }),
            Query::Positions(account) => of_account(account, AccountPart::Positions)?,
            Query::Balances(account) => of_account(account, AccountPart::Balances)?,
            Query::Trades(account) => of_account(account, AccountPart::Trades)?,
            Query::Instruments => {
                encoded(&oe::InstrumentListRequest { request_id: id.into(), ..Message::ZERO })
            }
        };
        let echo = echo::of_request(&message).expect("every query has an id");
        self.open.insert(
            QueryId(self.last_id),
            Open { request, echo, rows: Vec::new(), instruments: BTreeMap::new(), result: None },
        );
        Ok((QueryId(self.last_id), message))
    }

    /// Notes the new number of a request that is sent again after a reset.
    pub(super) fn renumber(&mut self, message: &[u8], request: u64) {
        let echo = echo::of_request(message);
        self.open
            .values_mut()
            .filter(|open| Some(open.echo) == echo)
            .for_each(|open| open.request = request);
    }

    /// Whether the reject ends a query.
    pub(super) fn take_reject(&mut self, reject: &oe::BusinessReject) -> bool {
        let Some(open) = self
            .open
            .values_mut()
            .find(|open| open.result.is_none() && open.request == reject.ref_seq_num.get())
        else {
            return false;
        };
        open.result = Some(Err(rejection(sbe_client::reject_reason(reject))));
        true
    }

    /// Rows may be among lost reports, and a part must not pass for the whole.
    pub(super) fn on_reports_lost(&mut self, last_taken: u64) {
        for open in self.open.values_mut().filter(|open| open.request <= last_taken) {
            open.result
                .get_or_insert_with(|| Err(Error::disconnected("rows of the query may be lost")));
        }
    }

    /// Whether the report is a row of one of this library's queries.
    pub(super) fn take_row(
        &mut self,
        report: &Report,
        echo: &Echo,
        is_last: bool,
        session: &Session,
    ) -> bool {
        let info = report.get::<oe::InstrumentInfo>();
        let result = match report.typed() {
            TypedReport::InstrumentInfo(info) if info.instrument.get() == 0 => {
                Some(AccountResult::Nothing)
            }
            TypedReport::StatusUnknownOrder(_) => Some(AccountResult::Nothing),
            TypedReport::InstrumentInfo(_) | TypedReport::ExecutionReportStatus(_) => {
                Some(AccountResult::Found)
            }
            TypedReport::PositionReport(row) => row.result.known(),
            TypedReport::BalanceReport(row) => row.result.known(),
            TypedReport::TradeReport(row) => row.result.known(),
            _ => return false,
        };
        let Some(open) =
            self.open.values_mut().find(|open| open.result.is_none() && open.echo == *echo)
        else {
            return echo.starts_with(OWN_TEXT_ID.as_bytes())
                || info.is_some_and(|info| info.request_id.get() >> 56 == OWN_ID >> 56);
        };
        match result {
            Some(AccountResult::Found) => {
                open.rows.push(*report);
                if let Some(info) = info {
                    let listed = ListedInstrument {
                        info: *info,
                        tick_table: session.tick_table(info).to_vec(),
                    };
                    open.instruments.insert(info.instrument.get(), listed);
                }
            }
            Some(AccountResult::Nothing) => {}
            other => {
                open.result =
                    Some(Err(rejection(other.map_or("Unknown", AccountResult::schema_name))))
            }
        }
        if is_last && open.result.is_none() {
            open.result = Some(Ok(()));
            if info.is_some() {
                self.instruments = std::mem::take(&mut open.instruments);
                self.symbols.on_list(&self.instruments);
            }
        }
        true
    }

    /// Ends a query whose response is complete.
    pub(super) fn take(&mut self, id: QueryId) -> Result<Option<Vec<Report>>, Error> {
        let open =
            self.open.get_mut(&id).ok_or_else(|| Error::invalid("there is no such query"))?;
        let Some(result) = open.result.take() else { return Ok(None) };
        let rows = std::mem::take(&mut open.rows);
        self.abandon(id);
        result.map(|()| Some(rows))
    }

    pub(super) fn abandon(&mut self, id: QueryId) {
        self.open.remove(&id);
    }
}

fn rejection(reason: &str) -> Error {
    Error::rejected(format_args!("the venue rejects the query: {reason}"))
}

fn encoded<M: Message>(message: &M) -> Vec<u8> {
    let mut bytes = vec![0; 8 + size_of::<M>()];
    message.encode(&mut bytes).expect("a header has 8 bytes");
    bytes
}
