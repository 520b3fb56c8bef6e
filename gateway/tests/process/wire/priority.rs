//! Time priority between connections, and the wait before a request is decoded. The venue is paused
//! while the members send, so that all their bytes meet in one turn.

use std::time::{Duration, Instant};
use sys::threads::cpu;
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{MIO, Setup, URING, http};
use testkit::{FixClient, Venue};

const OFFER: &str = "55=ACME|54=2|60=NOW|38=1|";
const BUY: &str = "55=ACME|54=1|60=NOW|38=1|40=2|44=10|59=3|";

fn while_paused(venue: &Venue, send: impl FnOnce() + Send) {
    venue.pause();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            // Loopback keeps the order of the packets of one core.
            cpu::pin(cpu::allowed_cores().unwrap()[0]).unwrap();
            send();
        });
    });
    venue.signal("CONT");
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Cancel,
    /// More than one receive buffer of io_uring.
    OtherCancels,
    MakerHeartbeat,
    TakerHeartbeat,
    /// The first five bytes of the taker's order.
    BeginBuy,
    Buy,
}

/// Whether the maker's cancel wins against the taker's order.
fn cancel_wins(venue: &Venue, [maker, taker]: &mut [FixClient; 2], steps: &[Step]) -> bool {
    let name = maker.next_out;
    maker.send("D", &format!("11=o{name}|{OFFER}40=2|44=10|"));
    maker.expect_skipping(&format!("35=8 150=0 11=o{name}"));
    let order = format!("11=b{name}|{BUY}");
    while_paused(venue, || {
        let mut rest = None;
        for step in steps {
            match step {
                Step::Cancel => maker.send("F", &format!("11=c{name}|41=o{name}|{OFFER}")),
                Step::OtherCancels => {
                    let cancel = |n| maker.message("F", &format!("11=x{name}-{n}|41=none|{OFFER}"));
                    let cancels = Vec::from_iter((0..30).flat_map(cancel));
                    maker.send_bytes(&cancels);
                }
                Step::MakerHeartbeat => maker.send("0", ""),
                Step::TakerHeartbeat => taker.send("0", ""),
                Step::BeginBuy => {
                    let mut bytes = taker.message("D", &order);
                    rest = Some(bytes.split_off(5));
                    taker.send_bytes(&bytes);
                }
                Step::Buy => match rest.take() {
                    Some(rest) => taker.send_bytes(&rest),
                    None => taker.send("D", &order),
                },
            }
        }
    });
    taker.expect("35=8 150=0");
    taker.expect("35=8").has("150=4")
}

#[test]
fn no_other_message_changes_the_race_between_a_cancel_and_an_order() {
    use Step::*;
    for setup in [Setup::on(URING), Setup::on(MIO).set("host.stage_times", false)] {
        let venue = setup.start();
        let members = &mut ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name));
        assert!(cancel_wins(&venue, members, &[Cancel, Buy]));
        assert!(!cancel_wins(&venue, members, &[Buy, Cancel]));
        assert!(cancel_wins(&venue, members, &[Cancel, Buy, MakerHeartbeat]));
        assert!(cancel_wins(&venue, members, &[TakerHeartbeat, Cancel, Buy]));
        assert!(cancel_wins(&venue, members, &[OtherCancels, Cancel, Buy, MakerHeartbeat]));
        assert!(cancel_wins(&venue, members, &[BeginBuy, Cancel, Buy]));
        assert!(!cancel_wins(&venue, members, &[MakerHeartbeat, Buy, Cancel]));
    }
}

/// io_uring reads the rest of a long basket after the other connections.
#[test]
fn the_basket_of_a_third_member_helps_no_late_cancel() {
    let venue = Setup::on(URING).start();
    let [mut maker, mut taker, mut third] =
        ["CLIENT1", "CLIENT2", "CLIENT3"].map(|name| venue.log_on(name));
    for round in 0..8 {
        maker.send("D", &format!("11=o{round}|{OFFER}40=2|44=10|"));
        maker.expect_skipping(&format!("35=8 150=0 11=o{round}"));
        let basket = Vec::from_iter((0..400).flat_map(|_| third.message("0", "")));
        while_paused(&venue, || {
            third.send_bytes(&basket);
            taker.send("D", &format!("11=b{round}|{BUY}"));
            maker.send("F", &format!("11=c{round}|41=o{round}|{OFFER}"));
        });
        taker.expect("35=8 150=0");
        taker.expect("35=8 150=F");
        third.expect_silence();
    }
}

