//! The statistics of the trading day in FIX market data.

use crate::admin_sessions::operate;
use testkit::rig::{Setup, URING};
use testkit::{FixClient, Venue};

/// Subscribes to full refreshes, and waits for open, high, low, average price and volume.
fn expect(venue: &Venue, [open, high, low, average, volume]: [u32; 5]) {
    let mut client = FixClient::connect(venue.market_data(), "CLIENT2");
    client.log_on();
    client.send("V", "262=r|263=1|264=0|265=0|267=5|269=4|269=7|269=8|269=9|269=B|146=1|55=ACME|");
    let message = client.expect_skipping(&format!("35=W 269=B|271={volume}"));
    assert!(
        message
            .has(&format!("269=4|270={open} 269=7|270={high} 269=8|270={low} 269=9|270={average}")),
        "{message}"
    );
}

#[test]
fn they_include_trades_before_a_restart_and_exclude_busted_volume() {
    let mut venue = Setup::on(URING).set("feed.snapshot_ms", 50).start();
    let mut client = venue.log_on("CLIENT1");
    for price in ["11", "14", "8", "12", "10"] {
        client.order(&format!("b{price}"), "1", "2", price);
        client.order(&format!("s{price}"), "2", "2", price);
        client.expect_skipping(&format!("150=F 11=s{price}"));
    }
    expect(&venue, [11, 14, 8, 11, 10]);
    venue.kill_9();
    venue.launch();
    operate(&venue, "bust 4");
    operate(&venue, "bust 5");
    expect(&venue, [11, 14, 8, 11, 6]);
}
