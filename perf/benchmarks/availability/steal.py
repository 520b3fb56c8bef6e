"""Imitates a slower machine: takes a share of each core away from all other processes, with spinner.py."""

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from scripts.rig.programs import Command

from ..processes import fail, spawn

SPINNER = Path(__file__).with_name("spinner.py")
# Leaves enough of each core to stop the benchmark.
SHARE_MAX = 0.8


@contextmanager
def steal_cores(cores: Sequence[int], share: float, seconds_max: float) -> Iterator[None]:
    """The spinners end with the block or with this script, and after `seconds_max` in any case."""
    if share == 0:
        yield
        return
    with ExitStack() as spinners:
        for core in cores:
            command: Command = [sys.executable, "-I", SPINNER, str(share), str(seconds_max)]
            spinner = spinners.enter_context(spawn("the spinner", command))
            os.sched_setaffinity(spinner.pid, [core])
            try:
                os.sched_setscheduler(spinner.pid, os.SCHED_FIFO, os.sched_param(1))
            except PermissionError:
                fail("--steal may not use real-time scheduling", "run as root, or with `ulimit -r 1`")
            spinner.wait_until_ready()
        yield
