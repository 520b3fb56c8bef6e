"""`benchmark faults` finds planted pauses. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import math
import unittest
from collections.abc import Callable
from contextlib import ExitStack, nullcontext
from pathlib import Path
from unittest.mock import Mock, patch

from . import rest_load
from .availability.audit import Evidence, RecordedOrder, find_violations
from .faults import report
from .faults.fix_client import FixOrder
from .faults.pauses import (
    Order,
    Pause,
    Sighting,
    Window,
    find_copy_waits,
    find_order_waits,
    measure_pause,
    measure_slowdown,
)
from .faults.rest_client import RestClient
from .faults.trial import Result
from .rest_load import Outcome, Run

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


class Slowdowns(unittest.TestCase):
    def measure(self, serve: Service) -> Pause:
        orders = [Order("a", due_s, serve(due_s)) for due_s in TIMES_S]
        return measure_slowdown(find_order_waits(orders, WINDOW), WINDOW)

    def test_orders_are_slow_until_the_last_slow_second(self) -> None:
        self.assertEqual(self.measure(lambda due_s: due_s + 0.6 * (12 <= due_s < 15.3)), Pause(6, True))

    def test_one_slow_order_is_no_slowdown(self) -> None:
        self.assertEqual(self.measure(lambda due_s: due_s + 0.6 * (due_s == 20)), Pause(0, True))

    def test_orders_that_stay_slow_or_fail_are_no_recovery(self) -> None:
        self.assertEqual(self.measure(lambda due_s: due_s + 0.6), Pause(20, False))
        self.assertEqual(self.measure(failing_until(NEVER)), Pause(20, False))


class Requests(unittest.TestCase):
    def setUp(self) -> None:
        self.generator = Mock()
        self.started = self.enterContext(patch.object(rest_load, "started", return_value=nullcontext(self.generator)))
        self.client = RestClient(ExitStack(), Path(), 0, 100)

    def test_only_the_benchmark_of_faults_uses_the_default_recv_window(self) -> None:
        self.assertIn("--recv-window=0", self.started.call_args.args)
        self.assertNotIn("--recv-window=0", rest_load.mix_options(1))

    def test_a_handover_keeps_the_load_going_and_every_order_with_its_key(self) -> None:
        outcomes = [Outcome("public", "", 0)] * 9 + [Outcome("order", "", 1, latency_s=2, status=it) for it in (200, 0)]
        self.generator.finish.side_effect = [Run(start_s, outcomes, 0, 0) for start_s in (10, 20)]
        self.generator.interrupt.side_effect = lambda: self.assertEqual(self.started.call_count, 2)
        self.client.hand_over()
        self.client.stop()
        expected = [("CLIENT1", 11, 13), ("CLIENT2", 11, NEVER), ("CLIENT1", 21, 23), ("CLIENT2", 21, NEVER)]
        self.assertEqual(self.client.list_orders(), [Order(*fields) for fields in expected])


class Reports(unittest.TestCase):
    def test_an_executed_order_with_any_4xx_is_counted_and_is_a_defect(self) -> None:
        outcomes = [Outcome("order", str(status), 0, status=status) for status in (400, 408, 429, 503)]
        evidence = Evidence([], {outcome.cl_ord_id: [RecordedOrder(1, "New")] for outcome in outcomes})
        result = Result({}, [], outcomes, find_violations(outcomes, evidence))
        counts = dict(zip(report.COUNTS, report.render_cells(result)[1:], strict=True))
        self.assertEqual(counts["refused but executed"], "3")
        self.assertEqual(report.list_defects(result), ["refused but executed: 3, such as 400, 408, 429"])

    def test_orders_that_stay_slow_are_a_defect(self) -> None:
        result = Result({}, [], [], {}, slowdowns={"FIX": Pause(5, True), "REST": Pause(44, False)})
        self.assertEqual(report.describe_slowdowns(result)[0], "FIX orders are fast again after 5 s")
        self.assertEqual(report.list_defects(result), ["REST orders are still slow after 40 s"])

    def test_failed_requests_are_counted_but_are_no_defect(self) -> None:
        rest = [Outcome(kind, "", 0, failure="503") for kind in ("order", "history")]
        result = Result({"REST": Pause(2.34, True)}, [FixOrder("f", 0).to_outcome()], rest, {})
        self.assertEqual(report.render_cells(result), ["2.3", "0.00", "2", "0", "0", "0", "2", "0"])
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
        self.assertEqual(report.render_cells(result), ["0.00", "0", "1", "1", "0", "0", "0"])
        self.assertEqual(len(report.list_defects(result)), 2)
