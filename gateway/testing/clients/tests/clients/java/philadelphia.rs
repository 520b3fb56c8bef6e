//! Philadelphia with its default configuration, which is FIX 4.2.

use super::{arguments, libraries, matches};
use crate::server::{Server, small};
use std::process::Command;
use testkit::rig::URING;

#[test]
fn philadelphia_logs_on_and_trades_with_its_defaults() {
    let Some(libraries) = libraries() else { return };
    let server = Server::start(small(URING));
    let mut seller = server.venue().log_on("CLIENT1");
    seller.order("sale", "2", "10", "5");
    seller.expect("35=8 150=0");

    let mut buyer = Command::new("java");
    buyer.args(arguments(libraries, "PhiladelphiaBuyer")).arg(server.port.to_string());
    let ran = buyer.output().unwrap();
    assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
    let reports = String::from_utf8(ran.stdout).unwrap();
    let is_fill = |line| matches(line, "35=8", "20=0 150=2 39=2 32=10 31=5");
    assert!(reports.lines().any(is_fill), "{reports}");
}

#[test]
fn philadelphia_recovers_a_missed_fill_while_it_trades() {
    let Some(libraries) = libraries() else { return };
    for sends_789 in [false, true] {
        let server = Server::start(small(URING));
        let mut member = server.venue().log_on("CLIENT3");
        member.order("resting", "1", "10", "10");
        member.expect("35=8 150=0");
        let (next_in, next_out) = (member.next_in, member.next_out);
        let mut seller = server.venue().log_on("CLIENT1");
        for n in 0..5 {
            seller.order(&format!("offer{n}"), "2", "1", "20");
            seller.expect("35=8 150=0");
        }
        seller.order("hit", "2", "1", "10");
        member.expect("35=8 150=F"); // Philadelphia continues from before this report.
        drop(member);
        testkit::wait_until("the session is free", || {
            let sessions = server.venue().operate("show sessions");
            sessions["rows"][2]["connected"] == false
        });

        let mut client = Command::new("java");
        client.args(arguments(libraries, "PhiladelphiaRecovery"));
        client.args([server.port.into(), next_in, next_out].map(|number| number.to_string()));
        let ran = testkit::rig::output(client.arg(sends_789.to_string()));
        assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
        let reports = String::from_utf8(ran.stdout).unwrap();
        let count = |fields| reports.lines().filter(|line| matches(line, "35=8", fields)).count();
        assert_eq!((count("11=resting 150=F"), count("11=sweep 150=F")), (1, 5), "{reports}");
    }
}
