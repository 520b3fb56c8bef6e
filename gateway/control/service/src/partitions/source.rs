//! Partition 1's end of the copy: serves polls, and knows how far each partition is.

use super::backlog::Backlog;
use super::messages::{Delivery, Held, Job, Poll, Polled};
use super::reads::Read;
use super::urgent::source::UrgentPeer;
use crate::{Catalog, Core, Handled};
use admin::Response;
use admin::current_problems::CurrentProblem;
use admin::response::HostDrift;
use engine::Engine;
use engine::state::partitions::incarnation::is_rival;
use serde_json::Value;
use std::cell::RefMut;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// A poll waits this long for news.
pub(super) const POLL_TIME: Duration = Duration::from_secs(1);
/// For the response to a poll, after its wait.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// The same for the first poll, which compares whole catalogs.
pub(super) const COMPARISON_TIMEOUT: Duration = Duration::from_secs(30);
/// A status must not wait long for a partition that hangs.
const PROBLEMS_TIMEOUT: Duration = Duration::from_millis(700);

/// How long a caller waits for a partition whose link is up.
pub(super) const PARTITION_TIMEOUT: Duration = Duration::from_secs(5);

/// Interval at which a wait checks the link.
const LINK_INTERVAL: Duration = Duration::from_millis(100);

/// Ends the rejection of a process that is not the linked one.
pub(super) const IS_RIVAL: &str = "this one is a copy or a former leader";

/// Counts of cancelled orders that are kept for retries.
const AFFECTED_MAX: usize = 256;

/// What partition 1 knows of another.
#[derive(Default)]
pub(crate) struct Peer {
    /// Of the last delivery, or of the one that is being prepared.
    token: String,
    /// The version of the catalog that is complete with the last delivery; `None`: more follow.
    delivered: Option<u64>,
    /// The same once it is confirmed.
    pub(super) version: u64,
    held: Vec<Held>,
    /// Its process does not continue the log that was linked last.
    pub(super) is_set_back: bool,
    affected: VecDeque<Cancelled>,
    /// Not delivered yet.
    pub(super) jobs: Vec<(u64, Job)>,
    /// Of the jobs that a caller waits for.
    pub(super) results: BTreeMap<u64, Option<Value>>,
    pub(super) urgent: UrgentPeer,
}

/// Why a wait for a partition has ended.
#[derive(Clone, Copy)]
pub(super) enum Absence {
    Down,
    Slow,
}

impl Absence {
    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Down => "is down",
            Self::Slow => "has not responded in time",
        }
    }
}

impl Poll {
    /// How long its sender waits for the response.
    pub(super) fn timeout(&self) -> Duration {
        if self.token.is_none() { COMPARISON_TIMEOUT } else { POLL_TIME + RESPONSE_TIMEOUT }
    }
}

