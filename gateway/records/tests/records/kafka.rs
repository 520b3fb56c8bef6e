//! A broker of Apache Kafka. `kcat` reads the topics.

use crate::recorder::{Members, Recorder, venue};
use crate::servers::{Server, kafka};
use serde_json::Value;
use std::process::Command;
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
    let venue = venue();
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

#[test]
#[cfg(feature = "kafka-tls")]
#[ignore = "full tier: Kafka"]
fn a_broker_with_tls_gets_every_trade() {
    let port = testkit::free_port();
    let Some(server) = kafka(Some(port)) else { return };
    let venue = venue();
    let mut members = Members::of(&venue);
    let authority = server.directory.join("certificate.pem");
    let store = format!(
        "kafka = \"127.0.0.1:{port}\"\nkafka_settings = {{ \"security.protocol\" = \"ssl\", \
         \"ssl.ca.location\" = \"{}\" }}",
        authority.display()
    );
    let mut recorder = Recorder::new(&venue, &store);
    recorder.start();
    (0..3).for_each(|n| members.trade(&format!("n{n}-")));
    wait_until("both sides of all trades are there", || {
        read(&server, "portcullis.trades").len() == 6
    });
}
