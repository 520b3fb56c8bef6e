//! A further partition's end of the copy: polls partition 1, and applies what it delivers.
//!
//! What this partition's state prevents is *held* and tried again, and delays nothing else.

use super::FIRST;
use super::action_copy::BegunActions;
use super::actions::SharedAction;
use super::backlog::{Backlog, digests};
use super::messages::{Delivery, Held, Job, Poll, Polled, Sender, Standing};
use super::source::{COMPARISON_TIMEOUT, IS_RIVAL};
use super::urgent::fetcher::UrgentProgress;
use crate::authors::author;
use crate::commands::Header;
use crate::io::NEVER;
use crate::reply::Body;
use crate::request::{Message, Parsed};
use crate::{Catalog, Core, Handled, bounds};
use admin::client::Failure;
use admin::{Fields, Response};
use config::planning::copy::Copied;
use config::planning::draft::Draft;
use config::planning::revocation::revoked_by;
use engine::Engine;
use engine::log::admin_request::Change;
use engine::state::partitions::incarnation::{epoch_of, last_linked};
use engine::state::recovery::{Causes, causes_of};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Catalog key that says that this partition has had the whole catalog.
const COPIED: &[u8] = b"copied";

/// Pause after a failed poll.
const PAUSE: Duration = Duration::from_millis(25);
/// A start or a failover of partition 1 may take this long without a warning.
const WARNING_DELAY: Duration = Duration::from_secs(2);
/// By then, partition 1 has dropped the link of a predecessor that no longer responds.
const RIVAL_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// A retry ends after this time, because a kill switch may wait.
const RETRY_TIME: Duration = Duration::from_millis(200);
/// Effects that a trial reports.
const EFFECTS_MAX: usize = 20;
/// Held entries that a poll names.
const HELD_MAX: usize = 1000;

/// Something from partition 1, with the version of its entry and its last problem.
pub(super) struct Item<T> {
    version: u64,
    pub(super) it: T,
    pub(super) problem: String,
}

pub(super) type Entity = Item<Arc<Copied>>;

#[derive(Default)]
struct Copier {
    /// The next poll.
    poll: Poll,
    entities: Vec<Entity>,
    actions: Vec<Item<SharedAction>>,
    retry_due: u64,
}

/// What a further partition reports about its copy.
#[derive(Default)]
pub(crate) struct CopyStatus {
    /// It has had the whole catalog since this process began.
    pub(crate) is_complete: bool,
    /// Since then, no host of partition 1 has responded in one round.
    pub(crate) has_failed: bool,
    /// The version of partition 1's catalog that it has.
    pub(crate) version: u64,
    /// The host of partition 1 that has delivered last.
    pub(super) host: String,
    pub(crate) problems: Vec<String>,
    /// Why partition 1 does not accept this data directory.
    pub(crate) refusal: Option<String>,
    pub(crate) urgent: UrgentProgress,
    pub(crate) begun: BegunActions,
}

impl Core {
    /// Runs for as long as this host leads a further partition.
    pub(crate) async fn copy_catalog(&self) {
        let config = &self.fixed.config;
        let table = config.log_stream.as_ref().filter(|_| config.is_further_partition());
        let Some(hosts) = table.map(|table| &table.first_partition) else { return };
        let is_ready = || (self.leads() && self.view().applied_digest.is_some()).then_some(());
        self.io.until(NEVER, is_ready).await;
        let mut copier = Copier::default();
        let mut failures = BTreeSet::new();
        let mut warning_due = Some(self.io.after(WARNING_DELAY));
        let mut rival_deadline = None;
        for (host, attempt) in hosts.iter().cycle().zip(1..) {
            let failure = loop {
                if let Err(failure) = self.exchange(host, &mut copier).await {
                    break failure;
                }
                warning_due = Some(self.io.after(WARNING_DELAY));
                failures = BTreeSet::new();
                rival_deadline = None;
            };
            // A copy must not wait for its chance: it would take the link when the real one
            // restarts.
            if failure.ends_with(IS_RIVAL)
                && self.io.now() >= *rival_deadline.get_or_insert(self.io.deadline(RIVAL_TIMEOUT))
            {
                let problem = format!("{failure}. It will not link until it is restarted");
                tracing::error!("{problem}");
                self.state.borrow_mut().copy.problems = vec![problem];
                return;
            }
            copier.poll.token = None;
            failures.insert(failure);
            self.state.borrow_mut().copy.has_failed = attempt >= hosts.len();
            if warning_due.take_if(|due| self.io.now() >= *due).is_some() {
                let all = Vec::from_iter(failures.iter().cloned()).join("; ");
                let problem = format!("reference data cannot be copied from partition 1: {all}");
                tracing::warn!("{problem}");
                self.state.borrow_mut().copy.problems = vec![problem];
            }
            self.io.pause(PAUSE).await;
        }
    }

