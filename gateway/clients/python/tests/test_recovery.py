"""Resets, lost reports, and a reconnect that no task waits for."""

from __future__ import annotations

import asyncio
import unittest

import uvloop
from loops import on_both_loops
from portcullis import AsyncSession, Memory, Report, ReportKind, Side
from venue import Host, log_on, read_until, schedule_reset, wait_until

FEW_KEPT = (r"^# messages_kept = \d+", "messages_kept = 1024")
# Old reports are deleted after a snapshot.
MANY_SNAPSHOTS = (r'^snapshot_commands = "auto"', "snapshot_commands = 1000")
ORDERS = 4000


class Recovery(unittest.TestCase):
    def test_instruments_are_current_at_a_reset(self) -> None:
        host = Host()
        with host.running(), log_on([host], 1) as session:
            terms = ["tick=1", "lot=1", "quantity_max=10", "price_max=10"]
            self.assertTrue(host.operate("create", "instrument", "NEW", *terms))
            schedule_reset(host, "BINARY1")
            self.assertNotIn("NEW", session.instruments)
            read_until(session, ReportKind.RESET)
            self.assertIn("NEW", session.instruments)

    @on_both_loops
    async def test_an_async_session_reconnects_while_no_task_reads_it(self) -> None:
        host = Host()
        session = log_on([host], 1, AsyncSession)
        with host.running():
            await session.logon()
            session.new_order("ACME", Side.BUY, 1, 1)
            self.assertEqual(len(await session.open_orders()), 1)
        session.mass_cancel()
        with host.running():
            self.assertIn("ACME", host.operate("show", "orders"))
            while "ACME" in host.operate("show", "orders"):
                await asyncio.sleep(0.05)
            session.close()

    def test_only_the_blocking_session_repeats_lost_reports_as_not_applied(self) -> None:
        def read_blocking(memory: Memory) -> list[Report]:
            with log_on([host], 1, memory=memory) as session:
                session.logout()
                return list(session)

        async def read_async(memory: Memory) -> list[Report]:
            async with log_on([host], 1, AsyncSession, memory=memory) as session:
                await session.logout()
                return [report async for report in session]

        def has_lost_reports() -> bool:
            reports[:] = read_blocking(memory)
            return reports[0].kind == ReportKind.LOST

        host = Host("alone", FEW_KEPT, MANY_SNAPSHOTS)
        reports: list[Report] = []
        with host.running():
            with log_on([host], 1) as session:
                memory = session.memory
                for _ in range(ORDERS):
                    session.new_order("ACME", Side.BUY, 1, "1.0001", flush=False)
            wait_until(has_lost_reports, "the deletion of reports")
            async_reports = asyncio.run(read_async(memory)) + uvloop.run(read_async(memory))

        lost = sum(report.count for report in reports if report.kind == ReportKind.LOST)
        kinds = [report.kind for report in reports]
        self.assertEqual((kinds.count(ReportKind.NOT_APPLIED), kinds.count(ReportKind.REJECTED)), (lost, ORDERS - lost))
        self.assertEqual({report.kind for report in async_reports}, {ReportKind.LOST, ReportKind.REJECTED})
