//! A PostgreSQL database of 400 days, with the server's default settings.

use crate::books::{Books, DAY_NS, LAYOUTS};
use crate::recorder::{Members, Recorder, venue};
use crate::servers::postgres;
use serde_json::{Value, json};
use testkit::rig::URING;
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::{Venue, wait_until};

const DAYS: u64 = 400;

/// Records a trade, and a copy of its rows on each earlier day. The copies arrive as a dead letter,
/// so that the recorder chooses their partitions.
fn aged(venue: &Venue, books: &Books, settings: &str) -> Recorder {
    let mut recorder = Recorder::new(venue, &(books.store() + settings));
    recorder.start();
    recorder.await_current(venue);
    books.refuse(&books.stored("fills"), "trade_id > 0");
    Members::of(venue).trade("a");
    recorder.await_position(venue);
    recorder.stop();
    books.accept(&books.stored("fills"));
    let mut tables: Value =
        serde_json::from_str(&books.rows("SELECT table_rows FROM set_aside")[0]).unwrap();
    for name in ["fills", "executions", "ledger"] {
        let rows = tables[name].as_array_mut().unwrap();
        let first = rows[0].clone();
        for days_ago in (1..DAYS).rev() {
            let mut copy = first.clone();
            copy["time_ns"] = json!(first["time_ns"].as_u64().unwrap() - days_ago * DAY_NS);
            copy["trade_id"] = json!((1000 + days_ago).to_string());
            rows.push(copy);
        }
    }
    books.rows(&format!("UPDATE set_aside SET table_rows = '{tables}'"));
    recorder.run("retry records.toml").unwrap();
    assert_eq!(days_with_fills(books), DAYS);
    recorder
}

fn days_with_fills(books: &Books) -> u64 {
    books.rows(&format!("SELECT COUNT(DISTINCT time_ns / {DAY_NS}) FROM fills"))[0].parse().unwrap()
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn fifty_readers_fit_in_the_default_lock_table() {
    let Some(server) = postgres() else { return };
    for layout in LAYOUTS {
        let books = Books::in_new_database(&server);
        aged(&venue(URING), &books, &format!("{layout}\nkeep_days = {DAYS}"));
        let mut readers = Vec::from_iter((0..50).map(|_| books.client()));
        for reader in &mut readers {
            reader
                .batch_execute(
                    "BEGIN; SELECT * FROM statement WHERE firm = 1; SELECT * FROM trades",
                )
                .unwrap();
        }
        let partitions = format!(
            "SELECT COUNT(*) <= 5 FROM pg_inherits WHERE inhparent = '{}'::regclass",
            books.stored("fills")
        );
        assert_eq!(books.rows(&partitions), ["t"]);
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn keep_days_deletes_to_the_day_unless_a_subscriber_would_lose_the_rows() {
    let Some(server) = postgres() else { return };
    let books = Books::in_new_database(&server);
    let venue = venue(URING);
    let mut recorder = aged(&venue, &books, "");
    let sum = || books.rows("SELECT SUM(amount_e8) FROM ledger");
    let before = sum();
    recorder.configure(|config| config.add("store[test].keep_days", 20));
    // The first partition has 366 days. The test may pass midnight.
    for (sql, days) in [
        ("CREATE PUBLICATION replica FOR ALL TABLES", 34..=34),
        ("DROP PUBLICATION replica", 20..=21),
    ] {
        books.rows(sql);
        recorder.start();
        wait_until("old rows are deleted", || days_with_fills(&books) <= *days.end());
        recorder.stop();
        assert!(days.contains(&days_with_fills(&books)));
        assert_eq!(sum(), before);
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_foreign_key_delays_keep_days_only_while_a_row_needs_it_and_never_the_recording() {
    let Some(server) = postgres() else { return };
    let books = Books::in_new_database(&server);
    let venue = venue(URING);
    let mut recorder = aged(&venue, &books, "");
    books.rows(
        "CREATE TABLE notes AS SELECT trade_id, side, time_ns FROM fills ORDER BY time_ns LIMIT 1;
         ALTER TABLE notes ADD FOREIGN KEY (trade_id, side, time_ns) REFERENCES fills",
    );
    recorder.configure(|config| config.add("store[test].keep_days", 20));
    recorder.start();
    venue.operate_ok("set fees tiers=[{maker_ppm=1,taker_ppm=2}]");
    recorder.await_current(&venue);
    await_raised("RetentionFails", || recorder.problems());
    recorder.await_trouble("notes");
    recorder.stop();
    assert!(days_with_fills(&books) > 21);
    books.rows("DELETE FROM notes");
    recorder.start();
    wait_until("old rows are deleted", || days_with_fills(&books) <= 21);
    await_cleared("RetentionFails", || recorder.problems());
}
