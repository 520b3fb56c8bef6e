"""Copies the README's figures from the tables of the page, so that they agree after a partial run too.

A cell has one figure, or one figure and its ratio. The closed-loop FIX rates are left out, because they are bursts.
"""

from pathlib import Path

from . import components, cpu, fix_open_loop, fix_servers, page, realistic, shadow, tables
from .availability import block as availability
from .availability.report import P99_MS_MAX
from .processes import fail
from .rate_search.report import RATE
from .rate_search.verdict import P99_NS_MAX, limit_text

BLOCKS = ("headline",)
# The blocks of the page that they depend on.
SOURCES = {"realistic-rate", "fix-open-loop", "failover", availability.BLOCK}
VENUE = fix_servers.VENUE.name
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
        "fix-open-loop": ("the round trip", round_trip_rows(source)),
        "realistic-rate": ("the highest rate", saturation_rows(source)),
        availability.BLOCK: ("REST", rest_rows(source)),
        "failover": ("the pauses", failover_rows(source)),
    }
    table = tables.table(["measurement", "result"], (row for _, rows in groups.values() for row in rows))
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


def with_ratio(time: str, unit: str, ratio: str | None, reference: str) -> str:
    """`time` and `ratio` are cells of the page. The slowest round's time never stands beside a median ratio."""
    if not ratio:
        return time_cell(time, unit)
    if " to " in median(time):
        highest_ratio = ratio.split(" to ")[-1].rstrip(")")
        return f"{time_cell(time, unit)}, up to {highest_ratio} × {reference}"
    return f"{time_cell(time, unit)}, {time_cell(ratio, f'× {reference}')}"


def round_trip_rows(source: Path) -> list[list[str]]:
    """A system that did not sustain the rate has no row."""
    rate = tables.figure(fix_open_loop.RATES[0])
    servers = {row["server"]: row for row in page.rows(source, "fix-open-loop") if row["requests/s"] == rate}
    if VENUE not in servers:
        fail(f"{source} has no sustained latency at {rate} requests/s", "measure it with --only fix-open-loop")

    def cell(row: dict[str, str], at: str) -> str:
        return with_ratio(row[f"wire {at} µs"], "µs", row.get(f"wire {at} / {REFERENCE}"), REFERENCE)

    measured = {title: servers[name] for name, title in SYSTEMS.items() if name in servers}
    return [
        [f"FIX round trip of {title}, {percentile}", cell(row, at)]
        for at, percentile in PERCENTILES.items()
        for title, row in measured.items()
    ]


def saturation(source: Path) -> dict[str, str] | None:
    """The page's row of the highest rate within 10 ms, if that is measured."""
    rows = page.rows(source, "realistic-rate") if page.has_table(source, "realistic-rate") else []
    return next((row for row in rows if row["case"] == MAIN_CASE and row.get("p99 limit") == P99_LIMIT), None)


def saturation_p99(row: dict[str, str]) -> str:
    return f"{tables.tenths(max(numbers(row[realistic.P99])) / 1000)} ms"


def saturation_rows(source: Path) -> list[list[str]]:
    if not (row := saturation(source)):
        return []
    lowest, *higher = median(row[RATE]).split(" to ")
    rate = f"at least {lowest}" if higher else lowest
    return [[f"Highest FIX rate on 1000 instruments, 99 % within {P99_LIMIT}", f"{rate} requests/s"]]


def rest_rows(source: Path) -> list[list[str]]:
    services = source.with_name(page.SERVICES)
    if not page.has_table(services, availability.BLOCK):
        return []
    rows = {row[availability.HISTORY]: row for row in page.rows(services, availability.BLOCK)}
    cluster, one_host = rows[availability.DEFAULT_HISTORY], rows[availability.ONE_HOST]
    p99 = with_ratio(cluster[availability.P99], "ms", cluster.get(availability.RATIO), "the floor")
    within = f"99 % within {P99_MS_MAX} ms"
    return [
        [f"REST at {availability.RATE} requests/s, with a leader and a gateway killed, 99th percentile", p99],
        [f"Highest REST rate of a cluster, {within}", f"{cluster[availability.HIGHEST]} requests/s"],
        [f"Highest REST rate of one host, {within}", f"{one_host[availability.HIGHEST]} requests/s"],
    ]


def failover_rows(source: Path) -> list[list[str]]:
    times = column(source, "failover", "ms")
    titles = {"kill -9": "Pause when the leader crashes", "paused leader": "Pause when the leader hangs"}
    return [[title, time_cell(times[components.EVENTS[event]], "ms")] for event, title in titles.items()]
