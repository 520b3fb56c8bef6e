//! Decides which hot threads there are, on which cores they run, and how they wait.

use crate::server::config::{Config, Cores, Placement, WaitingMode};
use anyhow::Context;
use std::collections::BTreeSet;
use sys::threads::idle::Waiting;
use sys::threads::{cpu, stopwatch, thread};

/// Number of cores for this process. Isolated ones are not in its mask, but it can pin to them.
pub(super) fn count_cores(config: &Config) -> anyhow::Result<usize> {
    let host = &config.host;
    let allowed = cpu::allowed_cores().context("cannot read the cores of this process")?;
    let mut cores = BTreeSet::from_iter(allowed);
    cores.extend(host.gateway_core.iter().flat_map(Cores::all));
    cores.extend(host.engine_core.filter(|_| host.placement != Placement::Fused));
    Ok(cores.len())
}

/// Keeps all other threads off the cores of the pinned ones. Called before any thread starts.
pub(super) fn reserve_cores(config: &Config) -> anyhow::Result<()> {
    let host = &config.host;
    let mut hot = Vec::from_iter(host.gateway_core.iter().flat_map(Cores::all).copied());
    let is_split = choose(config, count_cores(config)?) == Placement::Split;
    hot.extend(host.engine_core.filter(|_| is_split));
    if !cpu::internal::reserve(&hot).context("cannot reserve the cores of the hot threads")? {
        tracing::warn!("hot threads are pinned to every core, so other threads will delay them");
    }
    Ok(())
}

fn choose(config: &Config, cores: usize) -> Placement {
    match config.host.placement {
        Placement::Auto if cores <= 2 && config.host.gateways == 1 => Placement::Fused,
        Placement::Auto => Placement::Split,
        chosen => chosen,
    }
}

pub(super) fn place(config: &Config, cores: usize) -> anyhow::Result<Placement> {
    let (host, placement) = (&config.host, choose(config, cores));
    config.check_placement(placement)?;
    if placement == Placement::Fused && host.engine_core.is_some() {
        tracing::warn!("host.engine_core is ignored with fused placement");
    }
    let hot = usize::from(host.gateways) + usize::from(placement == Placement::Split);
    if host.waiting == WaitingMode::Poll && cores <= hot {
        tracing::warn!("host.waiting: busy polling leaves none of {cores} cores to other threads");
    }
    Ok(placement)
}

pub(super) fn waiting(config: &Config, cores: usize) -> Waiting {
    match config.host.waiting {
        WaitingMode::Auto => Waiting::for_cores(cores),
        WaitingMode::Poll => Waiting::POLL,
    }
}

/// A follower that polls takes the core that its engine will have as the leader.
pub(super) fn follower_core(config: &Config, placement: Placement) -> Option<usize> {
    let host = &config.host;
    let is_split = placement == Placement::Split;
    let core = if is_split { host.engine_core } else { host.core_of_gateway(0) };
    core.filter(|_| host.waiting == WaitingMode::Poll)
}

/// Pinned gateways time stages with their core's counter. Startup does not wait for its calibration.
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
