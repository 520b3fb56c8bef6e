"""The search for the highest rate that holds: steps until one rate has held and one has failed, and then bisects.

It starts no program. A benchmark passes a function that runs a trial at a rate and judges it.
"""

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Generic, Protocol, TypeVar

# Of a rate that may have failed through one stall of the machine.
ATTEMPTS = 2


class Verdict(Protocol):
    @property
    def rate(self) -> int: ...

    @property
    def holds(self) -> bool: ...

    @property
    def may_have_stalled(self) -> bool: ...


Trial = TypeVar("Trial", bound=Verdict)


@dataclass(frozen=True)
class Bounds:
    low: int
    high: int

    def round_rate(self, rate: float) -> int:
        """To three significant digits, within the bounds."""
        return min(max(int(float(f"{rate:.3g}")), self.low), self.high)

    @property
    def middle(self) -> int:
        return self.round_rate(math.sqrt(self.low * self.high))

    def is_within(self, precision_percent: float) -> bool:
        return self.high <= self.low * (1 + precision_percent / 100)


@dataclass
class Bracket(Generic[Trial]):
    """The trials of the highest rate that held and of the lowest that failed."""

    held: Trial | None = None
    failed: Trial | None = None
    # The deciding trial of each rate that was tried.
    trials: list[Trial] = field(default_factory=list)

    @property
    def rate(self) -> int:
        return self.held.rate if self.held else 0

    def add(self, trial: Trial) -> None:
        """The trial's rate must lie between those that have held and failed so far."""
        self.trials.append(trial)
        if trial.holds:
            self.held = trial
        else:
            self.failed = trial

    def narrow(self, bounds: Bounds) -> Bounds:
        return Bounds(self.held.rate if self.held else bounds.low, self.failed.rate if self.failed else bounds.high)


def search(
    run_trial: Callable[[int], Trial],
    rate: int,
    bounds: Bounds,
    precision_percent: float,
    factors: Sequence[float] = (),
    achieved_rate: Callable[[Trial], float] = lambda _: math.inf,
) -> Iterator[Bracket[Trial]]:
    """Begins at `rate`, and yields the bracket after each rate, so that a caller can stop or alternate searches.

    `factors` lie between successive rates until one has held and one has failed; the last is repeated. A step down
    goes at least to the failed trial's `achieved_rate`. Without factors, it bisects the bounds and never tries them.
    """
    bracket = Bracket[Trial]()
    while all(trial.rate != rate for trial in bracket.trials):
        trial = run_trial(rate)
        bracket.add(trial)
        yield bracket
        if factors and not (bracket.held and bracket.failed):
            factor = factors[min(len(bracket.trials), len(factors)) - 1]
            rate = bounds.round_rate(rate * factor if trial.holds else min(rate / factor, achieved_rate(trial)))
        elif bracket.narrow(bounds).is_within(precision_percent):
            return
        else:
            rate = bracket.narrow(bounds).middle


def attempt(run_trial: Callable[[int], Trial], rate: int) -> Trial:
    """Repeats a trial that may have stalled. The last one counts."""
    for _ in range(ATTEMPTS):
        trial = run_trial(rate)
        if not trial.may_have_stalled:
            break
    return trial
