//! Ports that no other test uses, in this process or another.

use rustix::net::{self, AddressFamily, SocketFlags, SocketType};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::atomic::{AtomicUsize, Ordering};

/// Below the ephemeral range. Otherwise any outgoing connection could take a server's port while the
/// server is down, and a client could even connect to itself.
const PORTS: Range<u16> = 20_000..32_000;

/// Reserves a number until the returned socket is closed: its abstract name is a host-wide lock.
pub(crate) fn reserve() -> (u16, UnixDatagram) {
    static TRIED: AtomicUsize = AtomicUsize::new(0);
    let first = std::process::id() as usize * 997;
    let mut free = PORTS.filter_map(|_| {
        let offset = (first + TRIED.fetch_add(1, Ordering::Relaxed)) % PORTS.len();
        let port = PORTS.start + offset as u16;
        let name = SocketAddr::from_abstract_name(format!("portcullis-test-{port}")).unwrap();
        let lock = UnixDatagram::bind_addr(&name).ok()?;
        is_free(port).then_some((port, lock))
    });
    free.next().expect("a free port")
}

/// The probe does not listen: a child that another thread is starting keeps a copy of it.
fn is_free(port: u16) -> bool {
    let probe =
        net::socket_with(AddressFamily::INET, SocketType::STREAM, SocketFlags::CLOEXEC, None);
    let probe = probe.unwrap();
    net::sockopt::set_socket_reuseaddr(&probe, true).unwrap();
    net::bind(&probe, &SocketAddrV4::new(Ipv4Addr::LOCALHOST, port)).is_ok()
}

/// A TCP port that belongs to the caller until the test program ends.
pub fn free_port() -> u16 {
    let (port, lock) = reserve();
    std::mem::forget(lock);
    port
}

/// The same as a loopback address.
pub fn free_address() -> String {
    format!("127.0.0.1:{}", free_port())
}
