//! Simulated lives of a journal on a disk with faults, and the checks for all of them.
//!
//! A life opens the journal, replays it, leads, appends, and ends in a power cut or a kill at some
//! disk operation. The world stores every batch that was reported as committed, and
//! [`check_replay`] compares them with the next replay.

use engine::log::simulated::Dice;
use engine::log::{BatchRef, Tail};
use engine::{AppendError, CommandBuffer, Log, LogEvent};
use sbe_schemas::header::Message;
use sbe_schemas::journal::Tick;
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::sync::Once;
use storage::journal::PagePreparer;
use storage::journal::{
    Begin, Durability, Journal, JournalReader, OpenError, SegmentAllocator, Settings,
};
use sys::fs::sim_disk::{Lie, SimDisk, SimWrite};
use sys::{Blocks, Disk, DiskWritten};
use zerocopy::IntoBytes;

/// Small, so that segments are soon reused; the longest batch fits.
pub const SMALL_SEGMENT: u64 = 20 * 4096;

/// Parameters of a world.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    pub seed: u64,
    pub durability: Durability,
    /// Steps of a life that does not crash.
    pub steps: u64,
    /// Planted fault: the disk breaks a promise.
    pub lie: Option<Lie>,
    /// Planted fault: the journal learns that a write has ended when it starts.
    pub early_ack: bool,
}

impl Plan {
    pub fn new(seed: u64, durability: Durability) -> Self {
        Self { seed, durability, steps: 60, lie: None, early_ack: false }
    }

    pub fn settings(&self) -> Settings {
        Settings { partition: 1, durability: self.durability, segment_bytes: SMALL_SEGMENT }
    }
}

/// A committed batch: header and commands.
pub type Committed = Vec<u8>;
/// An appended batch: time and commands.
pub type Appended = (u64, Vec<u8>);

pub fn committed(batch: &BatchRef<'_>) -> Committed {
    [batch.header.as_bytes(), batch.bytes].concat()
}

fn appended(committed: &Committed) -> Appended {
    let batch = BatchRef::trusted(committed).expect("a batch");
    (batch.header.time.get(), batch.bytes.to_vec())
}

/// Compares the replayed batches with the committed ones, and with appended ones that may have
/// reached the disk.
pub fn check_replay(
    committed: &[Committed],
    untold: &[Appended],
    replayed: &[Committed],
) -> Result<(), String> {
    for (n, expected) in committed.iter().enumerate() {
        match replayed.get(n) {
            None => {
                return Err(format!("batch {n} of {} was committed and is lost", committed.len()));
            }
            Some(seen) if seen != expected => return Err(format!("batch {n} is another")),
            Some(_) => {}
        }
    }
    let more = &replayed[committed.len()..];
    let came_through = untold.iter().take(more.len());
    if more.iter().map(appended).ne(came_through.cloned()) {
        return Err(format!("{} batches behind the last told were not appended there", more.len()));
    }
    Ok(())
}

#[derive(Default)]
pub struct World {
    /// Every batch that was reported as committed.
    pub committed: Vec<Committed>,
    /// Tail of the log after each of them.
    tails: Vec<Tail>,
    /// Appended by the last leading life, and not reported as committed.
    untold: Vec<Appended>,
    /// Number of batches in each of the newest two snapshots.
    pub snapshots: Vec<usize>,
    /// Number of segments that were reused.
    pub reused: u64,
}

/// The end of a life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Death {
    /// All steps are done.
    Content,
    /// At the planned disk operation.
    Crashed,
    /// After a failed write.
    DiskFailed,
}

pub fn data() -> PathBuf {
    PathBuf::from("data")
}

/// Tail of the log after a batch.
pub fn tail_after(batch: &BatchRef<'_>) -> Tail {
    let position = u64::from(batch.header.position.get());
    let mut tail = Tail { position, ..Tail::genesis(batch.header.partition.get()) };
    tail.advance(batch);
    tail
}

struct Life<'a> {
    world: &'a mut World,
    disk: &'a SimDisk,
    plan: &'a Plan,
    dice: Dice,
    journal: Journal<SimDisk>,
    segment_allocator: SegmentAllocator<SimDisk>,
    page_preparer: Option<PagePreparer<SimDisk>>,
    reader: JournalReader<SimDisk>,
    /// Batches that the reader has seen since the beginning of the log.
    read: usize,
    writing: Option<(SimWrite, u64)>,
    time: u64,
}

