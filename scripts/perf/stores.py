"""How fast the recorder adds the realistic flow to Redis, Kafka and an archive. records.py has the databases."""

import shutil
import socket
import time
from collections.abc import Callable
from functools import partial

from . import demo, realistic_log, records, rivals, tables
from .bench import ROOT, Bench, install
from .processes import Process, Servers, free_port, free_ports, require, retry_once, run, wait_for

BLOCK = "stores"
SECONDS = 6
SERVER_CPU = "server CPU, µs per command"
HEADER = ["store", records.COMMAND_RATE, records.RECORDER_CPU, SERVER_CPU, "recorder, MiB"]
# Its pom.xml names the broker that the recorder's tests use.
KAFKA_PROJECT = ROOT / "gateway/services/records/tests/records"
KAFKA_CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg"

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
    bench: Bench, venue: demo.Venue, last: int, start: Callable[[Servers], Destination]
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
            recorder.kill()
            shutil.rmtree(servers.directory / "records")
    return rounds


def start_redis(servers: Servers) -> Destination:
    require("redis-server", "redis-server")
    port = free_port()
    options = f"--port {port} --bind 127.0.0.1 --appendonly yes --appendfsync always"
    server = servers.start("redis-server", *options.split())
    wait_for(partial(is_listening, port), server)
    return server, lambda number: f'redis = "redis://127.0.0.1:{port}", namespace = "round{number}"'


def start_kafka(servers: Servers) -> Destination:
    require("mvn", rivals.JAVA_PACKAGES)
    port, controller = free_ports(2, socket.SOCK_STREAM)
    settings = {
        "process.roles": "broker,controller",
        "node.id": 1,
        "controller.quorum.voters": f"1@127.0.0.1:{controller}",
        "controller.listener.names": "CONTROLLER",
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "log.dirs": servers.directory / "kafka",
        "offsets.topic.replication.factor": 1,
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
        "transaction.state.log.num.partitions": 1,
        "auto.create.topics.enable": "false",
    }
    file = servers.directory / "kafka.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    java = ["java", "-Xmx1g", "-XX:+UseParallelGC", "-cp", f"{install('maven', KAFKA_PROJECT)}/*"]
    run([*java, "kafka.tools.StorageTool", "format", "-t", KAFKA_CLUSTER_ID, "-c", file])
    server = servers.start(*java, "kafka.Kafka", file)
    wait_for(partial(is_listening, port), server)
    return server, lambda number: f'kafka = "127.0.0.1:{port}", namespace = "round{number}"'


def start_archive(servers: Servers) -> Destination:
    def settings(number: int) -> str:
        directory = servers.directory / f"archive{number}"
        directory.mkdir()
        # The last file is written only after `every_s`.
        return f'archive = "{directory}", every_s = 1'

    return None, settings


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
