//! What support looks up: orders by any of their ids, their executions, and an account's past.

use super::{Cells, Reader, number, quoted, set_of};
use admin::order_numbers::OrderNumbers;
use records::facts::tables::{
    BUSTS, Column, EXECUTIONS, FILLS, Kind, Merge, ORDERS, POSITIONS, Table,
};
use records::indexes::{FILL_KEY, fills_within};
use std::collections::HashSet;

const fn text(name: &'static str) -> Column {
    Column { name, kind: Kind::Text, merge: Merge::First }
}

static MOVEMENTS: Table = Table {
    name: "(SELECT l.account, l.seq, l.entry, l.time_ns, l.asset, l.cause AS kind, l.amount_e8, b.reference, b.hold,
        CASE WHEN b.from_account = l.account THEN b.to_account ELSE b.from_account END AS other
        FROM ledger l LEFT JOIN bookings b ON b.seq = l.seq AND b.kind = l.cause
        WHERE l.trade_id IS NULL AND l.cause NOT IN ('trade', 'fee')) m",
    ..HOLDS
};
static HOLDS: Table = Table {
    name: "(SELECT from_account AS account, seq, 0 AS entry, time_ns, asset, kind, amount_e8, reference, hold, to_account AS other
        FROM bookings WHERE kind IN ('hold', 'release')) m",
    columns: &[
        number("seq"),
        number("entry"),
        number("time_ns"),
        text("asset"),
        text("kind"),
        number("amount_e8"),
        text("reference"),
        text("hold"),
        number("other"),
    ],
    by_day: false,
};

/// A further condition. The sum keeps the planner from reading all rows of the account.
fn of_account(account: Option<u64>) -> String {
    account.map_or(String::new(), |account| format!(" AND account + 0 = {account}"))
}

impl Reader {
    /// Rows of `orders` that have this id, each with the kind of the id. Exact ids come first, then
    /// the newest.
    pub(crate) fn search_orders(
        &mut self,
        id: &str,
        account: Option<u64>,
        numbers: OrderNumbers,
        limit: usize,
    ) -> anyhow::Result<Vec<(&'static str, Cells)>> {
        let by = |table, which| format!("order_id IN (SELECT order_id FROM {table} WHERE {which})");
        let mut searches = Vec::new();
        if let Some(number) = id.parse::<i64>().ok().filter(|number| *number > 0) {
            searches.extend([
                ("order_id", format!("order_id = {number}")),
                ("web_order_id", format!("order_id = {}", numbers.id(number as u64).0 as i64)),
                ("trade_id", by("fills", format!("trade_id = {number}"))),
                ("exec_id", by("executions", format!("exec_id = {number}"))),
            ]);
        }
        if !id.contains('\0') {
            let name = quoted(id.as_bytes());
            searches.push((
                "cl_ord_id",
                by("executions", format!("cl_ord_id = {name} AND what <> 'trade'")),
            ));
            searches.push(("list_id", format!("list_order_id = order_id AND list_id = {name}")));
        }
        let own = of_account(account);
        let mut found = Vec::new();
        let mut seen = HashSet::new();
        for (kind, which) in searches {
            let rest = format!("WHERE {which}{own} ORDER BY changed_seq DESC LIMIT {limit}");
            for row in self.select(&ORDERS, &rest)? {
                found.extend(seen.insert(row.get::<u64>("order_id")?).then_some((kind, row)));
            }
        }
        found.truncate(limit);
        Ok(found)
    }

    /// The rows of `executions` that reject an order with this ClOrdID, newest first.
    pub(crate) fn rejections(
        &mut self,
        cl_ord_id: &str,
        account: Option<u64>,
        limit: usize,
    ) -> anyhow::Result<Vec<Cells>> {
        if cl_ord_id.contains('\0') {
            return Ok(Vec::new());
        }
        let which = format!("cl_ord_id = {} AND what = 'rejected'", quoted(cl_ord_id.as_bytes()));
        let own = of_account(account);
        self.select(&EXECUTIONS, &format!("WHERE {which}{own} ORDER BY seq + 0 DESC LIMIT {limit}"))
    }

