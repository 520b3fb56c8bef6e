"""Searches the saturation rate, the highest that holds, in about ten minutes for each flow and case.

A rate holds if the end-to-end p99 of the whole run is at most 10 ms, no request is lost, and the shadow engine keeps
up. A rate that misses only the p99 is tried a second time. A run without a snapshot is repeated for up to four times
as long. If it still has none, its rate is marked, and the exit status is 1.
The result is the median of three searches, with the latency and the CPU times of its run.
docs/benchmarks.md has the rules; `benchmark docs --only realistic-rate` writes its tables.
"""

from dataclasses import replace

from ..bench import add_bin, add_data, core_pair, open_bench, plain_parser, subset_of, within
from ..rate_search import options, report, search
from ..rate_search.options import DEFAULT
from ..rate_search.search import FLOWS, Plan


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("--flow", metavar="NAME,...", type=subset_of(list(FLOWS)), help="default: market,realistic, if --book allows")
    text = f"the requests of each such interval are sent together; 0: no ticks {DEFAULT}"
    add("--tick-us", metavar="US", type=within(int, 0, 10_000), default=Plan.tick_us, help=text)
    text = f"open orders; raises limits.orders_max as needed {DEFAULT}"
    add("--book", metavar="N", type=within(int, 1000, 10_000_000), default=Plan.book, help=text)
    add("--placement", choices=["auto", "fused", "split"], default=Plan.placement, help="default: %(default)s")
    add("--cores", metavar="CLIENT,VENUE", type=core_pair, help="pin the generator and a fused hot thread")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    options.add_to(parser)
    add_data(parser)
    add_bin(parser)
    args = parser.parse_args()
    possible = [name for name, flow in FLOWS.items() if args.book >= flow.book_min]
    flows = args.flow or possible
    for name in flows:
        if name not in possible:
            parser.error(f"the {name} flow needs a --book of at least {FLOWS[name].book_min}")
    results = []
    with open_bench(args) as bench:
        for flow in flows:
            plan = replace(options.plan(args, flow), book=args.book, placement=args.placement, tick_us=args.tick_us)
            searches = search.measure(bench, plan)
            print(report.render(bench, plan, searches), end="\n\n", flush=True)
            results.append(searches)
    for searches in results:
        report.require_confirmed(searches)
