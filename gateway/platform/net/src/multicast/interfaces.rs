//! The Ethernet interface that has an address, and what AF_XDP needs to know of it.

use std::io;
use std::net::Ipv4Addr;
use std::os::fd::AsRawFd;

use socket2::{Domain, Socket, Type};

use crate::af_xdp::unavailable::{XdpUnavailable, kernel};
use crate::links::{self, Link};
use crate::multicast::frame::Mac;

const ETHTOOL_GRINGPARAM: u32 = 0x10;
const ETHTOOL_GCHANNELS: u32 = 0x3C;

/// An Ethernet interface.
#[derive(Clone, PartialEq)]
pub(crate) struct Interface {
    pub(crate) name: String,
    pub(crate) index: u32,
    pub(crate) mac: Mac,
}

/// The numbers of an interface's queues.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Queues {
    pub(crate) receive: u32,
    pub(crate) send: u32,
}

impl Interface {
    /// Finds the interface that is up and has this address.
    pub(crate) fn with(address: Ipv4Addr) -> Result<Self, XdpUnavailable> {
        let links = links::with_address(address)
            .map_err(|error| kernel("interfaces of this host (AF_NETLINK)")(&error))?;
        let link = links.into_iter().find(|link| link.is_up);
        let link = link.ok_or(XdpUnavailable::NoInterface(address))?;
        Self::of(link)
    }

    pub(crate) fn of(link: Link) -> Result<Self, XdpUnavailable> {
        match link.mac {
            Some(mac) => Ok(Self { name: link.name, index: link.index, mac }),
            None => Err(XdpUnavailable::NoEthernet(link.name)),
        }
    }

    pub(crate) fn mtu(&self) -> io::Result<usize> {
        let empty = libc::__c_anonymous_ifr_ifru { ifru_mtu: 0 };
        // WHY: the response is in a union.
        // SAFETY: this request follows no pointer, and sets this field.
        Ok(unsafe { self.ioctl(libc::SIOCGIFMTU, empty)?.ifr_ifru.ifru_mtu } as usize)
    }

    /// One of each if the driver does not report them.
    pub(crate) fn queues(&self) -> io::Result<Queues> {
        let [.., receive, send, _other, combined] = self.ethtool(ETHTOOL_GCHANNELS)?;
        Ok(Queues { receive: (receive + combined).max(1), send: (send + combined).max(1) })
    }

    /// The entries of each receive ring; 0 if the driver does not report them.
    pub(crate) fn receive_ring(&self) -> io::Result<u32> {
        let [.., entries, _mini, _jumbo, _send] = self.ethtool(ETHTOOL_GRINGPARAM)?;
        Ok(entries)
    }

    /// Reads `struct ethtool_channels` or `struct ethtool_ringparam`. The values are 0 if the
    /// driver lacks the command.
    fn ethtool(&self, command: u32) -> io::Result<[u32; 9]> {
        let mut values = [command, 0, 0, 0, 0, 0, 0, 0, 0];
        let data = libc::__c_anonymous_ifr_ifru { ifru_data: values.as_mut_ptr().cast() };
        // WHY: sysfs may show another network namespace.
        // SAFETY: `values` has the layout of both structures, and outlives the call.
        match unsafe { self.ioctl(libc::SIOCETHTOOL, data) } {
            Err(error) if error.raw_os_error() != Some(libc::EOPNOTSUPP) => Err(error),
            _ => Ok(values),
        }
    }

    /// # Safety
    /// A pointer in `argument` must be valid for `request`, which must take a `struct ifreq`.
    unsafe fn ioctl(
        &self,
        request: libc::c_ulong,
        argument: libc::__c_anonymous_ifr_ifru,
    ) -> io::Result<libc::ifreq> {
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
        let name = |at| self.name.as_bytes().get(at).map_or(0, |byte: &u8| *byte as _);
        let mut data = libc::ifreq { ifr_name: std::array::from_fn(name), ifr_ifru: argument };
        // WHY: no crate that is here makes these requests.
        // SAFETY: guaranteed by the caller.
        match unsafe { libc::ioctl(socket.as_raw_fd(), request as _, &raw mut data) } {
            0 => Ok(data),
            _ => Err(io::Error::last_os_error()),
        }
    }
}
