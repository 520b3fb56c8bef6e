"""`benchmark faults` finds planted pauses. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import math
import unittest
from collections.abc import Callable

from .availability.audit import Evidence, RecordedOrder, find_violations
from .availability.load import Outcome
from .faults import report
from .faults.fix_client import FixOrder
from .faults.pauses import Order, Pause, Sighting, Window, find_copy_waits, find_order_waits, measure_pause
from .faults.trial import Result

# The fault is at 10 s. There is an order, or a command in the log, every 0.1 s.
WINDOW = Window(10, 30)
TIMES_S = [tick / 10 for tick in range(300)]
NEVER = math.inf

# When an order that is due at this time is accepted, or a command of this time is seen.
Service = Callable[[float], float]


def prompt(time_s: float) -> float:
    return time_s


def stalled_until(end_s: float) -> Service:
    return lambda time_s: end_s if 10 <= time_s < end_s else time_s


def failing_until(end_s: float) -> Service:
    return lambda time_s: NEVER if 10 <= time_s < end_s else time_s


def at_half_speed(time_s: float) -> float:
    return time_s + max(time_s - 10, 0)


def measure_orders(*senders: Service) -> Pause:
    orders = [Order(str(name), due_s, serve(due_s)) for due_s in TIMES_S for name, serve in enumerate(senders)]
    return measure_pause(find_order_waits(orders, WINDOW), WINDOW)


def measure_copy(serve: Service) -> Pause:
    sightings = [Sighting(serve(logged_s), logged_s) for logged_s in TIMES_S]
    return measure_pause(find_copy_waits(sightings, WINDOW), WINDOW)


class Pauses(unittest.TestCase):
    def check(self, pause: Pause, longest_s: float, *, has_recovered: bool) -> None:
        self.assertAlmostEqual(pause.longest_s, longest_s, delta=0.11)
        self.assertEqual(pause.has_recovered, has_recovered)

    def test_a_prompt_service_has_no_pause(self) -> None:
        self.check(measure_orders(prompt), 0, has_recovered=True)
        self.check(measure_copy(prompt), 0, has_recovered=True)

    def test_a_stall_is_measured(self) -> None:
        self.check(measure_orders(stalled_until(13)), 3, has_recovered=True)
        self.check(measure_copy(stalled_until(13)), 3, has_recovered=True)

    def test_orders_that_fail_at_once_wait_for_the_next_success(self) -> None:
        self.check(measure_orders(failing_until(16)), 6, has_recovered=True)

    def test_a_fault_that_never_ends_is_no_recovery(self) -> None:
        self.check(measure_orders(failing_until(NEVER)), 20, has_recovered=False)
        self.check(measure_copy(stalled_until(NEVER)), 20, has_recovered=False)

    def test_a_service_that_advances_too_slowly_is_no_recovery(self) -> None:
        self.check(measure_orders(at_half_speed), 10, has_recovered=False)
        self.check(measure_copy(at_half_speed), 10, has_recovered=False)

    def test_a_healthy_key_does_not_hide_one_that_fails(self) -> None:
        self.check(measure_orders(prompt, failing_until(NEVER)), 20, has_recovered=False)

    def test_later_orders_do_not_hide_one_that_is_slow(self) -> None:
        self.check(measure_orders(lambda due_s: 15 if due_s == 10 else due_s), 5, has_recovered=True)

    def test_a_recovery_must_last(self) -> None:
        self.check(measure_orders(stalled_until(28)), 18, has_recovered=False)

    def test_a_pause_before_the_fault_does_not_count(self) -> None:
        self.check(measure_orders(lambda due_s: max(due_s, 5)), 0, has_recovered=True)

    def test_a_client_that_reports_nothing_has_not_recovered(self) -> None:
        for waits in (find_order_waits([], WINDOW), find_copy_waits([], WINDOW)):
            self.check(measure_pause(waits, WINDOW), 20, has_recovered=False)
        self.check(measure_pause(find_order_waits([Order("a", 11, 11)], WINDOW), WINDOW), 19, has_recovered=False)

    def test_seeing_the_same_command_again_is_no_progress(self) -> None:
        sightings = [Sighting(seen_s, min(seen_s, 10)) for seen_s in TIMES_S]
        self.check(measure_pause(find_copy_waits(sightings, WINDOW), WINDOW), 20, has_recovered=False)


class Reports(unittest.TestCase):
    def test_failed_requests_are_counted_but_are_no_defect(self) -> None:
        rest = [Outcome(kind, "", 0, failure="503") for kind in ("order", "history")]
        result = Result({"REST": Pause(2.34, True)}, [FixOrder("f", 0).to_outcome()], rest, {})
        self.assertEqual(report.render_cells(result), ["2.3", "2", "0", "0", "2"])
        self.assertEqual(report.list_defects(result), [])

    def test_no_recovery_is_never_shown_as_a_number(self) -> None:
        result = Result({"feed": Pause(1.2, False)}, [], [], {})
        self.assertEqual(report.render_cells(result)[0], "no recovery within 40 s")
        self.assertEqual(report.list_defects(result), ["feed did not recover"])

    def test_lost_and_doubled_fix_orders_are_defects(self) -> None:
        outcomes = [FixOrder(name, 0, accepted_s=1).to_outcome() for name in ("kept", "lost", "doubled")]
        order = RecordedOrder(1, "New")
        evidence = Evidence([], {"kept": [order], "doubled": [order, order]})
        result = Result({}, outcomes, [], find_violations(outcomes, evidence))
        self.assertEqual(report.render_cells(result), ["0", "1", "1", "0"])
        self.assertEqual(len(report.list_defects(result)), 2)
