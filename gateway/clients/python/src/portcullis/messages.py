"""The requests and reports of binary order entry, with the names of the schema.

Written by `cargo run -p sbe-generator`; do not edit. Fields that a request leaves out are 0, empty or absent.
"""

# ruff: noqa: RUF009

from __future__ import annotations

import enum
from dataclasses import dataclass
from decimal import Decimal

from . import _codec

SCHEMA_ID = 1
SCHEMA_VERSION = 11


# What is asked about an account
class AccountPart(_codec.OpenEnum):
    POSITIONS = 0
    BALANCES = 1
    # Of the trading day
    TRADES = 2
    # Positions now, and each one again when it changes, while the client is connected
    POSITIONS_SUBSCRIBE = 3
    # Balances in the same way
    BALANCES_SUBSCRIBE = 4
    POSITIONS_UNSUBSCRIBE = 5
    BALANCES_UNSUBSCRIBE = 6


# PosReqResult (728)
class AccountResult(_codec.OpenEnum):
    FOUND = 0
    # Not an account of the session's firm
    UNKNOWN_ACCOUNT = 1
    # The account has none
    NOTHING = 2
    # Told because it has changed since the last report
    CHANGED = 3
    # Changes are not told any more
    UNSUBSCRIBED = 4
    # Changes will not be told
    TOO_MANY_SUBSCRIPTIONS = 5
    # Earlier trades of the requested time are no longer kept
    INCOMPLETE = 6


# The names for the reason of a BusinessReject, which is a plain number
class BusinessRejectReason(_codec.OpenEnum):
    # With refField: that field is invalid
    OTHER = 0
    # Unknown request template
    UNSUPPORTED_MESSAGE = 3
    # New orders are suspended, because the disk is nearly full
    NOT_AVAILABLE = 4
    # A drop copy session cannot enter orders
    NOT_AUTHORIZED = 6
    # The sequence number was already used
    SEQUENCE_USED = 100
    # A direct session names an instrument of another partition
    OTHER_PARTITION = 101
    # New orders are suspended during a long outage of partition 1
    LINK_CONGESTED = 102
    # A partition that the request needs is down
    PARTITION_DOWN = 103
    # A partition does not have the session or the instrument yet
    NOT_IN_PARTITION = 104
    # The instruments of the request are in several partitions
    SEVERAL_PARTITIONS = 105
    # The request has waited for a partition that was down, and was not executed
    DELAYED = 106
    # A cancel for all partitions may have missed one. Send it again
    PARTLY_EXECUTED = 107
    # A possible resend was not executed, but its original may be
    RESEND_UNCHECKED = 108
    # Some reports were not carried over a scheduled reset
    REPORTS_DROPPED = 109
    # A cancel has covered the request while it waited for funds
    CANCELLED_WHILE_WAITING = 110
    # The venue was restored from a backup. Query the open orders, positions and balances
    VENUE_RESTORED = 112


# Why an order ended without a trade
class CancelCause(_codec.OpenEnum):
    # An OrderCancelRequest
    CLIENT = 0
    # Rest of an IOC order, or of a market order that has emptied the other side
    IMMEDIATE_OR_CANCEL = 1
    # Not enough on the other side
    FILL_OR_KILL = 2
    # Cancel on disconnect
    DISCONNECT = 3
    # DAY order at the end of the day
    DAY_END = 4
    # GTD order at its time
    EXPIRE_TIME = 5
    # Not enough at once
    MIN_QTY = 6
    SELF_TRADE = 7
    # The next trade would have left the band, or a moved band has left the order beyond it
    PRICE_BAND = 8
    # Not filled in the auction it was for
    AUCTION_OVER = 9
    MASS_CANCEL = 10
    OPERATOR = 11
    # No room for its price
    CAPACITY_REACHED = 12
    # The client was silent for as long as it had said
    DEAD_MAN = 13
    # Another order of its list has traded, was triggered or has ended
    OTHER_ORDER = 14
    # When it became active, in a list or without a price, limits or balance did not permit it; or a
    # reversal has taken its funds
    NOT_COVERED = 15
    # Its price or quantity does not exist any more: the instrument has another tick or lot
    INSTRUMENT_CHANGED = 16
    # The iceberg exceeds a slice limit that the venue has introduced or lowered
    TOO_MANY_SLICES = 17
    # It has reached the venue's limit of fills on arrival, or needs more for its minimum quantity
    TOO_MANY_FILLS = 18
    # An order without a price: the next opposite price is beyond its protection
    PRICE_PROTECTION = 19


# Conditions of an order: ExecInst (18) and venue terms
class Conditions(enum.IntFlag):
    NONE = 0
    # 18=6: rejected if it would trade at once
    POST_ONLY = 1
    # One tick behind the other side instead
    POST_ONLY_SLIDE = 2
    # 18=G
    ALL_OR_NONE = 4
    # Never shown
    HIDDEN = 8
    # CashOrderQty (152): orderQty is an amount of the quote asset; market orders only
    BY_AMOUNT = 16
    # stopPx is a distance: StopPx follows the market at it; stop and stop-limit orders only
    TRAILING = 32
    # With Trailing: the distance is in basis points, 1 to 9999
    TRAILING_BPS = 64
    # The best opposite price triggers the order, not the last trade; stop and stop-limit orders
    # only
    BY_QUOTE = 128


