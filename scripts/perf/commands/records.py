"""Measures how fast recorders fill an empty PostgreSQL database from the same log, in turns.

The venue is that of the first directory, so put the earliest release first.
"""

from pathlib import Path

from .. import records
from ..bench import BASIC_PROGRAMS, add_rounds, open_bench, plain_parser, within


def main() -> None:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("releases", type=Path, nargs="+", metavar="DIR", help="the built programs of a release")
    add("--seconds", metavar="S", type=within(float, 0.1, 3600), default=10, help="of load in the log (default: 10)")
    add_rounds(parser)
    args = parser.parse_args()
    args.bin = args.releases[0]
    with open_bench(args, needed=[*BASIC_PROGRAMS, "portcullis-records"]) as bench:
        print(records.generate(bench, args.seconds, [path.resolve() for path in args.releases]))
