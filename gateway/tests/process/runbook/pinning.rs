//! Pinned threads across a step-down, on cores outside the mask of the process, and on a dedicated
//! host.

use super::*;
use std::collections::BTreeSet;
use std::path::Path;
use sys::threads::cpu;
use testkit::rig::Setup;

/// The first and the last core of this process.
fn two_cores() -> Option<(usize, usize)> {
    if let [first, .., last] = cpu::allowed_cores().unwrap()[..] {
        return Some((first, last));
    }
    testkit::tier::skip("pinning needs two cores");
    None
}

/// Name and mask of each task of a process, including the kernel's workers.
fn tasks(pid: u32) -> Vec<(String, Vec<usize>)> {
    let tasks = std::fs::read_dir(format!("/proc/{pid}/task")).unwrap().flatten();
    let read = |task: std::fs::DirEntry| {
        let status = std::fs::read_to_string(task.path().join("status")).ok()?;
        let field = |name| status.lines().find_map(|line| line.strip_prefix(name));
        Some((field("Name:")?.trim().into(), cpu::parse_core_list(field("Cpus_allowed_list:")?)?))
    };
    tasks.filter_map(read).collect()
}

/// Number of the host's threads that may run on `core`.
fn threads_on(rig: &Rig, name: &str, core: usize) -> usize {
    tasks(rig[name].pid()).iter().filter(|(_, cores)| cores.contains(&core)).count()
}

/// What the banner says of a process with these CPUs.
fn cores_in_banner(cpus: &[usize]) -> String {
    let cpus = sys::threads::topology::read_topology(Path::new("/"), cpus).unwrap();
    let cores = BTreeSet::from_iter(cpus.iter().map(|cpu| cpu.core)).len();
    let quota = sys::threads::quota::read_quota(Path::new("/")).unwrap();
    format!("· {} cores ·", cores.min(quota.unwrap_or(cores)))
}

/// The plan that `check` prints, and the CPUs that it gives to single threads.
fn plan_of(venue: &testkit::Venue) -> (String, Vec<usize>) {
    let checked = venue.run(&format!("check --json {}", venue.config_file().display()));
    let checked: Value = serde_json::from_slice(&checked.stdout).unwrap();
    let plan = checked["cpus"].as_str().unwrap_or_else(|| panic!("{checked}"));
    let pinned = plan.rsplit_once(" · others ").unwrap().0.split(' ');
    (plan.into(), pinned.filter_map(cpu::parse_core_list).flatten().collect())
}

#[test]
fn on_a_dedicated_host_each_planned_cpu_has_one_thread() {
    if two_cores().is_none() {
        return;
    }
    let setup = Setup::on(URING).set("host.dedicated", true);
    let mut venue = setup.set("host.placement", "auto").remove("host.gateways").prepare();
    let (plan, pinned) = plan_of(&venue);
    venue.spawn_with("");
    venue.await_log(&format!("  CPUs        {plan}\n"));
    let is_alone_on = |cpu: &usize| {
        let there = tasks(venue.pid()).into_iter().filter(|(_, mask)| mask.contains(cpu));
        there.map(|(_, mask)| mask.len()).eq([1])
    };
    wait_until("each thread is pinned", || pinned.iter().all(is_alone_on));
    assert!(!pinned.is_empty(), "{plan}");
    venue.await_log("spin 50000, yield 0");
}

#[test]
fn a_dedicated_host_with_one_cpu_gets_a_warning_from_check_and_does_not_start() {
    let Some((core, _)) = two_cores() else { return };
    if !cpu::isolated_cores().unwrap().is_empty() {
        return testkit::tier::skip_for_kernel("the plan would use the isolated cores");
    }
    let venue = Setup::on(URING).set("host.dedicated", true).prepare();
    cpu::pin(core).unwrap(); // The programs inherit this mask.
    let checked = venue.run(&format!("check {}", venue.config_file().display()));
    let error = venue.start_another();
    cpu::unpin();
    assert!(checked.status.success());
    for text in [String::from_utf8(checked.stderr).unwrap(), error] {
        assert!(text.contains("need 2 CPUs, and this process has 1"), "{text}");
    }
}

#[test]
fn the_workers_of_io_uring_stay_off_the_core_of_a_follower_and_a_leader() {
    if two_cores().is_none() {
        return;
    }
    if net::stream::uring::probe().is_err() {
        return testkit::tier::skip_for_kernel("io_uring is not available here");
    }
    let mut rig = Rig::new();
    // A host is pinned while it follows, so every worker starts from a pinned thread.
    rig["a"].configure(|config| config.set("host.dedicated", true).set("host.placement", "fused"));
    let core = plan_of(&rig["a"]).1[0];
    rig.start("a", "--first-host --transport uring");
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    let mut has_seen_worker = false;
    for leader in ["a", "b", "a"] {
        rig.await_voters(&["a", "b", "c"]);
        rig.hand_over(leader);
        rig.trade();
        if leader == "b" {
            // A step-down restarts the process, which has its whole mask for a moment.
            rig["a"].await_log("following b");
        }
        let tasks = tasks(rig["a"].pid());
        let there = tasks.iter().filter(|(_, mask)| mask.contains(&core));
        assert_eq!(there.count(), 1, "{tasks:?}");
        has_seen_worker |= tasks.iter().any(|(name, _)| name.starts_with("iou-wrk"));
    }
    if !has_seen_worker {
        testkit::tier::skip_for_kernel("this file system writes without io_uring's workers");
    }
}

#[test]
fn only_the_hot_thread_may_run_on_its_core_before_and_after_a_step_down() {
    let Some((_, core)) = two_cores() else { return };
    let mut rig = Rig::new();
    rig["a"].configure(|config| config.set("host.gateway_core", core));
    rig.start("a", "--first-host --transport mio --placement fused");
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    for leader in ["a", "b", "a"] {
        rig.await_voters(&["a", "b", "c"]);
        rig.hand_over(leader);
        if leader == "b" {
            // The restarted process has no thread on the core until it follows.
            rig["a"].await_log("following b");
        }
        wait_until("no other thread is there", || threads_on(&rig, "a", core) == 1);
    }
    // A leader pins its thread before it prints the banner.
    wait_until("both banners are printed", || rig["a"].log().matches("\nready\n").count() == 2);
    let cores = cores_in_banner(&cpu::allowed_cores().unwrap());
    assert_eq!(rig["a"].log().matches(&cores).count(), 2, "{}", rig["a"].log());
}

#[test]
fn an_isolated_core_counts_when_the_configuration_names_it() {
    let Some((shared, isolated)) = two_cores() else { return };
    let mut rig = Rig::new();
    rig["a"].configure(|config| config.set("host.gateway_core", isolated));
    cpu::pin(shared).unwrap(); // The host inherits this mask.
    rig.start("a", "--first-host --transport mio");
    cpu::unpin();
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    rig.await_voters(&["a", "b", "c"]);
    rig.hand_over("a");
    rig["a"].await_log(&cores_in_banner(&[shared, isolated]));
    wait_until("the gateway is pinned", || threads_on(&rig, "a", isolated) == 1);
}

/// Dedicated hosts of different sizes choose different numbers.
#[test]
fn hosts_with_different_numbers_of_gateways_take_over_from_each_other() {
    let mut rig = Rig::new();
    rig.start("a", "--first-host --placement split --gateways 3");
    rig.start("b", "--placement fused");
    rig.start("c", "--placement split --gateways 2");
    for leader in ["a", "b", "c", "a"] {
        rig.await_voters(&["a", "b", "c"]);
        rig.hand_over(leader);
        (0..4).for_each(|_| rig.trade());
    }
}
