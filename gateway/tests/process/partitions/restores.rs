//! The manual's backup and restore, for either partition.

use super::{assert_rejected, bid, log_on, recovery_of, start};
use serde_json::Value;
use std::path::PathBuf;
use testkit::rig::partitions::await_link;
use testkit::rig::{LOG_KEY, Setup, URING, command, output};
use testkit::{Venue, wait_until};

/// Returns the copy, and what `follow` has warned of.
fn back_up(venue: &Venue, directory: PathBuf) -> (PathBuf, String) {
    let mut follow = command(testkit::program());
    follow.args(["follow", "--once", "--from", venue.log_stream(), "--key", LOG_KEY]);
    let followed = output(follow.arg("--data").arg(&directory));
    assert!(followed.status.success(), "{followed:?}");
    (directory, String::from_utf8(followed.stderr).unwrap())
}

/// `None`: the directory is lost.
fn replace_data(venue: &mut Venue, backup: Option<PathBuf>) {
    venue.kill_9();
    let of_second = venue.data().join("partition-2");
    let data = if of_second.exists() { of_second } else { venue.data() };
    std::fs::remove_dir_all(&data).unwrap();
    backup.into_iter().for_each(|backup| std::fs::rename(backup, &data).unwrap());
}

fn placed(venue: &Venue) -> f64 {
    let balances = venue.read_partition("show balances 1/CLIENT1");
    let row = balances["rows"].as_array().unwrap().iter().find(|row| row["asset"] == "USD");
    row.map_or(0.0, |row| row["balance"].as_str().unwrap().parse().unwrap())
}

/// Returns the list of what was lost.
fn reconcile(one: &Venue, two: &Venue) -> String {
    one.operate_ok("set venue link_epoch=2");
    await_reconciliation(one, two);
    one.operate_ok("reopen --dry-run")["warnings"].to_string()
}

fn await_reconciliation(one: &Venue, two: &Venue) {
    await_link(one, true);
    wait_until("both have reconciled", || {
        [one, two].iter().all(|it| recovery_of(it) == "operator")
    });
}

#[test]
fn a_restored_second_partition_loses_no_funds_and_repeats_no_trade_id() {
    let (one, mut two, _cable) = start(&Setup::on(URING));
    let owned = placed(&one);
    let mut buyer = log_on(one.address(), "CLIENT1");
    let mut seller = log_on(one.address(), "CLIENT2");
    buyer.send("D", &bid("a", "ACME"));
    buyer.expect("35=8 150=0");
    let (backup, warning) = back_up(&two, two.directory().join("backup"));
    assert!(warning.contains("has only partition 2, and lacks partition 1"), "{warning}");
    seller.send("D", &bid("s", "ACME").replace("54=1", "54=2"));
    let lost_id = buyer.expect("35=8 150=F").number("527");
    one.operate_ok("ledger transfer 500 USD from=1/CLIENT1 to_partition=2 reference=wire");

    // It halts by itself, although nobody has said --halted.
    replace_data(&mut two, Some(backup));
    two.launch();
    wait_until("it has halted", || recovery_of(&two).to_string().contains("operator"));
    let lost = reconcile(&one, &two);
    for expected in
        ["corrected by 500 USD", "partition 2 has lost at least", "partition 2: 1 orders are open"]
    {
        assert!(lost.contains(expected), "{lost}");
    }
    assert_eq!(placed(&one) + placed(&two), owned);
    buyer.expect("35=j 380=0");
    buyer.expect("35=5");

    one.operate_ok("reopen");
    let mut buyer = log_on(one.address(), "CLIENT1");
    log_on(one.address(), "CLIENT2").send("D", &bid("t", "ACME").replace("54=1", "54=2"));
    assert!(buyer.expect("35=8 150=F 11=a").number("527") > lost_id);
    one.await_healthy();
}

