"""The list of checks. A check reads one interface once and raises `Mismatch` if the model differs."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from expect import eventually
from world import World

Compare = Callable[[World], None]


@dataclass(frozen=True)
class Check:
    compare: Compare
    may_lag: bool
    every_step: bool


CHECKS: list[Check] = []


def check(*, may_lag: bool = False, every_step: bool = False) -> Callable[[Compare], Compare]:
    """Runs the function after every fault and round. With `may_lag` it is repeated until it passes."""

    def register(function: Compare) -> Compare:
        CHECKS.append(Check(function, may_lag, every_step))
        return function

    return register


def verify(world: World, *, everything: bool, channel: str = "http") -> None:
    world.admin.channel = channel
    world.settle()
    for entry in CHECKS:
        if not (everything or entry.every_step):
            continue
        if entry.may_lag:
            eventually(partial(entry.compare, world))
        else:
            entry.compare(world)
