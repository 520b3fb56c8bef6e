"""Compares the latency of two builds on the realistic flow, in short shuffled rounds on running venues.

  pinned    the generator and the hot thread have a core each, as in the block `realistic-latency`
  unpinned  the scheduler places all threads, as with the default configuration

The load is over FIX with durability `process`, and both builds face the generator of --bin.
A difference is resolved if the confidence interval of its ratio excludes 1; four times the rounds halve the interval.
"""

from .. import realistic
from ..bench import add_against, add_bin, add_data, add_rounds, core_pair, open_bench, plain_parser, within
from ..builds import Comparison
from ..rate_search.options import DEFAULT

CASES = ("pinned", "unpinned")


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=24, seconds=1)
    add = parser.add_argument
    add_bin(parser)
    add_against(parser, required=True)
    add("--only", choices=CASES, help="run one measurement")
    add_rounds(parser)
    add("--seconds", metavar="S", type=within(float, 0.1, 600), help=f"of each turn {DEFAULT}")
    add("--rate", metavar="R", type=within(int, 1000, 1_000_000), default=realistic.RATE, help=f"requests/s {DEFAULT}")
    add("--book", metavar="N", type=within(int, 10_000, 200_000), default=100_000, help=f"open orders {DEFAULT}")
    add("--cores", metavar="CLIENT,VENUE", type=core_pair, help="of `pinned` (default: 1,0)")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    add_data(parser)
    args = parser.parse_args()
    cases = [args.only] if args.only else CASES
    with open_bench(args) as new:
        cores = args.cores or new.default_cores
        comparison = Comparison(new, new.with_server(args.against), args.rate, args.book, args.set)
        for case in cases:
            print(comparison.latency(cores if case == "pinned" else None), end="\n\n", flush=True)
