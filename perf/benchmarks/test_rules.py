"""Plants runs that would flatter portcullis, and expects each to be rejected or marked.

Run by `scripts/test benchmark-rules`. The load generator is replaced by prepared results, so nothing is measured.
"""

import io
import itertools
import random
import re
import signal
import sys
import tempfile
import unittest
from collections.abc import Callable, Iterator
from contextlib import nullcontext, redirect_stderr, redirect_stdout
from dataclasses import replace
from functools import partial
from pathlib import Path
from unittest.mock import Mock, patch

from . import (
    builds,
    cluster,
    cpu,
    curves,
    disk,
    engines,
    estimate,
    fix_open_loop,
    fix_servers,
    floor,
    latency,
    limits,
    page,
    readme,
    records,
    rounds,
    shadow,
    standing,
    stores,
    sustained,
    tables,
    threads,
    throughput,
    waiting,
    xdp,
)
from .bench import ROOT, WARM_UP_S, Bench, Cores, Result
from .commands import docs, goals
from .fan_out import block as fan_out
from .hosts import sweep, testbed
from .hosts.report import warnings as report_warnings
from .open_loop import OpenLoop, Point
from .processes import OutOfTime, fail, retry_once
from .rate_search import report
from .rate_search.lag import Sample
from .rate_search.search import Bracket, Plan, repeat_search, search
from .rate_search.verdict import MARKET_DATA_BEHIND, SHADOW_BEHIND, Trial
from .venue import Setup, Venue

CORES = Cores(client=1, server=0)
BENCH = Bench(Path("bin"), Path("scratch"), rounds=1, seconds=2, attempts=2, taskset=[], allowed_cores=[0, 1])
LOOP = OpenLoop(CORES, rates=[50_000], settings=[])
PAIR = [fix_servers.SERVERS["portcullis"], fix_servers.FLOOR]


def times(p50_us: int, p99_us: int) -> Result:
    return {"p50_ns": p50_us * 1000, "p99_ns": p99_us * 1000, "p99_9_ns": p99_us * 1100, "max_ns": p99_us * 2000}


def responder(p50_us: int = 12, p99_us: int = 57, rate: int = 50_000, seconds: int = 2) -> Result:
    """By default, a quiet floor."""
    return {
        **{measure: times(p50_us, p99_us) for measure in ("wire", "latency", "client_late")},
        **dict.fromkeys(("rate", "due_per_s", "answered_per_s"), rate),
        **dict.fromkeys(("lost", "unstamped", "client_busy_ns_per_request"), 0),
        "venue_cpu_ns_per_request": 10**9 // rate,
        "answered": rate * seconds,
        "steal_ms": 340,
        "spread": {"window_s": 1},
        "venue_cpu_ns_per_request_by_thread": {"hot": 1000},
    }


def venue(run: Result | None = None, lag: int = 40, catch_up_ms: int = 10, idle: str = waiting.POLLING) -> Result:
    background = {"shadow_lag_commands_p50": lag, "shadow_catch_up_ms": catch_up_ms}
    return (run or responder(40, 900)) | {
        "background": background | {"shadow_lag_commands_max": 16_000, "snapshots": 1, "segments_reused": 1},
        "venue": [f"placement   fused (one hot thread) · 2 cores · {idle}"],
        "verified": None,
    }


def beside(its_floor: Result, run: Result | None = None) -> Result:
    """The result of `load --with-floor`."""
    ratios = {"p50": 3.3, "p99": 15.8, "p99_9": 7.7}
    return (run or venue()) | {"floor": its_floor, "ratio": {"wire": ratios, "latency": ratios}}


def closed_loop() -> str:
    bench = replace(BENCH, rounds=6)
    return fix_servers.report(bench, PAIR, fix_servers.measure(bench, CORES, PAIR))


class Planted(unittest.TestCase):
    def setUp(self) -> None:
        self.errors = self.enterContext(redirect_stderr(io.StringIO()))
        self.load = self.enterContext(patch.object(Bench, "load"))
        self.enterContext(patch.object(fix_servers, "running", lambda *_: nullcontext(fix_servers.Rival(0, []))))

    def plant(self, *results: Result) -> None:
        self.load.side_effect = results

    def plant_closed_loop(self, its_floor: Result, run: Result, idle: str = waiting.POLLING) -> None:
        started = Venue([], venue(idle=idle)["venue"], ["venue"], [])
        self.start_venue = self.enterContext(patch.object(Venue, "running", return_value=nullcontext(started)))
        self.catch_up = self.enterContext(patch.object(Venue, "catch_up_s", return_value=0))
        self.enterContext(patch("os.kill"))
        self.load.side_effect = lambda options, **_: run if "venue" in options else its_floor

    def page_with(self, block: str, text: str) -> Path:
        """A copy of both pages, with this text in a block of the first."""
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        file.write_text((ROOT / "docs/performance.md").read_text())
        file.with_name(page.SERVICES).write_text((ROOT / "docs" / page.SERVICES).read_text())
        page.replace(file, block, cpu.with_note(text, cpu.of_block(file, block)))
        return file

    def assert_rejected(self, benchmark: Callable[[], object], *evidence: str) -> None:
        with self.assertRaises(SystemExit) as ended:
            benchmark()
        self.assertEqual(ended.exception.code, 1)
        for text in [*evidence, "\n  fix: "]:
            self.assertIn(text, self.errors.getvalue())


