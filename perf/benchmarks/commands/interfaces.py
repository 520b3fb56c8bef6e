"""Times every interface that users call, at a usual size and at ten times that, and prints the worst growth first.

  rest, ws, stream, web  each route of the web gateway; the figure is the gateway's CPU time
  admin                  each route of the admin API; the figure includes the venue
  operate, plan, check   the commands, including the venue's share; `plan` is only the thread that plans a change
  fix, client            FIX queries, in the venue's CPU time; the Python, C and Rust libraries, in their own
  log, store             the journal tools, the web gateway and the recorder on the realistic flow
  idle                   CPU time and wake-ups without any client

The large state has 1248 pairs, 10 000 accounts, a member with 5000 filled and 5000 open orders, and 2000 subscribers.
The large log has about 250 000 commands.
A run of all rows gives one round to those that take seconds. With --only they get three, and short turns are longer.

--against gives another build the same calls in the same rounds, prints new / old, and lists the read routes whose
responses differ. A build's client libraries come from the repository that contains its directory.
The exit status is 1 if a call fails, or if a route of the OpenAPI documents has neither a row nor a reason.

A trial: scripts/benchmark interfaces --bin target/debug --rounds 1 --scale-down 10 --only 'rest GET'
"""

import argparse
import json
import re
from dataclasses import replace
from pathlib import Path

from ..bench import PACKAGES, add_against, add_bin, add_rounds, open_bench, plain_parser, within
from ..interfaces import catalog, log, report
from ..interfaces.build import Build
from ..interfaces.comparison import NEW, OLD, Comparison
from ..processes import allow_all_files, fail
from ..rounds import ROUNDS_MIN


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"{text} is no regular expression: {error}") from None


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=ROUNDS_MIN)
    add = parser.add_argument
    add_bin(parser)
    add_against(parser, required=False)
    add("--only", metavar="PATTERN", type=pattern, help="the rows whose names contain this regular expression")
    add("--list", action="store_true", help="print the names of the rows, and measure nothing")
    add("--json", metavar="FILE", type=Path, help="save the results, with every round")
    add("--scale-down", metavar="N", type=within(int, 1, 100), default=1, help="divide the sizes by N, for a trial")
    add_rounds(parser)
    args = parser.parse_args()
    groups = catalog.select(args.only)
    if not groups:
        parser.error("--only matches no row; --list prints their names")
    names = [row.name for group in groups for row in group.rows]
    if args.list:
        print("\n".join(names))
        return

    allow_all_files()
    needed = ["portcullis"] if args.bin else list(PACKAGES)
    with open_bench(args, needed=needed, downloads=bool(args.only) and log.KAFKA in names) as opened:
        bench = replace(opened, scale_down=args.scale_down)
        builds = {NEW: Build(bench.programs)}
        if args.against:
            builds[OLD] = Build(args.against.parent.resolve())
        comparison = Comparison(bench, builds, has_chosen_rows=bool(args.only))
        for group in groups:
            comparison.run(group)
    results = comparison.results
    print(report.as_text(results))
    if args.json:
        args.json.write_text(json.dumps(report.as_json(results), indent=1, ensure_ascii=False) + "\n")
    if results.failures:
        fail(f"failures: {len(results.failures)}", "see the lines that begin with `failed`")
