"""Sends mixed REST requests through haproxy to two web gateways and three hosts with `disk`, with PostgreSQL.

Kills the leader after a third of the run, and a web gateway after two thirds. The exit status is 1 unless p99 is below
100 ms, at most 0.1 % of the requests fail, and no order is lost or doubled. Needs the Debian packages haproxy,
pgbouncer and postgresql, and writes to $TMPDIR. docs/performance-services.md has the method.
"""

import argparse
import resource
import sys

from ..availability import audit, report
from ..availability.deployment import Deployment
from ..availability.load import Generator
from ..bench import add_bin, is_in_memory, open_bench, plain_parser, within
from ..processes import Servers, fail, timed_progress

PROGRAMS = ("portcullis", "portcullis-web", "portcullis-records")


def main() -> None:
    args = parse_arguments()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with open_bench(args, needed=PROGRAMS) as bench, Servers() as servers:
        if is_in_memory(servers.directory):
            fail(f"{servers.directory.parent} is in memory, so `disk` would wait for no device", "set TMPDIR to a disk")
        if args.log:
            servers.callback(lambda: print(servers.output(), end="", file=args.log, flush=True))
        deployment = Deployment(servers, bench.programs)

        faults = [deployment.kill_leader, deployment.kill_gateway]
        with timed_progress("availability", args.seconds):
            run = Generator(deployment.proxy.http).play(args.rate, args.seconds, faults)
        print(f"{args.rate} requests/s for {args.seconds:g} s on {bench.cores} cores:\n\n{report.render_load(run)}")
        print(f"PgBouncer passed on {deployment.count_pooled_queries()} queries.\n", flush=True)
        evidence = audit.collect_evidence(deployment)

    violations = audit.find_violations(run.outcomes, evidence)
    print(report.render_audit(run.outcomes, evidence, violations), end="\n\n")
    targets = report.check_targets(run.outcomes, violations)
    for target, is_met in targets.items():
        print(f"{'met' if is_met else 'MISSED'}: {target}")
    sys.exit(0 if all(targets.values()) else 1)


def parse_arguments() -> argparse.Namespace:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    add("--rate", metavar="R", type=within(int, 10, 2000), default=500, help="requests/s (default: %(default)s)")
    add("--seconds", metavar="S", type=within(float, 3, 1800), default=300, help="duration (default: %(default)s)")
    add("--log", metavar="FILE", type=argparse.FileType("w"), help="save the output of all servers")
    add_bin(parser)
    return parser.parse_args()
