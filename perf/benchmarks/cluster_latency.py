"""Open-loop latency of three hosts at ordinary rates, beside Aeron Cluster and a floor that only forwards.

The turns are those of `cluster.py`.
"""

from collections.abc import Sequence
from functools import partial

from scripts.rig.programs import Command

from . import cluster, rivals, rounds, tables, waiting
from .bench import Bench, Result
from .open_loop import Point

RATES = (1000, 10_000)
OWN = "portcullis, SBE"
WITH_FIX = "portcullis, FIX"
OLD = "portcullis, old build, SBE"
FLOOR = "floor, FIX"
PERCENTILES = ("p50", "p99")


def generate_block(bench: Bench, rates: Sequence[int]) -> str:
    return generate(rounds.shortened(bench, per_round=5, seconds=cluster.ROUND_S), rates)


def generate(bench: Bench, rates: Sequence[int], old: Bench | None = None) -> str:
    """`old` adds a row for its venue."""
    with cluster.suspended_aeron(bench, f"{max(rates)}/s") as aeron:
        results = {rate: measure(bench, rate, aeron, old) for rate in rates}
    rows = [row(name, rate, results[rate]) for rate in rates for name in results[rate]]
    header = ["requests/s", "cluster", "p50 µs", "p99 µs", *(f"{at} / {OWN}" for at in PERCENTILES)]
    banner = results[rates[0]][OWN][0]["venue"]
    notes = tables.paragraph(
        rounds.method(bench),
        f"All hosts and the client share {bench.cores} cores.",
        f"The idle strategy of portcullis's leader is `{waiting.of_venue(banner)}`.",
        f"Aeron {rivals.version('aeron')} and its client poll, and cannot block." if aeron else "",
    )
    return f"{tables.table(header, rows)}\n\n{notes}"


def measure(bench: Bench, rate: int, aeron: cluster.Aeron | None, old: Bench | None) -> cluster.Results:
    flow = f"--hosts {cluster.MEMBERS} --sessions 1 --mix order-cancel --arrivals poisson --rate {rate}"

    def load(build: Bench, options: Command, seed: int) -> Result:
        return build.load([*build.new_venue("process"), *flow.split(), *options, "--seed", str(seed)])

    loads = {
        OWN: partial(load, bench, ["--protocol", "sbe"]),
        WITH_FIX: partial(load, bench, ["--with-floor", "--floor-replicated"]),
    }
    if old:
        loads[OLD] = partial(load, old, ["--protocol", "sbe"])
    turns = {name: rounds.Turn([], each) for name, each in loads.items()}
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
