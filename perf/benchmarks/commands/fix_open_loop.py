"""Compares the open-loop latency of FIX servers and of two builds, in short shuffled rounds on running servers.

Prints the block `fix-open-loop` of `benchmark docs`. --against adds an old build, and a table of the ratios to it.
A difference is resolved if the confidence interval of its ratio excludes 1; four times the rounds halve the interval.
Each server takes about 0.3 s for each round and rate, or 0.7 s with --afar, and a JVM up to 30 s to warm up.

--afar prints the block `fix-afar` instead: each server is behind a veth pair, and the generator bypasses the kernel.
That needs root, ip and ethtool. The generator is always that of --bin, so `--servers philadelphia --against OLD`
measures only the old venue beside a rival. The rivals need a JDK and Maven, or are left out with a warning.
"""

from dataclasses import replace

from .. import fix_open_loop
from ..bench import add_against, add_bin, add_data, core_pair, open_bench, plain_parser, rates, subset_of, within
from ..fix_open_loop import AFAR, LOOPBACK
from ..open_loop import OpenLoop
from ..rate_search.options import DEFAULT


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=None, seconds=fix_open_loop.ROUND_S)
    add = parser.add_argument
    add_bin(parser)
    add_against(parser, required=False)
    add("--afar", action="store_true", help="as a client on another host sees the servers")
    names = f"default: {','.join(LOOPBACK.entrants)}; afar {','.join(AFAR.entrants)}"
    add("--servers", metavar="NAME,...", type=subset_of(LOOPBACK.entrants | AFAR.entrants), help=names)
    add("--rates", metavar="R,...", type=rates, help=f"requests/s (default: {LOOPBACK.rates}; afar {AFAR.rates})")
    add("--rounds", metavar="N", type=within(int, 1, 1000), help=f"default: {LOOPBACK.rounds}; afar {AFAR.rounds}")
    add("--seconds", metavar="S", type=within(float, 0.05, 60), help=f"of each turn {DEFAULT}")
    add("--cores", metavar="CLIENT,SERVER", type=core_pair, help="of the generator and the hot thread (default: 1,0)")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    add_data(parser)
    args = parser.parse_args()
    comparison = AFAR if args.afar else LOOPBACK
    args.rounds = args.rounds or comparison.rounds
    keys = args.servers or list(comparison.entrants)
    if others := set(keys) - comparison.entrants.keys():
        parser.error(f"--servers: {', '.join(others)} cannot run {'with' if args.afar else 'without'} --afar")
    with open_bench(args, downloads=any(comparison.entrants[key].server.java for key in keys)) as opened:
        # A disturbed floor loses its row, but does not end the script.
        bench = replace(opened, omitted_floors=[])
        old = bench.with_server(args.against) if args.against else None
        loop = OpenLoop(args.cores or bench.default_cores, args.rates, args.set)
        print(fix_open_loop.generate(bench, loop, comparison, keys, old=old))
