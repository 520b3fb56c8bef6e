"""Runs the builds in a shuffled order, and prints each trial as it ends. A summary has the ratios.

Unlike in `rounds.py`, each trial has a new venue and lasts seconds: its memory and losses belong to that venue, and its
subscribers need the history and the metrics, and would time out on a suspended one.
"""

import math
import statistics
from collections import defaultdict
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from .. import rounds
from ..bisection import Bounds
from ..tables import aligned, figure, table, whole
from . import trial
from .search import AGE_MS_P99_MAX, search
from .trial import Case, Outcome
from .venue import Options

TRIAL_HEADER = table(
    [
        *("subscribers", "build", "offered/s", "achieved/s", "age p50, ms", "age p99, ms", "lost messages"),
        *("lost trades", "disconnects", "thread's CPU, %", "memory, MiB", "subscribers' CPU, %"),
    ],
    [],
)


class Comparison:
    def __init__(self, builds: dict[str, Path], options: Options) -> None:
        self.builds = builds
        self.options = options
        self.orders = rounds.shuffled(list(builds))
        self.has_header = False
        # By measure and build, a value for each round.
        self.values: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))

    def run_trial(self, build: str, case: Case) -> Outcome:
        outcome = trial.measure(self.builds[build], self.options, case)
        if not self.has_header:
            print(TRIAL_HEADER)
            self.has_header = True
        print(f"| {' | '.join(trial_cells(build, case, outcome))} |", flush=True)
        return outcome

    def compare_case(self, case: Case) -> None:
        for build in next(self.orders):
            outcome = self.run_trial(build, case)
            measures = {
                "age p50, ms": outcome.delivery.age_ms(50),
                "age p99, ms": outcome.delivery.age_ms(99),
                "thread's CPU, %": outcome.serving_cpu_percent,
                "memory, MiB": outcome.resident_mib,
            }
            for name, value in measures.items():
                self.values[f"{case.subscribers} {case.kind}: {name}"][build].append(value)

    def compare_highest_rate(self, subscribers: int, bounds: Bounds) -> None:
        def run_trial(build: str, rate: int) -> Outcome:
            return self.run_trial(build, Case("unicast", subscribers, rate))

        searches = {build: search(partial(run_trial, build), bounds) for build in self.builds}
        highest = {}
        while unfinished := [build for build in next(self.orders) if build in searches]:
            for build in unfinished:
                if bracket := next(searches[build], None):
                    highest[build] = bracket.rate
                else:
                    del searches[build]
        for build, rate in highest.items():
            self.values[f"{subscribers} unicast: requests/s within {AGE_MS_P99_MAX} ms"][build].append(rate)

    def compare_unfollowed(self) -> None:
        for build in next(self.orders):
            cpu_us = trial.measure_unfollowed_us(self.builds[build], self.options)
            self.values[f"An order that none of {trial.IDLE_CLIENTS} clients follows: CPU µs"][build].append(cpu_us)

    def summary(self) -> str:
        first, *others = self.builds
        rows = []
        for measure, values in self.values.items():
            medians = [number(statistics.median(values[build])) for build in self.builds]
            rows.append([measure, *medians, *(ratio(values[first], values[other]) for other in others)])
        return aligned(["measure", *self.builds, *(f"{first} / {other}" for other in others)], rows)


def trial_cells(build: str, case: Case, outcome: Outcome) -> list[str]:
    delivery = outcome.delivery
    return [
        f"{case.subscribers} {case.kind}",
        build,
        whole(case.rate),
        *map(number, (outcome.rate, delivery.age_ms(50), delivery.age_ms(99))),
        f"{whole(delivery.lost_messages)} of {whole(delivery.messages)}" if delivery.messages else "-",
        f"{whole(delivery.lost_trades)} of {whole(len(delivery.sorted_ages_ms))}",
        str(outcome.disconnects),
        *map(whole, (outcome.serving_cpu_percent, outcome.resident_mib, outcome.subscribers_cpu_percent)),
    ]


def number(value: float) -> str:
    if math.isinf(value):
        return "lost"
    return figure(value) if value >= 100 else f"{value:.3g}"


def ratio(numerators: Sequence[float], denominators: Sequence[float]) -> str:
    """Divides within each round. Lost trades and a search without a result have no ratio."""
    if not all(0 < value < math.inf for value in (*numerators, *denominators)):
        return "-"
    ratios = sorted(above / below for above, below in zip(numerators, denominators, strict=True))
    span = f" ({number(ratios[0])} to {number(ratios[-1])})" if len(ratios) > 1 else ""
    return number(statistics.median(ratios)) + span
