//! Each topic of the review: a setup that gets its warning, and the nearest ones that do not.

use super::*;
use crate::DEMO;
use jiff::Timestamp;

const HEAD: &str = "host = { data = 'data', durability = 'none' }\n\
                    fix = { listen = '127.0.0.1:9001' }\n\
                    [venue]\ncomp_id = 'V'\nday_end = '22:00'\n";

const SHARE: &str = "[[instrument]]\nsymbol = 'SHARE'\ntick = '1'\nlot = '1'\nquantity_max = '9'\n";

const PAIR: &str = "[[instrument]]\nsymbol = 'PAIR'\nbase = 'A'\nquote = 'B'\ntick = '0.25'\n\
                    lot = '1'\nquantity_max = '9'\n";

/// The warnings of a first start on a Saturday in January, at 03:00 UTC.
fn warnings(text: &str) -> Vec<String> {
    let now = "2027-01-09T03:00:00Z".parse::<Timestamp>().unwrap().as_nanosecond() as u64;
    let config = Config::parse(text, "test").unwrap();
    config.review(now, true).into_iter().map(|finding| finding.text).collect()
}

#[track_caller]
fn assert_warns(text: &str, topic: Topic, parts: &[&str]) {
    let [warning] = &warnings(text)[..] else { panic!("{:?}", warnings(text)) };
    assert_eq!(Topic::of_warning(warning), Some(topic), "{warning}");
    parts.iter().for_each(|part| assert!(warning.contains(part), "{warning}"));
}

#[track_caller]
fn assert_silent(text: &str) {
    assert_eq!(warnings(text), [""; 0]);
}

fn line(time: &str, phase: &str, more: &str) -> String {
    format!("[[schedule]]\ntime = '{time}'\nphase = '{phase}'\n{more}\n")
}

#[test]
fn the_demo_and_the_examples_have_no_warning() {
    let minimal = include_str!("../../../../../docs/examples/minimal-venue.toml");
    assert_silent(DEMO);
    assert_silent(minimal);
}

#[test]
fn a_close_needs_room_for_two_extensions_before_the_end_of_the_day_in_every_season() {
    let closed = format!("{HEAD}{SHARE}phase = 'closed'\n");
    let at = |more: &str, time, zone| format!("{closed}{more}{}", line(time, "closed", zone));
    assert_warns(&at("", "22:00", ""), Topic::CallAtDayEnd, &["day_end=22:01`"]);
    assert_silent(&at("", "21:59", ""));
    let slow = "volatility_auction_ms = 120000\n";
    assert_warns(&at(slow, "21:57", ""), Topic::CallAtDayEnd, &["day_end=22:01`"]);
    assert_silent(&at(slow, "21:56", ""));
    let call = line("21:55", "closing-auction", "");
    assert_warns(&at(&call, "22:05", ""), Topic::CallAtDayEnd, &["day_end=22:06`"]);
    assert_silent(&at("", "22:05", ""));
    // That is 22:00 UTC only in summer.
    let summer = at("", "18:00", "time_zone = 'America/New_York'");
    assert_warns(&summer, Topic::CallAtDayEnd, &["22:00 UTC", "ends at 18:00 America/New_York"]);
    assert_silent(&format!("{closed}{}", line("22:00", "continuous", "")));
}

#[test]
fn a_line_without_a_zone_is_named_if_the_venue_has_one() {
    let of = |zone: &str, more| {
        format!("{HEAD}time_zone = '{zone}'\n{}", line("09:30", "continuous", more))
    };
    let fix = r#"Fix: in the file's [[schedule]], give each line time_zone = "Asia/Tokyo""#;
    assert_warns(&of("Asia/Tokyo", ""), Topic::LinesWithoutZone, &[fix]);
    assert_silent(&of("Asia/Tokyo", "time_zone = 'UTC'"));
    assert_silent(&of("UTC", ""));
}

