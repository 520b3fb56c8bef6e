//! Follows the log of the real program: copies that take over, and followers in this process.
//!
//! `copy.rs` has the second program, `portcullis follow`.

pub mod copy;
mod failing_hosts;
pub mod identity;
mod isolation;
mod keys;
mod ordinary_day;
mod sparse_files;
mod unattended;
mod watched;

use copy::{Copy, KEY, end_of_log, hashes, same_batches, venue, venue_at};
use marketdata::{Assembled, EventAssembler};
use sbe_schemas::types::EventKind;
use std::collections::HashMap;
use std::time::Duration;
use storage::log_stream::{Follower, Source, StartAt, StreamError, Update};
use sys::tcp::encrypted::SharedKey;
use testkit::{FixClient, Venue, free_port, wait_until};

/// Orders that rest, trade and are cancelled. Every tenth rests at 10.00 until the end.
fn trade(one: &mut FixClient, other: &mut FixClient, rounds: std::ops::Range<u32>) {
    for n in rounds {
        one.order(&format!("a{n}"), "1", "100", "10.5");
        one.expect_skipping("35=8 150=0");
        other.order(&format!("b{n}"), "2", "60", "10.5");
        other.expect_skipping("35=8 150=F");
        one.expect_skipping("35=8 150=F");
        one.send("F", &format!("41=a{n}|11=c{n}|55=ACME|54=1|60=NOW|"));
        one.expect_skipping("35=8 150=4");
        if n % 10 == 0 {
            one.order(&format!("r{n}"), "1", "7", "10");
            one.expect_skipping("35=8 150=0");
        }
    }
}

