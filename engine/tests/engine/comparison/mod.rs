//! Compares two rules versions on ordinary days, so that no rule changes such a day unnoticed.
//!
//! Both versions play the script of a day (`days.rs`). The first difference in reports or feed must
//! be an intended change (`intended.rs`). That difference hides all later ones, so the rest of the
//! day is searched for harm that only the newer rules do (`harms.rs`). A failure prints a short
//! script in the language of `spec.rs`.
//!
//! `COMPARE_DAYS` sets the number of days, and `COMPARE_SEED` the first seed. With
//! `COMPARE_EXAMPLES=1` and `--nocapture`, the test prints a day of each intended change.
#![allow(clippy::disallowed_methods, reason = "how many days is the caller's choice")]

pub(crate) mod calls;
pub(crate) mod days;
mod harms;
mod intended;
mod record;

use crate::fixtures::RELEASED_RULES;
use days::script_of_day;
use engine::log::RULES_VERSION;
use harms::{Harm, harms_of};
use intended::{CHANGES, Difference};
use record::{Line, play};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::ops::Range;
use testkit::tier::cases;

#[derive(Clone, Copy)]
struct Versions {
    older: u16,
    newer: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Same,
    /// The name of the change.
    Intended(&'static str),
    Unintended,
    Harmful(Harm),
}

impl Verdict {
    const fn is_fault(self) -> bool {
        matches!(self, Self::Unintended | Self::Harmful(_))
    }
}

#[test]
fn the_newest_rules_change_an_ordinary_day_only_as_intended() {
    let versions = Versions { older: RELEASED_RULES, newer: RULES_VERSION };
    let shows_examples = std::env::var_os("COMPARE_EXAMPLES").is_some();
    let mut days = BTreeMap::new();
    for seed in seeds(cases(10_000)) {
        let mut script = script_of_day(seed);
        if seed % 3 == 0 {
            // A venue that was upgraded from release 0.3.0 has this setting.
            script.insert(1, "operator: auctions wait".into());
        }
        let verdict = versions.compare(&script);
        assert!(!verdict.is_fault(), "seed {seed}: {}", versions.describe(script, verdict));
        if shows_examples && !days.contains_key(&verdict) && verdict != Verdict::Same {
            println!("seed {seed}: {}", versions.describe(script, verdict));
        }
        *days.entry(verdict).or_insert(0) += 1;
    }
    days.iter().for_each(|(verdict, count)| println!("{count:>6} days: {verdict:?}"));
    for change in CHANGES.iter().filter(|change| change.rules > versions.older) {
        assert!(days.contains_key(&Verdict::Intended(change.name)), "no day has: {}", change.name);
    }
    assert!(days[&Verdict::Same] * 2 > days.values().sum(), "most days must be compared in full");
}

#[test]
fn no_day_does_harm_under_the_newest_rules() {
    for seed in seeds(cases(10_000)) {
        let harms = harms_of(&play(&script_of_day(seed), RULES_VERSION));
        assert!(harms.is_empty(), "seed {seed}: {harms:?}");
    }
}

#[test]
fn the_comparison_finds_the_harm_of_rules_17() {
    let versions = Versions { older: 16, newer: 17 };
    let mut missing = BTreeSet::from(Harm::ALL);
    for seed in seeds(5000) {
        let script = script_of_day(seed);
        if let verdict @ Verdict::Harmful(harm) = versions.compare(&script)
            && missing.remove(&harm)
        {
            let description = versions.describe(script, verdict);
            println!("seed {seed}: {description}");
            assert!(description.lines().count() < 30, "the script is not short");
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!("not found: {missing:?}");
}

#[test]
fn a_change_that_is_not_listed_fails() {
    // Rules 4 reject a stop that would trigger on arrival.
    let script = ["venue feed", "buy A 1 @ 100", "s2: sell B 1 @ 100", "sell S 1 stop=105"];
    let script = script.map(String::from);
    assert_eq!(Versions { older: 3, newer: 4 }.compare(&script), Verdict::Unintended);
    assert_eq!(Versions { older: 4, newer: 4 }.compare(&script), Verdict::Same);
}

fn seeds(default_count: u64) -> Range<u64> {
    let number = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = number("COMPARE_SEED", 1);
    first..first + number("COMPARE_DAYS", default_count)
}

impl Versions {
    fn compare(self, script: &[String]) -> Verdict {
        let older = play(script, self.older);
        let newer = play(script, self.newer);
        let Some(position) = first_difference(&older, &newer) else { return Verdict::Same };
        if let Some(harm) = harms_of(&newer).difference(&harms_of(&older)).next() {
            return Verdict::Harmful(*harm);
        }
        let difference = Difference { older: &older[position], newer: &newer[position] };
        let rules = self.older + 1..=self.newer;
        let mut changes = CHANGES.iter().filter(|change| rules.contains(&change.rules));
        match changes.find(|change| (change.explains)(&difference)) {
            Some(change) => Verdict::Intended(change.name),
            None => Verdict::Unintended,
        }
    }

    /// The lines that the verdict needs, with the events of both versions.
    fn describe(self, script: Vec<String>, verdict: Verdict) -> String {
        let script = self.shorten(script, verdict);
        let mut text = format!("{verdict:?} under rules {}\n{}\n", self.newer, script[0]);
        for (older, newer) in play(&script, self.older).iter().zip(play(&script, self.newer)) {
            writeln!(text, "{:<40} -> {}", newer.text, newer.words.join(", ")).unwrap();
            if older.events != newer.events {
                writeln!(text, "# rules {:<32} -> {}", self.older, older.words.join(", ")).unwrap();
            }
        }
        text
    }

    fn shorten(self, mut script: Vec<String>, verdict: Verdict) -> Vec<String> {
        loop {
            let length = script.len();
            for position in (1..length).rev() {
                let line = script.remove(position);
                if self.compare(&script) != verdict {
                    script.insert(position, line);
                }
            }
            if script.len() == length {
                return script;
            }
        }
    }
}

fn first_difference(older: &[Line], newer: &[Line]) -> Option<usize> {
    older.iter().zip(newer).position(|(older, newer)| older.events != newer.events)
}
