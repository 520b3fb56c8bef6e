"""Finds the highest rate with a p99 below the target and no failed request, in a bounded number of short steps.

The rate doubles until a step misses, and is then bisected. All steps use one deployment, without faults.
"""

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from .. import bisection, tables
from ..bisection import Bounds, Bracket, attempt
from ..processes import run
from ..rest_load import in_one_line, mix_options
from .cpu_time import CpuMeter
from .report import P99_MS_MAX, render_cpu_time

# Half of the requests go to the venue, whose `rate_soft` is 50 000.
BOUNDS = Bounds(10, 100_000)
# No further rate is begun after so many steps.
STEPS_MAX = 14
PRECISION_PERCENT = 7
# The generator is saturated if it uses this share of what a core can give it.
SATURATED_SHARE = 0.9
# Before a step, the servers must use less than this share of a core: the recorder may still be catching up.
IDLE_SHARE = 0.4
IDLE_SAMPLE_S = 0.5
IDLE_SAMPLES_MAX = 20


@dataclass(frozen=True)
class Step:
    rate: int
    p50_ms: float
    p99_ms: float
    # Counted from the time at which the generator got round to each request.
    p99_without_lag_ms: float = 0
    failed: int = 0
    first_failure: str | None = None
    generator_cpu_share: float = 0
    requests: int = 0
    cpu_s_by_group: Mapping[str, float] = field(default_factory=dict)

    @property
    def holds(self) -> bool:
        return self.p99_ms < P99_MS_MAX and not self.failed

    @property
    def may_have_stalled(self) -> bool:
        """One pause of the machine can set the p99 of a short step. Overload also raises the median."""
        return not self.holds and self.p50_ms < P99_MS_MAX

    def is_limited_by_generator(self, stolen_share: float) -> bool:
        if self.generator_cpu_share >= SATURATED_SHARE * (1 - stolen_share):
            return True
        return not self.failed and self.p99_without_lag_ms < P99_MS_MAX <= self.p99_ms


def search(measure: Callable[[int], Step], first_rate: int) -> tuple[Bracket[Step], list[Step]]:
    """Also returns all steps, with those that were repeated."""
    steps: list[Step] = []

    def run_step(rate: int) -> Step:
        steps.append(measure(rate))
        return steps[-1]

    for bracket in bisection.search(partial(attempt, run_step), first_rate, BOUNDS, PRECISION_PERCENT, factors=[2]):
        if len(steps) >= STEPS_MAX:
            return bracket, steps
    return bracket, steps


def measure_step(generator: Path, port: int, rate: int, seconds: float) -> Step:
    """`generator` is the program `portcullis-perf`."""
    wait_until_idle()
    options = [f"--connect=127.0.0.1:{port}", f"--rate={rate}", *mix_options(seconds)]
    meter = CpuMeter()
    result = json.loads(run([generator, "rest", *options]))
    return Step(
        rate,
        p50_ms=result["p50_ms"],
        p99_ms=result["p99_ms"],
        p99_without_lag_ms=result["p99_without_lag_ms"],
        failed=result["failed"],
        first_failure=result["first_failure"],
        generator_cpu_share=result["generator_cpu_share"],
        requests=result["requests"],
        cpu_s_by_group=meter.read_cpu_s_by_group(),
    )


def wait_until_idle() -> None:
    for _ in range(IDLE_SAMPLES_MAX):
        meter = CpuMeter()
        time.sleep(IDLE_SAMPLE_S)
        if sum(meter.read_cpu_s_by_group().values()) < IDLE_SHARE * IDLE_SAMPLE_S:
            return


def render_steps(steps: Sequence[Step]) -> str:
    header = ["requests/s", "p50 ms", "p99 ms", "p99 ms without the generator's lag", "generator % of a core", "failed"]
    rows = []
    for step in steps:
        latencies_ms = map(tables.tenths, [step.p50_ms, step.p99_ms, step.p99_without_lag_ms])
        failed = f"{step.failed}, such as {in_one_line(step.first_failure)}" if step.first_failure else "0"
        rows.append([tables.whole(step.rate), *latencies_ms, f"{100 * step.generator_cpu_share:.0f}", failed])
    return tables.table(header, rows)


def render_step_cpu_time(step: Step) -> str:
    generator_cpu_s = step.generator_cpu_share * step.requests / step.rate
    return f"At {step.rate} requests/s:\n\n{render_cpu_time(step.requests, step.cpu_s_by_group, generator_cpu_s)}"


def render_result(bracket: Bracket[Step], stolen_share: float) -> str:
    held = bracket.rate
    missed = bracket.failed
    target = f"a p99 below {P99_MS_MAX} ms and no failed request"
    result = f"The highest rate with {target} is {held} requests/s." if held else f"No step had {target}."
    if missed is None:
        return f"{result} No higher rate was tried."
    if missed.is_limited_by_generator(stolen_share):
        return f"{result}\nTHE GENERATOR WAS THE LIMIT at {missed.rate} requests/s: the deployment may sustain more."
    return f"{result}\nThe deployment was the limit at {missed.rate} requests/s."
