//! Connects to the first host of an address that responds.
//!
//! In libpq, `connect_timeout` covers each host's whole attempt. In tokio-postgres it covers only TCP,
//! so a host that accepts connections and hangs would keep all others from being tried.

use super::{Address, no_response, within};
use crate::failure::Failure;
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;
use tokio_postgres::config::{Host, LoadBalanceHosts};
use tokio_postgres::{Client, Config};

/// The first attempt at each of several hosts, if the address has no `connect_timeout`.
const QUICK_TIMEOUT: Duration = Duration::from_secs(2);
const KEEPALIVE_IDLE: Duration = Duration::from_secs(10);

/// Without `connect_timeout`, hosts that miss the quick attempt share `timeout` in a second one.
pub(super) async fn connect(address: &Address, timeout: Duration) -> Result<Client, Failure> {
    let mut hosts = single_hosts(&address.config);
    let timeouts = match address.config.get_connect_timeout() {
        Some(stated) => vec![*stated],
        None if hosts.len() == 1 => vec![timeout],
        None => vec![QUICK_TIMEOUT, timeout / hosts.len() as u32],
    };
    let mut failure = None;
    for timeout in &timeouts {
        let mut silent = Vec::new();
        for host in hosts {
            match within(*timeout, connect_to(host.clone(), address)).await {
                Some(Ok(client)) => return Ok(client),
                Some(Err(error)) => failure = Some(error),
                None => silent.push(host),
            }
        }
        hosts = silent;
    }
    Err(failure.unwrap_or_else(|| no_response(timeouts.iter().sum())))
}

async fn connect_to(mut host: Config, address: &Address) -> Result<Client, Failure> {
    host.keepalives_idle(KEEPALIVE_IDLE);
    if host.get_application_name().is_none() {
        host.application_name("portcullis");
    }
    let mut first_failure = None;
    for mode in address.attempts {
        match host.ssl_mode(*mode).connect(address.tls.clone()).await {
            Ok((client, connection)) => {
                tokio::spawn(connection);
                return Ok(client);
            }
            Err(error) => drop(first_failure.get_or_insert(error.into())),
        }
    }
    Err(first_failure.expect("every sslmode makes an attempt"))
}

/// One configuration for each host, in the order in which to try them.
fn single_hosts(all: &Config) -> Vec<Config> {
    let count = all.get_hosts().len().max(all.get_hostaddrs().len());
    let is_consistent = [0, count].contains(&all.get_hosts().len())
        && [0, count].contains(&all.get_hostaddrs().len())
        && [0, 1, count].contains(&all.get_ports().len());
    // The library names what is inconsistent.
    if count <= 1 || !is_consistent {
        return vec![all.clone()];
    }
    let mut order = Vec::from_iter(0..count);
    if all.get_load_balance_hosts() == LoadBalanceHosts::Random {
        let random = RandomState::new();
        order.sort_by_key(|at| random.hash_one(at));
    }
    order.into_iter().map(|at| single_host(all, at)).collect()
}

fn single_host(all: &Config, at: usize) -> Config {
    let mut one = without_hosts(all);
    match all.get_hosts().get(at) {
        Some(Host::Tcp(name)) => _ = one.host(name),
        Some(Host::Unix(path)) => _ = one.host_path(path),
        None => {}
    }
    if let Some(address) = all.get_hostaddrs().get(at) {
        one.hostaddr(*address);
    }
    if let Some(port) = all.get_ports().get(at).or(all.get_ports().first()) {
        one.port(*port);
    }
    one
}

/// The library can add hosts, but not remove any.
fn without_hosts(all: &Config) -> Config {
    let mut copy = Config::new();
    all.get_user().map(|it| copy.user(it));
    all.get_password().map(|it| copy.password(it));
    all.get_dbname().map(|it| copy.dbname(it));
    all.get_options().map(|it| copy.options(it));
    all.get_application_name().map(|it| copy.application_name(it));
    all.get_connect_timeout().map(|it| copy.connect_timeout(*it));
    all.get_tcp_user_timeout().map(|it| copy.tcp_user_timeout(*it));
    all.get_keepalives_interval().map(|it| copy.keepalives_interval(it));
    all.get_keepalives_retries().map(|it| copy.keepalives_retries(it));
    copy.keepalives(all.get_keepalives())
        .ssl_negotiation(all.get_ssl_negotiation())
        .target_session_attrs(all.get_target_session_attrs())
        .channel_binding(all.get_channel_binding());
    copy
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_host_keeps_its_port_and_all_other_options() {
        let options = "dbname=d user=u password=p options=-x application_name=n connect_timeout=3 \
                       tcp_user_timeout=4 keepalives=0 keepalives_interval=5 keepalives_retries=6 \
                       target_session_attrs=read-write channel_binding=require sslnegotiation=direct";
        let parse = |hosts: &str| format!("{hosts} {options}").parse::<Config>().unwrap();
        let [first, second] = ["host=a port=1", "host=/run port=2"].map(parse);
        assert_eq!(single_hosts(&parse("host=a,/run port=1,2")), [first.clone(), second]);
        assert_eq!(single_hosts(&parse("host=a,b port=1")), [first, parse("host=b port=1")]);
    }
}
