"""The CPU time of the deployment's servers, in user and kernel mode, from /proc.

The servers are this script's children. Each counts with its own children, running or ended, such as PostgreSQL's
backends. Kernel threads, such as those that write back to the disk, are left out.
"""

import os
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from ..rest_load import Fault

# By process name, of which Linux keeps 15 bytes.
GROUPS = {
    "portcullis": "hosts",
    "portcullis-web": "web gateways",
    "portcullis-reco": "recorder",
    "postgres": "PostgreSQL",
    "pgbouncer": "PgBouncer",
    "haproxy": "haproxy",
}


@dataclass(frozen=True)
class ProcessTime:
    pid: int
    parent_pid: int
    name: str
    # Includes the children that it has reaped.
    cpu_s: float


class CpuMeter:
    """Counts from its creation."""

    def __init__(self) -> None:
        self.first = read_servers()
        self.latest = dict(self.first)

    def sample(self) -> None:
        self.latest |= read_servers()

    def sample_before(self, fault: Fault) -> Fault:
        """Keeps the time of the fault's victim, which /proc loses when the victim is reaped."""

        def inject() -> str:
            self.sample()
            return fault()

        return inject

    def read_cpu_s_by_group(self) -> dict[str, float]:
        """Leaves out the groups that the deployment lacks."""
        self.sample()
        names = {server.name for server in self.latest.values()}
        cpu_s = {group: 0.0 for name, group in GROUPS.items() if name in names}
        for pid, server in self.latest.items():
            before_s = self.first[pid].cpu_s if pid in self.first else 0
            cpu_s[GROUPS[server.name]] += server.cpu_s - before_s
        return cpu_s


def read_servers() -> dict[int, ProcessTime]:
    """By process id. The time of each includes its descendants."""
    processes = read_processes()
    servers = [it for it in processes if it.parent_pid == os.getpid() and it.name in GROUPS]
    return {it.pid: ProcessTime(it.pid, it.parent_pid, it.name, tree_cpu_s(it, processes)) for it in servers}


def tree_cpu_s(root: ProcessTime, processes: Sequence[ProcessTime]) -> float:
    children = (process for process in processes if process.parent_pid == root.pid)
    return root.cpu_s + sum(tree_cpu_s(child, processes) for child in children)


def read_processes() -> list[ProcessTime]:
    processes = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with suppress(FileNotFoundError, ProcessLookupError, PermissionError):  # It has ended, or is hidden.
            processes.append(parse_stat(Path(f"/proc/{pid}/stat").read_text(errors="replace")))
    return processes


def parse_stat(line: str) -> ProcessTime:
    """Source: proc_pid_stat(5). The name may contain spaces and parentheses."""
    pid, _, rest = line.partition(" (")
    name, _, rest = rest.rpartition(") ")
    fields = rest.split()
    ticks = sum(map(int, fields[11:15]))  # utime, stime, cutime and cstime
    return ProcessTime(int(pid), int(fields[1]), name, ticks / os.sysconf("SC_CLK_TCK"))
