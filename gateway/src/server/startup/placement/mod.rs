//! Decides which hot threads there are, on which cores they run, and how they wait.
//!
//! The cores are those that the configuration names, or with `host.dedicated` those that `plan.rs`
//! chooses for all partitions of the host. `host.rs` gives this process its part of that plan.
//! [`Layout::apply`] writes it into the same keys, so startup knows only those.

mod free_cores;
mod host;
mod location;
mod machine;
mod plan;
#[cfg(test)]
mod plan_tests;

use anyhow::Context;
use config::{Config, ConfigError, Cores, Host, Placement, WaitingMode};
use engine::partition::pacing::PacketRule;
pub use host::{Assignment, Launch};
use host::{check_named_cores, named_cores};
use machine::Machine;
use plan::{CORES_BESIDE_HOT, Plan, Thread};
use problems::ProblemKind;
use std::collections::BTreeSet;
use storage::journal::Durability;
use sys::threads::cpu::reserve;
use sys::threads::idle::Waiting;
use sys::threads::neighbours::{PinnedThread, pinned_neighbours};
use sys::threads::{cpu, stopwatch, thread};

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

/// The thread that sends the feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Publisher {
    /// That of the first gateway.
    Inline,
    /// `None`: it is not pinned.
    OwnThread { core: Option<usize> },
}

impl Layout {
    /// Decides, and keeps all other threads off the cores of the pinned ones. Called before any
    /// thread starts.
    pub(super) fn reserve(config: &Config, assignment: Assignment) -> anyhow::Result<Self> {
        let host = &config.host;
        let mut reserved = cpu::allowed_cores().context("cannot read the cores of this process")?;
        let mut layout = if let Some(plan) = assignment.plan {
            if host.dedicated {
                log_plan(&plan);
            }
            reserved.retain(|cpu| !plan.shared.contains(cpu));
            let is_fused = plan.cpus_of(Thread::Fused).next().is_some();
            let placement = if is_fused { Placement::Fused } else { Placement::Split };
            Self { cores: plan.cores, placement, is_exclusive: plan.may_spin, plan: Some(plan) }
        } else {
            let mut foreign = assignment.pinned_on_host;
            foreign.retain(|cpu| !named_cores(host, host.placement).any(|own| own == *cpu));
            if !reserve(&foreign).context("cannot leave the cores of the other partitions")? {
                ProblemKind::SetupIsLimited.raise(
                    "other partitions",
                    "other partitions are pinned to every core, and this one delays them",
                );
            }
            let layout = Self::as_configured(config, &cpu::allowed_cores()?)?;
            reserved = named_cores(host, layout.placement).collect();
            layout
        };
        if !reserve(&reserved).context("cannot reserve the cores of the hot threads")? {
            layout.is_exclusive = false;
            ProblemKind::SetupIsLimited.raise(
                "cold threads",
                "hot threads are pinned to every core, so other threads will delay them",
            );
        }
        Ok(layout)
    }

    fn as_configured(config: &Config, mask: &[usize]) -> Result<Self, ConfigError> {
        let host = &config.host;
        // Isolated cores are not in the mask, but the process can pin to them.
        let cpus = mask.iter().copied().chain(named_cores(host, host.placement));
        let cpus = Vec::from_iter(BTreeSet::from_iter(cpus));
        let cores = match Machine::read(&cpus) {
            Ok(machine) => machine.count_cores(&machine.cpus),
            Err(error) => {
                ProblemKind::SetupIsLimited.raise(
                    "topology",
                    format!("each CPU counts as a core without a quota: {error}"),
                );
                cpus.len()
            }
        };
        let placement = choose(host, cores, cpus.len());
        check_named_cores(config, placement)?;
        if placement == Placement::Fused && host.engine_core.is_some() {
            ProblemKind::SetupIsLimited
                .raise("host.engine_core", "host.engine_core is ignored with fused placement");
        }
        let hot = usize::from(host.gateway_count()) + usize::from(placement == Placement::Split);
        if host.waiting == WaitingMode::Poll && cores <= hot {
            ProblemKind::SetupIsLimited.raise(
                "host.waiting",
                format!("host.waiting: busy polling leaves none of {cores} cores to others"),
            );
        }
        let pinned = BTreeSet::from_iter(named_cores(host, placement)).len();
        Ok(Self { cores, placement, is_exclusive: pinned == hot && cores > hot, plan: None })
    }

    /// How the hot threads wait while this host leads.
    pub(super) fn leader_waiting(&self, config: &Config) -> Waiting {
        let waiting = waiting(config, self.cores);
        if self.is_exclusive && waiting != Waiting::POLL {
            Waiting::ON_RESERVED_CORE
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
            config.host.gateways = Some(self.gateways(&config));
            config.host.engine_core = plan.cpus_of(Thread::Engine).next();
        }
        config
    }

    pub(super) fn gateways(&self, config: &Config) -> u16 {
        let planned = |plan: &Plan| plan.cpus_of(Thread::Gateway).count().max(1) as u16;
        self.plan.as_ref().map_or(config.host.gateway_count(), planned)
    }

