"""Tables that repeat one command of portcullis-perf, from partitions and failover to the engine and recovery."""

import re
import shutil
from collections.abc import Sequence

from . import latency, tables
from .bench import WARM_UP_S, Bench
from .processes import fail, run

PARTITIONS = 4
FAILOVERS_PER_ROUND = 8
EVENTS = {"kill -9": "`kill -9` of the leader", "hand-over": "`cluster hand-over`", "paused leader": "Paused leader"}
# Open orders, instruments and sessions.
EngineSize = tuple[int, int, int]
ENGINE_SIZES = [(10_000, 1, 64), (100_000, 1, 64), (1_000_000, 1, 64), (100_000, 100, 64), (100_000, 10_000, 64)]
OPERATIONS = 1_000_000


def partitions(bench: Bench) -> str:
    venue = bench.new_venue("process")
    load = f"--partitions {PARTITIONS} --sessions 16 --depth 64 --warmup {WARM_UP_S} --seconds {bench.seconds}"
    rounds = [
        [round_trips["p50_ratio"], bench.measure("load", *venue, *load.split())["busiest_ratio"]]
        for round_trips in latency.timed_rounds(bench, [*venue, "--routed"], ["routed", "direct"])
    ]
    names = [
        "p50 round trip: a routed order / a direct one",
        f"CPU time per request of the whole venue: the busiest hot thread of {PARTITIONS} partitions / that of one",
    ]
    rows = zip(names, tables.columns(rounds, tables.hundredths), strict=True)
    method = f"{bench.method()}, with round trips for at least {bench.latency_seconds:g} s."
    return f"{tables.table(['measurement', 'ratio'], rows)}\n\n{method}"


def failover(bench: Bench) -> str:
    count = bench.scaled(FAILOVERS_PER_ROUND) * bench.rounds
    rows = []
    for event in bench.measure("failover", "--rounds", str(count), "--data", bench.scratch)["events"]:
        time = event["time"]
        (_, lowest_ns), *_ = time["curve"]
        lowest, median, highest = (tables.tenths(ns / 1e6) for ns in (lowest_ns, time["p50_ns"], time["max_ns"]))
        rows.append([EVENTS[event["event"]], f"{median} ({lowest} to {highest})"])
    return f"{tables.table(['event', 'ms'], rows)}\n\nMedians and ranges of {count} events of each kind."


def engine(bench: Bench, sizes: Sequence[EngineSize] = ENGINE_SIZES) -> str:
    rows, operations = [], bench.scaled(OPERATIONS)
    for full_size, instruments, sessions in sizes:
        orders = bench.scaled(full_size, min(full_size, 20 * instruments))
        flow = bench.flow(f"--seed 1 --live {orders} --symbols {instruments} --depth 200", operations)
        options = ["--sessions", str(sessions), "--reps", "1"]
        rounds = [
            [bench.measure("match", flow, "--layer", at, *options)["ns_per_op_median"] for at in ("book", "engine")]
            for _ in bench.each_round(f"engine, {orders} orders")
        ]
        rows.append([*map(tables.whole, (orders, instruments, sessions)), *tables.columns(rounds)])
    table = tables.table(["open orders", "instruments", "sessions", "order book, ns/op", "engine, ns/op"], rows)
    return f"{table}\n\n{bench.method()} of {tables.whole(operations)} operations."


def subscriber(bench: Bench) -> str:
    rows = []
    operations = bench.scaled(OPERATIONS // 2)
    for orders in map(bench.scaled, (10_000, 100_000, 1_000_000)):
        flow = bench.flow(f"--live {orders}", operations)
        results = [bench.measure("subscribe", flow, "--reps", "1") for _ in bench.each_round("subscriber")]
        rounds = ([result["message_ns"], result["cycle_ms"]] for result in results)
        rows.append([tables.whole(orders), *tables.columns(rounds, tables.tenths)])
    table = tables.table(["resting orders", "ns per message", "ms to verify a snapshot cycle"], rows)
    return f"{table}\n\n{bench.method()} of {tables.whole(operations)} operations."


def worst_cases(bench: Bench) -> str:
    times_us: dict[str, list[float]] = {}
    for _ in bench.each_round("worst cases"):
        output = run([bench.perf, "worst-case", "--scale-down", str(bench.scale_down), "--rounds", "3"])
        if not (found := re.findall(r"^\| (.+?) \| ([\d.]+) (µs|ms) \|", output, re.MULTILINE)):
            fail(f"`portcullis-perf worst-case` has printed no times:\n{output}", f"adapt worst_cases in {__file__}")
        for case, time, unit in found:
            times_us.setdefault(case, []).append(float(time) * (1000 if unit == "ms" else 1))

    def row(case: str) -> list[str]:
        unit, divisor = ("ms", 1000) if max(times_us[case]) >= 1000 else ("µs", 1)
        times = tables.with_range((us / divisor for us in times_us[case]), tables.tenths)
        return [re.sub(r"\d{5,}", lambda number: tables.whole(int(number[0])), case), f"{times} {unit}"]

    return f"{tables.table(['case', 'CPU time'], map(row, times_us))}\n\n{bench.method()}."


def recovery(bench: Bench) -> str:
    size, data, rounds = bench.scaled(1_000_000), bench.scratch / "recover", []
    flow = bench.flow(f"--seed 2 --live {size} --depth 200", size)
    for _ in bench.each_round("recovery"):
        result = bench.measure("recover", flow, "--data", data)
        shutil.rmtree(data, ignore_errors=True)
        rounds.append([result["restart"]["ms"] / 1000, result["replay"]["commandsPerSecond"]])
    snapshot = result["snapshot"]
    counts = snapshot["openOrders"], snapshot["bytes"] / 2**20, result["restart"]["commandsReplayed"]
    header = ["open orders", "snapshot, MiB", "commands after it", "restart, s", "replay of the log, commands/s"]
    row = [*map(tables.figure, counts), *tables.columns(rounds, tables.tenths)]
    return f"{tables.table(header, [row])}\n\n{bench.method()}."