class DisturbedFloor(Planted):
    def sustained(self) -> str:
        return sustained.generate(BENCH, LOOP, 60)

    def test_a_quiet_floor_gives_all_ratios_at_the_first_attempt(self) -> None:
        self.plant(beside(responder()))
        self.assertIn("| ratio | 3.3 | 16 |  |", self.sustained())

    def test_a_long_tail_is_rejected_after_the_last_attempt(self) -> None:
        self.plant(*[beside(responder(14, 685))] * 2)
        self.assert_rejected(self.sustained, "685 µs is more than 10 times its p50 of 14 µs", "steal time: 340 ms")
        self.assertEqual(self.load.call_count, BENCH.attempts)

    def test_a_quiet_repeat_replaces_the_disturbed_run(self) -> None:
        self.plant(beside(responder(14, 685)), beside(responder()))
        self.assertIn("| wire of the floor, µs | 12 | 57 |", self.sustained())

    def test_a_floor_far_above_its_quiet_seconds_is_rejected(self) -> None:
        run = responder(14, 130)
        each = [20_000, 50_000, None, 140_000, 150_000]
        run["spread"]["wire_p99"] = {"each_ns": each, "min_ns": 20_000, "median_ns": 140_000, "max_ns": 150_000}
        self.plant(*[beside(run)] * 2)
        self.assert_rejected(self.sustained, "130 µs is more than 2 times its own best of 50 µs")

    def test_a_floor_that_shares_its_core_is_rejected_although_its_tail_is_short(self) -> None:
        self.plant(*[beside(responder(35, 300) | {"venue_cpu_ns_per_request": 10_000})] * 2)
        self.assert_rejected(self.sustained, "round 1: it had 50 % of its core")

    def test_the_page_gets_neither_a_disturbed_floor_nor_a_ratio_to_it(self) -> None:
        self.plant(*[beside(responder(14, 685))] * 2)
        bench = replace(BENCH, omitted_floors=[])
        text = sustained.generate(bench, LOOP, 60)
        self.assertEqual(bench.omitted_floors, ["sustained load"])
        for row in ("| ratio", "| wire of the floor"):
            self.assertNotIn(row, text)

    def test_no_round_is_repeated_when_the_time_is_up(self) -> None:
        self.plant(beside(responder(14, 685)))
        self.assert_rejected(lambda: sustained.generate(replace(BENCH, repeat_until=0), LOOP, 60), "attempt 1 of 2")

    def test_a_venue_that_beats_the_floors_throughput_is_rejected(self) -> None:
        self.plant_closed_loop(responder(rate=500_000), responder(39, 104, rate=652_000))
        self.assert_rejected(closed_loop, "500 000 requests/s are below the venue's 652 000")

    def test_a_quiet_closed_loop_gives_its_floor(self) -> None:
        self.plant_closed_loop(responder(rate=800_000), responder(36, 104, rate=600_000))
        self.assertIn("| floor | nothing | busy polling | 1 | 800 000 (800 000 to 800 000) |", closed_loop())

    def test_an_old_build_takes_part_in_the_closed_loop(self) -> None:
        old = replace(BENCH, programs=Path("old"))
        self.plant_closed_loop(responder(), responder())
        servers = [fix_servers.VENUE, fix_servers.OLD]
        results = fix_servers.measure(BENCH, CORES, servers, old=old)
        self.assertEqual([call.args[0] for call in self.start_venue.call_args_list], [BENCH, old])
        for result in results[fix_servers.OLD.name]:
            result["answered_per_s"] /= 2
        text = " ".join(fix_servers.report(BENCH, servers, results).split())
        self.assertIn("The rate with `process` is 2.00 (too few rounds) of the old build's.", text)

    def test_a_curve_marks_a_disturbed_floor(self) -> None:
        text = curves.table({"floor": [Point(10_000, [responder()]), Point(50_000, [responder(14, 622)])]})
        self.assertIn("| floor | 10 000 |", text)
        self.assertIn("| floor (disturbed) | 50 000 |", text)

    def test_a_skeleton_is_judged_before_and_after_its_round(self) -> None:
        quiet = {"skeleton": times(20, 50), "durable_write": times(100, 200)}
        result = {"order_to_ack": times(200, 900), "floor_before": quiet, "floor_after": quiet}
        self.assertEqual(floor.skeleton_disturbance(result), "")
        result["floor_after"] = quiet | {"durable_write": times(100, 700)}
        self.assertIn("after the round, its p99 of 750 µs", floor.skeleton_disturbance(result))


class IdleStrategy(Planted):
    def test_a_venue_that_does_not_poll_is_rejected_in_the_closed_loop(self) -> None:
        self.plant_closed_loop(responder(), responder(), idle="spin 0, yield 60, then block")
        self.assert_rejected(closed_loop, "waits with `spin 0, yield 60, then block`")

    def test_polling_on_the_core_of_the_client_is_rejected(self) -> None:
        self.assert_rejected(lambda: fix_servers.measure(BENCH, Cores(0, 0), PAIR), "would share core 0")

    def test_the_venue_and_the_floor_are_told_to_poll_and_face_the_same_pinned_client(self) -> None:
        self.plant_closed_loop(responder(), responder(40, 900))
        self.assertEqual(closed_loop().count(f"| {waiting.POLLING} |"), 2)
        commands = [" ".join(map(str, call.args[0])) for call in self.load.call_args_list]
        self.assertTrue(all("--cores 1,0" in command for command in commands))
        self.assertIn("host.waiting=poll", self.start_venue.call_args.args[1].settings)
        assert fix_servers.FLOOR.command
        self.assertIn("--spin", fix_servers.FLOOR.command(fix_servers.Launch(BENCH, "1", "", "")))


