//! The topics: their names, their creation, and reading them back.

use crate::failure::Failure;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::config::ClientConfig;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::BorrowedMessage;
use rdkafka::{Offset, TopicPartitionList};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

pub(super) const TRADES: &str = "portcullis.trades";
pub(super) const ORDERS: &str = "portcullis.orders";
pub(super) const MOVEMENTS: &str = "portcullis.ledger";
pub(super) const EVENTS: &str = "portcullis.events";
pub(super) const NOTICES: &str = "portcullis.set-aside";
pub(super) const POSITION: &str = "portcullis.position";
/// A longer wait for a transaction is logged.
const SILENT_WAIT: Duration = Duration::from_secs(2);

/// The beginning of the names of a store's topics.
pub(super) struct Namespace {
    prefix: String,
}

impl Namespace {
    pub(super) fn new(name: Option<&str>) -> Self {
        Self { prefix: name.map_or("portcullis.".into(), |name| format!("portcullis.{name}.")) }
    }

    /// The name of a topic in this namespace.
    pub(super) fn name(&self, topic: &str) -> String {
        topic.replacen("portcullis.", &self.prefix, 1)
    }
}

/// The topics of the brokers.
pub(super) struct Topics {
    config: ClientConfig,
    timeout: Duration,
    committed: BaseConsumer,
    /// Sees the offsets of open transactions.
    uncommitted: BaseConsumer,
}

impl Topics {
    pub(super) fn new(config: &ClientConfig, timeout: Duration) -> Result<Self, Failure> {
        let consumer = |isolation: &str| {
            let mut config = config.clone();
            // The library needs a group for `assign`. It is never joined.
            config.set("group.id", "portcullis-records").set("enable.auto.commit", "false");
            config.set("enable.partition.eof", "true").set("auto.offset.reset", "earliest");
            config.set("fetch.wait.max.ms", "10").set("isolation.level", isolation).create()
        };
        Ok(Self {
            config: config.clone(),
            timeout,
            committed: consumer("read_committed")?,
            uncommitted: consumer("read_uncommitted")?,
        })
    }

    /// The names of all topics that the recorder may see.
    pub(super) fn existing(&self) -> Result<BTreeSet<String>, Failure> {
        let metadata = self.committed.fetch_metadata(None, self.timeout)?;
        Ok(metadata.topics().iter().map(|topic| topic.name().to_owned()).collect())
    }

    /// Creates those that are missing. Only that needs the right to create.
    pub(super) fn create(&self, namespace: &Namespace, topics: &[&str]) -> Result<(), Failure> {
        let existing = self.existing()?;
        let all = topics.iter().map(|topic| (namespace.name(topic), *topic));
        let missing: Vec<_> = all.filter(|(name, _)| !existing.contains(name)).collect();
        if missing.is_empty() {
            return Ok(());
        }
        // With -1, as many copies and partitions as the brokers' default.
        let copies = || TopicReplication::Fixed(-1);
        let new = missing.iter().map(|(name, topic)| match *topic {
            POSITION => NewTopic::new(name, 1, copies())
                .set("cleanup.policy", "compact")
                .set("compression.type", "uncompressed"),
            NOTICES => NewTopic::new(name, 1, copies()),
            _ => NewTopic::new(name, -1, copies()),
        });
        let admin: AdminClient<DefaultClientContext> = self.config.create()?;
        let timeout = Some(self.timeout);
        let options = AdminOptions::new().request_timeout(timeout).operation_timeout(timeout);
        let runtime = tokio::runtime::Builder::new_current_thread().build()?;
        for made in runtime.block_on(admin.create_topics(&new.collect::<Vec<_>>(), &options))? {
            match made {
                Ok(_) | Err((_, RDKafkaErrorCode::TopicAlreadyExists)) => {}
                Err((topic, error)) => {
                    return Err(Failure::Away(format!(
                        "{topic} is not visible, and cannot be created: {error}\n  fix: create it, \
                         and grant Describe and Write"
                    )));
                }
            }
        }
        Ok(())
    }

    fn partitions(&self, name: &str) -> Result<Vec<i32>, Failure> {
        // The brokers learn of a new topic a moment later.
        let begun = Instant::now();
        loop {
            let metadata = self.committed.fetch_metadata(Some(name), self.timeout)?;
            let all = metadata.topics().iter().flat_map(|topic| topic.partitions());
            let partitions: Vec<i32> = all.map(|partition| partition.id()).collect();
            if !partitions.is_empty() {
                return Ok(partitions);
            }
            wait(begun + self.timeout, || format!("{name} has no partitions"))?;
        }
    }

    /// Whether the broker has deleted the oldest messages of a topic.
    pub(super) fn has_expired(&self, name: &str) -> Result<bool, Failure> {
        for partition in self.partitions(name)? {
            if self.uncommitted.fetch_watermarks(name, partition, self.timeout)?.0 > 0 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Waits for the transactions that are open now. They hide all later messages, also committed
    /// ones.
    pub(super) fn await_transactions(&self, name: &str, timeout: Duration) -> Result<(), Failure> {
        let begun = Instant::now();
        let mut has_warned = false;
        for partition in self.partitions(name)? {
            let (_, high) = self.uncommitted.fetch_watermarks(name, partition, self.timeout)?;
            while self.committed.fetch_watermarks(name, partition, self.timeout)?.1 < high {
                if !has_warned && begun.elapsed() > SILENT_WAIT {
                    has_warned = true;
                    let seconds = timeout.as_secs();
                    tracing::warn!("{name}: waiting up to {seconds} s for an open transaction");
                }
                wait(begun + timeout, || {
                    format!("{name} has an open transaction of another producer")
                })?;
            }
        }
        Ok(())
    }

    /// Reads the committed messages among the last `count` offsets of each partition. Returns
    /// whether that was the whole topic.
    pub(super) fn read_last(
        &self,
        name: &str,
        count: i64,
        mut on_message: impl FnMut(&BorrowedMessage<'_>),
    ) -> Result<bool, Failure> {
        let mut is_whole = true;
        for partition in self.partitions(name)? {
            let (low, high) = self.committed.fetch_watermarks(name, partition, self.timeout)?;
            is_whole &= high - low <= count;
            if high > low {
                self.read(name, partition, low.max(high - count), &mut on_message)?;
            }
        }
        Ok(is_whole)
    }

    fn read(
        &self,
        name: &str,
        partition: i32,
        from: i64,
        mut on_message: impl FnMut(&BorrowedMessage<'_>),
    ) -> Result<(), Failure> {
        let mut assignment = TopicPartitionList::new();
        assignment.add_partition_offset(name, partition, Offset::Offset(from))?;
        self.committed.assign(&assignment)?;
        loop {
            match self.committed.poll(self.timeout) {
                Some(Ok(message)) => on_message(&message),
                Some(Err(KafkaError::PartitionEOF(_))) => return Ok(self.committed.unassign()?),
                Some(Err(KafkaError::MessageConsumption(
                    RDKafkaErrorCode::GroupAuthorizationFailed,
                ))) => {}
                Some(Err(error)) => return Err(Failure::Away(format!("{name}: {error}"))),
                None => return Err(Failure::Away(format!("{name} cannot be read"))),
            }
        }
    }
}

/// Pauses before the next look, or fails after the deadline.
fn wait(deadline: Instant, problem: impl Fn() -> String) -> Result<(), Failure> {
    std::thread::sleep(Duration::from_millis(50));
    if Instant::now() > deadline { Err(Failure::Away(problem())) } else { Ok(()) }
}
