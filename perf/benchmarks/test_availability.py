"""`benchmark availability` finds planted faults. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import itertools
import json
import os
import subprocess
import sys
import tempfile
import unittest
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from unittest.mock import Mock, patch

from . import rest_load
from .availability import cpu_time, report, search, steal
from .availability.audit import Evidence, RecordedOrder, find_violations
from .availability.search import Step
from .bisection import Bracket
from .processes import spawn
from .rest_load import Outcome

ACKNOWLEDGED = Outcome("order", "a", 0, status=200, web_order_id=1)
ORDER, OTHER_ORDER = RecordedOrder(1, "New"), RecordedOrder(2, "New")


def check(outcome: Outcome, *recorded: RecordedOrder, logged: int = 1) -> list[str]:
    journals = [Counter(["a"]), Counter(["a"] * logged)]
    return list(find_violations([outcome], Evidence(journals, {"a": list(recorded)})))


class Audits(unittest.TestCase):
    def test_an_acknowledged_order_must_be_in_each_journal_and_in_the_records(self) -> None:
        self.assertEqual(check(ACKNOWLEDGED, ORDER), [])
        self.assertEqual(check(ACKNOWLEDGED, ORDER, logged=0), ["lost from a journal"])
        self.assertEqual(check(ACKNOWLEDGED), ["lost from the records"])
        self.assertEqual(check(ACKNOWLEDGED, OTHER_ORDER), ["lost from the records"])

    def test_a_second_copy_may_be_logged_but_not_executed(self) -> None:
        self.assertEqual(check(ACKNOWLEDGED, ORDER, logged=2), [])
        self.assertEqual(check(ACKNOWLEDGED, ORDER, OTHER_ORDER, logged=2), ["doubled"])

    def test_an_order_with_an_unknown_outcome_is_executed_at_most_once(self) -> None:
        for status in (None, 503):
            unknown = Outcome("order", "a", 0, status=status)
            self.assertEqual(check(unknown) + check(unknown, ORDER), [])
            self.assertEqual(check(unknown, ORDER, OTHER_ORDER), ["doubled"])

    def test_rejected_and_unsent_orders_must_not_exist(self) -> None:
        self.assertEqual(check(Outcome("order", "a", 0, status=400), ORDER), ["refused but executed"])
        self.assertEqual(check(Outcome("order", "b", 0), ORDER), ["recorded, but never sent"])

    def test_an_acknowledged_cancel_must_end_its_order(self) -> None:
        cancel = Outcome("cancel", "a", 0, status=200)
        self.assertEqual(check(cancel, RecordedOrder(1, "Canceled")), [])
        self.assertEqual(check(cancel, ORDER), ["lost cancel"])

    def test_each_target_can_be_missed(self) -> None:
        bad = Outcome("public", "", 0, latency_s=0.1, failure="503")
        self.assertTrue(all(report.check_targets([ACKNOWLEDGED] * 999 + [bad], {}).values()))
        self.assertFalse(any(report.check_targets([ACKNOWLEDGED] * 98 + [bad] * 2, {"doubled": ["a"]}).values()))


# Its outcomes are in the order of completion.
GENERATOR = """
import json, sys, time
start_s = time.monotonic()
options = dict(word.split("=") for word in sys.argv[2:])
with open(options["--outcomes"], "w") as file:
    for due_s, failure in (0.01, None), (0, "503: <b>busy</b>"):
        print(json.dumps({"kind": "order", "cl_ord_id": "", "due_s": due_s, "failure": failure}), file=file)