def two_speeds(seed: int) -> Iterator[float]:
    """The slowdown of each turn: the machine switches between two speeds, 1.5 times apart, and jitters by 3 %."""
    generator = random.Random(seed)
    is_slow = False
    while True:
        if generator.random() < 0.1:
            is_slow = not is_slow
        yield (1.5 if is_slow else 1) * generator.gauss(1, 0.03)


class ShuffledRounds(unittest.TestCase):
    def intervals(self, planted_ratio: float) -> list[tuple[float, float]]:
        """Of 100 comparisons of 60 rounds, each with a third server between the turns."""
        found = []
        for seed in range(100):
            machine = two_speeds(seed)

            def measure(cost: float, _seed: int, machine: Iterator[float] = machine) -> float:
                return cost * next(machine)

            costs = {"new": planted_ratio, "old": 1, "floor": 0.6}
            turns = {name: rounds.Turn([], partial(measure, cost)) for name, cost in costs.items()}
            times = rounds.play(replace(BENCH, rounds=60), "", turns)
            interval = estimate.of_ratio(times["new"], times["old"]).interval
            assert interval
            found.append(interval)
        return found

    def test_five_percent_are_resolved_on_a_machine_with_two_speeds(self) -> None:
        intervals = self.intervals(0.95)
        self.assertGreaterEqual(sum(high < 1 for _, high in intervals), 98)
        self.assertGreaterEqual(sum(low <= 0.95 <= high for low, high in intervals), 92)

    def test_equal_servers_differ_no_more_often_than_the_confidence_allows(self) -> None:
        self.assertGreaterEqual(sum(low <= 1 <= high for low, high in self.intervals(1)), 92)

    def test_the_interval_is_that_of_the_sign_test(self) -> None:
        self.assertEqual(estimate.of_median(range(1, 7)).interval, (1, 6))
        self.assertEqual(estimate.of_median(range(1, 101)).interval, (40, 61))
        self.assertEqual(estimate.of_median(range(1, 6)).cell(str), "3 (too few rounds)")

    def test_every_order_occurs_and_every_run_has_the_same_orders(self) -> None:
        first, second = (list(itertools.islice(rounds.shuffled("abc"), 60)) for _ in range(2))
        self.assertEqual(first, second)
        self.assertEqual(set(map(tuple, first)), set(itertools.permutations("abc")))

    def test_only_the_measured_server_runs_and_a_round_has_one_seed(self) -> None:
        running: set[int] = set()

        def kill(pid: int, number: int) -> None:
            if number == signal.SIGCONT:
                running.add(pid)
            else:
                running.remove(pid)

        turns = {pid: rounds.Turn([pid], lambda seed: (seed, set(running))) for pid in (7, 8)}
        with patch("os.kill", kill):
            seen = rounds.play(replace(BENCH, rounds=2), "", turns)
        self.assertEqual(seen, {pid: [(1, {pid}), (2, {pid})] for pid in (7, 8)})

    def test_a_thread_that_never_ran_in_the_old_build_has_no_ratio(self) -> None:
        self.assertEqual(builds.cells([1] * 6, [0] * 6, str)[-1], "-")
        self.assertEqual(builds.cells([1] * 6, [4] * 6, str)[-1], "0.250 (0.250 to 0.250)")


