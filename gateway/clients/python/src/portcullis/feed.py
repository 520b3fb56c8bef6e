"""Blocking market data. `base_feed.py` has the options and the copies of books."""

from __future__ import annotations

import threading

from ._feed_input import Interest
from ._handle import SelectReady
from ._keep_alive import keep_sessions_alive
from ._native import library
from ._readers import BookReader
from ._thread_waiter import ThreadWaiter
from .base_feed import BaseFeed
from .instrument import Instrument, Side
from .market_data import Bands, Book, BookOrder, Event, EventKind, Level, Line, Statistics
from .subscriptions import Subscription

__all__ = [
    "Bands",
    "BaseFeed",
    "Book",
    "BookOrder",
    "Event",
    "EventKind",
    "Feed",
    "Instrument",
    "Level",
    "Line",
    "Side",
    "Statistics",
]


class Feed(BaseFeed):
    """The order books of one partition. Threads may share it.

    A poll or iteration also keeps alive the `Session`s that its thread used last.
    """

    _waiter: ThreadWaiter

    def __enter__(self) -> Feed:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        self.close()

    def __iter__(self) -> Subscription[Event]:
        """Continues the queue of `poll`. While another thread iterates, it is `events()` instead."""
        return self._begin_iteration(Subscription, threading.current_thread())

    def poll(self, timeout: float | None = None) -> Event | None:
        """The next event of the shared queue, or `None` after `timeout` seconds. An offline feed does not wait."""
        return self._waiter.poll(self._shared_reader.take, self._limit_wait(timeout))

    def books(self, *symbols: str, depth: int | None = None) -> Subscription[tuple[str, Book | None]]:
        """The symbol and the current `book` whenever one of these, or any, has changed. A slow reader skips states."""
        return Subscription(self, BookReader(self._input, symbols, depth))

    def trades(self, *symbols: str) -> Subscription[Event]:
        """As `events`, but of an instrument's events only `TRADE` and `BUST`."""
        return Subscription(self, self._open_reader(Interest.TRADES, symbols))

    def events(self, *symbols: str) -> Subscription[Event]:
        """The events of these symbols, or of all, from this call on. Includes those of the feed, such as `GAP`."""
        return Subscription(self, self._open_reader(Interest.EVENTS, symbols))

    def fileno(self) -> int:
        """A descriptor that is readable when a poll has work. Do not read or close it."""
        return self._handle.fileno()

    def next_deadline(self) -> float:
        """The longest wait for `fileno()` in seconds, once `poll(0)` has returned `None`."""
        return self._handle.next_deadline(library.pc_feed_deadline_ms)

    def close(self) -> None:
        self._handle.close()
        self._waiter.wake_pollers()

    def _on_opened(self, select_ready: SelectReady) -> None:
        self._waiter = ThreadWaiter(self._handle, select_ready, keep_sessions_alive)
