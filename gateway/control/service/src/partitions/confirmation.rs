//! Waits until the other partitions have what a command has stored in partition 1, and says which
//! of them lack it.

use super::FIRST;
use super::actions::SharedAction;
use super::messages::Forwarded;
use super::source::{Absence, PARTITION_TIMEOUT};
use super::urgent::{Restriction, restriction_of, restriction_of_changes};
use crate::reply::Body;
use crate::{Core, Handled};
use admin::partitions::PartitionOutcome;
use admin::{Kind, Response};
use config::planning::revocation::revoked_by;
use engine::Engine;
use engine::state::partitions::has_definitions;
use std::collections::BTreeMap;
use std::time::Duration;

/// A link whose greetings have preceded a restriction is up within this time.
const GREETING_TIME: Duration = Duration::from_millis(20);
/// Interval at which a listing checks whether its orders are routed.
const ROUTING_INTERVAL: Duration = Duration::from_millis(1);

/// What the other partitions must get. The default is the changes of the response.
#[derive(Default)]
pub(crate) struct Awaited {
    /// The key of its only entry in the catalog.
    key: Option<Vec<u8>>,
    restriction: Option<Restriction>,
    /// The command, if a partition can execute it before it has the copy.
    revocation: Option<Forwarded>,
}

impl Awaited {
    /// For the changes of a reload.
    pub(crate) fn of_changes(body: &mut Body) -> Self {
        let restriction = body.response_mut().and_then(|it| restriction_of_changes(&it.changes));
        Self { restriction, ..Self::default() }
    }

    /// For a command with this response, which may have stored an action.
    pub(super) fn of(
        command: Forwarded,
        response: &Response,
        action: Option<&SharedAction>,
    ) -> Self {
        let restriction = restriction_of(&command.command, &response.changes);
        match revoked_by(&command.command) {
            Some(entity) => {
                let key = Some(entity.in_catalog().into_bytes());
                Self { key, restriction, revocation: Some(command) }
            }
            None => Self { key: action.map(SharedAction::key), restriction, revocation: None },
        }
    }
}

/// Where a command is in partition 1's catalog.
struct Stored {
    /// The copy has it once it has this version.
    version: u64,
    /// The versions of its entries. Without any, all count.
    entries: Vec<u64>,
    sessions: usize,
    instruments: usize,
}

impl Stored {
    fn new(entries: Vec<u64>, engine: &Engine) -> Self {
        Self {
            version: engine.admin().catalog.version(),
            entries,
            sessions: engine.sessions().len(),
            instruments: engine.instruments().len(),
        }
    }
}

/// Why a partition lacks a command.
enum Lack {
    Absent(Absence),
    /// Its state prevents the change, for this reason.
    Held(String),
    /// Partition 1's shadow engine is behind.
    FirstIsBusy,
}

impl Lack {
    fn describe(&self) -> String {
        match self {
            Self::Absent(absence) => format!("it {}, and catches up by itself", absence.describe()),
            Self::Held(problem) => format!("it keeps trying. {problem}"),
            Self::FirstIsBusy => "partition 1 is busy, and passes it on later".into(),
        }
    }
}

impl Core {
    /// Completes the response to a command that partition 1 has logged.
    pub(crate) async fn with_copies(
        &self,
        mut body: Body,
        awaited: Awaited,
        is_dry_run: bool,
    ) -> Body {
        let others = self.further_partitions();
        let Some(response) =
            body.response_mut().filter(|it| it.ok && !is_dry_run && !others.is_empty())
        else {
            return body;
        };
        let stored = self.find_stored(&awaited, response).await.ok();
        let deadline = self.io.deadline(PARTITION_TIMEOUT);
        let mut revoked = BTreeMap::new();
        if let Some((stored, command)) = stored.as_ref().zip(awaited.revocation.as_ref()) {
            revoked = self.revoke_where_copy_is_late(stored.version, command).await;
        }

        let mut outcomes = vec![PartitionOutcome::new(FIRST, None)];
        let mut unconfirmed = Vec::new();
        for partition in others {
            let affected = match (revoked.get(&partition), &stored) {
                (Some(affected), _) => Ok(*affected),
                (None, Some(stored)) => {
                    self.await_copy(partition, stored, &awaited, response, deadline).await
                }
                (None, None) if self.is_linked(partition).await => Err(Lack::FirstIsBusy),
                (None, None) => Err(Lack::Absent(Absence::Down)),
            };
            response.affected += affected.as_ref().unwrap_or(&0);
            if !matches!(affected, Ok(_) | Err(Lack::Absent(Absence::Down))) {
                unconfirmed.push(partition.to_string());
            }
            outcomes.push(PartitionOutcome::new(partition, affected.err().map(|it| it.describe())));
        }
        if awaited.restriction.is_some() && !unconfirmed.is_empty() {
            mark_unconfirmed(response, &unconfirmed.join(", "));
        }
        body.with_outcomes(outcomes)
    }

