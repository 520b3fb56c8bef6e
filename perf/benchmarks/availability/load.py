"""Sends each request once, at its scheduled time, whether or not earlier ones have their responses.

One thread polls all connections with epoll, and blocks nowhere else. Faults run on other threads.
"""

import gc
import json
import re
import select
import threading
import time
from collections import OrderedDict, deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass, field

from .connection import Connection, Response
from .mix import Mix, Request

TIMEOUT_S = 10
# Further requests wait for a connection, which counts towards their latency and their timeout.
CONNECTIONS_MAX = 2000
# Half of haproxy's `timeout client`.
IDLE_S_MAX = 30
# Bounds how late a timeout, a fault or `stop` is noticed.
POLL_S_MAX = 0.01
# Requests sent in one turn, so that a generator that is behind still reads its responses.
TURN_REQUESTS_MAX = 64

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
    generator_cpu_s: float = 0
    generator_cpu_share: float = 0


class Generator:
    """Each run continues the requests of the previous run, so no client order id repeats."""

    def __init__(self, port: int, mix: Mix | None = None) -> None:
        self.port = port
        self.mix = mix or Mix()
        # The time of `time.monotonic` from which the times of the latest run count.
        self.start_s = time.monotonic()
        self.run = Run()

    def elapsed_s(self) -> float:
        return time.monotonic() - self.start_s

    def play(self, rate: int, seconds: float, faults: Sequence[Fault], stop: threading.Event | None = None) -> Run:
        """Returns when every request that was sent has its outcome. The faults divide `seconds` into equal parts.

        `stop` ends the sending early, and drops the faults that are not yet due.
        """
        stop = stop or threading.Event()
        count = round(rate * seconds)
        fault_interval_s = seconds / (len(faults) + 1)
        injections: list[Future[None]] = []
        cpu_before_s = time.thread_time()
        self.run = Run()
        self.start_s = time.monotonic()
        with closing(Client(self.port, self.mix, self.elapsed_s)) as client, ThreadPoolExecutor() as threads:
            while not stop.is_set() and (len(self.run.outcomes) < count or len(injections) < len(faults)):
                if len(injections) < len(faults) and self.elapsed_s() >= (len(injections) + 1) * fault_interval_s:
                    injections.append(threads.submit(self.inject, faults[len(injections)]))
                raise_first_error(injections)
                client.poll(self.send_due_requests(client, rate, count))
            while client.has_open_requests():
                client.poll(POLL_S_MAX)
        raise_first_error(injections)
        self.run.generator_cpu_s = time.thread_time() - cpu_before_s
        self.run.generator_cpu_share = self.run.generator_cpu_s / self.elapsed_s()
        return self.run

    def send_due_requests(self, client: "Client", rate: int, count: int) -> float:
        """Returns how long the caller may wait before it calls again."""
        first = len(self.run.outcomes)
        if first == count:
            return POLL_S_MAX
        for number in range(first, min(first + TURN_REQUESTS_MAX, count)):
            due_s = number / rate
            lag_s = self.elapsed_s() - due_s
            if lag_s < 0:
                return min(-lag_s, POLL_S_MAX)
            request = self.mix.create_next_request()
            outcome = Outcome(request.kind, request.cl_ord_id, due_s, send_lag_s=lag_s)
            self.run.outcomes.append(outcome)
            client.submit(OpenRequest(request, outcome))
            if number % rate == 0:
                gc.freeze()  # A collection that visits all outcomes would pause the load.
        return 0

    def inject(self, fault: Fault) -> None:
        victim = fault()
        self.run.kills.append(Kill(self.elapsed_s(), victim))


def raise_first_error(injections: Sequence[Future[None]]) -> None:
    for injection in injections:
        if injection.done():
            injection.result()


@dataclass(slots=True)
class OpenRequest:
    request: Request
    outcome: Outcome


