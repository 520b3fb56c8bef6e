//! Judges a replay against the file itself: how much of its trading was reproduced, and whether it
//! contradicts itself. docs/replay.md states the thresholds.

use crate::file::Layout;
use crate::file::plausibility::Plausibility;
use crate::file::trade_check::TradeTally;
use crate::findings::{Findings, Occurrences, Volume};
use crate::report::Report;
use sbe_schemas::amount::Amount;
use serde_json::{Map, Value, json};
use std::fmt;

/// Default share of the fills and volume that the format can show, in percent.
pub const SHARE_MIN_PERCENT: u8 = 90;
/// Share of all fills and volume, hidden trades and crosses included.
const TOTAL_SHARE_MIN_PERCENT: u8 = 50;
/// One contradiction is tolerated in this many fills, as vendors' data has rare flaws.
const FILLS_PER_CONTRADICTION: u64 = 1000;
/// Before the end of a file, shares mean little with fewer fills.
const WARNING_FILLS_MIN: u64 = 200;

/// A [`Report`], and what decides whether the replay can be trusted.
#[derive(Clone, Debug)]
pub struct Verdict {
    pub(crate) report: Report,
    pub(crate) layout: Layout,
    pub(crate) findings: Findings,
    /// The fills that the venue has made as in the file.
    pub(crate) reproduced: Volume,
    pub(crate) book_rows: u64,
    pub(crate) plausibility: Plausibility,
    pub(crate) trades: TradeTally,
    pub(crate) is_finished: bool,
    /// A lower share fails.
    pub share_min_percent: u8,
}

impl Verdict {
    /// Why `--verify` fails. Empty: it passes.
    pub fn failures(&self) -> Vec<String> {
        let comparison = &self.report.comparison;
        let mut failures = self.doubts(self.reproduced);
        let lacking_source = self.trades.lacking_source();
        failures.extend(lacking_source.map(|why| format!("there is nothing to verify: {why}")));
        match comparison.differences() {
            0 if lacking_source.is_some() => {}
            0 if comparison.fills == 0 && comparison.resting_orders.unwrap_or(0) == 0 => {
                failures.push("there is no fill and no resting order to compare".into());
            }
            0 => {}
            count => failures.push(format!("the venue and the file have {count} differences")),
        }
        failures
    }

    /// Why the replayed market is not the recorded one. Clients' orders have no effect on it.
    pub fn warnings(&self) -> Vec<String> {
        let is_early = !self.is_finished && self.findings.in_file.fills < WARNING_FILLS_MIN;
        if is_early {
            self.plausibility.doubts().collect()
        } else {
            self.doubts(self.findings.requested)
        }
    }

    fn doubts(&self, reproduced: Volume) -> Vec<String> {
        let all = self.findings.in_file;
        let mut doubts = Vec::new();
        let total_min = TOTAL_SHARE_MIN_PERCENT.min(self.share_min_percent);
        let wholes = [
            (
                reproduced.minus(self.findings.printed),
                self.shown(),
                self.share_min_percent,
                "that the format can show",
            ),
            (reproduced, all, total_min, "in the file"),
        ];
        doubts.extend(wholes.into_iter().find_map(|(part, whole, percent_min, which)| {
            let [fills, volume] = shares(part, whole);
            (fills.min(volume) < Share(10 * u128::from(percent_min))).then(|| {
                format!(
                    "{fills} of the fills and {volume} of the volume {which} were reproduced, \
                     less than {percent_min} %"
                )
            })
        }));
        let count: u64 = self.findings.contradictions.values().map(|it| it.count).sum();
        let tolerated = all.fills / FILLS_PER_CONTRADICTION;
        if count > tolerated {
            doubts.push(format!(
                "the file has {count} contradictions, and {tolerated} are tolerated"
            ));
        }
        doubts.extend(self.plausibility.doubts());
        doubts.extend(self.trades.doubts(self.share_min_percent));
        doubts
    }

    /// Without the printed trades, whose invented orders prove nothing.
    fn reproduced_of_shown(&self) -> Volume {
        self.reproduced.minus(self.findings.printed)
    }

    fn shown(&self) -> Volume {
        self.findings.in_file.minus(self.findings.not_shown)
    }

