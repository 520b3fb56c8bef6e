//! Consumers of a host that is cut off from its cluster, while they still reach it.

use super::copy::{Copy, KEY, end_of_log};
use crate::kill::venue::small;
use std::time::Duration;
use storage::log_stream::batches::{Batches, Next};
use storage::log_stream::{Source, StartAt, Update};
use sys::tcp::encrypted::SharedKey;
use testkit::rig::{Cluster, LOG_KEY, URING};
use testkit::{free_address, scratch, wait_until};

const WAIT: Duration = Duration::from_millis(50);

#[test]
fn consumers_leave_a_host_that_is_cut_off() {
    let mut cluster = Cluster::new(small(URING).set("cluster.election_ms", 1500));
    cluster.settle();
    cluster.hand_over("a");
    // The others send to an address at which c does not listen.
    cluster["c"].kill_9();
    cluster["c"].configure(|config| config.set("cluster.hosts.c", free_address()));
    cluster["c"].spawn_with("");
    cluster["c"].await_log("but it listens on port");
    let hosts = ["c", "a", "b"].map(|name| cluster[name].log_stream().to_owned());
    let is_moved =
        |member: &serde_json::Value| member["name"] == "c" && member["address"] != hosts[0];
    wait_until("c is moved", || cluster.members("a").iter().any(is_moved));
    let [standby, backup] = ["standby", "backup"].map(|name| scratch(name).join("data"));
    let back_up = |hosts: &str| Copy::from_hosts(hosts, &backup, LOG_KEY, &["--once"]).wait();
    let source = Source { hosts: hosts.to_vec(), key: SharedKey::new(KEY.as_bytes()) };
    wait_until("c has no leader", || {
        storage::log_stream::currency::is_leaderless(&source, &hosts[0])
    });
    assert!(back_up(&hosts[0]).contains("has no leader"));

    // Without a quorum, a consumer has no better host than the first.
    cluster["a"].kill_9();
    cluster["b"].kill_9();
    let copy = Copy::from_hosts(&hosts.join(","), &standby, LOG_KEY, &[]);
    copy.wait_for(&format!("{}: following", hosts[0]));
    let mut reader = Batches::new(source.clone(), StartAt::Newest);
    wait_until("it follows c", || reader.next(WAIT, |_| {}).unwrap() == Update::Restored);
    cluster["a"].spawn_with("");
    cluster["b"].spawn_with("");
    let seq = cluster.ask_leader("phase ACME halted")["sequence"].as_u64().unwrap();
    copy.wait_for("cut off from its cluster");
    wait_until("the standby has the halt", || end_of_log(&standby) >= seq);

    assert!(!back_up(&hosts.join(",")).contains("has no leader"));
    assert!(end_of_log(&backup) >= seq);
    await_command(&mut reader, seq);

    // A new reader never takes the old state for the current one.
    let mut reader = Batches::new(source, StartAt::Newest);
    let mut last_seq = 0;
    while reader.lag() != Some(0) {
        let take = |next: Next<'_>| match next {
            Next::Begin(engine) => last_seq = engine.seq(),
            Next::Batch(batch) => last_seq = batch.end_seq() - 1,
        };
        reader.next(WAIT, take).unwrap();
    }
    assert!(last_seq >= seq);
}

fn await_command(reader: &mut Batches, seq: u64) {
    wait_until("the reader has the command", || {
        let update = reader.next(WAIT, |_| {}).unwrap();
        matches!(update, Update::Applied { next_seq, .. } if next_seq > seq)
    });
}
