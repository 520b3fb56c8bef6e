//! Continues clusters whose credentials, ledger and reference data a release has logged.

use super::{
    adopted_hashes, assert_replays_agree, has_newest_rules, replay_as_recorded,
    start_without_one_host, unpack_into,
};
use crate::sbe::client::SbeClient;
use crate::sbe::schema::{Schema, XML};
use hmac::{Hmac, KeyInit, Mac};
use parking_lot::Mutex;
use serde_json::Value;
use std::net::TcpListener;
use std::process::Stdio;
use testkit::rig::{Cluster, LOG_KEY, OwnedChild, Setup, URING, http};
use testkit::{FixClient, Venue, free_address, wait_until};

const SHARE: &str = "GB00BK1PKQ95";
/// Its name has the same hash.
const OTHER_SHARE: &str = "GB00BMTS0Z37";

/// Most fixtures have the same addresses. Their tests queue here, where no timeout runs.
static TURN: Mutex<()> = Mutex::new(());

#[test]
fn a_cluster_of_135b187a_keeps_its_credentials_holds_and_asset_names() {
    continue_cluster("cluster-135b187a", "127.77.1.1:19000", check_the_implicit_account);
}

#[test]
fn a_cluster_of_bebad70d_also_keeps_its_renames_reversals_and_pending_approvals() {
    continue_cluster("cluster-bebad70d", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [402, 454], u64::MAX);
        assert_eq!(waits_for_operator(leader), Value::Null);
    });
}

#[test]
fn a_cluster_of_84a04c31_keeps_the_same_and_its_auctions_wait_for_the_operator() {
    continue_cluster("cluster-84a04c31", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [402, 468], 1_799_326_000);
        wait_until("the catalog has the setting", || waits_for_operator(leader) == true);
    });
}

#[test]
fn a_cluster_of_db69a91f_keeps_the_same_and_its_auctions_end_by_themselves() {
    continue_cluster("cluster-db69a91f", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [402, 469], 1_799_461_700);
        assert_eq!(waits_for_operator(leader), Value::Null);
    });
}

#[test]
fn a_cluster_of_56fe72d7_keeps_the_same() {
    continue_cluster("cluster-56fe72d7", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [402, 468], 1_799_541_800);
        assert_eq!(waits_for_operator(leader), Value::Null);
    });
}

#[test]
fn a_cluster_of_17ce9a74_keeps_the_same() {
    continue_cluster("cluster-17ce9a74", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [402, 468], 1_799_681_200);
        assert_eq!(waits_for_operator(leader), Value::Null);
    });
}

#[test]
fn a_cluster_of_9965fa34_keeps_the_same() {
    continue_cluster("cluster-9965fa34", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [402, 468], 1_799_763_300);
        assert_eq!(waits_for_operator(leader), Value::Null);
    });
}

