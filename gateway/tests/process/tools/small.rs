//! Copies the log of a venue into segments so small that they are reused after a few batches.

use engine::log::BatchRef;
use engine::{AppendError, CommandBuffer, Engine, Limits, Log, LogEvent};
use gateway::cli::journal::JournalFiles;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::derived::feed_history::{self, History};
use storage::derived::message_store::MessageStores;
use storage::derived::shadow_engine::{
    DerivedStores, MessageStoreClient, ShadowEngine, message_store_channel,
};
use storage::derived::snapshots::Snapshots;
use storage::journal::{Durability, Journal, JournalReader, SegmentAllocator, Settings};
use sys::{Disk, RealDisk};

/// The longest batch fits.
pub const SEGMENT_BYTES: u64 = 20 * 4096;

pub struct Small {
    journal: Journal,
    segment_allocator: SegmentAllocator<RealDisk>,
    shadow_engine: ShadowEngine<JournalReader>,
    released: Arc<AtomicU64>,
    _client: MessageStoreClient,
}

impl Small {
    /// Writes under `data`, with a snapshot after every so many commands.
    pub fn new(data: &Path, partition: u32, limits: Limits, every_commands: u64) -> Self {
        let settings =
            Settings { partition, durability: Durability::Process, segment_bytes: SEGMENT_BYTES };
        let mut journal = Journal::open(RealDisk, data, settings, None, None).unwrap();
        let segment_allocator = journal.segment_allocator();
        while !matches!(journal.poll(), LogEvent::Leading { .. }) {}
        let released = Arc::new(AtomicU64::new(0));
        let snapshots = Snapshots::on(RealDisk, data);
        let mut history =
            History::open(RealDisk, data, feed_history::Settings::new(partition, 1)).unwrap();
        history.begin_at(1).unwrap();
        let released_too = Arc::clone(&released);
        let keeping = DerivedStores {
            history,
            snapshots,
            every_commands,
            released: released_too,
            cluster: None,
        };
        let (client, server) = message_store_channel(1);
        let (engine, source) = (Engine::new(limits), journal.reader(None));
        let (_, checkpoints) = rtrb::RingBuffer::new(1);
        let message_stores = MessageStores::new(data);
        let shadow_engine =
            ShadowEngine::new(engine, source, message_stores, keeping, vec![server], checkpoints);
        Self { journal, segment_allocator, shadow_engine, released, _client: client }
    }

    pub fn append(&mut self, commands: &CommandBuffer, time: u64) {
        loop {
            self.segment_allocator.turn().unwrap();
            match self.journal.append(commands, time) {
                Err(AppendError::Full) => {}
                taken => break taken.unwrap(),
            }
        }
        // With durability `process` there may be no write to carry, because the kernel has the
        // data.
        if let Some(write) = self.journal.next_write() {
            self.journal.on_written(write.run());
        }
        assert!(matches!(self.journal.poll(), LogEvent::Committed(_)));
        self.journal.release();
        self.shadow_engine.turn().unwrap();
        self.journal.snapshot_taken(self.released.load(Ordering::Acquire));
    }
}

/// Copies the log from `from` to `to`: the same commands in the same batches.
pub fn copy(from: &Path, to: &Path, limits: Limits, every_commands: u64) {
    let mut files = JournalFiles::open(from).unwrap();
    let mut small: Option<Small> = None;
    while let Some((_, batch)) = files.next_batch().unwrap() {
        let partition = batch.header.partition.get();
        let small = small.get_or_insert_with(|| Small::new(to, partition, limits, every_commands));
        small.append(&commands_of(&batch), batch.header.time.get());
    }
    // As at the end of a process: a turn without commands writes what waits.
    small.unwrap().shadow_engine.turn().unwrap();
}

fn commands_of(batch: &BatchRef<'_>) -> CommandBuffer {
    let mut commands = CommandBuffer::new();
    batch.commands().for_each(|command| assert!(commands.push_slot(command)));
    commands
}

/// Numbers of the segments under `data`.
pub fn segments(data: &Path) -> Vec<u64> {
    let paths = RealDisk.list(&data.join("journal"), ".log").unwrap();
    paths.iter().map(|path| path.file_stem().unwrap().to_str().unwrap().parse().unwrap()).collect()
}
