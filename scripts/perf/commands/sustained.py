"""Searches the highest open-loop rate that the venue sustains on the market flow, in about three minutes a case.

A rate holds if no request is lost, no queue grows, and the shadow engine keeps up. A run without a snapshot is
repeated for up to four times as long. If it still has none, its rate is marked, and the exit status is 1.
docs/performance.md has the rules; `benchmark docs --only sustained-rate` writes its tables.
"""

from ..bench import add_bin, add_data, core_pair, open_bench, plain_parser, subset_of, within
from ..rate_search import report, search
from ..rate_search.search import RATE_MAX, RATE_MIN, Plan

DEFAULT = "(default: %(default)s)"


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    for option, names in (("--protocol", "fix,sbe"), ("--durability", "process,disk")):
        add(option, metavar="NAME,...", type=subset_of(names.split(",")), default=names, help="default: %(default)s")
    add("--seconds", metavar="S", type=within(float, 1, 600), default=Plan.seconds, help=f"of each run {DEFAULT}")
    text = f"open orders; raises limits.orders_max as needed {DEFAULT}"
    add("--book", metavar="N", type=within(int, 1000, 10_000_000), default=Plan.book, help=text)
    add("--placement", choices=["auto", "fused", "split"], default=Plan.placement, help="default: %(default)s")
    add("--cores", metavar="CLIENT,VENUE", type=core_pair, help="pin the generator and a fused hot thread")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    text = "requests/s of the first run (default: from a closed-loop estimate)"
    add("--first-rate", metavar="R", type=within(int, RATE_MIN, RATE_MAX), help=text)
    text = f"the largest gap between the rate that held and one that failed {DEFAULT}"
    add("--precision", metavar="PERCENT", type=within(float, 1, 100), default=Plan.precision_percent, help=text)
    add_data(parser)
    add_bin(parser)
    args = parser.parse_args()
    plan = Plan(
        cases=[(protocol.upper(), durability) for durability in args.durability for protocol in args.protocol],
        seconds=args.seconds,
        book=args.book,
        placement=args.placement,
        cores=args.cores,
        settings=args.set,
        first_rate=args.first_rate,
        precision_percent=args.precision,
    )
    with open_bench(args) as bench:
        brackets = search.measure(bench, plan)
        print(report.render(bench, plan, brackets), flush=True)
    report.require_confirmed(brackets)
