//! The venue runs under callgrind, so that its hot thread can be counted (docs/performance-services.md).

use std::process::Command;
use testkit::rig::{MIO, Setup, Transport, URING};
use testkit::{FixClient, free_address, program, tier};

const TRADES: u64 = 50;
/// No engine matches an order and encodes its reports in fewer instructions.
const TRADE_INSTRUCTIONS_MIN: u64 = 1000;

/// Instructions in a profile, in total.
fn total(profile: &str) -> u64 {
    let total = profile.lines().find_map(|line| line.strip_prefix("totals: "));
    total.expect("the profile is complete").parse().unwrap()
}

fn count_hot_thread(transport: Transport) {
    if !tier::has_program("valgrind") {
        return;
    }
    let address = free_address();
    let mut venue = Setup::on(transport).set("fix.listen", &address).prepare();
    let serve = venue.serve_with(program());
    let mut callgrind = Command::new("valgrind");
    callgrind.args(["--tool=callgrind", "--fair-sched=yes", "--separate-threads=yes"]);
    callgrind.args(["--toggle-collect=*threads::run_fused", "--callgrind-out-file=callgrind.out"]);
    callgrind.arg(program()).args(serve.get_args()).current_dir(venue.directory());
    venue.spawn_command(&mut callgrind);
    testkit::wait_until("the venue is ready", || {
        assert_eq!(venue.has_ended(), None, "{}", venue.log());
        venue.log().lines().any(|line| line == "ready")
    });

    let [mut buyer, mut seller] = ["CLIENT1", "CLIENT2"].map(|name| {
        let mut client = FixClient::connect(&address, name);
        client.log_on();
        client
    });
    for trade in 0..TRADES {
        let order = |side| format!("11={trade}|55=BTC-USD|54={side}|60=NOW|38=0.01|40=2|44=60000|");
        buyer.send("D", &order(1));
        buyer.expect("35=8 150=0");
        seller.send("D", &order(2));
        seller.expect_skipping("35=8 150=F");
        buyer.expect("35=8 150=F");
    }
    venue.stop();

    // The main thread becomes the hot thread.
    let profile = std::fs::read_to_string(venue.directory().join("callgrind.out-01")).unwrap();
    assert!(total(&profile) > TRADES * TRADE_INSTRUCTIONS_MIN, "{}", total(&profile));
    for stage in ["codecs::fix::inbound", "engine::rules::orders", "codecs::fix::outbound"] {
        assert!(profile.contains(stage), "the hot thread has not run {stage}");
    }
}

#[test]
#[ignore = "full tier: valgrind"]
fn the_hot_thread_is_counted_with_epoll() {
    count_hot_thread(MIO);
}

#[test]
#[ignore = "full tier: valgrind"]
fn the_hot_thread_is_counted_with_io_uring() {
    count_hot_thread(URING);
}
