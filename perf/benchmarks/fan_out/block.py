"""The block of the page: each service with many subscribers, at one rate."""

import math
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

from .. import tables
from ..bench import Bench
from ..processes import fail, retry_once
from . import trial
from .trial import Case, Outcome
from .venue import Options

BLOCK = "fan-out"
TITLES = {"unicast": "Unicast", "tcp": "TCP feed", "fix-full": "FIX market data, full book"}
SUBSCRIBERS = 100
RATE = 20_000
# A trial must end within one unicast lease.
SECONDS_MAX = 30
ACHIEVED, AGE_P99, CPU, LOSSES = "achieved requests/s", "age p99, ms", "thread's CPU, %", "losses"
HEADER = ["service", ACHIEVED, "age p50, ms", AGE_P99, CPU, LOSSES]


@contextmanager
def reserved_core(bench: Bench) -> Iterator[int]:
    """A core for the serving thread. This script, the venue and the generator keep to the others."""
    if not bench.has_feed_routes:
        fail("this benchmark needs a network namespace of its own", "run it as root")
    *other_cores, core = bench.allowed_cores
    if not other_cores:
        fail("the serving thread needs a core of its own", "allow at least two cores")
    before = os.sched_getaffinity(0)
    try:
        os.sched_setaffinity(0, other_cores)
        yield core
    finally:
        os.sched_setaffinity(0, before)


def generate(bench: Bench) -> str:
    rate = bench.scaled(RATE, 1000)
    seconds = min(bench.latency_seconds, SECONDS_MAX)
    book = bench.scaled(100_000, 10_000)
    outcomes: dict[str, list[Outcome]] = {kind: [] for kind in TITLES}
    with reserved_core(bench) as core:
        options = Options(bench.perf, core, seconds, warm_up_s=2, book=book, snapshot_kib_per_s=500)
        for _ in bench.each_round(BLOCK):
            for kind, rounds in outcomes.items():
                case = Case(kind, SUBSCRIBERS, rate)
                rounds.append(retry_once(partial(trial.measure, bench.programs, options, case)))
    table = tables.table(HEADER, (row(kind, rounds) for kind, rounds in outcomes.items()))
    load = f"{tables.whole(rate)} requests/s, with {SUBSCRIBERS} subscribers"
    return f"{table}\n\n{bench.method()} of {seconds:g} s at {load}. Losses are those of all rounds."


def row(kind: str, rounds: Sequence[Outcome]) -> list[str]:
    def age(percentile: int) -> str:
        ages_ms = [each.delivery.age_ms(percentile) for each in rounds]
        return "lost" if math.inf in ages_ms else tables.with_range(ages_ms, tables.tenths)

    losses = sum(max(each.delivery.lost_messages, each.delivery.lost_trades) + each.disconnects for each in rounds)
    rate = tables.with_range(each.rate for each in rounds)
    cpu = tables.with_range(each.serving_cpu_percent for each in rounds)
    return [TITLES[kind], rate, age(50), age(99), cpu, tables.whole(losses)]
