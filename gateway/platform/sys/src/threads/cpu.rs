//! Cores that this process may use, and pinning of threads.
//!
//! The affinity mask counts, not the number of cores in the machine. Isolated cores are read from
//! `/sys`, because libraries hide them. Placement is decided elsewhere.

use std::cell::Cell;
use std::fmt;
use std::io;
use std::os::unix::thread::JoinHandleExt;
use std::sync::OnceLock;
use std::thread::JoinHandle;

use rustix::thread::{CpuSet, Pid, sched_getaffinity, sched_setaffinity};

thread_local! {
    /// The mask that this thread had before it was pinned.
    static UNPINNED: Cell<Option<CpuSet>> = const { Cell::new(None) };
}

/// The mask of the process before cores were reserved.
static UNRESERVED: OnceLock<CpuSet> = OnceLock::new();

/// Why a thread could not be pinned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PinError {
    /// The kernel rejected: the core does not exist, or a cpuset forbids it.
    Refused {
        /// The requested core.
        core: usize,
    },
    /// The kernel reported success, but the thread has another mask.
    Mismatch {
        /// The requested core.
        core: usize,
        /// How many cores the thread may run on.
        cores_allowed: usize,
    },
}

impl fmt::Display for PinError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused { core } => {
                write!(f, "core {core} does not exist or this process may not use it")
            }
            Self::Mismatch { core, cores_allowed } => write!(
                f,
                "requested core {core}, but the thread may run on {cores_allowed} core(s), not on \
                 it alone"
            ),
        }
    }
}

impl std::error::Error for PinError {}

/// Cores on which the calling thread may run, ascending.
///
/// # Errors
/// An error of the kernel.
pub fn allowed_cores() -> io::Result<Vec<usize>> {
    let mask = sched_getaffinity(None)?;
    Ok((0..CpuSet::MAX_CPU).filter(|&core| mask.is_set(core)).collect())
}

/// Cores that the scheduler does not use (`isolcpus`), ascending.
///
/// # Errors
/// `/sys` cannot be read, or has no valid core list.
pub fn isolated_cores() -> io::Result<Vec<usize>> {
    let text = std::fs::read_to_string("/sys/devices/system/cpu/isolated")?;
    parse_core_list(&text).ok_or_else(|| {
        io::Error::new(io::ErrorKind::InvalidData, format!("not a list of cores: {text:?}"))
    })
}

/// Pins the calling thread to `core` and verifies the mask.
///
/// # Errors
/// See [`PinError`]. The thread may then run on the same cores as before.
pub fn pin(core: usize) -> Result<(), PinError> {
    UNPINNED.set(UNPINNED.get().or_else(|| sched_getaffinity(None).ok()));
    // The set in the system call is an array of MAX_CPU bits.
    if core >= CpuSet::MAX_CPU
        || !core_affinity::set_for_current(core_affinity::CoreId { id: core })
    {
        return Err(PinError::Refused { core });
    }
    match allowed_cores() {
        Ok(cores) if cores == [core] => Ok(()),
        Ok(cores) => Err(PinError::Mismatch { core, cores_allowed: cores.len() }),
        Err(_) => Err(PinError::Refused { core }),
    }
}

/// Gives the calling thread the cores that it had before [`pin`].
pub fn unpin() {
    restore(UNPINNED.take());
}

/// Gives the calling thread the cores that the process started with, before an `exec`.
pub(crate) fn release_all() {
    unpin();
    restore(UNRESERVED.get().copied());
}

/// Calls `spawn` with the cores that the process started with, so that a child process inherits them.
///
/// # Errors
/// That of `spawn`, or of the kernel.
pub fn with_unreserved<T>(spawn: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    let before = sched_getaffinity(None)?;
    restore(UNRESERVED.get().copied());
    let spawned = spawn();
    restore(Some(before));
    spawned
}

/// The online cores to which a thread can be pinned, including those outside its mask.
///
/// # Errors
/// An error of the kernel.
pub fn cpuset() -> io::Result<Vec<usize>> {
    let before = sched_getaffinity(None)?;
    let mut all = CpuSet::new();
    (0..CpuSet::MAX_CPU).for_each(|core| all.set(core));
    // The kernel reduces a mask to the cpuset, even where no control group is mounted.
    sched_setaffinity(None, &all)?;
    let granted = allowed_cores();
    sched_setaffinity(None, &before)?;
    granted
}

/// The mask for threads that work for the calling one: its own, as it was before pinning.
///
/// # Errors
/// An error of the kernel.
pub fn helper_mask() -> io::Result<libc::cpu_set_t> {
    let mask = UNPINNED.get().map_or_else(|| sched_getaffinity(None), Ok)?;
    Ok(for_libc(&mask))
}

/// Removes `cores` from the mask of every thread of this process, and so from those that start
/// later. Only a thread that is [pinned](pin) afterwards runs there. `false`: no other
/// core would remain, and nothing has changed.
///
/// # Errors
/// An error of the kernel.
pub fn reserve(cores: &[usize]) -> io::Result<bool> {
    let whole = sched_getaffinity(None)?;
    let mut rest = whole;
    cores.iter().filter(|core| **core < CpuSet::MAX_CPU).for_each(|core| rest.unset(*core));
    if rest.count() == 0 || rest == whole {
        return Ok(rest == whole);
    }
    UNRESERVED.get_or_init(|| whole);
    for task in std::fs::read_dir("/proc/self/task")? {
        let id = task?.file_name().to_str().and_then(|id| Pid::from_raw(id.parse().ok()?));
        match sched_setaffinity(id, &rest) {
            Ok(()) | Err(rustix::io::Errno::SRCH) => {} // The thread has ended.
            Err(error) => return Err(error.into()),
        }
    }
    Ok(true)
}

