//! Philadelphia with its default configuration, which is FIX 4.2.

use super::{arguments, libraries, matches};
use crate::server::{Server, small};
use std::process::Command;
use testkit::internal::URING;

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
