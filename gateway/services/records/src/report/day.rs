//! When a trading day began and ended, and whether a database has all of it.

use crate::database::Database;
use crate::facts::money::DAY_NS;
use crate::facts::table::timestamp;
use crate::facts::tables::TradingDay;
use crate::stores::sql::dead_letters;
use crate::stores::sql::schema::Gap;
use anyhow::{Context, ensure};
use jiff::civil::Date;

pub(super) struct Day {
    pub(super) begins_ns: u64,
    /// The first moment of the next day.
    pub(super) ends_ns: u64,
    /// The time of the database's last command, if that is within the day.
    pub(super) partial_until: Option<u64>,
}

impl Day {
    pub(super) fn find(database: &mut dyn Database, date: Date) -> anyhow::Result<Self> {
        let days: Vec<TradingDay> = database.select("")?;
        let (begins_ns, ends_ns) = (end_of(&days, date.yesterday()?)?, end_of(&days, date)?);
        let (last_ns, kept_from_ns, differences): (Option<u64>, Option<u64>, u64) = database
            .one("SELECT time_ns, kept_from_ns, differences FROM progress")?
            .unwrap_or_default();
        // An earlier version has not noted when its opening entries were made.
        let first: Option<(u64, String)> =
            database.one("SELECT time_ns, cause FROM ledger ORDER BY seq LIMIT 1")?;
        let opened_ns = first.filter(|(_, cause)| cause == "opening").map(|(time_ns, _)| time_ns);
        let complete_from_ns = kept_from_ns.max(opened_ns).unwrap_or(0);
        let last_ns = last_ns.unwrap_or(0);
        ensure!(last_ns >= begins_ns, "the records end before this day, at {}", timestamp(last_ns));
        ensure!(
            complete_from_ns <= begins_ns,
            "the records are complete only from {} on: they began then, or keep_days has deleted the rest",
            timestamp(complete_from_ns)
        );
        // The first row of the records is one of these.
        let mut first_ns = last_ns;
        for table in ["ledger", "operator_actions"] {
            let first =
                database.one(&format!("SELECT time_ns FROM {table} ORDER BY seq LIMIT 1"))?;
            first_ns = first.map_or(first_ns, |(time_ns,)| first_ns.min(time_ns));
        }
        ensure!(first_ns < ends_ns, "the records begin after this day, at {}", timestamp(first_ns));
        let gaps: Vec<Gap> =
            database.select(&format!("WHERE after_ns < {ends_ns} AND to_ns >= {begins_ns}"))?;
        ensure!(gaps.is_empty(), "the records have a gap in this day; see the table `gaps`");
        ensure!(
            dead_letters::list(database)?.is_empty(),
            "the database has dead letters\n  fix: run `portcullis-records retry`"
        );
        ensure!(
            differences == 0,
            "its balances differ from the venue's; see `portcullis-records status`"
        );
        Ok(Self { begins_ns, ends_ns, partial_until: (last_ns < ends_ns).then_some(last_ns) })
    }

    /// SQL for the rows of a table that are in this day.
    pub(super) fn contains(&self, table: &str) -> String {
        format!("{table}.time_ns >= {} AND {table}.time_ns < {}", self.begins_ns, self.ends_ns)
    }
}

/// A day without a row, because the venue was down or an earlier version recorded it, ends at the
/// same hour as the nearest one that has a row.
fn end_of(days: &[TradingDay], date: Date) -> anyhow::Result<u64> {
    let known = days
        .iter()
        .filter_map(|day| Some(((date - day.day.parse::<Date>().ok()?).get_days(), day.ends_ns)));
    let (distance, ends_ns) = known
        .min_by_key(|(distance, _)| distance.abs())
        .context("no trading day is recorded yet")?;
    let end = i128::from(ends_ns) + i128::from(distance) * i128::from(DAY_NS);
    i64::try_from(end).ok().and_then(|end| end.try_into().ok()).context("the date is out of range")
}
