"""The values of market data. Next: `base_feed.py`."""

from __future__ import annotations

from dataclasses import dataclass, field
from decimal import Decimal
from enum import IntEnum

from .messages import Side


class Line(IntEnum):
    A = 0
    B = 1
    SNAPSHOT = 2


class EventKind(IntEnum):
    """`GAP`: messages are lost, and books recover from snapshots. `RESET`: all instruments are forgotten.

    `SILENT`: the venue has stopped sending, and no book is live before `RESUMED`. `INDICATIVE`, `AUCTION`: what
    an auction would trade now, or has traded; `price` is `None` if it has none. `BANDS`: new price bands.
    `NO_SNAPSHOT`: books wait for a snapshot, and none has arrived for 5 s.
    `BEHIND`: this reader's next event has waited for over 1 s.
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
    BEHIND = 14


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
    """A copy of an order book, best price first. `orders` counts both whole sides.

    `time` is the venue's time up to which the copy is current. Comparisons ignore it.
    """

    symbol: str
    phase: str
    rpt_seq: int
    checksum: int
    orders: int
    bids: tuple[Level, ...]
    asks: tuple[Level, ...]
    time: int = field(default=0, compare=False)


@dataclass(frozen=True)
class Statistics:
    """Counts since the feed was opened. `unreadable` counts packets."""

    messages: int
    messages_replayed: int
    messages_lost: int
    checksums_verified: int
    checksums_failed: int
    unreadable: int
