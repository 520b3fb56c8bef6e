//! Partition 1's end of the urgent poll. It reads only the hot engine.

use super::{POLL_TIME, Restriction, is_urgent, restriction_of};
use crate::partitions::actions::{PREFIX, SharedAction};
use crate::partitions::messages::{Forwarded, Job, UrgentDelivery, UrgentPoll, UrgentPosition};
use crate::partitions::source::Peer;
use crate::{Core, Handled};
use config::planning::revocation::revoked_by;
use engine::Engine;
use engine::state::admin::catalog::Entry;
use engine::state::partitions::incarnation::is_rival;
use memchr::memmem::Finder;
use serde_json::Value;
use std::collections::BTreeSet;

/// Catalog entries that the hot thread looks at in one turn.
const PAGE_ENTRIES_MAX: usize = 256;
/// Actions that it takes out in one turn.
const PAGE_ACTIONS_MAX: usize = 8;
/// The catalog keys of the entities whose status only the partition of an order checks.
const CHECKED_ELSEWHERE: [&[u8]; 3] = [b"firm/", b"account/", b"instrument/"];

/// What partition 1 knows of another's urgent poll.
#[derive(Default)]
pub(in crate::partitions) struct UrgentPeer {
    /// Counts the polls. Only the latest gets news.
    polls: u64,
    /// It has had the urgent actions up to this version of the catalog.
    version: u64,
    /// The versions of those that it has left to the copy.
    deferred: BTreeSet<u64>,
    /// Each poll gets them until their results are here. Their request ids make that safe.
    jobs: Vec<UrgentJob>,
}

struct UrgentJob {
    number: u64,
    command: Forwarded,
    is_sent: bool,
}

/// A part of the catalog's changes. Reading it allocates nothing.
struct Page {
    actions: [Option<Entry>; PAGE_ACTIONS_MAX],
    /// The version of the newest firm, account or instrument that is suspended or closed.
    inactive: Option<u64>,
    /// The version of the last entry that was looked at.
    version: u64,
    is_last: bool,
}

/// The restrictions in a part of the catalog's changes.
struct Found {
    /// The urgent ones, each with the version of its entry.
    actions: Vec<(u64, SharedAction)>,
    /// The version of the newest other one.
    in_order: Option<u64>,
    /// The part ends with this version.
    version: u64,
}

impl Page {
    fn after(version: u64, engine: &Engine) -> Self {
        let catalog = &engine.admin().catalog;
        // A restored log has fewer versions than the other partition knows.
        let version = version.min(catalog.version());
        let mut page =
            Self { actions: Default::default(), inactive: None, version, is_last: false };
        let statuses = [r#""status":"suspended""#, r#""status":"closed""#].map(Finder::new);
        let mut count = 0;
        for entry in catalog.changes_since(version).take(PAGE_ENTRIES_MAX) {
            page.version = entry.version();
            if entry.key().starts_with(PREFIX) {
                page.actions[count] = Some(entry.clone());
                count += 1;
            } else if CHECKED_ELSEWHERE.iter().any(|prefix| entry.key().starts_with(prefix))
                && statuses.iter().any(|status| status.find(entry.value()).is_some())
            {
                page.inactive = Some(entry.version());
            }
            if count == PAGE_ACTIONS_MAX {
                break;
            }
        }
        page.is_last = page.version >= catalog.version();
        page
    }
}

impl UrgentPeer {
    fn send_jobs(&mut self) -> Vec<(u64, Forwarded)> {
        self.jobs.iter_mut().for_each(|job| job.is_sent = true);
        Vec::from_iter(self.jobs.iter().map(|job| (job.number, job.command.clone())))
    }

    /// Whether the partition has applied the urgent action with this version.
    pub(in crate::partitions) fn has_applied(&self, version: u64) -> bool {
        self.version >= version && !self.deferred.contains(&version)
    }
}

impl Peer {
    /// Gives a job to the poll that delivers it soonest.
    pub(in crate::partitions) fn queue_job(&mut self, number: u64, job: Job) {
        self.results.insert(number, None);
        match job {
            Job::Execute(it) if !it.dry_run && is_urgent(&it.command) => {
                self.urgent.jobs.push(UrgentJob { number, command: *it, is_sent: false });
            }
            job => self.jobs.push((number, job)),
        }
    }

    /// Nobody waits for the job any more. Returns whether the partition has never had it.
    pub(in crate::partitions) fn withdraw_job(&mut self, number: u64) -> bool {
        let is_queued = self.jobs.extract_if(.., |(other, _)| *other == number).count() != 0;
        let urgent = self.urgent.jobs.extract_if(.., |job| job.number == number).last();
        is_queued || urgent.is_some_and(|job| !job.is_sent)
    }