#[test]
fn without_timestamps_the_first_unread_byte_decides() {
    use Step::*;
    for on in [URING, MIO] {
        let venue = Setup::on(on).set("host.receive_timestamps", "off").start();
        let members = &mut ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name));
        assert!(cancel_wins(&venue, members, &[Cancel, Buy, MakerHeartbeat]));
        assert!(!cancel_wins(&venue, members, &[TakerHeartbeat, Cancel, Buy]));
    }
}

#[test]
fn a_burst_keeps_its_order_over_several_turns_of_which_the_first_is_short() {
    const MEMBERS: usize = 30;
    let names = Vec::from_iter((0..MEMBERS).map(|number| format!("MEMBER{number}")));
    for on in [URING, MIO] {
        let mut setup = Setup::on(on).set("host.durability", "process");
        let hash = setup.config().text("session[CLIENT1].password_hash");
        for name in &names {
            let keys = "account = 'CLIENT1'\nfirm = 1";
            setup = setup.merge(&format!(
                "[[session]]\ncomp_id = '{name}'\n{keys}\npassword_hash = '{hash}'"
            ));
        }
        let mut venue = setup.set("fix.connections_max", 64).set("limits.sessions_max", 64).start();
        let mut members = Vec::new();
        for name in &names {
            let mut member = venue.connect(name);
            member.send("A", "98=0|108=60|141=Y|554=client1|");
            member.expect("35=A");
            members.insert(members.len() / 2, member);
        }
        while_paused(&venue, || members.iter_mut().for_each(|it| it.order("o", "1", "1", "1")));
        let reports = Vec::from_iter(members.iter_mut().map(|it| it.expect("35=8 150=0")));
        let commands = reports.iter().map(|it| it.get("17").unwrap().split('-').next().unwrap());
        assert!(commands.map(|it| it.parse::<u64>().unwrap()).is_sorted(), "{reports:?}");
        // The log's times tell batches apart. TransactTime has only milliseconds.
        venue.kill_9();
        let (_, mut orders) = venue.journal_json("dump", &[]);
        orders.retain(|command| command["message"] == "NewOrder");
        let batches = orders.chunk_by(|one, next| one["time"] == next["time"]);
        assert_eq!(Vec::from_iter(batches.map(<[_]>::len)), [8, 16, 6]);
    }
}

#[test]
fn the_wait_in_a_socket_is_shown_and_is_a_problem_while_it_lasts() {
    const PAUSE: Duration = Duration::from_millis(300);
    let address = testkit::free_address().to_string();
    let started = Instant::now();
    let venue = Setup::on(URING).set("host.ready", &address).start();
    let mut client = venue.log_on("CLIENT1");
    let mut requests = 0;
    await_raised("RequestsWait", || {
        while_paused(&venue, || {
            client.send("1", "112=waits|");
            std::thread::sleep(PAUSE);
        });
        client.expect("35=0 112=waits");
        requests += 1;
        venue.problems()
    });
    let timings = &venue.operate_ok("timings")["timings"];
    let longest = Duration::from_nanos(timings["wait"]["max_ns"].as_u64().unwrap());
    assert!((PAUSE..started.elapsed()).contains(&longest), "{timings}");
    assert_eq!(timings["wait"]["count"], requests);
    assert!(timings.get("receive").is_none(), "the stages are those of a file without the key");
    let count = format!("portcullis_request_wait_seconds_count {requests}\n");
    assert!(http::get(&address, "/metrics").body.contains(&count));
    await_cleared("RequestsWait", || venue.problems());
}
