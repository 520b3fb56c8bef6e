"""CPU time of the venue's busiest threads on the realistic flow, in two builds that take turns."""

import shutil
import statistics
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from . import tables
from .bench import WARM_UP_S, Bench, Result
from .open_loop import Point
from .processes import Command, fail, warn

HOSTS = {"single": 1, "cluster": 3}
# The title of each row, and the name of its thread. The gateway runs on the main thread.
THREADS = {
    "single": {
        "Shadow engine": "shadow engine",
        "FIX market data": "market-data",
        "Single host's engine": "engine",
        "Gateway (control)": "portcullis",
    },
    "cluster": {"Leader's engine": "engine", "Leader's gateway (control)": "portcullis"},
}
# The snapshot is due after this share of the measured requests. Above a half, no second snapshot becomes due.
SNAPSHOT_SHARE = 0.55


@dataclass(frozen=True)
class Load:
    rate: int
    book: int
    tick_us: int

    def options(self, bench: Bench, hosts: int) -> Command:
        interval = self.book + round(self.rate * (WARM_UP_S + SNAPSHOT_SHARE * bench.seconds))
        flow = f"--mix realistic --funded --book {self.book} --rate {self.rate} --tick-us {self.tick_us}"
        venue = f"--hosts {hosts} --placement split --set host.snapshot_commands={interval}"
        return [*bench.new_venue("disk"), *flow.split(), *venue.split()]


def with_server(bench: Bench, server: Path) -> Bench:
    """The same generator with another server. A generator starts the server in its own directory."""
    programs = bench.scratch / "against"
    programs.mkdir()
    shutil.copy(bench.perf, programs)
    (programs / "portcullis").symlink_to(server.resolve())
    return replace(bench, programs=programs)


def generate(new: Bench, old: Bench, load: Load, case: str) -> str:
    builds = {"new": new, "old": old}
    runs: dict[str, list[Result]] = {name: [] for name in builds}
    for number in new.each_round(case):
        for name in sorted(builds, reverse=number % 2 == 1):
            runs[name].append(measure(builds[name], load, case))
    for name, rounds in runs.items():
        if saturation := Point(load.rate, rounds).saturation:
            warn(f"{case}, {name} build: {saturation}. Its batches may be larger; lower --rate")
    rows = [row(title, thread, runs["new"], runs["old"]) for title, thread in THREADS[case].items()]
    table = tables.aligned(["CPU µs per request", "new", "old", "median ratio", "ratio of each round"], rows)
    method = f"{new.method()} of {new.seconds:g} s at {tables.whole(load.rate)} requests/s, with one snapshot per run."
    return f"{table}\n\n{method}"


def measure(bench: Bench, load: Load, case: str) -> Result:
    result = bench.load(load.options(bench, HOSTS[case]))
    if failure := result["market_data_failure"]:
        fail(f"the subscriber failed: {failure}", "lower --rate")
    if (snapshots := result["background"]["snapshots"]) != 1:
        fail(f"a run had {snapshots} snapshots instead of 1", "raise --seconds, or lower --rate")
    return result


def row(title: str, thread: str, new: Sequence[Result], old: Sequence[Result]) -> list[str]:
    times_us = [[run["venue_cpu_ns_per_request_by_thread"][thread] / 1000 for run in runs] for runs in (new, old)]
    ratios = [new_us / old_us for new_us, old_us in zip(*times_us, strict=True)]
    cells = [tables.with_range(values, tables.hundredths) for values in times_us]
    return [title, *cells, f"{statistics.median(ratios):.3f}", ", ".join(map(tables.hundredths, ratios))]
