//! Tries a change in the other partitions before partition 1 logs it, because their orders, positions
//! and memory can prevent it.

use super::messages::Job;
use crate::Core;
use admin::{Outcome, Problem, Response};
use config::planning::copy::Trial;
use config::planning::plan::Plan;

impl Core {
    /// Adds their problems and effects to the plan. Returns whether all have responded.
    pub(crate) async fn try_in_partitions(
        &self,
        trial: Option<Trial>,
        plan: &mut Plan,
        is_dry_run: bool,
    ) -> bool {
        let Some(trial) = trial else { return false };
        if !plan.problems.is_empty() {
            return false;
        }
        let mut is_complete = true;
        for partition in self.further_partitions() {
            let response = self.run_job(partition, Job::Try(trial.clone())).await;
            let response =
                response.ok().and_then(|json| serde_json::from_value::<Response>(json).ok());
            match response {
                Some(response) if response.ok => {
                    plan.affected += response.affected as usize;
                    let there = |effect| format!("in partition {partition}: {effect}");
                    plan.warnings.extend(response.warnings.iter().map(there));
                }
                Some(response) if response.outcome == Outcome::Rejected => {
                    plan.rejection = plan.rejection.or(response.logged_result());
                    plan.problems.extend(response.problems.into_iter().map(|it| Problem {
                        problem: format!("in partition {partition}: {}", it.problem),
                        ..it
                    }));
                }
                _ => {
                    is_complete = false;
                    if is_dry_run {
                        plan.warnings.push(format!(
                            "partition {partition} is down or busy, and did not get the request"
                        ));
                    }
                }
            }
        }
        is_complete
    }
}
