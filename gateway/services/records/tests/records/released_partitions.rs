//! Continues the two partitions that releases 0.2.0 to 0.6.0 left with transfers in transit, and
//! their databases and archives: `gateway/tests/fixtures/README.md`.

use crate::books::Books;
use crate::recorder::{Recorder, hashes, last_command};
use serde_json::Value;
use std::path::{Path, PathBuf};
use testkit::rig::{Setup, URING};
use testkit::{Venue, unpack_fixture, wait_until};

const OF_0_2_0: &str = "partitions-caca6806";
const OF_0_3_0: &str = "partitions-84a04c31";
const OF_0_4_0: &str = "partitions-db69a91f";
const OF_0_5_0: &str = "partitions-56fe72d7";
const OF_0_6_0: &str = "partitions-17ce9a74";
const OF_0_7_0: &str = "partitions-9965fa34";
const OF_0_8_0: &str = "partitions-3785b1d2";

fn logs([one, two]: &[Venue; 2]) -> [PathBuf; 2] {
    [one.data(), two.data().join("partition-2")]
}

fn assert_recorded_hashes(venue: &Venue, log: &Path) {
    let expected = std::fs::read(venue.directory().join("expected.json")).unwrap();
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    assert_eq!(hashes(log), ["stateHash", "eventHash"].map(|key| expected[key].clone()));
}

fn transfers_in_transit(venue: &Venue) -> usize {
    venue.read_partition("show transfers")["rows"].as_array().unwrap().len()
}

fn start_venue(fixture: &str) -> [Venue; 2] {
    start_venue_with(fixture, "")
}

/// Starts both partitions with more settings in their files, and waits until the transfers have
/// arrived.
fn start_venue_with(fixture: &str, settings: &str) -> [Venue; 2] {
    let mut venues = [1, 2].map(|number| {
        let mut venue = Setup::on(URING).options(&format!("--only {number}")).prepare();
        unpack_fixture(fixture, &format!("partition-{number}"), venue.directory());
        venue.configure(|config| config.with_long_timeouts().merge(settings));
        venue
    });
    for (venue, log) in venues.iter().zip(logs(&venues)) {
        assert_recorded_hashes(venue, &log);
    }
    let [one, two] = &mut venues;
    one.launch();
    assert_eq!(transfers_in_transit(one), 2);
    if fixture == OF_0_2_0 {
        let deposit =
            one.operate("ledger deposit 1 USD to=3/CLIENT3 reference=perhaps-booked-there");
        assert_eq!(deposit["outcome"], "unavailable");
    }
    let link = format!("[log_stream]\nfirst_partition = [\"{}\"]", one.log_stream());
    two.configure(|config| config.merge(&link));
    two.launch();
    wait_until("the transfers have arrived", || {
        venues.iter().all(|it| transfers_in_transit(it) == 0)
    });
    venues[0].operate_ok("reopen");
    venues
}

