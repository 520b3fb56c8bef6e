//! A FIX market data client beside the load. It follows the best prices and the trades of the most
//! active instruments, on a thread of its own.

use crate::client::fix::Client;
use crate::client::line::{Line, READ_BYTES};
use crate::client::sockets::Sockets;
use crate::client::speaker::{Identity, Speaker, State};
use crate::client::target::Server;
use anyhow::{anyhow, ensure};
use std::fmt;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

const INSTRUMENTS_MAX: usize = 100;
const INSTRUMENTS_PER_REQUEST: usize = 20;
/// It reads at this interval, so that it takes little CPU time from the load.
const READ_INTERVAL: Duration = Duration::from_millis(5);
const TIMEOUT: Duration = Duration::from_secs(60);
/// After the load, this much silence means that all messages have arrived.
const SILENCE: Duration = Duration::from_millis(200);

/// What a subscriber has received.
#[derive(Clone, Debug)]
pub(crate) struct Subscription {
    pub(crate) instruments: usize,
    /// Without the first snapshots.
    pub(crate) messages: u64,
    /// How long they kept coming after the load, and after the shadow engine had caught up.
    pub(crate) catch_up: Duration,
    /// Why the messages ended early: an overloaded venue ends a subscription or the session.
    pub(crate) failure: Option<String>,
}

impl fmt::Display for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "subscriber: {} messages for {} instruments, ", self.messages, self.instruments)?;
        match &self.failure {
            Some(cause) => write!(f, "then FAILED: {cause}"),
            None => write!(f, "caught up after {} ms", self.catch_up.as_millis()),
        }
    }
}

pub(super) struct Subscriber {
    stop: Sender<()>,
    thread: JoinHandle<Subscription>,
}

struct Connection {
    sockets: Sockets,
    line: Line,
    client: Client,
    buffer: Vec<u8>,
}

impl Subscriber {
    /// Returns once it has the snapshots.
    ///
    /// # Errors
    /// The venue cannot be reached, or rejects the Logon or a subscription.
    pub(super) fn start(server: &Server, identity: Identity) -> anyhow::Result<Self> {
        let symbols = Vec::from_iter(identity.symbols.iter().take(INSTRUMENTS_MAX).cloned());
        let mut sockets = Sockets::new()?;
        let line = Line::connect(&mut sockets, 0, server)?;
        let client = Client::new(Identity { cancels_on_disconnect: false, ..identity });
        let mut connection = Connection { sockets, line, client, buffer: vec![0; READ_BYTES] };
        connection.client.log_on(&mut connection.line.out)?;
        connection.exchange_until(|client| client.state() == State::Ready)?;
        for chunk in symbols.chunks(INSTRUMENTS_PER_REQUEST) {
            connection.client.subscribe(chunk, &mut connection.line.out)?;
        }
        let snapshots = symbols.len() as u64;
        connection.exchange_until(|client| client.market_data_messages() >= snapshots)?;

        let (stop, stopped) = channel();
        let thread = std::thread::Builder::new().name("subscriber".into()).spawn(move || {
            let catch_up = connection.follow(&stopped);
            Subscription {
                instruments: symbols.len(),
                messages: connection.client.market_data_messages() - snapshots,
                failure: catch_up.as_ref().err().map(|error| format!("{error:#}")),
                catch_up: catch_up.unwrap_or_default(),
            }
        })?;
        Ok(Self { stop, thread })
    }

    /// Waits for the last messages.
    ///
    /// # Errors
    /// Its thread has crashed.
    pub(super) fn finish(self) -> anyhow::Result<Subscription> {
        drop(self.stop);
        self.thread.join().map_err(|_| anyhow!("the subscriber has crashed"))
    }
}

impl Connection {
    fn exchange_until(&mut self, is_done: impl Fn(&Client) -> bool) -> anyhow::Result<()> {
        let began = Instant::now();
        while !is_done(&self.client) {
            ensure!(began.elapsed() < TIMEOUT, "FIX market data does not respond");
            self.exchange()?;
            std::thread::sleep(READ_INTERVAL);
        }
        Ok(())
    }

    /// Returns the time from the stop until the last message.
    fn follow(&mut self, stopped: &Receiver<()>) -> anyhow::Result<Duration> {
        while stopped.recv_timeout(READ_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            self.exchange()?;
        }
        self.drain()
    }

    fn drain(&mut self) -> anyhow::Result<Duration> {
        let began = Instant::now();
        let mut last = Duration::ZERO;
        while began.elapsed() < last + SILENCE && last < TIMEOUT {
            let before = self.client.market_data_messages();
            self.exchange()?;
            if self.client.market_data_messages() != before {
                last = began.elapsed();
            }
            std::thread::sleep(READ_INTERVAL);
        }
        Ok(last)
    }

    /// Sends what waits, and handles all that has arrived.
    fn exchange(&mut self) -> anyhow::Result<()> {
        let Self { sockets, line, client, buffer } = self;
        line.flush(sockets)?;
        while line.read(sockets, buffer)?.is_some() {
            let mut taken = 0;
            while let Some(message) = client.read(&line.received[taken..], &mut line.out)? {
                taken += message.bytes;
            }
            line.received.drain(..taken);
        }
        Ok(())
    }
}
