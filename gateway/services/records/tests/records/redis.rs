//! A server of Redis.

use crate::recorder::{Members, Recorder, venue};
use crate::servers::{Server, certificate, redis, redis_with};
use ::redis::{Client, ConnectionLike, cmd};
use serde_json::{Value, json};
use std::process::Command;
use testkit::rig::URING;
use testkit::{free_port, wait_until};

fn get(connection: &mut dyn ConnectionLike, key: &str) -> Value {
    let text: Option<String> = cmd("GET").arg(key).query(connection).unwrap();
    text.map_or(Value::Null, |text| serde_json::from_str(&text).unwrap())
}

#[test]
#[ignore = "full tier: Redis"]
fn the_market_is_there_as_it_is() {
    let Some(mut server) = redis() else { return };
    let url = format!("redis://127.0.0.1:{}", server.port);
    let client = Client::open(url.as_str()).unwrap();
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("redis = \"{url}\""));
    recorder.start();
    members.trade("a");
    members.bid("b1", "59000");
    members.bid("b2", "59000");
    members.bid("b3", "58000.5");
    let mut connection = client.get_connection().unwrap();
    let ticker = "portcullis:ticker:BTC-USD";
    recorder.await_current(&venue);
    assert_eq!(get(&mut connection, ticker)["bid"], json!(["59000", "0.2"]));
    let book = get(&mut connection, "portcullis:book:BTC-USD");
    assert_eq!(book["bids"], json!([["59000", "0.2"], ["58000.5", "0.1"]]));
    assert_eq!(get(&mut connection, ticker)["last"], "60000.33");

    // The sums of the day go on, and subscribers are notified of it.
    recorder.kill();
    server.kill_and_start();
    let mut subscriber = client.get_connection().unwrap();
    let mut messages = subscriber.as_pubsub();
    messages.subscribe(ticker).unwrap();
    recorder.start();
    members.trade("c");
    let message = wait_for_trades(&mut messages, 2);
    assert_eq!(message["day"]["volume"], "0.2");
    let mut connection = client.get_connection().unwrap();
    assert_eq!(get(&mut connection, ticker), message);

    venue.operate_ok("set instrument BTC-USD symbol=XBT-USD");
    recorder.await_current(&venue);
    assert_eq!(get(&mut connection, "portcullis:ticker:XBT-USD")["day"], message["day"]);
    assert_eq!(get(&mut connection, ticker), Value::Null);
}

#[test]
#[ignore = "full tier: Redis"]
fn a_server_with_tls_and_minimal_rights_is_current_after_each_error() {
    let (keys, port) = (testkit::scratch("keys"), free_port());
    let both = certificate(&keys).display().to_string();
    let options = format!(
        "--tls-port {port} --tls-cert-file {both} --tls-key-file {both} --tls-auth-clients no"
    );
    let Some(server) = redis_with(options.split(' ').map(String::from).collect()) else { return };
    let client = Client::open(format!("redis://127.0.0.1:{}", server.port)).unwrap();
    let mut connection = client.get_connection().unwrap();
    let mut run = |command_line: &str| {
        let command_line: Vec<_> = command_line.split(' ').collect();
        cmd(command_line[0]).arg(&command_line[1..]).exec(&mut connection).unwrap();
    };
    let manual = include_str!("../../../../../docs/records.md");
    let rights = manual.split('`').find(|code| code.starts_with("ACL SETUSER")).unwrap();
    run(rights);
    let venue = venue(URING);
    let store = format!("redis = \"rediss://recorder:PASSWORD@127.0.0.1:{port}\"");
    let (mut recorder, mut members) = (Recorder::new(&venue, &store), Members::of(&venue));
    let authority = keys.join("certificate.pem").display().to_string();
    recorder.environment = vec![("SSL_CERT_FILE", authority)];
    recorder.start();
    let no_server = format!("REPLICAOF 127.0.0.1 {}", free_port());
    let faults = [
        ("CONFIG SET maxmemory 1", "maxmemory", "CONFIG SET maxmemory 0"),
        ("CONFIG SET min-replicas-to-write 1", "replicas", "CONFIG SET min-replicas-to-write 0"),
        (&no_server, "read only", "REPLICAOF NO ONE"),
        ("ACL SETUSER recorder -evalsha", "permissions", rights),
        ("ACL SETUSER recorder -publish", "can't run", rights),
    ];
    for (n, (cause, trouble, fix)) in faults.into_iter().enumerate() {
        recorder.await_current(&venue);
        run("SCRIPT FLUSH");
        run(cause);
        members.trade(&format!("n{n}-"));
        recorder.await_trouble(trouble);
        run(fix);
    }
    recorder.await_current(&venue);
    assert_eq!(get(&mut connection, "portcullis:ticker:BTC-USD")["day"]["trades"], faults.len());
    std::fs::remove_dir_all(keys).unwrap();
}