class Client:
    """The connections of one run. It completes the outcome of each request that is submitted."""

    def __init__(self, port: int, mix: Mix, elapsed_s: Callable[[], float]) -> None:
        self.port = port
        self.mix = mix
        self.elapsed_s = elapsed_s
        self.poller = select.epoll()
        self.by_descriptor: dict[int, Connection] = {}
        # Since when each has been idle. The latest is reused first.
        self.idle: dict[Connection, float] = {}
        # Both are in the order of the schedule, and thus of the timeouts.
        self.in_flight: OrderedDict[Connection, OpenRequest] = OrderedDict()
        self.waiting: deque[OpenRequest] = deque()

    def has_open_requests(self) -> bool:
        return bool(self.in_flight or self.waiting)

    def submit(self, request: OpenRequest) -> None:
        self.waiting.append(request)
        self.send_waiting_requests()

    def poll(self, timeout_s: float) -> None:
        for descriptor, _ in self.poller.poll(timeout_s):
            self.on_ready(self.by_descriptor[descriptor])
        self.expire_requests()
        self.send_waiting_requests()

    def close(self) -> None:
        for connection in self.by_descriptor.values():
            connection.close()
        self.poller.close()

    def send_waiting_requests(self) -> None:
        while self.waiting and len(self.in_flight) < CONNECTIONS_MAX:
            self.send(self.waiting.popleft())

    def send(self, request: OpenRequest) -> None:
        try:
            connection = self.take_idle_connection() or self.open_connection()
        except OSError as error:
            self.record_failure(request, str(error))
            return
        self.in_flight[connection] = request
        try:
            connection.send(request.request.message)
        except OSError as error:
            self.abort(connection, str(error))

    def take_idle_connection(self) -> Connection | None:
        while self.idle:
            connection, idle_since_s = self.idle.popitem()
            if self.elapsed_s() - idle_since_s < IDLE_S_MAX:
                return connection
            self.discard(connection)
        return None

    def open_connection(self) -> Connection:
        connection = Connection(self.poller)
        self.by_descriptor[connection.descriptor] = connection
        try:
            connection.connect(self.port)
        except OSError:
            self.discard(connection)
            raise
        return connection

    def on_ready(self, connection: Connection) -> None:
        if connection in self.idle:  # The server has closed it.
            del self.idle[connection]
            self.discard(connection)
            return
        try:
            response = connection.on_ready()
        except OSError as error:
            self.abort(connection, str(error))
            return
        if response is None:
            return
        self.record_response(self.in_flight.pop(connection), response)
        if response.closes_connection:
            self.discard(connection)
        else:
            self.idle[connection] = self.elapsed_s()

    def expire_requests(self) -> None:
        expired_due_s = self.elapsed_s() - TIMEOUT_S
        while self.in_flight:
            oldest = next(iter(self.in_flight))
            if self.in_flight[oldest].outcome.due_s > expired_due_s:
                break
            self.abort(oldest, f"no response within {TIMEOUT_S} s")
        while self.waiting and self.waiting[0].outcome.due_s <= expired_due_s:
            self.record_failure(self.waiting.popleft(), f"no response within {TIMEOUT_S} s")

    def abort(self, connection: Connection, cause: str) -> None:
        self.record_failure(self.in_flight.pop(connection), cause)
        self.discard(connection)

    def discard(self, connection: Connection) -> None:
        del self.by_descriptor[connection.descriptor]
        connection.close()

    def record_response(self, request: OpenRequest, response: Response) -> None:
        outcome = request.outcome
        outcome.status = response.status
        if response.status != 200:
            words = re.sub(r"<.*?>", " ", response.body().decode(errors="replace")).split()
            outcome.failure = f"{response.status}: {' '.join(words)}"
        elif outcome.kind == "order":
            outcome.web_order_id = json.loads(response.body())["orderId"]
            self.mix.on_success(request.request)
        outcome.latency_s = self.elapsed_s() - outcome.due_s

    def record_failure(self, request: OpenRequest, cause: str) -> None:
        request.outcome.failure = cause
        request.outcome.latency_s = self.elapsed_s() - request.outcome.due_s
