//! Three simulated hosts with one replicated log. Seeds decide what the network, the disks and the
//! clocks do, so a failure can be repeated: `CLUSTER_SEED=n CLUSTER_RUNS=1`.

use simulator::cluster::network::Faults;
use simulator::cluster::world::{ConsumerPlan, Ended, HostFault, Incident, Plan, Planted, World};
use storage::journal::Durability;
use testkit::tier::cases;

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().expect(name))
}

fn run(plan: impl Fn(u64) -> Plan, runs: u64) -> Ended {
    let (first, runs) = (setting("CLUSTER_SEED", 1), setting("CLUSTER_RUNS", runs));
    let mut all = Ended::default();
    for seed in first..first + runs {
        let plan = plan(seed);
        let consumer =
            if seed.is_multiple_of(5) { ConsumerPlan::DISTANT } else { ConsumerPlan::QUIET };
        match World::new(seed, plan).with_consumer(consumer).run() {
            Ok(ended) => all += ended,
            Err(error) => panic!("CLUSTER_SEED={seed} CLUSTER_RUNS=1: {error}\n{plan:?}"),
        }
    }
    println!("{runs} runs: {all:?}");
    all
}

fn consumer_moves(plan: impl Fn(u64) -> Plan, runs: u64) -> u64 {
    (1..=runs).map(|seed| World::new(seed, plan(seed)).count_consumer_moves().unwrap()).sum()
}

fn durability(seed: u64) -> Durability {
    if seed.is_multiple_of(2) { Durability::Disk } else { Durability::Process }
}

#[test]
fn a_quiet_cluster_elects_one_leader_and_commits() {
    let all = run(|seed| Plan { durability: durability(seed), ..Plan::QUIET }, cases(10));
    assert!(
        all.answered > cases(1000) && all.leaders <= 2 * setting("CLUSTER_RUNS", cases(10)),
        "{all:?}"
    );
}

#[test]
fn a_consumer_leaves_a_host_that_is_cut_off_and_stays_through_pauses() {
    let cuts = |seed| Plan { durability: durability(seed), cut: 150, steps: 4000, ..Plan::QUIET };
    assert_ne!(consumer_moves(cuts, 6), 0);
    let pauses = |seed| Plan { durability: durability(seed), pause: 100, ..Plan::QUIET };
    assert_eq!(consumer_moves(pauses, 4), 0);
    assert_eq!(consumer_moves(|_| Plan::QUIET, 2), 0);
}

/// The fault begins at step 1300, and the consumer must have left by the last step.
fn with_fault(fault: HostFault, consumer: ConsumerPlan, seed: u64, steps: u64) -> World {
    let plan = Plan { durability: durability(seed), steps, ..Plan::QUIET };
    World::new(seed, plan).with_consumer(ConsumerPlan { fault: Some(fault), ..consumer })
}

#[test]
fn a_consumer_leaves_a_slow_host_and_a_hung_one_once_and_within_one_and_a_half_seconds() {
    let slow = (1..=6).map(|seed| (HostFault::Slow, seed));
    let hung = (1..=4).map(|seed| (HostFault::Hung, 2 * seed));
    for (fault, seed) in slow.chain(hung) {
        let world = with_fault(fault, ConsumerPlan::QUIET, seed, 2800);
        assert_eq!(world.count_consumer_moves(), Ok(1), "{fault:?}, seed {seed}");
    }
}

#[test]
fn a_consumer_whose_probes_take_long_leaves_a_slow_host_and_no_other() {
    for seed in 1..=2 {
        let slow = with_fault(HostFault::Slow, ConsumerPlan::DISTANT, seed, 7000);
        assert_eq!(slow.count_consumer_moves(), Ok(1), "seed {seed}");
        let pauses = World::new(seed, Plan { pause: 100, ..Plan::QUIET });
        let moves = pauses.with_consumer(ConsumerPlan::DISTANT).count_consumer_moves();
        assert_eq!(moves, Ok(0), "seed {seed}");
    }
}

#[test]
fn a_consumer_that_takes_a_slow_host_for_current_is_found() {
    let blind = ConsumerPlan { is_blind: true, ..ConsumerPlan::QUIET };
    let error = with_fault(HostFault::Slow, blind, 1, 7000).run().unwrap_err();
    assert!(error.contains("is called current"), "{error}");
}

#[test]
fn hosts_that_join_and_are_silent_cost_nobody_the_lead() {
    let joins = |seed| Plan { durability: durability(seed), begun_by_one: true, ..Plan::QUIET };
    let all = run(joins, cases(10));
    assert!(
        all.answered > cases(1000) && all.leaders <= setting("CLUSTER_RUNS", cases(10)),
        "{all:?}"
    );
}

#[test]
fn hosts_that_start_from_a_snapshot_know_who_takes_part() {
    let joins = |seed| Plan {
        durability: durability(seed),
        begun_by_one: true,
        steps: 4000,
        crash: 200,
        ..Plan::QUIET
    };
    let all = run(joins, 20);
    assert!(all.answered > 2000 && all.crashes > 50, "{all:?}");
}

