#!/usr/bin/env python3
"""A small FIX client that passes certification. It stands in for your own client in these examples.

    portcullis certify -- python3 fix_client.py [FIX.4.2 | FIX.4.4 | FIXT.1.1]
"""

import contextlib
import os
import pickle
import select
import socket
import sys
import time
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path

Message = dict[int, str]
HEARTBEAT_S = int(os.environ.get("PORTCULLIS_HEARTBEAT_S", "30"))
DEFAULT_BEGIN_STRING = "8=FIX.4.4"
SESSION_MESSAGES = "012345A"
TIME_FORMAT = "%Y%m%d-%H:%M:%S"
STORED = ["sent", "next_in", "orders", "by_label"]
# The fields of each order kind. "=" stands for its value, and "" removes a field.
ORDER_KINDS: dict[str, Message] = {
    "market": {40: "1", 44: ""},
    "market-to-limit": {40: "K", 44: ""},
    "stop": {40: "4", 99: "="},
    "if-touched": {40: "J", 99: "="},
    "trailing": {40: "4", 211: "="},
    "ioc": {59: "3"},
    "fok": {59: "4"},
    "gtc": {59: "1"},
    "gtd": {59: "6", 126: "="},
    "at-open": {59: "2"},
    "post-only": {18: "6"},
    "all-or-none": {18: "G"},
    "min-qty": {110: "="},
    "iceberg": {111: "="},
    "hidden": {111: "0"},
}


@dataclass
class Order:
    cl_ord_id: str
    symbol: str
    side: str
    filled: Decimal = Decimal(0)
    open: Decimal = Decimal(0)
    value: Decimal = Decimal(0)  # Of its trades.


