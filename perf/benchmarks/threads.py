"""CPU time of the venue's busiest threads on the realistic flow. `builds.py` compares those of two builds."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from scripts.rig.programs import Command

from . import tables
from .bench import WARM_UP_S, Bench, Result
from .builds import HOSTS, require_complete
from .processes import retry_once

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


def run_load(bench: Bench, load: Load, case: str) -> Result:
    """The times include the shadow engine's catching up, and thus a snapshot that is written only after the load."""
    result = bench.load(load.options(bench, HOSTS[case]))
    require_complete(result)
    return result
