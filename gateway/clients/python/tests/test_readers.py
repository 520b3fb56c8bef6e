"""Books are current however slow their reader is, and each reader of a feed has its own events."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import multiprocessing
import threading
import time
import unittest
from collections.abc import AsyncIterable, Iterable
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from loops import on_both_loops, until
from portcullis import AsyncFeed, Book, Event, EventKind, Feed, Quote, Side, _feed_input, _thread_waiter
from portcullis._native import library
from venue import GROUPS, NETWORK, TIMEOUT_S, Host, log_on, wait_until

TRADES = 20


def best_bid(book: Book | None) -> object:
    return book.bids[0].price if book and book.bids else None


def read_trades(events: Iterable[Event]) -> list[Event]:
    return list(itertools.islice((event for event in events if event.kind == EventKind.TRADE), TRADES))


class Readers(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.host = Host("alone", (r"^heartbeat_ms = \d+", "heartbeat_ms = 50"))
        self.stack.enter_context(self.host.running())
        self.maker = self.stack.enter_context(contextlib.closing(log_on([self.host], 1)))
        self.taker = self.stack.enter_context(contextlib.closing(log_on([self.host], 2)))

    def open_feed(self, **options: float) -> Feed:
        feed = self.stack.enter_context(Feed(*GROUPS, interface="127.0.0.1", **options))
        wait_until(lambda: feed.book("ACME"), "a live book without a poll")
        return feed

    def bid(self, *prices: int, symbol: str = "ACME") -> None:
        for price in prices:
            self.maker.mass_quote([Quote(symbol, price, TRADES)])
        self.maker.open_orders()

    def trade(self) -> None:
        self.bid(100)
        for _ in range(TRADES):
            self.taker.new_order("ACME", Side.SELL, 1, 100)
        self.taker.open_orders()

    def test_a_slow_reader_gets_the_current_book_and_takes_no_events(self) -> None:
        feed = self.open_feed()
        witness = self.open_feed()
        books = feed.books("ACME")
        _, first = next(books)
        self.trade()
        self.bid(*range(1, 51))
        wait_until(lambda: best_bid(witness.book("ACME")) == 50, "the last bid")
        _, second = next(books)
        self.assertEqual(best_bid(second), 50)
        self.assertTrue(first.time < second.time <= time.time_ns())
        self.assertEqual(len(read_trades(iter(lambda: feed.poll(0), None))), TRADES)

    def test_a_reader_that_has_slept_through_a_crash_has_no_live_book_and_is_behind(self) -> None:
        feed = self.open_feed(stale_after=0.5)
        books = feed.books("ACME")
        events = feed.events("ACME")
        next(books)
        self.bid(1)
        wait_until(lambda: best_bid(feed.book("ACME")) == 1, "the bid")
        self.bid(2, 3)
        self.host.process.kill()
        time.sleep(1.1)
        with self.assertLogs("portcullis.feed", "WARNING"):
            self.assertEqual(next(books), ("ACME", None))
            self.assertEqual(next(events).kind, EventKind.BEHIND)

    def test_a_wrong_group_and_a_wrong_symbol_are_logged(self) -> None:
        with Feed(f"239.{NETWORK}.9:9109", interface="127.0.0.1", stale_after=0.1) as feed:
            with self.assertLogs("portcullis.feed", "WARNING"):
                self.assertEqual(feed.poll(TIMEOUT_S).kind, EventKind.SILENT)
        feed = self.open_feed()
        with mock.patch.object(_feed_input, "DEFINITION_TIMEOUT_S", 0), self.assertLogs("portcullis.feed") as log:
            next(feed.books("ACME", "ACNE"))
            feed.poll(0)
        self.assertEqual(["ACNE" in line for line in log.output if "symbol" in line], [True])

    def test_each_thread_gets_every_trade_and_an_idle_one_does_not_spin(self) -> None:
        def iterate() -> list[Event]:
            events = iter(feed)
            started.wait(TIMEOUT_S)
            return read_trades(events)

        started = threading.Barrier(3)
        with mock.patch.object(_thread_waiter, "SLEEP_MAX_S", TIMEOUT_S), ThreadPoolExecutor(5) as pool:
            with self.open_feed() as feed:
                other_trades = feed.trades("ETH-USD")
                idle = pool.submit(list, other_trades)
                readers = [pool.submit(iterate), pool.submit(iterate)]
                readers += [pool.submit(read_trades, events) for events in (feed.trades("ACME"), feed.events())]
                started.wait(TIMEOUT_S)
                self.trade()
                first, *others = (reader.result(TIMEOUT_S) for reader in readers)
                self.assertEqual(others, [first] * 3)
                self.assertEqual([trade.aggressor for trade in first], [Side.SELL] * TRADES)

                self.bid(1)  # Its event stays in the shared queue.
                before = time.process_time()
                time.sleep(0.3)
                self.assertLess(time.process_time() - before, 0.1)
                other_trades.close()
                self.assertEqual([event for event in idle.result(TIMEOUT_S) if event.symbol], [])

    def test_a_dropped_iterator_frees_its_reader_and_a_forked_child_takes_no_packets(self) -> None:
        def look() -> None:
            time.sleep(0.15)
            self.assertEqual(feed.book("ACME").bids, ())

        feed = self.open_feed()
        with mock.patch.object(library, "pc_feed_close_reader", wraps=library.pc_feed_close_reader) as close:
            for subscribe in feed.books, feed.trades, feed.events:
                subscribe()
            feed.poll(0)
        self.assertEqual(close.call_count, 3)
        self.bid(1)
        child = multiprocessing.get_context("fork").Process(target=look)
        child.start()
        child.join(TIMEOUT_S)
        self.assertEqual(child.exitcode, 0)

    @on_both_loops
    async def test_each_task_gets_every_trade(self) -> None:
        async def read(events: AsyncIterable[Event]) -> list[Event]:
            trades = []
            async for event in events:
                if event.kind == EventKind.TRADE:
                    trades.append(event)
                if len(trades) == TRADES:
                    break
            return trades

        async with AsyncFeed(*GROUPS, interface="127.0.0.1") as feed:
            await until(lambda: "ACME" in feed.instruments)  # Only the background work reads.
            await until(lambda: feed.book("ACME"))
            late = feed.trades()
            readers = asyncio.gather(read(feed), read(feed), read(feed.events("ACME")))
            await asyncio.sleep(0)
            self.trade()
            self.assertEqual(await readers, [await read(late)] * 3)

    @on_both_loops
    async def test_a_change_wakes_only_the_tasks_of_its_symbol(self) -> None:
        async def follow(symbol: str) -> None:
            async for _, book in feed.books(symbol):
                bids[symbol] = best_bid(book)
                started.add(asyncio.current_task())

        bids = {}
        started = set()
        async with AsyncFeed(*GROUPS, interface="127.0.0.1", stale_after=TIMEOUT_S) as feed:
            tasks = asyncio.gather(*map(follow, ["BTC-USD"] * 1000 + ["ACME", "ETH-USD"]))
            await until(lambda: len(started) == 1002)
            await asyncio.sleep(0)  # Each task finds its reader empty.
            with mock.patch.object(library, "pc_feed_read", wraps=library.pc_feed_read) as read:
                for price, symbol in enumerate(["ACME", "ETH-USD"] * 3, 10):
                    self.bid(price, symbol=symbol)
                    await until(lambda change=(symbol, price): change in bids.items())
            self.assertLess(read.call_count, 100)
        await tasks
