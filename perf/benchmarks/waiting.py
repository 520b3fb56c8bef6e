"""Gives the servers of a comparison the same idle strategy: one hot thread that busy-polls on a core of its own.

Waking a halted CPU can take longer than a request, so a server that blocks loses to one that does not, whatever work
they do. Busy polling is the only strategy that portcullis, the floor, Philadelphia and Artio all have.
"""

import os
from collections.abc import Callable, Sequence
from contextlib import suppress

from .bench import Bench, Cores
from .processes import cpu_ns_by_thread_id, fail

POLLING = "busy polling"
BLOCKING = "blocking"
POLL_SETTING = "host.waiting=poll"


def of_venue(banner: Sequence[str]) -> str:
    """The idle strategy that a started venue has printed, at the end of its line `placement`."""
    return next(line for line in banner if line.startswith("placement")).rsplit(" · ", 1)[-1]


def require_polling(banner: Sequence[str]) -> None:
    if (strategy := of_venue(banner)) != POLLING:
        fail(f"portcullis waits with `{strategy}`, and the other servers with {POLLING}", f"run it with {POLL_SETTING}")


def require_separate(cores: Cores) -> None:
    if cores.client == cores.server:
        fail(f"a server that polls would share core {cores.server} with the client", "give the script two cores")


def pin(bench: Bench, cores: Cores, pid: int, work: Callable[[], object]) -> None:
    """Places a server's threads as `load --cores` places those of portcullis. The busiest during `work` is hot."""
    before = cpu_ns_by_thread_id(pid)
    work()
    used = {thread: ns - before.get(thread, 0) for thread, ns in cpu_ns_by_thread_id(pid).items()}
    hot, *others = sorted(used, key=used.__getitem__, reverse=True)
    os.sched_setaffinity(hot, {cores.server})
    remaining = set(bench.allowed_cores) - {cores.client, cores.server}
    for thread in others:
        with suppress(ProcessLookupError):  # The thread has ended meanwhile.
            os.sched_setaffinity(thread, remaining or {cores.client})
