//! The `portcullis_cluster_` metrics: this host's role, and every member as this host sees it.
//!
//! The values are those of `portcullis operate cluster` (`operator/cluster.rs`).

use app::metrics::Scrape;
use service::operator::cluster::{MemberView, members};
use std::sync::atomic::Ordering;
use storage::membership::status::Unfit;
use storage::membership::{Part, Shared};

const UNFIT_REASONS: [Unfit; 4] =
    [Unfit::DiskStalled, Unfit::EngineStalled, Unfit::ClockSkewed, Unfit::OrderInterfaceDown];

/// `cluster` is `None` while the host waits to found or join its cluster, or recovers.
pub(super) fn write(scrape: &mut Scrape, cluster: Option<&Shared>) {
    let help = "Whether this host is a voter that leads or replicates";
    let Some(cluster) = cluster else { return scrape.gauge("cluster_participates", help, false) };
    let status = cluster.status();
    let mut members = members(cluster, &status);
    let own = status.members.iter().position(|member| member.id == status.id);
    scrape.gauge("cluster_participates", help, own.is_some_and(|own| participates(&members[own])));

    let is_deposed = cluster.has_lost_lead.load(Ordering::Acquire);
    let leads = status.leader == status.id && status.id != 0 && !is_deposed;
    scrape.gauge("cluster_leads", "Whether this host leads", leads);
    scrape.gauge("cluster_has_leader", "Whether any host leads", status.leader != 0);
    scrape.gauge("cluster_term", "Number of the election that was won last", status.term);
    scrape.counter("cluster_batches_total", "Batches that a majority has", status.committed);
    let help = "Raft messages that this host could not send or did not accept";
    let dropped = cluster.dropped_messages.load(Ordering::Relaxed);
    scrape.counter("cluster_dropped_messages_total", help, dropped);

    let help = "Further voters that can fail without loss of the quorum";
    scrape.gauge("cluster_failure_tolerance", help, failure_tolerance(&members));

    // A member and its replacement share a name, and labels must be unique.
    members.sort_by_key(|member| (member.name.clone(), !is_up(member), !participates(member)));
    members.dedup_by(|later, first| later.name == first.name);
    members.iter().for_each(|member| write_member(scrape, member));
}

fn write_member(scrape: &mut Scrape, member: &MemberView) {
    let host = ("host", member.name.as_str());
    let help = "Whether the member is reachable";
    scrape.gauge_with("cluster_member_up", help, &[host], is_up(member));
    let help = "State of the member; always 1";
    scrape.gauge_with("cluster_member_state", help, &[host, ("state", member.state)], true);
    let help = "Whether the member is a voter, not a learner";
    scrape.gauge_with("cluster_member_voter", help, &[host], member.part == Part::Voter);
    for reason in UNFIT_REASONS {
        let help = "Whether the member reports that it is unfit to lead, by reason";
        let labels = [host, ("reason", &reason.to_string())];
        scrape.gauge_with("cluster_member_unfit", help, &labels, member.unfit == Some(reason));
    }
    if let Some(is_low) = member.disk_low {
        let help = "Whether the member reports low disk space";
        scrape.gauge_with("cluster_member_disk_low", help, &[host], is_low);
    }
    if let Some(behind) = member.batches_behind {
        let help = "Batches that each host lacks, as the leader sees it";
        scrape.gauge_with("cluster_behind_batches", help, &[host], behind);
    }
    if let Some(offset_ms) = member.clock_offset_ms {
        let help = "The member's clock minus this host's";
        let seconds = offset_ms as f64 / 1e3;
        scrape.gauge_with("cluster_member_clock_offset_seconds", help, &[host], seconds);
    }
    if let Some(rules) = member.rules {
        let help = "Last known program and rules versions of the member; always 1";
        let version = member.version.as_deref().unwrap_or("unknown");
        let labels = [host, ("version", version), ("rules", &rules.to_string())];
        scrape.gauge_with("cluster_member_info", help, &labels, true);
    }
}

/// The further voters that can fail without loss of the quorum.
pub(super) fn failure_tolerance(members: &[MemberView]) -> usize {
    let quorum = members.iter().filter(|member| member.part == Part::Voter).count() / 2 + 1;
    let working = members.iter().filter(|member| {
        participates(member)
            && matches!(member.unfit, None | Some(Unfit::ClockSkewed | Unfit::OrderInterfaceDown))
    });
    working.count().saturating_sub(quorum)
}

pub(super) fn is_up(member: &MemberView) -> bool {
    member.state != "unreachable"
}

pub(super) fn participates(member: &MemberView) -> bool {
    member.part == Part::Voter && matches!(member.state, "leader" | "follower")
}

#[cfg(test)]
mod tests {
    use super::*;
    use storage::membership::{Member, Status};

    /// Checks the metrics of the leader `a`. Members have a name, a part and a lag.
    fn check(members: &[(&str, Part, Option<u64>)], expected: &[&str]) {
        let mut status = Status { id: 1, leader: 1, ..Status::default() };
        for (id, &(name, part, behind)) in (1..).zip(members) {
            status.members.push(Member { id, name: name.into(), address: String::new(), part });
            status.behind.push(behind);
        }
        let shared = Shared::default();
        let mut scrape = Scrape::new("portcullis");
        shared.set_status(status);
        write(&mut scrape, Some(&shared));
        let text = scrape.encode();
        for line in expected {
            assert!(text.contains(&format!("\nportcullis_cluster_{line}\n")), "{line}: {text}");
        }
        assert_eq!(text.matches("member_up{").count(), 3, "{text}");
    }

    #[test]
    fn a_member_has_one_series_while_it_runs_is_dead_and_is_replaced() {
        let [a, b, c] = ["a", "b", "c"].map(|name| (name, Part::Voter, Some(0)));
        check(&[a, b, c], &["failure_tolerance 1", "participates 1", r#"member_up{host="c"} 1"#]);
        let dead = ("c", Part::Voter, None);
        check(&[a, b, dead], &["failure_tolerance 0", r#"member_up{host="c"} 0"#]);
        let new = ("c", Part::Learner, Some(7));
        check(&[a, b, dead, new], &["failure_tolerance 0", r#"behind_batches{host="c"} 7"#]);
    }
}
