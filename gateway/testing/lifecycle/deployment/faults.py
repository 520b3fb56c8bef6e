"""A hung disk and a wrong clock for one host. Neither needs root or affects another process."""

import ctypes
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from deployment.servers import Host
from expect import Unsupported
from scripts.rig.waiting import wait_for

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_ALL = 17, 0x4206, 0x4207, 0x40000000


@contextmanager
def hung_disk(host: Host) -> Iterator[None]:
    """Stops the thread that writes the journal. A host has one with durability `disk` and transport `mio`."""
    assert host.child
    tasks = Path(f"/proc/{host.child.pid}/task")
    (thread,) = wait_for(
        "the journal thread",
        lambda: [int(task.name) for task in tasks.iterdir() if (task / "comm").read_text() == "journal\n"],
    )
    ptrace = ctypes.CDLL(None, use_errno=True).ptrace
    ptrace.argtypes = [ctypes.c_long] * 4
    if ptrace(PTRACE_SEIZE, thread, 0, 0) != 0:
        raise Unsupported(f"ptrace: {os.strerror(ctypes.get_errno())}")
    ptrace(PTRACE_INTERRUPT, thread, 0, 0)
    os.waitpid(thread, WAIT_ALL)
    try:
        yield
    finally:
        if ptrace(PTRACE_DETACH, thread, 0, 0) != 0:
            os.waitpid(thread, WAIT_ALL)  # The host is restarting, which waits until the thread is reaped.


def skewed_clock(offset: str) -> dict[str, str]:
    """The environment of a process whose wall clock has this offset, such as `+2d`."""
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if not library:
        raise Unsupported("no libfaketime (Debian package faketime)")
    return {"LD_PRELOAD": str(library), "FAKETIME": offset, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