    pub(crate) fn order_row(&mut self, id: i64) -> anyhow::Result<Option<Cells>> {
        Ok(self.select(&ORDERS, &format!("WHERE order_id = {id}"))?.pop())
    }

    /// The executions of an order after an ExecID, and the fills that they report.
    pub(crate) fn timeline(
        &mut self,
        id: i64,
        after: i64,
        limit: usize,
    ) -> anyhow::Result<[Vec<Cells>; 2]> {
        let rest = format!(
            "WHERE order_id = {id} AND exec_id + 0 > {after} ORDER BY exec_id + 0 LIMIT {limit}"
        );
        let executions = self.select(&EXECUTIONS, &rest)?;
        let trades = set_of(executions.iter().filter_map(|row| row.optional("trade_id")));
        let fills =
            self.select(&FILLS, &format!("WHERE order_id = {id} AND trade_id IN {trades}"))?;
        Ok([executions, fills])
    }

    /// Both fills of a trade that has not been busted.
    pub(crate) fn fills_of_trade(&mut self, id: i64) -> anyhow::Result<Vec<Cells>> {
        self.select(
            &FILLS,
            &format!("WHERE trade_id = {id} AND {} ORDER BY side", super::NOT_BUSTED),
        )
    }

    /// Both fills of the newest trades before an id that have not been busted, newest first.
    pub(crate) fn fills_before(
        &mut self,
        id: u64,
        instrument: Option<usize>,
        trades: usize,
    ) -> anyhow::Result<Vec<Cells>> {
        let own = instrument.map_or(String::new(), |number| format!(" AND instrument = {number}"));
        let which = format!("trade_id < {id}{own} AND {}", super::NOT_BUSTED);
        self.select(&FILLS, &format!("WHERE {which} ORDER BY trade_id DESC LIMIT {}", 2 * trades))
    }

    /// An account's newest fills up to a trade id that has been issued, newest first. Both sides of
    /// a self-trade count as one.
    pub(crate) fn newest_fills(
        &mut self,
        account: u64,
        last: u64,
        trades: usize,
    ) -> anyhow::Result<Vec<Cells>> {
        let mut rows = Vec::new();
        for position in self.select(&POSITIONS, &format!("WHERE account = {account}"))? {
            let which = fills_within(position.get("instrument")?, 0, last);
            let limit = 2 * trades;
            let rest = format!(
                "WHERE account = {account} AND {which} ORDER BY {FILL_KEY} DESC LIMIT {limit}"
            );
            rows.extend(self.select(&FILLS, &rest)?);
            rows.sort_by_cached_key(|row| {
                (std::cmp::Reverse(row.optional::<u64>("trade_id")), row.text("side") != "Buy")
            });
            let of_trades =
                rows.chunk_by(|a, b| a.optional::<u64>("trade_id") == b.optional("trade_id"));
            rows.truncate(of_trades.take(trades).map(<[Cells]>::len).sum());
        }
        Ok(rows)
    }

    /// Those of these trades that have been busted.
    pub(crate) fn busted(&mut self, fills: &[Cells]) -> anyhow::Result<HashSet<u64>> {
        let trades = set_of(fills.iter().filter_map(|row| row.optional("trade_id")));
        self.select(&BUSTS, &format!("WHERE trade_id IN {trades}"))?
            .iter()
            .map(|row| row.get("trade_id"))
            .collect()
    }

    /// An account's newest movements other than trades before a sequence and entry, newest first.
    pub(crate) fn movements(
        &mut self,
        account: u64,
        seq: i64,
        entry: i64,
        limit: usize,
    ) -> anyhow::Result<Vec<Cells>> {
        let rest = format!(
            "WHERE account = {account} AND seq <= {seq} AND (seq < {seq} OR entry < {entry})
             ORDER BY seq DESC, entry DESC LIMIT {limit}"
        );
        let mut rows = self.select(&MOVEMENTS, &rest)?;
        rows.extend(self.select(&HOLDS, &rest)?);
        rows.sort_by_cached_key(|row| {
            std::cmp::Reverse(["seq", "entry"].map(|it| row.optional::<u64>(it)))
        });
        rows.truncate(limit);
        Ok(rows)
    }
}
