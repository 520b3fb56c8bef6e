//! The CPUs of a host as one process sees them: the input of `plan.rs`.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use sys::threads::cpu::allowed_cores;
use sys::threads::quota::read_quota;
use sys::threads::topology::{Cpu, read_topology};

/// The CPUs that this process can use.
#[derive(Clone, Debug)]
pub(super) struct Machine {
    /// The online CPUs of its cpuset, ascending.
    pub(super) cpus: Vec<Cpu>,
    /// Its affinity mask.
    pub(super) mask: Vec<usize>,
    /// Whole CPUs that its quota allows.
    pub(super) quota: Option<usize>,
}

impl Machine {
    /// Those of `cpus` that are online, with the limits of this process.
    pub(super) fn read(cpus: &[usize]) -> io::Result<Self> {
        let root = Path::new("/");
        let mask = allowed_cores()?;
        let quota = read_quota(root)?;
        Ok(Self { cpus: read_topology(root, cpus)?, mask, quota })
    }

    /// Physical cores among `cpus` that the quota can keep busy.
    pub(super) fn count_cores(&self, cpus: &[Cpu]) -> usize {
        physical_cores(cpus).min(self.quota.unwrap_or(usize::MAX))
    }

    /// The kernel or systemd leaves isolated CPUs out of the default mask. A mask that has some
    /// selects them. Tickless ones count as isolated if the mask has an ordinary CPU for the rest.
    pub(super) fn usable(&self) -> Vec<Cpu> {
        let in_mask = |cpu: &Cpu| self.mask.contains(&cpu.id);
        let has_ordinary =
            self.cpus.iter().any(|cpu| in_mask(cpu) && !cpu.is_isolated && !cpu.is_tickless);
        let mut cpus = self.cpus.clone();
        cpus.iter_mut().for_each(|cpu| cpu.is_isolated |= cpu.is_tickless && has_ordinary);
        let selects = cpus.iter().any(|cpu| cpu.is_isolated && in_mask(cpu));
        cpus.retain(|cpu| in_mask(cpu) || (cpu.is_isolated && !selects));
        cpus
    }

    /// Whether the operator has divided the host already: this process may use no more than one
    /// partition's share of its cores, or of its isolated cores.
    pub(super) fn is_share_of(&self, host: &[Cpu], partitions: usize) -> bool {
        let is_share = |own: usize, all: usize| own > 0 && own * partitions <= all;
        let isolated = |cpus: &[Cpu]| {
            physical_cores(cpus.iter().filter(|cpu| cpu.is_isolated || cpu.is_tickless))
        };
        let usable = self.usable();
        is_share(physical_cores(&usable), physical_cores(host))
            || is_share(isolated(&usable), isolated(host))
    }
}

pub(super) fn physical_cores<'a>(cpus: impl IntoIterator<Item = &'a Cpu>) -> usize {
    BTreeSet::from_iter(cpus.into_iter().map(|cpu| cpu.core)).len()
}
