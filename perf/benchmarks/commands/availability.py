"""Sends mixed REST requests through haproxy to two web gateways and three hosts with `disk`, with PostgreSQL.

Kills the leader after a third of the run, and a web gateway after two thirds. The exit status is 1 unless p99 is below
100 ms, at most 0.1 % of the requests fail, and no order is lost or doubled. Needs the Debian packages haproxy,
pgbouncer and postgresql, and writes to $TMPDIR. docs/performance-services.md has the method.

--highest-rate kills nothing. It searches for the highest rate with a p99 below 100 ms and no failed request, in about
two minutes, and prints the CPU time for a request at that rate. The exit status is 1 if it finds none.

--one-host makes the same search on one host with `process` and one web gateway. It needs no other package.
"""

import argparse
import sys

from .. import cpu
from ..availability import audit, block, one_host, report, search
from ..availability.deployment import Deployment
from ..availability.steal import SHARE_MAX, steal_cores
from ..bench import BASIC_PROGRAMS, PACKAGES, Bench, add_bin, open_bench, plain_parser, require_disk, within
from ..processes import Servers, allow_all_files
from ..rest_load import TIMEOUT_S

RUN_S = 300
# More than a load can last beyond its schedule, with the wait before a step of the search.
OVERRUN_S_MAX = 3 * TIMEOUT_S


def main() -> None:
    args = parse_arguments()
    allow_all_files()
    needed = [*BASIC_PROGRAMS, "portcullis-web"] if args.one_host else list(PACKAGES)
    with open_bench(args, needed=needed) as bench, Servers() as servers:
        if args.log:
            servers.callback(lambda: print(servers.output(), end="", file=args.log, flush=True))
        has_passed = measure(args, bench, servers)
    sys.exit(0 if has_passed else 1)


def measure(args: argparse.Namespace, bench: Bench, servers: Servers) -> bool:
    """Returns whether the benchmark has passed."""
    if args.one_host:
        return find_highest_rate(args, bench, one_host.start(servers, bench.programs).http)
    require_disk(servers.directory)
    deployment = Deployment(servers, bench.programs, args.history_orders)
    if args.highest_rate:
        return find_highest_rate(args, bench, deployment.proxy.http)
    return run_with_kills(args, bench, deployment)


def run_with_kills(args: argparse.Namespace, bench: Bench, deployment: Deployment) -> bool:
    """Returns whether all targets are met."""
    with steal_cores(bench.allowed_cores, args.steal, args.seconds + OVERRUN_S_MAX):
        killed = block.play_with_kills(bench.perf, deployment, args.rate, args.seconds)
    run = killed.run
    print(f"{args.rate} requests/s for {args.seconds:g} s {describe_setup(args, bench)}:\n\n{report.render_load(run)}")
    print(f"PgBouncer passed on {deployment.count_pooled_queries()} queries.\n")
    print(report.render_cpu_time(len(run.outcomes), killed.cpu_s_by_group, run.generator_cpu_s), end="\n\n", flush=True)

    evidence = audit.collect_evidence(deployment)
    violations = audit.find_violations(run.outcomes, evidence)
    print(report.render_audit(run.outcomes, evidence, violations), end="\n\n")
    targets = report.check_targets(run.outcomes, violations)
    for target, is_met in targets.items():
        print(f"{'met' if is_met else 'MISSED'}: {target}")
    return all(targets.values())


def find_highest_rate(args: argparse.Namespace, bench: Bench, port: int) -> bool:
    """Returns whether any rate holds."""
    with steal_cores(bench.allowed_cores, args.steal, (search.STEPS_MAX + 1) * (args.seconds + OVERRUN_S_MAX)):
        bracket, steps = block.search_rate(bench.perf, port, args.rate, args.seconds)
    print(f"Steps of {args.seconds:g} s {describe_setup(args, bench)}:\n\n{search.render_steps(steps)}\n")
    if bracket.held:
        print(search.render_step_cpu_time(bracket.held), end="\n\n")
    print(search.render_result(bracket, args.steal))
    return bracket.held is not None


def describe_setup(args: argparse.Namespace, bench: Bench) -> str:
    stolen = f", {100 * args.steal:g} % of each taken" if args.steal else ""
    history = "the default history" if args.history_orders is None else f"--history-orders {args.history_orders}"
    deployment = "one host and one web gateway" if args.one_host else history
    return f"on {bench.cores} cores ({cpu.model()}{stolen}), with {deployment}"


def parse_arguments() -> argparse.Namespace:
    parser = plain_parser(__doc__)
    add = parser.add_argument
    text = f"requests/s, or those of the first step (default: {block.RATE}; with --one-host, {block.ONE_HOST_RATE})"
    add("--rate", metavar="R", type=within(int, search.BOUNDS.low, search.BOUNDS.high), help=text)
    text = f"duration of the run (default: {RUN_S}), or of each step of the search (default: {block.STEP_S})"
    add("--seconds", metavar="S", type=within(float, 3, 1800), default=None, help=text)
    add("--highest-rate", action="store_true", help="search for the highest rate, without kills")
    add("--one-host", action="store_true", help="search for the highest rate of one host and one web gateway")
    text = "pass this option to the web gateways; with 100, the history comes from PostgreSQL"
    add("--history-orders", metavar="N", type=within(int, 100, 100_000_000), help=text)
    text = "take this share of each core away with real-time processes, such as 0.5; needs root"
    add("--steal", metavar="SHARE", type=within(float, 0, SHARE_MAX), default=0, help=text)
    add("--log", metavar="FILE", type=argparse.FileType("w"), help="save the output of all servers")
    add_bin(parser)
    args = parser.parse_args()
    args.highest_rate |= args.one_host
    if args.one_host and args.history_orders:
        parser.error("--one-host starts no database: leave out --history-orders")
    if args.rate is None:
        args.rate = block.ONE_HOST_RATE if args.one_host else block.RATE
    if args.seconds is None:
        args.seconds = block.STEP_S if args.highest_rate else RUN_S
    return args