#[test]
#[ignore = "full tier: Redis"]
fn a_ticker_is_that_of_its_instruments_partition() {
    let Some(server) = redis() else { return };
    let url = format!("redis://127.0.0.1:{}", server.port);
    let venues = testkit::rig::partitions::start_both(&testkit::rig::Setup::on(URING));
    let mut recorder = crate::partitions::recorder_of(&venues, &format!("redis = \"{url}\""));
    recorder.start();
    let mut connection = Client::open(url.as_str()).unwrap().get_connection().unwrap();
    for key in ["ticker:BTC-USD", "p2:ticker:ACME", "ticker:ACME"] {
        wait_until(key, || {
            get(&mut connection, &format!("portcullis:{key}"))["phase"] == "Continuous"
        });
    }
    assert_eq!(get(&mut connection, "portcullis:p2:ticker:BTC-USD"), Value::Null);

    // Its day stays whole when it moves there and back.
    let mut clients = ["CLIENT1", "CLIENT2"].map(|name| venues[0].log_on(name));
    let mut first_day = Value::Null;
    for (trades, price, home) in [(1, "10", 1), (2, "12", 2), (3, "11", 1)] {
        for (client, side) in clients.iter_mut().zip([1, 2]) {
            client
                .send("D", &format!("11={trades}|55=ACME|54={side}|60=NOW|38=1|40=2|44={price}|"));
        }
        let mut ticker = || get(&mut connection, "portcullis:ticker:ACME");
        wait_until("the ticker has the trade", || ticker()["day"]["close"] == price);
        let day = ticker()["day"].take();
        if trades == 1 {
            first_day = day.clone();
        }
        if day["begins_ns"] == first_day["begins_ns"] {
            assert_eq!([&day["open"], &day["trades"]], [&json!("10"), &json!(trades)]);
        }
        venues[0].operate_ok("close instrument ACME");
        wait_until("it is closed", || ticker()["phase"] == "Closed");
        venues[0].operate_ok(&format!("set instrument ACME partition={home}"));
        venues[0].operate_ok("activate instrument ACME");
        wait_until("it is open", || ticker()["phase"] == "Continuous");
        wait_until("the day is the same", || ticker()["day"] == day);
    }
}

fn wait_for_trades(messages: &mut ::redis::PubSub<'_>, wanted: i64) -> Value {
    loop {
        let text: String = messages.get_message().unwrap().get_payload().unwrap();
        let message: Value = serde_json::from_str(&text).unwrap();
        if message["day"]["trades"] == wanted {
            return message;
        }
    }
}

