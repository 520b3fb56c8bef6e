"""A thread that waits on a feed does the due work of the blocking sessions that it used last.

It takes no report, and there is no background thread: a program that hangs loses its connection.
"""

from __future__ import annotations

import contextlib
import math
import threading
import time
import weakref

from ._handle import Handle
from ._native import library
from ._thread_waiter import ThreadWaiter
from .errors import Error

# Sessions work on a timer, so that an event of a busy feed costs no further system call.
INTERVAL_MIN_S = 0.001
INTERVAL_MAX_S = 0.05
# The library's deadline is at most this while it has unread input or searches the leader.
BUSY_DEADLINE_S = 0.011
RESUMPTION_TIMEOUT_S = 2


class KeepAlive:
    """Only its session refers to it strongly."""

    def __init__(self, handle: Handle, waiter: ThreadWaiter, keepalive_s: float) -> None:
        self.is_enabled = True
        self._handle = handle
        self._waiter = waiter
        self._keepalive_s = keepalive_s
        self._worked_at = time.monotonic()
        self._owner: ThreadSessions | None = None

    def move_to_this_thread(self) -> None:
        sessions = _THREAD.sessions
        if self._owner is not sessions:
            self._owner = sessions
            sessions.members.add(self)
            sessions.due_at = 0

    def belongs_to(self, sessions: ThreadSessions) -> bool:
        return self.is_enabled and self._owner is sessions and self._handle.is_open

    def has_paused(self) -> bool:
        return time.monotonic() - self._worked_at > self._keepalive_s

    def work(self) -> float:
        """Returns the seconds until the session has more work."""
        # A feed must not take the session from the process that is to continue it after a fork.
        if not self._handle.ownership.is_held:
            return math.inf
        try:
            self._handle.work(library.pc_session_work)
            return self._handle.next_deadline()
        except Error:
            return math.inf  # The session's own next call raises it.
        finally:
            self._worked_at = time.monotonic()
            with contextlib.suppress(Error):
                self._waiter.wake_pollers()


class ThreadSessions:
    """Only its own thread uses it, so a session that has moved stays a member until the next round."""

    def __init__(self) -> None:
        self.members: weakref.WeakSet[KeepAlive] = weakref.WeakSet()
        self.due_at = math.inf

    def work(self) -> None:
        # After a pause, the next request must not meet a logon that is only half done.
        resuming = {member for member in self.members if member.has_paused()}
        deadline = time.monotonic() + RESUMPTION_TIMEOUT_S
        while True:
            resuming &= self._work_once()
            if not resuming or time.monotonic() >= deadline:
                return
            time.sleep(INTERVAL_MIN_S)

    def _work_once(self) -> set[KeepAlive]:
        """Returns the members that are still busy."""
        interval_s = math.inf
        busy = set()
        for member in list(self.members):
            if not member.belongs_to(self):
                self.members.discard(member)
                continue
            due_in_s = member.work()
            interval_s = min(interval_s, due_in_s, INTERVAL_MAX_S)
            if due_in_s <= BUSY_DEADLINE_S:
                busy.add(member)
        self.due_at = time.monotonic() + max(interval_s, INTERVAL_MIN_S)
        return busy


class _ThreadState(threading.local):
    def __init__(self) -> None:
        self.sessions = ThreadSessions()


_THREAD = _ThreadState()


def keep_sessions_alive() -> float:
    """Call this without a feed's lock. Returns when to call it again, by `time.monotonic`."""
    sessions = _THREAD.sessions
    if time.monotonic() >= sessions.due_at:
        sessions.work()
    return sessions.due_at
