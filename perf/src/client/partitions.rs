//! A temporary venue of several linked partitions, each a child process with one instrument.

use crate::client::Protocol;
use crate::client::config::Config;
use crate::client::hosts::{Hosts, Warnings, free_addresses};
use crate::client::venue::{StartArgs, printed};
use anyhow::{Context, ensure};
use app::operator::request;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// Dropping it ends the processes and removes their data.
pub(crate) struct Partitions {
    hosts: Hosts,
    /// Of each partition, for the protocol.
    pub(crate) addresses: Vec<SocketAddr>,
    /// FIX market data of partition 1.
    pub(crate) market_data: SocketAddr,
    /// `host.ready` of each partition.
    pub(crate) metrics: Vec<SocketAddr>,
}

/// The instrument of a partition, from 0.
pub(crate) fn symbol(at: usize) -> String {
    format!("ACME{}", at + 1)
}

impl Partitions {
    /// Starts them, and waits until they are ready. A `count` of 1 is a venue without partitions.
    /// Their instruments have the terms of the demo's `model`.
    ///
    /// # Errors
    /// One does not start; stderr has the reason.
    pub(crate) fn start(
        args: &StartArgs,
        mut config: Config,
        protocol: Protocol,
        count: usize,
        model: &str,
    ) -> anyhow::Result<Self> {
        ensure!(args.hosts == 1, "partitions are measured without --hosts");
        let mut streams = free_addresses(2 * count)?;
        let metrics = streams.split_off(count);
        config.set("host.ready", metrics[0].to_string().into())?;
        for (at, address) in streams.into_iter().enumerate() {
            let number = at as u32 + 1;
            let listen = address.to_string();
            let mut instrument = config.instrument(model)?;
            instrument.extend(toml::toml! { partition = number });
            instrument.insert("symbol".into(), symbol(at).into());
            config.push("instrument", instrument)?;
            if at == 0 {
                config.add(
                    "log_stream",
                    toml::toml! { listen = listen  key = "text:partitions on one machine" },
                )?;
            } else {
                config.push_partition(number, &listen, &metrics[at].to_string())?;
            }
        }
        let mut hosts = Hosts::new(args, Warnings::Shown)?;
        hosts.are_partitions = true;
        hosts.start(&vec![config; count])?;
        let label = if protocol == Protocol::Fix { "FIX 4.4" } else { "SBE" };
        let address =
            |at| printed(&hosts.wait_for(at).context("a partition did not start")?, label, 0);
        let addresses = (0..count).map(address).collect::<anyhow::Result<_>>()?;
        let market_data = printed(&hosts.wait_for(0)?, "FIX data", 0)?;
        let venue = Self { hosts, addresses, market_data, metrics };
        venue.await_links().map(|()| venue)
    }

    /// A partition links once it has the instruments and sessions.
    fn await_links(&self) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let links = request(&self.hosts.data(0), "show links")?;
            if links["rows"].as_array().is_some_and(|rows| rows.iter().all(|it| it["up"] == true)) {
                return Ok(());
            }
            ensure!(began.elapsed() < Duration::from_secs(60), "a link is down: {links}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// The process id of a partition, from 0.
    pub(crate) fn pid(&self, at: usize) -> u32 {
        self.hosts.pid(at)
    }
}
