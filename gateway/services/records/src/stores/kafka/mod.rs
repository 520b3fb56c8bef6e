//! Kafka: topics of rows as JSON, and the engine's events as SBE messages.
//!
//! Each write is a transaction with its position, so consumers with
//! `isolation.level=read_committed` get everything once. Messages of one instrument, or of one
//! account, have the same key and stay in order. The transactional id fences a second recorder.
//! Nothing is set aside: a rejected write is retried.
//!
//! All partitions of a venue write to the same topics, and only the position has a topic for each.
//! A partition for which release 0.2.0 has created topics continues in those.

mod topics;

use crate::config::{StoreTable, secret};
use crate::facts::names::Named;
use crate::facts::reference::published;
use crate::facts::table::{Column, FromRow, Kind, Merge, Record, Table};
use crate::facts::tables::{EXECUTIONS, FILLS, LEDGER};
use crate::facts::{Value, Wants};
use crate::position::Position;
use crate::stores::lost::{LOST_FILLS, Lost, LostFill};
use crate::stores::{Connect, End, Failure, Jump, Part, Store};
use engine::Engine;
use problems::ProblemKind;
use rdkafka::config::ClientConfig;
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::{Header, Message, OwnedHeaders};
use rdkafka::producer::{BaseProducer, BaseRecord, Producer};
use serde_json::json;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use topics::{EVENTS, MOVEMENTS, NOTICES, Namespace, ORDERS, POSITION, TRADES, Topics};

/// Tables with their topics, and the column whose rows stay in order.
pub static TOPICS: [(&Table, &str, &str); 3] = [
    (&FILLS, TRADES, "instrument"),
    (&EXECUTIONS, ORDERS, "order_id"),
    (&LEDGER, MOVEMENTS, "account"),
];
static TABLES: [&Table; 3] = [&FILLS, &EXECUTIONS, &LEDGER];
static TIMELINE: Column = Column { name: "timeline", kind: Kind::Number, merge: Merge::First };

/// A search from the end of a topic begins with so many offsets, and widens by this factor.
const TAIL: i64 = 64;
/// The default after which the brokers abort a transaction, and the interval of their check.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(60 + 10);
/// Allowed for between the clocks of the venue and of the recorder.
const CLOCK_ERROR_MS: u64 = 600_000;
/// Lost fills in one notice.
const NOTICE_ROWS: usize = 1000;

/// See the top of this file.
pub struct Kafka {
    topics: Topics,
    /// The namespace of the position and of the transactional id.
    namespace: Namespace,
    /// The namespaces that get rows, events and notices. The first has all of this partition's.
    destinations: Vec<Namespace>,
    config: ClientConfig,
    name: String,
    partition: u32,
    timeout: Duration,
    /// Created for the first write, because that fences the current writer.
    producer: Option<BaseProducer>,
    position: Option<Position>,
    /// A transaction with earlier parts is open.
    has_parts: bool,
}

pub(super) fn connector(store: StoreTable) -> Connect {
    Box::new(move |partition| {
        let mut config = ClientConfig::new();
        config.set("bootstrap.servers", store.kafka.as_deref().unwrap_or_default());
        config.set("allow.auto.create.topics", "false");
        for (key, value) in &store.kafka_settings {
            config.set(key, secret(value)?);
        }
        let timeout = store.timeout();
        let topics = Topics::new(&config, timeout)?;
        let namespace = Namespace::new(store.namespace.as_deref());
        let destinations = destinations(&store, &topics)?;
        topics.create(&namespace, &[POSITION])?;
        for destination in &destinations {
            topics.create(destination, &[TRADES, ORDERS, MOVEMENTS, EVENTS, NOTICES])?;
        }
        let name = store.name.clone();
        let (producer, position, has_parts) = Default::default();
        Ok(Box::new(Kafka {
            topics,
            namespace,
            destinations,
            config,
            name,
            partition,
            timeout,
            producer,
            position,
            has_parts,
        }))
    })
}

/// Readers of a partition's own topics may read the venue's too, so both get its rows only on
/// request.
fn destinations(store: &StoreTable, topics: &Topics) -> Result<Vec<Namespace>, Failure> {
    let own = Namespace::new(store.namespace.as_deref());
    let Some(further) = &store.further else { return Ok(vec![own]) };
    let of_venue = Namespace::new(further.venue_namespace.as_deref());
    let own_trades = own.name(TRADES);
    if !topics.existing()?.contains(&own_trades) {
        return Ok(vec![of_venue]);
    }
    if store.shared_topics {
        return Ok(vec![own, of_venue]);
    }
    ProblemKind::SetupIsLimited.raise(format!("{}: topics", store.name), format!("{}: it continues {own_trades}, so {} lacks this partition\n  fix: set shared_topics = true",
        store.name,
        of_venue.name(TRADES)));
    Ok(vec![own])
}