#[test]
fn a_cluster_of_3785b1d2_keeps_the_same_and_its_bands_begin_auctions() {
    continue_cluster("cluster-3785b1d2", "127.77.2.1:19000", |leader| {
        trade_under_the_new_symbols(leader);
        continue_reversals_and_approvals(leader, [389, 455], 1_800_139_100);
        wait_until("no instrument has the earlier default", || {
            !leader.operate_ok("list instrument").to_string().contains(r#""reject""#)
        });
    });
}

fn waits_for_operator(host: &Venue) -> Value {
    host.operate_ok("get venue")["data"]["auctions_wait_for_operator"].take()
}

/// The hosts' addresses are in the log. The port `lock` keeps concurrent test runs apart.
fn continue_cluster(fixture: &str, lock: &str, check_more: impl FnOnce(&Venue)) {
    let _turn = TURN.lock();
    // Up to seven tests queue here, each with time limits of its own.
    let _locked = loop {
        match TcpListener::bind(lock) {
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse => {
                std::thread::sleep(std::time::Duration::from_millis(100));
            }
            bound => break bound.unwrap(),
        }
    };
    let mut cluster = Cluster::new(Setup::on(URING));
    for (n, host) in cluster.hosts.iter_mut().enumerate() {
        unpack_into(host, fixture, Cluster::name(n));
        assert_eq!(adopted_hashes(&replay_as_recorded(host)), 0);
        host.configure(|config| config.set("sbe.listen", free_address()));
    }
    start_without_one_host(&mut cluster);
    cluster.settle();
    wait_until("every host has the newest rules", || cluster.hosts.iter().all(has_newest_rules));
    let leader = cluster.elected_leader();
    let hosts = &mut cluster.hosts;
    let leader = &hosts[leader];

    assert_eq!(funds(leader, "70/DESK"), [format!("{SHARE} 490 90"), "USD 100 0".into()]);
    assert_eq!(funds(leader, "70/ANN"), ["USD 1000 200"]);
    check_session_credentials(leader);
    check_web_credentials(leader);
    continue_the_ledger(leader);
    continue_the_order(leader);
    let subscriptions =
        [format!("{SHARE} 400 0"), format!("{OTHER_SHARE} 8 0"), "USD 1000 0".into()];
    assert_eq!(funds(leader, "70/DESK"), subscriptions);
    // In the earlier releases, its fee plan has ended.
    leader.operate_ok("suspend account 70/ANN");
    assert_eq!(leader.operate("withdraw 1 USD 70/ANN")["result"], "NotActive");
    check_more(leader);

    hosts.iter_mut().for_each(Venue::kill_9);
    hosts.iter().for_each(assert_replays_agree);
}

/// `ASSET BALANCE RESERVED` for each asset of an account.
fn funds(host: &Venue, account: &str) -> Vec<String> {
    let table = host.operate_ok(&format!("show balances {account}"));
    let line = |row: &Value| {
        ["asset", "balance", "reserved"].map(|it| row[it].as_str().unwrap()).join(" ")
    };
    let mut lines: Vec<_> = table["rows"].as_array().unwrap().iter().map(line).collect();
    lines.sort();
    lines
}

fn log_on(host: &Venue, comp_id: &str, password: &str) -> Option<FixClient> {
    let mut client = host.connect(comp_id);
    client.send("A", &format!("98=0|108=30|141=Y|554={password}|"));
    client.next_in = 2;
    client.read_message()?.has("35=A").then_some(client)
}

fn check_session_credentials(host: &Venue) {
    assert!(log_on(host, "CLIENT5", "client5").is_none());
    assert!(log_on(host, "CLIENT5", "rotated").is_some());
    let mut signed = SbeClient::new("SIGNED".into(), true);
    signed.log_on(&Schema::read(XML), host.sbe_address()).unwrap();
}

fn check_web_credentials(host: &Venue) {
    let (address, accounts) = (free_address(), host.directory().join("accounts.toml"));
    let venue = format!("hosts = ['{}']\nsession = 'WEB1'\npassword = 'text:web1'", host.address());
    std::fs::write(&accounts, format!("[venue]\n{venue}")).unwrap();
    let mut command = testkit::rig::command(testkit::built("web", "portcullis-web"));
    command.args(["--listen", &address, "--key", LOG_KEY, "--from", host.log_stream()]);
    command.args(["--secrets-key", &host.config().text("host.secrets_key")]);
    let _web =
        OwnedChild(command.arg("--accounts").arg(accounts).stdout(Stdio::null()).spawn().unwrap());
    wait_until("the web gateway is ready", || {
        http::try_get(&address, "/ready").is_ok_and(|response| response.status == 200)
    });

    let [active, closed] = ["ann", "revoked"].map(|key| {
        let query = format!("recvWindow=60000&timestamp={}", testkit::fix::now_ns() / 1_000_000);
        let mac = Hmac::<sha2::Sha256>::new_from_slice(b"the-secret-of-ann").unwrap();
        let signature = hex::encode(mac.chain_update(&query).finalize().into_bytes());
        let path = format!("/api/v3/account?{query}&signature={signature}");
        http::send(&address, "GET", &path, &[("X-MBX-APIKEY", key)], "").unwrap()
    });
    assert_eq!([active.status, closed.status], [200, 401], "{active:?} {closed:?}");
    let balances = active.json()["balances"].take();
    let usd = balances.as_array().unwrap().iter().find(|it| it["asset"] == "USD").unwrap();
    assert_eq!([&usd["free"], &usd["locked"]], ["800.00000000", "200.00000000"]);

    let [active, closed] = [1, 0].map(|number| {
        let token = format!("Bearer the-token-of-the-wallet-service-{number}");
        http::send(&address, "GET", "/admin/v1/status", &[("Authorization", &token)], "").unwrap()
    });
    assert_eq!([active.status, closed.status], [200, 401], "{active:?} {closed:?}");
    assert_eq!(active.json()["data"]["role"], "treasury");
}

fn continue_the_ledger(host: &Venue) {
    let custody = format!("ledger deposit 500 {SHARE} to=70/DESK reference=custody");
    assert_eq!(host.operate_ok(&custody)["result"], "AlreadyBooked");
    assert_eq!(host.operate_ok("get ledger payout")["data"]["held"], "200");
    host.operate_ok("ledger withdrawal 200 USD from=70/ANN hold=payout reference=paid");
    assert_eq!(funds(host, "70/ANN"), ["USD 800 0"]);
    let other = format!("ledger deposit 8 {OTHER_SHARE} to=70/DESK reference=other");
    assert_eq!(host.operate(&other)["result"], "UnknownAsset");
    host.operate_ok(&format!("create asset {OTHER_SHARE}"));
    host.operate_ok(&other);
}

/// DESK keeps its sequence numbers, and sells the rest of its offer.
fn continue_the_order(host: &Venue) {
    let mut subscriptions = host.connect("DESK");
    subscriptions.next_out = 3;
    subscriptions.log_on_after_gap();
    let mut buyer = host.log_on("CLIENT4");
    buyer.send("D", "11=rest|55=SHARE|54=1|60=NOW|38=90|40=2|44=10|");
    subscriptions.expect_skipping("35=8 150=F 39=2 11=resting 32=90 14=100");
}

/// What 135b187a has left of a session that came before its account.
fn check_the_implicit_account(host: &Venue) {
    wait_until("its credit has ended", || {
        host.operate("get account 71/MAIN")["data"]["funded"] == true
    });
    let mut early = host.log_on("EARLY");
    early.send("D", "11=checked|55=SHARE|54=1|60=NOW|38=1|40=2|44=1|59=3|");
    early.expect_skipping("35=8 150=8 11=checked");
}

/// The first of each pair is in the newest snapshot, and the second only in the log.
fn trade_under_the_new_symbols(host: &Venue) {
    let mut seller = host.connect("CLIENT3");
    seller.log_on_with("141=Y|");
    for (comp_id, old, new) in [("CLIENT7", "ETH-USD", "ETHER-USD"), ("CLIENT8", "FB", "META")] {
        assert_eq!(host.operate(&format!("get instrument {old}"))["result"], "NotFound");
        let mut owner = host.connect(comp_id);
        owner.next_out = 3;
        owner.log_on_after_gap();
        seller.send("D", &format!("11={new}|55={new}|54=2|60=NOW|38=5|40=2|44=1|"));
        owner.expect_skipping(&format!("35=8 150=F 39=2 11=resting 55={new}"));
    }
}

/// The approvals last for a week from their recording, at least until `pending_until_s` in Unix
/// time. Those of bebad70d last for a week from the upgrade.
fn continue_reversals_and_approvals(host: &Venue, pending_ids: [u64; 2], pending_until_s: u64) {
    for (amount, reference) in [(200, "card-early"), (30, "card-late")] {
        let again = format!("reverse deposit {amount} EUR to=70/BOB reference={reference}");
        assert_eq!(host.operate_ok(&again)["result"], "AlreadyBooked");
    }
    assert_eq!(funds(host, "70/BOB"), ["EUR 900 0"]);
    let pending = || host.operate_ok("show approvals")["rows"].as_array().unwrap().clone();
    if testkit::fix::now_ns() / 1_000_000_000 > pending_until_s {
        return decide_old_approvals(host, pending_ids);
    }
    let ids: Vec<_> = pending().iter().map(|row| row["approval"].as_u64().unwrap()).collect();
    assert_eq!(ids, pending_ids);
    ids.iter().for_each(|id| drop(host.operate_ok(&format!("approve {id}"))));
    assert_eq!((funds(host, "70/BOB"), pending()), (vec!["EUR 45900 0".into()], vec![]));
}

/// Each deposit is booked if its approval is still pending, and otherwise known to have expired.
fn decide_old_approvals(host: &Venue, ids: [u64; 2]) {
    let mut balance = 900;
    for (id, amount) in ids.into_iter().zip([5000, 40_000]) {
        let response = host.operate(&format!("approve {id}"));
        if response["ok"] == true {
            balance += amount;
        } else {
            assert!(response.to_string().contains("expired"), "{response}");
        }
    }
    assert_eq!(funds(host, "70/BOB"), [format!("EUR {balance} 0")]);
}
