"""Copies books and events out of the library. The caller holds the lock; nothing here reads a socket."""

from __future__ import annotations

from collections.abc import Callable
from ctypes import Structure, c_size_t, c_uint64
from typing import Any

from ._convert import from_fixed, from_price, from_text, to_text, to_unsigned
from ._handle import Handle
from ._native import (
    library,
    pc_bands,
    pc_book,
    pc_book_order,
    pc_feed_details,
    pc_feed_event,
    pc_instrument,
    pc_level,
    pc_symbol,
)
from .instrument import _side_of
from .market_data import Bands, Book, BookOrder, Event, EventKind, Level
from .messages import Side


def copy_book(handle: Handle, symbol: str, depth: int | None) -> Book | None:
    number, raw = _find_book(handle, symbol)
    count = _limit_depth(raw, depth)
    if not raw.is_live:
        return None
    bids = _levels_of(_copy_side(handle, library.pc_feed_levels, pc_level, number, Side.BUY, count))
    asks = _levels_of(_copy_side(handle, library.pc_feed_levels, pc_level, number, Side.SELL, count))
    time = c_uint64()
    handle.call(library.pc_feed_time, time)
    return Book(symbol, from_text(raw.phase), raw.rpt_seq, raw.checksum, raw.orders, bids, asks, time.value)


def copy_orders(handle: Handle, symbol: str, side: Side, depth: int | None) -> tuple[BookOrder, ...] | None:
    number, raw = _find_book(handle, symbol)
    count = _limit_depth(raw, depth)
    if not raw.is_live:
        return None
    orders = _copy_side(handle, library.pc_feed_orders, pc_book_order, number, side, count)
    return tuple(BookOrder(order.order_id, from_fixed(order.price), from_fixed(order.quantity)) for order in orders)


def copy_bands(handle: Handle, symbol: str) -> Bands | None:
    number, _ = _find_book(handle, symbol)
    raw = pc_bands()
    if not handle.call(library.pc_feed_bands, number, raw):
        return None
    return Bands(from_price(raw.low), from_price(raw.high), from_price(raw.static_low), from_price(raw.static_high))


def copy_event(handle: Handle, raw: pc_feed_event, details: pc_feed_details) -> Event:
    return Event(
        kind=EventKind(raw.kind),
        instrument=raw.instrument,
        symbol=_last_symbol(handle, raw.instrument),
        time=raw.time,
        trade_id=raw.trade_id,
        price=from_price(raw.price),
        quantity=from_fixed(raw.quantity),
        aggressor=_side_of(details.aggressor),
        imbalance_side=_side_of(details.imbalance_side),
        imbalance_quantity=from_fixed(details.imbalance_quantity),
    )


def find_symbol(handle: Handle, number: int) -> str:
    """Empty: the feed has not defined this instrument."""
    instrument = pc_instrument()
    if number:
        handle.call(library.pc_feed_next_instrument, number - 1, instrument)
    return from_text(instrument.symbol) if instrument.number == number else ""


def _last_symbol(handle: Handle, number: int) -> str:
    symbol = pc_symbol()
    handle.call(library.pc_feed_symbol, number, symbol)
    return from_text(symbol.text)


def _find_book(handle: Handle, symbol: str) -> tuple[int, pc_book]:
    """The book of an unknown symbol is not live."""
    instrument = pc_instrument()
    book = pc_book()
    if handle.call(library.pc_feed_instrument, to_text(symbol, "symbol"), instrument):
        handle.call(library.pc_feed_book, instrument.number, book)
    return instrument.number, book


def _limit_depth(book: pc_book, depth: int | None) -> int:
    orders: int = book.orders
    return orders if depth is None else min(to_unsigned(depth, 64, "depth"), orders)


def _copy_side(
    handle: Handle, function: Callable[..., int], item: type[Structure], number: int, side: Side, count_max: int
) -> list[Any]:
    count = c_size_t(count_max)
    items = (item * count_max)()
    handle.call(function, number, side, items, count)
    return items[: count.value]


def _levels_of(levels: list[pc_level]) -> tuple[Level, ...]:
    return tuple(
        Level(from_fixed(level.price), from_fixed((level.quantity_high << 63) + level.quantity), level.orders)
        for level in levels
    )
