//! Joins the partitions of a venue. Each has an [`App`], with its own log, state and session.
//!
//! Every partition lists all instruments and keys. One of them, the *lead*, authenticates a request
//! and names its instruments. Whoever holds several exchange locks takes them in the partitions'
//! order.

use crate::App;
use crate::market::Exchange;
use crate::rest::long::ROWS_PER_LOCK;
use std::sync::Arc;
use std::time::Duration;

/// After a start, `/ready` waits this long for a partition that does not respond.
const START_TIMEOUT: Duration = Duration::from_secs(5);

impl App {
    /// All that this instance follows, this one included, by number.
    pub(crate) fn partitions(&self) -> &[Arc<Self>] {
        self.partitions.get().expect("`serve` sets it first")
    }

    pub(crate) fn has_siblings(&self) -> bool {
        self.partitions().len() > 1
    }

    pub(crate) fn partition(&self, number: u8) -> Option<&Self> {
        self.partitions().iter().find(|it| it.number == number).map(Arc::as_ref)
    }

    /// A partition of the venue for which this instance has no `--partition`.
    pub(crate) fn unconfigured_partition(&self, exchange: &Exchange) -> Option<u8> {
        let (_, count) = engine::state::partitions::partition_of(exchange.engine()?)?;
        (1..=count).find(|number| self.partition(*number).is_none())
    }

    /// Those that have been reached since the start. Their state may be stale.
    pub(crate) fn reached(&self) -> impl Iterator<Item = &Self> {
        self.partitions().iter().map(Arc::as_ref).filter(|it| it.is_current())
    }

    /// Partition 1, which has changes of keys first, unless it has been down since the start.
    pub(crate) fn lead(&self) -> &Self {
        self.reached().next().unwrap_or(&self.partitions()[0])
    }

    /// The partition of an instrument of this one's `exchange`.
    pub(crate) fn home(&self, exchange: &Exchange, at: usize) -> &Self {
        exchange.sibling_of(at).and_then(|number| self.partition(number)).unwrap_or(self)
    }

    /// The partition of the instrument with this name; this one if there is none.
    pub(crate) fn home_of(&self, symbol: &str) -> &Self {
        if !self.has_siblings() {
            return self;
        }
        let exchange = self.exchange();
        exchange.find_for_orders(symbol).map_or(self, |at| self.home(&exchange, at))
    }

    /// A row for each of these instruments of this partition, from the state of its own partition.
    /// While that has not been reached, this one shows the instrument as closed.
    pub(crate) fn rows_of<T>(
        &self,
        markets: &[usize],
        mut row: impl FnMut(&Self, &Exchange, usize) -> Option<T>,
    ) -> Vec<T> {
        let mut rows = Vec::with_capacity(markets.len());
        // The log is applied between the chunks.
        for chunk in markets.chunks(ROWS_PER_LOCK) {
            if self.has_siblings() {
                rows.extend(self.rows_of_partitions(chunk, &mut row));
            } else {
                let exchange = self.exchange();
                rows.extend(chunk.iter().filter_map(|at| row(self, &exchange, *at)));
            }
        }
        rows
    }

    fn rows_of_partitions<T>(
        &self,
        markets: &[usize],
        mut row: impl FnMut(&Self, &Exchange, usize) -> Option<T>,
    ) -> Vec<T> {
        let mut rows: Vec<Option<Option<T>>> = markets.iter().map(|_| None).collect();
        for home in self.reached().filter(|it| it.number != self.number) {
            let names: Vec<(usize, String)> = {
                let own = self.exchange();
                let places = markets.iter().enumerate();
                let theirs = places.filter(|(_, at)| own.sibling_of(**at) == Some(home.number));
                theirs.map(|(place, at)| (place, own.markets()[*at].name.clone())).collect()
            };
            let exchange = home.exchange();
            for (place, name) in names {
                rows[place] = exchange.find(&name).map(|at| row(home, &exchange, at));
            }
        }
        let exchange = self.exchange();
        let all = rows.into_iter().zip(markets);
        all.filter_map(|(found, at)| found.unwrap_or_else(|| row(self, &exchange, *at))).collect()
    }

    /// `Ok` if it is for some partition; otherwise the first one's error.
    pub(crate) fn for_any(
        &self,
        check: impl Fn(&Self) -> Result<(), &'static str>,
    ) -> Result<(), &'static str> {
        let all = self.partitions().iter().map(|it| check(it));
        all.reduce(|first, next| first.or_else(|why| next.map_err(|_| why))).unwrap_or(Ok(()))
    }

    /// Whether clients should be sent here. A partition that is down is so for all instances, which
    /// must go on serving the others.
    pub(crate) fn venue_readiness(&self) -> Result<(), &'static str> {
        let is_loading = |it: &Self| !it.is_current() && it.exchange().engine().is_some();
        let is_starting = |it: &&Arc<Self>| {
            it.health.since_start() < sys::timeouts::with_slack(START_TIMEOUT)
                && it.health.staleness().is_none()
                || is_loading(it)
        };
        self.partitions().iter().filter(is_starting).try_for_each(|it| it.first_readiness())?;
        self.for_any(Self::readiness)
    }

    /// [`Self::readiness`] until that has been `Ok` once.
    fn first_readiness(&self) -> Result<(), &'static str> {
        self.health.until_first_ready(|| self.readiness())
    }
}