#[test]
fn a_restored_first_partition_adopts_what_it_has_lost_and_waits_for_the_others() {
    let (mut one, mut two, _cable) = start(&Setup::on(URING));
    let owned = placed(&one);
    let (backup, _) = back_up(&one, one.directory().join("backup"));
    let verify = |json: &[&str]| {
        output(command(testkit::program()).args(["journal", "verify"]).arg(&backup).args(json))
    };
    assert!(
        String::from_utf8(verify(&[]).stdout)
            .unwrap()
            .contains("partition 2: NOT IN THIS DIRECTORY")
    );
    back_up(&two, backup.join("partition-2"));
    assert!(one.run("journal verify backup/partition-2").status.success());
    let report: Value = serde_json::from_slice(&verify(&["--json"]).stdout).unwrap();
    assert!(
        report["further"][0]["partition"] == 2 && report["missing"] == Value::Array(vec![]),
        "{report}"
    );
    for lost in [
        "create account 1/NEW shared=true",
        "create session DESK-A firm=1 account=NEW password=text:secret",
        "create session DESK-B firm=1 account=NEW password=text:desk-b",
        "suspend session CLIENT2",
        "set instrument ACME symbol=APEX",
        "create instrument LATE partition=2 tick=1 lot=1 quantity_max=100",
        "ledger transfer 500 USD from=1/CLIENT1 to_partition=2 reference=wire",
    ] {
        one.operate_ok(lost);
    }
    // The command responds while the funds are in transit.
    wait_until("partition 2 has the transfer", || placed(&two) == 500.0);

    two.kill_9();
    replace_data(&mut one, Some(backup));
    one.launch_with("--halted");
    assert_rejected(&one, "create session OTHER firm=1 account=CLIENT1", "from before a restore");
    one.operate_ok("set venue link_epoch=2");
    assert_rejected(&one, "reopen", "waits for partition 2");
    assert_rejected(
        &one,
        "ledger deposit 1 USD to=1/CLIENT1 reference=early",
        "waits for partition 2",
    );
    two.launch();
    let lost = reconcile(&one, &two);
    assert!(lost.contains("DESK-B was lost") && lost.contains("corrected by -500 USD"), "{lost}");
    assert!(lost.contains("session CLIENT2 was different"), "{lost}");
    assert_eq!(lost.matches("was different").count(), 1, "{lost}");
    assert_eq!(placed(&one) + placed(&two), owned);

    one.operate_ok("reopen");
    let mut client = log_on(one.address(), "DESK-B");
    for symbol in ["APEX", "LATE"] {
        client.send("D", &bid(symbol, symbol));
        client.expect(&format!("35=8 150=0 55={symbol}"));
    }
    one.await_healthy();
}

#[test]
fn an_empty_directory_replaces_a_partition_only_on_request() {
    let (mut one, mut two, _cable) = start(&Setup::on(URING));
    let owned = placed(&one);
    one.operate_ok("ledger transfer 500 USD from=1/CLIENT1 to_partition=2 reference=wire");
    replace_data(&mut two, None);
    await_link(&one, false);
    for command in ["status", "set venue link_epoch=2"] {
        one.operate_ok(command);
        two.spawn();
        assert_eq!(two.wait_for_exit(), Some(1));
        assert!(two.log().contains("has traded before, and this data directory is empty"));
    }
    two.launch_with("--halted");
    reconcile(&one, &two);
    assert_eq!(placed(&one), owned);
    one.operate_ok("reopen");

    // Partition 1 learns it from the others.
    replace_data(&mut one, None);
    one.launch();
    one.await_log("knows a later log of partition 1");
    wait_until("it has halted", || recovery_of(&one) == "operator");
}

#[test]
fn a_second_restore_with_the_same_epoch_repeats_no_trade_id() {
    let (mut one, mut two, _cable) = start(&Setup::on(URING));
    let backups = ["first", "second"]
        .map(|name| [&one, &two].map(|it| back_up(it, it.directory().join(name)).0));
    let ids = backups.map(|[of_one, of_two]| {
        replace_data(&mut one, Some(of_one));
        replace_data(&mut two, Some(of_two));
        one.launch_with("--halted");
        two.launch_with("--halted");
        reconcile(&one, &two);
        one.operate_ok("reopen");
        let mut buyer = log_on(one.address(), "CLIENT1");
        buyer.send("D", &bid("a", "ACME"));
        buyer.expect("35=8 150=0");
        log_on(one.address(), "CLIENT2").send("D", &bid("s", "ACME").replace("54=1", "54=2"));
        let id = buyer.expect("35=8 150=F").number("527");
        // The ids follow the second in which an epoch begins.
        std::thread::sleep(std::time::Duration::from_secs(1));
        id
    });
    assert!(ids[0] < ids[1], "{ids:?}");
}

#[test]
fn an_empty_first_partition_does_not_trade_beside_the_log_of_another() {
    let (mut one, mut two, _cable) = start(&Setup::on(URING));
    two.stop();
    replace_data(&mut one, None);
    std::fs::create_dir(one.data()).unwrap();
    std::fs::rename(two.data().join("partition-2"), one.data().join("partition-2")).unwrap();
    one.spawn();
    assert_eq!(one.wait_for_exit(), Some(1));
    assert!(one.log().contains("partition 1 has no log"), "{}", one.log());
    one.launch_with("--halted");
    assert_eq!(recovery_of(&one), "operator");
}

fn first_position(venue: &Venue) -> Option<String> {
    venue.operate_ok("show positions")["rows"][0]["position"].as_str().map(String::from)
}

#[test]
fn a_restored_position_that_does_not_fit_a_raised_lot_links_once_it_is_lowered() {
    let (one, mut two, _cable) = start(&Setup::on(URING));
    one.operate_ok("position adjust ACME 1/CLIENT1 7");
    let (backup, _) = back_up(&two, two.directory().join("backup"));
    one.operate_ok("position adjust ACME 1/CLIENT1 3");
    one.operate_ok("set instrument ACME lot=5");

    replace_data(&mut two, Some(backup));
    two.launch_with("--halted");
    one.operate_ok("set venue link_epoch=2");
    two.await_log("not a multiple of the new lot; use a lot that divides the old one");
    one.operate_ok("set instrument ACME lot=1");
    await_reconciliation(&one, &two);
    assert_eq!(first_position(&two).unwrap(), "7");
}
