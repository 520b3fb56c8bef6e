"""Two builds on the realistic flow, in the shuffled rounds of `rounds.py`: their latency, or their threads' CPU time.

In each turn the generator logs on, fills the book, sends the load and empties the book. The background threads lag
behind the burst that fills the book, so the measured time begins only after they have had time to catch up.
"""

import json
import math
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial

from scripts.rig.programs import Command

from . import estimate, open_loop, rounds, tables
from .bench import Bench, Cores, Result, shows_only_saturation
from .open_loop import Point, checked
from .processes import cpu_ns_by_thread, fail, spawn, warn
from .venue import Setup, Venue

# Gets a venue, the generator's options, and the seconds before the measured time.
Measure = Callable[[Venue, Command, float], Result]

FLOW = ["--mix", "realistic", "--funded"]
HOSTS = {"single": 1, "cluster": 3}
# The title of each row, and the name of its thread. The gateway runs on the main thread.
THREADS = {
    "single": {
        "Shadow engine": "shadow engine",
        "FIX market data": "market-data",
        "Feed without a subscriber": "feed",
        "Single host's engine": "engine",
        "Gateway (control)": "portcullis",
    },
    "cluster": {"Leader's engine": "engine", "Leader's gateway (control)": "portcullis"},
}
# The generator's shortest duration.
TRIAL_S = 0.05


@dataclass(frozen=True)
class Comparison:
    new: Bench
    old: Bench
    rate: int
    book: int
    # KEY=VALUE, for the configuration of both builds.
    settings: Sequence[str]

    def latency(self, cores: Cores | None) -> str:
        """With `cores`, the generator and the hot thread are pinned."""
        title = "pinned" if cores else "unpinned"
        pinning = cores.options if cores else []
        with open_loop.receive_timestamps():
            results = self.play(title, Setup(FLOW, self.settings, cores), pinning, self.measure_latency)
        rows = []
        for heading, (measure, at) in open_loop.LATENCIES.items():
            new_us, old_us = (tables.latencies_us(results[build], at, measure) for build in ("new", "old"))
            rows.append([heading, *cells(new_us, old_us, tables.figure)])
        return self.report(f"µs, {title}", rows)

    def cpu_times(self, case: str, tick_us: int) -> str:
        setup = Setup(FLOW, self.settings, durability="disk", placement="split", hosts=HOSTS[case])
        results = self.play(case, setup, [], partial(self.measure_cpu_times, tick_us))
        rows = []
        for title, thread in THREADS[case].items():
            new_us, old_us = ([result["cpu_us"][thread] for result in results[build]] for build in ("new", "old"))
            rows.append([title, *cells(new_us, old_us, tables.hundredths)])
        return self.report("CPU µs per request", rows)

    def play(self, title: str, setup: Setup, pinning: Command, measure: Measure) -> dict[str, list[Result]]:
        """Returns the rounds of each build."""

        def options(venue: Venue) -> Command:
            load = ["--book", str(self.book), "--rate", str(self.rate)]
            return [*venue.target, *venue.subscriber, *FLOW, *load, *pinning]

        def take_turn(venue: Venue, settle_s: float, seed: int) -> Result:
            result = measure(venue, [*options(venue), "--seed", str(seed)], settle_s)
            require_complete(result)
            venue.wait_until_idle()
            return result

        with ExitStack() as stack:
            venues: dict[str, Venue] = {}
            trials_s = []
            for build, bench in (("new", self.new), ("old", self.old)):
                venue = stack.enter_context(Venue.running(bench, setup))
                # The first trial warms the venue up.
                trials_s.append(min(self.time_trial(venue, options(venue)) for _ in range(2)))
                rounds.suspend(suspended_pids(venue))
                venues[build] = venue
            turns = {
                build: rounds.Turn(suspended_pids(venue), partial(take_turn, venue, max(trials_s)))
                for build, venue in venues.items()
            }
            results = rounds.play(self.new, title, turns)
        for build in results:
            if saturation := Point(self.rate, results[build]).saturation:
                warn(f"{title}, {build} build: {saturation}. Its batches may be larger; lower --rate")
        return results

    def time_trial(self, venue: Venue, options: Command) -> float:
        """Seconds to fill the book and to empty it. Filling it and catching up take less."""
        start = time.monotonic()
        require_complete(self.new.load(options, seconds=TRIAL_S, warm_up_s=TRIAL_S))
        elapsed_s = time.monotonic() - start
        venue.wait_until_idle()
        return elapsed_s

    def measure_latency(self, _venue: Venue, options: Command, settle_s: float) -> Result:
        """The warm-up begins after the book is filled, which takes half of `settle_s`."""
        return checked(self.new.load(options, warm_up_s=settle_s / 2))

    def measure_cpu_times(self, tick_us: int, venue: Venue, options: Command, settle_s: float) -> Result:
        """Adds `cpu_us` by thread. The generator's own CPU times would include the catching up with the filled book."""
        bench = self.new
        ticks = math.ceil(bench.seconds * 1e6 / tick_us)
        timing = f"--tick-us {tick_us} --warmup {settle_s:.2f} --seconds {ticks * tick_us / 1e6} --json".split()
        with spawn("the generator", [*bench.taskset, bench.perf, "load", *options, *timing]) as generator:
            time.sleep(settle_s)
            start = time.monotonic()
            before_ns = cpu_ns_by_thread(venue.pids[0])
            time.sleep(bench.seconds)
            requests = self.rate * (time.monotonic() - start)
            after_ns = cpu_ns_by_thread(venue.pids[0])
            output = generator.read_line()
        result: Result = json.loads(output)
        if result["problems"] and not shows_only_saturation(output):
            fail(f"the load has failed: {'; '.join(result['problems'])}", "see the messages above")
        cpu_us = {thread: (ns - before_ns.get(thread, 0)) / 1000 / requests for thread, ns in after_ns.items()}
        return result | {"cpu_us": cpu_us}

    def report(self, heading: str, rows: list[list[str]]) -> str:
        load = f"The load is {tables.whole(self.rate)} requests/s on {tables.whole(self.book)} open orders."
        notes = tables.paragraph(rounds.method(self.new), load)
        return f"{tables.aligned([heading, 'new', 'old', 'new / old'], rows)}\n\n{notes}"


def suspended_pids(venue: Venue) -> Sequence[int]:
    """A suspended cluster would elect another leader. Its idle hosts block, so they can keep running."""
    return venue.pids if len(venue.pids) == 1 else []


def require_complete(result: Result) -> None:
    if failure := result["market_data_failure"]:
        fail(f"the subscriber failed: {failure}", "lower --rate")
    if result["lost"]:
        fail(f"{result['lost']} requests got no response", "lower --rate")


def cells(new: Sequence[float], old: Sequence[float], text: Callable[[float], str]) -> list[str]:
    """A thread that never ran in a round of the old build has no ratio."""
    ratio = estimate.of_ratio(new, old).cell(tables.thousandths) if all(old) else "-"
    return [estimate.of_median(new).cell(text), estimate.of_median(old).cell(text), ratio]
