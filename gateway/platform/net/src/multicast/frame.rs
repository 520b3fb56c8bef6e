//! Ethernet, IPv4 and UDP headers for datagrams that bypass the kernel's network stack.
//!
//! The constant part of the headers is built once per destination; each datagram adds only lengths
//! and checksums. Sources: RFC 791, RFC 768, RFC 1112 §6.4 (the Ethernet address of a group).

use std::net::{Ipv4Addr, SocketAddrV4};

use crate::checksum::{checksum, sum};

/// Length of the three headers.
pub(super) const HEADERS_BYTES: usize = ETHERNET_BYTES + IP_BYTES + UDP_BYTES;
const ETHERNET_BYTES: usize = 14;
const IP_BYTES: usize = 20;
const UDP_BYTES: usize = 8;
const UDP: u8 = 17;
const DONT_FRAGMENT: u16 = 0x4000;

/// An Ethernet address.
pub(crate) type Mac = [u8; 6];

/// The headers of datagrams to one destination.
#[derive(Clone, Debug)]
pub(super) struct Headers {
    bytes: [u8; HEADERS_BYTES],
    /// Partial checksums: of the IP header without its length, and of what the UDP checksum covers
    /// without lengths and payload.
    ip_sum: u64,
    udp_sum: u64,
}

impl Headers {
    /// `source` and `mac` are the addresses of the interface. Both ports are that of the group.
    pub(super) fn new(mac: Mac, source: Ipv4Addr, group: SocketAddrV4, ttl: u8) -> Self {
        let source = SocketAddrV4::new(source, group.port());
        Self::between(mac, source, mac_of_group(*group.ip()), group, ttl)
    }

    /// For any destination, which is reached through `next_hop`.
    pub(super) fn between(
        mac: Mac,
        source: SocketAddrV4,
        next_hop: Mac,
        destination: SocketAddrV4,
        ttl: u8,
    ) -> Self {
        let mut bytes = [0; HEADERS_BYTES];
        let (ethernet, rest) = bytes.split_at_mut(ETHERNET_BYTES);
        ethernet[..6].copy_from_slice(&next_hop);
        ethernet[6..12].copy_from_slice(&mac);
        ethernet[12..].copy_from_slice(&0x0800_u16.to_be_bytes());
        let (ip, udp) = rest.split_at_mut(IP_BYTES);
        ip[0] = 0x45; // Version 4, five words.
        // So nothing needs an identification.
        ip[6..8].copy_from_slice(&DONT_FRAGMENT.to_be_bytes());
        ip[8] = ttl;
        ip[9] = UDP;
        ip[12..16].copy_from_slice(&source.ip().octets());
        ip[16..].copy_from_slice(&destination.ip().octets());
        udp[..2].copy_from_slice(&source.port().to_be_bytes());
        udp[2..4].copy_from_slice(&destination.port().to_be_bytes());
        let addresses = sum(&ip[12..]);
        let ip_sum = sum(ip);
        let udp_sum = addresses + u64::from(UDP) + sum(udp);
        Self { bytes, ip_sum, udp_sum }
    }

    /// The headers of a datagram with this length, whose [`sum`] is `payload_sum`.
    pub(super) fn of(&self, payload_bytes: usize, payload_sum: u64) -> [u8; HEADERS_BYTES] {
        let mut bytes = self.bytes;
        let ip_length = (IP_BYTES + UDP_BYTES + payload_bytes) as u16;
        let udp_length = ip_length - IP_BYTES as u16;
        let ip_checksum = checksum(self.ip_sum + u64::from(ip_length));
        // The length counts twice: in the pseudo header and in the UDP header.
        let udp_checksum = match checksum(self.udp_sum + 2 * u64::from(udp_length) + payload_sum) {
            0 => 0xFFFF, // 0 would mean: no checksum.
            checksum => checksum,
        };
        let ip = ETHERNET_BYTES;
        let udp = ip + IP_BYTES;
        bytes[ip + 2..ip + 4].copy_from_slice(&ip_length.to_be_bytes());
        bytes[ip + 10..ip + 12].copy_from_slice(&ip_checksum.to_be_bytes());
        bytes[udp + 4..udp + 6].copy_from_slice(&udp_length.to_be_bytes());
        bytes[udp + 6..].copy_from_slice(&udp_checksum.to_be_bytes());
        bytes
    }

