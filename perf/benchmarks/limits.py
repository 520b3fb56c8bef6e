"""Derives the table of limits from the other blocks of both pages, so that it agrees with them after a partial run.

Nothing is measured here. A row whose source is missing has no figure.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from . import cpu, page, readme, records, stores, tables, threads, web
from .fan_out import block as fan_out
from .rate_search.report import RATE
from .readme import median, numbers

BLOCK = "limits"
HEADER = ["part", "requests/s", "what limits it", "how to raise it", "basis"]
# The section of each source.
SOURCES = {
    threads.BLOCK: "#threads",
    "realistic-rate": "#saturation-rate",
    fan_out.BLOCK: "#fan-out",
    "records": f"{page.SERVICES}#records",
    stores.BLOCK: f"{page.SERVICES}#redis-kafka-and-the-archive",
    "web": f"{page.SERVICES}#web",
}
# Subscribers that are later than this at p99 do not count as following the rate.
AGE_MS_P99_MAX = 250


@dataclass(frozen=True)
class Limit:
    rate: str
    cause: str
    # "measured" or "computed".
    basis: str
    block: str


def write(main: Path) -> None:
    page.replace(main, BLOCK, generate(main))


def generate(main: Path) -> str:
    rows: list[tuple[list[str], str | None]] = []
    for part, limit, remedy in parts(main):
        if limit:
            cells = [part, limit.rate, limit.cause, remedy, f"[{limit.basis}]({SOURCES[limit.block]})"]
            rows.append((cells, cpu.of_block(main, limit.block)))
        else:
            rows.append(([part, "–", "–", remedy, "not measured"], None))
    return cpu.derived_table(HEADER, rows)


def parts(main: Path) -> Iterator[tuple[str, Limit | None, str]]:
    """Each part, its limit, and how to raise that."""
    engines = ("engine", "shadow engine")
    yield "Gateway thread, FIX", slowest_thread(main, "single", "gateway"), "`host.gateways`, with a core each"
    partitions = "Partitions, with [direct sessions](partitions.md#sessions)"
    yield "Partition", slowest_thread(main, "single", *engines), partitions
    yield "Partition in a cluster of three", slowest_thread(main, "cluster", *engines), partitions
    part = f"Partition and its clients on one machine, p99 within {readme.P99_LIMIT}"
    yield part, saturation(main), "More cores, with placement `split`"

    remedy = "[Pacing](wire/feed.md#pacing); another [`feed.transport`](wire/feed.md#transports)"
    yield "Multicast, any number of subscribers", slowest_thread(main, "single", "publisher"), remedy
    own_ports = "Partitions, with clients at [each one's port](fix/market-data.md#partitions)"
    remedies = {
        "unicast": "A limit in `feed.snapshot_kib_per_s`; [relays](wire/feed-replay.md#relay); multicast",
        "tcp": "Partitions; multicast",
        "fix-full": "Fewer instruments for each client; the binary feed",
    }
    for kind, title in fan_out.TITLES.items():
        yield f"{title}, {fan_out.SUBSCRIBERS} subscribers", subscribers(main, kind), remedies[kind]
    yield "FIX market data, best prices, one subscriber", slowest_thread(main, "single", "market-data"), own_ports
    yield "WebSocket streams", web_cpu(main, web.MESSAGE_CPU, "message"), "More web gateways; streams of 1 s"

    for name in ("PostgreSQL", "SQLite"):
        yield f"{name}, `plain`", database(main, name, "plain"), "The [`compact` layout](databases.md#layouts)"
        yield f"{name}, `compact`", database(main, name, "compact"), "Partitions"
    for name in ("Redis", "Kafka", "Archive"):
        yield name, store(main, name), "Partitions"

    yield "Web gateway: REST orders", web_orders(main), "More web gateways"
    remedy = "A faster core. Every instance applies the whole log"
    yield "Web gateway: following the log", web_cpu(main, web.COMMAND_CPU, "request"), remedy


def find_row(main: Path, block: str, heading: str, *labels: str) -> dict[str, str] | None:
    """The block's last row that has this column, and that begins with these cells."""
    if file := page.find(main, block):
        for row in reversed([row for table in page.all_tables(file, block) for row in table]):
            if heading in row and tuple(row.values())[: len(labels)] == labels:
                return row
    return None


def rate_of_one_core(cpu_us: str) -> str:
    """To two significant digits."""
    return " to ".join(tables.whole(float(f"{1e6 / us:.2g}")) for us in reversed(numbers(cpu_us)))


def slowest_thread(main: Path, case: str, *names: str) -> Limit | None:
    if not (row := find_row(main, threads.BLOCK, names[0], threads.TITLES[case])):
        return None
    name = max(names, key=lambda name: max(numbers(row[name])))
    owner = "The leader's" if case == "cluster" else "The"
    cause = f"{owner} {name} thread: {median(row[name])} µs per request"
    return Limit(rate_of_one_core(row[name]), cause, "computed", threads.BLOCK)


def saturation(main: Path) -> Limit | None:
    if not (row := readme.saturation(main)):
        return None
    cause = f"{row['limited by']}: the p99 is {readme.saturation_p99(row)} at this rate"
    return Limit(median(row[RATE]), cause[0].upper() + cause[1:], "measured", "realistic-rate")


def subscribers(main: Path, kind: str) -> Limit | None:
    """A bound: the thread joins more messages as the rate rises, so its CPU time cannot be extrapolated."""
    if not (row := find_row(main, fan_out.BLOCK, fan_out.ACHIEVED, fan_out.TITLES[kind])):
        return None
    has_followed = row[fan_out.LOSSES] == "0" and max(numbers(row[fan_out.AGE_P99])) <= AGE_MS_P99_MAX
    rate = f"{'at least' if has_followed else 'below'} {median(row[fan_out.ACHIEVED])}"
    thread = "market-data" if kind.startswith("fix") else "feed"
    cause = f"The {thread} thread: {median(row[fan_out.CPU])} % of a core at this rate"
    return Limit(rate, cause, "measured", fan_out.BLOCK)


def database(main: Path, name: str, layout: str) -> Limit | None:
    row = find_row(main, "records", records.COMMAND_RATE, records.WORKLOAD, name, layout)
    return catch_up(row, "records", row[records.POSTGRES_CPU]) if row else None


def store(main: Path, name: str) -> Limit | None:
    row = find_row(main, stores.BLOCK, records.COMMAND_RATE, name)
    return catch_up(row, stores.BLOCK, row[stores.SERVER_CPU]) if row else None


def catch_up(row: dict[str, str], block: str, server_us: str) -> Limit:
    cause = f"One writer: {median(row[records.RECORDER_CPU])} µs per request in the recorder"
    if server_us:
        cause += f", {median(server_us)} in the server"
    return Limit(median(row[records.COMMAND_RATE]), cause, "measured", block)


def web_orders(main: Path) -> Limit | None:
    if not (row := find_row(main, "web", web.ORDER_RATE)):
        return None
    cause = "CPU time, on cores that it shares with the venue and the client"
    return Limit(median(row[web.ORDER_RATE]), cause, "measured", "web")


def web_cpu(main: Path, heading: str, unit: str) -> Limit | None:
    if not (row := find_row(main, "web", heading)):
        return None
    rate = rate_of_one_core(row[heading]) + (" messages/s per core" if unit == "message" else "")
    return Limit(rate, f"The web gateway: {median(row[heading])} µs per {unit}", "computed", "web")