class OpenLoopServers(Planted):
    """A server's only option is its name, by which its result is looked up."""

    OLD_BENCH = replace(BENCH, programs=Path("old"))
    VETH = xdp.Network("veth", prefix=["veth"])

    def setUp(self) -> None:
        super().setUp()
        self.idle_strategy = waiting.POLLING
        self.results = {
            "bin": responder(24, 80),
            "old": responder(30, 160),
            "Philadelphia": responder(20, 64),
            "floor": responder(),
        }
        self.load.side_effect = lambda options, prefix, **_: self.results[" ".join([*prefix, options[0]])]
        self.obstacle = self.enterContext(patch.object(xdp, "obstacle", return_value=None))
        self.enterContext(patch.object(xdp, "veth", lambda **_: nullcontext(self.VETH)))
        self.enterContext(patch.object(Venue, "running", self.start_venue))
        self.enterContext(patch.object(fix_servers, "running", self.start_rival))
        self.enterContext(patch.object(Venue, "wait_until_idle"))
        self.enterContext(patch("os.kill"))

    def start_venue(self, bench: Bench, setup: Setup) -> nullcontext[Venue]:
        name = f"{bench.programs.name} {setup.transport}".removesuffix(" auto")
        return nullcontext(Venue([], [f"placement   fused · {self.idle_strategy}"], [name], []))

    def start_rival(self, _: Bench, __: Cores, server: fix_servers.Server, *___: object) -> nullcontext[object]:
        return nullcontext(fix_servers.Rival(0, [server.name]))

    def generate(self) -> str:
        return self.table(fix_open_loop.LOOPBACK, "portcullis", "philadelphia", "floor")

    def table(self, comparison: fix_open_loop.Comparison, *keys: str) -> str:
        text = fix_open_loop.generate(replace(BENCH, rounds=6), LOOP, comparison, keys, old=self.OLD_BENCH)
        return re.sub(r" \([\d.]+ to [\d.]+\)", "", text)

    def test_each_server_is_divided_by_philadelphia(self) -> None:
        self.assertIn("| 80 | 1.20 | 1.25 |\n| Philadelphia |", self.generate())

    def test_the_new_build_is_divided_by_the_old_one(self) -> None:
        self.assertIn("| portcullis, process | 50 000 | 0.80 | 0.50 |", self.generate())

    def test_no_load_scrapes_a_server(self) -> None:
        self.generate()
        words = {word for call in self.load.call_args_list for word in call.args[0]}
        self.assertEqual(words & {"--start", "--metrics", "--watch"}, set())

    def test_from_afar_an_old_venue_alone_is_divided_by_its_unpaused_times_and_by_all(self) -> None:
        self.results = {
            "veth Philadelphia": responder(20, 100) | {"unpaused": {"share": 0.9, "wire": times(15, 24)}},
            "veth old xdp": responder(18, 200) | {"unpaused": {"share": 0.75, "wire": times(12, 36)}},
            "veth old uring": responder(30, 300) | {"unpaused": None},
        }
        text = self.table(fix_open_loop.AFAR, "philadelphia")
        self.assertIn("| portcullis, AF_XDP, old build | 50 000 | 12 | 36 | 0.80 | 1.50 | 0.90 | 2.00 | 75 |", text)
        self.assertIn("| portcullis, io_uring, old build | 50 000 |  |  |  |  | 1.50 | 3.00 | 0 |", text)
        self.assertTrue(all("--bypass" in call.args[0] for call in self.load.call_args_list))

    def test_without_root_nothing_is_measured_from_afar(self) -> None:
        self.obstacle.return_value = "it needs root"
        self.assert_rejected(lambda: self.table(fix_open_loop.AFAR), "because it needs root")

    def test_a_floor_above_the_venue_is_rejected(self) -> None:
        self.results["floor"] = responder(14, 90)
        self.assert_rejected(self.generate, "p99 of 90 µs is above the venue's 80 µs")

    def test_a_venue_that_does_not_poll_is_rejected(self) -> None:
        self.idle_strategy = "spin 0, yield 60, then block"
        self.assert_rejected(self.generate, "waits with `spin 0, yield 60, then block`")


class ShadowEngine(Planted):
    def saturation(self, *rounds: Result) -> str:
        return Point(50_000, list(rounds)).saturation

    def test_a_growing_lag_in_any_round_is_saturation(self) -> None:
        self.assertEqual(self.saturation(venue(), venue(), venue(lag=2000)), "saturated, shadow engine behind")

    def test_a_lag_that_begins_late_is_saturation(self) -> None:
        self.assertEqual(self.saturation(venue(catch_up_ms=400)), "saturated, shadow engine behind")

    def test_a_pause_and_a_server_without_a_shadow_engine_are_not(self) -> None:
        self.assertEqual(self.saturation(venue(), responder(), responder() | {"background": None}), "")

    def test_a_sustained_run_is_rejected(self) -> None:
        self.plant(beside(responder(), venue(responder(40, 900, seconds=60), lag=750_000)))
        self.assert_rejected(lambda: sustained.generate(BENCH, LOOP, 60), "shadow engine behind")

    def test_its_catching_up_counts_against_a_burst(self) -> None:
        self.plant_closed_loop(responder(), responder(40, 900))
        self.catch_up.return_value = rounds.RESUME_S + BENCH.seconds
        self.assertIn("| 25 000 (25 000 to 25 000) |", closed_loop())

    def test_the_other_closed_loops_are_watched_and_marked(self) -> None:
        self.enterContext(patch.object(Bench, "new_venue", return_value=[]))
        self.enterContext(patch.object(cluster.rivals, "has_java", return_value=False))
        for generate in (
            lambda: throughput.generate(BENCH),
            lambda: cluster.report(BENCH, cluster.measure(BENCH)),
            goals.Goals(BENCH, CORES, None).pipelined,
        ):
            self.load.return_value = venue() | {"order": times(40, 900)}
            self.assertNotIn("‡", generate())
            self.load.return_value |= venue(lag=30_000)
            self.assertRegex(generate(), r"\| 50 000 (\(too few rounds\) )?‡ \|")
            self.assertIn("--watch", self.load.call_args.args[0])

    def test_a_figure_that_was_not_watched_is_rejected(self) -> None:
        self.assert_rejected(lambda: shadow.mark([responder()]), "--watch")

    def test_a_lag_that_remains_after_another_clients_load_is_found(self) -> None:
        with patch.object(shadow, "read_metrics", return_value={shadow.LAG_METRIC: 9}):
            self.assertFalse(shadow.catches_up(0, load_s=1))


def trial(
    rate: int = 100_000, seconds: float = 30, lag_s: Callable[[float], float] = lambda _: 0, snapshot_s: float = 7
) -> Trial:
    """`lag_s`: the lag by elapsed time. `snapshot_s`: the snapshot interval; one also precedes the load."""
    result = venue(responder(rate=rate), catch_up_ms=round(1000 * lag_s(seconds))) | {"book": 1000}
    result["venue_cpu_ns_per_request_by_thread"] = {"portcullis": 2000, "shadow engine": 2500, "snapshots": 100}
    result["venue_wait_ns_per_request_by_thread"] = {}

    def sample(at_s: float) -> Sample:
        start = 1000 + WARM_UP_S * rate
        snapshot = start - 1 + at_s // snapshot_s * snapshot_s * rate
        return Sample(round(start + at_s * rate), round(lag_s(at_s) * rate), round(snapshot))

    under_load = [sample(quarter / 4) for quarter in range(int(4 * seconds))]
    return Trial(rate, seconds, result, [*under_load, replace(sample(seconds), lag=0)])


