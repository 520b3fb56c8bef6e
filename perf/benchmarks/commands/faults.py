"""Injects one fault into a whole deployment in each row, and measures how long each kind of client pauses.

The deployment is that of `availability`, with a network namespace for each host and web gateway. Prints a Markdown
table after about nine minutes. The exit status is 1 if an order is lost, doubled, or refused but executed, if a
client does not recover, or if a healthy host exits.

Needs root, loop devices, the Debian packages haproxy, pgbouncer, postgresql, iproute2, ethtool, nftables and e2fsprogs,
and for the slow disk the cgroup controller `io` or `blkio`; without them, the exit status is 75. Writes to $TMPDIR.
docs/performance-services.md has the method.
"""

import argparse
import os
import sys

from .. import cpu
from ..bench import PACKAGES, add_bin, open_bench, plain_parser, require_disk, subset_of, within
from ..faults import report
from ..faults.disk import isolate_mounts
from ..faults.requirements import find_obstacle
from ..faults.rows import ROWS
from ..faults.trial import Result, Settings, run_row
from ..processes import allow_all_files, fail, timed_progress, warn

ROW_ESTIMATE_S = 20


def main() -> None:
    args = parse_arguments()
    if obstacle := find_obstacle(throttles_disk=any(ROWS[name].throttles_disk for name in args.only)):
        warn(f"cannot run here: {obstacle}")
        sys.exit(os.EX_TEMPFAIL)
    allow_all_files()

    results: dict[str, Result] = {}
    with open_bench(args, needed=PACKAGES) as bench:
        if not bench.has_feed_routes:
            fail("the script has no network namespace of its own", "run it where root may create one")
        require_disk(bench.scratch)
        isolate_mounts()
        for name in args.only:
            row = ROWS[name]
            with timed_progress(name, ROW_ESTIMATE_S + (row.duration_s or 0)):
                results[row.title] = run_row(row, Settings(bench.programs, args.rate, args.log))
            print_details(name, results[row.title])

    machine = f"{bench.cores} cores ({cpu.model()})"
    print(f"The longest pause in seconds, at {args.rate} REST requests a second on {machine}:\n")
    print(report.render_table(results), flush=True)
    for title, result in results.items():
        if result.slowdowns:
            print(f"\n{title}: {'; '.join(report.describe_slowdowns(result))}.", flush=True)
    defects = [f"{title}: {defect}" for title, result in results.items() for defect in report.list_defects(result)]
    for defect in defects:
        warn(defect)
    sys.exit(1 if defects else 0)


def print_details(name: str, result: Result) -> None:
    """At once, so that a run that ends early keeps its rows."""
    print(f"{name}: {' | '.join(report.render_cells(result))}", file=sys.stderr)
    for line in report.describe_slowdowns(result) + report.list_failure_causes(result):
        print(f"  {line}", file=sys.stderr)


def parse_arguments() -> argparse.Namespace:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("--only", metavar="ROW,…", type=subset_of(ROWS), default=list(ROWS), help=f"of {', '.join(ROWS)}")
    text = "REST requests/s (default: %(default)s)"
    add("--rate", metavar="R", type=within(int, 100, 1000), default=500, help=text)
    add("--log", metavar="FILE", type=argparse.FileType("w"), help="save the output of all servers")
    add_bin(parser)
    return parser.parse_args()
