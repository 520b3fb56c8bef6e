//! Pinned threads across a step-down, and on cores outside the mask of the process.

use super::*;
use sys::threads::cpu;

/// The first and the last core of this process.
fn two_cores() -> Option<(usize, usize)> {
    if let [first, .., last] = cpu::allowed_cores().unwrap()[..] {
        return Some((first, last));
    }
    testkit::tier::skip("pinning needs two cores");
    None
}

/// Number of the host's threads that may run on `core`.
fn threads_on(rig: &Rig, name: &str, core: usize) -> usize {
    let tasks = std::fs::read_dir(format!("/proc/{}/task", rig[name].pid())).unwrap().flatten();
    let masks = tasks.filter_map(|task| {
        let status = std::fs::read_to_string(task.path().join("status")).ok()?;
        cpu::parse_core_list(status.split_once("Cpus_allowed_list:")?.1.lines().next()?)
    });
    masks.filter(|cores| cores.contains(&core)).count()
}

#[test]
fn only_the_hot_thread_may_run_on_its_core_before_and_after_a_step_down() {
    let Some((_, core)) = two_cores() else { return };
    let mut rig = Rig::new();
    rig["a"].configure(|config| config.set("host.gateway_core", core));
    // The kernel's io_uring workers would count as threads.
    rig.start("a", "--first-host --transport mio --placement fused");
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    for (leader, pinned) in [("a", 1), ("b", 0), ("a", 1)] {
        rig.await_voters(&["a", "b", "c"]);
        rig.hand_over(leader);
        wait_until("no other thread is there", || threads_on(&rig, "a", core) == pinned);
    }
    let cores = format!("· {} cores ·", cpu::allowed_cores().unwrap().len());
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
    rig["a"].await_log("· 2 cores ·");
    wait_until("the gateway is pinned", || threads_on(&rig, "a", isolated) == 1);
}
