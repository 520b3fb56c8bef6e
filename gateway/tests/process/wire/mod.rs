//! The real program on loopback, with both network back ends and placements: it behaves as
//! described in docs/wire, and a misbehaving client disturbs no other.

mod admission;
pub mod clock;
mod dbn;
mod direct_feed;
mod extremes;
mod garbled;
mod gateways;
mod late_listener;
mod line_b;
mod long_sessions;
mod message_log;
mod metrics;
pub mod operator;
mod orders;
mod pacing;
mod page_faults;
mod priority;
mod problems;
mod proxied;
mod replay;
mod resent_details;
mod signed_logon;
mod spread;
mod statistics;
mod timings;
mod tls;
mod traces;

use std::os::unix::fs::PermissionsExt;
use testkit::rig::{AUTO, MIO, MIO_SPLIT, Setup, Transport, URING};
use testkit::{FixClient, is_live, orders, transport_tests, wait_until};

/// A venue that takes orders as fast as a client can send them.
fn unthrottled(on: Transport) -> Setup {
    let setup = Setup::on(on).set("host.durability", "process");
    setup.set("fix.rate_soft", 10_000_000).set("fix.rate_hard", 10_000_000)
}

transport_tests!(two_clients_trade_and_both_get_reports, URING);
fn two_clients_trade_and_both_get_reports(on: Transport) {
    let venue = Setup::on(on).start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    a.order("a1", "1", "100", "10.5");
    a.expect("35=8 150=0 11=a1 39=0 151=100");
    b.order("b1", "2", "40", "10.4");
    b.expect("35=8 150=0 11=b1");
    b.expect("35=8 150=F 39=2 32=40 31=10.5 14=40 6=10.5 151=0");
    a.expect("35=8 150=F 39=1 32=40 31=10.5 14=40 151=60");
    a.send("F", "11=a2|41=a1|55=ACME|54=1|60=NOW|");
    a.expect("35=8 150=4 39=4 11=a2 41=a1 14=40 151=0");
}

#[test]
fn only_the_venue_and_its_group_can_read_its_files() {
    fn check(path: &std::path::Path) {
        let mode = std::fs::metadata(path).unwrap().permissions().mode();
        assert_eq!(mode & 0o007, 0, "{}: {mode:o}", path.display());
        if path.is_dir() {
            std::fs::read_dir(path).unwrap().for_each(|entry| check(&entry.unwrap().path()));
        }
    }
    let venue = Setup::on(URING).start();
    venue.pause(); // Otherwise it could rename a file that is listed.
    check(&venue.data());
}

/// Nobody reads what it prints and logs: its pipes are closed.
#[test]
fn a_venue_that_cannot_log_goes_on() {
    let mut venue = Setup::on(AUTO).prepare();
    venue.launch_unheard();
    for _ in 0..3 {
        let mut stranger = venue.connect("CLIENT1");
        stranger.send("A", "98=0|108=30|554=wrong|"); // Worth a line in the log.
        stranger.expect_end();
    }
    let mut client = venue.log_on("CLIENT1");
    client.order("a1", "1", "100", "10.5");
    client.expect("35=8 150=0 11=a1");
    drop(client);
    venue.stop();
}

