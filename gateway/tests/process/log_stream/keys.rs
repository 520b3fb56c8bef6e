//! Read-only keys, and the rotations of "Log stream keys" in docs/installation.md.

use super::copy::{Copy, KEY, end_of_log, venue};
use crate::kill::venue::small;
use crate::tools::truncate::{assert_has, rest_orders};
use admin::request::{Operation, Request};
use admin::{Caller, Query};
use serde_json::{Value, json};
use std::io;
use std::process::Command;
use storage::log_stream::messages::HELLO;
use storage::log_stream::status_link::status_of;
use storage::membership::members::Hello;
use storage::membership::status::Status;
use sys::tcp::encrypted::{SharedKey, connect};
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{Cluster, MIO};
use testkit::{WAIT_TIMEOUT, program, wait_until};

const READER: &str = "the key of a log consumer";
const NEW: &str = "the key after the rotation";

fn key(text: &str) -> SharedKey {
    SharedKey::new(text.as_bytes())
}

/// The response of a host. `status_of` waits less than a busy host may need.
fn status(address: &str, key: &SharedKey) -> io::Result<Option<Status>> {
    let mut response = Ok(None);
    wait_until("the host responds", || {
        response = status_of(address, key);
        !response.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::TimedOut)
    });
    response
}

/// A running cluster with a read-only key, and the log stream address of its first host.
fn cluster() -> (Cluster, String) {
    let cluster =
        Cluster::start(small(MIO).set("log_stream.read_keys", [format!("text:{READER}")]));
    let address = cluster["a"].log_stream().to_owned();
    (cluster, address)
}

#[test]
fn a_read_only_key_neither_joins_nor_administers_without_a_token() {
    let (cluster, address) = cluster();
    let (host, token) = (&cluster.hosts[0], "0123456789abcdef".repeat(4));
    let mut create = Command::new(program());
    create.args(["operate", "--data"]).arg(host.data());
    create.args(["create", "admin-key", "ops", "role=administrator"]);
    assert!(create.arg(format!("token=text:{token}")).output().unwrap().status.success());

    let request = |caller| Request::new(None, caller, Operation::Query(Query::Export));
    let local = request(Caller::Local("root".into()));
    for (message, expected) in [
        (json!({"request": request(Caller::Token(token))}), [true, true]),
        (json!({"request": local}), [false, false]),
        (json!({"forwarded": {"request": local, "host": "b"}}), [true, false]),
        (json!("report"), [true, false]),
        (json!("drift"), [true, false]),
    ] {
        let is_allowed = |text| {
            let response =
                admin::client::call::<Value>(&address, &key(text), &message, WAIT_TIMEOUT);
            response.is_ok_and(|response| response["result"] != "Unauthorized")
        };
        assert_eq!([KEY, READER].map(is_allowed), expected, "{message}");
    }

    let (mut sender, mut receiver) = connect(&address, &key(READER), WAIT_TIMEOUT).unwrap();
    let hello = Hello { id: 7, name: "d".into(), ..Hello::default() };
    sender.put(&[&[HELLO], &serde_json::to_vec(&hello).unwrap()]).unwrap();
    sender.flush().unwrap();
    assert!(receiver.receive(WAIT_TIMEOUT).is_err());
    wait_until("it is logged", || host.stderr().contains("a read-only key cannot join"));
    assert_eq!(status(&address, &key(READER)).unwrap().unwrap().members.len(), 3);
}

#[test]
fn a_read_only_key_rotates_while_the_venue_runs() {
    let mut venue = venue("process", 0);
    let [file, standby] = ["keys", "standby"].map(|name| venue.directory().join(name));
    venue.configure(|config| {
        config.set("log_stream.read_keys", [format!("file:{}", file.display())])
    });
    assert_has(&venue.start_another(), "log_stream.read_keys");
    std::fs::write(&file, READER).unwrap();
    venue.launch();
    let mut client = venue.log_on("CLIENT1");
    let copy = Copy::with_key(&venue, &standby, &format!("text:{READER}"), &[]);
    copy.wait_for("current at");

    let accepted = || [READER, NEW].map(|text| status(venue.log_stream(), &key(text)).is_ok());
    std::fs::write(&file, format!("{NEW}\nshort\n")).unwrap();
    wait_until("the mistake is logged", || venue.stderr().contains("keys stay in use"));
    await_raised("ReloadFails", || venue.problems());
    assert_eq!(accepted(), [true, false]);
    std::fs::write(&file, format!("{READER}\n{NEW}\n")).unwrap();
    wait_until("both keys work", || accepted() == [true, true]);
    await_cleared("ReloadFails", || venue.problems());
    std::fs::write(&file, NEW).unwrap();
    copy.wait_for("Retrying");
    copy.stop();
    assert_eq!(accepted(), [false, true]);

    rest_orders(&mut client, "after", 1);
    let end = end_of_log(&venue.data());
    Copy::with_key(&venue, &standby, &format!("text:{NEW}"), &["--once"]).wait();
    assert!(end_of_log(&standby) >= end);
    let _standby = Copy::with_key(&venue, &standby, &format!("text:{NEW}"), &[]);
    venue.await_healthy();
}

#[test]
#[ignore = "full tier: nine restarts"]
fn the_member_key_rotates_by_rolling_restarts() {
    let (mut cluster, address) = cluster();
    let (old, new) = (format!("text:{KEY}"), format!("text:{NEW}"));
    let stages = [(&old, vec![&new]), (&new, vec![&old]), (&new, vec![])];
    for (stage, (key, accepted)) in stages.into_iter().enumerate() {
        for host in 0..3 {
            cluster.hosts[host].kill_9();
            cluster.hosts[host].configure(|config| {
                config.set("log_stream.key", key).set("log_stream.accepted_keys", &accepted)
            });
            let leader = cluster.settle();
            let name = format!("CLIENT{}", host + 1);
            let mut client = cluster.hosts[leader].connect(&name);
            client.log_on_with("141=Y|");
            rest_orders(&mut client, &format!("{stage}-{host}-"), 1);
        }
    }
    let accepted = [KEY, NEW, READER].map(|text| status(&address, &key(text)).is_ok());
    assert_eq!(accepted, [false, true, true]);
    cluster.hosts[0].await_healthy();
}
