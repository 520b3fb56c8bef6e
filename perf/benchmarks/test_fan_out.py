"""The arithmetic of `benchmark fanout`. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import math
import struct
import unittest
from unittest.mock import Mock

from scripts.rig import fix

from .bisection import Bounds
from .fan_out import report, wire
from .fan_out.delivery import Delivery, Published, compare
from .fan_out.search import PRECISION_PERCENT, search
from .fan_out.trial import Outcome
from .hosts.capture import PACKET

MS = 1_000_000
# Trade n is message n, and is logged at n ms.
PUBLISHED = Published(range(1, 5), {n: n * MS for n in range(1, 5)})


def trade(number: int, instrument: int = 1) -> bytes:
    return struct.pack("<I10xQ16x", instrument, number)


def packet(*trades: int, arrival_ms: int, flags: int = 0) -> wire.Packet:
    header = PACKET.pack(flags, len(trades), PACKET.size, trades[0], trades[0] * MS)
    messages = (wire.control_packet(wire.TRADE, trade(number))[PACKET.size :] for number in trades)
    return wire.Packet(header + b"".join(messages), arrival_ms * MS)


def deliver(*packets: wire.Packet) -> Delivery:
    return compare(PUBLISHED, [wire.parse_feed(packets)])


def outcome(rate: int, *ages_ms: float, lost: int = 0) -> Outcome:
    return Outcome(rate, Delivery(ages_ms, 100, lost), 0, 0, 0, 0)


class Deliveries(unittest.TestCase):
    def test_a_gap_and_a_missing_end_are_losses_and_stay_in_the_percentiles(self) -> None:
        delivery = deliver(packet(1, arrival_ms=2), packet(3, arrival_ms=5))
        self.assertEqual((delivery.lost_messages, delivery.lost_trades), (2, 2))
        self.assertEqual([report.number(delivery.age_ms(at)) for at in (50, 99)], ["2", "lost"])

    def test_duplicates_snapshots_and_later_messages_hide_no_loss(self) -> None:
        others = [packet(1, arrival_ms=9), packet(2, arrival_ms=9, flags=1), packet(5, arrival_ms=9)]
        delivery = deliver(packet(1, arrival_ms=2), *others)
        self.assertEqual((delivery.lost_messages, delivery.age_ms(1)), (3, 1))

    def test_each_trade_of_a_joined_packet_has_its_own_age(self) -> None:
        self.assertEqual(deliver(packet(1, 2, 3, 4, arrival_ms=5)).sorted_ages_ms, [1, 2, 3, 4])

    def test_a_fix_trade_arrives_with_the_last_byte_of_its_message(self) -> None:
        messages = [fix.encode("X", wire.FIX_COMP_ID, n, f"268=1|279=0|269=2|278={n}") for n in (1, 2, 3)]
        length = len(messages[0])
        stream = wire.Stream([b"".join(messages)[:-1]], [length, 2 * length - 1, 3 * length - 1], [10, 20, 30])
        self.assertEqual(wire.parse_fix(stream).arrival_ns_by_trade, {1: 10, 2: 30})

    def test_only_measured_trades_of_followed_instruments_are_due(self) -> None:
        history = [wire.Record(1, 0, wire.INSTRUMENT_DEFINITION, struct.pack("<I2x16s", 1, b"A"))]
        history += [wire.Record(n, n * MS, wire.TRADE, trade(n, instrument=n % 2)) for n in range(2, 8)]
        self.assertEqual(wire.logged_trades(history, range(4, 7), ["A"]), {5: 5 * MS})
        self.assertIsNone(wire.logged_trades(history, range(4, 9), ["A"]))

    def test_lost_trades_have_no_ratio(self) -> None:
        self.assertEqual(report.ratio([1], [math.inf]), "-")
        self.assertEqual(report.ratio([1, 3], [4, 4]), "0.5 (0.25 to 0.75)")


class Searches(unittest.TestCase):
    def test_the_search_ends_just_below_the_first_loss(self) -> None:
        *_, bracket = search(lambda rate: outcome(rate, 1, lost=int(rate > 3000)), Bounds(250, 128_000))
        self.assertTrue(3000 / (1 + PRECISION_PERCENT / 100) <= bracket.rate <= 3000)

    def test_a_rate_that_was_not_achieved_does_not_hold(self) -> None:
        bracket = next(search(lambda _: outcome(1500, 1), Bounds(1000, 4000)))
        self.assertEqual((bracket.rate, bracket.failed.rate), (0, 2000))

    def test_a_rate_that_misses_only_the_p99_is_tried_twice(self) -> None:
        run_trial = Mock(return_value=outcome(2000, 1, 11))
        bracket = next(search(run_trial, Bounds(1000, 4000)))
        self.assertEqual((bracket.failed.rate, run_trial.call_count), (2000, 2))
