//! Partition 1 shows the problems of all, and a routed order is timed where it is matched.

use super::{bid, start};
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{MIO, Setup};
use testkit::{Venue, wait_until};

#[test]
fn status_and_top_name_a_partition_that_is_down_or_halted() {
    let (one, mut two, _cable) = start(&Setup::on(MIO));
    two.stop();
    assert_eq!(await_raised("LinkDown", || one.problems())["subject"], "2");

    two.launch_with("--halted");
    await_cleared("LinkDown", || one.problems());
    let of_all = || one.operate_ok("--partition all status")["current_problems"].clone();
    assert_eq!(await_raised("RecoveryLasts", of_all)["partition"], 2);
    let line = "page: RecoveryLasts in partition 2: recovery (operator)";
    let data = one.data().display().to_string();
    assert!(
        String::from_utf8(one.run(&format!("top --once --data {data}")).stdout)
            .unwrap()
            .contains(line)
    );
    let status =
        String::from_utf8(one.run(&format!("operate --data {data} status")).stderr).unwrap();
    assert!(status.contains(line) && status.contains("operate reopen"), "{status}");
    two.operate_ok("reopen");
    await_cleared("RecoveryLasts", || one.problems());
}

#[test]
fn a_routed_order_counts_once_in_the_latency() {
    let (one, two, _cable) =
        start(&Setup::on(MIO).set("host.gateways", 2).set("host.placement", "split"));
    let samples = |venue: &Venue| {
        venue.operate_ok("timings")["timings"]["commit_and_match"]["count"].as_u64().unwrap()
    };
    let mut client = one.log_on("CLIENT1");
    let before = samples(&one);
    for number in 0..10 {
        client.send("D", &bid(&format!("a{number}"), "ACME"));
        client.expect("35=8 150=0");
    }
    wait_until("partition 2 has timed them", || samples(&two) >= 10);
    assert_eq!([samples(&one), samples(&two)], [before, 10]);
}
