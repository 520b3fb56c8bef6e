"""The results as a table, worst first, and as JSON."""

import statistics
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .. import estimate, tables
from ..estimate import Estimate
from .comparison import NEW, OLD, Results, Variant
from .row import DIVISORS, LARGE, USUAL


@dataclass(frozen=True)
class Line:
    """One figure of a row."""

    name: str
    unit: str
    rounds: Mapping[Variant, Sequence[float]]

    def median(self, variant: Variant) -> float | None:
        return statistics.median(self.rounds[variant]) if variant in self.rounds else None

    def divide(self, above: Variant, below: Variant) -> Estimate | None:
        """None: a variant is not measured, or a divisor is 0."""
        if above not in self.rounds or not all(self.rounds.get(below, [0])):
            return None
        return estimate.of_ratio(self.rounds[above], self.rounds[below])

    def growth(self, build: str = NEW) -> float | None:
        found = self.divide(Variant(build, LARGE), Variant(build, USUAL))
        return found.median if found else None

    def ratio(self, size: str) -> Estimate | None:
        return self.divide(Variant(NEW, size), Variant(OLD, size))


def lines(results: Results) -> list[Line]:
    """The greatest growth comes first."""
    found = []
    for name, variants in results.rounds.items():
        for unit in next(iter(variants.values()))[0]:
            values = {variant: [figures[unit] for figures in rounds] for variant, rounds in variants.items()}
            found.append(Line(name, unit, values))
    return sorted(found, key=lambda line: -(line.growth() or 0))


def as_text(results: Results) -> str:
    measured = lines(results)
    has_old = any(variant.build == OLD for line in measured for variant in line.rounds)
    header = ["interface", "unit", USUAL, LARGE, "growth"]
    if has_old:
        header += [f"old, {USUAL}", f"old, {LARGE}", f"new / old, {USUAL}", f"new / old, {LARGE}"]
    table = tables.aligned(header, [cells(line)[: len(header)] for line in measured])
    method = "Medians of CPU time, unless the unit is another. Growth is large / usual."
    if has_old:
        method += "\nRatios are taken within each round; with six rounds they have their 95 % confidence intervals."
    return "\n\n".join(filter(None, [table, method, "\n".join(notes(results))]))


def cells(line: Line) -> list[str]:
    def number(value: float | None) -> str:
        return "" if value is None else tables.tenths(value) if value >= 1 else tables.hundredths(value)

    def ratio(found: Estimate | None) -> str:
        if not found:
            return ""
        return found.cell(tables.hundredths) if found.interval else tables.hundredths(found.median)

    new, old = ([number(line.median(Variant(build, size))) for size in DIVISORS] for build in (NEW, OLD))
    return [line.name, line.unit, *new, number(line.growth()), *old, *(ratio(line.ratio(size)) for size in DIVISORS)]


def notes(results: Results) -> Iterator[str]:
    if results.differences:
        different = {name: text for name, text in results.differences.items() if text}
        yield f"responses: {len(different)} of {len(results.differences)} differ between the builds"
        yield from (f"differs: {name}: {text}" for name, text in different.items())
    names_by_reason = defaultdict(list)
    for name, reason in results.left_out.items():
        names_by_reason[reason].append(name)
    yield from (f"left out: {', '.join(names)}: {reason}" for reason, names in names_by_reason.items())
    yield from (f"failed: {name}: {reason}" for name, reason in results.failures.items())


def as_json(results: Results) -> dict[str, Any]:
    def describe(line: Line) -> dict[str, Any]:
        row: dict[str, Any] = {"name": line.name, "unit": line.unit, "elapsed_s": results.elapsed_s[line.name]}
        for variant, values in line.rounds.items():
            build = row.setdefault(variant.build, {"growth": line.growth(variant.build)})
            build[variant.size] = {"median": line.median(variant), "rounds": values}
        ratios = {size: line.ratio(size) for size in DIVISORS}
        return row | {"ratio": {size: vars(found) for size, found in ratios.items() if found}}

    rows = list(map(describe, lines(results)))
    return {"rows": rows, "differences": results.differences, "left_out": results.left_out, "failed": results.failures}
