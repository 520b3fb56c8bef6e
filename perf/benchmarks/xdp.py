"""Two temporary network namespaces joined by veth, on which every transport works, including xdp."""

import itertools
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from scripts.rig.programs import Command

from .network import GROUPS
from .processes import run

VENUE_ADDRESS = "10.79.0.1"
CLIENT_ADDRESS = "10.79.0.2"

pair_numbers = itertools.count(1)


@dataclass(frozen=True)
class Network:
    name: str
    # What precedes the load generator's command, and its options that put the venue at the other end.
    prefix: Command = ()
    options: Command = ()
    # The same for a server that the script starts: what precedes its command, and where it listens.
    server_prefix: Command = ()
    address: str = "127.0.0.1"


LOOPBACK = Network("loopback")


def inside(namespace: str) -> Command:
    return ["ip", "netns", "exec", namespace]


def obstacle() -> str | None:
    """Why xdp cannot be measured here, if there is a reason."""
    if os.geteuid() != 0:
        return "network namespaces and XDP need root"
    for program, package in (("ip", "iproute2"), ("ethtool", "ethtool")):
        if shutil.which(program) is None:
            return f"the package {package} is not installed"
    probe = subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        return f"root may not create namespaces here ({probe.stderr.strip()})"
    return None


@contextmanager
def veth(*, is_client_bypassed: bool = False) -> Iterator[Network]:
    pair = f"{os.getpid()}-{next(pair_numbers)}"
    venue, client = (f"portcullis-{role}-{pair}" for role in ("venue", "client"))
    with ExitStack() as stack:
        for namespace in (venue, client):
            run(["ip", "netns", "add", namespace])
            stack.callback(run, ["ip", "netns", "del", namespace])
        run(["ip", "link", "add", "v0", "netns", venue, "type", "veth", "peer", "v0", "netns", client])
        # With checksum offload, veth leaves checksums incomplete, and xdp would drop every segment.
        for sender in (client, venue) if is_client_bypassed else (client,):
            run([*inside(sender), "ethtool", "-K", "v0", "tx", "off"])
        for namespace, address in ((venue, VENUE_ADDRESS), (client, CLIENT_ADDRESS)):
            run(["ip", "-n", namespace, "addr", "add", f"{address}/24", "dev", "v0"])
            for link in ("lo", "v0"):
                run(["ip", "-n", namespace, "link", "set", link, "up"])
        run(["ip", "-n", venue, "route", "add", str(GROUPS), "dev", "lo"])
        options = ["--namespace", f"{venue},{VENUE_ADDRESS}"]
        yield Network("one veth pair", inside(client), options, inside(venue), VENUE_ADDRESS)
