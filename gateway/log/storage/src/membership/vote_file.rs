//! `DATA/cluster.vote`: what a host of a cluster must never forget.
//!
//! Two blocks of 4 KiB, written in turn, so that one is always whole. Each has a header of 16 bytes
//! (generation, length, CRC-32C) and JSON. A host that forgot its vote could vote twice in one term,
//! and two leaders could respond to clients.
//!
//! A vote is written at once. A change of the hosts is written by the shadow engine's thread, and
//! counts on this host from then on: on a busy disk the hot thread would wait for so long that its
//! host seems dead.

use crate::membership::members::{self, Member};
use crate::membership::status::{Fault, Status};
use sbe_schemas::journal::HostChange;
use sbe_schemas::types::HostPart;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use sys::{Access, Blocks, Disk, DiskFile, RealDisk};

const NAME: &str = "cluster.vote";
const BLOCK_BYTES: usize = 4096;
const HEADER_BYTES: usize = 16;
/// Removed hosts that are remembered.
const REMOVED_MAX: usize = 32;

/// Content of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostState {
    /// Number of this data directory.
    pub id: u64,
    /// The newest term that this host has seen.
    pub term: u64,
    /// For whom it has voted in that term; 0: for nobody.
    pub vote: u64,
    /// Number and first sequence of a batch. The numbers of all others follow from it.
    pub mark: (u64, u64),
    /// The hosts of the cluster.
    pub members: Vec<Member>,
    /// Number of the batch that has changed them last.
    pub members_at: u64,
    /// Numbers of hosts that were removed and must not come back, the newest last.
    #[serde(default)]
    pub removed: Vec<u64>,
    /// While batches may be confirmed that are not on the device: the boot of the machine in which
    /// that began. Otherwise empty.
    #[serde(default)]
    pub boot: String,
    /// The latest known start of each member, this host included.
    #[serde(default)]
    pub starts: BTreeMap<u64, u64>,
    /// Why this host must not take part under its id again.
    #[serde(default)]
    pub fault: Option<Fault>,
}

impl HostState {
    /// For a host that begins with a copy of the data of the host with this `status`. `before`: what
    /// it remembers; `id`: its number if that is nothing.
    pub fn with_copy(before: Option<&Self>, id: u64, status: Status) -> Self {
        let Status { mark, members, members_at, removed, .. } = status;
        let own = before.cloned().unwrap_or(Self { id, ..Self::default() });
        Self { mark, members, members_at, removed, ..own }
    }

    /// Takes a committed change of the hosts: batch `number`. `false`: it is known.
    pub fn take(&mut self, number: u64, change: &HostChange) -> bool {
        if number <= self.members_at {
            return false;
        }
        members::apply(&mut self.members, change);
        self.members_at = number;
        if change.part.known() == Some(HostPart::Removed) {
            self.starts.remove(&change.host.get());
            self.removed.push(change.host.get());
            let surplus = self.removed.len().saturating_sub(REMOVED_MAX);
            self.removed.drain(..surplus);
        }
        true
    }
}

/// The state of this host, and its file.
pub struct StoredVote<D: Disk = RealDisk> {
    file: Arc<VoteFile<D>>,
    /// What the host knows. Only a change of the hosts may be missing on the device.
    pub state: HostState,
}

/// The file as two threads write it.
pub struct VoteFile<D: Disk = RealDisk> {
    blocks: Mutex<BlockWriter<D>>,
    /// The newest state, if it is not on the device.
    unsaved: Mutex<Option<HostState>>,
    /// Changes of the hosts up to this batch are on the device or in `unsaved`.
    known: AtomicU64,
    /// The newest change that is on the device.
    saved: AtomicU64,
}

struct BlockWriter<D: Disk> {
    file: D::File,
    generation: u64,
}

fn lock<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<D: Disk> VoteFile<D> {
    fn new(file: D::File, generation: u64, state: &HostState) -> Arc<Self> {
        Arc::new(Self {
            blocks: Mutex::new(BlockWriter { file, generation }),
            unsaved: Mutex::default(),
            known: AtomicU64::new(0),
            saved: AtomicU64::new(state.members_at),
        })
    }

    /// Writes the changes of the hosts that are not on the device. `true`: it has all of them up to
    /// this batch, so a snapshot may take the place of that part of the log.
    ///
    /// # Errors
    /// An error of the file system.
    pub(crate) fn save_members(&self, batch: u64) -> io::Result<bool> {
        let knows = self.known.load(Ordering::Acquire) >= batch;
        if lock(&self.unsaved).is_some() {
            let mut blocks = lock(&self.blocks);
            let unsaved = lock(&self.unsaved).take();
            unsaved.map_or(Ok(()), |state| self.write(&mut blocks, &state))?;
        }
        Ok(knows)
    }

    fn write(&self, blocks: &mut BlockWriter<D>, state: &HostState) -> io::Result<()> {
        blocks.write(state)?;
        self.saved.store(state.members_at, Ordering::Release);
        Ok(())
    }
}

impl<D: Disk> BlockWriter<D> {
    fn write(&mut self, state: &HostState) -> io::Result<()> {
        let json = serde_json::to_vec(state)?;
        if json.len() > BLOCK_BYTES - HEADER_BYTES {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "too many hosts"));
        }
        self.generation += 1;
        let mut block = Blocks::zeroed(BLOCK_BYTES);
        block[..8].copy_from_slice(&self.generation.to_le_bytes());
        block[8..12].copy_from_slice(&(json.len() as u32).to_le_bytes());
        block[HEADER_BYTES..HEADER_BYTES + json.len()].copy_from_slice(&json);
        let crc = crc32c::crc32c(&block);
        block[12..16].copy_from_slice(&crc.to_le_bytes());
        self.file.write_durable_at(&block, self.generation % 2 * BLOCK_BYTES as u64)
    }
}

