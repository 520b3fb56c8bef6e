"""What `Session` and `AsyncSession` share: options, requests and the decoding of reports.

The library searches the leader, recovers reports and repeats lost requests. Nothing here waits.
Next: `session.py` and `async_session.py`.
"""

from __future__ import annotations

import dataclasses
import itertools
import os
import sys
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from decimal import Decimal
from types import MappingProxyType

from . import messages
from ._convert import (
    from_fixed,
    from_price,
    from_text,
    frozen,
    to_bytes,
    to_decimal,
    to_fixed,
    to_hosts,
    to_member,
    to_milliseconds,
    to_optional_decimal,
    to_path,
    to_price,
    to_text,
    to_unsigned,
)
from ._departure import Departure
from ._handle import EMPTY, SESSION, Handle
from ._loop_waiter import LoopWaiter
from ._native import library, pc_connect_options, pc_memory, pc_order, pc_report, pc_session_options, pc_symbol
from ._query import Query, QueryKind
from ._thread_waiter import ThreadWaiter
from .errors import DisconnectedError, Error, RejectedError
from .instrument import Instrument, Side, _read_instruments, _side_of
from .orders import (
    CancelOn,
    Conditions,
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
from .tls import Tls

_ED25519_KEY_BYTES = 32


class BaseSession:
    """A session of binary order entry that outlives its connections."""

    # Whether each lost report is also a `NOT_APPLIED` with a count of 0.
    _LOST_AS_NOT_APPLIED = False
    _waiter: ThreadWaiter | LoopWaiter

    def __init__(
        self,
        hosts: str | Sequence[str],
        comp_id: str,
        *,
        hmac_key: str | None = None,
        ed25519_key: bytes | None = None,
        memory: Memory | None = None,
        timeout: float = 10,
        keepalive: float = 10,
        repeat_within: float = 5,
        cancel_on: CancelOn = CancelOn.NEVER,
        cancel_window: float = 0,
        dead_man: float = 0,
        response_timeout: float = 0.25,
        tls: Tls | bool = False,
        wide_frames: bool = False,
    ) -> None:
        """`hosts` are `HOST:PORT` addresses. `timeout` limits the logon, a query, a flush and the logout.

        After `response_timeout` of silence with a request open, the other hosts are tried. After a reconnect,
        requests that the venue lacks are sent again if they are younger than `repeat_within`, and are otherwise
        reported as `NOT_APPLIED`. The venue cancels the orders after `dead_man` seconds of silence; 0: never.
        `tls=True` trusts the system's roots. `wide_frames` is for a venue with `sbe.wide_frames`.
        """
        if ed25519_key is not None:
            ed25519_key = to_bytes(ed25519_key, "ed25519_key")
            if len(ed25519_key) != _ED25519_KEY_BYTES:
                raise ValueError(f"ed25519_key must have {_ED25519_KEY_BYTES} bytes, not {len(ed25519_key)}")
        self._memory = memory or Memory(version=0, next_request=1, next_report=1)
        numbers = dataclasses.asdict(self._memory).items()
        options = pc_session_options(
            hosts=to_hosts(hosts, "hosts"),
            comp_id=to_text(comp_id, "comp_id"),
            hmac_key=to_text(hmac_key, "hmac_key"),
            ed25519_key=ed25519_key,
            memory=pc_memory(**{name: to_unsigned(value, 64, name) for name, value in numbers}),
            timeout_ms=to_milliseconds(timeout, "timeout"),
            keepalive_ms=to_milliseconds(keepalive, "keepalive"),
            repeat_ms=to_milliseconds(repeat_within, "repeat_within"),
            dead_man_ms=to_milliseconds(dead_man, "dead_man"),
            cancel_window_ms=to_milliseconds(cancel_window, "cancel_window"),
            cancel_on_disconnect=CancelOn(cancel_on),
        )
        connect = _tls_options(tls)
        connect.response_ms = to_milliseconds(response_timeout, "response_timeout")
        if not connect.response_ms:
            raise ValueError("response_timeout must be above 0")
        connect.wide_frames = wide_frames
        connect.lost_as_not_applied = self._LOST_AS_NOT_APPLIED

        self._timeout = timeout
        self._keepalive_s: float = options.keepalive_ms / 1000
        self._has_dead_man = bool(options.dead_man_ms)
        self._id_prefix = os.urandom(8).hex()
        self._ids = itertools.count(1)
        # A quote's id becomes part of a ClOrdID, so it must differ from those of earlier runs.
        self._quote_ids = itertools.count(time.time_ns())
        self._report = pc_report(kind=EMPTY)
        self._has_tried_logout = False
        self._instruments: dict[str, Instrument] = {}
        self._symbols: dict[int, str] = {}
        self._symbols_revision = -1
        self._handle = Handle(SESSION, options, connect)
        self._departure = Departure(self, self._handle)
        self._on_started()

    @property
    def instruments(self) -> Mapping[str, Instrument]:
        """By symbol, as of the logon, the last `RESET` or `refresh_instruments`, and with the symbols of reports."""
        return MappingProxyType(self._instruments)

    @property
    def memory(self) -> Memory:
        """Store this after handling a report. A session that is opened with it gets the next one."""
        with self._handle.lock:
            if self._handle.is_open:
                raw = self._read_memory()
                unread = self._report.number if self._report.kind != EMPTY else 0
                self._memory = Memory(raw.version, raw.next_request, unread or raw.next_report)
            return self._memory

    def symbol_of(self, instrument: int) -> str:
        """The current symbol of the `instrument` in a typed message. Empty: there is no such instrument."""
        with self._handle.lock:
            symbol = self._read_symbol(instrument) if self._handle.is_open else ""
            if symbol and symbol != self._symbols.get(instrument):
                self._symbols[instrument] = symbol
                self._follow_symbols()
            return self._symbols.get(instrument, "")

    def new_order(
        self,
        symbol: str,
        side: Side,
        quantity: Decimal | int | str,
        price: Decimal | int | str | None = None,
        *,
        order_type: OrderType = OrderType.LIMIT,
        time_in_force: TimeInForce = TimeInForce.DAY,
        stop_price: Decimal | int | str | None = None,
        display_quantity: Decimal | int | str | None = None,
        min_quantity: Decimal | int | str = 0,
        expire_time: int = 0,
        conditions: Conditions = Conditions.NONE,
        self_trade: SelfTrade = SelfTrade.SESSION_DEFAULT,
        account: str | None = None,
        cl_ord_id: str | None = None,
        flush: bool = True,
    ) -> Order:
        """Sends an order. With `flush=False`, any request waits for the next flush or poll."""
        terms = ListOrder(side, quantity, price, order_type, time_in_force, stop_price, display_quantity)
        order = _order_of(terms, symbol, self._name(cl_ord_id))
        raw = self._encode(order, order.cl_ord_id)
        raw.account = to_text(account, "account")
        raw.min_quantity = to_fixed(min_quantity, "min_quantity")
        raw.expire_time = to_unsigned(expire_time, 64, "expire_time")
        raw.conditions = to_unsigned(conditions, 8, "conditions")
        raw.self_trade = to_member(SelfTrade, self_trade)
        number = self._send(flush, library.pc_session_new_order, raw)
        return frozen(Order, **{**vars(order), "request": number, "_instrument": raw.instrument})

    def replace(
        self,
        order: Order | messages.ExecutionReportStatus,
        *,
        quantity: Decimal | int | str | None = None,
        price: Decimal | int | str | None = None,
        stop_price: Decimal | int | str | None = None,
        display_quantity: Decimal | int | str | None = None,
        cl_ord_id: str | None = None,
        flush: bool = True,
    ) -> Order:
        """Changes the given terms; `quantity` includes what is filled. Use the result unless the venue rejects it."""
        order = self._as_order(order)
        changed = dataclasses.replace(
            order,
            cl_ord_id=self._name(cl_ord_id),
            quantity=order.quantity if quantity is None else to_decimal(quantity, "quantity"),
            price=to_optional_decimal(price, "price", order.price),
            stop_price=to_optional_decimal(stop_price, "stop_price", order.stop_price),
            display_quantity=to_optional_decimal(display_quantity, "display_quantity", order.display_quantity),
        )
        raw = _refer(self._encode(changed, changed.cl_ord_id), order)
        return dataclasses.replace(changed, request=self._send(flush, library.pc_session_replace, raw))

    def cancel(
        self, order: Order | messages.ExecutionReportStatus, *, cl_ord_id: str | None = None, flush: bool = True
    ) -> Request:
        """Cancels an order that was sent, or a row of `open_orders`. It is also queued without a connection."""
        order = self._as_order(order)
        name = self._name(cl_ord_id)
        raw = _refer(self._encode(order, name), order)
        return Request(name, self._send(flush, library.pc_session_cancel, raw))

    def mass_cancel(self, symbol: str | None = None, *, cl_ord_id: str | None = None, flush: bool = True) -> Request:
        """Cancels the session's orders in one instrument, or in all."""
        name = self._name(cl_ord_id)
        number = self._number_or_all(symbol)
        return Request(name, self._send(flush, library.pc_session_mass_cancel, to_text(name, "cl_ord_id"), number))

    def new_order_list(
        self,
        symbol: str,
        list_type: ListType,
        orders: Iterable[ListOrder],
        *,
        self_trade: SelfTrade = SelfTrade.SESSION_DEFAULT,
        account: str | None = None,
        flush: bool = True,
    ) -> list[Order]:
        """Sends orders that cancel or trigger each other, in one request."""
        sent = []
        entries = []
        for terms in orders:
            order = _order_of(terms, symbol, self._name(terms.cl_ord_id))
            sent.append(order)
            entries.append(_list_entry(order, terms))
        request = messages.NewOrderList(
            account=account or "",
            instrument=self._number(symbol),
            list_type=to_member(ListType, list_type),
            self_trade=to_member(SelfTrade, self_trade),
            orders=tuple(entries),
        )
        number = self.send(request, flush=flush)
        return [dataclasses.replace(order, request=number, _instrument=request.instrument) for order in sent]

    def mass_quote(
        self,
        quotes: Iterable[Quote],
        *,
        conditions: Conditions = Conditions.NONE,
        self_trade: SelfTrade = SelfTrade.SESSION_DEFAULT,
        account: str | None = None,
        quote_id: int | None = None,
        flush: bool = True,
    ) -> QuoteRequest:
        """Sets the session's bid and offer in up to 16 instruments."""
        request = messages.MassQuote(
            quote_id=self._quote_id(quote_id),
            account=account or "",
            self_trade=to_member(SelfTrade, self_trade),
            conditions=Conditions(to_unsigned(conditions, 8, "conditions")),
            quotes=tuple(self._quote_entry(quote) for quote in quotes),
        )
        return QuoteRequest(request.quote_id, self.send(request, flush=flush))

    def cancel_quotes(
        self, symbol: str | None = None, *, quote_id: int | None = None, flush: bool = True
    ) -> QuoteRequest:
        """Cancels the session's quote in one instrument, or in all."""
        request = messages.QuoteCancel(quote_id=self._quote_id(quote_id), instrument=self._number_or_all(symbol))
        return QuoteRequest(request.quote_id, self.send(request, flush=flush))

    def send(self, request: messages.Request, *, flush: bool = True) -> int:
        """Sends any request of `portcullis.messages`. Returns its number."""
        if not isinstance(request, messages.Request):
            raise TypeError(f"request must be a request of portcullis.messages, not {type(request).__name__}")
        return self.send_message(request.encode(), flush=flush)

    def send_message(self, message: bytes, *, flush: bool = True) -> int:
        """Sends any request of the schema, as an SBE message with its header. Returns its number."""
        message = to_bytes(message, "message")
        return self._send(flush, library.pc_session_request, message, len(message))

    def _on_started(self) -> None:
        raise NotImplementedError

    def _check_caller(self) -> None:
        """Precedes each request, so that one which raises has not been sent."""

    def _on_queued(self, flush: bool) -> None:
        """Follows each request, without the lock."""
        raise NotImplementedError

    # The steps that the subclasses repeat while they wait.

    def _is_ready(self) -> bool:
        with self._handle.lock:
            if not self._handle.work(library.pc_session_wait_ready, 0):
                return False
            self._copy_instruments()
            return True

    def _is_flushed(self) -> bool:
        if self._handle.work(library.pc_session_send):
            return True
        # The venue may wait for its reports to be read, or may be frozen.
        self._work()
        return self._handle.work(library.pc_session_send)

    def _is_logged_out(self) -> bool:
        try:
            return self._check_cancels(library.pc_session_wait_logout)
        except Error:
            self._has_tried_logout = True
            raise

    def _are_cancels_done(self) -> bool:
        return self._check_cancels(library.pc_session_wait_cancels)

    def _check_cancels(self, wait: Callable[..., int]) -> bool:
        """Closing does not repeat an error that this has raised."""
        with self._handle.lock:
            try:
                return self._handle.work(wait, 0)
            except (DisconnectedError, RejectedError) as error:
                self._departure.conclude(may_raise=False, reported=str(error))
                raise

    def _work(self) -> None:
        self._handle.work(library.pc_session_work)

    def _take_report(self) -> Report | None:
        """A report whose arrival coincides with Ctrl-C stays in its buffer for the next poll."""
        self._handle.check_open()
        if self._report.kind == EMPTY and not self._handle.work(library.pc_session_poll, 0, self._report):
            return None
        if self._report.kind == ReportKind.RESET and not self._has_listed_instruments():
            return None
        report = self._decode()
        # The same read may have brought further reports.
        self._waiter.wake_pollers()
        self._report.kind = EMPTY
        return report

    def _has_listed_instruments(self) -> bool:
        """The library lists them again after a reset, and the `RESET` report waits for that."""
        try:
            return self._is_ready()
        except (DisconnectedError, RejectedError):
            # The session has ended. The poll after its last report raises this again.
            return True

    def _begin_query(self, kind: QueryKind, symbol: str | None, account: str | None) -> Query:
        return Query(self._handle, kind, self._number_or_all(symbol), account)

    def _check_in_time(self, is_done: bool) -> None:
        """Raises `DisconnectedError` with the state of each host, unless the wait has succeeded."""
        if not is_done:
            self._handle.call(library.pc_session_explain_timeout)

    def _free(self) -> None:
        """Follows the wait for cancels. Raises their failure, unless that would hide another exception."""
        with self._handle.lock:
            try:
                self._memory = self.memory
                self._departure.conclude(may_raise=sys.exc_info()[1] is None)
            finally:
                self._handle.close()
                self._waiter.wake_pollers()

    # Conversions.

    def _copy_instruments(self) -> None:
        with self._handle.lock:
            self._instruments = {}
            self._follow_symbols()

    def _follow_symbols(self) -> None:
        """Adds the current symbols. A former one keeps its instrument until another takes it."""
        listed = _read_instruments(self._handle, library.pc_session_next_instrument).values()
        for number in {*self._symbols, *(instrument.number for instrument in listed)}:
            self._symbols[number] = self._read_symbol(number)
        current = (dataclasses.replace(instrument, symbol=self._symbols[instrument.number]) for instrument in listed)
        self._instruments = {**self._instruments, **{instrument.symbol: instrument for instrument in current}}

    def _read_symbol(self, instrument: int) -> str:
        symbol = pc_symbol()
        self._handle.call_locally(library.pc_session_symbol, instrument, symbol)
        return from_text(symbol.text)

    def _symbol_in(self, raw: pc_report) -> str:
        if raw.kind == ReportKind.REJECTED:
            rejected = messages.decode(bytes(raw.message)[: raw.message_bytes])
            assert isinstance(rejected, messages.ExecutionReportRejected)
            return rejected.symbol
        if raw.symbols_revision != self._symbols_revision:
            self._follow_symbols()
            self._symbols_revision = raw.symbols_revision
        if raw.instrument and raw.instrument not in self._symbols:
            return self.symbol_of(raw.instrument)
        return self._symbols.get(raw.instrument, "")

    def _read_memory(self) -> pc_memory:
        raw = pc_memory()
        self._handle.call_locally(library.pc_session_memory, raw)
        return raw

    def _name(self, cl_ord_id: str | None) -> str:
        with self._handle.lock:
            return f"{self._id_prefix}-{next(self._ids)}" if cl_ord_id is None else cl_ord_id

    def _number(self, symbol: str) -> int:
        if symbol not in self._instruments:
            raise ValueError(f"unknown symbol {symbol!r}; if it is new, call refresh_instruments()")
        return self._instruments[symbol].number

    def _number_or_all(self, symbol: str | None) -> int:
        return 0 if symbol is None else self._number(symbol)

    def _quote_id(self, quote_id: int | None) -> int:
        with self._handle.lock:
            return next(self._quote_ids) if quote_id is None else to_unsigned(quote_id, 64, "quote_id")

    def _quote_entry(self, quote: Quote) -> messages.MassQuoteQuotes:
        return messages.MassQuoteQuotes(
            instrument=self._number(quote.symbol),
            bid_price=to_optional_decimal(quote.bid_price, "bid_price"),
            bid_qty=to_decimal(quote.bid_quantity, "bid_quantity"),
            offer_price=to_optional_decimal(quote.offer_price, "offer_price"),
            offer_qty=to_decimal(quote.offer_quantity, "offer_quantity"),
        )

    def _as_order(self, order: Order | messages.ExecutionReportStatus) -> Order:
        if not isinstance(order, messages.ExecutionReportStatus):
            return order
        return Order(
            cl_ord_id=order.cl_ord_id,
            symbol=self.symbol_of(order.instrument),
            side=order.side,
            quantity=order.order_qty,
            price=order.price,
            order_type=order.ord_type,
            time_in_force=order.time_in_force,
            stop_price=order.stop_px,
            display_quantity=order.display_qty,
            order_id=order.order_id,
            _instrument=order.instrument,
        )

    def _encode(self, order: Order, cl_ord_id: str) -> pc_order:
        display_quantity = 0 if order.display_quantity is None else order.display_quantity
        return pc_order(
            cl_ord_id=to_text(cl_ord_id, "cl_ord_id"),
            instrument=order._instrument or self._number(order.symbol),
            side=to_member(Side, order.side),
            order_type=to_member(OrderType, order.order_type),
            time_in_force=to_member(TimeInForce, order.time_in_force),
            quantity=to_fixed(order.quantity, "quantity"),
            price=to_price(order.price, "price"),
            stop_price=to_price(order.stop_price, "stop_price"),
            display_quantity=to_fixed(display_quantity, "display_quantity"),
        )

    def _send(self, flush: bool, function: Callable[..., int], *arguments: object) -> int:
        self._check_caller()
        before = pc_memory()
        self._handle.call_both(library.pc_session_memory, (before,), function, arguments)
        number: int = before.next_request
        self._on_queued(flush)
        return number

    def _decode(self) -> Report:
        raw = self._report
        kind = ReportKind(raw.kind)
        requests = raw.count if kind is ReportKind.NOT_APPLIED else int(kind is ReportKind.BUSINESS_REJECTED)
        return frozen(
            Report,
            kind=kind,
            number=raw.number,
            time=raw.time,
            instrument=raw.instrument,
            symbol=self._symbol_in(raw),
            cl_ord_id=from_text(raw.cl_ord_id),
            orig_cl_ord_id=from_text(raw.orig_cl_ord_id),
            order_id=raw.order_id,
            exec_id=raw.exec_id,
            trade_id=raw.trade_id,
            side=_side_of(raw.side),
            price=from_price(raw.price),
            quantity=from_fixed(raw.quantity),
            last_price=from_fixed(raw.last_price),
            last_quantity=from_fixed(raw.last_quantity),
            filled_quantity=from_fixed(raw.filled_quantity),
            open_quantity=from_fixed(raw.open_quantity),
            fee=from_fixed(raw.fee),
            is_fee_in_base=raw.is_fee_in_base,
            reason=from_text(raw.reason),
            requests=range(raw.request, raw.request + requests),
            count=raw.count,
            message=bytes(raw.message)[: raw.message_bytes],
        )


def _tls_options(tls: Tls | bool) -> pc_connect_options:
    if isinstance(tls, bool):
        return pc_connect_options(tls=tls)
    if not isinstance(tls, Tls):
        raise TypeError(f"tls must be a bool or a portcullis.Tls, not {type(tls).__name__}")
    return pc_connect_options(
        tls=True,
        ca_file=to_path(tls.ca_file, "ca_file"),
        server_name=to_text(tls.server_name, "server_name"),
        certificate_file=to_path(tls.certificate_file, "certificate_file"),
        key_file=to_path(tls.key_file, "key_file"),
    )


def _order_of(terms: ListOrder, symbol: str, cl_ord_id: str) -> Order:
    order = frozen(
        Order,
        cl_ord_id=cl_ord_id,
        symbol=symbol,
        side=to_member(Side, terms.side),
        quantity=to_decimal(terms.quantity, "quantity"),
        price=to_optional_decimal(terms.price, "price"),
        order_type=to_member(OrderType, terms.order_type),
        time_in_force=to_member(TimeInForce, terms.time_in_force),
        stop_price=to_optional_decimal(terms.stop_price, "stop_price"),
        display_quantity=to_optional_decimal(terms.display_quantity, "display_quantity"),
        order_id=0,
        request=0,
        _instrument=0,
    )
    if order.order_type == OrderType.LIMIT and order.price is None:
        raise ValueError("a limit order needs a price; for a market order, pass order_type=OrderType.MARKET")
    return order


def _list_entry(order: Order, terms: ListOrder) -> messages.NewOrderListOrders:
    return messages.NewOrderListOrders(
        cl_ord_id=order.cl_ord_id,
        side=order.side,
        ord_type=order.order_type,
        time_in_force=order.time_in_force,
        conditions=Conditions(to_unsigned(terms.conditions, 8, "conditions")),
        price=order.price,
        order_qty=order.quantity,
        stop_px=order.stop_price,
        display_qty=order.display_quantity or None,
        expire_time=to_unsigned(terms.expire_time, 64, "expire_time"),
    )


def _refer(raw: pc_order, order: Order) -> pc_order:
    """Names the order that a replace or cancel is for."""
    raw.order_id = to_unsigned(order.order_id, 64, "order_id")
    raw.orig_cl_ord_id = None if order.order_id else to_text(order.cl_ord_id, "cl_ord_id")
    return raw
