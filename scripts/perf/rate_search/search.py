"""Brackets the sustained rate from a closed-loop estimate, and then bisects. Every trial starts a new venue."""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .. import tables, throughput
from ..bench import Bench, Cores
from ..open_loop import SESSIONS
from ..processes import Command, fail, warn
from . import lag
from .verdict import Trial

# Protocol and durability.
Case = tuple[str, str]

ESTIMATE_S = 2
# The closed loop has an empty book, and does not wait for the shadow engine.
ESTIMATE_SHARE = 0.7
# The factors between successive rates, until one has held and one has failed. The last is repeated.
STEPS = (1.2, 1.2, 1.44, 2)
RATE_MIN = 1000
RATE_MAX = 10_000_000
# A run without a snapshot is doubled, up to this multiple of its duration.
LENGTHENING_MAX = 4
DEFAULT_ORDERS_MAX = 262_144
# Covers the variation of the book and `limits.reserve_percent`.
ORDERS_HEADROOM = 1.3


@dataclass(frozen=True)
class Plan:
    cases: Sequence[Case] = tuple(throughput.CASES)
    seconds: float = 30
    book: int = 100_000
    placement: str = "auto"
    cores: Cores | None = None
    # KEY=VALUE, for the configuration of portcullis.
    settings: Sequence[str] = ()
    # None: from the estimate.
    first_rate: int | None = None
    precision_percent: float = 5

    def all_settings(self) -> list[str]:
        orders_max = round(ORDERS_HEADROOM * self.book)
        is_set = any(setting.startswith("limits.orders_max=") for setting in self.settings)
        if is_set or orders_max <= DEFAULT_ORDERS_MAX:
            return list(self.settings)
        return [f"limits.orders_max={orders_max}", *self.settings]

    def venue_options(self, bench: Bench, case: Case) -> Command:
        protocol, durability = case
        options = [*bench.new_venue(durability), "--protocol", protocol.lower(), "--placement", self.placement]
        for setting in self.all_settings():
            options += ["--set", setting]
        return [*options, *(self.cores.options if self.cores else ())]


@dataclass
class Bracket:
    """The trials of the highest rate that held and of the lowest that failed."""

    held: Trial | None = None
    failed: Trial | None = None


def measure(bench: Bench, plan: Plan) -> dict[Case, Bracket]:
    # An unsuitable directory is rejected before the first search.
    venues = {case: plan.venue_options(bench, case) for case in plan.cases}
    return {case: measure_case(bench, plan, ", ".join(case), venue) for case, venue in venues.items()}


def measure_case(bench: Bench, plan: Plan, title: str, venue: Command) -> Bracket:
    def run_trial(rate: int, seconds: float) -> Trial:
        flow = f"--mix market --funded --book {plan.book} --sessions {SESSIONS} --arrivals poisson --rate {rate}"
        with lag.sampling(bench.scratch) as samples:
            result = bench.load([*venue, *flow.split()], seconds=seconds)
        if not samples:
            fail("the shadow engine's lag could not be sampled", f"see the messages above, or adapt {lag.__file__}")
        trial = Trial(rate, seconds, result, samples)
        outcome = trial.failure or f"held; snapshots: {trial.snapshots}"
        warn(f"{title}: {tables.whole(rate)} requests/s for {seconds:g} s: {outcome}")
        return trial

    if plan.first_rate:
        return search(plan, plan.first_rate, run_trial)
    estimate = bench.load([*venue, *throughput.WORKLOAD.split()], seconds=ESTIMATE_S)
    return search(plan, round_rate(ESTIMATE_SHARE * estimate["answered_per_s"]), run_trial)


def search(plan: Plan, rate: int, run_trial: Callable[[int, float], Trial]) -> Bracket:
    bracket = Bracket()
    seconds = plan.seconds
    steps = iter(STEPS)
    tried = set()
    while rate not in tried:
        tried.add(rate)
        trial = run_trial(rate, seconds)
        # Later trials keep the longer duration, because their rates are similar.
        while not trial.failure and not trial.snapshots and seconds < LENGTHENING_MAX * plan.seconds:
            seconds *= 2
            trial = run_trial(rate, seconds)
        if trial.failure:
            bracket.failed = trial
        else:
            bracket.held = trial

        if bracket.held and bracket.failed:
            if bracket.failed.rate <= bracket.held.rate * (1 + plan.precision_percent / 100):
                break
            rate = round_rate(math.sqrt(bracket.held.rate * bracket.failed.rate))
        elif bracket.held:
            rate = round_rate(rate * next(steps, STEPS[-1]))
        else:
            rate = round_rate(min(rate / next(steps, STEPS[-1]), trial.result["answered_per_s"]))
    return bracket


def round_rate(rate: float) -> int:
    """To three significant digits, within the range of the search."""
    return min(max(int(float(f"{rate:.3g}")), RATE_MIN), RATE_MAX)