fn clients(venue: &Venue) -> (FixClient, FixClient) {
    (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"))
}

#[test]
fn a_copy_has_the_same_log_and_takes_over_from_a_lost_host() {
    for (durability, snapshot_commands) in [("process", 0), ("disk", 100)] {
        let mut lost = venue(durability, snapshot_commands);
        lost.launch();
        let (mut one, mut other) = clients(&lost);
        trade(&mut one, &mut other, 0..40);
        if snapshot_commands > 0 {
            let snapshots = storage::derived::snapshots::Snapshots::on(sys::RealDisk, &lost.data());
            wait_until("there is a snapshot", || !snapshots.list().unwrap().is_empty());
        }

        // Its data directory is where the copy goes.
        let mut standby = venue(durability, 0);
        let copy = Copy::start(&lost, &standby.data(), &["--durability", durability]);
        copy.wait_for("current at");
        trade(&mut one, &mut other, 40..80);
        let last = lost.journal_json("stats", &[]).1[0]["seq"].clone();
        wait_until("the copy has everything", || {
            end_of_log(&standby.data()) >= end_of_log(&lost.data())
        });
        assert!(copy.stop().contains("stopped at sequence"), "{last}");
        lost.kill_9();

        same_batches(&lost.data(), &standby.data());
        assert_eq!(hashes(&lost), hashes(&standby));

        standby.launch_and_reopen();
        for before in [&one, &other] {
            // Next numbers go on, and what was sent from the lost host can be requested here.
            let mut client = standby.connect(before.comp_id());
            client.next_out = before.next_out;
            client.next_in = before.next_in;
            client.log_on();
            client.send("2", "7=2|16=4|");
            let again = client.collect_until("43=Y 34=4");
            assert!(again.iter().any(|message| message.has("35=8")), "{again:?}");
            if client.comp_id() == "CLIENT1" {
                client.send("F", "41=r70|11=last|55=ACME|54=1|60=NOW|");
                client.expect_skipping("35=8 150=4 11=last");
            }
        }
        let epoch = |venue: &Venue| std::fs::read(venue.data().join("journal/feed.epoch")).unwrap();
        assert!(epoch(&lost) < epoch(&standby), "subscribers may have seen more than the copy");
        standby.await_healthy();
    }
}

#[test]
fn a_copy_goes_on_after_every_kill_of_either_side() {
    let port = free_port();
    let mut source = venue_at(&format!("127.0.0.1:{port}"), "process", 150);
    let standby = venue("process", 0);
    source.launch();
    let (mut one, mut other) = clients(&source);
    trade(&mut one, &mut other, 0..30);
    for round in 1..=4u32 {
        let copy = Copy::start(&source, &standby.data(), &[]);
        match round {
            // Killed while the first files arrive, or soon after.
            1 | 2 => std::thread::sleep(Duration::from_millis(u64::from(round) * 7)),
            _ => copy.wait_for("current at"),
        }
        trade(&mut one, &mut other, round * 30..round * 30 + 10);
        if round == 3 {
            source.kill_9();
            source.launch();
            (one, other) = (source.reconnect(&one), source.reconnect(&other));
            trade(&mut one, &mut other, 130..135);
        }
        copy.kill();
    }
    let copy = Copy::start(&source, &standby.data(), &["--once"]);
    assert!(copy.wait().contains("stopped at sequence"));
    source.kill_9();
    assert!(end_of_log(&standby.data()) > 250);
    same_batches(&source.data(), &standby.data());
    assert_eq!(hashes(&source), hashes(&standby));
}

#[test]
fn a_copy_that_does_not_belong_there_is_rejected_and_kept() {
    let mut source = venue("process", 0);
    source.launch();
    let _client = source.log_on("CLIENT1");

    let standby = venue("process", 0);
    let wrong =
        Copy::with_key(&source, &standby.data(), "text:another key of the same length", &[]);
    assert!(wrong.failure().contains("another key"));

    let mut other = venue("process", 0);
    other.launch();
    drop(other.log_on("CLIENT3"));
    other.kill_9();
    let kept = end_of_log(&other.data());
    let rejected = Copy::start(&source, &other.data(), &[]).failure();
    assert!(rejected.contains("this log is not the beginning of the venue's log"), "{rejected}");
    assert_eq!(end_of_log(&other.data()), kept);

    let running = Copy::start(&source, &source.data(), &[]).failure();
    assert!(running.contains("does a venue run on it?"), "{running}");
}

/// What a follower has seen.
#[derive(Default)]
struct Seen {
    restored: u32,
    feed: EventAssembler,
    /// Last feed message (0), and last report of each session and generation.
    numbers: HashMap<(u32, u32), u64>,
    events: u64,
}

impl Seen {
    /// Feed messages and reports must come in sequence, without a gap.
    fn next(&mut self, follower: &mut Follower) -> Result<Update, StreamError> {
        let (numbers, feed, events) = (&mut self.numbers, &mut self.feed, &mut self.events);
        let mut see = |of, number| {
            let before = numbers.insert(of, number);
            assert!(
                before.is_none_or(|before| before + 1 == number),
                "{of:?}: {before:?}, {number}"
            );
            *events += 1;
        };
        let update = follower.next(Duration::from_millis(50), |event| {
            if event.kind() == Some(EventKind::Report) {
                let head = &event.head;
                see((head.session.get(), head.generation.get()), head.number.get());
            } else {
                feed.on_event(event, |assembled| {
                    if let Assembled::Message(message) = assembled {
                        see((0, 0), message.sequence);
                    }
                });
            }
        })?;
        self.restored += u32::from(update == Update::Restored);
        Ok(update)
    }
}

#[test]
fn a_follower_continues_where_a_batch_skips_the_end_of_a_segment() {
    let mut source = venue("process", 0);
    source.configure(|config| config.set("host.segment_kib", 128));
    source.launch();
    let mut client = source.log_on("CLIENT1");
    // Batches of many sectors, which rarely fill a segment exactly.
    for round in 0..40 {
        source.signal("STOP");
        (0..100).for_each(|n| client.order(&format!("{round}-{n}"), "1", "1", "10"));
        source.signal("CONT");
        client.expect_skipping(&format!("35=8 150=0 11={round}-99"));
    }
    let (hosts, key) = (vec![source.log_stream().to_owned()], SharedKey::new(KEY.as_bytes()));
    let mut follower = Follower::new(Source { hosts, key }, StartAt::Before { seq: 1 });
    let mut seen = Seen::default();
    while follower.lag() != Some(0) {
        seen.next(&mut follower).unwrap();
    }
    assert!(follower.engine().unwrap().seq() > 4000);
}

#[test]
fn a_follower_sees_every_event_once_while_the_venue_is_killed() {
    let address = format!("127.0.0.1:{}", free_port());
    let mut source = venue_at(&address, "process", 0);
    source.launch();
    let (mut one, mut other) = clients(&source);
    let source_of_log = Source { hosts: vec![address], key: SharedKey::new(KEY.as_bytes()) };
    let mut follower = Follower::new(source_of_log.clone(), StartAt::Before { seq: 1 });
    let mut seen = Seen::default();
    for round in 0..3 {
        trade(&mut one, &mut other, round * 20..round * 20 + 20);
        while follower.lag() != Some(0) {
            seen.next(&mut follower).unwrap();
        }
        source.kill_9();
        // What was sent before still arrives; then it waits for the venue to come back.
        while seen.next(&mut follower).unwrap() != Update::Nothing {}
        source.launch();
        (one, other) = (source.reconnect(&one), source.reconnect(&other));
    }
    let end = end_of_log(&source.data());
    wait_until("it has followed", || {
        seen.next(&mut follower).unwrap();
        follower.engine().unwrap().seq() >= end
    });
    assert_eq!(seen.restored, 1, "it has never begun again");
    assert!(seen.events > 500, "{}", seen.events);
    source.kill_9();
    while seen.next(&mut follower).unwrap() != Update::Nothing {}
    let engine = follower.engine().unwrap();
    let (state, seq) = (format!("{:#018x}", engine.state_hash()), engine.seq());
    assert_eq!(hashes(&source), (state, seq));

    let key = SharedKey::new(b"another");
    source.launch();
    let mut stranger = Follower::new(Source { key, ..source_of_log }, StartAt::Newest);
    wait_until("the wrong key is reported", || {
        let update = stranger.next(Duration::from_millis(50), |_| {});
        update.is_err_and(|error| error.to_string().contains("another key"))
    });
}

#[test]
fn a_new_follower_does_not_take_a_hang_up_for_a_wrong_key() {
    let address = format!("127.0.0.1:{}", free_port());
    let mut source = venue_at(&address, "process", 0);
    let (hosts, key) = (vec![address.clone()], SharedKey::new(KEY.as_bytes()));
    let mut follower = Follower::new(Source { hosts, key }, StartAt::Newest);
    // As a load balancer without a target does, once for each cipher.
    let balancer = std::net::TcpListener::bind(&address).unwrap();
    let balancer = std::thread::spawn(move || {
        balancer.incoming().take(2).for_each(drop);
        // A child that another thread is starting could keep it listening.
        socket2::SockRef::from(&balancer).shutdown(std::net::Shutdown::Both).unwrap();
    });
    let mut seen = Seen::default();
    assert_eq!(seen.next(&mut follower).unwrap(), Update::Nothing);
    balancer.join().unwrap();
    source.launch();
    wait_until("it follows", || seen.next(&mut follower).unwrap() == Update::Restored);
}
