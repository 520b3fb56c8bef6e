"""Comparisons with the page, and waits for a condition."""

import re
from functools import partial

from scripts.rig import waiting
from scripts.rig.failure import Mismatch

# Only a failing test waits this long.
TIMEOUT_S = 90

wait_for = partial(waiting.wait_for, timeout_s=TIMEOUT_S, pause_s_max=0.05)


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
