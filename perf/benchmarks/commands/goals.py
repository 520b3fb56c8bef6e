"""Measures latency and throughput in about two minutes, and compares them with their goals.

Each latency is that of the round with the median ratio to its floor: the skeleton, which has the venue's transport,
rings and threads and nothing in between, plus a durable write for `disk`. A floor that stays disturbed gives no ratio,
and exit status 1.
"""

import json
import os
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from .. import floor, latency, shadow, tables
from ..bench import Bench, Cores, Result, add_bin, add_data, add_rounds, core_pair, open_bench, plain_parser
from ..latency import Case
from ..processes import fail, progress, run
from .docs import machine

ATTEMPTS = 3
CASES = [
    *latency.CASES,
    Case("FIX", "process", "split"),
    Case("SBE", "process", "split"),
    *(replace(case, shares_core=True) for case in latency.CASES[:3]),
]
# Protocol, durability and requests in flight.
PIPELINED = [("fix", "process", 64), ("fix", "disk", 64), ("fix", "disk", 256), ("sbe", "disk", 256)]
PIPELINED_S = 1.5
PERCENTILES = ("p50", "p99")


def times_us(times: Result) -> list[str]:
    return [tables.tenths(times[f"{at}_ns"] / 1000) for at in PERCENTILES]


def save(bench: Bench, file: Path, result: Result) -> None:
    """Writes the JSON file, and an HTML page beside it."""
    file.write_text(json.dumps(result))
    run([bench.perf, "report", file, "--out", file.with_suffix(".html")])


def ratio_goals(case: Case) -> dict[str, float]:
    """The highest ratio to the floor, by percentile."""
    if case.durability == "disk":
        return {"p50": 1.15}
    return {"p50": 1.25} if case.placement == "split" else {"p50": 1.3, "p99": 1.5}


