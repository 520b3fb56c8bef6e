"""Turns a route of the web gateway into a row. `rest.py` and `admin_api.py` list the routes."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ..web import send
from . import meter
from .exchange import TOKEN, Exchange
from .row import CALL_US, RECORDER, WEB, Figures, Row

CALLS_MAX = 500


@dataclass(frozen=True)
class Route:
    name: str
    # Its method and its path in the OpenAPI document. None: no document has it.
    operation: str | None
    # Returns one request, after any calls that must precede it. These are not timed.
    prepare: Callable[[Exchange], bytes]
    # Follows a turn, and is not timed either.
    clean_up: Callable[[Exchange], object] | None = None
    calls_max: int = CALLS_MAX
    # Two builds with the same state give the same response, apart from times.
    is_deterministic: bool = False
    includes_venue: bool = False
    needs_records: bool = False
    is_long: bool = False

    def row(self) -> Row[Exchange]:
        requirements = [WEB, RECORDER] if self.needs_records else [WEB]
        read_body = self.read_body if self.is_deterministic else None
        calls_max = 1 if self.is_long else self.calls_max
        return Row(self.name, self.measure, calls_max, requirements, self.is_offered, self.is_long, read_body=read_body)

    def is_offered(self, exchange: Exchange) -> bool:
        return self.operation is None or self.operation in exchange.once(read_operations)

    def read_body(self, exchange: Exchange) -> bytes:
        with exchange.web.connect() as connection:
            return send(connection, self.prepare(exchange))

    def measure(self, exchange: Exchange, calls: int) -> Figures:
        if self.needs_records:
            exchange.once(Exchange.attach_records)
        servers = [exchange.web.process, exchange.venue.process] if self.includes_venue else [exchange.web.process]
        requests = [self.prepare(exchange) for _ in range(calls)]
        with exchange.web.connect() as connection:
            send(connection, get("/api/v3/ping"))  # Accepting the connection is not timed.

            def send_all() -> None:
                for request in requests:
                    send(connection, request)

            cpu_us = meter.servers_cpu_us(send_all, *servers)
        if self.clean_up:
            self.clean_up(exchange)
        return {CALL_US: cpu_us / calls}


def read_operations(exchange: Exchange) -> set[str]:
    """Of the OpenAPI documents of the REST API and the admin API."""
    requests = [get("/openapi.json"), get("/admin/v1/openapi.json", f"Authorization: Bearer {TOKEN}\r\n")]
    paths = [path for request in requests for path in call(exchange, request)["paths"].items()]
    return {f"{method.upper()} {path}" for path, methods in paths for method in methods}


def get(path: str, headers: str = "") -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n".encode()


def call(exchange: Exchange, request: bytes, status: int = 200) -> Any:
    """The JSON response to a request that is not timed."""
    with exchange.web.connect() as connection:
        return json.loads(send(connection, request, status))
