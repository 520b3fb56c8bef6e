"""A FIX client that sends what the page says. It never recovers by itself, because the pages show that."""

import contextlib

from scripts.rig.failure import Mismatch
from scripts.rig.fix import Fields, FixClient, encode, timestamp

from .expect import TIMEOUT_S, expect_fields, wait_for
from .venues import PASSWORD, Venue

HEARTBEAT_S = 3600


class Session(FixClient):
    def __init__(self, comp_id: str, venue: Venue) -> None:
        super().__init__(comp_id)
        self.venue = venue
        self.loses_next_request = False

    def send_shown(self, fields: list[str]) -> None:
        """Logs on first if the page begins after the session's first Logon."""
        if fields[0] == "35=A":
            self.disconnect()
            wait_for("a host that accepts connections", self._try_hosts)
        elif self.next_number == 1:
            self.send_shown(["35=A"])
            expect_fields(["35=A"], self.receive_shown())
        message = self._encode(fields)
        if not self.loses_next_request:
            self.open_socket.sendall(message)
        self.loses_next_request = False

    def receive_shown(self) -> list[str]:
        """The next message, apart from the heartbeats that a jump of the clock causes."""
        while True:
            fields = self.receive_fields()
            if "35=0" not in fields or "112=end" in fields:
                return fields

    def drain(self) -> list[list[str]]:
        """The unread messages. The venue responds to a TestRequest after all earlier requests."""
        self.send_shown(["35=1", "112=end"])
        messages = []
        while "112=end" not in (message := self.receive_shown()):
            messages.append(message)
        return messages

    def expect_close(self) -> None:
        with contextlib.suppress(ConnectionResetError):
            if unread := self.received or self.open_socket.recv(65536):
                raise Mismatch(f"{self.comp_id} has received {unread!r} instead of a disconnect")
        self.close()

    def disconnect(self) -> None:
        """Returns when the venue has noticed, so that it accepts the next Logon."""
        if self.connection:
            self.close()
            wait_for(f"the disconnect of {self.comp_id}", lambda: not self.venue.is_connected(self.comp_id))

    def _try_hosts(self) -> bool:
        for port in self.venue.fix_ports:
            with contextlib.suppress(ConnectionError):
                self.connect("127.0.0.1", port, TIMEOUT_S)
                return True
        return False

    def _encode(self, shown: list[str]) -> bytes:
        """Adds the fields that the pages leave out."""
        fields: Fields = {34: self.next_number}
        if "43=Y" in shown:
            fields[122] = timestamp()
        fields |= {int(tag): value for tag, value in (field.split("=", 1) for field in shown)}
        kind = str(fields[35])
        if kind == "A":
            fields |= {98: 0, 108: HEARTBEAT_S, 554: PASSWORD}
        if kind in ("D", "F", "G"):
            fields[60] = timestamp()
        number = int(str(fields[34]))
        self.next_number = max(self.next_number, number + 1)
        return encode(kind, self.comp_id, number, fields)
