"""Binary order entry (`Session`, `AsyncSession`) and market data (`Feed`, `AsyncFeed`) for the portcullis exchange.

Prices and quantities are exact decimals. Times are integer nanoseconds since 1970 UTC, and
durations are seconds. The protocols are implemented by the bundled C library.
"""

from . import messages
from .async_feed import AsyncFeed
from .async_session import AsyncSession
from .errors import ClosedError, DisconnectedError, Error, InternalError, RejectedError, SystemCallError
from .feed import Feed
from .instrument import Instrument, InstrumentStatus, Side, TickBand
from .market_data import Bands, Book, BookOrder, Event, EventKind, Level, Line, Statistics
from .orders import (
    CancelOn,
    Conditions,
    Liquidity,
    ListOrder,
    ListType,
    Memory,
    Order,
    OrderType,
    Quote,
    QuoteRequest,
    Report,
    ReportKind,
    Request,
    SelfTrade,
    TimeInForce,
)
from .session import Session
from .subscriptions import AsyncSubscription, Subscription
from .tls import Tls

__all__ = [
    "AsyncFeed",
    "AsyncSession",
    "AsyncSubscription",
    "Bands",
    "Book",
    "BookOrder",
    "CancelOn",
    "ClosedError",
    "Conditions",
    "DisconnectedError",
    "Error",
    "Event",
    "EventKind",
    "Feed",
    "Instrument",
    "InstrumentStatus",
    "InternalError",
    "Level",
    "Line",
    "Liquidity",
    "ListOrder",
    "ListType",
    "Memory",
    "Order",
    "OrderType",
    "Quote",
    "QuoteRequest",
    "RejectedError",
    "Report",
    "ReportKind",
    "Request",
    "SelfTrade",
    "Session",
    "Side",
    "Statistics",
    "Subscription",
    "SystemCallError",
    "TickBand",
    "TimeInForce",
    "Tls",
    "messages",
]