/// The JSON Schema of each topic of rows.
pub fn schemas() -> BTreeMap<&'static str, serde_json::Value> {
    let schema = |table: &'static Table| {
        let mut schema = table.schema();
        for (name, kind) in
            Named::new(table).further_columns().chain([&TIMELINE]).map(Column::schema)
        {
            schema["properties"][name] = kind;
        }
        schema
    };
    TOPICS.iter().map(|(table, topic, _)| (*topic, schema(table))).collect()
}

impl From<KafkaError> for Failure {
    fn from(error: KafkaError) -> Self {
        // The library's text has the value, which may be a password.
        if let KafkaError::ClientConfig(_, problem, key, value) = &error {
            let problem = problem.replace(&format!("\"{value}\""), "…");
            return Self::Away(format!("kafka_settings: {key}: {problem}"));
        }
        match error.rdkafka_error_code() {
            Some(RDKafkaErrorCode::Fenced | RDKafkaErrorCode::ProducerFenced) => Self::Conflict,
            _ => Self::Away(error.to_string()),
        }
    }
}

impl Kafka {
    fn position_key(&self) -> String {
        format!("partition {}", self.partition)
    }

    /// The last committed position. Earlier versions wrote a number under the store's name.
    fn read_position(&self) -> Result<Position, Failure> {
        let key = self.position_key();
        let topic = self.namespace.name(POSITION);
        let mut count = TAIL;
        // Before the claim, an open transaction may be that of a killed recorder, which only the
        // claim aborts. The position is read again after it.
        if self.producer.is_some() {
            self.topics.await_transactions(&topic, self.timeout)?;
        }
        loop {
            let mut last = BTreeMap::<String, (Option<i64>, Vec<u8>)>::new();
            let is_whole = self.topics.read_last(&topic, count, |message| {
                let key = String::from_utf8_lossy(message.key().unwrap_or_default()).into_owned();
                let time = message.timestamp().to_millis();
                let known = last.entry(key).or_default();
                // A key moves to another partition when the topic gets more of them.
                if time >= known.0 {
                    *known = (time, message.payload().unwrap_or_default().into());
                }
            })?;
            if let Some((_, json)) = last.get(&key) {
                return Ok(serde_json::from_slice(json)?);
            }
            if is_whole {
                return self.earlier_position(last);
            }
            count = count.saturating_mul(TAIL);
        }
    }

    fn earlier_position(
        &self,
        last: BTreeMap<String, (Option<i64>, Vec<u8>)>,
    ) -> Result<Position, Failure> {
        let number = |(key, (_, text)): (&String, &(_, Vec<u8>))| {
            Some((key.clone(), str::from_utf8(text).ok()?.parse::<u64>().ok()?))
        };
        let by_name: BTreeMap<_, _> = last.iter().filter_map(number).collect();
        // Under another name it is that of this store, unless another partition shares the topics.
        let renamed = by_name.values().max().filter(|_| by_name.len() == last.len());
        let topic = self.namespace.name(POSITION);
        if last.is_empty() && self.topics.has_expired(&topic)? {
            return Err(Failure::Mismatch(format!(
                "its position has expired from {topic}\n  fix: set cleanup.policy=compact, and use another \
                 `namespace`; these topics cannot be continued without duplicates"
            )));
        }
        Ok(Position {
            seq: by_name.get(&self.name).or(renamed).map_or(0, |seq| *seq),
            ..Position::default()
        })
    }

    /// Fences other writers, and aborts the transaction that one has left open.
    fn claim(&mut self) -> Result<(), Failure> {
        let of_partition = self.namespace.name(&format!("portcullis.records-{}", self.partition));
        let of_name = format!("portcullis-records-{}", self.name);
        let start = |id: &str| {
            let mut config = self.config.clone();
            for (key, value) in [
                ("transactional.id", id),
                ("linger.ms", "5"),
                ("queue.buffering.max.messages", "1000000"),
            ] {
                if config.get(key).is_none() {
                    config.set(key, value);
                }
            }
            let producer: BaseProducer = config.create()?;
            producer.init_transactions(self.timeout).map(|()| producer)
        };
        // The rights of an existing deployment may cover only the id of earlier versions.
        let is_forbidden = |error: &KafkaError| {
            error.rdkafka_error_code() == Some(RDKafkaErrorCode::TransactionalIdAuthorizationFailed)
        };
        self.producer = Some(match start(&of_partition) {
            Err(error) if is_forbidden(&error) => start(&of_name)?,
            started => started?,
        });
        Ok(())
    }

