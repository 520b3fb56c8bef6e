"""Ports on loopback."""

import errno
import random
import socket
from contextlib import ExitStack

_reservations: list[socket.socket] = []


def reserve_port() -> int:
    """A port below the ephemeral range. It stays bound, so that no other run takes it during a restart."""
    while True:
        port, holder = random.SystemRandom().randrange(10_000, 32_000), socket.socket()
        try:
            holder.bind(("127.0.0.1", port))
            with socket.socket(type=socket.SOCK_DGRAM) as udp:
                udp.bind(("127.0.0.1", port))
        except OSError as error:
            holder.close()
            if error.errno != errno.EADDRINUSE:
                raise
            continue
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # Lets the server bind it too.
        _reservations.append(holder)
        return port


def free_port() -> int:
    return free_ports(1)[0]


def free_ports(count: int, kind: socket.SocketKind = socket.SOCK_STREAM) -> list[int]:
    """Distinct unused ports. Another process may take them before the server does."""
    with ExitStack() as stack:
        probes = [stack.enter_context(socket.socket(type=kind)) for _ in range(count)]
        for probe in probes:
            probe.bind(("127.0.0.1", 0))
        return [probe.getsockname()[1] for probe in probes]


def is_listening(port: int, address: str = "127.0.0.1") -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((address, port)) == 0