impl World {
    /// Runs one life. An error means a broken promise.
    pub fn live(&mut self, disk: &SimDisk, plan: &Plan, life: u64) -> Result<Death, String> {
        quiet_deaths();
        let dice = Dice(plan.seed.wrapping_mul(1_000_003).wrapping_add(life));
        let lived = catch_unwind(AssertUnwindSafe(|| self.live_on(disk, plan, dice)));
        match lived {
            Ok(Err(why)) if disk.is_dead() && why.contains("has died") => Ok(Death::Crashed),
            Ok(lived) => lived,
            // When the disk fails, the process stops.
            Err(_) if disk.is_dead() => Ok(Death::Crashed),
            Err(panic) if panic_text(&*panic).contains("cannot create the next segment in") => {
                Ok(Death::DiskFailed)
            }
            Err(panic) => resume_unwind(panic),
        }
    }

    fn live_on(&mut self, disk: &SimDisk, plan: &Plan, dice: Dice) -> Result<Death, String> {
        let from = self.snapshots.last().copied();
        let begin = from.map(|batches| Begin {
            tail: self.tails[batches - 1],
            snapshot: batches.to_string().into_bytes(),
        });
        let from = from.unwrap_or(0);
        let mut journal = match Journal::open(disk.clone(), &data(), plan.settings(), begin, None) {
            Ok(journal) => journal,
            Err(OpenError::Io { error, .. }) if error.to_string().contains("(planned)") => {
                return Ok(Death::DiskFailed);
            }
            Err(error) => return Err(format!("cannot open: {error}")),
        };
        let page_preparer = journal.page_preparer();
        let segment_allocator = journal.segment_allocator();
        self.be_told(&mut journal, from)?;
        let reader = journal.reader(None);
        let time = self.tails.last().map_or(0, |tail| tail.time);
        let mut life = Life {
            world: self,
            disk,
            plan,
            dice,
            journal,
            segment_allocator,
            page_preparer,
            reader,
            read: from,
            writing: None,
            time,
        };
        for _ in 0..plan.steps {
            if let Some(death) = life.step()? {
                return Ok(death);
            }
        }
        life.end()
    }

    /// Replays until the journal leads.
    fn be_told(&mut self, journal: &mut Journal<SimDisk>, from: usize) -> Result<(), String> {
        let mut replayed = Vec::new();
        let mut next = if from == 0 { 1 } else { self.tails[from - 1].next_seq };
        loop {
            match journal.poll() {
                LogEvent::Restore(snapshot) => {
                    let expected = if from == 0 { String::new() } else { from.to_string() };
                    assert_eq!(snapshot, expected.as_bytes(), "the snapshot is handed out");
                }
                LogEvent::Committed(batch) => {
                    if batch.header.first_seq.get() != next {
                        return Err(format!("a hole before sequence {next}"));
                    }
                    next = batch.end_seq();
                    replayed.push(committed(&batch));
                    if from + replayed.len() > self.committed.len() {
                        check_replay(&self.committed[from..], &self.untold, &replayed)?;
                        self.committed.push(committed(&batch));
                        self.tails.push(tail_after(&batch));
                        self.untold.remove(0);
                    }
                    journal.release();
                }
                LogEvent::Leading { term } => {
                    check_replay(&self.committed[from..], &self.untold, &replayed)?;
                    let last = self.tails.last().map_or(0, |tail| tail.term);
                    if term <= last {
                        return Err(format!("term {term} after term {last}"));
                    }
                    self.untold.clear();
                    return Ok(());
                }
                LogEvent::Nothing | LogEvent::Following => {
                    return Err("a local journal leads at once".into());
                }
            }
        }
    }
}

