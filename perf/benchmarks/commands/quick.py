"""Measures the latency of two loads on this machine, each beside its floor, in about 90 s.

The loads are the realistic flow at 10 000 requests/s, and orders and cancels at 500 requests/s with durability `disk`.
A floor gets the same requests at the same times, and only acknowledges them; for `disk`, after a durable write.
The exit status is 1 if a request is lost or rejected, and never because of a latency. See also `benchmark goals`.
"""

import os
import tempfile
from argparse import Namespace
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from scripts.rig.programs import Command

from .. import realistic, tables
from ..bench import Bench, Cores, Result, add_bin, add_data, core_pair, is_in_memory, open_bench, plain_parser, within
from ..processes import fail, timed_progress, warn
from . import goals
from .docs import machine

DISK_RATE = 500
# Of the realistic flow's duration.
DISK_TIME_SHARE = 1 / 3
# Starting the servers, filling the book and warming up.
SETUP_S = 4
WRITING_FLOOR = "--floor-writes-in"
# On a disk even where /tmp is in memory.
PERSISTENT_TMP = Path("/var/tmp")
HEADER = ["measurement", "requests/s", "p50 µs", "p99 µs", "maximum µs", "steal time"]


@dataclass(frozen=True)
class Load:
    file_stem: str
    title: str
    floor_title: str
    options: Command
    seconds: float


def main() -> None:
    args = parse()
    if args.out:
        args.out.mkdir(parents=True, exist_ok=True)
    if not args.data and is_in_memory(Path(tempfile.gettempdir())) and os.access(PERSISTENT_TMP, os.W_OK):
        args.data = PERSISTENT_TMP
    with open_bench(args) as bench:
        print(machine(bench), end="\n\n", flush=True)
        # A pinned hot thread spins, which would keep the client from the only core.
        report(bench, args.cores or (bench.default_cores if bench.cores > 1 else None), args.out)
        if args.out and not is_in_memory(bench.scratch):
            save_goal_measurements(bench, args.cores or bench.default_cores, args.out)


def parse() -> Namespace:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("--cores", metavar="CLIENT,VENUE", type=core_pair, help="default: 1,0; on one core, nothing is pinned")
    text = "keep the measurements there, as JSON and HTML; adds those of `goals`, which take a few minutes"
    add("--out", metavar="DIR", type=Path, help=text)
    text = "the table has the round with the median p50 (default: %(default)s)"
    add("--rounds", metavar="N", type=within(int, 1, 1000), default=1, help=text)
    text = "duration of the realistic flow; `disk` runs for a third of it (default: %(default)s)"
    add("--seconds", metavar="S", type=within(float, 1, 600), default=realistic.SECONDS, help=text)
    add_data(parser)
    add_bin(parser)
    return parser.parse_args()


def choose_loads(bench: Bench) -> list[Load]:
    flow = Load("realistic", "realistic flow", "floor", realistic.load_options(bench), bench.seconds)
    if is_in_memory(bench.scratch):
        warn(f"not measured: `disk`, because {bench.scratch.parent} is in memory; give --data a directory on a disk")
        return [flow]
    options = [*bench.new_venue("disk"), "--mix", "order-cancel", "--rate", str(DISK_RATE)]
    options += [WRITING_FLOOR, bench.scratch]
    return [flow, Load("disk", "durability `disk`", "floor that writes", options, bench.seconds * DISK_TIME_SHARE)]


def report(bench: Bench, cores: Cores | None, out: Path | None) -> None:
    """Prints the table. A reject ends the script at once, through the generator's exit status."""
    rows: list[list[str]] = []
    all_runs: list[Result] = []
    loads = choose_loads(bench)
    for index, load in enumerate(loads):
        options = [*load.options, "--with-floor", *(cores.options if cores else ())]
        rounds = []
        for number in range(bench.rounds):
            step = f"{index * bench.rounds + number + 1} of {len(loads) * bench.rounds}"
            with timed_progress(f"step {step}: {load.title}, then its floor", 2 * load.seconds + SETUP_S):
                rounds.append(bench.load(options, seconds=load.seconds))
        all_runs += [*rounds, *(result["floor"] for result in rounds)]
        rounds.sort(key=lambda result: result["latency"]["p50_ns"])
        median = rounds[(len(rounds) - 1) // 2]
        rows += [row(f"{load.title}, {load.seconds:.3g} s", median), row(load.floor_title, median["floor"])]
        if out:
            goals.save(bench, out / f"{load.file_stem}.json", median)
    print(f"{tables.aligned(HEADER, rows)}\n\n{notes(bench, cores)}", flush=True)
    require_responses(all_runs)


def row(title: str, result: Result) -> list[str]:
    times = (tables.figure(tables.latency_us([result], at)) for at in ("p50", "p99", "max"))
    return [title, tables.figure(result["answered_per_s"]), *times, f"{result['steal_percent']:.1f} %"]


def notes(bench: Bench, cores: Cores | None) -> str:
    return tables.paragraph(
        "Times run from a request's scheduled send time to its response, and include the client's own delays.",
        "A floor only acknowledges the same requests, so it shows what this machine allows.",
        "Steal time is CPU time that the hypervisor withheld.",
        f"The client ran on core {cores.client}, the hot thread on {cores.server}." if cores else "Nothing was pinned.",
        "The feed's groups had a route." if bench.has_feed_routes else "No route was added for the feed's groups.",
    )


def save_goal_measurements(bench: Bench, cores: Cores, out: Path) -> None:
    """Programs that read the directory of --out expect these files too. No goal is judged."""
    warn(f"adding the measurements of `goals` to {out}")
    measurements = goals.Goals(replace(bench, omitted_floors=[]), cores, out)
    for section in measurements.sections:
        section()
    warn(f"kept in {out}")
    require_responses(measurements.results)


def require_responses(runs: Sequence[Result]) -> None:
    if lost := sum(result.get("lost", 0) for result in runs):
        fail(f"{lost} requests got no response", "see the server's messages above")
