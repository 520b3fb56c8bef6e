//! Opens the feed's multicast channels from the configuration.

use super::placement::Publisher;
use config::{Config, FeedTransport};
use feed::channels::OutLines;
use marketdata::packet::PACKET_BYTES_MAX;
use net::multicast::datagram::{BoxedDatagrams, DatagramKind, DatagramRoute, open_datagrams};
use net::multicast::udp::SEND_BUFFER_BYTES;
use net::stream::xdp::sharing;
use problems::ProblemKind;
use std::io::ErrorKind;
use std::net::SocketAddrV4;

/// The open channels of the feed.
pub struct OpenFeed {
    /// Lines A and B.
    pub lines: OutLines,
    /// The snapshot channel. It always uses sockets: it is paced, and another thread sends it.
    pub snapshots: OutLines,
    /// Why the lines do not use the configured transport.
    pub fallback: Option<String>,
}

/// Which thread sends lines A and B, and on which queue if they use AF_XDP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sending {
    pub(super) publisher: Publisher,
    pub(super) queue: u32,
}

impl Sending {
    pub(super) fn of(config: &Config, planned: Publisher) -> Self {
        let feed = &config.feed;
        let uses_xdp = feed.transport == FeedTransport::Xdp;
        let shared = uses_xdp.then(|| sharing::send_queues(feed.interface)).flatten();
        let sending = Self { publisher: planned, queue: feed.xdp_queue }.beside_orders(shared);
        if feed.own_thread == Some(true) && sending.publisher != planned {
            ProblemKind::SetupIsLimited.raise(
                "feed.own_thread",
                "feed.own_thread: the feed shares the only queue of the order interface, so the \
                 gateway's thread sends it\n  fix: give the interface two queues, as \
                 `tune-host --xdp` does",
            );
        }
        sending
    }

    /// Only the gateway's thread sends on queue 0 of the order interface, which has `shared` queues.
    fn beside_orders(self, shared: Option<u32>) -> Self {
        match (self.publisher, self.queue, shared) {
            (Publisher::OwnThread { .. }, 0, Some(1)) => {
                Self { publisher: Publisher::Inline, queue: 0 }
            }
            (Publisher::OwnThread { .. }, 0, Some(_)) => Self { queue: 1, ..self },
            _ => self,
        }
    }
}

/// Opens the configured channels.
///
/// # Errors
/// A group cannot be sent to. The error names the file, the key and the cause.
pub(super) fn open_channels(config: &Config, queue: u32) -> anyhow::Result<OpenFeed> {
    let feed = &config.feed;
    let (lines, fallback) = open_lines(config, "feed.a, feed.b", &[feed.a, feed.b], queue)?;
    let (snapshots, _) = open(config, "feed.snapshot", DatagramKind::Socket, &[feed.snapshot])?;
    Ok(OpenFeed { lines, snapshots: OutLines::new(snapshots), fallback })
}

/// Opens line B alone, for a host that follows.
///
/// # Errors
/// See [`open_channels`].
pub(crate) fn open_follower_line(config: &Config) -> anyhow::Result<OutLines> {
    Ok(open_lines(config, "feed.b", &[config.feed.b], config.feed.xdp_queue)?.0)
}

fn open_lines(
    config: &Config,
    key: &str,
    groups: &[SocketAddrV4],
    queue: u32,
) -> anyhow::Result<(OutLines, Option<String>)> {
    let kind = match config.feed.transport {
        FeedTransport::Socket => DatagramKind::Socket,
        FeedTransport::Burst => DatagramKind::Burst,
        FeedTransport::Xdp => DatagramKind::Xdp { queue },
    };
    let (lines, fallback) = open(config, key, kind, groups)?;
    if let Some(why) = &fallback {
        ProblemKind::SetupIsLimited.raise(
            "feed transport",
            format!("AF_XDP is unavailable ({why}): feed lines A and B use sockets"),
        );
    }
    // Loopback takes each packet at once.
    if let Some(bytes) = lines.send_buffer_bytes()
        && !config.feed.interface.is_loopback()
    {
        log_send_buffer(bytes);
    }
    let lines = OutLines::new(lines);
    Ok((if kind == DatagramKind::Burst { lines.padded() } else { lines }, fallback))
}

fn log_send_buffer(bytes: usize) {
    let kib = bytes >> 10;
    if bytes >= SEND_BUFFER_BYTES {
        tracing::info!("feed: the send buffer has {kib} KiB");
    } else {
        ProblemKind::SetupIsLimited.raise("send buffer", format!("feed: the send buffer has only {kib} KiB, so a burst can be lost on both lines\n  fix: \
             sysctl net.core.wmem_max={SEND_BUFFER_BYTES}, as tune-host does, and restart"));
    }
}

fn open(
    config: &Config,
    key: &str,
    kind: DatagramKind,
    groups: &[SocketAddrV4],
) -> anyhow::Result<(BoxedDatagrams, Option<String>)> {
    let route = DatagramRoute {
        groups: groups.to_vec(),
        interface: config.feed.interface,
        ttl: config.feed.ttl,
        packet_bytes_max: PACKET_BYTES_MAX,
    };
    open_datagrams(kind, &route).map_err(|error| {
        let file = &config.file;
        let interface = route.interface;
        let fix = match error.kind() {
            ErrorKind::AddrNotAvailable => ", which must be an address of this host",
            _ => "",
        };
        anyhow::Error::new(error).context(format!(
            "{file}: {key}: cannot send to {groups:?} from feed.interface {interface}{fix}"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_other_thread_sends_on_the_queue_of_the_orders() {
        let thread = |queue| Sending { publisher: Publisher::OwnThread { core: None }, queue };
        let inline = Sending { publisher: Publisher::Inline, queue: 0 };
        assert_eq!(thread(0).beside_orders(None), thread(0));
        assert_eq!(thread(0).beside_orders(Some(1)), inline);
        assert_eq!(thread(0).beside_orders(Some(4)), thread(1));
        assert_eq!(thread(2).beside_orders(Some(4)), thread(2));
        assert_eq!(inline.beside_orders(Some(4)), inline);
    }
}
