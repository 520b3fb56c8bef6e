//! A world on a disk with faults: the real journal, segment allocator, message stores and
//! snapshots, started like a process by `server/startup/standby.rs`.
//!
//! The steps of the world replace the thread that allocates segments and the ring that carries
//! writes; each takes a random number of steps. A life has at most one disk fault, at a random
//! operation. When the life has ended, by that fault or by a kill, the power may fail as well.

use crate::venue::history::{Batch, History, Start};
use crate::venue::world::{Begun, Store, Verdict, limits};
use engine::log::BATCH_ALIGN;
use engine::log::simulated::Dice;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use storage::derived::shadow_engine::DerivedStores;
use storage::journal::PagePreparer;
use storage::journal::{Durability, Journal, JournalReader, SegmentAllocator, Settings};
use storage::recovery;
use sys::fs::sim_disk::{Fault, Lie, SimDisk, SimWrite};
use sys::{Disk, DiskFile, DiskWritten};

const BLOCK: u64 = 4096;
/// Bytes before the output of `Engine::save` in a snapshot file.
const SNAPSHOT_HEADER_BYTES: usize = 64;
/// Small, so that segments are soon reused; the longest batch of a run fits.
const SEGMENT_BYTES: u64 = 8 * BLOCK;
/// Feed messages in one file of the history.
const FEED_FILE_MESSAGES: u64 = 40;

/// Faults of the disk in a run.
#[derive(Clone, Copy, Debug)]
pub struct Trouble {
    pub durability: Durability,
    /// Number of lives, out of 10, that have a fault.
    pub faults: u64,
    /// Number of operations within which the fault of a life occurs.
    pub reach: u64,
    /// A fault of the first life only.
    pub first: Option<(Fault, u64)>,
    /// Once, stored data is damaged: a flipped bit, a write to a wrong place, a lost message store.
    pub damage: bool,
    /// Planted fault: the disk breaks a promise.
    pub lie: Option<Lie>,
    /// Planted fault: the journal learns that data is on the device when only the kernel has it.
    pub early_ack: bool,
}

impl Trouble {
    /// A disk without faults.
    pub const NONE: Self = Self {
        durability: Durability::Disk,
        faults: 0,
        reach: 1,
        first: None,
        damage: false,
        lie: None,
        early_ack: false,
    };
}

pub struct Real {
    trouble: Trouble,
    pub disk: SimDisk,
    dice: Dice,
    segment_allocator: Option<SegmentAllocator<SimDisk>>,
    page_preparer: Option<PagePreparer<SimDisk>>,
    /// Current write, and the number of turns until it ends.
    writing: Option<(SimWrite, u64)>,
    write_turns: u64,
    every_commands: u64,
    /// Stored data was damaged in this run.
    damaged: bool,
    /// The write with this number goes to a wrong place.
    misdirect: Option<u64>,
    writes: u64,
    /// How the lives have ended.
    pub deaths: Deaths,
}

/// Number of lives by their end, to check that every kind occurs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Deaths {
    /// At a chosen operation.
    pub at_an_operation: u64,
    /// By a failed write or sync.
    pub failed: u64,
    /// On a full disk.
    pub full: u64,
    /// Any of these during the start.
    pub in_recovery: u64,
    /// With a power failure.
    pub without_power: u64,
}

impl std::ops::AddAssign for Deaths {
    fn add_assign(&mut self, other: Self) {
        self.at_an_operation += other.at_an_operation;
        self.failed += other.failed;
        self.full += other.full;
        self.in_recovery += other.in_recovery;
        self.without_power += other.without_power;
    }
}

impl Real {
    pub fn new(seed: u64, trouble: Trouble) -> Self {
        let mut dice = Dice(seed ^ 0xD15C);
        let disk = SimDisk::new(seed);
        if let Some(lie) = trouble.lie {
            disk.lie(lie);
        }
        if let Some((fault, at)) = trouble.first {
            disk.plan(fault, at);
        }
        Self {
            every_commands: 5 + dice.below(56),
            write_turns: if dice.hits(100) { 40 } else { 1 + dice.below(4) },
            misdirect: (trouble.damage && dice.hits(500)).then(|| dice.below(60)),
            trouble,
            disk,
            dice,
            segment_allocator: None,
            page_preparer: None,
            writing: None,
            damaged: false,
            writes: 0,
            deaths: Deaths::default(),
        }
    }

