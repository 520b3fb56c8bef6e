"""The wait for open cancels before a session is freed, also by the garbage collector and at interpreter exit."""

from __future__ import annotations

import asyncio
import atexit
import math
import sys
import time
import weakref

from ._handle import SESSION, Handle
from ._loop_waiter import LoopWaiter
from ._native import library
from ._thread_waiter import ThreadWaiter
from .errors import ClosedError, DisconnectedError, Error, RejectedError

CANCELS_TIMEOUT_S = 3


class Departure:
    """Call one of the waits, and then `conclude`. All waits of a session share one deadline."""

    def __init__(self, session: object, handle: Handle) -> None:
        self._handle = handle
        self._deadline = math.inf
        _DEPARTURES.add(weakref.ref(self, _DEPARTURES.discard))
        collection = weakref.finalize(session, self.leave_unattended)
        collection.atexit = False  # That could precede the program's own exit handlers.

    def wait(self) -> None:
        try:
            ThreadWaiter(self._handle).wait_until(self._is_over, self._begin_wait())
        except ClosedError:
            return  # Another thread has concluded.

    async def wait_on_loop(self, waiter: LoopWaiter) -> None:
        """Defers a cancellation: one Ctrl-C cancels a task of `gather` twice."""
        cancellation = None
        while not self._is_over():
            self._begin_wait()
            try:
                await waiter.sleep_until(self._is_over)
            except asyncio.CancelledError as error:
                cancellation = error
                asyncio.get_running_loop().call_soon(self._end_wait_if_interrupted)
        if cancellation is not None:
            raise cancellation

    def conclude(self, *, may_raise: bool, reported: str = "") -> None:
        """Forgets the open and failed cancels. Raises or logs their error, unless `reported` includes it."""
        try:
            self._handle.call_locally(library.pc_session_abandon_cancels)
        except ClosedError:
            return
        except Error as error:
            if not self._handle.ownership.is_last_user or str(error) in reported:
                return
            if may_raise:
                raise
            SESSION.logger.error("%s", error)

    def leave_unattended(self) -> None:
        """Does not close the handle, which a daemon thread may still use."""
        # In a forked child, the lock may belong to a thread that does not exist.
        if not self._handle.is_open or not self._handle.ownership.is_last_user:
            return
        try:
            # Before Python 3.11, a second Ctrl-C leaves an asyncio task in the middle of its wait.
            if self._deadline == math.inf or not isinstance(getattr(sys, "last_value", None), KeyboardInterrupt):
                self.wait()
        finally:
            self.conclude(may_raise=False)

    def _begin_wait(self) -> float:
        """The seconds that are left."""
        now = time.monotonic()
        self._deadline = min(self._deadline, now + CANCELS_TIMEOUT_S)
        return max(self._deadline - now, 0)

    def _is_over(self) -> bool:
        # Leaving must not take the session from the process that is to continue it after a fork.
        if not self._handle.is_open or not self._handle.ownership.is_held:
            return True
        try:
            return self._handle.work(library.pc_session_wait_cancels, 0) or time.monotonic() >= self._deadline
        except (DisconnectedError, RejectedError):
            return True  # `conclude` gets the same error.

    def _end_wait_if_interrupted(self) -> None:
        """A callback of the loop sees the exception for which `asyncio.run` cancels all tasks.

        That of a first Ctrl-C follows the cancellation of the main task; that of a second one does not.
        """
        cause = sys.exc_info()[1]
        if isinstance(cause, KeyboardInterrupt) and not isinstance(cause.__context__, asyncio.CancelledError):
            self._deadline = 0


def _leave_all() -> None:
    for reference in _DEPARTURES.copy():
        if departure := reference():
            departure.leave_unattended()


_DEPARTURES: set[weakref.ref[Departure]] = set()
atexit.register(_leave_all)
