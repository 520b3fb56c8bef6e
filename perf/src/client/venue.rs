//! The venue that `--start` starts: the `portcullis` beside this binary, as a child process.
//!
//! `config.rs` has its configuration and `hosts.rs` its processes. Dropping `Venue` ends them and
//! removes their data.

use crate::baseline::floor::Under;
use crate::baseline::skeleton::Shape;
use crate::client::Protocol;
use crate::client::config::Config;
use crate::client::hosts::{Hosts, Warnings, clustered, free_addresses};
use crate::client::tls;
use anyhow::Context;
use clap::Args;
use std::net::{IpAddr, SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};

/// Prefix of its session names.
pub(crate) const SESSION: &str = "SESSION";
/// The hosts share their cores with the load, and an election would end the measurement.
const ELECTION_MS: u32 = 2000;

/// Options for starting a temporary venue.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Temporary venue")]
pub(crate) struct StartArgs {
    /// Start a temporary venue with free ports and empty data, using the `portcullis` binary in
    /// this program's directory.
    #[arg(long)]
    pub(crate) start: bool,
    /// Durability level (disk, process or none).
    #[arg(long, value_name = "MODE", default_value = "disk", requires = "start")]
    pub(crate) durability: String,
    /// Thread placement (fused, split or auto).
    #[arg(
        long,
        value_name = "MODE",
        default_value = "auto",
        requires = "start",
        hide_short_help = true
    )]
    pub(crate) placement: String,
    /// Number of gateway threads.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "start", hide_short_help = true)]
    pub(crate) gateways: u16,
    /// I/O back end (uring, mio, xdp or auto).
    #[arg(
        long,
        value_name = "MODE",
        default_value = "auto",
        requires = "start",
        hide_short_help = true
    )]
    pub(crate) transport: String,
    /// Where to store data. With `disk`, this device determines the latency. Default:
    /// the system's temporary directory.
    #[arg(long, value_name = "DIR", requires = "start")]
    pub(crate) data: Option<PathBuf>,
    /// Number of cluster hosts, all on this machine. Orders are acknowledged once a
    /// quorum has written them.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "start", hide_short_help = true, value_parser = clap::value_parser!(u8).range(1..=9))]
    pub(crate) hosts: u8,
}

/// The argument `NAME,ADDRESS`: a network namespace, and the address at which we reach it.
#[derive(Clone, Debug)]
pub(crate) struct Namespace {
    pub(crate) name: String,
    pub(crate) address: IpAddr,
}

impl std::str::FromStr for Namespace {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("{text:?} is not a name and an address, as in venue,10.0.0.1");
        let (name, address) = text.split_once(',').ok_or_else(wrong)?;
        Ok(Self { name: name.to_owned(), address: address.parse().map_err(|_| wrong())? })
    }
}

/// The surroundings of a temporary venue.
#[derive(Debug, Default)]
pub(crate) struct Launch {
    /// `None`: it listens on our loopback.
    pub(crate) namespace: Option<Namespace>,
    /// It has ports for TLS.
    pub(crate) has_tls: bool,
}

/// A running venue.
pub(crate) struct Venue {
    hosts: Hosts,
    /// Address of its FIX port.
    pub(crate) fix: SocketAddr,
    /// Address of its SBE port.
    pub(crate) sbe: SocketAddr,
    /// Address of its FIX market data.
    pub(crate) market_data: Option<SocketAddr>,
    /// Ports for FIX and SBE over TLS, if it has them.
    pub(crate) tls: Option<[SocketAddr; 2]>,
    /// Multicast address of line A of its feed.
    pub(crate) feed_a: SocketAddrV4,
    /// Address of the replay service of its feed.
    pub(crate) replay: Option<SocketAddr>,
    /// `host.ready` of its first host.
    pub(crate) metrics: SocketAddr,
    /// Lines of its output: durability, placement, transport.
    pub(crate) described: Vec<String>,
}

impl Venue {
    /// Starts a venue with this number of sessions for `protocol`, and waits until it is ready.
    /// `edit` changes its configuration, and gets a directory for files.
    ///
    /// # Errors
    /// `portcullis` is not beside this binary, or does not start; stderr has the reason.
    pub(crate) fn start_edited(
        args: &StartArgs,
        protocol: Protocol,
        sessions: usize,
        edit: impl FnOnce(&mut Config, &Path) -> anyhow::Result<()>,
    ) -> anyhow::Result<Self> {
        Self::launch(args, Config::new(protocol, sessions)?, &Launch::default(), edit)
    }

