"""Threads, signals and asyncio: no wait holds up another call, and none loses anything."""

from __future__ import annotations

import asyncio
import contextlib
import multiprocessing
import os
import select
import signal
import socket
import sys
import threading
import time
import unittest
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypeVar
from unittest import mock

from loops import on_both_loops
from portcullis import (
    AsyncFeed,
    AsyncSession,
    ClosedError,
    DisconnectedError,
    Error,
    EventKind,
    Feed,
    RejectedError,
    ReportKind,
    Session,
    Side,
    _thread_waiter,
    messages,
)
from venue import ED25519_KEY, GROUPS, TIMEOUT_S, Host, log_on

T = TypeVar("T")
# An order at this price is rejected, so it has one report and leaves the book empty.
OFF_TICK = "1.0001"
SOCKET_BYTES_MAX = 2 * int(Path("/proc/sys/net/ipv4/tcp_wmem").read_text().split()[-1])
HOSTS: list[Host] = []


def setUpModule() -> None:
    HOSTS.append(Host("alone", (r"^heartbeat_ms = \d+", "heartbeat_ms = 50")))
    stack = contextlib.ExitStack()
    unittest.addModuleCleanup(stack.close)
    stack.enter_context(HOSTS[0].running())


async def in_time(awaitable: Awaitable[T]) -> T:
    return await asyncio.wait_for(awaitable, TIMEOUT_S)


def forward_until(server: socket.socket, is_stalled: threading.Event) -> socket.socket:
    """A proxy for one connection to the venue. Returns the client's end, which is no longer read."""
    client, _ = server.accept()
    with socket.create_connection((HOSTS[0].ip, 29002)) as venue:
        while not is_stalled.is_set():
            for source in select.select([client, venue], [], [], 0.01)[0]:
                target = venue if source is client else client
                target.sendall(source.recv(65536))
    return client