#[test]
fn a_coming_holiday_is_named_if_the_market_opens_on_it() {
    let of =
        |date: &str, lines: &[&str]| format!("{HEAD}holidays = ['{date}']\n{}", lines.concat());
    let week = "days = ['monday', 'friday']";
    let daily_open = &line("09:00", "continuous", "");
    let daily_close = &line("17:00", "closed", "");
    let weekly_open = &line("09:00", "continuous", week);
    let weekly_close = &line("17:00", "closed", week);
    let opens =
        ["opens on the holiday 2027-01-11", "lines at 09:00 have no", "file's [[schedule]]"];
    assert_warns(&of("2027-01-11", &[daily_open, daily_close]), Topic::IgnoredHolidays, &opens);
    assert_warns(&of("2027-01-11", &[daily_open, weekly_close]), Topic::IgnoredHolidays, &opens);
    assert_warns(&of("2027-01-09", &[]), Topic::IgnoredHolidays, &["closes nothing"]);
    assert_silent(&of("2027-01-11", &[weekly_open, daily_close]));
    assert_silent(&of("2027-01-08", &[daily_open, daily_close]));
    let always = &line("02:00", "continuous", "instrument = 'SHARE'");
    let beside_all = of("2027-01-11", &[weekly_open, weekly_close, always, SHARE]);
    assert_warns(&beside_all, Topic::IgnoredHolidays, &["lines at 02:00 have no"]);
    let of_pair = &line("09:00", "continuous", &format!("{week}\ninstrument = 'PAIR'"));
    assert_silent(&of("2027-01-11", &[of_pair, always, SHARE, PAIR, "price_max = '9'"]));
}

#[test]
fn a_first_start_after_the_close_is_named_unless_the_phase_is_stated() {
    let week = "days = ['monday', 'friday']";
    let lines = line("09:00", "continuous", week) + &line("17:00", "closed", week);
    assert_warns(&format!("{HEAD}{lines}{SHARE}"), Topic::OpenAfterClose, &["phase '*' closed`"]);
    assert_silent(&format!("{HEAD}{lines}{SHARE}phase = 'continuous'"));
    let own = line("02:00", "continuous", "instrument = 'SHARE'");
    assert_silent(&format!("{HEAD}{lines}{own}{SHARE}"));
}

#[test]
fn a_rebate_is_named_if_an_auction_can_pay_it_and_the_venue_has_not_decided() {
    let tier = |maker: i32| format!("[[fee_tier]]\nmaker_ppm = {maker}\ntaker_ppm = 5\n");
    let pair = format!("{PAIR}protection_bps = 1\n");
    let calls = line("01:00", "opening-auction", "") + &line("02:00", "continuous", "");
    let bands = "band_action = 'auction'\nvolatility_auction_ms = 1000\n";
    for auctions in [&*calls, bands, "phase = 'opening-auction'\n"] {
        let tables = format!("{pair}{auctions}{}", tier(-1));
        assert_warns(&format!("{HEAD}{tables}"), Topic::AuctionRebates, &["auction of PAIR"]);
        assert_silent(&format!("{HEAD}auction_rebates = true\n{tables}"));
        assert_silent(&format!("{HEAD}auction_rebates = false\n{tables}"));
        assert_silent(&format!("{HEAD}{pair}{auctions}{}", tier(0)));
    }
    assert_silent(&format!("{HEAD}{pair}{}", tier(-1)));
    let other_group = format!("{}fee_group = 'g'\n", tier(0));
    let of_group = pair.replace("PAIR", "OTHER") + "fee_group = 'g'\n" + bands;
    assert_silent(&format!("{HEAD}{pair}{of_group}{}{other_group}", tier(-1)));
}

#[test]
fn one_short_warning_covers_all_instruments_without_a_bound() {
    let many = String::from_iter((0..200).map(|n| PAIR.replace("PAIR", &format!("P{n}"))));
    let text = format!("{HEAD}[limits]\ninstruments_max = 200\n{many}");
    assert_warns(&text, Topic::UnboundedReservations, &["and 190 more", "is 4194304 B a unit"]);
    assert!(warnings(&text)[0].len() < 500);
    for key in ["protection_bps = 0", "static_band_bps = 900", "price_max = '900'"] {
        assert_silent(&format!("{HEAD}{PAIR}{key}"));
    }
}

#[test]
fn a_name_in_a_fix_stays_one_word() {
    assert_eq!(shell_word("1/MAIN"), "1/MAIN");
    assert_eq!(shell_word("A;'$B"), r"'A;'\''$B'");
}
