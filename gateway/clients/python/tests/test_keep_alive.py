"""A wait on a feed keeps its thread's sessions alive, and no request is lost after a pause."""

from __future__ import annotations

import contextlib
import os
import threading
import time
import unittest
import weakref
from concurrent.futures import ThreadPoolExecutor

from portcullis import CancelOn, DisconnectedError, Feed, ReportKind, Session, Side
from proxy import Proxy
from venue import GROUPS, TIMEOUT_S, Host, expect, log_on, read_until, wait_until

KEEPALIVE_S = 1
# The venue has closed a silent connection by then.
PAUSE_S = 3.5


class WithFeed(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.host = Host()
        self.stack.enter_context(self.host.running())
        self.proxy = Proxy(self.stack, self.host)
        self.feed = self.stack.enter_context(Feed(*GROUPS, interface="127.0.0.1"))

    def rest_order(self, number: int = 1, **options: object) -> Session:
        """Its acknowledgement stays unread."""
        session = log_on([self.proxy], number, **{"keepalive": KEEPALIVE_S, **options})
        self.stack.callback(session.close)
        self.order = session.new_order("ACME", Side.BUY, 1, 1)
        self.assertTrue(session.open_orders())
        return session

    def follow_feed(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            self.feed.poll(left)

    def await_orders(self, count: int, *, on_feed: bool = False) -> None:
        def has_count() -> bool:
            self.follow_feed(0.2 if on_feed else 0)
            return self.host.operate("show", "orders").count("ACME") == count

        wait_until(has_count, f"{count} open orders")

    def pause(self) -> None:
        wait_until(lambda: not self.proxy.peers, "the venue closes the connections")

    def assert_undisturbed(self, session: Session) -> None:
        self.assertEqual([report.kind for report in iter(lambda: session.poll(0.1), None)], [ReportKind.NEW])


class Waits(WithFeed):
    def test_a_quiet_feed_keeps_only_its_threads_sessions_without_dead_man(self) -> None:
        with ThreadPoolExecutor(1) as other:
            taken = other.submit(self.rest_order, 1, cancel_on=CancelOn.DISCONNECT).result()
            taken.flush()
            other.submit(self.rest_order(2, cancel_on=CancelOn.DISCONNECT).flush).result()
        self.rest_order(3, dead_man=2)
        cpu_s = time.thread_time()
        self.follow_feed(PAUSE_S)
        self.assertLess(time.thread_time() - cpu_s, PAUSE_S / 10)
        self.await_orders(1, on_feed=True)
        self.assert_undisturbed(taken)

    def test_a_feed_that_never_waits_keeps_a_session_until_the_program_hangs(self) -> None:
        wait_until(lambda: self.feed.book("ACME"), "a live book")
        trades = self.feed.trades("ACME")
        with log_on([self.host], 2) as seller, log_on([self.host], 3) as buyer:
            for _ in range(20):
                seller.new_order("ACME", Side.SELL, 1, 5)
                buyer.new_order("ACME", Side.BUY, 1, 5)
        session = self.rest_order(cancel_on=CancelOn.DISCONNECT)
        for _ in range(20):
            next(trades)
            time.sleep(PAUSE_S / 20)
        self.assert_undisturbed(session)
        self.await_orders(0)

    def test_it_reconnects_and_sends_a_queued_cancel(self) -> None:
        session = self.rest_order()
        self.proxy.is_down = True
        read_until(session, ReportKind.DISCONNECTED)
        session.cancel(self.order)
        self.follow_feed(0.2)
        self.proxy.is_down = False
        self.await_orders(0, on_feed=True)

    def test_ended_closed_and_dropped_sessions_do_not_concern_the_feed(self) -> None:
        ended = self.rest_order(1)
        ended.logout()
        threading.Timer(0.1, self.rest_order(2).close).start()
        dropped = log_on([self.host], 3)
        handle = weakref.ref(dropped._handle)
        self.follow_feed(0.3)
        del dropped
        self.assertIsNone(handle())
        expect(ended, ReportKind.NEW)
        self.assertRaises(DisconnectedError, ended.poll, 0)

    def test_a_session_in_an_event_loop_is_left_to_that_loop(self) -> None:
        self.rest_order(cancel_on=CancelOn.DISCONNECT).fileno()
        self.await_orders(0, on_feed=True)

    def test_the_feed_of_a_forked_child_does_not_claim_the_session(self) -> None:
        session = self.rest_order(keepalive=60)
        if not (child := os.fork()):
            try:
                self.follow_feed(0.2)
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        self.assert_undisturbed(session)


class Pauses(WithFeed):
    def test_requests_take_effect_without_a_later_call(self) -> None:
        for polls_feed in False, True:
            with self.rest_order(1) as ordering, self.rest_order(2) as cancelling:
                self.pause()
                if polls_feed:
                    self.feed.poll(0)
                cancelling.cancel(self.order)
                self.await_orders(1)
                ordering.new_order("ACME", Side.BUY, 1, 1)
                self.await_orders(2)
                ordering.mass_cancel()

    def test_unreachable_sessions_do_not_starve_a_healthy_one(self) -> None:
        for number in 1, 2:
            self.rest_order(number)
        self.pause()
        self.proxy.is_down = True
        with log_on([self.host], 3, keepalive=KEEPALIVE_S, cancel_on=CancelOn.DISCONNECT) as healthy:
            healthy.new_order("ACME", Side.BUY, 1, 1)
            self.follow_feed(2 * PAUSE_S)
            self.assert_undisturbed(healthy)

    def test_without_a_venue_a_cancel_stays_queued_and_an_old_order_is_not_applied(self) -> None:
        session = self.rest_order(repeat_within=0.1)
        self.pause()
        self.proxy.is_down = True
        late = session.new_order("ACME", Side.BUY, 1, 1)
        session.cancel(self.order)
        read_until(session, ReportKind.DISCONNECTED)
        self.assertRaises(DisconnectedError, session.new_order, "ACME", Side.BUY, 1, 1)
        time.sleep(0.2)
        self.proxy.is_down = False
        self.assertIn(late.request, read_until(session, ReportKind.NOT_APPLIED)[-1].requests)
        session.wait_for_cancels(TIMEOUT_S)
        self.assertEqual(session.open_orders(), [])
