"""Closed-loop throughput of one portcullis node. fix_servers.py measures a single session."""

from . import shadow, tables
from .bench import Bench, Result

WORKLOAD = "--sessions 16 --depth 16 --mix trade --funded --watch"
CASES = [(protocol, durability) for durability in ("process", "disk") for protocol in ("FIX", "SBE")]


def generate(bench: Bench) -> str:
    results: dict[tuple[str, str], list[Result]] = {case: [] for case in CASES}
    for _ in bench.each_round("throughput"):
        for (protocol, durability), rounds in results.items():
            rounds.append(bench.load([*bench.new_venue(durability), "--protocol", protocol.lower(), *WORKLOAD.split()]))
    header = ["protocol", "durability", "requests/s", "CPU µs per request"]
    rows = (
        [*case, tables.with_range(tables.rates(rounds)) + shadow.mark(rounds), tables.cpu_us(rounds)]
        for case, rounds in results.items()
    )
    table = tables.table(header, rows)
    notes = tables.paragraph(f"{bench.method()} of {bench.seconds:g} s.", shadow.note(table))
    return f"{table}\n\n{notes}"
