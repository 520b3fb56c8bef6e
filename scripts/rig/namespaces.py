"""Network and PID namespaces, in which a test's fixed ports are free and no process outlives it."""

import os
from collections.abc import Iterable

from .programs import list_missing, run_unchecked

# The prefix of a command. Each process dies with its parent, and the end of PID 1 kills the rest.
ISOLATE = ["setpriv", "--pdeathsig=KILL", "unshare", "--map-root-user", "--net", "--pid", "--mount-proc"]
ISOLATE += ["--fork", "--kill-child"]
LOOPBACK_UP = ["ip", "link", "set", "lo", "up"]


def find_obstacle(tools: Iterable[str] = ()) -> str | None:
    """Why a test that needs these further tools cannot run here. Adds the directory of `ip` to PATH."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if missing := list_missing(sorted([*tools, "ip", "setpriv", "unshare"])):
        return f"missing: {missing}"
    probe = run_unchecked(*ISOLATE, *LOOPBACK_UP)
    return f"namespaces are unavailable: {probe.stderr.strip()}" if probe.returncode else None
