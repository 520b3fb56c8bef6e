"""Open-loop latency against rate for each transport, up to the first rate that it cannot sustain."""

import json
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from . import tables, xdp
from .bench import INSTALL, Bench, Result
from .processes import Command, run, warn

SESSIONS = 16
RATES = [1000 * thousands for thousands in (10, 50, 100, 200, 300, 450, 650, 1000, 1500, 2200, 3300, 5000)]
# A rate is sustained if no request is lost, and responses arrive at this share of it.
SUSTAINED_SHARE = 0.98
IMAGE = "images/latency-by-rate.svg"


@dataclass(frozen=True)
class Point:
    """All rounds of one transport at one rate."""

    rate: int
    rounds: list[Result]

    @property
    def is_sustained(self) -> bool:
        lost = any(result["lost"] for result in self.rounds)
        return not lost and tables.rate(self.rounds) >= SUSTAINED_SHARE * self.rate

    @property
    def latency_us(self) -> dict[str, float]:
        return {
            "p50": tables.latency_us(self.rounds, "p50"),
            "p99": tables.latency_us(self.rounds, "p99"),
            "p99.9": tables.latency_us(self.rounds, "p99_9"),
            "maximum": max(result["latency"]["max_ns"] for result in self.rounds) / 1000,
        }


Curves = dict[str, list[Point]]


def generate(bench: Bench, page: Path) -> str:
    """Measures, and writes the plot relative to `page`."""
    python = Path(run([INSTALL, "python", "matplotlib"]).strip()) / "bin/python"

    def over_loopback(transport: str, options: Command) -> Result:
        return bench.load([*bench.new_venue("process"), "--transport", transport, *options])

    transports: dict[str, Callable[[Command], Result]] = {
        f"{name}, loopback": partial(over_loopback, name) for name in ("uring", "mio")
    }
    with ExitStack() as stack:
        if obstacle := xdp.obstacle():
            warn(f"not measured: xdp, because {obstacle}")
        else:
            transports["xdp, veth"] = stack.enter_context(xdp.network(bench, SESSIONS)).load
        curves = sweep(bench, transports)
    plot(python, curves, page.parent / IMAGE)
    return report(bench, curves, obstacle)


def sweep(bench: Bench, transports: dict[str, Callable[[Command], Result]]) -> Curves:
    curves: Curves = {name: [] for name in transports}
    for rate in RATES:
        points = {name: Point(rate, []) for name, curve in curves.items() if not curve or curve[-1].is_sustained}
        options = ["--sessions", str(SESSIONS), "--mix", "trade", "--funded", "--rate", str(rate)]
        for _ in bench.each_round(f"curves, {rate} requests/s"):
            for name, point in points.items():
                point.rounds.append(transports[name](options))
        for name, point in points.items():
            curves[name].append(point)
    return curves


def plot(python: Path, curves: Curves, image: Path) -> None:
    data = {
        name: [{"rate": point.rate, "sustained": point.is_sustained, **point.latency_us} for point in curve]
        for name, curve in curves.items()
    }
    image.parent.mkdir(exist_ok=True)
    run([python, "-I", Path(__file__).with_name("plot.py"), image], stdin=json.dumps(data))


def report(bench: Bench, curves: Curves, xdp_obstacle: str | None) -> str:
    def row(name: str, point: Point) -> list[str]:
        lost = sum(result["lost"] for result in point.rounds)
        achieved = tables.figure(tables.rate(point.rounds))
        if not point.is_sustained:
            achieved += f" (saturated, {lost} lost)" if lost else " (saturated)"
        return [name, tables.figure(point.rate), achieved, *map(tables.figure, point.latency_us.values())]

    header = ["transport", "offered requests/s", "achieved requests/s", "p50 µs", "p99 µs", "p99.9 µs", "maximum µs"]
    table = tables.table(header, (row(name, point) for name, curve in curves.items() for point in curve))
    notes = tables.paragraph(
        f"{bench.method()} of {bench.seconds:g} s; the maximum is that of all rounds.",
        f"A transport is saturated (hollow markers) when it achieves less than {SUSTAINED_SHARE * 100:.0f} % of the",
        "offered rate or loses a request. Its latency then depends on the length of the run.",
        f"`xdp` was not measured, because {xdp_obstacle}." if xdp_obstacle else "",
    )
    return f"![Latency percentiles against the offered rate, for each transport]({IMAGE})\n\n{table}\n\n{notes}"
