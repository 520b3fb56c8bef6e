//! The cores that a plan has not yet given away, and which of them suit a partition best.
//!
//! `plan.rs` decides which threads get one.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use sys::threads::topology::Cpu;

/// CPUs that share a NUMA node and a last-level cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Domain {
    pub(super) node: usize,
    cache: Option<usize>,
}

impl Domain {
    fn of(cpu: &Cpu) -> Self {
        Self { node: cpu.node, cache: cpu.cache }
    }
}

/// The cores that a partition wants.
#[derive(Clone, Copy)]
pub(super) struct Need {
    pub(super) hot: usize,
    pub(super) helpers: usize,
}

/// The partitions that have chosen one node.
#[derive(Clone, Copy, Default)]
struct Tenants {
    partitions: usize,
    /// Cores that they will take once all hot threads are placed.
    helpers: usize,
}

#[derive(Clone, Copy)]
struct CoreCount {
    isolated: usize,
    all: usize,
}

/// How well a domain suits a partition. Earlier fields weigh more, and counts end at the need.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Fit {
    node_isolates_hot_threads: bool,
    cores_on_node: usize,
    isolated_in_domain: usize,
    cores_in_domain: usize,
    node_holds_helpers: bool,
    neighbours: Reverse<usize>,
}

pub(super) struct FreeCores {
    /// One CPU of each core without a pinned thread, except the core of `kept`.
    cores: Vec<Cpu>,
    /// All CPUs without a pinned thread.
    idle: Vec<Cpu>,
    /// The CPU that always stays with the unpinned threads.
    kept: Cpu,
    /// Its siblings, until a partition has needed one of them.
    beside_kept: Vec<Cpu>,
    tenants_by_node: BTreeMap<usize, Tenants>,
}

impl FreeCores {
    /// `None`: all are isolated.
    pub(super) fn new(usable: &[Cpu]) -> Option<Self> {
        // CPU 0 is kept if possible: the kernel does the most housekeeping there.
        let has_isolated = |core| usable.iter().any(|cpu| cpu.core == core && cpu.is_isolated);
        let ordinary = usable.iter().filter(|cpu| !cpu.is_isolated);
        let kept = *ordinary.min_by_key(|cpu| has_isolated(cpu.core))?;
        let others = usable.iter().filter(|cpu| **cpu != kept);
        let (beside_kept, mut cores): (Vec<Cpu>, _) = others.partition(|cpu| cpu.core == kept.core);
        cores.sort_by_key(|cpu| (cpu.core, !cpu.is_isolated));
        cores.dedup_by_key(|cpu| cpu.core);
        let idle = usable.to_vec();
        Some(Self { cores, idle, kept, beside_kept, tenants_by_node: BTreeMap::new() })
    }

    /// Hot threads that each of so many partitions can have in one domain, and on isolated cores if
    /// there are any.
    pub(super) fn room_for_each(&self, partitions: usize) -> usize {
        let isolates = self.count(|_| true).isolated > 0;
        let size = |domain| {
            let count = self.count(|cpu| Domain::of(cpu) == domain);
            if isolates { count.isolated } else { count.all }
        };
        let sizes = Vec::from_iter(self.domains().into_iter().map(size));
        let places = |threads: &usize| sizes.iter().map(|size| size / threads).sum::<usize>();
        (1..).take_while(|threads| places(threads) >= partitions).count()
    }

    /// Settles a partition in the first of the domains that suit it best.
    pub(super) fn choose_home(&mut self, need: Need) -> Domain {
        let best = self.domains().into_iter().min_by_key(|it| Reverse(self.fit(*it, need)));
        let home = best.unwrap_or(Domain::of(&self.kept));
        let tenants = self.tenants_by_node.entry(home.node).or_default();
        tenants.partitions += 1;
        tenants.helpers += need.helpers;
        home
    }

