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
//! | `prints.rs` | trades with hidden orders |
//! | `checks.rs` | finds contradictions within the file |
//! | `request.rs` | the output |

mod auction;
mod book;
mod changes;
mod checks;
mod events;
mod market;
mod prints;
mod request;
mod trades;

pub use book::{Book, Order};
pub use request::{Expected, Handle, Lifetime, Name, Request};

use crate::file::{Format, MarketFile};
use crate::findings::Findings;
use crate::record::{Omission, Shown};
use admin::reference::Phase;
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
        Self::open(file, false)
    }

    /// With `has_prints`, trades with hidden orders become requests too.
    pub(crate) fn open(file: MarketFile, has_prints: bool) -> anyhow::Result<Self> {
        let events = Events::new(file, has_prints)?;
        let contradicting = contradicting(&events.file);
        let output = Output { has_prints, contradicting, ..Output::default() };
        Ok(Self { events, markets: Vec::new(), output })
    }

    /// The file.
    pub fn file(&self) -> &MarketFile {
        &self.events.file
    }

    /// Time of the next event; `None`: the file has ended.
    pub fn next_time_ns(&self) -> Option<u64> {
        self.events.next_time_ns()
    }

    pub(crate) fn coming_orders(&self) -> impl Iterator<Item = (usize, Shown)> {
        self.events.coming_orders()
    }

    /// Applies the next event, and replaces `requests` with its requests. `None`: there is none.
    ///
    /// # Errors
    /// The file is truncated or damaged.
    pub fn advance(&mut self, requests: &mut Vec<Request>) -> anyhow::Result<Option<Event>> {
        requests.clear();
        let Some(event) = self.events.pop()? else { return Ok(None) };
        let instrument = event.instrument;
        let format = self.file().format();
        if self.markets.len() <= instrument {
            self.markets.resize_with(instrument + 1, || Market::new(format));
        }
        std::mem::swap(requests, &mut self.output.requests);
        self.output.record = event.first;
        self.markets[instrument].apply(&event, &mut self.output);
        std::mem::swap(requests, &mut self.output.requests);
        for request in requests {
            if let Request::Expect(fill) = request {
                self.output.findings.requested.add(fill.fills, fill.qty);
            }
        }
        Ok(Some(Event { instrument, time_ns: event.time_ns, records: event.rows }))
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
    pub(crate) fn skipped_records(&self) -> u64 {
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

    /// The file's fills and contradictions so far.
    pub(crate) fn findings(&self) -> Findings {
        let mut all = self.output.findings.clone();
        let outside = &self.events.findings;
        for volume in [&mut all.in_file, &mut all.not_shown] {
            volume.fills += outside.not_shown.fills;
            volume.qty += outside.not_shown.qty;
        }
        for (contradiction, found) in &outside.contradictions {
            all.contradict(*contradiction, found.count, found.first_record);
        }
        all
    }

    /// A handle that no order has.
    pub(crate) fn new_handle(&mut self) -> Handle {
        self.output.new_handle()
    }
}

/// The omissions that cannot occur in a true recording of this kind.
fn contradicting(file: &MarketFile) -> Vec<Omission> {
    let rules = [
        (Omission::RepeatedOrderId, true),
        (Omission::UnknownOrder, file.has_opening_book()),
        // Only LOBSTER leaves events out.
        (Omission::StaleOrder, file.format() == Format::Itch),
        // Nasdaq can rank and execute an order at another price than it displays.
        (Omission::OtherPrice, file.is_cme() || file.format() == Format::Lobster),
    ];
    rules.into_iter().filter_map(|(omission, is_so)| is_so.then_some(omission)).collect()
}
