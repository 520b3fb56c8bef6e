"""Every call that lets a feed apply packets. Each may give any reader an event, so each wakes the waiting ones.

Next: `_readers.py`.
"""

from __future__ import annotations

import bisect
import os
import time
from collections import deque
from collections.abc import Callable, Collection, Iterator, Sequence
from ctypes import c_char_p, c_uint64
from enum import IntEnum
from typing import TypeVar

from ._convert import to_text
from ._handle import FEED, Handle
from ._native import library, pc_feed_details, pc_feed_event, pc_instrument

# In place of a reader's number: it is ready when no book is in the middle of a change.
WHOLE_BOOKS = -1
DEFINITION_TIMEOUT_S = 5
# Between two slices of a catch-up, Ctrl-C acts and other threads get the feed.
_WORK_SLICE_MS = 10
_LOCK_HANDOVER_S = 0.0002

_Copy = TypeVar("_Copy")


class Interest(IntEnum):
    EVENTS = 1
    BOOKS = 2
    TRADES = 3


class FeedInput:
    def __init__(self, handle: Handle, *, is_offline: bool) -> None:
        self.handle = handle
        self.is_offline = is_offline
        self.wake_pollers: Callable[[], None] = lambda: None
        self._read_at = 0.0
        # A forked child that only looks at books must not take its parent's packets.
        self._reading_process = os.getpid()
        self._dropped_readers: deque[int] = deque()
        # When to check that a reader's symbols are defined, earliest first.
        self._symbol_checks: deque[tuple[float, Sequence[str]]] = deque()

    def open_reader(self, interest: Interest, symbols: Sequence[str]) -> int:
        names = (c_char_p * len(symbols))(*(to_text(symbol, "symbol") for symbol in symbols))
        number = c_uint64()
        with self.handle.lock:
            self._close_dropped_readers()
            self.handle.call(library.pc_feed_open_reader, interest, names, len(names), number)
            if symbols and not self.is_offline:
                self._symbol_checks.append((time.monotonic() + DEFINITION_TIMEOUT_S, symbols))
        return number.value

    def drop_reader(self, number: int) -> None:
        """The next read frees it: the garbage collector calls this anywhere, and must not wait for the lock."""
        self._dropped_readers.append(number)

    def read_event(self, reader: int, event: pc_feed_event, details: pc_feed_details) -> None:
        """Leaves `event` unchanged if there is none."""
        with self.handle.lock:
            self.handle.call_both(library.pc_feed_read, (reader, event), library.pc_feed_event_details, (details,))
            self._on_read()

    def put_packet(self, line: int, packet: bytes | None, now_ns: int) -> None:
        with self.handle.lock:
            self.handle.call(library.pc_feed_put_packet, line, packet, len(packet or b""), now_ns)
            self._on_read()

    def work(self, timeout_ms: int = 0) -> bool:
        """Applies all that has arrived. False: the books are in the middle of a change."""
        with self.handle.lock:
            is_whole = self.handle.call(library.pc_feed_work, timeout_ms)
            self._on_read()
            return is_whole

    def catch_up(self, age_max_s: float) -> bool:
        """Whether the caller, who holds the lock, may copy books. It does not wait."""
        if self.is_offline:
            return True
        is_whole = self.handle.call(library.pc_feed_is_whole)
        if is_whole and time.monotonic() - self._read_at < age_max_s:
            return True
        if self._reading_process != os.getpid():
            return is_whole
        return self.work()

    def copy_current(self, copy: Callable[[], _Copy | None], age_max_s: float, timeout_ms: int) -> _Copy | None:
        """Calls `copy` between two changes, once the feed has caught up. It returns `None` for what is not live."""
        with self.handle.lock:
            can_wait = not self.is_offline and self._reading_process == os.getpid()
            if not can_wait or time.monotonic() - self._read_at < age_max_s:
                result = copy() if self.catch_up(age_max_s) else None
                if result is not None or not can_wait:
                    return result
        deadline = time.monotonic() + timeout_ms / 1000
        while True:
            with self.handle.lock:
                begun = time.monotonic()
                is_whole = self.work(_WORK_SLICE_MS)
                ended = time.monotonic()
                has_caught_up = ended - begun < _WORK_SLICE_MS / 1000
                if has_caught_up or ended >= deadline:
                    return copy() if is_whole else None
            time.sleep(_LOCK_HANDOVER_S)

    def _on_read(self) -> None:
        self._read_at = time.monotonic()
        self._reading_process = os.getpid()
        self._close_dropped_readers()
        self.wake_pollers()
        self.handle.log_notices()
        while self._symbol_checks and self._symbol_checks[0][0] < self._read_at:
            _, symbols = self._symbol_checks.popleft()
            self._check_symbols(symbols)

    def _close_dropped_readers(self) -> None:
        while self._dropped_readers:
            self.handle.call(library.pc_feed_close_reader, self._dropped_readers.popleft())

    def _check_symbols(self, symbols: Sequence[str]) -> None:
        instrument = pc_instrument()
        is_running = self.handle.call(library.pc_feed_next_instrument, 0, instrument)
        if not is_running:
            self._symbol_checks.append((self._read_at + DEFINITION_TIMEOUT_S, symbols))
            return
        for symbol in symbols:
            if not self.handle.call(library.pc_feed_instrument, symbol.encode(), instrument):
                FEED.logger.warning("the feed has not defined the symbol %r; check its spelling and partition", symbol)


def select_ready_readers(handle: Handle, waiting: Collection[int]) -> Iterator[int]:
    """Skips both idle readers and those for which nobody waits, without a call for each."""
    if WHOLE_BOOKS in waiting and handle.call(library.pc_feed_is_whole):
        yield WHOLE_BOOKS
    numbers = sorted(waiting)
    index = bisect.bisect_right(numbers, WHOLE_BOOKS)
    ready = c_uint64()
    while index < len(numbers) and handle.call(library.pc_feed_next_ready_reader, numbers[index], ready):
        if ready.value in waiting:
            yield ready.value
        index = bisect.bisect_right(numbers, ready.value)