    fn fit(&self, domain: Domain, need: Need) -> Fit {
        let on_node = self.count(|cpu| cpu.node == domain.node);
        let in_domain = self.count(|cpu| Domain::of(cpu) == domain);
        let tenants = self.tenants_by_node.get(&domain.node).copied().unwrap_or_default();
        Fit {
            node_isolates_hot_threads: on_node.isolated >= need.hot,
            cores_on_node: on_node.all.min(need.hot),
            isolated_in_domain: in_domain.isolated.min(need.hot),
            cores_in_domain: in_domain.all.min(need.hot),
            node_holds_helpers: on_node.all >= need.hot + need.helpers + tenants.helpers,
            neighbours: Reverse(tenants.partitions),
        }
    }

    /// CPUs for so many hot threads, the best first. `later` has the fewest hot threads of each
    /// partition that follows. `None`: too few are left.
    pub(super) fn take_hot(
        &mut self,
        home: Domain,
        threads: usize,
        later: impl Iterator<Item = usize>,
    ) -> Option<Vec<Cpu>> {
        let widths = self.cores.iter().map(|cpu| self.idle_on(cpu.core).count());
        let cpus_per_core = widths.min().unwrap_or(1);
        let cores_for_later: usize = later.map(|threads| threads.div_ceil(cpus_per_core)).sum();
        // An isolated core on another node is better than a core that the scheduler uses.
        let takes_only_isolated = self.count(|_| true).isolated >= threads;
        let is_suitable = |cpu: &Cpu| cpu.core != 0 && (cpu.is_isolated || !takes_only_isolated);

        let mut taken = Vec::new();
        let mut siblings = Vec::new();
        while taken.len() < threads {
            if self.cores.len() <= cores_for_later && taken.len() + siblings.len() >= threads {
                break;
            }
            let best = self.take_best(home, is_suitable);
            let Some(cpu) = best.or_else(|| self.take_best(home, |_| true)) else { break };
            taken.push(cpu);
            siblings.extend(self.idle_on(cpu.core));
        }

        // Siblings come into use only when there are more hot threads than cores.
        siblings.sort_by_key(|cpu| cpu.id);
        let missing = threads - taken.len();
        if siblings.len() < missing {
            siblings.append(&mut self.beside_kept);
        }
        taken.extend(siblings.get(..missing)?);
        self.idle.retain(|cpu| !taken.contains(cpu));
        Some(taken)
    }

    /// Takes the best of the suitable cores.
    pub(super) fn take_best(
        &mut self,
        home: Domain,
        is_suitable: impl Fn(&Cpu) -> bool,
    ) -> Option<Cpu> {
        let drawbacks = |cpu: &Cpu| {
            let is_remote = cpu.node != home.node;
            [is_remote, cpu.core == 0, !cpu.is_isolated, cpu.is_slow, cpu.cache != home.cache]
        };
        let best = self.cores.iter().copied().filter(is_suitable).min_by_key(drawbacks)?;
        self.cores.retain(|cpu| *cpu != best);
        self.idle.retain(|cpu| *cpu != best);
        Some(best)
    }

    /// The CPUs that are left for the unpinned threads of all partitions.
    pub(super) fn unpinned(&self) -> Vec<Cpu> {
        let cores = self.cores.iter().chain([&self.kept]);
        cores.flat_map(|cpu| self.idle_on(cpu.core)).filter(|cpu| !cpu.is_isolated).collect()
    }

    /// The CPUs of a core that have no pinned thread.
    pub(super) fn idle_on(&self, core: usize) -> impl Iterator<Item = Cpu> {
        self.idle.iter().copied().filter(move |cpu| cpu.core == core)
    }

    fn domains(&self) -> Vec<Domain> {
        let mut domains = Vec::from_iter(self.cores.iter().map(Domain::of));
        domains.sort();
        domains.dedup();
        domains
    }

    /// Core 0 does not count, because hot threads avoid it.
    fn count(&self, is_counted: impl Fn(&Cpu) -> bool) -> CoreCount {
        let cores = || self.cores.iter().filter(|cpu| cpu.core != 0 && is_counted(cpu));
        CoreCount { isolated: cores().filter(|cpu| cpu.is_isolated).count(), all: cores().count() }
    }
}
