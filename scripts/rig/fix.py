"""FIX messages, and a client that numbers, sends and receives them.

The client never responds or recovers by itself: how to do that is what its users test.
"""

import re
import socket
import time
from collections.abc import Iterable

from .failure import Failure

Fields = dict[int, object]
Message = dict[int, str]  # The values of a repeated tag are joined with commas.

TRAILER = re.compile(rb"\x0110=\d{3}\x01")


class FixClient:
    """Keeps its sequence number across connections. The end of a connection raises ConnectionError."""

    def __init__(self, comp_id: str) -> None:
        self.comp_id = comp_id
        self.next_number = 1
        self.connection: socket.socket | None = None
        self.received = b""

    @property
    def open_socket(self) -> socket.socket:
        if not self.connection:
            raise Failure(f"{self.comp_id} is not connected")
        return self.connection

    def connect(self, address: str, port: int, timeout_s: float) -> None:
        self.connection = socket.create_connection((address, port), timeout_s)
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None
        self.received = b""

    def encode(self, kind: str, fields: Fields | str) -> bytes:
        """Takes a sequence number, so messages must be sent in the order of their encoding."""
        message = encode(kind, self.comp_id, self.next_number, fields)
        self.next_number += 1
        return message

    def send(self, kind: str, fields: Fields | str) -> None:
        self.open_socket.sendall(self.encode(kind, fields))

    def receive(self, deadline_s: float | None = None) -> Message:
        return parse(self.receive_fields(deadline_s))

    def receive_fields(self, deadline_s: float | None = None) -> list[str]:
        """Each is TAG=VALUE. A deadline on the monotonic clock replaces the connection's timeout."""
        while not (parts := split_message(self.received)):
            if deadline_s is not None:
                remaining_s = deadline_s - time.monotonic()
                if remaining_s <= 0:
                    raise TimeoutError(f"{self.comp_id} has no response")
                self.open_socket.settimeout(remaining_s)
            data = self.open_socket.recv(65536)
            if not data:
                raise ConnectionError(f"the venue has closed the connection of {self.comp_id}")
            self.received += data
        fields, self.received = parts
        return fields


def timestamp(time_s: float | None = None) -> str:
    """By default of the current time."""
    return time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(time_s))


def header(kind: str, sender: str, number: int) -> Fields:
    return {35: kind, 49: sender, 56: "PORTCULLIS", 34: number, 52: timestamp()}


def encode(kind: str, sender: str, number: int, fields: Fields | str, version: str = "FIX.4.4") -> bytes:
    """Fields by tag may replace those of the header. Text, such as `98=0|108=30`, may repeat a tag."""
    if isinstance(fields, str):
        return frame([*_join_pairs(header(kind, sender, number)), *fields.split("|")], version)
    return frame(_join_pairs(header(kind, sender, number) | fields), version)


def frame(fields: Iterable[str], version: str = "FIX.4.4") -> bytes:
    """Adds BeginString, BodyLength and CheckSum to fields of the form TAG=VALUE."""
    body = "".join(f"{field}\x01" for field in fields)
    message = f"8={version}\x019={len(body)}\x01{body}".encode()
    return message + b"10=%03d\x01" % (sum(message) % 256)


def split_message(received: bytes) -> tuple[list[str], bytes] | None:
    """The fields of the first message without its CheckSum, and the remaining bytes. None: it is incomplete."""
    trailer = TRAILER.search(received)
    if not trailer:
        return None
    return received[: trailer.start()].decode().split("\x01"), received[trailer.end() :]


def parse(fields: Iterable[str]) -> Message:
    message: Message = {}
    for field in fields:
        digits, value = field.split("=", 1)
        tag = int(digits)
        message[tag] = f"{message[tag]},{value}" if tag in message else value
    return message


def _join_pairs(fields: Fields) -> list[str]:
    return [f"{tag}={value}" for tag, value in fields.items()]
