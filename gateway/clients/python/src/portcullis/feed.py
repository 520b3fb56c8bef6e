"""Market data. The library arbitrates the lines, recovers from replays and snapshots, and keeps the books.

`BaseFeed` has what never waits, and `Feed` adds the blocking calls. Next: `async_feed.py`.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from ctypes import Structure, c_size_t
from dataclasses import dataclass, fields
from decimal import Decimal
from enum import IntEnum
from typing import Any

from ._convert import from_fixed, from_price, from_text, to_bytes, to_hosts, to_milliseconds, to_text, to_unsigned
from ._handle import EMPTY, FEED, Handle
from ._native import (
    library,
    pc_bands,
    pc_book,
    pc_book_order,
    pc_feed_details,
    pc_feed_event,
    pc_feed_options,
    pc_feed_statistics,
    pc_instrument,
    pc_level,
)
from ._thread_waiter import ThreadWaiter
from .errors import ClosedError
from .instrument import Instrument, Side, _read_instruments, _side_of


class Line(IntEnum):
    A = 0
    B = 1
    SNAPSHOT = 2


class EventKind(IntEnum):
    """`GAP`: messages are lost, and books recover from snapshots. `RESET`: all instruments are forgotten.

    `SILENT`: the venue has stopped sending, and no book is live before `RESUMED`. `INDICATIVE`, `AUCTION`: what
    an auction would trade now, or has traded; `price` is `None` if it has none. `BANDS`: new price bands.
    `NO_SNAPSHOT`: books wait for a snapshot, and none has arrived for 5 s.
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
    NO_SNAPSHOT = 13


@dataclass(frozen=True)
class Event:
    """Fields that its kind lacks are 0 or empty, as is `symbol` until the feed has defined the instrument.

    `aggressor` is the side that has taken liquidity in a `TRADE`; an auction has none. The imbalance of an
    `INDICATIVE` is what would stay unfilled at its price.
    """

    kind: EventKind
    instrument: int
    symbol: str
    time: int
    trade_id: int
    price: Decimal | None
    quantity: Decimal
    aggressor: Side | None = None
    imbalance_side: Side | None = None
    imbalance_quantity: Decimal = Decimal(0)


@dataclass(frozen=True)
class Bands:
    """The prices that trade now, and the static band. `None`: there is no such limit."""

    low: Decimal | None
    high: Decimal | None
    static_low: Decimal | None
    static_high: Decimal | None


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


class BaseFeed:
    """The order books of one partition, as of the last event that was polled."""

    def __init__(
        self,
        line_a: str | None = None,
        line_b: str | None = None,
        snapshot: str | None = None,
        *,
        interface: str | None = None,
        replay: str | Sequence[str] | None = None,
        stale_after: float | None = None,
    ) -> None:
        """Joins the `HOST:PORT` groups on the interface with this IPv4 address. Without any, use `put_packet`.

        No book is live after `stale_after` seconds of silence. The default is three heartbeats and at least 3 s,
        and never for an offline feed.
        """
        options = pc_feed_options(
            line_a=to_text(line_a, "line_a"),
            line_b=to_text(line_b, "line_b"),
            snapshot=to_text(snapshot, "snapshot"),
            interface=to_text(interface, "interface"),
            replay=to_hosts(replay, "replay"),
        )
        self._is_offline = line_a is None and line_b is None and snapshot is None
        self._event = pc_feed_event(kind=EMPTY)
        self._handle = Handle(FEED, options)
        if stale_after is not None:
            self._handle.call(library.pc_feed_set_stale_after, to_milliseconds(stale_after, "stale_after"))
        self._on_opened()

    @property
    def instruments(self) -> Mapping[str, Instrument]:
        """A copy of the instruments that the feed has defined, by symbol."""
        with self._handle.lock:
            return _read_instruments(self._handle, library.pc_feed_next_instrument)

    @property
    def statistics(self) -> Statistics:
        raw = pc_feed_statistics()
        self._handle.call(library.pc_feed_get_statistics, raw)
        return Statistics(**{field.name: getattr(raw, field.name) for field in fields(Statistics)})

    def book(self, symbol: str, depth: int | None = None) -> Book | None:
        """The best `depth` levels of each side, or all. `None`: the book is unknown, or is not live."""
        with self._handle.lock:
            number, raw = self._find(symbol)
            bids, asks = (self._side(library.pc_feed_levels, pc_level, number, raw, side, depth) for side in Side)
        if not raw.is_live:
            return None
        phase = from_text(raw.phase)
        return Book(symbol, phase, raw.rpt_seq, raw.checksum, raw.orders, _levels_of(bids), _levels_of(asks))

    def orders(self, symbol: str, side: Side, depth: int | None = None) -> tuple[BookOrder, ...] | None:
        """The first `depth` orders of a side by priority, or all. `None` as for `book`."""
        with self._handle.lock:
            number, raw = self._find(symbol)
            orders = self._side(library.pc_feed_orders, pc_book_order, number, raw, Side(side), depth)
        if not raw.is_live:
            return None
        return tuple(BookOrder(order.order_id, from_fixed(order.price), from_fixed(order.quantity)) for order in orders)

    def bands(self, symbol: str) -> Bands | None:
        """The price bands. `None`: the feed has sent none for this symbol."""
        raw = pc_bands()
        with self._handle.lock:
            number, _ = self._find(symbol)
            if not self._handle.call(library.pc_feed_bands, number, raw):
                return None
        return Bands(from_price(raw.low), from_price(raw.high), from_price(raw.static_low), from_price(raw.static_high))

    def put_packet(self, line: Line, packet: bytes | None, now_ns: int) -> None:
        """Passes a UDP payload to an offline feed; then read its events. `None` only passes the time.

        `now_ns` is any steady clock, by which a missing packet is given up after 20 ms.
        """
        packet = None if packet is None else to_bytes(packet, "packet")
        arguments = Line(line), packet, len(packet or b""), to_unsigned(now_ns, 64, "now_ns")
        self._handle.call(library.pc_feed_put_packet, *arguments)

    def _on_opened(self) -> None:
        raise NotImplementedError

    def _take_event(self) -> Event | None:
        """An event whose arrival coincides with Ctrl-C stays in its buffer for the next poll."""
        self._handle.check_open()
        if self._event.kind == EMPTY and not self._handle.call(library.pc_feed_poll, 0, self._event):
            return None
        event = self._decode()
        self._event.kind = EMPTY
        return event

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
        raw = self._event
        instrument = pc_instrument()
        if raw.instrument:
            self._handle.call(library.pc_feed_next_instrument, raw.instrument - 1, instrument)
        details = pc_feed_details()
        self._handle.call(library.pc_feed_event_details, details)
        return Event(
            kind=EventKind(raw.kind),
            instrument=raw.instrument,
            symbol=from_text(instrument.symbol) if instrument.number == raw.instrument else "",
            time=raw.time,
            trade_id=raw.trade_id,
            price=from_price(raw.price),
            quantity=from_fixed(raw.quantity),
            aggressor=_side_of(details.aggressor),
            imbalance_side=_side_of(details.imbalance_side),
            imbalance_quantity=from_fixed(details.imbalance_quantity),
        )


