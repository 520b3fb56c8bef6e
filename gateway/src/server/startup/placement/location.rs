//! Tells from a file's addresses which of its partitions run on this host.

use config::Config;
use std::net::{IpAddr, SocketAddr};
use sys::tcp::own_addresses::{is_own_address, names_this_host};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Location {
    Here,
    Elsewhere,
    /// Its addresses would be valid on any host, and it has never run on this one.
    Unknown,
}

/// That of the partition at `position`.
pub(super) fn locate(configs: &[Config], position: usize) -> Location {
    let config = &configs[position];
    if configs.len() == 1 {
        return Location::Here;
    }
    // The clients' address of a cluster can move with the leadership, so only the members tell.
    if let Some(cluster) = &config.cluster {
        let is_member = cluster.hosts.values().any(|member| names_this_host(member));
        return if is_member { Location::Here } else { Location::Elsewhere };
    }
    let addresses = distinctive_addresses(config);
    if !addresses.iter().copied().all(is_own_address) {
        return Location::Elsewhere;
    }
    let is_one_host = configs[1..].iter().all(links_over_loopback);
    if is_one_host || !addresses.is_empty() || config.host.data.join("journal").exists() {
        Location::Here
    } else {
        Location::Unknown
    }
}

/// The addresses of a partition that only one host has.
fn distinctive_addresses(config: &Config) -> Vec<IpAddr> {
    let clients = config.client_addresses().into_iter().map(|(_, address)| address);
    let listeners = clients.chain(config.log_stream.as_ref().map(|table| table.listen));
    let all = listeners.map(|address| address.ip()).chain([config.feed.interface.into()]);
    all.filter(|address| !address.is_unspecified() && !address.is_loopback()).collect()
}

fn links_over_loopback(config: &Config) -> bool {
    let is_loopback = |host: &String| {
        host.starts_with("localhost:")
            || host.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback())
    };
    config.log_stream.iter().flat_map(|table| &table.first_partition).all(is_loopback)
}

#[cfg(test)]
mod tests {
    use super::Location::{Elsewhere, Here, Unknown};
    use super::*;
    use config::partitions::{PartitionedFile, demo_with_partitions};

    /// Of the two partitions of the demo, after a change of the second.
    fn locations(change: impl FnOnce(&mut Config)) -> [Location; 2] {
        let file = PartitionedFile::of(demo_with_partitions(2), "venue.toml".into()).unwrap();
        let mut configs = file.parse(None, Some("/nowhere".as_ref())).unwrap();
        change(&mut configs[1]);
        [0, 1].map(|position| locate(&configs, position))
    }

    #[test]
    fn a_partition_with_an_address_of_another_host_is_elsewhere() {
        assert_eq!(locations(|_| {}), [Here, Here]);
        let foreign = "203.0.113.7:9201".parse().unwrap();
        assert_eq!(locations(|it| it.fix.listen = foreign), [Here, Elsewhere]);
        assert_eq!(locations(|it| it.feed.interface = [203, 0, 113, 7].into()), [Here, Elsewhere]);
    }

    #[test]
    fn without_an_address_of_its_own_a_partition_is_where_its_log_is() {
        let data = testkit::scratch("location");
        std::fs::create_dir_all(data.join("journal")).unwrap();
        let seen = locations(|config| {
            config.log_stream.as_mut().unwrap().first_partition = vec!["203.0.113.7:9005".into()];
            config.host.data.clone_from(&data);
        });
        std::fs::remove_dir_all(data).unwrap();
        assert_eq!(seen, [Unknown, Here]);
    }

    #[test]
    fn a_cluster_is_here_if_a_member_is() {
        let with = |member: &str| {
            let table = format!("name = 'a'\nhosts = {{ a = '2a.invalid:1', b = '{member}:1' }}");
            locations(|config| config.cluster = Some(toml::from_str(&table).unwrap()))[1]
        };
        assert_eq!([with("127.0.0.2"), with("203.0.113.7")], [Here, Elsewhere]);
    }
}