def sawtooth(at_s: float) -> float:
    """A pause of 2 s every 7 s, and 4 s to recover. A run of 30 s ends at a peak."""
    phase_s = at_s % 7
    return max(min(phase_s, 3 - phase_s / 2), 0)


class SustainedVerdict(unittest.TestCase):
    def changed(self, **fields: object) -> Trial:
        return replace(trial(), result=trial().result | fields)

    def test_a_sawtooth_holds_wherever_the_run_ends(self) -> None:
        for seconds in range(28, 36):
            self.assertEqual(trial(seconds=seconds, lag_s=sawtooth).failure, "")

    def test_a_growing_lag_fails_although_it_stays_below_that_sawtooth(self) -> None:
        self.assertEqual(trial(lag_s=lambda at_s: 0.02 * at_s).failure, SHADOW_BEHIND)

    def test_a_sawtooth_with_rising_troughs_fails(self) -> None:
        self.assertEqual(trial(lag_s=lambda at_s: sawtooth(at_s) + 0.02 * at_s).failure, SHADOW_BEHIND)

    def test_a_lag_that_begins_late_fails(self) -> None:
        self.assertEqual(trial(lag_s=lambda at_s: max(at_s - 24, 0) / 2).failure, SHADOW_BEHIND)

    def test_a_shadow_engine_that_stops_reporting_fails(self) -> None:
        self.assertEqual(replace(trial(), samples=trial().samples[:40]).failure, SHADOW_BEHIND)

    def test_a_first_snapshot_at_the_end_neither_fails_nor_counts(self) -> None:
        late = trial(lag_s=lambda at_s: max(at_s - 28, 0), snapshot_s=29)
        self.assertEqual((late.failure, late.snapshots), ("", 0))

    def test_a_lost_request_fails(self) -> None:
        self.assertIn("lost", self.changed(lost=1).failure)

    def test_late_market_data_fails(self) -> None:
        self.assertEqual(self.changed(market_data_catch_up_ms=900).failure, MARKET_DATA_BEHIND)
        self.assertEqual(self.changed(market_data_catch_up_ms=20).failure, "")

    def test_a_dropped_subscriber_fails(self) -> None:
        dropped = self.changed(market_data_catch_up_ms=0, market_data_failure="the venue has closed the connection")
        self.assertEqual(dropped.failure, MARKET_DATA_BEHIND)

    def test_a_p99_above_ten_milliseconds_fails(self) -> None:
        for p99_us, failure in ((10_000, ""), (10_001, "the p99 is above 10 ms"), (435_000, "the p99 is above 10 ms")):
            self.assertEqual(self.changed(latency=times(900, p99_us)).failure, failure)

    def test_a_missed_rate_fails_and_names_its_bottleneck(self) -> None:
        for hot_ns, generator_ns, expected in (
            (10_500, 3000, "hot thread"),
            (3000, 10_500, "generator"),
            (8000, 8000, "shared cores"),
            (3000, 3000, "I/O or stalls"),
        ):
            missed = self.changed(answered_per_s=90_000, client_busy_ns_per_request=generator_ns)
            missed.result["venue_cpu_ns_per_request_by_thread"] = {"engine": hot_ns, "shadow engine": 5000}
            self.assertIn("not achieved", missed.failure)
            self.assertEqual(missed.bottleneck(cores=2), expected)

    def test_a_slow_shadow_engine_differs_from_one_that_waited(self) -> None:
        for cpu_ns, wait_ns, suffix in ((9500, 5000, ""), (4000, 500, ""), (4000, 6000, " waiting for a core")):
            behind = trial(lag_s=lambda at_s: at_s / 10)
            behind.result["venue_cpu_ns_per_request_by_thread"]["shadow engine"] = cpu_ns
            behind.result["venue_wait_ns_per_request_by_thread"] = {"shadow engine": wait_ns}
            self.assertEqual(behind.bottleneck(cores=2), f"shadow engine{suffix}")

    def test_a_slow_generator_differs_from_a_thread_that_waited(self) -> None:
        for cpu_ns, wait_ns, hot_wait_ns, expected in (
            (10_500, 0, 9000, "generator"),
            (3000, 7500, 0, "generator waiting for a core"),
            (3000, 0, 9000, "hot thread waiting for a core"),
        ):
            missed = self.changed(
                answered_per_s=90_000,
                tick_us=1000,
                client_busy_ns_per_request=cpu_ns + wait_ns,
                client_cpu_ns_per_request=cpu_ns,
                client_wait_ns_per_request=wait_ns,
                venue_wait_ns_per_request_by_thread={"portcullis": hot_wait_ns},
            )
            self.assertEqual(missed.bottleneck(cores=2), expected)


