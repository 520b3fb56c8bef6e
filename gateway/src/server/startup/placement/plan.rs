//! Chooses the threads of all partitions of a dedicated host, and a CPU for each.
//!
//! [`plan`] is a pure function, so each partition's process gets the same result, and takes its own
//! row. `host.rs` supplies its arguments, and `free_cores.rs` ranks the cores. `hosts.txt` has examples.

use super::free_cores::{Domain, FreeCores, Need};
use super::machine::{Machine, physical_cores};
use config::Placement;
use std::cmp::Reverse;
use std::fmt;
use sys::threads::cpu::format_core_list;
use sys::threads::topology::Cpu;

/// Cores from which the shadow engine gets one of its own.
const SHADOW_CORES_MIN: usize = 4;
/// For the publisher's thread, the shadow engine and the rest.
pub(super) const CORES_BESIDE_HOT: usize = 3;
/// Unpinned threads stay on the NUMA node of the hot ones if it has so many cores left for them.
const NODE_CORES_MIN: usize = 2;

/// What the configuration has already decided.
#[derive(Clone, Copy, Debug)]
pub(super) struct Constraints {
    pub(super) placement: Placement,
    pub(super) gateways: Option<u16>,
    /// The publisher may have a thread of its own.
    pub(super) has_publisher: bool,
}

impl Constraints {
    /// The fewest hot threads that satisfy them.
    pub(super) fn threads_min(&self) -> usize {
        hot_threads(0, 0, *self).len()
    }
}

/// A thread with a CPU of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Thread {
    /// Gateway and engine in one.
    Fused,
    Engine,
    Gateway,
    Shadow,
    Publisher,
}

/// Where each thread of one partition runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Plan {
    /// The hot threads first.
    pub(super) pinned: Vec<(Thread, usize)>,
    /// The CPUs of all other threads, ascending; never empty.
    pub(super) shared: Vec<usize>,
    /// The partition's share of the physical cores.
    pub(super) cores: usize,
    /// The quota lets the hot threads spin, and leaves a CPU for the others.
    pub(super) may_spin: bool,
}

/// Why there is no plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PlanError {
    /// Each hot thread needs a CPU, and the other threads need one more.
    TooFewCpus { needed: usize, usable: usize },
    /// The CPUs suffice only if two partitions have hot threads on siblings.
    TooFewCores { needed: usize, usable: usize },
    /// Unpinned threads would pile up on one isolated CPU.
    OnlyIsolated,
}

impl Plan {
    /// The CPUs of the threads of one kind.
    pub(super) fn cpus_of(&self, kind: Thread) -> impl Iterator<Item = usize> {
        self.pinned.iter().filter(move |(thread, _)| *thread == kind).map(|(_, cpu)| *cpu)
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for group in self.pinned.chunk_by(|a, b| a.0 == b.0) {
            let name = match group[0].0 {
                Thread::Fused => "gateway and engine",
                Thread::Engine => "engine",
                Thread::Gateway if group.len() == 1 => "gateway",
                Thread::Gateway => "gateways",
                Thread::Shadow => "shadow engine",
                Thread::Publisher => "publisher",
            };
            write!(f, "{name} {} · ", format_core_list(&Vec::from_iter(self.cpus_of(group[0].0))))?;
        }
        write!(f, "others {}", format_core_list(&self.shared))
    }
}

/// A partition whose hot threads have their CPUs.
struct Row {
    /// Its position among the arguments of [`plan`].
    position: usize,
    home: Domain,
    /// The hot threads first.
    pinned: Vec<(Thread, Cpu)>,
    hot_threads: usize,
    /// Further threads for which its share of the host has a core.
    helpers: Vec<Thread>,
}

/// A fused partition on each core of a host that has none to spare. `None`: they do not fit.
pub(super) fn plan_without_spare_core(
    machine: &Machine,
    partitions: &[Constraints],
) -> Option<Vec<Plan>> {
    let mut cpus = machine.usable();
    cpus.retain(|cpu| !cpu.is_isolated);
    cpus.sort_by_key(|cpu| cpu.core);
    let mut cores = cpus.chunk_by(|a, b| a.core == b.core);
    let plan_of = |constraints: &Constraints| {
        if constraints.threads_min() > 1 {
            return None;
        }
        let shared = Vec::from_iter(cores.next()?.iter().map(|cpu| cpu.id));
        Some(Plan { pinned: vec![(Thread::Fused, shared[0])], shared, cores: 1, may_spin: false })
    };
    partitions.iter().map(plan_of).collect()
}

/// Plans all threads of `partitions`, and returns a plan for each. `named` are the CPUs of other
/// partitions, which are pinned by hand.
///
/// # Errors
/// See [`PlanError`].
pub(super) fn plan(
    machine: &Machine,
    partitions: &[Constraints],
    named: &[usize],
) -> Result<Vec<Plan>, PlanError> {
    let is_named = |core| machine.cpus.iter().any(|it| it.core == core && named.contains(&it.id));
    let mut usable = machine.usable();
    usable.retain(|cpu| !is_named(cpu.core));
    let host_cores = machine.count_cores(&usable);
    let cores = (host_cores / partitions.len()).max(1);

    let needed = partitions.iter().map(Constraints::threads_min).sum::<usize>() + 1;
    if needed > usable.len() {
        return Err(PlanError::TooFewCpus { needed, usable: usable.len() });
    }
    let mut free = FreeCores::new(&usable).ok_or(PlanError::OnlyIsolated)?;
    let mut rows = place_hot_threads(&mut free, partitions, cores)
        .ok_or(PlanError::TooFewCores { needed, usable: physical_cores(&usable) })?;
    place_helpers(&mut free, &mut rows, host_cores);

    let spinning = rows.iter().map(|row| row.hot_threads).sum::<usize>() + named.len();
    let plan_of = |row: &Row| Plan {
        pinned: row.pinned.iter().map(|(thread, cpu)| (*thread, cpu.id)).collect(),
        shared: shared_cpus(&free, &rows, row),
        cores,
        may_spin: machine.quota.is_none_or(|cpus| cpus > spinning),
    };
    Ok(rows.iter().map(plan_of).collect())
}

