//! `portcullis-perf feed abuse`: measures order to ack while subscribers of the feed misbehave.
//!
//! It starts a venue and sends one order at a time over FIX. Beside it, in alternating rounds: no
//! abuse; the same datagrams as in the floods, sent to a socket of this process (their sender
//! shares the cores, and this shows what it costs by itself); and each kind of abuse. The result
//! has the medians of the rounds.

use crate::client::ANY_PORT;
use crate::client::Protocol;
use crate::client::target::Server;
use crate::client::venue::{StartArgs, Venue};
use crate::measure::latency::LatencyArgs;
use crate::measure::rounds::{Rounds, alternate};
use anyhow::{Context, anyhow};
use clap::{Args, Parser};
use feed::replay::control::{ControlPacket, OPEN, push_framed};
use sbe_schemas::market_data as md;
use serde_json::json;
use std::io::Write;
use std::net::{SocketAddr, TcpStream, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Connections that never read.
const READERS: usize = 8;
/// Time after which they reconnect, because the venue closes them.
const READERS_LAST: Duration = Duration::from_secs(3);
/// Pause between two connections that send garbage, and the bytes that each sends.
const GARBAGE_EVERY: Duration = Duration::from_millis(5);
const GARBAGE_BYTES: usize = 64 << 10;
const TICK: Duration = Duration::from_millis(1);

/// The defaults take about a minute.
#[derive(Args, Debug)]
pub(crate) struct AbuseArgs {
    /// Orders per round.
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(100..=10_000_000))]
    orders: u64,
    /// Number of rounds; the median is reported.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100))]
    rounds: u32,
    /// Flood rate in datagrams per second.
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(1000..=10_000_000))]
    flood: u64,
    /// Durability level of the venue: disk, process or none.
    #[arg(long, value_name = "MODE", default_value = "process")]
    durability: String,
    /// Print only JSON.
    #[arg(long)]
    json: bool,
}

/// The abuse during a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Abuse {
    Nobody,
    Elsewhere,
    StopsReading,
    FloodsRequests,
    GarbageByUdp,
    GarbageByTcp,
}

impl Abuse {
    const ALL: [Self; 6] = [
        Self::Nobody,
        Self::Elsewhere,
        Self::StopsReading,
        Self::FloodsRequests,
        Self::GarbageByUdp,
        Self::GarbageByTcp,
    ];

    fn name(self) -> &'static str {
        match self {
            Self::Nobody => "nobody",
            Self::Elsewhere => "the flood, to a socket elsewhere",
            Self::StopsReading => "8 over TCP that do not read",
            Self::FloodsRequests => "a flood of requests by UDP",
            Self::GarbageByUdp => "a flood of garbage by UDP",
            Self::GarbageByTcp => "200 connections/s with garbage",
        }
    }
}

/// One kind of abuse and its rounds.
type Row = (Abuse, Rounds);

/// Runs the command and returns its output.
///
/// # Errors
/// The venue does not start, or does not serve its client.
pub(crate) fn run(args: &AbuseArgs) -> anyhow::Result<String> {
    let start = StartArgs {
        start: true,
        durability: args.durability.clone(),
        placement: "auto".into(),
        gateways: 1,
        transport: "auto".into(),
        data: None,
        hosts: 1,
    };
    let venue = Venue::start_edited(&start, Protocol::Fix, 1, |config, _| {
        config.add("feed.replay", ANY_PORT)
    })?;
    let replay = venue.replay.context("the venue has not printed its replay address")?;
    let measure = |abuse: &mut Abuse| {
        beside(*abuse, args, venue.address(Protocol::Fix), replay)
            .with_context(|| format!("beside {}", abuse.name()))
    };
    let mut rows = Abuse::ALL.map(|abuse| (abuse, Rounds::default()));
    alternate(1, &mut rows, measure)?; // A round to warm up.
    rows.iter_mut().for_each(|(_, rounds)| rounds.0.clear());
    alternate(args.rounds, &mut rows, measure)?;
    Ok(if args.json { as_json(&rows) } else { as_text(args, &rows) })
}

/// p50 and p99 of order to ack during this abuse.
fn beside(
    abuse: Abuse,
    args: &AbuseArgs,
    venue: SocketAddr,
    replay: SocketAddr,
) -> anyhow::Result<(u64, u64)> {
    let stop = Arc::new(AtomicBool::new(false));
    let stopped = Arc::clone(&stop);
    let flood = args.flood;
    let abuser = std::thread::Builder::new()
        .name("abuser".into())
        .spawn(move || abuse_it(abuse, replay, flood, &stopped))
        .context("no thread")?;
    std::thread::sleep(Duration::from_millis(100));
    let measured = orders(args.orders, venue);
    stop.store(true, Ordering::Relaxed);
    abuser.join().map_err(|_| anyhow!("the abuser failed"))?.context("the abuser")?;
    measured
}