class SustainedSearch(Planted):
    def search(self, capacity: int, first_rate: int = 200_000, snapshot_s: float = 7) -> Bracket:
        self.runs = 0

        def run_trial(rate: int, seconds: float) -> Trial:
            self.runs += 1
            return trial(rate, seconds, lambda at_s: at_s / 10 if rate > capacity else 0, snapshot_s)

        return search(Plan(), first_rate, run_trial)

    def publish(self, bracket: Bracket) -> str:
        searches = {("FIX", "disk"): [bracket]}
        text = report.render(BENCH, Plan(), searches)
        report.require_confirmed(searches, evidence=text)
        return text

    def test_the_capacity_is_bracketed_in_few_runs_from_either_side(self) -> None:
        for first_rate, runs_max in ((200_000, 4), (300_000, 5), (20_000, 11), (2_000_000, 11)):
            found = self.search(222_000, first_rate)
            self.assertTrue(found.held.rate <= 222_000 < found.failed.rate <= 1.05 * found.held.rate)
            self.assertLessEqual(self.runs, runs_max)

    def test_the_tables_have_the_limit_and_the_cpu_times(self) -> None:
        text = self.publish(self.search(222_000))
        self.assertIn("| FIX, disk | 10 ms | 219 000 | 12 | 57 | 30 | 4 | 229 000 | shadow engine |", text)
        self.assertIn("| `snapshots` | 0.10 |", text)

    def test_a_search_that_agrees_with_the_first_takes_two_runs(self) -> None:
        first = self.search(222_000, snapshot_s=45)
        run = Mock(side_effect=lambda rate, s: trial(rate, s, lambda at_s: at_s / 10 * (rate > 222_000), 45))
        self.assertEqual([found.rate for found in repeat_search(Plan(), 200_000, run)], [first.rate] * 3)
        self.assertEqual(run.call_count, self.runs + 4)

    def test_ticks_are_sent_and_stated(self) -> None:
        for plan, has_ticks in ((Plan(), True), (Plan(tick_us=0), False)):
            self.assertEqual("--tick-us" in plan.load_options(1000), has_ticks)
            self.assertEqual("ticks of 1 ms" in report.notes(BENCH, plan).replace("\n", " "), has_ticks)

    def test_the_headline_is_the_median_run_of_the_realistic_flow_once_it_is_measured(self) -> None:
        file = self.page_with("realistic-rate", "Not measured yet.")
        self.assertNotIn("Highest FIX rate", readme.headline(file))

        brackets = [Bracket(trial(rate)) for rate in (90_000, 60_000, 70_000)]
        brackets[2].held.result["latency"] = times(900, 7500)
        page.replace(file, "realistic-rate", report.render(BENCH, Plan(), {("FIX", "process"): brackets}))
        self.assertIn("| 70 000 (60 000 to 90 000) | 900 | 7500 |", file.read_text())
        self.assertIn("99 % within 10 ms | 70 000 requests/s |", readme.headline(file))

    def test_a_run_without_a_snapshot_is_lengthened(self) -> None:
        held = self.search(222_000, snapshot_s=45).held
        self.assertEqual((held.seconds, held.snapshots), (60, 1))

    def test_a_rate_without_any_snapshot_is_not_published(self) -> None:
        self.assert_rejected(lambda: self.publish(self.search(222_000, snapshot_s=999)), "unconfirmed: no snapshot")

    def test_the_search_ends_if_no_rate_holds(self) -> None:
        self.assert_rejected(lambda: self.publish(self.search(0)), "no rate held")

    def test_only_a_large_book_changes_the_configuration(self) -> None:
        self.assertEqual(Plan().all_settings(), [])
        self.assertEqual(Plan(book=1_000_000).all_settings(), ["limits.orders_max=1300000"])


class Hosts(Planted):
    def hosts(self, flow: str, threads: int = 1) -> testbed.Testbed:
        host = Mock(cores=[0, 1, 2, 3], address="venue", programs=Path("bin"), call=lambda _: {})
        return testbed.Testbed(BENCH, host, [host], Cores(2, 3), 16, "process", {}, flow, threads)

    def test_several_threads_get_as_many_cores(self) -> None:
        hosts = self.hosts("realistic", threads=2)
        command = " ".join(map(str, hosts.load_command(1000)))
        self.assertRegex(command, "^taskset -c 2,1 .*--mix realistic .*--market-data venue:9003 --threads 2$")
        self.assertNotIn("--cores", command)
        self.assertEqual(hosts.spare_client_cores, [0, 3])

    def test_the_report_names_the_rate_that_exceeds_an_allowance_of_ec2(self) -> None:
        hosts, results, counters = self.hosts("realistic"), sweep.Results(is_complete=True), {"pps": 5, "bw_in": 9}
        self.enterContext(patch.multiple(hosts.client, name="one", call=lambda _: counters))
        for measurement, packets in (("low", 0), ("high", 3), ("high", 4)):
            with sweep.counting_allowances(hosts, measurement, results):
                counters["pps"] += packets
        self.assertEqual(list(report_warnings(results)), ["EC2 has queued or dropped packets of high: 7 pps on one"])

    def test_the_realistic_flow_has_no_floor(self) -> None:
        self.enterContext(patch.object(sweep, "measure", return_value=venue()))
        for flow, has_floor in (("order-cancel", True), ("realistic", False)):
            results = sweep.Results()
            sweep.sweep(self.hosts(flow), ["mio"], [50_000], results)
            self.assertEqual(curves.FLOOR in results.orders, has_floor)
            self.assertIn("mio", curves.table(results.orders))


