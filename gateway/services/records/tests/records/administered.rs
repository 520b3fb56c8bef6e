//! Continues the stores of 135b187a, which have holds and a long asset name:
//! `gateway/tests/fixtures/README.md`. They must end up equal to stores that are filled anew.

use crate::books::Books;
use crate::recorder::{Recorder, from_fixture};
use testkit::Venue;
use testkit::rig::MIO;

const FIXTURE: &str = "records-135b187a";

/// Fills the open offer, settles the hold, and adds an asset whose name has the old one's hash.
fn continue_trading(venue: &Venue) {
    let mut buyer = venue.log_on("CLIENT4");
    buyer.send("D", "11=rest|55=SHARE|54=1|60=NOW|38=90|40=2|44=10|");
    buyer.expect_skipping("35=8 150=F 39=2");
    venue.operate_ok("ledger withdrawal 200 USD from=70/ANN hold=payout reference=paid");
    venue.operate_ok("create asset GB00BMTS0Z37");
    venue.operate_ok("ledger deposit 8 GB00BMTS0Z37 to=70/DESK reference=other");
}

#[test]
fn a_database_of_135b187a_is_continued_without_gap_or_duplicate() {
    let (venue, mut recorder) = from_fixture(MIO, FIXTURE, "sqlite", "sqlite = \"records.db\"");
    let books = Books::sqlite(&recorder, "records.db");
    let balances = "SELECT a.name, asset, amount_e8 / 100000000 FROM balances \
                    JOIN accounts a USING (account) WHERE a.firm = 70 ORDER BY 1, 2";
    assert_eq!(books.rows(balances), ["ANN USD 1000", "DESK GB00BK1PKQ95 490", "DESK USD 100"]);
    assert_eq!(books.rows("SELECT COUNT(*) FROM trades"), ["3"]);

    recorder.start();
    continue_trading(&venue);
    let mut fresh = Recorder::new(&venue, "sqlite = \"fresh.db\"");
    fresh.start();
    recorder.await_current(&venue);
    fresh.await_current(&venue);
    assert_eq!(
        books.rows(balances),
        ["ANN USD 800", "DESK GB00BK1PKQ95 400", "DESK GB00BMTS0Z37 8", "DESK USD 1000"]
    );
    assert_eq!(books.rows("SELECT COUNT(*) FROM trades"), ["4"]);
    assert_eq!(
        books.rows("SELECT reference FROM bookings ORDER BY seq"),
        ["custody", "wire", "payout", "payout-reduced", "paid", "other"]
    );
    books.await_backfill();
    books.assert_equal(&Books::sqlite(&fresh, "fresh.db"));
}

#[cfg(feature = "archive")]
mod archive {
    use super::*;
    use crate::recorder::{hashes, last_command};
    use parquet::file::reader::SerializedFileReader;
    use serde_json::Value;
    use std::path::{Path, PathBuf};

    const STORE: &str = "archive = \"archive\"\nevery_s = 0";

    /// Restores the archive into a new directory.
    fn restore(recorder: &Recorder, folder: &str) -> PathBuf {
        let place = recorder.directory.join("archive");
        recorder.run(&format!("restore {} --data {folder}", place.display())).unwrap();
        recorder.directory.join(folder)
    }

    /// The rows of all Parquet files at or below `path`, sorted.
    fn rows(path: &Path) -> Vec<String> {
        let mut all: Vec<_> = if path.is_dir() {
            path.read_dir().unwrap().flat_map(|entry| rows(&entry.unwrap().path())).collect()
        } else {
            let file = SerializedFileReader::try_from(path).unwrap();
            file.into_iter().map(|row| row.unwrap().to_string()).collect()
        };
        all.sort();
        all
    }

    #[test]
    #[ignore = "full tier: the archive feature"]
    fn an_archive_of_135b187a_is_restored_and_continued_without_gap_or_duplicate() {
        let (mut venue, mut recorder) = from_fixture(MIO, FIXTURE, "archive", STORE);
        let expected = std::fs::read(venue.directory().join("expected.json")).unwrap();
        let expected: Value = serde_json::from_slice(&expected).unwrap();
        let expected = ["stateHash", "eventHash"].map(|key| expected[key].clone());
        assert_eq!(hashes(&restore(&recorder, "as-recorded")), expected);

        recorder.start();
        continue_trading(&venue);
        let mut fresh = Recorder::new(&venue, STORE);
        fresh.start();
        fresh.await_current(&venue);
        fresh.stop();
        recorder.await_current(&venue);
        venue.stop();
        let end = last_command(&venue.data());
        recorder.await_status("the archive has the whole log", |all| all[0]["position"] == end);
        recorder.stop();
        recorder.run("verify archive").unwrap();
        let table = |of: &Recorder, name| rows(&of.directory.join("archive").join(name));
        assert_eq!(table(&recorder, "fills").len(), 8);
        for name in ["fills", "executions", "ledger"] {
            // An archive keeps the columns that it began with, and `time` is newer.
            let without_time =
                |row: String| row.rsplit_once(", time: ").unwrap().0.to_owned() + "}";
            let expected = Vec::from_iter(table(&fresh, name).into_iter().map(without_time));
            assert_eq!(table(&recorder, name), expected, "{name}");
        }

        let restored = restore(&recorder, "continued");
        assert_eq!(hashes(&restored), hashes(&venue.data()));
        std::fs::remove_dir_all(venue.data()).unwrap();
        std::fs::rename(restored, venue.data()).unwrap();
        venue.launch();
        venue.operate_ok("withdraw 400 GB00BK1PKQ95 70/DESK");
        assert_eq!(
            venue.operate("withdraw 9 GB00BMTS0Z37 70/DESK")["result"],
            "InsufficientBalance"
        );
        venue.connect("DESK").log_on_with("141=Y|");
    }
}
