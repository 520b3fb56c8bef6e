//! The privileges, ARP settings and interface of `host.transport = "xdp"`. A follower needs them
//! once it leads.

use crate::cli::doctor::Finding;
use crate::cli::doctor::cards::value;
use crate::cli::doctor::facts::Facts;
use crate::cli::doctor::system::{limit, process_file};
use net::stream::xdp::{arp, bond};
use std::net::Ipv4Addr;

const SUBJECT: &str = "xdp capabilities";
/// Names and bits. Source: capabilities(7), linux/capability.h.
const NEEDED: [(&str, u32); 4] =
    [("CAP_NET_ADMIN", 12), ("CAP_NET_RAW", 13), ("CAP_PERFMON", 38), ("CAP_BPF", 39)];
const CAP_IPC_LOCK: u32 = 14;
/// The frames of one queue.
const LOCKED_BYTES_MIN: u64 = 12 << 20;

pub(super) fn look(facts: &impl Facts, order_address: Option<Ipv4Addr>) -> Vec<Finding> {
    let mut findings = privileges(facts);
    findings.push(arp(facts));
    findings.extend(order_address.map(|address| bond(facts, address)));
    findings.extend(order_address.and_then(|address| ena_queues(facts, address)));
    findings
}

/// ENA needs a second send queue for each queue. Source: Linux, `ena_xdp_legal_queue_count`.
fn ena_queues(facts: &impl Facts, address: Ipv4Addr) -> Option<Finding> {
    const SUBJECT: &str = "xdp queues";
    let card = facts.card_with(address).ok()??;
    let device = facts.file(&format!("/sys/class/net/{card}/device/uevent"))?;
    device.lines().find(|line| *line == "DRIVER=ena")?;
    let text = facts.output_of("ethtool", &["-l", &card]).unwrap_or_default();
    let (limits, settings) = text.split_once("Current hardware settings").unwrap_or_default();
    let count = |text| value(text, "Combined")?.parse::<u32>().ok();
    let Some((most, used)) = count(limits).zip(count(settings)) else {
        return Some(Finding::unknown(SUBJECT, "ethtool reports no value"));
    };
    let seen = format!("{card} uses {used} of {most} queues");
    Some(if 2 * used <= most {
        Finding::pass(SUBJECT, seen)
    } else {
        let seen = format!("{seen}, and ENA rejects XDP with more than half");
        Finding::warn(SUBJECT, seen, format!("sudo ethtool -L {card} combined 1"))
    })
}

fn bond(facts: &impl Facts, address: Ipv4Addr) -> Finding {
    match facts.bond_problem(address) {
        Ok(Some(problem)) => Finding::warn("xdp bond", problem, bond::FIX),
        Ok(None) => Finding::pass("xdp bond", format!("no bond has {address}")),
        Err(why) => Finding::unknown("xdp bond", why),
    }
}

fn arp(facts: &impl Facts) -> Finding {
    let mut names = facts.names("/proc/sys/net/ipv4/conf");
    names.retain(|name| !["all", "default", "lo"].contains(&name.as_str()));
    match arp::problem(&names, |path| facts.file(path)).filter(|_| names.len() > 1) {
        Some(problem) => Finding::warn("xdp arp", problem, arp::FIX),
        None => Finding::pass("xdp arp", "no interface answers for another"),
    }
}

fn privileges(facts: &impl Facts) -> Vec<Finding> {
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
        findings.push(limit(&limits, "xdp locked memory", "Max locked memory", LOCKED_BYTES_MIN));
    }
    findings
}
