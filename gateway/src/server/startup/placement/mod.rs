//! Decides which hot threads there are, on which cores they run, and how they wait.
//!
//! The cores are those that the configuration names, or with `host.dedicated` those that `plan.rs`
//! chooses. [`Layout::apply`] writes a plan into the same keys, so startup knows only those.

mod plan;

use crate::server::config::{Config, ConfigError, Cores, Host, Placement, Transport, WaitingMode};
use anyhow::Context;
use config::GatewayCount;
use engine::partition::pacing::PacketRule;
use plan::{CORES_BESIDE_HOT, Constraints, Machine, Plan, PlanError, Thread};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use storage::journal::Durability;
use sys::threads::cpu::{cpuset, reserve};
use sys::threads::idle::Waiting;
use sys::threads::quota::read_quota;
use sys::threads::topology::read_topology;
use sys::threads::{cpu, stopwatch, thread};

/// Some tens of milliseconds. No other thread needs the core, and a sleep in a short pause of the
/// traffic can take milliseconds to end, since a hypervisor gives a halted CPU to others.
const ON_RESERVED_CORE: Waiting = Waiting { spins: 50_000, yields: 0 };

/// Longest time for which a busy venue holds a packet of the feed.
const HELD_NS_MAX: u64 = 100_000;

/// The threads of this process and their cores.
pub(super) struct Layout {
    /// Physical cores that the process can keep busy.
    pub(super) cores: usize,
    /// Never `Auto`.
    pub(super) placement: Placement,
    /// Each hot thread has a reserved core.
    is_exclusive: bool,
    plan: Option<Plan>,
}

impl Layout {
    /// Decides, and keeps all other threads off the cores of the pinned ones. Called before any
    /// thread starts.
    pub(super) fn reserve(config: &Config, gateways: GatewayCount) -> anyhow::Result<Self> {
        let host = &config.host;
        let mut reserved = cpu::allowed_cores().context("cannot read the cores of this process")?;
        let mut layout = if host.dedicated {
            let plan = plan_this_host(config, gateways)?;
            tracing::info!("host.dedicated: {plan}");
            if !plan.may_spin {
                tracing::warn!(
                    "host.dedicated: the CPU quota is too small for hot threads that spin"
                );
            }
            reserved.retain(|cpu| !plan.shared.contains(cpu));
            let is_fused = plan.cpus_of(Thread::Fused).next().is_some();
            let placement = if is_fused { Placement::Fused } else { Placement::Split };
            Self { cores: plan.cores, placement, is_exclusive: plan.may_spin, plan: Some(plan) }
        } else {
            let layout = Self::as_configured(config, &reserved)?;
            reserved = named_cores(host, layout.placement).collect();
            layout
        };
        if !reserve(&reserved).context("cannot reserve the cores of the hot threads")? {
            layout.is_exclusive = false;
            tracing::warn!(
                "hot threads are pinned to every core, so other threads will delay them"
            );
        }
        Ok(layout)
    }

    fn as_configured(config: &Config, mask: &[usize]) -> Result<Self, ConfigError> {
        let host = &config.host;
        // Isolated cores are not in the mask, but the process can pin to them.
        let cpus = mask.iter().copied().chain(named_cores(host, host.placement));
        let cpus = Vec::from_iter(BTreeSet::from_iter(cpus));
        let cores = match read_machine(&cpus) {
            Ok(machine) => machine.count_cores(&machine.cpus),
            Err(error) => {
                tracing::warn!("each CPU counts as a core without a quota: {error}");
                cpus.len()
            }
        };
        let placement = choose(host, cores, cpus.len());
        check_named_cores(config, placement)?;
        if placement == Placement::Fused && host.engine_core.is_some() {
            tracing::warn!("host.engine_core is ignored with fused placement");
        }
        let hot = usize::from(host.gateways) + usize::from(placement == Placement::Split);
        if host.waiting == WaitingMode::Poll && cores <= hot {
            tracing::warn!("host.waiting: busy polling leaves none of {cores} cores to others");
        }
        let pinned = BTreeSet::from_iter(named_cores(host, placement)).len();
        Ok(Self { cores, placement, is_exclusive: pinned == hot && cores > hot, plan: None })
    }