# CxlRejReason (102)
class CxlRejReason(_codec.OpenEnum):
    TOO_LATE_TO_CANCEL = 0
    UNKNOWN_ORDER = 1
    DUPLICATE_CL_ORD_ID = 6
    # New quantity is no positive multiple of the lot
    INCORRECT_QUANTITY = 100
    INVALID_PRICE_INCREMENT = 101
    # A term that a replace may not change
    NOT_CHANGEABLE = 102
    CAPACITY_REACHED = 103
    QUANTITY_TOO_LARGE = 104
    EXCHANGE_CLOSED = 105
    HALTED = 106
    BLOCKED_SESSION = 107
    BLOCKED_USER = 108
    BLOCKED_ACCOUNT = 109
    BLOCKED_FIRM = 110
    PRICE_ABOVE_MAX = 111
    INVALID_DISPLAY_QTY = 112
    PRICE_OUTSIDE_BAND = 113
    PRICE_THROUGH_COLLAR = 114
    POST_ONLY_WOULD_TRADE = 115
    NOTIONAL_TOO_LARGE = 116
    ACCOUNT_OPEN_NOTIONAL = 117
    FIRM_OPEN_NOTIONAL = 118
    ACCOUNT_POSITION = 119
    FIRM_POSITION = 120
    INSUFFICIENT_BALANCE = 121
    # Not for this session or its firm
    NOT_PERMITTED_INSTRUMENT = 122
    # Type, time in force or condition: not for this session or its firm
    NOT_PERMITTED_ORDER_TYPE = 123
    # The last trade has reached the new StopPx
    STOP_PX_REACHED = 124
    # The order, or the other order of its list, would exceed the venue's iceberg slice limit
    TOO_MANY_SLICES = 125
    # Price x quantity is below the instrument's minimum
    NOTIONAL_TOO_SMALL = 126
    # The venue is nearly full, and the rest is reserved for accounts that hold less
    CAPACITY_RESERVED = 127
    # The price is below the instrument's lowest
    PRICE_BELOW_MIN = 128


# CxlRejResponseTo (434)
class CxlRejResponseTo(_codec.OpenEnum):
    CANCEL = 49
    REPLACE = 50


class EventFlags(enum.IntFlag):
    # Replaced by a gap fill when resent
    ADMIN = 1
    # 97=Y: the state of an order, told again
    POSS_RESEND = 2
    # FIX clients only: massStatusReqId is the OrdStatusReqID (790) of a request for one order
    SINGLE_STATUS = 4
    # The fee of this trade is in the base asset
    FEE_IN_BASE = 8


# Whether an instrument can trade, whatever its phase
class InstrumentStatus(_codec.OpenEnum):
    ACTIVE = 0
    # Halted until the operator activates it
    SUSPENDED = 1
    # Closed until the operator activates it
    DELISTED = 2
    # Closed permanently
    EXPIRED = 3
    # Archived: forget it. Its number is not used again
    DELETED = 4


# ContingencyType (1385) of an order list
class ListType(_codec.SchemaEnum):
    # Two orders
    ONE_CANCELS_OTHER = 1
    # An entry, and one or two exits that wait for it
    ONE_TRIGGERS_OTHER = 2


# Whose orders
class MassActionScope(_codec.OpenEnum):
    SESSION = 1
    USER = 2
    ACCOUNT = 3
    FIRM = 4
    # Operator only
    EVERYONE = 5


# MassActionType of a mass action
class MassActionType(_codec.OpenEnum):
    CANCEL = 1
    # New orders and replaces are refused
    BLOCK = 2
    # Block and cancel
    KILL = 3
    UNBLOCK = 4


# MassCancelRejectReason (532)
class MassRejReason(_codec.OpenEnum):
    NONE = 0
    # Not a scope for this client
    INVALID_SCOPE = 99
    UNKNOWN_INSTRUMENT = 1
    UNKNOWN_TARGET = 100


# OrdRejReason (103) of a rejected order; docs/fix/reasons.md has the texts
class OrdRejReason(_codec.OpenEnum):
    UNKNOWN_SYMBOL = 1
    # The instrument is closed
    EXCHANGE_CLOSED = 2
    # OrderQty above the instrument's quantityMax
    ORDER_EXCEEDS_LIMIT = 3
    # At the open or close, and that is over
    TOO_LATE_TO_ENTER = 4
    # ClOrdID already used
    DUPLICATE_ORDER = 6
    UNSUPPORTED_ORDER_CHARACTERISTIC = 11
    # Not a positive multiple of the lot
    INCORRECT_QUANTITY = 13
    # Not an account of the session's firm
    UNKNOWN_ACCOUNT = 15
    # Not a positive multiple of the tick; 99 with text in FIX 4.4
    INVALID_PRICE_INCREMENT = 100
    # A limit order without a price
    PRICE_MISSING = 101
    # A market order with a price
    PRICE_NOT_ALLOWED = 102
    # No room for another order, price or ClOrdID
    CAPACITY_REACHED = 104
    HALTED = 105
    # IOC, FOK, post-only, minimum quantity and market-to-limit need continuous trading
    NOT_IN_AUCTION = 106
    BLOCKED_SESSION = 107
    BLOCKED_USER = 108
    BLOCKED_ACCOUNT = 109
    BLOCKED_FIRM = 110
    STOP_PX_MISSING = 111
    STOP_PX_NOT_ALLOWED = 112
    PRICE_ABOVE_MAX = 113
    # Not a lot multiple from 1 lot to OrderQty
    INVALID_DISPLAY_QTY = 114
    # Not a lot multiple from 1 lot to OrderQty
    INVALID_MIN_QTY = 115
    # Terms that exclude each other
    CONDITIONS_CONFLICT = 116
    EXPIRE_TIME_MISSING = 117
    EXPIRE_TIME_NOT_ALLOWED = 118
    EXPIRE_TIME_PAST = 119
    PRICE_OUTSIDE_BAND = 120
    PRICE_THROUGH_COLLAR = 121
    # Market-to-limit, or an order by amount, with an empty other side
    NO_OPPOSITE_PRICE = 122
    POST_ONLY_WOULD_TRADE = 123
    NOTIONAL_TOO_LARGE = 124
    ACCOUNT_OPEN_ORDERS = 125
    FIRM_OPEN_ORDERS = 126
    ACCOUNT_OPEN_NOTIONAL = 127
    FIRM_OPEN_NOTIONAL = 128
    ACCOUNT_POSITION = 129
    FIRM_POSITION = 130
    INSUFFICIENT_BALANCE = 131
    # Not for this session or its firm
    NOT_PERMITTED_INSTRUMENT = 132
    # Type, time in force or condition: not for this session or its firm
    NOT_PERMITTED_ORDER_TYPE = 133
    # A party is not the session's firm or user
    PARTY_NOT_OWN = 134
    # The last trade has reached StopPx: it would trigger at once
    STOP_PX_REACHED = 135
    # These orders cannot form a list
    LIST_CONFLICT = 136
    # Another order of the list was refused
    OTHER_ORDER_REFUSED = 137
    # Quotes: too much was traded in too little time; a QuoteCancel permits them again
    QUOTE_PROTECTION = 138
    # OrderQty divided by DisplayQty exceeds the venue's iceberg slice limit
    TOO_MANY_SLICES = 139
    # Price x quantity is below the instrument's minimum
    NOTIONAL_TOO_SMALL = 140
    # The venue is nearly full, and the rest is reserved for accounts that hold less
    CAPACITY_RESERVED = 141
    # The price is below the instrument's lowest
    PRICE_BELOW_MIN = 142
    # Market-to-limit, or an order by amount: the best opposite price is below half of the market,
    # or above twice
    OPPOSITE_PRICE_TOO_FAR = 143


