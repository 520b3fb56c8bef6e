//! A cluster under a library that stands in for Onload (`preload.c`).

use super::*;

#[test]
fn a_preloaded_stack_sees_every_socket_call_of_three_hosts() {
    let mut rig = Rig::new();
    let library = rig.path("a", "libonload-counting.so");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/process/runbook/preload.c");
    let mut cc = Command::new("cc");
    cc.args(["-shared", "-fPIC", "-Wall", "-Wextra", source, "-ldl", "-o"]).arg(&library);
    assert!(cc.status().unwrap().success());
    for host in &mut rig.hosts {
        host.environment.push(("LD_PRELOAD", library.display().to_string()));
    }
    rig.configure(|config| config.set("host.transport", "auto").set("feed.transport", "burst"));
    rig.start("a", "--first-host --placement fused");
    rig.start("b", "--placement split");
    rig.start("c", "--placement fused");
    for leader in ["a", "b"] {
        rig.await_voters(&["a", "b", "c"]);
        rig.hand_over(leader);
        rig.trade();
        rig[leader].await_log("transport   mio (Onload is preloaded)");
        rig[leader].await_log("Onload is preloaded: packets are sent one by one");
    }
    rig.await_voters(&["a", "b", "c"]);
    for name in ["a", "b", "c"] {
        let calls = std::fs::read(rig.path(name, "calls")).unwrap();
        let counts: Vec<_> = calls.as_chunks().0.iter().copied().map(u64::from_ne_bytes).collect();
        assert!(counts.len() == 5 && !counts.contains(&0), "{name}: {counts:?}");
    }
}
