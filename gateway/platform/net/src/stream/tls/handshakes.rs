//! The handshake thread: exchanges keys and checks certificates, so that no hot thread does.
//!
//! A session changes hands: the transport sends it here with the bytes that have arrived, and gets
//! it back with those to send. The thread also watches the certificate files.

use crate::stream::tls::certificates::Certificates;
use crate::stream::tls::session::{Session, Sizes};
use crate::stream::transport::ConnId;
use std::net::IpAddr;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;
use sys::threads::clock::monotonic_ns;
use sys::threads::doorbell::Doorbell;
use sys::threads::pulse::Pulse;
use sys::threads::thread::spawn;

/// Interval at which changed certificate files are noticed.
const WATCH_EVERY: Duration = Duration::from_secs(1);
/// Shortest time between two log lines about failed handshakes.
const LOG_EVERY_NS: u64 = 1_000_000_000;

/// Work for the thread.
pub(super) enum Job {
    /// A connection was accepted: make its session.
    Begin { conn: ConnId, peer: IpAddr },
    /// Bytes have arrived.
    Continue { conn: ConnId, session: Box<Session> },
    /// The connection has ended. Its memory is freed here.
    Forget(Box<Session>),
}

/// The transport's end.
pub(super) struct Handshakes {
    jobs: SyncSender<Job>,
    done: Receiver<(ConnId, Box<Session>)>,
}

impl Handshakes {
    pub(super) fn send(&self, job: Job) {
        // There is room for a session of every place and its successor. Beyond that the connection
        // ends at its logon deadline.
        let _ = self.jobs.try_send(job);
    }

    pub(super) fn receive(&self) -> Option<(ConnId, Box<Session>)> {
        self.done.try_recv().ok()
    }
}

/// Starts the thread. It ends with the transport.
pub(super) fn start_thread(
    certificates: Certificates,
    sizes: Sizes,
    places: usize,
    transport: Doorbell,
) -> Handshakes {
    let (jobs, to_do) = sync_channel(places * 4);
    let (give, done) = sync_channel(places * 4);
    let thread = Thread { certificates, sizes, transport, done: give, log_at: 0, unlogged: 0 };
    let _ = spawn("tls", move || thread.run(&to_do));
    Handshakes { jobs, done }
}

struct Thread {
    certificates: Certificates,
    sizes: Sizes,
    transport: Doorbell,
    done: SyncSender<(ConnId, Box<Session>)>,
    log_at: u64,
    unlogged: u64,
}

impl Thread {
    fn run(mut self, jobs: &Receiver<Job>) {
        let pulse = Pulse::start();
        loop {
            pulse.beat();
            let (conn, session) = match jobs.recv_timeout(WATCH_EVERY) {
                Ok(Job::Begin { conn, peer }) => {
                    self.certificates.look();
                    match Session::new(self.certificates.config(), self.sizes, peer) {
                        Ok(session) => (conn, Box::new(session)),
                        Err(error) => {
                            self.log(peer, &error.to_string());
                            continue;
                        }
                    }
                }
                Ok(Job::Continue { conn, mut session }) => {
                    if let Err(why) = session.step() {
                        self.log(session.peer(), &why);
                    }
                    (conn, session)
                }
                Ok(Job::Forget(session)) => {
                    drop(session);
                    continue;
                }
                Err(RecvTimeoutError::Timeout) => {
                    self.certificates.look();
                    continue;
                }
                Err(RecvTimeoutError::Disconnected) => return,
            };
            if self.done.send((conn, session)).is_err() {
                return;
            }
            self.transport.ring();
        }
    }

    fn log(&mut self, peer: IpAddr, why: &str) {
        let now = monotonic_ns();
        if now < self.log_at {
            self.unlogged += 1;
            return;
        }
        self.log_at = now + LOG_EVERY_NS;
        let more = match std::mem::take(&mut self.unlogged) {
            0 => String::new(),
            count => format!("; {count} more are not logged"),
        };
        tracing::warn!("TLS handshake with {peer} failed: {why}{more}");
    }
}