transport_tests!(hostile_bytes_get_the_documented_answer_and_disturb_nobody, MIO);
fn hostile_bytes_get_the_documented_answer_and_disturb_nobody(on: Transport) {
    let venue = Setup::on(on).start();
    let mut honest = venue.log_on("CLIENT1");
    let mut bad = venue.log_on("CLIENT2");

    // A wrong checksum: the message is ignored, and the venue requests the missing number.
    let mut wrong = bad.message("0", "");
    let at = wrong.len() - 2;
    wrong[at] = if wrong[at] == b'0' { b'1' } else { b'0' };
    bad.send_bytes(&wrong);
    bad.send("1", "112=after|");
    bad.expect("35=2 7=2 16=0");
    bad.send_numbered("4", 2, "43=Y|122=NOW|123=Y|36=3|");
    bad.expect("35=0 112=after");

    // A BodyLength that is too small, and garbage between messages: ignored, the next message
    // is read.
    let good = String::from_utf8(bad.message("0", "")).unwrap();
    bad.next_out -= 1; // It will never have been a message.
    let (_, body) = good.split_once("35=").unwrap();
    bad.send_bytes(format!("8=FIX.4.4\u{1}9=20\u{1}35={body}").as_bytes());
    bad.send_bytes(b"garbage\x01that is no FIX\x01");
    bad.send("1", "112=still here|");
    bad.expect("35=0 112=still here");

    // A BodyLength that is too large includes the next message, which the venue requests again.
    bad.send_bytes(format!("8=FIX.4.4\u{1}9=90\u{1}35={body}").as_bytes());
    bad.send("1", "112=swallowed|");
    bad.send("1", "112=behind|");
    let missing = bad.next_out - 2;
    bad.expect(&format!("35=2 7={missing} 16=0"));
    bad.send_numbered("1", missing, "43=Y|122=NOW|112=swallowed|");
    bad.expect("35=0 112=swallowed");
    bad.expect("35=0 112=behind");

    // An undefined tag is rejected, a user-defined one is ignored, and a repeated one is
    // rejected.
    bad.send("1", "112=x|4999=1|");
    bad.expect("35=3 371=4999 373=0 372=1");
    bad.send("1", "112=y|5001=anything|");
    bad.expect("35=0 112=y");
    bad.send("1", "112=z|112=z|");
    bad.expect("35=3 371=112 373=13");
    bad.send("1", "112=z|131072112=z|");
    bad.expect("35=3 373=0");
    bad.send("D", "11=d|55=ACME|54=1|60=NOW|38=1|40=2|44=1.0.1|");
    bad.expect("35=3 371=44 373=6");

    // Half a message without an end: no response, and no other client has to wait.
    let half = bad.message("0", "");
    bad.send_bytes(&half[..half.len() / 2]);
    honest.order("h1", "1", "1", "1");
    honest.expect("35=8 150=0 11=h1");
    bad.send_bytes(&half[half.len() / 2..]);
    bad.send("1", "112=whole|");
    bad.expect("35=0 112=whole");

    // The frame is lost: the connection ends.
    bad.send_bytes(b"8=FIX.4.4\x019=99999999\x0135=0\x01");
    bad.expect_end();
    let mut again = venue.connect("CLIENT2");
    (again.next_out, again.next_in) = (bad.next_out, bad.next_in);
    again.log_on();

    // Without a Logon: garbage, an order. With one: a wrong password, a session that is in use.
    let order = venue.connect("CLIENT3").message("D", "11=a|55=ACME|54=1|60=NOW|38=1|40=1|");
    for first in [&b"GET / HTTP/1.1\r\n\r\n"[..], &order] {
        let mut client = venue.connect("CLIENT3");
        client.send_bytes(first);
        client.expect_end();
    }
    let mut wrong = venue.connect("CLIENT3");
    wrong.send("A", "98=0|108=30|554=wrong|");
    wrong.expect_end();
    let mut second = venue.connect("CLIENT1");
    second.send("A", "98=0|108=30|554=client1|");
    second.expect_end();
    honest.expect("35=1");
    honest.order("h2", "1", "1", "1");
    honest.expect("35=8 150=0 11=h2");
    let mut third = venue.connect("CLIENT3");
    third.log_on();
}

transport_tests!(numbers_go_on_over_kill_9_and_missed_reports_come_again, URING_GATEWAYS);
fn numbers_go_on_over_kill_9_and_missed_reports_come_again(on: Transport) {
    let mut venue = Setup::on(on).start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    for n in 0..50 {
        a.order(&format!("a{n}"), "1", "10", "10");
        a.expect("35=8 150=0");
    }
    b.order("b", "2", "25", "10");
    b.expect("35=8 150=0");
    for _ in 0..3 {
        b.expect("35=8 150=F");
    }
    // The fills of `a` may be on their way, because `a` does not read before the end.
    venue.kill_9();
    venue.launch();
    let mut after = venue.connect("CLIENT1");
    after.next_out = a.next_out;
    after.log_on_after_gap();
    after.send("2", &format!("7={}|16=0|", a.next_in));
    after.expect("35=8 150=F 43=Y 11=a0 39=2");
    after.expect("35=8 150=F 43=Y 11=a1 39=2");
    after.expect("35=8 150=F 43=Y 11=a2 39=1 151=5");
    after.expect("35=4 43=Y 123=Y");
    for n in 2..50 {
        after.send("F", &format!("11=c{n}|41=a{n}|55=ACME|54=1|60=NOW|"));
        after.expect("35=8 150=4");
    }
}

