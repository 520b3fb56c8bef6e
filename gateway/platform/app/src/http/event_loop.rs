//! The event loop of the server: accepts, evicts and expires connections.
//!
//! It knows no HTTP; see `exchange.rs`.

use super::exchange::Exchange;
use super::{CONNECTIONS_MAX, Instruction, RequestId, Response, Route};
use mio::net::{TcpListener, TcpStream};
use mio::{Events, Interest, Poll, Token, Waker};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

/// Interval at which connections expire and a failed `accept` is retried.
const TICK: Duration = Duration::from_millis(250);
/// Connections accepted in one turn, so that a burst cannot evict a request before it is read.
const TURN_ACCEPTS_MAX: usize = 16;

const LISTENER: Token = Token(0);
const WAKER: Token = Token(1);

pub(super) struct EventLoop {
    poll: Poll,
    listener: TcpListener,
    timeout: Duration,
    route: Route,
    /// Oldest first: tokens only grow.
    connections: BTreeMap<Token, Connection>,
    last_token: Token,
}

struct Connection {
    stream: TcpStream,
    exchange: Exchange,
    accepted: Instant,
}

impl EventLoop {
    pub(super) fn new(
        mut listener: TcpListener,
        timeout: Duration,
        route: Route,
    ) -> io::Result<(Self, Waker)> {
        let poll = Poll::new()?;
        poll.registry().register(&mut listener, LISTENER, Interest::READABLE)?;
        let waker = Waker::new(poll.registry(), WAKER)?;
        let connections = BTreeMap::new();
        Ok((Self { poll, listener, timeout, route, connections, last_token: WAKER }, waker))
    }

    /// Serves until [`Instruction::Stop`].
    pub(super) fn run(mut self, inbox: &Receiver<Instruction>) {
        let mut events = Events::with_capacity(CONNECTIONS_MAX);
        loop {
            let has_backlog = (0..TURN_ACCEPTS_MAX).all(|_| self.accept().is_ok());
            let timeout = if has_backlog { Duration::ZERO } else { TICK };
            if let Err(error) = self.poll.poll(&mut events, Some(timeout)) {
                assert_eq!(error.kind(), ErrorKind::Interrupted, "epoll_wait: {error}");
            }
            events.iter().for_each(|event| self.advance(event.token(), None));
            for instruction in inbox.try_iter() {
                match instruction {
                    Instruction::Respond(token, response) => self.advance(token, Some(response)),
                    Instruction::Stop => return,
                }
            }
            self.connections.retain(|_, connection| connection.accepted.elapsed() < self.timeout);
        }
    }

    fn accept(&mut self) -> io::Result<()> {
        let mut evicted = None;
        if self.connections.len() >= CONNECTIONS_MAX {
            let oldest = self.connections.iter().find(|(_, open)| !open.exchange.awaits_response());
            // If all await a response, new connections stay in the kernel's backlog.
            evicted = Some(*oldest.ok_or(ErrorKind::WouldBlock)?.0);
        }
        let (mut stream, _) = self.listener.accept()?;
        if let Some(token) = evicted {
            self.connections.remove(&token);
        }
        self.last_token.0 += 1;
        let interest = Interest::READABLE | Interest::WRITABLE;
        self.poll.registry().register(&mut stream, self.last_token, interest)?;
        let connection = Connection { stream, exchange: Exchange::new(), accepted: Instant::now() };
        self.connections.insert(self.last_token, connection);
        Ok(())
    }

    fn advance(&mut self, token: Token, response: Option<Response>) {
        let Some(Connection { stream, exchange, .. }) = self.connections.get_mut(&token) else {
            return;
        };
        if let Some(response) = response {
            exchange.respond(&response);
        }
        let result = exchange.advance(stream, |request| (self.route)(RequestId(token), request));
        if !result.is_err_and(|error| error.kind() == ErrorKind::WouldBlock) {
            self.connections.remove(&token);
        }
    }
}
