//! One command at partition 1 administers the venue, also while another partition is down.

use super::{bid, log_on, outcomes};
use serde_json::Value;
use testkit::rig::partitions::{await_link, clusters, further, second, start_both};
use testkit::rig::{LOG_KEY, MIO, Setup, URING};
use testkit::{FixClient, Venue, free_address, wait_until};

const NEW_SESSION: &str = "create session NEW firm=1 account=CLIENT1 password=text:new";
const TERMS: &str = "tick=1 lot=1 quantity_max=9";

fn with_direct_session() -> Setup {
    Setup::on(URING).set("session[CLIENT1].direct", true)
}

/// The command succeeds, and these partitions have it.
#[track_caller]
fn apply(venue: &Venue, command: &str, partitions: &[u64]) -> Value {
    let response = venue.operate_ok(command);
    assert_eq!(outcomes(&response), [partitions.to_vec(), Vec::new()], "{command}: {response}");
    response
}

/// The command succeeds without partition 2.
#[track_caller]
fn defer(venue: &Venue, command: &str) {
    let response = venue.operate_ok(command);
    assert_eq!(outcomes(&response), [[1], [2]], "{command}: {response}");
    assert!(
        response["warnings"].to_string().contains("partition 2 does not have it"),
        "{response}"
    );
}

fn enter(
    client: &mut FixClient,
    name: &str,
    symbol: &str,
    expected: &str,
) -> testkit::fix::Message {
    client.send("D", &bid(name, symbol));
    client.expect(&format!("35=8 11={name} {expected}"))
}

/// All that a copy must have.
fn reference_data(venue: &Venue) -> Vec<Value> {
    let kinds = [
        "instruments",
        "assets",
        "firms",
        "sessions",
        "admin-keys",
        "api-keys",
        "limits",
        "venue",
        "fees",
    ];
    kinds.map(|kind| venue.operate_ok(&format!("list {kind}"))["data"].take()).into()
}

#[test]
fn a_member_a_limit_and_a_revocation_are_one_command_each() {
    let [one, two] = start_both(&with_direct_session());
    for command in ["create firm 50", "create account 50/MAIN open_orders_max=1"] {
        apply(&one, command, &[1, 2]);
    }
    apply(&one, "create session NEW firm=50 account=MAIN direct=true password=text:new", &[1, 2]);
    let mut member = log_on(two.address(), "NEW");
    enter(&mut member, "a", "ACME", "150=0");
    enter(&mut member, "b", "ACME", "150=8");
    apply(&one, "set account 50/MAIN open_orders_max=2", &[1, 2]);
    enter(&mut member, "c", "ACME", "150=0");

    let mut here = log_on(one.address(), "NEW");
    assert_eq!(one.operate_ok("--dry-run close session NEW")["affected"], 2);
    assert_eq!(apply(&one, "close session NEW", &[1, 2])["affected"], 2);
    [&mut here, &mut member].into_iter().for_each(|client| _ = client.read_until_end());
    assert!(!FixClient::connect(two.address(), "NEW").try_log_on());
    assert_eq!(reference_data(&one), reference_data(&two));
}

#[test]
fn a_restarted_partition_accepts_no_logon_before_it_has_the_revocations() {
    let [one, mut two] = start_both(&with_direct_session());
    let address = two.address().to_owned();
    two.kill_9();
    defer(&one, "set session CLIENT1 password=text:other");
    std::thread::scope(|scope| {
        scope.spawn(|| two.launch());
        while std::net::TcpStream::connect(&address).is_err() {}
        assert!(!FixClient::connect(&address, "CLIENT1").try_log_on());
    });
}

#[test]
fn a_command_for_an_instrument_a_trade_or_an_order_reaches_its_partition() {
    let [one, two] = start_both(&Setup::on(MIO));
    let (mut buyer, mut seller) = (one.log_on("CLIENT1"), one.log_on("CLIENT2"));
    enter(&mut buyer, "a", "ACME", "150=0");
    seller.order("s", "2", "1", "10");
    let trade = buyer.expect("35=8 150=F").number("527");
    apply(&one, &format!("bust {trade}"), &[2]);
    buyer.collect_until("150=H");
    let order = enter(&mut log_on(one.address(), "CLIENT3"), "b", "ACME", "150=0").number("37");
    assert_eq!(apply(&one, &format!("cancel order {order}"), &[2])["affected"], 1);
    let halt = "--request-id halt phase ACME halted";
    assert!(
        apply(&one, halt, &[2])["repeated"].is_null()
            && apply(&one, halt, &[2])["repeated"] == true
    );
    assert_eq!(two.operate_ok("show instruments")["rows"][0]["phase"], "Halted");
    apply(&one, "resume ACME", &[2]);
    apply(&one, "phase BTC-USD halted", &[1]);

    let mut client = log_on(one.address(), "CLIENT4");
    ["ACME", "ETH-USD"]
        .into_iter()
        .for_each(|symbol| _ = enter(&mut client, symbol, symbol, "150=0"));
    assert_eq!(one.operate_ok("--dry-run kill firm 4")["affected"], 2);
    for _ in ["first", "retry"] {
        assert_eq!(apply(&one, "--request-id kill kill firm 4", &[1, 2])["affected"], 2);
    }
    assert_eq!(two.operate_ok("get request kill")["data"]["affected"], 1);
    let local = apply(&two, "unblock firm 4", &[2]);
    assert_eq!(local["warnings"][0], "it applies to partition 2 only");
}

