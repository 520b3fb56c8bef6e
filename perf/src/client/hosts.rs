//! `portcullis serve` processes on loopback: one, or a cluster whose hosts can be killed, paused and
//! restarted. `config.rs` makes their configuration.

use crate::client::config::Config;
use crate::client::venue::StartArgs;
use anyhow::{Context, bail, ensure};
use app::operator::request;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::fs::File;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use sys::tcp::reserved_port::ReservedPort;

const JOIN_TIMEOUT: Duration = Duration::from_secs(60);
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Lines of each host's output in an error.
const OUTPUT_LINES: usize = 15;

/// Where the hosts' standard error goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Warnings {
    /// To ours, because they concern the measurement.
    Shown,
    /// To [`Hosts::last_output`], because the measurement causes them.
    Kept,
}

/// Dropping it ends the processes and removes their directory.
pub(crate) struct Hosts {
    args: StartArgs,
    warnings: Warnings,
    directory: PathBuf,
    processes: Vec<Child>,
    /// The network namespace in which they start; `None`: ours.
    pub(crate) namespace: Option<String>,
    /// They are the partitions of one file instead of a cluster.
    pub(crate) are_partitions: bool,
}

impl Hosts {
    /// Creates their directory, by default in the temporary directory.
    pub(crate) fn new(args: &StartArgs, warnings: Warnings) -> anyhow::Result<Self> {
        let parent = args.data.clone().unwrap_or_else(std::env::temp_dir);
        let directory = parent.join(format!("portcullis-perf-{}", std::process::id()));
        std::fs::create_dir_all(&directory)
            .with_context(|| format!("cannot make {}", directory.display()))?;
        let args = args.clone();
        let processes = Vec::new();
        Ok(Self { args, warnings, directory, processes, namespace: None, are_partitions: false })
    }

    /// Starts a host for each configuration, and does not wait for them.
    pub(crate) fn start(&mut self, configs: &[Config]) -> anyhow::Result<()> {
        for (host, config) in configs.iter().enumerate() {
            std::fs::write(self.data(host).with_extension("toml"), config.text())?;
            self.processes.push(self.serve(host, host == 0)?);
        }
        Ok(())
    }