# OrdStatus (39)
class OrdStatus(_codec.OpenEnum):
    NEW = 48
    PARTIALLY_FILLED = 49
    FILLED = 50
    CANCELED = 52
    REJECTED = 56
    EXPIRED = 67


# OrdType (40)
class OrdType(_codec.SchemaEnum):
    MARKET = 1
    LIMIT = 2
    # Market once the last trade reaches StopPx (99)
    STOP = 3
    # Limit once the last trade reaches StopPx (99)
    STOP_LIMIT = 4
    # K: limit at the best opposite price
    MARKET_TO_LIMIT = 5
    # J: a stop in the other direction, such as take-profit; market once triggered
    MARKET_IF_TOUCHED = 6
    # J with Price (44): the same, limit once triggered
    LIMIT_IF_TOUCHED = 7


# Parties that an order names, by PartyRole (452)
class PartyRoles(enum.IntFlag):
    # 452=1
    EXECUTING_FIRM = 1
    # 452=11
    ORIGINATION_TRADER = 2
    # 452=12
    EXECUTING_TRADER = 4
    # 452=24
    CUSTOMER_ACCOUNT = 8
    # 452=36
    ENTERING_TRADER = 16


# Phase of an instrument (docs/rulebook.md)
class Phase(_codec.OpenEnum):
    CLOSED = 0
    PRE_OPEN = 1
    OPENING_AUCTION = 2
    CONTINUOUS = 3
    VOLATILITY_AUCTION = 4
    CLOSING_AUCTION = 5
    HALTED = 6


# Why the venue changed an order
class RestateCause(_codec.OpenEnum):
    # 378=99: the stop price was reached
    TRIGGERED = 0
    # 378=5: less quantity
    SELF_TRADE_DECREMENT = 1
    # 378=99: the entry of its list has traded, and the order is in the market now
    ENTERED = 2
    # 378=99: the other order of its list has another quantity now
    LIST_QUANTITY = 3
    # 378=99: the rest of a triggered stop is in the book, with this type and price
    STOP_RESTS = 4


# What happens when an order meets one of its own
class SelfTrade(_codec.SchemaEnum):
    SESSION_DEFAULT = 0
    # They trade
    ALLOW = 1
    CANCEL_NEWEST = 2
    CANCEL_OLDEST = 3
    CANCEL_BOTH = 4
    # Both lose the smaller quantity; nothing trades
    DECREMENT = 5


# Side (54)
class Side(_codec.SchemaEnum):
    BUY = 1
    SELL = 2


# TimeInForce (59)
class TimeInForce(_codec.SchemaEnum):
    DAY = 0
    GOOD_TILL_CANCEL = 1
    AT_THE_OPENING = 2
    IMMEDIATE_OR_CANCEL = 3
    FILL_OR_KILL = 4
    GOOD_TILL_DATE = 6
    AT_THE_CLOSE = 7


@dataclass(frozen=True)
class ReportHead:
    # From 1, rising by one
    msg_seq_num: int = _codec.unsigned(0, 8)
    # Log sequence of what caused it; the feed has the same
    seq: int = _codec.unsigned(8, 8)
    # Engine time, nanoseconds since 1970-01-01 UTC
    time: int = _codec.unsigned(16, 8)
    # When the gateway had the bytes that caused it; 0: no client did
    received: int = _codec.unsigned(24, 8)
    flags: EventFlags = _codec.code(32, EventFlags)


class Request(_codec.Message):
    """The session sets its number and its time."""

    def encode(self) -> bytes:
        """The SBE message with its header."""
        return _codec.encode(self, SCHEMA_ID, SCHEMA_VERSION)


@dataclass(frozen=True)
class Report(_codec.Message):
    """A value that a later schema adds to an enum becomes a member named `UNKNOWN_n`."""

    head: ReportHead = _codec.head(ReportHead)


def decode(message: bytes) -> Report | None:
    """Decodes an SBE message with its header. `None`: it is no report of this schema."""
    return _codec.decode(message, SCHEMA_ID, _REPORTS)


