//! A session that outlives its connections. This file has what a program calls.
//!
//! - `turn.rs`: reads the connection, and watches its deadlines; `reports.rs`: handles a report
//! - `recovery.rs`: what follows a logon: repeats, and the steps of a reset
//! - `search.rs`: finds the leader; `connection.rs`: one connection
//! - `history.rs`, `echo.rs`: open requests; `queries.rs`: responses that are lists
//! - `cancels.rs`, `cancel_request.rs`, `identity.rs`: make a cancel end its order
//! - `pause.rs`: a request that meets a connection which was closed while nobody polled
//! - `leaving.rs`: logout and drop
//! - `blocking.rs`: the calls with a timeout

mod blocking;
mod cancel_request;
mod cancels;
mod connection;
mod echo;
pub(crate) mod history;
mod identity;
mod leaving;
pub(crate) mod options;
mod pause;
pub(crate) mod queries;
mod recovery;
mod reports;
mod search;
mod symbols;
mod turn;

use crate::network::Network;
use crate::notices::{Notice, Notices};
use crate::waiting::nanos;
use crate::{Error, SystemNetwork};
use cancels::{Cancel, Cancels};
use connection::{Connection, Now};
use history::{Encoded, History};
use identity::Identities;
use options::Options;
use pause::Pauses;
use queries::{ListedInstrument, Queries, Query, QueryId};
use sbe_client::{Memory, Report, Request, Width};
use sbe_schemas::header::text;
use sbe_schemas::types::RequestHead;
use search::{Logon, Search};
use std::collections::{BTreeMap, VecDeque};

/// More events than one read can bring.
const EVENTS_RESERVED: usize = 2048;
/// The length and the encoding before a message.
const WIDE_FRAME_BYTES: usize = 6;
/// Above the longest valid request. The venue closes the connection of a far longer one, and its
/// repeat would close the next.
const REQUEST_BYTES_MAX: usize = 768;

/// What a [`Client`] has to tell.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(clippy::large_enum_variant, reason = "a report is copied, not allocated")]
pub enum Event {
    /// The next report. Each comes once, in order.
    Report(Report),
    /// The connection is lost, for this cause. The client searches the leader.
    Disconnected(String),
    /// The session continues. Missed reports follow.
    Reconnected,
    /// The venue no longer has some reports. Query the open orders and the positions.
    ReportsLost {
        /// The number of the first.
        first: u64,
        /// 0: unknown.
        count: u64,
    },
    /// A reset has overtaken the request with this number, and it is never executed. Without a
    /// reset, the report `NotApplied` says that.
    NotApplied(u64),
    /// A scheduled reset: all earlier reports are delivered, and the numbers begin at 1.
    Reset,
}

/// An event that is not polled yet.
struct Queued {
    event: Event,
    /// A session that begins with this memory gets the event again.
    memory: Memory,
}

/// The established connection.
struct Established<S> {
    connection: Box<Connection<S>>,
    /// It reads the reports of the version before a reset, and takes no requests.
    reads_previous: bool,
    /// The last request that the venue had at the logon.
    last_taken: u64,
    logged_on_at: u64,
    has_sent_terminate: bool,
    /// Since when a response is due.
    awaits_since: Option<u64>,
    /// The last read has brought bytes, so further ones may wait in a buffer.
    may_have_input: bool,
}

/// A session of binary order entry.
pub struct Client<N: Network = SystemNetwork> {
    network: N,
    options: Options,
    /// Includes the reports in `events`.
    memory: Memory,
    established: Option<Established<N::Stream>>,
    /// Without a connection, or beside one that is silent.
    search: Option<Search<N::Stream>>,
    history: History,
    identities: Identities,
    cancels: Cancels,
    queries: Queries,
    /// The client's own query for the instruments.
    listing: Option<QueryId>,
    events: VecDeque<Queued>,
    events_polled: u64,
    notices: Notices,
    frame: Vec<u8>,
    has_connected: bool,
    /// The program has got `Disconnected`, and not yet `Reconnected`.
    is_interrupted: bool,
    pauses: Pauses,
    /// Those since the last report.
    takeovers: usize,
    logout_begun_at: Option<u64>,
    /// `Ok`: the venue has confirmed the logout.
    end: Option<Result<(), Error>>,
}

