//! Reads price levels and trades from CSV with a header, as most vendors and recorders write it.
//!
//! A row has the best levels side by side, or one level's new size, or a trade. docs/replay.md
//! lists the column names. Quantities have eight decimals. `table_kind.rs` decides what the rows
//! are, and `instant.rs` orders those of one time.

use super::depth_columns::DepthColumns;
use super::input::Input;
use super::row::{Content, Row, Snapshot};
use super::symbols::Symbols;
use super::table::Table;
use super::table_kind::{KeyColumns, SIDE, StatedKind, TYPE, TableKind};
use super::trade_ids::RecentTrades;
use super::{instant, name};
use crate::record::{Omission, Print, Side, opposite, row};
use anyhow::{Context, bail, ensure};
use rustc_hash::FxHashMap;
use std::collections::VecDeque;

const DECIMALS: u32 = 8;
/// Bounds the memory for the rows of one time.
const INSTANT_ROWS_MAX: usize = 2_000_000;
/// The symbol of a file that has none in a column or in its name, unless one is requested.
const DEFAULT_SYMBOL: &str = "CSV";
const TIME: &[&str] =
    &["time", "timestamp", "datetime", "ts", "transacttime", "transactiontime", "eventtime"];
const PRICE: &[&str] = &["price", "px", "tradeprice"];
const SIZE: &[&str] = &["size", "qty", "quantity", "amount", "volume", "tradesize"];

/// The columns of a row that has one level or one trade.
struct Single {
    price: usize,
    size: usize,
    side: Option<usize>,
    type_name: Option<usize>,
    is_snapshot: Option<usize>,
    is_buyer_maker: Option<usize>,
}

pub(super) struct Reader {
    pub(super) table: Table,
    pub(super) kind: TableKind,
    time: usize,
    /// The time is in the unnamed first column, as pandas saves an index.
    is_time_index: bool,
    symbol: Option<usize>,
    trade_id: Option<usize>,
    recent_trades: RecentTrades,
    single: Option<Single>,
    depth: Option<DepthColumns>,
    default_symbol: String,
    /// By symbol; `None`: it is not selected.
    instruments: FxHashMap<String, Option<usize>>,
    /// The remaining rows of the current time.
    rows: VecDeque<Row>,
    /// The first row of the next time, or the error that follows `rows`.
    following: Option<anyhow::Result<Row>>,
}

impl Reader {
    /// Whether the header has a price, or price levels.
    pub(super) fn matches(table: &Table) -> bool {
        table.column(PRICE).is_some() || !matches!(DepthColumns::named(table), Ok(None))
    }

    pub(super) fn new(
        table: Table,
        input: &mut Input,
        name: &str,
        stated: Option<StatedKind>,
        symbols: &Symbols,
    ) -> anyhow::Result<Self> {
        ensure!(
            table.column(&["orderid"]).is_none(),
            "it has order ids, but its first row is no LOBSTER message, and it lacks Databento's \
             columns ts_event and action"
        );
        let single = table.column(PRICE).map(|price| -> anyhow::Result<_> {
            Ok(Single {
                price,
                size: table.required_column(SIZE)?,
                side: table.column(SIDE),
                type_name: table.column(TYPE),
                is_snapshot: table.column(&["issnapshot"]),
                is_buyer_maker: table.column(&["isbuyermaker"]),
            })
        });
        let index = table.column(&[""]).filter(|at| *at == 0 && table.column(TIME).is_none());
        let symbol = symbols.only_wanted().or_else(|| name::symbol(name).map(str::to_owned));
        let time = index.map_or_else(|| table.required_column(TIME), Ok)?;
        let single = single.transpose()?;
        let depth = DepthColumns::named(&table)?;
        let kind = match (&single, &depth) {
            (Some(Single { price, size, .. }), None) => {
                let columns = KeyColumns { time, price: *price, size: *size };
                TableKind::of_single_prices(&table, columns, &table.sample(input)?, stated)?
            }
            _ if stated.is_some() => bail!("its header has the best levels, so state no kind"),
            (Some(Single { type_name: Some(column), .. }), _) => TableKind::ByType(*column),
            (Some(_), _) => TableKind::BestLevelsAndTrades,
            (None, _) => TableKind::BestLevels,
        };
        Ok(Self {
            kind,
            time,
            is_time_index: index.is_some(),
            symbol: table.column(&["symbol", "ticker", "instrument", "pair"]),
            trade_id: table.column(&["tradeid", "aggtradeid", "id"]),
            recent_trades: RecentTrades::default(),
            single,
            depth,
            default_symbol: symbol.unwrap_or_else(|| DEFAULT_SYMBOL.into()),
            instruments: FxHashMap::default(),
            rows: VecDeque::new(),
            following: None,
            table,
        })
    }

