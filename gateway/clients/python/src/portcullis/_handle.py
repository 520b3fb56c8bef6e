"""Owns a C session or feed, which only one thread at a time may use and none after it is freed.

Calls return promptly. Next: `_thread_waiter.py` and `_loop_waiter.py`, which wait for its descriptor.
"""

from __future__ import annotations

import itertools
import logging
import math
import threading
import time
import weakref
from collections.abc import Callable, Collection, Iterable
from ctypes import Structure, c_void_p
from dataclasses import dataclass, replace

from ._convert import from_text, to_milliseconds
from ._fork import Ownership
from ._native import check, library, pc_notice
from .errors import ClosedError

# The `kind` of a buffer that holds no item.
EMPTY = -1
# Every call may read the socket, so another caller's can complete a query, a flush or a logout
# unnoticed. Those waits therefore check again after this time. Polls are woken instead.
RECHECK_S = 0.01
# The queue of `poll`. A session has no other.
SHARED_READER = 0

# Those of the given readers that may have an item.
SelectReady = Callable[[Collection[int]], Iterable[int]]


@dataclass(frozen=True)
class Functions:
    """What a session and a feed both have."""

    open: Callable[..., int]
    close: Callable[[c_void_p], None]
    fd: Callable[[c_void_p], int]
    deadline_ms: Callable[[c_void_p], int]
    next_notice: Callable[..., int]
    logger: logging.Logger


def close_session(pointer: c_void_p) -> None:
    # The library would wait for open cancels, even in a forked child. `_departure.py` does that instead.
    library.pc_session_abandon_cancels(pointer)
    library.pc_session_close(pointer)


SESSION = Functions(
    open=library.pc_session_start,
    close=close_session,
    fd=library.pc_session_fd,
    deadline_ms=library.pc_session_deadline_ms,
    next_notice=library.pc_session_next_notice,
    logger=logging.getLogger("portcullis.session"),
)
FEED = Functions(
    open=library.pc_feed_open,
    close=library.pc_feed_close,
    fd=library.pc_feed_fd,
    deadline_ms=library.pc_feed_work_deadline_ms,
    next_notice=library.pc_feed_next_notice,
    logger=logging.getLogger("portcullis.feed"),
)
DIRECT_FEED = replace(FEED, open=library.pc_feed_open_direct)


class Handle:
    """Each method takes `lock`. Hold it around calls that belong together, and never while waiting."""

    def __init__(self, functions: Functions, *options: Structure) -> None:
        self.lock = threading.RLock()
        self._functions = functions
        # A child may read its copy of a feed's books.
        self.ownership = Ownership(is_exclusive=functions is SESSION)
        self._notice = pc_notice()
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

    def work(self, function: Callable[..., int], *arguments: object) -> bool:
        """A `call` that uses the network, and so may have something to log."""
        with self.lock:
            self._claim()
            try:
                return check(function(self._pointer, *arguments))
            finally:
                self.log_notices()

    def call_locally(self, function: Callable[..., int], *arguments: object) -> None:
        """A call without effect on the connection, so any process may make it after a fork."""
        with self.lock:
            self.check_open()
            check(function(self._pointer, *arguments))

    def call_both(
        self,
        first: Callable[..., int],
        first_arguments: Iterable[object],
        second: Callable[..., int],
        second_arguments: Iterable[object],
    ) -> None:
        """No signal handler runs between the two, because no bytecode does."""
        first_call = itertools.starmap(first, [(self._pointer, *first_arguments)])
        second_call = itertools.starmap(second, [(self._pointer, *second_arguments)])
        with self.lock:
            self._claim()
            first_status, second_status = itertools.chain(first_call, second_call)
            check(second_status)
            check(first_status)

    def log_notices(self) -> None:
        with self.lock:
            while self._functions.next_notice(self._pointer, self._notice) == 0:
                level = logging.WARNING if self._notice.is_warning else logging.INFO
                self._functions.logger.log(level, "%s", from_text(self._notice.text))

    def fileno(self) -> int:
        with self.lock:
            descriptor = self._functions.fd(self._pointer)
            self.check_open()
            return descriptor

    def next_deadline(self, deadline_ms: Callable[[c_void_p], int] | None = None) -> float:
        """In seconds from now. By default, queued items do not count."""
        with self.lock:
            self.check_open()
            return (deadline_ms or self._functions.deadline_ms)(self._pointer) / 1000

    def close(self) -> None:
        with self.lock:
            # Calling the finalizer would do nothing in a late exit handler.
            if self._free.detach():
                free(self._functions.close, self._pointer)

    def _claim(self) -> None:
        self.check_open()
        self.ownership.claim()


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
