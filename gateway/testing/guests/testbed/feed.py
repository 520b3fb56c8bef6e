"""A subscriber on the tap, which reads only the packet headers of one line (docs/wire/feed.md)."""

import select
import socket
import struct
import time
from typing import NamedTuple

from scripts.rig.failure import require
from testbed import STEP_TIMEOUT_S
from testbed.guest import TAP_ADDRESS

GROUPS = {"A": ("239.255.42.1", 9101), "B": ("239.255.42.2", 9102)}
HEADER = struct.Struct("<4xH2xI4xQ")
SO_RCVBUFFORCE = 33


class Position(NamedTuple):
    epoch: int
    next_sequence: int


class Line:
    """Its socket's buffer holds all packets of a scenario, so nothing needs to read meanwhile."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.sequences: set[int] = set()
        group, port = GROUPS[name]
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        self.socket.bind((group, port))
        membership = socket.inet_aton(group) + socket.inet_aton(TAP_ADDRESS)
        self.socket.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)

    def close(self) -> None:
        self.socket.close()

    def read_to_end(self) -> Position:
        """Reads up to the second new heartbeat: the first may have overtaken the last events."""
        while self._has_packet(0):
            self._read_packet()
        deadline = time.monotonic() + STEP_TIMEOUT_S
        heartbeats: list[Position] = []
        while len(heartbeats) < 2:
            require(time.monotonic() < deadline, f"line {self.name} has no heartbeat")
            if self._has_packet(1) and (position := self._read_packet()):
                heartbeats.append(position)
        return heartbeats[-1]

    def require_complete(self, messages_min: int) -> int:
        """Reads to the end. Returns the number of messages, of which none may be missing."""
        published = set(range(1, self.read_to_end().next_sequence))
        require(len(published) >= messages_min, f"line {self.name} ends after {len(published)} messages")
        missing = published - self.sequences
        require(not missing, f"line {self.name} lacks {len(missing)} of {len(published)} messages")
        return len(published)

    def _has_packet(self, timeout_s: int) -> bool:
        return bool(select.select([self.socket], [], [], timeout_s)[0])

    def _read_packet(self) -> Position | None:
        """Returns the position of a heartbeat."""
        count, epoch, sequence = HEADER.unpack_from(self.socket.recv(2048))
        self.sequences.update(range(sequence, sequence + count))
        return None if count else Position(epoch, sequence)
