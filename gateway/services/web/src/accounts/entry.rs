//! Sends requests to the venue, each exactly once, and finds their responses in the log.
//!
//! A FIX session with `acts_for_others` carries the requests, each for the session of an API key.
//! Its responses do not come back on that connection: a request has been executed when it is in the
//! log, and the state that follows the log then has the result. When the connection is lost, nobody
//! knows what has arrived. So the next connection begins with a TestRequest of its own, the *mark*:
//! what is not in the log before it will never be, and is sent again. A request that the engine has
//! postponed is in the log, and is never sent again, even if it completes after the mark.

use super::keys::Venue;
use super::notices::Notice;
use super::orders::Order;
use super::outcomes::Tag;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{self, Frame};
use codecs::fix::inbound::msg_type_of;
use codecs::fix::outbound::{session, texts};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use engine::Event;
use engine::log::Rules;
use problems::ProblemKind;
use std::collections::{BTreeMap, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use sys::timeouts::with_slack;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, interval, timeout, timeout_at};

/// Requests that may wait for the connection.
const WAITING_MAX: usize = 10_000;
/// Places among them that only cancels get.
const CANCEL_RESERVE: usize = 2000;
/// Longest message in either direction.
const MESSAGE_BYTES_MAX: usize = 8192;
/// Pause before the next host is tried.
const RETRY: Duration = Duration::from_millis(100);
/// The same during a failover.
const FAILOVER_RETRY: Duration = Duration::from_millis(10);
/// For so long, a lost connection counts as a failover. Requests wait meanwhile.
const FAILOVER_MAX: Duration = Duration::from_secs(3);
/// Time for a host to close a connection that its log has ended.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(100);
/// Time to connect, to log on, and for a response after a request's deadline.
const TIMEOUT: Duration = Duration::from_secs(5);
/// HeartBtInt (108).
const HEARTBEAT_S: u32 = 10;
/// Requests written together.
const BATCH_REQUESTS_MAX: usize = 64;
/// Marks the errors between a Logon and its response.
const LOGON_REJECTED: io::ErrorKind = io::ErrorKind::InvalidData;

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
    /// A TestRequest with this id, or a notice in that form.
    Mark(String),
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
    /// The log has rules with `WebNotice`.
    has_web_notices: bool,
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
        self.submit(request, None)?.await
    }

    /// Queues a request behind all earlier ones, and returns the wait for its response.
    pub(crate) fn submit(
        &self,
        request: Request,
        tag: Option<Tag>,
    ) -> Result<impl Future<Output = Result<VenueResponse, NoResponse>> + use<>, NoResponse> {
        if !is_cancel(request.kind) && self.queue.capacity() <= CANCEL_RESERVE {
            return Err(NoResponse::NotSent);
        }
        self.enqueue(request, tag.map(|tag| (Notice::Request, tag)))
    }

    fn enqueue(
        &self,
        request: Request,
        notice: Option<(Notice, Tag)>,
    ) -> Result<impl Future<Output = Result<VenueResponse, NoResponse>> + use<>, NoResponse> {
        let deadline = request.until + with_slack(TIMEOUT);
        let (response, responded) = oneshot::channel();
        self.queue.try_send(Sent { request, notice, response }).map_err(|_| NoResponse::NotSent)?;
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
        self.enqueue(request, Some((notice, about)))
    }

    pub(crate) fn set_rules(&self, rules: Rules) {
        self.state().has_web_notices = rules.has_web_notices();
    }

    /// Makes the connection send a new mark. Called after each logon, and when the state starts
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

    /// Takes in what the log shows. Called by the thread that follows it.
    pub fn on_logged(&self, logged: Vec<Logged>) {
        let mut state = self.state();
        for one in logged {
            match one {
                Logged::Mark(mark) if mark == state.mark && !mark.is_empty() => {
                    state.is_marked = true;
                    self.marked.notify_one();
                }
                Logged::Mark(id) => {
                    let logged = Notice::parse(id.as_bytes())
                        .filter(|(notice, _)| *notice != Notice::Request);
                    let Some(logged) = logged else { continue };
                    for (_, sent) in
                        state.sent.extract_if(.., |_, sent| sent.notice == Some(logged))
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
    pub(crate) async fn run_with_password(
        &self,
        venue: &Venue,
        mut queue: Queue,
        read_password: impl Fn() -> anyhow::Result<String>,
        diagnose: impl Fn() -> &'static str,
    ) {
        let mut venue = venue.clone();
        // Each problem is logged once until a host has been reached.
        let mut reported = HashSet::new();
        let mut silent_host = None;
        for host in venue.hosts.iter().cycle() {
            // Its kernel may still accept a connection, whose Logon would wait for the timeout.
            if silent_host == Some(host) && self.is_failing_over() {
                tokio::time::sleep(FAILOVER_RETRY).await;
                continue;
            }
            match read_password() {
                Ok(password) => venue.password = password,
                Err(error) => ProblemKind::ReloadFails.raise_briefly(
                    "venue.password",
                    format!("{error:#}. Using the previous password"),
                ),
            }
            let mut connection = Connection { venue: &venue, number: 0, out: Vec::new() };
            self.state().is_unbound = false;
            let served = tokio::select! {
                served = self.serve(host, &mut connection, &mut queue) => {
                    // A working connection has ended, and the silent host may be the next leader.
                    if self.is_ready() {
                        silent_host = None;
                    }
                    served
                }
                () = self.await_silent_end() => {
                    silent_host = Some(host);
                    Err(io::Error::other("the log has ended the connection, but the host is silent"))
                }
            };
            let Err(error) = served else { return };
            let is_rejected = error.kind() == LOGON_REJECTED;
            let error = match is_rejected {
                true => {
                    format!("orders to {host}: logon as {}: {error}; {}", venue.session, diagnose())
                }
                false => format!("orders to {host}: {error}"),
            };
            if self.is_ready() {
                let mut state = self.state();
                state.is_marked = false;
                state.lost_at = Some(Instant::now());
                reported.clear();
            }
            if !reported.contains(&error) {
                tracing::warn!("{error}. Retrying");
                reported.insert(error);
            }
            let is_urgent = self.is_failing_over() && !is_rejected;
            tokio::time::sleep(if is_urgent { FAILOVER_RETRY } else { RETRY }).await;
        }
    }

    /// One connection, until it is lost. `Ok`: nobody sends requests any more.
    async fn serve(
        &self,
        host: &str,
        connection: &mut Connection<'_>,
        Queue(requests): &mut Queue,
    ) -> io::Result<()> {
        let mut socket = timeout(with_slack(TIMEOUT), TcpStream::connect(host)).await??;
        socket.set_nodelay(true)?;
        let mut received = Vec::new();
        connection.log_on();
        connection.flush(&mut socket).await?;
        let logon =
            timeout(with_slack(TIMEOUT), connection.read(&mut socket, &mut received)).await?;
        if !logon.map_err(|error| io::Error::new(LOGON_REJECTED, error))?.contains(&Kind::Logon) {
            return Err(io::Error::new(LOGON_REJECTED, "refused"));
        }
        self.forget_mark();
        while !self.state().is_marked {
            self.send_mark_if_none(connection);
            connection.flush(&mut socket).await?;
            tokio::select! {
                () = self.marked.notified() => {}
                read = connection.read(&mut socket, &mut received) => drop(read?),
            }
        }
        tracing::info!("orders go to {host}");
        let unsure = std::mem::take(&mut self.state().sent);
        unsure.into_values().for_each(|sent| self.send(connection, sent));
        connection.flush(&mut socket).await?;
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
                read = connection.read(&mut socket, &mut received) => drop(read?),
                _ = heartbeat.tick() => {
                    connection.begin(msg_type::HEARTBEAT, |w| session::heartbeat(w, &[]));
                }
            }
            connection.flush(&mut socket).await?;
        }
    }

    fn send_mark_if_none(&self, connection: &mut Connection<'_>) {
        let mark = &mut self.state().mark;
        if mark.is_empty() {
            *mark = format!("{:016x}", RandomState::new().hash_one(now_ns()));
            connection.begin(msg_type::TEST_REQUEST, |w| w.text(tag::TEST_REQ_ID, mark.as_bytes()));
        }
    }

    /// Writes a request, unless it is too late for it or its client has gone.
    fn send(&self, connection: &mut Connection<'_>, sent: Sent) {
        if sent.request.until < Instant::now() || sent.response.is_closed() {
            return; // Dropping the sender tells the client.
        }
        let mut state = self.state();
        match sent.notice {
            Some((notice, about)) if state.has_web_notices => {
                connection.begin(msg_type::HEARTBEAT, |w| {
                    notice.fields(about).for_each(|(tag, value)| w.uint(tag, value));
                })
            }
            Some((notice, about)) => connection.begin(msg_type::TEST_REQUEST, |w| {
                w.text(tag::TEST_REQ_ID, notice.test_req_id(about).as_bytes());
            }),
            None => {}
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

/// What the venue sends on this connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Logon,
    Other,
}

struct Connection<'a> {
    venue: &'a Venue,
    /// MsgSeqNum (34) of the last message.
    number: u64,
    out: Vec<u8>,
}

impl Connection<'_> {
    fn begin(&mut self, kind: &[u8], fields: impl FnOnce(&mut Writer<'_>)) {
        self.message(kind, "", fields);
    }

    fn message(&mut self, kind: &[u8], of: &str, fields: impl FnOnce(&mut Writer<'_>)) {
        self.number += 1;
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        let mut w = Writer::begin(&mut buffer, kind);
        w.uint(tag::MSG_SEQ_NUM, self.number);
        w.text(tag::SENDER_COMP_ID, self.venue.session.as_bytes());
        w.text(tag::TARGET_COMP_ID, self.venue.comp_id.as_bytes());
        w.text(tag::ON_BEHALF_OF_COMP_ID, of.as_bytes());
        w.timestamp(tag::SENDING_TIME, now_ns(), Precision::Millis);
        fields(&mut w);
        self.out.extend_from_slice(w.finish().expect("requests have bounded fields"));
    }

    fn log_on(&mut self) {
        let password = self.venue.password.clone();
        self.begin(msg_type::LOGON, |w| {
            session::logon(w, HEARTBEAT_S, true);
            w.text(tag::PASSWORD, password.as_bytes());
        });
    }

    fn request(&mut self, request: &Request) {
        let is_own = request.kind == msg_type::HEARTBEAT;
        self.message(request.kind, if is_own { "" } else { &request.session }, |w| {
            // An order list has it in its orders.
            if !is_own
                && ![msg_type::NEW_ORDER_LIST, msg_type::TEST_REQUEST].contains(&request.kind)
            {
                w.timestamp(tag::TRANSACT_TIME, now_ns(), Precision::Millis);
            }
            request.fields.iter().for_each(|(tag, value)| w.text(*tag, value.as_bytes()));
        });
    }

    async fn flush(&mut self, socket: &mut TcpStream) -> io::Result<()> {
        let sent = socket.write_all(&self.out).await;
        self.out.clear();
        sent
    }

    /// Reads messages and responds to those that need it.
    async fn read(
        &mut self,
        socket: &mut TcpStream,
        received: &mut Vec<u8>,
    ) -> io::Result<Vec<Kind>> {
        // Dropped while it waits, this loses nothing.
        let mut kinds = Vec::new();
        while kinds.is_empty() {
            received.reserve(MESSAGE_BYTES_MAX);
            if socket.read_buf(received).await? == 0 {
                return Err(io::Error::other("the venue has closed the connection"));
            }
            let mut used = 0;
            let mut scanner = Scanner::new();
            while let Some(rest) = received.get(used..).filter(|rest| !rest.is_empty()) {
                match frame::next(rest, MESSAGE_BYTES_MAX) {
                    Frame::Message { body, len } => {
                        used += len;
                        kinds.push(self.on_message(body, &mut scanner)?);
                    }
                    Frame::Incomplete { .. } => break,
                    _ => return Err(io::Error::other("what it sends is not FIX 4.4")),
                }
            }
            received.drain(..used);
        }
        Ok(kinds)
    }

    fn on_message(&mut self, body: &[u8], scanner: &mut Scanner) -> io::Result<Kind> {
        let fields = scanner.scan(body);
        let text = |tag| String::from_utf8_lossy(fields.get(tag).unwrap_or_default());
        match msg_type_of(body) {
            msg_type::LOGON => return Ok(Kind::Logon),
            msg_type::LOGOUT => {
                return Err(io::Error::other(format!("logged out: {}", text(tag::TEXT))));
            }
            msg_type::TEST_REQUEST => {
                let id = fields.get(tag::TEST_REQ_ID).unwrap_or_default().to_vec();
                self.begin(msg_type::HEARTBEAT, |w| session::heartbeat(w, &id));
            }
            // The client gets this one, and a busy one would fill the log.
            msg_type::BUSINESS_MESSAGE_REJECT
                if fields.get(tag::TEXT) == Some(texts::business_rejected(0, true)) => {}
            msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT => {
                tracing::warn!("the venue has rejected a request: {}", text(tag::TEXT));
            }
            _ => {}
        }
        Ok(Kind::Other)
    }
}

fn now_ns() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}

#[doc(hidden)]
pub use crate::compat::in_entry::*;
