"""Blocking order entry. `base_session.py` has the options and the requests."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import TypeVar

from . import messages
from ._keep_alive import KeepAlive
from ._query import QueryKind
from ._thread_waiter import ThreadWaiter
from .base_session import BaseSession
from .errors import ClosedError, DisconnectedError
from .orders import Report

_Row = TypeVar("_Row")


class Session(BaseSession):
    """Finds the leader, logs on and reads the instruments. Threads may share it.

    Poll within every `keepalive` interval: there is no background thread. Without `dead_man`, it is enough that
    the thread that used the session last waits on a `Feed`.

    Leaving a `with` block logs out and closes.
    After an exception it only closes, which the venue sees as a disconnect.
    """

    _LOST_AS_NOT_APPLIED = True
    _waiter: ThreadWaiter

    def __enter__(self) -> Session:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        try:
            if kind is None and self._handle.is_open:
                self.logout()
        finally:
            self.close()

    def __iter__(self) -> Iterator[Report]:
        """Waits for reports, until the session is closed or the last one before a logout is read."""
        try:
            while report := self.poll():
                yield report
        except (ClosedError, DisconnectedError):
            return

    def poll(self, timeout: float | None = None) -> Report | None:
        """The next report, or `None` after `timeout` seconds. Without a connection it searches the leader."""
        self._keep_alive.move_to_this_thread()
        return self._waiter.poll(self._take_report, timeout)

    def refresh_instruments(self) -> None:
        """Reads the instruments again, and waits for that."""
        self._query(QueryKind.INSTRUMENTS, messages.InstrumentInfo)
        self._copy_instruments()

    def open_orders(self, symbol: str | None = None) -> list[messages.ExecutionReportStatus]:
        """The session's open orders in one instrument, or in all. `cancel` and `replace` accept the rows."""
        return self._query(QueryKind.OPEN_ORDERS, messages.ExecutionReportStatus, symbol=symbol)

    def positions(self, account: str | None = None) -> list[messages.PositionReport]:
        """The positions of an account, or of the session's own."""
        return self._query(QueryKind.POSITIONS, messages.PositionReport, account=account)

    def balances(self, account: str | None = None) -> list[messages.BalanceReport]:
        """The balances of an account, or of the session's own."""
        return self._query(QueryKind.BALANCES, messages.BalanceReport, account=account)

    def trades(self, account: str | None = None) -> list[messages.TradeReport]:
        """The trading day's trades of an account, or of the session's own."""
        return self._query(QueryKind.TRADES, messages.TradeReport, account=account)

    def flush(self) -> None:
        """Sends what is queued, and waits while the venue takes no more. A poll reports a lost connection."""
        self._keep_alive.move_to_this_thread()
        self._waiter.wait_until(self._is_flushed, self._timeout)

    def wait_for_cancels(self, timeout: float | None = None) -> None:
        """Waits until no cancel is open, by default for the session's `timeout`. It takes no report.

        `DisconnectedError`: one is unconfirmed. `RejectedError`: one has failed, in a report that was not polled.
        """
        self._keep_alive.move_to_this_thread()
        seconds = self._timeout if timeout is None else timeout
        self._check_in_time(self._waiter.wait_until(self._are_cancels_done, seconds))

    def logout(self) -> None:
        """Ends the session once the venue has all requests. Its last reports can still be read."""
        if self._has_tried_logout:
            return
        is_confirmed = self._waiter.wait_until(self._is_logged_out, self._timeout)
        self._has_tried_logout = True
        self._check_in_time(is_confirmed)

    def fileno(self) -> int:
        """A descriptor that is readable when a poll has work. Do not read or close it."""
        # A report that a feed's poll had read would not wake the caller's event loop.
        self._keep_alive.is_enabled = False
        return self._handle.fileno()

    def next_deadline(self) -> float:
        """The longest wait for `fileno()` in seconds, if the last call was a `poll(0)` that returned `None`."""
        return self._handle.next_deadline()

    def close(self) -> None:
        """Waits up to 3 s for open cancels, frees the session, and then raises as `wait_for_cancels` does.

        Without a logout, the venue sees a disconnect. `memory` stays readable.
        """
        try:
            self._departure.wait()
        finally:
            self._free()

    def _on_started(self) -> None:
        self._waiter = ThreadWaiter(self._handle)
        self._keep_alive = KeepAlive(self._handle, self._waiter, self._keepalive_s)
        self._keep_alive.is_enabled = not self._has_dead_man
        self._keep_alive.move_to_this_thread()
        try:
            self._check_in_time(self._waiter.wait_until(self._is_ready, self._timeout))
        except BaseException:
            self.close()
            raise

    def _check_caller(self) -> None:
        self._keep_alive.move_to_this_thread()

    def _on_queued(self, flush: bool) -> None:
        if not flush:
            self._waiter.wake_pollers()
            return
        # Another thread may close the session as soon as it has the response.
        with contextlib.suppress(ClosedError):
            self.flush()

    def _query(
        self, kind: QueryKind, row_type: type[_Row], *, symbol: str | None = None, account: str | None = None
    ) -> list[_Row]:
        self._keep_alive.move_to_this_thread()
        with self._begin_query(kind, symbol, account) as query:
            self._check_in_time(self._waiter.wait_until(query.is_complete, self._timeout))
            return query.read_rows(row_type)