transport_tests!(whatever_is_asked_for_again_a_number_comes_once_without_poss_dup, MIO_SPLIT);
fn whatever_is_asked_for_again_a_number_comes_once_without_poss_dup(on: Transport) {
    let venue = Setup::on(on).start();
    let mut a = venue.log_on("CLIENT1");
    let mut bytes = Vec::new();
    let mut add = |a: &mut FixClient, kind: &str, fields: &str| {
        let message = a.message(kind, fields);
        bytes.extend(message);
    };
    // Resends while new reports are sent, in one write.
    for round in 0..5 {
        (0..50).for_each(|_| add(&mut a, "H", "11=x|55=ACME|54=1|"));
        add(&mut a, "2", &format!("7={}|16=0|", round + 1));
        add(&mut a, "2", "7=10|16=14|");
    }
    add(&mut a, "1", "112=end|");
    a.send_bytes(&bytes);
    let all = a.collect_until("35=0 112=end");
    let live = all.iter().filter(|message| !message.is_resent());
    let live: Vec<u64> = live.map(|message| message.seq()).collect();
    assert_eq!(live, (2..=252).collect::<Vec<u64>>(), "{on:?}");
    let again = |n| all.iter().any(|message| message.is_resent() && message.seq() == n);
    assert!((2..=51).all(again), "what was asked for again came again");
}

transport_tests!(a_client_that_closes_its_half_still_gets_every_answer, URING);
fn a_client_that_closes_its_half_still_gets_every_answer(on: Transport) {
    let venue = Setup::on(on).start();
    let mut a = venue.connect("CLIENT1");
    let mut bytes = a.message("A", "98=0|108=30|554=client1|");
    for n in 0..1000 {
        bytes.extend(a.message("D", &format!("11=a{n}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|")));
    }
    bytes.extend(a.message("5", ""));
    a.send_bytes(&bytes);
    a.close_half();
    a.expect("35=A");
    for n in 0..1000 {
        a.expect(&format!("35=8 150=0 11=a{n}"));
    }
    a.expect("35=5");
    a.expect_end();
    // The same without a Logout.
    let mut b = venue.connect("CLIENT2");
    let mut bytes = b.message("A", "98=0|108=30|554=client2|");
    bytes.extend(b.message("1", "112=last|"));
    b.send_bytes(&bytes);
    b.close_half();
    b.expect("35=A");
    b.expect("35=0 112=last");
    b.expect_end();
    b.next_out = 3;
    let mut again = venue.connect("CLIENT2");
    (again.next_out, again.next_in) = (b.next_out, b.next_in);
    again.log_on();
}

transport_tests!(a_slow_reader_loses_nothing_and_holds_nobody_up, MIO);
fn a_slow_reader_loses_nothing_and_holds_nobody_up(on: Transport) {
    let venue = Setup::on(on).start();
    let (mut slow, mut honest) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    const ORDERS: usize = 4000;
    let mut bytes = Vec::new();
    for n in 0..ORDERS {
        let order = format!("11=s{n}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|");
        bytes.extend(slow.message("D", &order));
    }
    // A second thread writes, because the venue may stop reading while this one reads the
    // others.
    let writer = slow.write_in_background(bytes);
    // The slow client reads nothing, and the others still get their responses:
    for n in 0..20 {
        honest.order(&format!("h{n}"), "1", "1", "1");
        honest.expect("35=8 150=0");
    }
    for n in 0..ORDERS {
        slow.expect(&format!("35=8 150=0 11=s{n}"));
    }
    writer.join().unwrap().unwrap();
}

#[test]
fn a_client_that_stays_behind_too_long_is_cut_off_and_gets_all_of_it_later() {
    let venue =
        unthrottled(URING).set("fix.slow_ms", 300).set("limits.orders_max", 1 << 16).start();
    let mut slow = venue.log_on("CLIENT1");
    // Otherwise the kernel may grow the buffer to 32 MiB.
    socket2::SockRef::from(&slow.socket()).set_recv_buffer_size(128 << 10).unwrap();
    const ORDERS: usize = 50_000; // More reports than all socket buffers hold.
    let mut bytes = Vec::new();
    for n in 0..ORDERS {
        let order = format!("11=s{n}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|");
        bytes.extend(slow.message("D", &order));
    }
    let writer = slow.write_in_background(bytes);
    let _ = writer.join().unwrap(); // Ends when the venue closes, or when all is written.
    // It reads nothing until the venue has cut it off. An earlier Logon would end the connection too.
    testkit::wait_until("the client is cut off", || {
        let session = &operator::operate(&venue, "show sessions").0["rows"][0];
        session["connected"] == false && session["sent"] != 0
    });
    let mut back = venue.reconnect(&slow);
    let read = slow.read_until_end();
    assert!(read < ORDERS, "{read}");
    // It can request the end of what it has missed.
    let last = back.next_in - 2;
    back.send("2", &format!("7={last}|16={last}|"));
    back.expect_skipping("35=8 43=Y 150=0");
}

