"""portcullis beside other FIX servers, with the same client and the same orders and cancels, in a closed loop.

The servers take turns in the shuffled rounds of `rounds.py`. This measures throughput; fix_open_loop.py has latency.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from tempfile import TemporaryDirectory

from scripts.rig.ports import free_port
from scripts.rig.programs import Command

from . import floor, rivals, rounds, tables, waiting, xdp
from .bench import Bench, Cores, Result
from .processes import fail, progress, spawn, warn
from .venue import Setup, Venue

# The result of each round, by server name.
Results = dict[str, list[Result]]

DEPTH = 256
ROUND_S = 0.3
FLOW = ["--sessions", "1", "--mix", "order-cancel"]
QUICKFIX_PACKAGES = "g++ libquickfix-dev"


@dataclass(frozen=True)
class Launch:
    """What a server's command line is made from."""

    bench: Bench
    port: str
    data: str
    shared_memory: str
    # The two QuickFIX servers ignore it.
    address: str = xdp.LOOPBACK.address


@dataclass(frozen=True)
class Rival:
    """A running server that is warm and pinned."""

    pid: int
    # The load generator's options for it.
    target: Command


@dataclass(frozen=True)
class Server:
    name: str
    survives: str
    # portcullis has a durability level. The others have a command.
    durability: str = ""
    command: Callable[[Launch], Command] | None = None
    # Its directory in perf/rival, if it runs in a JVM.
    java: str = ""
    # QuickFIX has no option to poll, and several threads on a request's path, so it blocks and is not pinned.
    polls: bool = True


def philadelphia(launch: Launch) -> Command:
    return [*rivals.java("philadelphia", "512m"), "Acceptor", launch.port, launch.address]


def artio(launch: Launch, *options: str) -> Command:
    arguments = [launch.port, launch.address, launch.data, f"{launch.shared_memory}/aeron", *options]
    # Like the other rivals, it does not validate messages against a dictionary.
    properties = ["-Dfix.codecs.no_validation=true", *rivals.AERON_TIMEOUTS]
    return [*rivals.java("artio", "512m"), *properties, "Acceptor", *arguments]


def quickfixj(launch: Launch, *options: str) -> Command:
    return [*rivals.java("quickfixj", "4g"), "Acceptor", launch.port, *options]


def quickfix(launch: Launch, *options: str) -> Command:
    return [rivals.build_quickfix(), launch.port, *options]


def responder(launch: Launch, *options: str) -> Command:
    return [launch.bench.perf, "answers", launch.port, "--address", launch.address, "--spin", *options]


SERVERS = {
    "portcullis": Server("portcullis, process", "`kill -9`", durability="process"),
    "portcullis-disk": Server("portcullis, disk", "power loss", durability="disk"),
    "philadelphia": Server("Philadelphia", "nothing", command=philadelphia, java="philadelphia"),
    "artio": Server("Artio", "nothing", command=artio, java="artio"),
    "artio-log": Server("Artio with its log", "`kill -9`", command=lambda at: artio(at, "log"), java="artio"),
    "quickfixj": Server("QuickFIX/J, memory", "nothing", command=quickfixj, java="quickfixj", polls=False),
    "quickfixj-files": Server(
        "QuickFIX/J, files", "`kill -9`", command=lambda at: quickfixj(at, at.data), java="quickfixj", polls=False
    ),
    "quickfix": Server("QuickFIX C++, memory", "nothing", command=quickfix, polls=False),
    "quickfix-files": Server("QuickFIX C++, files", "`kill -9`", command=lambda at: quickfix(at, at.data), polls=False),
    "floor": Server("floor", "nothing", command=responder),
}
FLOOR = SERVERS["floor"]
REFERENCE = SERVERS["philadelphia"]
VENUE = SERVERS["portcullis"]
OLD = replace(VENUE, name="portcullis, old build")
# For the page: each rival once, with the durability that is closest to `process`.
PAGE_SERVERS = "portcullis portcullis-disk philadelphia artio-log quickfixj-files quickfix-files floor".split()


def missing_packages(server: Server) -> str:
    if server.java:
        return "" if rivals.has_java() else rivals.JAVA_PACKAGES
    return QUICKFIX_PACKAGES if server.name.startswith("QuickFIX C++") and not rivals.QUICKFIX_HEADER.exists() else ""


def installed(servers: Iterable[Server]) -> list[Server]:
    """Those that can be built here."""
    found = []
    for server in servers:
        if packages := missing_packages(server):
            warn(f"not measured: {server.name} (apt-get install {packages})")
        else:
            found.append(server)
    return found


def select(keys: Sequence[str] | None) -> list[Server]:
    """The named servers, or all that can be built here."""
    for key in keys or ():
        if packages := missing_packages(SERVERS[key]):
            fail(f"{SERVERS[key].name} is not installed", f"apt-get install {packages}")
    return installed(SERVERS[key] for key in keys or SERVERS)


