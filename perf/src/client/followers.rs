//! The other hosts of a started venue that is a cluster (`--hosts 3`), on the same machine.

use anyhow::{Context, ensure};
use std::net::{SocketAddr, TcpListener};
use std::ops::Range;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Time in which all of them must take part.
const JOIN_MAX: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// The hosts share their cores with the load, and an election would end the measurement.
const ELECTION_MS: u32 = 2000;
/// Below the ephemeral range, so that no outgoing connection takes the port of a host that is down.
const PORTS: Range<u16> = 10_000..20_000;

/// Unused loopback addresses. Concurrent runs begin their search at different ports.
pub(crate) fn free_addresses(count: usize) -> anyhow::Result<Vec<SocketAddr>> {
    let first = std::process::id() as usize * 97 % PORTS.len();
    let ports = PORTS.cycle().skip(first).take(PORTS.len());
    let addresses = ports.map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
    let free: Vec<_> =
        addresses.filter(|address| TcpListener::bind(address).is_ok()).take(count).collect();
    ensure!(free.len() == count, "fewer than {count} ports in {PORTS:?} are free");
    Ok(free)
}

/// The configuration of each host: the venue's, and with more than one who takes part.
pub(super) fn configurations(venue: &str, hosts: u8) -> anyhow::Result<Vec<String>> {
    if hosts == 1 {
        return Ok(vec![venue.to_owned()]);
    }
    Ok(configurations_at(venue, &free_addresses(hosts.into())?, ELECTION_MS))
}

/// The configurations of `host1`, `host2` and so on.
pub(crate) fn configurations_at(
    venue: &str,
    addresses: &[SocketAddr],
    election_ms: u32,
) -> Vec<String> {
    let named = || (1..).map(|number| format!("host{number}")).zip(addresses);
    let all: Vec<_> = named().map(|(name, address)| format!("{name} = \"{address}\"")).collect();
    let of_host = |(name, address)| {
        format!(
            "{venue}\n[log_stream]\nlisten = \"{address}\"\nkey = \"text:hosts on one machine\"\n\n\
             [cluster]\nname = \"{name}\"\nhosts = {{ {} }}\nelection_ms = {election_ms}\n",
            all.join(", ")
        )
    };
    named().map(of_host).collect()
}

/// The processes of the other hosts. They end with this value.
#[derive(Default)]
pub(super) struct Followers(Vec<Child>);

impl Followers {
    /// Whether the venue has only one host.
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Starts a host.
    ///
    /// # Errors
    /// It cannot be started.
    pub(super) fn start(&mut self, serve: &mut Command) -> anyhow::Result<()> {
        self.0.push(serve.stdout(Stdio::null()).spawn().context("cannot start another host")?);
        Ok(())
    }

    /// Waits until all hosts take part. `binary` and `data` are those of the first one.
    ///
    /// # Errors
    /// One does not; stderr has the reason.
    pub(super) fn wait(&self, binary: &Path, data: &Path) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let mut ask = Command::new(binary);
            ask.args(["operate", "--json", "cluster", "--data"]).arg(data);
            let answer = String::from_utf8_lossy(&ask.output()?.stdout).into_owned();
            if answer.matches("\"part\":\"voter\"").count() > self.0.len() {
                return Ok(());
            }
            ensure!(began.elapsed() < JOIN_MAX, "not all hosts take part: {answer}");
            std::thread::sleep(LOOK_EVERY);
        }
    }
}

impl Drop for Followers {
    fn drop(&mut self) {
        self.0.iter_mut().for_each(super::venue::end);
    }
}