class Client:
    def __init__(self, host: str, port: int, comp_id: str = "MYFIRM", version: str | None = None) -> None:
        self.address, self.comp_id = (host, port), comp_id
        self.version = version or DEFAULT_BEGIN_STRING.removeprefix("8=")
        self.socket: socket.socket | None = None
        self.is_logged_on = self.is_logging_out = self.is_testing = False
        self.last_sent = self.last_received = time.monotonic()
        self.store: Path | None = None
        self.by_label: dict[str, Order] = {}
        self.unread = b""
        self.sent: list[Message] = []
        self.next_in, self.requested_to = 1, 0
        self.early: dict[int, Message] = {}  # Messages behind a gap.
        self.orders: dict[str, Order] = {}  # By every ClOrdID that they have had.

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
        self.socket = socket.create_connection(self.address)
        self.last_received = time.monotonic()
        self.unread, self.requested_to, self.is_logging_out = b"", 0, False
        application_version = {1137: "9"} if self.version == "FIXT.1.1" else {}
        self.send({35: "A", 98: "0", 108: str(HEARTBEAT_S), 554: "any password"} | application_version)

    def log_out(self) -> None:
        """The connection stays open until the venue closes it."""
        if not self.is_logging_out:
            self.is_logging_out = True
            self.send({35: "5"})

    def keep_alive(self) -> None:
        if self.is_logged_on and time.monotonic() - self.last_sent >= HEARTBEAT_S:
            self.send({35: "0"})
        silence_s = time.monotonic() - self.last_received
        if self.is_logged_on and silence_s >= 1.2 * HEARTBEAT_S and not self.is_testing:
            self.is_testing = True
            self.send({35: "1", 112: "are you there"})
        if silence_s >= 2.4 * HEARTBEAT_S:
            self.close()

    def close(self) -> None:
        if self.socket:
            self.socket.close()
        self.socket, self.is_logged_on = None, False

    def enter(self, side: str, quantity: str, symbol: str, price: str, kind: str = "") -> Order:
        order = Order("", symbol, "1" if side == "buy" else "2")
        name, _, value = kind.partition("=")
        if name == "gtd":
            value = time.strftime(TIME_FORMAT, time.gmtime(int(value)))
        fields = {35: "D", 38: quantity, 40: "2", 44: price} | ORDER_KINDS.get(name or price, {})
        order.cl_ord_id = self.request(order, {tag: it.replace("=", value) for tag, it in fields.items() if it})
        return order

    def replace(self, order: Order, quantity: str, price: str) -> None:
        self.request(order, {35: "G", 41: order.cl_ord_id, 38: quantity, 40: "2", 44: price})

    def cancel(self, order: Order) -> None:
        self.request(order, {35: "F", 41: order.cl_ord_id})

    def request(self, order: Order, fields: Message) -> str:
        cl_ord_id = f"order-{len(self.orders) + 1}"
        self.orders[cl_ord_id] = order
        if self.version == "FIX.4.2" and fields[35] in ("D", "G"):
            fields = fields | {21: "1"}  # HandlInst is required.
        self.send(fields | {11: cl_ord_id, 55: order.symbol, 54: order.side, 60: now()})
        return cl_ord_id

    def send(self, fields: Message) -> None:
        self.sent.append({34: str(len(self.sent) + 1), 52: now()} | fields)
        self.save()  # First, so that a restart cannot use the number again.
        self.write(self.sent[-1])

    def write(self, fields: Message) -> None:
        header = {35: fields[35], 49: self.comp_id, 56: "PORTCULLIS"}
        body = "".join(f"{tag}={value}\x01" for tag, value in (header | fields).items())
        start = f"8={self.version}\x019={len(body)}\x01{body}".encode()
        self.last_sent = time.monotonic()
        if self.socket:
            with contextlib.suppress(ConnectionError):  # `receive` notices that too.
                self.socket.sendall(start + f"10={sum(start) % 256:03}\x01".encode())

    def receive(self, timeout_s: float = 0.05) -> None:
        """Handles what arrives within the timeout."""
        if self.socket and select.select([self.socket], [], [], timeout_s)[0]:
            self.read(self.socket)
            self.save()
        self.keep_alive()

    def read(self, connection: socket.socket) -> None:
        try:
            data = connection.recv(65536)
        except ConnectionResetError:
            data = b""
        if not data:
            self.close()
        self.last_received, self.is_testing = time.monotonic(), False
        self.unread += data
        while 0 <= (end := self.unread.find(b"\x0110=")) <= len(self.unread) - 8:
            start, checksum = self.unread[: end + 1], self.unread[end + 4 : end + 7]
            self.unread = self.unread[end + 8 :]
            if sum(start) % 256 == int(checksum):  # A garbled message is ignored, and leaves a gap.
                fields = (field.split("=", 1) for field in start.decode().split("\x01")[:-1])
                self.on_message({int(tag): value for tag, value in fields})

    def on_message(self, message: Message) -> None:
        number = int(message[34])
        self.is_logged_on |= message[35] == "A"
        if number < self.next_in:
            return  # A duplicate.
        if number > self.next_in > self.requested_to:
            self.requested_to = number - 1
            self.send({35: "2", 7: str(self.next_in), 16: str(self.requested_to)})
        self.early[number] = message
        while following := self.early.pop(self.next_in, None):
            self.next_in = int(following[36]) if following[35] == "4" else self.next_in + 1
            self.apply(following)

    def apply(self, message: Message) -> None:
        if message[35] == "1":
            self.send({35: "0", 112: message[112]})
        elif message[35] == "5":
            self.log_out()
        elif message[35] == "2":
            for old in self.sent[int(message[7]) - 1 : int(message[16]) or None]:
                header = {34: old[34], 43: "Y", 122: old[52], 52: now()}
                gap_fill = {35: "4", 123: "Y", 36: str(int(old[34]) + 1)}
                self.write(header | (gap_fill if old[35] in SESSION_MESSAGES else old) | header)
        elif message[35] == "8":
            order = self.orders[message[11]]
            order.open = Decimal(message[151])
            if exec_type(message) == "F":
                order.filled += Decimal(message[32])
                order.value += Decimal(message[32]) * Decimal(message[31])
            elif exec_type(message) == "H":
                order.filled -= Decimal(message[32])
                order.value -= Decimal(message[32]) * Decimal(message[31])
            elif exec_type(message) == "5":
                order.cl_ord_id = message[11]


def exec_type(report: Message) -> str:
    """ExecType (150) as in FIX 4.4. FIX 4.2 has two values for a fill, and marks busts and status reports in 20."""
    if report.get(20) == "1":
        return "H"
    if report.get(20) == "3":
        return "I"
    return "F" if report[150] in ("1", "2") else report[150]


def now() -> str:
    return time.strftime(TIME_FORMAT, time.gmtime())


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
            print(f"report {label} filled={orders[label].filled} open={orders[label].open}", flush=True)
        case ["position", symbol]:
            signed = [(1 if it.side == "1" else -1, it) for it in orders.values() if it.symbol == symbol]
            held, cash = sum(sign * it.filled for sign, it in signed), sum(-sign * it.value for sign, it in signed)
            print(f"position {symbol} quantity={held} cash={cash}", flush=True)


def main() -> None:
    version = sys.argv[1] if len(sys.argv) > 1 else None
    client = Client(os.environ["PORTCULLIS_HOST"], int(os.environ["PORTCULLIS_PORT"]), version=version)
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
