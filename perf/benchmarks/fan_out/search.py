"""Bisects for the highest rate that the subscribers follow without loss and within the age limit."""

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from .. import bisection
from .trial import Outcome

AGE_MS_P99_MAX = 10
PRECISION_PERCENT = 11
ACHIEVED_SHARE = 0.98


@dataclass(frozen=True)
class Verdict:
    rate: int
    holds: bool
    may_have_stalled: bool


def search(run_trial: Callable[[int], Outcome], bounds: bisection.Bounds) -> Iterator[bisection.Bracket[Verdict]]:
    def judge(rate: int) -> Verdict:
        outcome = run_trial(rate)
        # Allows for three standard deviations of a second of Poisson arrivals.
        rate_min = ACHIEVED_SHARE * rate - 3 * math.sqrt(rate)
        is_complete = outcome.rate >= rate_min and outcome.delivery.lost_messages == 0
        holds, holds_at_p50 = (is_complete and outcome.delivery.age_ms(at) <= AGE_MS_P99_MAX for at in (99, 50))
        return Verdict(rate, holds, may_have_stalled=holds_at_p50 and not holds)

    return bisection.search(partial(bisection.attempt, judge), bounds.middle, bounds, PRECISION_PERCENT)
