"""Compares the open-loop latency of FIX servers and of two builds, in short shuffled rounds on running servers.

Prints the block `fix-open-loop` of `benchmark docs`. --against adds an old build, and a table of the ratios to it.
A difference is resolved if the confidence interval of its ratio excludes 1; four times the rounds halve the interval.
Each server takes about 0.3 s for each round and rate, and a JVM up to 30 s to warm up.

`xdp` is portcullis with AF_XDP and Philadelphia with the kernel's TCP, each behind a veth pair. It needs root, ip and
ethtool. The rivals need a JDK and Maven. A server that cannot run here is left out, with a warning.
"""

from dataclasses import replace

from .. import fix_open_loop, running_venue
from ..bench import (
    add_against,
    add_bin,
    add_data,
    add_rounds,
    core_pair,
    open_bench,
    plain_parser,
    rates,
    subset_of,
    within,
)
from ..fix_open_loop import ENTRANTS
from ..open_loop import OpenLoop
from ..rate_search.options import DEFAULT


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=fix_open_loop.ROUNDS, seconds=fix_open_loop.ROUND_S)
    add = parser.add_argument
    add_bin(parser)
    add_against(parser, required=False)
    add("--servers", metavar="NAME,...", type=subset_of(ENTRANTS), default=",".join(ENTRANTS), help=DEFAULT)
    add("--rates", metavar="R,...", type=rates, default=fix_open_loop.RATES, help=f"requests/s {DEFAULT}")
    add_rounds(parser)
    add("--seconds", metavar="S", type=within(float, 0.05, 60), help=f"of each turn {DEFAULT}")
    add("--cores", metavar="CLIENT,SERVER", type=core_pair, help="of the generator and the hot thread (default: 1,0)")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    add_data(parser)
    args = parser.parse_args()
    entrants = fix_open_loop.select(args.servers)
    with open_bench(args, downloads=any(each.server.java for each in entrants)) as opened:
        # A disturbed floor loses its row, but does not end the script.
        bench = replace(opened, omitted_floors=[])
        old = running_venue.with_server(bench, args.against) if args.against else None
        loop = OpenLoop(args.cores or bench.default_cores, args.rates, args.set)
        print(fix_open_loop.generate(bench, loop, entrants, old=old))
