//! Queries the kernel's route and neighbour tables where it would send a packet. Source:
//! rtnetlink(7).

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4, UdpSocket};
use std::os::fd::OwnedFd;

use netlink_packet_core::{NLM_F_ACK, NLM_F_CREATE, NLM_F_REQUEST, NetlinkMessage, NetlinkPayload};
use netlink_packet_route::neighbour::{
    NeighbourAddress, NeighbourAttribute, NeighbourFlags, NeighbourMessage, NeighbourState,
};
use netlink_packet_route::route::{RouteAddress, RouteAttribute, RouteMessage, RouteType};
use netlink_packet_route::{AddressFamily, RouteNetlinkMessage as Message};
use rustix::net::{self, RecvFlags, SendFlags, SocketFlags, SocketType};

use crate::multicast::frame::Mac;

/// A host or router on the link of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Hop {
    pub(crate) interface: u32,
    pub(crate) address: Ipv4Addr,
}

/// What ARP knows of a [`Hop`].
#[derive(Default)]
pub(crate) struct Neighbour {
    pub(crate) mac: Option<Mac>,
    /// It is confirmed or configured, or the kernel is requesting it.
    pub(crate) is_maintained: bool,
}

/// Responses for the network namespace in which it was opened.
pub(crate) struct NextHops(OwnedFd);

pub(crate) fn netlink_socket() -> io::Result<OwnedFd> {
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    Ok(net::socket_with(net::AddressFamily::NETLINK, SocketType::RAW, flags, None)?)
}

impl NextHops {
    pub(crate) fn open() -> io::Result<Self> {
        netlink_socket().map(Self)
    }

    /// Follows policy rules too. `through` prescribes the interface. `None`: there is no route to
    /// another host.
    pub(crate) fn route(
        &self,
        from: Ipv4Addr,
        to: Ipv4Addr,
        through: Option<u32>,
    ) -> io::Result<Option<Hop>> {
        let mut query = RouteMessage::default();
        query.header.address_family = AddressFamily::Inet;
        query.header.source_prefix_length = 32;
        query.header.destination_prefix_length = 32;
        query.attributes.push(RouteAttribute::Source(RouteAddress::Inet(from)));
        query.attributes.push(RouteAttribute::Destination(RouteAddress::Inet(to)));
        query.attributes.extend(through.map(RouteAttribute::Oif));
        let Some(Message::NewRoute(route)) = self.request(Message::GetRoute(query), 0)? else {
            return Ok(None);
        };
        let mut hop = Hop { interface: 0, address: to };
        for attribute in route.attributes {
            match attribute {
                RouteAttribute::Oif(interface) => hop.interface = interface,
                RouteAttribute::Gateway(RouteAddress::Inet(router)) => hop.address = router,
                _ => {}
            }
        }
        Ok((route.header.kind == RouteType::Unicast).then_some(hop))
    }

    pub(crate) fn neighbour(&self, hop: Hop) -> io::Result<Neighbour> {
        use NeighbourState::{Delay, Incomplete, Noarp, Permanent, Probe, Reachable};
        let Some(Message::NewNeighbour(entry)) = self.request(Message::GetNeighbour(of(hop)), 0)?
        else {
            return Ok(Neighbour::default());
        };
        let mac = entry.attributes.iter().find_map(|attribute| match attribute {
            NeighbourAttribute::LinkLayerAddress(bytes) => bytes[..].try_into().ok(),
            _ => None,
        });
        let is_maintained =
            [Reachable, Permanent, Noarp, Incomplete, Delay, Probe].contains(&entry.header.state);
        Ok(Neighbour { mac, is_maintained })
    }

    /// Has the kernel resolve or verify a hop, as if it had sent a packet there. Needs
    /// CAP_NET_ADMIN, and would make a permanent entry a learned one.
    pub(crate) fn probe(&self, hop: Hop) -> io::Result<()> {
        let mut entry = of(hop);
        entry.header.flags = NeighbourFlags::Use;
        self.request(Message::NewNeighbour(entry), NLM_F_CREATE | NLM_F_ACK).map(drop)
    }

    /// `None`: an acknowledgement, or the kernel has no such entry.
    fn request(&self, message: Message, flags: u16) -> io::Result<Option<Message>> {
        let mut request = NetlinkMessage::from(message);
        let mut buffer = [0; 4096];
        request.header.flags = NLM_F_REQUEST | flags;
        request.finalize();
        request.serialize(&mut buffer[..request.buffer_len()]);
        // The kernel queues its response before this call returns.
        net::send(&self.0, &buffer[..request.buffer_len()], SendFlags::empty())?;
        let (bytes, _) = net::recv(&self.0, &mut buffer, RecvFlags::empty())?;
        match NetlinkMessage::deserialize(&buffer[..bytes]).map_err(io::Error::other)?.payload {
            NetlinkPayload::InnerMessage(response) => Ok(Some(response)),
            NetlinkPayload::Error(error) if error.raw_code() == -libc::EPERM => Err(error.to_io()),
            _ => Ok(None),
        }
    }
}

fn of(hop: Hop) -> NeighbourMessage {
    let mut entry = NeighbourMessage::default();
    entry.header.family = AddressFamily::Inet;
    entry.header.ifindex = hop.interface;
    entry.attributes.push(NeighbourAttribute::Destination(NeighbourAddress::Inet(hop.address)));
    entry
}

/// This host's address on the route to a peer, and the Ethernet address of the next hop.
pub(crate) fn resolve(peer: SocketAddrV4) -> io::Result<(Ipv4Addr, Mac)> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    socket.connect(peer)?;
    let IpAddr::V4(own) = socket.local_addr()?.ip() else { unreachable!("it is bound to IPv4") };
    let hops = NextHops::open()?;
    let local = || io::Error::other("AF_XDP reaches only other hosts and network namespaces");
    let hop = hops.route(own, *peer.ip(), None)?.ok_or_else(local)?;
    for _ in 0..300 {
        match hops.neighbour(hop)? {
            Neighbour { mac: Some(mac), .. } => return Ok((own, mac)),
            Neighbour { is_maintained: false, .. } => hops.probe(hop)?,
            Neighbour { .. } => {}
        }
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    Err(io::ErrorKind::HostUnreachable.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_host_is_no_next_hop() {
        let hops = NextHops::open().unwrap();
        let own = Ipv4Addr::LOCALHOST;
        assert_eq!(hops.route(own, own, None).unwrap(), None);
        let unknown = Hop { interface: u32::MAX >> 1, address: own };
        assert_eq!(hops.neighbour(unknown).unwrap().mac, None);
    }
}
