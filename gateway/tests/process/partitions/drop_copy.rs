//! One drop copy session at partition 1 gets the executions of partition 2 exactly once.

use super::{log_on, start};
use testkit::rig::partitions::{await_link, clusters, first, link_metric, second};
use testkit::rig::{MIO_SPLIT, Setup, Transport, URING};
use testkit::{FixClient, Venue, transport_tests, wait_until};

/// The ExecID before the first one of partition 2.
const EXEC_IDS: u64 = 1 << 49;

/// CLIENT1 is direct, and CLIENT8 is the drop copy session of its firm.
fn linked(setup: Setup) -> Setup {
    setup
        .set("session[CLIENT1].direct", true)
        .set("session[CLIENT8].drop_copy", true)
        .set("session[CLIENT8].firm", 1)
        .set("session[CLIENT8].account", "CLIENT1")
}

/// Sends orders that trade with each other, and returns when the venue is at work on them.
fn begin_burst(two: &Venue, round: u32) -> FixClient {
    let mut trader = FixClient::connect(two.address(), "CLIENT1");
    wait_until("the session is free", || {
        trader = FixClient::connect(two.address(), "CLIENT1");
        trader.send("A", "98=0|108=3600|141=Y|553=CLIENT1|554=client1|");
        trader.read_message().is_some_and(|response| response.has("35=A"))
    });
    let order = |n| format!("11={round}-{n}|55=ACME|54={}|60=NOW|38=1|40=2|44=10|", 1 + n % 2);
    let burst = Vec::from_iter((0..600).map(|n| trader.message("D", &order(n))));
    trader.send_bytes(&burst.concat());
    trader.collect_until(&format!("11={round}-40"));
    trader
}

/// Every report of partition 2 is for firm 1, so the copies have all ExecIDs up to a last order's.
fn assert_all_copies(two: &Venue, mut copy: FixClient) {
    let mut trader = begin_burst(two, 99);
    trader.order("last", "1", "1", "1");
    let last = trader.collect_until("11=last").pop().unwrap().number("17");
    copy.collect_until("11=last");
    copy.send("2", "7=1|16=0|");
    let stored = copy.collect_until("11=last");
    let ids = stored.iter().filter(|it| it.kind() == "8").map(|report| report.number("17"));
    assert!(ids.eq(EXEC_IDS + 1..=last), "{} messages up to {last}", stored.len());
}

transport_tests!(each_execution_is_copied_once_whichever_side_is_killed_or_cut_off, URING);
fn each_execution_is_copied_once_whichever_side_is_killed_or_cut_off(on: Transport) {
    let setup = linked(Setup::on(on).set("fix.rate_soft", 100_000).set("fix.rate_hard", 100_000));
    let (mut one, mut two, cable) = start(&setup);
    let mut copy = one.log_on("CLIENT8");
    for round in 0..6 {
        await_link(&two, true);
        let _trader = begin_burst(&two, round);
        match round % 3 {
            0 => {
                two.kill_9();
                two.launch();
            }
            1 => {
                one.kill_9();
                one.launch();
                copy = one.reconnect(&copy);
            }
            _ => {
                cable.cut();
                await_link(&one, false);
                cable.mend();
            }
        }
    }
    assert_all_copies(&two, copy);
    wait_until("all is confirmed", || link_metric(&two, "queue_bytes") == Some(0.0));
    assert_eq!(link_metric(&two, "queued_total"), link_metric(&one, "received_total"));
    two.stop();
    one.stop();
    for (venue, data) in [(&one, one.data()), (&two, two.data().join("partition-2"))] {
        let replayed =
            venue.run(&format!("journal replay --check-message-stores {}", data.display()));
        assert!(replayed.status.success(), "{replayed:?}");
    }
}

