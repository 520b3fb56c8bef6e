"""How fast recorders add the same log to databases that are 400 days old, in turns."""

import shutil
import sqlite3
import time
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from . import demo, history, realistic_log, tables
from .bench import Bench
from .postgres import Postgres
from .processes import Servers, progress, run
from .venue import Venue

WORKLOAD = "Realistic flow"
LAYOUTS = ("plain", "compact")
RATE = 20_000
COMMAND_RATE = "commands/s"
RECORDER_CPU, POSTGRES_CPU = "recorder CPU, µs per command", "PostgreSQL CPU, µs per command"
HEADER = [COMMAND_RATE, RECORDER_CPU, POSTGRES_CPU, "recorder, MiB", "bytes per trade"]
# It is in the recorder's data directory, so that both are saved and restored together.
SQLITE_FILE = "records/records.db"


@dataclass(frozen=True)
class Store:
    """A recorder's database, with a saved state at which every round begins."""

    # Of the saved state: a directory, and a database in PostgreSQL.
    name: str
    programs: Path
    layout: str
    servers: Servers
    # None: SQLite.
    postgres: Postgres | None

    def labels(self) -> list[str]:
        return ["PostgreSQL" if self.postgres else "SQLite", self.layout]

    def settings(self) -> str:
        place = f'postgres = "{self.postgres.url("records")}"' if self.postgres else f'sqlite = "{SQLITE_FILE}"'
        return f'{place}, layout = "{self.layout}"'

    def save_history(self, venue: Venue) -> None:
        progress(f"recording the history: {', '.join(self.labels())}")
        data = self.servers.directory / "records"
        data.mkdir()
        if self.postgres:
            self.postgres.execute("CREATE DATABASE records")
        demo.catch_up(self.programs, self.servers, venue, self.settings()).stop(gracefully=True)
        data.rename(self.servers.directory / self.name)
        if self.postgres:
            self.postgres.vacuum("records")
            self.postgres.execute(f"ALTER DATABASE records RENAME TO {self.name}")

    def restore(self) -> None:
        copy_directory(self.servers, self.name, "records")
        if self.postgres:
            self.postgres.execute("DROP DATABASE IF EXISTS records WITH (FORCE)")
            self.postgres.execute(f"CREATE DATABASE records TEMPLATE {self.name}; CHECKPOINT")

    def number(self, query: str) -> int:
        if self.postgres:
            return int(self.postgres.execute(query, database="records")[0])
        with closing(sqlite3.connect(self.servers.directory / SQLITE_FILE)) as database:
            return int(database.execute(query).fetchone()[0])

    def trades(self) -> int:
        return self.number("SELECT COUNT(*) / 2 FROM fills")

    def size_bytes(self) -> int:
        """Of tables and indexes, without the write-ahead log."""
        if self.postgres:
            return self.number("SELECT SUM(pg_total_relation_size(relid)) FROM pg_stat_user_tables")
        pages = self.number("PRAGMA page_count") - self.number("PRAGMA freelist_count")
        return pages * self.number("PRAGMA page_size")

    def server_cpu_s(self) -> float:
        """Waits until the database has no connections."""
        return self.postgres.cpu_s_after_disconnect("records") if self.postgres else 0


def generate(bench: Bench, seconds: float) -> str:
    """The log has `seconds` of the realistic flow."""
    with Servers() as servers:
        stores: list[Store] = []
        for postgres in (Postgres(servers), None):
            for layout in LAYOUTS:
                stores.append(Store(f"saved_{len(stores)}", bench.programs, layout, servers, postgres))
        save_history(bench, servers, stores)
        venue, options = realistic_log.start_venue(bench, servers)
        bench.output("load", *options, "--rate", str(bench.scaled(RATE)), "--seconds", f"{seconds:g}")
        last = venue.last_command()
        runs = [[record(store, venue, last) for store in stores] for _ in bench.each_round(WORKLOAD)]
    rows = []
    for store, rounds in zip(stores, zip(*runs, strict=True), strict=True):
        rows.append([WORKLOAD, *store.labels(), *map(cell, zip(*rounds, strict=True))])
    table = tables.table(["workload", "database", "layout", *HEADER], rows)
    method = tables.paragraph(
        f"{bench.method()}, from a log of {seconds:g} s at {tables.whole(bench.scaled(RATE))} requests/s.",
        f"Each database is {history.DAYS} days old; trades per earlier day: {history.trades_per_day(bench)}.",
        realistic_log.NOTE,
    )
    return f"{table}\n\n{method}"


def save_history(bench: Bench, servers: Servers, stores: Sequence[Store]) -> None:
    history.write(bench, servers)
    venue = demo.start_venue(bench.programs, servers, history.SETTINGS)
    for store in stores:
        store.save_history(venue)
    venue.process.stop()


def record(store: Store, venue: Venue, last: int) -> list[float | None]:
    """Runs until the database has command `last`. Returns the values of HEADER; None: it does not apply."""
    store.restore()
    commands = last - store.number("SELECT position FROM progress")
    trades_before = store.trades()
    bytes_before = store.size_bytes()
    server_s_before = store.server_cpu_s()

    begun = time.monotonic()
    recorder = demo.catch_up(store.programs, store.servers, venue, store.settings(), last)
    seconds = time.monotonic() - begun
    cpu_s = recorder.cpu_s()
    peak_mib = recorder.peak_mib()
    recorder.stop()

    server_s = store.server_cpu_s() - server_s_before
    trades = store.trades() - trades_before
    return [
        commands / seconds,
        cpu_s / commands * 1e6,
        server_s / commands * 1e6 if store.postgres else None,
        peak_mib,
        (store.size_bytes() - bytes_before) / trades if trades else None,
    ]


def cell(rounds: Sequence[float | None]) -> str:
    values = [value for value in rounds if value is not None]
    return tables.with_range(values, tables.tenths) if values else ""


def copy_directory(servers: Servers, source: str, target: str) -> None:
    """Replaces `target`. Log segments are mostly zeros, so their copies are sparse."""
    shutil.rmtree(servers.directory / target, ignore_errors=True)
    run(["cp", "--archive", "--sparse=always", servers.directory / source, servers.directory / target])