/// Each partition's share of the host has `cores`. `None`: two partitions would share a core.
fn place_hot_threads(
    free: &mut FreeCores,
    partitions: &[Constraints],
    cores: usize,
) -> Option<Vec<Row>> {
    // The largest partition is the hardest to keep on one node, so it chooses first.
    let mut order = Vec::from_iter(0..partitions.len());
    order.sort_by_key(|position| Reverse(partitions[*position].threads_min()));
    let mut rows = Vec::new();
    let mut room = usize::MAX;
    for (placed, &position) in order.iter().enumerate() {
        let constraints = partitions[position];
        let later = order[placed + 1..].iter().map(|later| partitions[*later].threads_min());
        room = room.min(free.room_for_each(later.len() + 1));
        let threads = hot_threads(cores, room, constraints);
        let helpers = helper_threads(cores, threads.len(), constraints);
        let home = free.choose_home(Need { hot: threads.len(), helpers: helpers.len() });
        let cpus = free.take_hot(home, threads.len(), later)?;
        let pinned = Vec::from_iter(threads.into_iter().zip(cpus));
        rows.push(Row { position, home, hot_threads: pinned.len(), pinned, helpers });
    }
    rows.sort_by_key(|row| row.position);
    Some(rows)
}

/// Gives the remaining cores to shadow engines and publishers, on their own node first.
fn place_helpers(free: &mut FreeCores, rows: &mut [Row], host_cores: usize) {
    for may_leave_node in [false, true] {
        for thread in [Thread::Shadow, Thread::Publisher] {
            // No unpinned thread could use an isolated core that is left.
            let takes_isolated = thread == Thread::Shadow && host_cores >= SHADOW_CORES_MIN;
            for row in rows.iter_mut() {
                if row.pinned.iter().any(|(pinned, _)| *pinned == thread) {
                    continue;
                }
                let is_suitable = |cpu: &Cpu| {
                    let is_local = cpu.node == row.home.node;
                    if row.helpers.contains(&thread) {
                        is_local || may_leave_node
                    } else {
                        is_local && takes_isolated && cpu.is_isolated
                    }
                };
                let cpu = free.take_best(row.home, is_suitable);
                row.pinned.extend(cpu.map(|cpu| (thread, cpu)));
            }
        }
    }
}

/// The CPUs for the unpinned threads of the partition `own`.
fn shared_cpus(free: &FreeCores, rows: &[Row], own: &Row) -> Vec<usize> {
    let mut shared = free.unpinned();
    let cores = physical_cores(&shared);
    // A pinned thread's siblings stay idle, unless the partitions lack a core each for the rest.
    if cores < rows.len() {
        let siblings = own.pinned.iter().flat_map(|(_, cpu)| free.idle_on(cpu.core));
        shared.extend(siblings.filter(|cpu| !cpu.is_isolated));
    }
    // Memory comes from the node of the thread that first touches it, and startup is unpinned.
    let is_local = |cpu: &Cpu| cpu.node == own.home.node;
    let neighbours = rows.iter().filter(|row| row.home.node == own.home.node).count();
    let enough = (NODE_CORES_MIN * neighbours).min(cores * neighbours / rows.len());
    if physical_cores(shared.iter().filter(|cpu| is_local(cpu))) >= enough.max(1) {
        shared.retain(is_local);
    }
    let mut ids = Vec::from_iter(shared.iter().map(|cpu| cpu.id));
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// The threads beside the hot ones that get one of so many cores.
fn helper_threads(cores: usize, hot_threads: usize, constraints: Constraints) -> Vec<Thread> {
    let mut helpers = Vec::new();
    if cores >= SHADOW_CORES_MIN {
        helpers.push(Thread::Shadow);
    }
    // The quota must also cover the shadow engine and the unpinned threads.
    if constraints.has_publisher && cores >= hot_threads + CORES_BESIDE_HOT {
        helpers.push(Thread::Publisher);
    }
    helpers
}

/// The hot threads for so many cores, in the order in which they get the best ones. Unless the
/// configuration requests more, there are at most `room`.
fn hot_threads(cores: usize, room: usize, constraints: Constraints) -> Vec<Thread> {
    // One thread has the lowest latency. One engine can serve three gateways.
    let by_size = match cores {
        0..8 => 0,
        8..16 => 2,
        _ => 3,
    };
    let affordable = room.saturating_sub(1).min(by_size);
    let gateways = constraints.gateways.map_or(affordable.max(1), usize::from);
    let is_split = match constraints.placement {
        Placement::Auto => affordable > 0 || gateways > 1,
        Placement::Fused => false,
        Placement::Split => true,
    };
    if !is_split {
        return vec![Thread::Fused];
    }
    [vec![Thread::Engine], vec![Thread::Gateway; gateways]].concat()
}