print(json.dumps({"began_monotonic_s": start_s - 1, "generator_cpu_s": 0, "generator_cpu_share": 0}))
"""


class Loads(unittest.TestCase):
    def play(self, *faults: rest_load.Fault) -> rest_load.Run:
        program = Path(self.enterContext(tempfile.TemporaryDirectory()), "generator")
        program.write_text(f"#!{sys.executable}{GENERATOR}")
        program.chmod(0o755)
        # Python catches SIGINT before the script has read the clock.
        with patch.object(rest_load.Generator, "is_sending_or_has_exited", lambda it: it.child.process.wait() == 0):
            return rest_load.play_mix(program, 0, 100, 0.3, faults)

    def test_outcomes_are_in_the_order_of_the_schedule(self) -> None:
        self.assertEqual([outcome.failure for outcome in self.play().outcomes], ["503: busy", None])

    def test_faults_divide_the_run_into_equal_parts_on_the_clock_of_the_generator(self) -> None:
        first, second = self.play(lambda: "first", lambda: "second").kills
        self.assertEqual((first.victim, second.victim), ("first", "second"))
        self.assertTrue(1.099 < first.time_s < second.time_s and 1.199 < second.time_s < 60)

    def test_an_error_in_a_fault_ends_the_run(self) -> None:
        with self.assertRaises(LookupError):
            self.play(Mock(side_effect=LookupError))


def with_capacity(capacity: int) -> Callable[[int], Step]:
    return lambda rate: Step(rate, 1, 5, 5) if rate <= capacity else Step(rate, 500, 900, 900)


class Searches(unittest.TestCase):
    def test_the_result_is_just_below_the_capacity(self) -> None:
        for capacity in (200, 500, 1300, 3500, 19_000, 45_000):
            bracket, _ = search.search(with_capacity(capacity), 500)
            self.assertLessEqual(bracket.rate, capacity)
            self.assertGreater(bracket.rate, 0.93 * capacity)
            self.assertIn("The deployment was the limit", search.render_result(bracket, 0))

    def test_the_search_ends_if_every_rate_holds_or_none(self) -> None:
        self.assertIn("No higher rate", search.render_result(search.search(with_capacity(10**9), 500)[0], 0))
        self.assertIn("No step", search.render_result(search.search(with_capacity(0), 500)[0], 0))
        self.assertEqual(len(search.search(lambda rate: Step(rate, 1, 200), 20_000)[1]), search.STEPS_MAX)

    def test_a_step_that_may_have_stalled_is_repeated_once(self) -> None:
        for second_p99_ms, next_rate in (200, 707), (5, 2000):
            p99_ms = itertools.chain([5, 200, second_p99_ms], itertools.repeat(5))
            _, steps = search.search(lambda rate, p99_ms=p99_ms: Step(rate, 1, next(p99_ms)), 500)
            self.assertEqual([step.rate for step in steps[:4]], [500, 1000, 1000, next_rate])

    def test_one_failed_request_is_a_miss(self) -> None:
        self.assertFalse(Step(500, 1, 5, failed=1).holds)

    def test_a_step_has_the_result_of_the_generator(self) -> None:
        latencies = {"p50_ms": 1, "p99_ms": 5, "p99_without_lag_ms": 4}
        failure = "504: <h1>Gateway Time-out</h1>\nNo response\n"
        result = {**latencies, "requests": 1500, "failed": 2, "first_failure": failure, "generator_cpu_share": 0.25}
        with tempfile.TemporaryDirectory() as directory, patch.object(search, "IDLE_SAMPLES_MAX", 0):
            generator = Path(directory, "generator")
            generator.write_text(f"#!/bin/sh\ncat <<'END'\n{json.dumps(result)}\nEND\n")
            generator.chmod(0o755)
            step = search.measure_step(generator, 0, 500, 3)
        row = "| 500 | 1.0 | 5.0 | 4.0 | 25 | 2, such as 504: Gateway Time-out No response |"
        self.assertEqual(search.render_steps([step]).splitlines()[-1], row)

    def test_the_cpu_time_is_that_of_the_highest_step_that_holds(self) -> None:
        held = Step(1000, 1, 5, generator_cpu_share=0.02, requests=8000, cpu_s_by_group={"hosts": 0.4, "haproxy": 0.8})
        bracket, _ = search.search(lambda rate: held if rate == 1000 else with_capacity(1000)(rate), 500)
        self.assertIs(bracket.held, held)
        rows = ["| hosts | 50 |", "| haproxy | 100 |", "| whole deployment | 150 |", "| generator, not included | 20 |"]
        self.assertEqual(search.render_step_cpu_time(held).splitlines()[-4:], rows)

    def test_a_late_or_saturated_generator_is_named_as_the_limit(self) -> None:
        late = Step(500, 50, 200, p99_without_lag_ms=20)
        half_busy = Step(500, 50, 200, p99_without_lag_ms=200, generator_cpu_share=0.48)
        self.assertIn("GENERATOR", search.render_result(Bracket(failed=late), 0))
        self.assertIn("GENERATOR", search.render_result(Bracket(failed=half_busy), 0.5))
        self.assertNotIn("GENERATOR", search.render_result(Bracket(failed=half_busy), 0))


# For each line, it spends 0.1 s of CPU time itself, and as much in a child that ends and in a child that stays.
BUSY_SERVER = """
import os, pathlib, signal, sys, time
def work():
    end_s = time.process_time() + 0.1
    while time.process_time() < end_s:
        pass
pathlib.Path("/proc/self/comm").write_text("postgres")
print("ready", flush=True)
for _ in sys.stdin:
    work()
    if os.fork() == 0:
        work()
        os._exit(0)
    os.wait()
    if os.fork() == 0:
        work()
        print("done", flush=True)
        signal.pause()
"""


class CpuTimes(unittest.TestCase):
    def test_a_killed_server_counts_with_its_children_from_the_start_of_the_meter(self) -> None:
        with spawn("server", [sys.executable, "-c", BUSY_SERVER]) as server:

            def kill() -> str:
                server.kill()
                server.process.wait()
                return "server"

            server.wait_until_ready()
            server.ask("work")
            meter = cpu_time.CpuMeter()
            server.ask("work")
            meter.sample_before(kill)()
        self.assertAlmostEqual(meter.read_cpu_s_by_group()["PostgreSQL"], 0.3, delta=0.07)

    def test_a_spinner_ends_by_itself(self) -> None:
        subprocess.run([sys.executable, steal.SPINNER, "0.5", "0.05"], check=True, capture_output=True, timeout=30)

    def test_no_spinner_outlives_its_block(self) -> None:
        def count_children() -> int:
            return sum(process.parent_pid == os.getpid() for process in cpu_time.read_processes())

        before = count_children()
        with patch.object(os, "sched_setscheduler"), steal.steal_cores([min(os.sched_getaffinity(0))], 0.1, 30):
            self.assertEqual(count_children(), before + 1)
        self.assertEqual(count_children(), before)
