"""Finds the highest rate with a p99 below the target and no failed request, in a bounded number of short steps.

The rate doubles until a step misses, and then the interval is halved. All steps use one deployment, without faults.
"""

import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .. import tables
from .cpu_time import CpuMeter
from .load import Generator, Run
from .report import P99_MS_MAX, percentile_ms

RATE_MIN = 10
RATE_MAX = 20_000
STEPS_MAX = 14
# The search ends once the lowest missed rate is within this share of the highest rate that held.
RESOLUTION = 0.07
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
    failures: Sequence[str] = ()
    generator_cpu_share: float = 0

    def holds(self) -> bool:
        return self.p99_ms < P99_MS_MAX and not self.failures

    def may_have_stalled(self) -> bool:
        """One pause of the machine can set the p99 of a short step. Overload also raises the median."""
        return not self.holds() and self.p50_ms < P99_MS_MAX

    def is_limited_by_generator(self, stolen_share: float) -> bool:
        if self.generator_cpu_share >= SATURATED_SHARE * (1 - stolen_share):
            return True
        return not self.failures and self.p99_without_lag_ms < P99_MS_MAX <= self.p99_ms


def search(measure: Callable[[int], Step], first_rate: int) -> list[Step]:
    steps: list[Step] = []
    rate: int | None = first_rate
    while rate is not None and len(steps) < STEPS_MAX:
        steps.append(measure(rate))
        rate = choose_next_rate(steps)
    return steps


def choose_next_rate(steps: Sequence[Step]) -> int | None:
    """None ends the search."""
    last = steps[-1]
    attempts = sum(step.rate == last.rate for step in steps)
    if last.may_have_stalled() and attempts == 1:
        return last.rate
    held = highest_held_rate(steps)
    missed = lowest_miss(steps)
    if missed is None:
        return min(2 * held, RATE_MAX) if held < RATE_MAX else None
    if missed.rate - held <= max(RESOLUTION * held, RATE_MIN):
        return None
    return max((held + missed.rate) // 2, RATE_MIN)


def highest_held_rate(steps: Sequence[Step]) -> int:
    return max((step.rate for step in steps if step.holds()), default=0)


def lowest_miss(steps: Sequence[Step]) -> Step | None:
    """The last attempt at the lowest rate that has never held."""
    held = highest_held_rate(steps)
    misses = (step for step in reversed(steps) if step.rate > held)
    return min(misses, key=lambda step: step.rate, default=None)


def measure_step(generator: Generator, rate: int, seconds: float) -> Step:
    wait_until_idle()
    return summarize(rate, generator.play(rate, seconds, []))


def wait_until_idle() -> None:
    for _ in range(IDLE_SAMPLES_MAX):
        meter = CpuMeter()
        time.sleep(IDLE_SAMPLE_S)
        if sum(meter.read_cpu_s_by_group().values()) < IDLE_SHARE * IDLE_SAMPLE_S:
            return


def summarize(rate: int, run: Run) -> Step:
    latencies_s = [outcome.latency_s for outcome in run.outcomes]
    return Step(
        rate,
        p50_ms=percentile_ms(latencies_s, 50),
        p99_ms=percentile_ms(latencies_s, 99),
        p99_without_lag_ms=percentile_ms((it.latency_s - it.send_lag_s for it in run.outcomes), 99),
        failures=[outcome.failure for outcome in run.outcomes if outcome.failure],
        generator_cpu_share=run.generator_cpu_share,
    )


def render_steps(steps: Sequence[Step]) -> str:
    header = ["requests/s", "p50 ms", "p99 ms", "p99 ms without the generator's lag", "generator % of a core", "failed"]
    rows = []
    for step in steps:
        latencies_ms = map(tables.tenths, [step.p50_ms, step.p99_ms, step.p99_without_lag_ms])
        failed = f"{len(step.failures)}, such as {step.failures[0]}" if step.failures else "0"
        rows.append([tables.whole(step.rate), *latencies_ms, f"{100 * step.generator_cpu_share:.0f}", failed])
    return tables.table(header, rows)


def render_result(steps: Sequence[Step], stolen_share: float) -> str:
    held = highest_held_rate(steps)
    missed = lowest_miss(steps)
    target = f"a p99 below {P99_MS_MAX} ms and no failed request"
    result = f"The highest rate with {target} is {held} requests/s." if held else f"No step had {target}."
    if missed is None:
        return f"{result} No higher rate was tried."
    if missed.is_limited_by_generator(stolen_share):
        return f"{result}\nTHE GENERATOR WAS THE LIMIT at {missed.rate} requests/s: the deployment may sustain more."
    return f"{result}\nThe deployment was the limit at {missed.rate} requests/s."
