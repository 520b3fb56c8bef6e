//! Keeps a second venue on this machine off the default groups of the feed.
//!
//! Subscribers follow the newer log, so they would show the other venue's books. A claim is an
//! abstract socket: it belongs to the network namespace, as the groups do, and ends with its
//! process. Venues that all state these groups may share them.

use anyhow::bail;
use config::Config;
use std::io::{self, ErrorKind};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// Returns the sockets to keep while the venue runs. The hosts of a cluster share their feed, and
/// partition 1 claims it for all partitions.
///
/// # Errors
/// Another venue sends to the default groups, and one of the two files has no `[feed]`.
pub(super) fn claim(config: &Config) -> anyhow::Result<Vec<UnixDatagram>> {
    claim_as(config, "portcullis-default-feed")
}

/// Each venue on the default groups tries to hold `name`. One without `[feed]` holds a second name.
fn claim_as(config: &Config, name: &str) -> anyhow::Result<Vec<UnixDatagram>> {
    let exclusive_name = &format!("{name}-exclusive");
    if config.cluster.is_some()
        || config.is_further_partition()
        || !config.feed.has_default_groups()
    {
        return Ok(Vec::new());
    }
    if config.feed.is_implied {
        if let (Some(in_use), Some(exclusive)) = (hold(name)?, hold(exclusive_name)?) {
            return Ok(vec![in_use, exclusive]);
        }
    } else if UnixDatagram::unbound()?.connect_addr(&address(exclusive_name)?).is_err() {
        return Ok(Vec::from_iter(hold(name)?));
    }
    bail!(
        "{}: feed: another venue on this machine sends to the default groups, such as {}, and \
         subscribers would mix up the two\n  fix: stop it, or give this venue a [feed] with other \
         groups; `portcullis serve --print-config` shows the table",
        config.file,
        config.feed.a
    );
}

/// `None`: another process holds this name.
fn hold(name: &str) -> io::Result<Option<UnixDatagram>> {
    match UnixDatagram::bind_addr(&address(name)?) {
        Err(error) if error.kind() == ErrorKind::AddrInUse => Ok(None),
        bound => bound.map(Some),
    }
}

fn address(name: &str) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_venue_without_the_table_has_the_default_groups_to_itself() {
        let name = &format!("portcullis-test-feed-{}", std::process::id());
        let text = include_str!("../../../../docs/examples/minimal-venue.toml");
        let implied = &Config::parse(text, "minimal").unwrap();
        let stated = &Config::demo();
        let elsewhere = &mut Config::demo();
        elsewhere.feed.interface = [192, 0, 2, 1].into();
        for (first, second, may_share) in [
            (implied, implied, false),
            (implied, stated, false),
            (stated, implied, false),
            (stated, stated, true),
            (implied, elsewhere, true),
        ] {
            let held = claim_as(first, name).unwrap();
            assert_eq!(claim_as(second, name).is_ok(), may_share);
            drop(held);
            claim_as(second, name).unwrap();
        }
    }
}
