//! A broker of Apache Kafka. `kcat` reads the topics.

use crate::partitions::{play, recorder_of};
use crate::recorder::{
    Members, Recorder, fork, last_command, trade_large_amounts, venue, venue_of_partition,
};
use crate::servers::{Server, kafka, restrict_kafka};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Command;
use testkit::rig::partitions::start_both;
use testkit::rig::{Setup, URING};
use testkit::wait_until;

/// All committed messages of a topic.
fn read(server: &Server, topic: &str) -> Vec<String> {
    let broker = format!("127.0.0.1:{}", server.port);
    let mut command = Command::new("kcat");
    command.args(["-C", "-e", "-q", "-b", &broker, "-t", topic, "-f", "%k %s\n"]);
    let output = command.args(["-X", "isolation.level=read_committed"]).output().unwrap();
    String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect()
}

#[test]
#[ignore = "full tier: Kafka"]
fn consumers_get_every_trade_once_whoever_is_killed() {
    let Some(mut server) = kafka(None) else { return };
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let store = format!("kafka = \"127.0.0.1:{}\"", server.port);
    let mut recorder = Recorder::new(&venue, &store);
    recorder.start();
    for n in 0..20 {
        members.trade(&format!("n{n}-"));
        match n {
            4 | 9 | 14 => {
                recorder.kill();
                recorder.start();
            }
            17 => server.kill_and_start(),
            _ => {}
        }
    }
    wait_until("both sides of all trades are there", || {
        read(&server, "portcullis.trades").len() >= 40
    });
    let trades = read(&server, "portcullis.trades");
    let mut sides: Vec<(String, String)> = trades
        .iter()
        .map(|line| {
            let (key, json) = line.split_once(' ').unwrap();
            let trade: Value = serde_json::from_str(json).unwrap();
            assert_eq!((key, &trade["price"]), ("1", &"60000.33".into()), "{trade}");
            let text = |name: &str| trade[name].as_str().unwrap().to_owned();
            (text("trade_id"), text("side"))
        })
        .collect();
    sides.sort();
    sides.dedup();
    assert_eq!((trades.len(), sides.len()), (40, 40));
    assert!(read(&server, "portcullis.events").len() >= 80);
    assert!(
        read(&server, "portcullis.ledger").iter().any(|line| line.contains("\"cause\":\"trade\""))
    );
}

fn rows(server: &Server, topic: &str) -> Vec<Value> {
    let json = |line: String| serde_json::from_str(&line[line.find('{').unwrap()..]).unwrap();
    read(server, topic).into_iter().map(json).collect()
}

fn seq_of(row: &Value) -> u64 {
    row["seq"].as_u64().unwrap()
}

#[test]
#[ignore = "full tier: Kafka"]
fn existing_topics_are_continued_with_minimal_rights_through_a_rename_and_a_rewind() {
    let Some(server) = kafka(None) else { return };
    restrict_kafka(&server);
    let (mut venue, store) = (venue(URING), format!("kafka = \"127.0.0.1:{}\"", server.port));
    let mut recorder = Recorder::new(&venue, &store);
    Members::of(&venue).trade("sent-by-an-earlier-version");
    let mut produce = Command::new("kcat");
    let position = recorder.directory.join("position");
    std::fs::write(&position, last_command(&venue.data()).to_string()).unwrap();
    produce.args(["-P", "-b", &format!("127.0.0.1:{}", server.port), "-t", "portcullis.position"]);
    assert!(produce.args(["-p", "2", "-k", "old-name"]).arg(position).status().unwrap().success());
    trade_large_amounts(&venue);
    for name in ["test", "renamed"] {
        recorder.configure(|config| config.set("store[#0].name", name));
        recorder.start();
        recorder.await_current(&venue);
        recorder.kill();
    }
    assert_eq!(rows(&server, "portcullis.trades").len(), 6);
    let has = |topic, fields: Value| {
        let fits =
            |row: &Value| fields.as_object().unwrap().iter().all(|(key, value)| row[key] == *value);
        wait_until(&format!("{topic}: {fields}"), || rows(&server, topic).iter().any(fits));
    };
    has(
        "portcullis.ledger",
        json!({"amount": "100000000000000000000", "firm": 70, "account_name": "B"}),
    );
    has(
        "portcullis.orders",
        json!({"symbol": "DOGE", "comp_id": "A", "side": "Buy", "price": "0.00001"}),
    );

    fork(&mut venue, |venue| {
        Members::with_reset(venue).trade_at("lost", "77777");
        recorder.start();
        recorder.await_current(venue);
        recorder.kill();
    });
    Members::with_reset(&venue).trade_at("new", "55555");

    // Another partition shares the topics. Its trades are not lost, although their numbers are higher.
    let other = venue_of_partition(URING, 2);
    let mut members_of_other = Members::of(&other);
    let last_lost_seq = rows(&server, "portcullis.trades").iter().map(seq_of).max().unwrap();
    let mut trades_of_other = 0;
    let mut is_ahead = false;
    while !is_ahead {
        is_ahead = last_command(&other.data()) > last_lost_seq;
        members_of_other.trade(&format!("n{trades_of_other}-"));
        trades_of_other += 1;
    }
    let mut of_other = Recorder::new(&other, &store);
    of_other.start();
    of_other.await_current(&other);
    assert!(rows(&server, "portcullis.trades").iter().any(|row| seq_of(row) > last_lost_seq));

    let output = recorder.run("rewind records.toml").unwrap();
    assert!(output.contains("lost trades: 1\n") && output.contains("at 77777"), "{output}");
    has("portcullis.set-aside", json!({"reason": "rewind", "partition": 1}));
    recorder.start();
    has("portcullis.trades", json!({"price": "55555", "partition": 1}));
    has("portcullis.trades", json!({"price": "60000.33", "partition": 2}));

    // Of two recorders, one stops.
    let (mut second, mut members) = (Recorder::new(&venue, &store), venue.log_on("CLIENT3"));
    second.start();
    wait_until("one has stopped", || {
        members.send("1", "112=a|");
        members.expect("35=0 112=a");
        [&recorder, &second]
            .iter()
            .any(|it| it.get("status").is_some_and(|it| it.contains("another recorder")))
    });
    assert_eq!(rows(&server, "portcullis.trades").len(), 10 + 2 * trades_of_other);
}

