"""Open-loop latency of three hosts at ordinary rates, beside Aeron Cluster and a floor that only forwards.

Every cluster starts once. One that ended in each round would free so much memory that a virtual machine stalls the
next turns. Aeron Cluster is suspended between its turns, and portcullis stays idle.
"""

from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial

from scripts.rig.programs import Command

from . import cluster, rivals, rounds, tables, waiting
from .bench import Bench, Result
from .open_loop import Point
from .venue import Setup, Venue

RATES = (1000, 10_000)
OWN = "portcullis, SBE"
WITH_FIX = "portcullis, FIX"
OLD = "portcullis, old build, SBE"
FLOOR = "floor, FIX"
FLOW = ["--sessions", "1", "--mix", "order-cancel"]
PERCENTILES = ("p50", "p99")


def generate_block(bench: Bench, rates: Sequence[int], old: Bench | None) -> str:
    return generate(rounds.shortened(bench, per_round=5, seconds=cluster.ROUND_S), rates, old)


def generate(bench: Bench, rates: Sequence[int], old: Bench | None = None) -> str:
    """`old` adds a row for its venue."""
    builds = {OWN: (bench, "sbe"), WITH_FIX: (bench, "fix")} | ({OLD: (old, "sbe")} if old else {})
    with ExitStack() as stack:
        aeron = stack.enter_context(cluster.suspended_aeron(bench, f"{max(rates)}/s"))
        venues = {
            name: stack.enter_context(Venue.running(build, Setup(FLOW, hosts=cluster.MEMBERS, protocol=it)))
            for name, (build, it) in builds.items()
        }
        results = {rate: measure(bench, rate, venues, aeron) for rate in rates}
    rows = [row(name, rate, results[rate]) for rate in rates for name in results[rate]]
    header = ["requests/s", "cluster", "p50 µs", "p99 µs", *(f"{at} / {OWN}" for at in PERCENTILES)]
    notes = tables.paragraph(
        rounds.method(bench),
        f"All hosts and the client share {bench.cores} cores.",
        f"The idle strategy of portcullis's leader is `{waiting.of_venue(venues[OWN].banner)}`.",
        f"Aeron {rivals.version('aeron')} and its client poll, and cannot block." if aeron else "",
    )
    return f"{tables.table(header, rows)}\n\n{notes}"


def measure(bench: Bench, rate: int, venues: dict[str, Venue], aeron: cluster.Aeron | None) -> cluster.Results:
    def load(name: str, seed: int) -> Result:
        floor: Command = ["--with-floor", "--floor-replicated"] if name == WITH_FIX else []
        arrivals = f"--arrivals poisson --rate {rate} --seed {seed}".split()
        return bench.load([*venues[name].target, *FLOW, *arrivals, *floor])

    turns = {name: rounds.Turn([], partial(load, name)) for name in venues}
    turns |= aeron.turns(bench, f"{rate}/s") if aeron else {}
    results = rounds.play(bench, f"cluster latency at {rate} requests/s", turns)
    return results | {FLOOR: [result["floor"] for result in results[WITH_FIX]]}


def row(name: str, rate: int, results: cluster.Results) -> list[str]:
    point, own = Point(rate, results[name]), Point(rate, results[OWN])
    return [
        tables.whole(rate),
        f"{name} ({point.saturation})" if point.saturation else name,
        *(tables.with_interval(tables.latencies_us(point.rounds, at)) for at in PERCENTILES),
        *("" if name == OWN else point.ratio_cell(own, at, "latency") for at in PERCENTILES),
    ]
