//! What a stack holds in the kernel: the XDP program on its interface, and a guard for each port.
//!
//! A guard is a listening socket whose filter drops everything. It keeps other programs off the
//! port, and counts the segments that miss the XDP program, which the kernel would reject with a
//! reset. The gateway's thread uses this only to listen.

use std::io;
use std::net::{Ipv4Addr, Shutdown, SocketAddrV4};
use std::os::fd::OwnedFd;
use std::sync::Arc;

use socket2::{Domain, SockFilter, Socket, Type};

use super::error::explain;
use super::program::{Attachment, Program, SocketMap};
use crate::multicast::interfaces::Interface;
use crate::socket_option;

/// The map exists before the program is attached, and so before the number of queues is known.
const QUEUES_MAX: u32 = 4096;
/// Options that not every architecture of libc has.
const SO_MEMINFO: i32 = 55;
const MEMINFO_VALUES: usize = libc::SK_MEMINFO_DROPS as usize + 1;

pub(super) struct Link {
    address: Ipv4Addr,
    guards: Vec<(u16, Socket)>,
    program: Option<(Arc<SocketMap>, Attachment)>,
    /// Duplicates of the queues' sockets.
    pub(super) sockets: Vec<OwnedFd>,
    pub(super) is_closed: bool,
}

impl Link {
    pub(super) fn new(address: Ipv4Addr) -> Self {
        Self { address, guards: Vec::new(), program: None, sockets: Vec::new(), is_closed: false }
    }

    /// Checks that this process may load the program.
    pub(super) fn probe() -> io::Result<()> {
        Self::new(Ipv4Addr::UNSPECIFIED).load(&socket_map(1)?, &[0]).map(drop)
    }

    /// Returns the actual port, so 0 is allowed.
    pub(super) fn add_port(&mut self, port: u16) -> io::Result<u16> {
        let (port, guard) = guard(SocketAddrV4::new(self.address, port))
            .map_err(|error| explain("reserve the port", &error))?;
        if let Some((map, attachment)) = &self.program {
            let program = self.load(map, &[self.ports(), vec![port]].concat())?;
            attachment.replace(&program).map_err(|it| explain("replace the XDP program", &it))?;
        }
        self.guards.push((port, guard));
        Ok(port)
    }

    /// Returns the map, in which the caller puts the socket of each queue.
    pub(super) fn attach(&mut self, to: &Interface) -> io::Result<Arc<SocketMap>> {
        if self.is_closed {
            return Err(io::Error::other("the transport is closed"));
        }
        let map = Arc::new(socket_map(QUEUES_MAX)?);
        let attachment = (self.load(&map, &self.ports())?.attach(to.index))
            .map_err(|error| explain(&format!("attach an XDP program to {}", to.name), &error))?;
        self.program = Some((Arc::clone(&map), attachment));
        Ok(map)
    }

    /// From now on the guards drop what arrives.
    pub(super) fn detach(&mut self) -> io::Result<()> {
        self.sockets.clear();
        self.program.take().map_or(Ok(()), |(_, attachment)| attachment.detach())
    }

    /// From now on the kernel responds to every segment with a reset.
    pub(super) fn close(&mut self) -> io::Result<()> {
        self.is_closed = true;
        let stopped = self.guards.iter().try_for_each(|(_, it)| it.shutdown(Shutdown::Read));
        self.detach().and(stopped)
    }

    /// Segments for the ports that have reached the kernel.
    pub(super) fn stray_segments(&self) -> io::Result<u64> {
        let drops = |(_, guard): &(u16, Socket)| {
            let values: [u32; MEMINFO_VALUES] =
                socket_option::get_all(guard, libc::SOL_SOCKET, SO_MEMINFO)?;
            Ok(u64::from(values[MEMINFO_VALUES - 1]))
        };
        self.guards.iter().map(drops).sum()
    }

    /// Whether the kernel has taken the interface from a socket since the last call.
    pub(super) fn has_lost_socket(&self) -> bool {
        let error = |socket| socket_option::get(socket, libc::SOL_SOCKET, libc::SO_ERROR).ok();
        self.sockets.iter().any(|socket| error(socket) != Some(0))
    }

    fn ports(&self) -> Vec<u16> {
        self.guards.iter().map(|(port, _)| *port).collect()
    }

    fn load(&self, map: &SocketMap, ports: &[u16]) -> io::Result<Program> {
        Program::load(map, self.address, ports).map_err(|it| explain("load the XDP program", &it))
    }
}

fn socket_map(queues: u32) -> io::Result<SocketMap> {
    SocketMap::new(queues).map_err(|error| explain("create a BPF map", &error))
}

fn guard(address: SocketAddrV4) -> io::Result<(u16, Socket)> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.set_reuse_address(true)?; // Ignores connections in TIME_WAIT.
    socket.attach_filter(&[SockFilter::new((libc::BPF_RET | libc::BPF_K) as u16, 0, 0, 0)])?;
    socket.bind(&address.into())?;
    socket.listen(0)?;
    let bound = socket.local_addr()?.as_socket().ok_or(io::ErrorKind::InvalidInput)?;
    Ok((bound.port(), socket))
}
