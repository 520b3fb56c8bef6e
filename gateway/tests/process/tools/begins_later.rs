//! Reused segments, logs that begin in the middle, and the snapshots that replace their beginning.

use super::small::{self, Small, segments};
use super::venue::{Options, venue};
use super::{PROCESS, snapshot_json, traded, traded_with};
use config::Config;
use engine::{CommandBuffer, Limits};
use sbe_schemas::header::Message;
use sbe_schemas::journal::Tick;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use testkit::Venue;

const EVERY: u64 = 40;

/// A venue with small segments whose log begins in the middle, and its two newest snapshots. Also
/// returns the hashes of a replay of the whole log.
fn begins_later() -> (Venue, [Value; 2]) {
    let venue = traded_with(PROCESS, 300);
    let (code, lines) = venue.journal_json("replay", &[]);
    assert_eq!(code, 0);
    let whole = venue.directory().join("whole");
    fs::rename(venue.data(), &whole).unwrap();
    let config = Config::read(&venue.directory().join("venue.toml"), None).unwrap();
    small::copy(&whole, &venue.data(), config.engine_limits(1), EVERY);
    assert!(segments(&venue.data())[0] > 0, "segments were used again");
    (venue, hashes(&lines[0]))
}

fn hashes(replayed: &Value) -> [Value; 2] {
    [replayed["stateHash"].clone(), replayed["eventHash"].clone()]
}

/// Oldest first.
fn snapshots(venue: &Venue) -> Vec<PathBuf> {
    let entries = fs::read_dir(venue.data().join("snapshots")).unwrap();
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "snap"));
    paths.sort();
    paths
}

fn seq_of(path: &Path) -> u64 {
    path.file_stem().unwrap().to_str().unwrap().parse().unwrap()
}

fn segment(venue: &Venue, number: u64) -> PathBuf {
    venue.data().join("journal").join(format!("{number:012}.log"))
}

fn flip(path: &Path, at: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[at] ^= 0x10;
    fs::write(path, bytes).unwrap();
}

/// The last line of `journal replay`, and its code.
fn replay(venue: &Venue, arguments: &[&str]) -> (i32, Value) {
    let (code, mut lines) = venue.journal_json("replay", arguments);
    (code, lines.pop().unwrap_or_default())
}

fn verify(venue: &Venue) -> (i32, Value) {
    let (code, mut lines) = venue.journal_json("verify", &[]);
    (code, lines.remove(0))
}

fn stderr(venue: &Venue, subject: &str, arguments: &[&str]) -> String {
    String::from_utf8(venue.journal(subject, arguments).stderr).unwrap()
}

#[test]
fn from_the_beginning_from_every_snapshot_and_live_are_one_state() {
    let options = Options { snapshot_commands: EVERY, ..PROCESS };
    let mut venue = traded_with(options, 150);
    let paths = snapshots(&venue);
    assert_eq!(paths.len(), 2);
    let (code, whole) = replay(&venue, &["--check-message-stores"]);
    assert_eq!((code, &whole["from"]), (0, &Value::Null), "{whole}");
    for (path, passed) in paths.iter().zip(whole["snapshots"].as_array().unwrap()) {
        assert_eq!((&passed["seq"], &passed["same"]), (&seq_of(path).into(), &true.into()));
    }
    let (oldest, newest) = (paths[0].to_str().unwrap(), paths[1].to_str().unwrap());
    for (from, path) in [("oldest", oldest), ("newest", newest), (oldest, oldest), (newest, newest)]
    {
        let (code, reported) = replay(&venue, &["--check-message-stores", "--from-snapshot", from]);
        assert_eq!((code, hashes(&reported)), (0, hashes(&whole)), "{reported}");
        assert_eq!(reported["from"]["seq"], seq_of(Path::new(path)));
        assert_eq!(reported["snapshots"].as_array().unwrap().len(), usize::from(path == oldest));
        assert_eq!(reported["outboxes"]["behind"], json!([]));
        assert!(reported["commands"].as_u64() < whole["commands"].as_u64());
    }
    let (code, reported) = snapshot_json("verify", &venue.data());
    assert_eq!((code, reported["snapshots"].as_array().unwrap().len()), (0, 2), "{reported}");
    let (code, reported) = snapshot_json("list", &venue.data());
    let first = &reported["snapshots"][0];
    assert_eq!((code, &reported["begunFrom"]), (0, &first["file"]), "{reported}");
    assert_eq!((&first["seq"], &first["term"]), (&seq_of(&paths[1]).into(), &1.into()));
    assert!(first["sessions"].as_u64() > Some(0), "{reported}");
    // Later batches continue the same log.
    venue.launch();
    venue.signal("TERM");
    assert_eq!(venue.wait_for_exit(), Some(0));
    assert_eq!(replay(&venue, &[]).0, 0);
}

