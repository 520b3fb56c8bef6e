//! `listen` joins between two snapshot cycles.

use testkit::rig::{MIO, Setup};
use testkit::wait_until;

#[test]
fn each_trade_has_its_symbol() {
    let venue = Setup::on(MIO).set("feed.snapshot_ms", 2000).start();
    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    let mut listener = venue.listen(&["--trades"]);
    let mut number = 0;
    wait_until("the listener has printed a trade", || {
        number += 1;
        buyer.order(&format!("b{number}"), "1", "1", "10");
        seller.order(&format!("s{number}"), "2", "1", "10");
        buyer.expect_skipping("35=8 150=F");
        seller.expect_skipping("35=8 150=F");
        listener.has(|line| line["type"] == "trade")
    });
    let lines = listener.finish();
    let mut trades = lines.iter().filter(|line| line["type"] == "trade");
    assert!(trades.all(|trade| trade["symbol"] == "ACME"), "{lines:?}");
}
