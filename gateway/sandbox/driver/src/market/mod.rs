//! The simulated market: a maker and a taker, which are ordinary SBE clients of a venue.
//!
//! `book.rs` decides their orders from the fair price of `prices.rs`, and `trader.rs` sends them.
//! `demo.rs` runs the market against a venue that is not a sandbox.

mod book;
pub mod demo;
mod prices;
mod trader;

pub(crate) use book::Behaviour;
pub(crate) use prices::Random;
pub(crate) use trader::{Instrument, Order};

use crate::grid::{Fineness, Grid};
use crate::values::Decimal;
use anyhow::{Context, ensure};
use book::Book;
use sbe_client::{Report, Wants};
use sbe_schemas::header::text;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Side, TimeInForce};
use sbe_schemas::units::{NS_PER_S, ONE};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use trader::Trader;

/// Interval at which the market moves while the clock runs.
pub(crate) const STEP_NS: u64 = NS_PER_S / 2;
/// The lots of a side are limited, and clients need most of them.
const QUOTE_LOTS_MAX: i64 = 10_i64.pow(16);
const QUOTES_PER_FLUSH: usize = 200;
/// First prices of the instruments of the sandbox and the demo venue.
pub(crate) const PRICES: [(&str, Decimal); 5] = [
    ("BTC-USD", Decimal(60_000 * ONE)),
    ("ETH-USD", Decimal(3000 * ONE)),
    ("ACME", Decimal(100 * ONE)),
    ("BTC-USDT", Decimal(60_000 * ONE)),
    ("DAILY", Decimal(50 * ONE)),
];

/// How the maker and the taker log on.
pub(crate) struct Logons<'a> {
    pub(crate) address: SocketAddr,
    pub(crate) comp_ids: [&'a str; 2],
    pub(crate) key: &'a [u8],
    pub(crate) wants: Wants,
    /// ClOrdIDs begin above this.
    pub(crate) last_id: u64,
}

/// A trade of the taker.
pub(crate) struct Trade {
    pub(crate) id: u64,
    pub(crate) quantity: i64,
}

pub(crate) struct Market {
    maker: Trader,
    taker: Trader,
    books: Vec<Book>,
    /// Orders of the maker outside `books`, with their ClOrdIDs.
    loose_quotes: Vec<(u64, Order)>,
    /// Orders of the maker that stay until they are withdrawn, by ClOrdID.
    lasting_quotes: BTreeMap<u64, Order>,
    seed: u64,
    /// Of books that are added.
    behaviour: Behaviour,
    /// Instruments with [`Fineness::Open`]. The market still uses the usual steps for their price.
    pub(crate) open_symbols: BTreeSet<String>,
    /// Time of the last step.
    pub(crate) stepped_ns: u64,
}

impl Market {
    /// A market without instruments.
    pub(crate) fn connect(
        logons: &Logons<'_>,
        behaviour: Behaviour,
        seed: u64,
        now_ns: u64,
    ) -> anyhow::Result<Self> {
        let Logons { address, comp_ids, key, wants, last_id } = *logons;
        let [maker, taker] =
            comp_ids.map(|comp_id| Trader::connect(address, comp_id, key, wants, last_id));
        let maker = maker?;
        let taker = taker?;
        let books = Vec::new();
        Ok(Self {
            maker,
            taker,
            books,
            loose_quotes: Vec::new(),
            lasting_quotes: BTreeMap::new(),
            seed,
            behaviour,
            open_symbols: BTreeSet::new(),
            stepped_ns: now_ns,
        })
    }

    pub(crate) fn instruments(&mut self) -> anyhow::Result<Vec<Instrument>> {
        self.taker.instruments()
    }

    pub(crate) fn instrument(&mut self, symbol: &str) -> anyhow::Result<Instrument> {
        let mut instruments = self.instruments()?;
        let Some(at) = instruments.iter().position(|it| it.symbol == symbol) else {
            let symbols: Vec<_> = instruments.iter().take(20).map(|it| &it.symbol[..]).collect();
            anyhow::bail!("there is no instrument `{symbol}`; there are {}", symbols.join(", "));
        };
        Ok(instruments.swap_remove(at))
    }

