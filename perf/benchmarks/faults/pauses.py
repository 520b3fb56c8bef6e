"""What a pause is, and when a client has recovered. Reads no clock; all times are those of `time.monotonic`.

A client's experience is a list of waits. A wait that is still open lasts until the end of the observation, so a fault
that never ends cannot look short.
"""

import math
import statistics
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

# A client has recovered once no wait has been this long for SETTLE_S.
DISTURBED_WAIT_S = 1.0
SETTLE_S = 4.0
# Orders are slow during a second if the median of its waits reaches this.
SLOW_WAIT_S = 0.2


@dataclass(frozen=True, slots=True)
class Wait:
    start_s: float
    end_s: float

    @property
    def duration_s(self) -> float:
        return self.end_s - self.start_s


@dataclass(frozen=True, slots=True)
class Order:
    """`accepted_s` is infinite if the order has failed, or has no response yet."""

    sender: str
    due_s: float
    accepted_s: float


@dataclass(frozen=True, slots=True)
class Sighting:
    """At `seen_s`, a copy of the venue's state had the command that the venue logged at `logged_s`."""

    seen_s: float
    logged_s: float


@dataclass(frozen=True)
class Window:
    """From the fault to the end of the observation."""

    start_s: float
    end_s: float


@dataclass(frozen=True)
class Pause:
    """Without recovery, `longest_s` is only a lower bound."""

    longest_s: float
    has_recovered: bool


def find_order_waits(orders: Sequence[Order], window: Window) -> list[Wait]:
    """`orders` are sorted by due time. An order that fails waits until a later order of its sender is accepted.

    Other senders do not count, because they may be served by another web gateway.
    """
    waits = []
    next_accepted_s: dict[str, float] = {}
    for order in reversed(orders):
        later_s = next_accepted_s.get(order.sender, math.inf)
        end_s = order.accepted_s if math.isfinite(order.accepted_s) else later_s
        waits.append(Wait(order.due_s, min(end_s, window.end_s)))
        next_accepted_s[order.sender] = min(order.accepted_s, later_s)
    # A client that has stopped sending is not served either.
    last_due_s = orders[-1].due_s if orders else window.start_s
    waits.append(Wait(last_due_s, window.end_s))
    return waits


def find_copy_waits(sightings: Iterable[Sighting], window: Window) -> list[Wait]:
    """Each wait is the age that the copy's newest command reached. So a copy that advances too slowly also waits."""
    waits = []
    newest_s: float | None = None
    for sighting in sightings:
        if sighting.seen_s > window.end_s:
            break
        if newest_s is None:
            waits.append(Wait(window.start_s, sighting.seen_s))
            newest_s = sighting.logged_s
        elif sighting.logged_s > newest_s:
            waits.append(Wait(newest_s, sighting.seen_s))
            newest_s = sighting.logged_s
    waits.append(Wait(window.start_s if newest_s is None else newest_s, window.end_s))
    return waits


def measure_pause(waits: Iterable[Wait], window: Window) -> Pause:
    """Of the waits that end after the fault."""
    after_fault = [wait for wait in waits if wait.end_s >= window.start_s]
    disturbed_until_s = max(
        (wait.end_s for wait in after_fault if wait.duration_s >= DISTURBED_WAIT_S), default=window.start_s
    )
    longest_s = max(wait.duration_s for wait in after_fault)
    return Pause(longest_s, has_recovered=window.end_s - disturbed_until_s >= SETTLE_S)


def measure_slowdown(waits: Iterable[Wait], window: Window) -> Pause:
    """From the fault to the end of the last whole second with slow orders. A wait counts in each second of its span."""
    durations_s: list[list[float]] = [[] for _ in range(int(window.end_s - window.start_s))]
    for wait in waits:
        first = max(math.floor(wait.start_s - window.start_s), 0)
        last = min(math.floor(wait.end_s - window.start_s), len(durations_s) - 1)
        for second in range(first, last + 1):
            durations_s[second].append(wait.duration_s)
    slow_until_s = 0
    for second, durations in enumerate(durations_s):
        if not durations or statistics.median(durations) >= SLOW_WAIT_S:
            slow_until_s = second + 1
    return Pause(slow_until_s, has_recovered=len(durations_s) - slow_until_s >= SETTLE_S)
