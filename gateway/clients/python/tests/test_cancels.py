"""A cancel ends its orders or gives an error, however the program leaves; the library's timers end none."""

from __future__ import annotations

import asyncio
import contextlib
import signal
import subprocess
import sys
import threading
import time
import unittest
from unittest import mock

from loops import on_both_loops, until
from portcullis import (
    AsyncSession,
    CancelOn,
    ClosedError,
    DisconnectedError,
    RejectedError,
    ReportKind,
    Session,
    Side,
    _departure,
    messages,
)
from proxy import Proxy
from venue import TIMEOUT_S, Host, expect, log_on, read_until

# Each has an order, and leaves with a cancel that is only queued.
PROGRAM = """
import asyncio, os, signal, sys, uvloop
from portcullis import *
from portcullis import _departure
_departure.CANCELS_TIMEOUT_S = 1000
signal.signal(signal.SIGINT, signal.default_int_handler)

def cancel():
    session = Session(sys.argv[1], "BINARY1", hmac_key="binary1", timeout=100)
    session.new_order("ACME", Side.BUY, 1, 1)
    assert session.open_orders()
    session.mass_cancel(flush=False)
    return session

async def trade(on_leaving=lambda: print("leaving")):
    async with AsyncSession(sys.argv[1], "BINARY1", hmac_key="binary1", timeout=100) as session:
        session.new_order("ACME", Side.BUY, 1, 1)
        assert await session.open_orders()
        try:
            asyncio.get_running_loop().call_soon(print, "trading")
            await asyncio.sleep(1000)
        finally:
            session.mass_cancel(flush=False)
            asyncio.get_running_loop().call_later(0.1, on_leaving)

async def trade_beside_another_task():
    await asyncio.gather(trade(), asyncio.sleep(1000))

async def trade_until_call_soon_is_interrupted(calls):
    loop = asyncio.get_running_loop()
    call_soon = loop.call_soon

    def interrupted_call_soon(*arguments, **options):
        nonlocal calls
        calls -= 1
        if calls == 0:
            signal.raise_signal(signal.SIGINT)
        return call_soon(*arguments, **options)

    try:
        await trade(lambda: setattr(loop, "call_soon", interrupted_call_soon))
    finally:
        loop.call_soon = call_soon
"""


def poll_for(session: Session, seconds: float) -> list[ReportKind]:
    deadline = time.monotonic() + seconds
    return [report.kind for report in iter(lambda: session.poll(max(deadline - time.monotonic(), 0)), None)]