class Threads(unittest.TestCase):
    @contextlib.contextmanager
    def interrupted(self) -> Iterator[None]:
        # A shell starts background jobs with SIGINT ignored.
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        with self.assertRaises(KeyboardInterrupt):
            threading.Timer(0.05, os.kill, [os.getpid(), signal.SIGINT]).start()
            yield

    def test_a_sleeping_poll_holds_no_lock_and_is_woken_by_other_threads(self) -> None:
        is_asleep = threading.Event()
        real_poll = select.poll

        class OnlyWakers:
            """In other threads, it ignores the session's descriptor and sleeps until it is woken."""

            def __init__(self) -> None:
                self.descriptors = real_poll()
                self.is_main = threading.current_thread() is threading.main_thread()

            def register(self, descriptor: int, events: int) -> None:
                if self.is_main or descriptor != session_descriptor:
                    self.descriptors.register(descriptor, events)

            def poll(self, timeout_ms: float) -> list[tuple[int, int]]:
                if self.is_main:
                    return self.descriptors.poll(timeout_ms)
                is_asleep.set()
                ready = self.descriptors.poll(TIMEOUT_S * 1000)
                assert ready, "the poll was not woken"
                return ready

        def start_poll() -> Callable[[], object]:
            is_asleep.clear()
            poll = pool.submit(session.poll)
            self.assertTrue(is_asleep.wait(TIMEOUT_S))
            return poll.result

        with ThreadPoolExecutor(1) as pool, log_on(HOSTS, 1) as session:
            session_descriptor = session.fileno()
            with mock.patch.object(_thread_waiter.select, "poll", OnlyWakers):
                result = start_poll()
                order = session.new_order("ACME", Side.BUY, 1, OFF_TICK)
                session.open_orders()  # This reads the report.
                self.assertEqual(result().cl_ord_id, order.cl_ord_id)
                result = start_poll()
                session.close()
                self.assertRaises(ClosedError, result)

    def test_queries_of_several_threads_complete_beside_a_poll(self) -> None:
        with ThreadPoolExecutor(4) as pool, log_on(HOSTS, 1) as session:
            reader = pool.submit(list, session)
            self.assertEqual(set(pool.map(lambda _: len(session.balances()), range(30))), {3})
            session.logout()
            self.assertEqual(reader.result(TIMEOUT_S), [])

    def test_a_program_waits_for_the_descriptor_itself(self) -> None:
        with log_on(HOSTS, 1) as session, Feed(*GROUPS, interface="127.0.0.1") as feed:
            session.new_order("ACME", Side.BUY, 1, OFF_TICK, flush=False)
            self.assertEqual(session.next_deadline(), 0)
            for source in session, feed:
                while source.poll(0) is None:
                    select.select([source], [], [], source.next_deadline())
        self.assertRaises(ClosedError, session.fileno)

    def test_ctrl_c_interrupts_every_wait_for_a_frozen_venue(self) -> None:
        """A signal that took effect only after the timeout would leave no session to continue."""
        with log_on(HOSTS, 1, response_timeout=TIMEOUT_S) as session:
            with HOSTS[0].frozen():
                for wait in lambda: log_on(HOSTS, 2), session.positions, session.refresh_instruments, session.logout:
                    with self.interrupted():
                        wait()
            session.logout()
            self.assertEqual(list(session), [])

    def test_ctrl_c_interrupts_a_flush_to_a_full_socket(self) -> None:
        with socket.create_server((HOSTS[0].ip, 0)) as server, ThreadPoolExecutor(1) as pool:
            server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            is_stalled = threading.Event()
            proxy = pool.submit(forward_until, server, is_stalled)
            address = f"{HOSTS[0].ip}:{server.getsockname()[1]}"
            options = {"timeout": TIMEOUT_S, "response_timeout": TIMEOUT_S}
            with contextlib.closing(Session(address, "BINARY4", ed25519_key=ED25519_KEY, **options)) as session:
                is_stalled.set()
                with proxy.result(TIMEOUT_S):
                    request = messages.MassQuote(quotes=(messages.MassQuoteQuotes(),) * 16).encode()
                    for _ in range(SOCKET_BYTES_MAX // len(request)):
                        session.send_message(request, flush=False)
                    with self.interrupted():
                        session.flush()

    def test_a_signal_handler_and_the_request_that_it_interrupts_have_their_own_numbers(self) -> None:
        def interrupt(frame: object, event: str, argument: object) -> None:
            # A handler can run at any of these points, and is not profiled.
            if event == "return":
                numbers.append(session.send_message(request, flush=False))

        request = messages.QuoteCancel(quote_id=1).encode()
        numbers: list[int] = []
        with log_on(HOSTS, 1) as session:
            first = session.memory.next_request
            sys.setprofile(interrupt)
            try:
                numbers.append(session.send_message(request, flush=False))
            finally:
                sys.setprofile(None)
        self.assertEqual(sorted(numbers), list(range(first, first + len(numbers))))

    def test_after_a_fork_only_the_first_process_to_use_a_session_can(self) -> None:
        def trade() -> None:
            order = session.new_order("ACME", Side.BUY, 1, OFF_TICK)
            self.assertEqual(session.poll(TIMEOUT_S).cl_ord_id, order.cl_ord_id)

        def run_child(work: Callable[[], object]) -> None:
            child = context.Process(target=work)
            child.start()
            child.join(TIMEOUT_S)
            self.assertEqual(child.exitcode, 0)

        def come_second() -> None:
            self.assertTrue(has_traded.wait(TIMEOUT_S))
            self.assertRaisesRegex(Error, "fork", trade)

        context = multiprocessing.get_context("fork")
        has_traded = context.Event()
        with contextlib.closing(log_on(HOSTS, 1)) as session:
            run_child(lambda: session.memory)
            second = context.Process(target=come_second)
            second.start()
            trade()
            has_traded.set()
            second.join(TIMEOUT_S)
            self.assertEqual(second.exitcode, 0)
            run_child(lambda: (trade(), session.logout()))
            self.assertRaisesRegex(Error, "fork", trade)

    def test_a_query_has_a_timeout(self) -> None:
        with contextlib.closing(log_on(HOSTS, 1, response_timeout=TIMEOUT_S)) as session:
            with HOSTS[0].frozen(), mock.patch.object(session, "_timeout", 0.05):
                self.assertRaisesRegex(DisconnectedError, "in time", session.balances)
            self.assertEqual(len(session.balances()), 3)
            self.assertIsNone(session.poll(0), "late rows are dropped")
            session.logout()

    def test_a_silent_feed_has_no_live_book(self) -> None:
        with Feed(*GROUPS, interface="127.0.0.1", stale_after=0.3) as feed:
            books = feed.books("ACME")
            self.assertIsNotNone(next(books)[1])
            with HOSTS[0].frozen():
                self.assertEqual(next(books), ("ACME", None))
            self.assertIsNotNone(next(books)[1])


class Asyncio(unittest.TestCase):
    @on_both_loops
    async def test_cancelled_waits_lose_no_report(self) -> None:
        async with log_on(HOSTS, 1, AsyncSession) as session:
            for turns in range(60):
                order = session.new_order("ACME", Side.BUY, 1, OFF_TICK)
                poll = asyncio.ensure_future(session.__anext__())
                query = asyncio.ensure_future(session.balances())
                await asyncio.sleep(turns % 3 / 1000)
                for _ in range(turns % 5):
                    await asyncio.sleep(0)
                query.cancel()
                report = await in_time(session.poll()) if poll.cancel() else poll.result()
                self.assertEqual(report.cl_ord_id, order.cl_ord_id)
            with self.assertRaises(asyncio.TimeoutError):
                await asyncio.wait_for(session.poll(), 0.01)
            await session.logout()
            self.assertEqual([report async for report in session], [])

    @on_both_loops
    async def test_requests_and_queries_proceed_beside_a_poll(self) -> None:
        async with log_on(HOSTS, 1, AsyncSession) as session:
            poll = asyncio.ensure_future(session.poll())
            queries = session.balances(), session.open_orders(), session.positions(), session.trades()
            self.assertEqual([len(rows) for rows in await asyncio.gather(*queries)], [3, 0, 0, 0])
            order = session.new_order("ACME", Side.BUY, 1, OFF_TICK, flush=False)
            self.assertEqual((await in_time(poll)).cl_ord_id, order.cl_ord_id)
            poll = asyncio.ensure_future(session.poll())
            await session.refresh_instruments()
            session.close()
            with self.assertRaises(ClosedError):
                await in_time(poll)

    @on_both_loops
    async def test_an_unread_session_stays_connected_without_a_busy_loop(self) -> None:
        async with log_on(HOSTS, 1, AsyncSession, keepalive=1, response_timeout=TIMEOUT_S) as session:
            async with AsyncFeed(*GROUPS, interface="127.0.0.1") as feed:
                await in_time(feed.poll())
                session.new_order("ACME", Side.BUY, 1, OFF_TICK)
                before = time.process_time()
                await asyncio.sleep(3)  # The venue ends a session after 2.4 keep-alive intervals.
                self.assertLess(time.process_time() - before, 0.5)
            await session.balances()
            self.assertEqual((await session.poll(0)).kind, ReportKind.REJECTED)
            self.assertIsNone(await session.poll(0))

    @on_both_loops
    async def test_a_request_from_another_thread_raises_and_is_not_sent(self) -> None:
        def send() -> None:
            session.new_order("ACME", Side.BUY, 1, OFF_TICK)

        async def send_on_another_loop() -> None:
            send()

        async with log_on(HOSTS, 1, AsyncSession) as session:
            before = session.memory
            for work in send, lambda: asyncio.run(send_on_another_loop()):
                with self.assertRaisesRegex(RuntimeError, "event loop"):
                    await asyncio.to_thread(work)
            self.assertEqual(session.memory, before)

    @on_both_loops
    async def test_a_failed_logon_closes_the_session(self) -> None:
        session = log_on(HOSTS, 3, AsyncSession, hmac_key="another key")
        with self.assertRaisesRegex(RejectedError, "Credentials"):
            await session.logon()
        self.assertRaises(ClosedError, session.mass_cancel)

    @on_both_loops
    async def test_books_follow_orders_and_silence_after_a_cancelled_wait(self) -> None:
        async def next_bids() -> list[int] | None:
            _, book = await in_time(books.__anext__())
            return book and [level.price for level in book.bids]

        async with AsyncFeed(*GROUPS, interface="127.0.0.1", stale_after=0.5) as feed:
            books = feed.books("ACME", depth=1)
            self.assertEqual(await next_bids(), [])
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(books.__anext__(), 0.01)
            async with log_on(HOSTS, 1, AsyncSession) as session:
                session.new_order("ACME", Side.BUY, 1, 7)
                while await next_bids() != [7]:
                    pass
                session.mass_cancel()
            with HOSTS[0].frozen():
                while await next_bids() is not None:
                    pass
            async for event in feed:
                if event.kind == EventKind.RESUMED:
                    feed.close()
