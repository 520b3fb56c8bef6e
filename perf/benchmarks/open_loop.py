"""What all open-loop benchmarks share: sessions, arrivals, cores, and the columns of their tables."""

import socket
import statistics
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from scripts.rig.programs import Command

from . import shadow, tables
from .bench import Bench, Cores, Result
from .processes import fail

SESSIONS = 16
REALISTIC_SESSIONS = 200
# A rate is sustained if responses arrive at this share of it, none is lost, and the shadow engine keeps up.
SUSTAINED_SHARE = 0.98
SATURATION_DEFINITION = (
    f"A server is saturated when it achieves less than {SUSTAINED_SHARE * 100:.0f} % of the offered rate, loses a "
    "request, or its shadow engine is behind in any round. Its latency then depends on the length of the run. "
    f"{shadow.DEFINITION}"
)
# The kernel turns timestamps on a moment after the first socket has asked for them.
UNSTAMPED_SHARE_MAX = 0.001
# From socket(7).
SO_TIMESTAMP = 29
HEADER = [
    "offered requests/s",
    "achieved requests/s",
    "wire p50 µs",
    "wire p99 µs",
    "wire p99.9 µs",
    "end-to-end p50 µs",
    "end-to-end p99 µs",
    "generator late, p99 µs",
    "steal ms, each round",
]
# The measure and the percentile of each heading.
LATENCIES = {
    "wire p50": ("wire", "p50"),
    "wire p99": ("wire", "p99"),
    "end-to-end p50": ("latency", "p50"),
    "end-to-end p99": ("latency", "p99"),
}
# Without the columns that vary too much between runs on a shared machine.
BRIEF_HEADER = ["requests/s", *(f"{heading} µs" for heading in LATENCIES)]


@dataclass(frozen=True)
class OpenLoop:
    cores: Cores
    # Replaces each benchmark's own rates.
    rates: Sequence[int] | None
    # KEY=VALUE, for the configuration of portcullis.
    settings: Sequence[str]

    def options(self, rate: int) -> Command:
        return ["--sessions", str(SESSIONS), "--arrivals", "poisson", "--rate", str(rate), *self.cores.options]

    def new_venue(self, bench: Bench, *own_settings: str, durability: str = "process") -> Command:
        settings = [word for setting in [*own_settings, *self.settings] for word in ("--set", setting)]
        return [*bench.new_venue(durability), *settings]

    def note(self, *own_settings: str) -> str:
        settings = dict(setting.split("=", 1) for setting in [*own_settings, *self.settings])
        listed = ", ".join(f"`{key} = {value}`" for key, value in settings.items())
        return f"portcullis ran with {listed}." if listed else ""


@contextmanager
def receive_timestamps() -> Iterator[None]:
    """Keeps the kernel's timestamps turned on, so that a short round has them from its first response."""
    with socket.socket(type=socket.SOCK_DGRAM) as holder:
        holder.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        yield


def checked(result: Result) -> Result:
    """Ends the script unless the kernel has timestamped the responses."""
    if result["unstamped"] > UNSTAMPED_SHARE_MAX * result["answered"]:
        cause = f"{result['unstamped']} of {result['answered']} responses have no receive timestamp"
        fail(cause, "repeat the run; a step of the system clock invalidates the timestamps")
    return result


@dataclass(frozen=True)
class Point:
    """All rounds of one server at one rate."""

    rate: int
    rounds: list[Result]

    @property
    def lost(self) -> int:
        return sum(result["lost"] for result in self.rounds)

    @property
    def saturation(self) -> str:
        """How the server failed to sustain the rate. Empty if it did not fail."""
        if self.lost:
            return f"saturated, {self.lost} lost"
        # The arrivals of a round only average the rate.
        shares = [result["answered_per_s"] / result["due_per_s"] for result in self.rounds]
        if statistics.median(shares) < SUSTAINED_SHARE:
            return "saturated"
        return "saturated, shadow engine behind" if any(map(shadow.is_behind, self.rounds)) else ""

    @property
    def is_sustained(self) -> bool:
        return not self.saturation

    @property
    def rate_cell(self) -> str:
        return tables.figure(self.rate) + (f" ({self.saturation})" if self.saturation else "")

    def brief_cells(self) -> list[str]:
        """For BRIEF_HEADER."""
        times = [tables.latencies_us(self.rounds, at, measure) for measure, at in LATENCIES.values()]
        return [self.rate_cell, *map(tables.with_range, times)]

    def ratio_cell(self, reference: "Point", percentile: str, measure: str) -> str:
        """`reference` was measured in the same rounds."""
        own, other = (tables.latencies_us(point.rounds, percentile, measure) for point in (self, reference))
        return tables.ratio_interval(own, other)

    def cells(self) -> list[str]:
        """For HEADER."""
        achieved = tables.figure(tables.rate(self.rounds))
        if self.saturation:
            achieved += f" ({self.saturation})"
        columns = {"wire": ["p50", "p99", "p99_9"], "latency": ["p50", "p99"], "client_late": ["p99"]}
        times = [tables.latencies_us(self.rounds, at, measure) for measure, ats in columns.items() for at in ats]
        steal = ", ".join(str(result["steal_ms"]) for result in self.rounds)
        return [tables.figure(self.rate), achieved, *map(tables.with_range, times), steal]
