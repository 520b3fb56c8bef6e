"""Sends mixed REST requests through haproxy to two web gateways and three hosts with `disk`, with PostgreSQL.

Kills the leader after a third of the run, and a web gateway after two thirds. The exit status is 1 unless p99 is below
100 ms, at most 0.1 % of the requests fail, and no order is lost or doubled. Needs the Debian packages haproxy,
pgbouncer and postgresql, and writes to $TMPDIR. docs/performance-services.md has the method.

--highest-rate kills nothing. It searches for the highest rate with a p99 below 100 ms and no failed request, in about
two minutes. The exit status is 1 if it finds none.
"""

import argparse
import sys

from ..availability import audit, block, report, search
from ..availability.cpu_time import read_cpu_name
from ..availability.deployment import Deployment
from ..availability.load import TIMEOUT_S
from ..availability.steal import SHARE_MAX, steal_cores
from ..bench import Bench, add_bin, open_bench, plain_parser, within
from ..processes import Servers, allow_all_files

PROGRAMS = ("portcullis", "portcullis-web", "portcullis-records")
RUN_S = 300
# More than a load can last beyond its schedule, with the wait before a step of the search.
OVERRUN_S_MAX = 3 * TIMEOUT_S


def main() -> None:
    args = parse_arguments()
    allow_all_files()
    with open_bench(args, needed=PROGRAMS) as bench, Servers() as servers:
        block.require_disk(servers)
        if args.log:
            servers.callback(lambda: print(servers.output(), end="", file=args.log, flush=True))
        deployment = Deployment(servers, bench.programs, args.history_orders)
        measure = find_highest_rate if args.highest_rate else run_with_kills
        has_passed = measure(args, bench, deployment)
    sys.exit(0 if has_passed else 1)


def run_with_kills(args: argparse.Namespace, bench: Bench, deployment: Deployment) -> bool:
    """Returns whether all targets are met."""
    with steal_cores(bench.allowed_cores, args.steal, args.seconds + OVERRUN_S_MAX):
        killed = block.play_with_kills(deployment, args.rate, args.seconds)
    run = killed.run
    print(f"{args.rate} requests/s for {args.seconds:g} s {describe_setup(args, bench)}:\n\n{report.render_load(run)}")
    print(f"PgBouncer passed on {deployment.count_pooled_queries()} queries.\n")
    print(report.render_cpu_time(run, killed.cpu_s_by_group), end="\n\n", flush=True)

    evidence = audit.collect_evidence(deployment)
    violations = audit.find_violations(run.outcomes, evidence)
    print(report.render_audit(run.outcomes, evidence, violations), end="\n\n")
    targets = report.check_targets(run.outcomes, violations)
    for target, is_met in targets.items():
        print(f"{'met' if is_met else 'MISSED'}: {target}")
    return all(targets.values())


def find_highest_rate(args: argparse.Namespace, bench: Bench, deployment: Deployment) -> bool:
    """Returns whether any rate holds."""
    with steal_cores(bench.allowed_cores, args.steal, search.STEPS_MAX * (args.seconds + OVERRUN_S_MAX)):
        steps = block.search_rate(deployment, args.rate, args.seconds)
    print(f"Steps of {args.seconds:g} s {describe_setup(args, bench)}:\n\n{search.render_steps(steps)}\n")
    print(search.render_result(steps, args.steal))
    return search.highest_held_rate(steps) > 0


def describe_setup(args: argparse.Namespace, bench: Bench) -> str:
    stolen = f", {100 * args.steal:g} % of each taken" if args.steal else ""
    history = "the default history" if args.history_orders is None else f"--history-orders {args.history_orders}"
    return f"on {bench.cores} cores ({read_cpu_name()}{stolen}), with {history}"


def parse_arguments() -> argparse.Namespace:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    text = "requests/s, or those of the search's first step (default: %(default)s)"
    add("--rate", metavar="R", type=within(int, search.RATE_MIN, search.RATE_MAX), default=500, help=text)
    text = f"duration of the run (default: {RUN_S}), or of each step of the search (default: {block.STEP_S})"
    add("--seconds", metavar="S", type=within(float, 3, 1800), default=None, help=text)
    add("--highest-rate", action="store_true", help="search for the highest rate, without kills")
    text = "pass this option to the web gateways; with 100, the history comes from PostgreSQL"
    add("--history-orders", metavar="N", type=within(int, 100, 100_000_000), help=text)
    text = "take this share of each core away with real-time processes, such as 0.5; needs root"
    add("--steal", metavar="SHARE", type=within(float, 0, SHARE_MAX), default=0, help=text)
    add("--log", metavar="FILE", type=argparse.FileType("w"), help="save the output of all servers")
    add_bin(parser)
    args = parser.parse_args()
    if args.seconds is None:
        args.seconds = block.STEP_S if args.highest_rate else RUN_S
    return args