#[test]
fn with_little_disk_left_cancels_are_taken_and_orders_are_not() {
    let mut venue = Setup::on(URING).start();
    let mut client = venue.log_on("CLIENT1");
    client.order("a", "1", "1", "10");
    client.expect("35=8 150=0 11=a");
    client.order("b", "1", "1", "10");
    client.expect("35=8 150=0 11=b");
    let next_out = client.next_out;
    venue.kill_9();
    // More than any disk has.
    venue.configure(|config| config.set("host.disk_reserve_mib", 1_000_000_000));
    venue.launch();
    let mut client = venue.connect("CLIENT1");
    client.next_out = next_out;
    client.log_on_after_gap();
    client.order("c", "1", "1", "10");
    client.expect_skipping("35=j 372=D 379=c 380=4");
    client.send("G", "41=a|11=d|55=ACME|54=1|60=NOW|38=2|40=2|44=10|");
    client.expect("35=j 372=G 379=d 380=4");
    client.send("F", "41=a|11=e|55=ACME|54=1|60=NOW|");
    client.expect("35=8 150=4 11=e 41=a");
    client.send("H", "11=b|55=ACME|54=1|");
    client.expect("35=8 150=I 39=0 11=b");
}

#[test]
fn five_thousand_orders_are_cancelled_at_once_through_64_slots() {
    cancel_through_64_slots(URING, 5000);
    cancel_through_64_slots(MIO_SPLIT, 5000);
}

#[test]
#[ignore = "full tier: a long load"]
fn a_hundred_thousand_orders_are_cancelled_at_once_through_64_slots() {
    cancel_through_64_slots(URING, 100_000);
}

fn cancel_through_64_slots(on: Transport, orders: u64) {
    let venue =
        unthrottled(on).set("limits.event_slots", 64).set("limits.orders_max", 2 * orders).start();
    let mut many = venue.connect("CLIENT1");
    many.log_on_with("8013=Y|");
    let mut bytes = Vec::new();
    for n in 0..orders {
        let order = format!("11=m{n}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|59=1|");
        bytes.extend(many.message("D", &order));
    }
    let writer = many.write_in_background(bytes);
    for n in 0..orders {
        many.expect(&format!("35=8 150=0 11=m{n}"));
    }
    writer.join().unwrap().unwrap();
    many.hang_up();
    // All orders are cancelled, and the venue answers other clients meanwhile.
    let mut other = venue.log_on("CLIENT2");
    other.order("o", "2", "1", "2");
    other.expect("35=8 150=0 11=o");
    let mut back = venue.reconnect(&many);
    back.send("H", &format!("11=m{}|55=ACME|54=1|", orders - 1));
    back.expect_skipping("35=8 150=I 39=4 14=0");
    assert_eq!(back.next_in, many.next_in + orders + 2, "one report each");
}

transport_tests!(sigterm_says_goodbye_and_exits_with_zero, URING_GATEWAYS);
fn sigterm_says_goodbye_and_exits_with_zero(on: Transport) {
    let mut venue = Setup::on(on).start();
    let mut a = venue.log_on("CLIENT1");
    a.order("a1", "1", "100", "10.5");
    a.expect("35=8 150=0 11=a1");
    venue.signal("TERM");
    a.expect("35=5 58=the venue stops; log on again later");
    a.send("5", "");
    a.expect_end();
    assert_eq!(venue.wait_for_exit(), Some(0));
    venue.launch();
    let mut back = venue.connect("CLIENT1");
    (back.next_out, back.next_in) = (a.next_out, a.next_in);
    back.log_on();
    back.send("F", "11=a2|41=a1|55=ACME|54=1|60=NOW|");
    back.expect("35=8 150=4 11=a2");
}