    pub(super) fn read(
        &mut self,
        input: &mut Input,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Option<Row>> {
        if self.rows.is_empty() {
            self.read_instant(input, symbols)?;
        }
        Ok(self.rows.pop_front())
    }

    /// Reads all rows of the next time.
    fn read_instant(&mut self, input: &mut Input, symbols: &mut Symbols) -> anyhow::Result<()> {
        let first = self.following.take().or_else(|| self.read_row(input, symbols).transpose());
        let Some(first) = first.transpose()? else { return Ok(()) };
        let time_ns = first.event_ns;
        self.rows.push_back(first);
        loop {
            self.following = self.read_row(input, symbols).transpose();
            let is_same_time = |row: &mut anyhow::Result<Row>| {
                row.as_ref().is_ok_and(|row| row.event_ns == time_ns)
            };
            let Some(Ok(row)) = self.following.take_if(is_same_time) else { break };
            self.rows.push_back(row);
            ensure!(
                self.rows.len() <= INSTANT_ROWS_MAX,
                "more than {INSTANT_ROWS_MAX} rows have the same time; give them their times of day"
            );
        }
        instant::arrange(self.rows.make_contiguous());
        Ok(())
    }

    fn read_row(
        &mut self,
        input: &mut Input,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Option<Row>> {
        if !self.table.advance(input)? {
            return Ok(None);
        }
        let symbol = self.symbol.map_or(&self.default_symbol[..], |at| self.table.cell(at));
        let (time_ns, mut content) = self.table.parse(|table| {
            let has_time = !self.is_time_index || table.cell(self.time).contains(':');
            ensure!(has_time, "the header has no column \"time\"");
            ensure!(!symbol.is_empty(), "the symbol is empty");
            Ok((table.timestamp(self.time)?, self.content()?))
        })?;
        if let (Content::Trade(print, None), Some(id)) = (&content, self.trade_id) {
            let terms = (symbol, time_ns, print.aggressor.map(row), print.price, print.qty);
            if !self.recent_trades.insert(self.table.cell(id), terms) {
                content = Content::RepeatedTrade;
            }
        }
        if !self.instruments.contains_key(symbol) {
            self.instruments.insert(symbol.into(), symbols.select(symbol, 0)?);
        }
        Ok(Some(match self.instruments[symbol] {
            Some(instrument) => Row::at(time_ns, instrument, content),
            None => Row { event_ns: time_ns, ..Row::omitted(Omission::OtherSymbol) },
        }))
    }

    fn content(&self) -> anyhow::Result<Content> {
        let table = &self.table;
        let amounts = |price, size| -> anyhow::Result<_> {
            let qty: i64 = table.decimal(size, DECIMALS, "size")?;
            let qty = u64::try_from(qty).ok().context("the size is negative")?;
            Ok((table.decimal(price, DECIMALS, "price")?, qty))
        };
        let is_blank = |price, size| table.is_blank(price) && table.is_blank(size);
        let level = |price, size| match table.is_blank(price) {
            true if table.is_blank(size)
                || table.decimal(size, DECIMALS, "size").ok() == Some(0) =>
            {
                Ok(None)
            }
            _ => amounts(price, size).map(Some),
        };
        let depth = self.depth.as_ref().map(|columns| columns.read(level)).transpose()?;
        let single = self.single.as_ref().filter(|it| !is_blank(it.price, it.size));
        let Some(single) = single else {
            return depth.map(Content::Depth).context("price and size are empty");
        };
        let (price, qty) = amounts(single.price, single.size)?;
        let (side, is_book_side) = single.side(table)?;
        let is_trade = match self.kind {
            TableKind::Trades | TableKind::BestLevelsAndTrades => true,
            TableKind::Levels | TableKind::BestLevels => false,
            TableKind::BySide => !is_book_side,
            TableKind::ByType(at) => match &table.cell(at).to_ascii_lowercase()[..] {
                "trade" | "t" => true,
                "level" | "book" | "depth" | "quote" | "update" | "set" | "snapshot" | "snap" => {
                    false
                }
                other => bail!(
                    "the type is \"{other}\", not trade, level or snapshot; if the column means \
                     something else, use --levels FILE or --trades FILE"
                ),
            },
        };
        if is_trade {
            ensure!(
                qty > 0,
                "a trade has the size 0; for a level, write bid or ask, or use --levels FILE"
            );
            let aggressor = if is_book_side { side.map(opposite) } else { side };
            let has_levels = |it: &super::row::Depth| {
                [Side::Buy, Side::Sell].iter().any(|side| !it.levels(*side).is_empty())
            };
            return Ok(Content::Trade(Print { aggressor, price, qty }, depth.filter(has_levels)));
        }
        let is_named_snapshot =
            |at| ["snapshot", "snap"].iter().any(|name| table.cell(at).eq_ignore_ascii_case(name));
        let is_snapshot = single.type_name.is_some_and(is_named_snapshot)
            || single.is_snapshot.map(|at| flag(table, at)).transpose()? == Some(true);
        Ok(match depth {
            Some(depth) => Content::Depth(depth),
            None => {
                let side = side.context("a level needs a column `side` with bid or ask")?;
                Content::Level { side, price, qty, snapshot: is_snapshot.then(Snapshot::default) }
            }
        })
    }
}

impl Single {
    /// The side, and whether it is that of the resting orders.
    fn side(&self, table: &Table) -> anyhow::Result<(Option<Side>, bool)> {
        if let (None, Some(at)) = (self.side, self.is_buyer_maker) {
            return Ok((Some(if flag(table, at)? { Side::Sell } else { Side::Buy }), false));
        }
        Ok(match &self.side.map_or("", |at| table.cell(at)).to_ascii_lowercase()[..] {
            "bid" | "bids" => (Some(Side::Buy), true),
            "ask" | "asks" | "offer" | "a" => (Some(Side::Sell), true),
            "buy" | "b" => (Some(Side::Buy), false),
            "sell" | "s" => (Some(Side::Sell), false),
            "" | "unknown" | "nan" => (None, false),
            other => bail!("the side is \"{other}\", not bid, ask, buy or sell"),
        })
    }
}

fn flag(table: &Table, at: usize) -> anyhow::Result<bool> {
    match &table.cell(at).to_ascii_lowercase()[..] {
        "true" | "1" => Ok(true),
        "false" | "0" => Ok(false),
        other => bail!("\"{other}\" is not true or false"),
    }
}
