"""The median of many rounds, with its confidence interval.

The interval is that of the sign test: it lies between two of the sorted values, and assumes no distribution.
A difference between two servers is resolved if the interval of their ratio excludes 1.
"""

import math
import statistics
from collections.abc import Callable, Iterable
from dataclasses import dataclass

CONFIDENCE = 0.95


@dataclass(frozen=True)
class Estimate:
    median: float
    # None: fewer than six rounds, which are too few for this confidence.
    interval: tuple[float, float] | None

    def cell(self, text: Callable[[float], str]) -> str:
        if self.interval is None:
            return f"{text(self.median)} (too few rounds)"
        low, high = self.interval
        return f"{text(self.median)} ({text(low)} to {text(high)})"


def of_median(values: Iterable[float]) -> Estimate:
    ordered = sorted(values)
    rank = bound_rank(len(ordered))
    interval = (ordered[rank - 1], ordered[-rank]) if rank else None
    return Estimate(statistics.median(ordered), interval)


def of_ratio(numerators: Iterable[float], denominators: Iterable[float]) -> Estimate:
    """Divides within each round, so that a slow phase of the machine affects both sides."""
    return of_median(above / below for above, below in zip(numerators, denominators, strict=True))


def bound_rank(count: int) -> int:
    """The interval's bounds are this far from either end of `count` sorted values: 1 for the extremes, 0 if none."""
    rank = 0
    # The chance that at most `rank` values are below the true median.
    chance = 1 / 2**count
    while chance <= (1 - CONFIDENCE) / 2:
        rank += 1
        chance += math.comb(count, rank) / 2**count
    return rank
