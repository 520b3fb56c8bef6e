"""The values of order entry. Next: `base_session.py`."""

from __future__ import annotations

from dataclasses import dataclass, field
from decimal import Decimal
from enum import IntEnum
from functools import cached_property

from . import messages
from .messages import Conditions as Conditions
from .messages import ListType as ListType
from .messages import SelfTrade as SelfTrade
from .messages import Side as Side
from .messages import TimeInForce as TimeInForce

OrderType = messages.OrdType


class CancelOn(IntEnum):
    """When the venue cancels the session's orders."""

    NEVER = 0
    DISCONNECT = 1
    LOGOUT = 2
    DISCONNECT_OR_LOGOUT = 3


class Liquidity(IntEnum):
    """The role of an order in a trade."""

    MAKER = 1
    TAKER = 2
    AUCTION = 3


class ReportKind(IntEnum):
    """`NOT_APPLIED`: the `requests` were lost with a connection, and are never executed.

    `LOST`: the venue no longer has `count` reports (0: some) from `number` on. `RESET`: a scheduled reset, after
    which the numbers begin at 1.
    """

    OTHER = 0
    NEW = 1
    TRADE = 2
    REPLACED = 3
    CANCELED = 4
    EXPIRED = 5
    REJECTED = 6
    RESTATED = 7
    BUST = 8
    STATUS = 9
    CANCEL_REJECTED = 10
    BUSINESS_REJECTED = 11
    MASS_ACTION = 12
    NOT_APPLIED = 13
    DISCONNECTED = 14
    RECONNECTED = 15
    LOST = 16
    RESET = 17


@dataclass(frozen=True)
class Memory:
    """What continues a session after a restart of the program."""

    version: int
    next_request: int
    next_report: int


@dataclass(frozen=True)
class Request:
    """A cancel or mass cancel as it was sent. `request` is its number in the session."""

    cl_ord_id: str
    request: int


@dataclass(frozen=True)
class Order:
    """An order as it was sent, for a later replace or cancel. `request` is its number in the session.

    After a restart, construct one from your records. An `order_id` takes precedence over `cl_ord_id`.
    """

    cl_ord_id: str
    symbol: str
    side: Side
    quantity: Decimal
    price: Decimal | None
    order_type: OrderType = OrderType.LIMIT
    time_in_force: TimeInForce = TimeInForce.DAY
    stop_price: Decimal | None = None
    display_quantity: Decimal | None = None
    order_id: int = 0
    request: int = 0
    # The number that `symbol` had, because a rename can give the symbol to another instrument.
    _instrument: int = field(default=0, repr=False, compare=False)


@dataclass(frozen=True)
class Quote:
    """An entry of a mass quote. A side without a price is removed; a quantity is the new open quantity."""

    symbol: str
    bid_price: Decimal | int | str | None = None
    bid_quantity: Decimal | int | str = 0
    offer_price: Decimal | int | str | None = None
    offer_quantity: Decimal | int | str = 0


@dataclass(frozen=True)
class QuoteRequest:
    """A mass quote or quote cancel as it was sent. Each `QuoteAck` has its `quote_id`."""

    quote_id: int
    request: int


@dataclass(frozen=True)
class ListOrder:
    """The terms of one order of a list, as for `new_order`."""

    side: Side
    quantity: Decimal | int | str
    price: Decimal | int | str | None = None
    order_type: OrderType = OrderType.LIMIT
    time_in_force: TimeInForce = TimeInForce.DAY
    stop_price: Decimal | int | str | None = None
    display_quantity: Decimal | int | str | None = None
    expire_time: int = 0
    conditions: Conditions = Conditions.NONE
    cl_ord_id: str | None = None


@dataclass(frozen=True)
class Report:
    """A report of the venue, or a change of the connection. Fields that its kind lacks are 0, empty or `None`.

    `requests` has the numbers of the requests that are `BUSINESS_REJECTED` or `NOT_APPLIED`, `count` the
    number of orders of a `MASS_ACTION`, and `message` the whole SBE message with its header.
    Every reject has a `reason`, also a `QuoteAck` with a rejected side, whose kind is `OTHER`.
    """

    kind: ReportKind
    number: int
    time: int
    instrument: int
    symbol: str
    cl_ord_id: str
    orig_cl_ord_id: str
    order_id: int
    exec_id: int
    trade_id: int
    side: Side | None
    price: Decimal | None
    quantity: Decimal
    last_price: Decimal
    last_quantity: Decimal
    filled_quantity: Decimal
    open_quantity: Decimal
    fee: Decimal
    is_fee_in_base: bool
    reason: str
    requests: range
    count: int
    message: bytes = field(repr=False)

    @cached_property
    def typed(self) -> messages.Report | None:
        """The message with all of its fields. `None`: there is none, or it is of a newer schema."""
        return messages.decode(self.message) if self.message else None

    @property
    def account(self) -> str:
        return getattr(self.typed, "account", "")

    @property
    def liquidity(self) -> Liquidity | None:
        """Of a `TRADE` or `BUST`."""
        fill = self.typed
        if not isinstance(fill, (messages.ExecutionReportTrade, messages.ExecutionReportTradeBust)):
            return None
        if fill.auction:
            return Liquidity.AUCTION
        return Liquidity.TAKER if fill.aggressor else Liquidity.MAKER
