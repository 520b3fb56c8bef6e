//! The hot thread finds its memory resident, however the engine's tables grow.

use testkit::rig::URING;
use testkit::{FixClient, Venue, wait_until};

const BURST: usize = 100;

/// Field `n` of the thread's `stat`, counted from its state.
fn stat(venue: &Venue, name: &str, n: usize) -> String {
    let tasks = std::fs::read_dir(format!("/proc/{}/task", venue.pid())).unwrap().flatten();
    let mut stats = tasks.filter_map(|task| std::fs::read_to_string(task.path().join("stat")).ok());
    let start = format!("({name}) ");
    let fields = stats.find_map(|stat| Some(stat.split_once(&start)?.1.to_owned())).expect(name);
    fields.split(' ').nth(n).unwrap().to_owned()
}

pub(super) fn faults(venue: &Venue) -> u64 {
    stat(venue, "portcullis", 7).parse().unwrap() // The main thread is listed first.
}

/// Orders of every kind that has tables of its own. Each gets one report with 150=0.
fn enter(venue: &Venue, client: &mut FixClient, bursts: std::ops::Range<usize>) {
    for burst in bursts {
        let mut bytes = Vec::new();
        for n in burst * BURST..(burst + 1) * BURST {
            let price = format!("{}.{:02}", 1 + n % 40, n % 97);
            let terms = match n % 10 {
                0 => "54=2|38=1|40=2|44=1".into(),
                1 => format!("54=1|38=9|111=3|40=2|44={price}"),
                2 => format!("54=1|38=1|40=2|44={price}|59=6|126=21000101-00:00:00"),
                3 => format!("54=1|38=1|40=2|44={price}|453=1|448=P{n}|447=D|452=12"),
                4 => "54=1|38=1|40=4|99=90|44=90".into(),
                _ => format!("54=1|38=1|40=2|44={price}"),
            };
            let fields = format!("11=o{n}|55=ACME|60=20260101-00:00:00|{terms}|");
            bytes.extend(client.message("D", &fields));
        }
        client.send_bytes(&bytes);
        for _ in 0..BURST {
            client.expect_skipping("35=8 150=0");
        }
        // On a busy host the margin could be used up before that thread has had a turn.
        wait_until("the requested memory is resident", || stat(venue, "populate", 0) == "S");
    }
}

#[test]
#[ignore = "full tier: a long load"]
fn the_hot_thread_takes_no_page_faults_while_the_book_grows() {
    let venue = super::unthrottled(URING)
        .set("limits.orders_max", 1_000_000)
        .remove("host.segment_kib")
        .start();
    let mut client = venue.log_on("CLIENT1");
    enter(&venue, &mut client, 0..1);
    let before = faults(&venue);
    enter(&venue, &mut client, 1..1000);
    // Without populating there are hundreds. The kernel causes a few when it moves pages.
    let taken = faults(&venue) - before;
    assert!(taken <= 10, "{taken} page faults");
}
