"""Market data for asyncio. `feed.py` has the books and the events."""

from __future__ import annotations

from collections.abc import AsyncIterator

from ._loop_waiter import LoopWaiter
from .errors import ClosedError
from .feed import BaseFeed, Book, Event, _BookChanges


class AsyncFeed(BaseFeed):
    """The order books of one partition, for the tasks of one event loop.

    The books advance only when a task takes an event, so keep one iterating over the feed or its `books`.
    """

    async def __aenter__(self) -> AsyncFeed:
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        self.close()

    def __aiter__(self) -> AsyncFeed:
        return self

    async def __anext__(self) -> Event:
        """Waits for events until the feed is closed. An offline feed stops when it has no more."""
        try:
            event = await self.poll()
        except ClosedError:
            raise StopAsyncIteration from None
        if event is None:
            raise StopAsyncIteration
        return event

    async def poll(self, timeout: float | None = None) -> Event | None:
        """As `Feed.poll`. Cancelling it loses no event."""
        return await self._waiter.poll(self._take_event, 0 if self._is_offline else timeout)

    def books(self, *symbols: str, depth: int | None = None) -> AsyncIterator[tuple[str, Book | None]]:
        """Each change of these books, or of all: the symbol and its `book`. It consumes the feed's events."""
        return _Books(self, _BookChanges(self, symbols, depth))

    def close(self) -> None:
        self._waiter.stop()
        self._handle.close()

    def _on_opened(self) -> None:
        self._waiter = LoopWaiter(self._handle)


class _Books:
    """Not a generator, because a cancelled wait would end one."""

    def __init__(self, feed: AsyncFeed, changes: _BookChanges) -> None:
        self._feed = feed
        self._changes = changes

    def __aiter__(self) -> _Books:
        return self

    async def __anext__(self) -> tuple[str, Book | None]:
        while True:
            change = self._changes.take()
            if change is not None:
                return change
            self._changes.note(await self._feed.__anext__())
