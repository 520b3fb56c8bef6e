//! Opens and continues data directories that earlier commits wrote: `../fixtures/README.md`.
//!
//! In each of them CLIENT3 has sent two messages, and has a bid for 5 ACME at 1 in the book.

mod administered;
mod defaults;

use engine::Rules;
use serde_json::Value;
use std::net::TcpListener;
use testkit::rig::{Cluster, Setup, URING};
use testkit::{FixClient, Venue, free_address, unpack_fixture, wait_until};

#[test]
fn a_directory_of_05ce2ad_replays_exactly_and_continues() {
    let replayed = replay_and_continue("host-05ce2ad");
    assert_eq!((adopted_hashes(&replayed), &replayed["outboxes"]["otherLength"]), (0, &0.into()));
}

#[test]
fn a_directory_of_05ce2ad_that_e73eab6_continued_from_a_snapshot_continues() {
    assert_eq!(adopted_hashes(&replay_and_continue("host-05ce2ad-e73eab6")), 1);
}

#[test]
fn a_directory_of_05ce2ad_that_e73eab6_replayed_from_the_start_continues() {
    assert_eq!(adopted_hashes(&replay_and_continue("host-late-snapshot-05ce2ad-e73eab6")), 1);
}

#[test]
fn a_start_without_snapshots_restores_the_reports_that_e73eab6_had_lengthened() {
    let mut venue = unpack("host-late-snapshot-05ce2ad-e73eab6", ".");
    std::fs::remove_dir_all(venue.data().join("snapshots")).unwrap();
    assert_ne!(replay(&venue, "none")["outboxes"]["otherLength"], 0);
    continue_alone(&mut venue);
    assert_eq!(replay(&venue, "none")["outboxes"]["otherLength"], 0);
}

#[test]
fn a_cluster_of_e73eab6_elects_a_leader_and_moves_to_the_newest_rules() {
    // The hosts' addresses are in the log. This port keeps concurrent test runs apart.
    let mut lock = None;
    wait_until("no other run uses the cluster's addresses", || {
        lock = TcpListener::bind("127.77.0.1:19000").ok();
        lock.is_some()
    });
    let mut cluster = Cluster::new(Setup::on(URING));
    for (n, host) in cluster.hosts.iter_mut().enumerate() {
        unpack_into(host, "cluster-e73eab6", Cluster::name(n));
        assert_eq!(adopted_hashes(&replay_as_recorded(host)), 0);
    }
    start_without_one_host(&mut cluster);
    cluster.hosts[2].spawn();
    wait_until("every host has the newest rules", || cluster.hosts.iter().all(has_newest_rules));
    let leader = cluster.elected_leader();
    let hosts = &mut cluster.hosts;
    trade_with_the_old_order(hosts[leader].address());
    hosts.iter_mut().for_each(Venue::kill_9);
    hosts.iter().for_each(assert_replays_agree);
}

/// Two hosts serve a member, under the oldest rules that the third could return with.
fn start_without_one_host(cluster: &mut Cluster) {
    cluster.hosts[..2].iter_mut().for_each(Venue::spawn);
    let leader = cluster.elected_leader();
    let leader = &cluster.hosts[leader];
    let mut member = leader.connect("CLIENT6");
    member.log_on_with("141=Y|");
    let rules = newest_rules(leader);
    assert_eq!(rules, Rules::OLDEST_SERVED.version());
}

fn unpack(fixture: &str, folder: &str) -> Venue {
    let mut venue = Setup::on(URING).prepare();
    unpack_into(&mut venue, fixture, folder);
    venue
}

/// The venue continues with the configuration of the fixture.
fn unpack_into(venue: &mut Venue, fixture: &str, folder: &str) {
    unpack_fixture(fixture, folder, venue.directory());
    venue.configure(|config| {
        let config = config.with_long_timeouts().set("host.transport", URING.name);
        config.set("host.snapshot_commands", 20).set("fix.listen", free_address())
    });
}

/// Returns the result of the replay from the start, before the directory was continued.
fn replay_and_continue(fixture: &str) -> Value {
    let mut venue = unpack(fixture, ".");
    let replayed = replay_as_recorded(&venue);
    continue_alone(&mut venue);
    replayed
}

/// Replays from both snapshots and from the start. Returns the last result.
fn replay_as_recorded(venue: &Venue) -> Value {
    let expected = std::fs::read(venue.directory().join("expected.json")).unwrap();
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    let [.., from_start] = ["newest", "oldest", "none"].map(|from| {
        let replayed = replay(venue, from);
        for (key, value) in expected.as_object().unwrap() {
            assert_eq!(&replayed[key], value, "{key}, from snapshot {from}");
        }
        replayed
    });
    from_start
}

fn continue_alone(venue: &mut Venue) {
    venue.launch_and_reopen();
    trade_with_the_old_order(venue.address());
    venue.stop();
    assert!(has_newest_rules(venue));
    assert_replays_agree(venue);
}

/// The old session keeps its sequence numbers, its reports and its order.
fn trade_with_the_old_order(address: &str) {
    let mut owner = FixClient::connect(address, "CLIENT3");
    owner.next_out = 3;
    owner.log_on_after_gap();
    owner.send("2", "7=2|16=2|");
    owner.collect_until("35=8 43=Y 150=0 11=resting");
    let mut seller = FixClient::connect(address, "CLIENT4");
    seller.log_on();
    seller.order("new", "2", "5", "1");
    owner.expect_skipping("35=8 150=F 39=2 11=resting");
    seller.send("D", "11=iceberg|55=ACME|54=1|60=NOW|38=10001|40=2|44=1|111=1|");
    seller.expect_skipping("35=8 150=8 11=iceberg");
}

fn has_newest_rules(venue: &Venue) -> bool {
    newest_rules(venue) == Rules::NEWEST.version()
}

/// Of the log that the host still has; 0: no rules begin there.
fn newest_rules(venue: &Venue) -> u32 {
    let dump = String::from_utf8(venue.journal("dump", &[]).stdout).unwrap();
    let versions = dump.split_whitespace().filter_map(|word| word.strip_prefix("rules="));
    versions.filter_map(|version| version.parse().ok()).max().unwrap_or(0)
}

fn assert_replays_agree(venue: &Venue) {
    assert_eq!(replay(venue, "none")["stateHash"], replay(venue, "newest")["stateHash"]);
}

fn replay(venue: &Venue, from: &str) -> Value {
    let (code, mut lines) =
        venue.journal_json("replay", &["--check-message-stores", "--from-snapshot", from]);
    assert_eq!(code, 0, "from snapshot {from}: {lines:?}");
    lines.pop().unwrap()
}

fn adopted_hashes(replayed: &Value) -> usize {
    let snapshots = replayed["snapshots"].as_array().unwrap().iter();
    snapshots.filter(|snapshot| snapshot["eventHashAdopted"] == true).count()
}
