"""Draws the curves of curves.py, given as JSON on standard input, into the file named as argument.

A separate program, because matplotlib is installed in its own virtual environment. The background
is transparent, and all colours are mid-tones that are readable on light and dark pages.
"""

import json
import sys
from typing import Any

from matplotlib import pyplot, ticker  # type: ignore[import-not-found]

INK = "#7a828c"
COLOURS = ("#2f81f7", "#d1720b", "#1f9e77", INK)
MARKERS = ("o", "s", "^", "D")
STYLE = {
    "axes.edgecolor": INK,
    "axes.grid": True,
    "axes.labelcolor": INK,
    "axes.spines.right": False,
    "axes.spines.top": False,
    "font.family": "sans-serif",
    "font.sans-serif": ["Helvetica", "Arial", "DejaVu Sans"],
    "font.size": 11,
    "grid.alpha": 0.25,
    "grid.color": INK,
    "lines.markersize": 5,
    "svg.fonttype": "none",
    "svg.hashsalt": "portcullis",  # The same data gives the same file.
    "text.color": INK,
    "xtick.color": INK,
    "ytick.color": INK,
}


def duration(us: float, _position: int) -> str:
    if us >= 1e6:
        return f"{us / 1e6:g} s"
    return f"{us / 1e3:g} ms" if us >= 1e3 else f"{us:g} µs"


def draw(axes: Any, panel: str, curves: dict[str, list[dict[str, float]]]) -> None:
    for (name, points), colour, marker in zip(curves.items(), COLOURS, MARKERS, strict=False):
        rates = [point["rate"] / 1000 for point in points]
        latencies = [point[panel] for point in points]
        style = {"color": colour, "marker": marker}
        # The line is solid up to the highest sustained rate. Only sustained rates have a filled marker.
        sustained = [index for index, point in enumerate(points) if point["sustained"]]
        last = max(sustained, default=0)
        axes.plot(rates, latencies, linestyle=":", markerfacecolor="none", **style)
        axes.plot(rates[: last + 1], latencies[: last + 1], markevery=sustained, label=name, **style)
    axes.set_title(panel, loc="left", fontweight="bold", fontsize=11)
    axes.set_yscale("log")
    axes.yaxis.set_major_locator(ticker.LogLocator(numticks=10))
    axes.yaxis.set_major_formatter(duration)
    axes.minorticks_off()


def main() -> None:
    given = json.load(sys.stdin)
    panels, curves = given["panels"], given["curves"]
    pyplot.switch_backend("svg")
    pyplot.rcParams.update(STYLE)
    rows = len(panels) // 2
    size = (8.5, 1.1 + 2.2 * rows)
    figure, grid = pyplot.subplots(rows, 2, figsize=size, sharex=True, sharey=True, squeeze=False, layout="constrained")
    for axes, panel in zip(grid.flat, panels, strict=True):
        draw(axes, panel, curves)
    grid[0, 0].set_xlim(left=0)
    figure.supxlabel("offered rate, thousand requests/s", fontsize=11)
    figure.legend(*grid[0, 0].get_legend_handles_labels(), loc="outside upper center", ncols=4, frameon=False)
    figure.savefig(sys.argv[1], transparent=True, metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    main()
