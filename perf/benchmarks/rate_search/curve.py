"""Latency against the offered rate, and the highest rate within 1 ms, from the same short runs without snapshots.

At low rates a default snapshot would take minutes to become due. So these runs never confirm the saturation rate:
they only tell search.py where to begin.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial

from ..bench import LATENCY_ROUND_S, Bench
from ..bisection import ATTEMPTS, attempt, search
from .search import BOUNDS, Bracket, Case, Plan, announce
from .verdict import ShortTrial

RATES = [1000 * k for k in (5, 10, 20, 30, 40, 50, 60, 80, 100, 130, 160, 200, 250, 320, 400, 500, 640, 800, 1000)]
# The curve ends after this many successive rates have failed. A single one may have met a stall.
FAILURES_MAX = 2
LOW_P99_NS_MAX = 1_000_000
# Runs near the low limit differ too much for a finer search.
PRECISION_PERCENT = 15
# The factor between successive rates of a search, until one has held and one has failed.
STEP = 1.44
SNAPSHOT_KEY = "host.snapshot_commands"


@dataclass
class Curve:
    run_trial: Callable[[int], ShortTrial]
    # The runs of each rate, oldest first.
    runs: dict[int, list[ShortTrial]] = field(default_factory=dict)

    def sweep(self) -> int:
        """Runs each rate once. Returns the highest that held, or the lowest if none did."""
        highest, failures = RATES[0], 0
        for rate in RATES:
            trial = self._run(rate)
            if trial.failure:
                failures += 1
            else:
                highest, failures = rate, 0
            # A median above the limit is a standing queue, and a higher rate would only lengthen it.
            if failures == FAILURES_MAX or trial.result["latency"]["p50_ns"] > trial.p99_ns_max:
                break
        return highest

    def search_low_latency(self) -> Bracket:
        """Climbs from the highest rate of the sweep that was within the low limit, and then bisects."""
        within = [rate for rate, runs in self.runs.items() if not with_low_limit(runs[-1]).failure]
        bracket = Bracket()
        for rate in RATES[RATES.index(max(within, default=RATES[0])) :]:
            bracket.add(self._judge(rate))
            if bracket.failed:
                break
        while bracket.held and bracket.failed and not bracket.narrow(BOUNDS).is_within(PRECISION_PERCENT):
            bracket.add(self._judge(bracket.narrow(BOUNDS).middle))
        return bracket

    def search_from(self, rate: int, precision_percent: float) -> int:
        """The highest rate within 10 ms, without a sweep; 0: none has held."""
        *_, bracket = search(partial(attempt, self._run), rate, BOUNDS, precision_percent, [STEP])
        return bracket.rate

    def _judge(self, rate: int) -> ShortTrial:
        """By the low limit. A run of the sweep counts as the first attempt."""
        trial = with_low_limit(self.runs[rate][-1] if rate in self.runs else self._run(rate))
        while trial.may_have_stalled and len(self.runs[rate]) < ATTEMPTS:
            trial = with_low_limit(self._run(rate))
        return trial

    def _run(self, rate: int) -> ShortTrial:
        trial = self.run_trial(rate)
        self.runs.setdefault(rate, []).append(trial)
        return trial


def with_low_limit(trial: ShortTrial) -> ShortTrial:
    return replace(trial, p99_ns_max=LOW_P99_NS_MAX)


def seconds_of(plan: Plan) -> float:
    return min(plan.seconds, LATENCY_ROUND_S)


def prepare(bench: Bench, plan: Plan, case: Case) -> Curve:
    """A curve without runs. Its loads are those of the search, but for their duration and the snapshots."""
    settings = [setting for setting in plan.settings if not setting.startswith(f"{SNAPSHOT_KEY}=")]
    venue = replace(plan, settings=[*settings, f"{SNAPSHOT_KEY}=0"]).venue_options(bench, case)
    seconds = seconds_of(plan)

    def run_trial(rate: int) -> ShortTrial:
        result = bench.load([*venue, *plan.load_options(rate)], seconds=seconds, prefix=plan.network.prefix)
        trial = ShortTrial(rate, seconds, result)
        announce(f"{plan.flow} flow, {', '.join(case)}, curve", trial)
        return trial

    return Curve(run_trial)
