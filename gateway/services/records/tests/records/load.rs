//! A venue for followers of its log, large order books, and the memory that they cost. The tests of
//! `portcullis-web` use this too.

use testkit::rig::{LOG_KEY, Setup, Transport};
use testkit::{FixClient, Venue, free_address};

/// The demo venue with a log stream on a fixed port, and without rate limits.
pub(crate) fn setup(transport: Transport) -> Setup {
    Setup::on(transport)
        .set("log_stream.listen", free_address())
        .set("log_stream.key", LOG_KEY)
        .set("host.durability", "process")
        .set("fix.rate_soft", 100_000_000)
        .set("fix.rate_hard", 100_000_000)
}

/// Enters `count` GTC orders for 0.001 BTC at 60000. `count` is a multiple of 100.
pub(crate) fn rest_orders(client: &mut FixClient, side: u8, count: usize) {
    for n in 1..=count {
        client.send(
            "D",
            &format!("11=o{n}|55=BTC-USD|54={side}|60=NOW|38=0.001|40=2|44=60000|59=1|"),
        );
        if n % 100 == 0 {
            (0..100).for_each(|_| drop(client.expect("35=8 150=0")));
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
    venue.operate_ok(&format!("phase BTC-USD {phase}"));
}

pub(crate) fn peak_rss_mib(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let kib = status.split_once("VmHWM:").unwrap().1.split_whitespace().next().unwrap();
    kib.parse::<u64>().unwrap() / 1024
}
