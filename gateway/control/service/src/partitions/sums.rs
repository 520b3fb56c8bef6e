//! Adds up the rows that every partition has. Partition 1 decides their order and their pages.

use super::reads::{Read, invalid};
use super::survey::{AccountName, Findings, Inquiry, sum_holdings};
use crate::needle::Needle;
use crate::operator::show::{self, Cursor};
use crate::queries::cursor;
use crate::reply::Gaps;
use crate::search::ROWS_MAX;
use crate::{Core, Handled};
use admin::audit::decimal;
use admin::balance::Balance;
use admin::entity::fields_of;
use admin::request::{PAGE_MAX, Paging};
use admin::response::Table;
use admin::state_table::{StateTable, TableName};
use admin::{Fields, Response};
use config::planning::export::Export;
use config::planning::store::name_of;
use engine::Engine;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The columns that are added, each with its decimals.
const AMOUNTS: [(&str, u8); 3] = [("fees", 8), ("netDeposits", 8), ("notional", 16)];
const COUNT: &str = "openOrders";
/// They are true if they are in any partition.
const FLAGS: [&str; 2] = ["blocked", "connected"];

/// Accounts whose balances one page examines.
const ACCOUNTS_MAX: usize = 50_000;

const ASSET_CHANGED: &str = "an asset was renamed or created during the read; try again";

/// A row, as every partition knows it.
#[derive(Clone, Deserialize, Serialize)]
pub(super) enum RowKey {
    Session(u32),
    Firm(u32),
    Account(AccountName),
    Asset(String),
}

pub(super) const fn is_summed(name: TableName) -> bool {
    matches!(
        name,
        TableName::Sessions
            | TableName::Firms
            | TableName::Accounts
            | TableName::Fees
            | TableName::Balances
    )
}

pub(super) fn rows_by_key(engine: &Engine, keys: &[RowKey]) -> Vec<Option<Fields>> {
    let risk = engine.risk();
    let row = |key: &RowKey| {
        let (name, first) = match key {
            RowKey::Session(index) => (TableName::Sessions, Cursor::at(0, *index)),
            RowKey::Firm(number) => {
                (TableName::Firms, Cursor::at(risk.accounts().find_firm(*number)?, 0))
            }
            RowKey::Account(name) => (TableName::Accounts, Cursor::at(0, name.find(engine)?)),
            RowKey::Asset(name) => {
                (TableName::Fees, Cursor::at(0, risk.money().find_named(name.as_bytes())?))
            }
        };
        show::table(&StateTable { name, filter: None }, engine, first, 1).ok()?.rows.pop()
    };
    keys.iter().map(row).collect()
}

fn table_with_keys(
    engine: &Engine,
    of: &StateTable,
    first: Cursor,
    limit: usize,
) -> Result<(Table, Vec<RowKey>), String> {
    let table = show::table(of, engine, first, limit)?;
    let only = of.filter.as_deref().map(|name| show::account(engine, name)).transpose()?;
    let key = |(row, index): (&Fields, u32)| match of.name {
        TableName::Sessions => RowKey::Session(index),
        TableName::Firms => {
            RowKey::Firm(u32::deserialize(&row["firm"]).expect("a listed firm has a number"))
        }
        TableName::Accounts => RowKey::Account(AccountName::of(engine, index)),
        _ => RowKey::Asset(name_of(&engine.risk().money().full_name(index))),
    };
    let keys = table.rows.iter().zip(only.unwrap_or(first.place().1)..).map(key).collect();
    Ok((table, keys))
}

/// `None`: a cell is not what this version writes.
fn add_row(sum: &mut Fields, row: &Fields) -> Option<()> {
    for (column, cell) in sum {
        if let Some(&(_, decimals)) = AMOUNTS.iter().find(|(name, _)| name == column) {
            let [own, other] =
                [&*cell, row.get(column)?].map(|cell| mantissa(cell.as_str()?, decimals));
            *cell = show::scaled(own?.checked_add(other?)?, -(decimals as i8)).into();
        } else if column == COUNT {
            *cell = (cell.as_u64()? + row.get(column)?.as_u64()?).into();
        } else if FLAGS.contains(&column.as_str()) && row.get(column)? == true {
            *cell = Value::Bool(true);
        }
    }
    Some(())
}

/// Unlike an amount in a command, a sum has no upper limit.
fn mantissa(text: &str, decimals: u8) -> Option<i128> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    format!("{whole}{fraction:0<width$}", width = usize::from(decimals)).parse().ok()
}

fn unreadable(partition: u8) -> Response {
    Response::unavailable(format!(
        "partition {partition} has sent an unknown row; run the same version in all"
    ))
}

impl Core {
    /// With `text`, only the rows that contain it.
    pub(super) async fn summed_table(
        &self,
        of: &StateTable,
        text: Option<&str>,
        paging: &Paging,
        limit: usize,
        gaps: &mut Gaps,
    ) -> Handled<Table> {
        let first = cursor(paging)?;
        let Some(needle) = text.map(Needle::new) else {
            return self.summed_rows(of, first, limit, gaps).await;
        };
        let mut table = self.summed_rows(of, first, ROWS_MAX, gaps).await?;
        if let Some(rows) = needle.end_of_page(&table, limit) {
            table = self.summed_rows(of, first, rows, gaps).await?;
        }
        table.rows.retain(|row| needle.is_in_row(row));
        Ok(table)
    }

