//! Finds the Ethernet address to which the kernel would send a packet, from a copy of its main
//! routing table and its ARP cache.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::io;
use std::net::Ipv4Addr;

use crate::multicast::frame::Mac;
use crate::multicast::interfaces::{Address, entries};

/// The next hops on one interface.
#[derive(Default)]
pub(super) struct NextHops {
    routes: Vec<Route>,
    neighbours: HashMap<Ipv4Addr, Mac>,
    /// Addresses of this host, which the main table does not list.
    local: Vec<Address>,
}

struct Route {
    network: Ipv4Addr,
    mask: Ipv4Addr,
    gateway: Ipv4Addr,
    metric: u32,
    is_on_interface: bool,
}

impl NextHops {
    pub(super) fn read(interface: &str) -> io::Result<Self> {
        let table = |name| std::fs::read_to_string(format!("/proc/thread-self/net/{name}"));
        let local = entries()?.into_iter().map(|entry| entry.address).collect();
        Ok(Self { local, ..Self::parse(interface, &table("route")?, &table("arp")?) })
    }

    fn parse(interface: &str, routes: &str, arp: &str) -> Self {
        Self {
            routes: routes.lines().filter_map(|line| route(line, interface)).collect(),
            neighbours: arp.lines().filter_map(|line| neighbour(line, interface)).collect(),
            local: Vec::new(),
        }
    }

    /// `None`: the destination is not reached through this interface, or ARP has no answer yet.
    pub(super) fn to(&self, to: Ipv4Addr) -> Option<Mac> {
        let is_local = to.is_loopback() || self.local.contains(&Address::Ipv4(to));
        if is_local || to.is_multicast() {
            return None;
        }
        let matching = self.routes.iter().filter(|route| to & route.mask == route.network);
        let best = matching.min_by_key(|route| (Reverse(route.mask), route.metric))?;
        let next_hop = if best.gateway.is_unspecified() { to } else { best.gateway };
        self.neighbours.get(&next_hop).copied().filter(|_| best.is_on_interface)
    }
}

fn route(line: &str, interface: &str) -> Option<Route> {
    let fields: Vec<_> = line.split_whitespace().collect();
    let [device, network, gateway, _, _, _, metric, mask, ..] = fields[..] else { return None };
    let address = |hex| Some(Ipv4Addr::from(u32::from_str_radix(hex, 16).ok()?.to_ne_bytes()));
    Some(Route {
        network: address(network)?,
        mask: address(mask)?,
        gateway: address(gateway)?,
        metric: metric.parse().ok()?,
        is_on_interface: device == interface,
    })
}

fn neighbour(line: &str, interface: &str) -> Option<(Ipv4Addr, Mac)> {
    let fields: Vec<_> = line.split_whitespace().collect();
    // The flags of a complete entry, learned or permanent.
    let [address, _, "0x2" | "0x6", mac, _, device] = fields[..] else { return None };
    let [_, _, mac @ ..] = u64::from_str_radix(&mac.replace(':', ""), 16).ok()?.to_be_bytes();
    (device == interface).then_some((address.parse().ok()?, mac))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_prefix_decides_and_other_paths_are_left_to_the_kernel() {
        let routes = "Iface Destination Gateway Flags RefCnt Use Metric Mask
            eth0 00000000 0100000A 0003 0 0 0 00000000
            eth0 0000000A 00000000 0001 0 0 0 00FFFFFF
            eth1 0001000A 00000000 0001 0 0 0 00FFFFFF";
        let arp = "10.0.0.1 0x1 0x2 02:00:00:00:00:01 * eth0
            10.0.0.7 0x1 0x2 02:00:00:00:00:07 * eth0
            10.0.0.8 0x1 0x0 00:00:00:00:00:00 * eth0
            10.0.1.7 0x1 0x2 02:00:00:00:01:07 * eth1";
        let hops = NextHops::parse("eth0", routes, arp);
        let to = |address: &str| hops.to(address.parse().unwrap());
        assert_eq!(to("10.0.0.7"), Some([2, 0, 0, 0, 0, 7]));
        assert_eq!(to("192.0.2.1"), Some([2, 0, 0, 0, 0, 1]));
        assert_eq!(["10.0.0.8", "10.0.1.7", "127.0.0.1"].map(to), [None; 3]);
    }
}
