//! Plays a file into a venue.
//!
//! | file | responsibility |
//! | --- | --- |
//! | `venue.rs` | the trait through which the caller provides a venue |
//! | `listings.rs` | lists the instruments, and adapts ticks and limits to the data |
//! | `orders.rs` | encodes requests as SBE messages, and names orders |
//! | `link.rs` | the SBE session; pipelines requests |
//! | `verifier.rs` | compares the venue's reports with the file |
//! | `final_book.rs` | compares the order books at the end |

mod final_book;
mod link;
mod listings;
mod orders;
pub mod venue;
mod verifier;

use crate::file::{MarketFile, StatedKind};
use crate::history::{History, Request};
use crate::record::Omission;
use crate::report::Report;
use crate::verdict::{SHARE_MIN_PERCENT, Verdict};
use admin::reference::Phase;
use anyhow::{Context, bail};
use link::Link;
use listings::Listings;
use serde::Serialize;
use std::path::PathBuf;
use sys::threads::clock::monotonic_ns;
use venue::Venue;

/// Times of one call that the venue's clock follows exactly. Each costs two round trips.
const EXACT_TIMES_MAX: u64 = 32;
/// A step of more records has none of them.
const EXACT_STEP_RECORDS_MAX: u64 = 1000;
/// After those, the clock moves once in this many records.
const CLOCK_RECORDS: u64 = 8192;

/// What to replay.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Symbols as in the file; none: all.
    pub symbols: Vec<String>,
}

/// How far a replay has come.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Progress {
    /// Records that were played.
    pub records: u64,
    /// Bytes of the file on disk that were read.
    pub bytes_read: u64,
    /// Its size.
    pub bytes: u64,
    /// All records were played.
    pub finished: bool,
}

/// A file that is being replayed. Every call returns once the venue has executed its requests.
pub struct Player {
    history: History,
    listings: Listings,
    /// `None` before [`Self::start`].
    link: Option<Link>,
    requests: Vec<Request>,
    records: u64,
    /// Wall-clock time spent in playing.
    busy_ns: u64,
}

impl Player {
    /// Opens files that are played in the order of their times, and reads their first events.
    ///
    /// # Errors
    /// A file is foreign, damaged or empty, the formats differ, or no file has one of the symbols.
    pub fn new(paths: &[PathBuf], options: &Options) -> anyhow::Result<Self> {
        Self::with_kinds(paths, options, &[])
    }

    /// As [`Self::new`], with the kinds of CSV files whose headers do not show them.
    ///
    /// # Errors
    /// As [`Self::new`], or a kind names no such file.
    pub fn with_kinds(
        paths: &[PathBuf],
        options: &Options,
        kinds: &[(PathBuf, StatedKind)],
    ) -> anyhow::Result<Self> {
        let history = History::open(MarketFile::of_paths(paths, &options.symbols, kinds)?, true)?;
        let listings = Listings::new(history.file());
        Ok(Self { history, listings, link: None, requests: Vec::new(), records: 0, busy_ns: 0 })
    }

    /// Lists the instruments of the first events, creates the replay's session, and logs on.
    ///
    /// # Errors
    /// The venue rejects one of these.
    pub fn start(&mut self, venue: &mut dyn Venue) -> anyhow::Result<()> {
        let unit = self.history.file().layout().quantity_unit();
        let mut link = Link::open(venue, unit).context("cannot log on the replay's session")?;
        self.listings.list_first(&self.history, &mut link, venue)?;
        self.link = Some(link);
        Ok(())
    }

    /// Time of the next event, in nanoseconds since 1970 UTC; `None`: the file has ended.
    pub fn next_time_ns(&self) -> Option<u64> {
        self.history.next_time_ns()
    }

    /// The symbols so far, as the venue lists them.
    pub fn symbols(&self) -> &[String] {
        self.history.file().symbols()
    }

    /// Plays this many records, and the rest of the last one's matching event.
    ///
    /// # Errors
    /// The file is damaged, or the venue has failed. The events before that were played.
    pub fn step(&mut self, venue: &mut dyn Venue, records: u64) -> anyhow::Result<()> {
        self.step_until(venue, u64::MAX, records)
    }

    /// As [`Self::step`], but without the events after this time.
    ///
    /// # Errors
    /// As [`Self::step`].
    pub fn step_until(
        &mut self,
        venue: &mut dyn Venue,
        until_ns: u64,
        records: u64,
    ) -> anyhow::Result<()> {
        let mut link = self.link.take().context("the replay has not started")?;
        let began_ns = monotonic_ns();
        let played = self.play_events(&mut link, venue, until_ns, records);
        let synced = link.sync();
        self.busy_ns += monotonic_ns() - began_ns;
        self.link = Some(link);
        played.and(synced)
    }

