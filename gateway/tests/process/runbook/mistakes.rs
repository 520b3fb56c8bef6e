//! Mistakes of operators, and wrong clocks.

use super::*;

#[test]
fn first_host_left_in_the_options_founds_one_cluster_once() {
    let mut rig = Rig::new();
    ["c", "b", "a"].into_iter().for_each(|name| rig.start(name, "--first-host"));
    rig.await_voters(&["a", "b", "c"]);
    rig.trade();
    rig.await_voters(&["a", "b", "c"]);
    ["b", "c"].into_iter().for_each(|name| rig.kill(name));
    rig.wipe("a");
    rig.start("a", "--first-host");
    rig["a"].await_log("ready to found");
    assert!(!rig.has_leader());
    ["b", "c"].into_iter().for_each(|name| rig.start(name, "--first-host"));
    rig.await_voters(&["a", "b", "c"]);
    rig.trade();
}

#[test]
#[ignore = "full tier: election timeouts"]
fn changes_that_would_stop_the_cluster_are_rejected() {
    let mut rig = Rig::with_short_timeout().found();
    rig.kill("c");
    rig.rejected("a", "cluster remove b", "no quorum");
    rig.rejected("b", "cluster hand-over c", "unreachable");
    assert!(rig.members("b").iter().any(|member| member["state"] == "unreachable"));
    rig["b"].operate_ok("cluster remove c");
    rig["a"].operate_ok("cluster remove b");
    rig.await_exit("b", "was removed");
    rig.rejected("a", "cluster remove a", "no quorum");
    rig.trade();
}

#[test]
fn a_directory_in_the_wrong_place_stops_with_the_fix() {
    let (mut rig, mut other) = (Rig::new().found(), Rig::new());
    // An empty host of another cluster has an address of this one.
    other["c"].configure(|config| config.set("cluster.hosts.b", rig["b"].log_stream()));
    other.start("c", "");
    other.await_exit("c", "host c of this cluster is running");

    ["b", "c"].into_iter().for_each(|name| rig.kill(name));
    rig.copy(("b", "data"), ("c", "data"));
    rig.start("c", "");
    rig.await_exit("c", "the data directory of host b");
    rig["c"].configure(|config| config.remove("cluster"));
    rig.start("c", "");
    rig.await_exit("c", "second venue");
    rig.start("b", "");
    rig.trade();
}

#[test]
fn a_restored_backup_forms_no_quorum_and_rejoins_as_a_new_member() {
    let mut rig = Rig::new().found();
    rig.kill("c");
    rig.copy(("c", "data"), ("c", "backup"));
    rig.start("c", "");
    let start_of_c = |rig: &Rig, host| {
        let state = |host| {
            storage::membership::StoredVote::open(&sys::RealDisk, &rig.path(host, "data"))
                .unwrap()
                .unwrap()
                .state
        };
        state(host).starts.get(&state("c").id).copied()
    };
    rig.await_voters(&["a", "b", "c"]);
    wait_until("b knows of this start", || start_of_c(&rig, "b") == start_of_c(&rig, "c"));
    // Only a and c have this order.
    rig.kill("b");
    rig.trade();
    ["a", "c"].into_iter().for_each(|name| rig.kill(name));
    rig.copy(("c", "backup"), ("c", "data"));
    ["c", "b"].into_iter().for_each(|name| rig.start(name, ""));
    rig["c"].await_log("rejoins as a new member");
    assert!(!rig.has_leader());
    rig.start("a", "");
    rig.await_voters(&["a", "b", "c"]);
    rig.trade();
}

#[test]
fn a_host_with_another_history_stops_and_stays_stopped() {
    let mut rig = Rig::new().found();
    rig.await_voters(&["a", "b", "c"]);
    for name in ["b", "c"] {
        rig.kill(name);
        rig.copy((name, "data"), (name, "backup"));
    }
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    rig.await_voters(&["a", "b", "c"]);
    rig.trade();
    rig.await_voters(&["a", "b", "c"]);
    // A majority goes back in time, which nothing can prevent.
    ["a", "b", "c"].into_iter().for_each(|name| rig.kill(name));
    for name in ["b", "c"] {
        rig.copy((name, "backup"), (name, "data"));
        rig.start(name, "");
    }
    rig.orders -= 1;
    rig.trade();
    for _ in 0..2 {
        rig.start("a", "");
        rig.await_exit("a", "has diverged");
    }
    rig.trade();
}

#[test]
#[ignore = "full tier: election timeouts"]
fn a_host_that_only_sends_does_not_count_as_healthy() {
    let mut rig = Rig::with_short_timeout().found();
    rig.kill("c");
    rig["c"].configure(|config| config.set("cluster.hosts.c", free_address()));
    rig.start("c", "");
    rig["c"].await_log("but it listens on port");
    let is_cut_off = |m: &Value| {
        m["name"] == "c" && m["address"] != rig["c"].log_stream() && m["batchesBehind"].is_null()
    };
    wait_until("it is cut off", || rig.members("a").iter().any(is_cut_off));
    rig.trade();
    rig.rejected("a", "cluster remove b", "no quorum");
}

/// The environment of a host whose clock is two days ahead.
fn fast_clock() -> Option<Vec<(&'static str, String)>> {
    let mut libraries = std::fs::read_dir("/usr/lib")
        .unwrap()
        .map(|entry| entry.unwrap().path().join("faketime/libfaketimeMT.so.1"));
    let Some(library) = libraries.find(|path| path.exists()) else {
        testkit::tier::skip("no libfaketime (Debian package faketime)");
        return None;
    };
    Some(vec![
        ("LD_PRELOAD", library.display().to_string()),
        ("FAKETIME", "+2d".into()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
    ])
}

#[test]
#[ignore = "full tier: libfaketime"]
fn only_a_majority_advances_the_log_by_a_wrong_clock_and_elections_outlast_it() {
    let (Some(fast), mut rig) = (fast_clock(), Rig::with_short_timeout()) else { return };
    rig["a"].environment = fast.clone();
    rig.start("a", "--first-host");
    rig.start("b", "");
    rig["a"].await_log("the clocks of a and b differ");
    assert!(!rig.has_leader());
    rig["c"].environment = fast;
    rig.start("c", "");
    rig.await_voters(&["a", "b", "c"]);
    for host in &mut rig.hosts {
        host.kill_9();
        host.environment.clear();
    }
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    rig.trade();
}

#[test]
#[ignore = "full tier: libfaketime"]
fn a_host_with_a_wrong_clock_does_not_lead() {
    let Some(fast) = fast_clock() else { return };
    let mut rig = Rig::with_short_timeout().found();
    rig.kill("b");
    rig["b"].environment = fast;
    rig.start("b", "");
    rig.await_voters(&["a", "b", "c"]);
    rig.rejected("a", "cluster hand-over b", "clock skewed");
    // Only b can win the next election, because c lacks this order.
    rig.kill("c");
    rig.trade();
    rig.kill("a");
    rig.start("c", "");
    rig.trade();
    assert_eq!(rig.leader(), Cluster::number("c"));
    assert_eq!(rig.ask_leader("status")["rows"][0]["logAheadOfClockSeconds"], 0);
}