#[test]
#[ignore = "full tier: Kafka"]
fn partitions_share_the_topics_unless_one_has_its_own() {
    let Some(server) = kafka(None) else { return };
    let mut venues = start_both(&Setup::on(URING));
    let broker = format!("kafka = \"127.0.0.1:{}\"", server.port);
    let exec_ids = |topic| {
        let mut trades = rows(&server, topic);
        trades.retain(|row| row["what"] == "trade");
        let mut ids = Vec::from_iter(trades.iter().map(|row| row["exec_id"].to_string()));
        ids.sort();
        ids.iter().map(|id| id.trim_matches('"').parse().unwrap()).collect::<Vec<i64>>()
    };
    let mut recorder = recorder_of(&venues, &broker);
    let fills = play(&mut venues, &mut recorder);
    let recorded = exec_ids("portcullis.orders");
    assert_eq!(recorded.len(), fills.len());
    assert_eq!(BTreeSet::from_iter(recorded), fills);
    recorder.stop();

    // A recorder for partition 2 alone writes the topics that release 0.2.0 had for it.
    let mut earlier = Recorder::new(&venues[1], &format!("{broker}\nnamespace = \"old_p2\""));
    earlier.start();
    wait_until("it has all trades", || rows(&server, "portcullis.old_p2.trades").len() == 12);
    earlier.stop();
    let mut clients = Members::with_reset(&venues[0]);
    let mut recorder =
        recorder_of(&venues, &format!("{broker}\nnamespace = \"old\"\nshared_topics = false"));
    let of_second = |topic| rows(&server, topic).iter().filter(|row| row["partition"] == 2).count();
    for (name, is_shared, own, shared) in [("a", false, 14, 0), ("b", true, 16, 2)] {
        recorder.configure(|config| config.set("store[#0].shared_topics", is_shared));
        recorder.start();
        clients.trade_in("ACME", name, "10", "1");
        wait_until("the trade is there", || of_second("portcullis.old_p2.trades") == own);
        recorder.stop();
        assert_eq!(of_second("portcullis.old.trades"), shared);
    }
}

#[test]
#[cfg(feature = "kafka-tls")]
#[ignore = "full tier: Kafka"]
fn a_broker_with_tls_gets_every_trade() {
    let port = testkit::free_port();
    let Some(server) = kafka(Some(port)) else { return };
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let authority = server.directory.join("certificate.pem");
    let store = format!(
        "kafka = \"127.0.0.1:{port}\"\nkafka_settings = {{ \"security.protocol\" = \"ssl\", \
         \"ssl.ca.location\" = \"{}\", \"compression.type\" = \"gzip\" }}",
        authority.display()
    );
    let mut recorder = Recorder::new(&venue, &store);
    recorder.start();
    (0..3).for_each(|n| members.trade(&format!("n{n}-")));
    wait_until("both sides of all trades are there", || {
        read(&server, "portcullis.trades").len() == 6
    });
}

/// The real broker cannot be made to send most of these. The library's own mock can, but it shows
/// aborted messages too, so this tests only that the store continues.
#[test]
#[cfg(feature = "kafka")]
#[ignore = "full tier: Kafka"]
fn no_error_of_a_broker_stops_the_store() {
    use rdkafka::types::RDKafkaApiKey::{AddPartitionsToTxn, EndTxn, Produce};
    use rdkafka::types::RDKafkaRespErr::*;
    let broker = rdkafka::mocking::MockCluster::new(1).unwrap();
    for name in ["trades", "orders", "ledger", "events", "set-aside", "position"] {
        broker.create_topic(&format!("portcullis.{name}"), 1, 1).unwrap();
    }
    let venue = venue(URING);
    let store = format!("kafka = \"{}\"", broker.bootstrap_servers());
    let (mut recorder, mut members) = (Recorder::new(&venue, &store), Members::of(&venue));
    recorder.start();
    let errors = [
        (Produce, RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS),
        (Produce, RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND),
        (Produce, RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION),
        (Produce, RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT),
        (Produce, RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR),
        (Produce, RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE),
        (Produce, RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED),
        (Produce, RD_KAFKA_RESP_ERR_UNKNOWN_PRODUCER_ID),
        (Produce, RD_KAFKA_RESP_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER),
        (AddPartitionsToTxn, RD_KAFKA_RESP_ERR_CONCURRENT_TRANSACTIONS),
        (AddPartitionsToTxn, RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS),
        (AddPartitionsToTxn, RD_KAFKA_RESP_ERR_INVALID_PRODUCER_ID_MAPPING),
        (AddPartitionsToTxn, RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED),
        (EndTxn, RD_KAFKA_RESP_ERR_NOT_COORDINATOR),
        (EndTxn, RD_KAFKA_RESP_ERR_INVALID_TXN_STATE),
        (AddPartitionsToTxn, RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH),
    ];
    for (n, (request, error)) in errors.into_iter().enumerate() {
        recorder.await_current(&venue);
        println!("{request:?}: {error:?}");
        broker.request_errors(request, &[error]);
        members.trade(&format!("n{n}-"));
    }
    recorder.await_current(&venue);
}