/// The times that `portcullis-perf latency` measures.
fn orders(orders: u64, venue: SocketAddr) -> anyhow::Result<(u64, u64)> {
    #[derive(Parser)]
    struct CommandLine {
        #[command(flatten)]
        latency: LatencyArgs,
    }
    let arguments = ["latency", "--json", "--warmup", "500", "--orders", &orders.to_string()];
    let times = CommandLine::try_parse_from(arguments)?.latency.time_orders(&Server::own(venue))?;
    Ok((times.p50_ns(), times.at_ns(0.99)))
}

fn abuse_it(
    abuse: Abuse,
    replay: SocketAddr,
    flood: u64,
    stop: &AtomicBool,
) -> std::io::Result<()> {
    let request = md::ReplayRequest {
        request_id: 1.into(),
        channel: 1.into(),
        epoch: 0.into(),
        from: 1.into(),
        to: OPEN.into(),
    };
    let request = ControlPacket::new(1).of(&request, 0).to_vec();
    match abuse {
        Abuse::Nobody => {}
        Abuse::Elsewhere => {
            let nobody = UdpSocket::bind("127.0.0.1:0")?;
            send_at(flood, nobody.local_addr()?, &request, stop)?;
        }
        Abuse::StopsReading => stop_reading(replay, &request, stop)?,
        Abuse::FloodsRequests => send_at(flood, replay, &request, stop)?,
        Abuse::GarbageByUdp => send_at(flood, replay, &garbage(200), stop)?,
        Abuse::GarbageByTcp => garbage_by_tcp(replay, stop)?,
    }
    Ok(())
}

/// Sends the same datagram at this rate, a few each millisecond.
fn send_at(per_s: u64, to: SocketAddr, packet: &[u8], stop: &AtomicBool) -> std::io::Result<()> {
    let socket = UdpSocket::bind("127.0.0.1:0")?;
    socket.set_nonblocking(true)?;
    let begun = Instant::now();
    let mut sent = 0_u64;
    while !stop.load(Ordering::Relaxed) {
        let due = begun.elapsed().as_micros() as u64 * per_s / 1_000_000;
        for _ in sent..due {
            let _ = socket.send_to(packet, to); // Datagrams that do not fit the buffer are lost.
        }
        sent = due;
        std::thread::sleep(TICK);
    }
    Ok(())
}

/// Requests all old messages and reads none of them.
fn stop_reading(replay: SocketAddr, request: &[u8], stop: &AtomicBool) -> std::io::Result<()> {
    let mut framed = Vec::new();
    push_framed(request, &mut framed);
    while !stop.load(Ordering::Relaxed) {
        let mut readers = Vec::new();
        for _ in 0..READERS {
            let mut reader = TcpStream::connect(replay)?;
            reader.write_all(&framed)?;
            readers.push(reader);
        }
        let begun = Instant::now();
        while begun.elapsed() < READERS_LAST && !stop.load(Ordering::Relaxed) {
            std::thread::sleep(TICK);
        }
    }
    Ok(())
}

fn garbage_by_tcp(replay: SocketAddr, stop: &AtomicBool) -> std::io::Result<()> {
    let bytes = garbage(GARBAGE_BYTES);
    while !stop.load(Ordering::Relaxed) {
        let mut stream = TcpStream::connect(replay)?;
        stream.set_write_timeout(Some(TICK))?;
        let _ = stream.write_all(&bytes); // The venue closes the connection in the middle.
        std::thread::sleep(GARBAGE_EVERY);
    }
    Ok(())
}

fn garbage(bytes: usize) -> Vec<u8> {
    let mut random = 0x9E37_79B9_7F4A_7C15_u64;
    let mut byte = || {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (random >> 56) as u8
    };
    (0..bytes).map(|_| byte()).collect()
}

fn as_text(args: &AbuseArgs, rows: &[Row]) -> String {
    let mut text = format!(
        "order to ack, {}, medians of {} rounds of {} orders; floods of {} datagrams/s\n\n{:<36} {:>10} {:>10}\n",
        args.durability, args.rounds, args.orders, args.flood, "beside", "p50", "p99"
    );
    for (abuse, rounds) in rows {
        let (p50, p99) = rounds.medians();
        let us = |ns: u64| format!("{}.{} us", ns / 1000, ns % 1000 / 100);
        text += &format!("{:<36} {:>10} {:>10}\n", abuse.name(), us(p50), us(p99));
    }
    text.trim_end().to_owned()
}

fn as_json(rows: &[Row]) -> String {
    let row = |(abuse, rounds): &Row| {
        let (p50, p99) = rounds.medians();
        json!({ "beside": abuse.name(), "p50Ns": p50, "p99Ns": p99 })
    };
    json!({ "abuse": rows.iter().map(row).collect::<Vec<_>>() }).to_string()
}
