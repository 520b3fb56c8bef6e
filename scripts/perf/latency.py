"""Order to acknowledgement with one request in flight, beside a baseline that is measured before and after."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from . import floor, tables
from .bench import Bench, Cores, Result


@dataclass(frozen=True)
class Case:
    protocol: str
    durability: str
    placement: str = "fused"
    # The client runs on the venue's core.
    shares_core: bool = False


PAGE_CASES = [Case("FIX", "process"), Case("SBE", "process"), Case("FIX", "disk"), Case("SBE", "disk")]


def measure(bench: Bench, cores: Cores, case: Case, rounds: int = 1) -> Result:
    """The round with the median ratio."""
    cores = Cores(cores.server, cores.server) if case.shares_core else cores
    orders = bench.scaled(2000 if case.durability == "disk" else 8000, 100)
    options = f"--protocol {case.protocol.lower()} --placement {case.placement} --with-floor --rounds {rounds}"
    options += f" --orders {orders} --warmup {orders // 4}"
    return bench.measure("latency", *bench.new_venue(case.durability), *cores.options, *options.split())


def disturbance(_index: int, result: Result, _seen: Sequence[Result]) -> str:
    if result["unreliable"]:
        return f"it differs by {result['floors_apart_percent']} % before and after the round"
    return floor.skeleton_disturbance(result)


def baseline_p50_us(result: Result) -> float:
    """The denominator of the result's ratio."""
    return float(result["order_to_ack"]["p50_ns"] / result["ratio"]["order_to_ack"]["p50"] / 1000)


def generate(bench: Bench, cores: Cores) -> str:
    results: dict[Case, list[Result]] = {case: [] for case in PAGE_CASES}
    for _ in bench.each_round("latency"):
        for case, rounds in results.items():
            rounds.append(measure(bench, cores, case))
    rows = []
    for case, rounds in results.items():
        title, baseline = f"latency, {case.protocol} with {case.durability}", ["", ""]
        if floor.settle(title, rounds, bench, disturbance, partial(measure, bench, cores, case)):
            ratios = (result["ratio"]["order_to_ack"]["p50"] for result in rounds)
            baseline = [tables.with_range(map(baseline_p50_us, rounds)), tables.with_range(ratios, tables.hundredths)]
        times = (tables.with_range(tables.latencies_us(rounds, at, "order_to_ack")) for at in ("p50", "p99"))
        rows.append([case.protocol, case.durability, *times, *baseline])
    table = tables.table(["protocol", "durability", "p50 µs", "p99 µs", "baseline p50 µs", "p50 / baseline"], rows)
    omitted = "" if all(row[-1] for row in rows) else "A disturbed baseline is left out."
    return f"{table}\n\n{tables.paragraph(f'{bench.method()}.', omitted)}"
