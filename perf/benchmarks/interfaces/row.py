"""A row measures one interface on a subject: the servers of one build, with a state of one size."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Generic, TypeVar

from scripts.rig.postgres import installed_programs
from scripts.rig.programs import find_daemon

from ..bench import Bench
from ..processes import Servers
from .build import Build

Subject = TypeVar("Subject")

# The values of one turn, by unit. Lower is better.
Figures = Mapping[str, float]
# What a build or this machine lacks for a row. Empty: nothing.
Requirement = Callable[[Build], str]

CALL_US, COMMAND_US = "µs", "µs per command"
USUAL, LARGE = "usual", "large"
# Of the large state, how much larger it is than that of each size.
DIVISORS = {USUAL: 10, LARGE: 1}


class Unsupported(Exception):
    """Leaves a row out, for a requirement that shows only when a program runs."""


@dataclass(frozen=True)
class Row(Generic[Subject]):
    name: str
    # Makes this many calls. It raises an exception if one of them fails.
    measure: Callable[[Subject, int], Figures]
    # A turn has as many calls as fit in its time, up to this number.
    calls_max: int = 1
    requirements: Sequence[Requirement] = ()
    # Whether the subject's build has the interface, which an earlier release may lack. Only those builds are measured.
    is_offered: Callable[[Subject], bool] = lambda _: True
    # A turn takes seconds, so the row has no warm-up and fewer rounds.
    is_long: bool = False
    # Why the row runs only with --only. Empty: it always runs.
    optional_because: str = ""
    # Gets a response that two builds with the same state should agree on.
    read_body: Callable[[Subject], bytes] | None = None


@dataclass(frozen=True)
class Site:
    """Where a subject runs, and how large its state is."""

    build: Build
    # Has the build's programs.
    bench: Bench
    # Has the load generator, which is the same for all builds.
    generator: Bench
    servers: Servers
    size: str

    def scaled(self, large: int, least: int = 1) -> int:
        """The number for this site, from that for the large state."""
        return self.bench.scaled(round(large / DIVISORS[self.size]), least)


@dataclass(frozen=True)
class Group(Generic[Subject]):
    """Its rows run in their order on the same subjects. A subject starts a service only when a row needs it."""

    name: str
    start: Callable[[Site], Subject]
    rows: Sequence[Row[Subject]]
    sizes: Sequence[str] = tuple(DIVISORS)
    needs_generator: bool = False


def program(name: str) -> Requirement:
    return lambda build: "" if (build.programs / name).is_file() else f"{build.programs} has no {name}"


def installed(name: str) -> Requirement:
    return lambda _: "" if find_daemon(name) else f"{name} is not installed"


def describe_missing_postgres(_: Build) -> str:
    return "" if installed_programs() else "PostgreSQL is not installed"


POSTGRES = describe_missing_postgres
WEB, RECORDER = program("portcullis-web"), program("portcullis-records")
