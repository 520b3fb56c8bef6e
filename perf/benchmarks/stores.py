"""How fast the recorder adds the realistic flow to Redis, Kafka and an archive. records.py has the databases."""

import shutil
import time
from collections.abc import Callable
from functools import partial

from scripts.rig import kafka
from scripts.rig.ports import free_port
from scripts.rig.process import Process

from . import demo, realistic_log, records, rivals, tables
from .bench import Bench, install
from .processes import Servers, require, retry_once
from .venue import Venue

BLOCK = "stores"
SECONDS = 6
SERVER_CPU = "server CPU, µs per command"
HEADER = ["store", records.COMMAND_RATE, records.RECORDER_CPU, SERVER_CPU, "recorder, MiB"]

# The store's server, if it has one, and the keys of an empty store for each round.
Destination = tuple[Process | None, Callable[[int], str]]


def generate(bench: Bench) -> str:
    rate = bench.scaled(records.RATE)
    rows = []
    with Servers() as servers:
        venue, options = realistic_log.start_venue(bench, servers)
        bench.load([*options, "--rate", str(rate)], seconds=SECONDS)
        last = venue.last_command()
        for name, start in (("Redis", start_redis), ("Kafka", start_kafka), ("Archive", start_archive)):
            rounds = retry_once(partial(measure, bench, venue, last, start))
            rows.append([name, *map(records.cell, zip(*rounds, strict=True))])
    method = f"{bench.method()}, from a log of {SECONDS} s at {tables.whole(rate)} requests/s."
    return f"{tables.table(HEADER, rows)}\n\n{tables.paragraph(method, realistic_log.NOTE)}"


def measure(
    bench: Bench, venue: Venue, last: int, start: Callable[[Servers], Destination]
) -> list[list[float | None]]:
    """The figures of HEADER for each round, in which a new recorder writes the log up to command `last`."""
    rounds = []
    with Servers() as servers:
        server, settings = start(servers)
        for number in bench.each_round(BLOCK):
            server_s_before = server.cpu_s() if server else 0
            begun = time.monotonic()
            recorder = demo.catch_up(bench.programs, servers, venue, settings(number), last)
            seconds = time.monotonic() - begun
            server_us = (server.cpu_s() - server_s_before) / last * 1e6 if server else None
            rounds.append([last / seconds, recorder.cpu_s() / last * 1e6, server_us, recorder.peak_mib()])
            recorder.stop()
            shutil.rmtree(servers.directory / "records")
    return rounds


def start_redis(servers: Servers) -> Destination:
    require("redis-server")
    port = free_port()
    options = f"--port {port} --bind 127.0.0.1 --appendonly yes --appendfsync always"
    server = servers.start("redis-server", *options.split())
    server.await_port(port)
    return server, lambda number: f'redis = "redis://127.0.0.1:{port}", namespace = "round{number}"'


def start_kafka(servers: Servers) -> Destination:
    require("mvn", rivals.JAVA_PACKAGES)
    java = ["java", "-Xmx1g", "-XX:+UseParallelGC", "-cp", f"{install('maven', kafka.MAVEN_PROJECT)}/*"]
    server = servers.add("Kafka")
    protocols = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"
    address = kafka.start_broker(server, java, protocols, "auto.create.topics.enable=false")
    return server, lambda number: f'kafka = "{address}", namespace = "round{number}"'


def start_archive(servers: Servers) -> Destination:
    def settings(number: int) -> str:
        directory = servers.directory / f"archive{number}"
        directory.mkdir()
        # The last file is written only after `every_s`.
        return f'archive = "{directory}", every_s = 1'

    return None, settings
