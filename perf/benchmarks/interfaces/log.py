"""A venue with a log of the realistic flow, and what reads that: the journal tools, the web gateway and the stores.

Times are divided by the commands of the log, and include the start of the program.
"""

import shutil
import time
from collections.abc import Callable
from dataclasses import replace
from functools import cached_property, partial

from scripts.rig.programs import Command

from .. import demo, realistic_log, stores
from ..postgres import Postgres
from ..processes import Servers, cpu_ns
from ..web import Web, follow_cpu_us, start_gateway
from . import meter
from .row import (
    CALL_US,
    COMMAND_US,
    POSTGRES,
    RECORDER,
    WEB,
    Figures,
    Group,
    Requirement,
    Row,
    Site,
    Unsupported,
    installed,
)

# Of the large log. Filling and emptying the book takes `BOOK_COMMANDS` of them.
COMMANDS = 250_000
BOOK_COMMANDS = 2 * realistic_log.BOOK
RATE = 50_000
WARM_UP_S, SECONDS_MIN = 0.05, 0.1
FOLLOWED_SECONDS = 1
SQLITE, ARCHIVE, KAFKA = "SQLite", "archive", "store Kafka"
# What a tool writes. It is removed after each turn.
OUTPUT = "output"


class Log:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.directory = site.servers.directory
        self.venue, self.load_options = realistic_log.start_venue(site.bench, site.servers)
        rate = site.bench.scaled(RATE)
        seconds = max((site.scaled(COMMANDS) - BOOK_COMMANDS) / rate - WARM_UP_S, SECONDS_MIN)
        options = [*self.load_options, "--rate", str(rate), "--tick-us", "1000"]
        site.generator.load(options, seconds=seconds, warm_up_s=WARM_UP_S)
        self.commands = self.venue.last_command()
        # By the store's name: the servers that hold its latest recording.
        self.recordings: dict[str, Servers] = {}

    @cached_property
    def web(self) -> Web:
        return self.start_gateway()

    def start_gateway(self) -> Web:
        return start_gateway(self.site.bench, self.site.servers, self.venue, None)


def start_sqlite(_: Servers) -> stores.Destination:
    return None, lambda _: 'sqlite = "records.db"'


def start_postgres(servers: Servers) -> stores.Destination:
    postgres = Postgres(servers)
    return None, lambda _: f'postgres = "{postgres.url()}"'


DESTINATIONS = {
    SQLITE: start_sqlite,
    ARCHIVE: stores.start_archive,
    "PostgreSQL": start_postgres,
    "Redis": stores.start_redis,
    "Kafka": stores.start_kafka,
}


def record(store: str, log: Log, _calls: int = 1) -> Figures:
    """A new recorder writes the log to an empty store. The figures leave out the store's server."""
    servers = log.site.servers.enter_context(Servers())
    try:
        _, settings = DESTINATIONS[store](servers)
        recorder = demo.catch_up(log.site.build.programs, servers, log.venue, settings(0), log.commands)
        figures = {COMMAND_US: cpu_ns(recorder.pid) / 1000 / log.commands, "peak MiB": recorder.peak_mib()}
        if store in (SQLITE, ARCHIVE):
            figures["bytes written per command"] = meter.written_bytes(recorder) / log.commands
            recorder.stop(gracefully=True)
            # The tools read the latest recording.
            servers, log.recordings[store] = log.recordings.get(store, Servers()), servers
        return figures
    except SystemExit:
        if "this build does not support its kind" in servers.output():
            raise Unsupported(f"{log.site.build.programs} has a recorder without the feature `stores`") from None
        raise
    finally:
        servers.close()


def run_tool(line: str, log: Log, _calls: int) -> Figures:
    words = line.format(stream=f"127.0.0.1:{log.venue.stream}").split()
    command: Command = [log.site.bench.portcullis, *(demo.KEY if word == "KEY" else word for word in words)]
    cpu_us = meter.program_cpu_us(command, log.directory)
    shutil.rmtree(log.directory / OUTPUT, ignore_errors=True)
    return {COMMAND_US: cpu_us / log.commands}


def run_records_tool(store: str, line: str, log: Log, _calls: int) -> Figures:
    if store not in log.recordings:
        record(store, log)
    directory = log.recordings[store].directory
    words = line.format(archive=directory / "archive0", day=time.strftime("%F", time.gmtime())).split()
    cpu_us = meter.program_cpu_us([log.site.build.programs / "portcullis-records", *words], directory)
    shutil.rmtree(directory / OUTPUT, ignore_errors=True)
    return {COMMAND_US: cpu_us / log.commands}


def check_file(log: Log, _calls: int) -> Figures:
    """The file has 1000 instruments and 200 sessions, at both sizes."""
    return {CALL_US: meter.program_cpu_us([log.site.bench.portcullis, "check", "venue.toml"], log.directory)}


def start_web(log: Log, _calls: int) -> Figures:
    gateway = log.start_gateway()
    commands = gateway.catch_up()
    figures = {COMMAND_US: gateway.cpu_us() / commands, "peak MiB": gateway.process.peak_mib()}
    gateway.process.stop()
    return figures


def follow(log: Log, _calls: int) -> Figures:
    return {COMMAND_US: follow_cpu_us(log.site.generator, log.web, log.load_options, FOLLOWED_SECONDS)}


def row(name: str, measure: Callable[[Log, int], Figures], *requirements: Requirement) -> Row[Log]:
    return Row(name, measure, requirements=requirements, is_long=True)


def store_row(store: str, *requirements: Requirement) -> Row[Log]:
    return row(f"store {store}", partial(record, store), RECORDER, *requirements)


def records_row(store: str, line: str) -> Row[Log]:
    return row(f"store {store} {line.split()[0]}", partial(run_records_tool, store, line), RECORDER)


ROWS = [
    *(
        row(f"log journal {tool}", partial(run_tool, f"journal {tool} venue"))
        for tool in ("verify", "stats", "dump", "replay")
    ),
    row("log follow --once", partial(run_tool, f"follow --from {{stream}} --key KEY --data {OUTPUT} --once")),
    row("check", check_file),
    store_row(SQLITE),
    records_row(SQLITE, f"report records.toml --day {{day}} --out {OUTPUT}"),
    store_row(ARCHIVE),
    records_row(ARCHIVE, f"restore {{archive}} --data {OUTPUT}"),
    records_row(ARCHIVE, "verify {archive}"),
    store_row("PostgreSQL", POSTGRES),
    store_row("Redis", installed("redis-server")),
    replace(
        store_row("Kafka", installed("mvn")),
        optional_because="it downloads a broker, and takes minutes",
    ),
    row("log web gateway's start", start_web, WEB),
    # It lengthens the log.
    row("log web gateway following", follow, WEB),
]
GROUP = Group("log", Log, ROWS, needs_generator=True)
