//! Every fix of the review ends its danger, also for open orders, and leaves the file in charge.

use super::review::{fix, hours_from_now, listed};
use super::*;
use config::review::Topic;
use jiff::{Timestamp, ToSpan};
use serde_json::json;
use testkit::rig::Config;

type Edit = Box<dyn Fn(Config) -> Config>;

/// One mistake, made in two ways.
struct Case {
    /// What the file has in both ways.
    base: Edit,
    in_file: Edit,
    by_commands: Vec<String>,
    /// The edit that the warning names for the file; `None`: it has commands.
    file_fix: Option<Edit>,
    is_dangerous: Box<dyn Fn(&Venue) -> bool>,
    later: LaterEdit,
}

/// An edit of the same entity after the fix, and the value that the venue must then have.
struct LaterEdit {
    edit: Edit,
    entity: &'static str,
    field: &'static str,
    expected: Value,
}

impl LaterEdit {
    fn of_key(table: &str, entity: &'static str, field: &'static str, value: Value) -> Self {
        let path = format!("{table}.{field}");
        Self { expected: value.clone(), entity, field, edit: set(&path, value) }
    }

    fn of_schedule(line: Value) -> Self {
        let mut expected = json!([line]);
        expected[0]["dates"] = json!([]);
        Self { edit: set("schedule", json!([line])), entity: "schedule", field: "lines", expected }
    }
}

/// Sets a key, or replaces all tables of a name.
fn set(path: &str, value: Value) -> Edit {
    let path = path.to_owned();
    Box::new(move |config| match config.find(&path) {
        None if !path.contains('.') => {
            config.merge(&toml::to_string(&json!({&path: value})).unwrap())
        }
        _ => config.set(&path, &value),
    })
}

fn unchanged() -> Edit {
    Box::new(|config| config)
}

fn commands<const N: usize>(lines: [&str; N]) -> Vec<String> {
    lines.map(str::to_owned).into()
}

fn can_bid(venue: &Venue, comp_id: &str) -> bool {
    let client = log_on(venue.address(), comp_id, &comp_id.to_lowercase());
    client.is_some_and(|mut client| bids(&mut client, "BTC-USD", "1"))
}

fn case_of(topic: Topic) -> Case {
    match topic {
        Topic::CallAtDayEnd => call_at_day_end(),
        Topic::LinesWithoutZone => lines_without_zone(),
        Topic::IgnoredHolidays => ignored_holidays(),
        Topic::OpenAfterClose => open_after_close(),
        Topic::AuctionRebates => auction_rebates(),
        Topic::UnboundedReservations => unbounded_reservations(),
    }
}

fn call_at_day_end() -> Case {
    let close = hours_from_now(6);
    let lines = json!([
        {"time": hours_from_now(-1), "phase": "continuous"},
        {"time": close, "phase": "closed"},
    ]);
    Case {
        base: Box::new(move |config| {
            set("schedule", lines.clone())(config).set("venue.day_end", hours_from_now(8))
        }),
        in_file: set("venue.day_end", json!(close)),
        by_commands: vec![format!("set venue day_end={close}")],
        file_fix: None,
        is_dangerous: Box::new(move |venue| get(venue, "venue")["day_end"] == close),
        later: LaterEdit::of_key("venue", "venue", "day_end", json!(hours_from_now(9))),
    }
}

fn lines_without_zone() -> Case {
    let in_tokyo = |time| json!({"time": time, "phase": "continuous", "time_zone": "Asia/Tokyo"});
    Case {
        base: set("venue.time_zone", json!("Asia/Tokyo")),
        in_file: set("schedule", json!([{"time": "09:00", "phase": "continuous"}])),
        by_commands: commands(["set schedule lines=[{time='09:00',phase='continuous'}]"]),
        file_fix: Some(set("schedule", json!([in_tokyo("09:00")]))),
        is_dangerous: Box::new(|venue| !calendar(venue).contains("T00:00:00Z  continuous")),
        later: LaterEdit::of_schedule(in_tokyo("10:00")),
    }
}

fn ignored_holidays() -> Case {
    let holiday = (Timestamp::now() + 72.hours()).strftime("%Y-%m-%d").to_string();
    let days = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
    let weekly = move |time| json!({"time": time, "phase": "continuous", "days": days});
    Case {
        base: set("venue.holidays", json!([holiday])),
        in_file: set("schedule", json!([{"time": "09:00", "phase": "continuous"}])),
        by_commands: commands(["set schedule lines=[{time='09:00',phase='continuous'}]"]),
        file_fix: Some(set("schedule", json!([weekly("09:00")]))),
        is_dangerous: Box::new(move |venue| calendar(venue).contains(&holiday)),
        later: LaterEdit::of_schedule(weekly("10:00")),
    }
}

