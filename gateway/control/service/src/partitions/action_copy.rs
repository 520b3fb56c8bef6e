//! Executes an action of partition 1 in a further partition, once.
//!
//! The copy brings all actions in their order. The urgent poll brings the restrictions among them,
//! often earlier. So an action may be done already, and one that lifts a restriction may have been
//! overtaken by a later restriction. Only the hot engine is read.

use super::actions::SharedAction;
use super::messages::Forwarded;
use super::restrictions::{Effect, effect_of, record_action, restricted_at};
use super::urgent::is_urgent;
use crate::commands::{Lift, Sharing};
use crate::request::Parsed;
use crate::{Core, Handled, actions};
use admin::command::Command;
use admin::reference::Role;
use admin::{Key, Response};
use engine::log::admin_request::Change;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};
use std::collections::BTreeMap;

/// The actions that this process has begun, with their versions in partition 1's catalog.
#[derive(Default)]
pub(crate) struct BegunActions {
    /// The newest of each catalog key.
    by_key: BTreeMap<Vec<u8>, Begun>,
    /// The version of the newest restriction of each subject.
    by_subject: BTreeMap<Vec<u8>, u64>,
    /// The version of each entity that an urgent job has revoked, by its catalog key.
    revoked: BTreeMap<String, u64>,
    /// The version of the newest entity that the copy has delivered.
    delivered: u64,
}

#[derive(Clone, Copy)]
struct Begun {
    version: u64,
    /// The orders that it has cancelled.
    affected: u32,
}

impl BegunActions {
    pub(crate) fn has_overtaken(&self, lift: &Lift) -> bool {
        self.by_subject.get(&lift.subject).is_some_and(|version| *version > lift.version)
    }

    fn on_restriction(&mut self, subject: Vec<u8>, version: u64) {
        let newest = self.by_subject.entry(subject).or_default();
        *newest = version.max(*newest);
    }

    /// Notes a job that sets a restriction, and returns what a job lifts. Jobs are ordered by their
    /// numbers, so they have subjects of their own.
    pub(super) fn begin_job(&mut self, number: u64, job: &Forwarded) -> Option<Lift> {
        if job.dry_run {
            return None;
        }
        let instrument = match &job.command {
            Command::Phase(set) => &set.instrument,
            Command::Resume(resume) => &resume.instrument,
            _ => "",
        };
        let subject = |key: Vec<u8>| [b"job/", &key[..], instrument.as_bytes()].concat();
        match effect_of(&job.command)? {
            Effect::Lifts(key) => Some(Lift { subject: subject(key), version: number }),
            Effect::Sets(key) => {
                self.on_restriction(subject(key), number);
                None
            }
        }
    }

    pub(super) fn on_revoked(&mut self, versions: Vec<(String, u64)>) {
        self.revoked.retain(|_, version| *version > self.delivered);
        self.revoked.extend(versions);
    }

    pub(super) fn on_delivered(&mut self, versions: impl Iterator<Item = u64>) {
        self.delivered = versions.fold(self.delivered, u64::max);
    }

    /// Whether the copy may still write this entity as it was before its revocation.
    pub(crate) fn is_copy_before_revocation(&self, key: &Key) -> bool {
        self.revoked.get(&key.in_catalog()).is_some_and(|version| *version > self.delivered)
    }
}

impl Core {
    /// Whether this partition knows the names in an urgent action without its shadow engine.
    pub(super) fn can_encode(&self, command: &Command) -> bool {
        actions::encode(command, &self.view().names).is_ok()
    }

    /// Executes an action that has this version in partition 1's catalog, unless that is done.
    pub(super) async fn copy_action(
        &self,
        version: u64,
        action: &SharedAction,
    ) -> Handled<Response> {
        // Both polls may bring it at the same time. A turn never waits for the shadow engine.
        let mut _turn = None;
        if is_urgent(&action.command) && self.can_encode(&action.command) {
            _turn = Some(self.io.turn_to_restrict().await);
        }
        let key = action.key();
        let entry = self.read_hot_entry(key.clone()).await?;
        let begun = self.state.borrow().copy.begun.by_key.get(&key).copied();
        let is_replaced = begun.is_some_and(|begun| begun.version > version);
        if is_replaced || entry.is_some_and(|entry| entry.value() == action.stored()) {
            let begun = begun.filter(|begun| begun.version == version);
            let affected = begun.map_or(0, |begun| begun.affected);
            return Ok(Response { affected, ..Response::of(AdminResult::Done) });
        }

        let mut sharing = Sharing { step: Some(action.step()), lift: None };
        match effect_of(&action.command) {
            Some(Effect::Lifts(subject)) => {
                let restricted_at = restricted_at(self.read_hot_entry(subject.clone()).await?);
                let lift = Lift { subject, version };
                if self.state.borrow().copy.begun.has_overtaken(&lift) {
                    return self.copy_without_lifting(action).await;
                }
                if action.time_ns.is_some_and(|time_ns| time_ns < restricted_at) {
                    tracing::warn!(
                        "request {} of partition 1 is skipped: it would lift a block or halt that was set here later. Send it again to lift that",
                        action.id
                    );
                    return self.copy_without_lifting(action).await;
                }
                sharing.lift = Some(lift);
            }
            Some(Effect::Sets(subject)) => {
                let restricted_at = restricted_at(self.read_hot_entry(subject.clone()).await?);
                sharing.step = Some(record_action(action, &subject, restricted_at));
                self.state.borrow_mut().copy.begun.on_restriction(subject, version);
            }
            None => {}
        }

        let response = self.execute_action(action, sharing).await?;
        let begun = Begun { version, affected: response.affected };
        self.state.borrow_mut().copy.begun.by_key.insert(key, begun);
        Ok(response)
    }

    /// Stores an action whose restriction must stay. A phase takes effect when the halt ends.
    async fn copy_without_lifting(&self, action: &SharedAction) -> Handled<Response> {
        let mut steps = Vec::new();
        if let Command::Phase(set) = action.to_execute() {
            let mut step = Change::default();
            step.push(&j::PhaseUpdate {
                phase: set.phase.known().into(),
                replaces_phase: Boolean::True.into(),
                ..Message::ZERO
            });
            steps.push(step);
        }
        steps.push(action.step());
        self.log(self.copy_header()?, steps).await
    }

    /// Uses the id and the author that the action has in partition 1.
    async fn execute_action(&self, action: &SharedAction, sharing: Sharing) -> Handled<Response> {
        // What is in force for a new partition has neither.
        let is_stored = !action.id.is_empty();
        let author = if is_stored { action.author.clone() } else { self.copy_header()?.author() };
        let mut id = if is_stored { action.id.clone() } else { self.fixed.host.random_id() };
        loop {
            let command = action.to_execute();
            let author = author.clone();
            let role = Role::Administrator;
            let forwarded = Forwarded { id, dry_run: false, command, author, role };
            let parsed = Parsed::new(forwarded.request(), 0);
            let sharing = is_stored.then(|| sharing.clone());
            let response = self.command(&parsed, forwarded.author, role, sharing).await?;
            if !response.repeated && response.logged_result() != Some(AdminResult::RequestIdReused)
            {
                return Ok(response);
            }
            id = self.fixed.host.random_id();
        }
    }
}
