//! Receives with timestamps: a multishot `recvmsg`, which puts a header before the bytes in each
//! buffer.

use crate::stream::timestamps::{CONTROL_BYTES, TimestampSource, Timestamps, message_header};
use crate::stream::uring::provided::GROUP;
use io_uring::opcode::RecvMsgMulti;
use io_uring::squeue::Entry;
use io_uring::types::{Fd, RecvMsgOut};

/// `io_uring_recvmsg_out` and the control message.
pub(super) const HEADER_BYTES: usize = 16 + CONTROL_BYTES;

/// Static, because the kernel reads it when the entry is submitted.
static LAYOUT: Layout = Layout(message_header());

struct Layout(libc::msghdr);

// WHY: a `msghdr` has raw pointers.
// SAFETY: they are null, and a multishot receive never writes to its `msghdr`.
unsafe impl Sync for Layout {}

pub(super) fn receive(socket: Fd) -> Entry {
    RecvMsgMulti::new(socket, &raw const LAYOUT.0, GROUP).build()
}

/// The timestamps in the header of a buffer. Without a source, buffers have no header.
pub(super) fn timestamps(source: Option<TimestampSource>, header: &[u8]) -> Timestamps {
    let Some(source) = source else { return Timestamps::default() };
    match RecvMsgOut::parse(header, &LAYOUT.0) {
        Ok(message) => source.timestamps(message.control_data()),
        Err(_) => Timestamps::default(),
    }
}
