"""Measures the records in databases that are 400 days old, in both layouts. Needs PostgreSQL.

  rate  how fast the recorder adds the same log to PostgreSQL and SQLite, and the bytes per trade
  age   concurrent readers of PostgreSQL, and its CPU time for a page of fills compared with day 1

With several directories, only `rate` runs, and compares their recorders with their default layouts.
The venue is that of the first directory, so put the earliest release first.

A trial: scripts/benchmark records DIR --rounds 1 --seconds 2 --scale-down 20
"""

from dataclasses import replace
from pathlib import Path

from .. import records, records_age
from ..bench import add_rounds, open_bench, plain_parser, subset_of, within

# The program that each part needs besides the venue and the recorder.
PARTS = {"rate": "portcullis-perf", "age": "portcullis-web"}


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("releases", type=Path, nargs="+", metavar="DIR", help="the built programs of a release")
    add("--seconds", metavar="S", type=within(float, 0.1, 3600), default=10, help="of load in the log (default: 10)")
    add("--only", choices=PARTS, help="run one measurement")
    text = f"of `rate`: {', '.join(records.MIXES)} (default: all)"
    add("--workloads", metavar="NAME,...", type=subset_of(records.MIXES), default=list(records.MIXES), help=text)
    text = "divide the load, the trades per day and the pages by N, but not the days or the readers"
    add("--scale-down", metavar="N", type=within(int, 1, 1000), default=1, help=text)
    add_rounds(parser)
    args = parser.parse_args()
    args.bin = args.releases[0]
    if len(args.releases) > 1:
        if args.only == "age":
            parser.error("--only age takes one directory")
        args.only = "rate"
    parts = [args.only] if args.only else list(PARTS)
    with open_bench(args, needed=["portcullis", "portcullis-records", *(PARTS[part] for part in parts)]) as opened:
        bench = replace(opened, scale_down=args.scale_down)
        if "rate" in parts:
            releases = [path.resolve() for path in args.releases]
            print(records.generate(bench, args.seconds, releases, args.workloads), end="\n\n", flush=True)
        if "age" in parts:
            print(records_age.generate(bench))