@dataclass(frozen=True)
class NewOrder(Request):
    TEMPLATE_ID = 20
    BLOCK_LENGTH = 126

    # 1 to 36 printable characters
    cl_ord_id: str = _codec.text(16, 36)
    # Empty: the session's own
    account: str = _codec.text(52, 16)
    # Number of the instrument, as in InstrumentInfo and in the feed
    instrument: int = _codec.unsigned(68, 4)
    # Side (54)
    side: Side = _codec.code(72, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(73, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(74, TimeInForce)
    # What happens when an order meets one of its own
    self_trade: SelfTrade = _codec.code(75, SelfTrade)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(76)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(84, 8)
    # A price or a quantity that may be absent
    stop_px: Decimal | None = _codec.optional_decimal(92)
    # Shown at a time
    display_qty: Decimal | None = _codec.optional_decimal(100)
    # At least this at once
    min_qty: Decimal | None = _codec.optional_decimal(108)
    # 0: none
    expire_time: int = _codec.unsigned(116, 8)
    # Conditions of an order: ExecInst (18) and venue terms
    conditions: Conditions = _codec.code(124, Conditions)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(125, 1)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# The same in 59 bytes on the wire: ClOrdID is the number in decimal, the account the session's own
@dataclass(frozen=True)
class NewOrderShort(Request):
    TEMPLATE_ID = 21
    BLOCK_LENGTH = 47

    cl_ord_id: int = _codec.unsigned(16, 8)
    # Absent: a market order
    price: Decimal | None = _codec.optional_decimal(24)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(32, 8)
    instrument: int = _codec.unsigned(40, 4)
    # Side (54)
    side: Side = _codec.code(44, Side)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(45, TimeInForce)
    # Conditions of an order: ExecInst (18) and venue terms
    conditions: Conditions = _codec.code(46, Conditions)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


@dataclass(frozen=True)
class CancelReplace(Request):
    TEMPLATE_ID = 22
    BLOCK_LENGTH = 135

    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(16, 36)
    # May be empty where orderId is given
    orig_cl_ord_id: str = _codec.text(52, 36)
    # 0: by origClOrdId
    order_id: int = _codec.unsigned(88, 8)
    instrument: int = _codec.unsigned(96, 4)
    # Side (54)
    side: Side = _codec.code(100, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(101, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(102, TimeInForce)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(103)
    # New total, filled part included
    order_qty: Decimal = _codec.decimal(111, 8)
    # A price or a quantity that may be absent
    stop_px: Decimal | None = _codec.optional_decimal(119)
    # A price or a quantity that may be absent
    display_qty: Decimal | None = _codec.optional_decimal(127)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


@dataclass(frozen=True)
class Cancel(Request):
    TEMPLATE_ID = 23
    BLOCK_LENGTH = 101

    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(16, 36)
    # May be empty where orderId is given
    orig_cl_ord_id: str = _codec.text(52, 36)
    # 0: by origClOrdId
    order_id: int = _codec.unsigned(88, 8)
    instrument: int = _codec.unsigned(96, 4)
    # Side (54)
    side: Side = _codec.code(100, Side)


# Cancel, block or unblock what is the client's own
@dataclass(frozen=True)
class MassAction(Request):
    TEMPLATE_ID = 24
    BLOCK_LENGTH = 75

    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(16, 36)
    # With scope Account; empty: the session's own
    account: str = _codec.text(52, 16)
    # 0: all; blocks are for all
    instrument: int = _codec.unsigned(68, 4)
    # 1 buy, 2 sell, 0 both
    side: int = _codec.unsigned(72, 1)
    # MassActionType of a mass action
    action: MassActionType = _codec.code(73, MassActionType)
    # Whose orders
    scope: MassActionScope = _codec.code(74, MassActionScope)


@dataclass(frozen=True)
class OrderStatusRequest(Request):
    TEMPLATE_ID = 25
    BLOCK_LENGTH = 65

    # May be empty where orderId is given
    cl_ord_id: str = _codec.text(16, 36)
    # 0: by clOrdId
    order_id: int = _codec.unsigned(52, 8)
    instrument: int = _codec.unsigned(60, 4)
    # Side (54)
    side: Side = _codec.code(64, Side)


# The state of every open order of the session
@dataclass(frozen=True)
class MassStatusRequest(Request):
    TEMPLATE_ID = 26
    BLOCK_LENGTH = 56

    # Given back
    mass_status_req_id: str = _codec.text(16, 36)
    # 0: all
    instrument: int = _codec.unsigned(52, 4)


# What can be traded
@dataclass(frozen=True)
class InstrumentListRequest(Request):
    TEMPLATE_ID = 27
    BLOCK_LENGTH = 28

    # Given back
    request_id: int = _codec.unsigned(16, 8)
    # 0: all
    instrument: int = _codec.unsigned(24, 4)


@dataclass(frozen=True)
class MassQuoteQuotes(_codec.Block):
    BLOCK_LENGTH = 36

    instrument: int = _codec.unsigned(0, 4)
    # Absent: no bid
    bid_price: Decimal | None = _codec.optional_decimal(4)
    # To be open from now on, whatever has been filled
    bid_qty: Decimal = _codec.decimal(12, 8)
    # Absent: no offer
    offer_price: Decimal | None = _codec.optional_decimal(20)
    # To be open from now on, whatever has been filled
    offer_qty: Decimal = _codec.decimal(28, 8)


# Bids and offers for at most 16 instruments: each is what the session's quote shall be from now on
@dataclass(frozen=True)
class MassQuote(Request):
    TEMPLATE_ID = 28
    BLOCK_LENGTH = 42

    # The orders are called quoteId/instrument and B or S: new for every request
    quote_id: int = _codec.unsigned(16, 8)
    # Empty: the session's own
    account: str = _codec.text(24, 16)
    # What happens when an order meets one of its own
    self_trade: SelfTrade = _codec.code(40, SelfTrade)
    # Conditions of an order: ExecInst (18) and venue terms
    conditions: Conditions = _codec.code(41, Conditions)
    quotes: tuple[MassQuoteQuotes, ...] = _codec.group(MassQuoteQuotes)


# Ends bids and offers of the session's quotes
@dataclass(frozen=True)
class QuoteCancel(Request):
    TEMPLATE_ID = 29
    BLOCK_LENGTH = 28

    # Given back
    quote_id: int = _codec.unsigned(16, 8)
    # 0: all
    instrument: int = _codec.unsigned(24, 4)


# Positions or balances of an account of the session's firm
@dataclass(frozen=True)
class AccountRequest(Request):
    TEMPLATE_ID = 30
    BLOCK_LENGTH = 69

    # Given back
    request_id: str = _codec.text(16, 36)
    # Empty: the session's own
    account: str = _codec.text(52, 16)
    # What is asked about an account
    part: AccountPart = _codec.code(68, AccountPart)


@dataclass(frozen=True)
class NewOrderListOrders(_codec.Block):
    BLOCK_LENGTH = 80

    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(0, 36)
    # Side (54)
    side: Side = _codec.code(36, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(37, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(38, TimeInForce)
    # Conditions of an order: ExecInst (18) and venue terms
    conditions: Conditions = _codec.code(39, Conditions)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(40)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(48, 8)
    # A price or a quantity that may be absent
    stop_px: Decimal | None = _codec.optional_decimal(56)
    # A price or a quantity that may be absent
    display_qty: Decimal | None = _codec.optional_decimal(64)
    # Nanoseconds since 1970-01-01 UTC; 0: none
    expire_time: int = _codec.unsigned(72, 8)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# Two or three orders that depend on each other (docs/rulebook.md, order lists). Each has reports of
# its own
@dataclass(frozen=True)
class NewOrderList(Request):
    TEMPLATE_ID = 31
    BLOCK_LENGTH = 39

    # Empty: the session's own
    account: str = _codec.text(16, 16)
    instrument: int = _codec.unsigned(32, 4)
    # ContingencyType (1385) of an order list
    list_type: ListType = _codec.code(36, ListType)
    # What happens when an order meets one of its own
    self_trade: SelfTrade = _codec.code(37, SelfTrade)
    # OrderCapacity (528), an ASCII letter; 0: none
    capacity: int = _codec.unsigned(38, 1)
    orders: tuple[NewOrderListOrders, ...] = _codec.group(NewOrderListOrders)


# Accepted: 150=0
@dataclass(frozen=True)
class ExecutionReportNew(Report):
    TEMPLATE_ID = 40
    BLOCK_LENGTH = 171

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(49, 36)
    # Account (1), NUL padded
    account: str = _codec.text(85, 16)
    instrument: int = _codec.unsigned(101, 4)
    user: int = _codec.unsigned(105, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(109)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(117, 8)
    # Side (54)
    side: Side = _codec.code(125, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(126, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(127, TimeInForce)
    # A price or a quantity that may be absent
    stop_px: Decimal | None = _codec.optional_decimal(128)
    # A price or a quantity that may be absent
    display_qty: Decimal | None = _codec.optional_decimal(136)
    # A price or a quantity that may be absent
    min_qty: Decimal | None = _codec.optional_decimal(144)
    # Nanoseconds since 1970-01-01 UTC; 0: none
    expire_time: int = _codec.unsigned(152, 8)
    # Conditions of an order: ExecInst (18) and venue terms
    conditions: Conditions = _codec.code(160, Conditions)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(161, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(165, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(166, PartyRoles)
    firm: int = _codec.unsigned(167, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# Filled in part or in full: 150=F
@dataclass(frozen=True)
class ExecutionReportTrade(Report):
    TEMPLATE_ID = 41
    BLOCK_LENGTH = 197

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # The same for both sides
    trade_id: int = _codec.unsigned(49, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(57, 36)
    # Account (1), NUL padded
    account: str = _codec.text(93, 16)
    instrument: int = _codec.unsigned(109, 4)
    user: int = _codec.unsigned(113, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(117)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(125, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    last_px: Decimal = _codec.decimal(133, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    last_qty: Decimal = _codec.decimal(141, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(149, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    leaves_qty: Decimal = _codec.decimal(157, 8)
    # Rounded half to even
    avg_px: Decimal = _codec.decimal(165, 8)
    # Side (54)
    side: Side = _codec.code(173, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(174, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(175, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(176, OrdStatus)
    # 1: this order took, 0: it was resting
    aggressor: int = _codec.unsigned(177, 1)
    # 1: uncrossed
    auction: int = _codec.unsigned(178, 1)
    # Commission (12), in the quote asset unless the head has FeeInBase; negative: a rebate
    fee: Decimal = _codec.decimal(179, 8)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(187, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(191, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(192, PartyRoles)
    firm: int = _codec.unsigned(193, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# Replaced: 150=5
@dataclass(frozen=True)
class ExecutionReportReplaced(Report):
    TEMPLATE_ID = 42
    BLOCK_LENGTH = 215

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(49, 36)
    # ClOrdID (11), NUL padded
    orig_cl_ord_id: str = _codec.text(85, 36)
    # Account (1), NUL padded
    account: str = _codec.text(121, 16)
    instrument: int = _codec.unsigned(137, 4)
    user: int = _codec.unsigned(141, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(145)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(153, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(161, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    leaves_qty: Decimal = _codec.decimal(169, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    avg_px: Decimal = _codec.decimal(177, 8)
    # Side (54)
    side: Side = _codec.code(185, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(186, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(187, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(188, OrdStatus)
    # A price or a quantity that may be absent
    stop_px: Decimal | None = _codec.optional_decimal(189)
    # A price or a quantity that may be absent
    display_qty: Decimal | None = _codec.optional_decimal(197)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(205, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(209, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(210, PartyRoles)
    firm: int = _codec.unsigned(211, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# Canceled: 150=4
@dataclass(frozen=True)
class ExecutionReportCanceled(Report):
    TEMPLATE_ID = 43
    BLOCK_LENGTH = 192

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # Of the request; of the order when nobody asked
    cl_ord_id: str = _codec.text(49, 36)
    # Empty when nobody asked
    orig_cl_ord_id: str = _codec.text(85, 36)
    # Account (1), NUL padded
    account: str = _codec.text(121, 16)
    instrument: int = _codec.unsigned(137, 4)
    user: int = _codec.unsigned(141, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(145)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(153, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(161, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    avg_px: Decimal = _codec.decimal(169, 8)
    # Side (54)
    side: Side = _codec.code(177, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(178, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(179, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(180, OrdStatus)
    # Why an order ended without a trade
    cause: CancelCause = _codec.code(181, CancelCause)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(182, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(186, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(187, PartyRoles)
    firm: int = _codec.unsigned(188, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# Not accepted: 150=8
@dataclass(frozen=True)
class ExecutionReportRejected(Report):
    TEMPLATE_ID = 44
    BLOCK_LENGTH = 143

    exec_id: int = _codec.unsigned(33, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(41, 36)
    # Account (1), NUL padded
    account: str = _codec.text(77, 16)
    # Symbol (55), NUL padded
    symbol: str = _codec.text(93, 16)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(109)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(117, 8)
    # 255, the null value: the client asked for something else
    side: Side = _codec.code(125, Side)
    # 255: as above
    ord_type: OrdType = _codec.code(126, OrdType)
    # 255: as above
    time_in_force: TimeInForce = _codec.code(127, TimeInForce)
    # OrdRejReason (103) of a rejected order; docs/fix/reasons.md has the texts
    reason: OrdRejReason = _codec.code(128, OrdRejReason)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(129, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(133, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(134, PartyRoles)
    # That the order named; 0: none
    firm: int = _codec.unsigned(135, 4)
    # That the order named; 0: none
    user: int = _codec.unsigned(139, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# The state of an order: 150=I
@dataclass(frozen=True)
class ExecutionReportStatus(Report):
    TEMPLATE_ID = 45
    BLOCK_LENGTH = 207

    order_id: int = _codec.unsigned(33, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(41, 36)
    # Account (1), NUL padded
    account: str = _codec.text(77, 16)
    instrument: int = _codec.unsigned(93, 4)
    user: int = _codec.unsigned(97, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(101)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(109, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(117, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    leaves_qty: Decimal = _codec.decimal(125, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    avg_px: Decimal = _codec.decimal(133, 8)
    # Side (54)
    side: Side = _codec.code(141, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(142, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(143, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(144, OrdStatus)
    # One of the answers to a mass status request; empty: not one
    mass_status_req_id: str = _codec.text(145, 36)
    # 1: the last of them
    is_last: int = _codec.unsigned(181, 1)
    # This and what follows: of an open order
    stop_px: Decimal | None = _codec.optional_decimal(182)
    # A price or a quantity that may be absent
    display_qty: Decimal | None = _codec.optional_decimal(190)
    # Nanoseconds since 1970-01-01 UTC; 0: none
    expire_time: int = _codec.unsigned(198, 8)
    # Conditions of an order: ExecInst (18) and venue terms
    conditions: Conditions = _codec.code(206, Conditions)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# A status request for an order that is not known: 150=I, 39=8, 103=5
@dataclass(frozen=True)
class StatusUnknownOrder(Report):
    TEMPLATE_ID = 46
    BLOCK_LENGTH = 122

    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(33, 36)
    # Symbol (55), NUL padded
    symbol: str = _codec.text(69, 16)
    # 1 buy, 2 sell; 0: it was a mass status request
    side: int = _codec.unsigned(85, 1)
    # No order is open for this mass status request; empty: it was not one
    mass_status_req_id: str = _codec.text(86, 36)


# OrderCancelReject (9)
@dataclass(frozen=True)
class CancelReject(Report):
    TEMPLATE_ID = 47
    BLOCK_LENGTH = 116

    # 0: unknown, FIX says NONE
    order_id: int = _codec.unsigned(33, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(41, 36)
    # ClOrdID (11), NUL padded
    orig_cl_ord_id: str = _codec.text(77, 36)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(113, OrdStatus)
    # CxlRejResponseTo (434)
    response_to: CxlRejResponseTo = _codec.code(114, CxlRejResponseTo)
    # CxlRejReason (102)
    reason: CxlRejReason = _codec.code(115, CxlRejReason)


# BusinessMessageReject (j)
@dataclass(frozen=True)
class BusinessReject(Report):
    TEMPLATE_ID = 48
    BLOCK_LENGTH = 91

    ref_seq_num: int = _codec.unsigned(33, 8)
    # MsgType (35), NUL padded
    ref_msg_type: str = _codec.text(41, 8)
    # BusinessRejectRefID (379); empty: none
    ref_id: str = _codec.text(49, 36)
    # BusinessRejectReason (380)
    reason: BusinessRejectReason = _codec.code(85, BusinessRejectReason)
    # 1: above the session's rate
    throttled: int = _codec.unsigned(86, 1)
    # Template of the request; 0: it came as FIX
    ref_template: int = _codec.unsigned(87, 2)
    # Id of the field that is wrong; 0: none is
    ref_field: int = _codec.unsigned(89, 2)


# The venue changed an order: 150=D
@dataclass(frozen=True)
class ExecutionReportRestated(Report):
    TEMPLATE_ID = 49
    BLOCK_LENGTH = 164

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(49, 36)
    # Account (1), NUL padded
    account: str = _codec.text(85, 16)
    instrument: int = _codec.unsigned(101, 4)
    user: int = _codec.unsigned(105, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(109)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(117, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(125, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    leaves_qty: Decimal = _codec.decimal(133, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    avg_px: Decimal = _codec.decimal(141, 8)
    # Side (54)
    side: Side = _codec.code(149, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(150, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(151, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(152, OrdStatus)
    # Why the venue changed an order
    cause: RestateCause = _codec.code(153, RestateCause)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(154, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(158, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(159, PartyRoles)
    firm: int = _codec.unsigned(160, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# OrderMassCancelReport (r), after the cancels
@dataclass(frozen=True)
class MassActionReport(Report):
    TEMPLATE_ID = 50
    BLOCK_LENGTH = 101

    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(33, 36)
    # Account (1), NUL padded
    account: str = _codec.text(69, 16)
    target: int = _codec.unsigned(85, 4)
    instrument: int = _codec.unsigned(89, 4)
    # TotalAffectedOrders (533)
    affected: int = _codec.unsigned(93, 4)
    side: int = _codec.unsigned(97, 1)
    # MassActionType of a mass action
    action: MassActionType = _codec.code(98, MassActionType)
    # Whose orders
    scope: MassActionScope = _codec.code(99, MassActionScope)
    # MassCancelRejectReason (532)
    reason: MassRejReason = _codec.code(100, MassRejReason)


# These numbers of the client never came; those above them are taken
@dataclass(frozen=True)
class NotApplied(Report):
    TEMPLATE_ID = 51
    BLOCK_LENGTH = 49

    from_seq_no: int = _codec.unsigned(33, 8)
    count: int = _codec.unsigned(41, 8)


# One answer to an InstrumentListRequest
@dataclass(frozen=True)
class InstrumentInfo(Report):
    TEMPLATE_ID = 52
    BLOCK_LENGTH = 194

    request_id: int = _codec.unsigned(33, 8)
    # 0: there is none such
    instrument: int = _codec.unsigned(41, 4)
    # Symbol (55), NUL padded
    symbol: str = _codec.text(45, 16)
    # A price or a quantity: mantissa x 10^-8, exact
    tick_size: Decimal = _codec.decimal(61, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    lot_size: Decimal = _codec.decimal(69, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    quantity_max: Decimal = _codec.decimal(77, 8)
    # Highest price
    price_max: Decimal = _codec.decimal(85, 8)
    # Phase of an instrument (docs/rulebook.md)
    phase: Phase = _codec.code(93, Phase)
    # True: the last of them
    is_last: bool = _codec.boolean(94)
    # What is bought and sold; empty: not held in accounts
    base_asset: str = _codec.text(95, 8)
    # What it is paid with; empty: as above
    quote: str = _codec.text(103, 8)
    # Lowest price; 0 or below for spreads and the like
    price_min: Decimal = _codec.decimal(111, 8)
    # Full name of an asset, NUL padded
    base_name: str = _codec.text(119, 24)
    # Full name of an asset, NUL padded
    quote_name: str = _codec.text(143, 24)
    # When it closes permanently; 0: never
    expires_at: int = _codec.unsigned(167, 8)
    # Smallest price x quantity of an order; 0: no limit
    notional_min: Decimal = _codec.decimal(175, 8)
    # Largest price x quantity of an order; 0: no limit
    notional_max: Decimal = _codec.decimal(183, 8)
    # Whether an instrument can trade, whatever its phase
    status: InstrumentStatus = _codec.code(191, InstrumentStatus)
    # Where it trades; 0: the venue has only one
    partition: int = _codec.unsigned(192, 1)
    # Bands of its tick table. Unless 0, a TickTable precedes this report
    tick_bands: int = _codec.unsigned(193, 1)


# One for each entry of a MassQuote, before what its orders do; one for a QuoteCancel, after it
@dataclass(frozen=True)
class QuoteAck(Report):
    TEMPLATE_ID = 53
    BLOCK_LENGTH = 68

    quote_id: int = _codec.unsigned(33, 8)
    # OrderID of the bid; 0: there is none now
    bid_order_id: int = _codec.unsigned(41, 8)
    # OrderID of the offer; 0: there is none now
    offer_order_id: int = _codec.unsigned(49, 8)
    # As asked; 0: all, or there is none such
    instrument: int = _codec.unsigned(57, 4)
    # Bids and offers that have ended with this, without a report of their own
    withdrawn: int = _codec.unsigned(61, 4)
    # Why there is no such bid: an OrdRejReason; 0: it is not refused
    bid_reason: OrdRejReason = _codec.code(65, OrdRejReason)
    # Why there is no such offer: an OrdRejReason; 0: it is not refused
    offer_reason: OrdRejReason = _codec.code(66, OrdRejReason)
    # True: the last of the answers to this request
    is_last: bool = _codec.boolean(67)


# A trade is taken back: 150=H. What the report of the trade said, under an ExecID of its own; the
# order stays as it is
@dataclass(frozen=True)
class ExecutionReportTradeBust(Report):
    TEMPLATE_ID = 54
    BLOCK_LENGTH = 205

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # The same for both sides
    trade_id: int = _codec.unsigned(49, 8)
    # ClOrdID (11), NUL padded
    cl_ord_id: str = _codec.text(57, 36)
    # Account (1), NUL padded
    account: str = _codec.text(93, 16)
    instrument: int = _codec.unsigned(109, 4)
    user: int = _codec.unsigned(113, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(117)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(125, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    last_px: Decimal = _codec.decimal(133, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    last_qty: Decimal = _codec.decimal(141, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(149, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    leaves_qty: Decimal = _codec.decimal(157, 8)
    # Rounded half to even
    avg_px: Decimal = _codec.decimal(165, 8)
    # Side (54)
    side: Side = _codec.code(173, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(174, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(175, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(176, OrdStatus)
    # 1: this order took, 0: it was resting
    aggressor: int = _codec.unsigned(177, 1)
    # 1: uncrossed
    auction: int = _codec.unsigned(178, 1)
    # Commission (12), in the quote asset unless the head has FeeInBase; negative: a rebate
    fee: Decimal = _codec.decimal(179, 8)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(187, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(191, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(192, PartyRoles)
    firm: int = _codec.unsigned(193, 4)
    # ExecID of the report of the trade
    exec_ref_id: int = _codec.unsigned(197, 8)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# Its time was over: 150=C. The fields of ExecutionReportCanceled
@dataclass(frozen=True)
class ExecutionReportExpired(Report):
    TEMPLATE_ID = 55
    BLOCK_LENGTH = 192

    order_id: int = _codec.unsigned(33, 8)
    exec_id: int = _codec.unsigned(41, 8)
    # Of the request; of the order when nobody asked
    cl_ord_id: str = _codec.text(49, 36)
    # Empty when nobody asked
    orig_cl_ord_id: str = _codec.text(85, 36)
    # Account (1), NUL padded
    account: str = _codec.text(121, 16)
    instrument: int = _codec.unsigned(137, 4)
    user: int = _codec.unsigned(141, 4)
    # A price or a quantity that may be absent
    price: Decimal | None = _codec.optional_decimal(145)
    # A price or a quantity: mantissa x 10^-8, exact
    order_qty: Decimal = _codec.decimal(153, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    cum_qty: Decimal = _codec.decimal(161, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    avg_px: Decimal = _codec.decimal(169, 8)
    # Side (54)
    side: Side = _codec.code(177, Side)
    # OrdType (40)
    ord_type: OrdType = _codec.code(178, OrdType)
    # TimeInForce (59)
    time_in_force: TimeInForce = _codec.code(179, TimeInForce)
    # OrdStatus (39)
    ord_status: OrdStatus = _codec.code(180, OrdStatus)
    # Why an order ended without a trade
    cause: CancelCause = _codec.code(181, CancelCause)
    # On a drop copy: the session that was told; 0: this is no copy
    copy_of: int = _codec.unsigned(182, 4)
    # OrderCapacity (528), an ASCII letter; 0: not said
    capacity: int = _codec.unsigned(186, 1)
    # Those that the order named
    parties: PartyRoles = _codec.code(187, PartyRoles)
    firm: int = _codec.unsigned(188, 4)

    @property
    def quantity(self) -> Decimal:
        return self.order_qty


# One answer to an AccountRequest for positions: an instrument in which the account has a position
# or open orders
@dataclass(frozen=True)
class PositionReport(Report):
    TEMPLATE_ID = 56
    BLOCK_LENGTH = 171

    # ClOrdID (11), NUL padded
    request_id: str = _codec.text(33, 36)
    # Account (1), NUL padded
    account: str = _codec.text(69, 16)
    # 0: there is none, see result
    instrument: int = _codec.unsigned(85, 4)
    # Bought less sold; negative: short
    net_position: Decimal = _codec.decimal(89, 8)
    # Of open orders
    open_buy_qty: Decimal = _codec.decimal(97, 8)
    # Of open orders
    open_sell_qty: Decimal = _codec.decimal(105, 8)
    # Of the last trade, else the reference price; 0: neither
    last_px: Decimal = _codec.decimal(113, 8)
    # PosReqResult (728)
    result: AccountResult = _codec.code(121, AccountResult)
    # True: the last of them
    is_last: bool = _codec.boolean(122)
    # The same as netPosition, which is -2^63 if the value does not fit it
    wide_position: Decimal = _codec.decimal(123, 16)
    # The same as openBuyQty, which is -2^63 if the value does not fit it
    wide_open_buy_qty: Decimal = _codec.decimal(139, 16)
    # The same as openSellQty, which is -2^63 if the value does not fit it
    wide_open_sell_qty: Decimal = _codec.decimal(155, 16)


# One answer to an AccountRequest for balances: an asset that the account has
@dataclass(frozen=True)
class BalanceReport(Report):
    TEMPLATE_ID = 57
    BLOCK_LENGTH = 184

    # ClOrdID (11), NUL padded
    request_id: str = _codec.text(33, 36)
    # Account (1), NUL padded
    account: str = _codec.text(69, 16)
    # Empty: there is none, see result
    asset: str = _codec.text(85, 8)
    # In all; negative: owed
    balance: Decimal = _codec.decimal(93, 8)
    # Part of it that open orders may need
    reserved: Decimal = _codec.decimal(101, 8)
    # Fee of resting orders, millionths of price x quantity; negative: a rebate
    maker_ppm: int = _codec.signed(109, 8)
    # Fee of arriving orders
    taker_ppm: int = _codec.signed(117, 8)
    # PosReqResult (728)
    result: AccountResult = _codec.code(125, AccountResult)
    # True: the last of them
    is_last: bool = _codec.boolean(126)
    # The same as balance, which is -2^63 if the value does not fit it
    wide_balance: Decimal = _codec.decimal(127, 16)
    # The same as reserved, which is -2^63 if the value does not fit it
    wide_reserved: Decimal = _codec.decimal(143, 16)
    # If it has more than 8 characters, asset is a unique abbreviation
    asset_name: str = _codec.text(159, 24)
    # The partition of the connection; 0 or absent: the venue has only one
    partition: int = _codec.unsigned(183, 1)


# One answer to an AccountRequest for trades: one side of a trade of the current trading day
@dataclass(frozen=True)
class TradeReport(Report):
    TEMPLATE_ID = 58
    BLOCK_LENGTH = 185

    # ClOrdID (11), NUL padded
    request_id: str = _codec.text(33, 36)
    # Account (1), NUL padded
    account: str = _codec.text(69, 16)
    # 0: there is none, see result
    instrument: int = _codec.unsigned(85, 4)
    trade_id: int = _codec.unsigned(89, 8)
    order_id: int = _codec.unsigned(97, 8)
    # Of the report of the trade
    exec_id: int = _codec.unsigned(105, 8)
    # As in that report
    cl_ord_id: str = _codec.text(113, 36)
    # A price or a quantity: mantissa x 10^-8, exact
    last_px: Decimal = _codec.decimal(149, 8)
    # A price or a quantity: mantissa x 10^-8, exact
    last_qty: Decimal = _codec.decimal(157, 8)
    # In the quote asset unless the head has FeeInBase; negative: a rebate
    fee: Decimal = _codec.decimal(165, 8)
    # Nanoseconds since 1970-01-01 UTC
    time: int = _codec.unsigned(173, 8)
    # Side (54)
    side: Side = _codec.code(181, Side)
    # 1: this order arrived, the other one rested
    aggressor: int = _codec.unsigned(182, 1)
    # PosReqResult (728)
    result: AccountResult = _codec.code(183, AccountResult)
    # True: the last of them
    is_last: bool = _codec.boolean(184)


_REPORTS: dict[int, type[Report]] = {
    40: ExecutionReportNew,
    41: ExecutionReportTrade,
    42: ExecutionReportReplaced,
    43: ExecutionReportCanceled,
    44: ExecutionReportRejected,
    45: ExecutionReportStatus,
    46: StatusUnknownOrder,
    47: CancelReject,
    48: BusinessReject,
    49: ExecutionReportRestated,
    50: MassActionReport,
    51: NotApplied,
    52: InstrumentInfo,
    53: QuoteAck,
    54: ExecutionReportTradeBust,
    55: ExecutionReportExpired,
    56: PositionReport,
    57: BalanceReport,
    58: TradeReport,
}
