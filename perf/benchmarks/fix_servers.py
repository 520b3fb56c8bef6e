"""portcullis beside other FIX servers, with the same client and the same orders and cancels."""

import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from tempfile import TemporaryDirectory

from scripts.rig.ports import free_port
from scripts.rig.programs import Command

from . import floor, rivals, shadow, tables, waiting, xdp
from .bench import Bench, Cores, Result
from .processes import fail, progress, run, spawn, warn

# The result at each depth.
Round = dict[int, Result]
# By server name.
Results = dict[str, list[Round]]

DEPTH = 256
QUICKFIX_PACKAGES = "g++ libquickfix-dev"
# Artio must survive being suspended between its turns. Aeron requires the last timeout to exceed the first.
AERON_TIMEOUTS = [
    "-Daeron.client.liveness.timeout=3600s",
    "-Daeron.image.liveness.timeout=3600s",
    "-Daeron.driver.timeout=3600000",
    "-Daeron.archive.connect.timeout=3600s",
    "-Daeron.publication.unblock.timeout=7200s",
]
BLOCKING_NOTE = (
    "A server that can only block is not pinned. Its latency with 1 in flight is left out, because it includes waking "
    "a CPU, which the others avoid."
)


@dataclass(frozen=True)
class Launch:
    """What a server's command line is made from."""

    bench: Bench
    port: str
    data: str
    shared_memory: str
    # Only Philadelphia listens elsewhere than on loopback.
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
    # portcullis has a durability level, and the load generator starts it. The others have a command.
    durability: str = ""
    command: Callable[[Launch], Command] | None = None
    # Its directory in perf/rival, if it runs in a JVM.
    java: str = ""
    # QuickFIX has no option to poll, and several threads on a request's path, so it blocks and is not pinned.
    polls: bool = True


def philadelphia(launch: Launch) -> Command:
    return [*rivals.java("philadelphia", "512m"), "Acceptor", launch.port, launch.address]


def artio(launch: Launch, *options: str) -> Command:
    arguments = [launch.port, launch.data, f"{launch.shared_memory}/aeron", *options]
    # Like the other rivals, it does not validate messages against a dictionary.
    properties = ["-Dfix.codecs.no_validation=true", *AERON_TIMEOUTS]
    return [*rivals.java("artio", "512m"), *properties, "Acceptor", *arguments]


def quickfixj(launch: Launch, *options: str) -> Command:
    return [*rivals.java("quickfixj", "4g"), "Acceptor", launch.port, *options]


def quickfix(launch: Launch, *options: str) -> Command:
    return [rivals.build_quickfix("acceptor"), launch.port, "threaded", *options]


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
    "quickfix-files": Server(
        "QuickFIX C++, files", "`kill -9`", command=lambda at: quickfix(at, "store", at.data), polls=False
    ),
    "floor": Server("floor", "nothing", command=lambda at: [at.bench.perf, "answers", at.port, "--spin"]),
}
FLOOR = SERVERS["floor"]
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


def generate(bench: Bench, cores: Cores) -> str:
    """Throughput only: the page has latency in fix_open_loop.py and latency.py."""
    servers = installed(SERVERS[key] for key in PAGE_SERVERS)
    results = measure(bench, cores, servers, with_latency=False)
    measured = [server for server in servers if server.name in results]
    return report(bench, measured, results)


def measure(
    bench: Bench, cores: Cores, servers: Sequence[Server], depth: int = DEPTH, *, with_latency: bool = True
) -> Results:
    waiting.require_separate(cores)
    results: Results = {server.name: [] for server in servers}
    for number in bench.each_round("FIX servers"):
        for server in servers:
            progress(f"FIX servers: round {number + 1} of {bench.rounds}, {server.name}")
            results[server.name].append(measure_round(bench, cores, server, depth, with_latency))
    if FLOOR in servers:
        venues = [results[server.name] for server in servers if server.durability]

        def judge(index: int, runs: Round, seen: Sequence[Round]) -> str:
            return disturbance(runs, [rounds[index] for rounds in venues], seen, depth)

        # Repeats only the floor, which cannot favour the venue.
        repeat = partial(measure_round, bench, cores, FLOOR, depth, with_latency)
        if not floor.settle("FIX servers", results[FLOOR.name], bench, judge, repeat):
            del results[FLOOR.name]
    return results


def disturbance(runs: Round, venues: Sequence[Round], seen: Sequence[Round], depth: int) -> str:
    """Judges the two runs of the floor that are divided by: latency with 1 in flight, and throughput."""

    def at(in_flight: int) -> tuple[Result, list[Result], list[Result]]:
        return runs[in_flight], [each[in_flight] for each in venues], [each[in_flight] for each in seen]

    found = [(1, floor.latency_flaws(*at(1), "latency"))] if 1 in runs else []
    found.append((depth, floor.throughput_flaws(*at(depth))))
    texts = [(in_flight, floor.evidence(runs[in_flight], flaws)) for in_flight, flaws in found]
    return "; ".join(f"with {in_flight} in flight, {text}" for in_flight, text in texts if text)