#[test]
fn a_log_that_begins_in_the_middle_is_whole_with_its_snapshots() {
    let (venue, live) = begins_later();
    let (numbers, paths) = (segments(&venue.data()), snapshots(&venue));
    let (code, output) = verify(&venue);
    let first_seq = output["firstSeq"].as_u64().unwrap();
    assert_eq!((code, &output["end"]["kind"]), (0, &"clean".into()), "{output}");
    assert!(first_seq > 1 && first_seq <= seq_of(&paths[0]) + 1, "{output}");
    assert_eq!(output["start"], json!({ "fromSeq": seq_of(&paths[1]), "refused": false }));
    // "clean", although older batches follow the end.
    let last = fs::read(output["end"]["file"].as_str().unwrap()).unwrap();
    let behind = output["end"]["at"].as_u64().unwrap() as usize;
    let left = segment(&venue, *numbers.last().unwrap());
    let is_left = |bytes: &[u8]| bytes.iter().any(|byte| *byte != 0);
    assert!(is_left(&last[behind..]) || is_left(&fs::read(left).unwrap()), "used again");
    let text = String::from_utf8(venue.journal("verify", &[]).stdout).unwrap();
    assert!(text.contains("only the snapshots cover earlier commands"), "{text}");

    let (code, lines) = venue.journal_json("dump", &[]);
    assert_eq!((code, &lines[0]["seq"]), (0, &first_seq.into()));
    assert_eq!(venue.journal("stats", &[]).status.code(), Some(0));
    for from in [&[][..], &["--from-snapshot", "oldest"], &["--from-snapshot", "newest"]] {
        let (code, output) = replay(&venue, &[from, &["--check-message-stores"]].concat());
        assert_eq!((code, hashes(&output)), (0, live.clone()), "{from:?}: {output}");
        let newest = from.last() == Some(&"newest");
        assert_eq!(output["from"]["seq"], seq_of(&paths[usize::from(newest)]));
    }
    let none = ["--from-snapshot", "none"];
    assert_eq!(venue.journal("replay", &none).status.code(), Some(1));
    let printed = stderr(&venue, "replay", &none);
    assert!(printed.contains(&format!("begins at sequence {first_seq}")), "{printed}");
    assert_eq!(
        venue.journal("replay", &["--from-snapshot", "nothing.snap"]).status.code(),
        Some(2)
    );
}

#[test]
fn rot_and_loss_are_found_there_as_well_and_matter_from_the_snapshot_on() {
    let (venue, live) = begins_later();
    let (numbers, paths) = (segments(&venue.data()), snapshots(&venue));
    // The first segment is before the newest snapshot: only a start does not need it.
    let (first, newest) = (segment(&venue, numbers[0]), ["--from-snapshot", "newest"]);
    let first_seq = verify(&venue).1["firstSeq"].as_u64().unwrap();
    flip(&first, 5 * 512 + 100);
    let (code, reported) = verify(&venue);
    assert_eq!(
        (code, &reported["end"]["kind"], &reported["end"]["at"]),
        (1, &"rot".into(), &2560.into())
    );
    assert_eq!(
        reported["start"],
        json!({ "fromSeq": seq_of(&paths[1]), "refused": false }),
        "{reported}"
    );
    assert_eq!(replay(&venue, &newest).1["stateHash"], live[0]);
    flip(&first, 5 * 512 + 100);
    // The first batch of all: the lost one has no number of its own.
    flip(&first, 100);
    let (code, reported) = verify(&venue);
    assert_eq!((code, &reported["end"]["kind"]), (1, &"rot".into()), "{reported}");
    assert!(reported["end"]["seq"].as_u64().unwrap() >= first_seq, "{reported}");
    flip(&first, 100);
    // After the newest snapshot.
    let (code, reported) = verify(&venue);
    assert_eq!(code, 0, "{reported}");
    let behind = reported["end"]["at"].as_u64().unwrap() - 2 * 512 + 100;
    flip(Path::new(reported["end"]["file"].as_str().unwrap()), behind as usize);
    let (code, reported) = verify(&venue);
    assert_eq!((code, &reported["start"]["refused"]), (1, &true.into()), "{reported}");
    assert_eq!(replay(&venue, &newest).0, 1);
    flip(Path::new(reported["end"]["file"].as_str().unwrap()), behind as usize);
    // A segment in the middle is missing.
    fs::remove_file(segment(&venue, numbers[1])).unwrap();
    let (code, reported) = verify(&venue);
    assert_eq!((code, &reported["end"]["kind"]), (1, &"missing".into()), "{reported}");
    assert!(
        reported["end"]["file"].as_str().unwrap().ends_with(&format!("{:012}.log", numbers[1]))
    );
}

