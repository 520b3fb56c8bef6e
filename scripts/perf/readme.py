"""Copies the README's figures from the tables of the page, so that they agree after a partial run too.

Each cell has one value, and a median has its p99. The closed-loop FIX rates are left out, because they are bursts.
"""

from pathlib import Path

from . import components, cpu, fix_open_loop, fix_servers, page, realistic, shadow, tables
from .processes import fail
from .rate_search.report import RATE
from .rate_search.verdict import P99_NS_MAX, limit_text

BLOCKS = ("headline",)
# The blocks of the page that they depend on.
SOURCES = {realistic.BLOCK, "realistic-rate", "fix-open-loop", "failover"}
VENUE = fix_servers.SERVERS["portcullis"].name
# The compared systems by their names in the page's tables, with the headings of their columns.
COLUMNS = {VENUE: "portcullis", "Artio with its log": "Artio", "Philadelphia": "Philadelphia"}
P99_LIMIT = limit_text(P99_NS_MAX)
MAIN_CASE = "FIX, process"
NO_FIGURE = "–"


def write(readme: Path, source: Path) -> None:
    page.replace(readme, "headline", headline(source))


def headline(source: Path) -> str:
    # The subject and the rows of each source.
    groups = {
        "fix-open-loop": ("round trip", compared_rows(source)),
        realistic.BLOCK: (f"busy market at {tables.figure(realistic.RATE)} requests/s", realistic_rows(source)),
        "realistic-rate": ("highest rate", saturation_rows(source)),
        "failover": ("failover", failover_rows(source)),
    }
    table = tables.table(["measurement", *COLUMNS.values()], (row for _, rows in groups.values() for row in rows))
    cpus = {subject: cpu.of_block(source, block) for block, (subject, rows) in groups.items() if rows}
    return cpu.with_summary(table, cpus)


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


def own_row(title: str, figure: str) -> list[str]:
    return [title, figure, *[NO_FIGURE] * (len(COLUMNS) - 1)]


def compared_rows(source: Path) -> list[list[str]]:
    rate = tables.figure(fix_open_loop.RATES[0])
    servers = {row["server"]: row for row in page.rows(source, "fix-open-loop") if row["requests/s"] == rate}
    if VENUE not in servers:
        fail(f"{source} has no sustained latency at {rate} requests/s", "measure it with --only fix-open-loop")

    def row(title: str, heading: str) -> list[str]:
        return [title, *(time_cell(servers[name][heading], "µs") if name in servers else NO_FIGURE for name in COLUMNS)]

    return [row("FIX round trip, median", "wire p50 µs"), row("FIX round trip, 99th percentile", "wire p99 µs")]


def realistic_rows(source: Path) -> list[list[str]]:
    if not page.has_table(source, realistic.BLOCK):
        return []

    def row(title: str, heading: str) -> list[str]:
        return own_row(title, time_cell(column(source, realistic.BLOCK, heading)["portcullis"], "µs"))

    title = f"Busy market at {tables.figure(realistic.RATE)} requests/s"
    return [row(f"{title}, median latency", realistic.P50), row(f"{title}, 99th percentile", realistic.P99)]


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
    return [
        own_row(f"Busy market, highest rate with p99 within {P99_LIMIT}", f"{rate} requests/s"),
        own_row("Busy market at that rate, 99th percentile", saturation_p99(row)),
    ]


def failover_rows(source: Path) -> list[list[str]]:
    times = column(source, "failover", "ms")
    titles = {"kill -9": "Failover after `kill -9`", "paused leader": "Failover if the leader hangs"}
    return [own_row(title, time_cell(times[components.EVENTS[event]], "ms")) for event, title in titles.items()]
