"""portcullis-web beside a venue on this machine: orders, subscribers, and following the log."""

import contextlib
import hmac
import itertools
import operator
import selectors
import socket
import statistics
import time
from collections.abc import Iterator
from dataclasses import dataclass
from http.client import HTTPResponse
from typing import NoReturn

from scripts.rig.failure import require
from scripts.rig.http import http_get
from scripts.rig.ports import free_port
from scripts.rig.process import Process
from scripts.rig.programs import Command

from . import demo, http_floor, realistic_log, shadow, tables
from .bench import ROOT, Bench
from .processes import RESPONSE_TIMEOUT_S, Servers, allow_all_files, cpu_ns, fail, wait_for
from .venue import Venue

RECV_WINDOW_MS_MAX = 60_000
ORDER = f"symbol=BTCUSD&side=BUY&type=LIMIT&quantity=0.001&newOrderRespType=ACK&recvWindow={RECV_WINDOW_MS_MAX}"
# Orders are signed in advance, this many at a time.
SIGNED_ORDERS = 2500
# One key may send at most 10 000 orders a second.
TRADING_KEYS = ("CLIENT1", "CLIENT2", "CLIENT3", "CLIENT4")
FLOOR_SECONDS = 2
SUBSCRIBERS, UPDATES = 10_000, 40
FOLLOWED_PER_S, FOLLOWED_SECONDS = 20_000, 10
ORDER_RATE, MESSAGE_CPU, COMMAND_CPU = "orders/s", "CPU µs per message", "CPU µs per command"
serials = itertools.count()


@dataclass
class Web:
    """A running instance."""

    process: Process
    port: int
    venue: Venue

    def connect(self) -> socket.socket:
        return connect(self.port)

    def upgrade(self, path: str) -> socket.socket:
        connection = self.connect()
        connection.sendall(
            f"GET {path} HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n".encode()
        )
        expect(connection, b" 101 ")
        return connection

    def cpu_us(self) -> float:
        return cpu_ns(self.process.pid) / 1000

    def catch_up(self) -> int:
        """Waits until it has applied the venue's log, and returns its position."""
        last = self.venue.last_command()

        def has_caught_up() -> bool:
            time.sleep(0.1)  # A scrape costs the instance CPU time.
            return shadow.read_metrics(self.port)["web_commands"] >= last

        wait_for(has_caught_up, self.process, self.venue.process)
        return last


def connect(port: int) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", port))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def reject(response: bytes) -> NoReturn:
    fail(f"unexpected response: {response!r}", "see the messages below")


def expect(connection: socket.socket, text: bytes) -> None:
    response = connection.recv(4096)
    if text not in response:
        reject(response)


def send(connection: socket.socket, request: bytes, status: int = 200) -> bytes:
    """Returns the body of the response, which must have this status."""
    connection.settimeout(RESPONSE_TIMEOUT_S)
    connection.sendall(request)
    with HTTPResponse(connection) as response:
        response.begin()
        body = response.read()
    require(response.status == status, f"status {response.status} for {request[:50]!r}: {body[:300]!r}")
    return body


@contextlib.contextmanager
def started(bench: Bench, durability: str) -> Iterator[Web]:
    """The demo venue and a web gateway."""
    allow_all_files()
    with Servers() as servers:
        venue = demo.start_venue(bench.programs, servers, {"durability": f'"{durability}"'})
        yield start_gateway(bench, servers, venue, None)


def start_gateway(bench: Bench, servers: Servers, venue: Venue, records_url: str | None, *further: str) -> Web:
    keys = (ROOT / "docs/examples/web-accounts.toml").read_text().replace('"portcullis-data"', '"venue"')
    (servers.directory / "keys.toml").write_text(keys.replace("127.0.0.1:9001", f"127.0.0.1:{venue.fix}"))
    options = [f"--from=127.0.0.1:{venue.stream}", f"--key={demo.KEY}", "--accounts=keys.toml", *further]
    if records_url:
        options += [f"--records={records_url}", "--weight-limit=1000000000", "--history-orders=100"]
    port = free_port()
    process = servers.start(bench.programs / "portcullis-web", f"--listen=127.0.0.1:{port}", *options)
    wait_for(lambda: http_get(port, "/ready") is not None, process)
    return Web(process, port, venue)


def sign(text: str, key: str = "CLIENT1") -> str:
    return hmac.new(key.lower().encode(), text.encode(), "sha256").hexdigest()


def order(time_in_force: str = "IOC", key: str = "CLIENT1") -> bytes:
    """A signed request that differs from all others."""
    query = f"{ORDER}&timeInForce={time_in_force}&price=50000&newClientOrderId=o{next(serials)}"
    query += f"&timestamp={time.time_ns() // 10**6}"
    return f"POST /api/v3/order?{query}&signature={sign(query, key)} HTTP/1.1\r\nX-MBX-APIKEY: {key}\r\n\r\n".encode()


def round_trips(port: int, connections: int, count: int) -> tuple[float, list[float]]:
    """Orders a second, and their round trips in microseconds. Each connection has one in flight."""
    keys = itertools.islice(itertools.cycle(TRADING_KEYS), count)
    requests = [order(key=key) for key in keys]
    times: list[float] = []
    with selectors.DefaultSelector() as selector, contextlib.ExitStack() as sockets:
        all_sockets = [sockets.enter_context(connect(port)) for _ in range(connections)]
        sent, begun = dict[int, float](), time.perf_counter()

        def send(at: int) -> None:
            sent[at] = time.perf_counter()
            all_sockets[at].sendall(requests.pop())

        for at, connection in enumerate(all_sockets):
            selector.register(connection, selectors.EVENT_READ, at)
            send(at)
        while len(times) < count:
            for ready, _ in selector.select():
                expect(all_sockets[ready.data], b" 200 ")
                times.append((time.perf_counter() - sent[ready.data]) * 1e6)
                if requests:
                    send(ready.data)
        return count / (time.perf_counter() - begun), times


