//! The warnings about a setup: where they appear, and that their fixes work as typed.

use super::*;
use jiff::{Timestamp, ToSpan};

/// The text of the problem with this subject, if `status` has it.
pub(super) fn listed(venue: &Venue, topic: &str) -> Option<String> {
    let status = done(venue, "status");
    let mut problems = status["current_problems"].as_array().unwrap().iter();
    let problem = problems.find(|it| it["kind"] == "SetupIsDoubtful" && it["subject"] == topic)?;
    assert_eq!(problem["severity"], "advice");
    problem["text"].as_str().map(Into::into)
}

/// Runs the commands of a warning in a shell, until none is left.
#[track_caller]
pub(super) fn fix(venue: &Venue, topic: &str) {
    assert!(listed(venue, topic).is_some(), "no warning of {topic}");
    for _ in 0..20 {
        let Some(text) = listed(venue, topic) else { return };
        for command in text.split('`').filter_map(|it| it.strip_prefix("portcullis operate ")) {
            let script = format!("\"$0\" operate --data \"$1\" {command}");
            let mut shell = Command::new("sh");
            let output = shell.args(["-c", &script]).arg(program()).arg(venue.data()).output();
            assert!(output.as_ref().unwrap().status.success(), "{command}: {output:?}");
        }
    }
    panic!("it stays: {:?}", listed(venue, topic));
}

#[track_caller]
fn cause(venue: &Venue, command: &str, topic: &str) {
    let response = done(venue, command);
    let text = listed(venue, topic).unwrap_or_else(|| panic!("{command}: {response}"));
    assert_eq!(response["warnings"], serde_json::json!([text]), "{command}");
    fix(venue, topic);
}

pub(super) fn hours_from_now(hours: i32) -> String {
    (Timestamp::now() + hours.hours()).strftime("%H:%M").to_string()
}

#[test]
fn a_command_gets_the_warning_that_it_causes_and_the_fix_ends_it() {
    let venue = start();
    assert!(!done(&venue, "status").to_string().contains("SetupIsDoubtful"));
    let pair = "create instrument A$B base=A quote=B tick=0.0001 lot=1 quantity_max=9";
    cause(&venue, pair, "price_max");

    let close = hours_from_now(-2);
    done(&venue, &format!("set venue day_end={}", hours_from_now(9)));
    let lines = format!(r#"[{{time="{close}",phase="closed"}}]"#);
    cause(&venue, &format!("set schedule lines={lines}"), "phase");
    cause(&venue, &format!("set venue day_end={close}"), "day_end");
    done(&venue, &format!("set venue day_end={}", hours_from_now(1)));
    cause(&venue, "set venue time_zone=Asia/Tokyo", "time_zone");
}

#[test]
fn a_file_gets_the_same_warnings_from_check_and_before_the_venue_is_ready() {
    let setup = small(URING).remove("instrument[BTC-USD].price_max");
    let mut venue = setup.remove("instrument[BTC-USD].protection_bps").prepare();
    let checked = venue.run(&format!("check {}", venue.config_file().display()));
    assert!(checked.status.success());
    venue.launch();
    let log = venue.stderr();
    let text = listed(&venue, "price_max").unwrap();
    assert!(String::from_utf8_lossy(&checked.stderr).contains(&text), "{checked:?}");
    assert_eq!(log.matches(&text).count(), 1, "{log}");
    fix(&venue, "price_max");
}

#[test]
fn the_default_of_price_max_is_shown_and_stays_a_default() {
    let venue = start();
    let created = done(&venue, "create instrument GOLD tick=0.0001 lot=1 quantity_max=9");
    assert!(created["changes"].to_string().contains("takes prices up to 1677.7216"), "{created}");
    rejected(&venue, "set instrument GOLD reference_price=2480", "above 1677.7216");
    let mut client = venue.log_on("CLIENT1");
    client.send("D", "11=a|55=GOLD|54=1|60=NOW|38=1|40=2|44=2480|");
    client.expect("35=8 150=8 58=a price is above the highest allowed, price_max 1677.7216");

    assert_eq!(get(&venue, "instrument GOLD")["price_max"], "1677.7216");
    done(&venue, "set instrument GOLD symbol=GOLD status=active tick=0.01 price_max=1677.7216");
    assert_eq!(get(&venue, "instrument GOLD")["price_max"], "167772.16");
}
