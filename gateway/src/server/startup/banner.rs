//! The start-up lines on standard output: what the venue runs on and where it listens, then
//! `ready`.

use config::{Config, Placement};
use sandbox::venue::protocol::Addresses;
use std::io::Write;
use std::net::SocketAddr;
use storage::journal::Durability;
use sys::host::is_in_memory;
use sys::threads::idle::Waiting;

/// Facts that are known only after the start.
pub(super) struct Started<'a> {
    pub(super) symbols: Vec<String>,
    /// Rules version of the log.
    pub(super) rules: u32,
    pub(super) auctions_wait_for_operator: bool,
    pub(super) back_end: &'a str,
    pub(super) path_to_device: &'a str,
    pub(super) on_ring: bool,
    pub(super) fallback: Option<&'a str>,
    /// Transport of the lines, and why it is not the configured one.
    pub(super) feed: (&'a str, Option<&'a str>),
    pub(super) placement: Placement,
    pub(super) waiting: Waiting,
    pub(super) cores: usize,
    /// The CPUs of the threads on a dedicated host.
    pub(super) plan: Option<String>,
    pub(super) addresses: &'a [SocketAddr],
    /// Market data over FIX: its address, and that over TLS.
    pub(super) market_data: Option<(SocketAddr, Option<SocketAddr>)>,
    pub(super) snapshot_seq: u64,
    /// In a cluster: the last sequence before this host led.
    pub(super) followed_to: Option<u64>,
    pub(super) commands: u64,
    pub(super) torn_bytes: u64,
    pub(super) replay_ms: u128,
    pub(super) replay: Option<SocketAddr>,
    pub(super) log_stream: Option<SocketAddr>,
}

impl Started<'_> {
    /// `None`: a service is not configured.
    pub(super) fn for_sandbox(&self) -> Option<Addresses> {
        let [fix, sbe] = *self.addresses else { return None };
        let (fix_market_data, _) = self.market_data?;
        let (feed_replay, log_stream) = self.replay.zip(self.log_stream)?;
        Some(Addresses { fix, sbe, fix_market_data, feed_replay, log_stream })
    }
}

/// Prints the start-up lines.
pub(super) fn announce(
    out: &mut impl Write,
    config: &Config,
    s: &Started<'_>,
) -> std::io::Result<()> {
    let placement: String = match s.placement {
        Placement::Split if config.host.gateway_count() > 1 => {
            format!(
                "split ({} gateways, the first with the feed | engine)",
                config.host.gateway_count()
            )
        }
        Placement::Split => "split (gateway and feed | engine)".into(),
        Placement::Fused | Placement::Auto => "fused (one hot thread)".into(),
    };
    let durability = match config.host.durability {
        Durability::Disk => "disk: a command is committed once the device has it",
        Durability::Process => {
            "process: a command is committed once the kernel has it; a power loss can lose it"
        }
        Durability::None => "none: ANY CRASH CAN LOSE ACKNOWLEDGED ORDERS",
    };
    writeln!(
        out,
        "portcullis {} · partition {} · {}",
        env!("CARGO_PKG_VERSION"),
        config.venue.partition,
        config.file
    )?;
    let data = config.host.data.display();
    match (s.followed_to, s.snapshot_seq) {
        (Some(seq), _) => writeln!(out, "  journal     {data} · followed to sequence {seq}")?,
        (None, snapshot) => {
            let from = match snapshot {
                0 => String::new(),
                seq => format!("snapshot at sequence {seq} · "),
            };
            let commands = s.commands;
            let ms = s.replay_ms;
            writeln!(out, "  journal     {data} · {from}{commands} commands replayed in {ms} ms")?;
        }
    }
    if s.torn_bytes > 0 {
        writeln!(
            out,
            "              removed {} bytes of an unfinished batch: the last process died while \
             writing it",
            s.torn_bytes
        )?;
    }
    writeln!(out, "  rules       version {}", s.rules)?;
    if s.auctions_wait_for_operator {
        writeln!(
            out,
            "  auctions    outside their price range, they wait for the operator's `uncross`"
        )?;
        writeln!(
            out,
            "              to let them end: operate set venue auctions_wait_for_operator=false"
        )?;
    }
    writeln!(out, "  durability  {durability}")?;
    if config.host.durability == Durability::Disk {
        let thread = if s.on_ring { "the gateway's ring" } else { "its own thread" };
        writeln!(out, "              by {}, on {thread}", s.path_to_device)?;
        if is_in_memory(&config.host.data) {
            writeln!(out, "              BUT {data} IS IN MEMORY: A POWER LOSS LOSES EVERYTHING")?;
        }
    }
    writeln!(
        out,
        "  transport   {}{}",
        s.back_end,
        s.fallback.map_or(String::new(), |why| format!(" ({why})"))
    )?;
    writeln!(out, "  placement   {placement} · {} cores · {}", s.cores, s.waiting.describe())?;
    if let Some(plan) = &s.plan {
        writeln!(out, "  CPUs        {plan}")?;
    }
    if config.host.lock_memory {
        writeln!(out, "  memory      locked")?;
    }
    write_addresses(out, config, s)?;
    match s.symbols.is_empty() && config.is_further_partition() {
        true => writeln!(out, "  instruments as partition 1 defines them")?,
        false => writeln!(out, "  instruments {}", s.symbols.join(" "))?,
    }
    writeln!(out, "ready")?;
    out.flush()
}

fn write_addresses(out: &mut impl Write, config: &Config, s: &Started<'_>) -> std::io::Result<()> {
    let feed = &config.feed;
    for ((key, ..), address) in config.listeners().iter().zip(s.addresses) {
        let wide = config.sbe.as_ref().is_some_and(|sbe| sbe.wide_frames);
        let width = if wide { "four" } else { "two" };
        let is_beside = config.bypass_address().is_some() && !config.bypasses_kernel(*address);
        let address = format!("{address}{}", if is_beside { " · through the kernel" } else { "" });
        match *key {
            "fix.listen" => {
                writeln!(out, "  FIX 4.4     {address} · TargetCompID {}", config.venue.comp_id)?
            }
            "sbe.listen" => {
                writeln!(out, "  SBE         {address} · frames with a length of {width} bytes")?
            }
            "tls.fix" => writeln!(out, "  TLS FIX     {address}")?,
            _ => writeln!(out, "  TLS SBE     {address}")?,
        }
    }
    if let Some((address, over_tls)) = s.market_data {
        writeln!(out, "  FIX data    {address}")?;
        if let Some(address) = over_tls {
            writeln!(out, "  TLS data    {address}")?;
        }
    }
    writeln!(
        out,
        "  feed        A {} · B {} · snapshot {} · interface {}",
        feed.a, feed.b, feed.snapshot, feed.interface
    )?;
    let (feed_by, why) = s.feed;
    let why = why.map_or(String::new(), |why| format!(" (AF_XDP is unavailable: {why})"));
    writeln!(out, "              lines by {feed_by}{why}")?;
    if let Some(address) = s.replay {
        writeln!(out, "  replay      {address}, TCP and UDP")?;
    }
    if let Some(address) = s.log_stream {
        writeln!(out, "  log stream  {address}")?;
    }
    Ok(())
}
