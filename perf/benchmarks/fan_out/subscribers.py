"""The subscribers' sockets. The first and the last subscriber are *sampled*: they keep their bytes.

The kernel discards the bytes of the others without a copy. All times of arrival are the kernel's,
so the sockets can be read rarely. Next: wire.py parses the samples.
"""

import socket
import struct
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress

from scripts.rig import fix

from ..hosts.capture import SNAPSHOT_OR_CONTROL
from ..processes import fail
from . import wire
from .delivery import Received
from .venue import FIX_MARKET_DATA, LOOPBACK, REPLAY

# From asm-generic/socket.h.
SO_RCVBUFFORCE, SO_TIMESTAMPNS, SO_MEMINFO = 33, 35, 55
MEMINFO_DROPS = struct.Struct("32xI")
TIMESPEC = struct.Struct("ll")
# IP length, TCP sequence number and data offset.
SEGMENT = struct.Struct("!2xH20xI4xB")
IP_HEADER_BYTES = 20
PACKET_BYTES_MAX = 1472
SAMPLE_BUFFER_BYTES = 64 << 20
TCP_BUFFER_BYTES = 4 << 20
READ_INTERVAL_S = 0.02
RESPONSE_TIMEOUT_S = 30
SYMBOLS_PER_REQUEST = 20


