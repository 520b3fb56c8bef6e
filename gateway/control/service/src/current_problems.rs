//! Joins the problems of all hosts, consumers and partitions. It waits only briefly for each, and
//! names those that have not responded.

use crate::Core;
use crate::request::Message;
use crate::status::PEER_TIMEOUT;
use admin::current_problems::CurrentProblem;
use problems::{Alerting, Problem, ProblemKind};
use std::collections::BTreeSet;
use storage::log_stream::reports::ConsumerProblem;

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
        let mut lists = vec![self.problems_of_host()];
        let mut members = vec![self.fixed.name().to_owned()];
        for peer in self.peers() {
            // This host lists an unreachable one as down.
            if self.fixed.host.cluster().is_none_or(|cluster| cluster.peer(peer.id).is_none()) {
                continue;
            }
            match self.io.ask_peer(&peer.address, Message::Problems, PEER_TIMEOUT).await {
                Some(list) => lists.push(list),
                None => lists[0].push(unknown(format!("host {}", peer.name)).into()),
            }
            members.push(peer.name);
        }
        let mut all = join(&lists);
        let own = self.partitions().map(|(own, _)| own);
        for problem in &mut all {
            let is_of_consumer = problem.host.as_ref().is_some_and(|host| !members.contains(host));
            problem.set_partition(own.filter(|_| !is_of_consumer));
        }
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
        let own = self.fixed.host.problems().into_iter().map(locate);
        own.chain(self.fixed.host.consumer_problems().into_iter().map(of_consumer)).collect()
    }
}

fn of_consumer(ConsumerProblem { consumer, problem }: ConsumerProblem) -> CurrentProblem {
    let mut listed = CurrentProblem::default();
    listed.kind = problem.kind;
    listed.severity = problem.severity;
    listed.subject = problem.subject;
    listed.text = problem.text;
    listed.remedy = problem.remedy;
    listed.host = Some(consumer);
    listed
}

/// One list from those of the hosts, of which this host's is the first.
fn join(lists: &[Vec<CurrentProblem>]) -> Vec<CurrentProblem> {
    // What concerns the whole partition is listed as this host sees it.
    let of_peers = lists[1..].iter().flatten().filter(|problem| problem.host.is_some());
    let mut all = Vec::from_iter(lists[0].iter().chain(of_peers));
    // A consumer reports to every host.
    let mut seen = BTreeSet::new();
    all.retain(|problem| seen.insert((&problem.kind, &problem.subject, &problem.host)));
    all.retain(|problem| !needs_all_hosts(problem) || lists.iter().all(|list| has(list, problem)));
    all.into_iter().cloned().collect()
}

fn needs_all_hosts(problem: &CurrentProblem) -> bool {
    let mut kinds = ProblemKind::ALL.iter();
    kinds.any(|kind| kind.alerting() == Alerting::AllHosts && kind.name() == problem.kind)
}

fn has(list: &[CurrentProblem], problem: &CurrentProblem) -> bool {
    list.iter().any(|other| other.kind == problem.kind && other.subject == problem.subject)
}

fn unknown(source: String) -> Problem {
    ProblemKind::ProblemsUnknown.of(&source, format!("{source} has not sent its problems"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on(host: &str, kind: ProblemKind) -> CurrentProblem {
        let mut problem = CurrentProblem::from(kind.of("archive", ""));
        problem.host = Some(host.into());
        problem
    }

    #[test]
    fn a_consumer_is_lost_only_if_no_host_can_serve_it() {
        let [a, b] = ["a", "b"].map(|host| on(host, ProblemKind::LogConsumerLost));
        assert_eq!(join(&[vec![a.clone()], vec![]]), []);
        assert_eq!(join(&[vec![], vec![b.clone()]]), []);
        assert_eq!(join(&[vec![a.clone()], vec![b.clone()]]), [a, b]);
    }

    #[test]
    fn a_problem_of_a_consumer_is_listed_once_whichever_hosts_have_it() {
        let list = vec![on("recorder records", ProblemKind::StoreIsFailing)];
        assert_eq!(join(&[vec![], list.clone(), list.clone()]), list);
    }
}
