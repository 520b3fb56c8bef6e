"""Reports and trades have their instrument's symbol after a listing, a rename and an archiving."""

import contextlib
import itertools
import unittest

from portcullis import EventKind, Feed, ReportKind, Side, messages
from venue import GROUPS, TIMEOUT_S, Host, expect, log_on, read_until

TERMS = ["tick=1", "lot=1", "quantity_max=100"]


class Symbols(unittest.TestCase):
    def setUp(self) -> None:
        self.host = Host("alone", (r"^snapshot_ms = \d+", "snapshot_ms = 1500"))
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.stack.enter_context(self.host.running())
        self.session = self.stack.enter_context(log_on([self.host], 1))

    def test_a_listing_is_read_before_its_first_report(self) -> None:
        self.host.operate("create", "instrument", "NEW", *TERMS)
        number = max(instrument.number for instrument in self.session.instruments.values()) + 1
        self.session.send(messages.NewOrderShort(cl_ord_id=1, instrument=number, side=Side.BUY, order_qty=1, price=1))
        self.assertEqual(expect(self.session, ReportKind.NEW).symbol, "NEW")
        self.assertEqual(self.session.instruments["NEW"].number, number)

    def test_a_symbol_that_another_instrument_takes_is_not_confused(self) -> None:
        order = self.session.new_order("ACME", Side.BUY, 1, 1)
        renamed = expect(self.session, ReportKind.NEW).instrument
        self.host.operate("set", "instrument", "ACME", "symbol=META")
        order = self.session.replace(order, price=2)
        self.assertEqual(expect(self.session, ReportKind.REPLACED).symbol, "META")
        self.host.operate("set", "instrument", "META", "symbol=OTHER")
        self.host.operate("create", "instrument", "META", *TERMS)
        self.session.refresh_instruments()
        self.session.new_order("META", Side.BUY, 1, 1)
        report = expect(self.session, ReportKind.NEW)
        self.assertEqual(report.symbol, "META")
        self.assertNotEqual(report.instrument, renamed)
        self.session.cancel(order)
        self.assertEqual(expect(self.session, ReportKind.CANCELED).symbol, "OTHER")

    def test_a_restart_recovers_the_reports_of_an_archived_instrument(self) -> None:
        self.session.new_order("ACME", Side.BUY, 1, 1)
        number = expect(self.session, ReportKind.NEW).instrument
        self.session.close()
        self.host.operate("close", "instrument", "ACME")
        self.host.operate("archive", "instrument", "ACME")
        with log_on([self.host], 1, memory=self.session.memory) as second:
            self.assertEqual(expect(second, ReportKind.CANCELED).symbol, f"ACME~{number}")

    def test_a_reject_has_its_symbol(self) -> None:
        self.session.new_order("ACME", Side.BUY, 1, "1.0001")
        self.assertEqual(expect(self.session, ReportKind.REJECTED).symbol, "ACME")

    def test_a_trade_before_the_first_snapshot_waits_for_its_symbol(self) -> None:
        with log_on([self.host], 2) as seller, Feed(*GROUPS, interface="127.0.0.1") as feed:
            self.session.new_order("ACME", Side.BUY, 1, 1)
            seller.new_order("ACME", Side.SELL, 1, 1)
            read_until(seller, ReportKind.TRADE)
            events = (feed.poll(TIMEOUT_S) for _ in itertools.count())
            trade = next(event for event in events if event.kind == EventKind.TRADE)
            self.assertEqual(trade.symbol, "ACME")


if __name__ == "__main__":
    unittest.main()
