#!/usr/bin/env python3
"""A small subscriber of the multicast feed that passes certification.

    portcullis certify --protocol sbe --market-data -- python3 sbe_market_data.py

It reads line A, and recovers from snapshots. docs/wire/feed.md adds line B, replay and checksums.
"""

import os
import select
import socket
import struct
import sys
from dataclasses import dataclass, field
from decimal import Decimal

ORDER_ADD, ORDER_REDUCE, ORDER_DELETE, ORDER_EXECUTE, BOOK_CLEAR = 20, 21, 22, 23, 29
SNAPSHOT_BEGIN, SNAPSHOT_ORDER, SNAPSHOT_END = 40, 41, 42
SNAPSHOT_FLAG, BUY, SELL = 1, 1, 2


@dataclass
class Order:
    side: int
    price: int
    quantity: int


@dataclass
class Book:
    rpt_seq: int
    orders: dict[int, Order] = field(default_factory=dict)  # By OrderID.


class Subscriber:
    def __init__(self) -> None:
        self.epoch = self.next_sequence = self.next_snapshot_sequence = 0
        self.complete_from = 0  # Line A has had no gap since this sequence.
        self.instruments: dict[str, int] = {}
        self.books: dict[int, Book] = {}  # Only the live ones.
        self.buffered: dict[int, list[tuple[int, bytes]]] = {}  # Changes of the others.
        self.snapshot: Book | None = None

    def best(self, symbol: str) -> tuple[Decimal, Decimal]:
        """Bid and offer, or 0 for none."""
        bids, offers = ([order.price for order in self.orders(symbol, side)] for side in (BUY, SELL))
        return Decimal(max(bids, default=0)).scaleb(-8), Decimal(min(offers, default=0)).scaleb(-8)

    def size(self, symbol: str, side: int, price: Decimal) -> Decimal:
        """Total quantity at this price."""
        total = sum(order.quantity for order in self.orders(symbol, side) if order.price == price.scaleb(8))
        return Decimal(total).scaleb(-8)

    def orders(self, symbol: str, side: int) -> list[Order]:
        book = self.books.get(self.instruments.get(symbol, 0), Book(0))
        return [order for order in book.orders.values() if order.side == side]

    def on_packet(self, packet: bytes) -> None:
        flags, count, offset, epoch, sequence = struct.unpack_from("<xB2xHHI4xQ", packet)
        if epoch < self.epoch:
            return
        if epoch > self.epoch:
            self.epoch, self.next_sequence, self.snapshot = epoch, 0, None
        if flags & SNAPSHOT_FLAG:
            if sequence != self.next_snapshot_sequence:
                self.snapshot = None
            self.next_snapshot_sequence = sequence + count
        elif sequence > self.next_sequence:  # A heartbeat reveals a gap too.
            self.books, self.buffered, self.snapshot, self.complete_from = {}, {}, None, sequence
        for _ in range(count):
            length, template = struct.unpack_from("<H4xH", packet, offset)
            handle = self.on_snapshot if flags & SNAPSHOT_FLAG else self.on_change
            handle(template, packet[offset + 12 : offset + length])
            offset += length
        if not flags & SNAPSHOT_FLAG:
            self.next_sequence = max(self.next_sequence, sequence + count)

    def on_change(self, template: int, body: bytes) -> None:
        if template not in (ORDER_ADD, ORDER_REDUCE, ORDER_DELETE, ORDER_EXECUTE, BOOK_CLEAR):
            return
        instrument, rpt_seq = struct.unpack_from("<IxQ" if template == BOOK_CLEAR else "<I2xQ", body)
        book = self.books.get(instrument)
        if not book:
            self.buffered.setdefault(instrument, []).append((template, body))
        elif rpt_seq > book.rpt_seq:  # Otherwise it is a duplicate, or the snapshot included it.
            book.rpt_seq = rpt_seq
            apply(book, template, body)

    def on_snapshot(self, template: int, body: bytes) -> None:
        if template == SNAPSHOT_BEGIN:
            instrument, rpt_seq, sequence, symbol = struct.unpack_from("<I4xQQ8x16s", body)
            self.instruments[symbol.rstrip(b"\0").decode()] = instrument
            is_usable = self.next_sequence > 0 and sequence + 1 >= self.complete_from
            self.snapshot = Book(rpt_seq) if is_usable and instrument not in self.books else None
        elif template == SNAPSHOT_ORDER and self.snapshot:
            side, order_id, price, quantity = struct.unpack_from("<4xBQqq", body)
            self.snapshot.orders[order_id] = Order(side, price, quantity)
        elif template == SNAPSHOT_END and self.snapshot:
            (instrument,) = struct.unpack_from("<I", body)
            self.books[instrument], self.snapshot = self.snapshot, None
            for change in self.buffered.pop(instrument, []):
                self.on_change(*change)


def apply(book: Book, template: int, body: bytes) -> None:
    if template == BOOK_CLEAR:
        return book.orders.clear()
    side, order_id = struct.unpack_from("<5xB16xQ", body)
    if template == ORDER_ADD:
        (price,) = struct.unpack_from("<30xq", body)
        (quantity,) = struct.unpack_from("<38xq", body)
        book.orders[order_id] = Order(side, price, quantity)
    elif template == ORDER_REDUCE and order_id in book.orders:
        (book.orders[order_id].quantity,) = struct.unpack_from("<q", body, 30)
    elif template == ORDER_DELETE:
        book.orders.pop(order_id, None)
    elif template == ORDER_EXECUTE and order_id in book.orders:
        (book.orders[order_id].quantity,) = struct.unpack_from("<54xq", body)  # leavesQty
        if book.orders[order_id].quantity == 0:
            del book.orders[order_id]


def join(address: str) -> socket.socket:
    group, port = address.split(":")
    receiver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    receiver.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2 << 20)
    receiver.bind((group, int(port)))
    if sys.platform == "linux":  # It would add the group from other interfaces.
        receiver.setsockopt(socket.IPPROTO_IP, 49, 0)  # IP_MULTICAST_ALL
    membership = socket.inet_aton(group) + socket.inet_aton("127.0.0.1")
    receiver.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
    return receiver


def main() -> None:
    subscriber = Subscriber()
    sockets: list[socket.socket] = []
    print("supports sizes", flush=True)
    instructions = open(sys.stdin.fileno(), "rb", buffering=0)  # noqa: SIM115
    while True:
        readable, _, _ = select.select([instructions.fileno(), *(it.fileno() for it in sockets)], [], [])
        if receiver := next((it for it in sockets if it.fileno() in readable), None):
            subscriber.on_packet(receiver.recv(2048))
            continue
        match instructions.readline().decode().split():
            case ["subscribe", _]:
                sockets = sockets or [join(os.environ[f"PORTCULLIS_FEED_{name}"]) for name in ("A", "SNAPSHOT")]
            case ["book", symbol]:
                bid, ask = subscriber.best(symbol)
                bid_size, ask_size = subscriber.size(symbol, BUY, bid), subscriber.size(symbol, SELL, ask)
                print(f"book {symbol} bid={bid:f} ask={ask:f} bid_size={bid_size:f} ask_size={ask_size:f}", flush=True)
            case []:
                return


if __name__ == "__main__":
    main()