#[test]
fn hosts_with_slow_disks_keep_their_leader() {
    // Writes of up to 300 ms. A leader that hears nothing for 100 ms steps down.
    let slow = |seed| Plan { durability: durability(seed), write_steps: 300, ..Plan::QUIET };
    let all = run(slow, cases(10));
    assert!(
        all.answered > cases(1000) && all.leaders <= setting("CLUSTER_RUNS", cases(10)),
        "{all:?}"
    );
}

#[test]
fn nothing_that_was_answered_is_lost_whatever_network_and_hosts_do() {
    let runs = cases(200);
    let all = run(|seed| Plan::random(seed, durability(seed)), runs);
    let seen = all.leaders > 2 * runs
        && all.crashes > runs
        && all.cuts > runs
        && all.caught_up > runs / 10;
    assert!(all.answered > 100 * runs && seen, "too little has happened: {all:?}");
}

fn quiet_with(incident: Incident, seed: u64) -> Plan {
    Plan { incident: Some(incident), steps: 3000, write_steps: 2 + seed % 3, ..Plan::QUIET }
}

#[test]
fn a_leader_whose_disk_hangs_is_replaced() {
    run(|seed| quiet_with(Incident::HungDisk, seed), cases(10));
}

#[test]
fn a_leader_with_a_slow_disk_hands_over_unless_all_are_as_slow() {
    let runs = setting("CLUSTER_RUNS", 3);
    let with = |incident| run(|seed| Plan { steps: 9000, ..quiet_with(incident, seed) }, runs);
    assert_eq!(with(Incident::SlowDisk).leaders, 2 * runs);
    assert_eq!(with(Incident::SlightlySlowDisk).leaders, 2 * runs);
    assert_eq!(with(Incident::SlowDisks).leaders, runs);
}

#[test]
fn packet_loss_causes_few_elections_with_any_quorum() {
    let runs = setting("CLUSTER_RUNS", 3);
    for incident in [Incident::PacketLoss, Incident::PacketLossWithHostDown] {
        let all = run(|seed| Plan { steps: 30_000, ..quiet_with(incident, seed) }, runs);
        assert!(all.leaders <= 4 * runs && all.answered > 500 * runs, "{incident:?}: {all:?}");
    }
}

#[test]
fn a_dead_leader_is_replaced_at_once_whatever_came_before() {
    let plan = |seed| Plan { steps: 8500, ..quiet_with(Incident::CrashAfterTrouble, seed) };
    run(plan, cases(80));
}

#[test]
fn the_lead_goes_to_the_host_with_an_order_interface_and_stays_if_none_has_one() {
    run(|seed| quiet_with(Incident::OrderInterfacesDown, seed), cases(10));
}

#[test]
fn a_leader_can_be_removed_while_commands_flow() {
    let delayed = Faults { delay_max: 4, ..Faults::default() };
    run(|seed| Plan { network: delayed, ..quiet_with(Incident::RemovedLeader, seed) }, cases(20));
}

#[test]
fn a_removal_that_would_cost_the_quorum_is_rejected() {
    run(|seed| quiet_with(Incident::WrongRemoval, seed), cases(10));
}

#[test]
fn a_follower_that_was_restored_from_a_backup_rejoins_as_a_new_member() {
    let ended = run(|seed| quiet_with(Incident::RestoredBackup, seed), 10);
    // Only a heartbeat reveals it here, and only while it lacks a batch that it has acknowledged.
    assert!(ended.replaced > setting("CLUSTER_RUNS", 10) / 2, "{ended:?}");
}

#[test]
fn a_successor_has_in_memory_what_a_host_lacks_and_one_that_is_far_behind_reads_the_log() {
    for incident in [Incident::BehindAtFailover, Incident::FarBehindAtFailover] {
        run(|seed| quiet_with(incident, seed), cases(10));
    }
}

#[test]
fn a_wrong_clock_never_gets_into_the_log() {
    let skewed = |seed| Plan { crash: 100, cut: 100, ..quiet_with(Incident::SkewedClock, seed) };
    assert!(run(skewed, cases(20)).leaders > cases(40));
    let mut blind = (1..=20).filter_map(|seed| {
        World::new(seed, Plan { planted: Some(Planted::IgnoresClocks), ..skewed(seed) }).run().err()
    });
    assert!(blind.next().unwrap().contains("wrong clock"));
}

#[test]
#[ignore = "full tier: searches many seeds"]
fn planted_faults_are_found() {
    let with = [
        (Planted::ForgetsVote, Durability::Disk, 1),
        (Planted::ConfirmsEarly, Durability::Disk, 1),
        (Planted::DisksLie, Durability::Disk, 1),
        (Planted::ForgetsOldPrograms, Durability::Disk, 11),
        (Planted::ForgetsPower, Durability::Process, 45),
    ];
    for (fault, durability, likely_seed) in with {
        let is_found = testkit::tier::some_seed_finds(likely_seed, 200, |seed| {
            let random = Plan::random(seed, durability);
            let often = Plan { crash: 200, cut: 200, loses_disk: true, ..random };
            let plan = Plan { planted: Some(fault), ..often };
            World::new(seed, plan).run().is_err()
        });
        assert!(is_found, "200 runs have not found {fault:?}");
    }
}
