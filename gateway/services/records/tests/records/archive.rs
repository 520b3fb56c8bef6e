//! The disaster drill: everything is lost but the archive. Its Parquet files are read by pyarrow.

use crate::books::Books;
use crate::load::setup;
use crate::recorder::{
    Members, Recorder, forgetful, fork, from_fixture, hashes, last_command, venue,
};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use storage::identity::Identity;
use testkit::rig::URING;
use testkit::{Venue, python, wait_until};

/// Restores the archive, and compares it with the venue's own log.
pub fn is_restored(venue: &mut Venue, recorder: &Recorder, place: &str) {
    let position = last_command(&venue.data());
    let data = recorder.directory.join("restored");
    let mut restore = recorder.command();
    let done = restore.args(["restore", place, "--data"]).arg(&data).output().unwrap();
    let output = String::from_utf8_lossy(&done.stdout);
    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(output.contains(&format!("up to command {position}")), "{position}: {output}{errors}");
    assert_eq!(hashes(&data), hashes(&venue.data()));
    let log = |data: &Path| Identity::read(&sys::RealDisk, data).unwrap().unwrap();
    assert_eq!(log(&data), log(&venue.data()).next_timeline());

    // The venue goes on with it, as if nothing had happened.
    std::fs::remove_dir_all(venue.data()).unwrap();
    std::fs::rename(&data, venue.data()).unwrap();
    venue.launch();
    let mut client = venue.connect("CLIENT1");
    client.log_on_with("141=Y|");
    client.send("H", "11=open|55=BTC-USD|54=1|");
    client.expect_skipping("35=8 150=I 11=open 39=0");
}

pub fn stop_at_the_end(venue: &Venue, recorder: &mut Recorder) {
    let seq = last_command(&venue.data());
    recorder.await_status("the archive has the whole log", |all| all[0]["position"] == seq);
    recorder.stop();
}

/// The venue has used the files of its first commands again before anybody kept them.
#[test]
#[ignore = "full tier: the archive feature"]
fn a_log_without_its_beginning_comes_back_as_well() {
    let mut venue =
        setup(URING).set("host.snapshot_commands", 500).set("host.segment_kib", 256).start();
    let mut members = Members::of(&venue);
    members.bid("open", "1000");
    let first = venue.data().join("journal/000000000000.log");
    let mut n = 0;
    while first.exists() {
        members.ask();
        n += 1;
        assert!(n < 100_000, "the log does not use its first file again");
    }
    let mut recorder = Recorder::new(&venue, "archive = \"archive\"\nevery_s = 0");
    recorder.start();
    let progress = recorder.directory.join("archive/progress.json");
    wait_until("the archive has begun", || progress.exists());
    members.trade("last");
    recorder.await_current(&venue);
    venue.stop();
    stop_at_the_end(&venue, &mut recorder);
    let place = recorder.directory.join("archive").display().to_string();
    is_restored(&mut venue, &recorder, &place);
}

#[test]
#[ignore = "full tier: the archive feature"]
fn an_archive_of_e73eab6_is_restored_and_continued() {
    let store = "archive = \"archive\"\nevery_s = 0";
    let (mut venue, mut recorder) = from_fixture(URING, "records-e73eab6", "archive", store);
    let place = recorder.directory.join("archive").display().to_string();

    let data = recorder.directory.join("as recorded");
    let done = recorder.command().args(["restore", &place, "--data"]).arg(&data).output().unwrap();
    assert!(done.status.success(), "{done:?}");
    let expected = std::fs::read(venue.directory().join("expected.json")).unwrap();
    let expected: Value = serde_json::from_slice(&expected).unwrap();
    assert_eq!(hashes(&data), ["stateHash", "eventHash"].map(|key| expected[key].clone()));

    recorder.start();
    let mut members = Members::with_reset(&venue);
    members.bid("open", "1000");
    members.trade("after");
    let progress = recorder.directory.join("archive/progress.json");
    wait_until("the archive has the whole log", || {
        let progress: Value = serde_json::from_slice(&std::fs::read(&progress).unwrap()).unwrap();
        progress["position"] == last_command(&venue.data())
    });
    venue.kill_9();
    stop_at_the_end(&venue, &mut recorder);
    recorder.run("verify archive").unwrap();
    is_restored(&mut venue, &recorder, &place);

    // Its old and new files are one table.
    let Some(python) = python(&["duckdb", "pyarrow"]) else { return };
    let script = "import duckdb; print(duckdb.sql(\"FROM read_parquet('fills/*/*.parquet', union_by_name = true) \
                  SELECT DISTINCT year(time_ns) > 2000\").fetchall())";
    let read = Command::new(python).current_dir(place).args(["-c", script]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&read.stdout), "[(True,)]\n", "{read:?}");
}

