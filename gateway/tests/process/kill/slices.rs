//! Kills the venue between two slices of a mass cancel (docs/rulebook.md, "Slices").

use super::story;
use testkit::fix::Message;
use testkit::rig::{MIO, Setup};
use testkit::{FixClient, Venue};

const ORDERS: usize = 1000;
/// On a busy host, the mass cancel can finish before the signal is sent.
const ATTEMPTS_MAX: usize = 5;

#[test]
#[ignore = "full tier: a race with the mass cancel"]
fn a_restart_finishes_a_mass_cancel_and_none_of_its_orders_trades() {
    let (mut venue, maker, taker) = (0..ATTEMPTS_MAX)
        .find_map(|_| kill_during_mass_cancel())
        .expect("a kill before the last slice");
    venue.launch();

    let mut taker = venue.reconnect(&taker);
    taker.send("H", "11=crossing|55=ACME|54=2|");
    taker.expect("35=8 150=I 39=0 14=0 151=1");

    let reports = resend_reports(&mut venue.reconnect(&maker));
    let (summary, executions) = reports.split_last().unwrap();
    assert!(summary.has(&format!("35=r 11=all 533={ORDERS}")), "{summary}");
    let mut exec_types = vec![String::new(); ORDERS];
    for report in executions {
        exec_types[report.number("11") as usize] += report.get("150").unwrap();
    }
    for (order, exec_types) in exec_types.iter().enumerate() {
        assert_eq!(exec_types, "04", "order {order} must be New, then Canceled");
    }
}

/// Returns the killed venue, the owner of the orders, and a client whose crossing order is in the
/// log. `None`: the log has all cancels.
fn kill_during_mass_cancel() -> Option<(Venue, FixClient, FixClient)> {
    let mut venue = Setup::on(MIO).set("limits.slice_steps", 1).start();
    let (mut maker, mut taker) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    for order in 0..ORDERS {
        maker.order(&order.to_string(), "1", "1", "10");
    }
    maker.expect_skipping(&format!("35=8 150=0 11={}", ORDERS - 1));
    maker.send("q", "11=all|530=7|60=NOW|");
    maker.expect("35=8 150=4");
    // The first order waits. The response to the second proves that both are committed.
    taker.order("crossing", "2", "1", "10");
    taker.send("D", "11=elsewhere|55=BTC-USD|54=1|60=NOW|38=1|40=2|44=10|");
    taker.expect_skipping("35=8 150=0 11=elsewhere");
    venue.kill_9();

    let log = story::log(&venue, &[maker.comp_id().to_owned()]);
    let cancelled = log.reports.values().filter(|report| report.contains("|150=4|")).count();
    println!("killed after {cancelled} of {ORDERS} cancels");
    assert_ne!(cancelled, 0, "a reported cancel is in the log");
    (cancelled < ORDERS).then_some((venue, maker, taker))
}

/// All execution and mass cancel reports that the session has ever been sent.
fn resend_reports(client: &mut FixClient) -> Vec<Message> {
    client.send("2", "7=1|16=0|");
    client.send("1", "112=end|");
    let mut messages = client.collect_until("35=0 112=end");
    messages.retain(|message| ["8", "r"].contains(&message.kind()));
    messages
}