impl<N: Network> Client<N> {
    /// As [`Client::start`], on another network.
    ///
    /// # Errors
    /// An option is wrong.
    #[doc(hidden)]
    pub fn on_network(network: N, options: Options) -> Result<Self, Error> {
        options.check()?;
        let now = Now { steady: network.steady_ns(), utc: network.utc_ns() };
        let is_new = options.memory.version_id == 0;
        let logon = if is_new { Logon::Begin(now.utc) } else { Logon::Establish };
        Ok(Self {
            network,
            memory: if is_new { Memory::default() } else { options.memory },
            options,
            established: None,
            search: Some(Search::new(logon, now)),
            history: History::new(),
            identities: Identities::new(),
            cancels: Cancels::new(),
            queries: Queries::default(),
            listing: None,
            events: VecDeque::with_capacity(EVENTS_RESERVED),
            events_polled: 0,
            notices: Notices::default(),
            frame: Vec::with_capacity(2 * REQUEST_BYTES_MAX),
            has_connected: false,
            is_interrupted: false,
            pauses: Pauses::new(now.steady),
            takeovers: 0,
            logout_begun_at: None,
            end: None,
        })
    }

    /// The next event, without waiting. It also sends what is queued.
    ///
    /// # Errors
    /// After the last event: the venue rejects the session, or the session has logged out.
    pub fn try_poll(&mut self) -> Result<Option<Event>, Error> {
        // A program that is behind with its events still needs its keep-alives and repeats.
        if !self.has_ready_event() || self.is_timer_due() {
            self.turn();
        } else {
            self.flush();
        }
        let next = if self.has_ready_event() { self.events.pop_front() } else { None };
        match next {
            Some(queued) => {
                self.cancels.on_event_polled(self.events_polled);
                self.events_polled += 1;
                if matches!(queued.event, Event::Disconnected(_)) {
                    self.pauses.hides_disconnect = false;
                }
                Ok(Some(queued.event))
            }
            None => self.check_not_ended().map(|()| None),
        }
    }

    /// Whether a poll would return an event or an error at once.
    pub fn has_events(&self) -> bool {
        self.has_ready_event() || self.end.is_some()
    }

    fn has_ready_event(&self) -> bool {
        match self.events.front().map(|queued| &queued.event) {
            Some(Event::Report(report)) => {
                !self.queries.symbols.holds(report) || self.end.is_some()
            }
            next => next.is_some(),
        }
    }

    /// Whether the first logon is complete, and the instruments are read.
    ///
    /// # Errors
    /// The session has ended.
    pub fn is_ready(&self) -> Result<bool, Error> {
        self.check_not_ended()?;
        Ok(self.has_connected && self.listing.is_none())
    }

    /// Whether new orders are accepted now.
    pub fn is_connected(&self) -> bool {
        self.established.as_ref().is_some_and(|established| !established.reads_previous)
    }

    /// Whether the operating system has all that was queued, or the connection is lost. One that
    /// was closed during a pause of the program is first replaced, if a host accepts that.
    pub fn is_flushed(&self) -> bool {
        !self.is_resuming()
            && self.established.as_ref().is_none_or(|established| {
                established.connection.output.is_empty() && !established.connection.is_blocked
            })
    }

    /// The error for a caller who stops waiting for `awaited`, with the state of each host.
    pub fn timeout_error(&self, awaited: &str) -> Error {
        let causes = self.search.iter().flat_map(Search::causes).chain(self.network.unresolved());
        let causes = causes.chain(self.describe_open_cancels());
        let causes: String = causes.map(|cause| format!("; {cause}")).collect();
        let missing =
            if self.established.is_some() || self.has_connected { awaited } else { "leader" };
        Error::disconnected(format_args!("no {missing} in time{causes}"))
    }

    /// Store it with the effects of the last event. A client that begins with it gets the next one.
    pub fn memory(&self) -> Memory {
        let polled = self.events.front().map_or(self.memory, |queued| queued.memory);
        Memory { next_request: self.memory.next_request, ..polled }
    }

    /// The instruments by number, as of the last list.
    pub fn instruments(&self) -> &BTreeMap<u32, ListedInstrument> {
        &self.queries.instruments
    }

    /// The current symbol of the instrument in a report, also after a listing, a rename or an
    /// archiving. `None`: there is no such instrument.
    pub fn symbol_of(&self, instrument: u32) -> Option<&str> {
        str::from_utf8(text(self.queries.symbols.get(instrument)?)).ok()
    }

    /// Changes whenever a result of [`Self::symbol_of`] does.
    pub fn symbols_revision(&self) -> u64 {
        self.queries.symbols.revision
    }

    /// The instrument with this symbol, as of the last list.
    pub fn instrument(&self, symbol: &str) -> Option<&ListedInstrument> {
        self.instruments().values().find(|listed| text(&listed.info.symbol) == symbol.as_bytes())
    }

    /// Sends a request, after those that are queued. Returns its number.
    ///
    /// It waits only if the venue has closed the connection while the program did not poll: then it
    /// logs on again, for at most 2 s.
    ///
    /// # Errors
    /// As [`Self::queue`].
    pub fn send(&mut self, request: impl Request) -> Result<u64, Error> {
        let number = self.queue(request)?;
        self.flush();
        self.await_resumption();
        Ok(number)
    }