    pub(super) fn shadow_core(&self) -> Option<usize> {
        self.plan.as_ref()?.cpus_of(Thread::Shadow).next()
    }

    pub(super) fn publisher(&self, config: &Config) -> Publisher {
        let hot = usize::from(config.host.gateway_count())
            + usize::from(self.placement == Placement::Split);
        let core = self.plan.as_ref().map(|plan| plan.cpus_of(Thread::Publisher).next());
        let is_free = core.map_or(self.cores >= hot + CORES_BESIDE_HOT, |core| core.is_some());
        if config.feed.own_thread.unwrap_or(is_free) {
            Publisher::OwnThread { core: core.flatten() }
        } else {
            Publisher::Inline
        }
    }

    /// Which batches share packets. In a cluster the log alone must decide that, for line B.
    pub(super) fn packet_rule(&self, config: &Config) -> PacketRule {
        match config.feed.pacing_us {
            0 if config.cluster.is_some() => PacketRule::EachBatch,
            0 if config.host.durability != Durability::Disk => PacketRule::WhileBusy(HELD_NS_MAX),
            // A packet does not wait for the next commit, unless it would wait for the publisher.
            0 if self.publisher(config) != Publisher::Inline => PacketRule::WhileBusy(0),
            0 => PacketRule::EachBatch,
            us => PacketRule::Windows(us * 1000),
        }
    }

    /// The plan as text, if there is one.
    pub(super) fn describe(&self) -> Option<String> {
        self.plan.as_ref().map(Plan::to_string)
    }
}

/// Logs the plan, and what keeps it from having its effect.
fn log_plan(plan: &Plan) {
    tracing::info!("host.dedicated: {plan}");
    if !plan.may_spin {
        ProblemKind::SetupIsLimited.raise(
            "CPU quota",
            "host.dedicated: the CPU quota is too small for hot threads that spin",
        );
    }
    let is_planned = |thread: &PinnedThread| plan.pinned.iter().any(|(_, cpu)| *cpu == thread.cpu);
    if let Some(PinnedThread { process, cpu }) = pinned_neighbours().into_iter().find(is_planned) {
        ProblemKind::SetupIsLimited.raise("host.dedicated", format!("host.dedicated: at startup, process {process} had also pinned a thread to CPU {cpu}\n  fix: restart \
             it if it began with an earlier file or version, or give each process its own affinity mask"));
    }
}

/// Resolves `auto`. Siblings and a quota do not cancel an `engine_core`.
fn choose(host: &Host, cores: usize, cpus: usize) -> Placement {
    let available = if host.engine_core.is_some() { cpus } else { cores };
    match host.placement {
        Placement::Auto if available <= 2 && host.gateway_count() == 1 => Placement::Fused,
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
    if config.host.gateway_core.is_some() {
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
    use super::host::constraints;
    use super::*;
    use config::Transport;
    use testkit::rig::Config as Builder;

    fn parsed(builder: Builder) -> Result<Config, ConfigError> {
        Config::parse(&builder.to_string(), "venue.toml")
    }

    fn dedicated() -> Builder {
        Builder::demo().set("host.dedicated", true)
    }

    #[test]
    fn the_plan_chooses_gateways_only_if_the_key_is_absent_and_ports_can_be_shared() {
        let gateways = |builder| constraints(&parsed(builder).unwrap(), false).gateways;
        assert_eq!(gateways(dedicated()), None);
        assert_eq!(gateways(dedicated().set("host.gateways", 1)), Some(1));
        assert_eq!(gateways(dedicated().set("host.gateways", 4)), Some(4));
        let mut file = parsed(dedicated()).unwrap();
        assert_eq!(constraints(&file, true).gateways, Some(1));
        file.host.transport = Transport::Xdp;
        assert_eq!(constraints(&file, false).gateways, Some(1));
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
            |builder| Assignment::preview(&[parsed(builder).unwrap()]).remove(0).unwrap_err().key;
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
        assert_eq!(
            (host.gateway_count(), host.engine_core, layout.shadow_core()),
            (2, Some(2), Some(8))
        );
        assert_eq!([0, 1].map(|at| host.core_of_gateway(at)), [Some(4), Some(6)]);
        assert_eq!(follower_core(&config, layout.placement), Some(2));
    }

    #[test]
    fn a_follower_uses_the_core_that_is_reserved_for_its_engine() {
        let config = parsed(Builder::demo().set("host.gateway_core", 1)).unwrap();
        assert_eq!(follower_core(&config, Placement::Fused), Some(1));
    }

    #[test]
    fn the_publisher_gets_a_free_core_and_otherwise_holds_packets_if_commits_are_fast() {
        let on = |cores, builder: Builder| {
            let layout =
                Layout { cores, placement: Placement::Split, is_exclusive: false, plan: None };
            let config = parsed(builder).unwrap();
            (layout.publisher(&config) != Publisher::Inline, layout.packet_rule(&config))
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
