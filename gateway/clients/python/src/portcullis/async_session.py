"""Order entry for asyncio. `base_session.py` has the options and the requests."""

from __future__ import annotations

import sys
from typing import TypeVar

from . import messages
from ._loop_waiter import LoopWaiter
from ._native import library
from ._query import QueryKind
from .base_session import BaseSession
from .errors import ClosedError, DisconnectedError
from .orders import Report

_Row = TypeVar("_Row")


class AsyncSession(BaseSession):
    """A session for the tasks of one event loop. `async with` logs on; leaving it logs out and closes.

    Requests are plain calls that never wait. Keep-alives and failover continue while the loop runs, and reports
    are queued until a task reads them. After an exception `async with` only closes, which the venue sees as a
    disconnect.
    """

    _waiter: LoopWaiter

    async def __aenter__(self) -> AsyncSession:
        await self.logon()
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        try:
            if kind is None and self._handle.is_open:
                await self.logout()
        finally:
            # A coroutine that is being destroyed cannot await.
            if isinstance(sys.exc_info()[1], GeneratorExit):
                self.close()
            else:
                await self.aclose()

    def __aiter__(self) -> AsyncSession:
        return self

    async def __anext__(self) -> Report:
        """Waits for reports, until the session is closed or the last one before a logout is read."""
        try:
            report = await self.poll()
        except (ClosedError, DisconnectedError):
            raise StopAsyncIteration from None
        assert report is not None, "only a timeout gives None"
        return report

    async def logon(self) -> None:
        """Finds the leader, logs on and reads the instruments. If it fails or is cancelled, the session is closed."""
        try:
            self._check_in_time(await self._waiter.wait_until(self._is_ready, self._timeout))
        except BaseException:
            self.close()
            raise

    async def poll(self, timeout: float | None = None) -> Report | None:
        """The next report, or `None` after `timeout` seconds. Cancelling it loses no report."""
        return await self._waiter.poll(self._take_report, timeout)

    async def refresh_instruments(self) -> None:
        """Reads the instruments again, and waits for that."""
        await self._query(QueryKind.INSTRUMENTS, messages.InstrumentInfo)
        self._copy_instruments()

    async def open_orders(self, symbol: str | None = None) -> list[messages.ExecutionReportStatus]:
        """The session's open orders in one instrument, or in all. `cancel` and `replace` accept the rows."""
        return await self._query(QueryKind.OPEN_ORDERS, messages.ExecutionReportStatus, symbol=symbol)

    async def positions(self, account: str | None = None) -> list[messages.PositionReport]:
        """The positions of an account, or of the session's own."""
        return await self._query(QueryKind.POSITIONS, messages.PositionReport, account=account)

    async def balances(self, account: str | None = None) -> list[messages.BalanceReport]:
        """The balances of an account, or of the session's own."""
        return await self._query(QueryKind.BALANCES, messages.BalanceReport, account=account)

    async def trades(self, account: str | None = None) -> list[messages.TradeReport]:
        """The trading day's trades of an account, or of the session's own."""
        return await self._query(QueryKind.TRADES, messages.TradeReport, account=account)

    async def flush(self) -> None:
        """Sends what is queued, and waits while the venue takes no more. A poll reports a lost connection."""
        await self._waiter.wait_until(self._is_flushed, self._timeout)

    async def wait_for_cancels(self, timeout: float | None = None) -> None:
        """Waits until no cancel is open, by default for the session's `timeout`. It takes no report.

        `DisconnectedError`: one is unconfirmed. `RejectedError`: one has failed, in a report that was not polled.
        """
        seconds = self._timeout if timeout is None else timeout
        self._check_in_time(await self._waiter.wait_until(self._are_cancels_done, seconds))

    async def logout(self) -> None:
        """Ends the session once the venue has all requests. Its last reports can still be read."""
        if self._has_tried_logout:
            return
        is_confirmed = await self._waiter.wait_until(self._is_logged_out, self._timeout)
        self._has_tried_logout = True
        self._check_in_time(is_confirmed)

    async def aclose(self) -> None:
        """Waits up to 3 s for open cancels, frees the session, and then raises as `wait_for_cancels` does.

        Without a logout, the venue sees a disconnect. `memory` stays readable.
        """
        try:
            await self._departure.wait_on_loop(self._waiter)
        finally:
            self._free()

    def close(self) -> None:
        """As `aclose`, but blocks the loop while cancels are open."""
        try:
            self._departure.wait()
        finally:
            self._free()

    def _free(self) -> None:
        self._waiter.stop()
        super()._free()

    def _on_started(self) -> None:
        self._waiter = LoopWaiter(self._handle, self._work)

    def _check_caller(self) -> None:
        self._handle.check_open()
        self._waiter.check_loop()

    def _on_queued(self, flush: bool) -> None:
        if flush:
            self._handle.work(library.pc_session_send)
        self._waiter.watch()

    async def _query(
        self, kind: QueryKind, row_type: type[_Row], *, symbol: str | None = None, account: str | None = None
    ) -> list[_Row]:
        with self._begin_query(kind, symbol, account) as query:
            self._check_in_time(await self._waiter.wait_until(query.is_complete, self._timeout))
            return query.read_rows(row_type)
