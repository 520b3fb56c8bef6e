"""Measures a venue on one or three hosts from a client on another, and writes an HTML report.

  scripts/benchmark hosts --venue a.example --client c.example --tune --out report
  scripts/benchmark hosts --via 'ip netns exec' --venue one=10.0.0.1 --client two=10.0.0.2 --out report

It runs open loops at rising rates, until each is saturated: against a floor that does no work, against the venue with
each transport, and with a subscriber of the feed by unicast and by TCP. A transport that a host refuses is named in the
report. Exit status 1: a measurement has failed, or no transport works; the report has the rest.

Hosts need Linux, Python 3.9, two cores, and all TCP and UDP ports open to each other. The venue has well-known
passwords, so use a private network. `xdp` needs root and the setup of docs/xdp.md. Files go to $TMPDIR or /var/tmp.
When the connection to a host closes, also after a failure or Ctrl-C, the host ends its programs, undoes the tuning and
removes the files.
"""

import shlex
import sys
from argparse import Namespace
from contextlib import ExitStack
from pathlib import Path

from .. import curves, open_loop
from ..bench import Bench, core_pair, new_parser, open_bench, rates, subset_of, within
from ..hosts import config, feed, host, report, sweep, testbed
from ..processes import fail

CURVES = (*sweep.TRANSPORTS, *feed.DELIVERIES)
# The book of the realistic flow cannot be divided among more.
THREADS_MAX = 10


def parse() -> Namespace:
    parser = new_parser(__doc__, seconds=5, has_attempts=False)
    add = parser.add_argument
    add("--out", metavar="DIR", type=Path, required=True, help="a new or empty directory for the report")
    add("--no-plot", action="store_true", help="leave out the plot, and do not install matplotlib")
    add = parser.add_argument_group("hosts", "HOST=ADDRESS names another address for the measurement.").add_argument
    add("--venue", metavar="HOST", type=host.place, required=True, action="append", help="three times for a cluster")
    add("--client", metavar="HOST", type=host.place, required=True, help="runs the load generator and the subscriber")
    add("--via", metavar="PREFIX", type=shlex.split, default=host.SSH, help="run as `PREFIX HOST sh` (default: ssh)")
    add("--installed", action="store_true", help="the hosts have the programs in the directory of --bin; copy none")
    add("--tune", action="store_true", help="apply scripts/tune-host during the run; needs root or sudo")
    add("--cores", metavar="CLIENT,SERVER", type=core_pair, help="hot cores (default: the last but one, and the last)")
    add = parser.add_argument_group("load").add_argument
    add("--only", metavar="NAME,...", type=subset_of(CURVES), default=CURVES, help=f"of {', '.join(CURVES)}")
    add("--rates", metavar="R,...", type=rates, default=curves.RATES, help="requests/s (default: 10000 and up)")
    flows = [testbed.FLOOR_FLOW, testbed.REALISTIC_FLOW]
    add("--flow", choices=flows, default=testbed.FLOOR_FLOW, help="realistic has no floor (default: %(default)s)")
    text = f"default: {open_loop.SESSIONS}, or {open_loop.REALISTIC_SESSIONS} for the realistic flow"
    add("--sessions", metavar="N", type=within(int, 1, open_loop.REALISTIC_SESSIONS), help=text)
    add("--threads", metavar="N", type=within(int, 1, THREADS_MAX), default=1, help="of the generator (default: 1)")
    add("--durability", choices=["process", "disk"], default="process", help="default: process")
    add("--set", metavar="KEY=VALUE", action="append", default=[], help="a configuration key of portcullis; repeatable")
    args = parser.parse_args()
    is_realistic = args.flow == testbed.REALISTIC_FLOW
    args.sessions = args.sessions or (open_loop.REALISTIC_SESSIONS if is_realistic else open_loop.SESSIONS)
    if args.sessions < args.threads * (2 if is_realistic else 1):
        parser.error("each of the --threads needs a session, or two for the realistic flow")
    if len(args.venue) not in (1, 3):
        parser.error("give --venue once, or three times")
    if len({place.address for place in [args.client, *args.venue]}) <= len(args.venue):
        parser.error("each host needs an address of its own")
    if args.installed and not args.bin:
        parser.error("--installed needs --bin")
    return args


def prepare(bench: Bench, args: Namespace, stack: ExitStack) -> testbed.Testbed:
    is_realistic = args.flow == testbed.REALISTIC_FLOW
    configuration = config.common(bench.portcullis, args.sessions, args.set, is_realistic=is_realistic)
    client, *venues = (stack.enter_context(host.connect(args.via, place)) for place in [args.client, *args.venue])
    cores = testbed.choose_cores(client, venues, args.cores)
    if args.threads > len(client.cores):
        fail(f"{client.name} has {len(client.cores)} cores", "give --threads no more than that")
    hosts = testbed.Testbed(
        bench, client, venues, cores, args.sessions, args.durability, configuration, args.flow, args.threads
    )
    try:
        for each in (client, *venues):
            testbed.install(each, bench.programs, is_installed=args.installed)
        hosts.check()
        # Tuning needs a core that remains for everything else.
        hot_cores = [core for core in hosts.generator_cores if core not in hosts.spare_client_cores]
        for each in (client, *venues) if args.tune else ():
            testbed.tune(each, hot_cores if each is client else [cores.server])
    except host.ProgramFailure as failure:
        fail(str(failure), "correct the host, or the option that this names")
    return hosts


def main() -> None:
    args = parse()
    try:
        args.out.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        fail(f"cannot create {args.out}: {error.strerror}", "give --out a writable place")
    if any(args.out.iterdir()):
        fail(f"{args.out} is not empty", "give --out a new directory")
    python = None if args.no_plot else curves.install_matplotlib()
    results = sweep.Results()
    with open_bench(args, is_remote=True) as bench, ExitStack() as stack:
        hosts = prepare(bench, args, stack)
        try:
            sweep.sweep(hosts, args.only, sorted(set(args.rates)), results)
        finally:
            stack.close()
            note = open_loop.OpenLoop(hosts.cores, args.rates, args.set).note()
            print(report.write(hosts, results, note, args.out, python))
            print("", *report.warnings(results), f"report: {args.out / 'index.html'}", sep="\n")
    asked = set(args.only) & set(sweep.TRANSPORTS)
    sys.exit(bool(results.failed or (asked and asked <= results.refused.keys())))
