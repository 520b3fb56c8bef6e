"""portcullis beside Philadelphia and Artio in an open loop.

Every server gets the same sessions, requests and arrival times, and sends one ExecutionReport for each request. The
others have no order book, so the requests are orders and their cancels. Each has one hot thread on a core of its own.
"""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

from . import fix_servers, open_loop, rivals, tables
from .bench import Bench, Result
from .fix_servers import Server
from .open_loop import OpenLoop, Point, checked
from .processes import Command, cpu_ns_by_thread_id, progress

RATES = [10_000, 50_000]
SERVERS = [
    fix_servers.SERVERS["portcullis"],
    replace(fix_servers.SERVERS["philadelphia"], command=lambda at: [*fix_servers.philadelphia(at), "spin"]),
    replace(fix_servers.SERVERS["artio"], command=lambda at: fix_servers.artio(at, is_fused=True)),
    replace(fix_servers.SERVERS["artio-log"], command=lambda at: fix_servers.artio(at, "log", is_fused=True)),
    replace(fix_servers.SERVERS["floor"], command=lambda at: [at.bench.perf, "answers", at.port, "--spin"]),
]
WARM_UP_STEP_S = 0.3


def generate(bench: Bench, loop: OpenLoop) -> str:
    rates = loop.rates or RATES
    points = {(rate, server.name): Point(rate, []) for rate in rates for server in SERVERS}
    for number in bench.each_round("FIX servers, open loop"):
        for server in SERVERS:
            progress(f"FIX servers, open loop: round {number + 1} of {bench.rounds}, {server.name}")
            with running(bench, loop, server, max(rates)) as target:
                for rate in rates:
                    points[rate, server.name].rounds.append(checked(load(bench, loop, target, rate)))
    rows = ([name, *point.cells()] for (_, name), point in points.items())
    notes = tables.paragraph(
        f"{bench.method()} of {bench.seconds:g} s.",
        f"Versions: Philadelphia {rivals.version('philadelphia')}, Artio {rivals.version('artio')}.",
        "" if all(point.is_sustained for point in points.values()) else open_loop.SATURATION_DEFINITION,
        loop.note(),
    )
    return f"{tables.table(['server', *open_loop.HEADER], rows)}\n\n{notes}"


def load(bench: Bench, loop: OpenLoop, target: Command, rate: int, seconds: float | None = None) -> Result:
    return bench.load([*target, *loop.options(rate), "--mix", "order-cancel"], seconds=seconds)


@contextmanager
def running(bench: Bench, loop: OpenLoop, server: Server, rate: int) -> Iterator[Command]:
    """Starts, warms up and pins a server. Yields the load generator's options for it."""
    if server.command is None:
        yield loop.new_venue(bench)
        return
    with fix_servers.launched(bench, server) as (target, pid):

        def warm_up() -> None:
            load(bench, loop, target, rate, WARM_UP_STEP_S)

        if server.java:
            rivals.warm_up(server.name, [pid], warm_up)
        pin(loop, threads_by_cpu_time(pid, warm_up))
        yield target


def threads_by_cpu_time(pid: int, work: Callable[[], None]) -> list[int]:
    """The thread IDs of a process. The busiest during `work` comes first."""
    before = cpu_ns_by_thread_id(pid)
    work()
    used = {thread: ns - before.get(thread, 0) for thread, ns in cpu_ns_by_thread_id(pid).items()}
    return sorted(used, key=used.__getitem__, reverse=True)


def pin(loop: OpenLoop, threads: Sequence[int]) -> None:
    """Places a server's threads as `load --cores` places those of portcullis."""
    hot, *others = threads
    os.sched_setaffinity(hot, {loop.server_core})
    remaining = os.sched_getaffinity(0) - {loop.client_core, loop.server_core}
    for thread in others:
        os.sched_setaffinity(thread, remaining or {loop.client_core})
