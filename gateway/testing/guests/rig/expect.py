"""How a scenario fails and waits."""

import time
from collections.abc import Callable

# For one step of the venue. Emulation on a busy host is a hundred times slower than hardware.
STEP_TIMEOUT_S = 90


class Failure(Exception):
    """What a scenario saw instead of what it expected."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Failure(otherwise)


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + STEP_TIMEOUT_S
    while not condition():
        require(time.monotonic() < deadline, f"waited {STEP_TIMEOUT_S} s for {what}")
        time.sleep(0.2)