    fn producer(&self) -> &BaseProducer {
        self.producer.as_ref().expect("the store was claimed")
    }

    /// Sends a row, an event or a notice to each destination.
    fn send(
        &self,
        topic: &str,
        key: &str,
        content: &[u8],
        headers: OwnedHeaders,
    ) -> Result<(), Failure> {
        let (last, others) = self.destinations.split_last().expect("there is a destination");
        for destination in others {
            self.produce(&destination.name(topic), key, content, headers.clone())?;
        }
        self.produce(&last.name(topic), key, content, headers)
    }

    fn produce(
        &self,
        name: &str,
        key: &str,
        content: &[u8],
        headers: OwnedHeaders,
    ) -> Result<(), Failure> {
        let begun = Instant::now();
        let mut record = BaseRecord::to(name).key(key).payload(content).headers(headers);
        loop {
            match self.producer().send(record) {
                Ok(()) => return Ok(()),
                Err((KafkaError::MessageProduction(RDKafkaErrorCode::QueueFull), again))
                    if begun.elapsed() < self.timeout =>
                {
                    record = again;
                    self.producer().poll(Duration::from_millis(10));
                }
                Err((error, _)) => return Err(error.into()),
            }
        }
    }

    fn send_part(&self, part: &Part<'_>, timeline: Option<u32>) -> Result<(), Failure> {
        let timeline = timeline.map_or(Value::Null, Value::from);
        for (table, rows) in part.changes.tables() {
            let topic = TOPICS.iter().find(|(of, ..)| std::ptr::eq(*of, table));
            let (_, topic, key) = topic.expect("it wants only these tables");
            let key_at = table.index_of(key).expect("a column");
            let named = Named::new(table);
            for row in rows {
                let key = if let Value::Int(number) = row[key_at] {
                    number.to_string()
                } else {
                    String::new()
                };
                let further = named.further_cells(row, part.engine, self.partition);
                let cells =
                    named.columns().zip(row.iter().chain(&further)).chain([(&TIMELINE, &timeline)]);
                let object: serde_json::Map<_, _> =
                    cells.map(|(column, cell)| column.json(cell)).collect();
                self.send(topic, &key, &serde_json::to_vec(&object)?, OwnedHeaders::new())?;
            }
        }
        for event in &part.changes.events {
            let head = event.head;
            let key =
                published(event).map_or(format!("session {}", head.session), |at| at.to_string());
            let numbers = [
                ("seq", head.seq.get()),
                ("time_ns", head.time.get()),
                ("partition", self.partition.into()),
            ];
            let headers = numbers.iter().fold(OwnedHeaders::new(), |headers, (key, number)| {
                headers.insert(Header { key, value: Some(&number.to_string()) })
            });
            self.send(EVENTS, &key, event.message(), headers)?;
        }
        Ok(())
    }

