//! Sends requests to the venue, each exactly once, and finds their responses in the log.
//!
//! A FIX session with `acts_for_others` carries the requests, each for the session of an API key.
//! Its responses do not come back on that connection: a request has been executed when it is in the
//! log, and the state that follows the log then has the result. When the connection is lost, nobody
//! knows what has arrived. So the next connection begins with a TestRequest of its own, the *mark*:
//! what is not in the log before it will never be, and is sent again. A request that the engine has
//! postponed is in the log, and is never sent again, even if it completes after the mark.
//!
//! `search.rs` finds the leader, and `connection.rs` speaks FIX with it.

mod connection;
mod search;

use super::keys::Venue;
use super::notices::Notice;
use super::orders::Order;
use super::outcomes::Tag;
use codecs::fix::outbound::session;
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::write::Writer;
use connection::{Connection, HEARTBEAT_S, TIMEOUT, now_ns};
use engine::Event;
use search::{LeaderSearch, Loss};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use sys::timeouts::with_slack;
use tokio::net::TcpStream;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, interval, sleep_until, timeout, timeout_at};

/// Requests that may wait for the connection.
const WAITING_MAX: usize = 10_000;
/// Places among them that only cancels get.
const CANCEL_RESERVE: usize = 2000;
/// For so long, a lost connection counts as a failover. Requests wait meanwhile.
const FAILOVER_MAX: Duration = Duration::from_secs(3);
/// Time for a host to close a connection that its log has ended.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(100);
/// A request that the log has not shown for so long casts doubt on the network.
const REACH_INTERVAL: Duration = Duration::from_secs(1);
/// Time for a TCP connection, also if its first packet is lost.
const REACH_TIMEOUT: Duration = Duration::from_millis(1500);
/// Requests written together.
const BATCH_REQUESTS_MAX: usize = 64;

/// A request to the venue.
#[derive(Clone, Debug)]
pub struct Request {
    /// MsgType (35).
    pub kind: &'static [u8],
    /// CompID of the session for which it is.
    pub session: String,
    /// Fields after the header.
    pub fields: Vec<(u16, String)>,
    /// It must not be executed if it has not left by then.
    pub until: Instant,
}

/// Tells whether a request may still be sent. It is asked just before each attempt.
pub(crate) type Permit = Box<dyn Fn() -> bool + Send>;

/// What a request has led to.
#[derive(Default)]
pub struct VenueResponse {
    /// Reports to the client's session, and rejects of the request itself.
    pub reports: Vec<Event>,
    /// The orders of those reports, right after each.
    pub orders: Vec<Order>,
}

/// Why there is no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoResponse {
    /// It was not executed, and never will be.
    NotSent,
    /// It may be executed later.
    Unknown,
}

/// What the log shows of the session of this process.
pub enum Logged {
    /// A TestRequest with this id.
    Mark(String),
    /// A rejection or a claim.
    Notice(Notice, Tag),
    /// The request with this MsgSeqNum.
    Request(u64, VenueResponse),
    /// The engine will finish this request later.
    Postponed {
        /// Its MsgSeqNum.
        msg_seq_num: u64,
        /// Its log sequence.
        seq: u64,
    },
    /// The postponed request with this log sequence.
    Completed(u64, VenueResponse),
}

struct Sent {
    /// Without a MsgType, only the notice is sent.
    request: Request,
    notice: Option<(Notice, Tag)>,
    permit: Permit,
    response: oneshot::Sender<VenueResponse>,
}

#[derive(Default)]
struct State {
    /// By MsgSeqNum.
    sent: BTreeMap<u64, Sent>,
    /// By log sequence, because each connection reuses MsgSeqNums.
    postponed: BTreeMap<u64, Sent>,
    /// Empty until it has been sent.
    mark: String,
    is_marked: bool,
    /// After the mark, the log has shown the session without a connection.
    is_unbound: bool,
    /// When the last working connection was lost.
    lost_at: Option<Instant>,
}

/// Where requests are handed in.
pub struct Entry {
    queue: mpsc::Sender<Sent>,
    state: Mutex<State>,
    marked: Notify,
    unbound: Notify,
}

