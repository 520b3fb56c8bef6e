"""portcullis beside Philadelphia, Artio and an older build in an open loop, in the shuffled rounds of `rounds.py`.

Every server gets the same sessions, requests and arrival times, and sends one ExecutionReport for each request. The
others have no order book, so the requests are orders and their cancels. Each has one hot thread, which polls on a core
of its own. On loopback, a server's send also runs the client's TCP. From afar it does not: each server is behind a veth
pair, and the generator bypasses the kernel.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from scripts.rig.programs import Command

from . import curves, fix_servers, floor, open_loop, rounds, tables, waiting, xdp
from .bench import Bench, Result
from .fix_servers import Server
from .open_loop import OpenLoop, Point, checked
from .processes import fail, progress
from .venue import Setup, Venue

RATES = [10_000, 25_000]
ROUND_S = 0.2
WARM_UP_STEP_S = 0.3
IMAGE = "images/fix-latency.svg"
FLOW = ["--mix", "order-cancel"]


@dataclass(frozen=True)
class Entrant:
    name: str
    server: Server
    # Of portcullis.
    transport: str = "auto"

    @property
    def old(self) -> "Entrant":
        return Entrant(self.name.replace(", process", "") + ", old build", fix_servers.OLD, self.transport)


@dataclass(frozen=True)
class Comparison:
    # By the names of `--servers`.
    entrants: dict[str, Entrant]
    rates: Sequence[int]
    rounds: int
    # The measure and the percentile of each heading: of the times, and of the ratios to Philadelphia.
    times: dict[str, tuple[str, str]]
    ratios: dict[str, tuple[str, str]]
    is_afar: bool = False


def headings(title: str, measure: str) -> dict[str, tuple[str, str]]:
    return {f"{title} {at}": (measure, at) for at in ("p50", "p99")}


KEYS = ("portcullis", "philadelphia", "artio-log", "floor")
ENTRANTS = {key: Entrant(fix_servers.SERVERS[key].name, fix_servers.SERVERS[key]) for key in KEYS}
VENUE, PHILADELPHIA, ARTIO, FLOOR = ENTRANTS.values()
BYPASSED_FLOOR = replace(FLOOR.server, command=lambda at: fix_servers.responder(at, "--bypass"))
UNPAUSED = headings("unpaused", "unpaused")
LOOPBACK = Comparison(ENTRANTS, RATES, 60, open_loop.LATENCIES, headings("wire", "wire"))
AFAR_ENTRANTS = {
    "uring": Entrant("portcullis, io_uring", VENUE.server, "uring"),
    "xdp": Entrant("portcullis, AF_XDP", VENUE.server, "xdp"),
    "philadelphia": PHILADELPHIA,
    "artio-log": ARTIO,
    "floor": Entrant("floor, kernel TCP", FLOOR.server),
    "floor-xdp": Entrant("floor, AF_XDP", BYPASSED_FLOOR),
}
AFAR_RATES = [10_000, 50_000, 100_000]
AFAR = Comparison(AFAR_ENTRANTS, AFAR_RATES, 18, UNPAUSED, UNPAUSED | headings("all", "wire"), is_afar=True)

Points = dict[tuple[int, Entrant], Point]


@dataclass(frozen=True)
class Started:
    """A server that is warm."""

    pids: Sequence[int]
    # One turn, with a rate and a seed.
    measure: Callable[[int, int], Result]


def generate_block(bench: Bench, loop: OpenLoop, comparison: Comparison, page: Path, old: Bench | None) -> str:
    short = rounds.shortened(bench, per_round=comparison.rounds // 3, seconds=ROUND_S)
    short_old = replace(short, programs=old.programs) if old else None
    return generate(short, loop, comparison, old=short_old, page=None if comparison.is_afar else page)


def generate(
    bench: Bench,
    loop: OpenLoop,
    comparison: Comparison,
    keys: Sequence[str] | None = None,
    *,
    old: Bench | None = None,
    page: Path | None = None,
) -> str:
    """`old` adds its venue with each transport, whatever the `keys`. With a page, also writes a plot relative to it."""
    waiting.require_separate(loop.cores)
    if comparison.is_afar and (obstacle := xdp.obstacle()):
        fail(f"the generator cannot bypass the kernel, because {obstacle}", "measure on loopback instead")
    rates = loop.rates or comparison.rates
    named = [comparison.entrants[key] for key in keys or comparison.entrants]
    builds = {each: bench for each in named if fix_servers.installed([each.server])}
    if old:
        builds |= {each.old: old for each in comparison.entrants.values() if each.server == VENUE.server}
    with ExitStack() as stack:
        stack.enter_context(open_loop.receive_timestamps())
        started: dict[Entrant, Started] = {}
        for each, build in builds.items():
            progress(f"FIX servers, open loop: starting {each.name}")
            started[each] = stack.enter_context(running(build, loop, each, max(rates), is_afar=comparison.is_afar))
            rounds.suspend(started[each].pids)
        points = measure(bench, started, rates)
    omit_disturbed_floors(bench, points)
    notes = tables.paragraph(rounds.method(bench), fix_servers.versions([each.server for each in started]), loop.note())
    text = "\n\n".join(filter(None, [latency_table(comparison, points), old_build_table(comparison, points), notes]))
    if page is None:
        return text
    plot(points, page.parent / IMAGE)
    return f"![Wire latency of each FIX server against the offered rate]({IMAGE})\n\n{text}"


@contextmanager
def running(bench: Bench, loop: OpenLoop, entrant: Entrant, warm_up_rate: int, *, is_afar: bool) -> Iterator[Started]:
    with ExitStack() as stack:
        network = stack.enter_context(xdp.veth(is_client_bypassed=True)) if is_afar else xdp.LOOPBACK
        flow = [*FLOW, "--bypass"] if is_afar else FLOW

        def load(target: Command, rate: int, seed: int) -> Result:
            options = [*target, *loop.options(rate), *flow, "--seed", str(seed)]
            return checked(bench.load(options, warm_up_s=rounds.RESUME_S, prefix=network.prefix))

        def warm_up(target: Command) -> None:
            bench.load([*target, *loop.options(warm_up_rate), *flow], seconds=WARM_UP_STEP_S, prefix=network.prefix)

        if entrant.server.command:
            rival = stack.enter_context(fix_servers.running(bench, loop.cores, entrant.server, warm_up, network))
            yield Started([rival.pid], partial(load, rival.target))
            return

        setup = Setup(
            flow=[*FLOW, "--sessions", str(open_loop.SESSIONS)],
            settings=[waiting.POLL_SETTING, *loop.settings],
            cores=loop.cores,
            transport=entrant.transport,
            network=network,
        )
        venue = stack.enter_context(Venue.running(bench, setup))
        waiting.require_polling(venue.banner)
        warm_up(venue.target)
        venue.wait_until_idle()

        def load_venue(rate: int, seed: int) -> Result:
            result = load(venue.target, rate, seed)
            venue.wait_until_idle()
            return result

        yield Started(venue.pids, load_venue)


def measure(bench: Bench, started: dict[Entrant, Started], rates: Sequence[int]) -> Points:
    """The rates have separate rounds, so that the turns which are compared stay close in time."""
    points: Points = {}
    for rate in rates:
        turns = {each: rounds.Turn(server.pids, partial(server.measure, rate)) for each, server in started.items()}
        for each, results in rounds.play(bench, f"FIX servers at {rate} requests/s", turns).items():
            points[rate, each] = Point(rate, results)
    return points


def omit_disturbed_floors(bench: Bench, points: Points) -> None:
    """Judges the floor by its medians. A round cannot be repeated for one server, and a few bad ones move no median."""
    for rate in [rate for rate, each in points if each == FLOOR]:
        typical = floor.typical_round(points[rate, FLOOR].rounds)
        venues = [floor.typical_round(points[rate, VENUE].rounds)] if (rate, VENUE) in points else []
        if evidence := floor.evidence(typical, floor.latency_flaws(typical, venues, [], "wire")):
            floor.omit(f"FIX servers at {rate} requests/s", bench, f"because the floor is disturbed: {evidence}")
            del points[rate, FLOOR]


def times_us(point: Point, measure: str, at: str) -> dict[int, float]:
    """By round. A round in which the generator was always paused has no unpaused wire time."""
    times = [(each[measure] or {}).get("wire") if measure == "unpaused" else each[measure] for each in point.rounds]
    return {number: each[f"{at}_ns"] / 1000 for number, each in enumerate(times) if each}


def cell(values: Collection[float], text: Callable[[float], str]) -> str:
    return tables.with_interval(values, text) if values else ""


def ratio_cell(point: Point, reference: Point | None, measure: str, at: str) -> str:
    own = times_us(point, measure, at)
    other = times_us(reference, measure, at) if reference and reference is not point else {}
    return cell([own[number] / other[number] for number in own if number in other], tables.hundredths)


def latency_table(comparison: Comparison, points: Points) -> str:
    rows = []
    for (rate, each), point in points.items():
        cells = [cell(times_us(point, *column).values(), tables.tenths) for column in comparison.times.values()]
        cells += [ratio_cell(point, points.get((rate, PHILADELPHIA)), *column) for column in comparison.ratios.values()]
        if comparison.is_afar:
            shares = [100 * (result["unpaused"] or {}).get("share", 0) for result in point.rounds]
            cells.append(cell(shares, tables.whole))
        rows.append([each.name, point.rate_cell, *cells])
    header = ["server", "requests/s", *(f"{heading} µs" for heading in comparison.times)]
    header += [f"{heading} / Philadelphia" for heading in comparison.ratios]
    return tables.table([*header, "unpaused, %"] if comparison.is_afar else header, rows)


def old_build_table(comparison: Comparison, points: Points) -> str:
    """The ratios of the venue to the old build. Empty without one."""
    columns = comparison.times | comparison.ratios
    rows = []
    for (rate, each), point in points.items():
        if old := points.get((rate, each.old)):
            rows.append([each.name, point.rate_cell, *(ratio_cell(point, old, *column) for column in columns.values())])
    return tables.table(["ratio to the old build", "requests/s", *columns], rows) if rows else ""


def plot(points: Points, image: Path) -> None:
    """Without the old build."""
    by_server: curves.Curves = {}
    for (_, each), point in points.items():
        if each != VENUE.old:
            by_server.setdefault(each.name, []).append(point)
    curves.plot(curves.install_matplotlib(), by_server, image, curves.PANELS[:2], measure="wire")
