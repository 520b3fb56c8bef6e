"""Derives from the page's comparisons which rivals are ahead of portcullis, so that the page says it in words.

Nothing is measured here. A rival is ahead unless its median is worse. A range without a median counts in its favour.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from . import cpu, page
from .readme import VENUE, numbers

BLOCK = "standing"
SOURCES = {"fix-open-loop", "fix-servers", "engines", "cluster-latency"}
# The rows of baselines and of portcullis's other settings.
NO_RIVALS = ("floor", "portcullis")
LATENCIES = {"p50": "p50 µs", "p99": "p99 µs"}
RATE = "requests/s"


class Place(Enum):
    """Of a rival. The value is the heading of its column."""

    AHEAD = "ahead of portcullis"
    # Its median is worse, but the ranges overlap.
    UNRESOLVED = "too close to tell"
    BEHIND = "behind portcullis"


@dataclass(frozen=True)
class LatencyTable:
    title: str
    section: str
    # The column with the systems' names, and the name of portcullis in it.
    name_heading: str
    own: str
    # Of the headings of the latencies.
    prefix: str = ""


FIX_SERVERS = LatencyTable("FIX wire latency", "fix-servers", "server", VENUE, prefix="wire ")
CLUSTERS = LatencyTable("Cluster latency", "replicated-logs", "cluster", "portcullis, SBE")


@dataclass(frozen=True)
class Comparison:
    title: str
    section: str
    # The cells of portcullis, and those of each rival.
    own: str
    rivals: dict[str, str]
    is_rate: bool = False
    # portcullis has not sustained the load, so its latency beats no rival.
    is_saturated: bool = False

    def is_worse(self, theirs: list[float], own: list[float]) -> bool:
        """Whether each figure of a rival is worse than each of portcullis."""
        if self.is_saturated:
            return False
        return max(theirs) < min(own) if self.is_rate else min(theirs) > max(own)

    def place_of(self, rival: str) -> Place:
        cell = self.rivals[rival]
        if self.is_worse(bounds(cell), bounds(self.own)):
            return Place.BEHIND
        return Place.UNRESOLVED if self.is_worse(numbers(cell), numbers(self.own)) else Place.AHEAD

    def row(self) -> list[str]:
        places = ([rival for rival in self.rivals if self.place_of(rival) == place] for place in Place)
        return [f"[{self.title}](#{self.section})", *("; ".join(rivals) or "–" for rivals in places)]


def bounds(cell: str) -> list[float]:
    """The ends of a cell's range, or its only figure."""
    return numbers(cell.split("(")[-1].split(")")[0])


def write(source: Path) -> None:
    page.replace(source, BLOCK, generate(source))


def generate(source: Path) -> str:
    by_block = {
        "fix-open-loop": latencies(measured_rows(source, "fix-open-loop"), FIX_SERVERS),
        "fix-servers": closed_loop(source),
        "engines": engines(source),
        "cluster-latency": latencies(measured_rows(source, "cluster-latency"), CLUSTERS),
    }
    rows = [(each.row(), cpu.of_block(source, block)) for block, found in by_block.items() for each in found]
    return cpu.derived_table(["comparison", *(place.value for place in Place)], rows)


def measured_rows(source: Path, block: str) -> list[dict[str, str]]:
    return page.rows(source, block) if page.has_table(source, block) else []


def rivals_among(cells: dict[str, str]) -> dict[str, str]:
    return {name: cell for name, cell in cells.items() if not name.startswith(NO_RIVALS)}


def without_note(cell: str) -> str:
    """A name or a rate without its mark of saturation."""
    return cell.split(" (")[0]


def latencies(rows: list[dict[str, str]], table: LatencyTable) -> Iterator[Comparison]:
    """One comparison for each rate and percentile."""
    for rate in dict.fromkeys(without_note(row[RATE]) for row in rows):
        systems = {without_note(row[table.name_heading]): row for row in rows if without_note(row[RATE]) == rate}
        if table.own not in systems:
            continue
        is_saturated = any("saturated" in cell for cell in systems[table.own].values())
        for percentile, heading in LATENCIES.items():
            cells = {name: row[table.prefix + heading] for name, row in systems.items()}
            title = f"{table.title} at {rate} requests/s, {percentile}"
            yield Comparison(title, table.section, cells[table.own], rivals_among(cells), is_saturated=is_saturated)


def closed_loop(source: Path) -> Iterator[Comparison]:
    rows = measured_rows(source, "fix-servers")
    cells = {row["server"]: cell for row in rows for heading, cell in row.items() if heading.startswith(RATE)}
    if VENUE in cells:
        yield Comparison("FIX throughput in a burst", "fix-servers", cells[VENUE], rivals_among(cells), is_rate=True)


def engines(source: Path) -> Iterator[Comparison]:
    for row in measured_rows(source, "engines"):
        title = f"Matching throughput, {row['flow']}"
        yield Comparison(title, "matching-engines", row["throughput ratio"], {"exchange-core": "1"}, is_rate=True)