#[test]
#[ignore = "full tier: Redis"]
fn a_flush_or_a_bust_brings_back_the_current_state_and_no_older_one() {
    let Some(server) = redis() else { return };
    let url = format!("redis://127.0.0.1:{}", server.port);
    let (client, venue) = (Client::open(url.as_str()).unwrap(), venue(URING));
    let (mut members, mut recorder) =
        (Members::of(&venue), Recorder::new(&venue, &format!("redis = \"{url}\"")));
    recorder.start();
    let trades = ["100", "499999", "300"].map(|price| members.trade_at(price, price));
    recorder.await_current(&venue);
    let (mut connection, mut subscriber) =
        (client.get_connection().unwrap(), client.get_connection().unwrap());
    let (mut messages, ticker) = (subscriber.as_pubsub(), "portcullis:ticker:BTC-USD");
    messages.subscribe(ticker).unwrap();
    cmd("FLUSHALL").exec(&mut connection).unwrap();
    members.bid("during", "1");
    let first: Value =
        serde_json::from_str(&messages.get_message().unwrap().get_payload::<String>().unwrap())
            .unwrap();
    assert_eq!((&first["last"], &first["day"]["trades"]), (&json!("300"), &json!(3)));
    assert!(get(&mut connection, "portcullis:book:ACME").is_object(), "a quiet instrument");

    venue.operate_ok(&format!("bust {}", trades[1]));
    assert_eq!(wait_for_trades(&mut messages, 2)["day"]["high"], "300");
    cmd("DEL").arg(ticker).exec(&mut connection).unwrap();
    wait_until("an evicted key is back", || get(&mut connection, ticker)["day"]["trades"] == 2);
}

/// Three primaries, each with so many replicas.
fn cluster(replicas: usize) -> Option<Vec<Server>> {
    let node = || {
        let port = free_port();
        let options = format!(
            "--cluster-enabled yes --cluster-port {port} --cluster-node-timeout 2000 \
             --repl-diskless-sync-delay 0"
        );
        redis_with(options.split(' ').map(String::from).collect())
    };
    let nodes = (0..3 * (1 + replicas)).map(|_| node()).collect::<Option<Vec<_>>>()?;
    let addresses = nodes.iter().map(|node| format!("127.0.0.1:{}", node.port));
    let mut create = Command::new("redis-cli");
    create.args(["--cluster", "create"]).args(addresses);
    create.args(["--cluster-replicas", &replicas.to_string(), "--cluster-yes"]);
    assert!(create.output().unwrap().status.success());
    Some(nodes)
}

#[test]
#[ignore = "full tier: Redis"]
fn a_cluster_is_followed_without_the_node_of_the_address() {
    let Some(mut nodes) = cluster(1) else { return };
    let url = |node: &Server| format!("redis://127.0.0.1:{}", node.port);
    testkit::wait_until("replicas", || {
        let has_synced = |node: &&Server| {
            let mut server = ::redis::Client::open(url(node)).unwrap();
            let info: String = ::redis::cmd("INFO").query(&mut server).unwrap();
            info.contains("master_link_status:up")
        };
        nodes.iter().filter(has_synced).count() == 3
    });
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("redis = \"{}\"", url(&nodes[0])));
    recorder.start();
    members.trade("a");
    recorder.await_current(&venue);
    drop(nodes.remove(0));
    members.trade("b");
    recorder.await_current(&venue);
    let client = ::redis::cluster::ClusterClient::new([url(&nodes[0])]).unwrap();
    let ticker = get(&mut client.get_connection().unwrap(), "portcullis:ticker:BTC-USD");
    assert_eq!(ticker["day"]["trades"], 2);
}

#[test]
#[ignore = "full tier: Redis"]
fn a_cluster_has_the_same_keys() {
    let Some(nodes) = cluster(0) else { return };
    let (venue, url) = (venue(URING), format!("redis://127.0.0.1:{}", nodes[0].port));
    let (mut members, mut recorder) =
        (Members::of(&venue), Recorder::new(&venue, &format!("redis = \"{url}\"")));
    for name in ["a", "b"] {
        recorder.start();
        members.trade(name);
        recorder.await_current(&venue);
        recorder.kill();
    }
    let mut cluster =
        ::redis::cluster::ClusterClient::new([url]).unwrap().get_connection().unwrap();
    assert_eq!(get(&mut cluster, "portcullis:ticker:BTC-USD")["day"]["trades"], 2);
    assert!(get(&mut cluster, "portcullis:book:ETH-USD").is_object());
}
