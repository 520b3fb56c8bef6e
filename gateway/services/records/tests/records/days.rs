//! A trading day is sealed when it ends. `libfaketime` sets the venue's clock.

use crate::books::Books;
use crate::load::setup;
use crate::recorder::{Members, Recorder};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use std::path::Path;
use testkit::rig::MIO;
use testkit::{ShiftedClock, Venue};

/// Days count from the midnight before the test.
struct Calendar {
    venue: Venue,
    clock: ShiftedClock,
    midnight: Timestamp,
}

impl Calendar {
    /// Begins so many seconds before 10:00 of day 1.
    fn start(early_s: i64) -> Option<Self> {
        let mut venue = setup(MIO).set("fix.sending_time_tolerance_s", 1_000_000).prepare();
        let clock = ShiftedClock::install(&mut venue)?;
        let midnight = Timestamp::from_second(Timestamp::now().as_second() / 86_400 * 86_400);
        let mut calendar = Self { venue, clock, midnight: midnight.unwrap() };
        calendar.set_clock(calendar.time(1, 10) - SignedDuration::from_secs(early_s));
        calendar.venue.launch();
        Some(calendar)
    }

    fn time(&self, day: i64, hour: i64) -> Timestamp {
        self.midnight + SignedDuration::from_hours(24 * day + hour)
    }

    fn date(&self, day: i64) -> String {
        self.time(day, 0).strftime("%F").to_string()
    }

    fn set_clock(&self, time: Timestamp) {
        let offset_s = time.as_second() - Timestamp::now().as_second() + 1;
        self.clock.set_offset(offset_s);
    }

    /// Restarts the venue at a later time.
    fn advance(&mut self, day: i64, hour: i64) -> Members {
        self.venue.kill_9();
        self.set_clock(self.time(day, hour));
        self.venue.launch();
        Members::with_reset(&self.venue)
    }

    fn operate(&self, command_line: &str) {
        self.venue.operate_ok(command_line);
    }
}

/// The files below a folder, by their paths.
fn files(folder: &Path) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    for entry in folder.read_dir().unwrap().flatten() {
        let (name, path) = (entry.file_name().into_string().unwrap(), entry.path());
        match path.is_dir() {
            true => all
                .extend(files(&path).into_iter().map(|(it, text)| (format!("{name}/{it}"), text))),
            false => drop(all.insert(name, std::fs::read_to_string(path).unwrap())),
        }
    }
    all
}

