"""Markdown tables and the figures in them."""

import statistics
import textwrap
from collections.abc import Callable, Iterable, Sequence

from . import estimate
from .bench import Result
from .rivals import is_jit_compiler

# A thread counts as busy if it uses this share of its process's CPU time.
BUSY_SHARE = 0.05
# A median repeats if two rounds are within this share of it.
REPEAT_TOLERANCE = 0.25


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    return "\n".join(f"| {' | '.join(row)} |" for row in [header, ["---"] * len(header), *rows])


def aligned(header: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """A table for a terminal, with titles aligned left and figures right."""
    widths = [max(map(len, column)) for column in zip(header, *rows, strict=True)]

    def line(row: Sequence[str]) -> str:
        cells = [row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]
        return f"| {' | '.join(cells)} |"

    return "\n".join(map(line, [header, ["-" * width for width in widths], *rows]))


def paragraph(*sentences: str) -> str:
    return textwrap.fill(" ".join(filter(None, sentences)), 120, break_long_words=False, break_on_hyphens=False)


def figure(value: float) -> str:
    """Three significant digits. Thousands are separated from 10 000 on."""
    return whole(float(f"{value:.3g}"))


def whole(value: float) -> str:
    return f"{value:,.0f}".replace(",", " ") if value >= 10_000 else f"{value:.0f}"


def tenths(value: float) -> str:
    """One decimal below 10, where a whole number would be too coarse."""
    return f"{value:.1f}" if value < 9.95 else figure(value)


def hundredths(value: float) -> str:
    return f"{value:.2f}"


def thousandths(value: float) -> str:
    return f"{value:.3f}"


def with_range(values: Iterable[float], text: Callable[[float], str] = figure) -> str:
    """The median of the rounds, then the lowest and the highest. A median that does not repeat is left out."""
    ordered = sorted(values)
    median = statistics.median(ordered)
    if len(ordered) == 1:
        return text(median)
    span = f"{text(ordered[0])} to {text(ordered[-1])}"
    near = [value for value in ordered if abs(value - median) <= REPEAT_TOLERANCE * abs(median)]
    return f"{text(median)} ({span})" if len(near) > 1 else span


def columns(rounds: Iterable[Sequence[float]], text: Callable[[float], str] = figure) -> list[str]:
    """One cell for each of the values that every round has."""
    return [with_range(values, text) for values in zip(*rounds, strict=True)]


def ratio_range(numerators: Iterable[float], denominators: Iterable[float]) -> str:
    """Divides within each round, so that a slow phase of the machine affects both sides."""
    return with_range((above / below for above, below in zip(numerators, denominators, strict=True)), hundredths)


def with_interval(values: Iterable[float], text: Callable[[float], str] = figure) -> str:
    """The median of short rounds, then its confidence interval."""
    return estimate.of_median(values).cell(text)


def ratio_interval(numerators: Iterable[float], denominators: Iterable[float]) -> str:
    return estimate.of_ratio(numerators, denominators).cell(hundredths)


def rates(rounds: Sequence[Result]) -> list[float]:
    return [result["answered_per_s"] for result in rounds]


def latencies_us(rounds: Sequence[Result], percentile: str, measure: str = "latency") -> list[float]:
    return [result[measure][f"{percentile}_ns"] / 1000 for result in rounds]


def rate(rounds: Sequence[Result]) -> float:
    return statistics.median(rates(rounds))


def latency_us(rounds: Sequence[Result], percentile: str, measure: str = "latency") -> float:
    return statistics.median(latencies_us(rounds, percentile, measure))


def cpu_us(rounds: Sequence[Result]) -> str:
    return with_range((result["venue_cpu_ns_per_request"] / 1000 for result in rounds), tenths)


def busy_threads(rounds: Sequence[Result]) -> int:
    def count(threads: dict[str, int]) -> int:
        times = [ns for name, ns in threads.items() if not is_jit_compiler(name)]
        return sum(ns >= BUSY_SHARE * sum(times) for ns in times)

    return statistics.median_high(count(result["venue_cpu_ns_per_request_by_thread"]) for result in rounds)


def oversubscription_mark(threads: int, cores: int) -> str:
    """Marks a server whose busy threads, plus one of the client, outnumber the cores."""
    return " †" if threads + 1 > cores else ""


def oversubscription_note(table_text: str, cores: int) -> str:
    if "†" not in table_text:
        return ""
    return f"† With the client's thread, more busy threads than cores ({cores}); more cores may improve the result."
