//! What this host lacks for a valid configuration.

use config::planning::memory::Bytes;
use config::{Config, ConfigError};
use std::net::{IpAddr, SocketAddr};

/// Reasons why `serve` would not start here. Cores are checked with the plan of the threads.
pub(super) fn shortages(config: &Config) -> Vec<ConfigError> {
    let files = sys::host::raise_open_files(config.open_files()).err().map(|limit| {
        let needed = config.open_files();
        let problem = format!("it needs {needed} open files, and may have {limit}");
        let fix = format!("lower it, or use `ulimit -Hn {needed}` or LimitNOFILE={needed}");
        config.error("fix.connections_max", problem, &fix)
    });
    let needed = Bytes::at_startup(config);
    let available = Bytes::available();
    let memory =
        [(needed.memory, available.memory), (needed.address_space, available.address_space)]
            .into_iter()
            .find(|(needed, available)| needed > available)
            .map(|(needed, available)| {
                let needed = needed >> 20;
                let available = available >> 20;
                let problem =
                    format!("they need up to {needed} MiB, and {available} MiB are available");
                config.error("limits", problem, "lower them")
            });
    files.into_iter().chain(memory).chain(foreign_addresses(config)).collect()
}

/// Only the address is tried, since the venue itself may have the port. In a cluster, an address
/// can move with the leadership.
fn foreign_addresses(config: &Config) -> Vec<ConfigError> {
    let mut all: Vec<(_, IpAddr)> = vec![("feed.interface", config.feed.interface.into())];
    if config.cluster.is_none() && config.host.transport != config::Transport::Xdp {
        all.extend(config.client_addresses().into_iter().map(|(key, address)| (key, address.ip())));
    }
    let foreign = |(key, ip)| {
        let error = sys::tcp::free_address(SocketAddr::new(ip, 0)).err()?;
        Some(config.error(key, format!("{ip}: {error}"), "use an address of this host"))
    };
    all.into_iter().filter_map(foreign).collect()
}
