//! The client on this host's network, and its calls that wait.

use super::queries::Query;
use super::{Client, Event};
use crate::network::Network;
use crate::{Error, Options, SystemNetwork, Waitable};
use sbe_client::Report;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

impl Client {
    /// Returns at once. Polls find the leader and log on, until [`Self::is_ready`].
    ///
    /// # Errors
    /// An option is wrong.
    pub fn start(options: Options) -> Result<Self, Error> {
        Self::on_network(SystemNetwork::new(&options)?, options)
    }

    /// Finds the leader, logs on and reads the instruments.
    ///
    /// # Errors
    /// An option is wrong, the venue rejects the session, or no host accepts it in time.
    pub fn open(options: Options, timeout: Duration) -> Result<Self, Error> {
        let mut client = Self::start(options)?;
        if client.work_until(timeout, |client| client.is_ready())? {
            Ok(client)
        } else {
            Err(client.timeout_error("list of instruments"))
        }
    }

    /// Sends what is queued, and waits for the next event. With zero it does not block.
    ///
    /// # Errors
    /// As [`Self::try_poll`].
    pub fn poll(&mut self, timeout: Duration) -> Result<Option<Event>, Error> {
        if self.work_until(timeout, |client| Ok(client.has_events()))? {
            self.try_poll()
        } else {
            Ok(None)
        }
    }

    /// Works until `is_done`, for at most `timeout`. Events stay queued. `false`: the time is over.
    ///
    /// # Errors
    /// That of `is_done`, or of the operating system.
    pub fn work_until(
        &mut self,
        timeout: Duration,
        mut is_done: impl FnMut(&mut Self) -> Result<bool, Error>,
    ) -> Result<bool, Error> {
        if is_done(self)? {
            return Ok(true);
        }
        let started = Instant::now();
        loop {
            self.turn();
            if is_done(self)? {
                return Ok(true);
            }
            let Some(rest) = timeout.checked_sub(started.elapsed()) else { return Ok(false) };
            self.network.wait(rest.min(self.next_turn()))?;
        }
    }

    /// Sends a query, and waits for all of its rows. Events stay queued.
    ///
    /// # Errors
    /// As [`Self::take_rows`], or the rows have not come in time.
    pub fn query(&mut self, query: Query<'_>, timeout: Duration) -> Result<Vec<Report>, Error> {
        let id = self.begin_query(query)?;
        let mut rows = None;
        let waited = self.work_until(timeout, |client| {
            rows = client.take_rows(id)?;
            Ok(rows.is_some())
        });
        self.abandon_query(id);
        waited?;
        rows.ok_or_else(|| self.timeout_error("response to the query"))
    }

    /// The session's open orders.
    ///
    /// # Errors
    /// As [`Self::query`].
    pub fn open_orders(
        &mut self,
        timeout: Duration,
    ) -> Result<Vec<oe::ExecutionReportStatus>, Error> {
        self.typed_rows(Query::OpenOrders(0), timeout)
    }

    /// The positions of the session's own account.
    ///
    /// # Errors
    /// As [`Self::query`].
    pub fn positions(&mut self, timeout: Duration) -> Result<Vec<oe::PositionReport>, Error> {
        self.typed_rows(Query::Positions(""), timeout)
    }

    /// The balances of the session's own account.
    ///
    /// # Errors
    /// As [`Self::query`].
    pub fn balances(&mut self, timeout: Duration) -> Result<Vec<oe::BalanceReport>, Error> {
        self.typed_rows(Query::Balances(""), timeout)
    }

    /// [`Self::begin_logout`], and waits for its end. The last events can still be polled.
    ///
    /// # Errors
    /// The venue has not confirmed it in time, so it may lack the last requests. Also as
    /// [`Self::is_logged_out`].
    pub fn log_out(&mut self, timeout: Duration) -> Result<(), Error> {
        self.begin_logout();
        if self.work_until(timeout, |client| client.is_logged_out())? {
            Ok(())
        } else {
            Err(self.timeout_error("confirmation of the logout"))
        }
    }

    /// Waits until every cancel has its final response. Events stay queued.
    ///
    /// # Errors
    /// As [`Self::are_cancels_done`], or the time is over.
    pub fn wait_for_cancels(&mut self, timeout: Duration) -> Result<(), Error> {
        if self.work_until(timeout, |client| client.are_cancels_done())? {
            Ok(())
        } else {
            Err(self.timeout_error("response"))
        }
    }

    fn typed_rows<M: Message>(
        &mut self,
        query: Query<'_>,
        timeout: Duration,
    ) -> Result<Vec<M>, Error> {
        Ok(self.query(query, timeout)?.iter().filter_map(Report::get).copied().collect())
    }
}

impl AsFd for Client {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.network.poller.as_fd()
    }
}

impl Waitable for Client {
    fn next_deadline(&self) -> Duration {
        if self.has_events() { Duration::ZERO } else { self.next_turn() }
    }
}
