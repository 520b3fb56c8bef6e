//! Continues the two partitions that release 0.2.0 left with transfers in transit, and their
//! databases and archives: `gateway/tests/fixtures/README.md`.

use crate::books::Books;
use crate::recorder::{Recorder, hashes, last_command};
use serde_json::Value;
use std::path::{Path, PathBuf};
use testkit::rig::{Setup, URING};
use testkit::{Venue, unpack_fixture, wait_until};

const FIXTURE: &str = "partitions-caca6806";

fn logs([one, two]: &[Venue; 2]) -> [PathBuf; 2] {
    [one.data(), two.data().join("partition-2")]
}

fn assert_recorded_hashes(venue: &Venue, log: &Path) {
    let expected = std::fs::read(venue.directory().join("expected.json")).unwrap();
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    assert_eq!(hashes(log), ["stateHash", "eventHash"].map(|key| expected[key].clone()));
}

fn transfers_in_transit(venue: &Venue) -> usize {
    venue.operate_ok("show transfers")["rows"].as_array().unwrap().len()
}

/// Starts both partitions, and waits until the transfers have arrived.
fn start_venue() -> [Venue; 2] {
    let mut venues = [1, 2].map(|number| {
        let mut venue = Setup::on(URING).options(&format!("--only {number}")).prepare();
        unpack_fixture(FIXTURE, &format!("partition-{number}"), venue.directory());
        venue.configure(|config| config.with_long_timeouts());
        venue
    });
    for (venue, log) in venues.iter().zip(logs(&venues)) {
        assert_recorded_hashes(venue, &log);
    }
    let [one, two] = &mut venues;
    one.launch();
    assert_eq!(transfers_in_transit(one), 2);
    let deposit = one.operate("ledger deposit 1 USD to=3/CLIENT3 reference=perhaps-booked-there");
    assert_eq!(deposit["outcome"], "unavailable");
    let link = format!("[log_stream]\nfirst_partition = [\"{}\"]", one.log_stream());
    two.configure(|config| config.merge(&link));
    two.launch();
    wait_until("the transfers have arrived", || {
        venues.iter().all(|it| transfers_in_transit(it) == 0)
    });
    venues
}

fn unpack_recorder([one, two]: &[Venue; 2], name: &str, store: &str) -> Recorder {
    let recorder = Recorder::named(one, name, store);
    let table = format!("[[partition]]\nnumber = 2\nhosts = [\"{}\"]", two.log_stream());
    recorder.configure(|config| config.merge(&table));
    unpack_fixture(FIXTURE, "records", &recorder.directory);
    recorder
}

/// Fills the rest of the routed order, and records that.
fn trade_and_record(venues: &[Venue; 2], recorder: &mut Recorder) {
    let mut owner = venues[0].connect("CLIENT3");
    owner.next_out = 3;
    owner.log_on_after_gap();
    let mut seller = venues[0].log_on("CLIENT5");
    seller.send("D", "11=rest|55=ETH-USD|54=2|60=NOW|38=3|40=2|44=100|");
    owner.expect_skipping("35=8 150=F 39=2 11=resting 32=3 14=5");
    recorder.start();
    let ends = logs(venues).map(|log| last_command(&log));
    recorder.await_status("both stores are current", |all| {
        let mut stores = all.iter().zip(ends);
        stores
            .all(|(store, seq)| store["healthy"] == true && store["position"].as_u64() >= Some(seq))
    });
}

#[test]
fn transfers_in_transit_arrive_once_and_the_databases_continue() {
    let venues = start_venue();
    let retry = "ledger transfer 400 USD from=3/CLIENT3 to_partition=2 reference=early-from-1";
    assert_eq!(venues[0].operate_ok(retry)["repeated"], true);
    let mut recorder = unpack_recorder(&venues, "sqlite", "sqlite = \"records.db\"");
    trade_and_record(&venues, &mut recorder);
    let databases = ["records.db", "records-p2.db"].map(|file| Books::sqlite(&recorder, file));
    let in_each = |sql| databases.each_ref().map(|books| books.rows(sql).join(", "));
    assert_eq!(
        in_each("SELECT reference FROM bookings WHERE kind = 'transfer-in' ORDER BY seq"),
        ["early-from-2, late-from-2", "completed, early-from-1, late-from-1"]
    );
    assert_eq!(
        in_each("SELECT balance FROM account_balances WHERE firm = 3 AND asset = 'USD'"),
        ["99951571", "47928.5"]
    );
    assert_eq!(in_each("SELECT COUNT(*) FROM trades"), ["1", "2"]);
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_restore_as_recorded_and_continue() {
    let venues = start_venue();
    let mut recorder = unpack_recorder(&venues, "archive", "archive = \"archive\"\nevery_s = 1");
    let archives = ["archive", "archive-p2"];
    for (venue, archive) in venues.iter().zip(archives) {
        recorder.run(&format!("restore {archive} --data of-{archive}")).unwrap();
        assert_recorded_hashes(venue, &recorder.directory.join(format!("of-{archive}")));
    }
    trade_and_record(&venues, &mut recorder);
    recorder.stop();
    for archive in archives {
        recorder.run(&format!("verify {archive}")).unwrap();
    }
    assert!(!recorder.directory.join("archive/partition-2").exists());
    let verified = recorder.run("verify archive --partition 2").unwrap();
    assert!(verified.starts_with("archive-p2: "), "{verified}");
}
