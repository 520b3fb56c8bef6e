#!/usr/bin/env python3
"""A small SBE client that passes certification. Layouts are those of order-entry.xml; see docs/wire/sbe.md.

    portcullis certify --protocol sbe -- python3 sbe_client.py
"""

import contextlib
import hmac
import os
import pickle
import select
import socket
import struct
import sys
import time
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path

HEARTBEAT_S = int(os.environ.get("PORTCULLIS_HEARTBEAT_S", "30"))
ENCODING, SCHEMA, VERSION = 0xEB50, 1, 9
NULL, LIMIT, DAY = -(2**63), 2, 0
RETRANSMIT_COUNT_MAX = 1000

NEGOTIATE, NEGOTIATE_RESPONSE, NEGOTIATE_REJECT, ESTABLISH, ESTABLISH_ACK, ESTABLISH_REJECT = range(1, 7)
SEQUENCE, RETRANSMIT_REQUEST, RETRANSMIT_REJECT, TERMINATE = 7, 8, 10, 11
NEW_ORDER, NEW_ORDER_SHORT, CANCEL_REPLACE, CANCEL, INSTRUMENT_LIST_REQUEST = 20, 21, 22, 23, 27
NEW, TRADE, REPLACED, CANCELED, REJECTED, CANCEL_REJECT = 40, 41, 42, 43, 44, 47
RESTATED, NOT_APPLIED, INSTRUMENT_INFO, BUST, EXPIRED = 49, 51, 52, 54, 55
REPORT_HEAD_BYTES = 33
STORED = ["version_id", "sent", "next_in", "instruments", "has_instruments", "by_cl_ord_id", "by_id", "by_label"]
# OrdType, TimeInForce and Conditions of each order kind, and the field that has its value.
ORDER_KINDS = {
    "market": (1, DAY, 0, ""),
    "market-to-limit": (5, DAY, 0, ""),
    "stop": (4, DAY, 0, "stopPx"),
    "if-touched": (7, DAY, 0, "stopPx"),
    "trailing": (4, DAY, 32, "stopPx"),
    "ioc": (LIMIT, 3, 0, ""),
    "fok": (LIMIT, 4, 0, ""),
    "gtc": (LIMIT, 1, 0, ""),
    "gtd": (LIMIT, 6, 0, "expireTime"),
    "at-open": (LIMIT, 2, 0, ""),
    "post-only": (LIMIT, DAY, 1, ""),
    "all-or-none": (LIMIT, DAY, 4, ""),
    "min-qty": (LIMIT, DAY, 0, "minQty"),
    "iceberg": (LIMIT, DAY, 0, "displayQty"),
    "hidden": (LIMIT, DAY, 8, ""),
}


@dataclass
class Order:
    instrument: int
    side: int
    id: int = 0
    filled: int = 0  # Quantities are mantissas.
    open: int = 0
    value: int = 0  # Of its trades: the product of two mantissas.


