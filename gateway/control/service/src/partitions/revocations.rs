//! Takes a revocation to the other partitions while a shadow engine is behind.
//!
//! The copy of the catalog passes through the shadow engines of both sides. So partition 1 sends
//! the command as a job, and a further partition takes it out of a delivery. The copy follows.

use super::messages::{Forwarded, Job};
use crate::authors::author;
use crate::reply::Body;
use crate::{Core, Handled};
use admin::Response;
use admin::partitions::PartitionOutcome;
use config::planning::copy::Copied;
use config::planning::revocation::revoked_by;
use serde::Deserialize;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(2);
/// A delivery with more revocations is a comparison of whole catalogs, or an import.
const DELIVERED_MAX: usize = 32;

const PENDING: &str = "it has not confirmed this, and catches up by itself. Until then, \
    `operate --partition` can `kill` the session there";

impl Core {
    /// In partition 1, after it has logged the revocation.
    pub(super) async fn revoke_elsewhere(
        &self,
        mut response: Response,
        command: Forwarded,
    ) -> Body {
        let others = Vec::from_iter(self.further_partitions());
        if others.is_empty() || !response.ok {
            return Body::Response(response);
        }
        let job = || Job::Execute(Box::new(command.clone()));
        let results = self.run_jobs_briefly(&others, job, TIMEOUT).await;
        let mut outcomes = vec![PartitionOutcome::new(super::FIRST, None)];
        for partition in others {
            let theirs = results.get(&partition).and_then(|json| Response::deserialize(json).ok());
            let affected = theirs.filter(|theirs| theirs.ok).map(|theirs| theirs.affected);
            response.affected += affected.unwrap_or(0);
            outcomes
                .push(PartitionOutcome::new(partition, affected.is_none().then(|| PENDING.into())));
        }
        Body::Response(response).with_outcomes(outcomes)
    }

    /// In a further partition: that job.
    pub(super) async fn revoke_for_first(&self, job: &Forwarded) -> Handled<Body> {
        let response = self.revoke_at_once(&job.id, &job.author, &job.command).await?;
        response.map(Body::Response).ok_or_else(|| self.owned_by_first())
    }

    /// In a further partition, before it copies these entities.
    pub(super) async fn revoke_delivered(&self, entities: &[(u64, Copied)]) -> Handled<()> {
        let commands = entities.iter().filter_map(|(_, entity)| entity.status_command());
        let commands = Vec::from_iter(commands.filter(|command| revoked_by(command).is_some()));
        if commands.is_empty() || commands.len() > DELIVERED_MAX || !self.is_shadow_behind().await {
            return Ok(());
        }
        let author = author("partition-1", self.fixed.name());
        for command in commands {
            self.revoke_at_once(&self.fixed.host.random_id(), &author, &command).await?;
        }
        Ok(())
    }
}