def timed_round_trips(port: int, connections: int, seconds: float) -> tuple[float, list[float]]:
    """The same for at least `seconds`, not counting the pauses for signing."""
    elapsed_s = 0.0
    times: list[float] = []
    while elapsed_s < seconds:
        rate, further = round_trips(port, connections, SIGNED_ORDERS)
        elapsed_s += SIGNED_ORDERS / rate
        times += further
    return len(times) / elapsed_s, times


def p50_and_p99(values: list[float]) -> list[float]:
    percentiles = statistics.quantiles(values, n=100)
    return [percentiles[49], percentiles[98]]


def orders(bench: Bench, durability: str) -> str:
    results: dict[int, list[list[float]]] = {1: [], 16: []}
    ratios: dict[int, list[list[float]]] = {connections: [] for connections in results}
    marks = dict.fromkeys(results, "")
    for _ in bench.each_round("web orders"):
        with started(bench, durability) as web, http_floor.started() as floor_port:
            for connections, rounds in results.items():
                _, floor_times = timed_round_trips(floor_port, connections, bench.scaled(FLOOR_SECONDS))
                rate, times = timed_round_trips(web.port, connections, bench.latency_seconds)
                latencies = p50_and_p99(times)
                rounds.append([rate, *latencies])
                ratios[connections].append(list(map(operator.truediv, latencies, p50_and_p99(floor_times))))
                if not shadow.catches_up(web.venue.metrics, len(times) / rate):
                    marks[connections] = shadow.MARK
    rows = []
    for connections, rounds in results.items():
        rates, *latency_cells = tables.columns(rounds)
        ratio_cells = tables.columns(ratios[connections], tables.tenths)
        rows.append([str(connections), rates + marks[connections], *latency_cells, *ratio_cells])
    header = ["connections", ORDER_RATE, "p50 µs", "p99 µs", "p50 / floor", "p99 / floor"]
    return shadow.with_note(tables.table(header, rows))


def subscribers(bench: Bench, durability: str) -> str:
    """The subscribers read only at the end, so they take no CPU time from the instance."""
    count, rounds = bench.scaled(SUBSCRIBERS), []
    for _ in bench.each_round("web subscribers"):
        with started(bench, durability) as web, contextlib.ExitStack() as sockets:
            streams = [sockets.enter_context(web.upgrade("/ws/btcusd@depth@100ms")) for _ in range(count)]
            trader = sockets.enter_context(web.connect())
            time.sleep(1)
            before = web.cpu_us()
            for _ in range(bench.scaled(UPDATES, 3)):
                trader.sendall(order("GTC"))
                expect(trader, b" 200 ")
                time.sleep(0.1)
            time.sleep(1)
            cpu_us, memory = web.cpu_us() - before, web.process.resident_mib()
            messages = sum(stream.recv(1 << 20).count(b"depthUpdate") for stream in streams)
            rounds.append([memory, cpu_us / messages])
    row = [tables.whole(count), *tables.columns(rounds, tables.tenths)]
    return tables.table(["subscribers", "resident MiB", MESSAGE_CPU], [row])


def follow_cpu_us(bench: Bench, web: Web, options: Command, seconds: float) -> float:
    """Runs the generator with `options`. Returns the instance's CPU time for each command of the log."""
    first = web.catch_up()
    before = web.cpu_us()
    bench.load([*options, "--rate", str(bench.scaled(FOLLOWED_PER_S)), "--tick-us", "1000"], seconds=seconds)
    commands = web.catch_up() - first
    return (web.cpu_us() - before) / commands


def following(bench: Bench, durability: str) -> str:
    """An instance without clients applies the realistic flow, while the venue processes it."""
    rate = bench.scaled(FOLLOWED_PER_S)
    rounds = []
    for _ in bench.each_round("web following"):
        with Servers() as servers:
            venue, options = realistic_log.start_venue(bench, servers, durability)
            web = start_gateway(bench, servers, venue, None)
            cpu_us = follow_cpu_us(bench, web, options, bench.scaled(FOLLOWED_SECONDS))
            rounds.append([web.process.resident_mib(), cpu_us])
    row = [tables.whole(rate), *tables.columns(rounds, tables.tenths)]
    return tables.table(["realistic flow, requests/s", "resident MiB", COMMAND_CPU], [row])


def generate(bench: Bench) -> str:
    parts = [measure(bench, "process") for measure in (orders, subscribers, following)]
    note = "In the last table, an instance without clients follows the venue's log."
    method = f"{bench.method()}, with orders for at least {bench.latency_seconds:g} s."
    return "\n\n".join([*parts, tables.paragraph(method, note, realistic_log.NOTE)])


def signed(method: str, path: str, query: str, key: str = "CLIENT1") -> bytes:
    query += f"&recvWindow={RECV_WINDOW_MS_MAX}&timestamp={time.time_ns() // 1000}"
    target = f"/api/v3/{path}?{query}&signature={sign(query, key)}"
    return f"{method} {target} HTTP/1.1\r\nX-MBX-APIKEY: {key}\r\n\r\n".encode()