class Feed(BaseFeed):
    """The order books of one partition. Threads may share it, but read books in the one that polls."""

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

    def poll(self, timeout: float | None = None) -> Event | None:
        """The next event, or `None` after `timeout` seconds. An offline feed does not wait.

        The books already include the event and those that follow in its packet. After `None`, a book may be in
        the middle of a change.
        """
        return self._waiter.poll(self._take_event, 0 if self._is_offline else timeout)

    def books(self, *symbols: str, depth: int | None = None) -> Iterator[tuple[str, Book | None]]:
        """Each change of these books, or of all: the symbol and its `book`. It consumes the feed's events."""
        changes = _BookChanges(self, symbols, depth)
        yield from iter(changes.take, None)
        for event in self:
            changes.note(event)
            yield from iter(changes.take, None)

    def fileno(self) -> int:
        """A descriptor that is readable when a poll has work. Do not read or close it."""
        return self._handle.fileno()

    def next_deadline(self) -> float:
        """The longest wait for `fileno()` in seconds, once `poll(0)` has returned `None`."""
        return self._handle.next_deadline()

    def close(self) -> None:
        self._handle.close()
        self._waiter.wake_pollers()

    def _on_opened(self) -> None:
        self._waiter = ThreadWaiter(self._handle)


class _BookChanges:
    """Finds the books that events have changed. Take all changes before the next poll."""

    def __init__(self, feed: BaseFeed, symbols: Sequence[str], depth: int | None) -> None:
        self._feed = feed
        self._wanted = set(symbols)
        self._depth = depth
        self._last: dict[str, Book | None] = {}
        self._unchecked = deque(symbols or feed.instruments)

    def note(self, event: Event) -> None:
        if not event.symbol:
            # A gap, a silence or a reset concerns every book.
            self._unchecked.extend(self._last)
        elif not self._wanted or event.symbol in self._wanted:
            self._unchecked.append(event.symbol)

    def take(self) -> tuple[str, Book | None] | None:
        while self._unchecked and self._feed._handle.is_open:
            symbol = self._unchecked.popleft()
            book = self._feed.book(symbol, self._depth)
            if book != self._last.get(symbol):
                self._last[symbol] = book
                return symbol, book
        return None


def _levels_of(levels: list[pc_level]) -> tuple[Level, ...]:
    return tuple(
        Level(from_fixed(level.price), from_fixed((level.quantity_high << 63) + level.quantity), level.orders)
        for level in levels
    )