    async fn summed_rows(
        &self,
        of: &StateTable,
        first: Cursor,
        limit: usize,
        gaps: &mut Gaps,
    ) -> Handled<Table> {
        let of = of.clone();
        if of.name == TableName::Balances && !self.further_partitions().is_empty() {
            return self.venue_balances(of, first, limit).await;
        } else if self.further_partitions().is_empty() {
            return self
                .read(move |engine| show::table(&of, engine, first, limit))
                .await?
                .map_err(invalid);
        }
        let (mut table, keys) = self
            .read(move |engine| table_with_keys(engine, &of, first, limit))
            .await?
            .map_err(invalid)?;
        for partition in self.further_partitions() {
            for (sums, keys) in table.rows.chunks_mut(PAGE_MAX).zip(keys.chunks(PAGE_MAX)) {
                let read =
                    self.read_in::<Vec<Option<Fields>>>(partition, Read::Rows(keys.into())).await;
                let Some(rows) = gaps.take(partition, read)? else { break };
                for (sum, row) in sums.iter_mut().zip(rows) {
                    row.map_or(Some(()), |row| add_row(sum, &row))
                        .ok_or_else(|| unreadable(partition))?;
                }
            }
        }
        Ok(table)
    }

    /// The cursor has the indices of an account and of an asset.
    async fn venue_balances(&self, of: StateTable, first: Cursor, limit: usize) -> Handled<Table> {
        let begin = self.read(move |engine| -> Result<_, String> {
            let money = engine.risk().money();
            let assets = BTreeMap::from_iter(
                (0..money.assets_len()).map(|asset| (name_of(&money.full_name(asset)), asset)),
            );
            let chosen = match &of.filter {
                Some(name) => show::account(engine, name).map(|account| account..account + 1)?,
                None => first.place().0..engine.risk().accounts().count(),
            };
            let accounts = chosen
                .take(ACCOUNTS_MAX + 1)
                .map(|account| (account, AccountName::of(engine, account)));
            Ok((show::table(&of, engine, Cursor::default(), 0)?, assets, Vec::from_iter(accounts)))
        });
        let (empty, assets, mut accounts) = begin.await?.map_err(invalid)?;
        let mut next = accounts.get(ACCOUNTS_MAX).map(|(account, _)| Cursor::at(*account, 0));
        accounts.truncate(ACCOUNTS_MAX);
        let mut rows = Vec::new();
        'page: for chunk in accounts.chunks(PAGE_MAX) {
            let inquiry = Inquiry {
                accounts: chunk.iter().map(|(_, name)| *name).collect(),
                ..Inquiry::default()
            };
            let mut parts = Vec::<Findings>::new();
            // Partition 1 comes last, so that it has the deposits that the others have spent.
            for partition in self.all_partitions().rev() {
                parts.push(self.read_in(partition, Read::Funds(inquiry.clone())).await?);
            }
            for (position, (account, name)) in chunk.iter().enumerate() {
                let indexed = sum_holdings(&parts, position)
                    .into_iter()
                    .map(|(asset, sum)| Some((*assets.get(asset)?, (asset, sum))));
                let indexed: Option<BTreeMap<_, _>> = indexed.collect();
                for (index, (asset, sum)) in
                    indexed.ok_or_else(|| Response::unavailable(ASSET_CHANGED))?
                {
                    if (*account, index) < first.place() || sum.booked == 0 && sum.reserved == 0 {
                        continue;
                    }
                    if rows.len() == limit {
                        next = Some(Cursor::at(*account, index));
                        break 'page;
                    }
                    rows.push(fields_of(&json!({
                        "firm": show::firm(name.firm), "account": show::name(&name.name), "asset": asset,
                        "balance": decimal(sum.booked), "reserved": decimal(sum.reserved),
                    })));
                }
            }
        }
        Ok(Table { rows, more: next.is_some(), next: next.map(Cursor::text), ..empty })
    }

    /// Each partition's balances are those of one moment, so no trade is counted by half.
    pub(super) async fn venue_export(&self, has_balances: bool) -> Handled<Export> {
        #[derive(Deserialize)]
        struct Page {
            #[serde(default)]
            balance: Vec<Balance>,
            next: Option<String>,
        }
        if !has_balances || self.further_partitions().is_empty() {
            return self.begin_export(has_balances).await;
        }
        let mut sums = BTreeMap::<String, BTreeMap<String, i128>>::new();
        for partition in self.all_partitions().rev() {
            let mut next = Some(Paging::default());
            while let Some(paging) = next {
                let page: Page = self.read_in(partition, Read::Balances(paging)).await?;
                for Balance { account, asset, amount } in page.balance {
                    let amount = mantissa(&amount, 8).ok_or_else(|| unreadable(partition))?;
                    *sums.entry(account).or_default().entry(asset).or_default() += amount;
                }
                next = page.next.map(|after| Paging { after: Some(after), limit: None });
            }
        }
        let export = self.begin_export(false).await?;
        let export = self.io.work(move || export.with_balances(&sums)).await;
        Ok(export.ok_or_else(|| Response::unavailable(ASSET_CHANGED))?)
    }
}
