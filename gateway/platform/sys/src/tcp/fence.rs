//! Ends TCP connections from outside the thread that owns them, for when that thread is stuck.

use std::mem::{size_of, zeroed};

/// Shuts down this process's listeners on these ports, and their connections.
pub fn shut_down_ports(ports: &[u16]) {
    let entries = std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    // Anything but a file: the sockets of a preloaded stack need not be named `socket:`.
    let is_socket = |target: std::path::PathBuf| target.is_relative();
    let sockets = entries.filter(|entry| entry.path().read_link().is_ok_and(is_socket));
    for descriptor in sockets.filter_map(|entry| entry.file_name().to_str()?.parse().ok()) {
        // WHY: only the stuck thread has handles of these sockets.
        // SAFETY: `address` is valid as zeros and has `length` bytes; the port is at the same offset
        // in IPv4 and IPv6. The calls use a duplicate, which stays the same socket if the owner closes
        // its own, and they fail harmlessly if that is -1 or no socket.
        unsafe {
            let socket = libc::fcntl(descriptor, libc::F_DUPFD_CLOEXEC, 0);
            let mut address: libc::sockaddr_in6 = zeroed();
            let mut length = size_of::<libc::sockaddr_in6>() as libc::socklen_t;
            if libc::getsockname(socket, (&raw mut address).cast(), &raw mut length) == 0
                && [libc::AF_INET, libc::AF_INET6].contains(&address.sin6_family.into())
                && ports.contains(&u16::from_be(address.sin6_port))
            {
                libc::shutdown(socket, libc::SHUT_RDWR);
            }
            libc::close(socket);
        }
    }
}
