//! Takes a revocation to the other partitions while a shadow engine is behind.
//!
//! The copy of the catalog passes through the shadow engines of both sides. If it is late,
//! partition 1 sends the command as an urgent job. A further partition that was cut off takes it out
//! of a delivery. The copy follows.

use super::messages::{Forwarded, Job};
use super::source::Absence;
use crate::authors::author;
use crate::reply::Body;
use crate::{Core, Handled};
use admin::Response;
use admin::entity::status_of;
use admin::reference::Status;
use config::planning::copy::Copied;
use config::planning::revocation::revoked_by;
use config::planning::store::fields;
use sbe_schemas::types::AdminResult;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::Duration;

/// A copy that arrives in this time needs no job.
const COPY_TIME: Duration = Duration::from_millis(100);
/// Time for the confirmation of a copy that has overtaken the job.
const COUNT_TIME: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(2);
/// A delivery with more revocations is a comparison of whole catalogs, or an import.
const DELIVERED_MAX: usize = 32;

impl Core {
    /// In partition 1, after it has logged the revocation in this version of the catalog. Returns the
    /// partitions that have executed the job, with the orders that it has cancelled there.
    pub(super) async fn revoke_where_copy_is_late(
        &self,
        version: u64,
        command: &Forwarded,
    ) -> BTreeMap<u8, u32> {
        let deadline = self.io.after(COPY_TIME);
        let mut late = Vec::new();
        for partition in self.further_partitions() {
            let has_copy = || (self.peer(partition).version >= version).then_some(());
            if matches!(
                self.await_partition(partition, deadline, has_copy).await,
                Err(Absence::Slow)
            ) {
                late.push(partition);
            }
        }
        let job = || Job::Execute(Box::new(command.clone()));
        let results = self.run_jobs_briefly(&late, job, TIMEOUT).await;
        let mut revoked = BTreeMap::new();
        let deadline = self.io.after(COUNT_TIME);
        for (partition, json) in results {
            let Some(response) = Response::deserialize(json).ok().filter(|it| it.ok) else {
                continue;
            };
            // If the copy was first after all, its confirmation has the cancelled orders.
            let has_copy = || (self.peer(partition).version >= version).then_some(());
            if !response.changes.is_empty()
                || self.await_partition(partition, deadline, has_copy).await.is_err()
            {
                revoked.insert(partition, response.affected);
            }
        }
        revoked
    }

    /// In a further partition: that job.
    pub(super) async fn revoke_for_first(&self, job: &Forwarded) -> Handled<Body> {
        if let Some(response) = self.revoke_at_once(&job.id, &job.author, &job.command).await? {
            return Ok(Body::Response(response));
        }
        // A delivery may have closed it already, and a closed entity has no revocation.
        let key = revoked_by(&job.command).expect("the job is a revocation");
        let entry = self.read_hot_entry(key.in_catalog().into_bytes()).await?;
        let entry = entry.filter(|entry| !entry.value().is_empty());
        match entry.map(|entry| status_of(&fields(entry.value()))) {
            Some(Status::Closed) => Ok(Body::Response(Response::of(AdminResult::Done))),
            _ => Err(self.owned_by_first()),
        }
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
