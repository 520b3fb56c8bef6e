//! Finds the symbol and date in a file name. LOBSTER and ITCH files do not contain their date.

use anyhow::Context;
use jiff::civil::Date;

/// The day of a file whose name has none: a Monday.
pub(super) const DEFAULT_DATE: Date = Date::constant(2020, 1, 6);

/// The date in a name such as `AAPL_2012-06-21_…`, `20101224.…`, `01302019.…` or `S013019-v50.txt`.
pub fn date(name: &str) -> Option<Date> {
    let formats = |word: &str| match word.len() {
        10 => &["%Y-%m-%d"][..],
        8 => &["%Y%m%d", "%m%d%Y"],
        6 => &["%m%d%y"],
        _ => &[],
    };
    let words = base(name).split(|c: char| !c.is_ascii_digit() && c != '-');
    words
        .map(|word| word.trim_matches('-'))
        .flat_map(|word| formats(word).iter().filter_map(move |it| Date::strptime(it, word).ok()))
        .find(|date| (1990..2100).contains(&date.year()))
}

/// The word before the date in a LOBSTER name.
pub fn symbol(name: &str) -> Option<&str> {
    let words: Vec<&str> = base(name).split(['_', ' ']).collect();
    let pair = words.windows(2).rfind(|pair| pair[1].len() >= 10 && date(pair[1]).is_some())?;
    Some(pair[0]).filter(|word| !word.is_empty())
}

/// Midnight in New York on the file's day, in nanoseconds since 1970 UTC.
pub fn midnight_ns(name: &str) -> anyhow::Result<u64> {
    let midnight = date(name).unwrap_or(DEFAULT_DATE).in_tz("America/New_York")?;
    midnight.timestamp().as_nanosecond().try_into().context("a date before 1970")
}

/// The day in New York at this time.
pub(super) fn day_at(time_ns: u64) -> Option<Date> {
    let time = jiff::Timestamp::from_nanosecond(time_ns.into()).ok()?;
    Some(time.in_tz("America/New_York").ok()?.date())
}

fn base(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}
