//! Passes queries from any thread to the one that reads the shadow engine.

use anyhow::Context;
use engine::Engine;
use std::sync::mpsc::{Receiver, Sender, channel, sync_channel};
use std::time::{Duration, Instant};
use sys::Doorbell;

pub use acceptors::operator_responses::{OPERATOR, OperatorResponse, RESPONSES_MAX};

/// A query on the state of the shadow engine.
pub struct Question(Job);

enum Job {
    Read(Box<dyn FnOnce(&Engine) + Send>),
    /// Keeps its place among the reads, but the shadow engine need not wait for it.
    Aside(Box<dyn FnOnce() + Send>),
}

impl Question {
    /// Responds to it from the state of `engine`.
    pub fn respond(self, engine: &Engine) {
        match self.0 {
            Job::Read(read) => read(engine),
            Job::Aside(job) => job(),
        }
    }

    /// Responds to it if it needs no engine, or else returns it.
    pub(crate) fn respond_without_engine(self) -> Option<Self> {
        let Job::Aside(job) = self.0 else { return Some(self) };
        job();
        None
    }
}

/// The requesting end.
#[derive(Clone)]
pub struct QuerySender(Sender<Question>, Option<Doorbell>);

/// Both ends of the channel.
pub fn questions() -> (QuerySender, Receiver<Question>) {
    let (sender, receiver) = channel();
    (QuerySender(sender, None), receiver)
}

impl QuerySender {
    /// Rings this doorbell with each question, so that the shadow engine catches up.
    pub(crate) fn waking(self, bell: Doorbell) -> Self {
        Self(self.0, Some(bell))
    }

    /// Queues a read. It never runs if the venue is stopping.
    pub(crate) fn read(&self, read: impl FnOnce(&Engine) + Send + 'static) {
        let _ = self.0.send(Question(Job::Read(Box::new(read))));
        self.1.iter().for_each(Doorbell::ring);
    }

    /// The same for a job that needs no engine.
    pub(crate) fn run(&self, job: impl FnOnce() + Send + 'static) {
        let _ = self.0.send(Question(Job::Aside(Box::new(job))));
    }

    /// Waits for what `look` finds in the state of the engine.
    ///
    /// # Errors
    /// The venue is busy for longer than `timeout`. If `look` has not begun by then, it never runs.
    pub(crate) fn with<T: Send + 'static>(
        &self,
        timeout: Duration,
        look: impl FnOnce(&Engine) -> T + Send + 'static,
    ) -> anyhow::Result<T> {
        let (found, responded) = sync_channel(1);
        let deadline = Instant::now() + timeout;
        let question = move |engine: &Engine| {
            if Instant::now() < deadline {
                let _ = found.send(look(engine)); // The caller may have timed out meanwhile.
            }
        };
        self.read(question);
        responded.recv_timeout(timeout).context("the venue is busy; try again")
    }
}
