//! QuickFIX/J in all three FIX versions, with the published settings files, through a failover.

use super::{Clock, SETTINGS, Trader, libraries};
use crate::server::{operate, small};
use std::net::SocketAddr;
use testkit::rig::{Cluster, URING};

/// CompID, settings file, and how its version reports a partial fill.
pub(super) const SESSIONS: [(&str, &str, &str); 3] = [
    ("CLIENT3", SETTINGS, "150=F"),
    ("CLIENT4", include_str!("../../../../../../docs/examples/quickfix-j-4.2.cfg"), "20=0 150=1"),
    (
        "CLIENT5",
        include_str!("../../../../../../docs/examples/quickfix-j-5.0sp2.cfg"),
        "150=F 1057=N",
    ),
];

#[test]
fn quickfix_j_gets_missed_fills_from_the_new_leader_in_every_version() {
    let Some(libraries) = libraries() else { return };
    let mut cluster = Cluster::start(small(URING));
    let port = |address: &str| address.parse::<SocketAddr>().unwrap().port();
    let ports: Vec<_> =
        cluster.hosts.iter().map(|host| [host.address(), host.market_data()].map(port)).collect();
    let settings = SESSIONS.map(|(comp_id, settings, _)| settings.replace("CLIENT3", comp_id));
    let folder = cluster.hosts[0].directory().join("quickfix-j");
    let mut trader = Trader::with(libraries, &folder, &settings, &ports, Clock::Real);
    subscribe(&mut trader, "55=ACME");
    // Icebergs take turns, so a sale of 30 fills 10 of each.
    send_all(&mut trader, "D|11=a|21=1|55=ACME|54=1|38=50|111=10|40=2|44=5|59=1");
    expect_all(&mut trader, "application", "35=8 150=0 11=a");
    send_all(&mut trader, "G|11=b|41=a|21=1|55=ACME|54=1|38=60|111=10|40=2|44=6");
    expect_all(&mut trader, "application", "35=8 150=5 11=b 41=a 38=60 44=6");
    sell(&mut cluster, "CLIENT1");
    expect_fills(&mut trader, "14=10");
    expect_all(&mut trader, "data application", "35=X 269=2 270=6");

    // Each session misses a fill of the old leader and one of the new leader.
    trader.signal("STOP");
    let leader = cluster.leader();
    for (comp_id, ..) in SESSIONS {
        operate(&cluster.hosts[leader], &format!("disconnect {comp_id}")).unwrap();
    }
    sell(&mut cluster, "CLIENT2");
    cluster.fail_over();
    sell(&mut cluster, "CLIENT6");
    trader.story.clear();
    trader.signal("CONT");
    expect_fills(&mut trader, "43=Y 14=20");
    expect_fills(&mut trader, "43=Y 14=30");

    subscribe(&mut trader, "269=0 270=6 271=30");
    send_all(&mut trader, "F|11=c|41=b|55=ACME|54=1|38=60");
    expect_all(&mut trader, "application", "35=8 150=4 11=c 14=30");
    expect_all(&mut trader, "data application", "35=X 279=2 269=0");
    trader.finish();
}

/// Waits for all logons, and for snapshots with the fields of `book`.
fn subscribe(trader: &mut Trader, book: &str) {
    expect_all(trader, "logged on", "");
    expect_all(trader, "data logged on", "");
    send_all(trader, "V|262=md|263=1|264=0|265=1|269=0|269=1|269=2|55=ACME");
    expect_all(trader, "data application", &format!("35=W 262=md {book}"));
}

fn sell(cluster: &mut Cluster, comp_id: &str) {
    let mut seller = cluster.log_on(comp_id);
    seller.order("sale", "2", "30", "6");
    seller.expect_skipping("35=8 39=2");
}

pub(super) fn send_all(trader: &mut Trader, message: &str) {
    for (comp_id, ..) in SESSIONS {
        trader.send(&format!("{message}|49={comp_id}"));
    }
}

pub(super) fn expect_all(trader: &mut Trader, kind: &str, fields: &str) {
    for (comp_id, ..) in SESSIONS {
        trader.expect_unordered(kind, &format!("56={comp_id} {fields}"));
    }
}

fn expect_fills(trader: &mut Trader, fields: &str) {
    for (comp_id, _, fill) in SESSIONS {
        trader.expect_unordered("application", &format!("56={comp_id} {fill} 32=10 {fields}"));
    }
}