    /// How the hot threads wait while this host leads.
    pub(super) fn leader_waiting(&self, config: &Config) -> Waiting {
        let waiting = waiting(config, self.cores);
        if self.is_exclusive && waiting != Waiting::POLL {
            ON_RESERVED_CORE
        } else if self.placement == Placement::Fused && config.cluster.is_some() {
            waiting.of_leader(self.cores)
        } else {
            waiting
        }
    }

    /// Sets the keys that the plan has decided.
    pub(super) fn apply(&self, mut config: Config) -> Config {
        if let Some(plan) = &self.plan {
            let gateways = plan.cpus_of(Thread::Fused).chain(plan.cpus_of(Thread::Gateway));
            config.host.gateway_core = Some(Cores::Each(gateways.collect()));
            config.host.gateways = self.gateways(&config);
            config.host.engine_core = plan.cpus_of(Thread::Engine).next();
        }
        config
    }

    pub(super) fn gateways(&self, config: &Config) -> u16 {
        let planned = |plan: &Plan| plan.cpus_of(Thread::Gateway).count().max(1) as u16;
        self.plan.as_ref().map_or(config.host.gateways, planned)
    }

    pub(super) fn shadow_core(&self) -> Option<usize> {
        self.plan.as_ref()?.cpus_of(Thread::Shadow).next()
    }

    /// Whether the feed is sent on a thread of its own, and its core if it has one.
    pub(super) fn publisher(&self, config: &Config) -> Option<Option<usize>> {
        let hot =
            usize::from(config.host.gateways) + usize::from(self.placement == Placement::Split);
        let core = self.plan.as_ref().map(|plan| plan.cpus_of(Thread::Publisher).next());
        let is_free = core.map_or(self.cores >= hot + CORES_BESIDE_HOT, |core| core.is_some());
        config.feed.own_thread.unwrap_or(is_free).then_some(core.flatten())
    }

    /// Which batches share packets. In a cluster the log alone must decide that, for line B.
    pub(super) fn packet_rule(&self, config: &Config) -> PacketRule {
        match config.feed.pacing_us {
            0 if config.cluster.is_some() => PacketRule::EachBatch,
            0 if config.host.durability != Durability::Disk => PacketRule::WhileBusy(HELD_NS_MAX),
            // A packet does not wait for the next commit, unless it would wait for the publisher.
            0 if self.publisher(config).is_some() => PacketRule::WhileBusy(0),
            0 => PacketRule::EachBatch,
            us => PacketRule::Windows(us * 1000),
        }
    }

    /// The plan as text, if there is one.
    pub(super) fn describe(&self) -> Option<String> {
        self.plan.as_ref().map(Plan::to_string)
    }
}

/// Checks the cores against this host. Returns the plan of `host.dedicated` as text.
///
/// # Errors
/// Why the venue would not start here.
pub(crate) fn describe_plan(
    config: &Config,
    gateways: GatewayCount,
) -> Result<Option<String>, ConfigError> {
    if config.host.dedicated {
        return plan_this_host(config, gateways).map(|plan| Some(plan.to_string()));
    }
    check_named_cores(config, config.host.placement).map(|()| None)
}

