//! Kafka: topics of rows as JSON, and the engine's events as SBE messages.
//!
//! Each write is a transaction with its position, so consumers with `isolation.level=read_committed` get
//! everything once. Messages of one instrument, or of one account, have the same key and stay in order.

use crate::facts::reference::published;
use crate::facts::tables::{EXECUTIONS, FILLS, LEDGER, Table};
use crate::facts::{Changes, Value, Wants};
use crate::stores::{Failure, Store};
use engine::Engine;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::config::ClientConfig;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::{Header, Message, OwnedHeaders};
use rdkafka::producer::{BaseProducer, BaseRecord, Producer};
use rdkafka::{Offset, TopicPartitionList};
use std::collections::BTreeMap;
use std::time::Duration;

/// Tables with their topics, and the column whose rows stay in order.
pub static TOPICS: [(&Table, &str, &str); 3] = [
    (&FILLS, "portcullis.trades", "instrument"),
    (&EXECUTIONS, "portcullis.orders", "order_id"),
    (&LEDGER, "portcullis.ledger", "account"),
];
const EVENTS: &str = "portcullis.events";
const SET_ASIDE: &str = "portcullis.set-aside";
const POSITION: &str = "portcullis.position";

const TIMEOUT: Duration = Duration::from_secs(10);
/// Messages behind the last position: each transaction has one of them and its end.
const TAIL: i64 = 1000;

/// See the top of this file.
pub struct Kafka {
    name: String,
    producer: BaseProducer,
    position: u64,
    /// A transaction with earlier parts is open.
    has_parts: bool,
}

/// Connects, makes missing topics, and ends transactions of an earlier process. `settings` are those of
/// librdkafka.
///
/// # Errors
/// See [`Failure`].
pub fn connect(
    brokers: &str,
    name: &str,
    settings: &BTreeMap<String, String>,
) -> Result<Box<dyn Store>, Failure> {
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", brokers);
    settings.iter().for_each(|(key, value)| {
        config.set(key, value);
    });
    make_topics(&config)?;
    let mut of_producer = config.clone();
    of_producer.set("transactional.id", format!("portcullis-records-{name}"));
    of_producer.set("linger.ms", "5").set("queue.buffering.max.messages", "1000000");
    let producer: BaseProducer = of_producer.create()?;
    producer.init_transactions(TIMEOUT)?;
    let position = last_position(&config, name)?;
    Ok(Box::new(Kafka { name: name.to_owned(), producer, position, has_parts: false }))
}

impl From<KafkaError> for Failure {
    fn from(error: KafkaError) -> Self {
        match error.rdkafka_error_code() {
            Some(RDKafkaErrorCode::MessageSizeTooLarge | RDKafkaErrorCode::InvalidMessage) => {
                Self::Refused(error.to_string())
            }
            _ => Self::Away(error.to_string()),
        }
    }
}

fn make_topics(config: &ClientConfig) -> Result<(), Failure> {
    let admin: AdminClient<DefaultClientContext> = config.create()?;
    // As many copies and, where -1 is given, partitions as the brokers make by themselves.
    let topic = |name, partitions| NewTopic::new(name, partitions, TopicReplication::Fixed(-1));
    let rows = TOPICS.iter().map(|(_, name, _)| topic(name, -1));
    let position = topic(POSITION, 1).set("cleanup.policy", "compact");
    let others = [topic(EVENTS, -1), topic(SET_ASIDE, 1)];
    let topics: Vec<NewTopic<'_>> = rows.chain(others).chain([position]).collect();
    let options = AdminOptions::new().operation_timeout(Some(TIMEOUT));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .map_err(|error| Failure::Away(error.to_string()))?;
    for made in runtime.block_on(admin.create_topics(&topics, &options))? {
        match made {
            Ok(_) | Err((_, RDKafkaErrorCode::TopicAlreadyExists)) => {}
            Err((topic, error)) => return Err(Failure::Away(format!("{topic}: {error}"))),
        }
    }
    Ok(())
}

/// What the last transaction has written.
fn last_position(config: &ClientConfig, name: &str) -> Result<u64, Failure> {
    let mut of_consumer = config.clone();
    of_consumer.set("group.id", "portcullis-records").set("enable.partition.eof", "true");
    of_consumer.set("isolation.level", "read_committed").set("enable.auto.commit", "false");
    let consumer: BaseConsumer = of_consumer.create()?;
    let mut partition = TopicPartitionList::new();
    partition.add_partition_offset(POSITION, 0, Offset::OffsetTail(TAIL))?;
    consumer.assign(&partition)?;
    let mut position = 0;
    loop {
        match consumer.poll(TIMEOUT) {
            None => return Err(Failure::Away(format!("{POSITION} cannot be read"))),
            Some(Err(KafkaError::PartitionEOF(_))) => return Ok(position),
            Some(Err(error)) => return Err(error.into()),
            Some(Ok(message)) if message.key() == Some(name.as_bytes()) => {
                let text = message.payload().and_then(|bytes| std::str::from_utf8(bytes).ok());
                position = text.and_then(|text| text.parse().ok()).unwrap_or(position);
            }
            Some(Ok(_)) => {}
        }
    }
}