    /// Returns the number of a request that the next flush or poll sends. A cancel is accepted
    /// without a connection too, and is repeated until the venue has executed it.
    ///
    /// # Errors
    /// There is no connection, or the request is too long. It was not queued.
    pub fn queue(&mut self, request: impl Request) -> Result<u64, Error> {
        self.check_takes_requests()?;
        let mut frame = std::mem::take(&mut self.frame);
        frame.clear();
        request.append(RequestHead::ZERO, Width::Wide, &mut frame);
        let message = &mut frame[WIDE_FRAME_BYTES..];
        let result = if message.len() > REQUEST_BYTES_MAX {
            Err(Error::invalid(format_args!("the request has more than {REQUEST_BYTES_MAX} bytes")))
        } else if let Some(cancel) = Cancel::of(message) {
            Ok(self.queue_cancel(cancel, message))
        } else if self.is_connected() || self.pauses.hides_disconnect {
            self.identities.on_request(self.memory.next_request, message);
            self.cancels.on_other_request(message);
            Ok(self.queue_message(
                message,
                self.network.steady_ns() + nanos(self.options.repeat_within),
            ))
        } else {
            Err(Error::disconnected("poll until it reconnects"))
        };
        self.frame = frame;
        if self.established.is_none() && result.is_ok() {
            self.resume_search();
        }
        result
    }

    /// Queues a query, whose rows [`Self::take_rows`] returns. They are no events.
    ///
    /// # Errors
    /// The account is too long, or the session has ended.
    pub fn begin_query(&mut self, query: Query<'_>) -> Result<QueryId, Error> {
        self.check_takes_requests()?;
        let (id, message) = self.queries.begin(query, self.memory.next_request)?;
        self.queue_message(&message, u64::MAX);
        Ok(id)
    }

    /// All rows of a query, once. `None`: they have not all arrived. A row includes the effects of
    /// the reports with lower numbers than its own, whether or not those are polled yet.
    ///
    /// # Errors
    /// The venue rejects the query, or the session has ended.
    pub fn take_rows(&mut self, id: QueryId) -> Result<Option<Vec<Report>>, Error> {
        if self.queries.symbols.is_waiting() && self.end.is_none() {
            return Ok(None);
        }
        match self.queries.take(id)? {
            None => self.check_not_ended().map(|()| None),
            rows => Ok(rows),
        }
    }

    /// Drops a query and its rows.
    pub fn abandon_query(&mut self, id: QueryId) {
        self.queries.abandon(id);
    }

    /// The next line for the program's log: a change of the connection, or a cancel in trouble.
    pub fn take_notice(&mut self) -> Option<Notice> {
        self.notices.take()
    }

    fn queue_cancel(&mut self, cancel: Cancel, message: &mut [u8]) -> u64 {
        self.identities.on_request(self.memory.next_request, message);
        self.cancels.on_sent(cancel, self.memory.next_request, message);
        self.queue_message(message, u64::MAX)
    }

    fn queue_message(&mut self, message: &[u8], expires_at: u64) -> u64 {
        let number = self.memory.next_request;
        self.memory.next_request += 1;
        self.history.push(number, message, expires_at);
        if let Some(established) = &mut self.established
            && !established.reads_previous
        {
            let Connection { session, output, .. } = &mut *established.connection;
            session.send(self.network.utc_ns(), Encoded(message), output);
        }
        number
    }

    fn check_takes_requests(&self) -> Result<(), Error> {
        self.check_not_ended()?;
        if self.logout_begun_at.is_some() {
            return Err(Error::disconnected("the session has logged out"));
        }
        // Only the first logon shows which numbers an earlier process has used.
        if !self.has_connected {
            return Err(Error::disconnected("poll until it has logged on"));
        }
        Ok(())
    }

    fn check_not_ended(&self) -> Result<(), Error> {
        match &self.end {
            Some(Ok(())) => Err(Error::disconnected("the session has logged out")),
            Some(Err(error)) => Err(error.clone()),
            None => Ok(()),
        }
    }

    fn now(&self) -> Now {
        Now { steady: self.network.steady_ns(), utc: self.network.utc_ns() }
    }

    fn push_event(&mut self, event: Event) {
        self.events.push_back(Queued { event, memory: self.memory });
    }

    fn finish(&mut self, end: Result<(), Error>) {
        match &end {
            Ok(()) => self.notices.inform("logged out"),
            Err(error) if self.has_connected => self.notices.warn(error.to_string()),
            // The call that opens the session returns the error.
            Err(_) => {}
        }
        self.established = None;
        self.search = None;
        self.listing = None;
        self.end = Some(end);
    }
}
