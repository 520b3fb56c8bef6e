"""A feed subscriber that advances one message at a time, with the decoder and book of docs/examples/feed_books.py."""

import runpy
import select
import socket
import struct
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from decimal import Decimal
from types import SimpleNamespace
from typing import Any

from scripts.rig.failure import Mismatch

from . import DOCS
from .expect import wait_for
from .venues import FeedAddresses

example = SimpleNamespace(**runpy.run_path(str(DOCS / "examples/feed_books.py")))
SCHEMA = example.Schema(example.SCHEMA)
DECIMAL_FIELDS = {"price", "qty", "leavesQty", "imbalanceQty"}
ENUM_FIELDS = {"side": "Side", "aggressor": "Side", "phase": "Phase", "reason": "PhaseReason"}
STATUS_MESSAGES = {"TradingStatus", "AuctionIndicative", "AuctionResult"}
SNAPSHOT_MESSAGES = {"SnapshotBegin", "SnapshotOrder", "SnapshotEnd"}
BOOK_CHANGES = {"OrderAdd", "OrderReduce", "OrderDelete", "OrderExecute", "BookClear"}


@dataclass
class Message:
    sequence: int
    name: str
    fields: dict[str, Any]

    def words(self) -> list[str]:
        """The message in the notation of the pages."""
        return [self.name, *(f"{name}={format_value(name, value)}" for name, value in self.fields.items())]


def format_decimal(mantissa: int) -> str:
    return f"{Decimal(mantissa) / 10**8:f}"


def format_value(name: str, value: int | bytes) -> str:
    if isinstance(value, bytes):
        return value.rstrip(b"\0").decode()
    if name in DECIMAL_FIELDS:
        return format_decimal(value)
    if name in ENUM_FIELDS:
        choices = {int(choice.text): choice.get("name") for choice in SCHEMA.types[ENUM_FIELDS[name]]}
        return str(choices.get(value, value))
    return str(value)


def waiting_packets(source: socket.socket) -> Iterator[list[Message]]:
    """The packets that have arrived, without heartbeats and control packets."""
    while select.select([source], [], [], 0)[0]:
        flags, first, frames = example.messages_of(source.recv(65536))
        if frames and not flags & example.IS_CONTROL:
            yield [Message(sequence, *SCHEMA.decode(frame)) for sequence, frame in enumerate(frames, first)]


class Channel:
    """A multicast group."""

    def __init__(self, group: str) -> None:
        self.socket: socket.socket = example.join(group, "127.0.0.1")
        self.packet: deque[Message] = deque()

    def take(self, names: set[str] | None = None) -> Message:
        """The next message, or the next message that has one of these names."""

        def has_arrived() -> bool:
            while self._fill():
                if names is None or self.packet[0].name in names:
                    return True
                self.packet.popleft()
            return False

        wait_for("a feed message", has_arrived)
        return self.packet.popleft()

    def lose_packet(self) -> None:
        wait_for("a feed packet", self._fill)
        self.packet.clear()

    def _fill(self) -> bool:
        if not self.packet:
            self.packet.extend(next(waiting_packets(self.socket), []))
        return bool(self.packet)


class Subscriber:
    def __init__(self, addresses: FeedAddresses) -> None:
        self.replay_port = addresses.replay_port
        self.line = Channel(addresses.line)
        self.snapshots = Channel(addresses.snapshot)
        self.snapshot: list[Message] = []
        self.replayed: deque[Message] = deque()
        self.book = example.Book()
        self.buffer: dict[int, Message] = {}
        self.last_received = 0
        self.last_applied: int | None = None

    def close(self) -> None:
        self.line.socket.close()
        self.snapshots.socket.close()

    def next_change(self, joins_at: int) -> Message:
        """The next message of line A. The first call skips to `joins_at`, like a subscriber that joins late."""
        message = self.line.take()
        while not self.last_received and message.sequence < joins_at:
            message = self.line.take()
        self.last_received = message.sequence
        self._apply_in_order(message)
        return message

    def next_of_snapshot(self) -> Message:
        """The next message of the first snapshot that includes all changes received so far."""
        if not self.snapshot:
            wait_for("a current snapshot", self._begin_snapshot)
            return self.snapshot[0]
        message = self.snapshots.take(SNAPSHOT_MESSAGES)
        self.snapshot.append(message)
        if message.name == "SnapshotEnd":
            self._end_snapshot()
        return message

    def request_replay(self, channel: int, first: int, last: int) -> None:
        request = SCHEMA.encode("ReplayRequest", 1, 0, channel, first, last)
        header = struct.pack(example.HEADER, 1, example.IS_CONTROL, 0, 1, struct.calcsize(example.HEADER), 1, 0, 0, 0)
        frame = struct.pack("<HH", len(request) + 4, example.ENCODING) + request
        with socket.socket(type=socket.SOCK_DGRAM) as service:
            # The service rejects the request until the history has the messages.
            def request_again() -> bool:
                service.sendto(header + frame, ("127.0.0.1", self.replay_port))
                self.replayed.extend(next(waiting_packets(service), []))
                return bool(self.replayed)

            wait_for("the replay service", request_again)

    def next_replayed(self) -> Message:
        if not self.replayed:
            raise Mismatch("the replay service has sent no further message")
        message = self.replayed.popleft()
        self._apply_in_order(message)
        return message

    def format_book(self) -> str:
        bids: list[str] = []
        offers: list[str] = []
        for _, side, price, qty, _ in self.book.walk():
            orders = bids if side == example.BUY else offers
            orders.append(f"{format_decimal(qty)}@{format_decimal(price)}")
        state = " (stale)" if self.buffer else ""
        return f"bids {' '.join(bids)}, offers {' '.join(offers)}{state}"

    def _apply_in_order(self, message: Message) -> None:
        self.buffer[message.sequence] = message
        while self.last_applied is not None and self.last_applied + 1 in self.buffer:
            self.last_applied += 1
            due = self.buffer.pop(self.last_applied)
            if due.name in BOOK_CHANGES:
                self.book.apply(due.name, due.fields)

    def _begin_snapshot(self) -> bool:
        begin = self.snapshots.take({"SnapshotBegin"})
        if begin.fields["sequence"] >= self.last_received:
            self.snapshot = [begin]
        return bool(self.snapshot)

    def _end_snapshot(self) -> None:
        """The first snapshot becomes the book, and every snapshot verifies it."""
        begin, *orders, end = (message.fields for message in self.snapshot)
        self.snapshot = []
        if self.last_applied is None:
            for order in orders:
                self.book.orders[order["orderId"]] = (order["side"], order["price"], order["qty"], order["priority"])
            self.book.rpt_seq = begin["rptSeq"]
            self.last_applied = begin["sequence"]
            self.buffer.clear()
        if example.sum_of(self.book.orders) != end["checksum"]:
            raise Mismatch(f"the snapshot's checksum is not that of {self.format_book()}")
