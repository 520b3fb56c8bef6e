"""Measures the engine as orders, sessions and instruments grow, and whole processes as accounts and instruments do.

Both tables take some minutes. Half of the orders and cancels of a flow go to the best prices, whatever its size.
"""

from dataclasses import replace

from .. import accounts, components
from ..bench import BASIC_PROGRAMS, PACKAGES, add_bin, add_rounds, open_bench, plain_parser, within

ENGINE_SIZES = [*components.ENGINE_SIZES, (10_000_000, 1, 64), *((100_000, 100, n) for n in (1, 1000, 10_000))]


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("--only", choices=["engine", "accounts"])
    add("--accounts", metavar="N", type=within(int, 1000, 20_000_000), default=1_000_000, help="the largest number")
    add_rounds(parser)
    add_bin(parser)
    args = parser.parse_args()
    with open_bench(args, needed=BASIC_PROGRAMS if args.only == "engine" else PACKAGES) as bench:
        if args.only != "accounts":
            print(components.engine(bench, sorted(ENGINE_SIZES)), end="\n\n", flush=True)
        if args.only != "engine":
            most = args.accounts
            print(accounts.generate(replace(bench, rounds=1), (most // 1000, most // 10, most)))
