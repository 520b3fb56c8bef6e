"""The steps of one round. An action leaves all processes running and all members able to trade."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random

from clients.admin import CHANNELS
from world import World

Action = Callable[[World], None]


@dataclass(frozen=True)
class Step:
    action: Action
    channel: str
    is_fault: bool
    partitions_min: int
    only_in: int | None
    in_each_partition: bool
    partition: int = 1


STEPS: list[Step] = []


def action(
    *channels: str,
    is_fault: bool = False,
    partitions_min: int = 1,
    only_in: int | None = None,
    in_each_partition: bool = False,
) -> Callable[[Action], Action]:
    """Runs the function once per round and admin channel; by default on both. All checks follow a fault.

    With two partitions it runs once, on one of the channels. It is aimed at a random partition, at
    the one in `only_in`, or with `in_each_partition` at one after the other.
    """

    def register(function: Action) -> Action:
        for channel in channels or CHANNELS:
            STEPS.append(Step(function, channel, is_fault, partitions_min, only_in, in_each_partition))
        return function

    return register


def steps_for(partitions: int, random: Random) -> list[Step]:
    """One round, not shuffled yet."""
    steps = [step for step in STEPS if step.partitions_min <= partitions]
    if partitions == 1:
        return steps
    aimed, numbers = [], range(1, partitions + 1)
    for function in dict.fromkeys(step.action for step in steps):
        step = random.choice([step for step in steps if step.action is function])
        targets = numbers if step.in_each_partition else [step.only_in or random.choice(numbers)]
        aimed += [replace(step, partition=number) for number in targets]
    return aimed