    pub(crate) fn len(&self) -> usize {
        self.processes.len()
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    /// The data directory of a host.
    pub(crate) fn data(&self, host: usize) -> PathBuf {
        self.directory.join(name(host))
    }

    pub(crate) fn pid(&self, host: usize) -> u32 {
        self.processes[host].id()
    }

    pub(crate) fn signal(&self, host: usize, signal: Signal) -> anyhow::Result<()> {
        Ok(kill_process(Pid::from_child(&self.processes[host]), signal)?)
    }

    /// Starts a killed host again.
    pub(crate) fn restart(&mut self, host: usize) -> anyhow::Result<()> {
        self.processes[host].wait()?;
        self.processes[host] = self.serve(host, false)?;
        Ok(())
    }

    pub(crate) fn hand_over(&self, leader: usize, to: usize) -> anyhow::Result<()> {
        let response = request(&self.data(leader), &format!("cluster hand-over {}", name(to)))?;
        ensure!(response["ok"] == true, "the hand-over to {} failed: {response}", name(to));
        Ok(())
    }

    /// Waits until the first host serves clients. Returns the lines that it has printed.
    pub(crate) fn wait_until_ready(&mut self) -> anyhow::Result<Vec<String>> {
        self.wait_for(0)
    }

    /// The same for any host.
    pub(crate) fn wait_for(&mut self, host: usize) -> anyhow::Result<Vec<String>> {
        // No timeout: preallocating the log takes as long as the device needs.
        loop {
            let output = self.output(host)?;
            if output.lines().any(|line| line == "ready") {
                return Ok(output.lines().map(str::to_owned).collect());
            }
            self.check_running()?;
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until all hosts agree on the leader and see only fit voters without lag.
    pub(crate) fn wait_until_healthy(&mut self) -> anyhow::Result<()> {
        let began = Instant::now();
        while let Err(error) = self.check_health() {
            self.check_running()?;
            ensure!(began.elapsed() < JOIN_TIMEOUT, "the cluster is not healthy: {error:#}");
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// The end of each host's output.
    pub(crate) fn last_output(&self) -> String {
        let of_host = |host| {
            let output = self.output(host).unwrap_or_else(|error| error.to_string());
            let lines: Vec<_> = output.lines().collect();
            let last = lines[lines.len().saturating_sub(OUTPUT_LINES)..].join("\n  ");
            format!("last output of {}:\n  {last}\n", name(host))
        };
        (0..self.len()).map(of_host).collect()
    }

    fn output(&self, host: usize) -> std::io::Result<String> {
        let bytes = std::fs::read(self.data(host).with_extension("log"))?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn check_running(&mut self) -> anyhow::Result<()> {
        for (host, process) in self.processes.iter_mut().enumerate() {
            if let Some(status) = process.try_wait()? {
                bail!("{} has ended: {status}", name(host));
            }
        }
        Ok(())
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
        for host in 0..self.len() {
            let view = &request(&self.data(host), "cluster")?["cluster"];
            let current = view["hosts"].as_array().into_iter().flatten().filter(is_current).count();
            let agrees = *leader.get_or_insert_with(|| view["leader"].clone()) == view["leader"];
            ensure!(current == self.len() && agrees, "{} reports {view}", name(host));
        }
        Ok(())
    }

    fn serve(&self, host: usize, founds: bool) -> anyhow::Result<Child> {
        let args = &self.args;
        let data = self.data(host);
        let log = File::options().create(true).append(true).open(data.with_extension("log"))?;
        let mut serve = command_in(self.namespace.as_deref(), &binary()?);
        serve.arg("serve").arg(data.with_extension("toml")).arg("--data").arg(data);
        serve.args(["--durability", &args.durability, "--placement", &args.placement]);
        serve.args(["--transport", &args.transport]).args(founds.then_some("--first-host"));
        serve.args(self.are_partitions.then(|| format!("--only={}", host + 1)));
        if args.gateways > 1 {
            serve.args(["--gateways", &args.gateways.to_string()]);
        }
        if self.warnings == Warnings::Kept {
            serve.stderr(log.try_clone()?);
        }
        serve.stdin(Stdio::null()).stdout(log);
        serve.spawn().with_context(|| format!("cannot start {}", name(host)))
    }
}

impl Drop for Hosts {
    fn drop(&mut self) {
        self.processes.iter_mut().for_each(end);
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// Kills a server. In a training run of `scripts/build-pgo` it first gets time to exit, since only
/// then it writes its profile.
fn end(server: &mut Child) {
    let is_running = |server: &mut Child| matches!(server.try_wait(), Ok(None));
    if std::env::var_os("LLVM_PROFILE_FILE").is_some() && is_running(server) {
        let _ = kill_process(Pid::from_child(server), Signal::TERM);
        let since = Instant::now();
        while is_running(server) && since.elapsed() < EXIT_TIMEOUT {
            std::thread::sleep(POLL_INTERVAL);
        }
    }
    let _ = server.kill();
    let _ = server.wait();
}

/// The configurations of a cluster whose hosts replicate at these addresses.
pub(crate) fn clustered(
    config: &Config,
    addresses: &[SocketAddr],
    election_ms: u32,
) -> anyhow::Result<Vec<Config>> {
    let named = || addresses.iter().enumerate().map(|(host, at)| (name(host), at.to_string()));
    let hosts: toml::Table = named().map(|(name, address)| (name, address.into())).collect();
    let of_host = |(name, address)| {
        let mut config = config.clone();
        let hosts = hosts.clone();
        let key = "text:hosts on one machine";
        config.add("log_stream", toml::toml! { listen = address  key = key })?;
        config.add("cluster", toml::toml! { name = name  hosts = hosts })?;
        config.add("cluster.election_ms", election_ms)?;
        Ok(config)
    };
    named().map(of_host).collect()
}

/// Loopback addresses that belong to this process until it ends, also while their host is down.
pub(crate) fn free_addresses(count: usize) -> anyhow::Result<Vec<SocketAddr>> {
    let ports: Result<Vec<_>, _> = (0..count).map(|_| ReservedPort::find()).collect();
    Ok(ports.context("cannot find a free port")?.leak().iter().map(|port| port.address).collect())
}

/// The name of a host in `cluster.hosts`.
pub(crate) fn name(host: usize) -> String {
    format!("host{}", host + 1)
}

/// A command that runs `program` in a network namespace; `None`: in ours.
pub(crate) fn command_in(namespace: Option<&str>, program: &Path) -> Command {
    let Some(namespace) = namespace else { return Command::new(program) };
    let mut command = Command::new("ip");
    command.args(["netns", "exec", namespace]).arg(program);
    command
}

/// The `portcullis` beside this program.
pub(crate) fn binary() -> anyhow::Result<PathBuf> {
    let binary = std::env::current_exe()?.with_file_name("portcullis");
    ensure!(
        binary.exists(),
        "no venue to start: {} is missing\n  fix: cargo build --release -p gateway, or start one \
         elsewhere and use --connect",
        binary.display()
    );
    Ok(binary)
}
