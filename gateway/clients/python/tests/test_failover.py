"""Sessions trade through the crash of a cluster's leader."""

from __future__ import annotations

import collections
import contextlib
import os
import signal
import unittest

from portcullis import DisconnectedError, Order, Report, ReportKind, Session, Side
from venue import log_on, next_report, start_cluster

BURST = 40


class Trader:
    """Sends orders for one share, and counts the outcomes of each."""

    def __init__(self, session: Session, side: Side, price: int) -> None:
        self.session, self.side, self.price = session, side, price
        self.orders: list[Order] = []
        self.reports: list[Report] = []

    def send(self) -> list[Order]:
        orders = []
        while len(orders) < BURST:
            try:
                orders.append(self.session.new_order("ACME", self.side, 1, self.price))
            except DisconnectedError:
                self.read_until(ReportKind.RECONNECTED)
        self.orders += orders
        return orders

    def read_until(self, kind: ReportKind) -> Report:
        while True:
            self.reports.append(next_report(self.session))
            if self.reports[-1].kind == kind:
                return self.reports[-1]

    def read_outcomes(self) -> None:
        while not all(self.outcomes().values()):
            self.reports.append(next_report(self.session))

    def outcomes(self) -> dict[Order, list[ReportKind]]:
        kinds = collections.defaultdict(list)
        for report in self.reports:
            for key in [report.cl_ord_id] if report.kind == ReportKind.NEW else report.requests:
                kinds[key].append(report.kind)
        return {order: kinds[order.cl_ord_id] + kinds[order.request] for order in self.orders}

    def trade_ids(self) -> list[int]:
        return [report.trade_id for report in self.reports if report.kind == ReportKind.TRADE]


class Failover(unittest.TestCase):
    def test_every_order_is_acknowledged_once_or_reported_as_not_applied(self) -> None:
        with contextlib.ExitStack() as stack:
            hosts = start_cluster(stack)
            buyer = Trader(stack.enter_context(log_on(hosts, 1, repeat_within=3600)), Side.BUY, 100)
            seller = Trader(stack.enter_context(log_on(hosts, 2, repeat_within=0)), Side.SELL, 100)
            traders = buyer, seller
            for trader in traders:
                trader.send()
                trader.read_outcomes()

            # One burst races with the crash. The next goes to a stopped leader, and is certainly lost.
            for trader in traders:
                trader.send()
            hosts[0].process.send_signal(signal.SIGSTOP)
            os.waitpid(hosts[0].process.pid, os.WUNTRACED)
            buyer.send()
            lost = seller.send()
            hosts[0].process.kill()

            for trader in traders:
                trader.read_until(ReportKind.RECONNECTED)
            buyer.send()
            later = seller.send()
            for trader in traders:
                trader.read_outcomes()

            # Every acknowledged order has traded or is still open, and the venue has no others.
            for trader in traders:
                trader.session.mass_cancel()
                still_open = trader.read_until(ReportKind.MASS_ACTION).count
                acknowledged = list(trader.outcomes().values()).count([ReportKind.NEW])
                self.assertEqual(len(trader.trade_ids()) + still_open, acknowledged)

        self.assertEqual(list(buyer.outcomes().values()), [[ReportKind.NEW]] * 4 * BURST)
        outcomes = seller.outcomes()
        for kinds in outcomes.values():
            self.assertIn(kinds, [[ReportKind.NEW], [ReportKind.NOT_APPLIED]])
        self.assertEqual([outcomes[order] for order in lost], [[ReportKind.NOT_APPLIED]] * BURST)
        self.assertEqual([outcomes[order] for order in later], [[ReportKind.NEW]] * BURST)
        self.assertEqual(buyer.trade_ids(), seller.trade_ids())
        self.assertGreaterEqual(len(set(buyer.trade_ids())), 2 * BURST)
