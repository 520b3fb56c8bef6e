"""The limit of the p99 in the search for a rate, the block `realistic-rate`, and the CPU that each block names.

Run by `scripts/test benchmark-rules`. The load generator is replaced by a model of a host, so nothing is measured.
"""

import io
import json
import re
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext, redirect_stdout
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock, patch

from scripts.rig.programs import Command

from . import cpu, curves, page
from .bench import ROOT, Result, shows_only_saturation
from .bisection import attempt
from .commands import docs, sustained
from .rate_search import lag
from .rate_search.lag import Sample
from .rate_search.search import Plan, search
from .rate_search.verdict import Trial
from .test_rules import BENCH, Planted, times, trial

# To start a venue, fill its book and stop it.
RUN_OVERHEAD_S = 4
# After the book is filled.
COMMANDS_UNTIL_SNAPSHOT = 900_000


def with_p99(p99_us: int, rate: int = 87_200, seconds: float = 30) -> Trial:
    run = trial(rate, seconds)
    return replace(run, result=run.result | {"latency": times(min(p99_us // 3, 900), p99_us)})


def typical_p99_us(rate: int) -> int:
    if rate <= 20_000:
        return 670
    return 7500 if rate <= 60_000 else 435_000


class SecondAttempt(Planted):
    def test_a_p99_of_435_ms_is_tried_twice_and_fails(self) -> None:
        run = Mock(return_value=with_p99(435_000))
        failed = attempt(run, 87_200)
        self.assertEqual((failed.failure, run.call_count), ("the p99 is above 10 ms", 2))
        self.assertEqual(failed.bottleneck(cores=2), "tail latency")

    def test_a_second_run_within_the_limit_holds(self) -> None:
        self.assertEqual(attempt(Mock(side_effect=[with_p99(435_000), with_p99(9000)]), 87_200).failure, "")

    def test_no_other_run_is_repeated(self) -> None:
        lossy = with_p99(435_000)
        lossy.result["lost"] = 1
        for only in (lossy, with_p99(9000)):
            self.assertIs(attempt(Mock(side_effect=[only]), 87_200), only)

    def test_the_search_runs_each_slow_rate_twice_and_ends_below_it(self) -> None:
        run = Mock(side_effect=lambda rate, seconds: with_p99(typical_p99_us(rate), rate, seconds))
        self.assertTrue(57_000 <= search(Plan(), 87_200, run).rate <= 60_000)
        rates = [call.args[0] for call in run.call_args_list]
        for rate in rates:
            self.assertEqual(rates.count(rate), 2 if rate > 60_000 else 1)


class Problems(Planted):
    def test_only_the_problems_of_a_saturated_server_leave_a_result(self) -> None:
        missed = "the rate was missed: 1 of 3 requests/s answered"
        lost = "2 requests got no response, and count with their age"
        unconfirmed = "the cancels of 2 orders are not confirmed. Cancel them at the server"
        for problems, expected in (
            ([missed], True),
            ([missed, lost, unconfirmed], True),
            ([missed, unconfirmed], False),
            ([lost, "the run ended after 1.0 s: interrupted"], False),
            (["the floor: a request got no response"], False),
            ([], False),
        ):
            for output in json.dumps({"problems": problems}), "".join(f"FAILED: {it}\n" for it in problems):
                self.assertEqual(shows_only_saturation(output), expected, output)


class ModelHost(Planted):
    """Runs the commands on a copy of the pages."""

    def setUp(self) -> None:
        super().setUp()
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.root / "docs/performance.md"
        self.page.parent.mkdir()
        for name in ("README.md", "docs/performance.md", f"docs/{page.SERVICES}"):
            shutil.copy(ROOT / name, self.root / name)
        self.p99_us: Callable[[int], int] = typical_p99_us
        self.samples: list[Sample] = []
        # The rate and the duration of each load.
        self.runs: list[tuple[int, float]] = []
        self.load.side_effect = self.run_load
        self.output = self.enterContext(redirect_stdout(io.StringIO()))
        self.enterContext(patch.object(lag, "sampling", self.sampling))
        self.enterContext(patch.object(cpu, "model", return_value="Model 9"))
        for command in (docs, sustained):
            self.enterContext(patch.object(command, "open_bench", lambda *_, **__: nullcontext(BENCH)))
        self.draw = self.replace_plot()

    def replace_plot(self) -> Mock:
        self.enterContext(patch.object(curves, "install_matplotlib"))
        return self.enterContext(patch.object(curves, "draw"))

    @contextmanager
    def sampling(self, _scratch: Path) -> Iterator[list[Sample]]:
        self.samples = []
        yield self.samples
        self.samples = []

    def run_load(self, options: Command, seconds: float, **_: object) -> Result:
        rate = int(str(options[options.index("--rate") + 1]))
        self.assertEqual("host.snapshot_commands=0" in options, seconds == 10)
        self.runs.append((rate, seconds))
        run = trial(rate, seconds, snapshot_s=COMMANDS_UNTIL_SNAPSHOT / rate)
        self.samples.extend(run.samples)
        p99_us = self.p99_us(rate)
        return run.result | {"latency": times(p99_us // 5, p99_us)}

    def publish(self) -> str:
        with patch.object(sys, "argv", ["docs", f"--page={self.page}", "--only=realistic-rate"]):
            docs.main()
        return page.content(self.page, "realistic-rate")

    def test_the_page_and_the_readme_get_the_rate_within_ten_milliseconds(self) -> None:
        block = self.publish()
        self.assertIn("| FIX, process | 10 ms | 60 000 | 1500 | 7500 | 30 | 1 | 62 800 | tail latency |", block)
        self.assertIn("| FIX, process | 1 ms | 20 000 | 134 | 670 | 10 | 0 | 22 100 | tail latency |", block)
        self.assertIn("runs of 10 s and no snapshots", " ".join(block.split()))
        limits = page.content(self.page, "limits")
        self.assertRegex(limits, r"within 10 ms \(Model 9\) \| 60 000 \| Tail latency: the p99 is 7.5 ms ")
        self.assertIn(cpu.NOT_COMPARABLE, limits)
        readme = (self.root / "README.md").read_text()
        self.assertIn("99 % within 10 ms | 60 000 requests/s |", readme)
        self.assertIn("Model 9 for the highest rate", readme)
        self.assertLess(len(readme.encode()), 7500)

    def test_the_plot_has_every_rate_in_order(self) -> None:
        block = self.publish()
        _, series, image, panels = self.draw.call_args.args
        self.assertIn(f"]({image.relative_to(self.page.parent)})", block)
        self.assertEqual(panels, ("p50", "p99"))
        for points, duration_s in zip(series.values(), (10, 30), strict=True):
            rates = {rate for rate, seconds in self.runs if seconds == duration_s}
            self.assertEqual([point["rate"] for point in points], sorted(rates))

    def test_the_block_takes_less_than_eight_minutes_and_repeats_no_run_of_the_curve(self) -> None:
        self.publish()
        self.assertLess(sum(seconds + RUN_OVERHEAD_S for _, seconds in self.runs), 8 * 60)
        self.assertEqual([self.runs.count((rate, 10)) for rate in (20_000, 30_000, 40_000, 100_000)], [1, 2, 1, 0])

    def test_no_rate_may_be_within_one_millisecond(self) -> None:
        self.p99_us = lambda rate: max(typical_p99_us(rate), 1001)
        self.assertIn("| FIX, process | 1 ms | none |  |  |  |  | 5000 |", self.publish())
        self.assertIn("| 60 000 requests/s |", (self.root / "README.md").read_text())

    def test_one_stall_neither_ends_the_curve_nor_lowers_a_rate(self) -> None:
        self.p99_us = lambda rate: 30_000 if (rate, len(self.runs)) == (20_000, 3) else typical_p99_us(rate)
        block = self.publish()
        self.assertIn("| 10 ms | 60 000 |", block)
        self.assertIn("| 1 ms | 20 000 |", block)

    def test_a_slow_host_runs_until_it_has_a_snapshot(self) -> None:
        self.p99_us = lambda rate: typical_p99_us(3 * rate)
        self.assertIn("| 10 ms | 20 000 | 1500 | 7500 | 60 | 1 |", self.publish())

    def test_nothing_is_written_if_no_rate_is_within_ten_milliseconds(self) -> None:
        self.p99_us = lambda _: 435_000
        before = page.content(self.page, "realistic-rate")
        self.assert_rejected(self.publish, "no rate held")
        self.assertEqual(page.content(self.page, "realistic-rate"), before)
        self.draw.assert_not_called()

    def test_the_command_sustained_has_the_same_limit(self) -> None:
        options = "--flow=realistic --protocol=fix --durability=process --first-rate=60000"
        with patch.object(sys, "argv", ["sustained", *options.split()]):
            sustained.main()
        self.assertIn("| FIX, process | 10 ms | 60 000 (60 000 to 60 000) |", self.output.getvalue())


class CpuNote(Planted):
    def test_every_measured_block_of_both_pages_names_its_cpu(self) -> None:
        main = ROOT / "docs/performance.md"
        for file in main, main.with_name(page.SERVICES):
            for name in set(re.findall(r"<!-- generated: (.+) -->", file.read_text())) - docs.WITHOUT_CPU_NOTE:
                if name not in docs.DERIVED:
                    self.assertNotEqual(cpu.of_block(main, name), cpu.UNKNOWN, name)

    def test_the_model_name_is_that_of_the_first_core(self) -> None:
        cpuinfo = Mock(read_text=lambda: "model\t\t: 1\nmodel name\t: Big  CPU @ 2.00GHz\nmodel name\t: Small\n")
        with patch.object(cpu, "CPUINFO", cpuinfo):
            self.assertEqual(cpu.model(), "Big CPU @ 2.00GHz")

    def test_a_derived_table_names_only_an_unusual_cpu_in_its_row(self) -> None:
        rows = [(["a"], "X"), (["b"], None)]
        self.assertTrue(cpu.derived_table(["part"], rows).endswith("| a |\n| b |\n\nCPU: X."))
        mixed = cpu.derived_table(["part"], [*rows, (["c"], "Y")])
        self.assertIn("| a |\n| b |\n| c (Y) |\n\nCPU: X, unless a row names another.", mixed)
