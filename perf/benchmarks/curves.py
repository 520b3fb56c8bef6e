"""Open-loop latency against rate for each transport, up to the first rate that it cannot sustain."""

import json
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path

from . import floor, open_loop, tables, waiting, xdp
from .bench import Bench, install
from .open_loop import OpenLoop, Point, checked
from .processes import run, warn

RATES = [1000 * thousands for thousands in (10, 50, 100, 200, 300, 450, 650, 1000, 1500, 2200, 3300, 5000)]
PAGE_RATES = [50_000]
IMAGE = "images/latency-by-rate.svg"
FLOOR = "floor"
PANELS = ("p50", "p99", "p99.9", "maximum")

Curves = dict[str, list[Point]]


def install_matplotlib() -> Path:
    """Returns a Python that has it."""
    return install("python", "matplotlib") / "bin/python"


def generate(bench: Bench, loop: OpenLoop, page: Path) -> str:
    """Measures, and writes a plot relative to `page` if there are several rates."""
    waiting.require_separate(loop.cores)
    python = install_matplotlib() if len(loop.rates or PAGE_RATES) > 1 else None
    if obstacle := xdp.obstacle():
        warn(f"not measured: xdp, because {obstacle}")
    with nullcontext(xdp.LOOPBACK) if obstacle else xdp.veth() as network:
        curves = sweep(bench, loop, network, ["uring", "mio"] if obstacle else ["uring", "mio", "xdp"])
    rows = ([name, *point.brief_cells()] for name, curve in curves.items() for point in curve)
    notes = tables.paragraph(
        f"{bench.method()} of {bench.seconds:g} s, all on {network.name}.",
        "The plot shows end-to-end latency; hollow markers are saturated." if python else "",
        loop.note(),
    )
    text = f"{tables.table(['transport', *open_loop.BRIEF_HEADER], rows)}\n\n{notes}"
    if python is None:
        return text
    plot(python, curves, page.parent / IMAGE, PANELS[:2])
    return f"![Latency percentiles against the offered rate, for each transport]({IMAGE})\n\n{text}"


def sweep(bench: Bench, loop: OpenLoop, network: xdp.Network, transports: list[str]) -> Curves:
    """The commands for the transports differ only in `--transport`."""
    curves: Curves = {name: [] for name in transports}
    for rate in loop.rates or PAGE_RATES:
        transports = [name for name in transports if all(point.is_sustained for point in curves[name])]
        for name in transports:
            curves[name].append(Point(rate, []))
        options = [*loop.new_venue(bench), *network.options, *loop.options(rate), "--mix", "market", "--funded"]
        for _ in bench.each_round(f"curves, {rate} requests/s"):
            for name in transports:
                result = bench.load([*options, "--transport", name], prefix=network.prefix)
                curves[name][-1].rounds.append(checked(result))
    return curves


def is_disturbed(name: str, point: Point) -> bool:
    """Nothing is divided by this floor, and the sweep ends in overload. So a point is marked instead of the run."""
    rounds = point.rounds
    return name == FLOOR and any(floor.evidence(run, floor.latency_flaws(run, [], rounds, "wire")) for run in rounds)


def plot(python: Path, curves: Curves, image: Path, panels: Sequence[str] = PANELS, measure: str = "latency") -> None:
    def figures(point: Point) -> dict[str, float]:
        return {
            "rate": point.rate,
            "sustained": point.is_sustained,
            "p50": tables.latency_us(point.rounds, "p50", measure),
            "p99": tables.latency_us(point.rounds, "p99", measure),
            "p99.9": tables.latency_us(point.rounds, "p99_9", measure),
            "maximum": max(result[measure]["max_ns"] for result in point.rounds) / 1000,
        }

    data = {name: [figures(at) for at in curve if not is_disturbed(name, at)] for name, curve in curves.items()}
    draw(python, data, image, panels)


def draw(python: Path, data: dict[str, list[dict[str, float]]], image: Path, panels: Sequence[str]) -> None:
    """Each point has its `rate`, whether it was `sustained`, and a time in µs for each panel."""
    image.parent.mkdir(exist_ok=True)
    script = Path(__file__).with_name("plot.py")
    run([python, "-I", script, image], stdin=json.dumps({"panels": panels, "curves": data}))


def table(curves: Curves) -> str:
    """With every column, for the report across hosts."""

    def row(name: str, point: Point) -> list[str]:
        lags = [result["background"]["shadow_lag_commands_max"] for result in point.rounds if name != FLOOR]
        label = f"{name} (disturbed)" if is_disturbed(name, point) else name
        return [label, *point.cells(), tables.figure(max(lags)) if lags else ""]

    header = ["transport", *open_loop.HEADER, "shadow lag, most commands"]
    return tables.table(header, (row(name, point) for name, curve in curves.items() for point in curve))
