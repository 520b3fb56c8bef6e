//! The device behind a `SimDisk`: durable data, data that only the kernel has, and how they
//! diverge.

use crate::fs::sim_disk::{Copies, Fault, Lie};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

/// Unit that a device writes atomically.
const SECTOR: usize = 512;
/// Unit in which files use disk space.
const BLOCK: usize = 4096;

/// One file.
#[derive(Default)]
pub(super) struct Inode {
    /// Content that readers see.
    pub(super) now: Vec<u8>,
    /// Content of the device.
    safe: Vec<u8>,
    /// Writes on their way to the device, oldest first.
    pending: Vec<Pending>,
    /// Blocks that were written before and need no more space.
    taken: Vec<bool>,
}

struct Pending {
    id: u64,
    offset: usize,
    bytes: Vec<u8>,
    /// Not visible to readers yet.
    hidden: bool,
}

/// An unsynced change of a name.
struct NameChange {
    path: PathBuf,
    /// The file that has the name now; `None`: none.
    inode: Option<usize>,
    /// The previous name, for a rename.
    from: Option<PathBuf>,
}

/// The device; see the top of this file.
pub(super) struct State {
    random: u64,
    pub(super) life: u64,
    pub(super) operations: u64,
    pub(super) copies: Copies,
    pub(super) plans: Vec<(Fault, u64)>,
    pub(super) lies: Vec<Lie>,
    pub(super) dead: bool,
    pub(super) space: Option<u64>,
    pub(super) read_only: bool,
    pub(super) names: BTreeMap<PathBuf, usize>,
    safe_names: BTreeMap<PathBuf, usize>,
    changes: Vec<NameChange>,
    inodes: Vec<Inode>,
    next_id: u64,
}

/// Error of every operation of a dead process.
pub(super) fn dead() -> io::Error {
    io::Error::other("the process has died")
}

fn failed() -> io::Error {
    io::Error::other("input/output error (planned)")
}

