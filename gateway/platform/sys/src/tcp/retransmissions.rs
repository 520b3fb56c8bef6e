//! Tells a connection that loses packets from one whose peer is only slow.

use std::net::TcpStream;
use std::os::fd::AsRawFd;

/// Segments that the kernel has sent again since the connection began; 0 if it does not say. Those
/// that arrived twice do not count: a paused peer delays its acknowledgements, which causes probes.
pub(super) fn retransmissions(stream: &TcpStream) -> u32 {
    let mut length = size_of::<libc::tcp_info>() as libc::socklen_t;
    // WHY: neither `std`, `socket2` nor `rustix` has TCP_INFO.
    // SAFETY: `tcp_info` consists of integers, and the kernel writes at most `length` bytes of it.
    let info = unsafe {
        let mut info: libc::tcp_info = std::mem::zeroed();
        let place = (&raw mut info).cast();
        libc::getsockopt(stream.as_raw_fd(), libc::IPPROTO_TCP, libc::TCP_INFO, place, &mut length);
        info
    };
    info.tcpi_total_retrans.saturating_sub(info.tcpi_dsack_dups)
}
