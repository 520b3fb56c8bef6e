//! Makes the memory of the hot threads resident before they touch it.
//!
//! A page fault takes microseconds, and milliseconds for a huge page that a hypervisor must find
//! first. So a thread of its own takes these faults. Unlike locking, this needs no privilege and
//! leaves unused capacity alone. In a process that has not called [`start`], nothing is populated.
//!
//! Fixed rings and buffers are allocated in [`allocations_of`]. The engine's growing tables come
//! through [`request`].

use crate::threads::thread::spawn;
use std::cell::Cell;
use std::io;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Duration;

/// Requests that may wait.
const QUEUE_MAX: usize = 4096;
/// Limit of one call of [`allocations_of`]. It covers the buffers of about 200 connections.
const BUDGET_BYTES: usize = 64 << 20;
/// The allocator's own headers touch the pages of smaller blocks.
const BLOCK_BYTES_MIN: usize = 4096;
/// Far more than the order path needs.
const STACK_BYTES: usize = 256 << 10;

static QUEUE: OnceLock<SyncSender<Range<usize>>> = OnceLock::new();

/// Requests that the thread has not finished.
static PENDING: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// Bytes that this thread's next allocations may still have populated.
    static BUDGET: Cell<usize> = const { Cell::new(0) };
}

/// Starts the thread, which first maps the program's code and constants. It calls `on_unsupported`
/// if the kernel cannot populate memory (before Linux 5.14).
#[inline(never)]
pub fn start(on_unsupported: impl FnOnce() + Send + 'static) {
    // The main thread's stack grows under a lock for which it would wait behind each request.
    std::hint::black_box(&mut [0_u8; 2 * STACK_BYTES]);
    QUEUE.get_or_init(|| {
        let (queue, requests) = sync_channel(QUEUE_MAX);
        spawn("populate", move || {
            // The kernel checks the advice before it looks at the range.
            if advise(0..0, libc::MADV_POPULATE_WRITE).is_err() {
                on_unsupported();
            }
            populate_program();
            for range in requests {
                // It fails for memory that has been freed since, which nobody will touch.
                let _ = advise(range, libc::MADV_POPULATE_WRITE);
                PENDING.fetch_sub(1, Ordering::Release);
            }
        });
        queue
    });
}

/// Has a range of addresses populated, without waiting. `false`: the queue is full.
pub fn request(range: Range<usize>) -> bool {
    let Some(queue) = QUEUE.get() else { return true };
    PENDING.fetch_add(1, Ordering::Relaxed);
    let is_queued = queue.try_send(range).is_ok();
    if !is_queued {
        PENDING.fetch_sub(1, Ordering::Relaxed);
    }
    is_queued
}

/// Waits until everything that was requested is resident.
pub fn await_requests() {
    while PENDING.load(Ordering::Acquire) > 0 {
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Has the memory populated that `build` allocates, in order of allocation and up to 64 MiB. It
/// needs [`crate::huge::HugePages`] as the allocator.
pub fn allocations_of<T>(build: impl FnOnce() -> T) -> T {
    let outer = BUDGET.replace(BUDGET_BYTES);
    let built = build();
    BUDGET.set(outer);
    built
}

/// Touches the stack that the calling thread will use.
#[inline(never)]
pub fn stack() {
    std::hint::black_box(&mut [0_u8; STACK_BYTES]);
}

/// Called by the allocator with each new block.
#[inline]
pub(crate) fn on_allocated(block: *mut u8, bytes: usize) -> *mut u8 {
    if bytes >= BLOCK_BYTES_MIN
        && !block.is_null()
        && let Some(left) = BUDGET.get().checked_sub(bytes)
        && let Some(queue) = QUEUE.get()
    {
        BUDGET.set(0); // A full queue allocates.
        PENDING.fetch_add(1, Ordering::Relaxed);
        let _ = queue.send(block.addr()..block.addr() + bytes);
        BUDGET.set(left);
    }
    block
}

/// Otherwise the first execution of a rare path could even wait for the disk.
fn populate_program() {
    let maps = std::fs::read_to_string("/proc/self/maps").unwrap_or_default();
    for (range, is_writable) in maps.lines().filter_map(mapping_of_file) {
        let advice = if is_writable { libc::MADV_POPULATE_WRITE } else { libc::MADV_POPULATE_READ };
        let _ = advise(range, advice); // Gaps between a library's segments are not accessible.
    }
}

/// The addresses of a private mapping of a file, and whether it is writable.
fn mapping_of_file(line: &str) -> Option<(Range<usize>, bool)> {
    let mut fields = line.split_whitespace();
    let addresses = fields.next()?;
    let access = fields.next()?;
    let path = fields.nth(3)?;
    let (start, end) = addresses.split_once('-')?;
    let range = usize::from_str_radix(start, 16).ok()?..usize::from_str_radix(end, 16).ok()?;
    (path.starts_with('/') && access.ends_with('p')).then(|| (range, access.contains('w')))
}

fn advise(range: Range<usize>, advice: libc::c_int) -> io::Result<()> {
    let start = range.start - range.start % crate::host::page_bytes();
    // WHY: only the kernel can populate memory that another thread is using.
    // SAFETY: both kinds of advice leave the contents unchanged, and fail for unmapped addresses.
    let result = unsafe {
        libc::madvise(std::ptr::without_provenance_mut(start), range.end - start, advice)
    };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_private_mappings_of_files_belong_to_the_program() {
        let parse = |rest| mapping_of_file(&format!("1000-3000 {rest}"));
        assert_eq!(parse("r-xp 0 fe:00 7 /usr/bin/a b"), Some((0x1000..0x3000, false)));
        assert_eq!(parse("rw-p 0 fe:00 7 /usr/bin/a"), Some((0x1000..0x3000, true)));
        for other in ["rw-s 0 fe:00 7 /dev/shm/a", "rw-p 0 00:00 0 [heap]", "rw-p 0 00:00 0"] {
            assert_eq!(parse(other), None);
        }
    }

    #[test]
    fn populating_keeps_the_contents_and_accepts_any_alignment() {
        let mut memory = vec![0_u8; 1 << 20];
        memory[5000] = 7;
        let start = memory.as_ptr().addr();
        advise(start + 1..start + memory.len(), libc::MADV_POPULATE_WRITE).unwrap();
        assert_eq!(memory.iter().map(|byte| usize::from(*byte)).sum::<usize>(), 7);
    }
}