#[test]
#[ignore = "full tier: pyarrow"]
fn parquet_has_large_amounts_as_exact_decimals() {
    let Some(python) = python(&["duckdb", "pyarrow"]) else { return };
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, "archive = \"archive\"\nevery_s = 1");
    recorder.start();
    crate::recorder::trade_large_amounts(&venue);
    let script = "import sys, pyarrow.dataset as d; \
                  rows = lambda name: d.dataset(f'{sys.argv[1]}/{name}', partitioning='hive').to_table().drop(['time']).to_pylist(); \
                  print(*[(str(row['amount']), row['amount_e8']) for row in rows('ledger') if abs(row['amount']) > 10**19], \
                        sum(row['value'] for row in rows('fills')), {(r['symbol'], r['firm']) for r in rows('fills')})";
    let expected = "('100000000000000000000.00000000', None) ('-100000000000000000000.00000000', None) 3000000.00000000 {('DOGE', 70)}\n";
    wait_until("the files have them", || {
        let read = Command::new(&python)
            .args(["-c", script])
            .arg(recorder.directory.join("archive"))
            .output()
            .unwrap();
        let found = String::from_utf8_lossy(&read.stdout);
        found.len() == expected.len() && expected.split(' ').all(|part| found.contains(part))
    });
}

/// The files of a folder of the recorder's archive, in order.
fn files(recorder: &Recorder, folder: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(recorder.directory.join("archive").join(folder)).unwrap();
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// A stopped venue and its archive, which has a file for each of six trades, and bases.
fn archived() -> (Venue, Recorder) {
    let mut venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder =
        Recorder::new(&venue, "archive = \"archive\"\nevery_s = 0\nbase_commands = 4");
    recorder.start();
    members.bid("open", "1000");
    for n in 0..6 {
        members.trade(&format!("n{n}-"));
        recorder.await_current(&venue);
    }
    venue.kill_9();
    stop_at_the_end(&venue, &mut recorder);
    (venue, recorder)
}

#[test]
#[ignore = "full tier: the archive feature"]
fn a_restore_needs_only_the_log_after_a_recent_base() {
    let (mut venue, recorder) = archived();
    let state_hash = hashes(&venue.data())[0].as_str().unwrap().to_owned();
    assert!(recorder.run("verify archive").unwrap().contains(state_hash.trim_start_matches("0x")));
    std::fs::remove_file(&files(&recorder, "log")[0]).unwrap();
    assert!(recorder.run("verify archive").unwrap_err().contains("commands 1 to"));
    recorder.run(&format!("verify archive --from {}", last_command(&venue.data()) - 1)).unwrap();
    let place = recorder.directory.join("archive").display().to_string();
    is_restored(&mut venue, &recorder, &place);

    // What was sent before that base is filled as a gap, and the rest is sent again.
    let mut client = venue.connect("CLIENT2");
    client.next_out = 8;
    client.log_on_after_gap();
    client.send("2", "7=1|16=0|");
    client.expect_skipping("35=4 34=1 123=Y");
    client.expect_skipping("35=8 43=Y 150=F 11=n5-2");
    assert!(venue.journal("verify", &[]).status.success());
}

#[test]
#[ignore = "full tier: the archive feature"]
fn a_damaged_archive_restores_nothing_but_what_is_asked_for() {
    let (_venue, recorder) = archived();
    std::fs::remove_dir_all(recorder.directory.join("archive/bases")).unwrap();
    let log = files(&recorder, "log");
    let first_of =
        |file: &Path| file.file_name().unwrap().to_str().unwrap()[..20].parse::<u64>().unwrap();
    let damages: [fn(&Path); 3] = [
        |file| std::fs::remove_file(file).unwrap(),
        |file| std::fs::write(file, "").unwrap(),
        |file| {
            let mut content = std::fs::read(file).unwrap();
            content[40] ^= 1;
            std::fs::write(file, content).unwrap();
        },
    ];
    for (file, damage) in [&log[log.len() - 2], &log[log.len() - 1]]
        .iter()
        .flat_map(|it| damages.map(|how| (it, how)))
    {
        let content = std::fs::read(file).unwrap();
        damage(file);
        let error = recorder.run("restore archive --data restored").unwrap_err();
        let before = first_of(file) - 1;
        assert!(error.contains(&format!("{:020}", before + 1)), "{error}");
        assert!(!recorder.directory.join("restored").exists());
        let output =
            recorder.run(&format!("restore archive --data restored --until {before}")).unwrap();
        assert!(output.contains(&format!("up to command {before}\n")), "{output}");

        // The same end by its time.
        let time = output.split("ends at ").nth(1).unwrap().split(';').next().unwrap();
        let by_time = recorder.run(&format!("restore archive --data by-time --until {time}"));
        assert!(
            by_time.unwrap_err().contains("nothing was restored"),
            "it cannot know the next time"
        );
        std::fs::write(file, content).unwrap();
        recorder.run(&format!("restore archive --data by-time --until {time}")).unwrap();
        let [a, b] = ["restored", "by-time"].map(|name| recorder.directory.join(name));
        assert_eq!(hashes(&a), hashes(&b));
        [a, b].iter().for_each(|data| std::fs::remove_dir_all(data).unwrap());
    }
    for until in ["99999", "2999-01-01T00:00:00Z", "2001-01-01T00:00:00Z", "2026-12-21T14:30"] {
        assert!(
            recorder
                .run(&format!("restore archive --data x --until {until}"))
                .unwrap_err()
                .contains("--until")
        );
    }
}

#[test]
#[ignore = "full tier: the archive feature"]
fn verify_finds_a_parquet_file_that_is_missing_damaged_or_doubled() {
    let (_venue, recorder) = archived();
    let day = files(&recorder, "fills").pop().unwrap();
    let file = files(&recorder, day.to_str().unwrap()).pop().unwrap();
    let mut content = std::fs::read(&file).unwrap();
    for copy in [day.join("copy.parquet"), file.with_extension("2.parquet")] {
        std::fs::rename(&file, &copy).unwrap();
        assert!(recorder.run("verify archive").is_err());
        std::fs::copy(&copy, &file).unwrap();
        assert!(recorder.run("verify archive").unwrap_err().contains("does not belong"));
        std::fs::remove_file(copy).unwrap();
    }
    content[50] ^= 1;
    std::fs::write(&file, content).unwrap();
    assert!(recorder.run("verify archive").unwrap_err().contains("its checksum is wrong"));
    std::fs::remove_file(&file).unwrap();
    assert!(recorder.run("verify archive").unwrap_err().contains("is missing"));
}

#[test]
#[ignore = "full tier: the archive feature"]
fn a_damaged_base_is_skipped() {
    let (venue, recorder) = archived();
    files(&recorder, "bases")
        .iter()
        .rev()
        .take(2)
        .for_each(|base| std::fs::write(base, "x").unwrap());
    assert!(recorder.run("verify archive").unwrap_err().contains("is damaged"));
    assert!(recorder.run("restore archive --data restored").unwrap().contains("is skipped"));
    assert_eq!(hashes(&recorder.directory.join("restored")), hashes(&venue.data()));
}

#[test]
#[ignore = "full tier: the archive feature"]
fn an_archive_that_has_vanished_is_reported_or_filled_again() {
    let (mut venue, mut recorder) = archived();
    venue.launch();
    recorder.start();
    recorder.await_current(&venue);
    std::fs::rename(recorder.directory.join("archive"), recorder.directory.join("gone")).unwrap();
    Members::with_reset(&venue).trade("later");
    let is_whole = || recorder.run("verify archive").is_ok();
    recorder.await_status("it is noticed", |all| {
        all[0]["trouble"].as_str().unwrap().contains("no progress.json") || is_whole()
    });
}

#[test]
#[ignore = "full tier: the archive feature"]
fn an_interrupted_write_is_completed_with_the_same_files() {
    let (mut venue, mut recorder) = archived();
    let progress = recorder.directory.join("archive/progress.json");
    let before = std::fs::read(&progress).unwrap();
    venue.launch();
    recorder.start();
    let mut members = Members::with_reset(&venue);
    (0..3).for_each(|n| members.trade(&format!("later{n}-")));
    recorder.await_current(&venue);
    recorder.kill();
    std::fs::write(&progress, before).unwrap();
    members.trade("last");
    recorder.start();
    recorder.await_current(&venue);
    recorder.run("verify archive").unwrap();
}

#[test]
#[ignore = "full tier: the archive feature"]
fn stores_are_refilled_from_the_archive_when_the_venue_has_reused_its_log() {
    let venue = forgetful(URING).start();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.add_store("archive", "archive = \"archive\"\nevery_s = 0\nbase_commands = 300");
    recorder.start();
    members.trade("first");
    recorder.await_current(&venue);
    let books = Books::sqlite(&recorder, "records.db");
    books.rows(&format!("VACUUM INTO '{}'", recorder.directory.join("backup.db").display()));
    members.trade("second");
    wait_until("the first segment is reused", || {
        members.fill_log();
        !venue.data().join("journal/000000000000.log").exists()
    });
    members.trade("third");
    recorder.await_current(&venue);
    recorder.lose_host();
    recorder.add_store("backup", "sqlite = \"backup.db\"");
    recorder.add_store("empty", "sqlite = \"empty.db\"");
    recorder.add_store("copy", "archive = \"copy\"\nevery_s = 0");
    recorder.start();
    recorder.await_current(&venue);
    for file in ["backup.db", "empty.db"] {
        Books::sqlite(&recorder, file).assert_equal(&books);
    }
    assert!(recorder.run("verify copy").unwrap().contains("commands 1 to"));
}

#[test]
#[ignore = "full tier: the archive feature"]
fn an_archive_that_is_ahead_of_a_restore_is_rewound_and_continued() {
    let (mut venue, mut recorder) = archived();
    recorder.configure(|config| config.set("store[test].every_s", 1));
    venue.launch();
    fork(&mut venue, |venue| {
        let mut members = Members::with_reset(venue);
        members.trade_at("lost", "77777");
        venue.operate_ok("deposit 5 USD 1/CLIENT1");
        // Its file has commands from before the fork as well.
        recorder.start();
        recorder.await_current(venue);
        recorder.lose_host();
    });
    Members::with_reset(&venue).trade("new");
    recorder.start();
    recorder.await_trouble("portcullis-records rewind");
    recorder.stop();
    let output = recorder.run("rewind records.toml").unwrap();
    assert!(
        output.contains("lost trades: 1\n") && output.contains("at 77777  1/CLIENT1"),
        "{output}"
    );
    recorder.start();
    recorder.await_current(&venue);
    venue.await_healthy();
    venue.kill_9();
    stop_at_the_end(&venue, &mut recorder);
    recorder.run("verify archive").unwrap();
    assert_eq!(files(&recorder, "lost").len(), 1);
    let place = recorder.directory.join("archive").display().to_string();
    is_restored(&mut venue, &recorder, &place);
}

#[test]
#[ignore = "full tier: the archive feature"]
fn an_archive_that_disappears_is_not_begun_again() {
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "archive = \"mount\"\nevery_s = 1");
    recorder.start();
    members.trade("before");
    recorder.await_current(&venue);
    let [mount, device] = ["mount", "device"].map(|name| recorder.directory.join(name));
    std::fs::rename(&mount, &device).unwrap();
    members.trade("meanwhile");
    recorder.await_trouble("no progress.json any more");
    // The recorder creates the directory for each attempt.
    testkit::wait_until("the archive is back", || {
        let _ = std::fs::remove_dir_all(&mount);
        std::fs::rename(&device, &mount).is_ok()
    });
    recorder.await_current(&venue);
    recorder.stop();
    recorder.run("verify mount").unwrap();
}
