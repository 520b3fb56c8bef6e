"""portcullis beside Philadelphia and Artio in an open loop.

Every server gets the same sessions, requests and arrival times, and sends one ExecutionReport for each request. The
others have no order book, so the requests are orders and their cancels. Each has one hot thread, which polls on a core
of its own.
"""

from collections.abc import Sequence
from pathlib import Path

from . import curves, fix_servers, floor, open_loop, tables, waiting
from .bench import Bench, Result
from .fix_servers import Server
from .open_loop import OpenLoop, Point, checked
from .processes import Command, progress

RATES = [10_000, 25_000]
IMAGE = "images/fix-latency.svg"
SERVERS = [fix_servers.SERVERS[key] for key in ("portcullis", "philadelphia", "artio-log", "floor")]
VENUE, FLOOR = SERVERS[0], SERVERS[-1]
WARM_UP_STEP_S = 0.3


def generate(bench: Bench, loop: OpenLoop, page: Path | None = None) -> str:
    """With a page, also writes a plot relative to it."""
    waiting.require_separate(loop.cores)
    rates, servers = loop.rates or RATES, fix_servers.installed(SERVERS)
    points = {(rate, server.name): Point(rate, []) for rate in rates for server in servers}
    for number in bench.each_round("FIX servers, open loop"):
        for server in servers:
            progress(f"FIX servers, open loop: round {number + 1} of {bench.rounds}, {server.name}")
            for rate, result in zip(rates, measure(bench, loop, server, rates), strict=True):
                points[rate, server.name].rounds.append(result)
    for rate in rates:
        if not settle_floor(bench, loop, points[rate, FLOOR.name], points[rate, VENUE.name]):
            del points[rate, FLOOR.name]
    rows = ([name, *point.brief_cells()] for (_, name), point in points.items())
    notes = tables.paragraph(f"{bench.method()} of {bench.seconds:g} s.", fix_servers.versions(servers), loop.note())
    text = f"{tables.table(['server', *open_loop.BRIEF_HEADER], rows)}\n\n{notes}"
    if page is None:
        return text
    by_server: curves.Curves = {}
    for (_, name), point in points.items():
        by_server.setdefault(name, []).append(point)
    curves.plot(curves.install_matplotlib(), by_server, page.parent / IMAGE, curves.PANELS[:2], measure="wire")
    return f"![Wire latency of each FIX server against the offered rate]({IMAGE})\n\n{text}"


def settle_floor(bench: Bench, loop: OpenLoop, point: Point, venue: Point) -> bool:
    """Repeats only the floor, which cannot favour the venue."""

    def judge(index: int, result: Result, seen: Sequence[Result]) -> str:
        return floor.evidence(result, floor.latency_flaws(result, [venue.rounds[index]], seen, "wire"))

    def repeat() -> Result:
        return measure(bench, loop, FLOOR, [point.rate])[0]

    return floor.settle(f"FIX servers at {point.rate} requests/s", point.rounds, bench, judge, repeat)


def measure(bench: Bench, loop: OpenLoop, server: Server, rates: Sequence[int]) -> list[Result]:
    """Starts a server, and runs it at each rate."""

    def load(target: Command, rate: int, seconds: float | None = None) -> Result:
        return bench.load([*target, *loop.options(rate), "--mix", "order-cancel"], seconds=seconds)

    def warm_up(target: Command) -> None:
        load(target, max(rates), WARM_UP_STEP_S)

    if server.command is None:
        results = [checked(load(loop.new_venue(bench, waiting.POLL_SETTING), rate)) for rate in rates]
        waiting.require_polling(results[0])
        return results
    with fix_servers.running(bench, loop.cores, server, warm_up) as target:
        return [checked(load(target, rate)) for rate in rates]
