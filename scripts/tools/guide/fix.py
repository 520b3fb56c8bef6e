"""A FIX client that sends what the page says. It never recovers by itself, because the pages show that."""

import contextlib
import re
import socket
import time

from .expect import TIMEOUT_S, Failure, Mismatch, expect_fields, wait_for
from .venues import PASSWORD, Venue

SOH = "\x01"
TRAILER = re.compile(rb"\x0110=\d{3}\x01")
HEARTBEAT_S = 3600


class Session:
    def __init__(self, name: str, venue: Venue) -> None:
        self.name = name
        self.venue = venue
        self.connection: socket.socket | None = None
        self.received = b""
        self.next_number = 1
        self.loses_next_request = False

    def send(self, fields: list[str]) -> None:
        """Logs on first if the page begins after the session's first Logon."""
        if fields[0] == "35=A":
            self.disconnect()
            wait_for("a host that accepts connections", self._try_hosts)
        elif self.next_number == 1:
            self.send(["35=A"])
            expect_fields(["35=A"], self.receive())
        message = self._encode(fields)
        if not self.loses_next_request:
            self._socket().sendall(message)
        self.loses_next_request = False

    def receive(self) -> list[str]:
        """The next message, apart from the heartbeats that a jump of the clock causes."""
        while True:
            while not (trailer := TRAILER.search(self.received)):
                data = self._socket().recv(65536)
                if not data:
                    raise Failure(f"the venue has closed the connection of {self.name}")
                self.received += data
            fields = self.received[: trailer.start()].decode().split(SOH)
            self.received = self.received[trailer.end() :]
            if "35=0" not in fields or "112=end" in fields:
                return fields

    def drain(self) -> list[list[str]]:
        """The unread messages. The venue responds to a TestRequest after all earlier requests."""
        self.send(["35=1", "112=end"])
        messages = []
        while "112=end" not in (message := self.receive()):
            messages.append(message)
        return messages

    def expect_close(self) -> None:
        with contextlib.suppress(ConnectionResetError):
            if unread := self.received or self._socket().recv(65536):
                raise Mismatch(f"{self.name} has received {unread!r} instead of a disconnect")
        self.close()

    def disconnect(self) -> None:
        """Returns when the venue has noticed, so that it accepts the next Logon."""
        if self.connection:
            self.close()
            wait_for(f"the disconnect of {self.name}", lambda: not self.venue.is_connected(self.name))

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None
        self.received = b""

    def _socket(self) -> socket.socket:
        if not self.connection:
            raise Failure(f"{self.name} is not connected")
        return self.connection

    def _try_hosts(self) -> bool:
        for port in self.venue.fix_ports:
            with contextlib.suppress(ConnectionError):
                self.connection = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
                return True
        return False

    def _encode(self, shown: list[str]) -> bytes:
        """Adds the fields that the pages leave out."""
        now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
        fields = {"35": "", "49": self.name, "56": "PORTCULLIS", "34": str(self.next_number), "52": now}
        if "43=Y" in shown:
            fields["122"] = now
        fields |= dict(field.split("=", 1) for field in shown)
        if fields["35"] == "A":
            fields |= {"98": "0", "108": str(HEARTBEAT_S), "554": PASSWORD}
        if fields["35"] in ("D", "F", "G"):
            fields["60"] = now
        self.next_number = max(self.next_number, int(fields["34"]) + 1)
        body = "".join(f"{tag}={value}{SOH}" for tag, value in fields.items())
        message = f"8=FIX.4.4{SOH}9={len(body)}{SOH}{body}".encode()
        return message + f"10={sum(message) % 256:03}{SOH}".encode()