    /// The keys of [`Report`], and those of the judgement. Only a verification has `failures`.
    pub fn json(&self) -> Value {
        let unit = self.layout.quantity_unit() as u128;
        let volume = |it: Volume| {
            let volume = Amount::from_mantissa((it.qty * unit) as i128).to_string();
            json!({"fills": it.fills, "volume": volume})
        };
        let [fills, qty] =
            shares(self.reproduced_of_shown(), self.shown()).map(|it| it.0 as f64 / 10.0);
        let contradictions = self.findings.contradictions.iter();
        let mut json = json!(self.report);
        json["format"] = json!(self.layout.name());
        json["in_file"] = volume(self.findings.in_file);
        json["not_shown"] = volume(self.findings.not_shown);
        json["printed"] = volume(self.findings.printed);
        json["reproduced"] = volume(self.reproduced);
        json["reproduced_percent"] = json!({"fills": fills, "volume": qty});
        json["order_book_rows"] = json!(self.book_rows);
        let TradeTally { checked, met, unexplained, repeated, repeated_ids, .. } = self.trades;
        let repeated = repeated + repeated_ids;
        json["trades_against_book"] =
            json!({"checked": checked, "met": met, "hidden": unexplained, "repeated": repeated});
        json["contradictions"] = contradictions
            .map(|(it, at)| (it.name(), json!(at.count)))
            .collect::<Map<_, _>>()
            .into();
        match self.report.comparison.resting_orders {
            Some(_) => json["failures"] = json!(self.failures()),
            None => json["warnings"] = json!(self.warnings()),
        }
        json
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.report.write_details(self.layout.name(), f)?;
        if !self.findings.contradictions.is_empty() {
            writeln!(f, "Contradictions within the file:")?;
        }
        for (contradiction, Occurrences { count, first_record }) in &self.findings.contradictions {
            writeln!(
                f,
                "{count:>10} {}, first at record {first_record}",
                contradiction.describe()
            )?;
        }
        let Findings { in_file, not_shown, printed, .. } = self.findings;
        writeln!(f, "Against the file:")?;
        if self.book_rows > 0 {
            writeln!(f, "{:>10} rows of the order book file compared", self.book_rows)?;
        }
        let TradeTally { has_levels, checked, met, unexplained, .. } = self.trades;
        if has_levels && checked > 0 {
            writeln!(
                f,
                "{met:>10} of {checked} trades meet the recorded book, and {unexplained} may be \
                 with hidden orders; each time counts once"
            )?;
        }
        if let count @ 1.. = self.trades.repeated_ids {
            writeln!(f, "{count:>10} trades with the id of an earlier one are left out")?;
        }
        if not_shown.fills > 0 {
            let [_, volume] = shares(not_shown, in_file);
            let fills = not_shown.fills;
            let all = in_file.fills;
            writeln!(
                f,
                "{fills:>10} of {all} fills whose orders the format cannot show, {volume} of the \
                 volume; {} are printed",
                printed.fills
            )?;
        }
        let shown = self.shown().fills;
        let reproduced = self.reproduced_of_shown().fills;
        let [fills, volume] = shares(self.reproduced_of_shown(), self.shown());
        let other = if not_shown.fills > 0 { " other" } else { "" };
        // Invented orders reproduce every fill.
        if shown > 0 && checked == 0 {
            writeln!(
                f,
                "{reproduced:>10} of {shown}{other} fills reproduced: {fills}, and {volume} of their volume"
            )?;
        }
        match &self.failures()[..] {
            // Levels cannot show that a replay is exact.
            [] if has_levels => {
                write!(f, "{} of {checked} trades miss the recorded book.", checked - met)
            }
            [] => write!(f, "No difference."),
            failures => write!(f, "Failed: {}.", failures.join("; ")),
        }
    }
}

/// Tenths of a percent, rounded down.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Share(u128);

impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{} %", self.0 / 10, self.0 % 10)
    }
}

/// Of the fills and of the quantity. All of nothing is 100 %.
fn shares(part: Volume, whole: Volume) -> [Share; 2] {
    [(part.fills.into(), whole.fills.into()), (part.qty, whole.qty)]
        .map(|(part, whole): (u128, u128)| Share((1000 * part).checked_div(whole).unwrap_or(1000)))
}
