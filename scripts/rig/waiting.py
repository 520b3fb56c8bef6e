"""Waits for a condition. A timeout only ends a run that hangs."""

import time
from collections.abc import Callable
from typing import Protocol, TypeVar

from .failure import Failure

Result = TypeVar("Result")

TIMEOUT_S = 60
FIRST_PAUSE_S = 0.005


class Watched(Protocol):
    def describe_exit(self) -> str | None: ...


def wait_for(
    subject: str,
    attempt: Callable[[], Result | None],
    *needed: Watched,
    timeout_s: float = TIMEOUT_S,
    pause_s_max: float = 0.2,
) -> Result:
    """Repeats `attempt` until its result is true. I/O errors count as "not yet".

    Fails at once if one of the `needed` processes exits.
    """
    deadline = time.monotonic() + timeout_s
    pause_s = min(FIRST_PAUSE_S, pause_s_max)
    while True:
        # The attempt comes second, because a process may fulfil the condition and then exit.
        exits = [description for process in needed if (description := process.describe_exit())]
        cause = ""
        try:
            if result := attempt():
                return result
        except OSError as error:
            cause = f": {error}"
        if exits:
            raise Failure(f"while waiting for {subject}, {exits[0]}")
        time.sleep(pause_s)
        if time.monotonic() > deadline:
            raise Failure(f"timeout after {timeout_s:g} s while waiting for {subject}{cause}")
        pause_s = min(pause_s * 1.5, pause_s_max)