class Subscribers(ExitStack, ABC):
    def __init__(self, count: int) -> None:
        super().__init__()
        self.count = count
        self.sampled = {0, count - 1}
        self.disconnects = 0
        # When a sampled subscriber last read anything but snapshots, by `time.monotonic`.
        self.last_read_s = 0.0
        self.timed_sockets: list[socket.socket] = []

    @abstractmethod
    def subscribe(self) -> None: ...

    @abstractmethod
    def read(self) -> None: ...

    @abstractmethod
    def parse_samples(self) -> list[Received]: ...

    def read_for(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            time.sleep(READ_INTERVAL_S)
            self.read()

    def time_arrivals(self, receiver: socket.socket) -> None:
        set_buffer(receiver, SAMPLE_BUFFER_BYTES)
        receiver.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self.timed_sockets.append(receiver)

    def check_buffers(self) -> None:
        """A packet that this script has dropped must not count against the venue."""
        for receiver in self.timed_sockets:
            (drops,) = MEMINFO_DROPS.unpack(receiver.getsockopt(socket.SOL_SOCKET, SO_MEMINFO, MEMINFO_DROPS.size))
            if drops:
                fail(f"a subscriber's buffer dropped {drops} packets", "raise net.core.rmem_max, or run as root")


class Unicast(Subscribers):
    lines_only = False

    def __init__(self, count: int) -> None:
        super().__init__(count)
        self.packets: dict[socket.socket, list[wire.Packet]] = {}

    def subscribe(self) -> None:
        receivers = [self.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(self.count)]
        tokens = []
        for number, receiver in enumerate(receivers):
            if number in self.sampled:
                self.time_arrivals(receiver)
                self.packets[receiver] = []
            receiver.settimeout(RESPONSE_TIMEOUT_S)
            receiver.sendto(wire.lease_request(0), REPLAY)
            tokens.append(read_lease(receiver)[1])
        # All leases begin together: an overloaded service would take long to grant one after the other.
        for receiver, token in zip(receivers, tokens, strict=True):
            receiver.sendto(wire.lease_request(token, lines_only=self.lines_only), REPLAY)
        for receiver in receivers:
            seconds, _ = read_lease(receiver)
            if seconds != wire.LEASE_S:
                fail(f"the venue granted a lease of {seconds} s", "see its messages below")
            receiver.setblocking(False)
            if receiver not in self.packets:
                set_buffer(receiver, 1)

    def read(self) -> None:
        for receiver, packets in self.packets.items():
            waiting = read_packets(receiver, PACKET_BYTES_MAX)
            if live := [packet for packet in waiting if not packet.data[1] & SNAPSHOT_OR_CONTROL]:
                packets.extend(live)
                self.last_read_s = time.monotonic()

    def parse_samples(self) -> list[Received]:
        return [wire.parse_feed(packets) for packets in self.packets.values()]


class Capture:
    """Times the segments of one connection. A read from TCP itself has only the time of its last segment."""

    def __init__(self, raw: socket.socket) -> None:
        self.raw = raw
        self.stream = wire.Stream()
        self.first_sequence: int | None = None

    def read(self) -> None:
        for headers, arrival_ns in read_packets(self.raw, SEGMENT.size):
            length, sequence, data_offset = SEGMENT.unpack(headers)
            if self.first_sequence is None:  # The SYN-ACK.
                self.first_sequence = sequence + 1
            elif payload := length - IP_HEADER_BYTES - 4 * (data_offset >> 4):
                self.stream.add_segment((sequence + payload - self.first_sequence) % 2**32, arrival_ns)


class Connections(Subscribers):
    def __init__(self, count: int) -> None:
        super().__init__(count)
        self.connections: list[socket.socket] = []
        self.captures: dict[socket.socket, Capture] = {}
        self.buffer = memoryview(bytearray(2 * TCP_BUFFER_BYTES))

    def connect(self, server: tuple[str, int], request: bytes) -> socket.socket:
        connection = self.enter_context(socket.socket())
        set_buffer(connection, TCP_BUFFER_BYTES)
        address = LOOPBACK
        if len(self.connections) in self.sampled:
            # With an address of its own, the raw socket sees no other connection.
            address = f"127.0.0.{2 + len(self.captures)}"
            raw = self.enter_context(socket.socket(type=socket.SOCK_RAW, proto=socket.IPPROTO_TCP))
            raw.bind((address, 0))
            raw.setblocking(False)
            self.time_arrivals(raw)
            list(read_packets(raw, 1))  # Segments from before the bind.
            self.captures[connection] = Capture(raw)
        # A reset at the end leaves no segments for the next trial's capture.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.bind((address, 0))
        connection.settimeout(RESPONSE_TIMEOUT_S)
        connection.connect(server)
        connection.sendall(request)
        self.connections.append(connection)
        return connection

    def read(self) -> None:
        for connection in list(self.connections):
            capture = self.captures.get(connection)
            try:
                length = connection.recv_into(self.buffer, 0, 0 if capture else socket.MSG_TRUNC)
            except BlockingIOError:
                continue
            except ConnectionError:
                length = 0
            if length == 0:
                self.connections.remove(connection)
                self.disconnects += 1
            elif capture:
                capture.stream.chunks.append(bytes(self.buffer[:length]))
                capture.read()
                self.last_read_s = time.monotonic()


class UnicastLines(Unicast):
    """Leases without the snapshots, as the client libraries have while their books are live."""

    lines_only = True


class TcpFeed(Connections):
    def subscribe(self) -> None:
        for _ in range(self.count):
            self.connect(REPLAY, wire.live_feed_request()).setblocking(False)

    def parse_samples(self) -> list[Received]:
        return [wire.parse_feed(wire.split_packets(capture.stream)) for capture in self.captures.values()]


class FixClients(Connections):
    def __init__(self, count: int, symbols: Sequence[str], depth: int) -> None:
        super().__init__(count)
        self.symbols = symbols
        self.depth = depth

    def subscribe(self) -> None:
        logon = fix.encode("A", wire.FIX_COMP_ID, 1, f"98=0|108=600|141=Y|554={wire.FIX_COMP_ID.lower()}")
        for _ in range(self.count):
            connection = self.connect(FIX_MARKET_DATA, logon)
            response = connection.recv(4096, socket.MSG_PEEK)
            if b"\x0135=A\x01" not in response:
                fail(f"the venue rejected a Logon: {response!r}", "see its messages below")
            connection.sendall(b"".join(self.requests()))
            connection.setblocking(False)
        deadline = time.monotonic() + RESPONSE_TIMEOUT_S
        for capture in self.captures.values():
            while b"".join(capture.stream.chunks).count(b"\x0135=W\x01") < len(self.symbols):
                if time.monotonic() > deadline:
                    fail("a subscription got no snapshot", "see the venue's messages below")
                self.read_for(READ_INTERVAL_S)

    def requests(self) -> Iterator[bytes]:
        for number, first in enumerate(range(0, len(self.symbols), SYMBOLS_PER_REQUEST), 2):
            symbols = self.symbols[first : first + SYMBOLS_PER_REQUEST]
            fields = f"262={number}|263=1|264={self.depth}|265=1|267=3|269=0|269=1|269=2|146={len(symbols)}"
            yield fix.encode("V", wire.FIX_COMP_ID, number, "|55=".join([fields, *symbols]))

    def parse_samples(self) -> list[Received]:
        return [wire.parse_fix(capture.stream) for capture in self.captures.values()]


def set_buffer(receiver: socket.socket, size: int) -> None:
    try:
        receiver.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, size)
    except PermissionError:
        receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, size)


def read_packets(receiver: socket.socket, bytes_max: int) -> Iterator[wire.Packet]:
    space = socket.CMSG_SPACE(TIMESPEC.size)
    with suppress(BlockingIOError):
        while True:
            data, [(_, _, timestamp)], _, _ = receiver.recvmsg(bytes_max, space)
            seconds, ns = TIMESPEC.unpack(timestamp)
            yield wire.Packet(data, seconds * 10**9 + ns)


def read_lease(receiver: socket.socket) -> tuple[int, int]:
    """Its seconds and its token."""
    while True:
        packet = receiver.recv(PACKET_BYTES_MAX)
        if packet[1] & wire.CONTROL:
            seconds, token = wire.LEASE.unpack(packet[-wire.LEASE.size :])
            return seconds, token
