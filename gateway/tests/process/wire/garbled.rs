//! A session that sends garbled messages is told so, and so is the operator.

use testkit::rig::{MIO, Setup};
use testkit::{FixClient, free_address};

const LOG_LINE: &str = "has sent a garbled message: wrong CheckSum (10)";

/// Uses up its sequence number.
fn send_garbled(client: &mut FixClient) {
    let mut message = client.message("1", "112=lost|");
    let last_digit = message.len() - 2;
    message[last_digit] ^= 1;
    client.send_bytes(&message);
}

#[test]
fn a_gap_that_stays_open_ends_with_a_logout_that_names_the_fault() {
    let venue = Setup::on(MIO).start();
    let mut client = venue.log_on("CLIENT1");
    (0..3).for_each(|_| send_garbled(&mut client));
    client.send("1", "112=after|");
    client.expect_skipping("35=5 58=garbled, wrong CheckSum (10): messages 2 to 4");
    venue.await_log(LOG_LINE);
    let log = venue.log();
    let lines = Vec::from_iter(log.lines().filter(|line| line.contains(LOG_LINE)));
    assert!(matches!(lines[..], [line] if line.contains("CLIENT1")), "{lines:?}");
}

#[test]
fn the_response_to_a_logout_names_it_on_both_ports() {
    let venue = Setup::on(MIO).set("fix_market_data.listen", free_address()).start();
    for (address, comp_id) in [(venue.address(), "CLIENT1"), (venue.market_data(), "CLIENT2")] {
        let mut client = FixClient::connect(address, comp_id);
        client.log_on_with("141=Y|");
        send_garbled(&mut client);
        client.next_out -= 1;
        client.send("5", "");
        client.expect("35=5 58=garbled, wrong CheckSum (10): messages were skipped");
        venue.await_log(&format!("{comp_id} from 127.0.0.1 {LOG_LINE}"));
    }
}
