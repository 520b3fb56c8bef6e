//! Integer socket options that socket2 lacks, through the C library so that a preloaded stack
//! sees them.

use std::io;
use std::os::fd::{AsFd, AsRawFd};

const VALUE_BYTES: libc::socklen_t = size_of::<i32>() as libc::socklen_t;

pub(crate) fn set(socket: impl AsFd, level: i32, name: i32, value: i32) -> io::Result<()> {
    let fd = socket.as_fd().as_raw_fd();
    // WHY: rustix bypasses the C library.
    // SAFETY: `value` has VALUE_BYTES bytes and outlives the call.
    let result =
        unsafe { libc::setsockopt(fd, level, name, (&raw const value).cast(), VALUE_BYTES) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

pub(crate) fn get(socket: impl AsFd, level: i32, name: i32) -> io::Result<i32> {
    let (fd, mut value, mut bytes) = (socket.as_fd().as_raw_fd(), 0, VALUE_BYTES);
    // WHY: as in `set`.
    // SAFETY: `value` has `bytes` bytes, and both outlive the call.
    let result =
        unsafe { libc::getsockopt(fd, level, name, (&raw mut value).cast(), &raw mut bytes) };
    if result == 0 { Ok(value) } else { Err(io::Error::last_os_error()) }
}
