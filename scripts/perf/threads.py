"""CPU time of the venue's busiest threads on the realistic flow: of one build, or of two that take turns."""

import shutil
import statistics
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from . import tables
from .bench import WARM_UP_S, Bench, Result
from .open_loop import Point
from .processes import Command, fail, retry_once, warn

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

BLOCK = "threads"
TITLES = {"single": "Single host", "cluster": "Leader of three"}
# High enough that idle hot threads spin little, and low enough for two cores.
PAGE_RATES = {"single": 60_000, "cluster": 30_000}
# As on a host with enough cores.
PAGE_SETTINGS = ["feed.own_thread=true"]
PAGE_SECONDS = 15
PAGE_TICK_US = 10_000
# The thread of each column.
PAGE_THREADS = {"gateway": "portcullis"} | {
    name: name for name in ("engine", "shadow engine", "market-data", "feed", "publisher", "journal")
}


@dataclass(frozen=True)
class Load:
    rate: int
    book: int
    tick_us: int
    # KEY=VALUE, for the configuration of portcullis.
    settings: Sequence[str] = ()

    def options(self, bench: Bench, hosts: int) -> Command:
        interval = self.book + round(self.rate * (WARM_UP_S + SNAPSHOT_SHARE * bench.seconds))
        flow = f"--mix realistic --funded --book {self.book} --rate {self.rate} --tick-us {self.tick_us}"
        venue = f"--hosts {hosts} --placement split --set host.snapshot_commands={interval}"
        venue += "".join(f" --set {setting}" for setting in self.settings)
        return [*bench.new_venue("disk"), *flow.split(), *venue.split()]


def generate_block(bench: Bench) -> str:
    """The table of one build. A run that fails is repeated up to twice, at two thirds of its rate."""
    bench = replace(bench, seconds=bench.scaled(PAGE_SECONDS, 4))
    rows = []
    for case, rate in PAGE_RATES.items():
        load = Load(bench.scaled(rate, 3000), bench.scaled(100_000, 10_000), PAGE_TICK_US, PAGE_SETTINGS)
        lighter = replace(load, rate=load.rate * 2 // 3)
        fallback = partial(retry_once, partial(run_load, bench, lighter, case))
        runs = [retry_once(partial(run_load, bench, load, case), fallback) for _ in bench.each_round(case)]
        times_ns = [run["venue_cpu_ns_per_request_by_thread"] for run in runs]
        times_us = ([each[thread] / 1000 for thread in PAGE_THREADS.values()] for each in times_ns)
        rows.append([TITLES[case], tables.with_range(tables.rates(runs)), *tables.columns(times_us, tables.hundredths)])
    table = tables.table(["CPU µs per request", "at requests/s", *PAGE_THREADS], rows)
    return f"{table}\n\n{bench.method()} of {bench.seconds:g} s, with one snapshot per run."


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


def run_load(bench: Bench, load: Load, case: str) -> Result:
    """The times include the shadow engine's catching up, and thus a snapshot that is written only after the load."""
    result = bench.load(load.options(bench, HOSTS[case]))
    if failure := result["market_data_failure"]:
        fail(f"the subscriber failed: {failure}", "lower --rate")
    if result["lost"]:
        fail(f"{result['lost']} requests got no response", "lower --rate")
    return result


def measure(bench: Bench, load: Load, case: str) -> Result:
    result = run_load(bench, load, case)
    if (snapshots := result["background"]["snapshots"]) != 1:
        fail(f"a run had {snapshots} snapshots instead of 1", "raise --seconds, or lower --rate")
    return result


def row(title: str, thread: str, new: Sequence[Result], old: Sequence[Result]) -> list[str]:
    times_us = [[run["venue_cpu_ns_per_request_by_thread"][thread] / 1000 for run in runs] for runs in (new, old)]
    ratios = [new_us / old_us for new_us, old_us in zip(*times_us, strict=True)]
    cells = [tables.with_range(values, tables.hundredths) for values in times_us]
    return [title, *cells, f"{statistics.median(ratios):.3f}", ", ".join(map(tables.hundredths, ratios))]
