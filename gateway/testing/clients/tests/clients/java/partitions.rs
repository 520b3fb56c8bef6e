//! QuickFIX/J in all three FIX versions trades two partitions through one connection each, while
//! both fail over.

use super::failover::{SESSIONS, expect_all, send_all};
use super::{Clock, Trader, libraries};
use crate::server::small;
use std::net::SocketAddr;
use testkit::rig::URING;
use testkit::rig::partitions::{await_link, clusters};

#[test]
fn quickfix_j_trades_and_queries_two_partitions_through_their_failovers() {
    let Some(libraries) = libraries() else { return };
    let [mut one, mut two] = clusters(&small(URING));
    two.start_all();
    one.settle();
    two.settle();
    let port = |address: &str| address.parse::<SocketAddr>().unwrap().port();
    let ports =
        Vec::from_iter(one.hosts.iter().map(|host| [host.address(), host.market_data()].map(port)));
    let settings = SESSIONS.map(|(comp_id, settings, _)| settings.replace("CLIENT3", comp_id));
    let folder = one.hosts[0].directory().join("quickfix-j");
    let mut trader = Trader::with(libraries, &folder, &settings, &ports, Clock::Real);
    expect_all(&mut trader, "logged on", "");
    for round in 1..=3 {
        await_link(one.leading_host(), true);
        for symbol in ["BTC-USD", "ACME"] {
            let name = format!("11={symbol}{round}");
            send_all(&mut trader, &format!("D|{name}|21=1|55={symbol}|54=1|38=1|40=2|44=10|59=1"));
            expect_all(&mut trader, "application", &format!("35=8 150=0 {name}"));
            send_all(&mut trader, &format!("H|11={symbol}1|55={symbol}|54=1"));
            expect_all(&mut trader, "application", &format!("35=8 17=0 39=0 11={symbol}1"));
        }
        // FIX 4.2 has no such request.
        for comp_id in ["CLIENT3", "CLIENT5"] {
            trader.send(&format!("AF|584=s{round}|585=7|49={comp_id}"));
            trader.expect("application", &format!("56={comp_id} 11=ACME{round} 584=s{round}"));
            trader.expect("application", &format!("56={comp_id} 11=BTC-USD{round} 912=Y"));
        }
        trader.story.clear();
        if round == 1 {
            two.fail_over();
            await_link(two.leading_host(), true);
        } else if round == 2 {
            one.fail_over();
            expect_all(&mut trader, "logged on", "");
        }
    }
    trader.send("q|11=all|530=7|49=CLIENT3");
    trader.expect("application", "35=r 11=all 533=6");
    trader.finish();
}
