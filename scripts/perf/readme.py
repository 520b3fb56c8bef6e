"""Copies the headline figures from the tables of the page, so that they agree after a partial run too.

The page and the README have the same tables. Each comparison shows all its cases, and a p50 has its p99.
Each rival has a column. The closed-loop FIX rates are left out, because they are bursts.
"""

from pathlib import Path

from . import components, fix_open_loop, fix_servers, page, realistic, shadow, tables
from .processes import fail

BLOCKS = ("headline",)
# The blocks of the page that they depend on.
SOURCES = {realistic.BLOCK, "realistic-rate", "sustained-rate", "fix-open-loop", "engines", "failover"}
VENUE = fix_servers.SERVERS["portcullis"].name
# The compared systems by their names in the page's tables, with the headings of their columns.
COLUMNS = {
    VENUE: "portcullis",
    "Artio with its log": "Artio with its log",
    "Philadelphia": "Philadelphia",
    "exchange-core": "exchange-core",
    "floor": "a responder that does no work",
}
# The blocks with a saturation rate, and their flows. The headline has the first that is measured.
RATE_BLOCKS = {
    "realistic-rate": "200 sessions, 1000 instruments, a subscriber, trades and snapshots",
    "sustained-rate": "trades and snapshots",
}
RATE = "saturation rate, requests/s"
MAIN_CASE = "FIX, process"


def write(readme: Path, source: Path) -> None:
    page.replace(readme, "headline", headline(source, manual="docs/"))
    if page.has(source, "headline"):
        page.replace(source, "headline", headline(source))


def column(source: Path, block: str, heading: str) -> dict[str, str]:
    """The cells of one column, by the first cell of their row."""
    rows = page.rows(source, block)
    if heading not in rows[0]:
        fail(f"the block `{block}` of {source} has no column `{heading}`", f"measure it with --only {block}")
    return {next(iter(row.values())): row[heading] for row in rows}


def median(cell: str) -> str:
    """The cell without its marks, and without its range unless that is all it has."""
    return cell.split("(")[0].replace(shadow.MARK.strip(), "").strip()


def comparison_row(title: str, figures: dict[str, str]) -> list[str]:
    """Puts each figure into its system's column. A system without one gets a dash."""
    return [title, *(figures.get(name, "–") for name in COLUMNS)]


def rate_block(source: Path) -> str:
    for block in RATE_BLOCKS:
        if page.has_table(source, block) and MAIN_CASE in column(source, block, RATE):
            return block
    fail(f"{source} has no saturation rate for {MAIN_CASE}", "measure it with --only realistic-rate")


def realistic_row(source: Path) -> list[str]:
    def us(heading: str) -> str:
        return f"{median(column(source, realistic.BLOCK, heading)['portcullis'])} µs"

    title = f"**FIX latency at {tables.whole(realistic.RATE)} requests/s**, end to end, for {realistic.SECONDS} s"
    title += " with 200 sessions, 1000 instruments, a subscriber, trades and a snapshot"
    p99 = f"p99 {us(realistic.P99)} over the run, and {us(realistic.TYPICAL_P99)} in the median second"
    return [title, f"**p50 {us(realistic.P50)}**; {p99}"]


def own_figures(source: Path, manual: str) -> str:
    header = ["measurement", "portcullis"]
    rows = [saturation_row(source), failover_row(source)]
    if not page.has_table(source, realistic.BLOCK):
        return tables.table(header, rows)
    settings = (
        f"This latency needs a [pinned]({manual}transports.md#pinning) hot thread, as with `dedicated = true`,\n"
        f"and routes for the feed's groups, which [`tune-host --feed-routes`]({manual}installation.md#host-tuning)\n"
        'adds. Neither is the default. It is measured on loopback, with `durability = "process"`.'
    )
    return f"{tables.table(header, [realistic_row(source), *rows])}\n\n{settings}"


def saturation_row(source: Path) -> list[str]:
    def p99(case: dict[str, str]) -> str:
        cell = case.get("end-to-end p99 µs")
        return f", queueing to a p99 of {tables.tenths(float(cell.replace(' ', '')) / 1000)} ms" if cell else ""

    block = rate_block(source)
    cases = {row["case"]: row for row in page.rows(source, block)}
    main = cases[MAIN_CASE]
    rates = f"{median(main[RATE])} requests/s{p99(main)}"
    if disk := cases.get("FIX, disk"):
        rates += f"; {median(disk[RATE])}{p99(disk)} if durable against power loss"
    title = f"Saturation rate of one partition over FIX, for {main['run, s']} s with {RATE_BLOCKS[block]}"
    return [title, rates]


def latency_row(source: Path) -> list[str]:
    rate = tables.figure(fix_open_loop.RATES[0])
    rows = [row for row in page.rows(source, "fix-open-loop") if row["requests/s"] == rate]
    times = {row["server"]: f"{median(row['wire p50 µs'])} / {median(row['wire p99 µs'])}" for row in rows}
    if VENUE not in times:
        fail(f"{source} has no sustained latency at {rate} requests/s", "measure it with --only fix-open-loop")
    times[VENUE] = f"**{times[VENUE]}**"
    return comparison_row(f"FIX wire latency at {rate} requests/s, p50 / p99 in µs", times)


def engine_row(source: Path) -> list[str]:
    cells = column(source, "engines", "throughput ratio").values()
    ratios = [float(ratio) for cell in cells for ratio in median(cell).split(" to ")]
    title = f"Matching throughput with balances, over {len(cells)} order flows"
    return comparison_row(title, {VENUE: f"{min(ratios):.1f} to {max(ratios):.1f} times", "exchange-core": "1"})


def failover_row(source: Path) -> list[str]:
    times = column(source, "failover", "ms")
    killed = median(times[components.EVENTS["kill -9"]])
    paused = median(times[components.EVENTS["paused leader"]])
    title = "Failover, until the next order is acknowledged"
    return [title, f"{killed} ms after `kill -9`; {paused} ms if the leader falls silent"]


def headline(source: Path, manual: str = "") -> str:
    """`manual`: the prefix of links to the manual's pages."""
    own = own_figures(source, manual)
    compared = tables.table(["comparison", *COLUMNS.values()], [latency_row(source), engine_row(source)])
    has_range = " to " in column(source, rate_block(source), RATE)[MAIN_CASE]
    exception = "" if has_range else "The saturation rate is one search."
    note = tables.paragraph(
        "Figures are medians, or ranges where rounds disagree.",
        exception,
        "In the FIX rows portcullis logs durably against `kill -9`, checks risk, matches and publishes;",
        "the other servers only acknowledge.",
        "Wire latency leaves out the client's own delays; each server busy-polls on a core, and nothing trades.",
    )
    return f"{own}\n\n{compared}\n\n{note}"
