"""Bisects for the highest rate that the subscribers follow without loss and within the age limit."""

import math
from dataclasses import dataclass

from .trial import Outcome

AGE_MS_P99_MAX = 10
# The search ends when a rate that failed is within this factor of one that held.
RESOLUTION = 1.11
ACHIEVED_SHARE = 0.98


@dataclass
class Search:
    """The bounds themselves are not tried."""

    low: int
    high: int
    # 0: no rate has held.
    best: int = 0
    is_retrying: bool = False

    @property
    def is_done(self) -> bool:
        return self.high <= self.low * RESOLUTION

    @property
    def rate(self) -> int:
        return math.isqrt(self.low * self.high)

    def record(self, outcome: Outcome) -> None:
        """A rate that misses only the p99 is tried twice, since a single stall of the machine can cause that."""
        delivery = outcome.delivery
        # Allows for three standard deviations of a second of Poisson arrivals.
        rate_min = ACHIEVED_SHARE * self.rate - 3 * math.sqrt(self.rate)
        is_complete = outcome.rate >= rate_min and delivery.lost_messages == 0
        if is_complete and delivery.age_ms(99) <= AGE_MS_P99_MAX:
            self.best = self.rate
            self.low = self.best
        elif is_complete and delivery.age_ms(50) <= AGE_MS_P99_MAX and not self.is_retrying:
            self.is_retrying = True
            return
        else:
            self.high = self.rate
        self.is_retrying = False
