#!/usr/bin/env python3
"""A small FIX 4.4 market data client that passes certification. See docs/fix/market-data.md.

    portcullis certify --market-data -- python3 fix_market_data.py
"""

import contextlib
import os
import select
import socket
import sys
import time
from decimal import Decimal

Fields = list[tuple[int, str]]  # Not a dictionary: the tags of a group repeat.
HEARTBEAT_S = int(os.environ.get("PORTCULLIS_HEARTBEAT_S", "30"))
BID, OFFER, DELETE = "0", "1", "2"


class Client:
    def __init__(self, host: str, port: int, comp_id: str = "MYFIRM") -> None:
        self.address, self.comp_id = (host, port), comp_id
        self.socket: socket.socket | None = None
        self.is_logged_on = False
        self.last_sent = time.monotonic()
        self.unread = b""
        self.next_in = self.next_out = 1
        self.subscribed: set[str] = set()
        self.books: dict[str, dict[tuple[str, Decimal], Decimal]] = {}  # Quantity by side and price.

    def subscribe(self, symbol: str) -> None:
        if not self.socket:
            self.log_on()
        if symbol not in self.subscribed:
            self.subscribed.add(symbol)
            entry_types = [(267, "2"), (269, BID), (269, OFFER)]
            self.send("V", [(262, symbol), (263, "1"), (264, "0"), (265, "1"), *entry_types, (146, "1"), (55, symbol)])

    def best(self, symbol: str) -> tuple[Decimal, Decimal]:
        """Bid and offer, or 0 for none."""
        bids, offers = ([price for side, price in self.books.get(symbol, {}) if side == it] for it in (BID, OFFER))
        return max(bids, default=Decimal(0)), min(offers, default=Decimal(0))

    def size(self, symbol: str, side: str, price: Decimal) -> Decimal:
        """Total quantity at this price."""
        return self.books.get(symbol, {}).get((side, price), Decimal(0))

    def log_on(self) -> None:
        """Sequence numbers and subscriptions last as long as the connection."""
        self.socket = socket.create_connection(self.address)
        self.unread, self.next_in, self.next_out = b"", 1, 1
        self.subscribed.clear()
        self.send("A", [(98, "0"), (108, str(HEARTBEAT_S)), (141, "Y"), (554, "any password")])
        while self.socket and not self.is_logged_on:
            self.receive()

    def send(self, kind: str, fields: Fields) -> None:
        now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
        header = [(35, kind), (49, self.comp_id), (56, "PORTCULLIS"), (34, str(self.next_out)), (52, now)]
        body = "".join(f"{tag}={value}\x01" for tag, value in header + fields)
        start = f"8=FIX.4.4\x019={len(body)}\x01{body}".encode()
        self.next_out, self.last_sent = self.next_out + 1, time.monotonic()
        if self.socket:
            with contextlib.suppress(ConnectionError):  # `receive` notices that too.
                self.socket.sendall(start + f"10={sum(start) % 256:03}\x01".encode())

    def receive(self, timeout_s: float = 0.05) -> None:
        """Handles what arrives within the timeout."""
        if self.is_logged_on and time.monotonic() - self.last_sent >= HEARTBEAT_S:
            self.send("0", [])
        if not self.socket or not select.select([self.socket], [], [], timeout_s)[0]:
            return
        try:
            data = self.socket.recv(65536)
        except ConnectionResetError:
            data = b""
        if not data:
            self.socket.close()
            self.socket, self.is_logged_on = None, False
            self.books.clear()
        self.unread += data
        while 0 <= (end := self.unread.find(b"\x0110=")) <= len(self.unread) - 8:
            start, checksum = self.unread[: end + 1], self.unread[end + 4 : end + 7]
            self.unread = self.unread[end + 8 :]
            if sum(start) % 256 == int(checksum):  # A garbled message is ignored, and leaves a gap.
                fields = (field.split("=", 1) for field in start.decode().split("\x01")[:-1])
                self.on_message([(int(tag), value) for tag, value in fields])

    def on_message(self, fields: Fields) -> None:
        message = dict(fields)
        number = int(message[34])
        if number < self.next_in:
            return  # A duplicate, or the gap fill that precedes new snapshots.
        if number > self.next_in:  # Nothing is resent: each subscription restarts with a snapshot.
            self.books.clear()
            self.send("2", [(7, str(self.next_in)), (16, "0")])
        self.next_in = int(message[36]) if message[35] == "4" else number + 1
        if message[35] == "A":
            self.is_logged_on = True
        elif message[35] == "1":
            self.send("0", [(112, message[112])])
        elif message[35] == "5":
            self.send("5", [])
        elif message[35] == "W":
            levels = {(entry[269], Decimal(entry[270])): Decimal(entry[271]) for entry in group(fields, 269)}
            self.books[message[55]] = levels
        elif message[35] == "X":
            for entry in group(fields, 279):
                self.update(entry)

    def update(self, entry: dict[int, str]) -> None:
        book, level = self.books.get(entry[55]), (entry[269], Decimal(entry[270]))
        if book is None:
            return  # Waits for its snapshot.
        if entry[279] == DELETE:
            book.pop(level, None)
        else:
            book[level] = Decimal(entry[271])


def group(fields: Fields, first_tag: int) -> list[dict[int, str]]:
    """The entries of the repeating group at the end of a message."""
    entries: list[dict[int, str]] = []
    for tag, value in fields:
        if tag == first_tag:
            entries.append({})
        if entries:
            entries[-1][tag] = value
    return entries


def follow(client: Client, instruction: str) -> None:
    """Carries out one instruction of `portcullis certify`."""
    match instruction.split():
        case ["subscribe", symbol]:
            client.subscribe(symbol)
        case ["book", symbol]:
            bid, ask = client.best(symbol)
            bid_size, ask_size = client.size(symbol, BID, bid), client.size(symbol, OFFER, ask)
            print(f"book {symbol} bid={bid} ask={ask} bid_size={bid_size} ask_size={ask_size}", flush=True)


def main() -> None:
    client = Client(os.environ["PORTCULLIS_HOST"], int(os.environ["PORTCULLIS_MARKET_DATA_PORT"]))
    print("supports sizes", flush=True)
    instructions = open(sys.stdin.fileno(), "rb", buffering=0)  # noqa: SIM115
    while True:
        readable, _, _ = select.select([instructions, client.socket or instructions], [], [], 0.1)
        if not readable or client.socket in readable:
            client.receive(0)
        elif instruction := instructions.readline():
            follow(client, instruction.decode())
        else:
            return


if __name__ == "__main__":
    main()
