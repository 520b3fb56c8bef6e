"""Comparisons with the page, and waits for a condition."""

import re
import time
from collections.abc import Callable

# Only a failing test waits this long.
TIMEOUT_S = 90
POLL_INTERVAL_S = 0.05


class Failure(Exception):
    """The example cannot go on."""


class Mismatch(Failure):
    """The venue has responded, but not as the page says."""


def expect_fields(shown: list[str], actual: list[str]) -> None:
    """Each field of the page must be in the message, with the same value and in the same order."""
    position = 0
    for field in shown:
        if field not in actual[position:]:
            raise Mismatch(f"{field} is missing or out of order in {'|'.join(actual)}")
        position = actual.index(field, position) + 1


def expect_lines(shown: list[str], actual: list[str]) -> None:
    """The lines must be equal, apart from their alignment."""
    if [line.split() for line in shown] != [line.split() for line in actual]:
        raise Mismatch("\n".join(["the page has", *shown, "but the venue has", *actual]))


def expect_excerpt(shown: list[str], actual: list[str]) -> None:
    """As `expect_lines`, but a line `…` stands for any number of lines."""

    def normalised(line: str) -> str:
        return " ".join(line.split()) + "\n"

    pattern = "".join(r"(?:.*\n)*" if line == "…" else re.escape(normalised(line)) for line in shown)
    if not re.fullmatch(pattern, "".join(map(normalised, actual))):
        raise Mismatch("\n".join(["the page has", *shown, "but the program prints", *actual]))


def wait_for(description: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited {TIMEOUT_S} s for {description}")
        time.sleep(POLL_INTERVAL_S)