transport_tests!(a_listener_that_joins_in_the_middle_has_the_book_order_by_order, MIO_SPLIT);
fn a_listener_that_joins_in_the_middle_has_the_book_order_by_order(on: Transport) {
    let venue = Setup::on(on).set("feed.snapshot_ms", 200).start();
    let mut a = venue.log_on("CLIENT1");
    let mut expected = Vec::new();
    for n in 0..300 {
        let (side, price) = if n % 2 == 0 { ("1", 10 - n % 7) } else { ("2", 20 + n % 5) };
        a.order(&format!("a{n}"), side, "10", &price.to_string());
        let id = a.expect("35=8 150=0").get("37").unwrap().to_owned();
        expected.push((side, price, id));
    }
    let mut listener = venue.listen(&["--verify", "--orders", "--print"]);
    // The book changes while the listener joins, and afterwards.
    let mut n = 0;
    while !listener.has(|line| is_live(line, "ACME")) {
        n += 1;
        a.order(&format!("j{n}"), "1", "1", "1");
        a.expect("35=8 150=0");
        a.send("F", &format!("11=k{n}|41=j{n}|55=ACME|54=1|60=NOW|"));
        a.expect("35=8 150=4");
    }
    for n in (0..300).step_by(3) {
        a.send("F", &format!("11=c{n}|41=a{n}|55=ACME|54={}|60=NOW|", 1 + n % 2));
        a.expect("35=8 150=4");
    }
    listener.wait_for_order("OrderDelete", &expected[297].2);
    let left = expected.iter().enumerate().filter(|(n, _)| n % 3 != 0).map(|(_, o)| o.clone());
    let (mut buys, mut sells): (Vec<_>, Vec<_>) = left.partition(|(side, ..)| *side == "1");
    buys.sort_by_key(|(_, price, _)| std::cmp::Reverse(*price)); // Stable: age stays.
    sells.sort_by_key(|(_, price, _)| *price);
    let expected: Vec<String> = buys.into_iter().chain(sells).map(|(.., id)| id).collect();
    assert_eq!(orders(&listener.finish(), "ACME"), expected, "{on:?}");
}

#[test]
#[ignore = "full tier: real timers"]
fn silence_is_asked_once_and_then_the_connection_ends() {
    let venue = Setup::on(URING).start();
    let mut a = venue.connect("CLIENT1");
    a.heartbeat_s = 1;
    a.log_on();
    a.expect_skipping("35=1");
    // A client that does not read gets no Logout, because it would use a number.
    a.expect_end();
}

#[test]
fn a_long_log_is_replayed_and_the_shadow_engine_agrees_all_along() {
    let mut venue = Setup::on(URING).set("host.durability", "process").start();
    let mut a = venue.log_on("CLIENT1");
    // One batch each: enough for more than two comparisons of engine and shadow engine.
    for n in 0..8500 {
        a.order(&format!("a{n}"), "1", "1", "1");
        a.expect("35=8 150=0");
    }
    venue.kill_9();
    venue.launch();
    let mut back = venue.connect("CLIENT1");
    (back.next_out, back.next_in) = (a.next_out, a.next_in);
    back.log_on();
    // Read by the shadow engine, which has caught up by then.
    back.send("2", "7=8000|16=8001|");
    back.expect("35=8 150=0 43=Y 11=a7998");
    back.expect("35=8 150=0 43=Y 11=a7999");
    back.send("H", "11=a8499|55=ACME|54=1|");
    back.expect("35=8 150=I 39=0");
}

#[test]
fn other_limits_after_a_restart_do_not_change_earlier_reports() {
    // Without a reserve, one account can fill the table.
    let mut venue =
        Setup::on(MIO).set("limits.orders_max", 10).set("limits.reserve_percent", 0).start();
    let mut a = venue.log_on("CLIENT1");
    for n in 0..15 {
        a.order(&format!("a{n}"), "1", "1", "1");
        a.expect(if n < 10 { "35=8 150=0" } else { "35=8 150=8 103=99" });
    }
    venue.kill_9();
    for limit in [1000, 5] {
        venue.configure(|config| config.set("limits.orders_max", limit));
        venue.launch();
        let mut back = venue.connect("CLIENT1");
        (back.next_out, back.next_in) = (a.next_out, a.next_in);
        back.log_on();
        back.send("H", "11=a9|55=ACME|54=1|");
        back.expect("35=8 150=I 39=0 151=1");
        back.send("H", "11=a14|55=ACME|54=1|");
        back.expect("35=8 150=I 39=8 58=unknown order");
        back.order(&format!("more {limit}"), "1", "1", "1");
        back.expect(if limit == 5 { "35=8 150=8 103=99" } else { "35=8 150=0" });
        (a.next_out, a.next_in) = (back.next_out, back.next_in);
        venue.kill_9();
    }
}