fn check_named_cores(config: &Config, placement: Placement) -> Result<(), ConfigError> {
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

fn plan_this_host(config: &Config, gateways: GatewayCount) -> Result<Plan, ConfigError> {
    let error = |problem: String, fix| config.error("host.dedicated", problem, fix);
    // Options may have overridden the file.
    config.check_dedicated()?;
    config.check_placement(config.host.placement)?;
    let machine = cpuset().and_then(|cpus| read_machine(&cpus)).map_err(|cause| {
        let fix = "let the process read /sys and /proc, or use gateway_core and engine_core";
        error(format!("cannot read the topology: {cause}"), fix)
    })?;
    let is_preloaded = sys::preload::network_stack().is_some();
    let has_publisher = config.feed.own_thread != Some(false);
    let constraints =
        Constraints { has_publisher, ..constraints(&config.host, gateways, is_preloaded) };
    plan::plan(&machine, constraints).map_err(|cause| match cause {
        PlanError::TooFewCpus { needed, usable } => error(
            format!("the threads need {needed} CPUs, and this process has {usable}"),
            "give it more CPUs, remove placement and gateways if they are set, or remove the key",
        ),
        PlanError::OnlyIsolated => error(
            "the affinity mask has only isolated CPUs, and unpinned threads need another".into(),
            "add a CPU that is not isolated (taskset, CPUAffinity=), or remove the mask",
        ),
    })
}

fn read_machine(cpus: &[usize]) -> io::Result<Machine> {
    let root = Path::new("/");
    let mask = cpu::allowed_cores()?;
    let quota = read_quota(root)?;
    Ok(Machine { cpus: read_topology(root, cpus)?, mask, quota })
}

fn constraints(host: &Host, gateways: GatewayCount, is_preloaded: bool) -> Constraints {
    // Gateways share their ports. AF_XDP cannot, and a preloaded stack needs its own setup for it.
    let can_share = host.transport != Transport::Xdp && !is_preloaded;
    let is_open = gateways == GatewayCount::Open && host.gateways == 1 && can_share;
    Constraints {
        placement: host.placement,
        gateways: (!is_open).then_some(host.gateways),
        has_publisher: true,
    }
}

fn named_cores(host: &Host, placement: Placement) -> impl Iterator<Item = usize> {
    let engine = host.engine_core.filter(|_| placement != Placement::Fused);
    host.gateway_core.iter().flat_map(Cores::all).copied().chain(engine)
}

/// Resolves `auto`. Siblings and a quota do not cancel an `engine_core`.
fn choose(host: &Host, cores: usize, cpus: usize) -> Placement {
    let available = if host.engine_core.is_some() { cpus } else { cores };
    match host.placement {
        Placement::Auto if available <= 2 && host.gateways == 1 => Placement::Fused,
        Placement::Auto => Placement::Split,
        chosen => chosen,
    }
}

pub(super) fn waiting(config: &Config, cores: usize) -> Waiting {
    match config.host.waiting {
        WaitingMode::Auto => Waiting::for_cores(cores),
        WaitingMode::Poll => Waiting::POLL,
    }
}

/// A follower takes the core that its engine will have as the leader. No other thread may use it.
pub(super) fn follower_core(config: &Config, placement: Placement) -> Option<usize> {
    let host = &config.host;
    let is_split = placement == Placement::Split;
    if is_split { host.engine_core } else { host.core_of_gateway(0) }
}

/// Pinned gateways time stages with their core's counter. Startup does not await its calibration.
pub(super) fn calibrate_stopwatch(config: &Config) {
    if config.host.stage_times && config.host.gateway_core.is_some() {
        let _ = thread::spawn("calibration", stopwatch::calibrate);
    }
}

/// Pins the calling thread to `core`, or gives it the cores that are not reserved.
pub(super) fn pin(core: Option<usize>) -> anyhow::Result<()> {
    let Some(core) = core else {
        cpu::unpin();
        return Ok(());
    };
    cpu::pin(core).with_context(|| format!("cannot pin a thread to core {core}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use testkit::rig::Config as Builder;

    fn parsed(builder: Builder) -> Result<Config, ConfigError> {
        Config::parse(&builder.to_string(), "venue.toml")
    }

    fn dedicated() -> Builder {
        Builder::demo().set("host.dedicated", true)
    }

    #[test]
    fn the_plan_chooses_gateways_only_if_the_key_is_absent_and_ports_can_be_shared() {
        let gateways = |builder: Builder| {
            let count = GatewayCount::of(&builder.to_string());
            let host = parsed(builder).unwrap().host;
            constraints(&host, count, false).gateways
        };
        assert_eq!(gateways(dedicated()), None);
        assert_eq!(gateways(dedicated().set("host.gateways", 1)), Some(1));
        assert_eq!(gateways(dedicated().set("host.gateways", 4)), Some(4));
        let mut host = parsed(dedicated()).unwrap().host;
        assert_eq!(constraints(&host, GatewayCount::Open, true).gateways, Some(1));
        host.transport = Transport::Xdp;
        assert_eq!(constraints(&host, GatewayCount::Open, false).gateways, Some(1));
    }

    #[test]
    fn a_named_core_conflicts_with_a_dedicated_host() {
        for key in ["host.gateway_core", "host.engine_core"] {
            let error = parsed(dedicated().set(key, 1)).unwrap_err();
            assert_eq!(error.key, key);
            assert!(error.line.is_some() && error.fix.contains("dedicated"), "{error}");
        }
    }

    #[test]
    fn a_core_that_this_host_lacks_or_that_two_threads_share_is_found_before_startup() {
        let split = || Builder::demo().set("host.placement", "split");
        let key_of =
            |builder| describe_plan(&parsed(builder).unwrap(), GatewayCount::Set).unwrap_err().key;
        for key in ["host.gateway_core", "host.engine_core"] {
            assert_eq!(key_of(split().set(key, 1023)), key);
        }
        let shared = split().set("host.gateway_core", 0).set("host.engine_core", 0);
        assert_eq!(key_of(shared), "host.gateway_core");
    }

    #[test]
    fn a_plan_becomes_the_keys_that_startup_reads() {
        use Thread::{Engine, Gateway, Shadow};
        let pinned = vec![(Engine, 2), (Gateway, 4), (Gateway, 6), (Shadow, 8)];
        let plan = Some(Plan { pinned, shared: vec![0], cores: 8, may_spin: true });
        let layout = Layout { cores: 8, placement: Placement::Split, is_exclusive: true, plan };
        let config = layout.apply(parsed(dedicated()).unwrap());
        let host = &config.host;
        assert_eq!((host.gateways, host.engine_core, layout.shadow_core()), (2, Some(2), Some(8)));
        assert_eq!([0, 1].map(|at| host.core_of_gateway(at)), [Some(4), Some(6)]);
        assert_eq!(follower_core(&config, layout.placement), Some(2));
    }

    #[test]
    fn a_follower_uses_the_core_that_is_reserved_for_its_engine() {
        let config = parsed(Builder::demo().set("host.gateway_core", 1)).unwrap();
        assert_eq!(follower_core(&config, Placement::Fused), Some(1));
    }

    #[test]
    fn hot_threads_spin_only_within_the_quota() {
        let cpus = read_topology(Path::new("/nowhere"), &[0, 1, 2]).unwrap();
        for (quota, may_spin) in [(None, true), (Some(2), true), (Some(1), false)] {
            let machine = Machine { cpus: cpus.clone(), mask: vec![0, 1, 2], quota };
            let any =
                Constraints { placement: Placement::Auto, gateways: None, has_publisher: true };
            assert_eq!(plan::plan(&machine, any).unwrap().may_spin, may_spin);
        }
    }

    #[test]
    fn the_publisher_gets_a_free_core_and_otherwise_holds_packets_if_commits_are_fast() {
        let on = |cores, builder: Builder| {
            let layout =
                Layout { cores, placement: Placement::Split, is_exclusive: false, plan: None };
            let config = parsed(builder).unwrap();
            (layout.publisher(&config).is_some(), layout.packet_rule(&config))
        };
        let fast = || Builder::demo().set("host.durability", "process");
        assert_eq!(on(5, fast()), (true, PacketRule::WhileBusy(HELD_NS_MAX)));
        assert_eq!(on(4, fast()), (false, PacketRule::WhileBusy(HELD_NS_MAX)));
        assert_eq!(
            on(4, Builder::demo().set("feed.own_thread", true)),
            (true, PacketRule::WhileBusy(0))
        );
        assert_eq!(on(4, Builder::demo()), (false, PacketRule::EachBatch));
        assert_eq!(on(9, fast().set("feed.pacing_us", 2)), (true, PacketRule::Windows(2000)));
    }

    #[test]
    fn auto_goes_by_cores_unless_the_engine_is_pinned() {
        let mut host = Config::demo().host;
        assert_eq!(choose(&host, 2, 64), Placement::Fused);
        assert_eq!(choose(&host, 3, 3), Placement::Split);
        host.engine_core = Some(3);
        assert_eq!(choose(&host, 2, 4), Placement::Split);
        assert_eq!(choose(&host, 2, 2), Placement::Fused);
    }
}
