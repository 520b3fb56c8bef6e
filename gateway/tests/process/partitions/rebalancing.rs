//! A session changes between routed and direct, and an instrument moves, while the venue runs.

use super::{assert_rejected, bid, log_on, start};
use testkit::rig::partitions::await_link;
use testkit::rig::{Setup, URING};
use testkit::{FixClient, Venue, free_address, wait_until};

fn log_out(mut client: FixClient) {
    client.send("5", "");
    client.read_until_end();
}

fn trade(buyer: &mut FixClient, seller: &mut FixClient, name: &str) -> u64 {
    buyer.send("D", &bid(name, "ACME"));
    buyer.expect_skipping(&format!("35=8 150=0 11={name}"));
    seller.send("D", &bid(name, "ACME").replace("54=1", "54=2"));
    seller.expect_skipping(&format!("35=8 150=F 11={name}"));
    buyer.expect("35=8 150=F").number("527")
}

/// The last trade and the statistics of the day in ACME.
fn figures(viewer: &mut FixClient) -> Vec<String> {
    viewer.send("V", "262=f|263=0|264=0|267=6|269=2|269=4|269=7|269=8|269=9|269=B|146=1|55=ACME|");
    let snapshot = viewer.read_message().unwrap();
    let entries = snapshot.fields().filter(|(tag, _)| ["269", "270", "271"].contains(tag));
    entries.map(|(tag, value)| format!("{tag}={value}")).collect()
}

fn positions(venue: &Venue) -> Vec<String> {
    let table = venue.read_partition("show positions");
    let rows = table["rows"].as_array().unwrap().iter();
    rows.map(|row| row["position"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_session_trades_before_and_after_each_change_of_its_route() {
    let (one, mut two, _cable) = start(&Setup::on(URING));
    let mut seller = log_on(one.address(), "CLIENT2");
    let mut buyer = log_on(one.address(), "CLIENT1");
    for round in 0..4 {
        let becomes_direct = round % 2 == 0;
        let change = format!("set session CLIENT1 direct={becomes_direct}");
        trade(&mut buyer, &mut seller, &format!("t{round}"));
        assert_rejected(&one, &change, "is logged on");
        buyer.send("D", &bid(&format!("open{round}"), "ACME"));
        buyer.expect("35=8 150=0");
        log_out(buyer);
        assert_rejected(&one, &change, "in partition 2: has open orders");
        one.operate_ok("cancel session CLIENT1");
        one.operate_ok(&change);

        // The link survives a restart with the new definitions.
        two.kill_9();
        await_link(&one, false);
        assert_rejected(
            &one,
            &format!("set session CLIENT1 direct={}", !becomes_direct),
            "2 is down",
        );
        two.launch();
        await_link(&one, true);
        buyer = log_on(if becomes_direct { two.address() } else { one.address() }, "CLIENT1");
    }
    trade(&mut buyer, &mut seller, "last");
    assert_eq!(positions(&two), ["5", "-5"]);
}

#[test]
fn an_instrument_moves_there_and_back_with_its_positions_and_its_market_data() {
    let setup =
        Setup::on(URING).set("fix_market_data.listen", free_address()).set("feed.snapshot_ms", 50);
    let (one, two, _cable) = start(&setup);
    let mut buyer = log_on(one.address(), "CLIENT1");
    let mut seller = log_on(one.address(), "CLIENT2");
    let mut viewer = log_on(one.market_data(), "CLIENT2");
    let mut last_trade = trade(&mut buyer, &mut seller, "first");
    for (round, home) in (1..).zip([1, 2, 1]) {
        let [new, old] = if home == 1 { [&one, &two] } else { [&two, &one] };
        let command = format!("set instrument ACME partition={home}");
        // The statistics follow the books by some milliseconds.
        let mut before = Vec::new();
        wait_until("the volume has all trades", || {
            before = figures(&mut viewer);
            before.ends_with(&["269=B".into(), format!("271={round}")])
        });
        assert_rejected(&one, &command, "only while it is closed");
        one.operate_ok("close instrument ACME");
        assert_rejected(&one, &format!("{command} lot=2"), "cannot move and change");
        one.operate_ok(&command);
        wait_until("the positions have arrived", || !positions(new).is_empty());
        assert_eq!(positions(new), [round.to_string(), (-round).to_string()]);
        assert!(positions(old).is_empty());
        assert_rejected(&one, &format!("bust {last_trade}"), "");

        one.operate_ok("activate instrument ACME");
        wait_until("the figures are the same", || figures(&mut viewer) == before);
        if round == 1 {
            buyer.send("D", &format!("97=Y|{}", bid("first", "ACME")));
            buyer.expect_skipping("35=8 150=8 11=first 103=6");
        }
        seller.send("AD", &format!("568=q{round}|569=0|55=ACME|"));
        for _ in 0..round {
            seller.expect_skipping(&format!("35=AE 568=q{round}"));
        }
        last_trade = trade(&mut buyer, &mut seller, &format!("t{round}"));
        assert_eq!(last_trade >> 49, home - 1);
        one.operate_ok("phase ACME continuous");
        buyer.send(
            "D",
            &bid(&format!("rest{round}"), "ACME").replace("44=10", &format!("44={round}")),
        );
        buyer.expect("35=8 150=0");
        wait_until("market data has the order", || {
            viewer.send("V", "262=r|263=0|264=0|267=1|269=0|146=1|55=ACME|");
            viewer.read_message().unwrap().has(&format!("270={round}"))
        });
    }
}