impl<D: Disk> StoredVote<D> {
    /// Opens the file in `data`; `None`: this is no host of a cluster.
    ///
    /// # Errors
    /// An error of the file system; `InvalidData`: neither block is whole.
    pub fn open(disk: &D, data: &Path) -> io::Result<Option<Self>> {
        if disk.list(data, NAME)?.is_empty() {
            return Ok(None);
        }
        let path = data.join(NAME);
        let file = disk.open(&path, Access::Write)?;
        let mut blocks = Blocks::zeroed(2 * BLOCK_BYTES);
        file.read_at(&mut blocks, 0)?;
        let whole = blocks.chunks(BLOCK_BYTES).filter_map(read_block);
        let Some((generation, state)) = whole.max_by_key(|(generation, _)| *generation) else {
            let lost = format!(
                "{}: damaged, so this host does not know how it has voted. Begin with an empty \
                 data directory: it gets everything from the other hosts",
                path.display()
            );
            return Err(io::Error::new(io::ErrorKind::InvalidData, lost));
        };
        Ok(Some(Self { file: VoteFile::new(file, generation, &state), state }))
    }

    /// Creates the file.
    ///
    /// # Errors
    /// An error of the file system.
    pub fn create(disk: &D, data: &Path, state: HostState) -> io::Result<Self> {
        let begun = data.join("new.vote");
        disk.create_written(&begun, 2 * BLOCK_BYTES as u64)?;
        let file = VoteFile::new(disk.open(&begun, Access::Write)?, 0, &state);
        let mut created = Self { file, state };
        created.save()?;
        disk.rename(&begun, &data.join(NAME))?;
        disk.sync_dir(data)?;
        Ok(created)
    }

    /// Begins a life of the process, in this `boot` of the machine. `true`: the machine has lost
    /// power, and what this host had confirmed with durability `process` may be gone. So it takes
    /// part under the number `new`, as if it had lost its disk.
    ///
    /// # Errors
    /// See [`Self::save`].
    pub fn begin_life(&mut self, boot: &str, is_process: bool, new: u64) -> io::Result<bool> {
        let state = &mut self.state;
        let lost_power = !state.boot.is_empty() && state.boot != boot;
        if lost_power {
            state.id = new;
        }
        let boot = if is_process { boot } else { "" };
        if lost_power || state.boot != boot {
            boot.clone_into(&mut state.boot);
            self.save()?;
        }
        Ok(lost_power)
    }

    /// Records a start at `now`, and returns [`Hello::starts`](members::Hello::starts). A directory
    /// that was rolled back takes part under the number `new`.
    ///
    /// # Errors
    /// See [`Self::save`].
    pub fn record_start(&mut self, now: u64, new: u64) -> io::Result<[u64; 2]> {
        let state = &mut self.state;
        if state.fault.take_if(|fault| *fault == Fault::RolledBack).is_some() {
            state.id = new;
        }
        // An earlier program drops this field, so its absence proves nothing.
        let before = state.starts.get(&state.id).copied();
        let now = now.max(before.unwrap_or(0) + 1);
        state.starts.insert(state.id, now);
        self.save().map(|()| [before.unwrap_or(u64::MAX), now])
    }

    /// Ends it after everything was written to the device.
    ///
    /// # Errors
    /// See [`Self::save`].
    pub fn end_life(&mut self) -> io::Result<()> {
        if self.state.boot.is_empty() {
            return Ok(());
        }
        self.state.boot.clear();
        self.save()
    }

    /// Writes the state to the device.
    ///
    /// # Errors
    /// An error of the file system. The process must stop: it must not act on what it may forget.
    pub fn save(&mut self) -> io::Result<()> {
        let mut blocks = lock(&self.file.blocks);
        lock(&self.file.unsaved).take();
        self.file.write(&mut blocks, &self.state)
    }

    /// Leaves a change of the hosts to the shadow engine's thread.
    pub fn save_soon(&self) {
        *lock(&self.file.unsaved) = Some(self.state.clone());
    }

    /// `state` has all changes of the hosts up to this batch.
    #[inline]
    pub fn knows(&self, batch: u64) {
        self.file.known.store(batch, Ordering::Release);
    }

    /// The newest change of the hosts that is on the device: the number of its batch.
    #[inline]
    pub fn saved(&self) -> u64 {
        self.file.saved.load(Ordering::Acquire)
    }

    /// For the shadow engine's thread.
    pub fn file(&self) -> Arc<VoteFile<D>> {
        Arc::clone(&self.file)
    }
}

/// Generation and state in a block, if it is whole.
fn read_block(block: &[u8]) -> Option<(u64, HostState)> {
    let mut copy = block.to_vec();
    copy[12..16].fill(0);
    let number = |bytes: &[u8]| bytes.iter().rev().fold(0, |sum, b| sum << 8 | u64::from(*b));
    if u64::from(crc32c::crc32c(&copy)) != number(&block[12..16]) {
        return None;
    }
    let json = block.get(HEADER_BYTES..HEADER_BYTES + number(&block[8..12]) as usize)?;
    Some((number(&block[..8]), serde_json::from_slice(json).ok()?))
}
