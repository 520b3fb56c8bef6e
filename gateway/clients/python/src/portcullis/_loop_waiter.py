"""Suspends an asyncio task until a session or feed has a result, with a reader and a timer of its loop.

Items stay in the library until a task takes one, and nothing is awaited between taking and returning
it. So a cancelled wait loses nothing.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable
from typing import TypeVar

from ._handle import RECHECK_S, Handle, deadline_after
from .errors import Error

T = TypeVar("T")


class LoopWaiter:
    def __init__(self, handle: Handle, work: Callable[[], object] | None = None) -> None:
        """From the first wait on, `work` runs whenever the handle is due. Without it, only tasks do its work."""
        self._handle = handle
        self._work = work
        self._descriptor = handle.fileno()
        # The loop that watches the descriptor.
        self._loop: asyncio.AbstractEventLoop | None = None
        self._timer: asyncio.TimerHandle | None = None
        # In the order of their arrival. The value is whether the task polls.
        self._sleepers: dict[asyncio.Future[None], bool] = {}

    async def poll(self, take: Callable[[], T | None], timeout: float | None) -> T | None:
        """Calls `take` until it has an item. `None`: the time is over."""
        deadline = deadline_after(timeout)
        # A backlog must not starve the other tasks.
        await asyncio.sleep(0)
        while True:
            item = take()
            self.watch()
            if item is not None:
                # The same read may have brought further items.
                self._wake_pollers()
                return item
            left = deadline - time.monotonic()
            if left <= 0:
                return None
            await self._sleep(left, is_poll=True)

    async def wait_until(self, is_done: Callable[[], bool], timeout: float) -> bool:
        """Calls `is_done` until it is true. False: the time is over."""
        deadline = deadline_after(timeout)
        while True:
            try:
                if is_done():
                    return True
            finally:
                self.watch()
                self._wake_pollers()
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            await self._sleep(min(left, RECHECK_S), is_poll=False)

    def check_loop(self) -> None:
        """Raises unless the caller may `watch`."""
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            loop = None
        if loop is None or (self._loop is not None and self._loop is not loop and self._loop.is_running()):
            raise RuntimeError("call this on the session's event loop; other threads need loop.call_soon_threadsafe")

    def watch(self) -> None:
        """Call this after whatever may have shortened the handle's deadline."""
        if not self._handle.is_open:
            return
        loop = asyncio.get_running_loop()
        if self._loop is not loop:
            self._unwatch()
            loop.add_reader(self._descriptor, self._on_due)
            self._loop = loop
        due = loop.time() + self._handle.next_deadline()
        if self._timer is not None:
            if self._timer.when() <= due:
                return
            self._timer.cancel()
        self._timer = loop.call_at(due, self._on_timer)

    def stop(self) -> None:
        """Call this just before the handle is closed, which frees its descriptor for other uses."""
        self._unwatch()
        self._wake_all()

    def _unwatch(self) -> None:
        if self._loop is not None:
            self._loop.remove_reader(self._descriptor)
            self._loop = None
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    async def _sleep(self, seconds: float, *, is_poll: bool) -> None:
        loop = asyncio.get_running_loop()
        sleeper: asyncio.Future[None] = loop.create_future()
        timeout = None if seconds == math.inf else loop.call_later(seconds, wake, sleeper)
        self._sleepers[sleeper] = is_poll
        try:
            await sleeper
        finally:
            del self._sleepers[sleeper]
            if timeout is not None:
                timeout.cancel()

    def _on_timer(self) -> None:
        self._timer = None
        self._on_due()

    def _on_due(self) -> None:
        self._wake_all()
        if self._work is None:
            # The descriptor stays readable until a task polls, which watches it again.
            if not self._sleepers:
                self._unwatch()
            return
        try:
            self._work()
        except Error:
            # The loop reports it, once.
            self._unwatch()
            raise
        self.watch()

    def _wake_all(self) -> None:
        for sleeper in self._sleepers:
            wake(sleeper)

    def _wake_pollers(self) -> None:
        for sleeper, is_poll in self._sleepers.items():
            if is_poll:
                wake(sleeper)


def wake(sleeper: asyncio.Future[None]) -> None:
    if not sleeper.done():
        sleeper.set_result(None)
