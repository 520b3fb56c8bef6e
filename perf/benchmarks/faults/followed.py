"""Finds the host whose log a consumer reads, from the kernel's counters of its connections."""

import re

from ..availability.deployment import Deployment, Server
from ..processes import run

# A line of `ss`.
CONNECTION = re.compile(r"(?P<peer>\S+) +users:.*?pid=(?P<pid>\d+),.* bytes_received:(?P<bytes>\d+)")


def find_followed_host(deployment: Deployment, consumer: Server, machine: str) -> str | None:
    """The host with the log stream from which an open connection has received the most. Probes receive little."""
    with deployment.machines.enter(machine):
        sockets = run(["ss", "--tcp", "--numeric", "--info", "--processes", "--oneline", "state", "established"])
    hosts = {f"{host.address}:{host.stream}": host.name for host in deployment.members}
    pid = consumer.process.pid
    streams = [it for it in CONNECTION.finditer(sockets) if int(it["pid"]) == pid and it["peer"] in hosts]
    if not streams:
        return None
    busiest = max(streams, key=lambda it: int(it["bytes"]))
    return hosts[busiest["peer"]]
