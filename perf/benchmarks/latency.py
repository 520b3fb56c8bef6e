"""Order to acknowledgement with one request in flight: for a duration, or briefly between two baselines."""

import math
import time
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from scripts.rig.programs import Command

from . import floor, tables
from .bench import Bench, Cores, Result

PILOT_ORDERS = 200
# Allows for a machine that becomes faster from one run to the next.
DURATION_MARGIN = 1.2


@dataclass(frozen=True)
class Case:
    protocol: str
    durability: str
    placement: str = "fused"
    # The client runs on the venue's core.
    shares_core: bool = False


CASES = [Case("FIX", "process"), Case("SBE", "process"), Case("FIX", "disk"), Case("SBE", "disk")]
PAGE_CASES = [case for case in CASES if case.protocol == "FIX"]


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


def timed_rounds(bench: Bench, options: Command, series: Sequence[str]) -> list[Result]:
    """Rounds of `portcullis-perf latency` that last at least `latency_seconds`. A shorter one is discarded.

    That command takes a count, which a pilot run determines. It sends an order and a cancel for each of `series`.
    """

    def run_orders(count: int) -> tuple[Result, float]:
        begun = time.monotonic()
        result = bench.measure("latency", *options, "--orders", str(count), "--warmup", "500")
        return result, time.monotonic() - begun

    # The pilot run is so short that its duration is that of starting and warming up.
    pilot, startup_s = run_orders(PILOT_ORDERS)
    iteration_s = 2 * sum(pilot[name]["p50_ns"] for name in series) / 1e9
    rounds: list[Result] = []
    while len(rounds) < bench.rounds:
        orders = math.ceil(DURATION_MARGIN * bench.latency_seconds / iteration_s)
        result, elapsed_s = run_orders(orders)
        if elapsed_s - startup_s >= bench.latency_seconds:
            rounds.append(result)
        iteration_s = max((elapsed_s - startup_s) / orders, iteration_s / 2)
    return rounds


def ratio_cells(bench: Bench, cores: Cores, case: Case) -> list[str]:
    """Of the p50 and the p99, from short rounds between two runs of the floor."""
    measure_round = partial(measure, bench, cores, case)
    rounds = [measure_round() for _ in range(bench.rounds)]
    if not floor.settle(f"latency with {case.durability}", rounds, bench, disturbance, measure_round):
        return ["disturbed", "disturbed"]
    ratios = [result["ratio"]["order_to_ack"] for result in rounds]
    return [tables.with_range((ratio[at] for ratio in ratios), tables.hundredths) for at in ("p50", "p99")]


def generate(bench: Bench, cores: Cores) -> str:
    rows = []
    for case in PAGE_CASES:
        options = f"--protocol {case.protocol.lower()} --placement {case.placement}".split()
        rounds = timed_rounds(bench, [*bench.new_venue(case.durability), *cores.options, *options], ["order_to_ack"])
        times = (tables.with_range(tables.latencies_us(rounds, at, "order_to_ack")) for at in ("p50", "p99"))
        rows.append([case.protocol, case.durability, *times, *ratio_cells(bench, cores, case)])
    table = tables.table(["protocol", "durability", "p50 µs", "p99 µs", "p50 / floor", "p99 / floor"], rows)
    method = f"{bench.method()} of at least {bench.latency_seconds:g} s."
    return f"{table}\n\n{method} The ratios are from further, shorter rounds."
