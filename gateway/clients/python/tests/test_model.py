"""Calls and typed messages share their enums, and every reject has its reason."""

import pickle
import unittest

import portcullis
from portcullis import Quote, ReportKind, Side, _codec, instrument, messages, orders
from venue import Host, expect, log_on, next_report


class Model(unittest.TestCase):
    def test_each_enum_is_the_generated_one(self) -> None:
        self.assertIs(instrument.Side, messages.Side)
        for module in portcullis, orders:
            self.assertIs(module.OrderType, messages.OrdType)
            for name in "Side", "TimeInForce", "Conditions", "SelfTrade", "ListType":
                self.assertIs(getattr(module, name), getattr(messages, name))

    def test_an_unknown_value_raises_in_a_constructor_and_is_kept_in_a_message(self) -> None:
        for name in "Side", "OrderType", "TimeInForce", "SelfTrade", "ListType":
            self.assertRaises(ValueError, getattr(portcullis, name), 99)
        self.assertEqual(messages.CancelCause(199).name, "UNKNOWN_199")
        request = messages.OrderStatusRequest
        read = _codec.decode(_codec.encode(request(side=99), 1, 1), 1, {request.TEMPLATE_ID: request})
        self.assertEqual(pickle.loads(pickle.dumps(read.side)).name, "UNKNOWN_99")

    def test_wrong_values_raise_and_rejects_have_reasons(self) -> None:
        host = Host()
        with host.running(), log_on([host], 1) as session:
            for name in "side", "order_type", "time_in_force", "self_trade":
                for value in 99, 257, "1":
                    terms = {"side": Side.BUY, "quantity": 1, "price": 1, name: value}
                    self.assertRaises(ValueError, session.new_order, "ACME", **terms)
            self.assertRaises(ValueError, session.new_order_list, "ACME", 99, [])

            session.mass_quote([Quote("ACME", "1.0001", 1, 2, 3)])
            reject = expect(session, ReportKind.OTHER)
            self.assertEqual((reject.symbol, reject.side), ("ACME", Side.BUY))
            self.assertTrue(reject.reason)
            (row,) = session.open_orders()
            self.assertIs(row.side, Side.SELL)
            self.assertEqual(row.quantity, 3)

            session.send(messages.OrderStatusRequest(cl_ord_id="unknown", instrument=row.instrument, side=Side.BUY))
            self.assertTrue(next_report(session).reason)
