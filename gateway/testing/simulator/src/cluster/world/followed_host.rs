//! What happens to the consumer, and to the host that it follows.

use super::{HOSTS, World};
use crate::cluster::consumer::Consumer;
use crate::cluster::network::NarrowLink;
use storage::membership::status::MembershipRequest;

/// The step at which the consumer's host hands over, if it leads. A leader that is unfit ends its
/// connections itself, so the fault must hit a follower.
const HAND_OVER_STEP: u64 = 800;
/// The step at which the fault begins.
const FAULT_STEP: u64 = 1300;

/// A fault of the consumer's host. The consumer must have left that host by the last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostFault {
    /// Its link is narrower than the log.
    Slow,
    /// Its disk hangs.
    Hung,
}

/// The consumer's part of a run.
#[derive(Clone, Copy, Debug)]
pub struct ConsumerPlan {
    /// A probe takes up to this many steps.
    pub probe_steps: u64,
    /// What happens to its host.
    pub fault: Option<HostFault>,
    /// A planted bug: it does not ask the other hosts how far they are.
    pub is_blind: bool,
}

impl ConsumerPlan {
    /// Quick probes, and no fault.
    pub const QUIET: Self = Self { probe_steps: 5, fault: None, is_blind: false };
    /// Probes that take up to 0.9 s.
    pub const DISTANT: Self = Self { probe_steps: 900, ..Self::QUIET };
}

/// A fault, and the host that it has hit.
#[derive(Default)]
pub(super) struct FollowedHost {
    fault: Option<HostFault>,
    victim: usize,
}

impl World {
    /// Replaces [`ConsumerPlan::QUIET`].
    #[must_use]
    pub fn with_consumer(mut self, plan: ConsumerPlan) -> Self {
        self.consumer = Consumer::new(self.seed, HOSTS, plan.probe_steps);
        self.consumer.is_blind = plan.is_blind;
        self.followed_host.fault = plan.fault;
        self
    }

    pub(super) fn continue_fault_of_followed_host(&mut self) -> Result<(), String> {
        let Some(fault) = self.followed_host.fault else { return Ok(()) };
        let followed = self.consumer.host();
        if self.now == HAND_OVER_STEP {
            let host = followed.ok_or("the consumer has no host")?;
            let life = self.life(host);
            if life.partition.is_live() {
                let successor = format!("host{}", (host + 1) % HOSTS + 1);
                life.shared.request(MembershipRequest::HandOver(successor));
            }
        } else if self.now == FAULT_STEP {
            let victim = followed.ok_or("the consumer has no host")?;
            self.followed_host.victim = victim;
            match fault {
                HostFault::Slow => {
                    self.network.narrow_link = Some(NarrowLink::new(self.hosts[victim].id, 10));
                }
                HostFault::Hung => self.life(victim).is_hung = true,
            }
        } else if self.now + 1 == self.plan.steps {
            let victim = self.followed_host.victim;
            self.life(victim).is_hung = false;
            if followed == Some(victim) {
                return Err(format!("the consumer stays on host {}", victim + 1));
            }
        }
        Ok(())
    }
}
