//! Turns the records of a file into the order requests that cause them. Performs no I/O on a venue.
//!
//! The requests depend only on the file, never on the venue's reports. So they can be pipelined,
//! and a client's orders have the same effect at every speed.
//!
//! | file | responsibility |
//! | --- | --- |
//! | `events.rs` | groups records into matching events |
//! | `book.rs` | the file's own order book |
//! | `changes.rs` | the state of each order after an event |
//! | `market.rs` | one instrument: keeps the venue's book and phase equal to the file's |
//! | `trades.rs` | infers aggressors from fills |
//! | `auction.rs` | infers an uncross from fills |
//! | `request.rs` | the output |

mod auction;
mod book;
mod changes;
mod events;
mod market;
mod request;
mod trades;

pub use book::{Book, Order};
pub use request::{Expected, Handle, Lifetime, Name, Request};

use crate::file::MarketFile;
use crate::record::Omission;
use admin::tables::Phase;
use events::Events;
use market::Market;
use request::Output;
use std::collections::BTreeMap;

/// A file, and its order books after the events so far.
pub struct History {
    events: Events,
    markets: Vec<Market>,
    output: Output,
}

/// A matching event that was translated.
#[derive(Clone, Copy, Debug)]
pub struct Event {
    /// Index among the file's symbols.
    pub instrument: usize,
    /// Its time, in nanoseconds since 1970 UTC. It never decreases.
    pub time_ns: u64,
    /// Number of its records.
    pub records: u64,
}

impl History {
    /// Reads the first events of the file.
    ///
    /// # Errors
    /// They cannot be read, or there are none.
    pub fn new(file: MarketFile) -> anyhow::Result<Self> {
        Ok(Self { events: Events::new(file)?, markets: Vec::new(), output: Output::default() })
    }

    /// The file.
    pub fn file(&self) -> &MarketFile {
        &self.events.file
    }

    /// Time of the next event; `None`: the file has ended.
    pub fn next_time_ns(&self) -> Option<u64> {
        self.events.next_time_ns()
    }

    /// The instrument and price of each order that has been read ahead.
    pub fn coming_prices(&self) -> impl Iterator<Item = (usize, i64)> {
        self.events.coming_prices()
    }

    /// Applies the next event, and replaces `requests` with its requests. `None`: there is none.
    ///
    /// # Errors
    /// The file is truncated or damaged.
    pub fn advance(&mut self, requests: &mut Vec<Request>) -> anyhow::Result<Option<Event>> {
        requests.clear();
        let Some((time_ns, records)) = self.events.pop()? else { return Ok(None) };
        let (instrument, format) = (records[0].instrument, self.file().format());
        if self.markets.len() <= instrument {
            self.markets.resize_with(instrument + 1, || Market::new(format));
        }
        std::mem::swap(requests, &mut self.output.requests);
        self.markets[instrument].apply(&records, &mut self.output);
        std::mem::swap(requests, &mut self.output.requests);
        Ok(Some(Event { instrument, time_ns, records: records.len() as u64 }))
    }

    /// The book of each instrument that has had an event, and whether it trades continuously.
    pub fn books(&self) -> impl Iterator<Item = (&Book, bool)> {
        self.markets.iter().map(|market| (&market.book, market.phase == Phase::Continuous))
    }

    /// Orders in all books.
    pub fn resting_orders(&self) -> usize {
        self.books().map(|(book, _)| book.order_count()).sum()
    }

    /// Records that were read and belong to no event.
    pub fn skipped_records(&self) -> u64 {
        self.events.skipped
    }

    /// What was not reproduced or had to be inferred so far.
    pub fn omissions(&self) -> BTreeMap<Omission, u64> {
        let mut all = self.events.omissions.clone();
        for (omission, count) in &self.output.omissions {
            *all.entry(*omission).or_default() += count;
        }
        all
    }

    /// A handle that no order has.
    pub fn new_handle(&mut self) -> Handle {
        self.output.new_handle()
    }
}
