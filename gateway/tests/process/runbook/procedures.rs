//! The runbook. Each procedure takes its commands from the manual.

use super::*;

/// Runs the lines `HOST$ COMMAND` under a heading of the runbook.
fn follow(rig: &mut Rig, heading: &str) {
    let manual = include_str!("../../../../docs/cluster.md");
    let section =
        manual.split(&format!("\n### {heading}\n")).nth(1).unwrap().split("\n#").next().unwrap();
    let steps: Vec<_> = section.lines().filter_map(|line| line.split_once("$ ")).collect();
    assert!(!steps.is_empty());
    for (host, command) in steps {
        if let Some(options) = command.strip_prefix("portcullis serve venue.toml --data data") {
            let mut serve = Command::new(program());
            serve.args(["serve", "venue.toml", "--data", "data"]).args(options.split_whitespace());
            serve.current_dir(rig[host].directory());
            rig[host].spawn_command(&mut serve);
        } else if let Some(arguments) = command.strip_prefix("portcullis ") {
            let output = rig[host].run(arguments);
            assert!(output.status.success(), "{command}: {output:?}");
        } else {
            assert!(
                Command::new("sh")
                    .args(["-c", command])
                    .current_dir(rig.path(host, ""))
                    .status()
                    .unwrap()
                    .success()
            );
        }
    }
}

#[test]
fn a_cluster_keeps_its_orders_through_every_change_of_its_hosts() {
    let mut rig = Rig::new();
    follow(&mut rig, "Create a cluster");
    rig.await_voters(&["a", "b", "c"]);
    rig.trade();

    follow(&mut rig, "Transfer leadership");
    assert_eq!(rig["b"].operate("cluster")["cluster"]["leader"], "b");
    rig.await_voters(&["a", "b", "c"]);

    rig.kill("c");
    follow(&mut rig, "Replace a host or its disk");
    rig.await_voters(&["a", "b", "c"]);
    rig.trade();

    rig.kill("c");
    rig.move_host(2, &free_address());
    follow(&mut rig, "Change an address");
    rig.await_voters(&["a", "b", "c"]);

    // Host a is away meanwhile, and must follow a leader that it has never heard of.
    rig.kill("a");
    rig.add_host();
    follow(&mut rig, "Add a host");
    rig.await_voters(&["b", "c", "d"]);
    rig["c"].operate_ok("cluster hand-over d");
    rig.start("a", "");
    rig.await_voters(&["a", "b", "c", "d"]);

    follow(&mut rig, "Remove a host");
    rig.await_exit("d", "was removed");
    rig.trade();
    assert_eq!(rig.members("a").len(), 3);
    rig["a"].await_healthy();
}

#[test]
fn a_follower_forwards_a_command_as_soon_as_it_knows_the_leader() {
    let mut rig = Rig::new().found();
    rig.await_voters(&["a", "b", "c"]);
    rig.hand_over("a");
    rig.kill("c");
    rig.start("c", "");
    wait_until("c follows", || rig["c"].operate("cluster")["cluster"]["leader"] == "a");
    rig["c"].operate_ok("phase ACME halted");
}

#[test]
fn one_survivor_recovers_from_a_lost_quorum() {
    let mut rig = Rig::new().found();
    rig.await_voters(&["a", "b", "c"]);
    let before = rig["a"].operate("cluster")["cluster"].take();
    ["a", "b", "c"].into_iter().for_each(|name| rig.kill(name));
    follow(&mut rig, "Recover from a lost quorum");
    rig.await_voters(&["a", "b", "c"]);
    assert_eq!(rig["c"].operate_ok("reopen")["warnings"], serde_json::Value::Null);
    rig.trade();
    let after = rig["c"].operate("cluster")["cluster"].take();
    assert_eq!((&after["logId"], after["timeline"].as_u64()), (&before["logId"], Some(2)));
    rig["a"].await_healthy();

    rig.kill("c");
    rig.copy(("c", "data.old"), ("c", "data"));
    rig.start("c", "");
    rig.await_exit("c", "recovered from a lost quorum");
    ["a", "b"].into_iter().for_each(|name| rig.kill(name));
    rig.start("c", "");
    rig.await_exit("c", "earlier timeline");
}

#[test]
fn a_leader_whose_program_was_replaced_steps_down_with_the_program_that_it_runs() {
    let installed = format!("{}/installed-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    std::fs::hard_link(program(), &installed).unwrap();
    let mut rig = Rig::new();
    let mut serve = rig["a"].serve_with(&installed);
    rig["a"].spawn_command(serve.arg("--first-host"));
    ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
    rig.await_voters(&["a", "b", "c"]);
    rig.hand_over("a");
    // As a package manager does it.
    std::fs::remove_file(&installed).unwrap();
    std::fs::write(&installed, "another version").unwrap();
    for leader in ["b", "a"] {
        rig.hand_over(leader);
        rig.await_voters(&["a", "b", "c"]);
    }
    std::fs::remove_file(&installed).unwrap();
    assert!(rig["a"].log().contains("Restarting as a follower"), "{}", rig["a"].log());
}
