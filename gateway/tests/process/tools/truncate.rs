//! `journal truncate` on one host, as in "Poison commands" of docs/troubleshooting.md.
//!
//! The procedure for a cluster is in `kill/cluster.rs`.

use super::small;
use crate::log_stream::copy::{Copy, end_of_log, hashes, venue};
use engine::log::BATCH_ENCODED_MAX;
use engine::{CommandBuffer, Limits};
use gateway::cli::journal::JournalFiles;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use std::collections::BTreeMap;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::{FixClient, Venue, program};

#[test]
fn a_poison_command_is_named_and_dropped() {
    let mut venue = venue("disk", 20);
    venue.launch();
    let data = venue.data();
    let mut client = venue.log_on("CLIENT1");
    rest_orders(&mut client, "kept", 30);
    assert_has(&run(&data, 50, &[]).unwrap_err(), "another portcullis process");
    venue.kill_9();
    let (seq, old_epoch) = (append_poison(&venue), epoch(&venue));
    assert_has(&venue.start_another(), &format!("applying the batch at sequence {seq}."));

    let before = checksums(&data);
    let (_, checksum) = preview(&data, seq);
    let [confirm, undo] = ["--confirm", "--undo"].map(|option| [option, checksum.as_str()]);
    assert_has(&run(&data, seq, &["--confirm", "0"]).unwrap_err(), "does not match");
    assert_has(&run(&data, seq + 1, &[]).unwrap_err(), &format!("batch at sequence {seq}."));
    assert_has(&run(&data, 1, &[]).unwrap_err(), "the whole log");
    run(&data, seq, &confirm).unwrap();
    assert_has(&run(&data, seq, &[]).unwrap_err(), "nothing to drop");
    run(&data, seq, &undo).unwrap();
    assert_eq!(checksums(&data), before);

    // An obstacle interrupts it after the segments have changed.
    let obstacle = data.join("journal/feed.tmp");
    std::fs::create_dir(&obstacle).unwrap();
    run(&data, seq, &confirm).unwrap_err();
    assert_has(&venue.start_another(), "a truncation was interrupted");
    std::fs::remove_dir(obstacle).unwrap();
    run(&data, seq, &confirm).unwrap();

    venue.configure(|config| config.set("feed.epoch", old_epoch));
    assert_has(&venue.start_another(), "raise feed.epoch");
    venue.configure(|config| config.remove("feed.epoch"));
    venue.launch_and_reopen();
    assert!(epoch(&venue) > old_epoch);
    rest_orders(&mut venue.reconnect(&client), "new", 1);
    stop(&mut venue);
    assert_has(&run(&data, seq, &confirm).unwrap(), "already done");
    assert_has(&run(&data, seq, &undo).unwrap_err(), "cannot be undone");
    let (code, lines) = venue.journal_json("replay", &["--check-message-stores"]);
    assert_eq!((code, lines[0]["openOrders"].as_u64()), (0, Some(31)));
}

#[test]
fn derived_data_and_copies_keep_nothing_of_dropped_commands() {
    let mut venue = venue("process", 100);
    let [data, behind, ahead] = ["data", "behind", "ahead"].map(|n| venue.directory().join(n));
    venue.launch();
    let mut client = venue.log_on("CLIENT1");
    rest_orders(&mut client, "kept", 5);
    Copy::start(&venue, &behind, &["--once"]).wait();
    let (kept, next_in) = (hashes(&venue), client.next_in);
    rest_orders(&mut client, "dropped", 300);
    rest_orders(&mut venue.log_on("CLIENT2"), "dropped", 1);
    let mut deposit = Command::new(program());
    deposit.args(["operate", "--data"]).arg(&data).args(["deposit", "1234.5", "USD", "1/CLIENT1"]);
    assert!(deposit.output().unwrap().status.success());
    Copy::start(&venue, &ahead, &["--once"]).wait();
    client.hang_up();
    stop(&mut venue);

    let (text, checksum) = preview(&data, kept.1 + 1);
    println!("{text}");
    for arguments in [
        "NewOrder",
        " 301",
        "CLIENT2",
        "1234.5",
        "remove   snapshots/",
        "shorten  sessions/1/",
        "remove   sessions/2/",
        "remove   feed/",
    ] {
        assert_has(&text, arguments);
    }
    run(&data, kept.1 + 1, &["--confirm", &checksum]).unwrap();
    assert_eq!(hashes(&venue), kept);
    assert_eq!(
        venue.journal_json("replay", &["--check-message-stores"]).1[0]["outboxes"]["leftOver"],
        0
    );
    let backup = data.join(format!("truncated/{}-{checksum}", kept.1 + 1));
    assert!(end_of_log(&backup) > kept.1 + 300, "the tools read the backup");

    venue.launch_and_reopen();
    assert_eq!(venue.reconnect(&client).next_in, next_in + 1, "the Logon's number is too low");
    assert_has(&Copy::start(&venue, &ahead, &["--once"]).failure(), "not the beginning");
    rest_orders(&mut venue.log_on("CLIENT2"), "new", 400);
    assert_has(&Copy::start(&venue, &ahead, &["--once"]).failure(), "not the beginning");
    Copy::start(&venue, &behind, &["--once"]).wait();
    assert_eq!(storage::feed_epoch::stored_epoch(&sys::RealDisk, &behind).unwrap(), epoch(&venue));
    stop(&mut venue);
    hashes(&venue);
}