class Client:
    def __init__(self, host: str, port: int, comp_id: str = "MYFIRM", key: bytes = b"any key") -> None:
        self.address, self.comp_id, self.key = (host, port), comp_id.encode(), key
        self.socket: socket.socket | None = None
        self.is_established = self.is_terminating = self.has_instruments = False
        self.last_sent = self.last_received = time.monotonic()
        self.store: Path | None = None
        self.by_label: dict[str, Order] = {}
        self.unread = b""
        self.version_id = 0
        self.sent: list[tuple[int, bytes]] = []  # Template and body of each request.
        self.next_in, self.requested_end, self.known_end = 1, 0, 0  # Ends are exclusive.
        self.early: dict[int, tuple[int, bytes]] = {}  # Reports behind a gap.
        self.instruments: dict[str, int] = {}
        self.by_cl_ord_id: dict[int, Order] = {}
        self.by_id: dict[int, Order] = {}

    def save(self) -> None:
        """Replaces the stored state in one step. Only this program writes that file."""
        if self.store:
            self.store.with_suffix(".new").write_bytes(pickle.dumps({name: vars(self)[name] for name in STORED}))
            self.store.with_suffix(".new").replace(self.store)

    def load(self, store: Path) -> None:
        self.store = store
        if store.exists():
            vars(self).update(pickle.loads(store.read_bytes()))

    def log_on(self) -> None:
        """Returns once orders can be sent. Only the first connection negotiates: that resets the numbers."""
        self.socket = socket.create_connection(self.address)
        self.last_received = time.monotonic()
        self.unread, self.requested_end, self.is_established, self.is_terminating = b"", 0, False, False
        if self.version_id:
            self.establish()
        else:
            self.version_id = time.time_ns()
            self.write_signed(NEGOTIATE, b"")
        while self.socket and not (self.is_established and self.has_instruments):
            self.receive()

    def establish(self) -> None:
        self.write_signed(ESTABLISH, struct.pack("<QIIBI", len(self.sent) + 1, HEARTBEAT_S * 1000, 0, 0, 0))

    def log_out(self) -> None:
        """The connection stays open until the venue closes it."""
        if not self.is_terminating:
            self.is_terminating = True
            self.write(TERMINATE, b"\0")

    def heartbeat(self) -> None:
        self.write(SEQUENCE, struct.pack("<QB", len(self.sent) + 1, 0))

    def enter(self, side: str, quantity: str, symbol: str, price: str, kind: str = "") -> Order:
        order = Order(self.instruments[symbol], 1 if side == "buy" else 2)
        cl_ord_id = len(self.sent) + 1
        self.by_cl_ord_id[cl_ord_id] = order
        if kind or price in ORDER_KINDS:
            self.send(NEW_ORDER, new_order(cl_ord_id, order, quantity, price, kind or price))
            return order
        terms = mantissa(price), mantissa(quantity), order.instrument, order.side, DAY, 0
        self.send(NEW_ORDER_SHORT, struct.pack("<QqqIBBB", cl_ord_id, *terms))
        return order

    def replace(self, order: Order, quantity: str, price: str) -> None:
        terms = struct.pack("<BBqqqq", LIMIT, DAY, mantissa(price), mantissa(quantity), NULL, NULL)
        self.send(CANCEL_REPLACE, self.identify(order) + terms)

    def cancel(self, order: Order) -> None:
        self.send(CANCEL, self.identify(order))

    def identify(self, order: Order) -> bytes:
        """A new ClOrdID, and the order by its OrderID."""
        return struct.pack("<36s36xQIB", b"%d" % (len(self.sent) + 1), order.id, order.instrument, order.side)

    def send(self, template: int, body: bytes) -> None:
        self.sent.append((template, body))
        self.save()  # First, so that a restart cannot use the number again.
        self.write(template, struct.pack("<QQ", len(self.sent), time.time_ns()) + body)

    def write_signed(self, template: int, fields: bytes) -> None:
        timestamp = time.time_ns()
        block = struct.pack("<24sQQ", self.comp_id, self.version_id, timestamp) + fields
        signature = hmac.digest(self.key, header(template, len(block) + 64) + block, "sha256")
        self.write(template, block + signature.ljust(64, b"\0"))

    def write(self, template: int, block: bytes) -> None:
        self.last_sent = time.monotonic()
        frame = struct.pack("<HH", 12 + len(block), ENCODING) + header(template, len(block)) + block
        if self.socket:
            with contextlib.suppress(ConnectionError):  # `receive` notices that too.
                self.socket.sendall(frame)

    def receive(self, timeout_s: float = 0.05) -> None:
        """Handles what arrives within the timeout."""
        if self.is_established and not self.is_terminating and time.monotonic() - self.last_sent >= HEARTBEAT_S:
            self.heartbeat()
        if self.socket and select.select([self.socket], [], [], timeout_s)[0]:
            self.last_received = time.monotonic()
            self.read(self.socket)
            self.save()
        elif time.monotonic() - self.last_received > 2 * HEARTBEAT_S:
            self.close()

    def read(self, connection: socket.socket) -> None:
        try:
            data = connection.recv(65536)
        except ConnectionResetError:
            data = b""
        self.unread += data
        while len(self.unread) >= 12:
            length, encoding, _, template = struct.unpack_from("<4H", self.unread)
            if encoding != ENCODING or length < 12:
                return self.close()  # The next frame cannot be found.
            if len(self.unread) < length:
                break
            block, self.unread = self.unread[12:length], self.unread[length:]
            self.on_message(template, block)
        if not data:
            self.close()

    def close(self) -> None:
        if self.socket:
            self.socket.close()
        self.socket, self.is_established = None, False

    def on_message(self, template: int, block: bytes) -> None:
        if template in (NEGOTIATE_REJECT, ESTABLISH_REJECT, RETRANSMIT_REJECT):
            raise ConnectionError(f"rejected: template {template}, {block.hex()}")
        if template == NEGOTIATE_RESPONSE:
            self.establish()
        elif template == ESTABLISH_ACK:
            self.is_established = True
            self.recover(struct.unpack_from("<16xQ", block)[0])
            if not self.has_instruments:
                self.send(INSTRUMENT_LIST_REQUEST, struct.pack("<QI", 1, 0))
        elif template == SEQUENCE:
            next_number, is_lapsed = struct.unpack_from("<QB", block)
            if is_lapsed:
                self.heartbeat()
            self.recover(next_number)
        elif template == TERMINATE:
            self.log_out()
        elif template >= NEW:
            self.on_report(template, block)

    def on_report(self, template: int, block: bytes) -> None:
        (number,) = struct.unpack_from("<Q", block)
        if number < self.next_in:
            return  # A duplicate.
        self.early[number] = template, block[REPORT_HEAD_BYTES:]
        while following := self.early.pop(self.next_in, None):
            self.next_in += 1
            self.apply(*following)
        self.recover(number)

    def recover(self, end: int) -> None:
        """Requests the missing reports before `end`, one request at a time."""
        self.known_end = max(self.known_end, end)
        if self.requested_end <= self.next_in < self.known_end:
            count = min(self.known_end - self.next_in, RETRANSMIT_COUNT_MAX)
            self.requested_end = self.next_in + count
            self.write(RETRANSMIT_REQUEST, struct.pack("<QQI", time.time_ns(), self.next_in, count))

    def apply(self, template: int, body: bytes) -> None:
        if template == INSTRUMENT_INFO:
            instrument, symbol, self.has_instruments = struct.unpack_from("<8xI16s33x?", body)
            self.instruments[symbol.rstrip(b"\0").decode()] = instrument
        elif template == NOT_APPLIED:  # These requests were lost, and need new numbers.
            first, count = struct.unpack_from("<QQ", body)
            for request in self.sent[first - 1 : first - 1 + count]:
                self.send(*request)
        elif template == NEW:
            order_id, cl_ord_id, quantity = struct.unpack_from("<Q8x36s32xq", body)
            order = self.by_id[order_id] = self.by_cl_ord_id[int(cl_ord_id.rstrip(b"\0"))]
            order.id, order.open = order_id, quantity
        elif template in (TRADE, BUST):
            order_id, last_px, last_qty, leaves_qty = struct.unpack_from("<Q92xqq8xq", body)
            self.by_id[order_id].value += last_px * last_qty * (-1 if template == BUST else 1)
            self.by_id[order_id].filled += last_qty if template == TRADE else -last_qty
            self.by_id[order_id].open = leaves_qty
        elif template == REPLACED:
            order_id, leaves_qty = struct.unpack_from("<Q128xq", body)
            self.by_id[order_id].open = leaves_qty
        elif template == RESTATED:
            order_id, leaves_qty = struct.unpack_from("<Q92xq", body)
            self.by_id[order_id].open = leaves_qty
        elif template in (CANCELED, EXPIRED):
            self.by_id[struct.unpack_from("<Q", body)[0]].open = 0
        elif template in (REJECTED, CANCEL_REJECT):
            pass  # A rejected order was never open, and a rejected request changes nothing.


