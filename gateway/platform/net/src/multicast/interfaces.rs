//! The Ethernet interface that has an address, and what AF_XDP needs to know of it.

use std::io;
use std::net::Ipv4Addr;
use std::os::fd::AsRawFd;

use socket2::{Domain, Socket, Type};

use crate::links;
use crate::multicast::af_xdp::{XdpUnavailable, kernel};
use crate::multicast::frame::Mac;

const ETHTOOL_GCHANNELS: u32 = 0x3C;

/// An Ethernet interface.
#[derive(Clone, PartialEq)]
pub(crate) struct Interface {
    pub(crate) name: String,
    pub(crate) index: u32,
    pub(crate) mac: Mac,
}

impl Interface {
    /// Finds the interface that is up and has this address.
    pub(crate) fn with(address: Ipv4Addr) -> Result<Self, XdpUnavailable> {
        let links = links::with_address(address)
            .map_err(|error| kernel("interfaces of this host (AF_NETLINK)")(&error))?;
        let link = links.into_iter().find(|link| link.is_up);
        let link = link.ok_or(XdpUnavailable::NoInterface(address))?;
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

    pub(crate) fn has_carrier(&self) -> io::Result<bool> {
        let empty = libc::__c_anonymous_ifr_ifru { ifru_flags: 0 };
        // WHY: as above.
        // SAFETY: this request follows no pointer, and sets this field.
        let flags = unsafe { self.ioctl(libc::SIOCGIFFLAGS, empty)?.ifr_ifru.ifru_flags };
        Ok(i32::from(flags) & libc::IFF_RUNNING != 0)
    }

    /// Number of receive queues; 1 if the driver does not report it.
    pub(crate) fn receive_queues(&self) -> io::Result<u32> {
        let mut channels = [ETHTOOL_GCHANNELS, 0, 0, 0, 0, 0, 0, 0, 0];
        let data = libc::__c_anonymous_ifr_ifru { ifru_data: channels.as_mut_ptr().cast() };
        // WHY: sysfs may show another network namespace.
        // SAFETY: `channels` has the layout of `struct ethtool_channels`, and outlives the call.
        let result = unsafe { self.ioctl(libc::SIOCETHTOOL, data) };
        let [.., receive, _transmit, _other, combined] = channels;
        match result {
            Err(error) if error.raw_os_error() != Some(libc::EOPNOTSUPP) => Err(error),
            _ => Ok((receive + combined).max(1)),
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
