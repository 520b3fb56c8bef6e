"""Measures portcullis-web beside a venue on this machine: orders, subscribers, and following the log.

`following` is the CPU time with which an instance without clients applies the realistic flow.
`benchmark availability` sends mixed requests.
"""

from .. import web
from ..bench import add_bin, add_rounds, open_bench, plain_parser

PARTS = {
    "orders": web.orders,
    "subscribers": web.subscribers,
    "following": web.following,
}


def main() -> None:
    parser = plain_parser(__doc__)
    parser.set_defaults(rounds=1)
    parser.add_argument("durability", nargs="?", default="process", help="process (default) or disk")
    parser.add_argument("--only", choices=PARTS, help="run one measurement")
    add_rounds(parser)
    add_bin(parser)
    args = parser.parse_args()
    names = [args.only] if args.only else list(PARTS)
    generator = ["portcullis-perf"] if "following" in names else []
    with open_bench(args, needed=["portcullis", "portcullis-web", *generator]) as bench:
        for name in names:
            print(PARTS[name](bench, args.durability), end="\n\n", flush=True)