    /// One poll, and what it delivers.
    async fn exchange(&self, host: &str, copier: &mut Copier) -> Result<(), String> {
        let own_error = |response: Box<Response>| response.error.unwrap_or_default();
        if !self.leads() {
            return Err("this host no longer leads".into());
        }
        if copier.poll.token.is_none() {
            copier.entities = Vec::new();
            copier.actions = Vec::new();
            // Partition 1 may have been restored, and then uses its versions again.
            self.state.borrow_mut().copy.begun = BegunActions::default();
            copier.poll =
                self.first_poll(std::mem::take(&mut copier.poll)).await.map_err(own_error)?;
        }
        let message = Message::Poll(copier.poll.clone());
        match self.io.call_peer(host, message, copier.poll.timeout()).await {
            Ok(Polled::Delivery(delivery)) => {
                host.clone_into(&mut self.state.borrow_mut().copy.host);
                let is_new = copier.poll.is_new;
                copier.poll = Poll { partition: copier.poll.partition, is_new, ..Poll::default() };
                self.take(delivery, copier).await.map_err(own_error)?;
            }
            Ok(Polled::Compare(process, digests)) => {
                self.offer(host, &copier.poll, digests).await?;
                copier.poll.standing.iter_mut().for_each(|it| it.offered_to = Some(process));
            }
            Ok(Polled::Refused(reason)) => {
                self.state.borrow_mut().copy.refusal = Some(reason.clone());
                return Err(reason);
            }
            Ok(Polled::BeginAgain | Polled::Adopted) => copier.poll.token = None,
            Ok(Polled::Rejected(reason)) => return Err(format!("{host}: {reason}")),
            Err(Failure::Unreachable(cause) | Failure::NoResponse(cause)) => return Err(cause),
            Err(Failure::TooLarge) => return Err("a poll is too large".into()),
        }
        Ok(())
    }

    /// Sends partition 1 the entities of the buckets in which its catalog differs.
    async fn offer(&self, host: &str, poll: &Poll, digests: Vec<u64>) -> Result<(), String> {
        let mut backlog =
            self.io.on_catalog(move |it| Backlog::new(&it.store, &digests, false)).await;
        loop {
            let next = self.on_engine(move |catalog, engine| {
                let (delivery, _) = backlog.next(&catalog.store, engine);
                (delivery, backlog)
            });
            let (delivery, rest) =
                next.await.map_err(|response| response.error.unwrap_or_default())?;
            backlog = rest;
            let offer = Some(delivery.entities.into_iter().map(|(_, entity)| entity).collect());
            let poll =
                Poll { partition: poll.partition, sender: poll.sender, offer, ..Poll::default() };
            match self.io.call_peer(host, Message::Poll(poll), COMPARISON_TIMEOUT).await {
                Ok(Polled::Adopted) if delivery.is_last => return Ok(()),
                Ok(Polled::Adopted) => self.note_first_partition_contact().await.unwrap_or(()),
                Ok(Polled::Rejected(reason)) => return Err(format!("{host}: {reason}")),
                Err(Failure::Unreachable(cause) | Failure::NoResponse(cause)) => return Err(cause),
                Ok(_) | Err(Failure::TooLarge) => return Err(format!("{host} takes no entities")),
            }
        }
    }

    /// `last` still has its digests if nothing was delivered since.
    async fn first_poll(&self, last: Poll) -> Handled<Poll> {
        if !last.digests.is_empty() {
            return Ok(last);
        }
        self.barrier().await?;
        let is_new = self.on_engine(|_, it| it.admin().catalog.get(COPIED).is_none()).await?;
        let digests = self.io.on_catalog(|it| digests(&it.store)).await;
        let partition = self.fixed.config.venue.partition as u8;
        let sender = self.leading().map(|leading| Sender(leading.incarnation));
        let standing = self.on_engine(|_, engine| Standing {
            epoch: epoch_of(engine),
            first: last_linked(engine, FIRST).map(Sender),
            is_halted: causes_of(engine).has(Causes::OPERATOR),
            offered_to: None,
        });
        let standing = Some(standing.await?);
        let has_urgent_poll = true;
        Ok(Poll {
            partition,
            sender,
            standing,
            digests,
            is_new,
            has_urgent_poll,
            ..Poll::default()
        })
    }

