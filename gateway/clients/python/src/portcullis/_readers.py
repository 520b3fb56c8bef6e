"""The readers of a feed: of events, or of the books that have changed. Nothing here waits.

A result whose arrival coincides with Ctrl-C stays in its reader for the next `take`.
"""

from __future__ import annotations

import weakref
from collections import deque
from collections.abc import Sequence
from typing import Generic, Optional, TypeVar

from ._feed_copies import copy_book, copy_event, find_symbol
from ._feed_input import WHOLE_BOOKS, FeedInput, Interest
from ._handle import EMPTY, SHARED_READER
from ._native import library, pc_feed_details, pc_feed_event
from .instrument import _read_instruments
from .market_data import Book, Event

T = TypeVar("T")
BookChange = tuple[str, Optional[Book]]  # noqa: UP045 (Python 3.9 evaluates this.)

CHANGE_AGE_MAX_S = 0.001


class Reader(Generic[T]):
    """Reads the queue of `poll`, until `subscribe` gives it one of its own."""

    def __init__(self, source: FeedInput) -> None:
        self._source = source
        self._handle = source.handle
        self._number = SHARED_READER
        self._drop: weakref.finalize[[int], Reader[T]] | None = None
        self._event = pc_feed_event(kind=EMPTY)
        self._details = pc_feed_details()

    def subscribe(self, interest: Interest, symbols: Sequence[str]) -> None:
        self._number = self._source.open_reader(interest, symbols)
        self._drop = weakref.finalize(self, self._source.drop_reader, self._number)
        self._drop.atexit = False

    def unsubscribe(self) -> None:
        if self._drop is not None:
            self._drop()

    def take(self) -> T | None:
        """The caller holds the lock."""
        raise NotImplementedError

    def waits_for(self) -> int:
        """The reader that must become ready, after `take` has returned `None`."""
        return self._number

    def _fill_buffer(self) -> bool:
        self._handle.check_open()
        if self._event.kind == EMPTY:
            self._source.read_event(self._number, self._event, self._details)
        return bool(self._event.kind != EMPTY)


class EventReader(Reader[Event]):
    def take(self) -> Event | None:
        if not self._fill_buffer():
            return None
        event = copy_event(self._handle, self._event, self._details)
        self._event.kind = EMPTY
        return event


class BookReader(Reader[BookChange]):
    """Events only say which books to compare with the copies that the consumer has."""

    def __init__(self, source: FeedInput, symbols: Sequence[str], depth: int | None) -> None:
        super().__init__(source)
        self._depth = depth
        self._last: dict[str, Book | None] = {}
        self._unchecked: deque[str] = deque()
        with self._handle.lock:
            # The books of a closed feed are an empty iteration.
            if self._handle.is_open:
                self.subscribe(Interest.BOOKS, symbols)
                self._unchecked.extend(symbols or _read_instruments(self._handle, library.pc_feed_next_instrument))

    def take(self) -> BookChange | None:
        while self._find_unchecked() and self._source.catch_up(CHANGE_AGE_MAX_S):
            symbol = self._unchecked[0]
            book = copy_book(self._handle, symbol, self._depth)
            has_changed = book != self._last.get(symbol)
            del self._unchecked[0]
            if has_changed:
                self._last[symbol] = book
                return symbol, book
        return None

    def waits_for(self) -> int:
        return WHOLE_BOOKS if self._unchecked else self._number

    def _find_unchecked(self) -> bool:
        while not self._unchecked and self._fill_buffer():
            symbol = find_symbol(self._handle, self._event.instrument)
            # A gap, a silence or a reset concerns every book.
            self._unchecked.extend([symbol] if symbol else self._last)
            self._event.kind = EMPTY
        return bool(self._unchecked)
