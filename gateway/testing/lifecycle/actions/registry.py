"""The steps of one round. An action leaves all processes running and all members able to trade."""

from collections.abc import Callable
from dataclasses import dataclass

from clients.admin import CHANNELS
from world import World

Action = Callable[[World], None]


@dataclass(frozen=True)
class Step:
    action: Action
    channel: str
    is_fault: bool


STEPS: list[Step] = []


def action(*channels: str, is_fault: bool = False) -> Callable[[Action], Action]:
    """Runs the function once per round and admin channel; by default on both. All checks follow a fault."""

    def register(function: Action) -> Action:
        STEPS.extend(Step(function, channel, is_fault) for channel in channels or CHANNELS)
        return function

    return register
