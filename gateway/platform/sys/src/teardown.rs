//! Lets the sockets of a killed process close before its memory is freed.
//!
//! Linux frees the memory of a process that exits or calls `exec`, about 100 ms per GiB, and only
//! then closes its descriptors. A second process that shares the address space takes over that
//! work. It holds only the reading end of a pipe, and exits when the writing end closes.
//!
//! A mapping keeps its file open, so sockets with requests in an io_uring gain nothing.
//! The second process also ends the connections that the kernel does not know: see [`leave_will`].

use rustix::io::Errno;
use rustix::process::{Signal, WaitOptions, kill_process, wait};
use std::ffi::{CStr, c_int, c_uint, c_void};
use std::io::{self, PipeWriter};
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// The name of the second process in `ps`.
pub(crate) const PROCESS_NAME: &CStr = c"portcullis-mem";

const STACK_BYTES: usize = 64 << 10;

static WILL: OnceLock<Box<dyn Fn() + Send + Sync>> = OnceLock::new();
/// The pipe has closed although this program still runs.
static IS_DISMISSED: AtomicBool = AtomicBool::new(false);

/// Has the second process call `will` when this one is killed or replaced. Only the first call counts.
///
/// The threads have ended anywhere by then, so `will` must take no lock, and must not allocate.
pub fn leave_will(will: impl Fn() + Send + Sync + 'static) {
    let _ = WILL.set(Box::new(will));
}

/// The second process. Dropping this ends it. A process may have only one at a time.
pub struct DeferredTeardown(Option<PipeWriter>);

impl DeferredTeardown {
    /// Starts the second process. After an `exec` it first waits for that of the previous program,
    /// so that the two programs never occupy memory together.
    ///
    /// # Errors
    /// The kernel is older than 5.9, or rejects another process.
    pub fn start() -> io::Result<Self> {
        reap();
        IS_DISMISSED.store(false, Ordering::Release);
        // The second process cannot report an error, so its one doubtful call is tried here.
        close_range(c_uint::MAX, c_uint::MAX)?;
        let (reader, writer) = io::pipe()?;
        // The second process may use its stack after this one has gone, so it is never freed.
        let stack = vec![0_u128; STACK_BYTES / size_of::<u128>()].leak().as_mut_ptr_range().end;
        let pipe = std::ptr::without_provenance_mut(reader.as_raw_fd() as usize);
        let mut all = MaybeUninit::uninit();
        let mut before = MaybeUninit::uninit();
        // WHY: only `clone` makes a process that shares memory but not descriptors.
        // SAFETY: both signal sets are written before they are read. The stack is aligned and
        // belongs to the child alone. The child inherits a mask that blocks all signals, so no
        // handler runs in it; see `hold_memory` for what does.
        let child = unsafe {
            libc::sigfillset(all.as_mut_ptr());
            libc::pthread_sigmask(libc::SIG_SETMASK, all.as_ptr(), before.as_mut_ptr());
            // No exit signal is given, which is how `reap` tells it from other children.
            let pid = libc::clone(hold_memory, stack.cast(), libc::CLONE_VM, pipe);
            let child = if pid < 0 { Err(io::Error::last_os_error()) } else { Ok(pid) };
            libc::pthread_sigmask(libc::SIG_SETMASK, before.as_ptr(), std::ptr::null_mut());
            child?
        };
        // WHY: a batch process that wakes does not preempt the one that is closing its sockets.
        // Without permission for it, only those milliseconds are lost.
        // SAFETY: all zeros are a valid `sched_param`, which the call only reads.
        unsafe { libc::sched_setscheduler(child, libc::SCHED_BATCH, &std::mem::zeroed()) };
        Ok(Self(Some(writer)))
    }
}

impl Drop for DeferredTeardown {
    fn drop(&mut self) {
        IS_DISMISSED.store(true, Ordering::Release);
        self.0 = None;
        reap();
    }
}

/// The second process. It shares the thread-local storage of its creator, so while that runs it
/// must not allocate, panic or set `errno`: rustix does none of these, and `close_range` cannot fail here.
extern "C" fn hold_memory(pipe: *mut c_void) -> c_int {
    let pipe = pipe.addr() as c_uint;
    if let Some(below) = pipe.checked_sub(1) {
        let _ = close_range(0, below);
    }
    let _ = close_range(pipe + 1, c_uint::MAX);
    let _ = rustix::thread::set_name(PROCESS_NAME);
    // WHY: the descriptor arrives as a number.
    // SAFETY: it was open when this process was created, and is the one that it has not closed.
    let pipe = unsafe { BorrowedFd::borrow_raw(pipe as c_int) };
    while rustix::io::read(pipe, &mut [0_u8]) == Err(Errno::INTR) {}
    if let Some(will) = WILL.get().filter(|_| !IS_DISMISSED.load(Ordering::Acquire)) {
        will();
    }
    0
}

fn close_range(first: c_uint, last: c_uint) -> io::Result<()> {
    // WHY: rustix and older C libraries lack this call.
    // SAFETY: it touches no memory. The range is either above all descriptors, or in the second
    // process, whose copies of the descriptors have no owners.
    let result = unsafe { libc::syscall(libc::SYS_close_range, first, last, 0) };
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Waits for the second process, if there is one. Its pipe must be closed.
fn reap() {
    let options = WaitOptions::from_bits_retain(libc::__WCLONE as u32) | WaitOptions::UNTRACED;
    loop {
        match wait(options) {
            Ok(Some((child, status))) if status.stopped() => {
                // It would never notice the end of its pipe.
                let _ = kill_process(child, Signal::KILL);
            }
            Ok(_) | Err(Errno::INTR) => {}
            Err(_) => return,
        }
    }
}
