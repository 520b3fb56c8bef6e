"""Comparisons with the model, and skipped actions. No result depends on speed."""

import os
from collections.abc import Callable, Mapping
from typing import TypeVar

from scripts.rig.failure import Mismatch
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

T = TypeVar("T")
# These problems depend on the machine that runs the test.
MACHINE_PROBLEMS = {"DiskNearlyFull"}


class Unsupported(Exception):
    """This machine lacks a tool or a privilege, so the action is reported as skipped."""


def report_skip(subject: str, reason: object) -> None:
    """Also appends to the file that `scripts/test` prints in its summary."""
    line = f"SKIPPED (missing) lifecycle, {subject}: {reason}"
    print(line)
    if path := os.environ.get("PORTCULLIS_SKIPS"):
        with open(path, "a") as file:
            print(line, file=file)


def same(subject: str, found: object, expected: object) -> None:
    """Compares two values; of two mappings it reports only the first differences."""
    if found == expected:
        return
    if isinstance(found, Mapping) and isinstance(expected, Mapping):
        keys = [key for key in {**found, **expected} if found.get(key) != expected.get(key)]
        lines = [f"\n  {key}: found {found.get(key)}, expected {expected.get(key)}" for key in keys[:8]]
        raise Mismatch(f"{subject}: {len(keys)} differences{''.join(lines)}")
    raise Mismatch(f"{subject}: found {found}, expected {expected}")


def no_problems(status: Json) -> None:
    """Requires that a response to `operate status` lists only advice."""
    if not status.get("ok"):
        raise Mismatch(f"no status: {status}")
    problems = [problem for problem in status["current_problems"] if problem["severity"] != "advice"]
    same("problems", [problem for problem in problems if problem["kind"] not in MACHINE_PROBLEMS], [])


def eventually(check: Callable[[], object]) -> None:
    """Repeats the check of an interface that may lag behind the log."""

    def passes() -> bool:
        try:
            check()
        except Mismatch as mismatch:
            raise TimeoutError(mismatch) from mismatch
        return True

    wait_for("agreement with the model", passes)
