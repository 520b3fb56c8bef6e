//! Status, exit code, `/ready` and metrics agree on what is wrong.

use crate::books::Books;
use crate::recorder::{Members, Recorder, venue};
use testkit::rig::MIO;
use testkit::rig::problems::{await_cleared, await_raised};

#[test]
fn a_changed_balance_and_an_unreachable_venue_are_reported_until_they_are_corrected() {
    let mut venue = venue(MIO);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    Members::of(&venue).trade("a");
    let assert_healthy = |venue: &testkit::Venue| {
        recorder.await_current(venue);
        recorder.run("status records.toml").unwrap();
        assert!(recorder.get("ready").is_some());
    };
    let assert_reported = |trouble: &str, metric: &str| {
        recorder.await_trouble(trouble);
        assert!(recorder.run("status records.toml").unwrap_err().contains(trouble));
        assert!(recorder.get("ready").is_none());
        let metrics = recorder.get("metrics").unwrap();
        assert!(
            metrics.contains(metric) && metrics.contains("healthy{store=\"test\"} 0"),
            "{metrics}"
        );
    };
    assert_healthy(&venue);

    let books = Books::sqlite(&recorder, "records.db");
    for (change, back, count) in [
        ("amount_e8 = amount_e8 + 1", "amount_e8 = amount_e8 - 1", 1),
        ("account = account + 1000", "account = account - 1000", 2),
    ] {
        books.rows(&format!("UPDATE balances SET {change} WHERE asset = 'BTC' AND account = 1"));
        assert_reported(
            "differ from the venue's",
            &format!("differences{{store=\"test\"}} {count}"),
        );
        assert_eq!(await_raised("BalancesDiffer", || venue.problems())["host"], "recorder records");
        books.rows(&format!(
            "UPDATE balances SET {back} WHERE asset = 'BTC' AND account % 1000 = 1"
        ));
        assert_healthy(&venue);
        await_cleared("BalancesDiffer", || venue.problems());
    }

    for ending in ["", "-wal", "-shm"] {
        std::fs::remove_file(recorder.directory.join(format!("records.db{ending}"))).unwrap();
    }
    testkit::wait_until("it is filled again", || recorder.directory.join("records.db").exists());
    assert_healthy(&venue);
    assert_eq!(books.rows("SELECT COUNT(*) FROM trades"), ["1"]);

    venue.kill_9();
    assert_reported("the venue is unreachable", "portcullis_records_venue_up 0");
    await_raised("RecorderHasLostTheVenue", || recorder.problems());
    venue.launch();
    assert_healthy(&venue);
    await_cleared("RecorderHasLostTheVenue", || recorder.problems());
}

#[test]
fn the_log_is_not_retained_for_a_second_recorder_of_the_same_name() {
    let venue = venue(MIO);
    let [mut first, mut second] = [0; 2].map(|_| Recorder::new(&venue, "sqlite = \"records.db\""));
    first.start();
    first.await_current(&venue);
    await_cleared("LogIsNotRetained", || first.problems());
    second.start();
    second.await_current(&venue);
    await_raised("LogIsNotRetained", || second.problems());
    second.stop();
    second.configure(|config| config.merge("name = \"second\""));
    second.start();
    second.await_current(&venue);
    await_cleared("LogIsNotRetained", || second.problems());
}

#[test]
fn every_command_in_a_remedy_runs() {
    let venue = venue(MIO);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    recorder.await_current(&venue);
    recorder.stop();
    for command in testkit::rig::remedies::commands_of("portcullis-records") {
        recorder.run(&command).unwrap();
    }
}