    /// Was stored data damaged in this run?
    pub fn is_damaged(&self) -> bool {
        self.damaged
    }

    /// Does this message come from a start that could not detect the missing batches?
    pub fn is_unproven(printed: &str) -> bool {
        printed == UNPROVEN
    }

    /// Chooses at most one fault for the next life.
    fn plan_a_life(&mut self) {
        if !self.dice.hits(100 * self.trouble.faults) {
            return;
        }
        let reach = if self.dice.hits(250) { 60 } else { self.trouble.reach };
        let at = self.disk.operations() + self.dice.below(reach);
        match self.dice.below(10) {
            0 | 1 => self.disk.plan(Fault::Write, at),
            2 | 3 => self.disk.plan(Fault::Sync, at),
            4 => self.disk.set_space(self.dice.below(100) * BLOCK),
            _ => self.disk.plan(Fault::Crash, at),
        }
    }

    /// Flips a bit of the log or of a snapshot, or removes a message store.
    fn damage(&mut self) {
        let list = |directory: &str, ending| {
            self.disk.list(&data().join(directory), ending).expect("no fault is planned")
        };
        let of = match self.dice.below(10) {
            0..=5 => list("journal", ".log"),
            6 | 7 => list("snapshots", ".snap"),
            _ => list("sessions/1", ".out"),
        };
        if of.is_empty() {
            return;
        }
        self.damaged = true;
        let path = &of[self.dice.below(of.len() as u64) as usize];
        if path.starts_with(data().join("sessions")) {
            self.disk.remove(path).expect("no fault is planned");
            self.disk.sync_dir(path.parent().expect("it has one")).expect("no fault is planned");
            return;
        }
        let bytes = self.disk.contents(path).expect("it is in the list").len() as u64;
        self.disk.flip(path, self.dice.below(bytes), self.dice.below(8) as u8);
    }

    /// Continues the current write or starts the next one.
    fn carry_writes(&mut self, journal: &mut Journal<SimDisk>) {
        match self.writing.take() {
            Some((write, 0)) => journal.on_written(write.finish()),
            Some((write, turns)) => self.writing = Some((write, turns - 1)),
            None => {
                let Some(write) = journal.next_write() else { return };
                if self.trouble.early_ack {
                    let result = write.file.write_at(&write.buffer[..write.bytes], write.offset);
                    return journal.on_written(DiskWritten { buffer: write.buffer, result });
                }
                self.writes += 1;
                if self.misdirect.is_some_and(|number| number < self.writes) {
                    self.misdirect = None;
                    self.damaged = true;
                    self.disk.plan(Fault::Misdirect, self.disk.operations());
                }
                self.writing = Some((self.disk.begin(write), self.dice.below(self.write_turns)));
            }
        }
    }

    fn dead(&self) -> Result<(), String> {
        if self.disk.is_dead() { Err("the process has died".into()) } else { Ok(()) }
    }
}

impl Store for Real {
    type Log = Journal<SimDisk>;
    type Source = JournalReader<SimDisk>;

    fn begin(&mut self, history: &History) -> Result<Begun<Self::Log, Self::Source>, String> {
        if self.trouble.damage && !self.damaged && self.dice.hits(300) && !history.starts.is_empty()
        {
            self.damage();
        }
        let proven = if self.damaged { proven_seq(&self.disk, history) } else { u64::MAX };
        self.plan_a_life();
        let settings = Settings {
            partition: 1,
            durability: self.trouble.durability,
            segment_bytes: SEGMENT_BYTES,
        };
        let of_feed = storage::derived::feed_history::Settings {
            file_messages: FEED_FILE_MESSAGES,
            ..storage::derived::feed_history::Settings::new(1, 1)
        };
        let end = recovery::EndRules {
            expected: None,
            synced_before_power_loss: None,
            on_accepted: &|| Ok(()),
        };
        let begun = recovery::start(&self.disk, &data(), limits(), settings, of_feed, end);
        let mut begun = begun.map_err(|error| error.to_string())?;
        let to = begun.journal.recovered().commands;
        if (proven.saturating_add(1)..=history.committed_seq()).contains(&(to + 1)) {
            return Err(UNPROVEN.into());
        }
        // The faults of the other lives must reach the readers.
        if self.dice.hits(300) {
            begun.journal.keep_recent_bytes(16 << 10);
        }
        self.page_preparer = begun.journal.page_preparer();
        self.segment_allocator = Some(begun.journal.segment_allocator());
        let keeping = DerivedStores {
            history: begun.history,
            snapshots: begun.snapshots,
            every_commands: self.every_commands,
            released: Arc::default(),
            cluster: None,
        };
        Ok(Begun {
            log: begun.journal,
            source: begun.source,
            shadow: begun.shadow,
            outboxes: begun.outboxes,
            keeping,
            start: Start { from: begun.begun_seq, to },
        })
    }

