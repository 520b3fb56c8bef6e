//! Options that say where a feed comes from: shared by `listen` and `relay`.

use anyhow::Context as _;
use marketdata::Line;
use std::net::{Ipv4Addr, SocketAddrV4};
use venue_client::internal::FeedSockets;

// An ordinary comment, because clap would show a doc comment as the text of the whole command.
// The multicast groups of a feed, and the interface on which to join them.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct FeedGroups {
    /// Multicast group of line A.
    #[arg(long, value_name = "GROUP:PORT", default_value = "239.255.42.1:9101")]
    pub(crate) a: SocketAddrV4,
    /// Multicast group of line B, the redundant copy of line A.
    #[arg(long, value_name = "GROUP:PORT", default_value = "239.255.42.2:9102")]
    pub(crate) b: SocketAddrV4,
    /// Multicast group of the snapshot channel.
    #[arg(long, value_name = "GROUP:PORT", default_value = "239.255.42.3:9103")]
    pub(crate) snapshot: SocketAddrV4,
    /// Address of the local interface to receive on.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1")]
    pub(crate) interface: Ipv4Addr,
    /// Accept packets only from this address (source-specific multicast).
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) source: Option<Ipv4Addr>,
}

impl FeedGroups {
    pub(crate) fn lines(&self) -> [(Line, SocketAddrV4); 3] {
        [(Line::A, self.a), (Line::B, self.b), (Line::Snapshot, self.snapshot)]
    }

    pub(crate) fn join(&self, sockets: &mut FeedSockets) -> anyhow::Result<()> {
        for (line, group) in self.lines() {
            let failure = || format!("cannot join {group} on interface {}", self.interface);
            anyhow::ensure!(
                group.ip().is_multicast(),
                "{}: it is not a multicast group",
                failure()
            );
            sockets
                .add_line(line, group.into(), self.interface, self.source)
                .with_context(failure)?;
        }
        Ok(())
    }
}