def new_order(cl_ord_id: int, order: Order, quantity: str, price: str, kind: str) -> bytes:
    name, _, value = kind.partition("=")
    ord_type, time_in_force, conditions, field = ORDER_KINDS[name]
    limit = NULL if price == name else mantissa(price)
    amounts = [mantissa(value) if field == it else NULL for it in ("stopPx", "displayQty", "minQty")]
    expire_time = int(value) * 10**9 if field == "expireTime" else 0
    start = struct.pack("<36s16xIBBBx", b"%d" % cl_ord_id, order.instrument, order.side, ord_type, time_in_force)
    return start + struct.pack("<5qQBx", limit, mantissa(quantity), *amounts, expire_time, conditions)


def header(template: int, block_bytes: int) -> bytes:
    return struct.pack("<4H", block_bytes, template, SCHEMA, VERSION)


def mantissa(decimal: str) -> int:
    return int(Decimal(decimal).scaleb(8))


def follow(client: Client, orders: dict[str, Order], instruction: str) -> None:
    """Carries out one instruction of `portcullis certify`. `orders` are by its labels."""
    match instruction.split():
        case ["logon"]:
            client.log_on()
        case ["logout"]:
            client.log_out()
        case ["buy" | "sell" as side, label, quantity, symbol, price, *kind]:
            orders[label] = client.enter(side, quantity, symbol, price, *kind)
        case ["replace", label, quantity, price]:
            client.replace(orders[label], quantity, price)
        case ["cancel", label]:
            client.cancel(orders[label])
        case ["report", label]:
            filled, left = (Decimal(value).scaleb(-8) for value in (orders[label].filled, orders[label].open))
            print(f"report {label} filled={filled:f} open={left:f}", flush=True)
        case ["position", symbol]:
            own = [it for it in orders.values() if it.instrument == client.instruments[symbol]]
            held = Decimal(sum(it.filled if it.side == 1 else -it.filled for it in own)).scaleb(-8)
            cash = Decimal(sum(-it.value if it.side == 1 else it.value for it in own)).scaleb(-16)
            print(f"position {symbol} quantity={held:f} cash={cash:f}", flush=True)


def main() -> None:
    client = Client(os.environ["PORTCULLIS_HOST"], int(os.environ["PORTCULLIS_PORT"]))
    client.load(Path(os.environ["PORTCULLIS_STORE"], "state"))
    print("supports position restated restart silence fractions", *ORDER_KINDS, flush=True)
    instructions = open(sys.stdin.fileno(), "rb", buffering=0)  # noqa: SIM115
    while True:
        readable, _, _ = select.select([instructions, client.socket or instructions], [], [], 0.1)
        if not readable or client.socket in readable:
            client.receive(0)
        elif instruction := instructions.readline():
            follow(client, client.by_label, instruction.decode())
            client.save()
        else:
            return


if __name__ == "__main__":
    main()