class Ranges(Planted):
    def test_one_round_has_no_range(self) -> None:
        self.assertEqual(tables.with_range([39]), "39")

    def test_engines_are_compared_within_each_round(self) -> None:
        yielding, blocking = engines.PIPELINES
        rounds = {"engine": [400.0, 500, 400] * 2, yielding: [800.0, 900, 740] * 2, blocking: [900.0, 650, 990] * 2}
        self.assertIn("| 1.85 (1.30 to 2.00) |", engines.report(BENCH, {"flow": rounds}))

    def test_a_bad_round_shows_in_every_table_of_servers(self) -> None:
        rounds = [venue(responder(p50_us, 900)) for p50_us in (40, 95, 38) * 2]
        for text in (
            cluster.report(BENCH, {"portcullis": rounds}),
            " ".join(Point(50_000, rounds).cells()),
            " ".join(Point(50_000, rounds).brief_cells()),
        ):
            self.assertIn("40 (38 to 95)", text)


class Disk(Planted):
    def generate(self, file_system: str) -> str:
        with patch(f"{__package__}.bench.run", return_value=f"{file_system}\n"):
            return disk.generate(BENCH, LOOP)

    def test_the_venue_waits_for_the_device(self) -> None:
        self.plant(venue())
        self.assertIn("| 50 000 | 40 | 900 |", self.generate("xfs"))
        self.assertIn("disk", self.load.call_args.args[0])

    def test_a_directory_in_memory_is_rejected(self) -> None:
        self.assert_rejected(lambda: self.generate("tmpfs"), "is in memory")


