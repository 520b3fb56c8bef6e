"""The realistic flow over AF_XDP beside io_uring, on the same veth pair: CPU times, and the highest rate.

A transport belongs to a process, and only one can have the interface's XDP program. So each turn has a new venue.
"""

from dataclasses import replace
from functools import partial

from . import rounds, tables, xdp
from .bench import Bench, Result
from .builds import require_complete
from .processes import fail
from .rate_search import curve
from .rate_search.search import RATE_MIN, Plan

BLOCK = "bypass"
TRANSPORTS = {"uring": "io_uring", "xdp": "AF_XDP"}
RATE = 30_000
# Fills the batches, and keeps the spinning of an idle gateway small.
TICK_US = 10_000
ROUND_S = 1
FIRST_RATE = 100_000
CASE = ("FIX", "process")
GATEWAY_THREAD = "portcullis"


def generate(bench: Bench, plan: Plan) -> str:
    if obstacle := xdp.obstacle():
        fail(f"AF_XDP cannot be measured, because {obstacle}", "leave this block out")
    short = rounds.shortened(bench, per_round=4, seconds=ROUND_S)
    with xdp.veth() as network:
        plans = {name: replace(plan, transport=name, network=network) for name in TRANSPORTS}
        results = measure_cpu_times(short, plans)
        rates = {name: highest_rate(bench, each) for name, each in plans.items()}

    def gateway_us(name: str) -> list[float]:
        return [result["venue_cpu_ns_per_request_by_thread"][GATEWAY_THREAD] / 1000 for result in results[name]]

    def row(name: str) -> list[str]:
        generator_us = (result["client_cpu_ns_per_request"] / 1000 for result in results[name])
        ratio = tables.ratio_interval(gateway_us(name), gateway_us("uring")) if name == "xdp" else ""
        times = (tables.with_interval(each, tables.hundredths) for each in (gateway_us(name), generator_us))
        return [TRANSPORTS[name], *times, ratio, tables.whole(rates[name])]

    header = ["transport", "gateway, CPU µs per request", "generator, CPU µs per request", "gateway / io_uring"]
    table = tables.table([*header, "highest rate within 10 ms, requests/s"], map(row, TRANSPORTS))
    notes = tables.paragraph(
        rounds.method(short),
        f"The CPU times are at {tables.whole(bench.scaled(RATE, 3000))} requests/s with split placement.",
        f"Each rate is from one search to within {plan.precision_percent:g} %,",
        f"with runs of {curve.seconds_of(plan):g} s and no snapshots.",
    )
    return f"{table}\n\n{notes}"


def measure_cpu_times(bench: Bench, plans: dict[str, Plan]) -> dict[str, list[Result]]:
    def take_turn(plan: Plan, seed: int) -> Result:
        plan = replace(plan, placement="split", tick_us=TICK_US)
        options = [*plan.venue_options(bench, CASE), *plan.load_options(bench.scaled(RATE, 3000))]
        result = bench.load([*options, "--seed", str(seed)], prefix=plan.network.prefix)
        require_complete(result)
        return result

    turns = {name: rounds.Turn([], partial(take_turn, plan)) for name, plan in plans.items()}
    return rounds.play(bench, "kernel bypass", turns)


def highest_rate(bench: Bench, plan: Plan) -> int:
    first_rate = plan.first_rate or bench.scaled(FIRST_RATE, RATE_MIN)
    return curve.prepare(bench, plan, CASE).search_from(first_rate, plan.precision_percent)
