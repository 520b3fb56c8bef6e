//! Interrupts on isolated cores. Only those that can be moved away get a warning.

use crate::cli::doctor::Finding;
use crate::cli::doctor::facts::Facts;
use crate::cli::doctor::system::{TUNE, isolated};
use serde::Deserialize;
use sys::threads::cpu::{format_core_list, parse_core_list};

const SUBJECT: &str = "interrupts";
/// What `scripts/tune-host` has done since the host booted.
const TUNING_RECORD: &str = "/run/portcullis-tune-host.json";

#[derive(Default, Deserialize)]
struct TuningRecord {
    /// The interrupts that the kernel has refused to move.
    immovable: Vec<String>,
}

pub(super) fn look(facts: &impl Facts) -> Finding {
    let (cores, _) = isolated(facts);
    if cores.is_empty() {
        return Finding::unknown(
            SUBJECT,
            "no core is isolated, so none can be kept free of interrupts",
        );
    }
    let mut present = facts.names("/proc/irq");
    present.retain(|irq| reaches(facts, irq, &cores));
    // Without a usable record, the advice is to run the script, which writes one.
    let record = facts.file(TUNING_RECORD).and_then(|text| serde_json::from_str(&text).ok());
    let TuningRecord { immovable } = record.unwrap_or_default();
    let is_fixed = |irq: &String| immovable.contains(irq) || is_disk_queue(facts, irq);
    let (fixed, movable): (Vec<_>, Vec<_>) = present.into_iter().partition(is_fixed);
    if !movable.is_empty() {
        let seen = format!("{} on {cores:?}", movable.join(", "));
        return Finding::warn(
            SUBJECT,
            seen,
            format!("{TUNE} --cores {}", format_core_list(&cores)),
        );
    }
    if fixed.is_empty() {
        return Finding::pass(SUBJECT, format!("none on {cores:?}"));
    }
    let count: u64 = fixed.iter().map(|irq| times_fired(facts, irq, &cores)).sum();
    let fixed = fixed.join(", ");
    Finding::pass(
        SUBJECT,
        format!("the kernel keeps {fixed} on {cores:?}, where they have fired {count} times"),
    )
}

/// A new affinity may take effect only when the interrupt next fires, so both lists must agree.
fn reaches(facts: &impl Facts, irq: &str, cores: &[usize]) -> bool {
    let overlaps = |file: &str| {
        let list = parse_core_list(&facts.file(&format!("/proc/irq/{irq}/{file}"))?)?;
        Some(list.iter().any(|core| cores.contains(core)))
    };
    overlaps("effective_affinity_list") == Some(true)
        && overlaps("smp_affinity_list") != Some(false)
}

/// The kernel binds an NVMe queue to the cores that submit to it. Queue 0 is for administration.
fn is_disk_queue(facts: &impl Facts, irq: &str) -> bool {
    let handlers = facts.names(&format!("/proc/irq/{irq}"));
    handlers.iter().any(|name| name.starts_with("nvme") && !name.ends_with("q0"))
}

fn times_fired(facts: &impl Facts, irq: &str, cores: &[usize]) -> u64 {
    let counts = facts.file(&format!("/sys/kernel/irq/{irq}/per_cpu_count")).unwrap_or_default();
    cores.iter().filter_map(|core| counts.split(',').nth(*core)?.parse::<u64>().ok()).sum()
}
