//! The requirements of `host.transport = "xdp"`, in the order of Setup in docs/xdp.md.

use crate::cli::doctor::Finding;
use crate::cli::doctor::cards::value;
use crate::cli::doctor::facts::Facts;
use crate::cli::doctor::polling::{HostSettings, kernel};
use crate::cli::doctor::system::{TUNE, limit, process_file};
use admin::words::shell_word;
use net::af_xdp::locked_bytes;
use net::stream::xdp::{arp, bond};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;

const SUBJECT: &str = "xdp capabilities";
/// Names and bits. Source: capabilities(7), linux/capability.h.
const NEEDED: [(&str, u32); 4] =
    [("CAP_NET_ADMIN", 12), ("CAP_NET_RAW", 13), ("CAP_PERFMON", 38), ("CAP_BPF", 39)];
const CAP_IPC_LOCK: u32 = 14;
/// The first with BPF links for XDP.
const KERNEL_MIN: (u32, u32) = (5, 9);
/// A packet of the feed needs this much, and the stack uses no more.
const MTU: u32 = 1500;
/// That of i40e and ice with XDP, the lowest of the usual drivers.
const MTU_MAX: u32 = 3046;
const ENA_MTU_MAX: u32 = 3498;
/// From this version on, Amazon's own driver accepts XDP with all queues. Source: amzn-drivers,
/// RELEASENOTES.md. The driver in Linux has no version.
const ENA_WITHOUT_LIMIT: (u32, u32) = (2, 17);

/// The order interface.
struct Card {
    name: String,
    is_ena: bool,
    /// Receive queues. `None`: ethtool does not report them.
    queues: Option<Queues>,
}

#[derive(Clone, Copy)]
struct Queues {
    used: u32,
    most: u32,
}

impl Card {
    fn read(facts: &impl Facts, name: String) -> Self {
        let [most, used] = ethtool(facts, "-l", &name, &["RX", "Combined"]);
        let device = facts.file(&format!("/sys/class/net/{name}/device/uevent"));
        let is_ena = device.is_some_and(|text| text.lines().any(|line| line == "DRIVER=ena"));
        Self { name, is_ena, queues: most.zip(used).map(|(most, used)| Queues { used, most }) }
    }
}

/// The sum of these values among the limits, and among the settings.
fn ethtool(facts: &impl Facts, option: &str, card: &str, names: &[&str]) -> [Option<u32>; 2] {
    let text = facts.output_of("ethtool", &[option, card]).unwrap_or_default();
    let parts = text.split_once("Current hardware settings").unwrap_or_default();
    <[&str; 2]>::from(parts).map(|part| {
        let values = names.iter().filter_map(|name| value(part, name)?.parse::<u32>().ok());
        values.reduce(|sum, value| sum + value)
    })
}

pub(super) fn look(facts: &impl Facts, host: &HostSettings) -> Vec<Finding> {
    let mut findings = vec![kernel_version(facts)];
    let tune = format!("{TUNE} --xdp {}", shell_word(&host.path));
    let mut locked = locked_bytes(0);
    findings.extend(host.order_address.map(|address| bond(facts, address)));
    match order_interface(facts, host) {
        Ok(card) => {
            findings.push(interface(facts, &card, host));
            findings.push(queues(facts, &card, &tune));
            findings.push(mtu(facts, &card, &tune));
            let [_, ring] = ethtool(facts, "-g", &card.name, &["RX"]);
            let count = card.queues.map_or(1, |queues| queues.used);
            locked = locked_bytes(ring.unwrap_or(0)) * u64::from(count);
        }
        Err(finding) => findings.push(finding),
    }
    findings.push(arp(facts, &tune));
    findings.extend(privileges(facts, locked));
    findings
}

fn kernel_version(facts: &impl Facts) -> Finding {
    const SUBJECT: &str = "xdp kernel";
    let Some(version @ (major, minor)) = kernel(facts) else {
        return Finding::unknown(SUBJECT, "the kernel reports no value");
    };
    let seen = format!("Linux {major}.{minor}");
    if version < KERNEL_MIN {
        return Finding::warn(SUBJECT, seen, "Linux 5.9 or newer");
    }
    Finding::pass(SUBJECT, seen)
}

fn order_interface(facts: &impl Facts, host: &HostSettings) -> Result<Card, Finding> {
    const SUBJECT: &str = "xdp interface";
    let fix = "give an order entry listener the IPv4 address of an Ethernet interface";
    let warn = |seen: String| Finding::warn(SUBJECT, seen, fix);
    let address = host.order_address.ok_or_else(|| warn("no listener can use one".into()))?;
    let name = facts.card_with(address).map_err(|why| Finding::unknown(SUBJECT, why))?;
    let name = name.ok_or_else(|| warn(format!("none has {address}")))?;
    Ok(Card::read(facts, name))
}

