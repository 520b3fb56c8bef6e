"""Closed-loop throughput of one portcullis node. fix_servers.py measures a single session."""

from . import tables
from .bench import Bench, Result

WORKLOAD = "--sessions 16 --depth 16 --mix trade --funded"
CASES = [(protocol, durability) for durability in ("process", "disk") for protocol in ("FIX", "SBE")]


def generate(bench: Bench) -> str:
    results: dict[tuple[str, str], list[Result]] = {case: [] for case in CASES}
    for _ in bench.each_round("throughput"):
        for (protocol, durability), rounds in results.items():
            rounds.append(bench.load([*bench.new_venue(durability), "--protocol", protocol.lower(), *WORKLOAD.split()]))
    header = ["protocol", "durability", "requests/s", "p50 µs", "p99 µs", "CPU µs per request"]
    rows = ([*case, *tables.rate_and_latency(rounds), tables.cpu_us(rounds)] for case, rounds in results.items())
    return f"{tables.table(header, rows)}\n\n{bench.method()} of {bench.seconds:g} s."
