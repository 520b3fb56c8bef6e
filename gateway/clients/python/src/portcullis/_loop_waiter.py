"""Suspends an asyncio task until a session or feed has a result, with a reader and a timer of its loop.

Items stay in the library until a task takes one, and nothing is awaited between taking and returning
it. So a cancelled wait loses nothing.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections.abc import Callable
from typing import TypeVar

from ._handle import RECHECK_S, SHARED_READER, Handle, SelectReady, deadline_after
from .errors import Error

T = TypeVar("T")


class LoopWaiter:
    def __init__(self, handle: Handle, work: Callable[[], object], select_ready: SelectReady = tuple) -> None:
        """From the first `watch` on, `work` runs whenever the handle is due."""
        self._handle = handle
        self._work = work
        self._select_ready = select_ready
        self._descriptor = handle.fileno()
        # The loop that watches the descriptor.
        self._loop: asyncio.AbstractEventLoop | None = None
        self._timer: asyncio.Handle | None = None
        # uvloop's handle of a timer that is already due has no `when()`.
        self._timer_due = 0.0
        self._is_dispatch_scheduled = False
        # By reader, in the order of their arrival.
        self._pollers: dict[int, list[asyncio.Future[None]]] = {}
        # The tasks in `wait_until`.
        self._checkers: list[asyncio.Future[None]] = []

    async def poll(
        self, take: Callable[[], T | None], timeout: float | None, reader: Callable[[], int] = lambda: SHARED_READER
    ) -> T | None:
        """Calls `take` under the lock until it has an item, for which `reader` wakes it. `None`: the time is over."""
        deadline = deadline_after(timeout)
        # A backlog must not starve the other tasks.
        await asyncio.sleep(0)
        while True:
            with self._handle.lock:
                item = take()
            self.watch()
            if item is not None:
                return item
            left = deadline - time.monotonic()
            if left <= 0:
                return None
            await self._wait_for_reader(reader(), left)

    async def wait_until(self, is_done: Callable[[], bool], timeout: float) -> bool:
        """Calls `is_done` until it is true. False: the time is over."""
        deadline = deadline_after(timeout)
        while True:
            if self._check(is_done):
                return True
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            await sleep_among(self._checkers, min(left, RECHECK_S))

    async def sleep_until(self, is_done: Callable[[], bool]) -> None:
        """Calls `is_done` from timers, and wakes the task only once.

        A KeyboardInterrupt inside asyncio can lose a wake-up, and then the task cannot even be cancelled.
        """
        loop = asyncio.get_running_loop()
        sleeper: asyncio.Future[None] = loop.create_future()

        def check() -> None:
            if sleeper.done():
                return
            try:
                if self._check(is_done):
                    wake(sleeper)
                else:
                    loop.call_later(RECHECK_S, check)
            except Exception as error:
                sleeper.set_exception(error)

        check()
        await sleeper

    def check_loop(self) -> None:
        """Raises unless the caller may `watch`."""
        loop = running_loop()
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
            if self._timer_due <= due:
                return
            self._timer.cancel()
        self._timer = loop.call_at(due, self._on_timer)
        self._timer_due = due

    def wake_pollers(self) -> None:
        """Call this, in any thread, after whatever may have queued an item. One turn of the loop serves all calls."""
        if self._loop is not None and not self._is_dispatch_scheduled:
            self._is_dispatch_scheduled = True
            self.call_soon(self._dispatch)

    def wake_reader(self, reader: int) -> None:
        wake(*self._pollers.get(reader, ()))

    def call_soon(self, callback: Callable[[], None]) -> None:
        """On the watching loop, from any thread."""
        loop = self._loop
        if loop is None:
            return
        if loop is running_loop():
            loop.call_soon(callback)
            return
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(callback)

    def stop(self) -> None:
        """Call this just before the handle is closed, which frees its descriptor for other uses."""
        self._unwatch()
        wake(*self._checkers)
        for sleepers in self._pollers.values():
            wake(*sleepers)

    def _check(self, is_done: Callable[[], bool]) -> bool:
        try:
            return is_done()
        finally:
            self.watch()
            self.wake_pollers()

    def _unwatch(self) -> None:
        self._is_dispatch_scheduled = False
        if self._loop is not None:
            self._loop.remove_reader(self._descriptor)
            self._loop = None
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    async def _wait_for_reader(self, reader: int, seconds: float) -> None:
        sleepers = self._pollers.setdefault(reader, [])
        try:
            await sleep_among(sleepers, seconds)
        finally:
            if not sleepers:
                del self._pollers[reader]

    def _on_timer(self) -> None:
        self._timer = None
        self._on_due()

    def _on_due(self) -> None:
        # This call dispatches, so `work` need not schedule that.
        self._is_dispatch_scheduled = True
        try:
            self._work()
        except Error:
            # The loop reports it, once.
            self.stop()
            raise
        finally:
            self._dispatch()
        wake(*self._checkers)

    def _dispatch(self) -> None:
        self._is_dispatch_scheduled = False
        if self._loop is not running_loop() or not self._handle.is_open:
            return
        for reader in self._select_ready(self._pollers):
            self.wake_reader(reader)
        self.watch()


def running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


async def sleep_among(sleepers: list[asyncio.Future[None]], seconds: float) -> None:
    loop = asyncio.get_running_loop()
    sleeper: asyncio.Future[None] = loop.create_future()
    timeout = None if seconds == math.inf else loop.call_later(seconds, wake, sleeper)
    sleepers.append(sleeper)
    try:
        await sleeper
    finally:
        sleepers.remove(sleeper)
        if timeout is not None:
            timeout.cancel()


def wake(*sleepers: asyncio.Future[None]) -> None:
    for sleeper in sleepers:
        if not sleeper.done() and not sleeper.get_loop().is_closed():
            sleeper.set_result(None)
