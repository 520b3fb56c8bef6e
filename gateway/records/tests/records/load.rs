//! Large order books, and the memory that they cost. The tests of `portcullis-web` use this too.

use std::process::Command;
use testkit::{FixClient, Venue};

/// Enters `count` GTC orders for 0.001 BTC at 60000. `count` is a multiple of 100.
pub(crate) fn rest_orders(client: &mut FixClient, side: u8, count: usize) {
    for n in 1..=count {
        client.send(
            "D",
            &format!("11=o{n}|55=BTC-USD|54={side}|60=NOW|38=0.001|40=2|44=60000|59=1|"),
        );
        if n % 100 == 0 {
            (0..100).for_each(|_| drop(client.expect("35=8 150=0")));
            std::thread::sleep(std::time::Duration::from_millis(3)); // Below the rate limit.
        }
    }
}

/// Fills an auction so that its uncross is one command with this many trades.
pub(crate) fn crossed_auction(venue: &Venue, trades: usize) -> [FixClient; 2] {
    set_phase(venue, "opening-auction");
    [1, 2].map(|side| {
        let mut client = venue.log_on(&format!("CLIENT{side}"));
        rest_orders(&mut client, side, trades);
        client
    })
}

pub(crate) fn set_phase(venue: &Venue, phase: &str) {
    let mut command = Command::new(testkit::program());
    command.args(["operate", "--data"]).arg(venue.data()).args(["phase", "BTC-USD", phase]);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

pub(crate) fn peak_rss_mib(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let kib = status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap();
    kib.parse::<u64>().unwrap() / 1024
}
