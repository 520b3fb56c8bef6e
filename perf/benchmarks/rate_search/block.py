"""The block `realistic-rate`: the highest rates within both limits of the p99, and the plot of latency against rate."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from .. import curves, tables
from ..bench import Bench
from . import curve, report, search
from .search import Plan
from .verdict import P99_NS_MAX, Trial, limit_text

IMAGE = "images/realistic-rate.svg"


def generate(bench: Bench, plan: Plan, page: Path) -> str:
    """Measures, and writes the plot relative to `page`. The curve and the low limit are those of the first case."""
    python = curves.install_matplotlib()
    case = plan.cases[0]
    short = curve.prepare(bench, plan, case)
    highest = short.sweep()
    low = short.search_low_latency()
    searches = search.measure(bench, replace(plan, first_rate=plan.first_rate or highest))

    low_row = report.rate_row(case, curve.LOW_P99_NS_MAX, [low], bench.cores)
    text = f"{report.render(bench, plan, searches, [low_row])}\n{notes(plan)}"
    report.require_confirmed(searches, evidence=f"\n\n{text}\n")

    long_trials = (trial for bracket in searches[case] for trial in bracket.trials)
    series = {
        f"runs of {curve.seconds_of(plan):g} s without snapshots": points(runs[-1] for runs in short.runs.values()),
        f"runs of at least {plan.seconds:g} s with snapshots enabled": points(long_trials),
    }
    curves.draw(python, series, page.parent / IMAGE, curves.PANELS[:2])
    return f"![End-to-end p50 and p99 of the {plan.flow} flow against the offered rate]({IMAGE})\n\n{text}"


def points(trials: Iterable[Trial]) -> list[dict[str, float]]:
    """The last trial of each rate, by rising rate."""
    by_rate = {trial.rate: trial for trial in trials}
    return [
        {"rate": rate, "sustained": not trial.overload, "p50": trial.latency_us("p50"), "p99": trial.latency_us("p99")}
        for rate, trial in sorted(by_rate.items())
    ]


def notes(plan: Plan) -> str:
    return tables.paragraph(
        f"The rate within {limit_text(curve.LOW_P99_NS_MAX)} is from one search to within {curve.PRECISION_PERCENT} %,",
        f"with runs of {curve.seconds_of(plan):g} s and no snapshots.",
        f"The CPU times are those of the rate within {limit_text(P99_NS_MAX)}.",
        "The plot shows the last run of each rate; hollow markers failed for another reason than the p99.",
    )