    /// Starts a market in an instrument, unless it has one. Its price wanders around `mean`.
    pub(crate) fn add(&mut self, symbol: &str, mean: Decimal) -> anyhow::Result<()> {
        let instrument = self.instrument(symbol)?;
        let lowest = Decimal(instrument.tick);
        let highest = Decimal(instrument.price_max);
        ensure!(
            (lowest..=highest).contains(&mean),
            "{symbol} has prices from {lowest} to {highest}"
        );
        if self.book(symbol).is_err() {
            self.books.push(Book::new(instrument, mean, self.behaviour, self.seed));
        }
        Ok(())
    }

    /// Makes `price` the fair price at `time_ns`. The quotes follow in the next step.
    pub(crate) fn set_price(
        &mut self,
        symbol: &str,
        price: Decimal,
        time_ns: u64,
    ) -> anyhow::Result<()> {
        self.add(symbol, price)?;
        if self.open_symbols.contains(symbol) {
            let listed = self.instrument(symbol)?;
            let usual = Grid::of(symbol, price, Fineness::Fine);
            self.book(symbol)?.instrument = Instrument {
                tick: usual.tick.max(listed.tick),
                lot: usual.lot.max(listed.lot),
                quantity_max: usual.quantity_max.min(listed.lot.saturating_mul(QUOTE_LOTS_MAX)),
                ..listed
            };
        }
        self.book(symbol).map(|book| book.fair.set(price.to_f64(), time_ns))
    }

    /// Sets the price, moves the quotes there, and trades at it.
    pub(crate) fn move_to(
        &mut self,
        symbol: &str,
        price: Decimal,
        now_ns: u64,
    ) -> anyhow::Result<()> {
        self.set_price(symbol, price, now_ns)?;
        self.step(now_ns)?;
        self.print(Some(symbol), &[now_ns])
    }

    /// Changes spread, volatility and trades per minute.
    pub(crate) fn set_behaviour(
        &mut self,
        symbol: &str,
        values: [Option<f64>; 3],
        now_ns: u64,
    ) -> anyhow::Result<()> {
        let book = self.book(symbol)?;
        book.behaviour.with(values).map(|behaviour| book.set_behaviour(behaviour, now_ns))
    }

    fn book(&mut self, symbol: &str) -> anyhow::Result<&mut Book> {
        let book = self.books.iter_mut().find(|book| book.instrument.symbol == symbol);
        book.with_context(|| format!("`{symbol}` has no market; start one with `price`"))
    }

    pub(crate) fn status(&self) -> Value {
        let status = |book: &Book| {
            let prices = |side| book.quotes.values().filter(move |quote| quote.side == side);
            let mut status = json!(book.behaviour);
            status["price"] = json!(Decimal(book.price_at(self.stepped_ns)));
            status["bid"] = json!(prices(Side::Buy).map(|quote| Decimal(quote.price)).max());
            status["ask"] = json!(prices(Side::Sell).map(|quote| Decimal(quote.price)).min());
            (book.instrument.symbol.clone(), status)
        };
        Value::Object(self.books.iter().map(status).collect())
    }

    /// Makers move their quotes to the fair price. Takers trade for the time since the last step.
    pub(crate) fn step(&mut self, now_ns: u64) -> anyhow::Result<()> {
        let from_ns = std::mem::replace(&mut self.stepped_ns, now_ns).min(now_ns);
        let wanted: Vec<_> = self.books.iter().map(|book| book.wanted(now_ns)).collect();
        let is_stale = |at: usize, quote: &Order| !wanted[at].contains(&(quote.side, quote.price));
        self.loose_quotes.drain(..).for_each(|(id, quote)| self.maker.cancel(id, quote));
        self.cancel(is_stale)?;
        // An instrument without quotes may be closed. One quote finds that out.
        for quotes_max in [1, usize::MAX] {
            for (at, book) in self.books.iter_mut().enumerate() {
                // A quote that could not be cancelled might trade with a new one.
                if book.quotes.values().any(|quote| is_stale(at, quote))
                    || book.quotes.is_empty() != (quotes_max == 1)
                {
                    continue;
                }
                for quote in book.missing(&wanted[at], now_ns, quotes_max) {
                    book.quotes.insert(self.maker.enter(quote, TimeInForce::GoodTillCancel), quote);
                }
            }
            self.flush_maker()?;
        }
        for order in self.books.iter_mut().flat_map(|book| book.takers(from_ns, now_ns)) {
            self.taker.enter(order, TimeInForce::ImmediateOrCancel);
        }
        self.taker.flush().map(drop)
    }

