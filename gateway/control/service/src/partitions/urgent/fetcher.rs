//! A further partition's end of the urgent poll. Nothing here waits for the shadow engine.

use super::POLL_TIME;
use crate::Core;
use crate::io::NEVER;
use crate::partitions::action_copy::BegunActions;
use crate::partitions::messages::{
    Forwarded, Job, Sender, UrgentDelivery, UrgentPoll, UrgentPosition,
};
use crate::request::Message;
use config::planning::revocation::revoked_by;
use serde::Deserialize;
use serde_json::Value;
use std::time::Duration;

/// For the connection and the response, beside the poll's wait.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Pause after a failed poll.
const PAUSE: Duration = Duration::from_millis(25);

/// How far a further partition has the urgent actions.
#[derive(Default)]
pub(crate) struct UrgentProgress {
    position: Option<UrgentPosition>,
    /// The versions of the restrictions that it has left to the copy.
    deferred: Vec<u64>,
}

impl UrgentProgress {
    /// The version of partition 1's catalog up to which it has applied all restrictions.
    pub(crate) fn complete_version(&self, copied_version: u64) -> u64 {
        if self.deferred.iter().any(|version| *version > copied_version) {
            return copied_version;
        }
        self.position.map_or(0, |position| position.version).max(copied_version)
    }
}

impl Core {
    /// Runs for as long as this host leads a further partition.
    pub(crate) async fn fetch_urgent(&self) {
        let config = &self.fixed.config;
        if !config.is_further_partition() {
            return;
        }
        let Some(log_stream) = &config.log_stream else { return };
        let hosts = &log_stream.first_partition;
        // The link stays down until the first copy is complete, so nothing is urgent before that.
        let is_ready = || self.leading().filter(|_| self.state.borrow().copy.is_complete);
        let Some(leading) = self.io.until(NEVER, is_ready).await else { return };
        let mut poll = UrgentPoll::new(config.venue.partition as u8, Sender(leading.incarnation));
        for host in hosts.iter().cycle().take_while(|_| self.leads()) {
            let pause = loop {
                match self.poll_urgent(host, &mut poll).await {
                    Ok(delivery) => self.take_urgent(delivery, &mut poll).await,
                    Err(pause) => break pause,
                }
            };
            self.io.pause(pause).await;
        }
    }

    /// The error is the pause before the next host is asked.
    async fn poll_urgent(
        &self,
        host: &str,
        poll: &mut UrgentPoll,
    ) -> Result<UrgentDelivery, Duration> {
        {
            let copy = &mut self.state.borrow_mut().copy;
            copy.urgent.deferred.retain(|version| *version > copy.version);
            poll.copied_version = copy.version;
            poll.position = copy.urgent.position;
            poll.deferred.clone_from(&copy.urgent.deferred);
        }
        let message = Message::Urgent(poll.clone());
        let reply = self.io.ask_peer::<Value>(host, message, POLL_TIME + RESPONSE_TIMEOUT).await;
        match reply.map(Option::<UrgentDelivery>::deserialize) {
            Some(Ok(Some(delivery))) if self.leads() => Ok(delivery),
            _ => Err(PAUSE),
        }
    }

    /// Applies a delivery, and puts the results into the next poll.
    async fn take_urgent(&self, delivery: UrgentDelivery, poll: &mut UrgentPoll) {
        let UrgentDelivery { position, actions, in_order, jobs, revoked } = delivery;
        poll.affected.clear();
        poll.results.clear();
        if poll.position.is_some_and(|last| last.process != position.process) {
            let copy = &mut self.state.borrow_mut().copy;
            copy.urgent = UrgentProgress::default();
            copy.begun = BegunActions::default();
        }
        self.state.borrow_mut().copy.begun.on_revoked(revoked);

        let mut deferred = Vec::new();
        for (version, action) in actions {
            let mut response = None;
            if self.can_encode(&action.command) {
                response = self.copy_action(version, &action).await.ok();
            }
            match response.filter(|response| response.ok) {
                Some(response) => poll.affected.push((version, response.affected)),
                None => deferred.push(version),
            }
        }
        deferred.extend(in_order);
        {
            let progress = &mut self.state.borrow_mut().copy.urgent;
            progress.position = Some(position);
            progress.deferred.extend(deferred);
        }

        for (number, command) in jobs {
            poll.results.push((number, self.do_urgent_job(number, command).await));
        }
    }

    /// `None`: the command names something that this partition has yet to copy.
    async fn do_urgent_job(&self, number: u64, job: Forwarded) -> Option<Value> {
        if revoked_by(&job.command).is_none() && !self.can_encode(&job.command) {
            return None;
        }
        Some(self.do_job(number, Job::Execute(Box::new(job))).await.into_json())
    }
}
