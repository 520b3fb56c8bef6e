//! This process as the admin service sees it.

use crate::server::monitoring::log::set_level;
use acceptors::message_log::file_in;
use config::planning::memory::Bytes;
use config::{Config, ConfigError};
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use storage::journal::JournalReaders;
use storage::log_stream::consumers::{ConsumerStatus, Consumers};
use storage::log_stream::reports::{ConsumerProblem, Reports};
use storage::log_stream::server::Followers;
use storage::membership::Shared;
use sys::Doorbell;
use sys::threads::clock::utc_now_ns;

pub(crate) struct ThisHost {
    pub(crate) config: Config,
    pub(crate) cluster: Option<Arc<Shared>>,
    pub(crate) journal: JournalReaders,
    pub(crate) consumers: Arc<Consumers>,
    pub(crate) reports: Arc<Reports>,
    /// `None`: this host has no log stream.
    pub(crate) followers: Option<Arc<Followers>>,
    /// Wakes the thread of the partition and the replica.
    pub(crate) engine_bell: Doorbell,
}

impl service::Host for ThisHost {
    fn cluster(&self) -> Option<&Shared> {
        self.cluster.as_deref()
    }

    fn has_lost_lead(&self) -> bool {
        self.cluster.as_ref().is_some_and(|shared| shared.has_lost_lead.load(Ordering::Acquire))
    }

    fn wake_replica(&self) {
        self.engine_bell.ring();
    }

    fn committed_seq(&self) -> u64 {
        self.journal.committed_seq().saturating_sub(1)
    }

    fn utc_ns(&self) -> u64 {
        utc_now_ns()
    }

    fn random_id(&self) -> String {
        admin::secrets::random_id()
    }

    fn followers(&self) -> Vec<(String, u64)> {
        let all = self.followers.iter().flat_map(|all| all.list());
        all.map(|(address, sequence)| (address.to_string(), sequence)).collect()
    }

    fn available_memory(&self) -> Bytes {
        Bytes::available()
    }

    fn read_config(&self) -> Result<Config, ConfigError> {
        self.config.read_again()
    }

    fn problems(&self) -> Vec<problems::Problem> {
        problems::current()
    }

    fn consumer_problems(&self) -> Vec<ConsumerProblem> {
        self.reports.problems()
    }

    fn unusable_addresses(&self) -> Vec<String> {
        self.config.unusable_addresses()
    }

    fn consumers(&self) -> io::Result<Vec<ConsumerStatus>> {
        self.consumers.statuses()
    }

    fn remove_consumer(&self, name: &str) -> io::Result<bool> {
        // Dismissing a standby must not end the retention for a recorder of the same name.
        if self.reports.standbys().iter().any(|standby| standby.name == name && !standby.is_up) {
            return self.reports.dismiss(name);
        }
        Ok(self.consumers.remove(name)? || self.reports.dismiss(name)?)
    }

    fn set_log_level(&self, level: &str) -> anyhow::Result<()> {
        set_level(level)
    }

    fn read_message_log(&self, take: &mut dyn FnMut(&str)) -> io::Result<()> {
        let take = |line: &str| {
            take(line);
            Ok(())
        };
        file_in(&self.config.host.data).read(take, || false)
    }
}