fn unpack_recorder(fixture: &str, [one, two]: &[Venue; 2], name: &str, store: &str) -> Recorder {
    let recorder = Recorder::named(one, name, store);
    let table = format!("[[partition]]\nnumber = 2\nhosts = [\"{}\"]", two.log_stream());
    recorder.configure(|config| config.merge(&table));
    unpack_fixture(fixture, "records", &recorder.directory);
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
    let venues = start_venue(OF_0_2_0);
    let retry = "ledger transfer 400 USD from=3/CLIENT3 to_partition=2 reference=early-from-1";
    assert_eq!(venues[0].operate_ok(retry)["repeated"], true);
    let mut recorder = unpack_recorder(OF_0_2_0, &venues, "sqlite", "sqlite = \"records.db\"");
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

/// The USD of an account in a partition: `BALANCE RESERVED`.
fn placed_usd(partition: &Venue, options: &str, account: &str) -> String {
    let table = partition.operate_ok(&format!("{options} show balances {account}"));
    let row = table["rows"].as_array().unwrap().iter().find(|row| row["asset"] == "USD").unwrap();
    ["balance", "reserved"].map(|column| row[column].as_str().unwrap()).join(" ")
}

/// Whether the catalogs of both partitions have this value of `auctions_wait_for_operator`.
fn both_have_auction_setting(venues: &[Venue; 2], value: bool) -> bool {
    let setting = |venue: &Venue| venue.operate_ok("get venue")["data"].take();
    venues.iter().all(|venue| setting(venue)["auctions_wait_for_operator"] == value)
}

#[test]
fn a_file_that_needs_the_new_version_waits_for_the_other_partition() {
    let venues = start_venue_with(OF_0_3_0, "[venue]\nauctions_wait_for_operator = false");
    wait_until("the file has been applied", || both_have_auction_setting(&venues, false));
}

#[test]
fn moved_funds_stay_where_they_are_and_in_no_statement() {
    let venues = start_venue(OF_0_3_0);
    // The upgrade keeps this setting, and partition 1 copies it like any other.
    wait_until("both catalogs have the setting", || both_have_auction_setting(&venues, true));
    continue_with_moved_funds(OF_0_3_0, &venues, ["49999899.8 0", "50000100.2 200.4"]);
}

#[test]
fn the_moved_funds_of_0_4_0_stay_too() {
    continue_with_moved_funds(OF_0_4_0, &start_venue(OF_0_4_0), ["99998998 0", "1002 200.4"]);
}

#[test]
fn the_moved_funds_of_0_5_0_stay_too() {
    continue_with_moved_funds(OF_0_5_0, &start_venue(OF_0_5_0), ["99998998 0", "1002 200.4"]);
}

#[test]
fn the_moved_funds_of_0_6_0_stay_too() {
    continue_with_moved_funds(OF_0_6_0, &start_venue(OF_0_6_0), ["99998998 0", "1002 200.4"]);
}

#[test]
fn the_moved_funds_of_0_7_0_stay_too() {
    continue_with_moved_funds(OF_0_7_0, &start_venue(OF_0_7_0), ["99998998 0", "1002 200.4"]);
}

#[test]
fn the_moved_funds_of_0_8_0_stay_too() {
    continue_with_moved_funds(OF_0_8_0, &start_venue(OF_0_8_0), ["99998998 0", "1002 200.4"]);
}

/// `after_fetch` is the [`placed_usd`] of CLIENT6 in each partition.
fn continue_with_moved_funds(fixture: &str, venues: &[Venue; 2], after_fetch: [&str; 2]) {
    let [one, two] = venues;
    let retry = "ledger transfer 400 USD from=3/CLIENT3 to_partition=2 reference=early-from-1";
    assert_eq!(one.operate_ok(retry)["repeated"], true);
    let mut recorder = unpack_recorder(fixture, venues, "sqlite", "sqlite = \"records.db\"");
    trade_and_record(venues, &mut recorder);
    let placed =
        |account| [placed_usd(one, "--partition 1", account), placed_usd(two, "", account)];
    assert_eq!(placed("3/CLIENT3"), ["99951571 0", "47928.5 0"]);
    assert_eq!(placed("6/CLIENT6"), after_fetch);

    let databases = ["records.db", "records-p2.db"].map(|file| Books::sqlite(&recorder, file));
    let in_each = |sql| databases.each_ref().map(|books| books.rows(sql).join(", "));
    assert_eq!(
        in_each("SELECT balance FROM account_balances WHERE firm = 3 AND asset = 'USD'"),
        ["100000000", "-500.5"]
    );
    assert_eq!(in_each("SELECT COUNT(*) FROM trades"), ["1", "2"]);

    // A withdrawal fetches back all that the open bid leaves free.
    one.operate_ok("withdraw 99999799.6 USD 6/CLIENT6");
    assert_eq!(placed_usd(two, "", "6/CLIENT6"), "200.4 200.4");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_2_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_2_0, "archive-p2", "archive/partition-2");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_3_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_3_0, "archive/partition-2", "archive-p2");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_4_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_4_0, "archive/partition-2", "archive-p2");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_5_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_5_0, "archive/partition-2", "archive-p2");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_6_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_6_0, "archive/partition-2", "archive-p2");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_7_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_7_0, "archive/partition-2", "archive-p2");
}

#[cfg(feature = "archive")]
#[test]
fn the_archives_of_0_8_0_restore_as_recorded_and_continue() {
    continue_archives(OF_0_8_0, "archive/partition-2", "archive-p2");
}

/// Partition 2 must stay in `second_archive`, and not begin another one in `unused`.
#[cfg(feature = "archive")]
fn continue_archives(fixture: &str, second_archive: &str, unused: &str) {
    let venues = start_venue(fixture);
    let mut recorder =
        unpack_recorder(fixture, &venues, "archive", "archive = \"archive\"\nevery_s = 1");
    let archives = ["archive", second_archive];
    for (venue, archive) in venues.iter().zip(archives) {
        recorder.run(&format!("restore {archive} --data of-{archive}")).unwrap();
        assert_recorded_hashes(venue, &recorder.directory.join(format!("of-{archive}")));
    }
    trade_and_record(&venues, &mut recorder);
    recorder.stop();
    for archive in archives {
        recorder.run(&format!("verify {archive}")).unwrap();
    }
    assert!(!recorder.directory.join(unused).exists());
    let verified = recorder.run("verify archive --partition 2").unwrap();
    assert!(verified.starts_with(&format!("{second_archive}: ")), "{verified}");
}