fn interface(facts: &impl Facts, card: &Card, host: &HostSettings) -> Finding {
    const SUBJECT: &str = "xdp interface";
    let name = &card.name;
    let is_there = |address: &Ipv4Addr| facts.card_with(*address) == Ok(Some(name.clone()));
    if facts.file(&format!("/sys/class/net/{name}/carrier")).as_deref() == Some("0") {
        return Finding::warn(SUBJECT, format!("{name} has no carrier"), "check its link");
    }
    if host.cluster_addresses.iter().any(is_there) {
        let seen = format!("{name} also carries replication, and may be reset at each start");
        return Finding::warn(SUBJECT, seen, "give order entry an interface of its own");
    }
    Finding::pass(SUBJECT, name.clone())
}

fn queues(facts: &impl Facts, card: &Card, tune: &str) -> Finding {
    const SUBJECT: &str = "xdp queues";
    let Some(Queues { used, most }) = card.queues else {
        return Finding::unknown(SUBJECT, "ethtool reports no value");
    };
    let seen = format!("{} uses {used} of {most} queues", card.name);
    if 2 * used > most && needs_spare_queues(facts, card) {
        let seen = format!("{seen}, and this ENA driver rejects XDP with more than half");
        return Finding::warn(SUBJECT, seen, tune);
    }
    if receiving_queues(facts, card).unwrap_or(used as usize) > 1 {
        let seen = format!("{seen}, and orders have no time priority between them");
        return Finding::warn(SUBJECT, seen, tune);
    }
    Finding::pass(SUBJECT, seen)
}

/// ENA needs a second send queue for each queue. Source: Linux, `ena_xdp_legal_queue_count`.
fn needs_spare_queues(facts: &impl Facts, card: &Card) -> bool {
    let version = facts.file("/sys/module/ena/version").unwrap_or_default();
    let mut numbers = version.split('.').map_while(|part| part.parse::<u32>().ok());
    card.is_ena && numbers.next().zip(numbers.next()) < Some(ENA_WITHOUT_LIMIT)
}

/// The number of queues in the card's table for spreading connections, if it has one.
fn receiving_queues(facts: &impl Facts, card: &Card) -> Option<usize> {
    let text = facts.output_of("ethtool", &["-x", &card.name])?;
    let rows = text.lines().filter_map(|line| line.split_once(": "));
    let rows = rows.filter(|(first, _)| first.trim().parse::<u32>().is_ok());
    let queues = BTreeSet::from_iter(rows.flat_map(|(_, row)| row.split_whitespace()));
    (!queues.is_empty()).then_some(queues.len())
}

fn mtu(facts: &impl Facts, card: &Card, tune: &str) -> Finding {
    const SUBJECT: &str = "xdp mtu";
    let file = facts.file(&format!("/sys/class/net/{}/mtu", card.name));
    let most = if card.is_ena { ENA_MTU_MAX } else { MTU_MAX };
    match file.and_then(|text| text.parse::<u32>().ok()) {
        None => Finding::unknown(SUBJECT, "the kernel reports no value"),
        Some(mtu) if (MTU..=most).contains(&mtu) => Finding::pass(SUBJECT, mtu.to_string()),
        Some(mtu) => Finding::warn(SUBJECT, format!("{mtu}, not {MTU}"), tune),
    }
}

fn bond(facts: &impl Facts, address: Ipv4Addr) -> Finding {
    match facts.bond_problem(address) {
        Ok(Some(problem)) => Finding::warn("xdp bond", problem, bond::FIX),
        Ok(None) => Finding::pass("xdp bond", format!("no bond has {address}")),
        Err(why) => Finding::unknown("xdp bond", why),
    }
}

fn arp(facts: &impl Facts, tune: &str) -> Finding {
    let mut names = facts.names("/proc/sys/net/ipv4/conf");
    names.retain(|name| !["all", "default", "lo"].contains(&name.as_str()));
    match arp::problem(&names, |path| facts.file(path)).filter(|_| names.len() > 1) {
        Some(problem) => Finding::warn("xdp arp", problem, tune),
        None => Finding::pass("xdp arp", "no interface answers for another"),
    }
}

fn privileges(facts: &impl Facts, locked_bytes: u64) -> Vec<Finding> {
    let status = process_file(facts, "status");
    let mask = status.lines().find_map(|line| line.strip_prefix("CapEff:"));
    let Some(mask) = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()) else {
        return vec![Finding::unknown(SUBJECT, "the kernel reports no value")];
    };
    let has = |bit: u32| mask >> bit & 1 == 1;
    let missing: Vec<_> = NEEDED.iter().filter(|(_, bit)| !has(*bit)).map(|of| of.0).collect();
    let mut findings = vec![match missing.join(", ").as_str() {
        "" => Finding::pass(SUBJECT, "granted"),
        names => Finding::warn(SUBJECT, format!("lacks {names}"), "see Setup in docs/xdp.md"),
    }];
    if !has(CAP_IPC_LOCK) {
        let limits = process_file(facts, "limits");
        findings.push(limit(&limits, "xdp locked memory", "Max locked memory", locked_bytes));
    }
    findings
}
