//! `follow` without an operator: a venue that is not there yet, and a log that has moved on.

use super::copy::{Copy, end_of_log, hashes, venue_at};
use std::fs;
use std::path::{Path, PathBuf};
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::{Venue, free_address, wait_until};

fn venue_with_short_log() -> Venue {
    let mut venue = venue_at(&free_address(), "process", 100);
    venue.configure(|config| config.set("host.segment_kib", 128));
    venue
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::from_iter(fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()));
    paths.sort();
    paths
}

/// Trades until every segment that the venue has now is recycled.
fn outrun_copies(venue: &Venue) {
    let mut segments = entries(&venue.data().join("journal"));
    segments.retain(|path| path.extension().is_some_and(|it| it == "log"));
    let mut client = venue.connect("CLIENT1");
    client.log_on_with("141=Y|");
    let prefix = storage::identity::random_id() % 1_000_000;
    for number in (0..).take_while(|_| segments.iter().any(|path| path.exists())) {
        client.order(&format!("{prefix}-{number}"), "1", "1", "10");
        client.expect_skipping(&format!("35=8 11={prefix}-{number}"));
    }
    client.send("5", "");
    client.expect_skipping("35=5");
}

fn back_up(venue: &Venue, backup: &Venue) -> String {
    Copy::start(venue, &backup.data(), &["--once"]).wait()
}

#[test]
fn a_backup_is_repeated_across_recycled_segments_and_keeps_what_may_be_unique() {
    let [mut source, mut backup] = [0; 2].map(|_| venue_with_short_log());
    source.launch();
    back_up(&source, &backup);
    let kept_ends = || {
        let kept = entries(&backup.data().join("replaced"));
        Vec::from_iter(kept.iter().map(|copy| end_of_log(copy)))
    };
    let next_night = |source: &Venue| {
        let end = end_of_log(&backup.data());
        outrun_copies(source);
        let output = back_up(source, &backup);
        assert!(
            output.contains(&format!("after sequence {end}; receiving a snapshot")),
            "{output}"
        );
        end
    };
    next_night(&source);
    let second = next_night(&source);
    assert_eq!(kept_ends(), [second]);

    source.kill_9();
    source.launch_with("--restored");
    let [last_of_epoch, superseded, last] = [0; 3].map(|_| next_night(&source));
    let ends = kept_ends();
    assert!(ends.contains(&last_of_epoch) && ends.contains(&last), "{ends:?}");
    assert!(!ends.contains(&superseded), "{ends:?}");

    let copy = Copy::start(&source, &backup.data(), &[]);
    copy.wait_for("current at");
    source.stop();
    wait_until("the copy is whole", || end_of_log(&backup.data()) == end_of_log(&source.data()));
    copy.stop();
    assert_eq!(hashes(&backup), hashes(&source));
    backup.launch();
}

#[test]
fn a_copy_that_is_behind_is_not_replaced_by_another_log() {
    let [mut source, mut other, mut backup] = [0; 3].map(|_| venue_with_short_log());
    source.launch();
    other.launch();
    back_up(&source, &backup);
    let assert_kept = |venue: &Venue, backup: &Venue, reason: &str| {
        let end = end_of_log(&backup.data());
        let output = Copy::start(venue, &backup.data(), &[]).failure();
        assert!(output.contains(reason), "{output}");
        assert_eq!(end_of_log(&backup.data()), end);
    };
    outrun_copies(&other);
    assert_kept(&other, &backup, "follow the venue that this copy came from");

    // The copy was promoted, and the old primary has come back.
    backup.launch_with("--restored");
    backup.stop();
    outrun_copies(&source);
    assert_kept(&source, &backup, "a later feed epoch");

    fs::remove_file(backup.data().join("journal/log.id")).unwrap();
    assert_kept(&other, &backup, "no longer has the batches");
}

