"""Latency of the realistic flow at a fixed rate, beside its floor.

`commands/quick.py` runs the same load and prints any result. `generate` publishes only undisturbed rounds.
"""

from collections.abc import Sequence
from dataclasses import replace

from scripts.rig.programs import Command

from . import floor, tables, waiting
from .bench import Bench, Cores, Result
from .open_loop import Point, checked
from .processes import fail, retry_once

BLOCK = "realistic-latency"
RATE = 10_000
SECONDS = 30
# 100 000 orders fill the book, so a snapshot is due in the middle of the run. The default interval would give none.
SNAPSHOT_SETTING = "host.snapshot_commands=250000"
STEAL_PERCENT_MAX = 1
P50, P99, TYPICAL_P99 = "end-to-end p50 µs", "end-to-end p99 µs", "p99 of the median second, µs"
WIRE_P50, WIRE_P99 = "wire p50 µs", "wire p99 µs"
RATIO_ROW = "portcullis / floor"


def load_options(bench: Bench) -> Command:
    return [*bench.new_venue("process"), *f"--mix realistic --funded --rate {RATE} --set {SNAPSHOT_SETTING}".split()]


def generate(bench: Bench, cores: Cores) -> str:
    waiting.require_separate(cores)
    if not bench.has_feed_routes:
        fail("this figure needs routes for the feed's groups", f"run --only {BLOCK} where it may create a namespace")

    def measure() -> Result:
        result = bench.load([*load_options(bench), *cores.options, "--with-floor"], seconds=SECONDS)
        if flaw := find_flaw(result):
            fail(f"the run is not published, because {flaw}", "use an idle machine and an optimised build")
        return result

    runs = [retry_once(measure) for _ in bench.each_round("realistic flow")]
    # A disturbance spoils the figure itself, so it is not enough to omit the floor.
    floor.settle("realistic flow", runs, replace(bench, omitted_floors=None), disturbance, measure)
    floors = [run["floor"] for run in runs]
    rows = [row("portcullis", runs), row("floor", floors), ratio_row(runs, floors)]
    table = tables.table(["server", P50, P99, TYPICAL_P99, WIRE_P50, WIRE_P99, "steal time, %"], rows)
    method = f"{bench.method()} of {SECONDS} s at {tables.whole(RATE)} requests/s, with `{SNAPSHOT_SETTING}`."
    return f"{table}\n\n{tables.paragraph(method)}"


def find_flaw(result: Result) -> str:
    """Why the run does not show what the page claims. Empty if it does."""
    for name, run in (("the venue", result), ("the floor", result["floor"])):
        if saturation := Point(RATE, [checked(run)]).saturation:
            return f"{name} did not sustain the rate ({saturation})"
    if failure := result["market_data_failure"]:
        return f"the subscriber failed: {failure}"
    return "" if result["background"]["snapshots"] else "it had no snapshot"


def disturbance(_index: int, result: Result, _seen: Sequence[Result]) -> str:
    """Never judges the venue's own latency, which would select its best rounds."""
    flaws = list(floor.core_flaws(result["floor"]))
    if floor.has_long_tail(result["floor"]["wire"]):
        flaws.append(f"its p99 is more than {floor.TAIL_FACTOR_MAX} times its p50")
    steal_percent = max(result["steal_percent"], result["floor"]["steal_percent"])
    if steal_percent > STEAL_PERCENT_MAX:
        flaws.append(f"steal time was {steal_percent:.1f} %, more than {STEAL_PERCENT_MAX} %")
    return "; ".join(flaws)


def series_us(runs: Sequence[Result]) -> list[list[float]]:
    """For each column of latencies, its value in each round."""

    def times(measure: str) -> list[list[float]]:
        return [tables.latencies_us(runs, at, measure) for at in ("p50", "p99")]

    typical_p99 = [run["spread"]["latency_p99"]["median_ns"] / 1000 for run in runs]
    return [*times("latency"), typical_p99, *times("wire")]


def row(server: str, runs: Sequence[Result]) -> list[str]:
    steal = ", ".join(tables.tenths(run["steal_percent"]) for run in runs)
    return [server, *map(tables.with_range, series_us(runs)), steal]


def ratio_row(runs: Sequence[Result], floors: Sequence[Result]) -> list[str]:
    return [RATIO_ROW, *map(tables.ratio_range, series_us(runs), series_us(floors)), ""]
