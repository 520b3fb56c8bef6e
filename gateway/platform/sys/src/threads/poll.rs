//! Waits for descriptors through the C library.
//!
//! rustix calls the kernel directly, which knows nothing of the sockets of a preloaded stack.

use std::io;
use std::os::fd::{AsFd, AsRawFd};
use std::time::Duration;

/// An entry for [`wait`] that asks whether `fd` can be read.
pub fn readable(fd: impl AsFd) -> libc::pollfd {
    libc::pollfd { fd: fd.as_fd().as_raw_fd(), events: libc::POLLIN, revents: 0 }
}

/// Waits until an entry is ready, and returns how many are. 0: timeout, or a signal.
///
/// # Errors
/// An error of the kernel.
pub fn wait(entries: &mut [libc::pollfd], timeout: Option<Duration>) -> io::Result<usize> {
    let timeout = timeout.and_then(|timeout| {
        let tv_sec = timeout.as_secs().try_into().ok()?;
        Some(libc::timespec { tv_sec, tv_nsec: timeout.subsec_nanos().into() })
    });
    let timeout = timeout.as_ref().map_or(std::ptr::null(), std::ptr::from_ref);
    let count = entries.len() as libc::nfds_t;
    // WHY: the standard library has no poll.
    // SAFETY: `entries` has `count` elements; the timeout is null or outlives the call.
    let ready = unsafe { libc::ppoll(entries.as_mut_ptr(), count, timeout, std::ptr::null()) };
    match usize::try_from(ready).map_err(|_| io::Error::last_os_error()) {
        Err(error) if error.kind() == io::ErrorKind::Interrupted => Ok(0),
        result => result,
    }
}