    /// Adds what `fill` sends to the open transaction, or to a new one. With `to` it moves the
    /// position and commits. After a failure, the next producer aborts the transaction.
    fn transact(
        &mut self,
        from: &Position,
        to: Option<&Position>,
        fill: impl FnOnce(&Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        if self.producer.is_none() {
            self.claim()?;
            self.position = Some(self.read_position()?);
        }
        if self.position.as_ref().is_none_or(|own| own.seq != from.seq) {
            return Err(Failure::Conflict);
        }
        if !std::mem::replace(&mut self.has_parts, to.is_none()) {
            self.producer().begin_transaction()?;
        }
        let done = fill(self).and_then(|()| match to {
            // Otherwise the parts would pile up in the producer's queue.
            None => Ok(self.producer().flush(self.timeout)?),
            Some(to) => {
                self.produce(
                    &self.namespace.name(POSITION),
                    &self.position_key(),
                    &serde_json::to_vec(to)?,
                    OwnedHeaders::new(),
                )?;
                Ok(self.producer().commit_transaction(self.timeout)?)
            }
        });
        match done {
            Ok(()) => self.position = Some(to.unwrap_or(from).clone()),
            Err(_) => drop(self.producer().abort_transaction(self.timeout)),
        }
        done
    }

    /// Notifies consumers that the commands between two positions are void, or missing.
    fn announce(
        &mut self,
        jump: &Jump<'_>,
        reason: &str,
        lost: &[LostFill],
    ) -> Result<(), Failure> {
        let after_seq = jump.from.seq.min(jump.to.seq);
        let to_seq = jump.from.seq.max(jump.to.seq);
        let timeline = jump.from.log.map(|log| log.timeline);
        let partition = self.partition;
        let notice = |fills: &[LostFill]| {
            let fills: Vec<_> =
                fills.iter().map(|it| LOST_FILLS.object(&it.clone().into_row())).collect();
            json!({
                "after_seq": after_seq, "to_seq": to_seq, "reason": reason, "timeline": timeline,
                "partition": partition, "rows": json!({LOST_FILLS.name: fills}).to_string(),
            })
        };
        let mut pieces = lost.chunks(NOTICE_ROWS).chain(lost.is_empty().then_some(lost));
        self.transact(jump.from, Some(jump.to), |kafka| {
            pieces.try_for_each(|fills| {
                kafka.send(NOTICES, "", notice(fills).to_string().as_bytes(), OwnedHeaders::new())
            })
        })
    }
}

/// The venue's time before which a message was written, even if the recorder's clock is behind.
fn latest_write_time_ns(message: &impl Message) -> u64 {
    let time_ms = message.timestamp().to_millis().and_then(|ms| u64::try_from(ms).ok());
    time_ms.map_or(u64::MAX, |ms| (ms + CLOCK_ERROR_MS).saturating_mul(1_000_000))
}

impl Store for Kafka {
    fn wants(&self) -> Wants {
        Wants { events: true, tables: Some(&TABLES), ..Wants::default() }
    }

    fn position(&mut self) -> Result<Position, Failure> {
        let position = self.read_position()?;
        Ok(self.position.insert(position).clone())
    }

    fn write(&mut self, part: &Part<'_>, end: Option<&End>) -> Result<(), Failure> {
        let to = end.map(|end| &end.position);
        let timeline = part.log.map(|log| log.timeline);
        self.transact(part.from, to, |kafka| kafka.send_part(part, timeline))
    }

    fn lost_after(&mut self, fork: &Engine) -> Result<Lost, Failure> {
        let topic = self.destinations[0].name(TRADES);
        // The open transaction of another partition's killed recorder hides committed trades.
        self.topics.await_transactions(&topic, self.timeout + TRANSACTION_TIMEOUT)?;
        let mut count = TAIL * TAIL;
        let timeline = self.position()?.log.map(|log| u64::from(log.timeline));
        loop {
            // The oldest row of each partition must be before the fork.
            let mut fills = Vec::new();
            let mut is_early = BTreeMap::new();
            let is_whole = self.topics.read_last(&topic, count, |message| {
                let row: serde_json::Value =
                    serde_json::from_slice(message.payload().unwrap_or_default())
                        .unwrap_or_default();
                let is_of_partition =
                    row["partition"].as_u64().is_none_or(|it| it == u64::from(self.partition));
                // Another partition's store may lag, so only the time of writing counts for it.
                let time_ns = match is_of_partition {
                    true => row["time_ns"].as_u64(),
                    false => Some(latest_write_time_ns(message)),
                };
                is_early.entry(message.partition()).or_insert(time_ns < Some(fork.now()));
                let is_own = is_of_partition
                    && row["timeline"].as_u64().is_none_or(|it| Some(it) == timeline);
                if is_own && row["seq"].as_u64() > Some(fork.seq()) {
                    fills.extend(LOST_FILLS.row(&row).and_then(LostFill::from_row));
                }
            })?;
            if is_whole || is_early.values().all(|is_early| *is_early) {
                fills.sort_by_key(|fill| fill.trade_id);
                return Ok(Lost { fills, ..Lost::default() });
            }
            count = count.saturating_mul(4);
        }
    }

    fn rewind(&mut self, jump: &Jump<'_>, lost: &Lost) -> Result<(), Failure> {
        self.announce(jump, "rewind", &lost.fills)
    }

    fn skip_gap(&mut self, jump: &Jump<'_>) -> Result<(), Failure> {
        self.announce(jump, "gap", &[])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_of_a_wrong_setting_names_its_key_without_its_value() {
        for key in ["sasl.pasword", "security.protocol", "linger.ms"] {
            let mut config = ClientConfig::new();
            config.set(key, "a-password");
            let error = Topics::new(&config, Duration::ZERO).err().unwrap().to_string();
            assert!(error.contains(key) && !error.contains("a-password"), "{error}");
        }
    }
}
