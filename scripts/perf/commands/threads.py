"""Compares the CPU time per request of the busiest threads in two builds.

  single   the shadow engine, FIX market data with one client, and the engine
  cluster  the leader's engine, with three hosts

The load is the realistic flow over FIX, with split placement, durability `disk` and one snapshot per run.
The builds take turns, both with the generator of --bin. Unless the gateway has changed, its ratio shows the noise.
The times include the spinning of idle hot threads, which long ticks keep small.
"""

import os
from pathlib import Path

from .. import threads
from ..bench import add_bin, add_data, add_rounds, open_bench, plain_parser, within

DEFAULT = "(default: %(default)s)"


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add_bin(parser)
    add("--against", metavar="DIR", type=Path, required=True, help="has the `portcullis` of the old build")
    add("--only", choices=threads.HOSTS, help="run one measurement")
    add_rounds(parser)
    add("--seconds", metavar="S", type=within(float, 1, 600), default=15, help=f"of each run {DEFAULT}")
    add("--rate", metavar="R", type=within(int, 1000, 1_000_000), default=30_000, help=f"requests/s {DEFAULT}")
    add("--book", metavar="N", type=within(int, 10_000, 200_000), default=100_000, help=f"open orders {DEFAULT}")
    text = f"the requests of this interval are sent together, which fills the batches {DEFAULT}"
    add("--tick-us", metavar="US", type=within(int, 1, 10_000), default=10_000, help=text)
    add_data(parser)
    args = parser.parse_args()
    server = args.against / "portcullis"
    if not os.access(server, os.X_OK):
        parser.error(f"--against: {args.against} has no program portcullis")
    load = threads.Load(args.rate, args.book, args.tick_us)
    with open_bench(args) as new:
        old = threads.with_server(new, server)
        for case in [args.only] if args.only else threads.HOSTS:
            print(threads.generate(new, old, load, case), end="\n\n", flush=True)
