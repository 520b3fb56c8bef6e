//! Keeps the review of the setup current, and tells the host and the operator of its warnings.
//!
//! The review itself is `config/src/review/`. It runs in the jobs that follow the engine.

use crate::catalog::Catalog;
use crate::{Core, Handled};
use config::planning::store::Store;
use config::review::{Finding, Setup, Topic, review};
use engine::Engine;
use std::sync::Arc;

/// Log time between two reviews of unchanged reference data. Only the phases can differ.
const INTERVAL_NS: u64 = 5_000_000_000;

/// The result of the last review.
#[derive(Clone, Default)]
pub(crate) struct Review {
    pub(crate) findings: Arc<[Finding]>,
    /// Of the catalog; `None`: the next job reviews it in any case.
    version: Option<u64>,
    log_time: u64,
    seq: u64,
    /// It anticipates a file that is in the log from this sequence on.
    anticipated_seq: u64,
}

impl Review {
    /// The warnings that are new, or concern more, since an earlier review.
    pub(crate) fn warnings_since(&self, earlier: &Self) -> Vec<String> {
        let was_known = |new: &Finding| {
            earlier.findings.iter().any(|old| old.topic == new.topic && old.count >= new.count)
        };
        self.findings.iter().filter(|it| !was_known(it)).map(|it| it.text.clone()).collect()
    }
}

impl Catalog {
    /// The store must be current. `has_paused`: the engine has not moved since the last job.
    pub(crate) fn review_if_due(&mut self, engine: &Engine, has_paused: bool) {
        let Review { version, log_time, seq, anticipated_seq, .. } = self.review;
        // The log's time stands still in a venue that a halt has made idle.
        let has_open_phases =
            self.review.findings.iter().any(|it| it.topic == Topic::OpenAfterClose);
        let may_have_ended = has_open_phases && has_paused && engine.seq() != seq;
        let is_due =
            version != Some(self.store.version()) || engine.now() >= log_time + INTERVAL_NS;
        // An engine that is behind the store has other phases and accounts.
        let is_ready = self.store.file_digest.is_some() && self.store.is_of(engine);
        if (is_due || may_have_ended) && is_ready && engine.seq() >= anticipated_seq {
            self.review = self.review_of(&self.store, engine, engine.now());
            self.review.version = Some(self.store.version());
        }
    }

    /// Reviews the store as a term begins with it, so that the warnings precede the first client.
    pub(crate) fn review_term(&mut self, merged: Option<&Store>, engine: &Engine, now: u64) {
        self.review = self.review_of(merged.unwrap_or(&self.store), engine, now);
    }

    /// Keeps that review until the engine has the commands that begin the term.
    pub(crate) const fn keep_review_until(&mut self, seq: u64) {
        self.review.anticipated_seq = seq;
    }

    fn review_of(&self, store: &Store, engine: &Engine, now: u64) -> Review {
        let findings = review(&Setup {
            store,
            engine,
            host: &self.fixed.config,
            stated: self.file.stated(),
            now,
            is_first_start: self.store.file_digest.is_none(),
        });
        self.fixed.host.show_review(&findings);
        Review {
            findings: findings.into(),
            log_time: engine.now(),
            seq: engine.seq(),
            ..Review::default()
        }
    }
}

impl Core {
    /// Reviews the setup after a command has set phases, which no catalog entry shows. Returns the
    /// warnings that are new since `earlier`.
    pub(crate) async fn review_again(&self, earlier: &Review) -> Handled<Vec<String>> {
        let review = |catalog: &mut Catalog, engine: &Engine| {
            catalog.review.version = None;
            catalog.review_if_due(engine, false);
        };
        self.on_engine(review).await?;
        Ok(self.view().review.warnings_since(earlier))
    }
}
