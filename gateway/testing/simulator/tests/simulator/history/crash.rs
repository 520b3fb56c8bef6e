//! Cuts the power or kills the process at every disk operation, and again while the history starts.

use crate::history::common::*;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use storage::derived::feed_history::{History, HistoryError, Limit};
use sys::Disk;
use sys::fs::sim_disk::{Fault, Lie, SimDisk};
use testkit::tier::cases;

const TOTAL: u64 = 1500;
/// With seed 23 the name of a full file is lost if it is not synced before the next file begins.
const SEEDS: u64 = 40;

/// What a process had confirmed before it died.
struct Confirmed {
    /// All messages below this are synced.
    synced: u64,
    /// All messages below this were written.
    put: u64,
}

/// Writes messages up to `TOTAL`, with flushes and syncs in between, and deletes nothing.
fn play(
    history: &mut History<SimDisk>,
    seed: u64,
    random: &mut Dice,
    printed: &mut Confirmed,
) -> io::Result<()> {
    while history.next_seq() <= TOTAL {
        let up_to = (history.next_seq() + random.below(60)).min(TOTAL);
        (history.next_seq()..=up_to).for_each(|seq| history.put(published(&market(seed, seq))));
        printed.put = printed.put.max(history.next_seq());
        match random.below(6) {
            0 => {
                history.sync()?;
                printed.synced = printed.synced.max(history.next_seq());
            }
            1..4 => history.flush()?,
            _ => {}
        }
    }
    history.sync()?;
    printed.synced = TOTAL + 1;
    Ok(())
}

fn contents(disk: &SimDisk) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = disk.list(Path::new("data/feed"), "").unwrap();
    paths.into_iter().map(|path| (path.clone(), disk.contents(&path).unwrap())).collect()
}

/// Files after a run without a crash, and the number of its disk operations.
fn undisturbed(seed: u64) -> (BTreeMap<PathBuf, Vec<u8>>, u64) {
    let disk = SimDisk::new(seed);
    let mut history = begun(&disk, settings(seed), 1).unwrap();
    let mut printed = Confirmed { synced: 1, put: 1 };
    play(&mut history, seed, &mut Dice(seed), &mut printed).unwrap();
    let operations = disk.operations();
    (contents(&disk), operations)
}

/// Starts again at any message since the last sync, with further crashes chosen by `random`. The
/// error is that of a checker.
fn begin_again(
    disk: &SimDisk,
    seed: u64,
    random: &mut Dice,
    printed: &Confirmed,
) -> Result<History<SimDisk>, String> {
    let mut next = printed.synced + random.below(printed.put - printed.synced + 1);
    for deaths in 0.. {
        if deaths < 3 && random.below(2) == 0 {
            disk.plan(Fault::Crash, disk.operations() + random.below(40));
        }
        let begun = begun(disk, settings(seed), next);
        disk.forget_plans();
        match begun {
            Ok(history) => return Ok(history),
            Err(_) if disk.is_dead() => disk.crash(),
            Err(HistoryError::Missing { from: seq, .. } | HistoryError::Damaged { seq, .. })
                if next > printed.synced && seq >= printed.synced =>
            {
                next = printed.synced
            }
            Err(error) => {
                return Err(format!("synced below {}, begin at {next}: {error}", printed.synced));
            }
        }
    }
    unreachable!()
}

/// A run that ends at operation `crash_at`, and one that continues.
fn story(
    seed: u64,
    crash_at: u64,
    lie: Option<Lie>,
    whole: &BTreeMap<PathBuf, Vec<u8>>,
) -> Result<(), String> {
    let disk = SimDisk::new(seed ^ crash_at << 32);
    if let Some(lie) = lie {
        disk.lie(lie);
    }
    disk.plan(Fault::Crash, crash_at);
    let mut printed = Confirmed { synced: 1, put: 1 };
    if let Ok(mut history) = begun(&disk, settings(seed), 1) {
        let _ = play(&mut history, seed, &mut Dice(seed), &mut printed);
    }
    let mut random = Dice(seed ^ crash_at);
    if random.below(4) == 0 {
        disk.kill()
    } else {
        disk.crash()
    }
    disk.forget_plans();

    let mut history = begin_again(&disk, seed, &mut random, &printed)?;
    let next = history.next_seq();
    let mut seen = Vec::new();
    let limit = Limit { messages: u64::MAX, bytes: usize::MAX };
    let read = history.read(1, limit, |stored| seen.push(owned(stored)));
    read.map_err(|error| format!("from {next} on: {error}"))?;
    let expected: Vec<Message> = (1..next).map(|seq| message(seed, seq)).collect();
    if seen != expected {
        return Err(format!("from {next} on: what is below is not what it was"));
    }
    // Messages that the start has found must stay, whatever the kernel had cached.
    disk.crash();
    let mut history = begun(&disk, settings(seed), next)
        .map_err(|error| format!("begun at {next} before: {error}"))?;
    play(&mut history, seed, &mut random, &mut printed).map_err(|error| error.to_string())?;
    drop(history);
    if contents(&disk) == *whole { Ok(()) } else { Err("made again, and not the same".into()) }
}