    async fn take(&self, delivery: Delivery, copier: &mut Copier) -> Handled<()> {
        let Delivery { token, reopenings, entities, actions, is_last, version, is_set_back, jobs } =
            delivery;
        if is_set_back {
            self.halt_once("partition 1 knows a later log of this partition").await?;
        }
        if !entities.is_empty() || !actions.is_empty() {
            self.note_first_partition_contact().await?;
        }
        self.state.borrow_mut().copy.begun.on_delivered(entities.iter().map(|(at, _)| *at));
        self.revoke_delivered(&entities).await?;
        self.copy_reopenings(reopenings).await?;
        let keys = BTreeSet::from_iter(entities.iter().map(|(_, it)| &it.key));
        copier.entities.retain(|held| !keys.contains(&held.it.key));
        let has_news = !entities.is_empty();
        let fresh = entities.into_iter().map(|(version, it)| Item::new(version, Arc::new(it)));
        let failed = self.copy_entities(fresh.collect(), None, &mut copier.poll).await?;
        copier.entities.extend(failed);
        let mut may_be_ready = has_news;
        if !copier.entities.is_empty() && (has_news || self.io.now() >= copier.retry_due) {
            let held = std::mem::take(&mut copier.entities);
            let until = self.io.after(RETRY_TIME);
            let count = held.len();
            copier.entities = self.copy_entities(held, Some(until), &mut copier.poll).await?;
            let has_progress = copier.entities.len() < count;
            copier.retry_due = if has_progress { 0 } else { self.io.after(RETRY_INTERVAL) };
            may_be_ready |= has_progress;
        }
        let keys = BTreeSet::from_iter(actions.iter().map(|(_, it)| it.key()));
        copier.actions.retain(|held| !keys.contains(&held.it.key()));
        let held = if may_be_ready { std::mem::take(&mut copier.actions) } else { Vec::new() };
        for action in held.into_iter().chain(actions.into_iter().map(|(at, it)| Item::new(at, it)))
        {
            let response = self.copy_action(action.version, &action.it).await?;
            copier.poll.affected.push((action.version, response.affected));
            let problem =
                response.error.map(|error| format!("{}: {error}", action.it.command.name()));
            copier.actions.extend(problem.map(|problem| Item { problem, ..action }));
        }
        if is_last && copier.poll.is_new {
            let mut step = Change::default();
            step.put(COPIED, b"1");
            self.log(self.copy_header()?, vec![step]).await?;
            copier.poll.is_new = false;
        }
        if let Some(version) = version {
            self.state.borrow_mut().copy.version = version;
        }
        for (number, job) in jobs {
            copier.poll.results.push((number, self.do_job(number, job).await.into_json()));
        }
        copier.poll.token = Some(token);
        self.report_copy(copier, is_last);
        Ok(())
    }

    fn report_copy(&self, copier: &mut Copier, is_complete: bool) {
        let held =
            copier.entities.iter().map(Item::held).chain(copier.actions.iter().map(Item::held));
        copier.poll.held = held.take(HELD_MAX).collect();
        copier.poll.affected.retain(|(_, count)| *count != 0);
        let problems = Vec::from_iter(copier.poll.held.iter().map(|it| it.problem.clone()));
        let status = &mut self.state.borrow_mut().copy;
        if let Some(first) = problems.first().filter(|first| status.problems.first() != Some(first))
        {
            tracing::warn!("a change of partition 1 cannot be applied yet. {first}");
        }
        status.is_complete = status.is_complete || is_complete;
        status.problems = problems;
    }

    pub(super) fn copy_header(&self) -> Handled<Header> {
        let id = self.fixed.host.random_id();
        let is_first = self.partitions().is_some_and(|(own, _)| own == FIRST);
        let author = author(if is_first { "adoption" } else { "partition-1" }, self.fixed.name());
        Header::new(&id, &author, "copy".into(), Fields::new(), &())
    }

