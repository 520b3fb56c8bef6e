"""Sends each request once, at its scheduled time, whether or not earlier ones have their responses."""

import asyncio
import gc
import json
import re
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .mix import Mix

TIMEOUT_S = 10
# Further requests wait for a connection, which counts towards their latency and their timeout.
CONNECTIONS_MAX = 2000
# Half of haproxy's `timeout client`.
IDLE_S_MAX = 30
CONTENT_LENGTH = re.compile(rb"(?i)\r\ncontent-length: (\d+)")

# Kills a process, and returns its description.
Fault = Callable[[], str]


@dataclass(slots=True)
class Outcome:
    kind: str
    cl_ord_id: str
    due_s: float
    send_lag_s: float = 0
    latency_s: float = 0
    status: int | None = None
    failure: str | None = None
    web_order_id: int | None = None


@dataclass(frozen=True)
class Kill:
    time_s: float
    victim: str


@dataclass
class Run:
    """Its times count from the first request."""

    outcomes: list[Outcome] = field(default_factory=list)
    kills: list[Kill] = field(default_factory=list)
    generator_cpu_share: float = 0


@dataclass
class Connection:
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    idle_since_s: float = 0

    async def exchange(self, message: bytes) -> tuple[int, bytes]:
        """Returns the status and the body."""
        self.writer.write(message.replace(b"\r\n", b"\r\nHost: 127.0.0.1\r\n", 1))
        head = await self.reader.readuntil(b"\r\n\r\n")
        if not (length := CONTENT_LENGTH.search(head)):
            raise ConnectionError(f"{head[:12].decode()} without Content-Length")
        body = await self.reader.readexactly(int(length[1]))
        if b"\r\nconnection: close" in head.lower():
            self.writer.close()
        return int(head[9:12]), body

    def is_usable(self) -> bool:
        is_closed = self.writer.is_closing() or self.reader.at_eof()
        return not is_closed and time.monotonic() - self.idle_since_s < IDLE_S_MAX


class Generator:
    def __init__(self, port: int) -> None:
        self.port = port
        self.mix = Mix()
        self.run = Run()
        self.idle: list[Connection] = []
        self.permits = asyncio.Semaphore(CONNECTIONS_MAX)
        self.start_s = time.monotonic()

    def elapsed_s(self) -> float:
        return time.monotonic() - self.start_s

    async def play(self, rate: int, seconds: float, faults: Sequence[Fault]) -> Run:
        """The faults divide the run into equal parts."""
        cpu_s = time.process_time()
        self.start_s = time.monotonic()
        async with asyncio.TaskGroup() as tasks:
            for number, fault in enumerate(faults, 1):
                tasks.create_task(self.inject(fault, seconds * number / (len(faults) + 1)))
            for number in range(round(rate * seconds)):
                await asyncio.sleep(number / rate - self.elapsed_s())
                tasks.create_task(self.send(number, number / rate))
                if number % rate == 0:
                    gc.freeze()  # A collection that visits all outcomes would pause the load.
        for connection in self.idle:
            connection.writer.close()
        self.run.generator_cpu_share = (time.process_time() - cpu_s) / self.elapsed_s()
        return self.run

    async def inject(self, fault: Fault, due_s: float) -> None:
        await asyncio.sleep(due_s)
        victim = await asyncio.to_thread(fault)
        self.run.kills.append(Kill(self.elapsed_s(), victim))

    async def send(self, number: int, due_s: float) -> None:
        request = self.mix.create_request(number)
        outcome = Outcome(request.kind, request.cl_ord_id, due_s, send_lag_s=self.elapsed_s() - due_s)
        self.run.outcomes.append(outcome)
        try:
            async with asyncio.timeout_at(self.start_s + due_s + TIMEOUT_S), self.permits:
                outcome.status, body = await self.exchange(request.message)
        except TimeoutError:
            outcome.failure = f"no response within {TIMEOUT_S} s"
        except asyncio.IncompleteReadError:
            outcome.failure = "connection closed"
        except OSError as error:
            outcome.failure = str(error)
        else:
            if outcome.status != 200:
                words = re.sub(r"<.*?>", " ", body.decode(errors="replace")).split()
                outcome.failure = f"{outcome.status}: {' '.join(words)}"
            elif request.kind == "order":
                outcome.web_order_id = json.loads(body)["orderId"]
                self.mix.on_success(request)
        outcome.latency_s = self.elapsed_s() - due_s

    async def exchange(self, message: bytes) -> tuple[int, bytes]:
        connection = await self.take_connection()
        try:
            response = await connection.exchange(message)
        except BaseException:
            connection.writer.close()
            raise
        connection.idle_since_s = time.monotonic()
        self.idle.append(connection)
        return response

    async def take_connection(self) -> Connection:
        while self.idle:
            connection = self.idle.pop()
            if connection.is_usable():
                return connection
            connection.writer.close()
        return Connection(*await asyncio.open_connection("127.0.0.1", self.port))
