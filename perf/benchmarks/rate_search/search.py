"""Brackets the sustained rate from a closed-loop estimate, and then bisects. Every trial starts a new venue.

The search is repeated, starting from the first one's result, and the median counts.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from scripts.rig.programs import Command

from .. import bisection, tables, throughput, xdp
from ..bench import Bench, Cores
from ..open_loop import REALISTIC_SESSIONS, SESSIONS
from ..processes import fail, warn
from . import lag
from .verdict import Trial

# Protocol and durability.
Case = tuple[str, str]
Bracket = bisection.Bracket[Trial]


@dataclass(frozen=True)
class Flow:
    sessions: int
    book_min: int
    # The first rate, as a share of the estimate. That has one empty book, and does not wait for the shadow engine.
    estimate_share: float


# By the name of the generator's mix.
FLOWS = {
    "market": Flow(SESSIONS, book_min=1000, estimate_share=0.7),
    "realistic": Flow(REALISTIC_SESSIONS, book_min=10_000, estimate_share=0.3),
}
ESTIMATE_S = 2
# The factors between successive rates, until one has held and one has failed. The last is repeated.
STEPS = (1.2, 1.2, 1.44, 2)
# A repeated search begins with two steps of this share of the precision, which leaves room for rounding.
NEAR_STEP_SHARE = 0.8
RATE_MIN = 1000
RATE_MAX = 10_000_000
BOUNDS = bisection.Bounds(RATE_MIN, RATE_MAX)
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
    flow: str = "market"
    # Odd, so that the median is the rate of a run.
    searches: int = 3
    # 0: every request is sent when it is due.
    tick_us: int = 1000
    transport: str = "auto"
    network: xdp.Network = xdp.LOOPBACK

    def load_options(self, rate: int) -> Command:
        options = ["--mix", self.flow, "--funded", "--book", str(self.book)]
        options += ["--sessions", str(FLOWS[self.flow].sessions), "--arrivals", "poisson", "--rate", str(rate)]
        return [*options, *(("--tick-us", str(self.tick_us)) if self.tick_us else ())]

    def all_settings(self) -> list[str]:
        orders_max = round(ORDERS_HEADROOM * self.book)
        is_set = any(setting.startswith("limits.orders_max=") for setting in self.settings)
        if is_set or orders_max <= DEFAULT_ORDERS_MAX:
            return list(self.settings)
        return [f"limits.orders_max={orders_max}", *self.settings]

    def venue_options(self, bench: Bench, case: Case) -> Command:
        protocol, durability = case
        options = [*bench.new_venue(durability), "--protocol", protocol.lower(), "--placement", self.placement]
        options += ["--transport", self.transport, *self.network.options]
        for setting in self.all_settings():
            options += ["--set", setting]
        return [*options, *(self.cores.options if self.cores else ())]


def median(brackets: Sequence[Bracket]) -> Bracket:
    return sorted(brackets, key=lambda bracket: bracket.rate)[len(brackets) // 2]


def measure(bench: Bench, plan: Plan) -> dict[Case, list[Bracket]]:
    # An unsuitable directory is rejected before the first search.
    venues = {case: plan.venue_options(bench, case) for case in plan.cases}
    return {case: measure_case(bench, plan, ", ".join(case), venue) for case, venue in venues.items()}


def measure_case(bench: Bench, plan: Plan, title: str, venue: Command) -> list[Bracket]:
    def run_trial(rate: int, seconds: float) -> Trial:
        with lag.sampling(bench.scratch) as samples:
            result = bench.load([*venue, *plan.load_options(rate)], seconds=seconds, prefix=plan.network.prefix)
        if not samples:
            fail("the shadow engine's lag could not be sampled", f"see the messages above, or adapt {lag.__file__}")
        trial = Trial(rate, seconds, result, samples)
        announce(f"{plan.flow} flow, {title}", trial)
        return trial

    if plan.first_rate:
        return repeat_search(plan, plan.first_rate, run_trial)
    estimate = bench.load([*venue, *throughput.WORKLOAD.split()], seconds=ESTIMATE_S, prefix=plan.network.prefix)
    first_rate = BOUNDS.round_rate(FLOWS[plan.flow].estimate_share * estimate["answered_per_s"])
    return repeat_search(plan, first_rate, run_trial)


def announce(title: str, trial: Trial) -> None:
    times = ", ".join(f"{at} {tables.figure(trial.latency_us(at))} µs" for at in ("p50", "p99"))
    outcome = trial.failure or f"held; snapshots: {trial.snapshots}"
    warn(f"{title}: {tables.whole(trial.rate)} requests/s for {trial.seconds:g} s: {times}: {outcome}")


def repeat_search(plan: Plan, rate: int, run_trial: Callable[[int, float], Trial]) -> list[Bracket]:
    first = search(plan, rate, run_trial)
    if not first.held:
        return [first]
    return [first, *(search(plan, first.rate, run_trial, first.held) for _ in range(plan.searches - 1))]


def search(plan: Plan, rate: int, run_trial: Callable[[int, float], Trial], earlier: Trial | None = None) -> Bracket:
    """`earlier`: the result of another search. This one keeps its duration, and begins with small steps."""
    seconds = earlier.seconds if earlier else plan.seconds

    def run_once(rate: int) -> Trial:
        return run_trial(rate, seconds)

    def run_long_enough(rate: int) -> Trial:
        """Later trials keep the longer duration, because their rates are similar."""
        nonlocal seconds
        while True:
            trial = bisection.attempt(run_once, rate)
            if trial.failure or trial.snapshots or seconds >= LENGTHENING_MAX * plan.seconds:
                return trial
            seconds *= 2

    near_step = 1 + NEAR_STEP_SHARE * plan.precision_percent / 100
    steps = (near_step, near_step, *STEPS) if earlier else STEPS
    *_, bracket = bisection.search(
        run_long_enough, rate, BOUNDS, plan.precision_percent, steps, lambda trial: trial.result["answered_per_s"]
    )
    return bracket