def measure_round(bench: Bench, cores: Cores, server: Server, depth: int, with_latency: bool) -> Round:
    """Starts a server anew, and runs it with `depth` requests in flight; for latency, also with 1 and 64."""
    seconds = dict.fromkeys((1, 64) if with_latency else (), bench.seconds / 2) | {depth: bench.seconds}
    pinning = cores.options if server.polls else []

    def load(target: Command, in_flight: int, duration_s: float) -> Result:
        return bench.load([*target, *pinning, "--depth", str(in_flight)], seconds=duration_s)

    def warm_up(target: Command) -> None:
        load(target, depth, 0.3)
        if with_latency:
            load(target, 1, 0.05)

    if server.command is None:
        venue = [*bench.new_venue(server.durability), "--set", waiting.POLL_SETTING, "--watch"]
        runs = {each: load(venue, each, s) for each, s in seconds.items()}
        waiting.require_polling(runs[depth]["venue"])
        return runs
    with running(bench, cores, server, warm_up) as rival:
        return {each: load(rival.target, each, s) for each, s in seconds.items()}


@contextmanager
def running(
    bench: Bench, cores: Cores, server: Server, warm_up: Callable[[Command], None], network: xdp.Network = xdp.LOOPBACK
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
    has_latency = all(1 in runs for rounds in results.values() for runs in rounds)

    def at(server: Server, in_flight: int) -> list[Result]:
        return [runs[in_flight] for runs in results[server.name]]

    def latencies(server: Server) -> list[str]:
        single = (tables.with_range(tables.latencies_us(at(server, 1), each)) for each in ("p50", "p99"))
        pipelined = tables.with_range(tables.latencies_us(at(server, 64), "p99"))
        return [*(single if server.polls else ("", "")), pipelined]

    def row(server: Server) -> list[str]:
        full = at(server, depth)
        threads = tables.busy_threads(full)
        return [
            server.name,
            server.survives,
            waiting.POLLING if server.polls else waiting.BLOCKING,
            f"{threads}{tables.oversubscription_mark(threads, bench.cores)}",
            *(latencies(server) if has_latency else ()),
            tables.with_range(tables.rates(full)) + (shadow.mark(full) if server.command is None else ""),
            tables.cpu_us(full),
        ]

    def against_floor(venue: Server) -> str:
        rate = tables.ratio_range(*(tables.rates(at(side, depth)) for side in (venue, FLOOR)))
        rate += shadow.mark(at(venue, depth))
        p50 = tables.ratio_range(*(tables.latencies_us(at(side, 1), "p50") for side in (venue, FLOOR)))
        return f"With `{venue.durability}`, the ratio to the floor is {rate} for throughput and {p50} for p50."

    header = ["server", "survives", "idle strategy", "busy threads"]
    header += ["p50 µs, 1 in flight", "p99 µs, 1 in flight", "p99 µs, 64 in flight"] if has_latency else []
    table = tables.table([*header, f"requests/s, {depth} in flight", "CPU µs per request"], map(row, servers))
    notes = tables.paragraph(
        f"{bench.method()} of {bench.seconds:g} s{', and half as long for latency' if has_latency else ''}.",
        *(against_floor(server) for server in servers if server.durability and FLOOR in servers and has_latency),
        versions(servers),
        "The CPU time of a server that polls includes the polling.",
        BLOCKING_NOTE if has_latency and not all(server.polls for server in servers) else "",
        tables.oversubscription_note(table, bench.cores),
        shadow.note(table),
    )
    return f"{table}\n\n{notes}"


def versions(servers: Sequence[Server]) -> str:
    titles = {"philadelphia": "Philadelphia", "artio": "Artio", "quickfixj": "QuickFIX/J"}
    measured = {server.java for server in servers}
    listed = ", ".join(f"{title} {rivals.version(name)}" for name, title in titles.items() if name in measured)
    return listed and f"Versions: {listed}."


def compare_codecs(bench: Bench) -> str:
    """Decoding an order and encoding a report, in portcullis and in QuickFIX C++."""
    codec = rivals.build_quickfix("codec")
    ours, theirs = [], []
    for _ in bench.each_round("codecs"):
        ours.append(bench.measure("codec"))
        theirs.append(json.loads(run([codec, rivals.DICTIONARY])))
    times = {
        "portcullis": [[result[part]["median_ns"] for result in ours] for part in ("decode", "encode")],
        "QuickFIX C++": [[result[part] for result in theirs] for part in ("read_ns", "write_ns")],
    }
    rows = ([name, *map(tables.with_range, parts)] for name, parts in times.items())
    return tables.table(["codec", "decode and validate an order, ns", "encode a report, ns"], rows)
