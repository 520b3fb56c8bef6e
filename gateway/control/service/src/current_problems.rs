//! Joins the problems of all hosts and partitions. It waits only briefly for each, and names those
//! that have not responded.

use crate::Core;
use crate::request::Message;
use crate::status::PEER_TIMEOUT;
use admin::current_problems::CurrentProblem;
use problems::{Alerting, Problem, ProblemKind};

impl Core {
    /// In a further partition, only its own.
    pub(crate) async fn problems_of_venue(&self) -> Vec<CurrentProblem> {
        let mut all = self.problems_of_partition().await;
        let is_down = |partition: &u8| {
            all.iter().any(|problem| {
                problem.kind == ProblemKind::LinkDown.name()
                    && problem.subject == partition.to_string()
            })
        };
        let linked =
            Vec::from_iter(self.further_partitions().filter(|partition| !is_down(partition)));
        for (partition, problems) in linked.iter().zip(self.read_problems(&linked).await) {
            all.extend(
                problems.unwrap_or_else(|| vec![unknown(format!("partition {partition}")).into()]),
            );
        }
        all.sort_by_key(CurrentProblem::known_severity);
        all
    }

    pub(crate) async fn problems_of_partition(&self) -> Vec<CurrentProblem> {
        let mut all = self.problems_of_host();
        for peer in self.peers() {
            // This host lists an unreachable one as down.
            if self.fixed.host.cluster().is_none_or(|cluster| cluster.peer(peer.id).is_none()) {
                continue;
            }
            match self
                .io
                .ask_peer::<Vec<CurrentProblem>>(&peer.address, Message::Problems, PEER_TIMEOUT)
                .await
            {
                // What concerns the whole partition is listed as this host sees it.
                Some(more) => all.extend(more.into_iter().filter(|problem| problem.host.is_some())),
                None => all.push(unknown(format!("host {}", peer.name)).into()),
            }
        }
        let own = self.partitions().map(|(own, _)| own);
        all.iter_mut().for_each(|problem| problem.partition = own);
        all
    }

    pub(crate) fn problems_of_host(&self) -> Vec<CurrentProblem> {
        let copy_failure = self.state.borrow().copy.problems.first().cloned();
        let locate = |mut problem: Problem| {
            if let (ProblemKind::ConfigurationDrift, Some(why)) = (problem.kind, &copy_failure) {
                problem.text = format!("the reference data is not current: {why}");
            }
            let is_shared =
                matches!(problem.kind.alerting(), Alerting::AnyHost | Alerting::FromOutside);
            let mut located = CurrentProblem::from(problem);
            if !is_shared && self.fixed.host.cluster().is_some() {
                located.host = Some(self.fixed.name().into());
            }
            located
        };
        self.fixed.host.problems().into_iter().map(locate).collect()
    }
}

fn unknown(source: String) -> Problem {
    ProblemKind::ProblemsUnknown.of(&source, format!("{source} has not sent its problems"))
}
