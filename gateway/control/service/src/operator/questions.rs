//! Passes queries from any thread to the one that reads the shadow engine.

use anyhow::Context;
use engine::Engine;
use std::sync::mpsc::{Receiver, Sender, channel, sync_channel};
use std::time::{Duration, Instant};
use sys::Doorbell;

/// A query on the state of the shadow engine.
pub struct Question(Box<dyn FnOnce(&Engine) + Send>);

impl Question {
    /// Answers it from the state of `engine`.
    pub fn answer(self, engine: &Engine) {
        self.0(engine);
    }
}

/// The asking end.
#[derive(Clone)]
pub struct Asker(Sender<Question>, Option<Doorbell>);

/// Both ends of the channel.
pub fn questions() -> (Asker, Receiver<Question>) {
    let (sender, receiver) = channel();
    (Asker(sender, None), receiver)
}

impl Asker {
    /// Rings this doorbell with each question, so that the shadow engine catches up.
    #[doc(hidden)]
    pub fn waking(self, bell: Doorbell) -> Self {
        Self(self.0, Some(bell))
    }

    /// Waits for what `look` finds in the state of the engine.
    ///
    /// # Errors
    /// The venue is busy for longer than `timeout`. If `look` has not begun by then, it never runs.
    #[doc(hidden)]
    pub fn with<T: Send + 'static>(
        &self,
        timeout: Duration,
        look: impl FnOnce(&Engine) -> T + Send + 'static,
    ) -> anyhow::Result<T> {
        let (found, answered) = sync_channel(1);
        let deadline = Instant::now() + timeout;
        let question = move |engine: &Engine| {
            if Instant::now() < deadline {
                let _ = found.send(look(engine)); // The caller may have timed out meanwhile.
            }
        };
        let _ = self.0.send(Question(Box::new(question)));
        self.1.iter().for_each(Doorbell::ring);
        answered.recv_timeout(timeout).context("the venue is busy; try again")
    }
}