class Page(Planted):
    def test_the_page_has_every_block(self) -> None:
        for name in docs.BLOCKS.keys() - docs.UNPUBLISHED:
            file = docs.page_of(name, ROOT / "docs/performance.md")
            assert file is not None
            page.check(file, [name])

    def test_the_readme_has_the_figures_of_the_page(self) -> None:
        source = ROOT / "docs/performance.md"
        self.assertIn(readme.headline(source), (ROOT / "README.md").read_text())

    def test_the_page_names_the_rivals_that_its_tables_have_ahead(self) -> None:
        source = ROOT / "docs/performance.md"
        self.assertIn(standing.generate(source), source.read_text())

    def test_a_median_that_no_other_round_repeats_is_left_out(self) -> None:
        self.assertEqual(tables.with_range([90, 100, 900]), "100 (90 to 900)")
        self.assertEqual(tables.with_range([50, 100, 900]), "50 to 900")

    def page_with_open_loop(self, *rows: str) -> Path:
        header = ["| server | requests/s | wire p50 µs | wire p99 µs |", "| --- | --- | --- | --- |"]
        return self.page_with("fix-open-loop", "\n".join([*header, *rows]))

    def test_a_rival_without_figures_has_no_row_and_no_cell_is_empty(self) -> None:
        file = self.page_with_open_loop(
            "| floor | 10 000 | 1 | 2 |",
            "| Philadelphia | 10 000 | 3 (2 to 4) | 4 |",
            "| portcullis, process | 10 000 | 5 | 6 to 12 000 |",
        )
        headline = readme.headline(file)
        self.assertIn("portcullis, median | 5 µs |\n| FIX round trip of Philadelphia, median | 3 µs |\n", headline)
        self.assertIn("portcullis, 99th percentile | up to 12 000 µs |\n", headline)
        self.assertNotRegex(headline, r"Artio|\| –? ?\|")

    def test_a_rival_is_ahead_by_its_median_and_behind_only_by_its_whole_range(self) -> None:
        file = self.page_with_open_loop(
            "| floor | 10 000 | 1 | 2 |",
            "| Philadelphia | 10 000 | 3 (2 to 9) | 7 to 90 |",
            "| Artio with its log | 10 000 | 6 (4 to 7) | 9 |",
            "| portcullis, process | 10 000 | 5 | 6 to 8 |",
            "| Philadelphia | 25 000 | 30 | 40 |",
            "| portcullis, process | 25 000 (saturated, shadow engine behind) | 5 | 6 |",
        )
        table = standing.generate(file)
        self.assertIn("10 000 requests/s, p50](#fix-servers) | Philadelphia | Artio with its log | – |", table)
        self.assertIn("10 000 requests/s, p99](#fix-servers) | Philadelphia | – | Artio with its log |", table)
        self.assertIn("25 000 requests/s, p50](#fix-servers) | Philadelphia | – | – |", table)
        self.assertNotIn("floor", table)

    def test_a_rival_with_a_higher_rate_is_ahead(self) -> None:
        rows = [["a", "0.80 to 2.00"], ["b", "1.50 (0.90 to 3.00)"], ["c", "1.50 (1.10 to 3.00)"]]
        table = standing.generate(self.page_with("engines", tables.table(["flow", "throughput ratio"], rows)))
        self.assertIn("a](#matching-engines) | exchange-core | – | – |", table)
        self.assertIn("b](#matching-engines) | – | exchange-core | – |", table)
        self.assertIn("c](#matching-engines) | – | – | exchange-core |", table)

    def test_the_headline_takes_no_burst_rate_from_the_closed_loop(self) -> None:
        headline = readme.headline(ROOT / "docs/performance.md")
        self.assertEqual(readme.headline(self.page_with("fix-servers", "Not measured yet.")), headline)

    def test_a_failed_block_is_listed_and_does_not_stop_the_next(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        blocks = {
            "rejected": docs.Block(1, lambda *_: fail("a cause", "a fix")),
            "broken": docs.Block(1, lambda *_: str(1 / 0)),
            "good": docs.Block(1, lambda *_: "new"),
        }
        file.write_text("".join(f"<!-- generated: {name} -->\nold\n{page.END}\n" for name in blocks))
        self.enterContext(patch.object(docs, "BLOCKS", blocks))
        self.enterContext(patch.object(docs, "open_bench", lambda *_, **__: nullcontext(BENCH)))
        self.enterContext(patch.object(sys, "argv", ["docs", f"--page={file}", "--only=rejected,broken,good"]))
        with redirect_stdout(io.StringIO()):
            self.assert_rejected(docs.main, "--only rejected,broken")
        self.assertEqual([file.read_text().count(word) for word in ("old", "new")], [2, 1])


class Sitting(Planted):
    def test_the_estimates_leave_time_for_repeats(self) -> None:
        with patch.object(sys, "argv", ["docs", "--bin=programs"]):
            limit_s = 60 * docs.parse().minutes
        total_s = sum(block.estimate_s for name, block in docs.BLOCKS.items() if name not in docs.OUTSIDE_SITTING)
        self.assertLess(total_s + 2 * docs.RESERVE_S, limit_s)

    def test_a_failed_block_is_tried_again_and_then_marked_as_older(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        blocks = {
            "flaky": docs.Block(1, Mock(side_effect=[SystemExit(1), "new"])),
            "slow": docs.Block(1, Mock(side_effect=OutOfTime)),
        }
        file.write_text("".join(f"<!-- generated: {name} -->\n| old |\n{page.END}\n" for name in blocks))
        self.enterContext(patch.object(docs, "BLOCKS", blocks))
        self.enterContext(patch.object(docs, "open_bench", lambda *_, **__: nullcontext(BENCH)))
        self.enterContext(patch.object(sys, "argv", ["docs", f"--page={file}"]))
        with redirect_stdout(io.StringIO()):
            self.assert_rejected(docs.main, "--only slow")
        self.assertEqual([file.read_text().count(text) for text in ("new", "| old |", docs.STALE)], [1, 1, 1])

    def test_a_failure_is_retried_but_neither_a_timeout_nor_a_signal(self) -> None:
        self.assertEqual(retry_once(Mock(side_effect=[SystemExit(1), 7])), 7)
        for error in (OutOfTime(), SystemExit(130)):
            self.assertRaises(type(error), retry_once, Mock(side_effect=[error, 7]))

    def test_a_round_of_latency_below_ten_seconds_is_discarded(self) -> None:
        pilot, short, long = ({"order": times(p50_us, 99)} for p50_us in (50, 30, 31))
        self.enterContext(patch.object(Bench, "measure", side_effect=[pilot, short, long]))
        with patch.object(latency.time, "monotonic", side_effect=[0, 1, 0, 10.5, 0, 12]):
            self.assertEqual(latency.timed_rounds(BENCH, [], ["order"]), [long])


class Limits(unittest.TestCase):
    def derive(self, block: str, header: list[str], *rows: list[str]) -> str:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / page.SERVICES
        file.write_text(f"<!-- generated: {block} -->\n{tables.table(header, rows)}\n{page.END}\n")
        return limits.generate(file.with_name("page.md"))

    def test_the_page_has_the_limits_of_its_blocks(self) -> None:
        source = ROOT / "docs/performance.md"
        self.assertIn(limits.generate(source), source.read_text())

    def test_the_slower_engine_limits_a_partition_and_a_range_stays_a_range(self) -> None:
        single = [threads.TITLES["single"], "2.00 (1.90 to 9.00)", "4.00 (3.90 to 4.10)"]
        leader = [threads.TITLES["cluster"], "2.50 to 5.00", "4.00"]
        text = self.derive(threads.BLOCK, ["case", "engine", "shadow engine"], single, leader)
        self.assertRegex(text, r"Partition \| 250 000 \| The shadow engine thread: 4.00 µs.*computed")
        self.assertIn("| 200 000 to 400 000 | The leader's engine thread", text)

    def test_a_database_takes_its_rate_only_from_the_realistic_flow(self) -> None:
        figures = ["12 000 (11 000 to 13 000)", "20", "70", "50", ""]
        realistic = [records.WORKLOAD, "PostgreSQL", "plain", *figures]
        lighter = ["Orders and cancels", "PostgreSQL", "compact", *figures]
        text = self.derive("records", ["workload", "database", "layout", *records.HEADER], realistic, lighter)
        self.assertRegex(text, r"PostgreSQL, `plain` \| 12 000 \|.* 70 in the server.*\[measured")
        self.assertRegex(text, r"PostgreSQL, `compact` \| – \|.*not measured")

    def test_an_archive_has_no_server(self) -> None:
        text = self.derive(stores.BLOCK, stores.HEADER, ["Archive", "90 000", "9.0", "", "50"])
        self.assertIn("| Archive | 90 000 | One writer: 9.0 µs per request in the recorder |", text)

    def test_subscribers_that_lose_data_or_lag_do_not_hold_the_rate(self) -> None:
        for age_ms, losses, bound in (("2.0", "0", "at least"), ("lost", "9", "below"), ("5.0 to 900", "0", "below")):
            text = self.derive(fan_out.BLOCK, fan_out.HEADER, ["Unicast", "20 000", "1.0", age_ms, "60", losses])
            self.assertIn(f"| {bound} 20 000 |", text)
