//! A venue takes no empty or old directory for its log.

use std::process::Command;
use testkit::Venue;
use testkit::rig::{Setup, URING};

fn is_halted(venue: &Venue) -> bool {
    venue.operate_ok("status")["rows"][0]["recovery"] == "operator"
}

/// CLIENT1 buys from CLIENT2.
fn next_trade_id(venue: &Venue) -> u64 {
    let [mut buyer, mut seller] = ["CLIENT1", "CLIENT2"].map(|name| venue.connect(name));
    let id = testkit::fix::now_ns().to_string();
    for (client, side) in [(&mut buyer, "1"), (&mut seller, "2")] {
        client.log_on_with("141=Y|");
        client.order(&id, side, "1", "5");
    }
    buyer.expect_skipping("35=8 150=F").number("527")
}

#[test]
fn a_host_that_serves_other_machines_creates_its_log_only_when_told_to() {
    for key in ["fix.listen", "fix_market_data.listen"] {
        let mut venue = Setup::on(URING).set(key, "0.0.0.0:0").prepare();
        let error = venue.start_another();
        assert!(error.contains("has no log") && error.contains(" --first-host"), "{error}");
        assert!(!venue.data().exists());
        venue.launch_with("--first-host");
        venue.stop();
        venue.launch();
        venue.stop();

        // The volume is not mounted. The request for a service counts once.
        std::fs::remove_dir_all(venue.data()).unwrap();
        std::fs::create_dir_all(venue.data().join("lost+found")).unwrap();
        assert!(venue.start_another().contains("data/create-log"));
        std::fs::write(venue.data().join("create-log"), "").unwrap();
        venue.launch();
        assert!(!venue.data().join("create-log").exists());
    }
}

#[test]
fn a_restore_needs_a_log_and_waits_for_the_operator_also_across_a_restart() {
    let mut venue = Setup::on(URING).prepare();
    let refusal = venue.run("serve venue.toml --data data --restored");
    assert!(String::from_utf8_lossy(&refusal.stderr).contains("--restored: data has no log"));
    venue.launch();
    venue.stop();
    venue.launch_with("--restored");
    venue.kill_9();
    venue.launch();
    assert!(is_halted(&venue));
    // The operator repeats what the log has lost.
    venue.operate_ok("ledger withdrawal 5 USD from=1/CLIENT1 reference=lost");
    venue.operate_ok("reopen");
    assert!(next_trade_id(&venue) > 1 << 40);
}

#[test]
fn a_copy_gives_no_trade_id_twice_also_if_it_is_written_over_the_original() {
    let copy = |venue: &Venue, from: &str, to: &str| {
        let mut cp = Command::new("cp");
        assert!(
            cp.args(["-aT", from, to]).current_dir(venue.directory()).status().unwrap().success()
        );
    };
    for is_overwritten in [false, true] {
        let mut venue = Setup::on(URING).start();
        venue.stop();
        copy(&venue, "data", "backup");
        venue.launch();
        assert_eq!(next_trade_id(&venue), 1);
        venue.kill_9();
        if !is_overwritten {
            std::fs::remove_dir_all(venue.data()).unwrap();
        }
        copy(&venue, "backup", "data");
        venue.launch();
        let skipped = next_trade_id(&venue);
        assert!(skipped > 1 << 40);

        // It is the original now.
        venue.stop();
        venue.launch();
        assert_eq!(next_trade_id(&venue), skipped + 1);
    }
}
