"""How fast recorders fill an empty PostgreSQL database from the same log, in turns."""

import json
import shutil
import time
from collections.abc import Sequence
from pathlib import Path

from . import demo, tables
from .bench import Bench
from .postgres import Postgres
from .processes import Servers, http_get, run, wait_for

MIXES = {"Orders and cancels": "--mix order-cancel", "Funded trades": "--mix trade --funded"}
RATE = 20_000
HEADER = ["commands/s", "recorder CPU, µs per command", "PostgreSQL CPU, µs per command", "recorder, MiB"]


def generate(bench: Bench, seconds: float, releases: Sequence[Path] = ()) -> str:
    """The log has `seconds` of load. `releases` are directories with recorders to compare."""
    releases = releases or [bench.programs]
    rows = []
    for name, mix in MIXES.items():
        with Servers() as servers:
            postgres = Postgres(servers)
            stream, last = fill_log(bench, servers, mix, seconds)
            runs = [[record(it, servers, postgres, stream, last) for it in releases] for _ in bench.each_round(name)]
        for release, rounds in zip(releases, zip(*runs, strict=True), strict=True):
            label = name if len(releases) == 1 else f"{name}: {release}"
            rows.append([label, *tables.columns(rounds, tables.tenths), ""][: len(HEADER) + 2])
    table = tables.table(["workload", *HEADER, "bytes per trade"], rows)
    return f"{table}\n\n{bench.method()}, from a log of {seconds:g} s at {tables.whole(RATE)} requests/s."


def fill_log(bench: Bench, servers: Servers, mix: str, seconds: float) -> tuple[int, int]:
    """Returns the port of the venue's log stream, and its last command after the load."""
    fix, stream = demo.start_venue(bench.programs, servers, {"snapshot_commands": "0", "durability": '"process"'})
    load = f"--connect 127.0.0.1:{fix} {mix} --sessions 4 --rate {RATE} --seconds {seconds:g}"
    run([bench.perf, "load", *load.split()])
    replayed = run([bench.portcullis, "journal", "replay", servers.directory / "venue", "--json"])
    return stream, json.loads(replayed)["seq"]


def record(programs: Path, servers: Servers, postgres: Postgres, stream: int, last: int) -> list[float]:
    """Runs until the database has command `last`. Returns the values of HEADER and, if any, the bytes of a trade."""
    postgres.ask("DROP DATABASE IF EXISTS records WITH (FORCE)", "CREATE DATABASE records", "CHECKPOINT")
    shutil.rmtree(servers.directory / "records", ignore_errors=True)
    server_s, begun = postgres.cpu_s(), time.monotonic()
    recorder, port = demo.start_recorder(programs, servers, stream, f'postgres = "{postgres.url("records")}"')
    wait_for(lambda: json.loads(http_get(port, "/status"))[0]["position"] >= last, recorder)
    seconds, cpu_s, peak_mib = time.monotonic() - begun, recorder.cpu_s(), recorder.peak_mib()
    recorder.kill()
    wait_for(lambda: postgres.ask("SELECT COUNT(*) FROM pg_stat_activity WHERE datname = 'records'") == "0")
    time.sleep(0.5)  # Until the server has reaped that process.
    server_s = postgres.cpu_s() - server_s
    size = "SELECT SUM(pg_total_relation_size(relid)) FROM pg_stat_user_tables"
    trades, table_bytes = map(int, postgres.ask("SELECT COUNT(*) / 2 FROM fills", size, database="records").split())
    figures = [last / seconds, cpu_s / last * 1e6, server_s / last * 1e6, peak_mib]
    return [*figures, table_bytes / trades] if trades else figures