impl Core {
    pub(super) fn peer(&self, number: u8) -> RefMut<'_, Peer> {
        RefMut::map(self.state.borrow_mut(), |state| state.partitions.entry(number).or_default())
    }

    pub(crate) async fn on_poll(&self, poll: Poll) -> Polled {
        let result = self.serve_poll(poll).await;
        result.unwrap_or_else(|response| Polled::Rejected(response.error.unwrap_or_default()))
    }

    async fn serve_poll(&self, mut poll: Poll) -> Handled<Polled> {
        let Poll { partition, sender, .. } = poll;
        let begins = poll.token.is_none();
        let abandoned_at = self.io.deadline(poll.timeout());
        if !self.leads() {
            return Ok(Polled::Rejected("it does not lead".into()));
        } else if begins {
            // A deposed leader must not bring back what a newer one has revoked.
            self.read(|_| ()).await?;
        }
        if !self.further_partitions().contains(&partition) {
            let fix = format!("run `portcullis operate set venue partitions={partition}` there");
            return Ok(Polled::Rejected(format!("it has no partition {partition}; {fix}")));
        }
        if begins
            && self
                .on_engine(move |_, engine| {
                    is_rival(engine, partition, sender.map(|sender| sender.0))
                })
                .await?
        {
            let cause = format!("another process is linked as partition {partition}");
            return Ok(Polled::Rejected(format!("{cause}; {IS_RIVAL}")));
        }
        if let Some(offer) = poll.offer.take() {
            return self.adopt(offer).await.map(|()| Polled::Adopted);
        }
        self.continue_adoption().await?;
        if begins && let Some(response) = self.check_standing(&poll).await? {
            return Ok(response);
        }
        let Poll { token, digests, is_new, held, affected, results, .. } = poll;
        let next = self.fixed.host.random_id();
        {
            let mut peer = self.peer(partition);
            match token {
                Some(token) if token != peer.token => return Ok(Polled::BeginAgain),
                Some(_) => peer.confirm(held, affected, results),
                None => {
                    peer.version = 0;
                    peer.delivered = None;
                }
            }
            peer.token.clone_from(&next);
        }
        self.io.wake();
        if !digests.is_empty() {
            let compare = move |it: &mut Catalog| {
                it.backlogs.insert(partition, Backlog::new(&it.store, &digests, is_new));
            };
            self.io.on_catalog(compare).await;
        }
        let has_news = || {
            let version = self.view().version;
            let peer = self.peer(partition);
            (peer.delivered != Some(version) || !peer.jobs.is_empty()).then_some(())
        };
        if self.io.until(self.io.after(POLL_TIME), has_news).await.is_none() {
            return Ok(Polled::Delivery(Delivery {
                token: next,
                is_last: true,
                ..Delivery::default()
            }));
        }
        self.deliver(partition, next, abandoned_at).await
    }

    async fn deliver(&self, partition: u8, token: String, abandoned_at: u64) -> Handled<Polled> {
        // Entries that an overtaken poll took would be lost.
        if self.peer(partition).token != token {
            return Ok(Polled::BeginAgain);
        }
        let take = move |it: &mut Catalog, engine: &Engine| {
            it.follow(engine);
            Some(it.backlogs.get_mut(&partition)?.next(&it.store, engine))
        };
        let taken = self.io.on_engine(crate::ENGINE_TIMEOUT, take).await.flatten();
        let mut peer = self.peer(partition);
        // Jobs that went to a poll whose sender no longer waits would be lost too.
        let is_awaited = peer.token == token && self.io.now() < abandoned_at;
        let Some((delivery, version)) = taken.filter(|_| is_awaited) else {
            return Ok(Polled::BeginAgain);
        };
        peer.delivered = delivery.is_last.then_some(version);
        let jobs = if delivery.is_last { std::mem::take(&mut peer.jobs) } else { Vec::new() };
        let is_set_back = std::mem::take(&mut peer.is_set_back);
        Ok(Polled::Delivery(Delivery {
            token,
            jobs,
            version: peer.delivered,
            is_set_back,
            ..delivery
        }))
    }

    /// Waits until `check` has a value, but not for a partition whose link is down.
    pub(super) async fn await_partition<T>(
        &self,
        partition: u8,
        deadline: u64,
        check: impl Fn() -> Option<T>,
    ) -> Result<T, Absence> {
        loop {
            if !self.is_linked(partition).await {
                return check().ok_or(Absence::Down);
            }
            match self.io.until(self.io.after(LINK_INTERVAL).min(deadline), &check).await {
                Some(value) => return Ok(value),
                None if self.io.now() >= deadline => return Err(Absence::Slow),
                None => {}
            }
        }
    }

    /// Has a partition do a job. Unless that is urgent, the partition first copies the catalog.
    pub(super) async fn run_job(&self, partition: u8, job: Job) -> Handled<Value> {
        if !self.is_linked(partition).await {
            return Err(Response::unavailable(format!("partition {partition} is down")).into());
        }
        let is_read = matches!(job, Job::Read(_));
        let number = self.io.next_number();
        self.peer(partition).queue_job(number, job);
        self.io.wake();
        let result = || self.peer(partition).results.get_mut(&number)?.take();
        let deadline = self.io.deadline(PARTITION_TIMEOUT);
        let result = self.await_partition(partition, deadline, result).await;
        let mut peer = self.peer(partition);
        peer.results.remove(&number);
        let is_unsent = peer.withdraw_job(number);
        result.map_err(|absence| {
            let cause = format!("partition {partition} {}", absence.describe());
            if is_unsent || is_read {
                Response::unavailable(cause)
            } else {
                Response::unknown(cause)
            }
            .into()
        })
    }

    /// The problems of each of these partitions; `None`: it has not sent them in time.
    pub(crate) async fn read_problems(
        &self,
        partitions: &[u8],
    ) -> Vec<Option<Vec<CurrentProblem>>> {
        let mut all = vec![None; partitions.len()];
        if partitions.is_empty() || !self.leads() {
            return all;
        }
        let job = || Job::Read(Read::Problems.into());
        let results = self.run_jobs_briefly(partitions, job, PROBLEMS_TIMEOUT).await;
        for (partition, problems) in partitions.iter().zip(&mut all) {
            let response = results.get(partition);
            *problems = response.and_then(|it| serde::Deserialize::deserialize(&it["data"]).ok());
        }
        all
    }

    /// Gives these partitions a job at the same time. Returns the results that come in time.
    pub(super) async fn run_jobs_briefly(
        &self,
        partitions: &[u8],
        job: impl Fn() -> Job,
        timeout: Duration,
    ) -> BTreeMap<u8, Value> {
        let number = self.io.next_number();
        for partition in partitions {
            self.peer(*partition).queue_job(number, job());
        }
        self.io.wake();

        let is_open = |partition: &u8| self.peer(*partition).results.get(&number) == Some(&None);
        self.io
            .until(self.io.deadline(timeout), || (!partitions.iter().any(is_open)).then_some(()))
            .await;
        let take_result = |partition: &u8| {
            let mut peer = self.peer(*partition);
            peer.withdraw_job(number);
            Some((*partition, peer.results.remove(&number)??))
        };
        partitions.iter().filter_map(take_result).collect()
    }

    /// What each further partition lacks.
    pub(crate) async fn drift_of_partitions(&self) -> Vec<HostDrift> {
        let mut all = Vec::new();
        let version = self.view().version;
        let deadline = self.io.deadline(PARTITION_TIMEOUT);
        for partition in self.further_partitions() {
            let has_all = || (self.peer(partition).version >= version).then_some(());
            let absence = self.await_partition(partition, deadline, has_all).await.err();
            let absence = absence.map(|it| format!("it {}, and lacks changes", it.describe()));
            let held =
                Vec::from_iter(self.peer(partition).held.iter().map(|it| it.problem.clone()));
            all.push(HostDrift {
                host: format!("partition {partition}"),
                file: absence.is_none().then(|| self.view().applied_digest).flatten(),
                problems: absence.into_iter().chain(held).chain(self.adoption_problems()).collect(),
                ..HostDrift::default()
            });
        }
        all
    }
}