/// Results of the checkers for a power cut at every operation, with every seed.
fn stories(lie: Option<Lie>) -> Vec<String> {
    let one = |seed| {
        let (whole, operations) = undisturbed(seed);
        let bad = move |crash_at| {
            let printed = story(seed, crash_at, lie, &whole).err()?;
            Some(format!("seed {seed}, crash at {crash_at}: {printed}"))
        };
        (0..=operations).filter_map(bad)
    };
    (0..cases(SEEDS)).flat_map(one).collect()
}

#[test]
fn what_was_synced_survives_and_the_rest_is_made_again_the_same() {
    let bad = stories(None);
    assert!(bad.is_empty(), "{} stories, the first: {}", bad.len(), bad[0]);
}

#[test]
fn a_disk_that_lies_about_syncs_is_found_out() {
    for lie in [Lie::Sync, Lie::SyncDir] {
        let bad = stories(Some(lie));
        let says = |subject: &str| bad.iter().any(|printed| printed.contains(subject));
        assert!(says("synced below"), "{lie:?}: {} stories", bad.len());
    }
}

#[test]
fn an_older_snapshot_may_be_tried_and_then_the_newer_again() {
    let (mut rejected, mut taken) = (0, 0);
    for n in 0..cases(SEEDS * 100) {
        let (seed, mut random) = (n % SEEDS, Dice(n));
        let disk = SimDisk::new(n);
        let mut history = begun(&disk, settings(seed), 1).unwrap();
        (1..=TOTAL).for_each(|seq| history.put(published(&market(seed, seq))));
        history.sync().unwrap();
        drop(history);
        let older = 1 + random.below(TOTAL);
        disk.plan(Fault::Crash, disk.operations() + random.below(40));
        let _ = begun(&disk, settings(seed), older);
        disk.crash();
        disk.forget_plans();
        // The file is there completely or rejected, never partly readable.
        let newer = older + random.below(TOTAL + 2 - older);
        let began = begun(&disk, settings(seed), newer);
        match &began {
            Ok(_) => taken += 1,
            Err(HistoryError::Missing { .. } | HistoryError::Damaged { .. }) => rejected += 1,
            Err(error) => panic!("{n}: {error}"),
        }
        let mut history = began.unwrap_or_else(|_| begun(&disk, settings(seed), older).unwrap());
        let (next, mut seen) = (history.next_seq(), Vec::new());
        let limit = Limit { messages: u64::MAX, bytes: usize::MAX };
        let read = history.read(1, limit, |stored| seen.push(owned(stored)));
        assert!(read.is_ok(), "{n}: {} at {next}", read.unwrap_err());
        let kept: Vec<Message> = (1..next).map(|seq| message(seed, seq)).collect();
        assert!(seen == kept, "{n}");
    }
    assert!(rejected > cases(100) && taken > cases(100), "{rejected} {taken}");
}

/// Deletes what is not needed from `needed` on and dies at operation `crash_at`. Messages below
/// `synced` were synced before. Returns a checker's error for a start at `needed`.
fn forgetting(
    seed: u64,
    crash_at: u64,
    synced: u64,
    needed: u64,
    lie: Option<Lie>,
) -> Result<(), String> {
    let disk = SimDisk::new(seed ^ crash_at << 32);
    let mut history = begun(&disk, settings(seed), 1).unwrap();
    (1..synced).for_each(|seq| history.put(published(&market(seed, seq))));
    history.sync().unwrap();
    (synced..=TOTAL).for_each(|seq| history.put(published(&market(seed, seq))));
    history.flush().unwrap();
    lie.into_iter().for_each(|lie| disk.lie(lie));
    disk.plan(Fault::Crash, disk.operations() + crash_at);
    let forgot = history.forget_before(needed);
    assert!(disk.is_dead() || forgot.is_ok());
    disk.forget_plans();
    let oldest = PathBuf::from(format!("data/feed/{:020}.hist", 1));
    let is_gone = disk.contents(&oldest).is_none();
    disk.crash();
    if synced < needed && !is_gone {
        return Ok(()); // Nothing was promised yet.
    }
    let mut history = begun(&disk, settings(seed), needed)
        .map_err(|error| format!("seed {seed}, crash at {crash_at}: {error}"))?;
    let first = history.first_seq();
    let mut seen = Vec::new();
    let limit = Limit { messages: u64::MAX, bytes: usize::MAX };
    history.read(first, limit, |stored| seen.push(owned(stored))).unwrap();
    let kept: Vec<_> = (first..needed).map(|seq| message(seed, seq)).collect();
    assert!(seen == kept, "seed {seed}, crash at {crash_at}");
    Ok(())
}

#[test]
fn the_power_may_go_while_old_files_are_forgotten() {
    let seeds = cases(SEEDS);
    let all = |synced, needed, lie| {
        let one = move |n: u64| forgetting(n % seeds, n / seeds, synced, needed, lie).err();
        (0..seeds * 40).filter_map(one).collect::<Vec<String>>()
    };
    for (synced, needed) in [(1201, 1201), (1201, 900), (700, TOTAL + 1), (1, TOTAL + 1)] {
        let bad = all(synced, needed, None);
        assert!(bad.is_empty(), "{} of {synced} {needed}, the first: {}", bad.len(), bad[0]);
    }
    assert!(!all(700, TOTAL + 1, Some(Lie::Sync)).is_empty());
    assert!(!all(1201, 1201, Some(Lie::SyncDir)).is_empty());
}
