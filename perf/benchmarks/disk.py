"""Open-loop latency with durability `disk`.

There is no ratio, because the FIX responder writes nothing. A disturbance can only raise these figures.
"""

from . import open_loop, tables
from .bench import Bench
from .open_loop import OpenLoop, Point, checked

RATES = [10_000, 50_000]


def generate(bench: Bench, loop: OpenLoop) -> str:
    venue = loop.new_venue(bench, durability="disk")
    points = [Point(rate, []) for rate in loop.rates or RATES]
    for _ in bench.each_round("disk"):
        for point in points:
            point.rounds.append(checked(bench.load([*venue, *loop.options(point.rate), "--mix", "market", "--funded"])))
    table = tables.table(open_loop.BRIEF_HEADER, (point.brief_cells() for point in points))
    return f"{table}\n\n{tables.paragraph(f'{bench.method()} of {bench.seconds:g} s.', loop.note())}"