fn seal_days(store: &str, books: impl FnOnce(&Recorder) -> Books) {
    let Some(mut calendar) = Calendar::start(0) else { return };
    let mut recorder = Recorder::new(&calendar.venue, store);
    recorder.start();
    let report = |calendar: &Calendar, day, options: &str| {
        recorder.await_current(&calendar.venue);
        let date = calendar.date(day);
        let output = recorder.run(&format!("report records.toml --day {date}{options}")).unwrap();
        let folder = if options.is_empty() { date } else { date + "-accounts" };
        (files(&recorder.directory.join("reports").join(folder)), !output.contains("has not ended"))
    };

    // A half day.
    calendar.operate("set venue day_end=12:00");
    let first = Members::of(&calendar.venue).trade_at("first", "100");
    for entry in [
        "hold 7 USD from=1/CLIENT1 reference=h",
        "withdrawal 5 USD from=1/CLIENT1 hold=h reference==w",
        "release 2 USD from=1/CLIENT1 hold=h reference=r",
    ] {
        calendar.operate(&format!("ledger {entry}"));
    }
    assert!(!report(&calendar, 1, "").1);
    calendar.advance(1, 13).trade_at("second", "200");
    let (sent, of_accounts) = (report(&calendar, 1, ""), report(&calendar, 1, " --by-account"));
    assert!(sent.1);
    let movements =
        sent.0["firm-1/movements.csv"].lines().skip(4).map(|line| line.split_once(',').unwrap().1);
    let expected =
        [r#""hold",0,7,"h","""#, r#""withdrawal",-5,-5,"'=w","h""#, r#""release",0,-2,"r","h""#];
    assert_eq!(Vec::from_iter(movements), expected.map(|it| format!(r#""CLIENT1","USD",{it}"#)));
    assert_eq!(of_accounts.0["firm-1/account-CLIENT1/trades.csv"], sent.0["firm-1/trades.csv"]);

    // The same date would end again.
    calendar.operate("set venue day_end=22:00");
    calendar.advance(1, 23).trade_at("third", "300");
    for arguments in [
        &*format!("bust {first}"),
        "create firm 77",
        "create account 77/LATE",
        "set instrument BTC-USD symbol=XBT",
        "set asset USD name=DOLLAR",
        "set instrument XBT symbol=BTC-USD",
        "set venue time_zone=Asia/Tokyo",
    ] {
        calendar.operate(arguments);
    }
    assert_eq!(report(&calendar, 1, ""), sent);
    assert_eq!(report(&calendar, 1, " --account 1/CLIENT1"), of_accounts);

    // Nothing happens on days 3 and 4.
    calendar.advance(5, 1).trade_at("fourth", "400");
    calendar.advance(6, 1).ask();
    calendar.operate("set instrument BTC-USD symbol=LAST");
    let events = |day| {
        let (files, has_ended) = report(&calendar, day, "");
        assert!(has_ended, "{day}");
        let rows =
            files["firm-1/trades.csv"].lines().skip(1).map(|line| Vec::from_iter(line.split(',')));
        Vec::from_iter(rows.map(|row| [row[1], row[4], row[13]].join(" ").replace('"', "")))
    };
    let second_day = vec!["trade BTC-USD second1", "trade BTC-USD third1", "bust BTC-USD first1"];
    let expected =
        [vec!["trade BTC-USD first1"], second_day, vec![], vec![], vec!["trade BTC-USD fourth1"]];
    assert_eq!([1, 2, 3, 4, 5].map(events), expected);
    assert_eq!(report(&calendar, 1, ""), sent);
    let sealed =
        books(&recorder).rows("SELECT day FROM trading_days WHERE is_sealed = 1 ORDER BY last_seq");
    assert_eq!(sealed, [1, 2, 5].map(|day| calendar.date(day)));
}

#[test]
#[ignore = "full tier: libfaketime"]
fn each_trade_is_in_one_day_and_no_command_changes_an_ended_one() {
    seal_days("sqlite = \"records.db\"", |recorder| Books::sqlite(recorder, "records.db"));
}

#[test]
#[ignore = "full tier: libfaketime"]
fn a_close_at_the_end_of_the_day_is_in_the_statement_of_that_day() {
    let Some(mut calendar) = Calendar::start(30) else { return };
    let mut recorder = Recorder::new(&calendar.venue, "sqlite = \"records.db\"");
    recorder.start();
    calendar.operate("set venue day_end=10:00");
    calendar.operate("phase * closing-auction");
    calendar.operate("set schedule lines=[{time='10:00',phase='closed'}]");
    let mut members = ["CLIENT1", "CLIENT2"].map(|name| calendar.venue.log_on(name));
    for (side, member) in (1..).zip(&mut members) {
        member.send("D", &format!("11=a|55=BTC-USD|54={side}|60=NOW|38=0.1|40=2|44=100|"));
    }
    members[0].expect_skipping("35=8 150=F");
    calendar.advance(2, 11).ask();
    recorder.await_current(&calendar.venue);
    let trades = [1, 2].map(|day| {
        let date = calendar.date(day);
        recorder.run(&format!("report records.toml --day {date}")).unwrap();
        let files = files(&recorder.directory.join("reports").join(date));
        files["firm-1/trades.csv"].lines().count() - 1
    });
    assert_eq!(trades, [1, 0]);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn the_same_holds_in_postgresql() {
    let Some(server) = crate::servers::postgres() else { return };
    let url = format!("postgres://postgres@127.0.0.1:{}/postgres", server.port);
    seal_days(&format!("postgres = \"{url}\""), |_| Books::Postgres(url.clone()));
}
