"""Reads what a call has cost: CPU time in user and kernel mode, wake-ups and written bytes."""

import re
import resource
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryFile

from scripts.rig.failure import Failure
from scripts.rig.process import Process
from scripts.rig.programs import OUTPUT_CHARS_SHOWN, Command

from ..processes import RESPONSE_TIMEOUT_S, cpu_ns

# Linux adds a running thread's time only at a tick, or when the thread sleeps.
SETTLE_S = 0.002


def servers_cpu_us(work: Callable[[], object], *servers: Process) -> float:
    """The CPU time of running servers during `work`."""

    def read_ns() -> int:
        time.sleep(SETTLE_S)
        return sum(cpu_ns(server.pid) for server in servers)

    before_ns = read_ns()
    work()
    return (read_ns() - before_ns) / 1000


def program_cpu_us(command: Command, directory: Path) -> float:
    """Runs a program, which must exit with 0. Its output goes to a file, because it can be large."""

    def ended_children_s() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    with TemporaryFile(dir=directory) as output:
        before_s = ended_children_s()
        done = subprocess.run(
            command, cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output, timeout=RESPONSE_TIMEOUT_S
        )
        if done.returncode:
            output.seek(max(output.tell() - OUTPUT_CHARS_SHOWN, 0))
            raise Failure(f"exit code {done.returncode}: {output.read().decode(errors='replace')}")
        return (ended_children_s() - before_s) * 1e6


def wake_ups(server: Process) -> int:
    """How often its threads have slept so far."""
    count = 0
    for file in Path(f"/proc/{server.pid}/task").glob("*/status"):
        with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended meanwhile.
            count += read_counter(file, "voluntary_ctxt_switches")
    return count


def written_bytes(server: Process) -> int:
    """What it has passed to `write` and its relatives so far, whether or not that has reached a device."""
    return read_counter(Path(f"/proc/{server.pid}/io"), "wchar")


def read_counter(file: Path, name: str) -> int:
    return int(re.findall(rf"(?m)^{name}:\s+(\d+)", file.read_text())[0])
