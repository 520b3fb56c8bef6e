//! Finds the host that accepts the Logon, which is the leader.
//!
//! The hosts are tried in turn, and the one that was lost comes last. A follower refuses at once. A
//! host that is switched off or hangs does not, so the next hosts are tried concurrently.

use super::Entry;
use super::connection::{Connection, LOGON_REJECTED, TIMEOUT};
use crate::accounts::keys::Venue;
use problems::ProblemKind;
use std::collections::HashSet;
use std::io;
use std::time::Duration;
use sys::timeouts::with_slack;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

/// Pause before the next host is tried.
const RETRY: Duration = Duration::from_millis(100);
/// The same during a failover.
const FAILOVER_RETRY: Duration = Duration::from_millis(10);
/// Time after which the next host is tried although an attempt has not ended.
const HEAD_START: Duration = Duration::from_millis(250);
/// Replaces [`TIMEOUT`] for the lost address during a failover, if that has gone silent. It may be
/// a load balancer, which passes only a new connection to the new leader.
const SILENT_HOST_TIMEOUT: Duration = Duration::from_secs(1);

/// Why a connection has ended.
pub(super) enum Loss {
    Failed(io::Error),
    /// The log has ended it, but the host has not closed it.
    Silent,
}

/// See the top of this file.
pub(super) struct LeaderSearch<'a> {
    entry: &'a Entry,
    /// With the last password that could be read.
    venue: Venue,
    /// The position of the host that is tried next.
    next_host: usize,
    next_attempt_at: Instant,
    silent_host: Option<usize>,
    /// Each problem is logged once until orders have gone to a host.
    reported: HashSet<String>,
}

impl<'a> LeaderSearch<'a> {
    pub(super) fn new(entry: &'a Entry, venue: &Venue) -> Self {
        Self {
            entry,
            venue: venue.clone(),
            next_host: 0,
            next_attempt_at: Instant::now(),
            silent_host: None,
            reported: HashSet::new(),
        }
    }

    /// Returns once a host has accepted the Logon. Reads the password before each attempt, and asks
    /// `diagnose` why a logon has failed.
    pub(super) async fn log_on(
        &mut self,
        read_password: impl Fn() -> anyhow::Result<String>,
        diagnose: impl Fn() -> &'static str,
    ) -> Connection {
        let mut attempts = JoinSet::new();
        let mut busy_hosts = HashSet::new();
        loop {
            let idle_host = self.hosts_in_turn().find(|host| !busy_hosts.contains(host));
            tokio::select! {
                () = sleep_until(self.next_attempt_at), if idle_host.is_some() => {
                    let host = idle_host.expect("the branch has checked it");
                    self.update_password(&read_password);
                    let attempt = Connection::log_on(self.venue.clone(), host, self.timeout_of(host));
                    attempts.spawn(async move { (host, attempt.await) });
                    busy_hosts.insert(host);
                    self.next_host = host + 1;
                    self.next_attempt_at = Instant::now() + HEAD_START;
                }
                Some(Ok((host, result))) = attempts.join_next() => {
                    busy_hosts.remove(&host);
                    match result {
                        Ok(connection) => return connection,
                        Err(error) if error.kind() == LOGON_REJECTED => {
                            let session = &self.venue.session;
                            self.report(host, &format!("logon as {session}: {error}; {}", diagnose()));
                            self.next_attempt_at = Instant::now() + RETRY;
                        }
                        Err(error) => self.on_failure(host, &error.to_string()),
                    }
                }
                // The runtime is shutting down, and has cancelled the attempts.
                else => std::future::pending().await,
            }
        }
    }

    /// The connection to `host` has ended. `has_worked`: orders have gone to it.
    pub(super) fn on_lost(&mut self, host: usize, loss: &Loss, has_worked: bool) {
        if has_worked {
            self.reported.clear();
        }
        self.next_host = host + 1;
        match loss {
            Loss::Failed(error) => {
                self.silent_host = None;
                self.on_failure(host, &error.to_string());
            }
            Loss::Silent => {
                self.silent_host = Some(host);
                self.on_failure(host, "the log has ended the connection, but the host is silent");
            }
        }
    }

    fn hosts_in_turn(&self) -> impl Iterator<Item = usize> + use<> {
        let count = self.venue.hosts.len();
        (self.next_host..self.next_host + count).map(move |host| host % count)
    }

    fn timeout_of(&self, host: usize) -> Duration {
        let is_suspect = self.silent_host == Some(host) && self.entry.is_failing_over();
        if is_suspect { SILENT_HOST_TIMEOUT } else { with_slack(TIMEOUT) }
    }

    fn update_password(&mut self, read_password: impl Fn() -> anyhow::Result<String>) {
        match read_password() {
            Ok(password) => self.venue.password = password,
            Err(error) => ProblemKind::ReloadFails
                .raise_briefly("venue.password", format!("{error:#}. Using the previous password")),
        }
    }

    fn on_failure(&mut self, host: usize, cause: &str) {
        self.report(host, cause);
        let pause = if self.entry.is_failing_over() { FAILOVER_RETRY } else { RETRY };
        self.next_attempt_at = Instant::now() + pause;
    }

    fn report(&mut self, host: usize, cause: &str) {
        let text = format!("orders to {}: {cause}", self.venue.hosts[host]);
        if !self.reported.contains(&text) {
            tracing::warn!("{text}. Retrying");
            self.reported.insert(text);
        }
    }
}
