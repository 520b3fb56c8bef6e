"""The WebSocket API and streams, in the web gateway's CPU time. The API's other methods share the routes' handlers."""

import json
import socket
import time
from collections.abc import Mapping
from contextlib import ExitStack
from functools import partial

from scripts.rig.failure import require

from .. import web
from ..processes import RESPONSE_TIMEOUT_S
from . import meter, rest
from .exchange import Exchange
from .row import CALL_US, WEB, Figures, Row

SUBSCRIBERS, UPDATES, ORDERS = 2000, 5, 200
# The head of a final text frame with a length of 16 bits, and a mask that changes nothing. Source: RFC 6455, 5.2.
LONG_TEXT_FRAME, MASK = b"\x81\xfe", bytes(4)
LONG_FRAME_BYTES_MIN = 126


def send(connection: socket.socket, method: str, params: Mapping[str, object]) -> None:
    text = json.dumps({"id": 1, "method": method, "params": params}).ljust(LONG_FRAME_BYTES_MIN)
    connection.sendall(LONG_TEXT_FRAME + len(text).to_bytes(2) + MASK + text.encode())


def expect(connection: socket.socket, text: bytes) -> None:
    connection.settimeout(RESPONSE_TIMEOUT_S)
    received = b""
    while text not in received:
        more = connection.recv(1 << 16)
        received += more
        require(more and b'"error"' not in received, f"expected {text!r}, and got {received[-300:]!r}")


def api_ping(exchange: Exchange, calls: int) -> Figures:
    with exchange.web.upgrade("/ws-api/v3") as connection:

        def ping() -> None:
            for _ in range(calls):
                send(connection, "ping", {})
                expect(connection, b'"status":200')

        return {CALL_US: meter.servers_cpu_us(ping, exchange.web.process) / calls}


def order_with_user_stream(exchange: Exchange, _calls: int) -> Figures:
    """REST orders at 16 connections, of four keys. One of the keys has a subscriber of its reports and balances."""
    with exchange.web.upgrade("/ws-api/v3") as connection:
        now_ms = time.time_ns() // 10**6
        params = {"apiKey": "CLIENT1", "timestamp": now_ms, "signature": web.sign(f"apiKey=CLIENT1&timestamp={now_ms}")}
        send(connection, "userDataStream.subscribe.signature", params)
        expect(connection, b"subscriptionId")
        cpu_us = meter.servers_cpu_us(partial(web.round_trips, exchange.web.port, 16, ORDERS), exchange.web.process)
        expect(connection, b"executionReport")
    return {CALL_US: cpu_us / ORDERS}


def stream_message(exchange: Exchange, _calls: int) -> Figures:
    """Each order improves the best bid. The time includes the orders."""
    count = exchange.site.scaled(SUBSCRIBERS)
    with ExitStack() as sockets:
        subscribers = [sockets.enter_context(exchange.web.upgrade("/ws/ethusd@bookTicker")) for _ in range(count)]

        def publish() -> None:
            for price in range(60, 60 + UPDATES):
                rest.place(exchange, rest.BID.replace("price=50", f"price={price}"))
                for subscriber in subscribers:
                    expect(subscriber, f'"b":"{price}.'.encode())

        cpu_us = meter.servers_cpu_us(publish, exchange.web.process)
    rest.cancel_all(exchange)
    return {CALL_US: cpu_us / (count * UPDATES)}


ROWS = [
    Row("ws ping", api_ping, calls_max=200, requirements=[WEB]),
    Row("ws order with a user stream", order_with_user_stream, requirements=[WEB]),
    Row("stream message", stream_message, requirements=[WEB], is_long=True),
]
