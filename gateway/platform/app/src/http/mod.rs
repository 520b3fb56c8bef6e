//! A small HTTP server for health checks, metrics and the sandbox's controls.
//!
//! One thread serves all connections, one request each, and never blocks. A response that takes
//! time is supplied later, from another thread.
//!
//! - `event_loop.rs`: connections (`mio`), with their limit and timeout
//! - `exchange.rs`: one request and its response (`httparse`)

mod event_loop;
pub mod exchange;

use event_loop::EventLoop;
use mio::{Token, Waker};
use std::io;
use std::net::SocketAddr;
use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

/// Open connections. A further one evicts the oldest that does not await its response.
pub(crate) const CONNECTIONS_MAX: usize = 128;

/// A complete request.
pub struct Request {
    pub method: String,
    pub path: String,
    pub query: Option<String>,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
    /// The two ends of its connection.
    pub local: SocketAddr,
    pub peer: SocketAddr,
}

impl Request {
    /// The value of the first header with this name, in any case.
    pub fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(given, _)| given.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }
}

pub struct Response {
    pub status: u16,
    pub content_type: &'static str,
    pub body: String,
}

/// Identifies a request that awaits its response.
#[derive(Clone, Copy)]
pub struct RequestId(Token);

/// Gets each request, or why it is invalid. `None`: [`Server::respond`] will supply the response.
type Route = Box<dyn Fn(RequestId, anyhow::Result<Request>) -> Option<Response> + Send>;

/// A message to the server's thread.
enum Instruction {
    Respond(Token, Response),
    Stop,
}

/// A bound port that is not served yet.
pub struct Listener {
    socket: mio::net::TcpListener,
    pub address: SocketAddr,
}

/// Dropping it closes its port and its connections.
pub struct Server {
    instructions: Sender<Instruction>,
    waker: Waker,
    thread: Option<JoinHandle<()>>,
}

impl Listener {
    pub fn open(address: SocketAddr) -> io::Result<Self> {
        let (socket, address) = sys::tcp::listener(address, false)?;
        socket.set_nonblocking(true)?;
        Ok(Self { socket: mio::net::TcpListener::from_std(socket.into()), address })
    }

    /// Calls `route` on a thread with this name; it must not block. A connection is closed after
    /// `timeout`.
    pub fn serve(
        self,
        name: &str,
        timeout: Duration,
        route: impl Fn(RequestId, anyhow::Result<Request>) -> Option<Response> + Send + 'static,
    ) -> io::Result<Server> {
        let (instructions, inbox) = channel();
        let (event_loop, waker) = EventLoop::new(self.socket, timeout, Box::new(route))?;
        let thread = Some(sys::threads::thread::spawn(name, move || event_loop.run(&inbox)));
        Ok(Server { instructions, waker, thread })
    }
}

impl Server {
    /// Does nothing if the request's connection has been closed.
    pub fn respond(&self, request: RequestId, response: Response) {
        self.instruct(Instruction::Respond(request.0, response));
    }

    pub(crate) fn stop(&mut self) {
        self.instruct(Instruction::Stop);
        let _ = self.thread.take().map(JoinHandle::join);
    }

    fn instruct(&self, instruction: Instruction) {
        // Sending fails only after the thread has panicked. Without a wake-up, it has its timer.
        let _ = self.instructions.send(instruction);
        let _ = self.waker.wake();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop();
    }
}
