//! The process that holds the memory of a cluster's host: it has nothing else, and it never
//! outlives the program that started it.

use super::venue::small;
use std::fs::{read_dir, read_link, read_to_string};
use testkit::rig::{Cluster, MIO, URING};
use testkit::{Venue, wait_until};

/// A field of `/proc/PID/status`; `None`: there is no such process.
fn status(pid: u32, field: &str) -> Option<String> {
    let text = read_to_string(format!("/proc/{pid}/status")).ok()?;
    text.lines().find_map(|line| Some(line.strip_prefix(field)?.trim().to_owned()))
}

/// Including zombies.
fn children(host: &Venue) -> Vec<u32> {
    let pids =
        read_dir("/proc").unwrap().filter_map(|it| it.ok()?.file_name().to_str()?.parse().ok());
    pids.filter(|pid| status(*pid, "PPid:") == Some(host.pid().to_string())).collect()
}

/// Waits until the host has exactly one child, which is not `previous`, and checks it.
fn holder(host: &Venue, previous: Option<u32>) -> u32 {
    let is_new =
        |pid| Some(pid) != previous && status(pid, "Name:") == Some("portcullis-mem".into());
    wait_until("one holder", || matches!(children(host)[..], [pid] if is_new(pid)));
    let pid = children(host)[0];
    let files = read_dir(format!("/proc/{pid}/fd")).unwrap();
    let files: Vec<_> = files.map(|it| read_link(it.unwrap().path()).unwrap()).collect();
    assert!(matches!(&files[..], [one] if one.to_string_lossy().starts_with("pipe:")), "{files:?}");
    let maps = |pid| read_to_string(format!("/proc/{pid}/maps")).unwrap();
    wait_until("the same address space", || maps(pid) == maps(host.pid()));
    let blocked = u64::from_str_radix(&status(pid, "SigBlk:").unwrap(), 16).unwrap();
    let handled_by_server = [2, 15]; // SIGINT and SIGTERM.
    assert!(handled_by_server.iter().all(|signal| blocked >> (signal - 1) & 1 == 1), "{blocked:x}");
    pid
}

#[test]
fn the_holder_of_the_memory_ends_with_a_step_down_a_crash_and_a_stop() {
    let mut cluster = Cluster::new(small(MIO));
    let leader = cluster.settle();
    let first = holder(&cluster.hosts[leader], None);
    cluster.hand_over(Cluster::name((leader + 1) % 3));
    let second = holder(&cluster.hosts[leader], Some(first));

    // From here on, reaping them is up to init.
    let has_ended = |pid| status(pid, "State:").is_none_or(|state| state.starts_with('Z'));
    cluster.hosts[leader].kill_9();
    wait_until("it ends after a crash", || has_ended(second));
    let other = (leader + 1) % 3;
    cluster.settle();
    let third = holder(&cluster.hosts[other], None);
    cluster.hosts[other].stop();
    wait_until("it ends after a stop", || has_ended(third));
}

#[test]
fn a_single_server_is_one_process() {
    let venue = small(URING).start();
    assert_eq!(children(&venue), [0; 0]);
}
