"""Measures the records in databases that are 400 days old, in both layouts. Needs PostgreSQL.

  rate  how fast the recorder adds the same log to PostgreSQL and SQLite, and the bytes per trade
  age   concurrent readers of PostgreSQL, and its CPU time for a page of fills compared with day 1

`benchmark interfaces --only store --against OLD` compares the recorders of two builds.

A trial: scripts/benchmark records DIR --rounds 1 --seconds 2 --scale-down 20
"""

from dataclasses import replace
from pathlib import Path

from .. import records, records_age
from ..bench import add_rounds, open_bench, plain_parser, within

# The program that each part needs besides the venue and the recorder.
PARTS = {"rate": "portcullis-perf", "age": "portcullis-web"}


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("bin", type=Path, metavar="DIR", help="has the built programs")
    add("--seconds", metavar="S", type=within(float, 0.1, 3600), default=10, help="of load in the log (default: 10)")
    add("--only", choices=PARTS, help="run one measurement")
    text = "divide the load, the trades per day and the pages by N, but not the days or the readers"
    add("--scale-down", metavar="N", type=within(int, 1, 1000), default=1, help=text)
    add_rounds(parser)
    args = parser.parse_args()
    parts = [args.only] if args.only else list(PARTS)
    with open_bench(args, needed=["portcullis", "portcullis-records", *(PARTS[part] for part in parts)]) as opened:
        bench = replace(opened, scale_down=args.scale_down)
        if "rate" in parts:
            print(records.generate(bench, args.seconds), end="\n\n", flush=True)
        if "age" in parts:
            print(records_age.generate(bench))