    /// As [`Self::of`], for a datagram that routers may fragment.
    pub(super) fn of_fragmentable(
        &self,
        payload_bytes: usize,
        payload_sum: u64,
        identification: u16,
    ) -> [u8; HEADERS_BYTES] {
        let mut headers = self.clone();
        let ip = &mut headers.bytes[ETHERNET_BYTES..];
        ip[4..6].copy_from_slice(&identification.to_be_bytes());
        ip[6..8].fill(0);
        headers.ip_sum = sum(&ip[..IP_BYTES]);
        headers.of(payload_bytes, payload_sum)
    }
}

/// 01:00:5e and the lower 23 bits of the group.
fn mac_of_group(group: Ipv4Addr) -> Mac {
    let [_, b, c, d] = group.octets();
    [0x01, 0x00, 0x5E, b & 0x7F, c, d]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The algorithm as described in RFC 1071, word by word.
    fn naive(bytes: &[u8]) -> u16 {
        let mut sum = 0_u32;
        for word in bytes.chunks(2) {
            sum += u32::from(word[0]) << 8 | u32::from(word.get(1).copied().unwrap_or(0));
            sum = (sum & 0xFFFF) + (sum >> 16);
        }
        !(sum as u16)
    }

    #[test]
    fn a_frame_is_that_of_the_documents() {
        let group = "239.255.42.1:9101".parse().unwrap();
        let headers = Headers::new([2, 0, 0, 0, 0, 9], Ipv4Addr::new(10, 77, 0, 1), group, 4);
        let bytes = headers.of(5, sum(b"hello"));
        let expected = [
            0x01, 0x00, 0x5E, 0x7F, 0x2A, 0x01, 2, 0, 0, 0, 0, 9, 0x08, 0x00, // Ethernet
            0x45, 0, 0, 33, 0, 0, 0x40, 0, 4, 17, bytes[24], bytes[25], // IP
            10, 77, 0, 1, 239, 255, 42, 1, //
            0x23, 0x8D, 0x23, 0x8D, 0, 13, bytes[40], bytes[41], // UDP
        ];
        assert_eq!(bytes, expected);
    }

    #[test]
    fn checksums_are_those_of_the_naive_way_and_verify() {
        let group = "239.255.42.7:65535".parse().unwrap();
        let source = Ipv4Addr::new(255, 254, 253, 252);
        let headers = Headers::new([255; 6], source, group, 255);
        let mut random = 1_u64;
        for length in (0..1473).chain([1472; 200]) {
            let payload: Vec<u8> = (0..length)
                .map(|_| {
                    random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                    (random >> 56) as u8
                })
                .collect();
            let bytes = headers.of(payload.len(), sum(&payload));
            let ip = &bytes[14..34];
            let udp = &bytes[34..];
            assert_eq!(naive(ip), 0, "a header with its checksum adds up to nothing");
            let unicast = headers.of_fragmentable(payload.len(), sum(&payload), random as u16);
            assert_eq!((naive(&unicast[14..34]), unicast[20], &unicast[34..]), (0, 0, udp));
            let pseudo = [&ip[12..20], &[0, 17], &udp[4..6], udp, &payload].concat();
            assert_eq!(naive(&pseudo), 0, "{length}");
            assert_ne!(&udp[6..8], [0, 0], "that would be none");
        }
    }

    #[test]
    fn a_checksum_of_zero_is_said_as_ones() {
        let group = "239.0.0.1:1".parse().unwrap();
        let headers = Headers::new([0; 6], Ipv4Addr::new(10, 0, 0, 1), group, 1);
        let with_zeros = headers.of(2, sum(&[0, 0]));
        let checksum = [with_zeros[40], with_zeros[41]];
        // With its own checksum as payload, the sum of a packet is all ones.
        assert_eq!(headers.of(2, sum(&checksum))[40..], [0xFF, 0xFF]);
    }
}