    async fn find_stored(&self, awaited: &Awaited, response: &Response) -> Handled<Stored> {
        if let Some(key) = &awaited.key {
            let entry = self.read_hot_entry(key.clone()).await?;
            let stored = self.on_hot_engine(|engine| Stored::new(Vec::new(), engine)).await?;
            return Ok(Stored { entries: Vec::from_iter(entry.map(|it| it.version())), ..stored });
        }
        let keys = Vec::from_iter(response.changes.iter().map(|change| change.key.in_catalog()));
        self.on_engine(move |_, engine| {
            let catalog = &engine.admin().catalog;
            let entries =
                keys.iter().filter_map(|key| Some(catalog.get(key.as_bytes())?.version()));
            Stored::new(entries.collect(), engine)
        })
        .await
    }

    /// Returns the orders that the command has cancelled in a partition.
    async fn await_copy(
        &self,
        partition: u8,
        stored: &Stored,
        awaited: &Awaited,
        response: &Response,
        deadline: u64,
    ) -> Result<u32, Lack> {
        let is_urgent_action =
            awaited.restriction == Some(Restriction::Urgent) && awaited.revocation.is_none();
        let has_applied = || {
            let is_applied = |version: &u64| self.peer(partition).urgent.has_applied(*version);
            is_urgent_action && stored.entries.first().is_some_and(is_applied)
        };
        let has_it =
            || (has_applied() || self.peer(partition).version >= stored.version).then_some(());
        let mut waited = self.await_partition(partition, deadline, has_it).await;
        if awaited.restriction.is_some() && matches!(waited, Err(Absence::Down)) {
            self.io.pause(GREETING_TIME).await;
            waited = self.await_partition(partition, deadline, has_it).await;
        }
        waited.map_err(Lack::Absent)?;
        if let Some(problem) = self.peer(partition).problem_of(&stored.entries) {
            return Err(Lack::Held(problem));
        }
        if may_define(awaited, response) {
            self.await_routing(partition, stored, deadline).await;
        }
        Ok(self.peer(partition).claim_affected(&stored.entries, response.sequence))
    }

    /// Partition 1 routes the orders of a new session or instrument only once the link has said
    /// that the other partition has it.
    async fn await_routing(&self, partition: u8, stored: &Stored, deadline: u64) {
        let Stored { sessions, instruments, .. } = *stored;
        let is_missing = move |engine: &Engine| {
            has_definitions(engine, partition, sessions, instruments) == Some(false)
        };
        // The definitions of an earlier command may be held.
        while self.io.now() < deadline
            && self.peer(partition).problem_of(&[]).is_none()
            && self.on_hot_engine(is_missing).await.unwrap_or(false)
        {
            self.io.pause(ROUTING_INTERVAL).await;
        }
    }
}

/// Whether a command may have added a session or an instrument. An import lists no changes.
fn may_define(awaited: &Awaited, response: &Response) -> bool {
    let is_routed = |kind| matches!(kind, Kind::Session | Kind::Instrument);
    let is_listed = response.changes_omitted == 0 && !response.changes.is_empty();
    awaited.key.is_none()
        && (!is_listed || response.changes.iter().any(|it| is_routed(it.key.kind)))
}

/// A restriction is not `done` while a partition that takes orders may lack it.
fn mark_unconfirmed(response: &mut Response, partitions: &str) {
    let Response { ok, outcome, result, .. } = Response::unknown("");
    response.ok = ok;
    response.outcome = outcome;
    response.result = result;
    response.error = Some(format!(
        "it is in force in partition 1, but partition {partitions} has not confirmed it and may \
         still take orders. Send it again with the same request id to wait for that"
    ));
}