@dataclass
class Goals:
    bench: Bench
    cores: Cores
    out: Path | None
    verdicts: list[list[str]] = field(default_factory=list)
    results: list[Result] = field(default_factory=list)

    @property
    def sections(self) -> list[Callable[[], str]]:
        """Each measures, and returns its table."""
        return [self.latencies, self.pipelined, self.open_loops]

    def keep(self, name: str, result: Result) -> Result:
        if self.out:
            save(self.bench, self.out / f"{name}.json", result)
        self.results.append(result)
        return result

    def goal(self, title: str, seen: float | None, limit: float, *, is_minimum: bool = False, mark: str = "") -> None:
        title += f", at {'least' if is_minimum else 'most'} {limit}"
        if seen is None:
            self.verdicts.append([title, "unreliable", "?"])
        else:
            is_met = seen >= limit if is_minimum else seen <= limit
            text = tables.hundredths(seen) if seen < 10 else tables.whole(seen)
            self.verdicts.append([title, text + mark, "met" if is_met else "MISSED"])

    def latencies(self) -> str:
        rows = []
        for case in CASES:
            name = f"{case.protocol.lower()}-{case.durability}-{case.placement}{'-one-core' * case.shares_core}"
            progress(name)
            measure = partial(latency.measure, self.bench, self.cores, case, self.bench.rounds)
            results = [measure()]
            is_quiet = floor.settle(name, results, self.bench, latency.disturbance, measure)
            result = self.keep(name, results[0])
            ratios = result["ratio"]["order_to_ack"] if is_quiet else {}
            baseline = tables.tenths(latency.baseline_p50_us(result)) if is_quiet else ""
            cells = (tables.hundredths(ratios[at]) if is_quiet else "unreliable" for at in PERCENTILES)
            rows.append([name, *times_us(result["order_to_ack"]), baseline, *cells])
            for at, limit in ratio_goals(case).items():
                self.goal(f"{name}: {at} / floor", ratios.get(at), limit)
        return tables.table(["case", "p50 µs", "p99 µs", "floor p50 µs", "p50 / floor", "p99 / floor"], rows)

    def pipelined(self) -> str:
        rows = []
        for protocol, durability, depth in PIPELINED:
            name = f"{protocol}-{durability}-{depth}"
            options = f"--protocol {protocol} --placement fused --depth {depth} --watch"
            words = [*self.bench.new_venue(durability), *self.cores.options, *options.split()]
            rounds = [self.bench.load(words, seconds=PIPELINED_S) for _ in self.bench.each_round(name)]
            rounds.sort(key=lambda result: result["answered_per_s"])
            median = self.keep(name, rounds[(len(rounds) - 1) // 2])
            mark = shadow.mark(rounds)
            rows.append([name, tables.figure(median["answered_per_s"]) + mark, *times_us(median["order"])])
            if name == "fix-disk-256":
                self.goal(f"{name}: requests/s", median["answered_per_s"], 300_000, is_minimum=True, mark=mark)
        return shadow.with_note(tables.table(["case and requests in flight", "requests/s", "p50 µs", "p99 µs"], rows))

    def open_loops(self) -> str:
        def load(name: str, durability: str, options: str) -> Result:
            progress(name)
            words = ["load", *self.bench.new_venue(durability), "--mix", "order-cancel", *options.split()]
            return self.keep(name, self.bench.measure(*words))

        rows, cpu_us = [], {}
        for sessions in (1, 1000):
            result = load(f"sessions-{sessions}", "process", f"--sessions {sessions} --rate 20000 --seconds 2")
            cpu_us[sessions], memory = result["venue_cpu_ns_per_request"] / 1000, result["memory"] or {}
            sizes = (str(memory.get(key) or "") for key in ("logon_bytes", "session_bytes"))
            rows.append([str(sessions), tables.tenths(cpu_us[sessions]), *times_us(result["latency"]), *sizes])
        self.goal("CPU time per request: 1000 sessions / one", cpu_us[1000] / cpu_us[1], 1.5)
        self.goal("bytes that the logon of an idle session adds", memory.get("logon_bytes"), 65_536)
        if self.out:
            # It has no goal, because its p99 is the device's.
            load("floor-of-users", "disk", "--rate 500 --seconds 3")
        header = ["sessions at 20 000 requests/s", "CPU µs per request", "p50 µs", "p99 µs"]
        return tables.table([*header, "bytes per logon", "bytes per unused session"], rows)


def report(bench: Bench, cores: Cores, out: Path | None) -> list[str]:
    """Prints all tables. Returns the cases whose floors stayed disturbed."""
    disturbed: list[str] = []
    goals = Goals(replace(bench, attempts=ATTEMPTS, omitted_floors=disturbed), cores, out)
    print(machine(bench), end="\n\n")
    print(f"Client on core {cores.client}, venue on {cores.server}; load {os.getloadavg()[0]:.1f}\n")
    for section in goals.sections:
        table = section()
        progress("")
        print(table, end="\n\n", flush=True)
    print(tables.table(["goal", "measured", "result"], goals.verdicts), end="\n\n")
    print(run([bench.perf, "floor", "--orders", str(bench.scaled(8000)), *cores.options, "--directory", bench.scratch]))
    return disturbed


def require_quiet(disturbed: list[str]) -> None:
    if disturbed:
        cause = f"the floor is disturbed after {ATTEMPTS} attempts: {', '.join(disturbed)}"
        fail(cause, "stop other work on these cores, or use a host without steal time")


def main() -> None:
    parser = plain_parser(__doc__)
    parser.add_argument("--cores", metavar="CLIENT,VENUE", type=core_pair, help="default: 1,0")
    parser.add_argument("--out", metavar="DIR", type=Path, help="keep every measurement there, as JSON and HTML")
    add_data(parser)
    add_rounds(parser)
    add_bin(parser)
    args = parser.parse_args()
    if args.out:
        args.out.mkdir(parents=True, exist_ok=True)
    with open_bench(args) as bench:
        require_quiet(report(bench, args.cores or bench.default_cores, args.out))