#[test]
fn a_damaged_snapshot_is_named_with_its_section_and_passed_over() {
    let (venue, live) = begins_later();
    let paths = snapshots(&venue);
    let whole = fs::read(&paths[1]).unwrap();
    // Damages the file's header, the snapshot's header and the first section, and truncates the
    // file.
    for (at, word) in [(20, "header"), (64 + 20, "header"), (64 + 160 + 3, "Venue")] {
        flip(&paths[1], at);
        let (code, output) = snapshot_json("verify", &venue.data());
        let wrong = output["snapshots"][0]["wrong"].as_str().unwrap_or_default();
        assert_eq!((code, &output["begunFrom"]), (1, &output["snapshots"][1]["file"]), "{output}");
        assert!(wrong.to_lowercase().contains(&word.to_lowercase()), "byte {at}: {wrong}");
        let from = ["--from-snapshot", "newest"];
        let (code, output) = replay(&venue, &from);
        assert_eq!((code, hashes(&output)), (0, live.clone()));
        assert_eq!(output["from"]["seq"], seq_of(&paths[0]));
        assert!(stderr(&venue, "replay", &from).contains("snapshot skipped"));
        fs::write(&paths[1], &whole).unwrap();
    }
    fs::write(&paths[1], &whole[..whole.len() - 1]).unwrap();
    let (code, output) = snapshot_json("list", &venue.data());
    assert!(
        code == 1 && output["snapshots"][0]["wrong"].as_str().unwrap().contains("truncated"),
        "{output}"
    );
    // No usable snapshot is left.
    for path in &paths {
        fs::remove_file(path).unwrap();
    }
    assert_eq!(replay(&venue, &[]).0, 1);
    assert!(stderr(&venue, "replay", &[]).contains("no snapshot reaches the beginning of the log"));
    let (code, output) = verify(&venue);
    assert_eq!((code, &output["start"]), (1, &json!({ "fromSeq": 0, "refused": true })));
    assert!(output["wrong"].as_str().unwrap().contains("no snapshot exists"), "{output}");
}

/// Every CRC is right, but the state is a different one.
#[test]
fn a_snapshot_of_another_state_is_found_on_the_way() {
    let (venue, _) = begins_later();
    let paths = snapshots(&venue);
    let mut bytes = fs::read(&paths[1]).unwrap();
    // docs/wire/snapshot.md: after the file's header follows the snapshot's, with its CRC at 8 and
    // the state hash at 48.
    let header = &mut bytes[64..64 + 160];
    header[48] ^= 1;
    header[8..12].fill(0);
    let crc = crc32c::crc32c(header);
    header[8..12].copy_from_slice(&crc.to_le_bytes());
    fs::write(&paths[1], bytes).unwrap();
    let (code, reported) = replay(&venue, &[]);
    let passed = &reported["snapshots"][0];
    assert_eq!((code, &passed["same"]), (1, &false.into()), "{reported}");
    assert!(passed["why"].as_str().unwrap().contains("state hash"), "{reported}");
    let (code, reported) = snapshot_json("verify", &venue.data());
    assert_eq!((code, &reported["snapshots"][1]["ok"]), (1, &true.into()), "{reported}");
    assert!(reported["snapshots"][0]["wrong"].as_str().unwrap().contains("hash"), "{reported}");
}

