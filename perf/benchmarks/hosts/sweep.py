"""Raises the rate for the floor, each transport and each delivery of the feed, until it is saturated or fails."""

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from ..bench import Result
from ..curves import FLOOR, Curves
from ..open_loop import Point, checked
from ..processes import warn
from . import feed
from .host import ProgramFailure
from .testbed import FLOOR_FLOW, Refusal, Testbed

TRANSPORTS = ("uring", "mio", "xdp")


@dataclass
class Results:
    """Valid at any time, so that an interrupted run has a report too."""

    orders: Curves = field(default_factory=dict)
    feed: Curves = field(default_factory=dict)
    # Reasons, by the name of the curve.
    refused: dict[str, str] = field(default_factory=dict)
    failed: dict[str, str] = field(default_factory=dict)
    # The growth of ENA's counters, by measurement and then by host and counter. Empty outside of EC2.
    allowances: dict[str, Counter[str]] = field(default_factory=dict)
    is_complete: bool = False

    def is_open(self, name: str) -> bool:
        points = (self.orders | self.feed).get(name, [])
        return name not in self.refused | self.failed and all(point.is_sustained for point in points)


def sweep(testbed: Testbed, names: Sequence[str], rates: Sequence[int], results: Results) -> None:
    """`names`: of TRANSPORTS and feed.DELIVERIES. With its flow, the floor runs whenever a transport does."""
    for rate in rates:
        rounds: dict[str, list[Result]] = {name: [] for name in names if results.is_open(name)}
        if rounds.keys() & TRANSPORTS and testbed.flow == FLOOR_FLOW and FLOOR not in results.failed:
            rounds[FLOOR] = []
        if rounds:
            warn(f"{rate} requests/s: {', '.join(rounds)}")
        for _ in testbed.bench.each_round(f"{rate} requests/s"):
            for name in list(rounds):
                try:
                    with counting_allowances(testbed, f"{name} at {rate} requests/s", results):
                        rounds[name].append(measure(testbed, name, rate))
                except ProgramFailure as failure:
                    has_run = rounds.pop(name) or name in results.orders
                    if isinstance(failure, Refusal) and name in TRANSPORTS and not has_run:
                        results.refused[name] = str(failure)
                        warn(f"not measured: {name}: {failure}")
                    else:
                        results.failed[name] = f"at {rate} requests/s, {failure}"
                        warn(f"failed: {name}: {results.failed[name]}")
        for name, measured in rounds.items():
            if name in feed.DELIVERIES:
                results.feed.setdefault(name, []).append(feed.FeedPoint(rate, measured))
            else:
                results.orders.setdefault(name, []).append(Point(rate, measured))
    results.is_complete = True


def allowances(testbed: Testbed) -> Counter[str]:
    hosts = (testbed.client, *testbed.venues)
    return Counter({f"{name} on {one.name}": count for one in hosts for name, count in one.call("allowances").items()})


@contextmanager
def counting_allowances(testbed: Testbed, measurement: str, results: Results) -> Iterator[None]:
    """Also counts for a program that fails, because dropped packets may be the cause."""
    before = allowances(testbed)

    def count() -> None:
        if before:
            results.allowances.setdefault(measurement, Counter()).update(allowances(testbed) - before)

    try:
        yield
    except ProgramFailure:  # After any other exception, a host may not respond.
        count()
        raise
    count()


def measure(testbed: Testbed, name: str, rate: int) -> Result:
    if name in feed.DELIVERIES:
        return feed.measure(testbed, name, rate)
    with testbed.floor() if name == FLOOR else testbed.venue(name) as server:
        return checked(testbed.load(server, rate, is_floor=name == FLOOR))
