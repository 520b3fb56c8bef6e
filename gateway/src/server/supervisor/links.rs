//! Waits for the links, so that a client's first order after `ready` is not rejected.

use app::operator::request;
use std::path::Path;
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;

/// A cluster may have no leader until its other hosts start.
const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct LinkWait {
    since: Option<Instant>,
}

impl LinkWait {
    /// Whether partition 1, which has this data directory, has all its links or has had its time.
    pub(super) fn is_over(&mut self, data: &Path) -> bool {
        let links = request(data, "show links").unwrap_or_default();
        let rows = links["rows"].as_array().filter(|rows| !rows.is_empty());
        if rows.is_some_and(|rows| rows.iter().all(|link| link["up"] == true)) {
            return true;
        }
        let is_late = self.since.get_or_insert_with(Instant::now).elapsed() > with_slack(TIMEOUT);
        if is_late {
            tracing::warn!("not all links are up yet; `portcullis operate show links` lists them");
        }
        is_late
    }
}
