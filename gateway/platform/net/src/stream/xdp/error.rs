//! Turns the kernel's errors during setup into messages that name the remedy.

use std::io;

/// Adds the failed `step`, and what to do about it.
pub(super) fn explain(step: &str, error: &io::Error) -> io::Error {
    let fix = match error.raw_os_error() {
        Some(libc::EPERM | libc::EACCES) => {
            "run as root, or grant CAP_NET_RAW, CAP_NET_ADMIN, CAP_BPF and CAP_PERFMON"
        }
        Some(libc::ENOBUFS) => "raise the locked memory limit (`ulimit -l`), or grant CAP_IPC_LOCK",
        Some(libc::EAFNOSUPPORT | libc::ENOSYS) => {
            "use a kernel with CONFIG_XDP_SOCKETS, and allow AF_XDP and bpf in the service's sandbox"
        }
        Some(libc::EBUSY | libc::EEXIST) => "stop the other user of XDP, or use another interface",
        Some(libc::EADDRINUSE) => "stop the program that uses it, or choose another port",
        Some(libc::ERANGE) => "set an MTU of 1500; on veth, at both ends",
        _ => "check the driver's limits on MTU and queues with XDP; see `dmesg` and docs/xdp.md",
    };
    io::Error::new(error.kind(), format!("cannot {step}: {error}\n  fix: {fix}"))
}

/// The error for an address at which this transport cannot listen.
pub(super) fn unusable_address(problem: impl std::fmt::Display) -> io::Error {
    let fix = "use an IPv4 address of an Ethernet interface, or a transport other than xdp";
    io::Error::new(io::ErrorKind::InvalidInput, format!("{problem}\n  fix: {fix}"))
}
