//! The real admin service in both simulators, with an operator who books ledger entries, replaces
//! a password, imports accounts and deploys files. `administration/model.rs` has the checks.

use crate::{number, seeds};
use simulator::administration::{AdminFault, Summary};
use simulator::cluster::world as cluster;
use simulator::venue::real::{Real, Trouble};
use simulator::venue::world as venue;
use storage::journal::Durability;

fn in_cluster(seed: u64, planted: Option<AdminFault>) -> Result<Summary, String> {
    let durability = if seed % 4 == 1 { Durability::Process } else { Durability::Disk };
    let random = cluster::Plan::random(seed, durability);
    let plan = cluster::Plan { steps: 3000, crash: 100, cut: 100, write_steps: 2, ..random };
    cluster::World::new(seed, plan).run_with_operator(planted)
}

fn alone(seed: u64, planted: Option<AdminFault>) -> Result<Summary, String> {
    let plan = venue::Plan { steps: 800, cut: 4, crash: 5, ..venue::Plan::default() };
    let trouble = Trouble { faults: 6, reach: 2000, ..Trouble::NONE };
    venue::World::new(seed, plan, Real::new(seed, trouble)).run_with_operator(planted)
}

type Run = fn(u64, Option<AdminFault>) -> Result<Summary, String>;

fn play(run: Run, full: u64) -> Option<Summary> {
    let mut all = Summary::default();
    for seed in seeds(full) {
        all += run(seed, None).unwrap_or_else(|error| panic!("SIM_SEED={seed}: {error}"));
    }
    println!("{all:?}");
    let Summary { entries_booked, entries_rejected, revocations, accounts_imported, .. } = all;
    let Summary { files_merged, retries, repeated, revoked_logons_tried, .. } = all;
    let least =
        [entries_booked, entries_rejected, revocations, accounts_imported, all.lifecycle_rounds]
            .into_iter()
            .chain([files_merged, retries, repeated, revoked_logons_tried]);
    let has_all_seeds = number("SIM_SEED").is_none();
    assert!(!has_all_seeds || least.min() > Some(5), "too little has happened: {all:?}");
    has_all_seeds.then_some(all)
}

#[test]
fn a_cluster_keeps_what_it_has_confirmed_to_the_operator() {
    let all = play(in_cluster, 120);
    assert!(all.is_none_or(|all| all.interrupted > 0), "no failover has cut a request in two");
}

#[test]
fn a_single_host_keeps_what_it_has_confirmed_to_the_operator() {
    // Few seeds complete a lifecycle round, so the standard tier plays a larger share.
    play(alone, if crate::tier::is_full() { 150 } else { 400 });
}

#[test]
fn each_checker_finds_its_planted_fault() {
    let faults: [(Run, _, _); 6] = [
        (in_cluster, AdminFault::RetriesAreNew, "not booked exactly once"),
        (in_cluster, AdminFault::StaleCredentials, "a revoked credential has logged on"),
        (in_cluster, AdminFault::FollowersSleep, "the catalogs differ"),
        (alone, AdminFault::MintsMoney, "money is not conserved"),
        (alone, AdminFault::StaleCredentials, "a revoked credential has logged on"),
        (alone, AdminFault::ConfirmsUnlogged, "a confirmed change is lost"),
    ];
    for (run, fault, message) in faults {
        let found = (1..=20).find_map(|seed| run(seed, Some(fault)).err());
        assert!(found.as_ref().is_some_and(|it| it.contains(message)), "{fault:?}: {found:?}");
    }
}
