"""Copies the README's figures from the tables of the page, so that they agree after a partial run too."""

from pathlib import Path

from . import components, engines, fix_servers, page, shadow, tables
from .processes import fail

BLOCKS = ("headline", "failover")
# The blocks of the page that they depend on.
SOURCES = {"fix-servers", "engines", "cluster", "disk", "failover"}


def write(readme: Path, source: Path) -> None:
    page.replace(readme, "failover", failover(source))
    page.replace(readme, "headline", headline(source))


def column(source: Path, block: str, heading: str) -> dict[str, str]:
    """The cells of one column, by the first cell of their row."""
    rows = page.rows(source, block)
    if heading not in rows[0]:
        fail(f"the block `{block}` of {source} has no column `{heading}`", f"measure it with --only {block}")
    return {next(iter(row.values())): row[heading] for row in rows}


def median(cell: str) -> float:
    return float(cell.split("(")[0].replace(" ", ""))


def headline(source: Path) -> str:
    fix = column(source, "fix-servers", f"requests/s, {fix_servers.DEPTH} in flight")
    own_fix = fix[fix_servers.SERVERS["portcullis"].name]
    names = {"Artio with its log": "Artio with its log", "floor": "a responder that does no work"}
    other_fix = "; ".join(f"{title}: {fix[name]}" for name, title in names.items() if name in fix)

    [flow] = (row for row in page.rows(source, "engines") if row["flow"] == engines.PAGE_FLOWS[-1])
    own_engine = flow["portcullis, ns/op"]
    pipelines = [cell for heading, cell in flow.items() if heading.startswith("exchange-core")]
    exchange_core = f"exchange-core: {min(pipelines, key=median)}" if pipelines else ""

    clusters = column(source, "cluster", "requests/s")
    own_cluster = clusters.pop("portcullis")
    aeron = f"Aeron Cluster that only echoes: {max(clusters.values(), key=median)}" if clusters else ""

    rate, latency = next(iter(column(source, "disk", "wire p50 µs").items()))
    rows = [
        ["FIX requests/s, durable against `kill -9`; one session, orders and cancels", own_fix, other_fix],
        ["Matching with balances and a million open orders, ns per operation", own_engine, exchange_core],
        ["Three-node cluster, SBE requests/s", own_cluster, aeron],
        [f"FIX latency, durable against power loss (`disk`); p50 in µs at a request rate of {rate}", latency, ""],
    ]
    table = tables.table(["measurement", "portcullis", "baselines"], rows)
    note = "\n\n‡ A burst rate: the engine that serves resends and snapshots fell behind."
    return table + note if shadow.MARK in table else table


def failover(source: Path) -> str:
    times = column(source, "failover", "ms")
    killed, paused = (median(times[components.EVENTS[event]]) for event in ("kill -9", "paused leader"))
    return (
        f"The next order is acknowledged [{killed:.0f} ms after `kill -9`](docs/performance.md#failover), "
        f"or {paused:.0f} ms after the\nleader falls silent (medians)."
    )
