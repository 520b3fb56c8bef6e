//! Repeats system calls that fail with `EINTR`.
//!
//! The kernel never restarts a call on a socket that has a timeout. It fails even in a process
//! without signal handlers: after SIGSTOP and SIGCONT, for io_uring's task work, or when a child
//! exits while another thread starts one. Non-blocking sockets are not affected, and `read_exact`,
//! `read_to_end` and `write_all` repeat the call themselves.

use std::io;

/// Calls `call` until it is not interrupted. Each attempt has the socket's whole timeout.
///
/// # Errors
/// Any other error of `call`.
pub fn uninterrupted<T>(mut call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    loop {
        match call() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use io::ErrorKind::{Interrupted, WouldBlock};

    #[test]
    fn only_an_interrupted_call_is_repeated() {
        let mut results = [Err(Interrupted), Err(Interrupted), Ok(7), Err(WouldBlock)].into_iter();
        let mut call = || results.next().unwrap().map_err(io::Error::from);
        assert_eq!(uninterrupted(&mut call).unwrap(), 7);
        assert_eq!(uninterrupted(&mut call).unwrap_err().kind(), WouldBlock);
    }
}
