//! Finds the voters that replicate, but more slowly than the leader commits.
//!
//! A count of batches would not do: a hundred are a millisecond of a busy venue, and an hour of a
//! quiet one.

use super::cluster_metrics::is_up;
use problems::{Problem, ProblemKind};
use service::operator::cluster::MemberView;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use storage::membership::Part;
use sys::threads::lag::LagMeter;

/// Several intervals of the observer, which are the error of the measurement.
const LAG_MAX: Duration = Duration::from_secs(2);
/// A narrow link also delays the probes, so a voter that is behind can look unreachable for a while.
const UNREACHABLE_MAX: Duration = Duration::from_secs(10);

/// The lag of each voter, by its name.
#[derive(Default)]
pub(super) struct VoterLag {
    /// The meters' times count from here.
    started: Option<Instant>,
    voters: BTreeMap<String, Voter>,
}

#[derive(Default)]
struct Voter {
    meter: LagMeter,
    /// Its last batch. The leader reports none while the voter is down, or a large batch is on its way.
    position: Option<u64>,
    /// When it was last behind and reachable.
    seen_behind_at: Option<Instant>,
}

impl VoterLag {
    /// Takes the leader's view: the members, and the number of its last committed batch.
    pub(super) fn problems(
        &mut self,
        members: &[MemberView],
        committed: u64,
        now: Instant,
    ) -> Vec<Problem> {
        let now_ns = (now - *self.started.get_or_insert(now)).as_nanos() as u64;
        let mut earlier = std::mem::take(&mut self.voters);
        let mut found = Vec::new();
        for member in members.iter().filter(|member| member.part == Part::Voter) {
            let name = &member.name;
            let voter = earlier.remove(name).unwrap_or_default();
            let voter = self.voters.entry(name.clone()).or_insert(voter);
            if let Some(batches_behind) = member.batches_behind {
                voter.position = Some(committed.saturating_sub(batches_behind));
            }
            let Some(position) = voter.position else { continue };
            let lag_ns = now_ns - voter.meter.current_at(now_ns, position, committed);
            let lag = Duration::from_nanos(lag_ns);
            if is_up(member) {
                voter.seen_behind_at = (lag > LAG_MAX).then_some(now);
            }
            if voter.seen_behind_at.is_some_and(|at| now - at < UNREACHABLE_MAX) {
                let text = format!("host {name} is {} s behind the leader", lag.as_secs());
                found.push(ProblemKind::HostIsBehind.of(name, text));
            }
        }
        found
    }
}
