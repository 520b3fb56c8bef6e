//! A schedule holds from the moment at which it is set, and one that is ambiguous is refused.

use super::hazards::assert_edit_is_refused;
use super::*;
use jiff::{Timestamp, ToSpan};

const EVERY_DAY: &str =
    "days=['monday','tuesday','wednesday','thursday','friday','saturday','sunday']";

pub(super) fn hours_from_now(hours: i32) -> String {
    (Timestamp::now() + hours.hours()).strftime("%H:%M").to_string()
}

/// A line at so many hours from now.
fn line(hours: i32, phase: &str, more: &str) -> String {
    format!("{{time='{}',phase='{phase}'{more}}}", hours_from_now(hours))
}

fn set_schedule(lines: &[String]) -> String {
    format!("set schedule lines=[{}]", lines.join(","))
}

fn phases(venue: &Venue) -> Vec<String> {
    let rows = done(venue, "show instruments")["rows"].take();
    let phase = |row: &Value| row["phase"].as_str().unwrap().to_owned();
    rows.as_array().unwrap().iter().map(phase).collect()
}

#[test]
fn a_first_start_at_night_closes_the_instruments_that_state_no_phase() {
    let night = format!("schedule = [{}, {}]", line(-2, "closed", ""), line(5, "continuous", ""));
    let setup = small(URING).edit(|file| file.merge(&night));
    let mut venue = setup.set("instrument[ACME].phase", "continuous").start();
    assert_eq!(phases(&venue), ["Closed", "Closed", "Continuous"]);
    done(&venue, "phase * continuous");
    restart(&mut venue);
    assert_eq!(phases(&venue), ["Continuous"; 3]);
}

#[test]
fn a_first_schedule_closes_the_market_at_night_also_for_later_instruments() {
    let venue = start();
    done(&venue, "phase * continuous");
    let night = set_schedule(&[line(-2, "closed", ""), line(5, "continuous", "")]);
    let preview = done(&venue, &format!("--dry-run {night}"));
    assert_eq!(preview["changes"][0]["effects"][0], "puts 3 instruments into the phase Closed");
    done(&venue, &night);
    done(&venue, &format!("create {WIDGET}"));
    assert_eq!(phases(&venue), ["Closed"; 4]);

    // A later edit leaves the phase that the operator has set.
    done(&venue, "phase * continuous");
    done(&venue, &set_schedule(&[line(-3, "closed", ""), line(5, "continuous", "")]));
    assert_eq!(phases(&venue), ["Continuous"; 4]);
}

#[test]
fn first_lines_open_nothing_and_close_only_what_they_open_again() {
    let venue = start();
    done(&venue, "phase BTC-USD closed");
    let of = |symbol| format!(",instrument='{symbol}'");
    let mut lines =
        vec![line(-1, "continuous", &of("BTC-USD")), line(-1, "closed", &of("ETH-USD"))];
    done(&venue, &set_schedule(&lines));
    assert_eq!(phases(&venue), ["Closed", "Continuous", "Continuous"]);

    lines.extend([line(-1, "opening-auction", &of("ACME")), line(1, "continuous", &of("ACME"))]);
    done(&venue, &set_schedule(&lines));
    assert_eq!(phases(&venue), ["Closed", "Continuous", "OpeningAuction"]);
}

#[test]
fn a_line_must_say_whether_the_venues_zone_applies() {
    let mut venue = start();
    done(&venue, &set_schedule(&[line(1, "continuous", "")]));
    rejected(&venue, "set venue time_zone=Asia/Tokyo", "would act in UTC");
    done(&venue, &set_schedule(&[line(1, "continuous", ",time_zone='UTC'")]));
    done(&venue, "set venue time_zone=Asia/Tokyo");
    rejected(&venue, &set_schedule(&[line(2, "closed", "")]), "would act in UTC");
    let lines = "schedule = [{time = '09:30', phase = 'continuous'}]";
    assert_edit_is_refused(&mut venue, |file| file.merge(lines), "lines at 09:30 have none");
}

