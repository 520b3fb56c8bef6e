"""Owns a C session or feed, which only one thread at a time may use and none after it is freed.

No call waits inside the library. Next: `_thread_waiter.py` and `_loop_waiter.py`, which wait for its descriptor.
"""

from __future__ import annotations

import itertools
import math
import threading
import time
import weakref
from collections.abc import Callable
from ctypes import Structure, c_void_p
from dataclasses import dataclass

from ._convert import to_milliseconds
from ._fork import Ownership
from ._native import check, library
from .errors import ClosedError

# The `kind` of a buffer that holds no item.
EMPTY = -1
# Every call may read the socket, so another caller's can complete a query, a flush or a logout
# unnoticed. Those waits therefore check again after this time. Polls are woken instead.
RECHECK_S = 0.01


@dataclass(frozen=True)
class Functions:
    """What a session and a feed both have."""

    open: Callable[..., int]
    close: Callable[[c_void_p], None]
    fd: Callable[[c_void_p], int]
    deadline_ms: Callable[[c_void_p], int]


SESSION = Functions(
    library.pc_session_start, library.pc_session_close, library.pc_session_fd, library.pc_session_deadline_ms
)
FEED = Functions(library.pc_feed_open, library.pc_feed_close, library.pc_feed_fd, library.pc_feed_deadline_ms)


class Handle:
    """Each method takes `lock`. Hold it around calls that belong together, and never while waiting."""

    def __init__(self, functions: Functions, *options: Structure) -> None:
        self.lock = threading.RLock()
        self._functions = functions
        # A child may read its copy of a feed's books.
        self._ownership = Ownership() if functions is SESSION else None
        self._pointer = c_void_p()
        self._free = weakref.finalize(self, free, functions.close, self._pointer)
        self._free.atexit = False  # A daemon thread may still be inside the library then.
        check(functions.open(*options, self._pointer))

    @property
    def is_open(self) -> bool:
        return bool(self._pointer)

    def check_open(self) -> None:
        if not self._pointer:
            raise ClosedError("the session or feed is closed")

    def call(self, function: Callable[..., int], *arguments: object) -> bool:
        """True for `PC_OK`, false for `PC_NOTHING`."""
        with self.lock:
            self._claim()
            return check(function(self._pointer, *arguments))

    def read(self, function: Callable[..., int], result: Structure) -> None:
        """A call that changes nothing, so any process may make it after a fork."""
        with self.lock:
            self.check_open()
            check(function(self._pointer, result))

    def read_and_call(
        self, read: Callable[..., int], result: Structure, function: Callable[..., int], *arguments: object
    ) -> None:
        """No signal handler runs between the two, because no bytecode does."""
        first = itertools.starmap(read, [(self._pointer, result)])
        second = itertools.starmap(function, [(self._pointer, *arguments)])
        with self.lock:
            self._claim()
            read_status, status = itertools.chain(first, second)
            check(status)
            check(read_status)

    def fileno(self) -> int:
        with self.lock:
            descriptor = self._functions.fd(self._pointer)
            self.check_open()
            return descriptor

    def next_deadline(self) -> float:
        """In seconds from now."""
        with self.lock:
            self.check_open()
            return self._functions.deadline_ms(self._pointer) / 1000

    def close(self) -> None:
        with self.lock:
            self._free()

    def _claim(self) -> None:
        self.check_open()
        if self._ownership is not None:
            self._ownership.claim()


def free(close: Callable[[c_void_p], None], pointer: c_void_p) -> None:
    # Calls pass this very object, so one that a signal handler has interrupted passes NULL.
    owned = c_void_p(pointer.value)
    pointer.value = None
    close(owned)


def deadline_after(timeout: float | None) -> float:
    """By `time.monotonic`."""
    if timeout is None:
        return math.inf
    return time.monotonic() + to_milliseconds(timeout, "timeout") / 1000
