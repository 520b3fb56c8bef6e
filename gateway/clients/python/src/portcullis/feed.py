"""Market data. The library arbitrates the lines, recovers from replays and snapshots, and keeps the books."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from ctypes import Structure, c_size_t
from dataclasses import dataclass, fields
from decimal import Decimal
from enum import IntEnum
from typing import Any

from ._convert import NO_PRICE, from_fixed, from_text, to_bytes, to_hosts, to_text, to_unsigned
from ._handle import EMPTY, Handle
from ._native import (
    library,
    pc_book,
    pc_book_order,
    pc_feed_event,
    pc_feed_options,
    pc_feed_statistics,
    pc_instrument,
    pc_level,
)
from .errors import ClosedError
from .instrument import Instrument, Side, _read_instruments


class Line(IntEnum):
    A = 0
    B = 1
    SNAPSHOT = 2


class EventKind(IntEnum):
    """`GAP`: messages are lost, and books recover from snapshots. `RESET`: all instruments are forgotten.

    `SILENT`: the venue has stopped sending, and no book is live before `RESUMED`. `INDICATIVE`, `AUCTION`: what
    an auction would trade now, or has traded; `price` is `None` if it has none. `BANDS`: new price bands.
    """

    BOOK = 1
    TRADE = 2
    BUST = 3
    PHASE = 4
    INSTRUMENT = 5
    GAP = 6
    RESET = 7
    SILENT = 8
    RESUMED = 9
    INDICATIVE = 10
    AUCTION = 11
    BANDS = 12


@dataclass(frozen=True)
class Event:
    """Fields that its kind lacks are 0 or empty, as is `symbol` until the feed has defined the instrument."""

    kind: EventKind
    instrument: int
    symbol: str
    time: int
    trade_id: int
    price: Decimal | None
    quantity: Decimal


@dataclass(frozen=True)
class Level:
    """All orders at one price."""

    price: Decimal
    quantity: Decimal
    orders: int


@dataclass(frozen=True)
class BookOrder:
    order_id: int
    price: Decimal
    quantity: Decimal


@dataclass(frozen=True)
class Book:
    """A copy of an order book, best price first. `orders` counts both whole sides."""

    symbol: str
    phase: str
    rpt_seq: int
    checksum: int
    orders: int
    bids: tuple[Level, ...]
    asks: tuple[Level, ...]


@dataclass(frozen=True)
class Statistics:
    """Counts since the feed was opened. `unreadable` counts packets."""

    messages: int
    messages_replayed: int
    messages_lost: int
    checksums_verified: int
    checksums_failed: int
    unreadable: int


class Feed:
    """The order books of one partition. Threads may share it, but read books in the one that polls."""

    def __init__(
        self,
        line_a: str | None = None,
        line_b: str | None = None,
        snapshot: str | None = None,
        *,
        interface: str | None = None,
        replay: str | Sequence[str] | None = None,
    ) -> None:
        """Joins the `HOST:PORT` groups on the interface with this IPv4 address. Without any, use `put_packet`."""
        options = pc_feed_options(
            line_a=to_text(line_a, "line_a"),
            line_b=to_text(line_b, "line_b"),
            snapshot=to_text(snapshot, "snapshot"),
            interface=to_text(interface, "interface"),
            replay=to_hosts(replay, "replay"),
        )
        self._is_offline = line_a is None and line_b is None and snapshot is None
        self._event = pc_feed_event(kind=EMPTY)
        self._handle = Handle(library.pc_feed_open, library.pc_feed_close, options)

    def __enter__(self) -> Feed:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        self.close()

    def __iter__(self) -> Iterator[Event]:
        """Waits for events until the feed is closed. An offline feed stops when it has no more."""
        try:
            while event := self.poll():
                yield event
        except ClosedError:
            return

    @property
    def instruments(self) -> Mapping[str, Instrument]:
        """A copy of the instruments that the feed has defined, by symbol."""
        with self._handle.queue, self._handle.lock:
            return _read_instruments(self._handle, library.pc_feed_next_instrument)

    @property
    def statistics(self) -> Statistics:
        raw = pc_feed_statistics()
        with self._handle.queue, self._handle.lock:
            self._handle.call(library.pc_feed_get_statistics, raw)
        return Statistics(**{field.name: getattr(raw, field.name) for field in fields(Statistics)})

    def poll(self, timeout: float | None = None) -> Event | None:
        """The next event, or `None` after `timeout` seconds. An offline feed does not wait.

        The books already include the event and those that follow in its packet. After `None`, a book may be in
        the middle of a change.
        """
        return self._handle.poll(library.pc_feed_poll, self._event, self._decode, 0 if self._is_offline else timeout)

    def book(self, symbol: str, depth: int | None = None) -> Book | None:
        """The best `depth` levels of each side, or all. `None`: the book is unknown, or is not live."""
        with self._handle.queue, self._handle.lock:
            number, raw = self._find(symbol)
            bids, asks = (self._side(library.pc_feed_levels, pc_level, number, raw, side, depth) for side in Side)
        if not raw.is_live:
            return None
        phase = from_text(raw.phase)
        return Book(symbol, phase, raw.rpt_seq, raw.checksum, raw.orders, _levels_of(bids), _levels_of(asks))

    def orders(self, symbol: str, side: Side, depth: int | None = None) -> tuple[BookOrder, ...] | None:
        """The first `depth` orders of a side by priority, or all. `None` as for `book`."""
        with self._handle.queue, self._handle.lock:
            number, raw = self._find(symbol)
            orders = self._side(library.pc_feed_orders, pc_book_order, number, raw, Side(side), depth)
        if not raw.is_live:
            return None
        return tuple(BookOrder(order.order_id, from_fixed(order.price), from_fixed(order.quantity)) for order in orders)

    def put_packet(self, line: Line, packet: bytes | None, now_ns: int) -> None:
        """Passes a UDP payload to an offline feed; then read its events. `None` only passes the time.

        `now_ns` is any steady clock, by which a missing packet is given up after 20 ms.
        """
        packet = None if packet is None else to_bytes(packet, "packet")
        arguments = Line(line), packet, len(packet or b""), to_unsigned(now_ns, 64, "now_ns")
        with self._handle.queue, self._handle.lock:
            self._handle.call(library.pc_feed_put_packet, *arguments)

    def close(self) -> None:
        with self._handle.queue, self._handle.lock:
            self._handle.free()

    def _find(self, symbol: str) -> tuple[int, pc_book]:
        """The book of an unknown symbol is not live."""
        instrument, book = pc_instrument(), pc_book()
        if self._handle.call(library.pc_feed_instrument, to_text(symbol, "symbol"), instrument):
            self._handle.call(library.pc_feed_book, instrument.number, book)
        return instrument.number, book

    def _side(
        self,
        function: Callable[..., int],
        item: type[Structure],
        number: int,
        book: pc_book,
        side: Side,
        depth: int | None,
    ) -> list[Any]:
        count = c_size_t(book.orders if depth is None else min(to_unsigned(depth, 64, "depth"), book.orders))
        items = (item * count.value)()
        self._handle.call(function, number, side, items, count)
        return items[: count.value]

    def _decode(self) -> Event:
        raw, instrument = self._event, pc_instrument()
        if raw.instrument:
            self._handle.call(library.pc_feed_next_instrument, raw.instrument - 1, instrument)
        symbol = from_text(instrument.symbol) if instrument.number == raw.instrument else ""
        price = None if raw.price == NO_PRICE else from_fixed(raw.price)
        quantity = from_fixed(raw.quantity)
        return Event(EventKind(raw.kind), raw.instrument, symbol, raw.time, raw.trade_id, price, quantity)


def _levels_of(levels: list[pc_level]) -> tuple[Level, ...]:
    return tuple(
        Level(from_fixed(level.price), from_fixed((level.quantity_high << 63) + level.quantity), level.orders)
        for level in levels
    )
