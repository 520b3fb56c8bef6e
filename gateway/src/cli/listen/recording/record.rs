//! `listen --record`: writes packets to a pcap file for tshark, Wireshark and tcpdump.
//!
//! Format: libpcap with nanoseconds, link type RAW (IPv4). IP and UDP headers are constructed from
//! the group or the replay address; the payload is unchanged. Source: the IETF draft "PCAP Capture
//! File Format" (opsawg-pcap), RFC 791, RFC 768.

use crate::cli::listen::recording::append::Append;
use sbe_schemas::units::NS_PER_S;
use std::io;
use std::net::SocketAddrV4;
use std::path::Path;

/// Little-endian, with nanoseconds.
const MAGIC: u32 = 0xA1B2_3C4D;
/// LINKTYPE_RAW: a packet begins with its IP header.
const LINK_TYPE: u32 = 101;
const SNAP_BYTES: u32 = 65_535;
const IP_BYTES: usize = 20;
const UDP_BYTES: usize = 8;

/// The file.
pub(in crate::cli::listen) struct Record(Append);

impl Record {
    /// Creates the file, replacing an existing one.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn create(path: &Path) -> io::Result<Self> {
        let mut file = Append::create(path)?;
        for word in [MAGIC, 2 | 4 << 16, 0, 0, SNAP_BYTES, LINK_TYPE] {
            file.run.extend_from_slice(&word.to_le_bytes());
        }
        Ok(Self(file))
    }

    /// Writes a packet received at `utc` (nanoseconds since 1970) with these addresses. Packets
    /// longer than IP allows are skipped.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn put(
        &mut self,
        packet: &[u8],
        from: SocketAddrV4,
        to: SocketAddrV4,
        utc: u64,
    ) -> io::Result<()> {
        let Ok(length) = u16::try_from(IP_BYTES + UDP_BYTES + packet.len()) else { return Ok(()) };
        let run = &mut self.0.run;
        let seconds = (utc / NS_PER_S) as u32;
        let ns = (utc % NS_PER_S) as u32;
        for word in [seconds, ns, length.into(), length.into()] {
            run.extend_from_slice(&word.to_le_bytes());
        }
        run.extend_from_slice(&ip_header(length, from, to));
        let udp = [from.port(), to.port(), length - IP_BYTES as u16, 0];
        udp.iter().for_each(|word| run.extend_from_slice(&word.to_be_bytes()));
        run.extend_from_slice(packet);
        self.0.flush_many(self.0.run.len()).map(drop)
    }

    /// Writes everything to the kernel.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

fn ip_header(length: u16, from: SocketAddrV4, to: SocketAddrV4) -> [u8; IP_BYTES] {
    let mut header = [0; IP_BYTES];
    header[0] = 0x45; // Version 4, five words.
    header[2..4].copy_from_slice(&length.to_be_bytes());
    header[6] = 0x40; // Don't fragment.
    header[8] = 1;
    header[9] = 17; // UDP.
    header[12..16].copy_from_slice(&from.ip().octets());
    header[16..].copy_from_slice(&to.ip().octets());
    let words = header.chunks(2).map(|word| u32::from(word[0]) << 8 | u32::from(word[1]));
    let sum: u32 = words.sum();
    let folded = (sum & 0xFFFF) + (sum >> 16);
    let folded = (folded & 0xFFFF) + (folded >> 16);
    header[10..12].copy_from_slice(&(!(folded as u16)).to_be_bytes());
    header
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ip_checksum_is_that_of_a_known_header() {
        // A common example of RFC 1071 texts with the checksum 0xB861. TTL, identification and
        // flags differ here, so the test adds up the whole header, which must give ones only.
        let from = "192.168.0.1:68".parse().unwrap();
        let header = ip_header(115, from, "192.168.0.199:53".parse().unwrap());
        let words = header.chunks(2).map(|word| u32::from(word[0]) << 8 | u32::from(word[1]));
        let sum: u32 = words.sum();
        assert_eq!((sum & 0xFFFF) + (sum >> 16), 0xFFFF);
    }
}