#[test]
fn a_log_without_its_beginning_is_truncated_only_after_a_snapshot() {
    let venue = super::traded_with(super::PROCESS, 600);
    let data = venue.directory().join("small");
    small::copy(&venue.data(), &data, Limits::default(), 100);
    let first = JournalFiles::open(&data).unwrap().first_seq();
    assert!(first > 1);
    assert_has(&run(&data, first, &[]).unwrap_err(), "no usable snapshot");
    let from = end_of_log(&data) - 99;
    run(&data, from, &["--confirm", &preview(&data, from).1]).unwrap();
    assert_eq!(end_of_log(&data), from - 1);
    for tool in ["journal", "snapshot"] {
        let output = Command::new(program()).args([tool, "verify"]).arg(&data).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

/// Appends a command that fails an assertion of the engine, and a batch that marks it as committed.
/// Returns its sequence.
pub fn append_poison(venue: &Venue) -> u64 {
    let mut files = JournalFiles::open(&venue.data()).unwrap();
    while files.next_batch().unwrap().is_some() {}
    let (mut poison, mut tick) = (CommandBuffer::new(), CommandBuffer::new());
    assert!(poison.push(&j::RulesBegin { rules: 60_000.into(), ..j::RulesBegin::ZERO }));
    assert!(tick.push(&j::Tick::ZERO));
    let (mut tail, mut bytes, mut length) = (files.stands(), vec![0; 2 * BATCH_ENCODED_MAX], 0);
    for commands in [poison, tick] {
        length +=
            tail.encode(&commands, tail.term, tail.time, tail.next_seq - 1, &mut bytes[length..]);
    }
    let segment = std::fs::File::options().write(true).open(files.path()).unwrap();
    segment.write_all_at(&bytes[..length], files.offset() as u64).unwrap();
    files.stands().next_seq
}

/// Standard output of `journal truncate`, or standard error if it fails.
pub fn run(data: &Path, from: u64, options: &[&str]) -> Result<String, String> {
    let mut command = Command::new(program());
    command.args(["journal", "truncate", "--from", &from.to_string()]).arg(data).args(options);
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

/// The preview and its checksum.
pub fn preview(data: &Path, from: u64) -> (String, String) {
    let text = run(data, from, &[]).unwrap();
    let checksum = text.split_whitespace().last().unwrap().to_owned();
    (text, checksum)
}

pub fn rest_orders(client: &mut FixClient, prefix: &str, count: u32) {
    for n in 0..count {
        client.order(&format!("{prefix}{n}"), "1", "1", "5");
        client.expect_skipping(&format!("35=8 150=0 11={prefix}{n}"));
    }
}

pub fn stop(venue: &mut Venue) {
    venue.signal("TERM");
    assert_eq!(venue.wait_for_exit(), Some(0));
}

pub fn epoch(venue: &Venue) -> u32 {
    storage::feed_epoch::stored_epoch(&sys::RealDisk, &venue.data()).unwrap()
}

#[track_caller]
pub fn assert_has(text: &str, command_line: &str) {
    assert!(text.contains(command_line), "{command_line:?} is not in: {text}");
}

/// The checksum of every file outside the backup.
fn checksums(directory: &Path) -> BTreeMap<PathBuf, u32> {
    let mut all = BTreeMap::new();
    for path in std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_file() {
            all.insert(path.clone(), crc32c::crc32c(&std::fs::read(path).unwrap()));
        } else if path.is_dir() && !path.ends_with("truncated") {
            all.extend(checksums(&path));
        }
    }
    all
}
