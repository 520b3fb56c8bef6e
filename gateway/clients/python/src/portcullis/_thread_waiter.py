"""Blocks a thread until a session or feed has a result. It sleeps without the handle's lock."""

from __future__ import annotations

import contextlib
import os
import select
import time
import weakref
from collections.abc import Callable
from typing import TypeVar

from ._handle import RECHECK_S, Handle, deadline_after

T = TypeVar("T")

# A signal that arrives just before a sleep, or at another thread, does not end that sleep.
SLEEP_MAX_S = 0.25
PIPE_BYTES = 65536


class ThreadWaiter:
    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        # One for each thread that is in `poll`.
        self._wakers: set[Waker] = set()
        self._spare_wakers: list[Waker] = []

    def poll(self, take: Callable[[], T | None], timeout: float | None) -> T | None:
        """Calls `take` under the lock until it has an item. `None`: the time is over."""
        deadline = deadline_after(timeout)
        with self._handle.lock:
            item = self._take(take, None)
            if item is not None or time.monotonic() >= deadline:
                return item
            waker = self._spare_wakers.pop() if self._spare_wakers else Waker()
            self._wakers.add(waker)
        try:
            while item is None and time.monotonic() < deadline:
                self._sleep(min(deadline - time.monotonic(), SLEEP_MAX_S), waker)
                with self._handle.lock:
                    item = self._take(take, waker)
            return item
        finally:
            # Without the lock: a Ctrl-C while waiting for it would lose the item.
            self._wakers.discard(waker)
            self._spare_wakers.append(waker)

    def wait_until(self, is_done: Callable[[], bool], timeout: float) -> bool:
        """Calls `is_done` until it is true. False: the time is over."""
        deadline = deadline_after(timeout)
        while True:
            try:
                if is_done():
                    return True
            finally:
                self.wake_pollers()
            left = deadline - time.monotonic()
            if left <= 0:
                return False
            self._sleep(min(left, RECHECK_S), None)

    def wake_pollers(self, but: Waker | None = None) -> None:
        """Call this after whatever may have queued an item, shortened the deadline or closed the handle."""
        for waker in self._wakers.copy():
            if waker is not but:
                waker.wake()

    def _take(self, take: Callable[[], T | None], own: Waker | None) -> T | None:
        item = take()
        if item is not None and self._wakers:
            # The same read may have brought further items.
            self.wake_pollers(but=own)
        return item

    def _sleep(self, seconds: float, waker: Waker | None) -> None:
        descriptors = select.poll()
        with self._handle.lock:
            descriptors.register(self._handle.fileno(), select.POLLIN)
            seconds = min(seconds, self._handle.next_deadline())
        if waker is not None:
            descriptors.register(waker.reader, select.POLLIN)
        ready = dict(descriptors.poll(max(seconds, 0) * 1000))
        if waker is not None and waker.reader in ready:
            waker.clear()


class Waker:
    """A pipe that ends one thread's sleep."""

    def __init__(self) -> None:
        self.reader, self._writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        for descriptor in self.reader, self._writer:
            closing = weakref.finalize(self, os.close, descriptor)
            closing.atexit = False  # A daemon thread may still sleep then.

    def wake(self) -> None:
        with contextlib.suppress(BlockingIOError):
            os.write(self._writer, b"\0")

    def clear(self) -> None:
        with contextlib.suppress(BlockingIOError):
            os.read(self.reader, PIPE_BYTES)
