//! Long asset names are exact, even if their hashes are equal.

use super::*;
use std::collections::BTreeMap;
use testkit::rig::{Cluster, MIO, Setup};

/// Two shares of the London Stock Exchange whose names have the same hash.
const FIRST: &str = "GB00BK1PKQ95";
const SECOND: &str = "GB00BMTS0Z37";

const STEPS: &str = "quote=USD tick=1 lot=1 quantity_max=1000";

fn setup() -> Setup {
    Setup::on(MIO).set("limits.orders_max", 1000).set("host.durability", "process")
}

/// The balances of an account in both shares.
fn shares(host: &Venue, account: &str) -> [String; 2] {
    let rows = done(host, &format!("show balances {account}"))["rows"].take();
    let rows = rows.as_array().unwrap().iter();
    let balances: BTreeMap<_, _> = rows
        .map(|row| (row["asset"].as_str().unwrap(), row["balance"].as_str().unwrap()))
        .collect();
    [FIRST, SECOND].map(|name| balances.get(name).copied().unwrap_or("0").to_owned())
}

/// The first report of an order at the price 1.
fn order(client: &mut FixClient, side: u8, qty: u32, symbol: &str) -> testkit::fix::Message {
    let id = testkit::fix::now_ns();
    client.send("D", &format!("11={id}|55={symbol}|54={side}|60=NOW|38={qty}|40=2|44=1|59=1|"));
    client.expect_skipping(&format!("35=8 11={id}"))
}

#[test]
fn a_name_that_is_not_listed_moves_no_other_asset() {
    let venue = setup().start();
    onboard(&venue);
    done(&venue, &format!("create instrument ONE base={FIRST} {STEPS}"));
    done(&venue, &format!("deposit 7 {FIRST} 70/MAIN"));
    let code = engine::state::risk::assets::asset_code(FIRST.as_bytes()).unwrap();
    assert_eq!(engine::state::risk::assets::asset_code(SECOND.as_bytes()), Some(code));
    let code = str::from_utf8(&code).unwrap();
    for name in [SECOND, code] {
        for command in [
            format!("deposit 1 {name} 70/MAIN"),
            format!("withdraw 1 {name} 70/MAIN"),
            format!("ledger deposit 1 {name} to=70/MAIN reference=r"),
            format!("ledger withdrawal 1 {name} from=70/MAIN reference=r"),
            format!("ledger transfer 1 {name} from=70/MAIN to=1/CLIENT1 reference=r"),
            format!("ledger hold 1 {name} from=70/MAIN reference=r"),
            format!("ledger fee-payout 1 {name} reference=r"),
            format!("--dry-run ledger deposit 1 {name} to=70/MAIN reference=r"),
        ] {
            let response = rejected(&venue, &command, &format!("no such asset: {name}"));
            assert_eq!(response["result"], "UnknownAsset");
            assert!(response["error"].as_str().unwrap().contains("create asset"), "{response}");
        }
        let deposit = format!("set account 70/MAIN deposit={{'{name}'='1'}}");
        rejected(&venue, &deposit, "no instrument has this asset");
        rejected(&venue, &format!("suspend asset {name}"), "NotFound");
    }
    rejected(&venue, &format!("create instrument TWO base={code} {STEPS}"), "abbreviation");
    assert_eq!(shares(&venue, "70/MAIN"), ["7", "0"]);

    // A retry gets the first response, and the reference is still free.
    let deposit = format!("ledger deposit 5 {SECOND} to=70/MAIN reference=r");
    let mut first = rejected(&venue, &format!("--request-id early {deposit}"), "UnknownAsset");
    done(&venue, &format!("create asset {SECOND}"));
    first["repeated"] = true.into();
    assert_eq!(response(&venue, &format!("--request-id early {deposit}")), first);
    done(&venue, &deposit);
    assert_eq!(shares(&venue, "70/MAIN"), ["7", "5"]);
}

