//! The log stream port of a host that has no log yet. It only reports its status, so that the hosts
//! of a new cluster can agree on a founder.

use crate::log_stream::entrance::Connection;
use crate::log_stream::messages::Kind;
use crate::membership::Shared;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use sys::tcp::encrypted::{EncryptedListener, SharedKey};
use sys::tcp::handshakes::Handshakes;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;

const POLL_INTERVAL: Duration = Duration::from_millis(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// Listens until it is dropped.
pub struct Lobby {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Lobby {
    /// Reports the status in `shared`. With the read-only keys too, a consumer does not take this
    /// host for one with another key.
    ///
    /// # Errors
    /// The address cannot be used.
    pub fn open(
        address: SocketAddr,
        keys: Vec<SharedKey>,
        shared: Arc<Shared>,
    ) -> io::Result<Self> {
        let (listener, _) = EncryptedListener::open(address)?;
        let mut handshakes = Handshakes::of(listener);
        let stop = Arc::<AtomicBool>::default();
        let stopped = Arc::clone(&stop);
        let thread = spawn("lobby", move || {
            while !stopped.load(Ordering::Acquire) {
                for (peer, _) in handshakes.poll(POLL_INTERVAL) {
                    let Ok((_, connection)) = peer.prove_any(&keys) else { continue };
                    let shared = Arc::clone(&shared);
                    spawn("follower", move || drop(respond(connection, &shared)));
                }
            }
        });
        Ok(Self { stop, thread: Some(thread) })
    }
}

impl Drop for Lobby {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

fn respond((mut sender, mut receiver): Connection, shared: &Shared) -> io::Result<()> {
    if receiver.receive(with_slack(REQUEST_TIMEOUT))? == Some(&[Kind::Status as u8]) {
        sender.put(&[&[Kind::Status as u8], &serde_json::to_vec(&shared.status())?])?;
    }
    sender.flush()
}
