//! Partition 1's part when a copy begins: it finds out whether either side was restored.
//!
//! It adopts the entities that it has lost before it delivers any, so they keep their numbers. A log
//! that was set back halts its partition, and an empty one replaces none unasked.
//! Next: `source.rs`, and `engine/src/rules/partitions/epochs.rs` for the funds.

use super::backlog::digests;
use super::copier::{Entity, Item};
use super::messages::{Poll, Polled, Standing};
use crate::{Catalog, Core, Handled};
use config::planning::copy::Copied;
use engine::Engine;
use engine::log::admin_request::Change;
use engine::state::partitions::incarnation::{epoch_of, has_ever_linked, last_linked};
use engine::state::partitions::reconciliation::unreconciled_peers;
use engine::state::recovery::{Causes, causes_of};
use std::collections::BTreeSet;
use std::sync::Arc;

/// What partition 1 has taken from the others since this process began.
#[derive(Default)]
pub(crate) struct Adoption {
    /// The keys of the entities, for the operator.
    pub(crate) adopted: Vec<String>,
    /// The keys of those that another partition had in another state while this one was halted.
    pub(crate) reverted: BTreeSet<String>,
    /// Those that its state prevents so far.
    held: Vec<Entity>,
    /// The version of the catalog at their last attempt.
    tried_at: u64,
}

/// What the log of partition 1 says about a peer.
struct Knowledge {
    epoch: u32,
    has_linked: bool,
    is_awaited: bool,
    is_set_back: bool,
}

impl Core {
    /// `Some`: the copy cannot begin yet, and this is the response.
    pub(super) async fn check_standing(&self, poll: &Poll) -> Handled<Option<Polled>> {
        let (Some(standing), Some(own)) = (poll.standing, self.leading()) else { return Ok(None) };
        let own = own.incarnation;
        let partition = poll.partition;
        let sender = poll.sender;
        let known = self.on_engine(move |_, engine| Knowledge {
            epoch: epoch_of(engine),
            has_linked: has_ever_linked(engine, partition),
            is_awaited: unreconciled_peers(engine).any(|peer| peer == partition),
            is_set_back: last_linked(engine, partition)
                .zip(sender)
                .is_some_and(|(last, sender)| !sender.0.continues(last)),
        });
        let known = known.await?;
        if poll.is_new && known.has_linked && !(known.is_awaited && standing.is_halted) {
            return Ok(Some(Polled::Refused(format!(
                "partition {partition} has traded before, and this data directory is empty\n  \
                 fix: restore its directory. To give up its orders, positions and trades, raise \
                 venue.link_epoch, and then start it with --halted"
            ))));
        }
        self.peer(partition).is_set_back = known.is_set_back;

        let is_restored = standing.first.is_some_and(|first| !own.continues(first.0))
            && known.epoch <= standing.epoch;
        if is_restored {
            self.halt_once(&format!("partition {partition} knows a later log of partition 1"))
                .await?;
        }
        if !poll.is_new && standing.offered_to != Some(own.process) {
            let own_digests = self.io.on_catalog(|catalog| digests(&catalog.store)).await;
            if own_digests != poll.digests {
                return Ok(Some(Polled::Compare(own.process, own_digests)));
            }
        }
        // Its catalog may have lost changes, which a delivery would undo in a partition that trades.
        Ok(is_restored.then(|| Polled::Rejected(raise_epoch(standing))))
    }

    /// Halts this partition, whose log was set back. The operator may reopen it.
    pub(super) async fn halt_once(&self, evidence: &str) -> Handled<()> {
        if self.state.borrow().has_halted_for_restore {
            return Ok(());
        }
        tracing::error!(
            "trading is halted, because {evidence}. After a restore, raise venue.link_epoch"
        );
        let mut step = Change::default();
        step.push(&Causes::OPERATOR.begin());
        self.submit(None, vec![step]).await?;
        self.state.borrow_mut().has_halted_for_restore = true;
        Ok(())
    }

    /// Takes what this partition lacks of these entities: whole ones, and later names.
    pub(super) async fn adopt(&self, offer: Vec<Copied>) -> Handled<()> {
        let offered = offer.into_iter().map(|entity| Item::new(0, Arc::new(entity)));
        let mut entities = Vec::from_iter(offered);
        let select = move |Catalog { store, .. }: &mut Catalog, engine: &Engine| {
            let mut reverted = Vec::new();
            if causes_of(engine).has(Causes::OPERATOR) {
                let different = entities.iter().filter(|entity| entity.it.differs_in(store));
                reverted.extend(different.map(|entity| entity.it.key.to_string()));
            }
            entities.retain(|Item { it, .. }| {
                it.is_missing_in(store)
                    || it.outdated(store, engine).is_some() && !it.has_former_name(store)
            });
            (entities, reverted)
        };
        let (entities, reverted) = self.on_engine(select).await?;
        self.state.borrow_mut().adoption.reverted.extend(reverted);
        let entities = self.rename_and_filter(entities).await?;
        self.adopt_missing(entities).await
    }

    /// Tries the held entities again if the operator has changed anything.
    pub(super) async fn continue_adoption(&self) -> Handled<()> {
        let version = self.view().version;
        let held = {
            let adoption = &mut self.state.borrow_mut().adoption;
            if adoption.held.is_empty() || adoption.tried_at == version {
                return Ok(());
            }
            std::mem::take(&mut adoption.held)
        };
        self.adopt_missing(held).await
    }

    async fn adopt_missing(&self, mut entities: Vec<Entity>) -> Handled<()> {
        let missing = self.on_engine(move |catalog, _| {
            entities.retain(|entity| entity.it.is_missing_in(&catalog.store));
            entities
        });
        let missing = missing.await?;
        if missing.is_empty() {
            return Ok(());
        }
        let mut keys = Vec::from_iter(missing.iter().map(|entity| entity.it.key.to_string()));
        let failed = self.copy_entities(missing, None, &mut Poll::default()).await?;
        keys.retain(|key| failed.iter().all(|entity| entity.it.key.to_string() != *key));
        if let Some(first) = keys.first() {
            tracing::warn!(
                "{} entities that this log had lost are adopted, such as {first}",
                keys.len()
            );
        }
        if let Some(first) = failed.first() {
            tracing::warn!(
                "an entity of another partition cannot be adopted yet. {}",
                first.problem
            );
        }
        let tried_at = self.view().version;
        let adoption = &mut self.state.borrow_mut().adoption;
        adoption.adopted.extend(keys);
        adoption.held.extend(failed);
        adoption.tried_at = tried_at;
        Ok(())
    }

    /// For `drift`.
    pub(crate) fn adoption_problems(&self) -> Vec<String> {
        let held = &self.state.borrow().adoption.held;
        held.iter().map(|entity| format!("partition 1 cannot adopt {}", entity.problem)).collect()
    }
}

fn raise_epoch(standing: Standing) -> String {
    let next = standing.epoch + 1;
    format!(
        "its log was set back or replaced; run `portcullis operate set venue link_epoch={next}` there"
    )
}