    /// `None`: the job needs reference data that the partition has yet to copy.
    fn take_urgent_result(&mut self, number: u64, result: Option<Value>) {
        let Some(job) = self.urgent.jobs.extract_if(.., |job| job.number == number).last() else {
            return;
        };
        match result {
            Some(response) => _ = self.results.insert(number, Some(response)),
            None => self.jobs.push((number, Job::Execute(Box::new(job.command)))),
        }
    }
}

impl Core {
    /// `None`: this host cannot serve the sender. The poll of the copy says why.
    pub(crate) async fn on_urgent_poll(&self, poll: UrgentPoll) -> Option<UrgentDelivery> {
        let UrgentPoll { partition, sender, .. } = poll;
        let process = self.leading()?.incarnation.process;
        let is_other_process = move |engine: &Engine| is_rival(engine, partition, Some(sender.0));
        if !self.further_partitions().contains(&partition)
            || self.on_hot_engine(is_other_process).await.ok()?
        {
            return None;
        }
        let start = self.take_confirmations(poll, process);
        let number = self.peer(partition).urgent.polls;
        let is_latest = || self.peer(partition).urgent.polls == number;
        let has_jobs = || !self.peer(partition).urgent.jobs.is_empty();

        let deadline = self.io.after(POLL_TIME);
        loop {
            // Only this service changes the catalog, and it confirms each of its requests.
            let confirmed = self.state.borrow().confirmed;
            let Found { actions, in_order, version } =
                self.find_restrictions(start, has_jobs).await.ok()?;
            if !is_latest() {
                return None;
            }
            if version != start || has_jobs() || self.io.now() >= deadline {
                let jobs = self.peer(partition).urgent.send_jobs();
                let revoked = self.find_revoked(&jobs).await.ok()?;
                let position = UrgentPosition { process, version };
                return Some(UrgentDelivery { position, actions, in_order, jobs, revoked });
            }
            let has_news = || self.state.borrow().confirmed != confirmed || has_jobs();
            self.io.until(deadline, || (has_news() || !is_latest()).then_some(())).await;
        }
    }

    async fn find_revoked(&self, jobs: &[(u64, Forwarded)]) -> Handled<Vec<(String, u64)>> {
        let mut revoked = Vec::new();
        for key in jobs.iter().filter_map(|(_, job)| revoked_by(&job.command)) {
            let key = key.in_catalog();
            let entry = self.read_hot_entry(key.clone().into_bytes()).await?;
            revoked.extend(entry.map(|entry| (key, entry.version())));
        }
        Ok(revoked)
    }

    /// Returns the version after which the sender may lack actions.
    fn take_confirmations(&self, poll: UrgentPoll, process: u64) -> u64 {
        let mut peer = self.peer(poll.partition);
        peer.urgent.polls += 1;
        self.io.wake();
        // The numbers of another process mean nothing here. Its log may even have been restored.
        let Some(position) = poll.position.filter(|position| position.process == process) else {
            return poll.copied_version;
        };
        peer.urgent.version = position.version;
        // Only the copy's confirmation says whether it could apply them.
        let copied = peer.version;
        peer.urgent.deferred.retain(|version| *version > copied);
        peer.urgent.deferred.extend(poll.deferred);
        peer.add_affected(poll.affected);
        for (number, result) in poll.results {
            peer.take_urgent_result(number, result);
        }
        position.version
    }

    /// Searches the changes after `version`, until it has an urgent action.
    async fn find_restrictions(
        &self,
        version: u64,
        is_hurried: impl Fn() -> bool,
    ) -> Handled<Found> {
        let mut found = Found { actions: Vec::new(), in_order: None, version };
        loop {
            let after = found.version;
            let page = self.on_hot_engine(move |engine| Page::after(after, engine)).await?;
            found.version = page.version;
            found.in_order = found.in_order.max(page.inactive);
            for entry in page.actions.into_iter().flatten() {
                let mut action = SharedAction::parse(entry.value());
                match restriction_of(&action.command, &[]) {
                    Some(Restriction::Urgent) => {
                        let id = action.id.clone();
                        let time_ns = move |engine: &Engine| SharedAction::time_of(&id, engine);
                        action.time_ns = Some(self.on_hot_engine(time_ns).await?);
                        found.actions.push((entry.version(), action));
                    }
                    Some(Restriction::InOrder) => {
                        found.in_order = found.in_order.max(Some(entry.version()));
                    }
                    None => {}
                }
            }
            if page.is_last || !found.actions.is_empty() || is_hurried() {
                return Ok(found);
            }
        }
    }
}
