"""The table of the page: a run with both kills and a search for the highest rate, for each source of the history.

Its last row has only the search, on one host.
"""

from dataclasses import dataclass
from pathlib import Path

from .. import http_floor, rest_load, tables
from ..bench import Bench, require_disk
from ..bisection import Bracket
from ..processes import Servers, allow_all_files, fail, timed_progress
from . import audit, one_host, report, search
from .cpu_time import CpuMeter
from .deployment import Deployment
from .search import Step

BLOCK = "availability"
RATE = 500
# The first step of the search on one host.
ONE_HOST_RATE = 2000
RUN_S = 120
STEP_S = 8
FLOOR_S = 20
HISTORY, P99 = "history of the web gateways", f"p99 at {RATE} requests/s, ms"
RATIO = "p99 / floor"
HIGHEST = f"highest rate with p99 below {report.P99_MS_MAX} ms, requests/s"
DEFAULT_HISTORY = "Default: these queries are served from memory"
# The titles of the rows, with their `--history-orders`.
CASES = {DEFAULT_HISTORY: None, "`--history-orders 100`: they go to PostgreSQL": 100}
ONE_HOST = "Default, with `--one-host`"


@dataclass(frozen=True)
class KilledRun:
    run: rest_load.Run
    cpu_s_by_group: dict[str, float]


def play_with_kills(generator: Path, deployment: Deployment, rate: int, seconds: float) -> KilledRun:
    meter = CpuMeter()
    faults = [meter.sample_before(deployment.kill_leader), meter.sample_before(deployment.kill_gateway)]
    with timed_progress("availability", seconds):
        run = rest_load.play_mix(generator, deployment.proxy.http, rate, seconds, faults)
    return KilledRun(run, meter.read_cpu_s_by_group())


def search_rate(generator: Path, port: int, first_rate: int, step_s: float) -> tuple[Bracket[Step], list[Step]]:
    def measure(rate: int) -> Step:
        with timed_progress(f"{rate} requests/s", step_s):
            return search.measure_step(generator, port, rate, step_s)

    return search.search(measure, first_rate)


def measure_floor_p99_ms(generator: Path, seconds: float) -> float:
    with http_floor.started() as port, timed_progress("floor", seconds):
        run = rest_load.play_mix(generator, port, RATE, seconds)
    rest_load.require_success(run, "the floor")
    return report.percentile_ms((outcome.latency_s for outcome in run.outcomes), 99)


def measure_kills(bench: Bench, history_orders: int | None, seconds: int) -> list[str]:
    """The cells for the p99, its ratio to the floor and the CPU time. A run with a failed request is not published."""
    floor_p99_ms = measure_floor_p99_ms(bench.perf, bench.scaled(FLOOR_S, 2))
    with Servers() as servers:
        require_disk(servers.directory)
        deployment = Deployment(servers, bench.programs, history_orders)
        killed = play_with_kills(bench.perf, deployment, RATE, seconds)
        outcomes = killed.run.outcomes
        violations = audit.find_violations(outcomes, audit.collect_evidence(deployment))
    missed = [target for target, is_met in report.check_targets(outcomes, violations).items() if not is_met]
    if failures := sum(outcome.failure is not None for outcome in outcomes):
        missed.append(f"no request fails ({failures} did)")
    if missed:
        fail(f"the run is not published, because it misses: {'; '.join(missed)}", "see `benchmark availability`")
    p99_ms = report.percentile_ms((outcome.latency_s for outcome in outcomes), 99)
    cpu_us = 1e6 * sum(killed.cpu_s_by_group.values()) / len(outcomes)
    return [tables.tenths(p99_ms), tables.tenths(p99_ms / floor_p99_ms), tables.figure(cpu_us)]


def measure_highest_rate(bench: Bench, history_orders: int | None) -> str:
    with Servers() as servers:
        deployment = Deployment(servers, bench.programs, history_orders)
        bracket, _ = search_rate(bench.perf, deployment.proxy.http, RATE, bench.scaled(STEP_S, 3))
    return tables.whole(bracket.rate)


def measure_one_host(bench: Bench) -> Step:
    """Returns the highest step that holds."""
    with Servers() as servers:
        gateway = one_host.start(servers, bench.programs)
        bracket, _ = search_rate(bench.perf, gateway.http, ONE_HOST_RATE, bench.scaled(STEP_S, 3))
    if not bracket.held:
        fail("no rate holds on one host", "see `benchmark availability --one-host`")
    return bracket.held


def generate(bench: Bench) -> str:
    allow_all_files()
    seconds = bench.scaled(RUN_S, 10)
    rows = [
        [title, *measure_kills(bench, history_orders, seconds), measure_highest_rate(bench, history_orders)]
        for title, history_orders in CASES.items()
    ]
    step = measure_one_host(bench)
    rows.append([ONE_HOST, "", "", "", tables.whole(step.rate)])
    cpu_us = tables.figure(1e6 * sum(step.cpu_s_by_group.values()) / step.requests)
    table = tables.table([HISTORY, P99, RATIO, "CPU time for a request, µs", HIGHEST], rows)
    note = f"Single runs of {seconds} s. At {RATE} requests/s, no request fails, and no order is lost or doubled."
    return f"{table}\n\n{note}\nAt its highest rate, the last row takes {cpu_us} µs of CPU time for a request."