    /// Returns those that cannot be applied. It halves a list that fails, to find them; a retry
    /// does so only `until` some time.
    pub(super) async fn copy_entities(
        &self,
        entities: Vec<Entity>,
        until: Option<u64>,
        poll: &mut Poll,
    ) -> Handled<Vec<Entity>> {
        if entities.is_empty() {
            return Ok(entities);
        }
        let mut lists = vec![self.rename_and_filter(entities).await?];
        let mut failed = Vec::new();
        // A dry run keeps what fails again and again out of the audit trail.
        let mut is_doubtful = until.is_some();
        while let Some(mut list) = lists.pop() {
            if list.is_empty() || until.is_some_and(|until| self.io.now() > until) {
                failed.append(&mut list);
                continue;
            }
            let all = Vec::from_iter(list.iter().map(|item| Arc::clone(&item.it)));
            let draft =
                move |it: &Catalog, _: &Engine| Draft::copy(all.iter().map(|it| &**it), &it.store);
            let response = self.try_then_change(is_doubtful, draft).await?;
            is_doubtful |= !response.ok;
            match (response.error, &mut list[..]) {
                (None, _) => poll.affected.push((list[0].version, response.affected)),
                (Some(error), [only]) => {
                    only.problem = problem_of(&only.it, &response.problems, error);
                    failed.append(&mut list);
                }
                (Some(_), _) => lists.extend([list.split_off(list.len() / 2), list]),
            }
        }
        Ok(failed)
    }

    /// Follows the renames among these entities. Returns those that then differ from its own.
    pub(super) async fn rename_and_filter(
        &self,
        mut entities: Vec<Entity>,
    ) -> Handled<Vec<Entity>> {
        loop {
            let renames;
            (entities, renames) = self
                .on_engine(move |Catalog { store, .. }, engine| {
                    entities.retain(|item| !item.it.is_in(store));
                    let rename = |item: &Entity| {
                        Some((item.it.outdated(store, engine)?, Arc::clone(&item.it)))
                    };
                    let renames = Vec::from_iter(entities.iter().filter_map(rename));
                    (entities, renames)
                })
                .await?;
            // One can free the name for another.
            let mut has_progress = false;
            for (outdated, to) in renames {
                let draft = move |_: &Catalog, _: &Engine| Draft::copy_name(outdated.clone(), &to);
                has_progress |= self.try_then_change(true, draft).await?.ok;
            }
            if !has_progress {
                return Ok(entities);
            }
        }
    }

    async fn try_then_change(
        &self,
        is_doubtful: bool,
        draft: impl Fn(&Catalog, &Engine) -> Draft + Clone + Send + 'static,
    ) -> Handled<Response> {
        if is_doubtful {
            let response = self.change(self.copy_header()?, true, draft.clone()).await?;
            if !response.ok {
                return Ok(response);
            }
        }
        self.change(self.copy_header()?, false, draft).await
    }

    pub(super) async fn do_job(&self, number: u64, job: Job) -> Body {
        let result = match job {
            Job::Execute(it) if !it.dry_run && revoked_by(&it.command).is_some() => {
                self.revoke_for_first(&it).await
            }
            Job::Execute(it) => {
                let lift = self.state.borrow_mut().copy.begun.begin_job(number, &it);
                self.command_for_venue(&Parsed::new(it.request(), 0), it.author, it.role, lift)
                    .await
            }
            Job::Read(read) => self.read_here(*read).await.map(Body::Response),
            Job::Try(trial) => self.try_here(trial).await.map(Body::Response),
        };
        result.unwrap_or_else(Body::from)
    }

    async fn try_here(&self, trial: config::planning::copy::Trial) -> Handled<Response> {
        let draft = move |it: &Catalog, _: &Engine| Draft::of_trial(&trial, &it.store);
        let response = self.change(self.copy_header()?, true, draft).await?;
        let effects = response.changes.iter().flat_map(|change| {
            change.effects.iter().map(|effect| format!("{} {effect}", change.key))
        });
        Ok(Response {
            warnings: effects.take(EFFECTS_MAX).collect(),
            changes: Vec::new(),
            ..response
        })
    }
}

impl<T> Item<T> {
    pub(super) fn new(version: u64, it: T) -> Self {
        Self { version, it, problem: String::new() }
    }

    fn held(&self) -> Held {
        Held { version: self.version, problem: self.problem.clone() }
    }
}

fn problem_of(entity: &Copied, problems: &[admin::Problem], error: String) -> String {
    let mut first = problems.first().cloned().unwrap_or(admin::Problem::new("", error, ""));
    bounds::shorten_problem(&mut first);
    let fix = if first.fix.is_empty() { String::new() } else { format!("; {}", first.fix) };
    format!("{}: {}{fix}", entity.key, first.problem)
}
