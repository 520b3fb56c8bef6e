//! Calls the venue through its log stream port. The calls block, so they run off the async threads.

use super::reply::{Relayed, Reply};
use crate::admission::Lane;
use admin::client::send_remote;
use admin::request::{Operation, Request};
use admin::{Caller, Key, Kind, Outcome, Query, Response};
use std::sync::Arc;
use std::time::Duration;
use storage::log_stream::Source;
use sys::tcp::encrypted::SharedKey;
use sys::timeouts::with_slack;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};

/// Concurrent calls of each lane. Separate limits keep exports and imports from delaying a halt.
const CALLS_MAX: usize = 4;
/// How long a request waits for its turn.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);
/// Pause before each probe. Bounds the load that callers without a key can put on the venue.
const PROBE_INTERVAL: Duration = Duration::from_millis(100);
const PROBE_QUEUE_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Relay {
    source: Source,
    urgent: Arc<Semaphore>,
    commands: Arc<Semaphore>,
    queries: Arc<Semaphore>,
    probes: Arc<Semaphore>,
}

impl Relay {
    pub(super) fn new(source: Source) -> Self {
        let [urgent, commands, queries, probes] =
            [CALLS_MAX, CALLS_MAX, CALLS_MAX, 1].map(|permits| Arc::new(Semaphore::new(permits)));
        Self { source, urgent, commands, queries, probes }
    }

    /// Waits until another call may begin.
    pub(super) async fn permit(&self, lane: Lane) -> OwnedSemaphorePermit {
        acquire(match lane {
            Lane::AdminUrgent => &self.urgent,
            Lane::AdminCommand => &self.commands,
            _ => &self.queries,
        })
        .await
    }

    /// Builds a request and sends it. The permit is held to the end, even if the client has gone.
    pub(super) async fn send(
        &self,
        permit: OwnedSemaphorePermit,
        build: impl FnOnce() -> Result<Request, Reply> + Send + 'static,
    ) -> Reply {
        let Source { hosts, key } = self.source.clone();
        let call = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            match build() {
                Ok(request @ Request { operation: Operation::Query(Query::Status), .. }) => {
                    status(&hosts, &key, &request).into()
                }
                Ok(request) => send_remote::<Relayed>(&hosts, &key, &request).into(),
                Err(reply) => reply,
            }
        });
        call.await.unwrap_or_else(|_| Response::unknown("the relay was interrupted").into())
    }

    /// Tries a token with a small query. `None`: too many probes are waiting.
    pub(super) async fn probe(&self, token: &str) -> Option<Reply> {
        let permit = timeout(with_slack(PROBE_QUEUE_TIMEOUT), acquire(&self.probes)).await.ok()?;
        sleep(PROBE_INTERVAL).await;
        let query = Operation::Query(Query::Get(Key::new(Kind::Venue, "")));
        let request = Request::new(None, Caller::Token(token.into()), query);
        Some(self.send(permit, || Ok(request)).await)
    }
}

/// A host that is cut off reports that there is no leader, so the others are queried too.
fn status(hosts: &[String], key: &SharedKey, request: &Request) -> Response {
    let mut best = Response::unavailable("no host is configured");
    for host in hosts.chunks(1) {
        let response: Response = send_remote(host, key, request);
        let leads = response.data.as_ref().is_some_and(|status| status["leads"] == true);
        if leads || response.outcome == Outcome::Rejected {
            return response;
        }
        if !best.ok {
            best = response;
        }
    }
    best
}

/// Waits for a place, but not for long.
pub(super) async fn queued<T>(place: impl Future<Output = T>) -> Result<T, Reply> {
    let place = timeout(with_slack(QUEUE_TIMEOUT), place).await;
    place.map_err(|_| Response::unavailable("too many admin requests are waiting").into())
}

async fn acquire(calls: &Arc<Semaphore>) -> OwnedSemaphorePermit {
    Arc::clone(calls).acquire_owned().await.expect("it is never closed")
}
