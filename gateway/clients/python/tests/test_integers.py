"""Any type with `__index__`, such as a NumPy integer, counts as an int."""

from __future__ import annotations

import unittest
from dataclasses import dataclass

from portcullis import ReportKind, Side, messages
from venue import TIMEOUT_S, Host, log_on


@dataclass
class Integer:
    value: object

    def __index__(self) -> object:
        return self.value


class Integers(unittest.TestCase):
    def test_an_order_takes_them(self) -> None:
        host = Host()
        with host.running(), log_on([host], 1, keepalive=Integer(60), dead_man=Integer(0)) as session:
            session.new_order("ACME", Integer(Side.BUY.value), Integer(5), Integer(7), expire_time=Integer(0))
            report = session.poll(Integer(TIMEOUT_S))
            self.assertEqual((report.kind, report.quantity, report.price), (ReportKind.NEW, 5, 7))

    def test_their_range_and_other_types_are_still_checked(self) -> None:
        self.assertRaises(ValueError, messages.QuoteCancel(quote_id=Integer(-1)).encode)
        for wrong in True, 1.0, Integer(1.5):
            self.assertRaisesRegex(TypeError, "quote_id", messages.QuoteCancel(quote_id=wrong).encode)
