//! What the service needs from the process around it.

use acceptors::back_pressure::Health;
use acceptors::order_entry::stage_times::StageReader;
use config::planning::memory::Bytes;
use config::{Config, ConfigError};
use engine::state::partitions::incarnation::Incarnation;
use std::io;
use std::sync::Arc;
use storage::log_stream::consumers::ConsumerStatus;
use storage::log_stream::reports::ConsumerProblem;
use storage::membership::Shared;

/// Implemented by the server and by the simulators.
pub trait Host: Send + Sync {
    // These are called in a turn, and must return at once.

    /// What the replica reports and accepts; `None`: there is no cluster.
    fn cluster(&self) -> Option<&Shared>;
    /// Another host has taken over. The service never leads again.
    fn has_lost_lead(&self) -> bool;
    /// Makes the replica look at a request in [`Self::cluster`].
    fn wake_replica(&self);
    /// The last sequence that is committed.
    fn committed_seq(&self) -> u64;
    fn utc_ns(&self) -> u64;
    /// A request id that no host has used.
    fn random_id(&self) -> String;
    /// Address and position of each reader of this host's log stream.
    fn followers(&self) -> Vec<(String, u64)>;

    // These are called in jobs, and may block.

    fn available_memory(&self) -> Bytes;
    /// The configuration file as it is now.
    fn read_config(&self) -> Result<Config, ConfigError>;
    /// The process's list. It does not block.
    fn problems(&self) -> Vec<problems::Problem> {
        Vec::new()
    }
    /// What consumers have reported to this host. It does not block.
    fn consumer_problems(&self) -> Vec<ConsumerProblem> {
        Vec::new()
    }
    /// Why this host could not listen if it became the leader.
    fn unusable_addresses(&self) -> Vec<String>;
    fn consumers(&self) -> io::Result<Vec<ConsumerStatus>>;
    /// `false`: there is no such consumer.
    fn remove_consumer(&self, name: &str) -> io::Result<bool>;
    fn set_log_level(&self, level: &str) -> anyhow::Result<()>;
    /// Passes on each line of the message log, oldest first.
    fn read_message_log(&self, take: &mut dyn FnMut(&str)) -> io::Result<()>;
}

/// What only a leader has.
#[derive(Clone, Default)]
pub struct Leading {
    pub incarnation: Incarnation,
    pub health: Arc<Health>,
    pub stages: StageReader,
}
