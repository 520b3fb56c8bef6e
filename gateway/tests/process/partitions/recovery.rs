//! Recovery and fencing, with real processes.

use super::{bid, log_on, outcomes, recovery_of, start};
use serde_json::Value;
use testkit::rig::partitions::{await_link, clusters, second};
use testkit::rig::{MIO_SPLIT, Setup, URING, command, output};
use testkit::{Venue, wait_until};

#[test]
fn a_halted_start_takes_only_cancels_until_a_reopen_reaches_its_partition() {
    let (mut one, mut two, _cable) = start(&Setup::on(URING));
    let mut client = log_on(one.address(), "CLIENT1");
    client.send("D", &bid("a", "ACME"));
    client.expect("35=8 150=0");
    two.kill_9();
    one.kill_9();
    one.launch_with("--halted");
    assert_eq!(recovery_of(&one), "operator");
    assert!(one.operate_ok("resume *")["warnings"].to_string().contains("nothing trades"));
    assert_eq!(outcomes(&one.operate_ok("reopen")), [[1], [2]]);

    two.launch_with("--halted");
    await_link(&one, true);
    let mut client = log_on(one.address(), "CLIENT1");
    client.send("D", &bid("b", "ACME"));
    client.expect("35=8 150=8 11=b");
    client.send("F", "11=c|41=a|55=ACME|54=1|60=NOW|38=1|");
    client.expect("35=8 150=4");
    assert_eq!(outcomes(&one.operate_ok("reopen")), [vec![1, 2], vec![]]);
    client.send("D", &bid("d", "ACME"));
    client.expect("35=8 150=0");
}

#[test]
fn a_failover_of_either_partition_logs_no_recovery() {
    let setup = Setup::on(URING).set("venue.outage_ms", 100).set("venue.reopen_ms", 3_600_000);
    let [mut one, mut two] = clusters(&setup);
    two.start_all();
    one.settle();
    two.settle();
    await_link(one.leading_host(), true);
    let mut client = one.log_on("CLIENT1");
    for symbol in ["ACME", "BTC-USD"] {
        client.send("D", &bid(symbol, symbol));
        client.expect("35=8 150=0");
    }
    for cluster in [&mut two, &mut one] {
        // An idle log is older than the threshold, but its followers still hear the leader.
        std::thread::sleep(std::time::Duration::from_millis(200));
        cluster.fail_over();
        await_link(cluster.leading_host(), true);
        assert_eq!(cluster.ask_leader("status")["rows"][0]["recovery"], Value::Null);
    }

    // The same settings do halt a cluster that was down as a whole.
    one.hosts.iter_mut().filter(|host| host.is_running()).for_each(Venue::kill_9);
    std::thread::sleep(std::time::Duration::from_millis(200));
    one.start_all();
    wait_until("it is in recovery", || one.ask_leader("status")["rows"][0]["recovery"] == "outage");
}

#[test]
fn a_backup_that_is_started_beside_its_partition_is_turned_away() {
    let setup = Setup::on(MIO_SPLIT);
    let (one, mut two, _cable) = start(&setup);
    two.stop();
    let mut copy = second(&setup, &[one.log_stream().to_owned()]);
    std::fs::create_dir_all(copy.data()).unwrap();
    assert!(output(command("cp").arg("-aT").arg(two.data()).arg(copy.data())).status.success());
    await_link(&one, false);
    two.launch();
    await_link(&one, true);
    let losses = one.log().matches("partition 2: down").count();
    copy.launch();
    copy.await_log("another process is linked as partition 2");
    assert_eq!(outcomes(&one.operate_ok("block firm 2")), [vec![1, 2], vec![]]);
    assert_eq!(one.log().matches("partition 2: down").count(), losses);
}

#[test]
#[ignore = "full tier: it waits for the link's timeout"]
fn a_halt_that_was_given_during_a_pause_comes_before_the_overdue_uncross() {
    let setup = Setup::on(URING).real_timeouts().set("venue.reopen_ms", 1);
    let (one, two, _cable) = start(&setup.set("instrument[ACME].volatility_auction_ms", 8000));
    let mut clients = ["CLIENT1", "CLIENT2"].map(|comp_id| log_on(one.address(), comp_id));
    one.operate_ok("phase ACME volatility-auction");
    for (client, side) in clients.iter_mut().zip(["1", "2"]) {
        client.send("D", &bid("a", "ACME").replace("54=1", &format!("54={side}")));
        client.expect("35=8 150=0");
    }
    two.pause();
    await_link(&one, false);
    one.operate_ok("phase * halted");
    std::thread::sleep(std::time::Duration::from_secs(8));
    two.signal("CONT");
    await_link(&one, true);
    wait_until("the recovery has ended", || recovery_of(&two).is_null());
    clients[0].expect_silence();
    one.operate_ok("resume *");
    clients[0].expect("35=8 150=F");
}
