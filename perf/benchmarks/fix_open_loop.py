"""portcullis beside Philadelphia, Artio and an older build in an open loop, in the shuffled rounds of `rounds.py`.

Every server gets the same sessions, requests and arrival times, and sends one ExecutionReport for each request. The
others have no order book, so the requests are orders and their cancels. Each has one hot thread, which polls on a core
of its own. AF_XDP does not work on loopback, so that venue and its reference are each behind a veth pair.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from scripts.rig.programs import Command

from . import curves, fix_servers, floor, open_loop, rounds, running_venue, tables, waiting, xdp
from .bench import Bench, Result
from .fix_servers import Server
from .open_loop import OpenLoop, Point, checked
from .processes import progress, warn

RATES = [10_000, 25_000]
ROUNDS = 60
ROUND_S = 0.2
WARM_UP_STEP_S = 0.3
IMAGE = "images/fix-latency.svg"
FLOW = ["--mix", "order-cancel"]
XDP_NOTE = (
    "With AF_XDP, portcullis bypasses the kernel's TCP, which all rivals use. "
    "Its reference is Philadelphia behind the same kind of veth pair."
)


@dataclass(frozen=True)
class Entrant:
    name: str
    server: Server
    is_behind_veth: bool = False
    # Of portcullis.
    transport: str = "auto"


def entrant(key: str) -> Entrant:
    server = fix_servers.SERVERS[key]
    return Entrant(server.name, server)


VENUE = entrant("portcullis")
OLD = Entrant(fix_servers.OLD.name, fix_servers.OLD)
PHILADELPHIA = entrant("philadelphia")
FLOOR = entrant("floor")
XDP = Entrant("portcullis, AF_XDP on veth", VENUE.server, is_behind_veth=True, transport="xdp")
PHILADELPHIA_ON_VETH = Entrant("Philadelphia, kernel TCP on veth", PHILADELPHIA.server, is_behind_veth=True)
# By the names of `--servers`.
ENTRANTS = {
    "portcullis": [VENUE],
    "philadelphia": [PHILADELPHIA],
    "artio-log": [entrant("artio-log")],
    "floor": [FLOOR],
    "xdp": [XDP, PHILADELPHIA_ON_VETH],
}

Points = dict[tuple[int, Entrant], Point]


@dataclass(frozen=True)
class Started:
    """A server that is warm."""

    pids: Sequence[int]
    # One turn, with a rate and a seed.
    measure: Callable[[int, int], Result]


def generate_block(bench: Bench, loop: OpenLoop, page: Path, old: Bench | None) -> str:
    short = rounds.shortened(bench, per_round=20, seconds=ROUND_S)
    short_old = replace(short, programs=old.programs) if old else None
    return generate(short, loop, select(list(ENTRANTS)), old=short_old, page=page)


def select(keys: Sequence[str]) -> list[Entrant]:
    """The named servers, as far as they can be built here."""
    named = [each for key in keys for each in ENTRANTS[key]]
    installed = fix_servers.installed(dict.fromkeys(each.server for each in named))
    return [each for each in named if each.server in installed]


def generate(
    bench: Bench, loop: OpenLoop, entrants: Sequence[Entrant], *, old: Bench | None = None, page: Path | None = None
) -> str:
    """`old` adds a row for its venue. With a page, also writes a plot relative to it."""
    waiting.require_separate(loop.cores)
    rates = loop.rates or RATES
    with ExitStack() as stack:
        stack.enter_context(open_loop.receive_timestamps())
        started: dict[Entrant, Started] = {}
        xdp_obstacle = xdp.obstacle() if XDP in entrants else None
        for each in [*entrants, OLD] if old else entrants:
            if each.is_behind_veth and xdp_obstacle:
                continue
            progress(f"FIX servers, open loop: starting {each.name}")
            build = old if old and each == OLD else bench
            try:
                started[each] = stack.enter_context(running(build, loop, each, max(rates)))
            except SystemExit as ended:
                if each != XDP or ended.code != 1:
                    raise
                xdp_obstacle = "portcullis could not serve with it on this machine"
                continue
            rounds.suspend(started[each].pids)
        if xdp_obstacle:
            warn(f"not measured: AF_XDP, because {xdp_obstacle}")
        points = measure(bench, started, rates)
    omit_disturbed_floors(bench, points)
    notes = tables.paragraph(
        rounds.method(bench),
        XDP_NOTE if XDP in started else "",
        f"AF_XDP is not measured, because {xdp_obstacle}." if xdp_obstacle else "",
        fix_servers.versions([each.server for each in started]),
        loop.note(),
    )
    text = "\n\n".join(filter(None, [latency_table(points), old_build_table(points), notes]))
    if page is None:
        return text
    plot(points, page.parent / IMAGE)
    return f"![Wire latency of each FIX server against the offered rate]({IMAGE})\n\n{text}"


@contextmanager
def running(bench: Bench, loop: OpenLoop, entrant: Entrant, warm_up_rate: int) -> Iterator[Started]:
    with ExitStack() as stack:
        network = xdp.LOOPBACK
        if entrant.is_behind_veth:
            network = stack.enter_context(xdp.veth())

        def load(target: Command, rate: int, seed: int) -> Result:
            options = [*target, *loop.options(rate), *FLOW, "--seed", str(seed)]
            return checked(bench.load(options, warm_up_s=rounds.RESUME_S, prefix=network.prefix))

        def warm_up(target: Command) -> None:
            bench.load([*target, *loop.options(warm_up_rate), *FLOW], seconds=WARM_UP_STEP_S, prefix=network.prefix)

        if entrant.server.command:
            rival = stack.enter_context(fix_servers.running(bench, loop.cores, entrant.server, warm_up, network))
            yield Started([rival.pid], partial(load, rival.target))
            return

        setup = running_venue.Setup(
            flow=[*FLOW, "--sessions", str(open_loop.SESSIONS)],
            settings=[waiting.POLL_SETTING, *loop.settings],
            cores=loop.cores,
            transport=entrant.transport,
            network=network,
        )
        venue = stack.enter_context(running_venue.running(bench, setup))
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


def latency_table(points: Points) -> str:
    rows = []
    for (rate, each), point in points.items():
        times = [tables.latencies_us(point.rounds, at, measure) for measure, at in open_loop.LATENCIES.values()]
        cells = [tables.with_interval(values) for values in times]
        reference = points.get((rate, PHILADELPHIA_ON_VETH if each.is_behind_veth else PHILADELPHIA))
        ratios = ["", ""]
        if reference and reference is not point:
            ratios = [point.ratio_cell(reference, at, "wire") for at in ("p50", "p99")]
        rows.append([each.name, point.rate_cell, *cells, *ratios])
    return tables.table(["server", *open_loop.BRIEF_HEADER, "wire p50 / Philadelphia", "wire p99 / Philadelphia"], rows)


def old_build_table(points: Points) -> str:
    """The ratio of the venue to the old build. Empty without one."""
    rows = []
    for (rate, each), point in points.items():
        if each == VENUE and (old := points.get((rate, OLD))):
            ratios = [point.ratio_cell(old, at, measure) for measure, at in open_loop.LATENCIES.values()]
            rows.append([each.name, point.rate_cell, *ratios])
    return tables.table(["ratio to the old build", "requests/s", *open_loop.LATENCIES], rows) if rows else ""


def plot(points: Points, image: Path) -> None:
    """Of the servers on loopback, without the old build."""
    by_server: curves.Curves = {}
    for (_, each), point in points.items():
        if not each.is_behind_veth and each != OLD:
            by_server.setdefault(each.name, []).append(point)
    curves.plot(curves.install_matplotlib(), by_server, image, curves.PANELS[:2], measure="wire")
