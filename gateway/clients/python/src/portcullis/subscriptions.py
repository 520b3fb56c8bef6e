"""The iterators of a feed. They are not generators, because Ctrl-C or a cancelled wait would end one."""

from __future__ import annotations

from typing import TYPE_CHECKING, Generic, TypeVar

from ._readers import Reader
from .errors import ClosedError

if TYPE_CHECKING:
    from .async_feed import AsyncFeed
    from .base_feed import BaseFeed
    from .feed import Feed

_Item = TypeVar("_Item")


class BaseSubscription(Generic[_Item]):
    """Ends when it or its feed is closed, or when an offline feed has no more."""

    def __init__(self, feed: BaseFeed, reader: Reader[_Item]) -> None:
        self._feed = feed
        self._reader = reader
        self._is_closed = False

    def close(self) -> None:
        """Frees the queue, as dropping the iterator does."""
        with self._feed._handle.lock:
            self._is_closed = True
            self._reader.unsubscribe()
            self._feed._waiter.wake_reader(self._reader.waits_for())

    def _take(self) -> _Item | None:
        if self._is_closed:
            raise ClosedError("the subscription is closed")
        return self._reader.take()


class Subscription(BaseSubscription[_Item]):
    _feed: Feed

    def __iter__(self) -> Subscription[_Item]:
        return self

    def __next__(self) -> _Item:
        try:
            item = self._feed._waiter.poll(self._take, self._feed._limit_wait(None), self._reader.waits_for)
        except ClosedError:
            item = None
        if item is None:
            raise StopIteration
        return item


class AsyncSubscription(BaseSubscription[_Item]):
    _feed: AsyncFeed

    def __aiter__(self) -> AsyncSubscription[_Item]:
        return self

    async def __anext__(self) -> _Item:
        try:
            item = await self._feed._waiter.poll(self._take, self._feed._limit_wait(None), self._reader.waits_for)
        except ClosedError:
            item = None
        if item is None:
            raise StopAsyncIteration
        return item

    async def aclose(self) -> None:
        """For `contextlib.aclosing`."""
        self.close()
