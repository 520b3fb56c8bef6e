//! Relays the venue's feed lines to the public multicast groups, and drops or reorders packets.
//!
//! The groups are derived from a UDP port that the sandbox keeps bound, so no two sandboxes on a
//! host share them. The snapshot channel is not relayed. A venue with a stopped clock sends no
//! heartbeats, so the relay does.

use crate::controls::Lines;
use crate::options::ClockMode;
use anyhow::Context;
use net::multicast::udp::{MulticastReceiver, MulticastSender};
use sbe_schemas::types::PacketHeader;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use zerocopy::{FromBytes, IntoBytes};

const RECEIVE_BUFFER_BYTES: usize = 8 << 20;
/// `heartbeat_ms` of the sandbox's venue.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// Packets of a line that are still to be affected.
#[derive(Default)]
struct LineFaults {
    drops: AtomicU32,
    reorders: AtomicU32,
}

pub(crate) struct Feed {
    _port: UdpSocket,
    /// Line A, line B and the snapshots, as subscribers receive them.
    pub(crate) public: [SocketAddrV4; 3],
    /// The same as the venue sends them.
    pub(crate) internal: [SocketAddrV4; 3],
    faults: [Arc<LineFaults>; 2],
}

impl Feed {
    pub(crate) fn open(clock: ClockMode) -> anyhow::Result<Self> {
        let reserved = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = reserved.local_addr()?.port();
        let [high, low] = port.to_be_bytes();
        let group =
            |number: u8| SocketAddrV4::new(Ipv4Addr::new(239, 240 + number, high, low), port);
        let public = [1, 2, 3].map(group);
        let internal = [4, 5, 3].map(group);
        let faults: [Arc<LineFaults>; 2] = Default::default();
        for (line, faults) in faults.iter().cloned().enumerate() {
            let from = MulticastReceiver::join(internal[line], Ipv4Addr::LOCALHOST)
                .context("cannot join a multicast group on the loopback interface")?;
            from.set_receive_buffer(RECEIVE_BUFFER_BYTES)?;
            if clock == ClockMode::Manual {
                from.set_read_timeout(HEARTBEAT_INTERVAL)?;
            }
            let to = MulticastSender::open(public[line], Ipv4Addr::LOCALHOST, 0, true)?;
            sys::threads::thread::spawn("feed relay", move || {
                if let Err(error) = relay(&from, &to, &faults) {
                    tracing::error!("sandbox: a feed line has stopped: {error}");
                }
            });
        }
        Ok(Self { _port: reserved, public, internal, faults })
    }

    pub(crate) fn drop_packets(&self, lines: Lines, count: u32) {
        self.of(lines).for_each(|faults| faults.drops.store(count, Ordering::Relaxed));
    }

    pub(crate) fn reorder_packets(&self, lines: Lines, count: u32) {
        self.of(lines).for_each(|faults| faults.reorders.store(count, Ordering::Relaxed));
    }

    fn of(&self, lines: Lines) -> impl Iterator<Item = &Arc<LineFaults>> {
        let selected = match lines {
            Lines::A => 0..1,
            Lines::B => 1..2,
            Lines::Both => 0..2,
        };
        self.faults[selected].iter()
    }
}

fn relay(
    from: &MulticastReceiver,
    to: &MulticastSender,
    faults: &LineFaults,
) -> std::io::Result<()> {
    let take = |count: &AtomicU32| {
        count.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1)).is_ok()
    };
    let mut buffer = vec![0; 1 << 16];
    let mut overtaken = None::<Vec<u8>>;
    let mut heartbeat = None::<PacketHeader>;
    loop {
        let Some(length) = from.receive(&mut buffer)? else {
            heartbeat.as_ref().map_or(Ok(()), |header| to.send(header.as_bytes()))?;
            continue;
        };
        let packet = &buffer[..length];
        let header = PacketHeader::read_from_prefix(packet).ok().map(|(header, _)| header);
        let is_heartbeat = header.is_some_and(|header| header.message_count.get() == 0);
        heartbeat = header.map(heartbeat_after);
        if !is_heartbeat && take(&faults.drops) {
            continue;
        }
        if !is_heartbeat && overtaken.is_none() && take(&faults.reorders) {
            overtaken = Some(packet.to_vec());
            continue;
        }
        to.send(packet)?;
        overtaken.take_if(|_| !is_heartbeat).map_or(Ok(()), |packet| to.send(&packet))?;
    }
}

/// The heartbeat that follows a packet.
fn heartbeat_after(packet: PacketHeader) -> PacketHeader {
    let sequence = packet.sequence.get() + u64::from(packet.message_count.get());
    PacketHeader { sequence: sequence.into(), message_count: 0.into(), ..packet }
}
