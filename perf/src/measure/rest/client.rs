//! The connections of one run. Each request is sent once, on a connection that has no other.

use super::connection::{Connection, Response};
use super::mix::{Mix, Request};
use crate::report::distribution::Distribution;
use mio::net::TcpStream;
use mio::{Events, Interest, Poll, Token};
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(10);
/// Further requests wait for a connection, which counts towards their latency and their timeout.
const CONNECTIONS_MAX: usize = 2000;
const READ_BYTES: usize = 256 << 10;

/// What has become of the requests.
#[derive(Default)]
pub(super) struct Outcomes {
    /// From the scheduled time.
    pub(super) latency: Distribution,
    /// From the time at which the generator got round to the request.
    pub(super) latency_without_lag: Distribution,
    pub(super) failed: u64,
    pub(super) first_failure: Option<String>,
    /// A line of JSON for each request, if the caller wants them.
    pub(super) lines: Option<String>,
}

struct Open {
    due: Instant,
    submitted: Instant,
    request: Request,
}

pub(super) struct Client {
    pub(super) mix: Mix,
    pub(super) outcomes: Outcomes,
    pub(super) began: Instant,
    address: SocketAddr,
    poll: Poll,
    events: Events,
    buffer: Vec<u8>,
    connections: BTreeMap<Token, Connection>,
    opened: usize,
    /// The latest is reused first.
    idle: Vec<Token>,
    in_flight: BTreeMap<Token, Open>,
    waiting: VecDeque<Open>,
}

impl Client {
    pub(super) fn new(address: SocketAddr, mix: Mix) -> io::Result<Self> {
        Ok(Self {
            mix,
            outcomes: Outcomes::default(),
            began: Instant::now(),
            address,
            poll: Poll::new()?,
            events: Events::with_capacity(CONNECTIONS_MAX),
            buffer: vec![0; READ_BYTES],
            connections: BTreeMap::new(),
            opened: 0,
            idle: Vec::new(),
            in_flight: BTreeMap::new(),
            waiting: VecDeque::new(),
        })
    }

    pub(super) fn submit(&mut self, request: Request, due: Instant) {
        self.waiting.push_back(Open { due, submitted: Instant::now(), request });
        self.send_waiting();
    }

    /// Returns when every request has its outcome.
    pub(super) fn finish(&mut self) -> io::Result<()> {
        while !self.in_flight.is_empty() || !self.waiting.is_empty() {
            self.turn(Duration::from_millis(10))?;
        }
        Ok(())
    }

    /// Takes the responses that arrive within `wait`.
    pub(super) fn turn(&mut self, wait: Duration) -> io::Result<()> {
        sys::interrupts::uninterrupted(|| self.poll.poll(&mut self.events, Some(wait)))?;
        let ready = Vec::from_iter(self.events.iter().map(mio::event::Event::token));
        ready.into_iter().for_each(|token| self.on_ready(token));
        self.expire();
        self.send_waiting();
        Ok(())
    }

    fn send_waiting(&mut self) {
        while self.in_flight.len() < CONNECTIONS_MAX
            && let Some(mut open) = self.waiting.pop_front()
        {
            let token = match self.idle.pop().map_or_else(|| self.connect(), Ok) {
                Ok(token) => token,
                Err(error) => {
                    self.record(open, Err(error.to_string()));
                    continue;
                }
            };
            let message = std::mem::take(&mut open.request.message);
            self.in_flight.insert(token, open);
            let connection = self.connections.get_mut(&token).expect("an idle one is open");
            if let Err(error) = connection.send(message) {
                self.abort(token, &error.to_string());
            }
        }
    }

    fn connect(&mut self) -> io::Result<Token> {
        self.opened += 1;
        let token = Token(self.opened);
        let mut socket = TcpStream::connect(self.address)?;
        socket.set_nodelay(true)?;
        self.poll.registry().register(
            &mut socket,
            token,
            Interest::READABLE | Interest::WRITABLE,
        )?;
        self.connections.insert(token, Connection::new(socket));
        Ok(token)
    }

    fn on_ready(&mut self, token: Token) {
        let Some(connection) = self.connections.get_mut(&token) else { return };
        let response = match connection.on_ready(&mut self.buffer) {
            Ok(Some(response)) => response,
            Ok(None) => return,
            Err(error) => return self.abort(token, &error.to_string()),
        };
        let Some(open) = self.in_flight.remove(&token) else { return self.close(token) };
        self.record(open, Ok(&response));
        if response.closes_connection { self.close(token) } else { self.idle.push(token) }
    }

    fn expire(&mut self) {
        let now = Instant::now();
        let is_late = |open: &Open| open.due + TIMEOUT < now;
        let cause = || format!("no response within {} s", TIMEOUT.as_secs());
        let late = self.in_flight.iter().filter(|(_, open)| is_late(open)).map(|(token, _)| *token);
        Vec::from_iter(late).into_iter().for_each(|token| self.abort(token, &cause()));
        while let Some(open) = self.waiting.pop_front_if(|open| is_late(open)) {
            self.record(open, Err(cause()));
        }
    }

    /// Fails the connection's request, if it has one.
    fn abort(&mut self, token: Token, cause: &str) {
        if let Some(open) = self.in_flight.remove(&token) {
            self.record(open, Err(cause.into()));
        }
        self.close(token);
    }

    fn close(&mut self, token: Token) {
        self.connections.remove(&token);
        self.idle.retain(|idle| *idle != token);
    }

    fn record(&mut self, open: Open, result: Result<&Response, String>) {
        let now = Instant::now();
        let response = result.as_ref().ok().copied();
        let failure = match result {
            Ok(Response { status: 200, .. }) => None,
            Ok(Response { status, body, .. }) => Some(format!("{status}: {body}")),
            Err(cause) => Some(cause),
        };
        if let Some(lines) = &mut self.outcomes.lines {
            let order = response.filter(|_| open.request.kind == "order");
            let order = order.and_then(|it| serde_json::from_str::<Value>(&it.body).ok());
            let line = json!({
                "kind": open.request.kind,
                "cl_ord_id": open.request.cl_ord_id,
                "due_s": (open.due - self.began).as_secs_f64(),
                "send_lag_s": (open.submitted - open.due).as_secs_f64(),
                "latency_s": (now - open.due).as_secs_f64(),
                "status": response.map(|it| it.status),
                "failure": failure,
                "web_order_id": order.as_ref().map(|order| &order["orderId"]),
            });
            *lines += &format!("{line}\n");
        }
        self.outcomes.latency.record(now - open.due);
        self.outcomes.latency_without_lag.record(now - open.submitted);
        if let Some(failure) = failure {
            self.outcomes.failed += 1;
            self.outcomes.first_failure.get_or_insert(failure);
        } else if let Some(order) = open.request.resting {
            self.mix.on_resting(order);
        }
    }
}
