//! Finds the addresses, groups, directories and cores that two partitions would share.

use crate::{Config, ConfigError, Cores};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::{Component, Path, PathBuf};

/// What only one partition can have.
#[derive(Debug, PartialEq)]
enum Resource {
    Address(SocketAddr),
    /// As the other hosts of a cluster dial it.
    Member(String),
    Group(SocketAddrV4),
    Directory(PathBuf),
    Core(usize),
    /// It takes one XDP program.
    Interface(Ipv4Addr),
}

impl Resource {
    fn overlaps(&self, other: &Self) -> bool {
        let (Self::Address(a), Self::Address(b)) = (self, other) else { return self == other };
        let is_same_host = a.ip() == b.ip() || a.ip().is_unspecified() || b.ip().is_unspecified();
        is_same_host && a.port() == b.port() && a.port() != 0
    }

    fn describe(&self) -> String {
        match self {
            Self::Address(address) => format!("address {address}"),
            Self::Member(address) => format!("address {address}"),
            Self::Group(group) => format!("group {group}"),
            Self::Directory(path) => format!("directory {}", path.display()),
            Self::Core(core) => format!("core {core}"),
            Self::Interface(address) => format!("the AF_XDP interface with {address}"),
        }
    }
}

/// One error for each key of a later partition that shares something with an earlier one.
pub(super) fn between(partitions: &[Config]) -> Vec<ConfigError> {
    let mut taken = Vec::<(usize, &str, Resource)>::new();
    let mut errors = Vec::new();
    for (at, config) in partitions.iter().enumerate() {
        let own = resources(config);
        for (key, resource) in &own {
            if let Some((other, other_key, _)) = taken.iter().find(|it| it.2.overlaps(resource)) {
                let problem = format!(
                    "{} is also {other_key} of partition {}",
                    resource.describe(),
                    other + 1
                );
                let fix = format!("give partition {} its own {key}", at + 1);
                errors.push(config.error(format!("partition[{}].{key}", at - 1), problem, &fix));
            }
        }
        taken.extend(own.into_iter().map(|(key, resource)| (at, key, resource)));
    }
    errors
}

fn resources(config: &Config) -> Vec<(&'static str, Resource)> {
    let Config { host, feed, .. } = config;
    let services = [
        ("fix_market_data.listen", config.fix_market_data.as_ref().map(|table| table.listen)),
        ("tls.fix_market_data", config.tls.as_ref().and_then(|tls| tls.fix_market_data)),
        ("feed.replay", feed.replay),
        ("log_stream.listen", config.log_stream.as_ref().map(|table| table.listen)),
        ("host.ready", host.ready),
    ];
    let order_entry = config.listeners().into_iter().map(|(key, address, _)| (key, Some(address)));
    let addresses = order_entry
        .chain(services)
        .filter_map(|(key, address)| Some((key, Resource::Address(address?))));
    let members = config.cluster.iter().flat_map(|cluster| cluster.hosts.values());
    let groups = [("feed.a", feed.a), ("feed.b", feed.b), ("feed.snapshot", feed.snapshot)];
    let gateway_cores = host.gateway_core.iter().flat_map(Cores::all);
    addresses
        .chain(members.map(|address| ("cluster.hosts", Resource::Member(address.clone()))))
        .chain(groups.map(|(key, group)| (key, Resource::Group(group))))
        .chain([("host.data", Resource::Directory(resolved(&host.data)))])
        .chain(gateway_cores.map(|core| ("host.gateway_core", Resource::Core(*core))))
        .chain(host.engine_core.map(|core| ("host.engine_core", Resource::Core(core))))
        .chain(config.bypass_address().map(|address| ("fix.listen", Resource::Interface(address))))
        .collect()
}

/// Without links and `..`. The directory may not exist yet.
fn resolved(directory: &Path) -> PathBuf {
    let absolute = std::path::absolute(directory).unwrap_or_else(|_| directory.into());
    absolute.components().fold(PathBuf::new(), |mut path, part| {
        match part {
            Component::ParentDir => _ = path.pop(),
            _ => path.push(part),
        }
        path.canonicalize().unwrap_or(path)
    })
}
