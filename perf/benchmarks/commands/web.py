"""Measures portcullis-web beside a venue on this machine: orders, subscribers, following the log and mixed requests.

`following` is the CPU time with which an instance without clients applies the realistic flow.
--rounds applies to it, to `orders` and to `subscribers`. `mixed` needs PostgreSQL.
"""

from .. import web
from ..bench import PACKAGES, add_bin, add_rounds, open_bench, plain_parser

PARTS = {
    "orders": web.orders,
    "subscribers": web.subscribers,
    "following": web.following,
    "mixed": web.mixed,
}
# The programs that only some parts need.
USERS = {"portcullis-perf": {"following", "mixed"}, "portcullis-records": {"mixed"}}


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=1)
    parser.add_argument("durability", nargs="?", default="process", help="process (default) or disk")
    parser.add_argument("--only", choices=PARTS, help="run one measurement")
    add_rounds(parser)
    add_bin(parser, "--programs")
    args = parser.parse_args()
    names = [args.only] if args.only else list(PARTS)
    unused = {program for program, parts in USERS.items() if parts.isdisjoint(names)}
    with open_bench(args, needed=[name for name in PACKAGES if name not in unused]) as bench:
        for name in names:
            print(PARTS[name](bench, args.durability), end="\n\n", flush=True)
