//! Applies the planner to this host and a whole file. `serve`, its supervisor, `check` and `doctor`
//! all come here.

use super::location::{Location, locate};
use super::machine::Machine;
use super::plan::{Constraints, Plan, PlanError, plan, plan_without_spare_core};
use config::{Config, ConfigError, Cores, Host, Placement, Transport};
use problems::ProblemKind;
use std::io;
use std::path::Path;
use sys::threads::cpu::{allowed_cores, cpuset};
use sys::threads::topology::read_online_topology;

/// How the partitions of a file are started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Launch {
    /// By one supervisor, and so on one host.
    Supervised,
    /// The same for the demo, which is pinned if the cores suffice.
    Demo,
    /// Each by itself, perhaps on other hosts.
    Separate,
}

/// One partition's part of the plan for its host. The default leaves everything to its keys.
#[derive(Clone, Debug, Default)]
pub struct Assignment {
    /// `None`: the configuration names its cores, or none.
    pub(super) plan: Option<Plan>,
    /// The CPUs to which any partition pins a thread.
    pub(crate) pinned_on_host: Vec<usize>,
}

impl Assignment {
    /// That of the partition at `position`.
    ///
    /// # Errors
    /// Why it cannot start here.
    pub fn of(configs: &[Config], position: usize, launch: Launch) -> Result<Self, ConfigError> {
        let mut here = Vec::from_iter(0..configs.len());
        if launch == Launch::Separate {
            // A lookup may be slow, and only a partition that pins threads matters to the others.
            let pins_here = |at: usize| pins(&configs[at]) && locate(configs, at) == Location::Here;
            here.retain(|at| *at == position || pins_here(*at));
            if here.len() > 1 && plans_alone(configs, &here, &configs[position])? {
                here = vec![position];
            }
        }
        match Self::among(configs, &here, position, launch) {
            Err(error) if launch == Launch::Separate && here.len() > 1 => {
                let alone = Self::among(configs, &[position], position, launch)?;
                let effect = "this partition plans for itself alone, and may share cores";
                ProblemKind::SetupIsLimited.raise("common plan", format!("{effect}: {error}"));
                Ok(alone)
            }
            shared => shared,
        }
    }

    /// That of each partition that may run here, or why it would not start. If none does, the file
    /// is meant for another host, and all are tried.
    pub(crate) fn preview(configs: &[Config]) -> Vec<Result<Self, ConfigError>> {
        let mut here = Vec::from_iter(0..configs.len());
        here.retain(|at| pins(&configs[*at]) && locate(configs, *at) != Location::Elsewhere);
        if here.is_empty() {
            here.extend(0..configs.len());
        }
        let preview = |position: usize| {
            if !here.contains(&position) {
                return Ok(Self::default());
            }
            let config = &configs[position];
            check_named_cores(config, config.host.placement)?;
            Self::among(configs, &here, position, Launch::Supervised)
        };
        (0..configs.len()).map(preview).collect()
    }

    /// The plan as text, if there is one.
    pub(crate) fn describe(&self) -> Option<String> {
        self.plan.as_ref().map(Plan::to_string)
    }

    /// `here` has the positions of the partitions on this host.
    fn among(
        configs: &[Config],
        here: &[usize],
        position: usize,
        launch: Launch,
    ) -> Result<Self, ConfigError> {
        let mut pinned_on_host = named_by(configs, here);
        let mut planned = here.to_vec();
        planned.retain(|at| launch == Launch::Demo || configs[*at].host.dedicated);
        let partitions = Vec::from_iter(planned.iter().map(|at| &configs[*at]));
        let plans = plan_this_host(&partitions, &pinned_on_host, launch)?;
        pinned_on_host.extend(plans.iter().flat_map(|plan| &plan.pinned).map(|(_, cpu)| cpu));
        let row = planned.iter().position(|at| *at == position);
        Ok(Self { plan: row.and_then(|row| plans.get(row).cloned()), pinned_on_host })
    }
}

fn pins(config: &Config) -> bool {
    let host = &config.host;
    host.dedicated || named_cores(host, host.placement).next().is_some()
}

fn named_by(configs: &[Config], positions: &[usize]) -> Vec<usize> {
    let hosts = positions.iter().map(|at| &configs[*at].host);
    hosts.flat_map(|host| named_cores(host, host.placement)).collect()
}

