//! Repeats a measurement between two floors, and selects the round to report.

use crate::baseline::floor::{Floors, Under};
use crate::client::Load;
use crate::report::latency::Measured;
use anyhow::Context;

/// Attempts to get two floors that agree.
const ATTEMPTS: u32 = 3;

/// The floors of a round, and the ratios of all rounds.
type Comparison = (Floors, Vec<f64>);

/// Measures `rounds` rounds, each between two floors. Rounds whose floors disagree are repeated,
/// [`ATTEMPTS`] - 1 times at most. Returns the round with the median ratio, and the ratios of all
/// rounds: the round's median divided by its floor's. A round that has failed is returned at once.
///
/// # Errors
/// The errors of `round`; loopback connections fail on this machine.
pub(super) fn measure(
    under: &Under,
    load: &Load,
    rounds: u16,
    mut round: impl FnMut() -> anyhow::Result<Measured>,
) -> anyhow::Result<(Measured, Option<Comparison>)> {
    let mut good = Vec::new();
    let mut bad = None;
    let mut again = 0;
    while good.len() < usize::from(rounds) {
        let before = under.measure(load)?;
        let mut subject = round()?;
        if !subject.record.problems.is_empty() {
            return Ok((subject, None));
        }
        let floors = match under.measure(load) {
            Ok(after) => Floors { under: under.clone(), before, after },
            Err(error) => {
                subject.record.problems.push(format!("{error:#}"));
                return Ok((subject, None));
            }
        };
        if let Some(floor) = floors.at_ns(0.5) {
            good.push((subject.rows[0].times.p50_ns() as f64 / floor as f64, subject, floors));
            continue;
        }
        again += 1;
        eprintln!(
            "the floors before and after are {} % apart: unreliable, attempt {again} of {ATTEMPTS}",
            floors.apart_percent()
        );
        bad = Some((subject, floors));
        if again == ATTEMPTS {
            break;
        }
    }
    good.sort_by(|a, b| a.0.total_cmp(&b.0));
    let ratios: Vec<f64> = good.iter().map(|round| round.0).collect();
    if good.is_empty() {
        let (subject, floors) = bad.context("no round was measured")?;
        return Ok((subject, Some((floors, ratios))));
    }
    let (_, subject, floors) = good.swap_remove((ratios.len() - 1) / 2);
    Ok((subject, Some((floors, ratios))))
}
