"""Compares what the sampled subscribers received with what the venue published."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Published:
    """What each subscriber must receive. FIX conflates, so it has no `sequences`."""

    sequences: range
    logged_ns_by_trade: dict[int, int]


@dataclass(frozen=True)
class Received:
    sequences: set[int] = field(default_factory=set)
    arrival_ns_by_trade: dict[int, int] = field(default_factory=dict)


@dataclass(frozen=True)
class Delivery:
    """Of all sampled subscribers together. A lost trade has an infinite age."""

    sorted_ages_ms: Sequence[float]
    messages: int
    lost_messages: int

    @property
    def lost_trades(self) -> int:
        return self.sorted_ages_ms.count(math.inf)

    def age_ms(self, percentile: int) -> float:
        """By nearest rank."""
        return self.sorted_ages_ms[math.ceil(len(self.sorted_ages_ms) * percentile / 100) - 1]


def compare(published: Published, samples: Sequence[Received]) -> Delivery:
    ages_ms = [
        (sample.arrival_ns_by_trade.get(trade, math.inf) - logged_ns) / 1e6
        for sample in samples
        for trade, logged_ns in published.logged_ns_by_trade.items()
    ]
    lost = sum(sequence not in sample.sequences for sample in samples for sequence in published.sequences)
    return Delivery(sorted(ages_ms), len(published.sequences) * len(samples), lost)