impl State {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            random: seed,
            life: 0,
            operations: 0,
            copies: Copies::default(),
            plans: Vec::new(),
            lies: Vec::new(),
            dead: false,
            space: None,
            read_only: false,
            names: BTreeMap::new(),
            safe_names: BTreeMap::new(),
            changes: Vec::new(),
            inodes: Vec::new(),
            next_id: 0,
        }
    }

    /// A number below `end`.
    pub(super) fn below(&mut self, end: usize) -> usize {
        crate::split_mix::split_mix(&mut self.random) as usize % end
    }

    pub(super) fn inode(&mut self, inode: usize) -> &mut Inode {
        &mut self.inodes[inode]
    }

    // ----- faults -----

    /// Counts an operation. An error: the process is dead, or dies in this operation.
    pub(super) fn operation(&mut self) -> io::Result<()> {
        if self.dead {
            return Err(dead());
        }
        self.operations += 1;
        if self.hits(Fault::Crash) {
            self.dead = true;
            return Err(dead());
        }
        Ok(())
    }

    fn hits(&mut self, fault: Fault) -> bool {
        let number = self.operations - 1;
        let due = self.plans.iter().position(|(f, from)| *f == fault && *from <= number);
        due.map(|at| self.plans.remove(at)).is_some()
    }

    /// Whether a fault is due. It still occurs in the next operation to which it applies.
    pub(super) fn is_planned(&self, fault: Fault) -> bool {
        self.plans.iter().any(|(planned, from)| *planned == fault && *from < self.operations)
    }

    pub(super) fn changes(&self) -> io::Result<()> {
        if self.read_only { Err(io::ErrorKind::ReadOnlyFilesystem.into()) } else { Ok(()) }
    }

    // ----- files -----

    pub(super) fn write(&mut self, inode: usize, bytes: &[u8], offset: u64) -> io::Result<()> {
        let begun = self.start(inode, bytes, offset, false);
        begun.and_then(|_| if self.hits(Fault::Write) { Err(failed()) } else { Ok(()) })
    }

    /// Stores bytes into a mapping. The kernel writes whole sectors back.
    pub(super) fn store(&mut self, at: usize, bytes: &[u8], offset: usize) {
        let id = self.next_id;
        self.next_id += 1;
        let inode = &mut self.inodes[at];
        put(&mut inode.now, offset, bytes);
        let start = offset - offset % SECTOR;
        let end = (offset + bytes.len()).next_multiple_of(SECTOR).min(inode.now.len());
        let bytes = inode.now[start..end].to_vec();
        inode.pending.push(Pending { id, offset: start, bytes, hidden: false });
    }

    /// Starts a durable write. Readers do not see it before it ends.
    pub(super) fn begin_write(
        &mut self,
        inode: usize,
        bytes: &[u8],
        offset: u64,
    ) -> io::Result<u64> {
        self.start(inode, bytes, offset, true)
    }

    fn start(&mut self, at: usize, bytes: &[u8], offset: u64, hidden: bool) -> io::Result<u64> {
        let alive = self.operation();
        self.changes()?;
        let mut offset = offset as usize;
        let blocks = self.inodes[at].now.len() / BLOCK;
        if alive.is_ok() && blocks > 1 && self.hits(Fault::Misdirect) {
            offset = (offset + BLOCK * (1 + self.below(blocks - 1))) % (blocks * BLOCK);
        }
        self.take_space(at, offset, bytes.len())?;
        let id = self.next_id;
        self.next_id += 1;
        let inode = &mut self.inodes[at];
        inode.pending.push(Pending { id, offset, bytes: bytes.to_vec(), hidden });
        if !hidden {
            put(&mut inode.now, offset, bytes);
        }
        alive.map(|()| id)
    }

    /// Ends the durable write `id`.
    pub(super) fn end_write(&mut self, at: usize, id: u64) -> io::Result<()> {
        if self.dead {
            return Err(dead());
        }
        let failed_write = self.hits(Fault::Write);
        let failed_sync = self.hits(Fault::Sync);
        let lie = self.lies.contains(&Lie::Sync);
        let place = self.inodes[at].pending.iter().position(|p| p.id == id).expect("it was begun");
        let mut write = self.inodes[at].pending.remove(place);
        if failed_write || failed_sync {
            self.settle(at, &write);
            if failed_sync {
                put(&mut self.inodes[at].now, write.offset, &write.bytes);
            }
            return Err(failed());
        }
        let inode = &mut self.inodes[at];
        put(&mut inode.now, write.offset, &write.bytes);
        if lie {
            write.hidden = false;
            inode.pending.push(write);
        } else {
            put(&mut inode.safe, write.offset, &write.bytes);
        }
        Ok(())
    }

    pub(super) fn sync(&mut self, at: usize) -> io::Result<()> {
        self.operation()?;
        self.changes()?;
        if self.lies.contains(&Lie::Sync) {
            return Ok(());
        }
        if self.hits(Fault::Sync) {
            self.settle_all(at, |write| !write.hidden);
            return Err(failed());
        }
        let inode = &mut self.inodes[at];
        for write in inode.pending.extract_if(.., |write| !write.hidden) {
            put(&mut inode.safe, write.offset, &write.bytes);
        }
        let bytes = inode.now.len();
        inode.safe.resize(bytes, 0);
        Ok(())
    }

    pub(super) fn take_space(&mut self, at: usize, offset: usize, bytes: usize) -> io::Result<()> {
        let taken = &mut self.inodes[at].taken;
        let end = (offset + bytes).div_ceil(BLOCK);
        taken.resize(taken.len().max(end), false);
        let needed = taken[offset / BLOCK..end].iter().filter(|taken| !**taken).count() * BLOCK;
        if let Some(space) = &mut self.space {
            let left = space.checked_sub(needed as u64);
            *space = left.ok_or(io::ErrorKind::StorageFull)?;
        }
        taken[offset / BLOCK..end].fill(true);
        Ok(())
    }

    pub(super) fn flip(&mut self, path: &Path, byte: u64, bit: u8) {
        let inode = self.names[path];
        let inode = &mut self.inodes[inode];
        inode.now[byte as usize] ^= 1 << bit;
        inode.safe[byte as usize] ^= 1 << bit;
    }

    pub(super) fn contents(&self, path: &Path) -> Option<Vec<u8>> {
        self.names.get(path).map(|inode| self.inodes[*inode].now.clone())
    }

    // ----- names -----

    pub(super) fn link_new(&mut self, path: &Path, bytes: u64) -> usize {
        self.inodes.push(Inode { now: vec![0; bytes as usize], ..Inode::default() });
        let inode = self.inodes.len() - 1;
        self.names.insert(path.to_owned(), inode);
        self.changes.push(NameChange { path: path.to_owned(), inode: Some(inode), from: None });
        inode
    }

    pub(super) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let inode = self.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        self.names.insert(to.to_owned(), inode);
        let path = to.to_owned();
        let from = Some(from.to_owned());
        self.changes.push(NameChange { path, inode: Some(inode), from });
        Ok(())
    }

    pub(super) fn remove(&mut self, path: &Path) -> io::Result<()> {
        self.names.remove(path).ok_or(io::ErrorKind::NotFound)?;
        self.changes.push(NameChange { path: path.to_owned(), inode: None, from: None });
        Ok(())
    }

    pub(super) fn sync_dir(&mut self, directory: &Path) {
        if self.lies.contains(&Lie::SyncDir) {
            return;
        }
        let (synced, other): (Vec<_>, Vec<_>) = std::mem::take(&mut self.changes)
            .into_iter()
            .partition(|change| change.path.parent() == Some(directory));
        synced.into_iter().for_each(|change| self.make_safe(change));
        self.changes = other;
    }

    fn make_safe(&mut self, change: NameChange) {
        if let Some(from) = change.from
            && self.safe_names.get(&from) == change.inode.as_ref()
        {
            self.safe_names.remove(&from);
        }
        match change.inode {
            Some(inode) => self.safe_names.insert(change.path, inode),
            None => self.safe_names.remove(&change.path),
        };
    }

    // ----- crashes -----

    pub(super) fn kill(&mut self) {
        // A durable write in progress may complete wholly, in part, or not at all. Afterwards no
        // cache has it.
        for at in 0..self.inodes.len() {
            self.settle_all(at, |write| write.hidden);
        }
        self.dead = false;
        self.life += 1;
    }

    pub(super) fn crash(&mut self) {
        for at in 0..self.inodes.len() {
            self.settle_all(at, |_| true);
            if self.below(2) == 0 {
                let bytes = self.inodes[at].now.len(); // The size is durable, the bytes are not.
                self.inodes[at].safe.resize(bytes, 0);
            }
            let safe = self.inodes[at].safe.clone();
            self.inodes[at].now = safe;
        }
        for change in std::mem::take(&mut self.changes) {
            if self.below(2) == 0 {
                self.make_safe(change);
            }
        }
        self.names = self.safe_names.clone();
        for (at, inode) in self.inodes.iter_mut().enumerate() {
            if !self.names.values().any(|named| *named == at) {
                *inode = Inode::default();
            }
        }
        self.dead = false;
        self.life += 1;
    }

    /// Writes in progress reach the device in any order, each of them lost, complete or torn.
    fn settle_all(&mut self, at: usize, which: impl Fn(&Pending) -> bool) {
        let pending = self.inodes[at].pending.extract_if(.., |write| which(write));
        let mut pending: Vec<_> = pending.collect();
        while !pending.is_empty() {
            let next = self.below(pending.len());
            let write = pending.swap_remove(next);
            self.settle(at, &write);
        }
    }

    fn settle(&mut self, at: usize, write: &Pending) {
        let tear = match self.below(4) {
            0 => return,
            1 => write.bytes.len().max(1),
            2 => SECTOR,
            _ => BLOCK,
        };
        // A prefix, or any pieces; a write that is not torn arrives completely.
        let whole = tear >= write.bytes.len();
        let prefix = self.below(2) == 0;
        let end = self.below(write.bytes.len() / tear + 1);
        for (n, piece) in write.bytes.chunks(tear).enumerate() {
            let arrives = whole || if prefix { n < end } else { self.below(2) == 0 };
            let inode = &mut self.inodes[at];
            if arrives {
                put(&mut inode.safe, write.offset + n * tear, piece);
            }
            if arrives && write.hidden {
                put(&mut inode.now, write.offset + n * tear, piece);
            }
        }
    }
}

fn put(into: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    let end = offset + bytes.len();
    if into.len() < end {
        into.resize(end, 0);
    }
    into[offset..end].copy_from_slice(bytes);
}
