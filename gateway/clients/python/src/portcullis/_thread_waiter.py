"""Blocks a thread until a session or feed has a result. It sleeps without the handle's lock."""

from __future__ import annotations

import contextlib
import math
import os
import select
import time
import weakref
from collections.abc import Callable
from typing import TypeVar

from ._handle import RECHECK_S, SHARED_READER, Handle, SelectReady, deadline_after

T = TypeVar("T")

# A signal that arrives just before a sleep, or at another thread, does not end that sleep.
SLEEP_MAX_S = 0.25
# Deadlines are rounded to milliseconds.
DEADLINE_TOLERANCE_S = 0.002
PIPE_BYTES = 65536


class ThreadWaiter:
    def __init__(
        self, handle: Handle, select_ready: SelectReady = tuple, do_other_work: Callable[[], float] = lambda: math.inf
    ) -> None:
        """Each poll calls `do_other_work` without the lock, and again by the time that it returns."""
        self._do_other_work = do_other_work
        self._handle = handle
        self._select_ready = select_ready
        # The reader of each thread that sleeps in `poll`.
        self._sleepers: dict[Waker, int] = {}
        self._spare_wakers: list[Waker] = []

    def poll(
        self, take: Callable[[], T | None], timeout: float | None, reader: Callable[[], int] = lambda: SHARED_READER
    ) -> T | None:
        """Calls `take` under the lock until it has an item, for which `reader` wakes it. `None`: the time is over."""
        deadline = deadline_after(timeout)
        while True:
            wake_at = min(deadline, self._do_other_work())
            with self._handle.lock:
                item = take()
                if item is not None or time.monotonic() >= deadline:
                    return item
                waker = self._spare_wakers.pop() if self._spare_wakers else Waker()
                self._sleepers[waker] = reader()
            try:
                self._sleep(min(wake_at - time.monotonic(), SLEEP_MAX_S), waker)
            finally:
                del self._sleepers[waker]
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

    def wake_pollers(self) -> None:
        """Call this after whatever may have queued an item, shortened the deadline or closed the handle."""
        if not self._sleepers:
            return
        with self._handle.lock:
            sleepers = self._sleepers.copy()
            ready = set(sleepers.values())
            due = 0.0
            if self._handle.is_open:
                ready = set(self._select_ready(ready))
                due = time.monotonic() + self._handle.next_deadline() + DEADLINE_TOLERANCE_S
            for waker, reader in sleepers.items():
                if reader in ready or due < waker.sleeps_until:
                    waker.wake()

    def wake_reader(self, reader: int) -> None:
        for waker, awaited in self._sleepers.copy().items():
            if awaited == reader:
                waker.wake()

    def _sleep(self, seconds: float, waker: Waker | None) -> None:
        descriptors = select.poll()
        with self._handle.lock:
            descriptors.register(self._handle.fileno(), select.POLLIN)
            seconds = min(seconds, self._handle.next_deadline())
            if waker is not None:
                descriptors.register(waker.reader, select.POLLIN)
                waker.sleeps_until = time.monotonic() + seconds
        ready = dict(descriptors.poll(max(seconds, 0) * 1000))
        if waker is not None and waker.reader in ready:
            waker.clear()


class Waker:
    """A pipe that ends one thread's sleep."""

    def __init__(self) -> None:
        self.sleeps_until = 0.0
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