#[test]
#[ignore = "full tier: a timed load"]
fn a_flood_from_one_client_does_not_hold_up_another() {
    for placement in ["fused", "split"] {
        let on = Transport { placement, ..URING };
        let venue = unthrottled(on).start();
        let (mut flood, mut honest) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
        const REQUESTS: usize = 200_000;
        let mut bytes = Vec::new();
        for n in 0..REQUESTS {
            bytes.extend(flood.message("1", &format!("112=f{n}|")));
        }
        let writer = flood.write_in_background(bytes);
        let reader = flood.read_in_background(&format!("f{}", REQUESTS - 1));
        let mut responded = 0;
        // The orders rest, and on a busy host the flood outlasts the venue's room for them.
        while responded < 1000 && !reader.is_finished() {
            honest.order(&format!("h{responded}"), "1", "1", "1");
            honest.expect("35=8 150=0");
            responded += 1;
        }
        reader.join().unwrap();
        writer.join().unwrap().unwrap();
        assert!(responded > 10, "{placement}: {responded} orders while somebody flooded");
    }
}

transport_tests!(the_venue_stops_though_a_client_never_does, URING);
fn the_venue_stops_though_a_client_never_does(on: Transport) {
    let mut venue = Setup::on(on).real_timeouts().start();
    let mut stubborn = venue.log_on("CLIENT1");
    let bytes: Vec<u8> = (0..20_000).flat_map(|_| stubborn.message("0", "")).collect();
    let stop = std::sync::Arc::new(std::sync::atomic::AtomicBool::new(false));
    let writer = stubborn.write_until(bytes, std::sync::Arc::clone(&stop));
    venue.stop();
    stop.store(true, std::sync::atomic::Ordering::Relaxed);
    writer.join().unwrap();
}

#[test]
fn a_second_process_on_the_same_data_is_rejected() {
    let venue = Setup::on(MIO).start();
    let reported = venue.start_another();
    assert!(reported.contains("another portcullis process uses this data directory"), "{reported}");
}

/// Several gateways accept in any order, so `gateways.rs` tests them with clients that log on.
#[test]
fn one_address_gets_its_share_of_the_connections() {
    for on in [URING, MIO] {
        let venue = Setup::on(on).set("fix.connections_per_address_max", 3).start();
        let mut a = venue.log_on("CLIENT1");
        let pending = [venue.connect("CLIENT3"), venue.connect("CLIENT3")];
        let mut one_more = venue.connect("CLIENT2");
        one_more.expect_end();
        a.order("a1", "1", "1", "1");
        a.expect("35=8 150=0 11=a1");
        drop(pending);
        wait_until("there is room again", || venue.connect("CLIENT2").try_log_on());
    }
}

#[test]
fn a_start_reserves_no_more_memory_than_the_running_venue() {
    let mut venue = Setup::on(MIO)
        .set("host.snapshot_commands", 10)
        .set("limits.orders_max", 1_000_000)
        .start();
    for is_from_snapshot in [false, true] {
        let status = std::fs::read_to_string(format!("/proc/{}/status", venue.pid())).unwrap();
        let [peak, now] = ["VmPeak:", "VmSize:"].map(|name| -> u64 {
            let (_, rest) = status.split_once(name).unwrap();
            rest.split_whitespace().next().unwrap().parse().unwrap()
        });
        assert!(peak < now + now / 10, "snapshot {is_from_snapshot}: {peak} KiB, then {now}");
        let snapshots = venue.data().join("snapshots");
        let is_snapshot = |file: std::fs::DirEntry| file.path().extension().unwrap() == "snap";
        wait_until("there is a snapshot", || {
            snapshots.read_dir().is_ok_and(|files| files.flatten().any(is_snapshot))
        });
        venue.kill_9();
        venue.launch();
    }
}
