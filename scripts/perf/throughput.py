"""Closed-loop throughput of one portcullis node."""

from . import tables
from .bench import Bench, Result

# Options of `portcullis-perf load`.
WORKLOADS = {
    "16 sessions × 16 in flight, funded trades": "--sessions 16 --depth 16 --mix trade --funded",
    "1 session × 256 in flight, orders and cancels": "--depth 256",
}
TRADES, CANCELS = WORKLOADS
CASES = [
    (TRADES, "FIX", "process"),
    (TRADES, "SBE", "process"),
    (TRADES, "FIX", "disk"),
    (TRADES, "SBE", "disk"),
    (CANCELS, "FIX", "process"),
    (CANCELS, "SBE", "process"),
]


def generate(bench: Bench) -> str:
    results: dict[tuple[str, str, str], list[Result]] = {case: [] for case in CASES}
    for _ in bench.each_round("throughput"):
        for (workload, protocol, durability), rounds in results.items():
            options = ["--protocol", protocol.lower(), *WORKLOADS[workload].split()]
            rounds.append(bench.load([*bench.new_venue(durability), *options]))
    header = ["workload", "protocol", "durability", "requests/s", "p50 µs", "p99 µs", "CPU µs per request"]
    rows = ([*case, *tables.rate_and_latency(rounds), tables.cpu_us(rounds)] for case, rounds in results.items())
    return f"{tables.table(header, rows)}\n\n{bench.method()} of {bench.seconds:g} s."
