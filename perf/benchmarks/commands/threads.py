"""Compares the busiest threads' CPU time per request in two builds, in short shuffled rounds on running venues.

  single   the shadow engine, FIX market data with one client, the feed without a subscriber, and the engine
  cluster  the leader's engine, with three hosts

The load is the realistic flow over FIX, with split placement and durability `disk`. Both builds face the generator of
--bin. A difference is resolved if the confidence interval of its ratio excludes 1. Few rounds have a snapshot, so the
medians leave out its cost; `benchmark docs --only threads` includes it.
The times include the spinning of idle hot threads, which long ticks keep small.
"""

from .. import builds
from ..bench import add_against, add_bin, add_data, add_rounds, open_bench, plain_parser, within
from ..rate_search.options import DEFAULT


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=24, seconds=1)
    add = parser.add_argument
    add_bin(parser)
    add_against(parser, required=True)
    add("--only", choices=builds.HOSTS, help="run one measurement")
    add_rounds(parser)
    add("--seconds", metavar="S", type=within(float, 0.1, 600), help=f"of each turn {DEFAULT}")
    add("--rate", metavar="R", type=within(int, 1000, 1_000_000), default=30_000, help=f"requests/s {DEFAULT}")
    add("--book", metavar="N", type=within(int, 10_000, 200_000), default=100_000, help=f"open orders {DEFAULT}")
    text = f"the requests of this interval are sent together, which fills the batches {DEFAULT}"
    add("--tick-us", metavar="US", type=within(int, 1, 10_000), default=10_000, help=text)
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    add_data(parser)
    args = parser.parse_args()
    with open_bench(args) as new:
        old = new.with_server(args.against)
        comparison = builds.Comparison(new, old, args.rate, args.book, args.set)
        for case in [args.only] if args.only else builds.HOSTS:
            print(comparison.cpu_times(case, args.tick_us), end="\n\n", flush=True)
