"""What all benchmarks of one run share: options, programs, cores and a scratch directory."""

import argparse
import json
import math
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from scripts.rig.programs import Command

from . import network
from .processes import fail, progress, run, warn

ROOT = Path(__file__).resolve().parents[2]
TARGET = (ROOT / os.environ.get("CARGO_TARGET_DIR", "target")).resolve()
INSTALL = ROOT / "scripts/tools/install"
# Precedes every measurement, of every server. JVMs are warmed up beforehand, in rivals.py.
WARM_UP_S = 0.5
# A shorter round has too few of the machine's stalls for its p99 to repeat.
LATENCY_ROUND_S = 10
# The Cargo package of each program.
PACKAGES = {
    "portcullis": "gateway",
    "portcullis-perf": "perf",
    "portcullis-web": "web",
    "portcullis-records": "records",
}
BASIC_PROGRAMS = ("portcullis", "portcullis-perf")

# The output of `portcullis-perf load --json`.
Result = dict[str, Any]


@dataclass(frozen=True)
class Cores:
    """Of the load generator, and of the server's hot thread."""

    client: int
    server: int

    @property
    def options(self) -> Command:
        return ["--cores", f"{self.client},{self.server}"]


@dataclass(frozen=True)
class Bench:
    programs: Path
    scratch: Path
    rounds: int
    seconds: float
    # Of a round whose floor is disturbed.
    attempts: int
    # Command prefix that confines clients and servers to the chosen cores, and those cores.
    taskset: Command
    allowed_cores: Sequence[int]
    # Divides the workloads that have a size instead of a duration.
    scale_down: int = 1
    # A time of `time.monotonic`, after which no round is repeated.
    repeat_until: float = math.inf
    # Collects the floors that stay disturbed, which are then left out of the results. None: they end the script.
    omitted_floors: list[str] | None = None
    # The script runs in a network namespace of its own, with a route for the multicast groups.
    has_feed_routes: bool = False

    @property
    def cores(self) -> int:
        return len(self.allowed_cores)

    @property
    def default_cores(self) -> Cores:
        first = self.allowed_cores[:2]
        return Cores(client=first[-1], server=first[0])

    @property
    def latency_seconds(self) -> float:
        return max(self.seconds, self.scaled(LATENCY_ROUND_S))

    @property
    def perf(self) -> Path:
        return self.programs / "portcullis-perf"

    @property
    def portcullis(self) -> Path:
        return self.programs / "portcullis"

    def each_round(self, title: str) -> Iterator[int]:
        for number in range(self.rounds):
            progress(f"{title}: round {number + 1} of {self.rounds}")
            yield number
        progress("")

    def scaled(self, size: int, least: int = 1) -> int:
        return max(size // self.scale_down, least)

    def measure(self, *words: str | Path) -> Result:
        """The JSON output of a command of portcullis-perf."""
        result: Result = json.loads(self.output(*words, "--json"))
        return result

    def output(self, *words: str | Path) -> str:
        """Of a command of portcullis-perf. A saturated server is a result of `load`, but an error of the others."""
        return run([self.perf, *words], is_usable=lambda output: words[0] == "load" and shows_only_saturation(output))

    def flow(self, options: str, operations: int) -> Path:
        """Generates a workload for the engine, and overwrites the previous one."""
        file = self.scratch / "orders.flow"
        run([self.perf, "flow", file, *options.split(), "--ops", str(operations)])
        return file

    def load(
        self, options: Command, *, seconds: float | None = None, warm_up_s: float = WARM_UP_S, prefix: Command = ()
    ) -> Result:
        """One run of the load generator. `seconds` overrides the duration."""
        timing = ["--warmup", str(warm_up_s), "--seconds", str(seconds or self.seconds)]
        command = [*prefix, *self.taskset, self.perf, "load", *options, *timing, "--json"]
        result: Result = json.loads(run(command, is_usable=shows_only_saturation))
        if result["lost"] and result["rate"] is None:
            words = " ".join(map(str, ["portcullis-perf load", *options]))
            fail(f"{result['lost']} requests of `{words}` got no response", "see the server's messages above")
        return result

    def new_venue(self, durability: str) -> Command:
        """Options with which the load generator starts its own venue."""
        if durability == "disk":
            require_disk(self.scratch)
        return ["--start", "--data", self.scratch, "--durability", durability]

    def with_server(self, server: Path) -> "Bench":
        """The same generator with another server. A generator starts the server in its own directory."""
        programs = Path(tempfile.mkdtemp(prefix="against-", dir=self.scratch))
        shutil.copy(self.perf, programs)
        (programs / "portcullis").symlink_to(server.resolve())
        return replace(self, programs=programs)

    def method(self) -> str:
        return f"Medians and ranges of {self.rounds} rounds" if self.rounds > 1 else "One round"


def shows_only_saturation(output: str) -> bool:
    """Whether the output of `load`, in JSON or text, has problems, and a saturated server explains all of them."""
    problems = json.loads(output)["problems"] if output.startswith("{") else re.findall("(?m)^FAILED: (.*)", output)
    causes = [r"the rate was missed", r"\d+ requests got no response"]
    if any(re.match(causes[-1], problem) for problem in problems):
        causes.append(r"the cancels of \d+ orders are not confirmed")
    return bool(problems) and all(re.match("|".join(causes), problem) for problem in problems)


@contextmanager
def open_bench(
    args: argparse.Namespace,
    cores: str | None = None,
    needed: Collection[str] = BASIC_PROGRAMS,
    *,
    downloads: bool = False,
    is_remote: bool = False,
) -> Iterator[Bench]:
    """Builds the programs unless --bin names them. Cleans up on errors and signals too.

    The script then has only loopback, unless it `is_remote`. A benchmark that calls `install` must set `downloads`.
    """
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    programs = args.bin.resolve() if args.bin else build(needed)
    for name in needed:
        if not os.access(programs / name, os.X_OK):
            fail(f"{programs} has no program {name}", f"name a directory with {', '.join(needed)}")
    taskset = ["taskset", "-c", cores] if cores else []
    allowed = json.loads(run([*taskset, sys.executable, "-c", "import os; print(sorted(os.sched_getaffinity(0)))"]))
    if is_remote:
        warn(f"{network.MISSING}: this benchmark adds none on other hosts; see {network.MANUAL}")
    has_feed_routes = not is_remote and network.isolate(downloads=downloads)
    with tempfile.TemporaryDirectory(prefix="portcullis-bench-", dir=args.data) as scratch:
        bench = Bench(programs, Path(scratch), args.rounds, args.seconds, args.attempts, taskset, allowed)
        yield replace(bench, has_feed_routes=has_feed_routes)


def install(*what: str | Path) -> Path:
    """Downloads packages unless they are cached, and returns their directory."""
    with network.on_host():
        return Path(run([INSTALL, *what]).strip())


def is_in_memory(directory: Path) -> bool:
    return run(["stat", "-f", "-c", "%T", directory]).strip() in ("tmpfs", "ramfs")


def require_disk(scratch: Path) -> None:
    if is_in_memory(scratch):
        fail(f"{scratch.parent} is in memory, so `disk` would wait for no device", "set TMPDIR to a disk")


def build(programs: Collection[str]) -> Path:
    cargo: Command = ["env", "-C", ROOT, "cargo", "build", "--release", "--target-dir", TARGET]
    # In a terminal, cargo shows its progress: a first build takes minutes.
    quiet = [] if sys.stderr.isatty() else ["-q"]
    run([*cargo, *quiet, *(f"--package={PACKAGES[name]}" for name in programs)])
    return TARGET / "release"


def plain_parser(description: str | None) -> argparse.ArgumentParser:
    """A parser without options, and with defaults for all that `open_bench` reads."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.set_defaults(rounds=3, seconds=2, attempts=1, bin=None, data=None)
    return parser


def add_rounds(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rounds", metavar="N", type=within(int, 1, 1000), help="default: %(default)s")


def add_bin(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--bin", metavar="DIR", type=Path, help="use the programs in DIR instead of running cargo")


def add_against(parser: argparse.ArgumentParser, *, required: bool) -> None:
    """The value is the path of the old build's server."""

    def server(text: str) -> Path:
        if not os.access(Path(text, "portcullis"), os.X_OK):
            raise argparse.ArgumentTypeError(f"{text} has no program portcullis")
        return Path(text, "portcullis")

    text = "has the `portcullis` of the old build"
    parser.add_argument("--against", metavar="DIR", type=server, required=required, help=text)


def add_data(parser: argparse.ArgumentParser) -> None:
    def directory(text: str) -> Path:
        if not Path(text).is_dir():
            raise argparse.ArgumentTypeError(f"{text} is not a directory")
        return Path(text).resolve()

    parser.add_argument("--data", metavar="DIR", type=directory, help="where `disk` writes (default: $TMPDIR)")


def new_parser(description: str | None, seconds: float, *, has_attempts: bool = True) -> argparse.ArgumentParser:
    """A parser with the options of the timed loads."""
    parser = plain_parser(description)
    add = parser.add_argument
    add_rounds(parser)
    text = "duration of each load; the engines replay flows of a fixed length (default: %(default)s)"
    add("--seconds", metavar="S", type=within(float, 0.1, 600), default=seconds, help=text)
    if has_attempts:
        text = "of a round whose floor is disturbed (default: %(default)s)"
        add("--attempts", metavar="N", type=within(int, 1, 100), default=5, help=text)
    add_bin(parser)
    return parser


def within(kind: Callable[[str], float], low: float, high: float) -> Callable[[str], float]:
    """An argument type: a number in a range."""

    def number(text: str) -> float:
        if not low <= kind(text) <= high:
            raise argparse.ArgumentTypeError(f"{text} is not between {low} and {high}")
        return kind(text)

    return number


def core_pair(text: str) -> Cores:
    client, server = map(int, text.split(","))
    return Cores(client, server)


def rates(text: str) -> list[int]:
    return [int(within(int, 1, 10_000_000)(word)) for word in text.split(",")]


def subset_of(choices: Collection[str]) -> Callable[[str], list[str]]:
    """An argument type: comma-separated names, returned in the order of `choices`."""

    def names(text: str) -> list[str]:
        for name in text.split(","):
            if name not in choices:
                raise argparse.ArgumentTypeError(f"unknown name {name!r}; choose from {', '.join(choices)}")
        return [name for name in choices if name in text.split(",")]

    return names
