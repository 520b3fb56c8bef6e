//! Three `portcullis serve` processes on loopback that can be killed, paused and restarted.
//!
//! Each has the configuration of `--start` (`client/venue.rs`), with fixed ports.

use super::FailoverArgs;
use crate::client::followers::{configurations_at, free_addresses};
use crate::client::{Protocol, venue};
use anyhow::{Context, bail, ensure};
use app::operator::request;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::fs::File;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

pub(super) const HOSTS: usize = 3;
const REJOIN_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Lines of each host's output in an error.
const OUTPUT_LINES: usize = 15;

/// Dropping it ends the processes and removes their data.
pub(super) struct Cluster<'a> {
    args: &'a FailoverArgs,
    directory: PathBuf,
    order_entry: Vec<SocketAddr>,
    processes: Vec<Child>,
}

impl<'a> Cluster<'a> {
    /// Starts the hosts, and does not wait for them.
    pub(super) fn start(args: &'a FailoverArgs) -> anyhow::Result<Self> {
        let config = venue::config(&venue::demo(&venue::binary()?)?, Protocol::Sbe, 1)?;
        let (before, sbe) = config.split_once("\n[sbe]").context("the demo has no [sbe]")?;
        let mut replication = free_addresses(2 * HOSTS)?;
        let order_entry = replication.split_off(HOSTS);
        let directory = venue::create_directory(args.data.as_deref())?;
        let mut cluster = Self { args, directory, order_entry, processes: Vec::new() };
        for (host, tables) in
            configurations_at("", &replication, args.election_ms).iter().enumerate()
        {
            let sbe = sbe.replacen("127.0.0.1:0", &cluster.order_entry[host].to_string(), 1);
            let config = format!("{before}\n[sbe]{sbe}{tables}");
            std::fs::write(cluster.data(host).with_extension("toml"), config)?;
            cluster.processes.push(cluster.serve(host, host == 0)?);
        }
        Ok(cluster)
    }

    /// The SBE address of each host.
    pub(super) fn order_entry(&self) -> Vec<SocketAddr> {
        self.order_entry.clone()
    }

    pub(super) fn signal(&self, host: usize, signal: Signal) -> anyhow::Result<()> {
        Ok(kill_process(Pid::from_child(&self.processes[host]), signal)?)
    }

    /// Starts a killed host again.
    pub(super) fn restart(&mut self, host: usize) -> anyhow::Result<()> {
        self.processes[host].wait()?;
        self.processes[host] = self.serve(host, false)?;
        Ok(())
    }

    pub(super) fn hand_over(&self, leader: usize, to: usize) -> anyhow::Result<()> {
        let response = request(&self.data(leader), &format!("cluster hand-over {}", name(to)))?;
        ensure!(response["ok"] == true, "the hand-over to {} failed: {response}", name(to));
        Ok(())
    }

    /// Waits until all hosts agree on the leader and see three fit voters without lag.
    pub(super) fn wait_until_healthy(&mut self) -> anyhow::Result<()> {
        let began = Instant::now();
        while let Err(error) = self.check_health() {
            for (host, process) in self.processes.iter_mut().enumerate() {
                if let Some(status) = process.try_wait()? {
                    bail!("{} has ended: {status}", name(host));
                }
            }
            ensure!(began.elapsed() < REJOIN_TIMEOUT, "the cluster is not healthy: {error:#}");
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// The end of each host's output.
    pub(super) fn last_output(&self) -> String {
        let of_host = |host| {
            let output = std::fs::read_to_string(self.data(host).with_extension("log"));
            let output = output.unwrap_or_else(|error| error.to_string());
            let lines: Vec<_> = output.lines().collect();
            let last = lines[lines.len().saturating_sub(OUTPUT_LINES)..].join("\n  ");
            format!("last output of {}:\n  {last}\n", name(host))
        };
        (0..HOSTS).map(of_host).collect()
    }

    fn check_health(&self) -> anyhow::Result<()> {
        let is_current = |member: &&Value| {
            member["part"] == "voter"
                && member["unfit"].is_null()
                && (member["state"] == "leader" || member["batchesBehind"] == 0)
                // Only known while the member responds to probes.
                && !member["clockOffsetMs"].is_null()
        };
        let mut leader = None;
        for host in 0..HOSTS {
            let view = &request(&self.data(host), "cluster")?["cluster"];
            let current = view["hosts"].as_array().into_iter().flatten().filter(is_current).count();
            let agrees = *leader.get_or_insert_with(|| view["leader"].clone()) == view["leader"];
            ensure!(current == HOSTS && agrees, "{} reports {view}", name(host));
        }
        Ok(())
    }

    fn data(&self, host: usize) -> PathBuf {
        self.directory.join(name(host))
    }

    fn serve(&self, host: usize, founds: bool) -> anyhow::Result<Child> {
        let data = self.data(host);
        let log = File::options().create(true).append(true).open(data.with_extension("log"))?;
        let mut serve = Command::new(venue::binary()?);
        serve.arg("serve").arg(data.with_extension("toml")).arg("--data").arg(data);
        serve.args(["--durability", &self.args.durability, "--transport", &self.args.transport]);
        serve.args(founds.then_some("--first-host"));
        serve.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        serve.spawn().with_context(|| format!("cannot start {}", name(host)))
    }
}

impl Drop for Cluster<'_> {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// The name of a host in `cluster.hosts`.
pub(super) fn name(host: usize) -> String {
    format!("host{}", host + 1)
}