#[test]
fn the_link_follows_a_failover_of_the_first_partition() {
    let setup =
        linked(Setup::on(URING).set("fix.rate_soft", 100_000).set("fix.rate_hard", 100_000));
    let [mut cluster, _] = clusters(&setup);
    let hosts = Vec::from_iter(cluster.hosts.iter().map(|host| host.log_stream().to_owned()));
    cluster.settle();
    let mut two = second(&setup, &hosts);
    two.launch();
    let copy = cluster.log_on("CLIENT8");
    await_link(&two, true);
    let trader = begin_burst(&two, 0);
    cluster.fail_over();
    drop(trader);
    assert_all_copies(&two, cluster.leading_host().reconnect(&copy));
}

#[test]
fn a_copy_that_has_waited_keeps_its_transact_time_and_is_sent_now() {
    let (one, two, cable) = start(&linked(Setup::on(MIO_SPLIT)));
    cable.cut();
    await_link(&two, false);
    let mut trader = log_on(two.address(), "CLIENT1");
    trader.send("D", "11=a|55=ACME|54=1|60=NOW|38=9|111=3|40=2|44=10|");
    let original = trader.expect("35=8 150=0 111=3");
    wait_until("it has waited", || link_metric(&two, "lag_seconds") > Some(0.01));
    let mut copy = one.log_on("CLIENT8");
    cable.mend();
    let copied = copy.expect("35=8 150=0 11=a 55=ACME 111=3 115=CLIENT1");
    assert_eq!(
        ["60", "37", "17"].map(|tag| copied.get(tag)),
        ["60", "37", "17"].map(|tag| original.get(tag))
    );
    assert!(copied.get("52") > copied.get("60"));

    let mut elsewhere = FixClient::connect(two.address(), "CLIENT8");
    elsewhere.send("A", "98=0|108=30|553=CLIENT8|554=client8|");
    assert_eq!(elsewhere.expect("35=5").get("58"), Some("log on at partition 1"));
}

#[test]
fn a_partition_with_another_key_is_not_linked() {
    let setup = linked(Setup::on(URING));
    let mut one = first(&setup);
    one.launch();
    let other = setup.set("log_stream.key", "text:another key than the first");
    let mut two = second(&other, &[one.log_stream().to_owned()]);
    two.launch();
    two.await_log("the other end has another key");
    assert_eq!(link_metric(&one, "up"), Some(0.0));
}

#[test]
fn a_drop_copy_lists_the_open_orders_quotes_and_trades_of_its_firm_in_both_partitions() {
    let (one, _two, _cable) =
        start(&linked(Setup::on(URING)).set("session[CLIENT1].direct", false));
    let mut copy = one.log_on("CLIENT8");
    let (mut member, mut other) = (one.log_on("CLIENT1"), one.log_on("CLIENT2"));
    for symbol in ["BTC-USD", "ACME"] {
        member.send("D", &super::bid(symbol, symbol).replace("38=1", "38=2"));
        member.expect_skipping("35=8 150=0");
    }
    member.send("S", "117=quote|55=ACME|132=5|134=1|133=20|135=1|");
    other.order("sale", "2", "1", "10");
    let trade_id = member.expect_skipping("35=8 150=F").number("527");
    other.order("foreign", "1", "1", "1");
    other.expect_skipping("35=8 150=0 11=foreign");

    copy.send("AF", "584=open|585=7|");
    let reports = copy.collect_until("584=open 912=Y");
    let row =
        |it: &testkit::fix::Message| ["55", "44", "151"].map(|tag| it.get(tag).unwrap()).join(" ");
    let mut rows = Vec::from_iter(reports.iter().filter(|it| it.has("584=open")).map(row));
    rows.sort();
    assert_eq!(rows, ["ACME 10 1", "ACME 20 1", "ACME 5 1", "BTC-USD 10 2"]);
    copy.send("AD", "568=trades|569=0|");
    copy.collect_until(&format!("35=AE 568=trades 527={trade_id} 912=Y"));
    copy.send("q", "11=cancel|60=NOW|530=7|");
    copy.collect_until("35=j 380=6 372=q");
}
