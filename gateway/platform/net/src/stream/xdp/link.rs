//! What a stack holds in the kernel: the XDP program on its interface, the sockets of its queues,
//! and a guard for each port.
//!
//! A guard is a listening socket whose filter drops everything from other hosts. It keeps other
//! programs off the port, and counts the segments that miss the XDP program, which the kernel would
//! reject with a reset. The gateway's thread uses this only to begin and stop listening.

use std::io;
use std::net::{Ipv4Addr, Shutdown, SocketAddrV4};
use std::os::fd::{AsFd, AsRawFd};
use std::sync::Arc;

use socket2::{SockFilter, Socket};
use sys::heirloom::Heirloom;

use super::error::explain;
use super::program::{PortMap, Program, SocketMap};
use crate::af_xdp::{self, lane::Lane};
use crate::multicast::interfaces::Interface;
use crate::socket_option;

/// The map exists before the program is attached, and so before the number of queues is known.
const QUEUES_MAX: u32 = 4096;
/// Options that not every architecture of libc has.
const SO_MEMINFO: i32 = 55;
const MEMINFO_VALUES: usize = libc::SK_MEMINFO_DROPS as usize + 1;

pub(super) struct Link {
    address: Ipv4Addr,
    /// The BPF link, labelled with its interface's index. Detaching resets many cards, so it also
    /// survives the restart of a leader as a follower.
    attachment: Option<Heirloom>,
    guards: Vec<(u16, Socket)>,
    program: Program,
    ports: PortMap,
    socket_map: SocketMap,
    /// By queue.
    pub(super) sockets: Vec<Arc<af_xdp::Socket>>,
    lanes: Vec<Lane>,
    pub(super) is_closed: bool,
}

impl Link {
    /// Loads the program, which needs the privileges, but touches no interface.
    pub(super) fn new(address: Ipv4Addr) -> io::Result<Self> {
        let of_map = |error| explain("create a BPF map", &error);
        let socket_map = SocketMap::new(QUEUES_MAX).map_err(of_map)?;
        let ports = PortMap::new().map_err(of_map)?;
        let program = Program::load(&socket_map, address, &ports)
            .map_err(|error| explain("load the XDP program", &error))?;
        Ok(Self {
            address,
            attachment: None,
            guards: Vec::new(),
            program,
            ports,
            socket_map,
            sockets: Vec::new(),
            lanes: Vec::new(),
            is_closed: false,
        })
    }

    /// Continues the attachment that this process had before its restart, if any.
    pub(super) fn inherit(&mut self) {
        let take_over = |link: &Heirloom| self.program.take_over(link.descriptor()).is_ok();
        self.attachment = Heirloom::inherit().filter(take_over);
    }

    /// The index of the interface that has the program.
    pub(super) fn interface(&self) -> Option<u32> {
        self.attachment.as_ref().map(Heirloom::label)
    }

    pub(super) fn attach(&mut self, to: &Interface) -> io::Result<()> {
        let link = (self.program.attach(to.index))
            .map_err(|error| explain(&format!("attach an XDP program to {}", to.name), &error))?;
        self.attachment = Some(Heirloom::new(link, to.index));
        Ok(())
    }

    /// Has the program redirect the frames of the next queue.
    pub(super) fn add_socket(&mut self, socket: Arc<af_xdp::Socket>) -> io::Result<()> {
        self.socket_map.insert(self.sockets.len() as u32, socket.as_fd().as_raw_fd())?;
        self.sockets.push(socket);
        Ok(())
    }

    /// The lane of a queue. It is empty while the queue has no socket.
    pub(super) fn lane(&mut self, queue: u32) -> Lane {
        let queue = queue as usize;
        self.lanes.resize_with(self.lanes.len().max(queue + 1), Lane::default);
        self.lanes[queue].clone()
    }

    /// A queue on which somebody sends, but that the interface does not have.
    pub(super) fn missing_queue(&self) -> Option<usize> {
        (self.sockets.len()..self.lanes.len()).find(|queue| self.lanes[*queue].is_lent())
    }

    /// From now on the guards drop what arrives.
    pub(super) fn detach(&mut self) {
        self.attachment = None;
        self.sockets.clear();
        self.lanes.iter().for_each(|lane| lane.replace(None));
    }

    /// Opens a port; 0 selects a free one. Returns it with a duplicate of its guard.
    pub(super) fn add_port(&mut self, port: u16) -> io::Result<(u16, Socket)> {
        if self.is_closed {
            return Err(io::Error::other("the transport is closed"));
        }
        let (port, guard) = guard(SocketAddrV4::new(self.address, port))
            .map_err(|error| explain("reserve the port", &error))?;
        let duplicate = guard.try_clone()?;
        self.guards.push((port, guard));
        self.ports.set(self.guards.iter().map(|(port, _)| *port))?;
        Ok((port, duplicate))
    }

    /// From now on the kernel responds with a reset to what reaches it.
    pub(super) fn stop_guards(&self) {
        // It fails only for one that is stopped already.
        self.guards.iter().for_each(|(_, guard)| _ = guard.shutdown(Shutdown::Read));
    }

    /// From now on every segment reaches the kernel, and gets a reset. The program stays.
    pub(super) fn close(&mut self) -> io::Result<()> {
        self.is_closed = true;
        self.stop_guards();
        self.ports.set(std::iter::empty())
    }

    /// Segments from other hosts for the ports that have reached the kernel.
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
}

fn guard(address: SocketAddrV4) -> io::Result<(u16, Socket)> {
    let step = |code: u32, if_not, value| SockFilter::new(code as u16, 0, if_not, value);
    let device_type = (libc::SKF_AD_OFF + libc::SKF_AD_HATYPE).cast_unsigned();
    let only_loopback = [
        step(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, device_type),
        step(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, 1, libc::ARPHRD_LOOPBACK.into()),
        step(libc::BPF_RET | libc::BPF_K, 0, u32::MAX),
        step(libc::BPF_RET | libc::BPF_K, 0, 0),
    ];
    let (socket, bound) = sys::tcp::listener(address.into(), false)?;
    socket.attach_filter(&only_loopback)?;
    Ok((bound.port(), socket))
}
