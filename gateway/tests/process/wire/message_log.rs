//! The log of raw FIX messages, and the log lines for a client's Rejects.

use crate::admin_sessions::operate;
use std::process::Command;
use testkit::rig::{Setup, URING};
use testkit::{FixClient, Venue, program, wait_until};

/// The output of `portcullis messages`, once it has `last`.
fn messages_up_to(venue: &Venue, arguments: &[&str], last: &str) -> String {
    let mut text = String::new();
    wait_until(last, || {
        let output = Command::new(program())
            .args(["messages", "--data"])
            .arg(venue.data())
            .args(arguments)
            .output();
        text = String::from_utf8(output.unwrap().stdout).unwrap();
        text.contains(last)
    });
    text
}

fn ping(client: &mut FixClient, id: &str) {
    client.send("1", &format!("112={id}|"));
    client.expect(&format!("35=0 112={id}"));
}

#[test]
fn it_is_switched_while_running_masks_passwords_and_outlasts_a_restart() {
    let mut venue = Setup::on(URING).start();
    let (mut logged, mut other) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    ping(&mut logged, "hidden");
    operate(&venue, "set session CLIENT1 message_log=true");
    ping(&mut other, "hidden");
    logged.send_bytes(b"8=FIX.4.4\x019=5\x0135=A\x01554=hidden\x0195=8\x0196=a\x01hidden\x0158=\x1b\n\x0110=000\x01");
    logged.order("a", "1", "1", "10");
    logged.expect("35=8");
    let text = messages_up_to(&venue, &[], "ExecType(150)=0");
    assert!(
        text.contains("CLIENT1 orders garbled ")
            && text.contains(r"\x1b\x0a")
            && text.contains("MsgType(35)=D"),
        "{text}"
    );

    venue.kill_9();
    venue.launch();
    let mut logged = venue.reconnect(&logged);
    operate(&venue, "set session CLIENT1 message_log=false");
    ping(&mut logged, "hidden");
    operate(&venue, "set session CLIENT1 message_log=true");
    FixClient::connect(venue.market_data(), "CLIENT1").in_version("FIX.4.2").log_on();
    let text = messages_up_to(&venue, &["CLIENT1", "--raw"], "market-data out 8=FIX.4.2|");
    assert!(!text.contains("hidden") && !text.contains("client1"), "{text}");
    assert_eq!(text.matches("|554=***|").count(), 3, "{text}");
}

#[test]
fn its_files_stay_within_their_limit() {
    let venue = Setup::on(URING).set("host.message_log_mib", 1).start();
    operate(&venue, "set session CLIENT1 message_log=true");
    let mut client = venue.log_on("CLIENT1");
    (0..500).for_each(|_| client.send("0", &format!("9999={}|", "x".repeat(4000))));
    ping(&mut client, "last");
    let text = messages_up_to(&venue, &["--raw"], "112=last");
    assert!((500_000..=1 << 20).contains(&text.len()), "{}", text.len());
}

#[test]
fn rejects_of_a_client_are_logged_at_a_bounded_rate() {
    let venue = Setup::on(URING).start();
    let mut client = venue.log_on("CLIENT1");
    let reject = |_| client.message("3", "45=1|371=753|373=1|58=Required tag missing|");
    let rejects: Vec<u8> = (0..200).flat_map(reject).collect();
    client.send_bytes(&rejects);
    wait_until("the rest is counted", || venue.stderr().contains(" more messages"));
    let line = "CLIENT1 has rejected a message: 35=3 45=1 371=753 373=1 58=Required tag missing";
    assert!((10..=20).contains(&venue.stderr().matches(line).count()), "{}", venue.stderr());
}