#[test]
fn a_swap_that_was_interrupted_after_any_move_is_completed() {
    let [mut source, mut backup] = [0; 2].map(|_| venue_with_short_log());
    source.launch();
    outrun_copies(&source);
    back_up(&source, &backup);
    outrun_copies(&source);
    back_up(&source, &backup);
    source.kill_9();
    let data = backup.data();
    let kept = entries(&data.join("replaced")).remove(0);
    let incoming = data.join("incoming");
    let moves = ["journal", "snapshots", "sessions", "feed"].map(|folder| {
        [(data.join(folder), kept.join(folder)), (incoming.join(folder), data.join(folder))]
    });
    let interrupt_after = |done: usize| {
        fs::create_dir(&incoming).unwrap();
        for (from, to) in moves.as_flattened()[done..].iter().rev() {
            fs::rename(to, from).unwrap();
        }
        let name = kept.file_name().unwrap().as_encoded_bytes();
        fs::write(data.join("replace.unfinished"), name).unwrap();
    };
    let (new, old_end) = (hashes(&backup), end_of_log(&kept));
    for done in 0..=8 {
        interrupt_after(done);
        Copy::start(&source, &data, &["--once"]).failure();
        assert_eq!((hashes(&backup), end_of_log(&kept)), (new.clone(), old_end), "{done}");
    }
    interrupt_after(1);
    backup.launch();
    assert!(end_of_log(&data) > new.1);
}

#[test]
fn a_standby_waits_for_its_venue_and_a_backup_does_not() {
    let [mut source, standby] = [0; 2].map(|_| venue_with_short_log());
    source.launch();
    source.stop();
    Copy::start(&source, &standby.data(), &["--once"]).failure();
    let copy = Copy::start(&source, &standby.data(), &[]);
    copy.wait_for("Retrying");
    source.launch();
    copy.wait_for("current at");
}

#[test]
fn a_dead_standby_is_a_problem_across_a_restart_until_it_returns_or_is_dismissed() {
    let [mut source, east, west, backup] = [0; 4].map(|_| venue_with_short_log());
    source.launch();
    back_up(&source, &backup);
    for (standby, name) in [(&east, "east"), (&west, "west")] {
        let _copy = Copy::start(&source, &standby.data(), &["--name", name]);
        let table = || fs::read_to_string(source.data().join("standbys.json"));
        wait_until("it is expected", || table().is_ok_and(|text| text.contains(name)));
    }
    source.kill_9();
    source.launch();
    assert_eq!(source.operate_ok("consumers")["rows"], serde_json::json!([]), "no retention");
    assert_eq!(await_raised("StandbyIsDown", || source.problems())["subject"], "east");
    let _returned = Copy::start(&source, &east.data(), &[]);
    wait_until("east is back", || {
        await_raised("StandbyIsDown", || source.problems())["subject"] == "west"
    });
    source.operate_ok("consumers remove west");
    await_cleared("StandbyIsDown", || source.problems());
}

#[test]
fn a_backup_keeps_the_reports_that_its_venue_has_lost() {
    let [mut source, backup] = [0; 2].map(|_| venue_with_short_log());
    source.launch();
    crate::tools::truncate::rest_orders(&mut source.log_on("CLIENT2"), "kept", 5);
    outrun_copies(&source);
    back_up(&source, &backup);
    source.stop();
    fs::write(source.data().join("sessions/2/1.out"), "").unwrap();
    source.launch();
    for _ in 0..3 {
        outrun_copies(&source);
        let output = back_up(&source, &backup);
        assert!(output.contains("are damaged"), "{output}");
    }
    let kept = entries(&backup.data().join("replaced"));
    assert!(kept.len() == 2 && kept[1].to_string_lossy().contains("undamaged-"), "{kept:?}");
}

#[test]
fn a_restored_venue_misses_the_standby_that_it_rejects_and_its_lost_commands_are_kept() {
    let [mut source, mut restored, east] = [0; 3].map(|_| venue_with_short_log());
    for venue in [&mut source, &mut restored] {
        venue.configure(|config| config.set("feed.epoch", 7));
    }
    source.launch();
    back_up(&source, &restored);
    source.operate_ok("phase ETH-USD halted");
    back_up(&source, &east);
    let lost_end = end_of_log(&east.data());
    source.kill_9();
    restored.launch_with("--restored");

    Copy::start(&restored, &east.data(), &["--name", "east"]).failure();
    for _ in 0..3 {
        outrun_copies(&restored);
        back_up(&restored, &east);
    }
    let kept = entries(&east.data().join("replaced"));
    assert_eq!((kept.len(), end_of_log(&kept[0])), (2, lost_end), "{kept:?}");
    assert_eq!(await_raised("StandbyIsDown", || restored.problems())["subject"], "east");
}
