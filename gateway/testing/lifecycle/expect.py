"""Assertions and waiting. Timeouts only end a run that hangs; no result depends on speed."""

import os
import time
from collections.abc import Callable, Mapping
from typing import Any, TypeVar

T = TypeVar("T")
Json = dict[str, Any]
TIMEOUT_S = 60
# These problems depend on the machine that runs the test.
MACHINE_PROBLEMS = {"DiskNearlyFull"}


class Failure(Exception):
    """The exchange did not behave as expected."""


class Mismatch(Failure):
    """An interface disagrees with the model."""


class Unsupported(Exception):
    """This machine lacks a tool or a privilege, so the action is reported as skipped."""


def report_skip(subject: str, reason: object, kind: str = "missing") -> None:
    """Also appends to the file that `scripts/test` prints in its summary."""
    line = f"SKIPPED ({kind}) lifecycle, {subject}: {reason}"
    print(line)
    if path := os.environ.get("PORTCULLIS_SKIPS"):
        with open(path, "a") as file:
            print(line, file=file)


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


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


def wait_for(subject: str, attempt: Callable[[], T | None]) -> T:
    """Repeats `attempt` until its result is true. I/O errors count as "not yet"."""
    deadline, pause_s, cause = time.monotonic() + TIMEOUT_S, 0.005, ""
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
            cause = ""
        except OSError as error:
            cause = f": {error}"
        time.sleep(pause_s)
        pause_s = min(pause_s * 1.5, 0.2)
    raise Failure(f"timeout while waiting for {subject}{cause}")


def eventually(check: Callable[[], object]) -> None:
    """Repeats the check of an interface that may lag behind the log."""

    def passes() -> bool:
        try:
            check()
        except Mismatch as mismatch:
            raise TimeoutError(mismatch) from mismatch
        return True

    wait_for("agreement with the model", passes)
