"""Measures market data with many subscribers on the realistic flow, and compares builds.

  rows        the age of trades, losses, CPU time and memory, for each of --kinds and --subscribers
  search      the highest rate that the most --subscribers follow by unicast, without loss and
              within 10 ms at p99; 0 if no rate holds
  unfollowed  CPU time for an order that none of 60 FIX clients follows, with 200 instruments each

A trade's age runs from its log batch to the kernel's receive timestamp. A trade that never arrives
ranks last, and a percentile among such trades is "lost". Method: docs/benchmarks.md#fan-out.

One row: scripts/benchmark fanout --only rows --kinds fix-full --subscribers 100
"""

import argparse
import itertools
import os
import string
from pathlib import Path

from ..bench import add_bin, add_rounds, open_bench, plain_parser, rates, subset_of, within
from ..bisection import Bounds
from ..fan_out.block import reserved_core
from ..fan_out.report import Comparison
from ..fan_out.search import PRECISION_PERCENT
from ..fan_out.trial import KINDS, Case
from ..fan_out.venue import SUBSCRIBERS_MAX, Options

PARTS = ["rows", "search", "unfollowed"]
RATE_MIN = 100


def main() -> None:
    args = parse_arguments()
    with open_bench(args) as bench, reserved_core(bench) as core:
        builds = dict(zip(string.ascii_uppercase, [bench.programs, *args.against], strict=False))
        options = Options(bench.perf, core, args.seconds, args.warmup, args.book, args.snapshot_kib_per_s)
        for name, programs in builds.items():
            print(f"{name}: {programs}")
        print(f"{bench.method()} of {args.seconds:g} s with the generator of A, and {args.book} open orders.")
        print(f"snapshot_kib_per_s = {args.snapshot_kib_per_s}. The serving thread has core {core}.\n", flush=True)

        comparison = Comparison(builds, options)
        for _ in range(bench.rounds):
            if "rows" in args.only:
                for kind, subscribers in itertools.product(args.kinds, args.subscribers):
                    comparison.compare_case(Case(kind, subscribers, args.rate))
            if "search" in args.only:
                comparison.compare_highest_rate(max(args.subscribers), Bounds(*args.between))
            if "unfollowed" in args.only:
                comparison.compare_unfollowed()
        print(f"\n{comparison.summary()}")


def parse_arguments() -> argparse.Namespace:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=1)
    add_bin(parser)
    add = parser.add_argument
    add("--against", metavar="DIR", type=absolute, action="append", default=[], help="another build; repeatable")
    # The limits of the durations keep a trial within one unicast lease.
    for name, metavar, kind, default, text in [
        ("--only", "PART,…", subset_of(PARTS), ",".join(PARTS), "measurements"),
        ("--kinds", "KIND,…", subset_of(KINDS), ",".join(KINDS), "services of the rows"),
        ("--subscribers", "N,…", rates, "1,10,100", f"at most {SUBSCRIBERS_MAX}"),
        ("--rate", "R", within(int, RATE_MIN, 500_000), "20000", "requests/s of the rows"),
        ("--between", "LOW,HIGH", rates, "250,128000", "bounds of the search"),
        ("--seconds", "S", within(float, 0.5, 30), "10", "measured time of a trial"),
        ("--warmup", "S", within(float, 0.2, 10), "2", "load before the measured time"),
        ("--book", "N", within(int, 10_000, 200_000), "100000", "open orders"),
        ("--snapshot-kib-per-s", "N", within(int, 0, 1_000_000), "500", "to each unicast subscriber; 0: no limit"),
    ]:
        add(name, metavar=metavar, type=kind, default=default, help=f"{text} (default: {default})")
    add_rounds(parser)
    args = parser.parse_args()
    if max(args.subscribers) > SUBSCRIBERS_MAX:
        parser.error(f"--subscribers is at most {SUBSCRIBERS_MAX}")
    if len(args.between) != 2 or args.between[0] < RATE_MIN or Bounds(*args.between).is_within(PRECISION_PERCENT):
        parser.error(f"--between takes two rising rates from {RATE_MIN} on, such as 1000,8000")
    for programs in args.against:
        if not os.access(programs / "portcullis", os.X_OK):
            parser.error(f"{programs} has no program portcullis")
    return args


def absolute(text: str) -> Path:
    return Path(text).resolve()
