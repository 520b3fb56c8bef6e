"""Compares running servers in many short, shuffled rounds.

A shared machine changes its speed within seconds, by more than the differences that matter. So each server starts once,
every round gives each of them a short turn in a random order, and `estimate.py` divides within the rounds. A server is
suspended between its turns, because one that polls would take a core from the others. No server's metrics are scraped.
Next: `Venue.running` starts portcullis for this.
"""

import os
import random
import signal
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Generic, TypeVar

from .bench import Bench

Key = TypeVar("Key", bound=Hashable)
Value = TypeVar("Value")

SHUFFLE_SEED = 1
# The fewest with a confidence interval.
ROUNDS_MIN = 6
# Precedes each turn. It covers the timers that a server finds expired when it resumes.
RESUME_S = 0.05


@dataclass(frozen=True)
class Turn(Generic[Value]):
    """What a round does with one server."""

    # The processes that run only during this turn. They must be suspended before the first round.
    pids: Sequence[int]
    # Gets the seed of the load, which is the same for all turns of a round.
    measure: Callable[[int], Value]


def shortened(bench: Bench, *, per_round: int, seconds: float) -> Bench:
    """For a block of the page: each long round of the other blocks is several short ones."""
    return replace(bench, rounds=bench.scaled(per_round * bench.rounds, ROUNDS_MIN), seconds=seconds)


def shuffled(keys: Sequence[Key]) -> Iterator[list[Key]]:
    """The order of each round, without end. Every run of a benchmark has the same orders."""
    generator = random.Random(SHUFFLE_SEED)
    while True:
        yield generator.sample(keys, len(keys))


def play(bench: Bench, title: str, turns: Mapping[Key, Turn[Value]]) -> dict[Key, list[Value]]:
    """Returns the results of each turn, by round."""
    results: dict[Key, list[Value]] = {key: [] for key in turns}
    for number, order in zip(bench.each_round(title), shuffled(list(turns)), strict=False):
        for key in order:
            with resumed(turns[key].pids):
                results[key].append(turns[key].measure(number + 1))
    return results


def suspend(pids: Sequence[int]) -> None:
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)


@contextmanager
def resumed(pids: Sequence[int]) -> Iterator[None]:
    for pid in pids:
        os.kill(pid, signal.SIGCONT)
    yield
    suspend(pids)


def method(bench: Bench, length: str = "") -> str:
    """`length`: of a turn, unless it is the bench's duration."""
    rounds = f"Medians of {bench.rounds} shuffled rounds of {length or f'{bench.seconds:g} s'}"
    return f"{rounds}, with their 95 % confidence intervals. Ratios are taken within each round."