impl Kafka {
    fn send(
        &self,
        topic: &str,
        key: &str,
        content: &[u8],
        headers: OwnedHeaders,
    ) -> Result<(), Failure> {
        let mut record = BaseRecord::to(topic).key(key).payload(content).headers(headers);
        loop {
            match self.producer.send(record) {
                Ok(()) => return Ok(()),
                Err((KafkaError::MessageProduction(RDKafkaErrorCode::QueueFull), again)) => {
                    record = again;
                    self.producer.poll(Duration::from_millis(10));
                }
                Err((error, _)) => return Err(error.into()),
            }
        }
    }

    fn send_changes(&self, changes: &Changes) -> Result<(), Failure> {
        for (table, rows) in changes.tables() {
            let topic = TOPICS.iter().find(|(of, ..)| std::ptr::eq(*of, table));
            let Some((_, topic, key)) = topic else { continue };
            let at = table.columns.iter().position(|column| column.name == *key);
            for row in rows {
                let key = match at.and_then(|at| row.get(at)) {
                    Some(Value::Int(number)) => number.to_string(),
                    _ => String::new(),
                };
                let content = table.object(row).to_string();
                self.send(topic, &key, content.as_bytes(), OwnedHeaders::new())?;
            }
        }
        for event in &changes.events {
            let (seq, session) = (event.head.seq.get(), event.head.session.get());
            let instrument = published(event);
            let key = instrument.map_or(format!("session {session}"), |at| at.to_string());
            let headers = header(OwnedHeaders::new(), "seq", &seq.to_string());
            let headers = header(headers, "time_ns", &event.head.time.get().to_string());
            self.send(EVENTS, &key, event.message(), headers)?;
        }
        Ok(())
    }

    /// Adds what `fill` sends to the open transaction, or to a new one. With `to` it moves the
    /// position and commits. A failure aborts.
    fn transact(
        &mut self,
        from: u64,
        to: Option<u64>,
        fill: impl FnOnce(&Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        if self.position != from {
            return Err(Failure::Away("another program writes to it".into()));
        }
        if !self.has_parts {
            self.producer.begin_transaction()?;
        }
        let done = fill(self).and_then(|()| match to {
            // Otherwise the parts would pile up in the producer's queue.
            None => self.producer.flush(TIMEOUT).map_err(Failure::from),
            Some(to) => {
                self.send(POSITION, &self.name, to.to_string().as_bytes(), OwnedHeaders::new())?;
                self.producer.commit_transaction(TIMEOUT).map_err(Failure::from)
            }
        });
        self.has_parts = done.is_ok() && to.is_none();
        match done {
            Ok(()) => self.position = to.unwrap_or(from),
            Err(_) => self.producer.abort_transaction(TIMEOUT)?,
        }
        done
    }
}

fn header<'a>(headers: OwnedHeaders, key: &'a str, value: &'a str) -> OwnedHeaders {
    headers.insert(Header { key, value: Some(value) })
}

impl Store for Kafka {
    fn wants(&self) -> Wants {
        Wants { events: true, ..Wants::default() }
    }

    fn position(&mut self) -> Result<u64, Failure> {
        Ok(self.position)
    }

    fn write_part(&mut self, part: &Changes, _: &Engine, from: u64) -> Result<bool, Failure> {
        self.transact(from, None, |kafka| kafka.send_changes(part)).map(|()| true)
    }

    fn write(&mut self, changes: &Changes, _: &Engine, from: u64, to: u64) -> Result<(), Failure> {
        self.transact(from, Some(to), |kafka| kafka.send_changes(changes))
    }

    fn set_aside(&mut self, rows: &str, why: &str, from: u64, to: u64) -> Result<(), Failure> {
        let kept = serde_json::json!({
            "after_seq": from, "to_seq": to, "reason": why, "rows": rows,
        });
        self.transact(from, Some(to), |kafka| {
            kafka.send(SET_ASIDE, "", kept.to_string().as_bytes(), OwnedHeaders::new())
        })
    }
}