    /// [`Self::start_edited`] with the given configuration and surroundings.
    ///
    /// # Errors
    /// The errors of [`Self::start_edited`].
    pub(crate) fn launch(
        args: &StartArgs,
        mut config: Config,
        launch: &Launch,
        edit: impl FnOnce(&mut Config, &Path) -> anyhow::Result<()>,
    ) -> anyhow::Result<Self> {
        let mut hosts = Hosts::new(args, Warnings::Shown)?;
        edit(&mut config, hosts.directory())?;
        if launch.has_tls {
            tls::open_ports(&mut config, hosts.directory())?;
        }
        let members = if args.hosts > 1 { usize::from(args.hosts) } else { 0 };
        let mut addresses = free_addresses(members + 1)?;
        let mut metrics = addresses.remove(members);
        if let Some(Namespace { name, address }) = &launch.namespace {
            // Fixed, because AF_XDP has no kernel that would choose them.
            config.replace("fix.listen", SocketAddr::new(*address, 9001).to_string())?;
            config.replace("sbe.listen", SocketAddr::new(*address, 9002).to_string())?;
            config
                .replace("fix_market_data.listen", SocketAddr::new(*address, 9003).to_string())?;
            metrics = SocketAddr::new(*address, 9006);
            hosts.namespace = Some(name.clone());
        }
        let mut configs = match members {
            0 => vec![config],
            _ => clustered(&config, &addresses, ELECTION_MS)?,
        };
        configs[0].add("host.ready", metrics.to_string())?;
        hosts.start(&configs)?;
        let output = hosts.wait_until_ready().context("the venue did not start; see above")?;
        let labels = ["durability", "transport", "placement"];
        let lines = output.iter().map(|line| line.trim().to_owned());
        let mut described: Vec<_> =
            lines.filter(|line| labels.iter().any(|label| line.starts_with(label))).collect();
        if args.hosts > 1 {
            hosts.wait_until_healthy()?;
            described.push(format!("hosts       {}, on this machine", args.hosts));
        }
        let tls = printed(&output, "TLS FIX", 0).ok().zip(printed(&output, "TLS SBE", 0).ok());
        Ok(Self {
            hosts,
            fix: printed(&output, "FIX 4.4", 0)?,
            sbe: printed(&output, "SBE", 0)?,
            market_data: printed(&output, "FIX data", 0).ok(),
            tls: tls.map(Into::into),
            feed_a: printed(&output, "feed", 1)?,
            replay: printed(&output, "replay", 0).ok(),
            metrics,
            described,
        })
    }

    /// Its process id.
    pub(crate) fn pid(&self) -> u32 {
        self.hosts.pid(0)
    }

    /// Its data directory.
    pub(crate) fn data(&self) -> PathBuf {
        self.hosts.data(0)
    }

    /// The matching floor: a skeleton with its placement and transport, and a durable write if the
    /// venue waits for the disk. For a cluster, an echo with followers.
    ///
    /// # Errors
    /// Its output does not name them.
    pub(crate) fn floor(&self) -> anyhow::Result<Under> {
        if self.hosts.len() > 1 {
            return Ok(Under::followers());
        }
        let word = |label| printed::<String>(&self.described, label, 0);
        let shape = if word("placement")? == "split" { Shape::Split } else { Shape::Fused };
        let waits = word("durability")?.trim_end_matches(':') == "disk";
        let writes_in = waits.then(|| self.hosts.directory().to_owned());
        let transport = word("transport")?;
        Ok(Under { shape: Some(shape), transport, writes_in, has_followers: false })
    }

    /// Its address for `protocol`, over TLS if it has one.
    pub(crate) fn address(&self, protocol: Protocol) -> SocketAddr {
        let [fix, sbe] = self.tls.unwrap_or([self.fix, self.sbe]);
        if protocol == Protocol::Fix { fix } else { sbe }
    }

    /// The file of the certificate that it shows with [`Launch::has_tls`].
    pub(crate) fn certificate(&self) -> PathBuf {
        self.hosts.directory().join(tls::CERTIFICATE)
    }
}

/// The word after `label` in the venue's output, or the one `skip` words later.
pub(super) fn printed<T: std::str::FromStr>(
    banner: &[String],
    label: &str,
    skip: usize,
) -> anyhow::Result<T> {
    let line = banner.iter().find_map(|line| line.trim_start().strip_prefix(label));
    let word = line.and_then(|rest| rest.split_whitespace().nth(skip));
    word.and_then(|word| word.trim_end_matches(',').parse().ok())
        .with_context(|| format!("the venue has not printed its {label} address"))
}

/// Resident memory of a process, KiB.
///
/// # Errors
/// The process does not exist on this machine.
pub(crate) fn resident_kib(pid: u32) -> anyhow::Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status"))
        .with_context(|| format!("no process {pid}"))?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|rest| rest.split_whitespace().next()?.parse().ok());
    kib.context("a process without VmRSS")
}

/// The same once the venue's `populate` thread sleeps, having made its memory resident.
///
/// # Errors
/// The process does not exist on this machine.
pub(crate) fn settled_resident_kib(pid: u32) -> anyhow::Result<u64> {
    let is_populating = |task: std::fs::DirEntry| {
        let stat = std::fs::read_to_string(task.path().join("stat")).unwrap_or_default();
        stat.contains("(populate) R") || stat.contains("(populate) D")
    };
    let tasks = || std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    while tasks().any(is_populating) {
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    resident_kib(pid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_venue_says_is_found() {
        let banner = [
            "  FIX 4.4     127.0.0.1:39001 · TargetCompID PORTCULLIS".to_owned(),
            "  feed        A 239.255.42.1:9101 · B 239.255.42.2:9102 · snapshot".to_owned(),
        ];
        assert_eq!(printed::<SocketAddr>(&banner, "FIX 4.4", 0).unwrap().port(), 39_001);
        assert_eq!(printed::<SocketAddrV4>(&banner, "feed", 1).unwrap().port(), 9101);
        assert!(printed::<SocketAddr>(&banner, "SBE", 0).is_err());
    }

    #[test]
    fn a_process_has_memory() {
        let pid = std::process::id();
        assert!(resident_kib(pid).unwrap() > 100);
        assert!(resident_kib(u32::MAX).is_err());
    }
}