fn open_after_close() -> Case {
    let close = hours_from_now(-2);
    Case {
        base: set("venue.day_end", json!(hours_from_now(9))),
        in_file: set("schedule", json!([{"time": close, "phase": "closed"}])),
        by_commands: vec![format!("set schedule lines=[{{time='{close}',phase='closed'}}]")],
        file_fix: None,
        is_dangerous: Box::new(|venue| can_bid(venue, "CLIENT7")),
        later: LaterEdit::of_schedule(json!({"time": hours_from_now(-3), "phase": "closed"})),
    }
}

fn auction_rebates() -> Case {
    Case {
        base: Box::new(|config| {
            let config = config.set("instrument[BTC-USD].band_action", "auction");
            config.set("instrument[BTC-USD].volatility_auction_ms", 1000)
        }),
        in_file: set("fee_tier", json!([{"maker_ppm": -1, "taker_ppm": 5}])),
        by_commands: commands(["set fees tiers=[{maker_ppm=-1,taker_ppm=5}]"]),
        file_fix: None,
        is_dangerous: Box::new(|venue| get(venue, "venue")["auction_rebates"] != false),
        later: LaterEdit::of_key("venue", "venue", "auction_rebates", json!(true)),
    }
}

fn unbounded_reservations() -> Case {
    let table = "[[instrument]]\nsymbol = 'GOLD'\nbase = 'GOLD'\nquote = 'USD'\ntick = '1'\n\
                 lot = '1'\nquantity_max = '9'";
    Case {
        base: unchanged(),
        in_file: Box::new(move |config| config.merge(table)),
        by_commands: commands([
            "create instrument GOLD base=GOLD quote=USD tick=1 lot=1 quantity_max=9",
        ]),
        file_fix: None,
        is_dangerous: Box::new(|venue| get(venue, "instrument GOLD")["protection_bps"] == 0),
        later: LaterEdit::of_key(
            "instrument[GOLD]",
            "instrument GOLD",
            "protection_bps",
            json!(300),
        ),
    }
}

fn calendar(venue: &Venue) -> String {
    let output = venue.run("check venue.toml --calendar --data data");
    String::from_utf8(output.stdout).unwrap()
}

/// Rests orders of two members, and applies the fix. `file_fix` is the edit that it must name.
fn apply_fix(venue: &mut Venue, topic: Topic, case: &Case, file_fix: Option<&Edit>) {
    assert!(can_bid(venue, "CLIENT2") && can_bid(venue, "CLIENT7"), "{topic:?}");
    assert!((case.is_dangerous)(venue), "{topic:?}");
    let warning = listed(venue, topic.name()).unwrap_or_else(|| panic!("no warning: {topic:?}"));
    if let Some(edit) = file_fix {
        assert!(!warning.contains("`portcullis"), "{warning}");
        venue.configure(edit);
        restart(venue);
    } else {
        fix(venue, topic.name());
    }
    assert!(!(case.is_dangerous)(venue), "{warning}");
    assert!(!done(venue, "status").to_string().contains("SetupIsDoubtful"), "{warning}");
}

#[test]
fn every_fix_ends_its_danger_and_a_later_edit_of_the_file_still_acts() {
    for topic in Topic::ALL {
        let case = case_of(topic);
        let prepare = || {
            let mut venue = small(URING).prepare();
            venue.configure(&case.base);
            venue
        };

        let mut venue = prepare();
        venue.configure(&case.in_file);
        venue.launch();
        apply_fix(&mut venue, topic, &case, case.file_fix.as_ref());
        let LaterEdit { edit, entity, field, expected } = &case.later;
        venue.configure(edit);
        restart(&mut venue);
        assert_eq!(get(&venue, entity)[field], *expected, "{topic:?}");

        let mut venue = prepare();
        venue.launch();
        for command in &case.by_commands {
            done(&venue, command);
        }
        apply_fix(&mut venue, topic, &case, None);
        restart(&mut venue);
        assert!(!(case.is_dangerous)(&venue), "after a restart: {topic:?}");
    }
}
