//! Lists the kernel's network devices and their IPv4 addresses. Source: rtnetlink(7).
//!
//! Only the attributes that are needed here are decoded, so those of a newer kernel do no harm.

use std::io;
use std::net::Ipv4Addr;

use netlink_packet_core::{
    NLM_F_DUMP, NLM_F_DUMP_INTR, NLM_F_REQUEST, NLMSG_DONE, NLMSG_ERROR, NetlinkBuffer,
    NetlinkMessage, NlasIterator,
};
use netlink_packet_route::address::{AddressHeader, AddressMessage};
use netlink_packet_route::link::{LinkFlags, LinkHeader, LinkLayerType, LinkMessage};
use netlink_packet_route::{AddressFamily, RouteNetlinkMessage as Message};
use rustix::net::{self, RecvFlags, SendFlags};

use crate::multicast::frame::Mac;
use crate::next_hops::netlink_socket;

/// The lengths of `struct ifinfomsg` and `struct ifaddrmsg`, which precede the attributes.
const LINK_HEADER_BYTES: usize = 16;
const ADDRESS_HEADER_BYTES: usize = 8;
/// Twice the kernel's usual limit for one part of a list.
const PART_BYTES_MAX: usize = 64 << 10;
/// A list that changes while it is read is requested again.
const ATTEMPTS_MAX: usize = 10;

/// A network device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) index: u32,
    pub(crate) name: String,
    pub(crate) is_up: bool,
    pub(crate) has_carrier: bool,
    pub(crate) is_bond: bool,
    /// `None`: it is not an Ethernet device.
    pub(crate) mac: Option<Mac>,
}

impl Link {
    fn parse(payload: &[u8]) -> io::Result<Self> {
        let header = LinkHeader::parse(payload).map_err(io::Error::other)?;
        let attributes = &payload[LINK_HEADER_BYTES..];
        let name = attribute(attributes, libc::IFLA_IFNAME)?;
        let information = attribute(attributes, libc::IFLA_LINKINFO)?;
        let mac = match header.link_layer_type {
            LinkLayerType::Ether => attribute(attributes, libc::IFLA_ADDRESS)?.try_into().ok(),
            _ => None,
        };
        Ok(Self {
            index: header.index,
            name: text(&name),
            is_up: header.flags.contains(LinkFlags::Up),
            has_carrier: header.flags.contains(LinkFlags::Running | LinkFlags::LowerUp),
            is_bond: text(&attribute(&information, libc::IFLA_INFO_KIND)?) == "bond",
            mac,
        })
    }
}

/// All devices of this thread's network namespace.
pub(crate) fn all() -> io::Result<Vec<Link>> {
    let payloads = list(&Message::GetLink(LinkMessage::default()))?;
    payloads.iter().map(|payload| Link::parse(payload)).collect()
}

/// The devices that have this address, under any label.
pub(crate) fn with_address(address: Ipv4Addr) -> io::Result<Vec<Link>> {
    let mut query = AddressMessage::default();
    query.header.family = AddressFamily::Inet;
    let mut indexes = Vec::new();
    for payload in list(&Message::GetAddress(query))? {
        let header = AddressHeader::parse(&payload).map_err(io::Error::other)?;
        if attribute(&payload[ADDRESS_HEADER_BYTES..], libc::IFA_LOCAL)? == address.octets() {
            indexes.push(header.index);
        }
    }
    let mut links = all()?;
    links.retain(|link| indexes.contains(&link.index));
    Ok(links)
}

/// The name of the device that has this address.
///
/// # Errors
/// An error of the kernel.
pub fn card_with(address: Ipv4Addr) -> io::Result<Option<String>> {
    // Loopback has every address of its network.
    let address = if address.is_loopback() { Ipv4Addr::LOCALHOST } else { address };
    Ok(with_address(address)?.into_iter().next().map(|link| link.name))
}

/// The value of an attribute; empty if there is none.
fn attribute(attributes: &[u8], kind: u16) -> io::Result<Vec<u8>> {
    for attribute in NlasIterator::new(attributes) {
        let attribute = attribute.map_err(io::Error::other)?;
        if attribute.kind() == kind {
            return Ok(attribute.value().to_vec());
        }
    }
    Ok(Vec::new())
}

fn text(value: &[u8]) -> String {
    String::from_utf8_lossy(value).trim_end_matches('\0').to_owned()
}

/// The payload of each entry of a list.
fn list(query: &Message) -> io::Result<Vec<Vec<u8>>> {
    for _ in 0..ATTEMPTS_MAX {
        if let Some(payloads) = list_once(query.clone())? {
            return Ok(payloads);
        }
    }
    Err(io::Error::other("the list keeps changing"))
}

/// `None`: the list has changed meanwhile, and may lack entries.
fn list_once(query: Message) -> io::Result<Option<Vec<Vec<u8>>>> {
    let socket = netlink_socket()?;
    let mut buffer = vec![0; PART_BYTES_MAX];
    let mut request = NetlinkMessage::from(query);
    request.header.flags = NLM_F_REQUEST | NLM_F_DUMP;
    request.finalize();
    request.serialize(&mut buffer[..request.buffer_len()]);
    net::send(&socket, &buffer[..request.buffer_len()], SendFlags::empty())?;
    let mut payloads = Vec::new();
    loop {
        // The kernel queues each part before the previous call returns.
        let (bytes, _) = net::recv(&socket, &mut buffer[..], RecvFlags::empty())?;
        let mut rest = &buffer[..bytes];
        while !rest.is_empty() {
            let message = NetlinkBuffer::new_checked(rest).map_err(io::Error::other)?;
            if message.flags() & NLM_F_DUMP_INTR != 0 {
                return Ok(None);
            }
            if [NLMSG_DONE, NLMSG_ERROR].contains(&message.message_type()) {
                return match message.payload().first_chunk().map(|code| i32::from_ne_bytes(*code)) {
                    Some(code @ ..0) => Err(io::Error::from_raw_os_error(-code)),
                    _ => Ok(Some(payloads)),
                };
            }
            payloads.push(message.payload().to_vec());
            let length = (message.length() as usize).next_multiple_of(4);
            rest = rest.get(length..).unwrap_or_default();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use netlink_packet_core::Emitable;
    use netlink_packet_route::link::{InfoKind, InfoPortKind, LinkAttribute, LinkInfo};

    #[test]
    fn loopback_has_its_address_and_is_no_ethernet() {
        let links = with_address(Ipv4Addr::LOCALHOST).unwrap();
        let loopback = Link {
            index: 1,
            name: "lo".into(),
            is_up: true,
            has_carrier: true,
            is_bond: false,
            mac: None,
        };
        assert_eq!(links, [loopback]);
        assert_eq!(with_address(Ipv4Addr::BROADCAST).unwrap(), []);
    }

    #[test]
    fn a_bond_is_told_from_its_members() {
        let is_bond = |information| {
            let mut message = LinkMessage::default();
            message.attributes.push(LinkAttribute::LinkInfo(information));
            let mut payload = vec![0; message.buffer_len()];
            message.emit(&mut payload);
            Link::parse(&payload).unwrap().is_bond
        };
        assert!(is_bond(vec![LinkInfo::Kind(InfoKind::Bond)]));
        assert!(!is_bond(vec![
            LinkInfo::Kind(InfoKind::Veth),
            LinkInfo::PortKind(InfoPortKind::Bond)
        ]));
    }
}