/// The mask for a thread that the calling one starts; `None`: the inherited one.
pub(super) fn unpinned_mask() -> Option<CpuSet> {
    UNPINNED.get()
}

pub(super) fn restore(mask: Option<CpuSet>) {
    if let Some(mask) = mask {
        // Fails only if the cpuset has lost all of these cores, which leaves the current ones.
        let _ = sched_setaffinity(None, &mask);
    }
}

/// The same for another thread, which must not have ended.
pub(super) fn restore_other(thread: &JoinHandle<()>, mask: &CpuSet) {
    let id = thread.as_pthread_t() as libc::pthread_t;
    let mask = for_libc(mask);
    // WHY: std and rustix cannot set the mask of a thread by its handle.
    // SAFETY: the handle keeps `id` valid, and the call only reads `mask`, whose size it is given.
    unsafe { libc::pthread_setaffinity_np(id, size_of_val(&mask), &raw const mask) };
}

fn for_libc(mask: &CpuSet) -> libc::cpu_set_t {
    const _: () = assert!(CpuSet::MAX_CPU <= 8 * size_of::<libc::cpu_set_t>());
    // WHY: libc has no safe way to build a mask.
    // SAFETY: it is an array of integers, and has a bit for each core below `MAX_CPU`.
    unsafe {
        let mut set = std::mem::zeroed();
        for core in (0..CpuSet::MAX_CPU).filter(|&core| mask.is_set(core)) {
            libc::CPU_SET(core, &mut set);
        }
        set
    }
}

/// Parses a core list: `"2-3,7\n"` is 2, 3 and 7. `None`: invalid. Source: Linux,
/// Documentation/admin-guide/cputopology.rst.
pub fn parse_core_list(text: &str) -> Option<Vec<usize>> {
    let mut cores = Vec::new();
    for part in text.trim().split(',').filter(|part| !part.is_empty()) {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let first: usize = first.parse().ok()?;
        let last: usize = last.parse().ok()?;
        if first > last || last >= CpuSet::MAX_CPU {
            return None;
        }
        cores.extend(first..=last);
    }
    Some(cores)
}

/// The reverse of [`parse_core_list`]: `0-1,6`.
pub fn format_core_list(cpus: &[usize]) -> String {
    let range = |run: &[usize]| match run {
        [first, .., last] => format!("{first}-{last}"),
        _ => run[0].to_string(),
    };
    Vec::from_iter(cpus.chunk_by(|a, b| a + 1 == *b).map(range)).join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_core_list_is_read_as_the_kernel_writes_it() {
        assert_eq!(parse_core_list("\n"), Some(vec![]));
        assert_eq!(parse_core_list("0\n"), Some(vec![0]));
        assert_eq!(parse_core_list("2-4,7,9-9\n"), Some(vec![2, 3, 4, 7, 9]));
        assert_eq!(parse_core_list("4-2\n"), None);
        assert_eq!(parse_core_list("1-99999999999\n"), None);
        assert_eq!(parse_core_list("all\n"), None);
    }

    #[test]
    fn a_pinned_thread_runs_on_its_core_alone_and_its_siblings_stay_free() {
        let before = allowed_cores().unwrap();
        let last = *before.last().unwrap();
        std::thread::spawn(move || {
            pin(last).unwrap();
            assert_eq!(allowed_cores().unwrap(), [last]);
        })
        .join()
        .unwrap();
        assert_eq!(allowed_cores().unwrap(), before);
    }

    #[test]
    fn a_thread_has_left_the_core_of_its_pinned_parent_when_spawn_returns() {
        let before = allowed_cores().unwrap();
        pin(before[0]).unwrap();
        let (finish, finished) = std::sync::mpsc::channel();
        let child = crate::threads::thread::spawn("child", move || finished.recv().unwrap());
        let id = child.as_pthread_t() as libc::pthread_t;
        let mut mask = for_libc(&CpuSet::new());
        // SAFETY: the thread is waiting, and the call is given the size of `mask`.
        let cores = unsafe {
            assert_eq!(libc::pthread_getaffinity_np(id, size_of_val(&mask), &raw mut mask), 0);
            libc::CPU_COUNT(&mask)
        };
        assert_eq!(cores as usize, before.len());
        finish.send(()).unwrap();
        child.join().unwrap();
        unpin();
    }

    #[test]
    fn the_cpuset_is_found_from_a_narrower_mask_which_stays() {
        let before = allowed_cores().unwrap();
        pin(before[0]).unwrap();
        let cpuset = cpuset().unwrap();
        assert!(before.iter().all(|core| cpuset.contains(core)));
        assert_eq!(allowed_cores().unwrap(), [before[0]]);
        unpin();
    }

    #[test]
    fn a_core_that_does_not_exist_is_rejected() {
        assert_eq!(pin(CpuSet::MAX_CPU - 1), Err(PinError::Refused { core: CpuSet::MAX_CPU - 1 }));
        assert_eq!(pin(usize::MAX), Err(PinError::Refused { core: usize::MAX }));
        assert!(isolated_cores().is_ok());
    }
}
