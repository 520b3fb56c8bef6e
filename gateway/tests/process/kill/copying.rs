//! `kill -9` in the middle of a copy into the mapped log.
//!
//! A server spends a thousandth of its time there. So a second process continues a server's log with
//! the largest batches, and is killed until a kill has hit a copy.

use engine::log::{BATCH_ALIGN, BATCH_ENCODED_MAX};
use engine::{CommandBuffer, Log, LogEvent};
use gateway::cli::journal::JournalFiles;
use sbe_schemas::header::Message;
use sbe_schemas::journal::Tick;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use storage::journal::{Durability, Journal, Settings};
use sys::{Access, Disk, DiskFile, RealDisk};
use testkit::rig::{LOG_KEY, OwnedChild, Setup, URING, command, output};
use testkit::{Venue, free_address};

/// The data directory of the process that is killed.
const WRITER_DATA: &str = "PORTCULLIS_TEST_WRITER_DATA";
const TEST: &str = "kill::copying::a_kill_within_a_copy_leaves_a_log_that_every_reader_accepts";
const WRITING: &str = "the writer is copying";
const KILLS_MAX: u64 = 2000;
const BATCHES_MAX: usize = 200;

#[test]
#[ignore = "full tier: a race"]
fn a_kill_within_a_copy_leaves_a_log_that_every_reader_accepts() {
    if let Some(data) = std::env::var_os(WRITER_DATA) {
        return write_batches(data.as_ref());
    }
    let mut venue = Setup::on(URING)
        .set("host.durability", "process")
        .set("log_stream.listen", free_address())
        .set("log_stream.key", LOG_KEY)
        .start();
    let mut seller = venue.log_on("CLIENT1");
    seller.send("D", "11=kept|55=ACME|54=2|60=NOW|38=5|40=2|44=10|59=1|");
    seller.expect("35=8 150=0");
    venue.kill_9();
    let segment = venue.data().join("journal/000000000000.log");
    if !RealDisk.open(&segment, Access::Read).unwrap().is_mappable() {
        return testkit::tier::skip_for_kernel("the log is not mapped on this file system");
    }
    let journal = venue.data().join("journal");
    let original = venue.directory().join("original");
    copy_folder(&journal, &original);

    let kill = (0..KILLS_MAX).find(|kill| {
        copy_folder(&original, &journal);
        kill_writer(&venue.data(), Duration::from_micros(kill * 37 % 1000));
        ends_within_a_copy(&venue.data())
    });
    println!("kill {} has hit a copy", kill.expect("no kill has hit a copy"));

    for tool in ["verify", "stats", "dump", "replay"] {
        let output = venue.journal(tool, &[]);
        assert!(output.status.success(), "{tool}: {}", String::from_utf8_lossy(&output.stderr));
    }
    // A follower that was killed in the same way continues its copy.
    let copy = venue.directory().join("copy");
    copy_folder(&venue.data(), &copy);
    venue.launch();
    let mut buyer = venue.log_on("CLIENT2");
    buyer.order("buy", "1", "5", "10");
    buyer.expect_skipping("35=8 150=F 32=5");
    follow_once(&venue, &copy);
    venue.kill_9();
    assert_eq!(venue.journal_json("verify", &[]).0, 0);
}

fn write_batches(data: &Path) {
    let settings = Settings::new(1, Durability::Process).for_log_in(&RealDisk, data).unwrap();
    let mut journal = Journal::open(RealDisk, data, settings, None, None).unwrap();
    let mut pages = journal.page_preparer().unwrap();
    let mut segments = journal.segment_allocator();
    while segments.turn().unwrap() {}
    while !matches!(journal.poll(), LogEvent::Leading { .. }) {
        journal.release();
    }
    let mut commands = CommandBuffer::new();
    while commands.push(&Tick::ZERO) {}
    for batch in 0..BATCHES_MAX {
        if journal.append(&commands, journal.tail().time).is_err() {
            break;
        }
        journal.release();
        // With more batches in a turn, the log would be in a burst, and nothing would be prepared.
        if batch % 3 == 1 {
            pages.turn().unwrap();
        }
        if batch == 7 {
            println!("{WRITING}");
        }
    }
}

fn kill_writer(data: &Path, after: Duration) {
    let mut writer = Command::new(std::env::current_exe().unwrap());
    writer.args([TEST, "--exact", "--include-ignored", "--nocapture"]).env(WRITER_DATA, data);
    let mut writer = OwnedChild(writer.stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(writer.0.stdout.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().contains(WRITING)), "the writer has failed");
    std::thread::sleep(after);
    writer.0.kill().unwrap();
    writer.0.wait().unwrap();
}

/// Whether the log is followed by a part of a batch, which lacks its first word.
fn ends_within_a_copy(data: &Path) -> bool {
    let mut files = JournalFiles::open(data).unwrap();
    let mut segment = 0;
    let mut end = 0;
    while let Some((place, batch)) = files.next_batch().unwrap() {
        segment = place.segment;
        end = place.at + batch.encoded_bytes();
    }
    let mut rest = vec![0; BATCH_ENCODED_MAX - BATCH_ALIGN];
    let file = std::fs::File::open(&files.segments()[segment]).unwrap();
    FileExt::read_at(&file, &mut rest, end as u64).unwrap();
    rest[..8] == [0; 8] && rest.iter().any(|byte| *byte != 0)
}

fn copy_folder(from: &Path, to: &Path) {
    sys::fs::file::remove_tree(to).unwrap();
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

fn follow_once(venue: &Venue, data: &Path) {
    let mut follow = command(testkit::program());
    follow.args(["follow", "--once", "--from", venue.log_stream(), "--key", LOG_KEY, "--data"]);
    let followed = output(follow.arg(data));
    assert!(followed.status.success(), "{}", String::from_utf8_lossy(&followed.stderr));
}
