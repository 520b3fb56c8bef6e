"""`benchmark quick`, the latency of the realistic flow and the benchmarks' network namespace. Nothing is measured.

Run by `scripts/test benchmark-rules`.
"""

import io
import json
import os
import subprocess
import sys
import tempfile
import unittest
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

from . import network, readme, realistic
from .bench import BASIC_PROGRAMS, ROOT, Bench, Result
from .commands import quick
from .test_rules import BENCH, CORES, Planted, responder, venue

NOBODY = 65534


def measured(floor: Result | None = None, **changes: object) -> Result:
    """A quiet run with its floor, apart from the given keys."""
    common = {"steal_percent": 0.2, "market_data_failure": None, "spread": {"latency_p99": {"median_ns": 50_000}}}
    return venue() | common | {"floor": responder() | common | (floor or {})} | changes


class ExitStatus(unittest.TestCase):
    """The real scripts, with a stand-in for the programs."""

    def run_quick(self, load: str, script: str = "benchmark quick") -> subprocess.CompletedProcess[str]:
        programs = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in BASIC_PROGRAMS:
            (programs / name).write_text(f'#!/bin/sh\ncase "$*" in *--json) {load} ;; esac\n')
            (programs / name).chmod(0o755)
        command = [sys.executable, "-B", *script.split(), f"--bin={programs}", "--cores=1,0", "--rounds=2"]
        return subprocess.run(command, cwd=ROOT / "scripts", capture_output=True, text=True, check=False)

    def test_a_slow_and_disturbed_run_succeeds_with_progress(self) -> None:
        slow = responder(5000, 900_000) | {"steal_percent": 40}
        ended = self.run_quick(f"echo '{json.dumps(measured(slow, **slow))}'", "benchmark quick")
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertIn("| 5000 | 900 000 | 1 800 000 | 40.0 % |", " ".join(ended.stdout.split()))
        self.assertIn("step 2 of", ended.stderr)

    def test_a_request_that_either_server_loses_fails(self) -> None:
        for result in (measured(lost=1), measured({"lost": 1})):
            ended = self.run_quick(f"echo '{json.dumps(result)}'")
            self.assertEqual(ended.returncode, 1)
            self.assertIn("got no response", ended.stderr)

    def test_a_reject_fails(self) -> None:
        ended = self.run_quick("echo an order was rejected >&2; exit 1")
        self.assertEqual(ended.returncode, 1)
        self.assertIn("an order was rejected", ended.stderr)


class Rows(Planted):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(patch.object(Bench, "new_venue", return_value=[]))
        self.is_in_memory = self.enterContext(patch.object(quick, "is_in_memory", return_value=False))
        self.load.return_value = measured()

    def titles(self, rounds: int = 1) -> list[str]:
        with redirect_stdout(io.StringIO()) as printed:
            quick.report(replace(BENCH, seconds=30, rounds=rounds), CORES, None)
        return [line.split("|")[1].strip() for line in printed.getvalue().splitlines() if "%" in line]

    def test_each_load_has_its_floor_and_only_that_of_disk_writes(self) -> None:
        expected = ["realistic flow, 30 s", "floor", "durability `disk`, 10 s", "floor that writes"]
        self.assertEqual(self.titles(), expected)
        self.assertEqual([quick.WRITING_FLOOR in call.args[0] for call in self.load.call_args_list], [False, True])

    def test_a_directory_in_memory_leaves_out_disk(self) -> None:
        self.is_in_memory.return_value = True
        self.assertEqual(len(self.titles()), 2)
        self.assertIn("is in memory", self.errors.getvalue())

    def test_a_loss_in_a_round_that_is_not_shown_fails(self) -> None:
        self.plant(measured(lost=3), *[measured()] * 5)
        self.assert_rejected(lambda: self.titles(rounds=3), "3 requests got no response")


class RealisticLatency(Planted):
    def generate(self) -> str:
        return realistic.generate(replace(BENCH, has_feed_routes=True, omitted_floors=[]), CORES)

    def test_the_table_has_the_undisturbed_latency_and_its_ratio_to_the_floor(self) -> None:
        self.plant(measured(steal_percent=5), measured())
        file = self.page_with(realistic.BLOCK, self.generate())
        for heading, expected in ((realistic.WIRE_P50, ["40", "3.33"]), (realistic.WIRE_P99, ["900", "15.79"])):
            cells = readme.column(file, realistic.BLOCK, heading)
            self.assertEqual([readme.median(cells[row]) for row in ("portcullis", realistic.RATIO_ROW)], expected)

    def test_the_slowest_round_has_the_highest_ratio(self) -> None:
        ratio = "3.19 (3.09 to 21.13)"
        self.assertEqual(readme.with_ratio("74 to 780", "µs", ratio, "floor"), "up to 780 µs, up to 21.13 × floor")
        self.assertEqual(readme.with_ratio("80 (74 to 780)", "µs", ratio, "floor"), "80 µs, 3.19 × floor")

    def test_a_disturbed_or_incomplete_run_is_not_published(self) -> None:
        for result, evidence in (
            (measured(steal_percent=5), "steal time was 5.0 %"),
            (measured({"venue_cpu_ns_per_request": 10_000}), "50 % of its core"),
            (measured(lost=1), "1 lost"),
            (measured(market_data_failure="closed"), "the subscriber failed"),
            (measured(background=venue()["background"] | {"snapshots": 0}), "no snapshot"),
        ):
            self.load.return_value = result
            self.assert_rejected(self.generate, evidence)

    def test_it_is_not_measured_without_routes(self) -> None:
        self.assert_rejected(lambda: realistic.generate(BENCH, CORES), "needs routes")


class Namespace(Planted):
    def output_inside(self, statements: str) -> str:
        if not network.can_enter_namespace():
            self.skipTest("this user may not create a network namespace")
        program = f"import os\nfrom perf.benchmarks import network\nnetwork.isolate(downloads=False)\n{statements}"
        return subprocess.check_output([sys.executable, "-B", "-c", program], cwd=ROOT, text=True)

    def test_the_route_exists_only_in_the_namespace(self) -> None:
        before = Path("/proc/net/route").read_text()
        self.assertRegex(self.output_inside("os.system('cat /proc/net/route')"), r"\nlo\t(000000E0|E0000000)\t")
        self.assertEqual(Path("/proc/net/route").read_text(), before)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_download_has_the_network_of_the_host(self) -> None:
        show = f"os.system('readlink {network.CURRENT_NAMESPACE}')"
        before, during, after = self.output_inside(f"{show}\nwith network.on_host(): {show}\n{show}").split()
        self.assertEqual(during, os.readlink(network.CURRENT_NAMESPACE))
        self.assertNotEqual(before, during)
        self.assertEqual(before, after)

    def test_without_a_namespace_the_routes_are_reported_missing(self) -> None:
        with patch.object(network, "call_libc", side_effect=PermissionError):
            self.assertFalse(network.isolate(downloads=False))
        self.assertIn(network.MISSING, self.errors.getvalue())

    def test_a_user_who_downloads_stays_on_the_host(self) -> None:
        with patch.object(os, "geteuid", return_value=NOBODY):
            self.assertFalse(network.isolate(downloads=True))
        self.assertIn("downloads packages", self.errors.getvalue())