    /// Plays the events up to this time, and moves the venue's clock there.
    ///
    /// # Errors
    /// As [`Self::step`].
    pub fn advance_to(&mut self, venue: &mut dyn Venue, utc_ns: u64) -> anyhow::Result<()> {
        self.step_until(venue, utc_ns, u64::MAX)?;
        if utc_ns > venue.now_ns() { venue.set_clock(utc_ns) } else { Ok(()) }
    }

    /// How far it has come.
    pub fn progress(&self) -> Progress {
        let (bytes_read, bytes) = self.history.file().position();
        let finished = self.next_time_ns().is_none();
        Progress { records: self.records, bytes_read, bytes, finished }
    }

    /// The result so far, without a comparison of the books.
    pub fn report(&self) -> Report {
        let file = self.history.file();
        let omissions = self.history.omissions();
        let other_symbols = omissions.get(&Omission::OtherSymbol).copied().unwrap_or(0);
        let missing = file.missing_symbols().filter(|_| self.next_time_ns().is_none());
        let rounded = Some(self.history.findings().rounded_prints).filter(|count| *count > 0);
        let rounded = rounded.map(|it| format!("{it} hidden trades are printed at a whole cent"));
        Report {
            file: file.name().into(),
            format: file.format(),
            symbols: file.symbols().to_vec(),
            records: self.records + self.history.skipped_records() - other_symbols,
            requests: self.link.as_ref().map_or(0, |link| link.requests),
            elapsed_ns: self.busy_ns,
            comparison: self.link.as_ref().map(|it| it.verifier.result.clone()).unwrap_or_default(),
            omissions,
            notes: file.notes().into_iter().chain(rounded).chain(missing).collect(),
        }
    }

    /// The judgement so far, without a comparison of the books.
    pub fn verdict(&self) -> Verdict {
        let file = self.history.file();
        Verdict {
            report: self.report(),
            layout: file.layout(),
            findings: self.history.findings(),
            reproduced: self.link.as_ref().map(|it| it.verifier.reproduced).unwrap_or_default(),
            book_rows: file.book_rows,
            plausibility: file.plausibility,
            trades: file.trade_check.tally,
            is_finished: self.next_time_ns().is_none(),
            share_min_percent: SHARE_MIN_PERCENT,
        }
    }

    /// Compares the venue's books with the file's, and returns the result. It reads the order of
    /// the queues by trading with every order, which empties the books.
    ///
    /// # Errors
    /// The venue has failed, or a requested symbol was not in the file.
    pub fn verify(mut self) -> anyhow::Result<Verdict> {
        if let Some(missing) = self.history.file().missing_symbols() {
            bail!("{}: {missing}", self.history.file().name());
        }
        let mut verdict = self.verdict();
        let mut link = self.link.take().context("the replay has not started")?;
        final_book::compare(&mut self.history, &self.listings, &mut link)?;
        verdict.report.comparison = link.verifier.result;
        Ok(verdict)
    }

    fn play_events(
        &mut self,
        link: &mut Link,
        venue: &mut dyn Venue,
        until_ns: u64,
        records: u64,
    ) -> anyhow::Result<()> {
        let end = self.records.saturating_add(records);
        let mut clock_ns = venue.now_ns();
        let mut clock_steps = 0;
        let mut clock_due = 0;
        let is_long_step = until_ns == u64::MAX && records > EXACT_STEP_RECORDS_MAX;
        let mut time_ns = clock_ns;
        let exact_times = if is_long_step { 0 } else { EXACT_TIMES_MAX };
        while self.records < end && self.next_time_ns().is_some_and(|next_ns| next_ns <= until_ns) {
            let Some(event) = self.history.advance(&mut self.requests)? else { break };
            time_ns = event.time_ns;
            let is_phase = |it: &Request| matches!(it, Request::Phase(_) | Request::Uncross(_));
            let is_exact = clock_steps < exact_times || self.requests.iter().any(is_phase);
            if time_ns > clock_ns && (is_exact || self.records >= clock_due) {
                link.sync()?;
                venue.set_clock(time_ns)?;
                clock_ns = time_ns;
                clock_steps += 1;
                clock_due = self.records + CLOCK_RECORDS;
            }
            self.records += event.records;
            self.listings.prepare(&self.history, event.instrument, &self.requests, link, venue)?;
            let symbol = &self.history.file().symbols()[event.instrument];
            for request in &self.requests {
                match *request {
                    Request::Phase(phase) => listings::set_phase(symbol, phase, link, venue)?,
                    Request::Uncross(price) => {
                        listings::set_reference_price(symbol, price, link, venue)?;
                        listings::set_phase(symbol, Phase::Continuous, link, venue)?;
                    }
                    _ => orders::send(request, self.listings.number(event.instrument), link)?,
                }
            }
        }
        link.sync()?;
        if time_ns > clock_ns { venue.set_clock(time_ns) } else { Ok(()) }
    }
}
