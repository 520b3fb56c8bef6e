//! A handle on the [`Sender`] of a queue, for all its users on one thread.
//!
//! Order entry and the feed take turns with it. Another thread replaces the sender when the
//! interface is replaced. The users never wait for that: to them, the lane is empty meanwhile.

use std::sync::Arc;

use try_lock::TryLock;

use super::sender::Sender;

#[derive(Clone, Default)]
pub(crate) struct Lane(Arc<TryLock<Option<Sender>>>);

impl Lane {
    /// Calls `work` with the sender, or with `None` while there is no interface.
    #[inline]
    pub(crate) fn with<R>(&self, work: impl FnOnce(Option<&mut Sender>) -> R) -> R {
        let mut taken = self.0.try_lock();
        work(taken.as_mut().and_then(|sender| sender.as_mut()))
    }

    /// Whether anybody has a clone.
    pub(crate) fn is_lent(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    /// Waits until the users have finished their turn.
    pub(crate) fn replace(&self, sender: Option<Sender>) {
        let previous = loop {
            match self.0.try_lock() {
                Some(mut place) => break std::mem::replace(&mut *place, sender),
                None => std::thread::yield_now(),
            }
        };
        drop(previous); // Closing a socket takes long, so the lane is free again by now.
    }
}
