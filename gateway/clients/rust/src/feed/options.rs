//! Where a feed comes from, and the sockets for that.

use super::SOURCE;
use super::sockets::FeedSockets;
use super::tcp_feed::TcpStart;
use crate::Error;
use marketdata::{GapRequestLimits, Line};
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs};

/// Addresses are `HOST:PORT`. Set the multicast groups, or `tcp`, or `lease` or `unicast`. Without
/// any, call [`Feed::put_packet`](super::Feed::put_packet).
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FeedOptions {
    /// The group of line A.
    pub line_a: Option<String>,
    /// The group of line B.
    pub line_b: Option<String>,
    /// The group of the snapshots, from which books begin and recover.
    pub snapshot: Option<String>,
    /// The address of the interface that gets the groups; `None`: the kernel chooses.
    pub interface: Option<Ipv4Addr>,
    /// The replay service of each host, separated by commas. By default that of `lease`.
    /// A feed over TCP needs none.
    pub replay: Option<String>,
    /// Receives the feed over TCP from the replay service of any of these hosts.
    pub tcp: Option<String>,
    /// Receives the feed by unicast, with a lease from the replay service of any of these hosts.
    pub lease: Option<String>,
    /// The local address to which the venue or a relay sends. With `lease`, by default a free port.
    pub unicast: Option<String>,
}

impl FeedOptions {
    /// For these three groups.
    pub fn new(line_a: &str, line_b: &str, snapshot: &str) -> Self {
        Self {
            line_a: Some(line_a.into()),
            line_b: Some(line_b.into()),
            snapshot: Some(snapshot.into()),
            ..Self::default()
        }
    }

    /// Over TCP from the replay services of these hosts, separated by commas.
    pub fn over_tcp(hosts: &str) -> Self {
        Self { tcp: Some(hosts.into()), ..Self::default() }
    }

    /// By unicast, with a lease from the replay services of these hosts.
    pub fn with_lease(hosts: &str) -> Self {
        Self { lease: Some(hosts.into()), ..Self::default() }
    }

    /// By unicast from the venue or a relay, which sends to this local address.
    pub fn by_unicast(address: &str) -> Self {
        Self { unicast: Some(address.into()), ..Self::default() }
    }

    pub(super) fn open_sockets(&self) -> Result<FeedSockets, Error> {
        self.check()?;
        let mut sockets = FeedSockets::new()?;
        let interface = self.interface.unwrap_or(Ipv4Addr::UNSPECIFIED);
        for (line, name, text) in [
            (Line::A, "line_a", self.line_a.as_ref()),
            (Line::B, "line_b", self.line_b.as_ref()),
            (Line::Snapshot, "snapshot", self.snapshot.as_ref()),
            (Line::A, "unicast", self.unicast.as_ref().filter(|_| self.lease.is_none())),
        ] {
            let Some(text) = text else { continue };
            sockets
                .add_line(line, parse_address(name, text)?, interface, None)
                .map_err(|error| Error::system(text, error))?;
        }
        if let Some(hosts) = &self.lease {
            let address = self.unicast.as_ref().map(|text| parse_address("unicast", text));
            sockets.add_lease(address.transpose()?, hosts)?;
        }
        if let Some(hosts) = &self.tcp {
            sockets.add_tcp_feed(SOURCE, hosts, None, TcpStart::Live)?;
        }
        if let Some(hosts) = self.replay_hosts() {
            if sockets.is_offline() {
                return Err(Error::invalid(
                    "replay needs a line; for a feed over TCP, set tcp instead",
                ));
            }
            sockets.add_replay(SOURCE, hosts)?;
        }
        Ok(sockets)
    }

    pub(super) fn gap_request_limits(&self) -> GapRequestLimits {
        GapRequestLimits {
            udp: self.replay_hosts().is_some() && self.tcp.is_none(),
            tcp: self.replay_hosts().is_some(),
            ..GapRequestLimits::NOBODY
        }
    }

    /// A feed that has joined only lines expects none.
    pub(super) fn expects_snapshots(&self) -> bool {
        self.snapshot.is_some() || self.tcp.is_some() || self.is_unicast()
    }

    /// What to check if nothing arrives.
    pub(super) fn silence_advice(&self) -> &'static str {
        if self.tcp.is_some() {
            "check the hosts, and the venue's feed.replay"
        } else if self.lease.is_some() {
            "check the hosts, that UDP passes both ways, and the venue's feed.unicast_leases_max"
        } else if self.unicast.is_some() {
            "check that the venue's feed.unicast or a relay has this address"
        } else {
            "check the groups and the interface"
        }
    }

    fn is_unicast(&self) -> bool {
        self.lease.is_some() || self.unicast.is_some()
    }

    fn replay_hosts(&self) -> Option<&String> {
        self.replay.as_ref().or(self.lease.as_ref())
    }

    fn check(&self) -> Result<(), Error> {
        let has_groups =
            [&self.line_a, &self.line_b, &self.snapshot].into_iter().any(Option::is_some);
        let kinds = [has_groups || self.interface.is_some(), self.tcp.is_some(), self.is_unicast()];
        if kinds.into_iter().filter(|is_set| *is_set).count() > 1 {
            return Err(Error::invalid(
                "a feed has one source: groups on an interface, tcp, or lease and unicast",
            ));
        }
        Ok(())
    }
}

fn parse_address(option: &str, text: &str) -> Result<SocketAddr, Error> {
    let address = text.trim().to_socket_addrs().ok().and_then(Iterator::last);
    address.ok_or_else(|| Error::invalid(format_args!("{option}: {text:?} is not HOST:PORT")))
}