#[test]
fn a_line_that_opens_must_say_whether_holidays_apply() {
    let venue = start();
    let holiday = "set venue holidays=2099-12-25";
    done(&venue, &set_schedule(&[line(1, "continuous", "")]));
    rejected(&venue, holiday, "have no `days`");
    let weekly = line(1, "continuous", &format!(",instrument='ACME',{EVERY_DAY}"));
    let mut lines = vec![weekly, line(2, "closed", "")];
    done(&venue, &set_schedule(&lines));
    done(&venue, holiday);

    // Beside a market with holidays, another may trade daily.
    lines.push(line(1, "continuous", ",instrument='BTC-USD'"));
    done(&venue, &set_schedule(&lines));
    lines.push(line(3, "pre-open", ""));
    rejected(&venue, &set_schedule(&lines), "have no `days`");
}

#[test]
fn an_edit_puts_the_market_into_the_phase_that_the_schedule_then_gives() {
    let venue = start();
    let days = format!(",{EVERY_DAY}");
    let day = |close| {
        let lines = [(-3, "opening-auction"), (-2, "continuous"), (close, "closed")];
        set_schedule(&lines.map(|(hours, phase)| line(hours, phase, &days)))
    };
    let edit = |command: &str, phase: &str| {
        let preview = done(&venue, &format!("--dry-run {command}"));
        let effect = format!("puts 3 instruments into the phase {phase}");
        assert!(preview.to_string().contains(&effect), "{preview}");
        done(&venue, command);
        assert_eq!(phases(&venue), [phase; 3]);
    };
    let dates = [-24, 0].map(|hours| (Timestamp::now() + hours.hours()).strftime("%F").to_string());
    let holidays = format!("set venue holidays={}", dates.join(","));

    // A holiday ends the opening auction without a trade.
    let opening = [(-2, "opening-auction"), (1, "continuous"), (2, "closed")];
    edit(&set_schedule(&opening.map(|(at, phase)| line(at, phase, &days))), "OpeningAuction");
    let mut members = ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name));
    for (side, member) in (1..).zip(&mut members) {
        member.send("D", &format!("11=a|55=ACME|54={side}|60=NOW|38=1|40=2|44=100|"));
        member.expect("35=8 150=0");
    }
    edit(&holidays, "Closed");
    assert_eq!(done(&venue, "show orders")["rows"].as_array().unwrap().len(), 2);

    done(&venue, &day(1));
    edit("set venue holidays=", "Continuous");
    edit(&day(-1), "Closed");
    done(&venue, &format!("create {WIDGET}"));
    assert_eq!(phases(&venue), ["Closed"; 4]);
}

#[test]
fn an_instrument_that_joins_a_group_takes_its_phase() {
    let venue = start();
    let group = ",group='shares'";
    done(&venue, &set_schedule(&[line(-2, "closed", group), line(5, "continuous", group)]));
    done(&venue, "set instrument ACME groups=shares");
    assert_eq!(phases(&venue), ["Continuous", "Continuous", "Closed"]);
}

#[test]
fn a_holiday_that_is_added_to_the_file_during_an_outage_holds_no_auction() {
    // The venue stops in the opening auction, and returns in it or after it.
    for hours_down in [0, 2] {
        let days = format!(",{EVERY_DAY}");
        let lines = [(-1, "opening-auction"), (1, "continuous"), (4, "closed")];
        let lines = lines.map(|(hours, phase)| line(hours, phase, &days)).join(",");
        let setup = small(URING).edit(|file| file.merge(&format!("schedule = [{lines}]")));
        let mut venue = setup.set("venue.outage_ms", 1000).start();
        done(&venue, "phase ACME opening-auction");
        for (side, name) in (1..).zip(["CLIENT1", "CLIENT2"]) {
            let mut member = venue.log_on(name);
            member.send("D", &format!("11=a|55=ACME|54={side}|60=NOW|38=1|40=2|44=100|59=1|"));
            member.expect("35=8 150=0");
        }
        venue.stop();

        let date = |hours: i32| (Timestamp::now() + hours.hours()).strftime("'%F'").to_string();
        let holidays = [-24, 0, 24].map(date).join(",");
        venue.configure(|file| file.merge(&format!("venue.holidays = [{holidays}]")));
        let Some(clock) = testkit::ShiftedClock::install(&mut venue) else { return };
        clock.set_offset(hours_down * 3600 + 60);
        venue.launch_and_reopen();
        assert_eq!(phases(&venue), ["Closed"; 3], "after {hours_down} hours");
        assert_eq!(done(&venue, "show orders")["rows"].as_array().unwrap().len(), 2);
    }
}