impl Entry {
    /// Also returns the end from which [`Self::run`] sends.
    pub fn new() -> (Self, Queue) {
        let (queue, requests) = mpsc::channel(WAITING_MAX);
        let state = Mutex::default();
        (Self { queue, state, marked: Notify::new(), unbound: Notify::new() }, Queue(requests))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether requests leave at once.
    pub fn is_ready(&self) -> bool {
        self.state().is_marked
    }

    /// Whether it has only just lost its connection. Other instances then have too.
    pub(crate) fn is_failing_over(&self) -> bool {
        self.state().lost_at.is_some_and(|at| at.elapsed() < FAILOVER_MAX)
    }

    /// The requests that wait for the connection, and their limit.
    pub(crate) fn queued(&self) -> (usize, usize) {
        (WAITING_MAX - self.queue.capacity(), WAITING_MAX)
    }

    /// Whether a request has been sent that the log has not shown yet.
    pub(crate) fn has_in_flight(&self) -> bool {
        !self.state().sent.is_empty()
    }

    /// Sends a request and waits for its response.
    ///
    /// # Errors
    /// There is none in time.
    pub async fn request(&self, request: Request) -> Result<VenueResponse, NoResponse> {
        self.submit(request, None, Box::new(|| true))?.await
    }

    /// Queues a request behind all earlier ones, and returns the wait for its response.
    pub(crate) fn submit(
        &self,
        request: Request,
        tag: Option<Tag>,
        permit: Permit,
    ) -> Result<impl Future<Output = Result<VenueResponse, NoResponse>> + use<>, NoResponse> {
        if !is_cancel(request.kind) && self.queue.capacity() <= CANCEL_RESERVE {
            return Err(NoResponse::NotSent);
        }
        self.enqueue(request, tag.map(|tag| (Notice::Request, tag)), permit)
    }

    fn enqueue(
        &self,
        request: Request,
        notice: Option<(Notice, Tag)>,
        permit: Permit,
    ) -> Result<impl Future<Output = Result<VenueResponse, NoResponse>> + use<>, NoResponse> {
        let deadline = request.until + with_slack(TIMEOUT);
        let (response, responded) = oneshot::channel();
        let sent = Sent { request, notice, permit, response };
        self.queue.try_send(sent).map_err(|_| NoResponse::NotSent)?;
        Ok(async move {
            match timeout_at(deadline, responded).await {
                Ok(response) => response.map_err(|_| NoResponse::NotSent),
                Err(_) => Err(NoResponse::Unknown),
            }
        })
    }

    /// Queues a notice, and returns the wait until it is in the log.
    pub(crate) fn announce(
        &self,
        notice: Notice,
        about: Tag,
        until: Instant,
    ) -> Result<impl Future<Output = Result<VenueResponse, NoResponse>> + use<>, NoResponse> {
        let request = Request { kind: b"", session: String::new(), fields: Vec::new(), until };
        // A claim precedes a mass cancel.
        if matches!(notice, Notice::Rejection(_)) && self.queue.capacity() <= CANCEL_RESERVE {
            return Err(NoResponse::NotSent);
        }
        self.enqueue(request, Some((notice, about)), Box::new(|| true))
    }

    /// Makes the connection send a new mark. Called after each connection, and when the state starts
    /// from a snapshot: a mark that was logged before the snapshot would never be seen.
    pub(crate) fn forget_mark(&self) {
        let mut state = self.state();
        state.mark = String::new();
        state.is_marked = false;
        state.is_unbound = false;
        self.marked.notify_one();
    }

    /// The log shows the session without a connection, as it does after a failover. A former leader
    /// that hangs or has vanished never closes the socket.
    pub(crate) fn on_unbound(&self) {
        let mut state = self.state();
        if state.is_marked {
            state.is_unbound = true;
            self.unbound.notify_one();
        }
    }

    async fn await_silent_end(&self) {
        while !self.state().is_unbound {
            self.unbound.notified().await;
        }
        tokio::time::sleep(CLOSE_TIMEOUT).await;
    }

    /// Returns when the network to the host has failed, which the log does not show while the host
    /// still leads. A host that is only slow accepts a new TCP connection.
    async fn await_unreachable(&self, address: &str) {
        let mut oldest_before = None;
        loop {
            tokio::time::sleep(REACH_INTERVAL).await;
            let oldest = self.state().sent.keys().next().copied();
            let is_stuck = oldest.is_some() && oldest == oldest_before;
            if is_stuck
                && timeout(with_slack(REACH_TIMEOUT), TcpStream::connect(address)).await.is_err()
            {
                return;
            }
            oldest_before = oldest;
        }
    }

    /// Takes in what the log shows. Called by the thread that follows it.
    pub fn on_logged(&self, logged: Vec<Logged>) {
        let mut state = self.state();
        for one in logged {
            match one {
                Logged::Mark(mark) if mark == state.mark && !mark.is_empty() => {
                    state.is_marked = true;
                    self.marked.notify_one();
                }
                Logged::Mark(_) => {}
                Logged::Notice(notice, tag) => {
                    for (_, sent) in
                        state.sent.extract_if(.., |_, sent| sent.notice == Some((notice, tag)))
                    {
                        let _ = sent.response.send(VenueResponse::default()); // The client may have gone.
                    }
                }
                Logged::Postponed { msg_seq_num, seq } => {
                    if let Some(sent) = state.sent.remove(&msg_seq_num) {
                        state.postponed.insert(seq, sent);
                    }
                }
                Logged::Completed(seq, response) => {
                    if let Some(sent) = state.postponed.remove(&seq) {
                        let _ = sent.response.send(response); // The client may have gone.
                    }
                }
                // Without reports it came from a connection that was over, and had no effect.
                Logged::Request(_, response) if response.reports.is_empty() => {}
                Logged::Request(number, response) => {
                    if let Some(sent) = state.sent.remove(&number) {
                        let _ = sent.response.send(response); // The client may have gone.
                    }
                }
            }
        }
    }

    /// Keeps a connection to the venue and sends what is queued. Reads the password before each
    /// logon, and asks why a logon has failed.
    pub async fn run(
        &self,
        venue: &Venue,
        mut queue: Queue,
        read_password: impl Fn() -> anyhow::Result<String>,
        diagnose: impl Fn() -> &'static str,
    ) {
        if venue.hosts.is_empty() {
            return;
        }
        let mut search = LeaderSearch::new(self, venue);
        loop {
            let mut connection = search.log_on(&read_password, &diagnose).await;
            let address = connection.address().to_owned();
            let loss = tokio::select! {
                served = self.serve(&mut connection, &mut queue) => {
                    let Err(error) = served else { return };
                    Loss::Failed(error)
                }
                () = self.await_silent_end() => Loss::Silent,
                () = self.await_unreachable(&address) => {
                    Loss::Failed(io::Error::other("the host has become unreachable"))
                }
            };
            let has_worked = self.is_ready();
            if has_worked {
                self.state().lost_at = Some(Instant::now());
            }
            // The log may still show the mark of this connection.
            self.forget_mark();
            search.on_lost(connection.host, &loss, has_worked);
        }
    }

    /// One connection, until it is lost. `Ok`: nobody sends requests any more.
    async fn serve(
        &self,
        connection: &mut Connection,
        Queue(requests): &mut Queue,
    ) -> io::Result<()> {
        self.await_mark(connection).await?;
        tracing::info!("orders go to {}", connection.address());
        let unsure = std::mem::take(&mut self.state().sent);
        unsure.into_values().for_each(|sent| self.send(connection, sent));
        connection.flush().await?;
        let mut heartbeat = interval(Duration::from_secs(HEARTBEAT_S.into()));
        loop {
            tokio::select! {
                request = requests.recv() => {
                    let Some(request) = request else { return Ok(()) };
                    self.send(connection, request);
                    for _ in 1..BATCH_REQUESTS_MAX {
                        let Ok(more) = requests.try_recv() else { break };
                        self.send(connection, more);
                    }
                }
                read = connection.read() => drop(read?),
                _ = heartbeat.tick() => {
                    connection.begin(msg_type::HEARTBEAT, |w| session::heartbeat(w, &[]));
                }
            }
            connection.flush().await?;
        }
    }

    /// The log may take long to show the mark, but the host must respond to it in time: the log
    /// does not show the end of a connection without a mark.
    async fn await_mark(&self, connection: &mut Connection) -> io::Result<()> {
        let mut response_due = None;
        while !self.state().is_marked {
            if let Some(mark) = self.create_mark_if_none() {
                let write_id = |w: &mut Writer<'_>| w.text(tag::TEST_REQ_ID, mark.as_bytes());
                connection.begin(msg_type::TEST_REQUEST, write_id);
                response_due = Some(Instant::now() + with_slack(TIMEOUT));
            }
            connection.flush().await?;
            tokio::select! {
                biased;
                () = self.marked.notified() => {}
                read = connection.read() => {
                    read?;
                    response_due = None;
                }
                () = sleep_until(response_due.unwrap_or_else(Instant::now)), if response_due.is_some() => {
                    return Err(io::Error::other("the host has gone silent after the logon"));
                }
            }
        }
        Ok(())
    }

    fn create_mark_if_none(&self) -> Option<String> {
        let mark = &mut self.state().mark;
        if !mark.is_empty() {
            return None;
        }
        *mark = format!("{:016x}", RandomState::new().hash_one(now_ns()));
        Some(mark.clone())
    }

    /// Writes a request, unless it is too late, its client has gone, or it is no longer permitted.
    fn send(&self, connection: &mut Connection, sent: Sent) {
        if sent.request.until < Instant::now() || sent.response.is_closed() || !(sent.permit)() {
            return; // Dropping the sender tells the client.
        }
        let mut state = self.state();
        if let Some((notice, about)) = sent.notice {
            connection.begin(msg_type::HEARTBEAT, |w| {
                notice.fields(about).for_each(|(tag, value)| w.uint(tag, value));
            });
        }
        if !sent.request.kind.is_empty() {
            connection.request(&sent.request);
        }
        state.sent.insert(connection.number, sent);
    }
}

/// Whether a request with this MsgType only removes orders.
pub(crate) fn is_cancel(kind: &[u8]) -> bool {
    [msg_type::ORDER_CANCEL_REQUEST, msg_type::ORDER_MASS_CANCEL_REQUEST].contains(&kind)
}

/// Requests on their way to the connection.
pub struct Queue(mpsc::Receiver<Sent>);