#[test]
fn names_with_the_same_hash_stay_apart_across_a_failover_and_a_snapshot() {
    let mut cluster = Cluster::start(setup().set("host.snapshot_commands", 20));
    let leader = cluster.leader();
    let host = &cluster.hosts[leader];
    onboard(host);
    for (symbol, name, amount) in [("ONE", FIRST, 100), ("TWO", SECOND, 20)] {
        done(host, &format!("create instrument {symbol} base={name} {STEPS}"));
        done(host, &format!("ledger deposit {amount} {name} to=70/MAIN reference={symbol}"));
    }
    let listed = done(host, &format!("suspend asset {FIRST}"))["sequence"].as_u64().unwrap();

    cluster.hosts[leader].kill_9();
    let leader = cluster.settle();
    let host = &cluster.hosts[leader];
    rejected(host, &format!("withdraw 1 {FIRST} 70/MAIN"), "NotActive");
    done(host, &format!("withdraw 1 {SECOND} 70/MAIN"));
    let mut seller = host.log_on("NEW");
    assert!(order(&mut seller, 2, 20, "TWO").has("150=8"));
    assert!(order(&mut seller, 2, 4, "TWO").has("150=0"));
    order(&mut host.log_on("CLIENT1"), 1, 4, "TWO");
    seller.expect_skipping("35=8 150=F");

    testkit::wait_until("every host has a snapshot with both assets", || {
        seller.send("0", "");
        cluster.hosts.iter().all(|host| {
            let folder = host.data().join("snapshots");
            let snapshots = sys::Disk::list(&sys::RealDisk, &folder, ".snap").unwrap();
            snapshots.last() > Some(&folder.join(format!("{listed:020}.snap")))
        })
    });
    cluster.hosts.iter_mut().for_each(Venue::kill_9);
    let leader = cluster.settle();
    let host = &cluster.hosts[leader];
    done(host, &format!("deposit 2 {SECOND} 1/CLIENT1"));
    assert_eq!([shares(host, "70/MAIN"), shares(host, "1/CLIENT1")], [["100", "15"], ["0", "6"]]);
    assert_eq!(get(host, "ledger TWO")["entry"]["asset"], SECOND);
    let mut client = log_on(host.address(), "NEW", "new").unwrap();
    client.send("BB", "909=b|");
    client.expect_skipping(&format!("35=BA 15={FIRST} 922=100"));
    client.expect_skipping(&format!("35=BA 15={SECOND} 922=15"));
}

#[test]
fn a_file_and_an_import_pay_each_first_deposit_in_its_own_asset() {
    let pair = |symbol: &str, base: &str, quote: &str| {
        format!(
            "[[instrument]]\nsymbol = '{symbol}'\nbase = '{base}'\nquote = '{quote}'\n\
             tick = '1'\nlot = '1'\nquantity_max = '9'"
        )
    };
    let mut venue = setup()
        .merge(&pair("SWAP", SECOND, FIRST))
        .set(&format!("account[CLIENT1].deposit.{FIRST}"), "1")
        .set(&format!("account[CLIENT1].deposit.{SECOND}"), "2")
        .start();
    assert_eq!(shares(&venue, "1/CLIENT1"), ["1", "2"]);

    // The log's codes count, not the order of the file.
    venue.configure(|config| {
        config
            .remove("instrument[SWAP]")
            .merge(&pair("ONE", FIRST, "USD"))
            .merge(&pair("SWAP", SECOND, FIRST))
            .set(&format!("account[CLIENT2].deposit.{FIRST}"), "3")
    });
    restart(&mut venue);
    let file = venue.directory().join("accounts.csv");
    std::fs::write(&file, format!("firm,name,deposit {FIRST},deposit {SECOND}\n2,CLIENT2,9,4\n"))
        .unwrap();
    for _ in 0..2 {
        assert!(run(&venue, &format!("import accounts {}", file.display())).status.success());
    }
    assert_eq!(
        [shares(&venue, "1/CLIENT1"), shares(&venue, "2/CLIENT2")],
        [["1", "2"], ["3", "4"]]
    );
}

#[test]
fn a_truncation_names_the_assets_of_the_deposits_that_it_drops() {
    let mut venue = setup().start();
    for name in [FIRST, SECOND] {
        done(&venue, &format!("create asset {name}"));
    }
    let from = done(&venue, &format!("deposit 1 {SECOND} 1/CLIENT1"))["sequence"].take();
    done(&venue, &format!("ledger deposit 2 {FIRST} to=1/CLIENT1 reference=r"));
    venue.stop();
    let preview = venue.journal("truncate", &["--from", &from.to_string()]);
    let preview = String::from_utf8(preview.stdout).unwrap();
    for (command, name) in [(" Transfer ", SECOND), (" LedgerPost ", FIRST)] {
        let end = format!("(asset {name})");
        assert!(preview.lines().any(|it| it.contains(command) && it.ends_with(&end)), "{preview}");
    }
}