#[test]
fn what_a_snapshot_counts_on_in_an_message_store_is_asked_for() {
    let (venue, live) = begins_later();
    let path = venue.data().join("sessions/1/1.out");
    let whole = fs::read(&path).unwrap();
    let arguments = ["--check-message-stores", "--from-snapshot", "newest"];
    let (code, reported) = replay(&venue, &arguments);
    assert_eq!((code, &reported["outboxes"]["missing"]), (0, &0.into()), "{reported}");
    // The log is shorter than the snapshot requires, but consistent where it exists.
    fs::write(&path, &whole[..whole.len() / 2]).unwrap();
    let (code, reported) = replay(&venue, &arguments);
    assert_eq!((code, hashes(&reported)), (1, live), "{reported}");
    assert_eq!(reported["outboxes"]["behind"][0]["session"], 1, "{reported}");
    let (code, reported) = snapshot_json("verify", &venue.data());
    // A start would go on without those reports.
    assert!(code == 1 && reported["begunFrom"] == reported["snapshots"][0]["file"], "{reported}");
    let wrong = reported["snapshots"][0]["wrong"].as_str().unwrap();
    assert!(wrong.contains("sessions/1/1.out does not have message"), "{wrong}");
    fs::write(&path, &whole).unwrap();
    assert_eq!(snapshot_json("verify", &venue.data()).0, 0);
}

#[test]
fn newer_rules_are_rejected_by_a_replay_and_by_a_start() {
    let mut venue = traded();
    let end = verify(&venue).1["end"].clone();
    let (path, at) = (end["file"].as_str().unwrap(), end["at"].as_u64().unwrap() as usize - 512);
    let mut bytes = fs::read(path).unwrap();
    // docs/wire/journal.md: the rules at 6, the length at 48, the CRC at 52.
    let length = u32::from_le_bytes(bytes[at + 48..at + 52].try_into().unwrap()) as usize;
    let batch = &mut bytes[at..at + 64 + length];
    batch[6] += 1;
    batch[52..56].fill(0);
    let crc = crc32c::crc32c(batch);
    batch[52..56].copy_from_slice(&crc.to_le_bytes());
    fs::write(path, bytes).unwrap();
    let arguments = format!("byte {at} (sequence ");
    let newer = format!("newer than rules {} of this", engine::log::RULES_VERSION);
    let is_said = |printed: &str| printed.contains(&arguments) && printed.contains(&newer);
    let (code, output) = verify(&venue);
    assert!(code == 1 && is_said(output["wrong"].as_str().unwrap()), "{output}");
    assert_eq!(venue.journal("replay", &[]).status.code(), Some(1));
    let printed = stderr(&venue, "replay", &[]);
    assert!(is_said(&printed), "{printed}");
    assert_eq!(venue.journal("dump", &[]).status.code(), Some(0), "to look at it does no harm");
    venue.spawn();
    assert!(!venue.await_ready());
    assert!(is_said(&venue.stderr()), "{}", venue.stderr());
}

#[test]
#[ignore = "full tier: races a writer"]
fn beside_segments_that_are_used_again_nothing_is_called_damaged() {
    let venue = venue(PROCESS);
    let limits =
        Limits { sessions_max: 2, instruments_max: 2, orders_max: 16, ..Limits::default() };
    let mut small = Small::new(&venue.data(), 1, limits, EVERY);
    let mut first = CommandBuffer::new();
    assert!(first.push(&Tick::ZERO));
    small.append(&first, 1); // Something is there to be read.
    let is_over = Arc::new(AtomicBool::new(false));
    let is_over_too = Arc::clone(&is_over);
    let writer = std::thread::spawn(move || {
        let mut tick = CommandBuffer::new();
        assert!(tick.push(&Tick::ZERO));
        for time in (2..).take_while(|_| !is_over_too.load(Ordering::Relaxed)) {
            small.append(&tick, time);
            std::thread::sleep(Duration::from_micros(200));
        }
    });
    // Until the log begins later: a venue writes its limits to the log, and this one has them only
    // in its snapshots.
    while segments(&venue.data())[0] == 0 {
        std::thread::sleep(Duration::from_millis(1));
    }
    let mut last = 0;
    while last < 2400 {
        assert!(!writer.is_finished(), "it writes");
        for subject in ["verify", "stats", "dump", "replay"] {
            let output = venue.journal(subject, &["--json"]);
            let printed = [&output.stderr[..], &output.stdout].concat();
            let printed = String::from_utf8_lossy(&printed);
            assert_eq!(output.status.code(), Some(0), "{subject}: {printed}");
        }
        let (code, reported) = snapshot_json("verify", &venue.data());
        assert_eq!(code, 0, "{reported}");
        last = verify(&venue).1["lastSeq"].as_u64().unwrap();
    }
    is_over.store(true, Ordering::Relaxed);
    writer.join().unwrap();
    assert!(segments(&venue.data())[0] > 10, "they were used again all the while");
}
