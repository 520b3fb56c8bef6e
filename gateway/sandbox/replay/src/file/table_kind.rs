//! Decides once what the rows of a CSV file are: price levels, trades or both.
//!
//! The header decides. If it has only a price, a size and a side, the words for the side in the
//! first rows do. Where those could mean either, the user must say it.

use super::table::Table;
use anyhow::bail;
use std::collections::BTreeSet;

pub(super) const TYPE: &[&str] = &["type", "kind", "event", "eventtype", "updatetype"];
pub(super) const SIDE: &[&str] = &["side", "aggressor", "aggressorside", "takerside"];
/// Columns that only a file of levels has.
const OF_LEVELS: &[&str] = &["issnapshot", "firstupdateid", "lastupdateid", "updateid"];
/// Columns that only a file of trades has.
const OF_TRADES: &[&str] = &[
    "isbuyermaker",
    "aggressor",
    "aggressorside",
    "takerside",
    "tradeid",
    "aggtradeid",
    "tradeprice",
    "tradesize",
];
/// Prices at one time from which rows without sides may be a book.
const BOOK_PRICES_MIN: usize = 10;

/// What a user says about a file whose header does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatedKind {
    /// Each row has the new size of one price level.
    Levels,
    /// Each row is a trade.
    Trades,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TableKind {
    BestLevels,
    BestLevelsAndTrades,
    Levels,
    Trades,
    /// With the column that has each row's type.
    ByType(usize),
    /// `bid` and `ask` are levels, and `buy` and `sell` are trades.
    BySide,
}

/// The columns that every row of one level or one trade has.
#[derive(Clone, Copy)]
pub(super) struct KeyColumns {
    pub(super) time: usize,
    pub(super) price: usize,
    pub(super) size: usize,
}

impl TableKind {
    /// For a table without columns of best levels. `sample`: its first rows.
    pub(super) fn of_single_prices(
        table: &Table,
        columns: KeyColumns,
        sample: &[Vec<String>],
        stated: Option<StatedKind>,
    ) -> anyhow::Result<Self> {
        let has = |names| table.column(names).is_some();
        Ok(match (stated, table.column(TYPE), has(OF_LEVELS), has(OF_TRADES)) {
            (Some(StatedKind::Levels), ..) | (None, None, true, false) => Self::Levels,
            (Some(StatedKind::Trades), ..) | (None, None, false, true) => Self::Trades,
            (None, Some(column), ..) => Self::ByType(column),
            (None, None, ..) => match of_side_words(table.column(SIDE), columns, sample) {
                Some(kind) => kind,
                None => bail!(
                    "its rows may be price levels or trades; say which with --levels FILE or \
                     --trades FILE"
                ),
            },
        })
    }

    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::BestLevels => "the best price levels",
            Self::BestLevelsAndTrades => "trades with the best price levels",
            Self::Levels => "price levels",
            Self::Trades => "trades",
            Self::ByType(_) => "price levels and trades, by the type of each row",
            Self::BySide => "price levels (bid, ask) and trades (buy, sell)",
        }
    }
}

/// `None`: it is unclear.
fn of_side_words(
    side: Option<usize>,
    columns: KeyColumns,
    sample: &[Vec<String>],
) -> Option<TableKind> {
    let cell = |row: &Vec<String>, at: usize| row.get(at).cloned().unwrap_or_default();
    let words: BTreeSet<String> = match side {
        Some(side) => sample.iter().map(|row| cell(row, side)).collect(),
        None => sample.iter().flatten().cloned().collect(),
    };
    let has = |any: &[&str]| any.iter().any(|word| words.contains(*word));
    if has(&["bid", "bids", "ask", "asks", "offer"]) {
        return side.map(|_| TableKind::BySide);
    }
    let number = |row: &Vec<String>, at| cell(row, at).replace(',', ".").parse::<f64>().ok();
    let has_empty_level = sample.iter().any(|row| number(row, columns.size) == Some(0.0));
    let first_time = sample.first().map(|row| cell(row, columns.time));
    let first_rows = || sample.iter().filter(|row| Some(cell(row, columns.time)) == first_time);
    let is_book = match side {
        // `b` is a bid beside `a`, and a buyer beside `s`.
        Some(_) if has(&["a"]) || has(&["b"]) && !has(&["s"]) && sample.len() > 1 => true,
        // Buyers trade above sellers, but bid below them.
        Some(side) => {
            let prices = |letter| {
                let rows = first_rows().filter(move |row| cell(row, side).starts_with(letter));
                rows.filter_map(|row| number(row, columns.price))
            };
            let [bid, ask] = [prices('b').reduce(f64::max), prices('s').reduce(f64::min)];
            bid.zip(ask).is_some_and(|(bid, ask)| bid < ask)
        }
        None => {
            let prices: BTreeSet<String> =
                first_rows().map(|row| cell(row, columns.price)).collect();
            prices.len() >= BOOK_PRICES_MIN
        }
    };
    let kind = if side.is_some() { TableKind::BySide } else { TableKind::Trades };
    (!is_book && !has_empty_level).then_some(kind)
}
