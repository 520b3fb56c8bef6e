"""Long open-loop runs beside their floor. Each must include a snapshot and a reused log segment."""

from collections.abc import Sequence

from . import floor, tables, waiting
from .bench import Bench, Result
from .open_loop import OpenLoop, Point, checked
from .processes import fail

RATE = 50_000
SECONDS = 20
# Segments are recycled after the second snapshot, and written three segments later. With the defaults, that takes a
# minute.
SETTINGS = ("host.snapshot_commands=300000", "host.segment_kib=16384")
PERCENTILES = {"p50": "p50", "p99": "p99", "p99.9": "p99_9"}


def generate(bench: Bench, loop: OpenLoop, seconds: float) -> str:
    waiting.require_separate(loop.cores)
    rate = loop.rates[0] if loop.rates else RATE
    options = [*loop.new_venue(bench, *SETTINGS), *loop.options(rate), "--mix", "market", "--funded"]

    def measure() -> Result:
        result = checked(bench.load([*options, "--with-floor"], seconds=seconds))
        checked(result["floor"])
        if flaw := find_flaw(result):
            cause, fix = flaw
            fail(f"the run is not published, because {cause}:\n\n{table([result], has_floor=True)}\n", fix)
        return result

    runs = [measure() for _ in bench.each_round("sustained load")]
    has_floor = floor.settle("sustained load", runs, bench, disturbance, measure)
    notes = tables.paragraph(
        f"{bench.method()} of {seconds:g} s at {tables.whole(rate)} requests/s.",
        "" if has_floor else floor.OMITTED,
        loop.note(*SETTINGS),
    )
    return f"{table(runs, has_floor=has_floor)}\n\n{notes}"


def disturbance(_index: int, result: Result, seen: Sequence[Result]) -> str:
    others = [run["floor"] for run in seen]
    return floor.evidence(result["floor"], floor.latency_flaws(result["floor"], [result], others, "wire"))


def find_flaw(result: Result) -> tuple[str, str] | None:
    """Why the run does not show what the page claims, and the fix."""
    for key, what in (("snapshots", "snapshot"), ("segments_reused", "reused segment")):
        if not result["background"][key]:
            return f"it had no {what}", "run longer, or --set a lower host.snapshot_commands or host.segment_kib"
    for name, run in (("the venue", result), ("the floor", result["floor"])):
        if saturation := Point(result["rate"], [run]).saturation:
            return f"{name} did not sustain the rate ({saturation})", "use an idle machine, or lower --rates"
    return None


def table(runs: Sequence[Result], *, has_floor: bool) -> str:
    def times(measure: str) -> list[str]:
        return [tables.with_range(tables.latencies_us(runs, at, measure)) for at in PERCENTILES.values()]

    rows = [["wire, µs", *times("wire")], ["end-to-end, µs", *times("latency")]]
    if has_floor:
        # The floor is judged only by its wire times, and only up to p99.
        floors, judged = [run["floor"] for run in runs], ("p50", "p99")
        ratios = ([run["ratio"]["wire"][at] for at in judged] for run in runs)
        floor_us = (tables.with_range(tables.latencies_us(floors, at, "wire")) for at in judged)
        rows += [["wire of the floor, µs", *floor_us, ""], ["ratio", *tables.columns(ratios, tables.tenths), ""]]
    return tables.table(["measure", *PERCENTILES], rows)
