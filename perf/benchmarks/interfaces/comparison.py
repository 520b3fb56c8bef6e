"""Runs each row on every build and size, in short shuffled rounds. `report.py` prints the results.

All builds get the same number of calls. The servers are not suspended between their turns, because a web gateway would
lose its venue; they are idle then. A row that fails for any subject has no figures.
"""

import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from http.client import HTTPException
from typing import NamedTuple

from scripts.rig.failure import Failure

from .. import rounds
from ..bench import Bench
from ..processes import Servers, progress
from . import bodies
from .build import Build
from .row import Figures, Group, Row, Site, Subject, Unsupported

NEW, OLD = "new", "old"
FIRST_CALLS, CALIBRATION_TURNS = 3, 2
REASON_CHARS_MAX = 400


@dataclass(frozen=True)
class Effort:
    """How long a row is measured."""

    # Of a row whose calls are short.
    turn_s: float
    # Divides the rounds of a long row.
    long_rounds_divisor: int


# A run of all rows must be short, and chosen rows can be more precise.
ALL_ROWS, CHOSEN_ROWS = Effort(0.012, 6), Effort(0.06, 2)


class Variant(NamedTuple):
    build: str
    size: str


@dataclass
class Results:
    """Each is by the name of a row."""

    # The figures of every round.
    rounds: dict[str, dict[Variant, list[Figures]]] = field(default_factory=dict)
    elapsed_s: dict[str, float] = field(default_factory=dict)
    failures: dict[str, str] = field(default_factory=dict)
    left_out: dict[str, str] = field(default_factory=dict)
    # How the builds' responses differ. Empty: they agree.
    differences: dict[str, str] = field(default_factory=dict)


class Comparison:
    def __init__(self, bench: Bench, builds: Mapping[str, Build], *, has_chosen_rows: bool) -> None:
        self.bench = bench
        self.builds = builds
        benches = [replace(bench, programs=build.programs) for build in builds.values()]
        self.generator = next((it for it in benches if it.perf.is_file()), bench)
        self.has_chosen_rows = has_chosen_rows
        self.effort = CHOSEN_ROWS if has_chosen_rows else ALL_ROWS
        self.results = Results()

    def run(self, group: Group[Subject]) -> None:
        rows = [row for row in group.rows if self.admit(group, row)]
        if not rows:
            return
        begun = time.monotonic()
        with ExitStack() as stack, self.recording_failure(f"all rows of the {group.name}"):
            subjects = {}
            for size in group.sizes:
                for name, build in self.builds.items():
                    progress(f"starting the {group.name}: {name}, {size}")
                    bench = replace(self.bench, programs=build.programs)
                    site = Site(build, bench, self.generator, stack.enter_context(Servers()), size)
                    with printing_output(site.servers):
                        subjects[Variant(name, size)] = group.start(site)
            # Before any row has changed the state.
            for row in rows:
                with self.recording_failure(row.name):
                    self.compare_bodies(row, self.offering(row, subjects))
            for row in rows:
                row_begun = time.monotonic()
                with self.recording_failure(row.name):
                    if offering := self.offering(row, subjects):
                        self.measure(row, offering)
                self.results.elapsed_s[row.name] = time.monotonic() - row_begun
        print(f"{group.name}: {len(rows)} rows in {time.monotonic() - begun:.0f} s", file=sys.stderr)

    def admit(self, group: Group[Subject], row: Row[Subject]) -> bool:
        reasons = [missing(build) for missing in row.requirements for build in self.builds.values()]
        if group.needs_generator and not self.generator.perf.is_file():
            reasons.append("no build has portcullis-perf")
        if row.optional_because and not self.has_chosen_rows:
            reasons.append(f"{row.optional_because}; choose it with --only")
        if reason := next(filter(None, reasons), ""):
            self.results.left_out[row.name] = reason
        return not reason

    def offering(self, row: Row[Subject], subjects: Mapping[Variant, Subject]) -> Mapping[Variant, Subject]:
        lacking = {variant.build for variant, subject in subjects.items() if not row.is_offered(subject)}
        if lacking:
            self.results.left_out[row.name] = f"the {NEW if NEW in lacking else OLD} build lacks it"
        return {variant: subject for variant, subject in subjects.items() if lacking.isdisjoint({variant.build, NEW})}

    def compare_bodies(self, row: Row[Subject], subjects: Mapping[Variant, Subject]) -> None:
        if not row.read_body or not any(variant.build == OLD for variant in subjects):
            return
        found = []
        for size in dict.fromkeys(variant.size for variant in subjects):
            new, old = (row.read_body(subjects[Variant(build, size)]) for build in (NEW, OLD))
            found.append(bodies.describe_difference(new, old))
        self.results.differences[row.name] = max(found, key=len)

    def measure(self, row: Row[Subject], subjects: Mapping[Variant, Subject]) -> None:
        def take_turn(variant: Variant, calls: int, _seed: int = 0) -> Figures:
            with self.recording_variant(variant):
                return row.measure(subjects[variant], calls)

        # The warm-up also starts the services that the row needs. Then the slower build sets the calls of each size.
        calls = {variant.size: row.calls_max for variant in subjects}
        for variant in [] if row.is_long else subjects:
            take_turn(variant, 1)
            if row.calls_max > FIRST_CALLS:
                calls[variant.size] = self.fit_calls(partial(take_turn, variant), calls[variant.size])

        bench = self.bench
        if row.is_long:
            bench = replace(bench, rounds=max(bench.rounds // self.effort.long_rounds_divisor, 1))
        turns = {variant: rounds.Turn((), partial(take_turn, variant, calls[variant.size])) for variant in subjects}
        self.results.rounds[row.name] = rounds.play(bench, row.name, turns)

    def fit_calls(self, take_turn: Callable[[int], object], calls_max: int) -> int:
        """The calls that fill a turn. A turn also has fixed costs, so the first estimate is too low."""
        calls = min(FIRST_CALLS, calls_max)
        for _ in range(CALIBRATION_TURNS):
            if calls == 1:
                break
            begun = time.monotonic()
            take_turn(calls)
            fitting = round(calls * self.effort.turn_s / (time.monotonic() - begun))
            calls = min(max(fitting, 1), calls_max)
        return calls

    @contextmanager
    def recording_variant(self, variant: Variant) -> Iterator[None]:
        try:
            with as_failure():
                yield
        except Failure as failure:
            raise Failure(f"{variant.build} build, {variant.size} size: {failure}") from None

    @contextmanager
    def recording_failure(self, name: str) -> Iterator[None]:
        try:
            with as_failure():
                yield
        except Unsupported as reason:
            self.results.left_out[name] = str(reason)
        except Failure as failure:
            self.results.failures[name] = " ".join(str(failure).split())[:REASON_CHARS_MAX]


@contextmanager
def as_failure() -> Iterator[None]:
    """Turns all the ways in which a call fails into a `Failure`. A signal still ends the script."""
    try:
        yield
    except SystemExit as ended:
        if ended.code != 1:
            raise
        raise Failure("see the messages above") from None
    except (OSError, HTTPException, subprocess.TimeoutExpired) as error:
        raise Failure(repr(error)) from None


@contextmanager
def printing_output(servers: Servers) -> Iterator[None]:
    try:
        yield
    except (Failure, OSError, SystemExit):
        print(servers.output()[-3000:], file=sys.stderr)
        raise
