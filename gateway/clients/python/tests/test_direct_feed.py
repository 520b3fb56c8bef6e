"""Feeds without multicast: over TCP, with a lease, and by unicast."""

from __future__ import annotations

import contextlib
import time
import unittest

from loops import on_both_loops, until
from portcullis import AsyncFeed, EventKind, Feed, Side
from venue import GROUPS, Host, log_on, wait_until


def create_host(leases: int = 4) -> tuple[Host, str, str]:
    """Also returns its replay service, and the address in its `feed.unicast`."""
    host = Host()
    replay, unicast = f"{host.ip}:29004", f"{host.ip}:29006"
    settings = f'replay = "{replay}"\nunicast = ["{unicast}"]\nunicast_leases_max = {leases}'
    host.edits = ((r"^# replay = .*", settings),)
    return host, replay, unicast


def bids_of(feed: Feed | AsyncFeed) -> list[int] | None:
    book = feed.book("ACME")
    return [int(level.price) for level in book.bids] if book else None


def rest_bid(host: Host, price: int) -> None:
    with log_on([host], 1) as session:
        session.new_order("ACME", Side.BUY, 1, price)


class DirectFeed(unittest.TestCase):
    def test_each_source_joins_late_and_follows_a_restart(self) -> None:
        host, replay, unicast = create_host()
        hosts = [f"{host.ip}:29007", replay]  # Nothing listens on the first.
        sources = [
            {"tcp": replay},
            {"tcp": hosts},
            {"lease": hosts},
            {"lease": replay, "unicast": f"{host.ip}:29008"},
            {"unicast": unicast, "replay": replay},
        ]

        def expect_bids(*prices: int) -> None:
            wait_until(lambda: [bids_of(feed) for feed in feeds] == [list(prices)] * len(feeds), f"the bids {prices}")

        with contextlib.ExitStack() as stack:
            with host.running():
                rest_bid(host, 10)
                feeds = [stack.enter_context(Feed(**source)) for source in sources]
                expect_bids(10)
                rest_bid(host, 11)
                expect_bids(11, 10)
            with host.running():
                rest_bid(host, 12)
                expect_bids(12, 11, 10)

    def test_a_copy_after_a_poll_continues_its_catch_up(self) -> None:
        host, replay, _ = create_host()
        with host.running(), Feed(tcp=replay) as feed:
            rest_bid(host, 10)
            wait_until(lambda: bids_of(feed) == [10], "the bid")
            # The pause exceeds the age limit, and the poll returns before the venue's Echo.
            time.sleep(3.2)
            feed.poll(0)
            self.assertEqual(bids_of(feed), [10])

    @on_both_loops
    async def test_an_async_feed_delivers_trades(self) -> None:
        host, replay, _ = create_host()
        with host.running(), log_on([host], 1) as buyer, log_on([host], 2) as seller:
            async with AsyncFeed(tcp=replay) as over_tcp, AsyncFeed(lease=replay) as with_lease:
                readers = [over_tcp.trades("ACME"), with_lease.trades("ACME")]
                await until(lambda: bids_of(over_tcp) == bids_of(with_lease) == [])
                buyer.new_order("ACME", Side.BUY, 3, 10)
                seller.new_order("ACME", Side.SELL, 3, 10)
                for reader in readers:
                    async for event in reader:
                        if event.kind == EventKind.TRADE:
                            break
                    self.assertEqual((event.quantity, event.price), (3, 10))

    def test_a_feed_without_a_free_lease_logs_the_setting(self) -> None:
        host, replay, _ = create_host(leases=0)

        def has_logged_cause() -> bool:
            feed.poll(0)
            return any("has no free lease; raise the venue's feed.unicast_leases_max" in line for line in logs.output)

        with host.running(), self.assertLogs("portcullis.feed", "WARNING") as logs, Feed(lease=replay) as feed:
            wait_until(has_logged_cause, "the warning")
            self.assertIsNone(feed.book("ACME"))

    def test_a_feed_has_one_valid_source(self) -> None:
        _, replay, unicast = create_host()
        for options in [
            {"tcp": replay, "lease": replay},
            {"tcp": replay, "unicast": unicast},
            {"tcp": replay, "line_a": GROUPS[0]},
            {"lease": replay, "interface": "127.0.0.1"},
            {"tcp": "no port"},
            {"lease": "no port"},
            {"unicast": "no port"},
        ]:
            with self.subTest(**options), self.assertRaises(ValueError):
                Feed(**options)
