"""A non-blocking HTTP/1.1 connection to loopback, with one request at a time. It never waits: load.py polls it."""

import re
import select
import socket
from contextlib import suppress
from dataclasses import dataclass

HEAD = re.compile(rb"(?is)HTTP/1\.[01] (\d{3}).*?\r\ncontent-length: *(\d+)")
END_OF_HEAD = b"\r\n\r\n"
# Below the size for which malloc maps new pages.
READ_BYTES_MAX = 120_000


@dataclass(slots=True)
class Response:
    status: int
    closes_connection: bool
    missing_bytes: int
    parts: list[bytes]

    def body(self) -> bytes:
        return b"".join(self.parts)


class Connection:
    """After an OSError from any method, the caller must close it."""

    def __init__(self, poller: select.epoll) -> None:
        self.poller = poller
        self.socket = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.descriptor = self.socket.fileno()
        self.events = select.EPOLLIN
        self.unsent = b""
        self.head = b""
        self.response: Response | None = None
        poller.register(self.descriptor, self.events)

    def connect(self, port: int) -> None:
        """Only begins the handshake. A later call reports a refusal."""
        with suppress(BlockingIOError):
            self.socket.connect(("127.0.0.1", port))

    def send(self, message: bytes) -> None:
        self.unsent = message.replace(b"\r\n", b"\r\nHost: 127.0.0.1\r\n", 1)
        self.flush()

    def flush(self) -> None:
        """Sends what the socket accepts, and polls for room if anything is left."""
        try:
            sent_bytes = self.socket.send(self.unsent)
        except BlockingIOError:
            sent_bytes = 0
        self.unsent = self.unsent[sent_bytes:]
        events = select.EPOLLOUT if self.unsent else select.EPOLLIN
        if events != self.events:
            self.poller.modify(self.descriptor, events)
            self.events = events

    def on_ready(self) -> Response | None:
        """Returns the response once it is complete."""
        if self.unsent:
            self.flush()
            return None
        data = self.socket.recv(READ_BYTES_MAX)
        if not data:
            raise ConnectionError("connection closed")
        if self.response is None:
            received = self.head + data
            head, separator, data = received.partition(END_OF_HEAD)
            if not separator:
                self.head = received
                return None
            self.head = b""
            self.response = parse_head(head)
        response = self.response
        response.parts.append(data)
        response.missing_bytes -= len(data)
        if response.missing_bytes > 0:
            return None
        self.response = None
        return response

    def close(self) -> None:
        # Closing is not enough while a child process that is being started has a copy of the descriptor.
        self.poller.unregister(self.descriptor)
        self.socket.close()


def parse_head(head: bytes) -> Response:
    fields = HEAD.match(head)
    if not fields:
        raise ConnectionError(f"{head[:12].decode(errors='replace')} without Content-Length")
    closes_connection = b"\r\nconnection: close" in head.lower()
    return Response(int(fields[1]), closes_connection, missing_bytes=int(fields[2]), parts=[])
