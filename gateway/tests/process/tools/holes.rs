//! Starts on a log with the hole of a power loss, and on a directory that has lost its log.

use super::lost_end::{reboot, shell};
use super::truncate::{assert_has, rest_orders};
use crate::kill::venue::small;
use crate::log_stream::copy::{Copy, end_of_log, same_batches, venue};
use gateway::cli::journal::JournalFiles;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use storage::membership::StoredVote;
use sys::RealDisk;
use testkit::rig::{Cluster, URING};
use testkit::{Venue, program, wait_until};

const HOLE: &str = "the power loss has left a hole in the log";

/// Zeroes the header of the tenth batch from the end.
fn make_hole(data: &Path) {
    let mut files = JournalFiles::open(data).unwrap();
    let mut ends = Vec::new();
    while files.next_batch().unwrap().is_some() {
        ends.push(files.tail().unwrap().position);
    }
    let offset = ends[ends.len() - 11] * engine::log::BATCH_ALIGN as u64;
    let segment = data.join("journal/000000000000.log");
    std::fs::File::options()
        .write(true)
        .open(segment)
        .unwrap()
        .write_all_at(&[0; 64], offset)
        .unwrap();
}

fn with_orders(durability: &str) -> Venue {
    let mut venue = venue(durability, 0);
    venue.launch();
    add_orders(&venue);
    venue
}

/// Each is a batch.
fn add_orders(venue: &Venue) {
    let mut client = venue.log_on("CLIENT1");
    for number in 0..30 {
        client.order(&format!("o{number}"), "1", "1", "10");
        client.expect_skipping(&format!("150=0 11=o{number}"));
    }
}

/// The error of a start with `--restored`, which must change no file.
fn refusal(venue: &Venue) -> String {
    let digests = "find data -type f ! -name '*lock*' -exec cksum {} + | sort";
    shell(venue, &format!("{digests} > before"));
    let output = venue.serve_with(program()).arg("--restored").output().unwrap();
    assert!(!output.status.success());
    shell(venue, &format!("{digests} | diff before -"));
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn a_restore_reopens_at_a_hole_like_a_plain_start_and_changes_nothing_if_it_is_refused() {
    let mut venue = venue("process", 0);
    venue.launch();
    venue.stop(); // This records the synced position.
    venue.launch();
    shell(&venue, "cp data/log.synced .");
    add_orders(&venue);
    venue.kill_9();
    shell(&venue, "cp log.synced data");
    make_hole(&venue.data());
    assert_has(&refusal(&venue), "had been acknowledged and is damaged");
    reboot(&venue);
    venue.launch_with("--restored");
    venue.await_log(HOLE);
}

#[test]
fn a_standby_fetches_what_a_power_loss_has_cost_it_or_is_promoted_without_it() {
    let primary = with_orders("disk");
    rest_orders(&mut primary.log_on("CLIENT2"), "more", 30);
    let mut standby = venue("disk", 0);
    let lose_power = |standby: &Venue| {
        let copy = Copy::start(&primary, &standby.data(), &[]);
        copy.wait_for("current at");
        copy.kill();
        make_hole(&standby.data());
    };
    lose_power(&standby);
    // Without a boot, this is damage.
    assert_has(&Copy::start(&primary, &standby.data(), &["--once"]).failure(), "is damaged");
    reboot(&standby);
    Copy::start(&primary, &standby.data(), &["--once"]).wait();
    assert_eq!(end_of_log(&standby.data()), end_of_log(&primary.data()));
    same_batches(&primary.data(), &standby.data());

    lose_power(&standby);
    reboot(&standby);
    standby.launch();
    standby.await_log(HOLE);
}

#[test]
fn a_member_rejoins_after_a_hole_and_after_the_loss_of_its_journal() {
    let setup = small(URING).set("host.durability", "process").set("host.snapshot_commands", 0);
    let mut cluster = Cluster::new(setup.remove("host.segment_kib"));
    cluster.settle();
    cluster.hand_over("a");
    add_orders(&cluster["a"]);
    cluster.await_voters(&["a", "b", "c"]);
    cluster["c"].kill_9();
    let data = cluster["c"].data();
    make_hole(&data);
    let mut vote = StoredVote::open(&RealDisk, &data).unwrap().unwrap();
    vote.state.boot = "earlier".into();
    vote.save().unwrap();
    drop(vote);
    cluster["c"].spawn_with("");
    cluster["c"].await_log(HOLE);
    cluster.await_voters(&["a", "b", "c"]);

    cluster["c"].kill_9();
    std::fs::remove_dir_all(data.join("journal")).unwrap();
    cluster["c"].spawn_with("");
    cluster["c"].await_log("It rejoins as a new member");
    cluster.await_voters(&["a", "b", "c"]);
    wait_until("it has the log", || end_of_log(&data) >= end_of_log(&cluster["a"].data()));
}

#[test]
fn a_directory_that_has_lost_its_segments_never_opens_as_a_new_venue() {
    let mut venue = venue("disk", 0);
    venue.launch();
    rest_orders(&mut venue.log_on("CLIENT1"), "kept", 3);
    venue.stop();
    for loss in ["journal/*.log", "journal", "log.synced", "sessions"] {
        shell(&venue, &format!("rm -r data/{loss}"));
        assert_has(&refusal(&venue), "the log's segments are missing");
    }
    assert_has(&venue.start_another(), "the log's segments are missing");
}

#[test]
fn a_new_venue_on_new_volumes_starts_and_can_be_copied() {
    let mut primary = venue("disk", 10);
    shell(&primary, "mkdir -p data/feed/lost+found data/sessions/lost+found");
    primary.launch();
    add_orders(&primary);
    wait_until("a copy begins with files", || primary.has_snapshot());
    let backup = venue("disk", 0);
    Copy::start(&primary, &backup.data(), &["--once"]).wait();
    assert!(backup.has_snapshot());
}

#[test]
fn a_first_start_that_has_created_no_segment_can_be_repeated() {
    let mut venue = venue("disk", 0);
    // The limit on a file's size stands for a full disk.
    let script = "trap '' XFSZ; ulimit -c 0; ulimit -f 8; exec timeout 60 \"$0\" serve venue.toml --data data";
    let mut first = Command::new("sh");
    first.args(["-c", script]).arg(program()).current_dir(venue.directory());
    assert_has(&String::from_utf8(first.output().unwrap().stderr).unwrap(), "Free disk space");
    assert!(venue.data().join("log.synced").exists());
    venue.launch();
}

#[test]
fn a_backup_that_a_signal_stops_fails() {
    let primary = with_orders("disk");
    let backup = venue("disk", 0);
    primary.pause();
    let copy = Copy::start(&primary, &backup.data(), &["--once"]);
    // It locks the directory after it has begun to catch signals.
    wait_until("it has begun", || backup.data().exists());
    assert!(Command::new("kill").arg(copy.pid().to_string()).status().unwrap().success());
    primary.signal("CONT");
    assert_has(&copy.failure(), "stopped before it was current");
}