impl Peer {
    fn confirm(&mut self, held: Vec<Held>, affected: Vec<(u64, u32)>, results: Vec<(u64, Value)>) {
        self.version = self.delivered.unwrap_or(self.version);
        self.held = held;
        self.add_affected(affected);
        for (job, response) in results {
            self.results.entry(job).and_modify(|place| *place = Some(response));
        }
    }

    /// Both polls report the orders of an urgent action, which count once.
    pub(super) fn add_affected(&mut self, affected: Vec<(u64, u32)>) {
        for (version, orders) in affected {
            if orders != 0 && self.affected.iter().all(|known| known.version != version) {
                self.affected.push_back(Cancelled { version, orders, request: None });
                self.affected.drain(..self.affected.len().saturating_sub(AFFECTED_MAX));
            }
        }
    }

    /// The orders that these entries of a request have cancelled. For a retry, `entries` can be
    /// those of a later request.
    pub(super) fn claim_affected(&mut self, entries: &[u64], request: Option<u64>) -> u32 {
        let mut orders = 0;
        for cancelled in &mut self.affected {
            if cancelled.request.is_none() && entries.contains(&cancelled.version) {
                cancelled.request = request;
            }
            if request.is_some() && cancelled.request == request {
                orders += cancelled.orders;
            }
        }
        orders
    }

    /// Why the partition holds one of these entries. Without `entries`, all count.
    pub(super) fn problem_of(&self, entries: &[u64]) -> Option<String> {
        let held = self.held.iter().find(|it| entries.is_empty() || entries.contains(&it.version));
        held.map(|held| held.problem.clone())
    }
}

/// The orders that the copy of a catalog entry has cancelled in a further partition.
struct Cancelled {
    version: u64,
    orders: u32,
    /// The sequence of the request whose response includes them.
    request: Option<u64>,
}