    fn carry(&mut self, journal: &mut Self::Log) -> Result<(), String> {
        self.dead()?;
        if self.dice.hits(300)
            && let Some(segment_allocator) = &mut self.segment_allocator
        {
            let _ = segment_allocator.turn(); // It is tried again, and the journal says when there is none left.
            if let Some(page_preparer) = &mut self.page_preparer {
                let _ = page_preparer.turn(); // The journal then writes without it.
            }
        }
        self.dead()?;
        self.carry_writes(journal);
        self.dead()
    }

    fn show(&mut self, _: &Self::Log) {}

    fn is_busy(&self, journal: &Self::Log) -> bool {
        journal.is_busy()
    }

    fn end(&mut self, _: Option<Self::Log>) {
        self.deaths.in_recovery += u64::from(self.segment_allocator.is_none());
        self.writing = None;
        self.segment_allocator = None;
        self.page_preparer = None;
        self.disk.forget_plans();
        self.disk.set_space(u64::MAX); // Somebody has made room.
        if self.trouble.durability == Durability::Disk && self.dice.hits(700) {
            self.deaths.without_power += 1;
            self.disk.crash();
        } else {
            self.disk.kill();
        }
    }

    fn judge(&mut self, printed: &str) -> Verdict {
        let (dead, failed) = (printed.contains("has died"), printed.contains("(planned)"));
        let full = printed.contains("no storage space");
        self.deaths.at_an_operation += u64::from(dead);
        self.deaths.failed += u64::from(failed);
        self.deaths.full += u64::from(full);
        let stopped = printed.contains("cannot be read back");
        if dead || failed || full || self.damaged && stopped {
            Verdict::Planned
        } else if self.damaged && REFUSALS.iter().any(|words| printed.contains(words)) {
            Verdict::Damaged
        } else {
            Verdict::Wrong
        }
    }

    fn snapshot(&self, seq: u64) -> Option<Vec<u8>> {
        if self.damaged {
            return None; // Perhaps just this one.
        }
        let path = data().join("snapshots").join(format!("{seq:020}.snap"));
        Some(self.disk.contents(&path)?.split_off(SNAPSHOT_HEADER_BYTES))
    }

    fn disk(&self) -> SimDisk {
        self.disk.clone()
    }

    fn has_damage(&self) -> bool {
        self.damaged
    }

    fn calm(&mut self, _: Option<&mut Self::Log>) {
        self.trouble = Trouble { durability: self.trouble.durability, ..Trouble::NONE };
        self.misdirect = None;
        self.disk.forget_plans();
        self.disk.set_space(u64::MAX);
    }
}

fn data() -> PathBuf {
    PathBuf::from("data")
}

/// A start continues without the last batches if the only proof that they were acknowledged is
/// damaged as well. A single disk cannot detect this.
const UNPROVEN: &str = "the only proof is damaged as well";

/// Messages of a start that has found damage.
const REFUSALS: [&str; 5] = [
    "had been acknowledged and is damaged",
    "written in journal version",
    "this is the log of partition",
    "the log begins here",
    UNPROVEN,
];

/// Highest durable sequence that any intact batch has recorded.
fn proven_seq(disk: &SimDisk, history: &History) -> u64 {
    let sectors = SEGMENT_BYTES / BATCH_ALIGN as u64;
    let is_there = |batch: &&Batch| {
        let position = u64::from(batch.read().header.position.get());
        let path = format!("data/journal/{:012}.log", position / sectors);
        let offset = (position % sectors) as usize * BATCH_ALIGN;
        let file = disk.contents(Path::new(&path));
        file.is_some_and(|file| file[offset..].starts_with(&batch.bytes))
    };
    let there = history.batches.iter().filter(is_there);
    there.map(|batch| batch.read().header.durable_seq.get()).max().unwrap_or(0)
}
