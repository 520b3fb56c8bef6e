"""The engine beside exchange-core, on the same flows of orders and with balances on both sides."""

import os
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from . import rivals, rounds, tables
from .bench import Bench
from .processes import Child, fail, spawn

# Nanoseconds per operation in each round: by flow, then by engine.
Results = dict[str, dict[str, list[float]]]

# Options of `portcullis-perf flow`.
FLOWS = {
    "10 000 orders": "--seed 1 --live 10000 --depth 20",
    "1 000 000 orders": "--seed 2 --live 1000000 --depth 200",
    "100 000 orders, 100 symbols": "--seed 3 --live 100000 --depth 20 --symbols 100",
}
OPERATIONS = 1_000_000
# Keys in the results, and the modes of perf/rival/exchange-core/Rival.java.
PIPELINES = {"rival pipe": "yielding", "rival pipe, blocking": "blocking"}
OLD = "old engine"
# Grouping, risk checks, matching and results. The thread that submits commands is its client.
PIPELINE_THREADS = 4
# Like the engine's tables, its heap is in huge pages and resident before the timer starts.
RESIDENT_HEAP = ["-XX:+AlwaysPreTouch", "-XX:+UseTransparentHugePages"]

# Nanoseconds per operation, and the checksums of the trades and the final books.
Replay = tuple[float, tuple[str, str]]


def generate_block(bench: Bench, old: Bench | None) -> str:
    short = rounds.shortened(bench, per_round=5, seconds=bench.seconds)
    return report(short, measure(short, old))


def measure(bench: Bench, old: Bench | None = None) -> Results:
    """With `old`, also the engine of its generator."""
    modes = PIPELINES if rivals.has_java() else {}
    results: Results = {}
    for name, options in FLOWS.items():
        flow = bench.flow(options, bench.scaled(OPERATIONS))
        turns = {"engine": rounds.Turn([], partial(replay_own, bench, flow))}
        if old:
            turns[OLD] = rounds.Turn([], partial(replay_own, old, flow))
        with ExitStack() as stack:
            if modes:
                command = [*rivals.java("exchange-core", "6g"), *RESIDENT_HEAP, "Rival", str(flow)]
                rival = stack.enter_context(spawn("exchange-core", command))
                # The pipelines share their code, so each replays the whole flow twice to warm up the JIT.
                for mode in 2 * [*modes.values()]:
                    replay_rival(rival, mode)
                rounds.suspend([rival.pid])
                turns |= {key: rounds.Turn([rival.pid], partial(replay_rival, rival, it)) for key, it in modes.items()}
            replays = rounds.play(bench, f"engines, {name}", turns)
        if len(checksums := {checksum for each in replays.values() for _, checksum in each}) > 1:
            fail(
                f"the engines' trades differ on the flow of {name}: {sorted(checksums)}",
                "make perf/rival/exchange-core/Rival.java follow the rules in perf/micro/src/flow",
            )
        results[name] = {key: [ns for ns, _ in each] for key, each in replays.items()}
    return results


def replay_own(bench: Bench, flow: Path, _seed: int) -> Replay:
    result = bench.measure("match", flow, "--layer", "engine", "--funded", "--reps", "1")
    return result["ns_per_op_median"], (result["tape"], result["book"])


def replay_rival(rival: Child, mode: str, _seed: int = 0) -> Replay:
    ns, tape, book = rival.ask(mode).split()
    return float(ns), (tape, book)


def report(bench: Bench, results: Results) -> str:
    method = rounds.method(bench, f"{tables.figure(bench.scaled(OPERATIONS))} operations")
    if not all(PIPELINES.keys() <= times.keys() for times in results.values()):
        rows = ([name, tables.with_interval(times["engine"])] for name, times in results.items())
        return f"{tables.table(['flow', 'portcullis, ns/op'], rows)}\n\n{method} The accounts have balances."
    cores = len(os.sched_getaffinity(0))  # --cores does not apply to the engines.
    threads = f"1 / {PIPELINE_THREADS}{tables.oversubscription_mark(PIPELINE_THREADS, cores)}"
    has_old = all(OLD in times for times in results.values())

    def row(name: str) -> list[str]:
        engine, *pipelines = (results[name][key] for key in ["engine", *PIPELINES])
        faster = [min(times) for times in zip(*pipelines, strict=True)]
        times = map(tables.with_interval, [engine, *pipelines])
        to_old = [tables.ratio_interval(results[name][OLD], engine)] if has_old else []
        return [name, threads, *times, tables.ratio_interval(faster, engine), *to_old]

    header = ["flow", "busy threads, portcullis / exchange-core", "portcullis, ns/op"]
    header += [*(f"exchange-core {mode}, ns/op" for mode in PIPELINES.values()), "throughput ratio"]
    header += ["throughput / old build"] if has_old else []
    table = tables.table(header, map(row, results))
    notes = tables.paragraph(
        method,
        "The ratio compares portcullis with the faster wait strategy of",
        f"exchange-core {rivals.version('exchange-core')}.",
        tables.oversubscription_note(table, cores),
    )
    return f"{table}\n\n{notes}"
