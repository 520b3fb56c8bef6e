"""Compares portcullis with other open-source systems, in short shuffled rounds on one machine.

  engine    the matching engine beside exchange-core, with balances on both sides
  fix       FIX servers with the same client: Philadelphia, Artio, QuickFIX/J and QuickFIX C++
  cluster   three nodes beside a three-member Aeron Cluster

exchange-core's trades and final books must equal ours. The FIX servers only answer an order with an ExecutionReport,
and the Aeron Cluster only echoes (perf/rival), while portcullis does all of its work. The floor is
a minimal FIX server (perf/src/baseline/responder.rs). FIX servers
busy-poll on the first core, and their client runs on the second; only QuickFIX blocks and is not pinned.

Needs Python 3.11, a JDK and Maven (Debian: default-jdk-headless maven), and 8 GB of free memory. QuickFIX C++ also
needs g++ and libquickfix-dev.
"""

import json
from pathlib import Path

from .. import cluster, engines, fix_servers
from ..bench import new_parser, open_bench, subset_of, within

SECTIONS = ("engine", "fix", "cluster")


def main() -> None:
    parser = new_parser(__doc__, seconds=0.5, has_attempts=False)
    parser.set_defaults(rounds=15)
    add = parser.add_argument
    add("--only", metavar="SECTION,...", type=subset_of(SECTIONS), default=SECTIONS, help=", ".join(SECTIONS))
    add("--servers", metavar="NAME,...", type=subset_of(fix_servers.SERVERS), help=", ".join(fix_servers.SERVERS))
    add("--cores", metavar="LIST", help="cores for the FIX servers or clusters and their client (default: all)")
    add("--depth", type=within(int, 1, 1024), default=256, help="requests in flight for throughput (default: 256)")
    add("--json", metavar="FILE", type=Path, help="also write every measurement to FILE")
    args = parser.parse_args()
    if args.servers and "fix" not in args.only:
        parser.error("--servers selects FIX servers; add fix to --only")
    if args.json and not args.json.parent.is_dir():
        parser.error(f"--json: {args.json.parent} is not a directory; create it first")
    servers = fix_servers.select(args.servers) if "fix" in args.only else []
    measurements: dict[str, object] = {}

    def publish(key: str, results: object, table: str) -> None:
        """Saves after every section, so that a later failure does not lose it."""
        measurements[key] = results
        if args.json:
            args.json.write_text(json.dumps(measurements), encoding="utf-8")
        print(table, end="\n\n", flush=True)

    with open_bench(args, args.cores, downloads=True) as bench:
        if "engine" in args.only:
            times = engines.measure(bench)
            publish("engines", times, engines.report(bench, times))
        if "fix" in args.only:
            runs = fix_servers.measure(bench, bench.default_cores, servers, args.depth)
            publish("servers", runs, fix_servers.report(bench, servers, runs, args.depth))
        if "cluster" in args.only:
            rounds = cluster.measure(bench, args.depth)
            publish("cluster", rounds, cluster.report(bench, rounds, args.depth))
