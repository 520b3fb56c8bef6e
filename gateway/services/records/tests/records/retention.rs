//! The venue keeps its log for a recorder that is down, up to a limit.

use crate::books::Books;
use crate::recorder::{Members, Recorder, forgetful};
use serde_json::Value;
use testkit::rig::MIO;
use testkit::{Venue, wait_until};

fn consumer(venue: &Venue) -> Value {
    venue.operate_ok("consumers")["rows"][0].clone()
}

fn has_first_segment(venue: &Venue) -> bool {
    venue.data().join("journal/000000000000.log").exists()
}

/// A stopped recorder that has one trade, and has acknowledged it.
fn stopped(venue: &Venue, members: &mut Members) -> Recorder {
    let mut recorder = Recorder::new(venue, "sqlite = \"records.db\"");
    recorder.start();
    members.trade("recorded");
    members.bid("open", "1000");
    recorder.await_current(venue);
    wait_until("the acknowledgement", || consumer(venue)["seq"].as_u64() > Some(0));
    recorder.stop();
    recorder
}

#[test]
fn a_replaced_recorder_host_resumes_after_an_outage_and_a_restart_of_the_venue() {
    let mut venue = forgetful(MIO).start();
    let mut members = Members::of(&venue);
    // Its position will need a snapshot, not the beginning of the log.
    wait_until("the first segment is reused", || {
        members.fill_log();
        !has_first_segment(&venue)
    });
    let mut recorder = stopped(&venue, &mut members);
    members.trade("missed");
    members.fill_log();
    venue.kill_9();
    venue.launch();
    let mut members = Members::with_reset(&venue);
    // A shadow engine that lags takes fewer snapshots, and so the venue itself needs more of its log.
    wait_until("retention is reported", || {
        members.fill_log();
        consumer(&venue)["retainedBytes"].as_u64() > Some(512_000)
    });
    recorder.lose_host();
    recorder.start();
    recorder.await_current(&venue);
    assert_eq!(Books::sqlite(&recorder, "records.db").rows("SELECT COUNT(*) FROM trades"), ["2"]);
    wait_until("the log is released", || {
        members.fill_log();
        std::fs::read_dir(venue.data().join("snapshots")).unwrap().count() < 10
    });
}

#[test]
fn a_removed_consumer_retains_nothing() {
    let venue = forgetful(MIO).start();
    let mut members = Members::of(&venue);
    let _recorder = stopped(&venue, &mut members);
    members.fill_log();
    assert!(has_first_segment(&venue));
    venue.operate_ok("consumers remove records");
    assert_eq!(consumer(&venue), Value::Null);
    wait_until("the first segment is reused", || {
        members.fill_log();
        !has_first_segment(&venue)
    });
}

#[test]
fn at_the_limit_the_venue_warns_and_goes_on_and_the_gap_is_recorded() {
    let venue = forgetful(MIO).set("log_stream.retention_mib", 1).start();
    let mut members = Members::of(&venue);
    let mut recorder = stopped(&venue, &mut members);
    members.trade("missed");
    wait_until("the warning", || {
        // A read waits for the shadow engine. Retention counts up to its snapshots, so one that
        // lagged would let it jump past the limit.
        venue.operate_ok("get venue");
        let consumer = consumer(&venue);
        if consumer["retainedBytes"].as_u64() <= Some(1 << 19) {
            (0..50).for_each(|_| members.ask());
        }
        venue.stderr().contains("log consumer records lags")
    });
    assert!(has_first_segment(&venue) && consumer(&venue)["lost"] == false);
    wait_until("the limit", || {
        members.fill_log();
        consumer(&venue)["lost"] == true
    });
    members.fill_log();
    members.trade("later");
    recorder.start();
    recorder.await_trouble("portcullis-records skip-gap");
    recorder.stop();
    assert!(recorder.run("skip-gap records.toml").unwrap().contains("skipped commands"));
    recorder.start();
    recorder.await_current(&venue);
    let books = Books::sqlite(&recorder, "records.db");
    assert_eq!(books.rows("SELECT COUNT(*), (SELECT COUNT(*) FROM gaps) FROM trades"), ["2 1"]);
    let missed = "SELECT amount FROM statement WHERE cause = 'gap' AND account = 'CLIENT1' AND asset = 'BTC'";
    assert_eq!(books.rows(missed), ["0.1"]);
    assert_eq!(books.rows("SELECT status FROM orders WHERE cl_ord_id = 'open'"), ["New"]);
}

#[test]
fn a_broken_store_does_not_fill_the_recorders_disk() {
    let venue = forgetful(MIO).start();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.add_store("broken", "sqlite = \"records.toml/records.db\"");
    recorder.configure(|config| config.add("data_mib", 1));
    recorder.start();
    let has = |path: &str| recorder.directory.join(path).exists();
    wait_until("the copy has begun", || has("data/journal/000000000000.log"));
    wait_until("the copy reuses its log", || {
        members.fill_log();
        !has("data/journal/000000000000.log")
    });
    members.trade("a");
    let seq = crate::recorder::last_command(&venue.data());
    recorder.await_status("the other store continues", |all| {
        all[0]["position"].as_u64() >= Some(seq) && all[1]["up"] == false
    });
    assert!(has_first_segment(&venue), "the venue retains the log for the broken one");
}
