//! The mapped log on a real disk, with the preparer's turns in the hands of the test.

use super::{append, directory, drain, first_segment, lead, open, remove};
use engine::Log;
use std::fs::File;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;
use std::process::Command;
use std::time::SystemTime;
use storage::journal::PagePreparer;
use storage::journal::{Durability, Journal, SegmentAllocator, Settings};
use sys::RealDisk;

const SEGMENT_BYTES: u64 = 256 << 10;

struct MappedLog {
    path: PathBuf,
    journal: Journal,
    pages: PagePreparer<RealDisk>,
    segments: SegmentAllocator<RealDisk>,
    batches: u64,
}

impl MappedLog {
    /// `None`: this file system is not mapped.
    fn open(name: &str) -> Option<Self> {
        let path = directory(name);
        let settings =
            Settings { segment_bytes: SEGMENT_BYTES, ..Settings::new(1, Durability::Process) };
        let mut journal = Journal::open(RealDisk, &path, settings, None, None).unwrap();
        let pages = journal.page_preparer().unwrap();
        let segments = journal.segment_allocator();
        lead(&mut journal);
        let mut log = Self { path, journal, pages, segments, batches: 0 };
        log.append(1);
        if log.journal.path_to_device() == Some("pwrite") {
            testkit::tier::skip_for_kernel("the log is not mapped on this file system");
            return None;
        }
        Some(log)
    }

    /// Returns the calls of `write` that the batches have taken.
    fn append(&mut self, batches: u64) -> u64 {
        while self.segments.turn().unwrap() {}
        let before = write_calls();
        for _ in 0..batches {
            self.batches += 1;
            append(&mut self.journal, 1, self.batches);
            drain(&mut self.journal);
        }
        write_calls() - before
    }

    /// Appends as a busy venue does in one turn of the preparer.
    fn busy_turn(&mut self) -> u64 {
        let calls = self.append(50);
        self.pages.turn().unwrap();
        calls
    }

    fn first_file(&self) -> File {
        File::options().write(true).open(first_segment(&self.path)).unwrap()
    }
}

impl Drop for MappedLog {
    fn drop(&mut self) {
        remove(&self.path);
    }
}

fn write_calls() -> u64 {
    let counters = std::fs::read_to_string("/proc/thread-self/io").unwrap();
    counters.lines().find_map(|line| line.strip_prefix("syscw: ")).unwrap().parse().unwrap()
}

#[test]
fn a_busy_log_needs_no_write_call_across_its_segments_and_a_quiet_one_uses_pwrite() {
    let Some(mut log) = MappedLog::open("mapped-calls") else { return };
    assert_eq!(log.busy_turn(), 50);
    assert_eq!((0..40).map(|_| log.busy_turn()).sum::<u64>(), 0);
    assert!(log.batches * 512 > 3 * SEGMENT_BYTES);
    (0..200).for_each(|_| log.pages.turn().unwrap());
    assert_eq!(log.append(3), 3);

    let settings = Settings::new(1, Durability::Process).for_log_in(&RealDisk, &log.path).unwrap();
    let reopened = Journal::open(RealDisk, &log.path, settings, None, None).unwrap();
    assert_eq!(reopened.recovered().commands, log.batches);
}

#[test]
fn a_reused_segment_has_no_old_blocks_that_a_page_fault_would_read() {
    let Some(mut log) = MappedLog::open("mapped-reuse") else { return };
    let file_system = Command::new("stat").args(["-fc", "%T"]).arg(&log.path).output().unwrap();
    if file_system.stdout == b"tmpfs\n" {
        return testkit::tier::skip_for_kernel("tmpfs has no blocks");
    }
    (0..25).for_each(|_| _ = log.busy_turn());
    let first = File::open(first_segment(&log.path)).unwrap();
    let first_word = || {
        let mut word = [0; 8];
        first.read_exact_at(&mut word, 0).unwrap();
        word
    };
    assert_ne!(first_word(), [0; 8]);
    log.journal.snapshot_taken(log.batches);
    // The allocator is two segments ahead, so the log does not reach the reused file.
    (0..12).for_each(|_| _ = log.busy_turn());
    assert!(!first_segment(&log.path).exists());
    assert_eq!((first.metadata().unwrap().nlink(), first_word()), (1, [0; 8]));
}

#[test]
fn a_copy_changes_the_modification_time_by_the_next_turn_or_the_stop() {
    let Some(mut log) = MappedLog::open("mapped-time") else { return };
    log.busy_turn();
    let file = log.first_file();
    let is_modified = || file.metadata().unwrap().modified().unwrap() > SystemTime::UNIX_EPOCH;
    let steps: [fn(&mut MappedLog); 2] =
        [|log| log.pages.turn().unwrap(), |log| log.journal.sync().unwrap()];
    for step in steps {
        assert_eq!(log.append(1), 0);
        file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
        step(&mut log);
        assert!(is_modified());
    }
    // An idle log is left alone.
    log.pages.turn().unwrap();
    file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    (0..200).for_each(|_| log.pages.turn().unwrap());
    assert!(!is_modified());
}

#[test]
fn a_batch_whose_page_is_taken_away_is_written_by_pwrite_without_a_signal() {
    let Some(mut log) = MappedLog::open("mapped-bus-error") else { return };
    log.busy_turn();
    log.append(5);
    // The log ends with a page, so the next store is beyond the end of the file.
    assert_eq!(log.batches * 512 % 4096, 0);
    log.first_file().set_len(log.batches * 512).unwrap();
    assert_eq!(log.append(20), 20);
    assert!(log.pages.turn().is_err());
    assert_eq!(log.append(20), 20);

    log.first_file().set_len(SEGMENT_BYTES).unwrap();
    let settings = Settings::new(1, Durability::Process).for_log_in(&RealDisk, &log.path).unwrap();
    let reopened = Journal::open(RealDisk, &log.path, settings, None, None).unwrap();
    assert_eq!(reopened.recovered().commands, log.batches);
}

#[test]
fn a_log_with_durability_disk_is_not_mapped() {
    let path = directory("mapped-disk");
    assert!(open(&path, Durability::Disk).page_preparer().is_none());
    remove(&path);
}
