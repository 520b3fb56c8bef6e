//! When a trading day began and ended, and whether a database has all of it.
//!
//! Each day begins where the one before it was sealed, so every command is in exactly one.

use crate::config::Layout;
use crate::database::Database;
use crate::facts::table::timestamp;
use crate::stores::sql::dead_letters;
use crate::stores::sql::schema::Gap;
use anyhow::{Context, ensure};
use jiff::civil::Date;
use sbe_schemas::units::NS_PER_DAY;

pub(super) struct Day {
    pub(super) begins_ns: u64,
    /// The first moment of the next day.
    pub(super) ends_ns: u64,
    /// How many there were at its end, if that is known.
    pub(super) accounts: Option<u32>,
    /// The time of the database's last command, if that is within the day.
    pub(super) partial_until: Option<u64>,
}

/// The error for a day before the first row, which has this time.
#[derive(Debug)]
pub(super) struct BeginsLater(u64);

impl std::fmt::Display for BeginsLater {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the records begin after this day, at {}", timestamp(self.0))
    }
}

impl Day {
    pub(super) fn find(
        database: &mut dyn Database,
        layout: Layout,
        date: Date,
    ) -> anyhow::Result<Self> {
        let ledger = layout.ledger().name;
        let (last_ns, kept_from_ns, differences, is_migrated): (
            Option<u64>,
            Option<u64>,
            u64,
            bool,
        ) = database
            .one("SELECT time_ns, kept_from_ns, differences, is_migrated FROM progress")?
            .unwrap_or_default();
        let days = known_days(database)?;
        let last_ns = last_ns.unwrap_or(0);
        let bounds =
            end_of(&days, date.yesterday()?, is_migrated)?.zip(end_of(&days, date, is_migrated)?);
        let (begins_ns, ends_ns) = bounds.with_context(|| {
            format!("the records end before this day, at {}", timestamp(last_ns))
        })?;
        // The day that has the rows after `begins_ns`.
        let &TradingDay { ends_ns: covered_ns, is_sealed, accounts, .. } =
            days.iter().find(|day| day.date >= date).expect("it has an end");
        // An earlier version has not noted when its opening entries were made.
        let first: Option<(u64, String)> =
            database.one(&format!("SELECT time_ns, cause FROM {ledger} ORDER BY seq LIMIT 1"))?;
        let opened_ns = first.filter(|(_, cause)| cause == "opening").map(|(time_ns, _)| time_ns);
        let complete_from_ns = kept_from_ns.max(opened_ns).unwrap_or(0);
        ensure!(
            complete_from_ns <= begins_ns,
            "the records are complete only from {} on: they began then, or keep_days has deleted the rest",
            timestamp(complete_from_ns)
        );
        // The first row of the records is one of these.
        let mut first_ns = last_ns;
        for table in [ledger, "operator_actions"] {
            let first =
                database.one(&format!("SELECT time_ns FROM {table} ORDER BY seq LIMIT 1"))?;
            first_ns = first.map_or(first_ns, |(time_ns,)| first_ns.min(time_ns));
        }
        ensure!(first_ns < ends_ns, BeginsLater(first_ns));
        // A day that seems empty may have ended in a gap.
        let until_ns = if begins_ns == ends_ns { covered_ns } else { ends_ns };
        let gaps: Vec<Gap> =
            database.select(&format!("WHERE after_ns < {until_ns} AND to_ns >= {begins_ns}"))?;
        ensure!(gaps.is_empty(), "the records have a gap in this day; see the table `gaps`");
        ensure!(
            dead_letters::list(database)?.is_empty(),
            "the database has dead letters\n  fix: run `portcullis-records retry`"
        );
        ensure!(
            differences == 0,
            "its balances differ from the venue's; see `portcullis-records status`"
        );
        let has_ended = is_sealed || date < days[0].date && ends_ns <= last_ns;
        Ok(Self { begins_ns, ends_ns, accounts, partial_until: (!has_ended).then_some(last_ns) })
    }

    /// SQL for the rows of a table that are in this day.
    pub(super) fn contains(&self, table: &str) -> String {
        format!("{table}.time_ns >= {} AND {table}.time_ns < {}", self.begins_ns, self.ends_ns)
    }
}

/// A row of `trading_days`.
struct TradingDay {
    date: Date,
    ends_ns: u64,
    is_sealed: bool,
    /// How many there were at its end, if that is known.
    accounts: Option<u32>,
}

/// The end of a day that has not ended.
const OPEN: u64 = i64::MAX as u64;

/// Where a day ends. One on which the venue was down ends with the one before it, and is empty.
/// `None`: it is after the day that is open. Before the first known day, an earlier version may have
/// recorded days that `are_unlisted`. They end at the same hour.
fn end_of(days: &[TradingDay], date: Date, are_unlisted: bool) -> anyhow::Result<Option<u64>> {
    let first = days.first().context("no trading day is recorded yet")?;
    if date < first.date {
        let earlier_ns =
            u64::from((first.date - date).get_days().unsigned_abs()).saturating_mul(NS_PER_DAY);
        return Ok(Some(if are_unlisted { first.ends_ns.saturating_sub(earlier_ns) } else { 0 }));
    }
    let day = days.iter().rfind(|day| day.date <= date).expect("the first is");
    Ok(if day.is_sealed { Some(day.ends_ns) } else { (day.date == date).then_some(OPEN) })
}

/// The sealed days in their order, and then the open one.
fn known_days(database: &mut dyn Database) -> anyhow::Result<Vec<TradingDay>> {
    let sql = "SELECT day, ends_ns, is_sealed, accounts FROM trading_days
        ORDER BY is_sealed DESC, CASE WHEN is_sealed = 1 THEN ends_ns ELSE -changed_seq END";
    let mut days = Vec::new();
    for (day, ends_ns, is_sealed, accounts) in
        database.all::<(String, u64, bool, Option<u32>)>(sql)?
    {
        days.push(TradingDay { date: day.parse()?, ends_ns, is_sealed, accounts });
        if !is_sealed {
            return Ok(days);
        }
    }
    // The calendar has been changed so that the last date would end again.
    if let Some(last) = days.last() {
        let date = last.date.tomorrow()?;
        days.push(TradingDay { date, ends_ns: OPEN, is_sealed: false, accounts: None });
    }
    Ok(days)
}
