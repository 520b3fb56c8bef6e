"""`benchmark availability` finds planted faults, and its generator keeps the schedule. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import json
import os
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from unittest.mock import patch

from . import http_floor
from .availability import cpu_time, load, report, search, steal
from .availability.audit import Evidence, RecordedOrder, find_violations
from .availability.load import Generator, Outcome
from .availability.search import Step
from .processes import spawn

ACKNOWLEDGED = Outcome("order", "a", 0, status=200, web_order_id=1)
ORDER, OTHER_ORDER = RecordedOrder(1, "New"), RecordedOrder(2, "New")
OK = b'HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\n{"orderId":7}'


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


@contextmanager
def serve(respond: Callable[[socket.socket], object]) -> Iterator[int]:
    """Yields the port of an HTTP server that calls `respond` for each request, on a thread for each connection."""

    class Handler(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def handle(self) -> None:
            with suppress(ConnectionError):
                for line in self.rfile:
                    if line == b"\r\n":
                        respond(self.connection)

    class Server(socketserver.ThreadingTCPServer):
        request_queue_size = 128

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def respond_at_once(peer: socket.socket) -> None:
    peer.sendall(OK)


def failures(run: load.Run) -> list[str | None]:
    return [outcome.failure for outcome in run.outcomes]


class Loads(unittest.TestCase):
    def test_requests_are_sent_on_schedule_without_waiting_for_responses(self) -> None:
        arrivals_s = []
        all_arrived = threading.Barrier(10, timeout=5)

        def respond(peer: socket.socket) -> None:
            arrivals_s.append(time.monotonic())
            all_arrived.wait()
            peer.sendall(OK)

        with serve(respond) as port:
            generator = Generator(port)
            run = generator.play(100, 0.1, [])
        self.assertEqual(failures(run), [None] * 10)
        self.assertEqual([outcome.due_s for outcome in run.outcomes], [number / 100 for number in range(10)])
        for outcome, arrival_s in zip(run.outcomes, sorted(arrivals_s), strict=True):
            self.assertGreaterEqual(arrival_s - generator.start_s, outcome.due_s)

    def test_latency_includes_the_wait_for_a_connection(self) -> None:
        def respond(peer: socket.socket) -> None:
            time.sleep(0.05)
            peer.sendall(OK)

        with serve(respond) as port, patch.object(load, "CONNECTIONS_MAX", 1):
            last = Generator(port).play(100, 0.04, []).outcomes[-1]
        self.assertGreaterEqual(last.latency_s, 4 * 0.05 - last.due_s)

    def test_latency_includes_the_lag_of_the_generator(self) -> None:
        with serve(respond_at_once) as port:
            generator = Generator(port)
            with patch.object(generator.mix, "on_success", lambda _: time.sleep(0.3)):
                second = generator.play(5, 0.4, []).outcomes[1]
        self.assertGreaterEqual(second.latency_s, 0.1)
        self.assertGreaterEqual(second.latency_s, second.send_lag_s)

    def test_a_response_may_be_split_anywhere(self) -> None:
        def respond(peer: socket.socket) -> None:
            for byte in OK:
                peer.sendall(bytes([byte]))
                time.sleep(0.001)

        with serve(respond) as port, patch.object(load, "CONNECTIONS_MAX", 1):
            run = Generator(port).play(100, 0.03, [])
        self.assertEqual([outcome.web_order_id for outcome in run.outcomes], [7] * 3)

    def test_failures_are_counted_and_never_retried(self) -> None:
        busy = b"HTTP/1.1 503 \r\nConnection: close\r\nContent-Length: 11\r\n\r\n<b>busy</b>"
        responses = [b"", OK[:-1], busy, b"HTTP/1.1 200 OK\r\n\r\n"]

        def respond(peer: socket.socket) -> None:
            peer.sendall(responses.pop())
            peer.shutdown(socket.SHUT_WR)

        with serve(respond) as port:
            run = Generator(port).play(100, 0.04, [])
        expected = ["connection closed", "connection closed", "503: busy", "HTTP/1.1 200 without Content-Length"]
        self.assertCountEqual(failures(run), expected)

    def test_a_connection_that_the_server_has_closed_is_not_reused(self) -> None:
        def respond(peer: socket.socket) -> None:
            # The end of the stream arrives with the response.
            peer.send(OK, socket.MSG_MORE)
            peer.shutdown(socket.SHUT_WR)

        with serve(respond) as port:
            self.assertEqual(failures(Generator(port).play(4, 0.5, [])), [None, None])

    def test_a_refused_connection_is_a_failed_request(self) -> None:
        with socket.socket() as not_listening:
            not_listening.bind(("127.0.0.1", 0))
            run = Generator(not_listening.getsockname()[1]).play(100, 0.03, [])
        self.assertEqual(failures(run), ["[Errno 111] Connection refused"] * 3)

    def test_a_slow_connect_times_out_and_does_not_delay_the_schedule(self) -> None:
        # Linux drops handshakes beyond the backlog, and repeats them after a second.
        with socket.create_server(("127.0.0.1", 0), backlog=0) as listener, patch.object(load, "TIMEOUT_S", 0.2):
            run = Generator(listener.getsockname()[1]).play(100, 0.1, [])
        self.assertEqual(failures(run), ["no response within 0.2 s"] * 10)
        self.assertLess(max(outcome.send_lag_s for outcome in run.outcomes), 0.9)
        self.assertGreaterEqual(min(outcome.latency_s for outcome in run.outcomes), 0.2)

    def test_faults_divide_the_run_into_equal_parts(self) -> None:
        with serve(respond_at_once) as port:
            run = Generator(port).play(100, 0.3, [lambda: "first", lambda: "second"])
        times_s = {kill.victim: kill.time_s for kill in run.kills}
        self.assertGreater(times_s["first"], 0.099)
        self.assertGreater(times_s["second"], 0.199)

    def test_an_error_in_a_fault_ends_the_run(self) -> None:
        def fault() -> str:
            raise LookupError

        with serve(respond_at_once) as port, self.assertRaises(LookupError):
            Generator(port).play(100, 0.1, [fault])

    def test_stop_ends_the_sending_but_not_the_open_requests(self) -> None:
        stop = threading.Event()

        def respond(peer: socket.socket) -> None:
            stop.set()
            time.sleep(0.05)
            peer.sendall(OK)

        with serve(respond) as port:
            run = Generator(port).play(100, 60, [lambda: "never due"], stop)
        self.assertLess(len(run.outcomes), 3000)
        self.assertEqual({outcome.status for outcome in run.outcomes}, {200})
        self.assertEqual(run.kills, [])

    def test_the_floor_accepts_every_kind_of_request(self) -> None:
        with http_floor.started() as port:
            generator = Generator(port)
            generator.play(2000, 0.3, [])  # Cancels begin once enough orders rest.
            outcomes = generator.play(500, 0.2, []).outcomes
        self.assertEqual(Counter(outcome.status for outcome in outcomes), {200: 100})
        self.assertIn("cancel", {outcome.kind for outcome in outcomes})

    def test_a_second_run_repeats_no_client_order_id(self) -> None:
        with serve(respond_at_once) as port:
            generator = Generator(port)
            runs = [generator.play(100, 0.01, []) for _ in range(2)]
        self.assertEqual([run.outcomes[0].cl_ord_id for run in runs], ["o0", "o1"])


def with_capacity(capacity: int) -> Callable[[int], Step]:
    return lambda rate: Step(rate, 1, 5, 5) if rate <= capacity else Step(rate, 500, 900, 900)


class Searches(unittest.TestCase):
    def test_the_result_is_just_below_the_capacity(self) -> None:
        for capacity in (200, 500, 1300, 3500, 19_000, 45_000):
            steps = search.search(with_capacity(capacity), 500)
            self.assertLessEqual(search.highest_held_rate(steps), capacity)
            self.assertGreater(search.highest_held_rate(steps), 0.93 * capacity)
            self.assertIn("The deployment was the limit", search.render_result(steps, 0))

    def test_the_search_ends_if_every_rate_holds_or_none(self) -> None:
        self.assertIn("No higher rate", search.render_result(search.search(with_capacity(10**9), 500), 0))
        self.assertIn("No step", search.render_result(search.search(with_capacity(0), 500), 0))
        self.assertEqual(len(search.search(lambda rate: Step(rate, 1, 200), 20_000)), search.STEPS_MAX)

    def test_a_step_that_may_have_stalled_is_repeated_once(self) -> None:
        good = Step(500, 1, 5)
        stalled = Step(1000, 1, 200)
        self.assertEqual(search.choose_next_rate([good, stalled]), 1000)
        self.assertEqual(search.choose_next_rate([good, stalled, stalled]), 750)
        self.assertEqual(search.choose_next_rate([good, stalled, Step(1000, 1, 5)]), 2000)

    def test_one_failed_request_is_a_miss(self) -> None:
        self.assertFalse(Step(500, 1, 5, failed=1).holds())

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
        self.assertIs(search.highest_held_step([Step(500, 1, 5), held, Step(2000, 500, 900)]), held)
        rows = ["| hosts | 50 |", "| haproxy | 100 |", "| whole deployment | 150 |", "| generator, not included | 20 |"]
        self.assertEqual(search.render_step_cpu_time(held).splitlines()[-4:], rows)

    def test_a_late_or_saturated_generator_is_named_as_the_limit(self) -> None:
        late = Step(500, 50, 200, p99_without_lag_ms=20)
        half_busy = Step(500, 50, 200, p99_without_lag_ms=200, generator_cpu_share=0.48)
        self.assertIn("GENERATOR", search.render_result([late], 0))
        self.assertIn("GENERATOR", search.render_result([half_busy], 0.5))
        self.assertNotIn("GENERATOR", search.render_result([half_busy], 0))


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