class BehindProxy(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.host = Host("alone", (r"^rate_soft = \d+", "rate_soft = 50"))
        self.stack.enter_context(self.host.running())
        self.proxy = Proxy(self.stack, self.host)

    def rest_order(self, **options: object) -> Session:
        session = self.stack.enter_context(contextlib.closing(log_on([self.proxy], 1, **options)))
        self.order = session.new_order("ACME", Side.BUY, 1, 1)
        expect(session, ReportKind.NEW)
        return session

    def assert_open_orders(self, count: int) -> None:
        self.assertEqual(self.host.operate("show", "orders").count("ACME"), count)

    def begin_short_outage(self) -> None:
        self.proxy.is_down = True
        threading.Timer(0.1, setattr, [self.proxy, "is_down", False]).start()


class Cancels(BehindProxy):
    def test_a_cancel_ends_an_order_whose_replace_was_rejected_or_lost(self) -> None:
        for price, is_lost in ("1.0001", False), (2, True):
            with self.rest_order(repeat_within=0) as session:
                if is_lost:
                    self.begin_short_outage()
                session.cancel(session.replace(self.order, price=price))
                session.wait_for_cancels()
                self.assert_open_orders(0)

    def test_a_mass_cancel_above_the_rate_limit_takes_effect_before_the_logout(self) -> None:
        with self.rest_order() as session:
            for _ in range(120):
                session.new_order("ACME", Side.BUY, 1, 1, flush=False)
            session.mass_cancel()
            session.logout()
            self.assertIn("Throttled", [report.reason for report in session])
        self.assert_open_orders(0)

    def test_a_failed_cancel_raises_once_unless_its_reject_is_polled(self) -> None:
        invalid = messages.Cancel(cl_ord_id="names no order")
        for leave in Session.close, Session.logout, Session.wait_for_cancels:
            session = self.rest_order()
            session.send(invalid)
            self.assertRaises(RejectedError, leave, session)
            session.close()
        with self.rest_order() as session:
            session.send(invalid)
            self.assertTrue(expect(session, ReportKind.BUSINESS_REJECTED).reason)


class Leaving(BehindProxy):
    def start(self, statement: str) -> subprocess.Popen:
        command = [sys.executable, "-uc", PROGRAM + statement, self.proxy.address]
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def test_an_exception_waits_for_a_cancel_across_a_reconnect(self) -> None:
        with self.assertRaises(KeyboardInterrupt), self.rest_order() as session:
            self.begin_short_outage()
            session.mass_cancel()
            raise KeyboardInterrupt
        self.assert_open_orders(0)

    def test_collection_and_exit_wait_but_a_forked_child_does_not(self) -> None:
        for statement in [
            "cancel(); os._exit(0)",
            "session = cancel()",
            "session = cancel()\nif os.fork(): os.wait(); session.flush()",
        ]:
            self.assertEqual(self.start(statement).communicate(timeout=TIMEOUT_S), ("", ""))
            self.assert_open_orders(0)

    def test_ctrl_c_waits_and_a_second_one_ends_the_wait(self) -> None:
        for loop in "asyncio", "uvloop":
            for main, is_impatient in ("trade", True), ("trade_beside_another_task", False):
                process = self.start(f"{loop}.run({main}())")
                self.assertEqual(process.stdout.readline(), "trading\n")
                self.proxy.is_down = True
                process.send_signal(signal.SIGINT)
                self.assertEqual(process.stdout.readline(), "leaving\n")
                if is_impatient:
                    process.send_signal(signal.SIGINT)
                    self.assertIn("not confirmed", process.communicate(timeout=TIMEOUT_S)[1])
                self.proxy.is_down = False
                process.wait(TIMEOUT_S)
                self.assert_open_orders(1 if is_impatient else 0)

    def test_a_second_ctrl_c_ends_the_wait_although_asyncio_loses_a_callback(self) -> None:
        for calls in 1, 2, 3:
            self.proxy.is_down = False
            process = self.start(f"asyncio.run(trade_until_call_soon_is_interrupted({calls}))")
            self.assertEqual(process.stdout.readline(), "trading\n")
            self.proxy.is_down = True
            process.send_signal(signal.SIGINT)
            self.assertIn("not confirmed", process.communicate(timeout=TIMEOUT_S)[1])

    @mock.patch.object(_departure, "CANCELS_TIMEOUT_S", 0.1)
    def test_an_unconfirmed_cancel_raises_after_closing_or_is_logged_beside_another_exception(self) -> None:
        first = self.rest_order()
        second = log_on([self.proxy], 2)
        self.proxy.is_down = True
        first.mass_cancel()
        self.assertRaises(DisconnectedError, first.wait_for_cancels, 0)
        self.assertRaisesRegex(DisconnectedError, "not confirmed", first.close)
        self.assertRaises(ClosedError, first.poll)
        first.close()
        with self.assertLogs("portcullis.session", "ERROR"), self.assertRaises(KeyError), second:
            second.mass_cancel()
            raise KeyError

    @on_both_loops
    async def test_an_async_session_waits_in_both_ways_of_closing(self) -> None:
        for is_blocking in False, True:
            async with log_on([self.proxy], 1, AsyncSession) as session:
                session.new_order("ACME", Side.BUY, 1, 1)
                await session.poll()
                self.begin_short_outage()
                session.mass_cancel()
                if is_blocking:
                    session.close()
                else:
                    await session.aclose()
            self.assert_open_orders(0)

    @on_both_loops
    async def test_an_unread_session_logs_its_disconnect_and_raises_for_its_cancel(self) -> None:
        self.proxy.is_down = False
        with self.assertLogs("portcullis.session", "INFO") as log:
            session = log_on([self.proxy], 1, AsyncSession)
            await session.logon()
            self.assertEqual(log.records[-1].levelname, "INFO")
            self.proxy.is_down = True
            session.mass_cancel()
            await until(lambda: log.records[-1].levelname == "WARNING")
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(session.wait_for_cancels(), 0.01)
        with mock.patch.object(_departure, "CANCELS_TIMEOUT_S", 0.1), self.assertRaises(DisconnectedError):
            await session.aclose()


class Timers(BehindProxy):
    def test_a_delay_does_not_end_the_connection(self) -> None:
        session = self.rest_order(cancel_on=CancelOn.DISCONNECT)
        self.proxy.is_delaying = True
        session.new_order("ACME", Side.BUY, 1, 1)
        self.assertEqual(poll_for(session, 3.5), [])
        self.proxy.is_delaying = False
        expect(session, ReportKind.NEW)
        self.assertEqual(len(session.open_orders()), 2)

    def test_a_dead_connection_is_replaced_without_cancel_on_disconnect(self) -> None:
        session = self.rest_order(cancel_on=CancelOn.DISCONNECT, repeat_within=TIMEOUT_S)
        self.proxy.silence_connections()
        session.new_order("ACME", Side.BUY, 1, 1)
        read_until(session, ReportKind.NEW)
        self.assertEqual(len(session.open_orders()), 2)

    def test_keep_alives_hold_off_the_dead_man_timer(self) -> None:
        session = self.rest_order(dead_man=2)
        self.assertEqual(poll_for(session, 2.5), [])
        self.assertEqual(len(session.open_orders()), 1)
