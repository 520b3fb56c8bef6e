"""Queries, quotes, lists, typed requests and the details of reports and events."""

from __future__ import annotations

import contextlib
import unittest
from decimal import Decimal

from portcullis import (
    Event,
    EventKind,
    Feed,
    Liquidity,
    ListOrder,
    ListType,
    OrderType,
    Quote,
    RejectedError,
    ReportKind,
    Side,
    messages,
)
from venue import GROUPS, TIMEOUT_S, Host, expect, log_on, next_report, read_until

BANDS = (
    r"^# reference_price = .*\n# static_band_bps = \d+",
    'reference_price = "100"\nstatic_band_bps = 2000\nband_action = "reject"',
)


def next_event(feed: Feed, kind: EventKind) -> Event:
    while True:
        event = feed.poll(TIMEOUT_S)
        assert event, f"timeout: {kind.name}"
        if event.kind == kind:
            return event


class Requests(unittest.TestCase):
    """The tests share a venue, and leave its books empty."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.hosts = [Host("alone", BANDS)]
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        stack.enter_context(cls.hosts[0].running())

    def open_feed(self) -> Feed:
        feed = Feed(*GROUPS, interface="127.0.0.1")
        self.addCleanup(feed.close)
        while not (feed.book("ACME") and feed.book("BTC-USD")):
            next_event(feed, EventKind.BOOK)
        return feed

    def test_a_trade_is_in_reports_queries_and_the_feed(self) -> None:
        feed = self.open_feed()
        with log_on(self.hosts, 3) as maker, log_on(self.hosts, 2) as taker:
            self.assertEqual((maker.positions(), maker.trades()), ([], []))
            maker.new_order("BTC-USD", Side.SELL, 2, "100.25")
            self.assertIsNone(expect(maker, ReportKind.NEW).liquidity)
            taker.new_order("BTC-USD", Side.BUY, 2, "100.25")
            made = expect(maker, ReportKind.TRADE)
            taken = read_until(taker, ReportKind.TRADE)[-1]
            self.assertEqual((made.account, made.liquidity), ("CLIENT3", Liquidity.MAKER))
            self.assertEqual((taken.account, taken.liquidity), ("CLIENT2", Liquidity.TAKER))
            self.assertEqual((made.typed.avg_px, made.typed.head.msg_seq_num), (Decimal("100.25"), made.number))

            (position,) = maker.positions("CLIENT3")
            self.assertEqual((maker.symbol_of(position.instrument), position.wide_position), ("BTC-USD", -2))
            balances = {row.asset_name: row.wide_balance for row in maker.balances()}
            self.assertEqual(balances, {"BTC": 998, "ETH": 10000, "USD": Decimal("100000200.5")})
            self.assertEqual([row.trade_id for row in maker.trades()], [made.trade_id])
            self.assertRaisesRegex(RejectedError, "UnknownAccount", maker.balances, "NOBODY")
            self.assertIsNone(maker.poll(0), "rows are no reports")
        trade = next_event(feed, EventKind.TRADE)
        self.assertEqual((trade.trade_id, trade.aggressor), (made.trade_id, Side.BUY))

    def test_a_new_process_replaces_and_cancels_its_open_orders(self) -> None:
        with log_on(self.hosts, 1) as first:
            first.new_order("ACME", Side.BUY, 3, 10)
            first.new_order("ETH-USD", Side.BUY, 1, 10)
        with log_on(self.hosts, 1) as second:
            (row,) = second.open_orders("ACME")
            second.replace(row, price=11)
            replaced = expect(second, ReportKind.REPLACED)
            self.assertEqual((replaced.price, replaced.quantity), (11, 3))
            rows = second.open_orders()
            self.assertEqual(len(rows), 2)
            for row in rows:
                second.cancel(row)
            self.assertEqual(second.open_orders(), [])

    def test_quotes_are_set_and_cancelled_by_symbol(self) -> None:
        with log_on(self.hosts, 1) as session:
            quotes = [Quote("ACME", 9, 1, 11, 2), Quote("ETH-USD", offer_price=5, offer_quantity=3)]
            sent = session.mass_quote(quotes)
            ack = next_report(session).typed
            self.assertIsInstance(ack, messages.QuoteAck)
            self.assertEqual(ack.quote_id, sent.quote_id)
            terms = sorted((row.price, row.leaves_qty, row.side) for row in session.open_orders())
            self.assertEqual(terms, [(5, 3, Side.SELL), (9, 1, Side.BUY), (11, 2, Side.SELL)])
            session.cancel_quotes("ACME")
            self.assertEqual([row.price for row in session.open_orders()], [5])
            session.cancel_quotes()
            self.assertEqual(session.open_orders(), [])
            self.assertRaises(TypeError, session.mass_quote, [Quote("ACME", 9.5, 1)])
            self.assertRaises(ValueError, session.mass_quote, [Quote("UNKNOWN")])

    def test_an_order_of_a_list_cancels_the_other(self) -> None:
        with log_on(self.hosts, 1) as session, log_on(self.hosts, 2) as buyer:
            terms = [ListOrder(Side.SELL, 1, 20), ListOrder(Side.SELL, 1, order_type=OrderType.STOP, stop_price=2)]
            orders = session.new_order_list("ACME", ListType.ONE_CANCELS_OTHER, terms)
            for order in orders:
                self.assertEqual(expect(session, ReportKind.NEW).cl_ord_id, order.cl_ord_id)
            buyer.new_order("ACME", Side.BUY, 1, 20)
            self.assertEqual(read_until(session, ReportKind.CANCELED)[-1].cl_ord_id, orders[1].cl_ord_id)

    def test_any_typed_request_is_sent(self) -> None:
        with log_on(self.hosts, 1) as session:
            acme = session.instruments["ACME"].number
            session.send(messages.OrderStatusRequest(cl_ord_id="absent", instrument=acme, side=messages.Side.BUY))
            self.assertIsInstance(next_report(session).typed, messages.StatusUnknownOrder)
            number = session.send(messages.MassQuote(quote_id=1))
            self.assertIn(number, expect(session, ReportKind.BUSINESS_REJECTED).requests)
            self.assertRaises(TypeError, session.send, messages.QuoteAck())

    def test_the_feed_has_price_bands(self) -> None:
        feed = self.open_feed()
        bands = feed.bands("BTC-USD")
        self.assertEqual((bands.static_low, bands.static_high), (80, 120))
        self.assertIsNone(feed.bands("UNKNOWN"))

    def test_an_auction_has_an_imbalance_and_no_aggressor(self) -> None:
        feed = self.open_feed()
        self.assertTrue(self.hosts[0].operate("phase", "ACME", "opening-auction"))
        with log_on(self.hosts, 1) as buyer, log_on(self.hosts, 2) as seller:
            buyer.new_order("ACME", Side.BUY, 10, 20)
            expect(buyer, ReportKind.NEW)
            seller.new_order("ACME", Side.SELL, 7, 20)
            indicative = next_event(feed, EventKind.INDICATIVE)
            while not indicative.quantity:
                indicative = next_event(feed, EventKind.INDICATIVE)
            self.assertEqual((indicative.imbalance_side, indicative.imbalance_quantity), (Side.BUY, 3))
            self.assertTrue(self.hosts[0].operate("phase", "ACME", "continuous"))
            self.assertEqual(expect(buyer, ReportKind.TRADE).liquidity, Liquidity.AUCTION)
            buyer.mass_cancel()
        trade = next_event(feed, EventKind.TRADE)
        self.assertEqual((trade.quantity, trade.aggressor), (7, None))
