"""Memory, file descriptors and disk of every process. They must level off while the load stays the same."""

import contextlib
import os
import re
from collections import defaultdict
from pathlib import Path
from statistics import median

from deployment import Rig
from expect import same
from scripts.rig.failure import require

MIB = 1 << 20
DAYS_MIN = 6
MEMORY, DESCRIPTORS, DISK = "memory MiB", "descriptors", "disk MiB"
GROWTH_MAX = 0.05
SLACK = {MEMORY: 4, DESCRIPTORS: 4, DISK: 1}
"""Permitted beside `GROWTH_MAX`. A directory with a log may also grow by one segment."""


def has_levelled_off(values: list[float], slack: float) -> bool:
    """Compares the median of the last third of the days with that of the middle third. The first is warm-up."""
    third = len(values) // 3
    return median(values[-third:]) <= median(values[-2 * third : -third]) * (1 + GROWTH_MAX) + slack


class Usage:
    def __init__(self, rig: Rig) -> None:
        self.rig, self.pids = rig, _pids(rig)
        self.series: dict[tuple[str, str], list[float]] = defaultdict(list)

    def sample(self) -> str:
        """Returns the totals."""
        same("the processes' ids", _pids(self.rig), self.pids)
        for name, pid in self.pids.items():
            (resident_kib,) = re.findall(r"VmRSS:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())
            self.series[name, MEMORY].append(int(resident_kib) / 1024)
            self.series[name, DESCRIPTORS].append(len(os.listdir(f"/proc/{pid}/fd")))
            if (self.rig.directory / name).is_dir():
                self.series[name, DISK].append(sum(_sizes(self.rig.directory / name, "*")) / MIB)
        totals = {kind: sum(values[-1] for key, values in self.series.items() if key[1] == kind) for kind in SLACK}
        return ", ".join(f"{kind} {total:.0f}" for kind, total in totals.items())

    def print_series(self) -> None:
        for (name, kind), values in self.series.items():
            remark = "" if self._is_judged(name, kind) else "(not judged)"
            print(f"{name:9}{kind:12}", *(f"{value:.1f}" for value in values), remark)

    def _is_judged(self, name: str, kind: str) -> bool:
        """The recorder keeps a real day of log, and a follower a million commands."""
        return kind != DISK or name in [host.name for host in self.rig.hosts]

    def verify(self) -> None:
        growing = []
        for (name, kind), values in self.series.items():
            segment = max(_sizes(self.rig.directory / name, "*.log"), default=0) / MIB if kind == DISK else 0
            slack = SLACK[kind] + segment
            if self._is_judged(name, kind) and not has_levelled_off(values, slack):
                growing.append(f"{kind} of {name}")
            leaking = [value + day * (max(values) + slack) for day, value in enumerate(values)]
            require(not has_levelled_off(leaking, slack), f"a planted leak of {kind} is not found")
        same("resources that do not level off", growing, [])


def _pids(rig: Rig) -> dict[str, int]:
    return {process.name: process.child.pid for process in rig.processes if process.child}


def _sizes(directory: Path, pattern: str) -> list[int]:
    """Allocated bytes, because message stores are sparse."""
    sizes = []
    for file in directory.rglob(pattern):
        with contextlib.suppress(FileNotFoundError):
            sizes.append(file.stat().st_blocks * 512)
    return sizes
