//! Makes the requests of one WebSocket reach the venue in the order in which they came.
//!
//! Each request runs in a task of its own, and starts when the one before has passed the turn:
//! usually as soon as that is queued for the venue, at the latest when it has its response.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{OwnedRwLockReadGuard, RwLock, oneshot};

/// The requests of one connection.
#[derive(Default)]
pub(crate) struct Sequence {
    last: Option<oneshot::Receiver<()>>,
    /// Held for reading by each request that has started and has no response yet.
    running: Arc<RwLock<()>>,
}

impl Sequence {
    /// Takes the next place at once. The future waits until it is that place's turn.
    pub(crate) fn enqueue(&mut self) -> impl Future<Output = Turn> + use<> {
        let (next, passed) = oneshot::channel();
        let previous = self.last.replace(passed);
        let running = Arc::clone(&self.running);
        async move {
            if let Some(previous) = previous {
                let _ = previous.await; // Dropping the sender passes the turn.
            }
            let running = Some(running.read_owned().await);
            Turn(Mutex::new(Held { next: Some(next), is_passed: false, running }))
        }
    }
}

/// The turn of one request. That of an HTTP request, the default, waits for nothing.
#[derive(Default)]
pub(crate) struct Turn(Mutex<Held>);

#[derive(Default)]
struct Held {
    next: Option<oneshot::Sender<()>>,
    is_passed: bool,
    running: Option<OwnedRwLockReadGuard<()>>,
}

impl Turn {
    /// Lets the next request start.
    pub(super) fn pass(&self) {
        let mut held = self.held();
        held.is_passed |= held.next.take().is_some();
    }

    /// Whether a later request of the connection may have started.
    pub(super) fn is_passed(&self) -> bool {
        self.held().is_passed
    }

    /// Waits until all earlier requests have their responses, unless the turn has been passed.
    pub(super) async fn await_earlier(&self) {
        let own =
            Some(self.held()).filter(|it| it.next.is_some()).and_then(|mut it| it.running.take());
        let Some(running) = own.map(|own| Arc::clone(OwnedRwLockReadGuard::rwlock(&own))) else {
            return;
        };
        let alone = running.write_owned().await;
        self.held().running = Some(alone.downgrade());
    }

    fn held(&self) -> MutexGuard<'_, Held> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