/// Whether a partition that is started by itself leaves the others of its host out of its plan.
fn plans_alone(configs: &[Config], here: &[usize], own: &Config) -> Result<bool, ConfigError> {
    let unreadable = |cause| unreadable_topology(own, &cause);
    if !here.iter().any(|at| configs[*at].host.dedicated) {
        // Its unpinned threads would otherwise have only the cores of its own hot threads.
        let named = named_by(configs, here);
        return Ok(allowed_cores().map_err(unreadable)?.iter().all(|cpu| named.contains(cpu)));
    }
    let machine = this_machine().map_err(unreadable)?;
    let host = read_online_topology(Path::new("/")).map_err(unreadable)?;
    Ok(machine.is_share_of(&host, here.len()))
}

/// A plan for each partition. A demo that does not fit gets none.
fn plan_this_host(
    partitions: &[&Config],
    named: &[usize],
    launch: Launch,
) -> Result<Vec<Plan>, ConfigError> {
    let Some(first) = partitions.first() else { return Ok(Vec::new()) };
    let is_preloaded = sys::preload::network_stack().is_some();
    let mut wanted = Vec::new();
    for config in partitions {
        // Options may have overridden the file.
        config.check_dedicated()?;
        config.check_placement(config.host.placement)?;
        wanted.push(constraints(config, is_preloaded));
    }
    let machine = this_machine().map_err(|cause| unreadable_topology(first, &cause))?;
    match plan(&machine, &wanted, named) {
        Ok(plans) => Ok(plans),
        Err(_) if launch == Launch::Demo => {
            Ok(plan_without_spare_core(&machine, &wanted).unwrap_or_default())
        }
        Err(cause) => {
            let mut error = explain(cause, first, partitions.len());
            if !named.is_empty() {
                error.problem += " beside those of other partitions' gateway_core and engine_core";
            }
            if launch == Launch::Supervised && partitions.len() > 1 {
                error.problem += " (started separately with --only, they would share cores)";
            }
            if launch == Launch::Separate && partitions.len() > 1 {
                error.problem +=
                    "; partitions whose links have addresses of this host share a plan";
            }
            Err(error)
        }
    }
}

fn this_machine() -> io::Result<Machine> {
    Machine::read(&cpuset()?)
}

fn unreadable_topology(config: &Config, cause: &io::Error) -> ConfigError {
    let fix = "let the process read /sys and /proc, or use gateway_core and engine_core";
    config.error("host.dedicated", format!("cannot read the topology: {cause}"), fix)
}

fn explain(cause: PlanError, config: &Config, partitions: usize) -> ConfigError {
    let shortage = match cause {
        PlanError::TooFewCpus { needed, usable } => {
            format!("need {needed} CPUs, and this process has {usable}")
        }
        PlanError::TooFewCores { needed, usable } => {
            format!("need {needed} physical cores, and this process has {usable}")
        }
        PlanError::OnlyIsolated => {
            return config.error(
                "host.dedicated",
                "the affinity mask has only isolated CPUs, and unpinned threads need another",
                "add a CPU that is not isolated (taskset, CPUAffinity=), or remove the mask",
            );
        }
    };
    let fix = "give it more CPUs, remove placement and gateways if they are set, or remove the key";
    if partitions == 1 {
        return config.error("host.dedicated", format!("the threads {shortage}"), fix);
    }
    let problem = format!("the threads of {partitions} partitions {shortage}");
    config.error("host.dedicated", problem, &format!("run fewer partitions on this host, {fix}"))
}

pub(super) fn check_named_cores(config: &Config, placement: Placement) -> Result<(), ConfigError> {
    config.check_placement(placement)?;
    let mut named = named_cores(&config.host, placement).peekable();
    // Without a cpuset, pinning reports the kernel's error.
    let Some(Ok(usable)) = named.peek().map(|_| cpuset()) else { return Ok(()) };
    let Some(core) = named.find(|core| !usable.contains(core)) else { return Ok(()) };
    let is_engine = config.host.engine_core == Some(core);
    let key = if is_engine { "host.engine_core" } else { "host.gateway_core" };
    let problem = format!("cannot pin a thread to core {core}: this process may use {usable:?}");
    Err(config.error(key, problem, "choose one of these, or use dedicated = true instead"))
}

pub(super) fn constraints(config: &Config, is_preloaded: bool) -> Constraints {
    let host = &config.host;
    // Gateways share their ports. AF_XDP cannot, and a preloaded stack needs its own setup for it.
    let can_share = host.transport != Transport::Xdp && !is_preloaded;
    let is_open = host.dedicated && host.gateways.is_none() && can_share;
    Constraints {
        placement: host.placement,
        gateways: (!is_open).then_some(host.gateway_count()),
        has_publisher: config.feed.own_thread != Some(false),
    }
}

pub(super) fn named_cores(host: &Host, placement: Placement) -> impl Iterator<Item = usize> {
    let engine = host.engine_core.filter(|_| placement != Placement::Fused);
    host.gateway_core.iter().flat_map(Cores::all).copied().chain(engine)
}
