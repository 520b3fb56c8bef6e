"""Open-loop latency of three hosts at ordinary rates, beside Aeron Cluster and a floor that only forwards."""

import json
from collections.abc import Sequence
from contextlib import ExitStack

from . import cluster, rivals, tables, waiting
from .bench import WARM_UP_S, Bench, Result
from .open_loop import Point

RATES = (1000, 10_000)
SECONDS = 10
FLOOR = "floor, FIX"
FLOOR_OPTION = "--floor-replicated"
PERCENTILES = ("p50", "p99")

# The result of each cluster at one rate.
Round = dict[str, Result]


def generate(bench: Bench, rates: Sequence[int], seconds: float) -> str:
    rounds: dict[int, list[Round]] = {rate: [] for rate in rates}
    for _ in bench.each_round("cluster latency"):
        aeron = measure_aeron(bench, rates, seconds) if rivals.has_java() else {}
        for rate in rates:
            rounds[rate].append(measure_own(bench, rate, seconds) | aeron.get(rate, {}))
    rows = [row(name, rate, rounds[rate]) for rate in rates for name in rounds[rate][0]]
    table = tables.table(["requests/s", "cluster", "p50 µs", "p99 µs", "p50 / floor", "p99 / floor"], rows)
    banner = rounds[rates[0]][0]["portcullis, SBE"]["venue"]
    notes = tables.paragraph(
        f"{bench.method()} of {seconds:g} s. All hosts and the client share {bench.cores} cores.",
        f"The idle strategy of portcullis's leader is `{waiting.of_venue(banner)}`.",
        f"Aeron {rivals.version('aeron')} and its client poll, and cannot block." if rivals.has_java() else "",
    )
    return f"{table}\n\n{notes}"


def measure_own(bench: Bench, rate: int, seconds: float) -> Round:
    load = f"--hosts {cluster.MEMBERS} --sessions 1 --mix order-cancel --arrivals poisson --rate {rate}"
    options = [*bench.new_venue("process"), *load.split()]
    sbe = bench.load([*options, "--protocol", "sbe"], seconds=seconds)
    fix = bench.load([*options, "--with-floor", FLOOR_OPTION], seconds=seconds)
    return {"portcullis, SBE": sbe, "portcullis, FIX": fix, FLOOR: fix["floor"]}


def measure_aeron(bench: Bench, rates: Sequence[int], seconds: float) -> dict[int, Round]:
    """Its members poll, so they must end before anything else is measured."""
    with ExitStack() as stack:
        members, client = cluster.start_aeron(bench, stack)

        def load(rate: int, warm_up_s: float, measured_s: float) -> Round:
            results = {}
            for idle in cluster.IDLE_STRATEGIES:
                for member in members:
                    member.ask(idle)
                results[f"Aeron Cluster echo, {idle}"] = json.loads(client.ask(f"{rate}/s {warm_up_s} {measured_s}"))
            return results

        rivals.warm_up("Aeron Cluster", [child.pid for child in [*members, client]], lambda: load(max(RATES), 0, 0.5))
        return {rate: load(rate, WARM_UP_S, seconds) for rate in rates}


def row(name: str, rate: int, rounds: Sequence[Round]) -> list[str]:
    def times_us(server: str, percentile: str) -> list[float]:
        return tables.latencies_us([results[server] for results in rounds], percentile)

    saturation = Point(rate, [results[name] for results in rounds]).saturation
    has_ratio = name != FLOOR
    return [
        tables.whole(rate),
        f"{name} ({saturation})" if saturation else name,
        *(tables.with_range(times_us(name, at)) for at in PERCENTILES),
        *(tables.ratio_range(times_us(name, at), times_us(FLOOR, at)) if has_ratio else "" for at in PERCENTILES),
    ]
