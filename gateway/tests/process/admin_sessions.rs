//! What clients see when the operator changes sessions and instruments of a running venue.

use crate::log_stream::copy::{self, Copy, end_of_log};
use crate::sbe::client::SbeClient;
use crate::sbe::schema::{Schema, XML};
use std::path::PathBuf;
use std::process::Output;
use testkit::{FixClient, Venue, wait_until};

const LOGOUT_TEXT: &str = "disconnected by the operator";

fn start(snapshot_commands: u64) -> Venue {
    let mut venue = copy::venue("process", snapshot_commands);
    venue.configure(|config| {
        config
            .set("host.secrets_key", "text:0123456789abcdef0123456789abcdef")
            .set("session[BINARY1].hmac_key", "text:secret-key")
            .set("feed.snapshot_ms", 50)
            .set("fix_market_data.rate", 10_000)
            .set("limits.instruments_max", 3)
            .set("limits.sessions_max", 14)
            .set("limits.orders_max", 64)
    });
    venue.launch();
    venue
}

fn try_operate(venue: &Venue, command_line: &str) -> Output {
    venue.run(&format!("operate --data data {command_line}"))
}

#[track_caller]
fn succeeded(output: Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[track_caller]
pub(crate) fn operate(venue: &Venue, command_line: &str) {
    succeeded(try_operate(venue, command_line));
}

fn expect_logout(client: &mut FixClient) {
    assert_eq!(client.expect("35=5").get("58"), Some(LOGOUT_TEXT));
    client.expect_end();
}

fn rest_order(client: &mut FixClient, name: &str) {
    client.order(name, "1", "1", "10");
    client.expect("35=8 150=0");
}

fn expect_resend(client: &mut FixClient, from: u64, to: u64, messages: &[&str]) {
    client.send("2", &format!("7={from}|16={to}|"));
    for fields in messages {
        client.expect(fields);
    }
}

/// Oldest first.
fn snapshots(venue: &Venue) -> Vec<PathBuf> {
    sys::Disk::list(&sys::RealDisk, &venue.data().join("snapshots"), ".snap").unwrap()
}

/// Sends commands until there is a snapshot with all earlier ones.
fn await_snapshot(venue: &Venue, client: &mut FixClient) {
    let wanted = venue.data().join(format!("snapshots/{:020}.snap", end_of_log(&venue.data())));
    wait_until("a snapshot", || {
        client.send("0", "");
        snapshots(venue).last() >= Some(&wanted)
    });
}

fn check_journal(venue: &Venue) {
    succeeded(venue.journal("verify", &[]));
    succeeded(venue.journal("replay", &["--check-message-stores"]));
    assert!(!venue.stderr().contains("does not have message"), "{}", venue.stderr());
}

fn market_data(venue: &Venue, comp_id: &str) -> FixClient {
    let mut client = FixClient::connect(venue.market_data(), comp_id);
    client.log_on();
    client
}

#[test]
fn skipped_numbers_are_gap_filled_also_after_a_crash_and_on_a_copy() {
    const FAR: u64 = 900_000_000_000;
    let mut venue = start(20);
    let mut client = venue.log_on("CLIENT1");
    rest_order(&mut client, "before");
    operate(&venue, "sequence CLIENT1 next_out=5");
    operate(&venue, &format!("sequence CLIENT1 next_out={FAR}"));
    expect_logout(&mut client);
    client = venue.reconnect(&client);
    assert_eq!(client.next_in, FAR + 1);
    rest_order(&mut client, "after");
    let resend = |client: &mut FixClient| {
        let gap_fill = format!("35=4 123=Y 34=3 36={}", FAR + 1);
        expect_resend(client, 2, FAR + 1, &["34=2 11=before", &gap_fill, "43=Y 11=after"]);
        expect_resend(client, 700, 800, &["35=4 34=700 36=801"]);
    };
    resend(&mut client);
    await_snapshot(&venue, &mut venue.log_on("CLIENT2"));

    venue.kill_9();
    venue.launch();
    client = venue.reconnect(&client);
    resend(&mut client);
    check_journal(&venue);

    let mut other = copy::venue("process", 20);
    Copy::start(&venue, &other.data(), &["--once"]).wait();
    venue.kill_9();
    other.configure(|_| venue.config());
    other.launch();
    resend(&mut other.reconnect(&client));
    check_journal(&other);
}

#[test]
fn lowered_numbers_leave_the_older_snapshot_usable() {
    let mut venue = start(60);
    let (mut client, mut other) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    (0..5).for_each(|n| rest_order(&mut client, &format!("o{n}")));
    await_snapshot(&venue, &mut other);
    operate(&venue, "sequence CLIENT1 next_out=6 next_in=50");
    operate(&venue, "sequence CLIENT1 next_out=4");
    await_snapshot(&venue, &mut other);
    venue.kill_9();
    std::fs::remove_file(snapshots(&venue).last().unwrap()).unwrap();
    venue.launch();
    client = venue.connect("CLIENT1");
    (client.next_out, client.next_in) = (50, 4);
    client.log_on();
    expect_resend(&mut client, 1, 0, &["35=4 34=1 36=5"]);
    check_journal(&venue);
}

#[test]
fn journal_tools_print_no_secrets_and_a_truncation_undoes_a_skip() {
    let mut venue = start(0);
    operate(&venue, "sequence CLIENT1 next_out=1000");
    let from = (end_of_log(&venue.data()) + 1).to_string();
    let mut client = venue.reconnect(&venue.connect("CLIENT1"));
    operate(&venue, "sequence CLIENT1 next_out=2000");
    operate(&venue, "set session CLIENT2 password=text:another");
    expect_logout(&mut client);
    let dropped = venue.data().join("sessions/1/1.1002-1999.out");
    wait_until("the skip is stored", || dropped.exists());
    venue.kill_9();
    let truncate = ["--from", &from];
    for (tool, arguments) in
        [("dump", &[][..]), ("dump", &["--json"]), ("stats", &[]), ("truncate", &truncate)]
    {
        let text = succeeded(venue.journal(tool, arguments));
        assert!(text.contains("AdminData") && text.contains("SessionControl"), "{text}");
        assert!(!text.contains("argon2") && !text.contains("6172676f6e32"), "{text}");
    }
    let preview = succeeded(venue.journal("truncate", &truncate));
    let checksum = &preview.split_once("--confirm ").unwrap().1[..8];
    succeeded(venue.journal("truncate", &["--from", &from, "--confirm", checksum]));
    assert!(!dropped.exists());
    venue.launch();
    client = venue.reconnect(&venue.connect("CLIENT1"));
    expect_resend(&mut client, 1, 0, &["35=4 34=1 36=1001"]);
    check_journal(&venue);
}

#[test]
fn invalid_sequence_numbers_change_nothing() {
    let venue = start(0);
    let mut client = venue.log_on("CLIENT1");
    for arguments in [
        "CLIENT1 next_in=9 next_out=1000000000001",
        "CLIENT1 next_in=9223372036854775807",
        "BINARY1 next_out=9",
    ] {
        assert_eq!(try_operate(&venue, &format!("sequence {arguments}")).status.code(), Some(1));
    }
    rest_order(&mut client, "a");
}

#[test]
fn the_operator_ends_order_entry_and_market_data_connections() {
    let venue = start(0);
    let mut bystander = market_data(&venue, "CLIENT4");
    for (comp_id, arguments, may_return) in [
        ("CLIENT1", "disconnect CLIENT1", true),
        ("CLIENT2", "set session CLIENT2 password=text:another", false),
        ("CLIENT3", "suspend session CLIENT3", false),
    ] {
        let mut clients = [venue.log_on(comp_id), market_data(&venue, comp_id)];
        operate(&venue, arguments);
        clients.iter_mut().for_each(expect_logout);
        for (address, next_out) in [(venue.address(), 2), (venue.market_data(), 1)] {
            let mut client = FixClient::connect(address, comp_id);
            client.next_out = next_out;
            assert_eq!(client.try_log_on(), may_return, "{arguments}");
        }
    }
    bystander.send("1", "112=here|");
    bystander.expect("35=0 112=here");
}

fn exchange(
    client: &mut SbeClient,
    schema: &Schema,
    message: &str,
    fields: &[(&str, &str)],
) -> String {
    let fields = fields.iter().map(|(name, value)| (name.to_string(), value.to_string()));
    client.send_message(schema, message, fields.collect()).unwrap();
    client.receive(schema).unwrap().name.to_string()
}

fn expect_terminate(client: &mut SbeClient, schema: &Schema) {
    assert_eq!(client.receive(schema).unwrap().fields["reason"], "Operator");
    client.expect_closed(schema).unwrap();
}

#[test]
fn a_new_key_ends_every_kind_of_binary_connection() {
    let (venue, schema) = (start(0), &Schema::read(XML));
    let [client, reader] = &mut [(); 2].map(|()| SbeClient::new("BINARY1".into(), true));
    client.log_on(schema, venue.sbe_address()).unwrap();
    operate(&venue, "disconnect BINARY1");
    expect_terminate(client, schema);

    client.connect(venue.sbe_address()).unwrap();
    assert_eq!(exchange(client, schema, "Negotiate", &[("versionId", "2")]), "NegotiateResponse");
    reader.connect(venue.sbe_address()).unwrap();
    assert_eq!(
        exchange(reader, schema, "Establish", &[("versionId", "1"), ("nextSeqNo", "0")]),
        "EstablishAck"
    );
    operate(&venue, "set session BINARY1 hmac_key=text:another-key-of-some-length");
    expect_terminate(reader, schema);
    assert_eq!(
        exchange(client, schema, "Establish", &[("versionId", "2"), ("nextSeqNo", "1")]),
        "EstablishReject"
    );
}

#[test]
fn a_session_changes_its_protocol_while_it_is_connected() {
    let (mut venue, schema) = (start(20), &Schema::read(XML));
    let mut fix = venue.log_on("CLIENT1");
    rest_order(&mut fix, "a");
    operate(&venue, "set session CLIENT1 protocol=sbe hmac_key=text:secret-key");
    expect_logout(&mut fix);
    let binary = &mut SbeClient::new("CLIENT1".into(), true);
    binary.log_on(schema, venue.sbe_address()).unwrap();
    assert_eq!(
        exchange(binary, schema, "RetransmitRequest", &[("fromSeqNo", "1"), ("count", "3")]),
        "RetransmitReject"
    );
    let mut seller = venue.log_on("CLIENT2");
    seller.order("b", "2", "1", "10");
    assert_eq!(binary.receive(schema).unwrap().name, "ExecutionReportTrade");
    operate(&venue, "set session CLIENT1 protocol=fix password=text:client1");
    expect_terminate(binary, schema);
    venue.kill_9();
    venue.launch();
    rest_order(&mut venue.log_on("CLIENT1"), "c");
    check_journal(&venue);
}

#[test]
fn gateways_and_market_data_grow_beyond_the_limits_of_the_start() {
    let mut venue = start(50);
    let mut watcher = market_data(&venue, "CLIENT1");
    let mut listener = venue.listen(&["--print"]);
    operate(&venue, "set limits instruments_max=8 sessions_max=32 orders_max=1024");
    operate(
        &venue,
        "create instrument NEW tick=0.01 lot=1 quantity_max=100 price_max=100 base=ETH quote=USD",
    );
    operate(&venue, "create session LATE firm=1 account=CLIENT1 password=text:late");
    let mut client = venue.log_on("LATE");
    for n in 0..200 {
        client.send("D", &format!("11=o{n}|55=NEW|15=USD|54=1|60=NOW|38=1|40=2|44=10|59=1|"));
        client.expect("35=8 150=0");
    }
    operate(&venue, "set instrument NEW tick=0.005");
    listener.wait_until_live("NEW");
    let sees_everything = |watcher: &mut FixClient| {
        wait_until("the new tick", || {
            watcher.send("x", "320=l|559=0|55=NEW|");
            let list = watcher.expect("35=y");
            list.has("15=USD") && list.get("58").is_some_and(|text| text.contains("tick=0.005"))
        });
        watcher.send("V", "262=r|263=1|264=0|265=1|266=Y|267=1|269=0|146=1|55=NEW|");
        watcher.expect_skipping("35=W 270=10 271=200");
    };
    sees_everything(&mut watcher);
    venue.kill_9();
    venue.launch();
    sees_everything(&mut market_data(&venue, "LATE"));
    expect_resend(&mut venue.reconnect(&client), 201, 201, &["43=Y 11=o199"]);
    check_journal(&venue);
}
