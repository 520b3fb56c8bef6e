"""Copies the README's figures from the tables of the page, so that they agree after a partial run too.

No cell is empty, and a median has its p99. The closed-loop FIX rates are left out, because they are bursts.
"""

from pathlib import Path

from . import components, cpu, fix_open_loop, fix_servers, page, realistic, shadow, tables
from .availability import block as availability
from .processes import fail
from .rate_search.report import RATE
from .rate_search.verdict import P99_NS_MAX, limit_text

BLOCKS = ("headline",)
# The blocks of the page that they depend on.
SOURCES = {realistic.BLOCK, "realistic-rate", "fix-open-loop", "failover", availability.BLOCK}
VENUE = fix_servers.SERVERS["portcullis"].name
# The compared systems by their names in the page's tables, with their names in the README.
SYSTEMS = {VENUE: "portcullis", "Artio with its log": "Artio", "Philadelphia": "Philadelphia"}
P99_LIMIT = limit_text(P99_NS_MAX)
MAIN_CASE = "FIX, process"
REFERENCE = "Philadelphia"
PERCENTILES = {"p50": "median", "p99": "99th percentile"}


def write(readme: Path, source: Path) -> None:
    page.replace(readme, "headline", headline(source))


def headline(source: Path) -> str:
    # The subject and the rows of each source.
    groups = {
        realistic.BLOCK: ("the busy market", realistic_rows(source)),
        "realistic-rate": ("the highest rate", saturation_rows(source)),
        availability.BLOCK: ("REST", rest_rows(source)),
        "failover": ("the pauses", failover_rows(source)),
    }
    own = tables.table(["measurement", "portcullis"], (row for _, rows in groups.values() for row in rows))
    cpus = {"the round trip": cpu.of_block(source, "fix-open-loop")}
    cpus |= {subject: cpu.of_block(source, block) for block, (subject, rows) in groups.items() if rows}
    return cpu.with_summary(f"{compared_table(source)}\n\n{own}", cpus)


def column(source: Path, block: str, heading: str) -> dict[str, str]:
    """The cells of one column, by the first cell of their row."""
    rows = page.rows(source, block)
    if heading not in rows[0]:
        fail(f"the block `{block}` of {source} has no column `{heading}`", f"measure it with --only {block}")
    return {next(iter(row.values())): row[heading] for row in rows}


def median(cell: str) -> str:
    """The cell without its marks, and without its range unless that is all it has."""
    return cell.split("(")[0].replace(shadow.MARK.strip(), "").strip()


def numbers(cell: str) -> list[float]:
    """The median, or both ends of a range that has none."""
    return [float(text.replace(" ", "")) for text in median(cell).split(" to ")]


def time_cell(cell: str, unit: str) -> str:
    """Rounds that disagree have no median, and are represented by the slowest."""
    *lower, slowest = median(cell).split(" to ")
    return f"up to {slowest} {unit}" if lower else f"{slowest} {unit}"


def with_ratio(time: str, unit: str, ratio: str | None, reference: str) -> str:
    """`time` and `ratio` are cells of the page. The slowest round's time never stands beside a median ratio."""
    if not ratio:
        return time_cell(time, unit)
    if " to " in median(time):
        highest_ratio = ratio.split(" to ")[-1].rstrip(")")
        return f"{time_cell(time, unit)}, up to {highest_ratio} × {reference}"
    return f"{time_cell(time, unit)}, {time_cell(ratio, f'× {reference}')}"


def compared_table(source: Path) -> str:
    """A system that did not sustain the rate has no row."""
    rate = tables.figure(fix_open_loop.RATES[0])
    servers = {row["server"]: row for row in page.rows(source, "fix-open-loop") if row["requests/s"] == rate}
    if VENUE not in servers:
        fail(f"{source} has no sustained latency at {rate} requests/s", "measure it with --only fix-open-loop")

    def cell(row: dict[str, str], at: str) -> str:
        return with_ratio(row[f"wire {at} µs"], "µs", row.get(f"wire {at} / {REFERENCE}"), REFERENCE)

    measured = {title: servers[name] for name, title in SYSTEMS.items() if name in servers}
    rows = ([title, *(cell(row, at) for at in PERCENTILES)] for title, row in measured.items())
    return tables.table(["FIX round trip", *PERCENTILES.values()], rows)


def realistic_rows(source: Path) -> list[list[str]]:
    if not page.has_table(source, realistic.BLOCK):
        return []

    def row(at: str, heading: str) -> list[str]:
        cells = column(source, realistic.BLOCK, heading)
        figure = with_ratio(cells["portcullis"], "µs", cells.get(realistic.RATIO_ROW), "the floor")
        return [f"Busy market, {PERCENTILES[at]}", figure]

    return [row("p50", realistic.WIRE_P50), row("p99", realistic.WIRE_P99)]


def saturation(source: Path) -> dict[str, str] | None:
    """The page's row of the highest rate within 10 ms, if that is measured."""
    rows = page.rows(source, "realistic-rate") if page.has_table(source, "realistic-rate") else []
    return next((row for row in rows if row["case"] == MAIN_CASE and row.get("p99 limit") == P99_LIMIT), None)


def saturation_p99(row: dict[str, str]) -> str:
    return f"{tables.tenths(max(numbers(row[realistic.P99])) / 1000)} ms"


def saturation_rows(source: Path) -> list[list[str]]:
    """The rate is never shown without its latency."""
    if not (row := saturation(source)):
        return []
    lowest, *higher = median(row[RATE]).split(" to ")
    rate = f"at least {lowest}" if higher else lowest
    figure = f"{rate} requests/s, with a p99 of {saturation_p99(row)}"
    return [[f"Busy market, highest rate with p99 within {P99_LIMIT}", figure]]


def rest_rows(source: Path) -> list[list[str]]:
    services = source.with_name(page.SERVICES)
    if not page.has_table(services, availability.BLOCK):
        return []
    rows = page.rows(services, availability.BLOCK)
    row = next(row for row in rows if row[availability.HISTORY] == availability.DEFAULT_HISTORY)
    figure = with_ratio(row[availability.P99], "ms", row.get(availability.RATIO), "the floor")
    return [[f"REST at {availability.RATE} requests/s through failures, 99th percentile", figure]]


def failover_rows(source: Path) -> list[list[str]]:
    times = column(source, "failover", "ms")
    titles = {"kill -9": "Pause after a crash of the leader", "paused leader": "Pause after its silent failure"}
    return [[title, time_cell(times[components.EVENTS[event]], "ms")] for event, title in titles.items()]