impl Life<'_> {
    fn step(&mut self) -> Result<Option<Death>, String> {
        match self.dice.below(10) {
            0..=3 => self.append(),
            4 => self.take_snapshot(),
            5 => match self.segment_allocator.turn() {
                Err(error) if self.disk.is_dead() => {
                    return Err(format!("the segment allocator: {error}"));
                }
                _ => {} // It is tried again.
            },
            6 => {
                let batches = self.dice.below(8);
                self.follow(batches)?;
            }
            7 | 8 => {
                if let Some(page_preparer) = &mut self.page_preparer {
                    let _ = page_preparer.turn(); // The journal then writes without it.
                }
            }
            _ => {}
        }
        if !self.carry() {
            return Ok(Some(Death::DiskFailed));
        }
        self.take_committed()?;
        Ok(None)
    }

    fn append(&mut self) {
        let mut commands = CommandBuffer::new();
        let many = match self.dice.below(12) {
            0 => 1 + self.dice.below(1000),
            1..=3 => 1 + self.dice.below(150),
            _ => 1 + self.dice.below(50),
        };
        let mut tick = Tick::ZERO;
        tick.head.received.set(self.dice.roll());
        (0..many).for_each(|_| assert!(commands.push(&tick)));
        self.time += 1 + self.dice.below(1000);
        // Recorded first, because a batch may reach the disk even if the append reports an error.
        self.world.untold.push((self.time, commands.bytes().to_vec()));
        match self.journal.append(&commands, self.time) {
            Ok(()) => {}
            Err(AppendError::Full) => {
                self.world.untold.pop();
            }
            Err(AppendError::NotLeader) => panic!("it leads"),
        }
    }

    /// Continues the current write or starts the next one. `false`: a write has failed.
    fn carry(&mut self) -> bool {
        match self.writing.take() {
            Some((write, 0)) => {
                let written = write.finish();
                if written.result.is_err() {
                    return false;
                }
                if !self.plan.early_ack {
                    self.journal.on_written(written);
                }
            }
            Some((write, turns)) => self.writing = Some((write, turns - 1)),
            None => {
                let Some(write) = self.journal.next_write() else { return true };
                if self.plan.early_ack {
                    let mut buffer = Blocks::zeroed(write.buffer.len());
                    buffer.copy_from_slice(&write.buffer);
                    self.journal.on_written(DiskWritten { buffer, result: Ok(()) });
                }
                self.writing = Some((self.disk.begin(write), self.dice.below(4)));
            }
        }
        true
    }

    fn take_committed(&mut self) -> Result<(), String> {
        while let LogEvent::Committed(batch) = self.journal.poll() {
            let batch_told = committed(&batch);
            let tail = tail_after(&batch);
            self.journal.release();
            if self.world.untold.is_empty() || appended(&batch_told) != self.world.untold.remove(0)
            {
                return Err("a batch was committed that is not the next appended".into());
            }
            self.world.committed.push(batch_told);
            self.world.tails.push(tail);
        }
        Ok(())
    }

    /// Lets the reader read up to so many batches.
    fn follow(&mut self, batches: u64) -> Result<(), String> {
        for _ in 0..batches {
            let Some(batch) = self.reader.next_batch().map_err(|e| format!("the reader: {e}"))?
            else {
                return Ok(());
            };
            if self.world.committed.get(self.read) != Some(&committed(&batch)) {
                return Err(format!("the reader sees another batch {}", self.read));
            }
            self.read += 1;
        }
        Ok(())
    }

    /// Takes a snapshot at the reader's position. Two are kept; the log before the older one may be
    /// deleted.
    fn take_snapshot(&mut self) {
        let snapshots = &mut self.world.snapshots;
        if self.read > snapshots.last().copied().unwrap_or(0) {
            snapshots.push(self.read);
        }
        if snapshots.len() > 2 {
            snapshots.remove(0);
        }
        if let [older, _] = snapshots[..] {
            self.journal.snapshot_taken(self.world.tails[older - 1].next_seq - 1);
        }
    }

    /// Writes everything that was appended, and reads all of it.
    fn end(mut self) -> Result<Death, String> {
        for _ in 0..100 {
            if !self.carry() {
                return Ok(Death::DiskFailed);
            }
            self.take_committed()?;
        }
        if self.journal.is_busy() || !self.world.untold.is_empty() {
            return Err("what was appended is never committed".into());
        }
        self.follow(u64::MAX)?;
        if self.read < self.world.committed.len() {
            return Err("the reader does not see all".into());
        }
        let files = self.disk.list(&data().join("journal"), ".log");
        if let Some(last) = files.as_ref().ok().and_then(|files| files.last()) {
            let last: u64 = last.file_stem().unwrap().to_str().unwrap().parse().unwrap();
            self.world.reused = last + 1 - files.map_or(0, |files| files.len() as u64);
        }
        Ok(Death::Content)
    }
}

/// Ends the process; with `power` also the kernel's cache is lost.
pub fn die(disk: &SimDisk, power: bool) {
    disk.forget_plans();
    if power { disk.crash() } else { disk.kill() }
}

fn panic_text(panic: &(dyn Any + Send)) -> &str {
    panic.downcast_ref::<String>().map_or("", String::as_str)
}

/// A process whose disk has failed panics, which is expected here.
fn quiet_deaths() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let loud = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            let panic_text = panic.payload().downcast_ref::<String>().map_or("", String::as_str);
            if !panic_text.contains("has died")
                && !panic_text.contains("cannot create the next segment in")
            {
                loud(panic);
            }
        }));
    });
}
