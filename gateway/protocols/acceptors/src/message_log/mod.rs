//! The log of raw FIX messages, for the sessions that have `message_log`.
//!
//! A gateway only copies bytes into its ring, and counts those that do not fit. A cold thread
//! (`writer.rs`) masks secrets, splits messages (`lines.rs`) and writes the file. Rejects that
//! clients send take the same way into the venue's own log, for every session.

pub mod lines;
mod writer;

pub use writer::{Writer, file_in};

use net::ConnId;
use rtrb::{Consumer, Producer, RingBuffer};
use sbe_schemas::header::fill_text;
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use sys::threads::clock::utc_now_ns;
use zerocopy::{FromBytes, Immutable, IntoBytes};

/// About 20 000 messages between two turns of the writer.
const RING_BYTES: usize = 4 << 20;

/// Shared by the admin service, the gateways and the writer.
#[derive(Default)]
pub struct MessageLog {
    sessions: Mutex<Arc<HashSet<Vec<u8>>>>,
    /// Number of changes of `sessions`.
    version: AtomicU64,
    /// Rings that the writer has not taken yet.
    new_rings: Mutex<Vec<(Port, Consumer<u8>)>>,
    lost_bytes: AtomicU64,
}

#[derive(Clone, Copy)]
pub(crate) enum Port {
    Orders,
    MarketData,
}

/// Precedes the bytes of a record in a ring.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable)]
#[repr(C)]
struct Head {
    time: u64,
    comp_id: [u8; 24],
    length: u32,
    /// The connection's slot, for received bytes.
    slot: u16,
    is_sent: u8,
    /// 0: the bytes are only searched for Rejects.
    is_logged: u8,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl MessageLog {
    /// Switches the log on or off for a session, also for its current connections.
    pub fn set(&self, comp_id: &str, is_on: bool) {
        let mut sessions = lock(&self.sessions);
        if sessions.contains(comp_id.as_bytes()) != is_on {
            let sessions = Arc::make_mut(&mut sessions);
            if is_on {
                sessions.insert(comp_id.into());
            } else {
                sessions.remove(comp_id.as_bytes());
            }
            self.version.fetch_add(1, Ordering::Release);
        }
    }

    pub(crate) fn tap(self: &Arc<Self>, port: Port) -> Tap {
        let (ring, consumer) = RingBuffer::new(RING_BYTES);
        lock(&self.new_rings).push((port, consumer));
        Tap { log: Arc::clone(self), ring: Some(ring), ..Tap::default() }
    }
}

/// A gateway's end. The default records nothing.
#[derive(Default)]
pub(crate) struct Tap {
    log: Arc<MessageLog>,
    ring: Option<Producer<u8>>,
    sessions: Arc<HashSet<Vec<u8>>>,
    version: u64,
}

impl Tap {
    /// Refreshes the set of logged sessions. It takes a lock only after a change.
    #[inline]
    pub(crate) fn update(&mut self) {
        let version = self.log.version.load(Ordering::Acquire);
        if std::mem::replace(&mut self.version, version) != version {
            self.sessions = Arc::clone(&lock(&self.log.sessions));
        }
    }

    #[inline]
    pub(crate) fn is_active(&self) -> bool {
        !self.sessions.is_empty()
    }

    #[inline]
    pub(crate) fn record_sent(&mut self, comp_id: &[u8], bytes: &[u8]) {
        if self.is_active() && self.sessions.contains(comp_id) {
            self.record(comp_id, bytes, None, true);
        }
    }

    /// Records received bytes. Before a Logon is read, `comp_id` is empty, and the bytes count for
    /// the session that they name.
    #[cold]
    pub(crate) fn record_received(
        &mut self,
        conn: ConnId,
        comp_id: &[u8],
        bytes: &[u8],
        has_reject: bool,
    ) {
        let comp_id = if comp_id.is_empty() {
            lines::value_of(bytes, b"49=").unwrap_or_default()
        } else {
            comp_id
        };
        let is_logged = self.sessions.contains(comp_id);
        if is_logged || has_reject {
            self.record(comp_id, bytes, Some(conn.slot), is_logged);
        }
    }

    #[cold]
    fn record(&mut self, comp_id: &[u8], bytes: &[u8], slot: Option<u16>, is_logged: bool) {
        let Some(ring) = self.ring.as_mut() else { return };
        if bytes.is_empty() {
            return;
        }
        let head = Head {
            time: utc_now_ns(),
            comp_id: fill_text(comp_id).unwrap_or_default(),
            length: bytes.len() as u32,
            slot: slot.unwrap_or(0),
            is_sent: slot.is_none().into(),
            is_logged: is_logged.into(),
        };
        match ring.write_chunk_uninit(size_of::<Head>() + bytes.len()) {
            Ok(chunk) => _ = chunk.fill_from_iter(head.as_bytes().iter().chain(bytes).copied()),
            Err(_) => _ = self.log.lost_bytes.fetch_add(bytes.len() as u64, Ordering::Relaxed),
        }
    }
}

/// Whether a body is that of a Reject (3) or a BusinessMessageReject (j).
#[inline]
pub(crate) fn is_reject(body: &[u8]) -> bool {
    matches!(body, [b'3', b'5', b'=', b'3' | b'j', 1, ..])
}
