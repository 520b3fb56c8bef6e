"""Market data for asyncio. `base_feed.py` has the options and the copies of books."""

from __future__ import annotations

import asyncio
import threading
import weakref

from ._feed_input import Interest
from ._handle import SelectReady
from ._loop_waiter import LoopWaiter, running_loop
from ._readers import BookReader
from .base_feed import BaseFeed
from .market_data import Book, Event
from .subscriptions import AsyncSubscription


class AsyncFeed(BaseFeed):
    """The order books of one partition, for the tasks of one event loop. They advance while the loop runs."""

    _waiter: LoopWaiter

    # The wait blocks the loop, and books also recover in the background.
    _COPY_TIMEOUT_MS = 50

    async def __aenter__(self) -> AsyncFeed:
        self._waiter.watch()
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        self.close()

    def __aiter__(self) -> AsyncSubscription[Event]:
        """Continues the queue of `poll`. While another task iterates, it is `events()` instead."""
        task = asyncio.current_task() if running_loop() else None
        return self._begin_iteration(AsyncSubscription, task or threading.current_thread())

    async def __anext__(self) -> Event:
        return await AsyncSubscription(self, self._shared_reader).__anext__()

    async def poll(self, timeout: float | None = None) -> Event | None:
        """As `Feed.poll`. Cancelling it loses no event."""
        return await self._waiter.poll(self._shared_reader.take, self._limit_wait(timeout))

    def books(self, *symbols: str, depth: int | None = None) -> AsyncSubscription[tuple[str, Book | None]]:
        """The symbol and the current `book` whenever one of these, or any, has changed. A slow reader skips states."""
        return AsyncSubscription(self, BookReader(self._input, symbols, depth))

    def trades(self, *symbols: str) -> AsyncSubscription[Event]:
        """As `events`, but of an instrument's events only `TRADE` and `BUST`."""
        return AsyncSubscription(self, self._open_reader(Interest.TRADES, symbols))

    def events(self, *symbols: str) -> AsyncSubscription[Event]:
        """The events of these symbols, or of all, from this call on. Includes those of the feed, such as `GAP`."""
        return AsyncSubscription(self, self._open_reader(Interest.EVENTS, symbols))

    def close(self) -> None:
        self._waiter.stop()
        self._handle.close()

    def _on_opened(self, select_ready: SelectReady) -> None:
        self._waiter = LoopWaiter(self._handle, self._input.work, select_ready)
        # The loop would otherwise read a dropped feed for ever.
        weakref.finalize(self, self._waiter.call_soon, self._waiter.stop)
        if running_loop():
            self._waiter.watch()