    /// Cancels the makers' quotes that `is_chosen` selects; it also gets the index of their book.
    pub(crate) fn cancel(
        &mut self,
        is_chosen: impl Fn(usize, &Order) -> bool,
    ) -> anyhow::Result<()> {
        for (at, book) in self.books.iter().enumerate() {
            for (cl_ord_id, quote) in book.quotes.iter().filter(|(_, quote)| is_chosen(at, quote)) {
                self.maker.cancel(*cl_ord_id, *quote);
            }
        }
        self.flush_maker()
    }

    /// Sends an order of the maker that the next step cancels.
    pub(crate) fn quote(&mut self, order: Order) -> anyhow::Result<()> {
        let cl_ord_id = self.maker.enter(order, TimeInForce::GoodTillCancel);
        self.loose_quotes.push((cl_ord_id, order));
        self.flush_maker()
    }

    /// Sends orders of the maker that stay until [`Self::withdraw_quotes`].
    pub(crate) fn place_quotes(&mut self, orders: &[Order]) -> anyhow::Result<()> {
        for orders in orders.chunks(QUOTES_PER_FLUSH) {
            for order in orders {
                let cl_ord_id = self.maker.enter(*order, TimeInForce::GoodTillCancel);
                self.lasting_quotes.insert(cl_ord_id, *order);
            }
            self.flush_maker()?;
        }
        Ok(())
    }

    /// Cancels what is left of the orders of [`Self::place_quotes`].
    pub(crate) fn withdraw_quotes(&mut self) -> anyhow::Result<()> {
        self.flush_maker()?;
        for (cl_ord_id, quote) in std::mem::take(&mut self.lasting_quotes) {
            self.maker.cancel(cl_ord_id, quote);
        }
        self.flush_maker()
    }

    /// Sends an IOC order of the taker.
    pub(crate) fn take(&mut self, order: Order) -> anyhow::Result<Vec<Trade>> {
        self.taker.enter(order, TimeInForce::ImmediateOrCancel);
        let reports = self.taker.flush()?;
        let rejected = reports.iter().find_map(Report::get::<oe::ExecutionReportRejected>);
        if let Some(rejected) = rejected {
            anyhow::bail!("the venue has rejected the opposite order: {}", rejected.reason);
        }
        let trades = reports.iter().filter_map(Report::get::<oe::ExecutionReportTrade>);
        Ok(trades.map(|it| Trade { id: it.trade_id.get(), quantity: it.last_qty.get() }).collect())
    }

    /// Makes a trade at each of the fair prices at these times, in one instrument or in all.
    /// The maker trades with itself, unless another order is in the way.
    pub(crate) fn print(&mut self, symbol: Option<&str>, times_ns: &[u64]) -> anyhow::Result<()> {
        let is_chosen = |book: &&mut Book| symbol.is_none_or(|it| it == book.instrument.symbol);
        for book in self.books.iter_mut().filter(is_chosen) {
            for time_ns in times_ns {
                let bid = book.taker_order(Side::Buy, book.price_at(*time_ns));
                let cl_ord_id = self.maker.enter(bid, TimeInForce::GoodTillCancel);
                book.quotes.insert(cl_ord_id, bid);
                self.maker.enter(Order { side: Side::Sell, ..bid }, TimeInForce::ImmediateOrCancel);
            }
        }
        self.flush_maker()
    }

    /// Sends the maker's requests, and forgets the quotes that have ended.
    fn flush_maker(&mut self) -> anyhow::Result<()> {
        for cl_ord_id in self.maker.flush()?.iter().filter_map(ended_order) {
            self.lasting_quotes.remove(&cl_ord_id);
            for book in &mut self.books {
                book.quotes.remove(&cl_ord_id);
            }
        }
        Ok(())
    }
}

/// The ClOrdID of the order whose end a report tells.
fn ended_order(report: &Report) -> Option<u64> {
    let filled = report.get::<oe::ExecutionReportTrade>().filter(|it| it.leaves_qty.get() == 0);
    let canceled = report.get::<oe::ExecutionReportCanceled>().map(|it| {
        if text(&it.orig_cl_ord_id).is_empty() { &it.cl_ord_id } else { &it.orig_cl_ord_id }
    });
    let name = (filled.map(|it| &it.cl_ord_id).or(canceled))
        .or_else(|| report.get::<oe::ExecutionReportExpired>().map(|it| &it.cl_ord_id))
        .or_else(|| report.get::<oe::ExecutionReportRejected>().map(|it| &it.cl_ord_id))?;
    std::str::from_utf8(text(name)).ok()?.parse().ok()
}
