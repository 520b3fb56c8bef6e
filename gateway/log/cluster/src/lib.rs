//! Replication: the journals of several hosts as one log, by Raft (crate `raft`).
//!
//! A batch is committed when a majority of the hosts has written it. One batch is one entry of Raft,
//! so the protocol costs the same for one order as for a thousand. Elections, terms and the
//! comparison of logs are the crate's; nothing of them is written here.
//!
//! | file | has |
//! | --- | --- |
//! | `replica/` | the log of one host: what the partition appends to and polls |
//! | `entries.rs` | batches as entries of Raft, and the recent ones in memory |
//! | `network.rs` | messages between the hosts |
//! | `old_batches.rs` | what a host needs that was away for long |
//! | `conf_change.rs` | membership changes as Raft entries |
//! | `raft_log.rs` | the `raft` crate's own log lines |
//! | `venue_log.rs` | the log that the engine sees: one journal, or a replica |
//!
//! **Commit.** The leader replicates a batch in parallel with its own write. Hosts apply it only
//! after a quorum has written it. Journals are byte-identical across hosts, so any host can
//! continue the log and a standalone server's data can seed a cluster.
//!
//! **Heartbeats.** A follower acknowledges heartbeats without waiting for its pending writes.
//! Otherwise a slow disk would look like a failed host, and the leader would step down.
//!
//! **Role changes.** A follower is a server that is still in recovery:
//! `gateway/src/server/startup/` replays the log until the host is elected, and only then opens the
//! gateways. A deposed leader re-executes its process, so gateways, feed and sessions need no
//! demotion logic. The kernel frees a dying process's memory before it closes its sockets, which
//! would delay the election, so a second process shares the address space and frees it afterwards
//! (`gateway/platform/sys/src/teardown.rs`).
//!
//! **Catch-up.** A lagging host fetches batches that the leader no longer has in memory from any
//! peer's log stream, and treats them as appends from the leader. If no peer retains them, it
//! copies a peer's data directory.
//!
//! **Membership.** A new host joins as a learner and becomes a voter when it has nearly caught up,
//! because an unresponsive voter could cost the leader its quorum. Changes are single steps. A
//! replacement removes the old member, which must be down, before the new one votes. Neither step
//! needs a host outside the current quorum, so joint consensus would add nothing.
//!
//! **History.** Raft trusts that equal index and term mean equal logs. Restored backups break that,
//! so messages also carry the chain checksum (`replica/history.rs`).
//!
//! **Fitness.** Cold threads probe the other hosts for state and clock; the replica decides
//! (`replica/fitness.rs`). A leader with a hung disk steps down without writing, and another thread
//! shuts down its clients' sockets.
//!
//! **Host identity.** A host's Raft ID is a random number stored in its data directory. A host with
//! a new disk is a new member, since its earlier votes and acknowledgements are lost. With
//! durability `process`, the same applies after power loss. To detect that, `cluster.vote` records
//! the machine's boot ID until a graceful shutdown has synced the journal.
//!
//! **Rolling upgrades.** The log stays on a rules version that all hosts support. The leader
//! appends `RulesBegin` once the last host has been upgraded (`replica/membership.rs`). A host
//! whose program lacks `Rules::OLDEST_SERVED` is refused, so a leader begins those rules at once.
//!
//! **Feed.** Because packets are deterministic, a follower can publish line B. The leader does so
//! while no follower is caught up (`gateway/log/storage/src/membership/status.rs`).
//!
//! **Security.** Hosts and log consumers authenticate with a pre-shared key, using the Noise
//! protocol (`snow` crate). Certificates are unnecessary because one operator controls all
//! endpoints.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod chunks;
mod conf_change;
pub mod entries;
pub mod network;
pub mod old_batches;
mod raft_log;
pub mod replica;
pub mod venue_log;

pub use network::{Arrived, Network};
pub use old_batches::{OldBatch, OldBatches};
pub use replica::{Replica, Settings};
