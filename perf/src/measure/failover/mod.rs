//! `portcullis-perf failover`: time from the loss of the leader to the next acknowledged order.
//!
//! A missed target is not an error, because times depend on the machine. A hand-over that does not
//! reach the named host is one.
//!
//! - `trader.rs`: the session that finds the new leader and sends the order
//! - `result.rs`: percentiles and targets, as a table and as JSON

mod result;
mod trader;

use crate::client::Protocol;
use crate::client::config::Config;
use crate::client::hosts::{self, Hosts, Warnings};
use crate::client::venue::StartArgs;
use anyhow::{Context, ensure};
use clap::Args;
use result::Series;
use rustix::process::Signal;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use trader::{Acknowledged, Trader};

const HOSTS: usize = 3;

/// Options of `failover`.
#[derive(Args, Debug)]
pub(crate) struct FailoverArgs {
    /// Rounds of each event: kill -9, hand-over and paused leader.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    rounds: u32,
    /// Election timeout of the hosts. The targets assume the default.
    #[arg(long, value_name = "MS", default_value_t = 150, value_parser = clap::value_parser!(u32).range(50..=5000))]
    election_ms: u32,
    /// Durability level.
    #[arg(long, value_name = "MODE", default_value = "disk", value_parser = ["disk", "process"])]
    durability: String,
    /// I/O back end.
    #[arg(long, value_name = "MODE", default_value = "auto", value_parser = ["uring", "mio", "auto"])]
    transport: String,
    /// Where to store data. Default: the system's temporary directory.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

/// What happens to the leader.
#[derive(Clone, Copy)]
enum Event {
    Kill,
    HandOver,
    Pause,
}

impl Event {
    fn name(self) -> &'static str {
        match self {
            Self::Kill => "kill -9",
            Self::HandOver => "hand-over",
            Self::Pause => "paused leader",
        }
    }
}

/// Measures all events on one temporary cluster.
///
/// # Errors
/// The cluster does not start or recover, or a hand-over fails. The error has the hosts' last output.
pub(crate) fn run(args: &FailoverArgs) -> anyhow::Result<String> {
    let (mut cluster, order_entry) = start(args)?;
    let mut trader = Trader::new(order_entry);
    let mut all = [Event::Kill, Event::HandOver, Event::Pause].map(Series::new);
    for series in &mut all {
        let name = series.event.name();
        if !args.json {
            eprintln!("measuring: {name}");
        }
        for round in 1..=args.rounds {
            let (began, order) = measure(series.event, round, &mut cluster, &mut trader)
                .with_context(|| format!("{}\n{name}, round {round}", cluster.last_output()))?;
            series.record(began, &order);
        }
    }
    Ok(if args.json { result::json(args, &all).to_string() } else { result::text(args, &all) })
}

/// Starts the hosts. Also returns their SBE addresses, which stay the same after a restart.
fn start(args: &FailoverArgs) -> anyhow::Result<(Hosts, Vec<SocketAddr>)> {
    let mut replication = hosts::free_addresses(2 * HOSTS)?;
    let order_entry = replication.split_off(HOSTS);
    let config = Config::new(Protocol::Sbe, 1)?;
    let mut configs = hosts::clustered(&config, &replication, args.election_ms)?;
    for (config, address) in configs.iter_mut().zip(&order_entry) {
        config.replace("sbe.listen", address.to_string())?;
    }
    let start = StartArgs {
        start: true,
        durability: args.durability.clone(),
        placement: "auto".into(),
        gateways: 1,
        transport: args.transport.clone(),
        data: args.data.clone(),
        hosts: HOSTS as u8,
    };
    let mut cluster = Hosts::new(&start, Warnings::Kept)?;
    cluster.start(&configs)?;
    Ok((cluster, order_entry))
}

/// One round: the time of the event, and the first order that another host acknowledges.
fn measure(
    event: Event,
    round: u32,
    cluster: &mut Hosts,
    trader: &mut Trader,
) -> anyhow::Result<(Instant, Acknowledged)> {
    cluster.wait_until_healthy()?;
    // Spreads the events over the period of the hosts' timers.
    std::thread::sleep(Duration::from_millis(u64::from(round * 37 % 100)));
    let leader = trader.order_at(&Vec::from_iter(0..HOSTS))?.host;
    let followers = [(leader + 1) % HOSTS, (leader + 2) % HOSTS];
    let began = Instant::now();
    let order = match event {
        Event::Kill => {
            cluster.signal(leader, Signal::KILL)?;
            let order = trader.order_at(&followers)?;
            cluster.restart(leader)?;
            order
        }
        Event::Pause => {
            cluster.signal(leader, Signal::STOP)?;
            let order = trader.order_at(&followers)?;
            cluster.signal(leader, Signal::CONT)?;
            order
        }
        Event::HandOver => std::thread::scope(|scope| {
            // Three rounds in each direction cover all pairs of hosts.
            let named = followers[round as usize / HOSTS % followers.len()];
            let request = scope.spawn(move || cluster.hand_over(leader, named));
            let order = trader.order_at(&followers);
            request.join().ok().context("the operator's thread has panicked")??;
            let order = order?;
            let [leads, wanted] = [order.host, named].map(hosts::name);
            ensure!(leads == wanted, "{leads} leads after a hand-over to {wanted}");
            Ok(order)
        })?,
    };
    Ok((began, order))
}