#[test]
fn a_running_venue_gains_two_partitions_and_keeps_its_orders_and_blocks() {
    let setup =
        Setup::on(URING).set("log_stream.key", LOG_KEY).set("log_stream.listen", free_address());
    let one = setup.start();
    let (hosts, mut client) = ([one.log_stream().to_owned()], one.log_on("CLIENT1"));
    enter(&mut client, "old", "ACME", "150=0");
    for command in [NEW_SESSION, "block firm 2", "phase * halted"] {
        assert!(one.operate_ok(command)["partitions"].is_null());
    }
    let mut further = [second(&setup, &hosts), further(&setup, 3, &hosts)];
    further[0].launch();
    further[0].await_log("run `portcullis operate set venue partitions=2` there");
    defer(&one, "set venue partitions=2");
    await_link(&one, true);
    one.operate_ok("set venue partitions=3");
    further[1].launch();
    wait_until("both are linked", || one.operate("show links")["rows"][1]["up"] == true);
    for number in [2, 3] {
        apply(&one, &format!("create instrument P{number} {TERMS} partition={number}"), &[1, 2, 3]);
    }
    assert_eq!(further[1].operate_ok("show instruments")["rows"][0]["phase"], "Halted");
    apply(&one, "resume *", &[1, 2, 3]);
    let (mut member, mut blocked) = (one.log_on("NEW"), one.log_on("CLIENT2"));
    for symbol in ["P2", "P3"] {
        enter(&mut member, symbol, symbol, "150=0");
        enter(&mut blocked, symbol, symbol, "150=8");
    }
    client.send("AF", "584=s|585=7|");
    client.expect_skipping("35=8 150=I 11=old 912=Y");
    further.iter().for_each(|other| assert_eq!(reference_data(&one), reference_data(other)));
}

#[test]
fn the_copy_follows_a_failover_of_each_partition() {
    let [mut one, mut two] = clusters(&Setup::on(URING));
    two.start_all();
    one.settle();
    two.settle();
    let leader = one.fail_over();
    two.fail_over();
    await_link(one.leading_host(), true);
    await_link(two.leading_host(), true);
    let follower = one.running().find(|host| *host != leader).unwrap();
    apply(&one.hosts[follower], NEW_SESSION, &[1, 2]);
    apply(&one.hosts[follower], "reference ACME 10", &[2]);
    enter(&mut one.log_on("NEW"), "a", "ACME", "150=0");
}

#[test]
fn a_deposit_in_either_partition_funds_an_account_of_the_file_in_both() {
    let accounts = "[[account]]\nfirm = 1\nname = 'A'\n[[account]]\nfirm = 1\nname = 'B'";
    let (one, two, _cable) = super::start(&Setup::on(testkit::rig::URING).merge(accounts));
    one.operate_ok("ledger deposit 5 USD to=1/A reference=a");
    one.operate_ok("--partition 2 ledger deposit 5 USD to=1/B reference=b");
    for (venue, account) in [(&one, "A"), (&two, "A"), (&one, "B"), (&two, "B")] {
        let rows = venue.operate_ok(&format!("show accounts 1/{account}"))["rows"].take();
        assert_eq!(rows[0]["funded"], true, "{account}");
    }
}

#[test]
fn apply_takes_the_whole_file_of_a_host_with_partitions() {
    let [one, _two] = start_both(&Setup::on(URING));
    let file = one.directory().join("host.toml");
    let apply = |text: &str| {
        std::fs::write(&file, text).unwrap();
        one.operate(&format!("--dry-run apply {}", file.display()))
    };
    let demo = config::partitions::demo_with_partitions(2);
    let response = apply(&demo);
    assert_eq!(response["ok"], true, "{response}");
    assert!(!response["changes"].to_string().contains("\"partitions\""), "{response}");
    let error = apply(&demo.replace("number = 2\nfix", "number = 3\nfix"))["error"].to_string();
    assert!(error.contains("partition[0].number"), "{error}");
}
