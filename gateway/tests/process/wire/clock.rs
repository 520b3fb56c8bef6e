//! The clock of the host is stepped while the venue runs and before it starts again: clients are not
//! locked out, timers go on, and the operator learns of it. `libfaketime` steps the clock of the
//! real program; without it the test prints that it was skipped.

use crate::tools::truncate;
use crate::wire::operator::operate;
use std::path::PathBuf;
use testkit::fix::{Message, Route, now_ns, timestamp};
use testkit::rig::{MIO_SPLIT, Setup, URING};
use testkit::{FixClient, Venue, wait_until};

const NS_PER_S: i64 = 1_000_000_000;

pub fn faketime_library() -> Option<PathBuf> {
    let architectures = std::fs::read_dir("/usr/lib").ok()?;
    let below = |folder: PathBuf| folder.join("faketime/libfaketimeMT.so.1");
    let mut candidates = architectures.filter_map(|entry| Some(below(entry.ok()?.path())));
    candidates.find(|path| path.exists())
}

/// A venue whose clock differs from ours by the seconds in a file.
struct Stepped {
    venue: Venue,
    offset_s: i64,
}

impl Stepped {
    fn step(&mut self, offset_s: i64) {
        self.offset_s = offset_s;
        std::fs::write(self.venue.directory().join("clock"), format!("{offset_s:+}")).unwrap();
    }

    /// The venue's clock.
    fn now_ns(&self) -> u64 {
        now_ns().checked_add_signed(self.offset_s * NS_PER_S).unwrap()
    }

    /// Sends a message with the time of the venue's clock.
    fn send(&self, client: &mut FixClient, kind: &str, fields: &str) {
        let route = Route::new(client.comp_id(), "PORTCULLIS");
        client.send_bytes(&route.message(kind, client.next_out, self.now_ns(), fields));
        client.next_out += 1;
    }

    fn log_on(&self, comp_id: &str) -> FixClient {
        let mut client = self.venue.connect(comp_id);
        let password = comp_id.to_lowercase();
        let fields = format!("98=0|108=2|141=Y|5023=20000|553={comp_id}|554={password}|");
        self.send(&mut client, "A", &fields);
        self.has_right_time(&client.expect("35=A"));
        client
    }

    /// SendingTime (52) is near the venue's clock, and so not an hour away.
    fn has_right_time(&self, message: &Message) {
        let now = self.now_ns();
        let near = [now - 60 * NS_PER_S as u64, now + 60 * NS_PER_S as u64].map(timestamp);
        let sent = message.get("52").unwrap();
        assert!(near[0].as_str() <= sent && sent <= near[1].as_str(), "{near:?}: {message}");
    }

    /// The session stays alive, with heartbeats, and its order stays in the book.
    fn goes_on(&self, client: &mut FixClient) {
        self.send(client, "1", "112=begin|");
        while !client.expect("35=0").has("112=begin") {}
        for n in 0..2 {
            self.has_right_time(&client.expect("35=0"));
            self.send(client, "1", &format!("112=t{n}|"));
            // On a busy host, another heartbeat can precede the response.
            let mut heartbeats = std::iter::repeat_with(|| client.expect("35=0"));
            self.has_right_time(&heartbeats.find(|it| it.has(&format!("112=t{n}"))).unwrap());
        }
    }
}

#[test]
#[ignore = "full tier: libfaketime"]
fn a_step_of_the_clock_locks_nobody_out_and_stops_no_timer() {
    let Some(library) = faketime_library() else {
        return testkit::tier::skip("no libfaketime (Debian package faketime)");
    };
    for (on, step_s) in [(URING, -3600), (MIO_SPLIT, 3600)] {
        let venue = Setup::on(on).set("fix.sending_time_tolerance_s", 120).prepare();
        let mut host = Stepped { venue, offset_s: 0 };
        host.step(0);
        host.venue.environment = vec![
            ("LD_PRELOAD", library.display().to_string()),
            ("FAKETIME_TIMESTAMP_FILE", host.venue.directory().join("clock").display().to_string()),
            ("FAKETIME_CACHE_DURATION", "1".into()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
        ];
        host.venue.launch();
        let mut before = host.log_on("CLIENT1");
        host.send(&mut before, "D", "11=a|55=ACME|54=1|60=NOW|38=1|40=2|44=10|59=1|");
        before.expect("35=8 150=0");

        host.step(step_s);
        wait_until("the step is logged", || host.venue.stderr().contains("clock stepped"));
        host.goes_on(&mut before);
        host.goes_on(&mut host.log_on("CLIENT2"));
        let (status, ok) = operate(&host.venue, "status");
        let ahead = status["rows"][0]["logAheadOfClockSeconds"].as_i64().unwrap();
        assert!(ok && (-step_s - ahead).abs() < 60, "{status}");

        // The last time of the log is an hour ahead of the clock, or an hour behind it.
        host.venue.stop();
        host.venue.launch();
        host.goes_on(&mut host.log_on("CLIENT2"));
    }
}

#[test]
#[ignore = "full tier: libfaketime"]
fn a_start_with_a_clock_far_ahead_warns_and_is_undone_by_a_truncation() {
    let Some(library) = faketime_library() else {
        return testkit::tier::skip("no libfaketime (Debian package faketime)");
    };
    let mut venue = Setup::on(URING).prepare();
    venue.launch();
    let mut client = venue.log_on("CLIENT1");
    let until_tomorrow = format!("6|126={}", timestamp(now_ns() + 86_400 * NS_PER_S as u64));
    for (n, validity) in ["0", "1", &until_tomorrow].into_iter().enumerate() {
        client.send("D", &format!("11={n}|55=ACME|54=1|60=NOW|38=1|40=2|44=10|59={validity}|"));
        client.expect("35=8 150=0");
    }
    venue.kill_9();
    let open = |venue: &Venue| operate(venue, "show orders").0["rows"].as_array().map(Vec::len);

    venue.environment = vec![
        ("LD_PRELOAD", library.display().to_string()),
        ("FAKETIME", "+2d".into()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
    ];
    venue.launch();
    wait_until("two orders have expired", || open(&venue) == Some(1));
    truncate::stop(&mut venue);
    let warning = venue.stderr();
    truncate::assert_has(&warning, "48 h ahead of the last command in the log: 2 of 3 open orders");
    let from = warning.split_once("--from ").unwrap().1.split('`').next().unwrap().parse().unwrap();
    let (_, checksum) = truncate::preview(&venue.data(), from);
    truncate::run(&venue.data(), from, &["--confirm", &checksum]).unwrap();

    venue.environment.clear();
    venue.launch();
    wait_until("the orders are back", || open(&venue) == Some(3));
    assert_eq!(operate(&venue, "status").0["rows"][0]["logAheadOfClockSeconds"], 0);
}
