"""Starts `portcullis-perf rest`, and reads its results. That program sends and times the requests in an open loop.

Its mix, its timeout and its connections are defined in perf/src/measure/rest.
"""

import json
import re
import signal
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import NamedTemporaryFile

from .processes import Child, fail, spawn, wait_for

# These four repeat the generator's constants. The share is of all requests.
KEYS = [f"CLIENT{number}" for number in range(1, 9)]
HISTORY_SHARE = 0.1
TIMEOUT_S = 10
CONNECTIONS_MAX = 2000
# Of every session and API key. The demo's secrets work neither between machines nor behind a proxy.
SECRET = "only-for-this-measurement"

# Kills a process, and returns its description.
Fault = Callable[[], str]


@dataclass(slots=True)
class Outcome:
    kind: str
    cl_ord_id: str
    due_s: float
    send_lag_s: float = 0
    latency_s: float = 0
    status: int | None = None
    failure: str | None = None
    web_order_id: int | None = None


@dataclass(frozen=True)
class Kill:
    time_s: float
    victim: str


@dataclass
class Run:
    """Its times count from `start_s`, a time of `time.monotonic`. The outcomes are in the order of the schedule."""

    start_s: float
    outcomes: list[Outcome]
    generator_cpu_s: float
    generator_cpu_share: float
    kills: list[Kill] = field(default_factory=list)


@dataclass(frozen=True)
class Generator:
    child: Child
    outcomes_file: Path

    def interrupt(self) -> None:
        """Ends the sending. The open requests still get their outcomes."""
        self.child.process.send_signal(signal.SIGINT)

    def is_sending_or_has_exited(self) -> bool:
        """It begins to send when it has installed its handler of SIGINT."""
        if self.child.process.poll() is not None:
            return True
        caught = Path(f"/proc/{self.child.pid}/status").read_text().partition("SigCgt:")[2].split()[0]
        return bool(int(caught, 16) & 1 << signal.SIGINT - 1)

    def finish(self) -> Run:
        """Waits for its end."""
        output, _ = self.child.process.communicate()
        if status := self.child.process.returncode:
            fail(f"exit status {status} from `portcullis-perf rest`", "see its messages above")
        result = json.loads(output)
        outcomes = [Outcome(**json.loads(line)) for line in self.outcomes_file.read_bytes().splitlines()]
        outcomes.sort(key=lambda outcome: outcome.due_s)
        for outcome in outcomes:
            outcome.failure = outcome.failure and in_one_line(outcome.failure)
        return Run(result["began_monotonic_s"], outcomes, result["generator_cpu_s"], result["generator_cpu_share"])


@contextmanager
def started(program: Path, port: int, rate: int, *options: str) -> Iterator[Generator]:
    with NamedTemporaryFile() as file:
        words = ["rest", f"--connect=127.0.0.1:{port}", f"--rate={rate}", f"--outcomes={file.name}", *options]
        with spawn("the generator", [program, *words]) as child:
            generator = Generator(child, Path(file.name))
            wait_for(generator.is_sending_or_has_exited)
            yield generator


def mix_options(seconds: float) -> list[str]:
    return [f"--secret={SECRET}", f"--seconds={seconds}"]


def play_mix(program: Path, port: int, rate: int, seconds: float, faults: Sequence[Fault] = ()) -> Run:
    """The faults divide `seconds` into equal parts."""
    kills = []
    with started(program, port, rate, *mix_options(seconds)) as generator:
        start_s = time.monotonic()
        for number, fault in enumerate(faults, 1):
            time.sleep(max(start_s + number * seconds / (len(faults) + 1) - time.monotonic(), 0))
            victim = fault()
            kills.append(Kill(time.monotonic(), victim))
        run = generator.finish()
    run.kills = [Kill(kill.time_s - run.start_s, kill.victim) for kill in kills]
    return run


def require_success(run: Run, server: str) -> None:
    if failed := next((outcome for outcome in run.outcomes if outcome.failure), None):
        fail(f"a request to {server} failed: {failed.failure}", "repeat the run on a quiet machine")


def in_one_line(failure: str) -> str:
    """haproxy's errors are pages of HTML."""
    return " ".join(re.sub(r"<.*?>", " ", failure).split())
