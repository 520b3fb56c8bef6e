//! The feeds that `listen` follows: one, or one for each partition of a venue.

use super::ListenArgs;
use super::feed_groups::FeedGroups;
use anyhow::{Context, bail};
use config::Config;
use config::partitions::PartitionedFile;
use marketdata::Line;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::Path;
use venue_client::internal::{FeedSockets, TcpStart};

/// The addresses of one partition's feed.
#[derive(Clone, Debug)]
pub(super) struct Source {
    pub(super) groups: FeedGroups,
    /// The replay service of each host, separated by commas.
    pub(super) replay: Option<String>,
}

/// The value of `--also`.
#[derive(Clone, Debug)]
pub(super) struct Further {
    groups: [SocketAddrV4; 3],
    replay: Option<String>,
}

pub(super) fn parse_further(text: &str) -> anyhow::Result<Further> {
    let parts = Vec::from_iter(text.split(',').map(str::trim));
    let Some(([a, b, snapshot], hosts)) = parts.split_first_chunk() else {
        bail!(
            "write the groups of line A, line B and the snapshots, and optionally the replay service"
        );
    };
    let replay = if hosts.is_empty() { None } else { Some(parse_hosts(&hosts.join(","))?) };
    Ok(Further { groups: [a.parse()?, b.parse()?, snapshot.parse()?], replay })
}

pub(super) fn parse_hosts(text: &str) -> anyhow::Result<String> {
    for host in text.split(',').map(str::trim) {
        let port = host.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
        anyhow::ensure!(port.is_some(), "{host:?} is not HOST:PORT");
    }
    Ok(text.into())
}

pub(super) fn open_sockets(args: &ListenArgs, sources: &[Source]) -> anyhow::Result<FeedSockets> {
    let mut sockets = FeedSockets::new()?;
    for (source, partition) in sources.iter().zip(1..) {
        if !args.tcp && !args.lease && args.unicast.is_none() {
            source.groups.join(&mut sockets)?;
        }
        let Some(hosts) = &source.replay else {
            anyhow::ensure!(!args.tcp, "--tcp: partition {partition} has no replay service");
            anyhow::ensure!(!args.lease, "--lease: partition {partition} has no replay service");
            continue;
        };
        if args.tcp {
            // A single source may be the service of any partition.
            let known_partition = (sources.len() > 1).then_some(partition);
            sockets.add_tcp_feed(partition, hosts, known_partition, tcp_start(args))?;
        } else {
            sockets.add_replay(partition, hosts)?;
        }
    }
    if args.lease {
        let hosts = Vec::from_iter(sources.iter().filter_map(|source| source.replay.as_deref()));
        sockets.add_lease(args.unicast, &hosts.join(","))?;
    } else if let Some(address) = args.unicast {
        sockets
            .add_line(Line::A, address, args.feed.interface, None)
            .with_context(|| format!("cannot listen on {address}"))?;
    }
    Ok(sockets)
}

/// Books need no history. An output of messages has all that the venue keeps.
fn tcp_start(args: &ListenArgs) -> TcpStart {
    let records = args.record.is_some() || args.dbn.is_some();
    let uses_messages = args.print || args.trades || args.verify || args.messages.is_some();
    if records || uses_messages { TcpStart::Oldest } else { TcpStart::Quickest }
}

/// Where packets were expected, and what to check.
pub(super) fn describe_silence(args: &ListenArgs, sources: &[Source]) -> String {
    let source = sources.first();
    let hosts = source.and_then(|source| source.replay.as_deref()).unwrap_or_default();
    if args.tcp {
        format!("from {hosts}. Check that the venue runs with this feed.replay")
    } else if args.lease {
        format!(
            "from {hosts}. Check that UDP passes both ways, and the venue's feed.unicast_leases_max"
        )
    } else if let Some(address) = args.unicast {
        format!("on {address}. Check that the venue's feed.unicast or a relay has this address")
    } else {
        let FeedGroups { a, b, snapshot, interface, .. } =
            source.map_or(&args.feed, |it| &it.groups);
        format!(
            "on {a}, {b} or {snapshot}. Check that the venue runs and sends on interface {interface}"
        )
    }
}

/// With several, they are those of partition 1, 2, …
pub(super) fn of(args: &ListenArgs) -> anyhow::Result<Vec<Source>> {
    let source = |[a, b, snapshot]: [SocketAddrV4; 3], replay| Source {
        groups: FeedGroups { a, b, snapshot, ..args.feed.clone() },
        replay,
    };
    if let Some(path) = &args.config {
        let of_partition = |Config { feed, .. }| {
            source([feed.a, feed.b, feed.snapshot], feed.replay.map(|it| reachable(it).to_string()))
        };
        return Ok(read(path)?.into_iter().map(of_partition).collect());
    }
    let first = Source { groups: args.feed.clone(), replay: args.replay.clone() };
    let further = args.also.iter().map(|it| source(it.groups, it.replay.clone()));
    Ok([first].into_iter().chain(further).collect())
}

fn read(path: &Path) -> anyhow::Result<Vec<Config>> {
    let all = match PartitionedFile::read(path)? {
        Some(file) => file.parse(None, None),
        None => Config::read(path, None).map(|config| vec![config]),
    };
    all.context("--config")
}

/// A venue that listens on all addresses is looked for on this host.
fn reachable(mut address: SocketAddr) -> SocketAddr {
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    address
}
