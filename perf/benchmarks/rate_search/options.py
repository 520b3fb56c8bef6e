"""The options that determine how long a search takes. `benchmark sustained` and `benchmark docs` share them."""

from argparse import ArgumentParser, Namespace
from typing import Any

from ..bench import subset_of, within
from .search import RATE_MAX, RATE_MIN, Plan

DEFAULT = "(default: %(default)s)"


def add_to(parser: ArgumentParser, prefix: str = "") -> None:
    group = parser.add_argument_group("search for the sustained rate")

    def add(name: str, **details: Any) -> None:
        group.add_argument(f"--{prefix}{name}", dest=f"search_{name.replace('-', '_')}", **details)

    group.add_argument("--searches", type=int, choices=(1, 3, 5), default=Plan.searches, help=f"of each case {DEFAULT}")
    for option, names in (("protocol", "fix,sbe"), ("durability", "process,disk")):
        add(option, metavar="NAME,...", type=subset_of(names.split(",")), default=names, help="default: %(default)s")
    add("seconds", metavar="S", type=within(float, 1, 600), default=Plan.seconds, help=f"of each run {DEFAULT}")
    text = "requests/s of the first run (default: from a closed-loop estimate)"
    add("first-rate", metavar="R", type=within(int, RATE_MIN, RATE_MAX), help=text)
    text = f"the largest gap between the rate that held and one that failed {DEFAULT}"
    add("precision", metavar="PERCENT", type=within(float, 1, 100), default=Plan.precision_percent, help=text)


def plan(args: Namespace, flow: str) -> Plan:
    """Also reads --cores and --set."""
    return Plan(
        cases=[(protocol.upper(), level) for level in args.search_durability for protocol in args.search_protocol],
        seconds=args.search_seconds,
        cores=args.cores,
        settings=args.set,
        first_rate=args.search_first_rate,
        precision_percent=args.search_precision,
        flow=flow,
        searches=args.searches,
    )
