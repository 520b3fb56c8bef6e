"""Measures the latency of three hosts in an open loop, beside Aeron Cluster and a floor that forwards to two peers.

Prints the block `cluster-latency` of `benchmark docs`. Without a JDK and Maven, Aeron Cluster is left out.
"""

from .. import cluster, cluster_latency
from ..bench import add_against, new_parser, open_bench, rates


def main() -> None:
    parser = new_parser(__doc__, seconds=cluster.ROUND_S, has_attempts=False)
    parser.set_defaults(rounds=15)
    add_against(parser, required=False)
    text = "requests/s (default: 1000,10000)"
    parser.add_argument("--rates", metavar="R,...", type=rates, default=cluster_latency.RATES, help=text)
    args = parser.parse_args()
    with open_bench(args, downloads=True) as bench:
        old = bench.with_server(args.against) if args.against else None
        print(cluster_latency.generate(bench, args.rates, old))