def generate(bench: Bench, cores: Cores, old: Bench | None = None) -> str:
    """`old` adds a row for its venue."""
    short = rounds.shortened(bench, per_round=10, seconds=ROUND_S)
    servers = installed(SERVERS[key] for key in PAGE_SERVERS) + ([OLD] if old else [])
    return report(short, servers, measure(short, cores, servers, old=old))


def measure(
    bench: Bench, cores: Cores, servers: Sequence[Server], depth: int = DEPTH, *, old: Bench | None = None
) -> Results:
    """Runs each server with `depth` requests in flight."""
    waiting.require_separate(cores)
    turns = {}
    with ExitStack() as stack:
        for server in servers:
            progress(f"FIX servers: starting {server.name}")
            build = old if old and server == OLD else bench
            turns[server.name] = stack.enter_context(prepared_turn(build, cores, server, depth))
            rounds.suspend(turns[server.name].pids)
        results = rounds.play(bench, "FIX servers", turns)
    if FLOOR in servers:
        typical = floor.typical_round(results[FLOOR.name], "latency")
        venues = [floor.typical_round(results[server.name], "latency") for server in servers if server.durability]
        if evidence := floor.evidence(typical, floor.throughput_flaws(typical, venues)):
            floor.omit("FIX servers", bench, f"because the floor is disturbed: {evidence}")
            del results[FLOOR.name]
    return results


@contextmanager
def prepared_turn(bench: Bench, cores: Cores, server: Server, depth: int) -> Iterator[rounds.Turn[Result]]:
    """Starts a server and warms it up."""
    pinning = cores.options if server.polls else []

    def load(target: Command) -> Result:
        return bench.load([*target, *FLOW, *pinning, "--depth", str(depth)], warm_up_s=rounds.RESUME_S)

    if server.command:
        with running(bench, cores, server, load) as rival:
            yield rounds.Turn([rival.pid], lambda _: load(rival.target))
        return

    setup = Setup(FLOW, [waiting.POLL_SETTING], cores, server.durability)
    with Venue.running(bench, setup) as venue:

        def load_venue() -> Result:
            """Orders do not wait for the shadow engine, so the time that it needs afterwards lowers the rate."""
            result = load(venue.target)
            load_s = rounds.RESUME_S + bench.seconds
            return result | {"answered_per_s": result["answered_per_s"] * load_s / (load_s + venue.catch_up_s())}

        waiting.require_polling(venue.banner)
        load_venue()
        yield rounds.Turn(venue.pids, lambda _: load_venue())


@contextmanager
def running(
    bench: Bench,
    cores: Cores,
    server: Server,
    warm_up: Callable[[Command], object],
    network: xdp.Network = xdp.LOOPBACK,
) -> Iterator[Rival]:
    """Starts, warms up and pins a server that has a command."""
    assert server.command
    port = free_port()
    with TemporaryDirectory(dir=bench.scratch) as data, rivals.aeron_directory() as shared_memory:
        command = server.command(Launch(bench, str(port), data, shared_memory, network.address))
        with spawn(server.name, [*network.server_prefix, *bench.taskset, *command]) as child:
            child.wait_until_ready()
            target = ["--connect", f"{network.address}:{port}", "--pid", str(child.pid)]
            if server.java:
                rivals.warm_up(server.name, [child.pid], lambda: warm_up(target))
            if server.polls:
                waiting.pin(bench, cores, child.pid, lambda: warm_up(target))
            yield Rival(child.pid, target)


def report(bench: Bench, servers: Sequence[Server], results: Results, depth: int = DEPTH) -> str:
    servers = [server for server in servers if server.name in results]

    def rate_ratio(server: Server, reference: Server) -> str:
        return tables.ratio_interval(*(tables.rates(results[side.name]) for side in (server, reference)))

    def row(server: Server) -> list[str]:
        full = results[server.name]
        threads = tables.busy_threads(full)
        return [
            server.name,
            server.survives,
            waiting.POLLING if server.polls else waiting.BLOCKING,
            f"{threads}{tables.oversubscription_mark(threads, bench.cores)}",
            tables.with_interval(tables.rates(full)),
            rate_ratio(server, REFERENCE) if REFERENCE in servers and server != REFERENCE else "",
            tables.with_interval((result["venue_cpu_ns_per_request"] / 1000 for result in full), tables.tenths),
        ]

    header = ["server", "survives", "idle strategy", "busy threads"]
    header += [f"requests/s, {depth} in flight", f"rate / {REFERENCE.name}", "CPU µs per request"]
    table = tables.table(header, map(row, servers))
    notes = tables.paragraph(
        rounds.method(bench),
        f"The rate with `process` is {rate_ratio(VENUE, OLD)} of the old build's." if OLD in servers else "",
        versions(servers),
        "The CPU time of a server that polls includes the polling.",
        tables.oversubscription_note(table, bench.cores),
    )
    return f"{table}\n\n{notes}"


def versions(servers: Sequence[Server]) -> str:
    titles = {"philadelphia": "Philadelphia", "artio": "Artio", "quickfixj": "QuickFIX/J"}
    measured = {server.java for server in servers}
    listed = ", ".join(f"{title} {rivals.version(name)}" for name, title in titles.items() if name in measured)
    return listed and f"Versions: {listed}."
